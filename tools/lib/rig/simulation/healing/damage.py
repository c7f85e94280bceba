"""Faults that destroy data, or that last until the operator repairs them. Every partition keeps a majority."""
import contextlib
import random
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

from rig.machine import CommandFailed, Machine
from rig.simulation import world
from rig.simulation.healing.episode import PROCESS, Episode

DOWN_S_MAX = 6
FLIPS_MAX = 6
HEADER_BYTES = 8192
CORRUPTED_FILES = ("durable", "state/data.mdb", "log/*")
FAILING_PATHS = ("state/", "state/", "state/", "log/", "durable", "files/")


@contextlib.contextmanager
def down(episode: Episode, victims: Sequence[Machine]) -> Iterator[None]:
    with episode.record(victims, PROCESS):
        for victim in victims:
            victim.kill()
        yield
        time.sleep(episode.chance.uniform(0, DOWN_S_MAX))
        for victim in victims:
            episode.log(f"{victim.name}: starts")
            episode.lab.launch(victim)


def lost_disk(episode: Episode) -> None:
    victims = episode.choose_victims()
    with down(episode, victims):
        for victim in victims:
            episode.report("lost disks", f"{victim.name}: loses its disk")
            victim.erase()


def flip(path: Path, offset: int, mask: int) -> None:
    with open(path, "r+b") as file:
        file.seek(offset)
        byte = file.read(1)[0]
        file.seek(offset)
        file.write(bytes([byte ^ mask]))


def corrupt(machine: Machine, chance: random.Random, patterns: Sequence[str] = CORRUPTED_FILES) -> str | None:
    """Flips one bit that matters, and returns its place. Many are unused, or pass for the torn end of the log."""
    for _ in range(FLIPS_MAX):
        pattern = chance.choice(patterns)
        if paths := [path for path in sorted(Path(machine.data).glob(pattern)) if path.stat().st_size > 0]:
            path = chance.choice(paths)
            offset, mask = chance.randrange(path.stat().st_size), 1 << chance.randrange(8)
            flip(path, offset, mask)
            try:
                machine.command("verify")
            except CommandFailed:
                return f"byte {offset} of {path}"
            flip(path, offset, mask)
    return None


def corruption(episode: Episode) -> None:
    victims = episode.choose_victims()
    with down(episode, victims):
        for victim in victims:
            if place := corrupt(victim, episode.chance):
                episode.corrupted.append(victim)
                episode.report("flipped bits", f"{victim.name}: a bit flips in {place}")


def dead_node(episode: Episode) -> None:
    victims = episode.choose_victims()
    episode.lasting.enter_context(episode.record(victims, PROCESS))
    episode.dead += victims
    for victim in victims:
        episode.report("dead nodes", f"{victim.name}: dies")
        victim.kill()


def failing_file(episode: Episode) -> None:
    for victim in episode.choose_victims():
        path, successes = episode.chance.choice(FAILING_PATHS), int(30 ** episode.chance.random()) - 1
        end = episode.chance.choice((0, HEADER_BYTES))
        episode.report("failing files", f"{victim.name}: writes to {'the first blocks of ' if end else ''}{path} "
                                        f"fail after {successes} more")
        episode.failing.append(victim)
        world.set_file_fault(victim.number, f"/data/{path}", successes, end)
        episode.lasting.enter_context(episode.record([victim], PROCESS | {"disk"}))
        episode.lasting.callback(world.set_file_fault, victim.number)


def slow_disk(episode: Episode) -> None:
    for victim in episode.choose_victims():
        sync_ms = episode.chance.choice((30, 100, 200, 400))
        episode.report("slow disks", f"{victim.name}: syncs take {sync_ms} ms from now on")
        episode.slow.append(victim)
        victim.disk.impair(sync_extra_s=sync_ms / 1000)
        episode.lasting.enter_context(episode.record([victim], frozenset({"disk"})))
        episode.lasting.callback(victim.disk.impair)
