"""A link for the first administrator stays void when the cluster loses its administrators."""
import contextlib
import re

import pytest
from accounts import PASSWORD, administrator
from harness import Node, wait
from harness.client import expect, ok
from harness.hooks import advance


def tokens(node):
    return re.findall(r"/administrator#([\w-]+)", node.log_text())


def use(node, token, name):
    body = {"token": token, "username": name, "email": name + "@example.org", "password": PASSWORD}
    return node.client().post("/v1/auth/administrator", body)


@pytest.mark.parametrize("is_used, end", [(True, "demotion"), (True, "deletion"), (False, "demotion")])
def test_only_a_new_link_replaces_the_last_administrator(tmp_path, is_used, end):
    (tmp_path / "secret").touch(0o600)
    (tmp_path / "secret").write_text("ab" * 32 + "\n")
    with contextlib.closing(Node("--partitions", "2", "--secret-file", str(tmp_path / "secret"))) as node:
        node.start()
        old, = wait("the log has a link", lambda: tokens(node))
        if is_used:
            expect(use(node, old, "root"), 201)
        else:
            administrator(node)
        assert use(node, old, "eve").code == "invalid_link"
        if end == "demotion":
            ok(node.login("root").patch("/v1/users/root", {"role": "user"}))
        else:
            ok(node.login("root").post("/v1/users/me/deletion", {"password": PASSWORD}))
        assert use(node, old, "eve").code == "invalid_link"
        advance(node, seconds=1)
        node.stop()
        node.start()
        new, = wait("the log has a new link", lambda: set(tokens(node)) - {old})
        assert use(node, old, "eve").code == "invalid_link"
        assert expect(use(node, new, "bob"), 201)["user"]["role"] == "admin"
