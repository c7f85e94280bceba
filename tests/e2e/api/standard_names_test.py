"""Obscure released names have a standard name beside them: both work, and the old one is marked deprecated."""
import json
import re

import pytest

from belfry import Node, wait_until
from harness.cli import belfry

pytestmark = pytest.mark.release


@pytest.fixture(scope="module")
def node():
    node = Node("--partitions", "2", "--bootstrap", "--checkpoint-interval-ms", "10").start()
    wait_until("the node is ready", node.is_ready)
    yield node
    node.close()


def test_help_lists_both_flags():
    flags = dict(re.findall(r"^  --(\S+) +(.*)", belfry("serve", "--help-all").stdout, re.M))
    assert flags["found"].startswith("deprecated: use --bootstrap")
    assert "deprecated" not in flags["bootstrap"]


def test_metrics_have_both_names(node):
    node.signup("ada")
    wait_until("a checkpoint is taken", lambda: re.search(r"^belfry_checkpoints_total [1-9]", node.probe("/metrics")[1],
                                                          re.M))
    text = node.probe("/metrics")[1]
    values = dict(re.findall(r"^(\w+) (\S+)$", text, re.M))
    for old, new in ("belfry_damaged", "belfry_corrupt"), ("belfry_durable_points_total", "belfry_checkpoints_total"):
        assert values[old] == values[new]
        assert f"# HELP {old} Deprecated: use {new}.\n" in text


@pytest.mark.parametrize("schema, old, new", [
    ("TrafficSample", "half_us", "p50_us"), ("TrafficSample", "most_us", "p99_us"), ("Outage", "why", "reason")])
def test_openapi_marks_the_old_field(node, schema, old, new):
    described = node.client().get("/openapi.json").json["components"]["schemas"][schema]
    assert described["properties"][old] == {**described["properties"][new], "deprecated": True}
    assert {old, new} <= set(described["required"])


def test_status_has_both_names_for_the_reason():
    node = Node("--partitions", "2", "--disk-reserve-mib", "1048576")  # more than any disk has: never ready
    node.launch()
    try:
        def failed():
            checks = json.loads(belfry("status", "-o", "json", "--data", node.data).stdout or "{}").get("checks", [])
            return [check for check in checks if check["name"] == "disk" and not check["good"]]
        check, = wait_until("the disk check fails", failed)
        assert check["reason"] == check["why"] and "disk_full" in check["reason"]
    finally:
        node.close()
