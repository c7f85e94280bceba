"""A record that an import has pruned comes back in a later import."""
from harness.cli import operate
from harness.client import ok

POST = {"type": "post", "id": "1", "owner": "1", "text": "back", "created_at": "2021-01-01T00:00:00Z"}


def test_a_message_replaces_its_own_tombstone(node):
    node.signup("root")
    operate(node, "admin", "root")
    admin = node.login("root")

    def posts_after(record):
        result, = ok(admin.post("/v1/cluster/products/minitwit/records", {"records": [record]}))["results"]
        assert result["outcome"] != "refused", result
        return [post["text"] for post in admin.items("/v1/users/ada/posts")]

    posts_after({"type": "account", "id": "1", "username": "ada"})
    for _ in range(4):  # its id derives from two clocks, so it can differ by a millisecond between two imports
        assert posts_after({**POST, "gone": True}) == []
        assert posts_after(POST) == ["back"]
    node.stop()
    assert operate(node, "verify", "--invariants").startswith("whole\n")
