"""HTTP/2: real clients over TLS and with prior knowledge, the bounds of a connection, a start and a stop."""
import contextlib
import json
import os
import random
import signal
import socket
import ssl
import subprocess
import time
import types

import pytest
from h2.errors import ErrorCodes
from h2.settings import SettingCodes

from belfry import SLOW, Node, in_time, raw, wait_until
from certificates import Certificates
from harness import wait
from http2 import Connection
from harness import free_ports
from harness.browser import Browser
from stalled_start import HOLD_SECONDS, stalled_start

pytestmark = pytest.mark.real_time("the protocol must meet real sockets and parallel threads")
MIB = 1 << 20
STREAMS_MAX, RESETS_MAX = 128, 500  # node/http/http2_inner.h
CONTENT = random.Random(1).randbytes(2_500_000)
JSON = [("content-type", "application/json")]
PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"


@pytest.fixture(scope="module")
def certificates():
    made = Certificates()
    made.signed("node")
    with made.dir:
        yield made


def tls_flags(certificates):
    return ["--tls-cert-file", certificates.path("node.pem"), "--tls-key-file", certificates.path("node.key")]


def sign_up(connection, name):
    """Returns the header with the new account's token."""
    account = {"username": name, "email": name + "@example.org", "password": "correct horse"}
    response = connection.request("POST", "/v1/auth/signup", JSON, json.dumps(account).encode())
    assert response.status == 201, response.text
    return [("authorization", "Bearer " + response.json["access_token"])]


def upload(connection, auth, content):
    """Returns the file's path."""
    response = connection.request("POST", "/v1/files?name=a", auth, content)
    assert response.status == 201, response.text
    return response.headers["Location"]


@pytest.fixture(scope="module")
def site(certificates):
    """A node with a TLS listener and a plain one, an account, and a file with CONTENT."""
    plain, = free_ports(1)
    flags = ["--listen", f"127.0.0.1:{plain},tls=off", "--hsts-max-age-s", "60", "--partitions", "2"]
    with contextlib.closing(Node(*tls_flags(certificates), *flags)) as node:
        node.start()
        with contextlib.closing(Connection(plain)) as connection:
            auth = sign_up(connection, "ada")
            file = upload(connection, auth, CONTENT)
        urls = {"tls": f"https://localhost:{node.port}", "plain": f"http://127.0.0.1:{plain}"}
        token = auth[0][1].split()[1]
        yield types.SimpleNamespace(node=node, plain=plain, auth=auth, token=token, file=file, urls=urls)


@pytest.fixture
def connection(site):
    with contextlib.closing(Connection(site.plain)) as opened:
        yield opened


def run(*command):
    done = subprocess.run(command, capture_output=True, timeout=60 * SLOW)
    assert done.returncode == 0, (done.stdout[-2000:], done.stderr)
    return done.stdout


def frame(kind, flags, stream, payload=b""):
    return len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + payload


def open_events(connection, auth):
    events = connection.start("GET", "/v1/events", auth)
    connection.until(lambda: events.body)
    assert (events.status, events.headers["Content-Type"]) == (200, "text/event-stream")
    return events


def remind(connection, auth, title, content=""):
    """Makes a reminder and changes it, which causes an event."""
    path = connection.request("POST", "/v1/reminders", auth + JSON, b'{"title": "new"}').headers["Location"]
    changed = connection.request("PATCH", path, auth + JSON, json.dumps({"title": title, "content": content}).encode())
    assert changed.status == 200, changed.text


# ---- real clients ----

@pytest.mark.parametrize("listener", ["tls", "plain"])
def test_curl(site, connection, certificates, tmp_path, listener):
    url = site.urls[listener]
    curl = ["curl", "-sS", "--cacert", certificates.path("ca.pem"), "-H", "Authorization: Bearer " + site.token,
            "--max-time", str(30 * SLOW), *(["--http2-prior-knowledge"] if listener == "plain" else [])]

    def call(path, *options):
        said = run(*curl, "-o", tmp_path / "out", "-w", "%{http_version} %{http_code}", *options, url + path)
        return said.decode(), (tmp_path / "out").read_bytes()

    (tmp_path / "file").write_bytes(CONTENT)
    said, body = call("/v1/files?name=curl", "--data-binary", f"@{tmp_path}/file")
    assert said == "2 201"
    assert call("/v1/files/" + json.loads(body)["id"]) == ("2 200", CONTENT)
    said, body = call("/v1/reminders", "--data-binary", f"@{tmp_path}/file")
    assert (said, json.loads(body)["status"]) == ("2 413", 413)
    assert call("/livez", "--http1.1") == ("1.1 200", b"ok\n")
    with subprocess.Popen([*curl, "-Ni", url + "/v1/events"], stdout=subprocess.PIPE) as events:
        try:
            assert events.stdout.readline().startswith(b"HTTP/2 200")
            remind(connection, site.auth, "for curl " + listener)
            assert any(b"for curl " + listener.encode() in line for line in events.stdout)
        finally:
            events.kill()


