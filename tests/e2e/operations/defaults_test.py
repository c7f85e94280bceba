"""--defaults 0.6, printed config files, and the warning about choices. config_text_test.c reads back every setting."""
import contextlib
import http.client
import json
import re
import socket
from concurrent.futures import ThreadPoolExecutor

import pytest

from belfry import Node
from cluster import Cluster
from harness import free_ports, wait
from harness.cli import belfry, operate, succeeds
from harness.client import expect, ok
from harness.hooks import settle
from interface.commands import OPTION

DEFAULTS = ("--defaults", "0.6")
PASSWORD = "correct horse battery staple"
RECOMMENDED = {"scope_by_tenant": True, "backoff_ms": 1000, "retry_last_after": 3}
CHOICES = {"signup": "open", "topic-creators": "all", "private": "false", "quotas": "storage-mib=off", "backup-dir": ""}


def printed(*flags):
    return dict(re.findall(r"^(\S+) = (.*)", succeeds("serve", "--print-config", *flags), re.M))


def of_the_set(topic):
    return {name: topic[name] for name in RECOMMENDED if topic.get(name)}


@pytest.fixture(scope="module")
def node():
    with contextlib.closing(Node("--partitions", "2", *DEFAULTS)) as node:
        yield node.start()


@pytest.fixture(scope="module")
def ada(node):
    return node.signup("ada", PASSWORD)


def test_the_set_never_changes():
    expected = {"defaults": "0.6", "password-policy": "strict", "sqs-exact": "true", "count-communities": "true",
                "end-sessions-with-identity": "true", "reauthenticate-email-change": "true"}
    assert dict(printed(*DEFAULTS).items() - printed().items()) == expected
    private = printed(*DEFAULTS, "--private").items() - printed("--private").items()
    assert dict(private) == expected | {"scoped-metrics": "true"}


@pytest.mark.parametrize("name", ["0.7", "0.8"])
def test_a_later_set_includes_it(name):
    assert printed("--defaults", name, "--private") == printed(*DEFAULTS, "--private") | {"defaults": name}


@pytest.mark.parametrize("name", ["0.5", "0.99", "0.6.0", "latest"])
def test_another_set_is_refused(name):
    assert "use 0.6, 0.7 or 0.8" in belfry("serve", "--defaults", name, "--print-config", status=2).stderr


def test_a_printed_file_keeps_a_node_private(tmp_path):
    text = succeeds("serve", "--private", "--bootstrap", "--print-config")
    assert not re.findall(r"^(?:found|bootstrap|defaults|\S*config) ", text, re.M)
    (tmp_path / "conf").write_text(text)
    with contextlib.closing(Node("--partitions", "1", "--config", str(tmp_path / "conf"))) as node:
        node.start().signup("ada")
        assert node.client().get("/v1/users/ada").status == 401


def test_the_example_file_has_every_setting_and_sets_none():
    example = succeeds("serve", "--example-config")
    flags = {flag[2:] for flag, text in OPTION.findall(succeeds("serve", "--help-all")) if "deprecated" not in text}
    missing = flags - set(re.findall(r"^#(\S+) = ", example, re.M))
    assert missing == {"bootstrap", "config", "print-config", "example-config", "check-config"}
    assert not re.findall(r"^[^#\n]", example, re.M)


def test_one_warning_names_the_choices_that_nobody_has_made(tmp_path):
    def named(host, *flags):
        port, peer = free_ports(2)
        done = belfry("serve", "--check-config", "--data", tmp_path / "data", "--listen", f"{host}:{port}",
                      "--peer-listen", f"127.0.0.1:{peer}", *flags, status=0)
        assert done.stdout == "the configuration is valid\n"
        return [set(re.findall(r"--(\S+) \(", line)) for line in done.stderr.splitlines() if "loopback" in line]

    assert named("127.0.0.1") == named("localhost") == []
    assert named("0.0.0.0") == named("0.0.0.0", *DEFAULTS, "--quotas=topics=5") == [set(CHOICES)]
    for name, value in CHOICES.items():
        assert named("0.0.0.0", f"--{name}={value}") == [set(CHOICES) - {name}]
    assert named("0.0.0.0", *(f"--{name}={value}" for name, value in CHOICES.items())) == []


@pytest.mark.parametrize("partitions", [1, 2])
def test_tenants_of_a_new_topic_have_their_own_ids(ada, partitions):
    path = f"/v1/topics/invoices-{partitions}"
    assert of_the_set(expect(ada.put(path, {"partitions": partitions}), 201)) == RECOMMENDED
    for tenant in "ABCA":
        ok(ada.post(path + "/messages", {"messages": [{"body": "x", "tenant": tenant, "dedup_id": "invoice-1"}]}))
    assert ok(ada.get(path))["messages"] == 3


@pytest.mark.parametrize("name", RECOMMENDED)
def test_a_request_overrides_the_set_and_later_ones_keep_that(ada, name):
    path, others = "/v1/topics/" + name, {key: value for key, value in RECOMMENDED.items() if key != name}
    assert of_the_set(expect(ada.put(path, {name: type(RECOMMENDED[name])(0)}), 201)) == others
    for body in {}, {"max_attempts": 5}:
        assert of_the_set(expect(ada.put(path, body), 200)) == others
    assert ada.put(path, {}, headers={"If-None-Match": "*"}).status == 412


