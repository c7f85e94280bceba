"""Nodes whose settings differ, and a held upgrade, are shown to the operator."""
import json
import signal
import subprocess

import pytest

from cluster import Cluster
from harness import wait
from harness.cli import operate
from harness.settings import ROOT


def view(node):
    return json.loads(operate(node, "nodes", "-o", "json"))


def wait_for(cluster, asked, expected):
    def is_shown():
        nodes = view(cluster.nodes[asked])["nodes"]
        found = {node.get("address"): node.get("differing_settings") for node in nodes}
        return [found.get(node.peer_listen) for node in cluster.nodes] == expected
    wait(f"node {asked} shows {expected}", is_shown, 30, 0.3, cluster.diagnose)


def test_a_node_with_other_rules_is_named_and_stays_ready(tmp_path):
    files = [tmp_path / name for name in "abc"]
    common = "quotas = topics=5 storage-mib=1GiB\ncors-origins = https://a.example https://b.example\n" \
             "public-url = https://a.example\nsession-max-s = 1d\nprivate = true\nsignup = closed\n"
    respelled = "quotas = storage-mib=1024 file-mib=1000 topics=5\n" \
                "cors-origins = https://b.example https://a.example\n" \
                "public-url = https://a.example/\nsession-max-s = 86400\nzone = other\nemail-sign-in = false\n"
    with Cluster(3, "--partitions", "1", start=False) as cluster:
        first, _, third = cluster.nodes
        for node, file, text in zip(cluster.nodes, files, [common, common, respelled]):
            file.write_text(text)
            node.flags += ["--config", str(file)]
        cluster.start()
        for i, node in enumerate(cluster.nodes):
            wait_for(cluster, i, [[], [], ["signup", "private"]])
            assert node.metric("belfry_setting_differing_nodes", setting="signup") == 1
            assert node.metric("belfry_setting_differing_nodes", setting="quotas") == 0
        assert f"Settings that differ on {third.peer_listen}: signup, private\n" in operate(first, "nodes")
        cluster.wait_ready()
        third.signup("ada")

        files[2].write_text(common.replace("topics=5", "topics=6"))
        third.send_signal(signal.SIGHUP)
        wait_for(cluster, 0, [[], [], ["quotas", "private"]])  # which needs a restart

        cluster.stop(1)
        wait_for(cluster, 0, [["quotas", "private"], None, ["quotas", "private"]])

        files[2].write_text(common)
        cluster.start()
        cluster.stop(2)
        cluster.start()
        wait_for(cluster, 0, [[], [], []])
        assert "differ" not in operate(first, "nodes")


def test_a_hold_is_shown_until_it_is_finished(node):
    for command, is_held in ("hold", True), ("finish", False):
        operate(node, "upgrade", command)
        wait("the node shows it", lambda: view(node)["upgrade_held"] == is_held)
        assert ("belfry upgrade finish" in operate(node, "nodes")) == is_held


@pytest.mark.needs("promtool")
def test_an_upgrade_alerts_after_a_week_despite_a_restart(tmp_path):
    """This is not in belfry.test.yml, which would evaluate all rules 20,000 times for a week."""
    firing = 'count(ALERTS{alertname="BelfryUpgradePending", alertstate="firing"})'
    (tmp_path / "test.yml").write_text(json.dumps({
        "rule_files": [str(ROOT / "tools/packaging/monitoring/belfry.rules.yml")], "evaluation_interval": "1h",
        "tests": [{"interval": "30m",
                   "input_series": [{"series": 'belfry_upgrade_pending', "values": "1x99 stale 1x240 0x9"}],
                   "promql_expr_test": [{"expr": firing, "eval_time": at, "exp_samples": samples} for at, samples in [
                       ("167h", []), ("169h", [{"labels": "{}", "value": 1}]), ("173h", [])]]}]}))
    subprocess.run(["promtool", "test", "rules", tmp_path / "test.yml"], check=True)
