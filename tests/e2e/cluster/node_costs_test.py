"""What a node spends on tokens, statuses and mentions does not grow with its workers, the partitions or strangers."""
import contextlib

import pytest

from chat_users import Community, User
from harness import Node, wait
from harness.cli import belfry
from harness.gateway import GatewayNode
from harness.hooks import advance, settle
from harness.records import partition_of
from push_device import FLAGS, Device

LEADER = "https://n1.example.org"


@pytest.fixture(scope="module")
def gateway():
    with contextlib.closing(GatewayNode("--workers", "1", "--partitions", "16")) as node:
        node.storage.listen += ",url=" + LEADER
        node.start()
        wait("the gateway knows the URL", lambda: node.client().get("/v1/nodes").json["urls"])
        yield node


def test_a_status_lists_only_the_partitions_of_its_sender(gateway):
    def status_bytes(node):
        metrics = node.metrics()
        return (metrics.value("belfry_peer_sent_bytes_total", type="status")
                / metrics.value("belfry_peer_sent_messages_total", type="status"))
    assert status_bytes(gateway) < 16 * 24 < status_bytes(gateway.storage)


def test_a_read_names_the_leader_of_its_subject_only(gateway):
    ada = User(gateway)
    community = Community(ada)
    ada.call(201, "PUT", "/topics/work", {})
    other = next(user for user in iter(lambda: User(gateway), None) if partition_of(user.id) != partition_of(ada.id))

    def hint(path, node=gateway):
        response = node.client(ada.client.token).get("/v1" + path)
        assert response.status == 200
        return response.headers.get("X-Belfry-Leader")
    for path in ("/users/me", community.path, f"/channels/{community.general}/messages", "/topics/work"):
        assert (hint(path), hint(path, gateway.storage)) == (LEADER, None), path
    for path in (f"/users/{other.name}", "/spaces", "/nodes", "/users/me?consistency=local"):
        assert hint(path) is None, path


def test_all_workers_share_one_verification_but_check_revocation_and_expiry():
    with contextlib.closing(Node("--workers", "4", "--partitions", "1")) as node:
        revoked, expired = node.start().signup("ada"), node.login("ada")

        def statuses(token):
            return {node.client(token).get("/v1/users/me").status for _ in range(12)}
        assert statuses(node.login("ada").token) == {200}
        assert revoked.post("/v1/auth/logout").status == 204 and expired.get("/v1/users/me").status == 200
        assert statuses(revoked.token) == {401}
        advance(node, hours=1)
        assert statuses(expired.token) == {401}
        assert node.metric("belfry_token_verifications_total") == 3


def test_join_takes_64_long_names():
    names = ",".join(f"belfry-{n}.{'a' * 60}.{'b' * 60}.{'c' * 60}.invalid:9080" for n in range(64))
    assert names in belfry("serve", "--join", names, "--print-config").stdout


def test_subscribers_outside_a_community_and_members_without_a_subscription_add_no_entry():
    with contextlib.closing(Node(*FLAGS, "--partitions", "1")) as node, \
            contextlib.closing(Device(node.start())) as owner:
        space, channel = owner.community()
        subscription, audience = owner.service.subscription(), 0
        for n in range(230):  # both lists are longer than a page, and share every tenth account
            client = node.signup(f"crowd{n}")
            if n % 2 == 0:
                assert client.post(f"/v1/spaces/{space}/join").status == 200
            if n % 2 == 1 or n % 10 == 0:
                assert client.post("/v1/push/subscriptions", subscription).status == 201
            audience += n % 10 == 0
        owner.say(channel, "@everyone")
        wait("the audience is notified", lambda: len(owner.service.posts) >= audience)
        settle(node)
        assert len(owner.service.posts) == audience
        assert node.metrics().total("belfry_commands_total", op="do_fan_out") == 1
