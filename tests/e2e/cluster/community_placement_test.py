"""The communities of one creator spread over the partitions, and a retry still creates one."""
import contextlib

import pytest

from accounts import administrator
from chat_users import User
from harness import Cluster, Node, wait
from harness.client import expect
from harness.hooks import settle
from harness.records import partition_of
from releases import release_binary
from upgrading import upgrade_at_once

FLAGS = "--partitions", "3"
MANY = 60  # they miss one of three partitions with a chance of 1 in 10^10


def create(user, key=None, name="tenant"):
    return user.client.post("/v1/spaces", {"name": name}, headers={"Idempotency-Key": key} if key else None)


def made(user, key=None):
    return expect(create(user, key), 201)["id"]


def test_one_creator_uses_all_partitions():
    with contextlib.closing(Node(*FLAGS)) as node:
        amy = User(node.start())
        plain, keyed = [made(amy) for _ in range(MANY)], [made(amy, f"key {n}") for n in range(MANY)]
        assert set(map(partition_of, plain)) == set(map(partition_of, keyed)) == {1, 2, 3}
        assert [made(amy, f"key {n}") for n in range(10)] == keyed[:10]
        assert create(amy, "key 0", "another").code == "idempotency_key_reuse"
        amy.call(200, "PUT", "/users/me/username", {"username": "renamed"})
        settle(node)
        listed = amy.items("/spaces?limit=50")
        assert [one["id"] for one in listed] == sorted(plain + keyed, reverse=True)
        assert {one["owner"] for one in listed} == {"renamed"}
        amy.delete_account()
        settle(node)
        assert administrator(node).items("/v1/cluster/spaces") == []


@pytest.mark.old_releases
@pytest.mark.release
def test_a_retry_across_the_upgrade():
    with Cluster(3, *FLAGS, start=False) as cluster:
        for node in cluster.nodes:
            node.binary = release_binary("0.2.0")
        cluster.start()
        amy = User(cluster.nodes[0])
        before = [made(amy, f"key {n}") for n in range(10)]
        assert set(map(partition_of, before)) == {partition_of(amy.id)}
        upgrade_at_once(cluster)
        amy.sign_in(cluster.nodes[0])
        wait("communities spread", lambda: partition_of(made(amy)) != partition_of(amy.id))
        assert [made(amy, f"key {n}") for n in range(10)] == before
