"""Webhooks and invitations of release 0.2.0 work in a mixed cluster, and follow the access rule after the upgrade."""
import contextlib

import pytest

from chat_users import Community, User
from harness import Cluster, wait
from harness.cli import belfry, operate
from harness.hooks import settle
from releases import release_binary
from strict_receivers import Server

pytestmark = [pytest.mark.release, pytest.mark.needs("history")]


class Receiver(Server):
    def check(self, post):
        assert post.headers["webhook-signature"]


def test_delegations_of_an_earlier_release():
    with contextlib.closing(Receiver()) as server, \
            Cluster(3, "--partitions", "2", "--webhook-allow", "127.0.0.1", start=False) as cluster:
        node = cluster.nodes[0]
        cluster.nodes[2].binary = release_binary("0.2.0")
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

        assert use("mixed") == (201, 200)
        wait("the webhook delivers", lambda: delivered() == {"mixed"})
        cluster.stop(2)
        cluster.nodes[2].binary = None
        cluster.start()
        assert "/v1/topics/orders/groups/g/webhook" in operate(node, "accounts", "disable", ada.name)
        settle(cluster)
        assert use("disabled") == (403, 404)
        settle(cluster)
        assert delivered() == {"mixed"}
        operate(node, "accounts", "enable", ada.name)
        assert use("enabled") == (201, 200)
        wait("the webhook resumes", lambda: delivered() == {"mixed", "disabled", "enabled"})


def test_cursors_and_commands_in_a_mixed_cluster():
    with Cluster(3, "--partitions", "2", start=False) as cluster:
        new, _, old = cluster.nodes
        old.binary = release_binary("0.2.0")
        cluster.start()
        ada, long = User(new), "a" * 200
        clients = [ada.client, old.client(ada.client.token)]
        for first, second in clients, reversed(clients):
            for name in "z", long:
                assert first.put("/v1/topics/" + name, {}).status < 300
                assert first.post(f"/v1/topics/z/groups/{name}/receive", {}).status == 200
            for path, member in ("/v1/topics", "name"), ("/v1/topics/z/groups", "group"):
                cursor = first.get(path + "?limit=1").json["next_cursor"]
                assert first.delete(f"{path}/{long}").status == 204
                assert [item[member] for item in second.get(f"{path}?cursor={cursor}").json["items"]] == ["z"]
        for words, error in ((["bots"], "older release"),
                             (["accounts", "delegations", ada.name], "older release"),
                             (["accounts", "delegations", "nobody"], "no account named")):
            done = belfry(*words, "--data", old.data)
            assert done.returncode == 1 and error in done.stderr
