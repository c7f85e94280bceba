"""An entry that crashes a node twice halts its partition alone.

The situations of these and the related tests follow reports about other systems:
- CockroachDB 70860 and 75903, Fabric 5467: a committed entry crashes every replica
- CockroachDB 78092: requests to a cordoned replica should fail at once, and stale reads should work
- CockroachDB 62199: dropping the entry is safe only if no replica has applied it
- Restate 5033: a leader that applies nothing keeps accepting writes, which hang
- Restate 4839: an entry fails only at the followers
- ArcadeDB 5291: each start succeeds before the crash, and each new member gets the entry again
- Typesense 1216: a bad write is replayed at each start, until a release fixes it
- go-pg 1045, mdbx-go 254, any-store 131: a recovered panic leaves a lock or a partial result, and later requests or the
  shutdown hang
- etcd 21964: recovering from a panic in a write can be worse than the crash
- CockroachDB 22520 and 44595: a job crashes each start, too soon for the operator to cancel it
- Daintree 3405: a kill is taken for a crash
- Bitnami VMs 697: a file that a crash has left stops the next start
- Elasticsearch 84876 and 7763: operators need to disable one route, but not those for health and for undoing it
"""
import re
from pathlib import Path

import pytest

from harness import wait
from harness.cli import belfry
from harness.client import ok
from harness.hooks import settle
from outage import outage_of
from planted_faults import POISON

pytestmark = pytest.mark.failover


def assert_contained(outage):
    record = "/v1/reminders/" + outage.acknowledged[0][1]
    for node in outage.nodes:
        ok(outage.create(outage.bystander, node))
        assert ok(outage.send(node, outage.bystander, "GET", "/v1/reminders"))["items"]
        for response in (outage.create(outage.victim, node), outage.send(node, outage.victim, "GET", record),
                         outage.send(node, outage.victim, "GET", "/v1/reminders")):
            assert (response.status, response.code) == (503, "partition_halted")
        ok(outage.send(node, outage.victim, "GET", record + "?consistency=local"))
        outage.wait("the node is ready", node.is_ready)
        assert node.metric("belfry_corrupt") == 0


@pytest.mark.parametrize("fault", ["check", "segv", "error"])
def test_a_single_node_halts_until_its_binary_is_fixed(fault):
    with outage_of(1, fault) as outage:
        node, = outage.nodes
        outage.poison()
        entry = outage.halted()
        assert_contained(outage)
        assert f"Partition 1 is halted at entry {entry}" in belfry("status", "--data", node.data).stdout
        node.stop()
        node.start()
        assert (outage.halted(), outage.crashes()) == (entry, [2])
        outage.fix(node)
        assert POISON in outage.titles(node)
        outage.verify()
        settle(node.start())
        assert not Path(node.data, "halt-1").exists()


@pytest.mark.needs("time")
def test_a_cluster_serves_its_other_partitions_also_through_a_gateway():
    with outage_of(4, "segv", gateways=[3]) as outage:
        holders = outage.nodes[:3]
        outage.poison(at=3)
        outage.halted(nodes=holders)
        assert_contained(outage)
        assert outage.crashes() == [2, 2, 2, 0]
        outage.fix(next(node for node in holders if 1 not in node.leads()))
        outage.write(outage.victim, outage.nodes[3])  # one sound replica is enough
        outage.fix(*holders)
        assert POISON in outage.titles(outage.nodes[3])
        outage.verify()


def test_a_corrupt_record_stops_the_start_and_a_deleted_one_retries():
    with outage_of(1) as outage:
        node, = outage.nodes
        outage.poison()
        outage.halted()
        node.kill()
        record = Path(node.data, "halt-1")
        text = record.read_text()
        record.write_text(f"\ufeff{text.strip()} \r\n\r\n", "utf-8")  # an editor's changes are not corruption
        node.launch()
        outage.halted()
        node.kill()
        record.write_text(text.replace("crashes=2", "crashes=0"))
        node.launch()
        node.wait_for_exit(1)
        assert "halt-1 cannot be used" in node.log_text()
        record.unlink()
        node.launch()
        outage.halted()
        assert outage.crashes() == [4]


def test_a_reducer_that_reads_a_corrupt_row_halts_nothing():
    with outage_of(1, sound=[0]) as outage:
        node, = outage.nodes
        settle(node)

        def corrupt_and_write():
            with open(Path(node.data, "state", "data.mdb"), "r+b") as state:
                for found in re.finditer(outage.victim.user["email"].encode(), state.read()):
                    state.seek(found.start())
                    state.write(b"X")
            return outage.poison() != 201
        wait("no open transaction has an intact copy of the row", corrupt_and_write, interval=0.5)
        wait("the reducer has met the row", lambda: "a command read a corrupt row" in node.probe("/readyz")[1])
        assert (outage.crashes(), list(Path(node.data).glob("halt-*"))) == ([0], [])
