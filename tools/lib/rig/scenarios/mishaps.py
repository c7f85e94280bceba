"""Operators' mistakes and awkward procedures on three nodes. A node recovers by itself, or says what help it needs."""
import contextlib
import functools
import random
import re
import signal
import socket
import struct
import time
from collections.abc import Callable
from pathlib import Path

from rig.lab import Lab
from rig.machine import PEER_PORT, Machine
from rig.scenarios.operations import end, wait_removed
from rig.stage import Stage

MISHAPS: dict[str, Callable[[Stage], None]] = {}
HOLDINGS_S = 22  # by then a node has told its peers twice what it holds
NEW_KEY_S = 11  # by then a new signing key signs


def mishap(function: Callable[[Stage], None]) -> Callable[[Stage], None]:
    @functools.wraps(function)
    def step(stage: Stage) -> None:
        function(stage)
        lab = stage.lab
        lab.wait_healthy()
        lab.wait("every member is up", lambda: lab.members[0].command("nodes").count(" up ") == len(lab.members))

        def losses() -> int:
            return sum(member.log_text().count("peer unreachable") for member in lab.members)

        def links_hold() -> bool:
            before = losses()
            time.sleep(1)
            return losses() == before
        lab.wait("no node loses another for a second", links_hold)
    MISHAPS[function.__name__.replace("_", "-")] = step
    return step


def shuffled(stage: Stage) -> list[Machine]:
    return stage.chance.sample(stage.lab.members, len(stage.lab.members))


def wait_says(lab: Lab, machine: Machine, reason: str) -> None:
    def says() -> bool:
        status, text = machine.probe("/readyz")
        return status == 503 and reason in text
    lab.wait(f"{machine.name}'s /readyz says '{reason}'", says, 30)


def rejoin_empty(stage: Stage, machine: Machine) -> None:
    end(stage, machine)
    machine.erase()
    stage.lab.launch(machine)


def interrupt_bootstrap(lab: Lab, chance: random.Random) -> None:
    """Starts and kills the nodes of a new cluster at random moments."""
    for _ in range(chance.randrange(6)):
        for machine in chance.sample(lab.members, chance.randint(1, len(lab.members))):
            if machine.is_running():
                machine.kill()
            else:
                lab.launch(machine)
            time.sleep(chance.uniform(0, 0.2))


@mishap
def roll(stage: Stage) -> None:
    """a rolling restart while wall clocks jump by up to eight years"""
    for machine in shuffled(stage):
        skewed = stage.chance.choice(stage.lab.members)
        skewed.set_clock(int(stage.chance.choice((-1, 1)) * 10 ** stage.chance.uniform(1, 11.4)))
        machine.stop()
        time.sleep(stage.chance.uniform(0, 0.3))
        stage.lab.start(machine)
        skewed.set_clock(0)


@mishap
def shutdown(stage: Stage) -> None:
    """all nodes get SIGTERM at once; each must exit with status 0"""
    for machine in stage.lab.members:
        machine.send_signal(signal.SIGTERM)
    for machine in stage.lab.members:
        machine.stop()
    stage.lab.start(*shuffled(stage))


@mishap
def wipe(stage: Stage) -> None:
    """a disk is emptied, and the node is killed again and again while it joins"""
    machine = stage.chance.choice(stage.lab.members)
    rejoin_empty(stage, machine)
    for _ in range(stage.chance.randrange(5)):
        time.sleep(stage.chance.uniform(0, 0.7))
        machine.kill()
        if stage.chance.random() < 0.2:
            machine.erase()
        stage.lab.launch(machine)


@mishap
def old_copy(stage: Stage) -> None:
    """a data directory is set back to an old copy, which the node must notice"""
    lab, chance, machine = stage.lab, stage.chance, stage.chance.choice(stage.lab.members)
    old, age = f"{machine.data}.old", chance.choice(("an earlier run", "the same run", "a moment ago"))
    stage.did(f"set {machine.name} back to {age}")
    if chance.random() < 0.5:
        end(stage, machine)
    elif chance.random() < 0.7:
        machine.halt()  # as for a snapshot of the disk
    machine.copy_data(old)
    if machine.is_running():
        machine.go_on()
    else:
        lab.start(machine)
    if age == "an earlier run":
        machine.stop()
        lab.start(machine)
    time.sleep({"an earlier run": 2, "the same run": HOLDINGS_S}.get(age, 0))
    end(stage, machine)
    machine.erase()
    Path(old).rename(machine.data)
    offset = len(machine.log_text().encode())
    lab.launch(machine)
    # A copy of a running node may be corrupt. One from a moment ago may contradict nobody, and then catches up.
    lab.wait("the copy is noticed", lambda: bool(re.search("directory is a copy|moved aside", machine.log_text(offset)))
             or (age == "a moment ago" and machine.is_ready()), 30)
    if age == "a moment ago":
        time.sleep(chance.uniform(0, 3))
    machine.stop()
    machine.take_alarms()
    rejoin_empty(stage, machine)