@pytest.mark.needs("h2load")
@pytest.mark.parametrize("listener, protocol", [("tls", "h2"), ("plain", "h2c")])
def test_h2load(site, tmp_path, listener, protocol):
    h2load = ["h2load", "-H", "Authorization: Bearer " + site.token]
    (tmp_path / "body").write_text('{"title": "load"}')
    reads = run(*h2load, "-n", "1000", "-c", "2", "-m", "100", site.urls[listener] + "/v1/users/me").decode()
    assert f"Application protocol: {protocol}\n" in reads and "status codes: 1000 2xx" in reads, reads
    writes = run(*h2load, "-n", "100", "-m", "20", "-d", tmp_path / "body", "-H", "Content-Type: application/json",
                 site.urls[listener] + "/v1/reminders").decode()
    assert "status codes: 100 2xx" in writes, writes


@pytest.mark.needs("node")
@pytest.mark.parametrize("listener", ["tls", "plain"])
def test_node(site, certificates, listener):
    script = os.path.join(os.path.dirname(__file__), "http2_client.mjs")
    run("node", script, site.urls[listener], certificates.path("ca.pem"), site.token)


LISTEN = """async (token) => {
    const response = await fetch("/v1/events", {headers: {Authorization: "Bearer " + token}});
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    window.hear = async (text) => {
        for (let heard = ""; !heard.includes(text);) {
            const {value, done} = await reader.read();
            if (done) return false;
            heard += value;
        }
        return true;
    };
    return [response.status, performance.getEntriesByType("navigation")[0].nextHopProtocol];
}"""
WORK = """async (token) => {
    const headers = {Authorization: "Bearer " + token, "Content-Type": "application/json"};
    const made = await fetch("/v1/reminders", {method: "POST", headers, body: '{"title": "new"}'});
    await fetch(made.headers.get("Location"), {method: "PATCH", headers, body: '{"title": "for all tabs"}'});
    const content = "0123456789".repeat(250000);
    const file = await (await fetch("/v1/files?name=tab", {method: "POST", headers, body: content})).json();
    const back = await (await fetch("/v1/files/" + file.id, {headers})).text();
    const socket = new WebSocket(`wss://${location.host}/v1/ws`);
    const opened = await new Promise((done) => { socket.onopen = socket.onerror = (event) => done(event.type); });
    return [made.status, back === content, opened];
}"""


@pytest.mark.needs("browser")
def test_ten_tabs_with_event_streams(site):
    """Over HTTP/1.1 the seventh tab would never load."""
    with contextlib.closing(Browser("--ignore-certificate-errors", "--process-per-site")) as browser:
        tabs = []
        for _ in range(10):
            tabs.append(browser.page(site.urls["tls"] + "/livez"))
            assert tabs[-1].js(LISTEN, site.token) == [200, "h2"]
        assert tabs[0].js(WORK, site.token) == [201, True, "open"]
        assert [tab.js("hear('for all tabs')") for tab in tabs] == [True] * 10


# ---- requests and responses ----

def test_heads(site, connection, certificates):
    head = connection.request("HEAD", site.file, site.auth)
    assert (head.status, head.headers["Content-Length"], head.body) == (200, str(len(CONTENT)), b"")
    assert head.headers["Date"] and head.headers["Strict-Transport-Security"] is None
    assert connection.request("GET", site.file, site.auth + [("if-none-match", head.headers["ETag"])]).status == 304
    assert connection.request("GET", "/v1/ws").status == 426  # h2 would refuse its headers Upgrade and Connection
    assert connection.request("GET", "/livez", [("host", connection.authority)]).status == 200
    with contextlib.closing(Connection(site.node.port, certificates.client())) as secure:
        assert secure.request("GET", "/livez").headers["Strict-Transport-Security"] == "max-age=60"


def test_cookies_in_separate_fields(connection):
    page = [("origin", "http://" + connection.authority), ("sec-fetch-site", "same-origin")]
    login = connection.request("POST", "/v1/auth/login", JSON, b'{"login": "ada", "password": "correct horse"}')
    token = json.dumps({"refresh_token": login.json["refresh_token"]}).encode()
    response = connection.request("POST", "/v1/auth/cookie", page + JSON, token)
    cookies = [("cookie", line.partition(";")[0]) for line in response.headers.get_all("Set-Cookie", [])]
    assert cookies, response.text
    assert connection.request("GET", "/v1/users/me", [*page, ("cookie", "a=1"), *cookies]).json["username"] == "ada"


