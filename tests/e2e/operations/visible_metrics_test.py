"""/metrics names only the topics that its caller may see, and the alerts work without the names."""
import contextlib
import json
import re
import subprocess

import pytest

from accounts import administrator
from harness import Client, Cluster, Node, wait
from harness.client import ok
from harness.hooks import advance, operator_metrics, settle
from harness.metrics import Metrics
from harness.ports import free_ports
from harness.settings import ROOT

BOTH = {"layoffs", "picnic"}
RULES = ROOT / "tools/packaging/monitoring/belfry.rules.yml"


def topics(client):
    text = client.get("/metrics").text
    assert "\nbelfry_ready 1" in text and "\nprocess_open_fds " in text
    return {name for name in BOTH if name in text}


def with_key(node, user, scope="topics:observe"):
    return node.client(ok(user.post("/v1/api-keys", {"name": scope, "scopes": [scope]}))["key"])


def create_topics(node):
    ada, bob = node.signup("ada"), node.signup("bob")
    ok(ada.put("/v1/topics/layoffs", {"partitions": 2}))
    ok(ada.put("/v1/topics/picnic", {"consume": ["bob"]}))
    settle(node)
    assert all(name in operator_metrics(node).text for name in BOTH)
    return ada, bob


@pytest.mark.parametrize("flags", [[], ["--private"]])
def test_a_caller_sees_only_the_topics_that_they_can_use(flags):
    with contextlib.closing(Node("--partitions", "2", *flags)) as node:
        root, (ada, bob) = administrator(node.start()), create_topics(node)
        assert topics(node.client()) == set()
        for user, expected in (root, BOTH), (ada, BOTH), (bob, {"picnic"}), (node.signup("eve"), set()):
            assert topics(user) == topics(with_key(node, user)) == expected
        assert with_key(node, ada, "reminders:read").get("/metrics").status == 403
        assert node.client("wrong").get("/metrics").status == 401


@pytest.mark.parametrize("flags, expected", [([], BOTH), (["--private"], set())])
def test_the_admin_listener_names_all_topics_unless_the_server_is_private(flags, expected):
    port, = free_ports(1)
    with contextlib.closing(Node("--partitions", "2", "--admin-listen", f"127.0.0.1:{port}", *flags)) as node:
        ada, _ = create_topics(node.start())
        assert topics(Client(port)) == expected
        assert ada.get("/metrics").status == 404


def test_preconditions_hold_for_every_caller(node):
    for client in node.client(), administrator(node), node.signup("ada"):
        unchanged = client.get("/metrics", headers={"If-None-Match": "*"})
        assert (unchanged.status, unchanged.text) == (304, "")
        assert client.get("/metrics", headers={"If-Match": '"other"'}).code == "precondition_failed"
        assert topics(client) == set()


def test_the_other_topics_are_aggregated():
    with contextlib.closing(Node("--partitions", "2")) as node:
        ada, bob = node.start().signup("ada"), node.signup("bob")
        for owner, topic, count in ((ada, "a", 1), (ada, "b", 2), (bob, "c", 4)):
            owner.put(f"/v1/topics/{topic}", {})
            owner.put(f"/v1/topics/{topic}/groups/g", {})
            owner.post(f"/v1/topics/{topic}/messages", {"messages": [{"body": "x"}] * count})

        def values(client, name):
            return {labels["topic"]: value for labels, value in Metrics(client.get("/metrics").text).samples(name)}
        wait("all are summed", lambda: values(node.client(), "belfry_queue_depth") == {"*": 7})
        assert values(bob, "belfry_queue_messages") == {"c": 4, "*": 3}
        assert values(bob, "belfry_queue_published_total") == {"c": 4}
        age = "belfry_queue_oldest_age_seconds"
        wait("the jobs have an age", lambda: values(ada, age)["a"] > 0.2)
        assert values(ada, age)["a"] <= values(bob, age)["*"] <= values(ada, age)["a"]


def test_a_node_that_cannot_check_a_token_is_still_scraped():
    with Cluster(3, "--partitions", "1") as cluster:
        scraper = cluster.nodes[0].client("a token that this node does not know")
        assert scraper.get("/metrics").status == 401
        cluster.kill(1)
        cluster.kill(2)
        wait("the node has lost its quorum", lambda: scraper.get("/v1/users/me").status == 503)
        assert Metrics(scraper.get("/metrics").text).value("belfry_ready") == 0


@pytest.mark.needs("promtool")
@pytest.mark.real_time("it runs promtool")
def test_each_alert_on_a_series_of_topics_fires_without_a_token(tmp_path):
    """Prometheus evaluates the rules on two real scrapes: one before the trouble, and one during it."""
    def scrape():
        settle(node)
        return dict(re.findall(r"^(belfry_(?:queue|partition)_\S+) ([\d.]+)$", node.probe("/metrics")[1], re.M))

    with contextlib.closing(Node("--partitions", "2")) as node:
        ada, path = node.start().signup("ada"), "/v1/topics/layoffs"
        ok(ada.put(path, {"max_attempts": 1}))
        ok(ada.put(path + "/groups/g", {}))
        before = scrape()
        ok(ada.post(path + "/messages", {"messages": [{"body": "dies"}, {"body": "waits"}]}))
        message, = ok(ada.post(path + "/groups/g/receive", {"max": 1}))["messages"]
        ok(ada.post(path + "/groups/g/nack", {"receipts": [message["receipt"]]}))
        advance(node, minutes=11)
        during = scrape()
        of_topics = set(re.findall(r"^(\w+)\{topic=", operator_metrics(node).text, re.M))

    rules = re.findall(r"- alert: (\w+)(.*?)annotations:", RULES.read_text(), re.S)
    alerts = [alert for alert, text in rules if of_topics & set(re.findall(r"\w+", text))]
    assert {"BelfryQueueOld", "BelfryDeadLetters"} <= set(alerts) and "layoffs" not in str(during)
    (tmp_path / "test.yml").write_text(json.dumps({"rule_files": [str(RULES)], "tests": [{
        "interval": "1m",
        "input_series": [{"series": series, "values": f"{before.get(series, '_')} {value}x8"}
                         for series, value in during.items()],
        "promql_expr_test": [{"expr": f'count(ALERTS{{alertname="{alert}", alertstate="firing"}})', "eval_time": at,
                              "exp_samples": samples} for alert in alerts
                             for at, samples in (("0m", []), ("8m", [{"labels": "{}", "value": 1}]))]}]}))
    subprocess.run(["promtool", "test", "rules", tmp_path / "test.yml"], check=True)
