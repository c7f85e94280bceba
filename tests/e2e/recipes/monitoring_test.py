"""The files of tools/packaging/monitoring/ in Prometheus and Alertmanager. metrics_test.py tests each alert rule."""
import contextlib
import json
import re
import shutil
from urllib.parse import urlencode

import pytest
import yaml

from console_users import User
from harness import Client, Cluster, wait
from harness.ports import free_ports
from proxies import names_of
from recipes import PACKAGING, adapted, run, running
from webhook_receiver import LOOPBACK, Receiver

pytestmark = [pytest.mark.release, pytest.mark.needs("promtool")]

MONITORING = PACKAGING / "monitoring"
PANELS = json.loads((MONITORING / "dashboard.json").read_text())["panels"]


@pytest.mark.needs("promtool")
def test_the_configurations_are_valid():
    run("promtool", "check", "config", MONITORING / "prometheus.yml")
    run("amtool", "check-config", MONITORING / "alertmanager.yml")


def test_every_aggregation_of_an_alert_keeps_clusters_apart():
    group, = yaml.safe_load((MONITORING / "belfry.rules.yml").read_text())["groups"]
    mixing = r"\b(sum|min|max|avg|count|group)\b(?! by \(namespace, cluster| without )\s*(\(|by)"
    assert [rule["alert"] for rule in group["rules"] if re.search(mixing, rule["expr"])] == []


def test_no_panel_covers_another():
    cells = [(x, y) for at in (panel["gridPos"] for panel in PANELS)
             for x in range(at["x"], at["x"] + at["w"]) for y in range(at["y"], at["y"] + at["h"])]
    assert len(cells) == len(set(cells)) and len({panel["id"] for panel in PANELS}) == len(PANELS)


def test_a_partitions_dead_letters_have_a_series_before_the_first_one(node):
    ada = node.signup("ada")
    wait("each partition has a series", lambda: len(node.metrics().samples("belfry_partition_dead_lettered")) == 16)
    assert node.metrics().total("belfry_partition_dead_lettered") == 0
    dead_letter(ada)
    wait("it is counted", lambda: node.metrics().total("belfry_partition_dead_lettered") == 1)


def dead_letter(client):
    assert client.put("/v1/topics/doomed", {"max_attempts": 1}).status == 201
    assert client.post("/v1/topics/doomed/messages", {"messages": [{"body": "x"}]}).status == 201
    message, = client.post("/v1/topics/doomed/groups/g/receive", {"wait_ms": 20000}).json["messages"]
    assert client.post("/v1/topics/doomed/groups/g/nack", {"receipts": [message["receipt"]]}).status == 200


@contextlib.contextmanager
def monitors(folder, cluster, webhook):
    """Yields a function that evaluates PromQL. Only addresses and paths are changed, so alerts take their real time."""
    prometheus, alertmanager = free_ports(2)
    other = {f'"{name}"': f'"{address}"' for name, address in names_of(cluster.nodes).items()}
    (folder / "prometheus.yml").write_text(
        adapted("monitoring/prometheus.yml", {"localhost:9093": f"127.0.0.1:{alertmanager}", **other}))
    (folder / "alertmanager.yml").write_text(
        adapted("monitoring/alertmanager.yml", {"/etc/prometheus/belfry-webhook": folder / "webhook"}))
    (folder / "webhook").write_text(webhook + "\n")
    shutil.copy(MONITORING / "belfry.rules.yml", folder)

    def query(expression):
        response = Client(prometheus).exchange("GET", "/api/v1/query?" + urlencode({"query": expression}), None, {})
        assert response.status == 200, response.text
        return [series["value"][1] for series in response.json["data"]["result"]]

    with (running(folder / "alertmanager.log", "prometheus-alertmanager", f"--config.file={folder}/alertmanager.yml",
                  f"--storage.path={folder}/alerts", f"--web.listen-address=127.0.0.1:{alertmanager}",
                  "--cluster.listen-address="),
          running(folder / "prometheus.log", "prometheus", f"--config.file={folder}/prometheus.yml",
                  f"--storage.tsdb.path={folder}/series", f"--web.listen-address=127.0.0.1:{prometheus}")):
        wait("Prometheus is ready", lambda: is_ready(prometheus), 60, 0.2)
        yield query


def is_ready(port):
    with contextlib.suppress(OSError):
        return Client(port).exchange("GET", "/-/ready", None, {}).status == 200


@pytest.mark.soak
def test_the_dashboard_has_data_and_a_lost_quorum_is_posted_to_another_belfry(node, tmp_path, request):
    operator = User(node, "operator")
    _, channel = operator.community()
    webhook = operator.call("POST", f"/channels/{channel}/webhooks", {"name": "alerts"})["address"]
    receiver = Receiver()
    request.addfinalizer(receiver.close)

    def posted(text):
        return any(text in one["text"] for one in operator.call("GET", f"/channels/{channel}/messages")["items"])

    with (Cluster(3, "--workers", "1", "--partitions", "2", *LOOPBACK) as cluster,
          monitors(tmp_path, cluster, f"http://127.0.0.1:{node.port}{webhook[webhook.index('/v1/'):]}") as query):
        ada, bob = (User(cluster.nodes[0], name) for name in ("ada", "bob"))
        ada.call("PUT", f"/users/{bob.name}/follow")
        ada.write(ada.chat(bob), "hello")
        ada.call("PUT", "/topics/work", {})
        ada.call("PUT", "/topics/work/groups/g/webhook", {"url": receiver.url})
        empty = {target["expr"].replace("$cluster", "main") for panel in PANELS for target in panel["targets"]}

        def all_have_data():
            ada.call("POST", "/topics/work/messages", {"messages": [{"body": "x"}]})
            ada.node.login(ada.name)
            empty.difference_update([one for one in empty if set(query(one)) - {"NaN"}])
            return not empty
        wait("every query of the dashboard has data", all_have_data, 60, 3, lambda: "\n".join(empty))
        expressions = {panel["title"]: panel["targets"][0]["expr"].replace("$cluster", ".*") for panel in PANELS}
        wait("it counts the records", lambda: [query(expressions[title]) for title in (
            "Users", "Chat messages and posts", "Follows")] == [["2"], ["1"], ["1"]], 30, 1)
        assert query('ALERTS{alertstate="firing"}') == []

        dead_letter(ada.node.client(ada.token))
        wait("the first dead letter is posted", lambda: posted("FIRING: BelfryDeadLetters main"), 60, 1)

        cluster.kill(1)
        cluster.kill(2)
        wait("the alert is posted", lambda: posted("FIRING: BelfryPartitionWithoutLeader main"), 90, 1)
        # Partitions lose their leaders at different scrapes, and a later one waits for the group's next notification.
        wait("it names the partition", lambda: posted("Partition 0 has no leader: its writes fail."), 90, 1)
        cluster.start()
        wait("its end is posted", lambda: posted("RESOLVED: BelfryPartitionWithoutLeader main"), 120, 1)
