"""The hung disk of `one-disk-hangs` under etcd, as a baseline: on the same machines and disks, with default flags."""
import contextlib
import http.client
import itertools
import subprocess
import time
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any

from rig.lab import Lab
from rig.machine import Machine
from rig.scenarios import sick_disks
from rig.stage import Stage
from harness import Client

CLIENT_PORT, PEER_PORT = 2379, 2380
WRITES_PER_S = 40  # about what the drill's load sends to two of three nodes
TIMEOUT_S = 8  # longer than etcd's own
WARM_UP_S = 1


def post(machine: Machine, path: str, body: object) -> Any:
    """Returns the JSON of a success, or None."""
    with contextlib.closing(Client(CLIENT_PORT, host=machine.host, timeout=TIMEOUT_S)) as client:
        with contextlib.suppress(OSError, http.client.HTTPException):
            response = client.post(path, body)
            return response.json if response.status == 200 else None
    return None


def is_leader(machine: Machine) -> bool:
    status = post(machine, "/v3/maintenance/status", {})
    return bool(status and status.get("leader") == status["header"]["member_id"])


@contextlib.contextmanager
def running(lab: Lab) -> Iterator[None]:
    peers = {member.name: f"http://{member.host}:{PEER_PORT}" for member in lab.members}
    with contextlib.ExitStack() as stack:
        log = stack.enter_context(open(lab.folder / "etcd.log", "ab"))
        for member in lab.members:
            url = f"http://{member.host}:{CLIENT_PORT}"
            process = stack.enter_context(subprocess.Popen(
                [*member.prefix, "etcd", "--name", member.name, "--data-dir", member.disk.path / "etcd",
                 "--listen-client-urls", url, "--advertise-client-urls", url, "--listen-peer-urls", peers[member.name],
                 "--initial-advertise-peer-urls", peers[member.name],
                 "--initial-cluster", ",".join(map("=".join, peers.items()))], stdout=log, stderr=log))
            stack.callback(process.kill)
        yield


def put(machine: Machine, number: int) -> float | None:
    """Returns when it succeeded."""
    return time.monotonic() if post(machine, "/v3/kv/put", {"key": f"{number:08}", "value": "AAAA"}) else None


def etcd_disk_hangs(stage: Stage) -> None:
    """Only reports."""
    lab = stage.lab
    stage.traffic.pause()
    with running(lab), ThreadPoolExecutor(WRITES_PER_S * TIMEOUT_S) as pool:
        lab.wait("etcd takes writes", lambda: all(put(member, 0) for member in lab.members))
        victim = lab.wait("etcd has a leader", lambda: next((m for m in lab.members if is_leader(m)), None))
        healthy = itertools.cycle(sick_disks.others(lab, victim))
        writes: list[Future[float | None]] = []

        def write_for(seconds: int) -> None:
            for _ in range(seconds * WRITES_PER_S):
                writes.append(pool.submit(put, next(healthy), len(writes)))
                time.sleep(1 / WRITES_PER_S)

        write_for(WARM_UP_S)
        with sick_disks.hung_disk(stage, victim):
            write_for(sick_disks.FAULT_S)
        write_for(WARM_UP_S)
        successes = sorted(filter(None, (write.result() for write in writes)))
    pause = max(later - earlier for earlier, later in itertools.pairwise(successes))
    failed = len(writes) - len(successes)
    stage.did(f"{failed} of {len(writes)} writes failed at etcd's healthy nodes, and none succeeded for {pause:.2f} s",
              pause_s=pause, requests=len(writes), failed=failed)
