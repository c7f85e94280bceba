"""The operator's procedures that restart one node after the other, by the steps of docs/operations/."""
import contextlib
import time

from rig import layout
from rig.simulation import world
from rig.simulation.healing.episode import PROCESS, Episode, Procedure
from rig.simulation.healing.operator import PATIENCE_S
from rig.simulation.lab import execute
from harness import WaitTimeout, wait

RESEAL_S = 60
NEW_KEY_S = 10  # until a new signing key takes over


def restart_all(episode: Episode) -> Procedure:
    """Each node gets the lab's binary and secret. The operator does not wait long for one to be ready."""
    lab = episode.lab
    for machine in episode.chance.sample(lab.members + lab.guests, len(lab.members + lab.guests)):
        machine.binary = lab.binary
        while machine in lab.endpoints() and machine not in episode.dead + episode.available(PROCESS):
            if machine in episode.failing:
                yield
            time.sleep(0.2)
        if machine in episode.available(PROCESS):
            with episode.record([machine], PROCESS):
                episode.log(f"{machine.name}: rolling restart")
                machine.stop()
                lab.launch(machine)
            with contextlib.suppress(WaitTimeout):
                wait("it is ready", machine.is_ready, PATIENCE_S, 0.2)


def await_reencryption(episode: Episode) -> None:
    asked = episode.chance.choice(episode.lab.members)
    episode.stage.traffic.pause()
    if layout.request(asked, "GET", "/rotation")[0] == 404:  # a binary without the command promises a time instead
        time.sleep(RESEAL_S)
    else:
        command = [episode.lab.binary, "rotation", "--data", asked.data]
        wait("belfry rotation succeeds", lambda: asked.execute(command)[0] == 0, RESEAL_S, 2,
             lambda: asked.execute(command)[1])
    time.sleep(NEW_KEY_S)
    episode.stage.traffic.api.tokens_expired_at = time.monotonic()  # in place of waiting until they expire
    episode.stage.traffic.resume()


def rotation(episode: Episode) -> Procedure:
    lab, new_file = episode.lab, episode.lab.secret.with_name("new-secret")
    execute(world.DRIVER_MACHINE, [lab.binary, "secret", str(new_file)])
    old, new = lab.secret.read_text(), new_file.read_text()
    new_file.unlink()
    for step, lines in (("added", old + new), ("moved first", new + old)):
        episode.log(f"a new secret is {step}")
        lab.secret.write_text(lines)
        yield from restart_all(episode)
    yield  # a node that has missed the rotation needs both lines
    await_reencryption(episode)
    episode.report("rotations", "the old secret is deleted")
    lab.secret.write_text(new)
    yield from restart_all(episode)


def rotate(episode: Episode) -> None:
    if not episode.is_rotating:
        episode.is_rotating = True
        episode.carry_out(rotation(episode))


def upgrade(episode: Episode) -> None:
    episode.report("upgrades", "the upgrade begins")
    episode.lab.binary = episode.stage.new_binary
    episode.carry_out(restart_all(episode))
