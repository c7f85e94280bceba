"""`belfry bench` against real nodes, and against a mock for what a node does not do on request."""
import contextlib
import http.server
import json
import os
import re
import signal
import subprocess
import threading
import time
from pathlib import Path

import pytest

from belfry import BINARY, SLOW
from certificates import Certificates
from harness import Node, free_ports, wait
from harness.cli import belfry, operate

pytestmark = pytest.mark.real_time("belfry bench waits in calls that are not simulated")
JMETER = Path(__file__).resolve().parents[3] / "bench/jmeter/run"
TIMEOUT_S = 120 * SLOW
NO_PROXY = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
SHORT = ("--seconds", "1", "--connections", "2")


def run(*command, **options):
    return subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT_S, env=NO_PROXY, **options)


def url(server):
    return f"http://127.0.0.1:{server.port}"


def bench(workload, urls, *options):
    return belfry("bench", workload, "--url", urls, *options, env=NO_PROXY)


def measure(workload, urls, *options):
    done = bench(workload, urls, "-o", "json", *options)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def ask(node, method, path, *body):
    return json.loads(operate(node, "api", method, path, *body, env=NO_PROXY))


def assert_nothing_remains(node):
    for path in ("/v1/users", "/v1/topics", "/v1/cluster/spaces"):
        wait(f"{path} is empty", lambda: ask(node, "GET", path)["items"] == [], interval=0.1)


@contextlib.contextmanager
def started(*flags):
    with contextlib.closing(Node("--partitions", "2", "--workers", "1", *flags)) as node:
        yield node.start()


@pytest.fixture(scope="module")
def node():
    with started() as node:
        yield node


@pytest.fixture(scope="module")
def limited():
    with started("--limits", "read=20/3600") as node:
        yield node


# ---- real nodes ----