@pytest.mark.parametrize("status, method, path, headers, body", [
    (400, "GET", "/livez", [("host", "another.example")], b""),
    (413, "POST", "/v1/reminders", [("content-length", 2 * MIB)], bytes(2 * MIB)),
    (413, "POST", "/v1/reminders", [], bytes(MIB + 1)),
    (413, "POST", "/v1/files?name=a", [], bytes(3 * MIB + 1)),
    (414, "GET", "/" + "a" * 9000, [], b""),
    (417, "POST", "/v1/reminders", [("expect", "more")], b"{}"),
    (431, "GET", "/livez", [("x-long", "a" * 17000)], b""),
    (431, "GET", "/livez", [("cookie", "a=" + "b" * 1000)] * 17, b""),
    (431, "GET", "/livez", [("x-many", "a")] * 100, b""),
    (501, "BREW", "/livez", [], b"")], ids=lambda value: str(value) if isinstance(value, int) else "")
def test_a_refused_request_leaves_the_connection_open(site, connection, status, method, path, headers, body):
    response = connection.request(method, path, site.auth + headers, body)
    assert (response.status, response.json["status"]) == (status, status)
    assert connection.request("GET", "/livez").status == 200


@pytest.mark.parametrize("headers, body", [
    ([("x-a", "1\r\nx-b: 2")], b""), ([("transfer-encoding", "chunked")], b"0\r\n\r\n"),
    ([("content-length", 1)], b"{}"), ([("content-length", 3)], b"{}"), ([("upgrade", "websocket")], b"")])
def test_a_malformed_request_is_reset(site, connection, headers, body):
    exchange = connection.start("POST", "/v1/reminders", site.auth + JSON + headers, body)
    connection.until(exchange.is_over)
    assert (exchange.status, exchange.reset) == (None, ErrorCodes.PROTOCOL_ERROR)
    assert connection.request("GET", "/livez").status == 200


def test_100_continue(site, connection):
    exchange = connection.start("POST", "/v1/reminders", site.auth + JSON + [("expect", "100-continue")], ends=False)
    connection.until(lambda: exchange.interim)
    connection.send(exchange, b'{"title": "expected"}')
    assert (exchange.interim, connection.response(exchange).json["title"]) == ([100], "expected")


def test_the_preface_counts_only_at_the_start(site):
    with socket.create_connection(("127.0.0.1", site.plain), 30 * SLOW) as s:
        s.sendall(b"GET /livez HTTP/1.1\r\nHost: a\r\n\r\n" + PREFACE)
        assert b"HTTP/1.1 505 " in s.makefile("rb").read()


def test_no_http2(certificates):
    plain, = free_ports(1)
    flags = ["--no-http2", "--partitions", "1", "--listen", f"127.0.0.1:{plain},tls=off"]
    with contextlib.closing(Node(*tls_flags(certificates), *flags)) as node:
        url = f"https://localhost:{node.start().port}/livez"
        assert run("curl", "-sS", "--http2", "--cacert", certificates.path("ca.pem"), "-w", "%{http_version}",
                   url) == b"ok\n1.1"
        with pytest.raises(ssl.SSLError):
            Connection(node.port, certificates.client())
        wait_until("a refusal", lambda: raw(plain, PREFACE)[0].startswith(b"HTTP/1.1 505 "))


# ---- bounds ----

def test_streams_beyond_the_limit_are_refused(connection):
    held = [connection.start("POST", "/livez", [("content-length", 1)], ends=False) for _ in range(STREAMS_MAX + 1)]
    connection.until(held[-1].is_over)
    assert [exchange.reset for exchange in held] == [None] * STREAMS_MAX + [ErrorCodes.REFUSED_STREAM]
    assert connection.h2.remote_settings[SettingCodes.MAX_CONCURRENT_STREAMS] == STREAMS_MAX


def test_too_many_resets_cause_a_goaway_and_open_streams_go_on(site, connection):
    events = open_events(connection, site.auth)

    def reset(count):
        for _ in range(count):
            connection.cancel(connection.start("POST", "/livez", ends=False, flush=False))
        connection.ping()
        connection.ping()  # the GOAWAY may follow the first reply

    reset(RESETS_MAX)
    assert connection.goaways == []
    wait_until("a GOAWAY", lambda: reset(100) or connection.goaways)
    assert connection.goaways[0][0] == ErrorCodes.ENHANCE_YOUR_CALM
    with contextlib.closing(Connection(site.plain)) as other:
        remind(other, site.auth, "after the resets")
    connection.until(lambda: b"after the resets" in events.body)


