"""`belfry local` and `belfry drill`: a cluster and its failover drill from the binary alone."""
import contextlib
import json
import os
import pty
import re
import shutil
import signal
import socket
import subprocess
import tempfile
import urllib.request
from pathlib import Path

import pytest

from certificates import Certificates
from harness import Client, Endpoint, ports, settings, wait
from harness.cli import belfry, fails, succeeds
from harness.client import expect
from harness.runs import faults_in_log
from rig.real.attached import Invocation, holder
from rig.real.system import SetupError

pytestmark = [pytest.mark.release, pytest.mark.real_time("belfry local starts nodes of its own")]
CHEAP = ["--partitions", "2", *settings.CHEAP_HASHING]
SHORT_DRILL = ["--rounds", "1", "--every", "1", "--away", "0.3", "--warm-up", "0.3", "--connections", "4",
               "--client-timeout", 10 * settings.SLOW, "--json"]


class Local:
    def __init__(self, folder):
        self.folder, self.port, self.process = folder / "a cluster", ports.free_range(3, 1000), None
        self.words = ["local", "--data", str(self.folder), "--port", str(self.port)]

    def start(self, *settings_):
        self.process = subprocess.Popen([settings.BINARY, *self.words, "--", *CHEAP, *settings_], text=True,
                                        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, start_new_session=True)
        self.read_until("Ctrl-C")

    def read_until(self, text):
        assert any(text in line for line in self.process.stdout), f"it has ended without '{text}'"

    def interrupt(self):
        os.killpg(self.process.pid, signal.SIGINT)  # as a terminal does
        self.process.communicate(timeout=60 * settings.SLOW)
        return self.process.returncode

    def pids(self):
        found = {}
        for number in (1, 2, 3):
            with contextlib.suppress(SetupError):
                found[number] = holder(f"{self.folder}/node{number}")
        return found

    def data(self):
        return ",".join(f"{self.folder}/node{number}" for number in (1, 2, 3))

    def close(self):
        if self.process:
            self.process.kill()
            self.process.communicate()
        for pid in self.pids().values():
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        wait("the nodes have ended", lambda: not self.pids())
        assert [fault for log in self.folder.glob("*.log") for fault in faults_in_log(log.read_bytes())] == []


@pytest.fixture
def folder():
    with tempfile.TemporaryDirectory(prefix="belfry-") as name:
        yield Path(name)


@pytest.fixture
def local(folder):
    with contextlib.closing(Local(folder)) as cluster:
        yield cluster


@pytest.mark.failover
def test_it_survives_a_kill_stops_at_ctrl_c_and_keeps_its_data(local):
    local.start()
    ada = {"username": "ada", "password": "correct horse"}
    token = expect(Client(local.port).post("/v1/auth/signup", ada), 201)["access_token"]
    expect(Client(local.port + 1, token).post("/v1/reminders", {"title": "buy milk"}), 201)

    def titles(port):
        response = Client(port, token).get("/v1/reminders")
        return response.status == 200 and [item["title"] for item in response.json["items"]]

    os.kill(local.pids()[1], signal.SIGKILL)
    local.read_until("node 1 has ended (signal 9)")
    assert wait("the others serve", lambda: titles(local.port + 2)) == ["buy milk"]
    assert "node 2 is already running" in succeeds(*local.words, "--detach", "--", *CHEAP)
    assert len(local.pids()) == 3

    assert local.interrupt() == 0
    assert local.pids() == {}, "also the node that another command started"
    assert all('"msg":"stopping"' in log.read_text() for log in local.folder.glob("node?.log"))
    assert "has the data of 3 nodes" in belfry(*local.words, "--nodes", 1, status=2).stderr

    local.start()
    assert wait("it serves again", lambda: titles(local.port)) == ["buy milk"]
    local.process.kill()
    wait("no node outlives the command", lambda: not local.pids())


