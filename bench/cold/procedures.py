"""The rows with an operator's procedures. Each follows the manual, and then checks the data."""
import contextlib
import functools
import mmap
import shutil
import time
from collections.abc import Callable
from pathlib import Path

from cold import seed
from cold.belfry import TOPIC, ColdBelfry
from cold.hot_user import HotUser
from cold.one_node import PAGE, times
from core import programs
from core.trial import Figures, Trial
from harness import cli
from harness.client import ok


def beside_hot_user(system: ColdBelfry, work: str, procedure: Callable[[], object], i: int = 0) -> dict[str, float]:
    """Runs a procedure on cold nodes. "Each GB" is of the state of node `i`."""
    system.make_cold()
    size, hot, began = system.belfry.state_file(i).stat().st_size, HotUser(system.connect_hot_user), time.time()
    with hot.sending(), system.memory_sampled() as memory, contextlib.ExitStack() as stack:
        reads = [stack.enter_context(own.metered()) for own in system.disks]
        procedure()
    return {f"{work}: time, s": reads[0].seconds,
            f"{work}: time for each GB, s": reads[0].seconds / size * 1e9,
            f"{work}: disk reads": sum(own.count for own in reads),
            f"{work}: heap, MiB": max(memory),
            f"{work}: elections": len(list(system.cluster.logged("elected leader of a partition", began))),
            **dict(hot.figures(work))}


def replace_third_node(trial: Trial, in_memory: bool) -> dict[str, float]:
    with contextlib.ExitStack() as stack:
        system = ColdBelfry(trial, stack, 3, in_memory=in_memory)
        system.nodes[2].stop()
        shutil.rmtree(system.nodes[2].data)
        faults = 0

        def join() -> None:
            nonlocal faults
            before = system.worker_faults(0, 1)
            system.nodes[2].launch()
            system.wait_ready(2)
            faults = system.worker_faults(0, 1) - before
        figures = beside_hot_user(system, "replace a node", join)
        sent = sum(node.metric("belfry_snapshot_sent_bytes_total") for node in system.nodes[:2])
        system.check_data(2)
    return figures | {"replace a node: workers' faults for 100 pages sent": 100 * faults / (sent / PAGE)}


def replace(trial: Trial) -> Figures:
    cold = replace_third_node(trial, False)
    yield from cold.items()
    in_memory_s = replace_third_node(trial, True)["replace a node: time, s"]
    yield "replace a node: time with the state in memory, s", in_memory_s
    yield "replace a node: time over that in memory", cold["replace a node: time, s"] / in_memory_s


def moves(trial: Trial) -> Figures:
    """Three more nodes shard the cluster. Then a node is removed, and its partitions move to a seventh."""
    with contextlib.ExitStack() as stack:
        system = ColdBelfry(trial, stack, 7)

        def wait_for_six_members() -> None:
            def is_done() -> bool:
                page = system.belfry.page()
                return bool(page["settled"] and [node["state"] for node in page["nodes"]] == ["up"] * 6 and
                            all(len(partition["voters"]) == 3 for partition in page["partitions"][1:]))
            system.wait("the partitions have moved", is_done, 0.5)

        def shard() -> None:
            for node in system.nodes[3:6]:
                node.launch()
            wait_for_six_members()

        def move() -> None:
            system.command(0, "remove", system.nodes[5].identity())
            wait_for_six_members()

        def has_compacted(i: int) -> bool:
            return system.belfry.state_file(i).stat().st_ino != files[i] and system.nodes[i].is_ready()
        files = [system.belfry.state_file(i).stat().st_ino for i in range(3)]
        yield from beside_hot_user(system, "shard", shard).items()
        system.hot_ports = system.belfry.ports[3:5]
        yield from beside_hot_user(system, "return the space after sharding", lambda: system.wait(
            "the old nodes have compacted", lambda: all(map(has_compacted, range(3))), 0.5)).items()
        system.nodes[6].launch()
        system.wait_settled()
        yield from beside_hot_user(system, "move a node's partitions", move, 5).items()
        system.check_data(6)