def test_concurrent_requests_lose_neither_their_settings_nor_the_defaults(node, ada):
    clients = [node.client(ada.token) for _ in range(3)]
    with ThreadPoolExecutor(3) as pool:
        for path in (f"/v1/topics/race-{n}" for n in range(20)):
            bodies = [{"backoff_ms": 7}, {"retry_last_after": 9}, {}]
            statuses = pool.map(lambda client, body: client.put(path, body).status, clients, bodies)
            assert sorted(statuses) == [200, 200, 201]
            assert of_the_set(ok(ada.get(path))) == RECOMMENDED | bodies[0] | bodies[1]

            deletion = pool.submit(clients[0].delete, path)
            put = ada.put(path, {"max_attempts": 5})
            assert deletion.result().status == 204
            assert put.status == 200 or of_the_set(expect(put, 201)) == RECOMMENDED


def copy_by_export(node, name, folder):
    operate(node, "topics", "export", name, folder / "export")
    operate(node, "topics", "import", folder / "export", name + "-copy")
    return json.loads(operate(node, "topics", "show", name + "-copy", "-o", "json"))


def test_an_import_keeps_what_was_off(node, ada, tmp_path):
    ok(ada.put("/v1/topics/plain", {"scope_by_tenant": False, "backoff_ms": 0, "retry_last_after": 5}))
    assert of_the_set(copy_by_export(node, "plain", tmp_path)) == {"retry_last_after": 5}


def test_an_import_into_a_topic_that_was_created_again_names_what_is_now_on(node, ada, tmp_path):
    ok(ada.put("/v1/topics/again", {"scope_by_tenant": False, "backoff_ms": 0}))
    operate(node, "topics", "export", "again", tmp_path / "export")
    expect(ada.delete("/v1/topics/again"), 204)
    expect(ada.put("/v1/topics/again", {}), 201)
    done = belfry("topics", "import", tmp_path / "export", "--data", node.data, status=0)
    assert dict(re.findall(r"keeps its own (\w+) instead of (\w+)", done.stdout + done.stderr)) == {
        "scope_by_tenant": "false", "backoff_ms": "0"}


@pytest.mark.parametrize("version, expected", [(4, {}), (5, RECOMMENDED)])
def test_topics_are_created_and_imported_while_an_upgrade_is_held(version, expected, tmp_path):
    with contextlib.closing(Node("--partitions", "2", *DEFAULTS)) as node:
        node.prefix = ["env", f"HELD_VERSION={version}"]
        ada = node.start().signup("ada", PASSWORD)
        settle(node)
        wait("the hold is shown", lambda: "An upgrade is held" in operate(node, "nodes"))
        assert of_the_set(expect(ada.put("/v1/topics/jobs", {"partitions": 2}), 201)) == expected
        assert of_the_set(copy_by_export(node, "jobs", tmp_path)) == expected


def test_the_first_topic_of_a_new_cluster_gets_the_set():
    """A cluster takes writes a moment before it knows that all its nodes support these settings."""
    def create(node):
        with contextlib.suppress(OSError), contextlib.closing(http.client.HTTPConnection("localhost")) as connection:
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.connect(f"{node.data}/belfry.sock")
            connection.request("PUT", "/v1/topics/first", "{}", {"Content-Type": "application/json"})
            response = connection.getresponse()
            return response.status < 300 and json.load(response)

    with Cluster(3, "--partitions", "1", *DEFAULTS, start=False) as cluster:
        for node in cluster.nodes:
            node.launch()
        assert of_the_set(cluster.wait("the topic exists", lambda: create(cluster.nodes[0]))) == RECOMMENDED
        cluster.wait_ready()


def test_turning_it_on_node_by_node_keeps_topics_sessions_and_passwords():
    with Cluster(3, "--partitions", "2") as cluster:
        first = cluster.nodes[0]
        first.signup("ada", "password")
        session = ok(first.client().post("/v1/auth/login", {"login": "ada", "password": "password"}))
        token = session["access_token"]
        before = expect(first.client(token).put("/v1/topics/old", {"partitions": 2}), 201)
        assert of_the_set(before) == {}
        for i, node in enumerate(cluster.nodes):
            cluster.stop(i)
            node.flags += DEFAULTS
            cluster.start()
            ada = node.client(token)
            assert expect(ada.put("/v1/topics/old", {}), 200) == before
            assert of_the_set(expect(ada.put(f"/v1/topics/new-{i}", {}), 201)) == RECOMMENDED
            session = ok(node.client().post("/v1/auth/refresh", {"refresh_token": session["refresh_token"]}))
            node.login("ada", "password")
            assert node.client().post("/v1/auth/signup", {"username": "eve", "password": "password"}).status == 422
        assert of_the_set(expect(ada.put("/v1/topics/old", {"max_attempts": 5}), 200)) == {}
