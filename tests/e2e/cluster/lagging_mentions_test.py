"""A message that mentions a role reflects all acknowledged writes, also at a follower that has not applied them."""
from concurrent import futures
from pathlib import Path

from chat_users import Community, User
from harness import Cluster
from harness.client import ok
from harness.hooks import settle
from harness.records import partition_of

LAG_S = 0.3  # lets a wrong node respond from old rows; the right result does not depend on it


def block(cluster, writer, other):
    """A block applies once the outbox has delivered it to the writer's partition."""
    client = cluster.at(0, writer.client)
    ok(client.put(f"/v1/users/{other.name}/block"))
    cluster.wait("the block is listed", lambda: other.name in [one["username"] for one in client.items("/v1/friends")])


def test_a_user_who_was_just_blocked_is_not_mentioned_beside_a_role():
    with Cluster(3, "--workers", "1", "--partitions", "4", "--limits", "off", start=False) as cluster:
        node, _, lagging = cluster.nodes
        stall = Path(lagging.dir, "stall")
        lagging.flags.append("--avoid-leadership")
        lagging.prefix = ["env", f"STALL_STATE={stall}"]
        cluster.start()
        cluster.wait("it leads nothing", lambda: cluster.wait_led(5)[2] == 0)
        writer = User(lagging)
        community = next(one for one in iter(lambda: Community(writer), None)
                         if partition_of(one.id) != partition_of(writer.id))
        for _ in range(3):  # some blocks also write to the channel's partition
            other = User(node)
            settle(cluster)
            with futures.ThreadPoolExecutor(1) as pool:
                stall.touch()
                try:
                    block(cluster, writer, other)
                    message = pool.submit(writer.say, community.general, f"@everyone and @{other.name}")
                    futures.wait([message], LAG_S)
                finally:
                    stall.unlink()
            assert message.result()["text"] == f"<@{community.id}> and @{other.name}"
