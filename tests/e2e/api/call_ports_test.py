"""The settings for calls behind firewalls: a port range, and TURN credentials. turn_test.py has a real coturn."""
import base64
import contextlib
import hmac
import socket
import subprocess
import time

import pytest
from calls import voice_pair
from harness import Node, settings
from harness.cli import succeeds

pytestmark = pytest.mark.real_time("calls use UDP")
URLS = ["turn:turn.example.org", "turns:[2001:db8::1]:443?transport=tcp"]


@pytest.fixture
def stack():
    with contextlib.ExitStack() as made:
        yield made


def start(stack, *flags):
    return stack.enter_context(contextlib.closing(Node("--partitions", "1", *flags))).start()


def test_calls_keep_to_their_range_skip_a_taken_port_and_are_full_without_one(stack):
    stack.enter_context(socket.socket(socket.AF_INET, socket.SOCK_DGRAM)).bind(("127.0.0.1", 20001))
    node = start(stack, "--call-ports", "20000-20002", "--workers", "2")
    pair = voice_pair(node, stack)
    assert "ice_servers" not in (offer := pair[0].hear("call.offer"))
    pair[0].kept.append({"event": "call.offer", "source": "calls", "data": offer})
    for caller in pair:
        caller.take_offer()
    assert {port.port[1] for caller in pair for port in caller.ports.values()} == {20000, 20002}
    assert voice_pair(node, stack)[1].hear("call.ended")["reason"] == "full"
    node.stop()
    assert "no free UDP port for a call" in node.log_text()


def test_an_offer_has_short_lived_credentials_of_its_user(stack, tmp_path):
    succeeds("secret", tmp_path / "secret")
    node = start(stack, "--turn-urls", "  ".join(URLS), "--turn-secret-file", str(tmp_path / "secret"))
    before = int(time.time())
    first, _ = voice_pair(node, stack)
    server, = first.hear("call.offer")["ice_servers"]
    expiry, account = server["username"].split(":")
    mac = hmac.digest((tmp_path / "secret").read_bytes().strip(), server["username"].encode(), "sha1")
    assert (server["urls"], server["credential"]) == (URLS, base64.b64encode(mac).decode())
    assert account == first.account and before - 5 <= int(expiry) - 600 <= time.time() + 5


@pytest.mark.parametrize("flag, value, says", [
    *(("--call-ports", value, "is not a range") for value in ("20000", "9-9", "9-1", "0-9", "1-65536", "a-b")),
    *(("--turn-urls", value, "is not like turn:") for value in (
        "turn.example.org", "turn://example.org", "turn:a,turn:b", "turn:a:0", "turn:a?transport=tls", "turn:[::1")),
    ("--turn-urls", URLS[0], "must be set together")])
def test_bad_settings_are_refused(flag, value, says):
    done = subprocess.run([settings.BINARY, "serve", "--print-config", flag, value], capture_output=True, text=True)
    assert done.returncode != 0 and says in done.stderr
