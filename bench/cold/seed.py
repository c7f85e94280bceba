"""Writes the state that the rows start from, once for each size, and keeps it in ~/.cache/belfry/cold.

An earlier release writes it, so that it and every later build can open the same files."""
import contextlib
import dataclasses
import fcntl
import json
import random
import shutil
import time
from collections.abc import Callable
from pathlib import Path

from core import ROOT, programs, progress
from core.belfry import Belfry
from core.peers import INSTALLED
from core.requests import Request, post, random_text, send, sign_in, sign_up
from harness.hooks import post_as_operator

RELEASE = (ROOT / "tools/lib/testing/releases.txt").read_text().splitlines()[-1].split()[0]
CACHE = INSTALLED.with_name("cold")
SMALL_MB, FULL_MB = 250, 2090
TOPICS = [f"jobs{n}" for n in range(4)]
OWNER = "owner"  # of the topics
JOB_BYTES, CONTENT_BYTES, MESSAGE_BYTES, BATCH, CHANNELS_PER_SPACE = 1000, 550, 80, 100, 10
SAMPLED = 500
# A flush writes its pages in key order. A small state that is written in a few flushes would have adjacent leaves,
# unlike a large one, or one that has grown over months.
FLUSHES = 100
EXPIRY_S = 190  # responses are kept for retries for three minutes; their expiry must not fall into every row


@dataclasses.dataclass(frozen=True)
class Size:
    mb: int
    release: str = RELEASE  # that writes the state

    def scaled(self, at_full_size: int) -> int:
        return max(1, at_full_size * self.mb // FULL_MB)

    @property
    def accounts(self) -> int:
        return self.scaled(30_000)

    @property
    def reminders(self) -> int:
        return self.scaled(480_000)

    @property
    def channels(self) -> int:
        return self.scaled(2000 // CHANNELS_PER_SPACE) * CHANNELS_PER_SPACE

    @property
    def messages(self) -> int:
        return self.scaled(180_000)

    @property
    def jobs_per_topic(self) -> int:
        return self.scaled(335_000 // BATCH) * BATCH

    @property
    def flags(self) -> list[str]:
        """A smaller state has a shorter log, which a start reads too."""
        return ["--log-keep-mib", str(min(256, max(16, self.scaled(256))))]


def cached(name: str, write: Callable[[Path], None]) -> Path:
    """Returns a folder of the cache, which `write` fills if it is missing."""
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(CACHE / f"{name}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (CACHE / name).exists():
            progress(f"  writing {CACHE / name}, which later runs reuse")
            partial = CACHE / f"{name}.partial"
            shutil.rmtree(partial, ignore_errors=True)
            partial.mkdir()
            write(partial)
            partial.rename(CACHE / name)
    return CACHE / name


def copy(source: Path | str, target: Path | str) -> None:
    programs.run("cp", "-aT", "--sparse=never", str(source), str(target))


def tokens(ports: list[int], names: list[str]) -> list[str]:
    return [session["access_token"] for session in send(ports, list(map(sign_in, names)))]


def reminder(token: str, chance: random.Random, content: str) -> Request:
    due = f"2099-{chance.randint(1, 12):02}-{chance.randint(1, 28):02}T{chance.randrange(24):02}:00:00Z"
    return post("/v1/reminders", token, {"title": "Call the dentist", "content": content, "due_at": due})


def populate(cluster: Belfry, size: Size) -> list[tuple[str, str]]:
    """Writes all kinds interleaved, for random accounts. Returns the owner and id of some reminders."""
    ports, chance, pool = cluster.ports, random.Random(1), random_text(1 << 20)
    words = [random_text(7).lower() for _ in range(5000)]
    names = [f"user{n}" for n in range(size.accounts)]

    def text(length: int) -> str:
        start = chance.randrange(len(pool) - length)
        return pool[start:start + length]
    owner, *users = (session["access_token"] for session in send(ports, list(map(sign_up, [OWNER, *names]))))
    signed_in = time.monotonic()
    for path, body in ("", b'{"max_bytes":%d}' % (size.mb * 10**6)), ("/groups/workers", b"{}"):
        send(ports, [Request("PUT", f"/v1/topics/{topic}{path}", owner, body) for topic in TOPICS])
    founders = range(size.channels // CHANNELS_PER_SPACE)
    spaces = send(ports, [post("/v1/spaces", users[n], {"name": "Cold"}) for n in founders])
    channels = send(ports, [post(f"/v1/spaces/{spaces[n]['id']}/channels", users[n], {"name": f"c{c}"})
                            for n in founders for c in range(CHANNELS_PER_SPACE)])
    steps, sample = size.jobs_per_topic // BATCH, []
    for step in range(steps):
        if time.monotonic() - signed_in > 600:
            signed_in, (owner, *users) = time.monotonic(), tokens(ports, [OWNER, *names])
        writers = chance.choices(range(size.accounts), k=size.reminders // steps)
        requests = [reminder(users[n], chance, text(CONTENT_BYTES) if chance.random() < 0.8 else "") for n in writers]
        requests += [post(f"/v1/channels/{channels[n]['id']}/messages", users[n // CHANNELS_PER_SPACE],
                          {"text": " ".join(chance.choices(words, k=MESSAGE_BYTES // 8))})
                     for n in chance.choices(range(size.channels), k=size.messages // steps)]
        requests += [post(f"/v1/topics/{topic}/messages", owner,
                          {"messages": [{"body": text(JOB_BYTES)} for _ in range(BATCH)]}) for topic in TOPICS]
        sample.append((names[writers[0]], send(ports, requests)[0]["id"]))
        if step % max(1, steps // FLUSHES) == 0:
            post_as_operator(cluster.nodes[0], "/backup/barrier?flush", 60)
    return chance.sample(sample, min(SAMPLED, len(sample)))


def single(size: Size) -> Path:
    """The folder has the data directory `0`, and sample.json."""
    def write(folder: Path) -> None:
        with contextlib.closing(Belfry(programs.binary_of(size.release), 1, size.flags)) as cluster:
            cluster.nodes[0].data = str(folder / "0")
            cluster.nodes[0].flags += ["--log-level", "warn"]
            cluster.open()
            (folder / "sample.json").write_text(json.dumps(populate(cluster, size)))
            progress("  waiting until the stored responses have expired")
            time.sleep(EXPIRY_S)
            cluster.cluster.stop_all()
    return cached(f"belfry-{size.release}-{size.mb}", write)


def triple(size: Size) -> Path:
    """The folder has the data directories `0` to `2`. The last two have got their state from the first."""
    def write(folder: Path) -> None:
        copy(single(size) / "0", folder / "0")
        with contextlib.closing(Belfry(programs.binary_of(size.release), 3, size.flags)) as cluster:
            for i, node in enumerate(cluster.nodes):
                node.data = str(folder / str(i))
                cluster.launch(i)
                cluster.cluster.wait_ready(i, timeout=size.mb)
            cluster.settle()
            cluster.cluster.stop_all()
    return cached(f"belfry-{size.release}-{size.mb}-cluster", write)


def sample(size: Size) -> list[tuple[str, str]]:
    return list(json.loads((single(size) / "sample.json").read_text()))