@pytest.mark.failover
def test_a_deleted_node_is_replaced_with_the_settings_of_the_others(local):
    succeeds(*local.words, "--detach", "--", *CHEAP)
    pid = local.pids()[3]
    words = Path(f"/proc/{pid}/cmdline").read_text()
    os.kill(pid, signal.SIGKILL)
    wait("node 3 has ended", lambda: 3 not in local.pids())
    shutil.rmtree(local.folder / "node3")
    wait("the advice", lambda: "an empty data directory" in belfry("nodes", "--data", local.folder / "node1").stdout,
         40, 0.5)
    succeeds(*local.words, "--detach")
    assert Path(f"/proc/{local.pids()[3]}/cmdline").read_text() == words
    assert "keep their settings" in belfry(*local.words, "--detach", "--", "--private", status=0).stderr


def test_every_account_creates_topics_unless_a_file_says_otherwise(local, folder, monkeypatch):
    monkeypatch.delenv("BELFRY_TOPIC_CREATORS")
    (folder / "conf").write_text("topic-creators = admins\n")
    for name, flags, status in ("ada", (), 201), ("bob", ("--config", str(folder / "conf")), 403):
        local.start(*flags)
        user = expect(Client(local.port).post("/v1/auth/signup", {"username": name, "password": "correct horse"}), 201)
        expect(Client(local.port, user["access_token"]).put("/v1/topics/" + name, {}), status)
        assert local.interrupt() == 0


def test_it_prints_the_link_only_while_there_is_no_administrator(local):
    def links():
        output = succeeds(*local.words, "--nodes", 1, "--detach", "--", *CHEAP)
        assert "signup" not in output, "the README's tour creates that account"
        return re.findall(r"(\S+)/administrator#(\S+)", output)

    ((origin, token),) = links()
    assert origin == f"http://localhost:{local.port}"
    expect(Client(local.port).post("/v1/auth/signup", {"username": "ada", "password": "correct horse"}), 201)
    assert links() == [(origin, token)]
    for path in "/", "/start", "/administrator":
        assert token.encode() not in urllib.request.urlopen(origin + path).read()
    local.close()
    ((_, newer),) = links()
    assert newer != token, "that of an earlier run may have expired"
    root = {"token": newer, "username": "root", "email": "root@example.org", "password": "correct horse"}
    expect(Client(local.port).post("/v1/auth/administrator", root), 201)
    assert links() == []


def test_a_restored_first_node_brings_its_secret(local, folder):
    succeeds(*local.words, "--nodes", 1, "--detach", "--", *CHEAP)
    ada = {"username": "ada", "password": "correct horse"}
    token = expect(Client(local.port).post("/v1/auth/signup", ada), 201)["access_token"]
    backup = (folder / "today.backup", "--key-file", folder / "key", "--data", local.folder / "node1")
    succeeds("secret", folder / "key")
    succeeds("backup", *backup)
    local.close()
    old = local.folder.rename(folder / "old")
    local.folder.mkdir()
    succeeds("restore", *backup)
    succeeds(*local.words, "--nodes", 3, "--detach", "--", *CHEAP)
    assert (local.folder / "cluster.key").read_text() == (old / "cluster.key").read_text()
    wait("a new node accepts the token", lambda: Client(local.port + 2, token).get("/v1/reminders").status == 200)


@pytest.mark.parametrize("data", ["belfry-local/node1", ".run/node1"])
def test_a_command_without_data_names_the_local_cluster(folder, data):
    (folder / data).mkdir(parents=True)
    assert f"--data {data}" in belfry("nodes", cwd=folder, status=3).stderr


def test_running_nodes_keep_their_ports(local):
    succeeds(*local.words, "--detach", "--", *CHEAP)
    os.kill(local.pids()[1], signal.SIGKILL)
    wait("node 1 has ended", lambda: 1 not in local.pids())
    done = belfry(*local.words[:-1], ports.free_range(3, 1000), "--detach", "--", *CHEAP, status=0)
    assert "keep their ports" in done.stderr
    for i in range(3):
        assert f"node {i + 1}: http://localhost:{local.port + i} " in done.stdout
        assert Client(local.port + i).get("/livez").status == 200


@pytest.mark.parametrize("offset", [1, 1002])
def test_a_port_in_use_is_named_and_no_node_stays(local, offset):
    with socket.create_server(("127.0.0.1", local.port + offset)):
        errors = fails(*local.words, "--detach", "--", *CHEAP)
    assert f"node {offset % 1000 + 1} did not start" in errors and f":{local.port + offset}" in errors
    assert local.pids() == {}
    assert all((local.folder / f"node{number}").is_dir() for number in (1, 2, 3)), "the next run counts these"