@mishap
def secret(stage: Stage) -> None:
    """the secret is rotated in three rounds; a node that was down meanwhile returns with the old one"""
    lab, (down, *others) = stage.lab, shuffled(stage)
    end(stage, down)
    fresh = lab.secret.with_name("new-secret")
    down.execute([lab.binary, "secret", str(fresh)])
    old, new = lab.secret.read_text().split()[0], fresh.read_text().split()[0]
    fresh.unlink()

    def restart(machine: Machine, *secrets: str) -> None:
        """All nodes share the file, and read it when they start."""
        if machine.is_running():
            machine.stop()
        lab.secret.write_text("".join(f"{line}\n" for line in secrets))
        lab.launch(machine)
    for secrets in ((old, new), (new, old), (new,)):
        for machine in others:
            restart(machine, *secrets)
            lab.wait_ready(machine)
        if secrets == (new, old):
            time.sleep(NEW_KEY_S)
            for user in stage.traffic.context.users:
                user.token = None
    restart(down, old)
    wait_says(lab, down, "no leader")
    for secrets in ((new, old), (new,)):
        restart(down, *secrets)
        lab.wait_ready(down)


@mishap
def next_release(stage: Stage) -> None:
    """an upgrade to belfry_next while a link is broken; it is held, set back, and finished or undone"""
    lab, following = stage.lab, f"{stage.new_binary}_next"

    def install(machine: Machine, binary: str) -> None:
        end(stage, machine)
        machine.binary = binary
        lab.start(machine)
    if lab.binary == following:
        return
    one, other = stage.chance.sample(lab.members, 2)
    one.block([other])
    for machine in lab.members:
        if machine is lab.members[-1]:
            lab.members[0].command("upgrade", "hold")
        install(machine, following)
    lab.reconnect()
    install(one, lab.binary)
    time.sleep(stage.chance.uniform(0, 1))
    install(one, following)
    if stage.chance.random() < 0.5:
        other.command("upgrade", "finish")
        lab.binary = following
    else:
        for machine in shuffled(stage):
            install(machine, lab.binary)


@mishap
def removed(stage: Stage) -> None:
    """a node is removed and started again; it then joins with an empty directory"""
    lab, (leaving, staying, _) = stage.lab, shuffled(stage)
    if stage.chance.random() < 0.5:
        end(stage, leaving)
    wait_removed(lab, leaving, staying)
    lab.members.append(leaving)
    lab.launch(leaving)
    wait_says(lab, leaving, "removed")
    rejoin_empty(stage, leaving)


@mishap
def blackout(stage: Stage) -> None:
    """all nodes are killed, and start in any order with other settings, one of them in 1970"""
    lab, early = stage.lab, stage.chance.choice(stage.lab.members)
    for machine in lab.members:
        machine.send_signal(signal.SIGKILL)
    early.set_clock(5000 - int(time.time() * 1000))
    for machine in shuffled(stage):
        machine.kill()
        machine.own_flags += ["--workers", str(stage.chance.randint(1, 3))]
        lab.launch(machine, shuffled(stage)[:stage.chance.randint(2, 3)])
        time.sleep(stage.chance.uniform(0, 0.5))
    lab.wait_ready(*lab.members)
    early.set_clock(0)


def restore_onto(lab: Lab, source: Machine, target: Machine) -> None:
    backup = lab.secret.with_name("backup")
    consent = source.back_up(backup, "--key-file", lab.backup_key)
    if target.is_running():
        target.stop()
    target.erase()
    target.command("restore", backup, "--key-file", lab.backup_key, *consent)
    backup.unlink()


@mishap
def trial(stage: Stage) -> None:
    """a backup is restored beside the running cluster, with its configuration"""
    lab, spare = stage.lab, stage.lab.new_machine()
    restore_onto(lab, stage.chance.choice(lab.members), spare)
    lab.launch(spare, [*lab.members, spare])
    wait_says(lab, spare, "another cluster")
    lab.wait_ready(*lab.members)
    end(stage, spare)


@mishap
def two_lost(stage: Stage) -> None:
    """two of three nodes are lost, and the third is restored from its own backup; then the lost ones return"""
    lab, (left, *lost) = stage.lab, shuffled(stage)
    stage.traffic.pause()
    began = time.monotonic()
    time.sleep(1)  # so that the survivor has every write
    for machine in lost:
        machine.kill()
    restore_onto(lab, left, left)
    lab.start(left)
    stage.verify_now(restored=(began, time.monotonic()))
    time.sleep(stage.chance.uniform(0, 1))
    for machine in lost:
        lab.launch(machine)
    for machine in lost:
        wait_says(lab, machine, "another cluster")
    lab.wait_ready(left)
    for machine in lost:
        rejoin_empty(stage, machine)


@mishap
def stranger(stage: Stage) -> None:
    """a program without the secret sends random bytes to a node's peer port"""
    chance, victim = stage.chance, stage.chance.choice(stage.lab.members)
    for _ in range(40):
        with contextlib.suppress(OSError), socket.create_connection((victim.host, PEER_PORT), 5) as connection:
            connection.settimeout(0.05)
            for _ in range(chance.randint(1, 4)):
                body = chance.randbytes(chance.choice((1, 3, 32, 64, 100, 5000, 70000)))
                length = struct.pack(chance.choice("<>") + "I", chance.choice((0, len(body), 1 << 31, 0xffffffff)))
                connection.sendall(chance.choice((b"", length)) + body)
                with contextlib.suppress(TimeoutError):
                    connection.recv(4096)