def repair(trial: Trial) -> Figures:
    """A node's disk corrupts a job. The scrub finds that, and the node rebuilds its state from its peers."""
    with contextlib.ExitStack() as stack:
        system = ColdBelfry(trial, stack, 3)
        node = system.nodes[2]
        yield from beside_hot_user(system, "scrub", lambda: system.command(2, "scrub")).items()
        with contextlib.closing(node.login(seed.OWNER)) as client:
            body = ok(client.get(TOPIC + "/messages?limit=1"))["items"][0]["body"].encode()
        system.disks[2].set_slow(False)
        with open(system.belfry.state_file(2), "r+b") as file, mmap.mmap(file.fileno(), 0) as state:
            offset = 0
            while (offset := state.find(body, offset)) >= 0:
                state[offset] ^= 1

        def rebuild() -> None:
            cli.belfry("scrub", "--data", node.data, binary=node.binary, timeout=system.timeout_s)
            system.wait("the node has set its data aside", lambda: any(Path(node.data).glob("damaged-*")))
            system.wait_ready(2)
        yield from beside_hot_user(system, "find and repair corruption", rebuild).items()
        system.check_data(2)


def upgrade(trial: Trial) -> Figures:
    """From the release that wrote the state, one node after the other. The hot user is at the two that stay up."""
    with contextlib.ExitStack() as stack:
        system = ColdBelfry(trial, stack, 3, binary=programs.binary_of(trial.options.seeded_by))

        def restart(i: int) -> None:
            system.nodes[i].stop()
            system.nodes[i].binary = system.belfry.binary
            system.nodes[i].launch()
            system.wait_ready(i)
            if i == 2:
                system.cluster.wait_upgraded()
        for i, node in enumerate(system.nodes):
            system.hot_ports = [port for port in system.belfry.ports if port != node.port]
            yield from beside_hot_user(system, f"upgrade node {i + 1}", functools.partial(restart, i)).items()
        system.check_data(0)


def compaction(trial: Trial) -> Figures:
    with contextlib.ExitStack() as stack:
        system = ColdBelfry(trial, stack, 3)
        old_file = system.belfry.state_file(2).stat().st_ino

        def compact() -> None:
            system.command(2, "compact")
            system.wait_ready(2)
        yield from beside_hot_user(system, "compact", compact).items()
        assert system.belfry.state_file(2).stat().st_ino != old_file, "the state file was not replaced"
        system.check_data(2)


def restore(trial: Trial) -> Figures:
    """The backup is on another, fast disk. The time ends before the node's start."""
    with contextlib.ExitStack() as stack:
        system = ColdBelfry(trial, stack)
        node, size = system.nodes[0], system.state_bytes()
        backup = node.dir + "/backup", "--key-file", system.key_file
        system.command(0, "backup", *backup)
        node.stop()
        shutil.rmtree(node.data)
        system.make_cold()
        with system.memory_sampled() as memory, system.disks[0].metered() as reads:
            system.command(0, "restore", *backup)
        yield from times("restore", reads, size)
        yield "restore: heap, MiB", max(memory)
        system.start()
        system.check_data(0)


def export(trial: Trial) -> Figures:
    with contextlib.ExitStack() as stack:
        system = ColdBelfry(trial, stack)
        file, size = Path(system.nodes[0].dir, "export"), system.size.jobs_per_topic * seed.JOB_BYTES
        system.make_cold()
        hot = HotUser(system.connect_hot_user)
        with hot.sending(), system.disks[0].metered() as reads:
            system.command(0, "topics", "export", seed.TOPICS[0], str(file))
        assert file.stat().st_size >= size, "the export lacks jobs"
    yield from times("export a topic", reads, size)
    yield from hot.figures("export a topic")