def test_a_header_block_that_decodes_to_too_much_closes_the_connection(connection):
    exchange = connection.start("GET", "/livez", [("x-again", "a" * 4000)] * 20)
    connection.until(lambda: connection.is_closed)
    assert exchange.status is None


def test_endless_continuations_close_the_connection(connection):
    connection.ping()
    connection.socket.sendall(frame(1, 0, 1, b"\x82") + frame(9, 0, 1) * 20)
    connection.until(lambda: connection.is_closed)
    assert connection.goaways == []  # the timeout for a head would have sent one


def test_slow_uploads_hold_up_no_other_upload(site, connection):
    """Behind a proxy they belong to different users."""
    size = 2 * MIB
    headers = site.auth + [("content-length", size)]
    uploads = [connection.start("POST", "/v1/files?name=a", headers, ends=False) for _ in range(6)]
    remind(connection, site.auth, "small bodies pass")
    admitted = [connection.h2.local_flow_control_window(exchange.id) >= size for exchange in uploads]
    assert admitted == [True] * 6
    for exchange in reversed(uploads):
        connection.send(exchange, CONTENT[:size])
    assert [connection.response(exchange).json["size"] for exchange in uploads] == [size] * 6


def test_a_paused_download_holds_up_no_other_stream(site, connection):
    paused = connection.start("GET", site.file, site.auth)
    paused.reads = False
    connection.until(lambda: len(paused.body) == 65535)
    assert connection.request("GET", site.file, site.auth).body == CONTENT
    assert len(paused.body) == 65535
    connection.open_window(paused, len(CONTENT))
    assert connection.response(paused).body == CONTENT


def test_a_page_may_load_all_its_images_at_once(site, connection):
    """The node reads fewer parts of files at a time than a connection has streams."""
    path = upload(connection, site.auth, CONTENT[:1000])
    images = [connection.start("GET", path, site.auth, flush=False) for _ in range(STREAMS_MAX)]
    assert {connection.response(image).body for image in images} == {CONTENT[:1000]}


def test_a_page_may_upload_all_its_files_at_once(site, connection):
    uploads = [connection.start("POST", "/v1/files?name=a", site.auth, CONTENT[:100], flush=False)
               for _ in range(STREAMS_MAX)]
    assert {connection.response(exchange).status for exchange in uploads} == {201}


def test_stalled_downloads_delay_no_other_request(site):
    with contextlib.closing(Connection(site.plain, window=0)) as connection:
        downloads = [connection.start("GET", site.file, site.auth) for _ in range(60)]
        connection.until(lambda: all(download.status == 200 for download in downloads))
        assert connection.request("HEAD", "/v1/users/me", site.auth).status == 200
        for download in downloads[:-1]:
            connection.cancel(download)
        connection.open_window(downloads[-1], len(CONTENT))
        assert connection.response(downloads[-1]).body == CONTENT


def test_a_paused_event_stream_loses_nothing(site):
    with contextlib.closing(Connection(site.plain)) as connection:
        auth = sign_up(connection, "bob")
        events = open_events(connection, auth)
        events.reads = False
        for i in range(50):
            remind(connection, auth, f"number {i}.", "x" * 4000)
        assert b"number 49." not in events.body
        connection.open_window(events, MIB)
        connection.until(lambda: b"number 49." in events.body)
        assert [events.body.count(b"number %d." % i) for i in range(50)] == [1] * 50


def test_a_cancelled_event_stream_frees_its_place(site, connection):
    for _ in range(60):  # an account may have 50
        connection.cancel(open_events(connection, site.auth))


@pytest.mark.soak
def test_timeouts(site):
    idle, head, body, unread, listening = (Connection(site.plain, timeout=120 * SLOW) for _ in range(5))
    events = open_events(listening, site.auth)
    head.ping()
    head.socket.sendall(frame(1, 0, 1, b"\x82"))
    late = body.start("POST", "/v1/reminders", site.auth + JSON, b"{", ends=False)
    paused = unread.start("GET", "/openapi.json")
    paused.reads = False
    head.until(lambda: head.is_closed)
    assert body.response(late).status == 408
    unread.until(paused.is_over)
    assert paused.reset == ErrorCodes.CANCEL
    idle.until(lambda: idle.is_closed)
    assert idle.goaways == [(ErrorCodes.NO_ERROR, 0)]
    remind(body, site.auth, "after the idle time")
    listening.until(lambda: b"after the idle time" in events.body)


