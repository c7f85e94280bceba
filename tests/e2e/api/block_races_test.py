"""A block that overtakes a post holds for it, although the post's mentions were resolved before."""
import contextlib
from concurrent import futures

import pytest

from chat_users import User
from harness import Node, wait
from harness.cuts import Cutter
from harness.hooks import settle


@pytest.mark.real_time("it preloads a library that holds commands back")
def test_the_script_of_a_blocked_user_does_not_get_the_blockers_post():
    with contextlib.closing(Node("--partitions", "1")) as node, futures.ThreadPoolExecutor(2) as pool:
        cutter = Cutter(node)
        node.start()
        ada, eve = User(node), User(node)
        eve.call(200, "PUT", "/users/me/scripts/mention", {"source": "log(message.text)"})

        def as_ada(*request):
            return pool.submit(node.client(ada.client.token).request, *request)
        ada.say(ada.id, f"@{eve.name} before")
        settle(node)
        with cutter.holding(1):
            block = as_ada("PUT", f"/v1/users/{eve.name}/block")
            wait("the block is in the log", lambda: len(cutter.commands()) == 1)
            post = as_ada("POST", "/v1/users/me/posts", {"text": f"@{eve.name} after"})
            assert not futures.wait([block, post], timeout=0.3).done
        assert (block.result().status, post.result().status) == (204, 201)
        settle(node)
        runs = str(eve.items("/users/me/script-runs"))
        assert "before" in runs and "after" not in runs