@pytest.mark.parametrize("workload, requests", [("read", 1), ("write", 1), ("queue", 3), ("chat", 1)])
def test_a_workload_gives_figures_and_removes_its_data(node, workload, requests):
    result = measure(workload, url(node), "--seconds", "1", "--connections", "3", "--threads", "2", "--rate", "50")
    assert (result["workload"], result["connections"], result["errors"]) == (workload, 3, 0)
    assert result["operations"] > 0 and result["operations"] + result["unsent"] == 50
    assert result["requests"] == requests * result["operations"]
    assert result["operations_per_second"] == pytest.approx(result["operations"] / result["seconds"], abs=0.1)
    latencies = [result["latency_ms"][name] for name in ("p50", "p90", "p99", "p999", "max")]
    assert 0 < latencies[0] and latencies == sorted(latencies)
    assert_nothing_remains(node)


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_it_shows_progress_and_cleans_up_after_a_signal(node, number):
    command = [BINARY, "bench", "queue", "--url", url(node), "--seconds", "500", "--connections", "2", "--rate", "20"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
        try:
            assert process.stderr.readline() == "creating 2 accounts\n"
            assert re.fullmatch(r" +\d+ s of 500: \d+ messages/s\n", process.stderr.readline())
            wait("both topics are listed", lambda: len(ask(node, "GET", "/v1/topics")["items"]) == 2, interval=0.1)
        finally:
            process.send_signal(number)
        assert "interrupted after" in process.stderr.read()
        assert (process.stdout.read(), process.wait()) == ("", -number)
    assert_nothing_remains(node)


def test_a_rate_limit_ends_the_run_and_names_its_flag(limited):
    done = bench("read", url(limited), "--seconds", "500", "--connections", "1")
    assert (done.returncode, done.stdout) == (1, "")
    assert "got 429: rate_limited" in done.stderr and "--limits off" in done.stderr
    assert_nothing_remains(limited)


def test_a_closed_sign_up_names_its_flag():
    with started("--signup", "closed") as node:
        done = bench("read", url(node))
    assert (done.returncode, done.stdout) == (1, "")
    assert "got 403: signup_closed" in done.stderr and "--signup open" in done.stderr


def test_invitations():
    with started("--signup", "invite") as node:
        assert "as --invitation" in bench("read", url(node)).stderr
        code = ask(node, "POST", "/v1/auth/invitations", '{"max_uses":1}')["code"]
        done = bench("read", url(node), "--invitation", code, *SHORT)
        assert done.returncode == 1 and "one use for each" in done.stderr and "removing 1 account\n" in done.stderr
        assert_nothing_remains(node)


def test_nodes_of_two_clusters_are_refused(node, limited):
    done = bench("write", f"{url(node)},{url(limited)}", *SHORT)
    assert (done.returncode, done.stdout) == (1, "") and "must belong to one cluster" in done.stderr
    assert_nothing_remains(node)


def test_https_verifies_the_certificate(node):
    files = Certificates()
    files.signed("node", "localhost")
    ca = ("--ca-file", files.path("ca.pem"))
    with files.dir, started("--tls-cert-file", files.path("node.pem"), "--tls-key-file", files.path("node.key")) as tls:
        assert measure("queue", f"localhost:{tls.port}", "--rate", "20", *SHORT, *ca)["operations"] > 0
        assert_nothing_remains(tls)
        for address, options, message in [
                (f"https://localhost:{tls.port}", (), "pass its CA with --ca-file"),
                (f"https://127.0.0.1:{tls.port}", ca, "IP address mismatch"),
                (f"https://localhost:{tls.port}", ("--ca-file", files.path("absent")), "cannot read PEM certificates"),
                (f"https://127.0.0.1:{node.port}", ca, "use http:// if it has no TLS")]:
            done = bench("read", address, *options)
            assert done.returncode == 3 and message in done.stderr, done.stderr


def run_ab(node, workload):
    printed = bench(workload, url(node), "--ab", "--connections", "2")
    assert printed.returncode == 0 and " -n 20000 -c 2 " in printed.stdout, printed.stderr
    done = run("sh", input=printed.stdout.replace(" -n 20000 ", " -n 50 "))
    assert_nothing_remains(node)
    return done


@pytest.mark.needs("ab")
@pytest.mark.parametrize("workload", ["read", "write", "queue", "chat"])
def test_the_ab_command_runs_and_removes_its_account(node, workload):
    done = run_ab(node, workload)
    assert done.returncode == 0 and re.search(r"^Complete requests: +50$", done.stdout, re.M), done.stderr


@pytest.mark.needs("ab")
def test_the_ab_command_fails_on_refusals(limited):
    done = run_ab(limited, "read")
    assert done.returncode == 1 and "Non-2xx" in done.stdout and "--limits off" in done.stdout


@pytest.mark.parametrize("arguments, message", [
    ("sleep --url localhost", "must be read, write, queue or chat"),
    ("read", "needs --url"),
    ("read --url ftp://localhost", "--url must be"),
    ("read --url http://localhost/v1", "--url must be"),
    ("read --url http://localhost:99999", "--url must be"),
    ("read --url http://localhost,", "--url must be"),
    ("read --url http://ada:secret@localhost", "not 'http://***@localhost'"),
    ("read --url " + ",".join(["localhost"] * 65), "at most 64"),
    ("read --url localhost --seconds 0", "--seconds must be"),
    ("read --url localhost --rate 1.5", "--rate must be"),
    ("read --url localhost --connections 10001", "--connections must be"),
    ("read --url localhost,localhost --connections 1", "at least the number of URLs"),
    ("read --url localhost --ab --follow-hints", "ab cannot follow hints"),
    ("read --url localhost --ab --rate 5", "--ab takes one URL")])
def test_a_wrong_command_line(arguments, message):
    done = belfry("bench", *arguments.split(), env=NO_PROXY)
    assert (done.returncode, done.stdout) == (2, "") and message in done.stderr, done.stderr


def test_a_node_that_is_down_is_named_before_anything_is_created(node):
    down = f"http://127.0.0.1:{free_ports(1)[0]}"
    done = bench("read", f"{url(node)},{down}")
    assert (done.returncode, done.stderr) == (3, f"belfry: no response from {down}: Connection refused\n")


# ---- a mock ----

class Mock(http.server.ThreadingHTTPServer):
    """Responds as a node does to the workload `write`. `on[path]` may return (status, body), or raw bytes."""
    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.port, self.requests, self.on = self.server_address[1], [], {}

    def tokens(self, method, path):
        return [token for *request, token in self.requests if request == [method, path]]


def session(token, expires_in=900):
    return 200, {"access_token": token, "refresh_token": "r", "expires_in": expires_in}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def respond(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests.append((self.command, self.path, self.headers.get("Authorization", "")[7:]))
        response = self.server.on.get(self.path, lambda: session("first"))()
        self.close_connection = isinstance(response, bytes)
        if not self.close_connection:
            body = json.dumps(response[1]).encode()
            response = b"HTTP/1.1 %d X\r\nContent-Length: %d\r\n\r\n%s" % (response[0], len(body), body)
        self.wfile.write(response)

    do_GET = do_POST = do_DELETE = respond


@contextlib.contextmanager
def serving():
    with Mock() as server:
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()


@pytest.fixture
def mock():
    with serving() as server:
        yield server


def slow_response():
    time.sleep(0.1)
    return 201, {}


def test_with_a_rate_latency_counts_from_when_a_request_was_due(mock):
    mock.on["/v1/reminders"] = slow_response
    done = bench("write", url(mock), "--seconds", "1", "--connections", "1", "--rate", "100", "-o", "json")
    result = json.loads(done.stdout)
    count = len(mock.tokens("POST", "/v1/reminders"))
    assert (result["operations"], result["unsent"]) == (count, 100 - count)
    assert result["latency_ms"]["max"] >= 100 * count - 10 * (count - 1)
    assert "--rate 100 was not reached" in done.stderr


def test_it_counts_what_all_urls_served_also_through_a_proxy_that_closes_connections(mock):
    with serving() as proxy:
        mock.on["/v1/reminders"] = slow_response
        proxy.on["/v1/reminders"] = lambda: time.sleep(0.05) or (
            b"HTTP/1.1 201 X\r\nConnection: close\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n")
        result = measure("write", f"{url(mock)},{url(proxy)}/", *SHORT)
    counts = [len(server.tokens("POST", "/v1/reminders")) for server in (mock, proxy)]
    assert min(counts) > 0 and result["operations"] == sum(counts)
    assert result["latency_ms"]["p50"] >= 50


@pytest.mark.parametrize("response, status, message", [
    (b"", 3, "the connection was closed"),
    (b"HTTP/1.1 201 X\r\nContent-Length: 9\r\n\r\n{}", 3, "the connection was closed"),
    (b"220 mail\r\n", 3, "invalid HTTP"),
    (b"HTTP/1.0 502 X\r\n\r\nBad\x1bGateway", 1, "got 502: Bad Gateway\n"),
    ((308, ""), 1, "redirects are not followed")])
def test_a_bad_response_ends_the_run(mock, response, status, message):
    mock.on["/v1/reminders"] = lambda: response
    done = bench("write", url(mock), "--connections", "1")
    assert (done.returncode, done.stdout) == (status, "") and message in done.stderr, done.stderr
    assert mock.tokens("POST", "/v1/users/me/deletion") == ["first"]


def hint(*urls):
    return lambda: b"HTTP/1.1 201 X\r\nx-belfry-LEADER: %s\r\nConnection: close\r\n\r\n{}" % ", ".join(urls).encode()


@pytest.mark.parametrize("flags, followed", [((), 0), (("--follow-hints",), 1)])
def test_it_follows_hints_on_request_and_only_to_listed_nodes_that_respond(mock, flags, followed):
    down = f"http://127.0.0.1:{free_ports(1)[0]}"
    with serving() as leader, serving() as unlisted:
        mock.on["/v1/nodes"] = lambda: (200, {"urls": [down, 7, url(leader)]})
        mock.on["/v1/reminders"] = hint(url(unlisted), down, url(leader))
        result = measure("write", url(mock), "--seconds", "1", "--connections", "1", "--rate", "20", *flags)
    assert (result["hints_followed"], unlisted.requests) == (followed, [])
    assert len(leader.tokens("POST", "/v1/reminders")) == followed * (result["operations"] - 1)


def test_following_hints_needs_declared_urls(node):
    done = bench("write", url(node), "--follow-hints")
    assert (done.returncode, done.stdout) == (1, "") and ",url=URL" in done.stderr and "creating" not in done.stderr


def test_a_token_is_refreshed_before_it_expires(mock):
    mock.on["/v1/auth/signup"] = lambda: session("first", expires_in=1)
    mock.on["/v1/auth/refresh"] = lambda: session("second")
    measure("write", url(mock), "--rate", "5", *SHORT)
    assert mock.tokens("POST", "/v1/users/me/deletion") == ["second", "second"]


def test_a_sign_up_that_timed_out_is_undone_and_removal_waits_out_a_rate_limit(mock):
    mock.on["/v1/auth/signup"] = lambda: (504, {"code": "timeout"})
    mock.on["/v1/auth/login"] = lambda: session("signed-in")
    mock.on["/v1/users/me/deletion"] = iter([(429, {}), (200, {})]).__next__
    done = bench("write", url(mock))
    assert done.returncode == 1 and "remain" not in done.stderr
    assert mock.tokens("POST", "/v1/users/me/deletion") == ["signed-in", "signed-in"]


def test_accounts_that_cannot_be_removed_are_listed(mock):
    mock.on["/v1/users/me/deletion"] = lambda: b""
    done = bench("write", url(mock), "--rate", "5", *SHORT)
    assert done.returncode == 3 and "throughput" in done.stdout
    assert re.search(r"belfry accounts delete:\n  bench-\w{8}-1\n  bench-\w{8}-2\n$", done.stderr), done.stderr


def test_a_token_with_a_quote_never_reaches_the_shell(mock):
    mock.on["/v1/auth/signup"] = lambda: session("a'b")
    done = bench("write", url(mock), "--ab")
    assert (done.returncode, done.stdout) == (1, "") and "unexpected body" in done.stderr


# ---- the JMeter script ----

@pytest.mark.parametrize("arguments", ["--users 0", "--duration", "--loops 3", "http://localhost", "localhost port"])
def test_the_jmeter_script_refuses_a_wrong_command_line(arguments):
    done = run(JMETER, *arguments.split())
    assert done.returncode == 2 and "usage:" in done.stderr


@pytest.mark.soak
def test_jmeter_removes_its_accounts_and_fails_on_refusals(node):
    done = run(JMETER, "--users", "3", "--duration", "1", "127.0.0.1", str(node.port))
    assert done.returncode == 0 and re.search(r"^leave +3 +0 ", done.stdout, re.M), done.stdout + done.stderr
    assert_nothing_remains(node)
    with started("--limits", "sign-in=1/3600") as limited:
        done = run(JMETER, "--users", "3", "127.0.0.1", str(limited.port))
    assert done.returncode == 1 and "--limits off" in done.stdout and "throughput" not in done.stdout


@pytest.mark.soak
def test_jmeter_loops_without_a_duration_make_one_pass_each(tmp_path):
    home, samples = "/usr/share/jmeter", tmp_path / "samples.csv"
    with started() as own:
        done = run("java", "-Djava.awt.headless=true", f"-Djmeter.home={home}", "-cp",
                   f"{home}/bin/ApacheJMeter.jar:/usr/share/java/bsh.jar", "bsh.Interpreter",
                   JMETER.with_name("jmeter.bsh"), "-n", "-t", JMETER.with_name("reminders.jmx"), "-l", samples,
                   "-j", tmp_path / "log", f"-Jfailures={tmp_path}/failures", f"-Jport={own.port}", "-Jthreads=1",
                   "-Jloops=3", "-Jjmeter.save.saveservice.output_format=csv")
    steps = [line.split(",")[2] for line in samples.read_text().splitlines() if ",true," in line]
    assert steps == "signup login create get list patch delete".split() * 3, done.stdout + done.stderr
