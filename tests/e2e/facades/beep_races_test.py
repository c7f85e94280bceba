"""A Beep request checks a state and then changes it. Another request in between must not change what it means."""
import contextlib
from concurrent import futures

import pytest

from accounts import PASSWORD
from beep import ORIGIN, Beep
from harness import Node, free_ports, wait
from harness.client import ok
from harness.cuts import Cutter
from harness.hooks import settle

pytestmark = pytest.mark.real_time("it preloads a library that holds commands back")


def test_accepting_a_withdrawn_request_sends_no_new_one():
    port, = free_ports(1)
    with contextlib.closing(Node("--cors-origins", ORIGIN, "--listen", f"127.0.0.1:{port},facade=beep")) as node:
        cutter, browser = Cutter(node), Beep(port)
        ada = node.start().signup("ada")
        bob = node.signup("bob")
        assert browser.sign_in("bob", PASSWORD).status == 200
        ok(ada.put("/v1/friends/bob"))
        settle(node)
        with futures.ThreadPoolExecutor(2) as pool, cutter.holding(1):
            withdrawal = pool.submit(ada.delete, "/v1/friends/bob")
            wait("the withdrawal is in the log", cutter.commands)
            acceptance = pool.submit(browser.request, "PATCH", "/invitations/" + ada.user["id"], {"answer": 1})
            assert not futures.wait([withdrawal, acceptance], timeout=0.3).done
        assert (withdrawal.result().status, acceptance.result().status) == (204, 404)
        assert ada.items("/v1/friends") == bob.items("/v1/friends") == []
