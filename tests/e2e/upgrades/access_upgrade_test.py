"""Webhooks and invitations of release 0.2.0 follow the access rule after the upgrade."""
import contextlib

import pytest

from chat_users import Community, User
from harness import Cluster, wait
from harness.cli import operate
from harness.hooks import settle
from releases import release_binary
from strict_receivers import Server
from upgrading import upgrade_at_once

pytestmark = [pytest.mark.release, pytest.mark.old_releases]


class Receiver(Server):
    def check(self, post):
        assert post.headers["webhook-signature"]


def test_delegations_of_an_earlier_release():
    with contextlib.closing(Receiver()) as server, \
            Cluster(3, "--partitions", "2", "--webhook-allow", "127.0.0.1", start=False) as cluster:
        node = cluster.nodes[0]
        for each in cluster.nodes:
            each.binary = release_binary("0.2.0")
        cluster.start()
        ada, bob = User(node), User(node)
        garden = Community(ada)
        ada.call(201, "PUT", "/topics/orders", {"publish": [bob.name]})
        ada.call(201, "PUT", "/topics/orders/groups/g/webhook", {"url": server.url})
        address = ada.call(201, "POST", f"/channels/{garden.general}/webhooks", {"name": "ci"})["address"]
        invitation = "/v1/invitations/" + ada.call(201, "POST", garden.path + "/invitations", {})["code"]

        def use(word):
            bob.call(201, "POST", "/topics/orders/messages", {"messages": [{"body": word}]})
            return node.client().post(address, {"text": word}).status, bob.client.get(invitation).status

        def delivered():
            return {post.json["data"]["body"] for post in list(server.posts)}

        assert use("before") == (201, 200)
        wait("the webhook delivers", lambda: delivered() == {"before"})
        wait("the job is done", lambda: ada.get("/topics/orders/groups/g")["acked"] == 1)
        upgrade_at_once(cluster)
        bob.sign_in(node)
        assert "/v1/topics/orders/groups/g/webhook" in operate(node, "accounts", "disable", ada.name)
        settle(cluster)
        assert use("disabled") == (403, 404)
        settle(cluster)
        assert delivered() == {"before"}
        operate(node, "accounts", "enable", ada.name)
        assert use("enabled") == (201, 200)
        wait("the webhook resumes", lambda: delivered() == {"before", "disabled", "enabled"})
