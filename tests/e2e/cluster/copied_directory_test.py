"""A copy of a data directory never takes part beside its original, or in place of an original that has gone on."""
import subprocess
import time

import pytest

from harness import Node, free_ports
from shared_fixtures import cluster_fixture

pytestmark = [pytest.mark.release, pytest.mark.needs("time")]
ORIGINAL, COPY = 2, 3
REPORT_INTERVAL_S = 0.4  # a node reports its progress every 100 ms, and proposes its run every 300 ms

cluster = cluster_fixture("--partitions", "2", "--workers", "1", "--election-timeout-ms", "500", scope="function")


def add_copy(cluster):
    original = cluster.nodes[ORIGINAL]
    copy = Node(*original.flags)
    cluster.nodes.append(copy)
    copy.port, peer_port = free_ports(2)
    copy.listen, copy.peer_listen = f"127.0.0.1:{copy.port}", f"127.0.0.1:{peer_port}"
    subprocess.run(["cp", "-a", original.data, copy.data], check=True)


def is_refused(cluster, i):
    status, text = cluster.get(i, "/readyz")
    return status == 503 and "[-] copy: " in text and "empty" in text


def took_part(cluster, i):
    """Whether the running process leads, is ready, or has ever heard a leader."""
    status, text = cluster.get(i, "/metrics")
    behind = [line.split()[-1] for line in text.splitlines() if line.startswith("belfry_partition_behind_seconds")]
    assert behind or status != 200
    return status == 200 and (bool(cluster.leads(i)) or cluster.nodes[i].is_ready() or set(behind) != {"+Inf"})


def expect_refusal(cluster, i):
    def refused():
        assert not took_part(cluster, i)
        return is_refused(cluster, i)
    cluster.wait("the copy is refused", refused)
    assert not took_part(cluster, i)


def write(cluster, i, user):
    client = cluster.at(i, user)
    cluster.wait(f"node {i} takes a write", lambda: client.post("/v1/reminders", {"title": "kept"}).status == 201)


def let_it_report(cluster, user):
    due = time.monotonic() + REPORT_INTERVAL_S
    cluster.wait("the original's next report is due", lambda: time.monotonic() > due)
    write(cluster, ORIGINAL, user)  # its only worker has run, and so has sent the report


def test_stale_copy_is_refused_after_its_original_has_gone_on_and_stopped(cluster):
    user = cluster.signup(ORIGINAL, "ada")
    original = cluster.nodes[ORIGINAL]
    original.halt()
    add_copy(cluster)
    original.go_on()
    write(cluster, ORIGINAL, user)
    cluster.wait("the original has it", lambda: cluster.at(ORIGINAL, user).get("/v1/reminders").status == 200)
    let_it_report(cluster, user)
    cluster.kill(ORIGINAL)
    cluster.launch(COPY)
    expect_refusal(cluster, COPY)
    cluster.wait("its log names the cause", lambda: "is a copy" in cluster.nodes[COPY].log_text())
    write(cluster, 0, user)
    cluster.launch(ORIGINAL)
    cluster.wait_ready(0, 1, ORIGINAL)


def test_copy_of_a_running_node_is_refused(cluster):
    user = cluster.signup(ORIGINAL, "ada")
    cluster.nodes[ORIGINAL].halt()
    add_copy(cluster)
    cluster.nodes[ORIGINAL].go_on()
    cluster.launch(COPY)
    expect_refusal(cluster, COPY)
    cluster.wait_ready(0, 1, ORIGINAL)
    cluster.kill(0)  # the original's vote is needed now
    write(cluster, ORIGINAL, user)
    assert not took_part(cluster, COPY)


def test_one_of_copy_and_original_takes_part_when_all_nodes_start_at_once(cluster):
    user = cluster.signup(0, "ada")
    let_it_report(cluster, user)
    for i in range(3):
        write(cluster, i, user)
    cluster.stop_all()
    add_copy(cluster)
    for i in (ORIGINAL, COPY, 0, 1):
        cluster.launch(i)
    loser, = cluster.wait("one is refused", lambda: [i for i in (ORIGINAL, COPY) if is_refused(cluster, i)])
    winner = ORIGINAL + COPY - loser
    cluster.wait_ready(0, 1, winner)
    write(cluster, winner, user)
    assert not took_part(cluster, loser)
