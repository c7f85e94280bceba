"""Growth, shrinking and the loss of a zone. Unlike the other faults, each needs a cluster of a certain size."""
import time
from dataclasses import dataclass

from rig import layout
from rig.scenarios import operations
from rig.scenarios.failures import names, wait_copies_restored
from rig.lab import Lab, Unavailable
from rig.layout import Move
from rig.machine import Machine
from rig.stage import Stage

GROWN, SHRUNK, ZONES = 9, 6, 3
MOVE_RATE_MIB = 1
BALLAST_BYTES = 2 << 20  # in each partition; at that rate a single new holder needs two seconds for it
UNDER_WAY = ("copying", "catching_up")


@dataclass(frozen=True)
class Transfer:
    move: Move
    source: Machine  # the partition's leader, which sends it
    target: Machine


def find_transfer(lab: Lab, asked: Machine, states: tuple[str, ...]) -> Transfer | None:
    seen, running = layout.read(asked), {member.peer_listen: member for member in lab.running()}
    for move in seen.moves if seen else []:
        leader = seen.groups[move.partition].leader if seen else None
        if move.state in states and leader in running and move.target in running:
            return Transfer(move, running[leader], running[move.target])
    return None


def have_moves_ended(asked: Machine) -> bool:
    seen = layout.read(asked)
    return seen is not None and seen.is_settled and not seen.moves


def kill_during_move(stage: Stage, side: str, states: tuple[str, ...], delay_s: float, have_begun: bool) -> None:
    """Waits for a move in one of these states. The victim is paused first, and killed only if the other side then still
    reports the move as under way. Moves that `have_begun` may all end before one is caught; the report counts that."""
    lab = stage.lab

    def kill() -> bool:
        nonlocal delay_s
        asked = stage.chance.choice(lab.running())
        transfer = find_transfer(lab, asked, states)
        if transfer is None:
            is_late = have_begun and have_moves_ended(asked)
            if is_late:
                stage.did(f"the moves ended before a {side} could be killed")
                stage.count("kills that came too late")
            return is_late
        time.sleep(delay_s)
        delay_s = 0
        victim, witness = transfer.source, transfer.target
        if side == "target":
            victim, witness = witness, victim
        victim.halt()
        seen = layout.read(witness)
        move = next((move for move in (seen.moves if seen else []) if move.state in UNDER_WAY
                     and (move.partition, move.target) == (transfer.move.partition, transfer.move.target)), None)
        if move is None:
            victim.go_on()
            return False
        victim.kill()
        stage.did(f"killed the {side} of partition {move.partition}'s move from {transfer.source.name} to "
                  f"{transfer.target.name} ({move.state.replace('_', ' ')}, {move.percent} %)")
        stage.count(f"{side}s killed while {move.state.replace('_', ' ')}")
        time.sleep(stage.chance.uniform(0.1, 1))
        lab.launch(victim)
        return True
    lab.wait(f"a move is under way, so that its {side} can be killed", kill)


def kill_both_sides(stage: Stage) -> None:
    """Each kill makes the transfer begin again, so there is mostly time for the second one."""
    first, second = stage.chance.sample(("source", "target"), 2)
    kill_during_move(stage, first, ("copying",), stage.chance.uniform(0, 0.5), have_begun=False)
    kill_during_move(stage, second, UNDER_WAY, 0, have_begun=True)


def scale_out(stage: Stage) -> None:
    """the cluster grows to nine nodes; a move's source and a move's target are killed"""
    lab = stage.lab
    added = [lab.new_machine() for _ in range(GROWN - len(lab.members))]
    stage.did(f"added {names(added)}")
    for machine in added:
        lab.members.append(machine)
        lab.launch(machine)
    kill_both_sides(stage)


def scale_in(stage: Stage) -> None:
    """three of nine nodes are removed; a move's source and a move's target are killed"""
    lab = stage.lab
    leaving = stage.chance.sample(lab.members, len(lab.members) - SHRUNK)
    staying = next(member for member in lab.members if member not in leaving)
    stage.did(f"removed {names(leaving)}")
    for machine in leaving:
        staying.command("remove", machine.peer_listen)
    kill_both_sides(stage)
    for machine in leaving:
        operations.wait_removed(lab, machine, staying)


def zone(stage: Stage) -> None:
    """all nodes of one of three zones are killed; no request may fail elsewhere, and the copies must come back"""
    lab, lost = stage.lab, f"zone{stage.chance.randrange(ZONES)}"
    lab.wait("the cluster can lose any zone", lambda: lab.layout().survives_zone_loss)
    victims = [member for member in lab.members if member.zone == lost]
    survivors = {(member.host, member.port) for member in lab.members if member not in victims}
    killed_at = time.monotonic()
    for victim in victims:
        victim.kill()
    stage.did(f"killed {lost}: {names(victims)}")
    wait_copies_restored(stage)
    stage.traffic.pause()
    samples = [sample for sample in stage.traffic.samples
               if sample.address in survivors and sample.at + sample.latency >= killed_at]
    failed = [f"{sample.failure} (sent at {sample.at - killed_at:+.2f} s)" for sample in samples if not sample.ok]
    stage.count("requests outside a lost zone", len(samples))
    stage.count("of them failed", len(failed))
    if failed or not samples:
        raise Unavailable(f"{len(failed)} of {len(samples)} requests failed in other zones: {'; '.join(failed[:5])}")
    stage.verify_now()
    lab.start(*victims)
    lab.wait("the cluster can lose any zone again", lambda: lab.layout().survives_zone_loss)
