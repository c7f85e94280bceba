"""Calls through a real coturn with the shipped configuration, in namespaces where direct UDP is blocked."""
import contextlib
import select
import socket
import tempfile
from pathlib import Path

import pytest
from calls import FLOWS, VOICE, voice_pair
from console_users import PASSWORD, SIGN_IN, User
from harness import Node, wait
from harness.browser import TIMEOUT_S
from harness.cli import succeeds
from turn_lab import (CALL_PORTS, NODE_ADDRESS, OTHER_ADDRESS, TURN_ADDRESS, TURN_PORT, Namespace, TurnClient, coturn,
                      dropped)
from village import calling_browser

pytestmark = [pytest.mark.soak, pytest.mark.release, pytest.mark.heavy]

RELAY_PROTOCOL = """async () => {
    const stats = await [...voice.links.get().values()][0].connection.getStats()
    const pair = stats.get([...stats.values()].find(one => one.type === "transport").selectedCandidatePairId)
    return stats.get(pair.localCandidateId).relayProtocol
}"""


@pytest.fixture
def stack():
    with contextlib.ExitStack() as made:
        yield made


@pytest.fixture
def node(stack):
    """The test continues in the namespace of the node and coturn."""
    stack.enter_context(stack.enter_context(contextlib.closing(Namespace())).inside())
    folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
    folder.chmod(0o755)
    succeeds("secret", folder / "secret")
    stack.enter_context(coturn(folder, (folder / "secret").read_text().strip()))
    made = Node("--partitions", "2", "--call-address", NODE_ADDRESS,
                "--call-ports", f"{CALL_PORTS[0]}-{CALL_PORTS[-1]}",
                "--turn-urls", f"turn:{TURN_ADDRESS}:{TURN_PORT} turn:{TURN_ADDRESS}:{TURN_PORT}?transport=tcp",
                "--turn-secret-file", str(folder / "secret"))
    made.listen = "0.0.0.0:0"
    return stack.enter_context(contextlib.closing(made)).start()


def test_two_browsers_hold_a_call_although_direct_udp_is_blocked(node, stack):
    """Ada's network lets no UDP out, and Bob's only to the TURN port."""
    ada, bob = User(node, "ada"), User(node, "bob")
    space, _ = ada.community(bob)
    channel = ada.call("POST", f"/spaces/{space}/channels", {"name": "bench", "type": "voice"})["id"]
    origin, pages = f"http://{NODE_ADDRESS}:{node.port}", []
    for number, (user, rule) in enumerate(((ada, ""), (bob, f"udp dport {TURN_PORT} accept"))):
        network = stack.enter_context(contextlib.closing(Namespace()))
        network.connect(number, rule)
        with network.inside():
            browser = calling_browser("--unsafely-treat-insecure-origin-as-secure=" + origin)
        page = stack.enter_context(contextlib.closing(browser)).page(f"{origin}/#/spaces/{space}/{channel}")
        page.js(SIGN_IN, user.name, PASSWORD)
        page.js(VOICE)
        pages.append(page)
    for page in pages:
        page.click("[name=join]")
        page.wait("document.querySelector('[name=audio][aria-pressed=true]')")
        page.click("[name=video]")
    for _ in range(3):
        for page in pages:
            page.js(FLOWS, 1, ["audio", "video"], TIMEOUT_S * 900)
    assert [page.js(RELAY_PROTOCOL, None) for page in pages] == ["tcp", "udp"]
    assert dropped("client0") > 0 and dropped("client1") > 0  # both have tried the direct way
    assert dropped("belfry_turn") == 0


def test_the_relay_reaches_call_ports_and_no_other_port_or_address(node, stack):
    def listener(address, port):
        made = stack.enter_context(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
        made.bind((address, port))
        return made

    def client(credential):
        return stack.enter_context(contextlib.closing(TurnClient(server["username"], credential)))

    def arrived(*listeners):
        return select.select(listeners, [], [], 0)[0]

    call_port = listener(NODE_ADDRESS, CALL_PORTS[0])
    other_ports = [listener(NODE_ADDRESS, port) for port in (CALL_PORTS[0] - 1, CALL_PORTS[-1] + 1)]
    other_addresses = [listener(address, CALL_PORTS[0]) for address in (OTHER_ADDRESS, TURN_ADDRESS)]
    server, = voice_pair(node, stack)[0].hear("call.offer")["ice_servers"]
    assert client("wrong").allocate() == 401
    assert client(server["credential"]).allocate(socket.IPPROTO_TCP) == 442

    def send_to(peer):
        """Each has an allocation of its own, because coturn ends one whose packet the firewall has dropped."""
        relay = client(server["credential"])
        assert relay.allocate() == 0
        status = relay.permit(peer)
        relay.send(peer, b"hello")
        return status

    assert [send_to(peer) for peer in other_addresses] == [403, 403]
    for peer in other_ports:
        before = dropped("belfry_turn")
        assert send_to(peer) == 0  # coturn alone would relay it
        wait("the packet is dropped or arrives", lambda: dropped("belfry_turn") > before or arrived(peer))
    assert send_to(call_port) == 0
    wait("the call port's packet arrives", lambda: arrived(call_port))
    assert call_port.recv(100) == b"hello" and arrived(*other_ports, *other_addresses) == []
