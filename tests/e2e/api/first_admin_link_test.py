"""Where the first administrator's link works a second time, as docs/operations/install.md says."""
import contextlib
import re

from accounts import PASSWORD
from harness import Node, wait
from harness.client import expect, ok
from harness.hooks import advance


def test_a_used_link_works_wherever_there_is_no_administrator(tmp_path):
    def use(node, name):
        body = {"token": token, "username": name, "email": name + "@example.org", "password": PASSWORD}
        return node.client().post("/v1/auth/administrator", body)
    (tmp_path / "secret").touch(0o600)
    (tmp_path / "secret").write_text("ab" * 32 + "\n")
    flags = "--partitions", "1", "--secret-file", str(tmp_path / "secret")
    with contextlib.closing(Node(*flags)) as node, contextlib.closing(Node(*flags)) as other:
        node.start()
        token = wait("the log has a link", lambda: re.search(r"/administrator#([\w-]+)", node.log_text()))[1]
        expect(use(node, "ada"), 201)
        assert use(node, "bob").code == "invalid_link"
        ok(node.login("ada").patch("/v1/users/ada", {"role": "user"}))
        expect(use(node, "bob"), 201)
        ok(node.login("bob").post("/v1/users/me/deletion", {"password": PASSWORD}))
        expect(use(node, "cy"), 201)
        expect(use(other.start(), "dee"), 201)
        ok(node.login("cy").patch("/v1/users/cy", {"role": "user"}))
        advance(node, hours=1, seconds=1)
        assert use(node, "eve").code == "invalid_link"