def test_wrong_input_is_explained(local, node):
    for option, value in (("--nodes", "0"), ("--nodes", "10"), ("--nodes", "3x"), ("--port", "65000"), ("--data", "")):
        assert f"{option} must be" in belfry(*local.words, option, value, status=2).stderr
    assert not local.folder.exists()
    assert "--no-such-setting" in fails(*local.words, "--", "--no-such-setting")
    assert "one node's data directory" in fails("local", "--data", node.data)
    assert "No such file or directory" in fails("local", "--data", local.folder / "no/such")


@pytest.mark.needs("root")
def test_the_drill_restarts_a_node_as_its_own_user(folder):
    log = folder / "log"
    with log.open("w") as errors, subprocess.Popen(
            ["sh", "-c", "echo $(id -u) $(id -G) >&2; read line"], stdin=subprocess.PIPE, stderr=errors, cwd="/",
            user=65534, group=65533, extra_groups=[65532]) as process:
        wait("it runs", log.read_text)
        invocation = Invocation(process.pid)
    invocation.start()
    wait("it has run again", lambda: log.read_text().count("\n") == 2)
    assert log.read_text() == "65534 65533 65532\n" * 2


def check_report(output):
    report = json.loads(output)
    assert len(report["rounds"]) == 1 and report["rounds"][0]["led"] > 0 and report["acknowledged"] > 0
    assert report["lost"] == report["duplicated"] == report["stale"] == []


@pytest.mark.needs("cmake")
@pytest.mark.failover
def test_the_installed_drill_runs_on_nodes_of_its_own(folder):
    subprocess.run(["cmake", "--install", os.path.dirname(settings.BINARY), "--prefix", folder / "prefix"], check=True)
    (folder / "tmp").mkdir()
    # An operator's settings must not reach the drill's nodes.
    environment = os.environ | {"TMPDIR": str(folder / "tmp"), "BELFRY_SIGNUP": "closed"}
    flags = " ".join([*CHEAP, "--log-segment-mib", "4"])
    check_report(succeeds("drill", *SHORT_DRILL, f"--flags={flags}", binary=str(folder / "prefix/bin/belfry"),
                          env=environment, cwd="/"))
    assert list((folder / "tmp").iterdir()) == [] and list(folder.rglob("__pycache__")) == []
    assert "needs python3" in belfry("drill", env={"PATH": str(folder)}, status=2).stderr
    shutil.rmtree(folder / "prefix/share/belfry/drill")
    assert "not installed" in belfry("drill", binary=str(folder / "prefix/bin/belfry"), status=2).stderr


@pytest.mark.failover
def test_the_operators_nodes_need_the_flag_and_a_confirmation(local):
    certificates = Certificates()
    with certificates.dir:
        certificates.signed("node")
        local.start("--tls-cert-file", certificates.path("node.pem"), "--tls-key-file", certificates.path("node.key"))
        before = local.pids()
        urls = ",".join(f"https://localhost:{local.port + i}" for i in range(3))
        untrusting = ["drill", *SHORT_DRILL, "--data", local.data(), "--nodes", urls]
        words = [*untrusting, "--ca-file", certificates.path("ca.pem")]

        def answer(text, status):
            terminal, keyboard = pty.openpty()
            with open(terminal, "wb", buffering=0) as typed, open(keyboard, "rb") as stdin:
                typed.write(text)
                return belfry(*words, "--existing", stdin=stdin, status=status)

        assert "add --existing" in belfry(*words, "--yes", status=2).stderr
        assert "add --yes" in belfry(*words, "--existing", status=2).stderr
        assert "--ca-file" in belfry(*untrusting, "--existing", "--yes", status=2).stderr
        refused = answer(b"y\n", 2).stderr
        assert "nothing was done" in refused and f"https://localhost:{local.port}" in refused
        assert local.pids() == before
        check_report(answer(b"yes\n", 0).stdout)
    assert len(local.pids().items() - before.items()) == 1
    assert local.interrupt() == 0
    assert local.pids() == {} and not Endpoint("127.0.0.1", local.port).is_ready()