@pytest.mark.soak
def test_a_byte_now_and_then_does_not_keep_a_response(site):
    with contextlib.closing(Connection(site.plain, window=0)) as connection:
        slow = connection.start("GET", "/openapi.json")
        slow.reads = False

        def is_over_after_a_byte():
            connection.open_window(slow, 1)
            connection.ping()
            return slow.is_over()
        wait("the stream is reset", is_over_after_a_byte, 60, 1)
        assert slow.reset == ErrorCodes.CANCEL and slow.body


@pytest.mark.soak
def test_a_response_may_wait_behind_another_for_longer_than_the_timeout(site):
    with contextlib.closing(Connection(site.plain, window=4 * MIB, connection_window=0)) as connection:
        first, second = (connection.start("GET", "/openapi.json", flush=False) for _ in range(2))
        first.reads = second.reads = False
        connection.h2.prioritize(second.id, depends_on=first.id, exclusive=True)
        connection.until(lambda: first.status and second.status)
        began = time.monotonic()

        def read_for_longer_than_the_timeout():
            connection.h2.increment_flow_control_window(4096)
            connection.ping()
            return time.monotonic() - began > 35
        wait("35 s have passed", read_for_longer_than_the_timeout, 60, 1)
        assert not first.is_over() and not second.is_over() and not second.body
        connection.h2.increment_flow_control_window(8 * MIB)
        assert connection.response(second).body == connection.response(first).body


@pytest.mark.soak
def test_small_responses_count_together_as_progress(site):
    with contextlib.closing(Connection(site.plain, connection_window=0)) as connection:
        path = upload(connection, site.auth, CONTENT[:8000])
        downloads = [connection.start("GET", path, site.auth, flush=False) for _ in range(60)]
        for download in downloads:
            download.reads = False
        began = time.monotonic()

        def read_for_longer_than_the_timeout():
            connection.h2.increment_flow_control_window(4096)
            connection.ping()
            return time.monotonic() - began > 35
        wait("35 s have passed", read_for_longer_than_the_timeout, 60, 1)
        assert not all(download.is_over() for download in downloads)
        connection.h2.increment_flow_control_window(MIB)
        assert {connection.response(download).body for download in downloads} == {CONTENT[:8000]}


# ---- start and stop ----

@pytest.fixture
def own_node():
    with contextlib.closing(Node("--partitions", "2", "--log-segment-mib", "4")) as node:
        node.listen = "127.0.0.1:%d" % free_ports(1)[0]
        yield node.start()


def test_a_stop_sends_goaway_and_answers_open_requests(own_node):
    busy, idle = Connection(own_node.port), Connection(own_node.port)
    auth = sign_up(busy, "ada")
    events = open_events(busy, auth)
    write = busy.start("POST", "/v1/reminders", auth + JSON, ends=False)
    busy.ping()
    idle.ping()
    own_node.send_signal(signal.SIGTERM)
    busy.until(lambda: len(busy.goaways) == 2)
    assert busy.goaways == [(ErrorCodes.NO_ERROR, 2 ** 31 - 1), (ErrorCodes.NO_ERROR, write.id)]
    busy.send(write, b'{"title": "the last one"}')
    assert busy.response(write).status == 201
    assert b"shutting_down" in busy.response(events).body
    for connection in busy, idle:
        connection.until(lambda: connection.is_closed)
        connection.close()
    assert idle.goaways[-1] == (ErrorCodes.NO_ERROR, 0)
    assert own_node.process.wait(60 * SLOW) == 0


def test_connections_and_requests_survive_the_end_of_a_start(own_node, certificates):
    with contextlib.closing(Connection(own_node.port)) as connection:
        auth = sign_up(connection, "ada")
    own_node.flags += tls_flags(certificates)

    def attempt():
        with contextlib.ExitStack() as stack:
            with stalled_start(own_node):
                early = stack.enter_context(contextlib.closing(Connection(own_node.port, certificates.client())))
                held = [early.start("POST", "/v1/reminders", auth + JSON, b'{"title": "held"}'),
                        early.start("POST", "/v1/files?name=a", auth, CONTENT[:MIB + 1]),
                        early.start("POST", "/v1/reminders", auth + JSON, CONTENT[:MIB + 1]),
                        early.start("POST", "/v1/reminders", auth + JSON, b'{"title": ', ends=False)]
                early.until(lambda: not any(exchange.unsent for exchange in held))
                assert early.request("GET", "/livez").status == 200
            early.send(held[-1], b'"in two parts"}')
            return [early.response(exchange).status for exchange in held]

    assert in_time(HOLD_SECONDS, attempt) == [201, 201, 413, 201]
