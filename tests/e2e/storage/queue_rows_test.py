"""Queue messages that share rows read back, are counted, and leave the disk as if each had its own."""
import contextlib
import subprocess

from harness import Node, wait
from harness.cli import operate
from harness.client import expect
from harness.hooks import advance, settle

TOPIC = "/v1/topics/batches"
GROUP = TOPIC + "/groups/g"


def test_a_batch_reads_back_after_a_crash_and_is_counted():
    messages = [{"body": "text"}, {"body": "AAEC", "encoding": "base64"}, {"body": {"a": [1]}}, {"body": ""},
                {"body": "traced", "headers": {"name": "value"}}, {"body": "keyed", "key": "k"},
                *({"body": f"{n:0200}"} for n in range(94))]
    with contextlib.closing(Node("--partitions", "2")) as node:
        user = node.start().signup("ada")
        expect(user.put(TOPIC, {}), 201)
        ids = expect(user.post(TOPIC + "/messages", {"messages": messages}), 201)["ids"]
        node.kill()
        user = node.start().client(user.token)
        listed = expect(user.get(TOPIC + "/messages?limit=100"), 200)["items"]
        assert [item["id"] for item in listed] == ids
        assert [{key: item[key] for key in item if key not in ("id", "published_at")} for item in listed] == messages
        assert expect(user.get(f"{TOPIC}/messages/{ids[50]}"), 200) == listed[50]
        assert node.metric("belfry_records", kind="messages") == 100
        expect(user.delete(TOPIC), 204)
        wait("the messages are swept", lambda: node.metric("belfry_records", kind="messages") == 0)


def test_acknowledged_bodies_leave_the_disk_although_a_neighbour_is_a_dead_letter():
    def holders():
        command = ["grep", "-rlaF", "--devices=skip", secret, node.data]
        return subprocess.run(command, capture_output=True, text=True).stdout.split()

    secret = "acknowledged-long-ago"
    flags = ["--partitions", "2", "--log-segment-mib", "4", "--checkpoint-interval-ms", "100"]
    with contextlib.closing(Node(*flags)) as node:
        user = node.start().signup("ada")
        expect(user.put(TOPIC, {"retain_acked": False, "max_attempts": 1, "visibility_ms": 3_600_000}), 201)
        expect(user.post(TOPIC + "/messages", {"messages": [{"body": "poison"}, *[{"body": secret}] * 9]}), 201)
        receipts = [got["receipt"] for got in expect(user.post(GROUP + "/receive", {"max": 10}), 200)["messages"]]
        expect(user.post(GROUP + "/nack", {"receipts": receipts[:1]}), 200)
        expect(user.post(GROUP + "/ack", {"receipts": receipts[1:]}), 200)
        advance(node, seconds=2)
        settle(node)
        assert node.metric("belfry_records", kind="messages") == 1
        assert holders() != []
        operate(node, "compact")
        wait("no file has the text", lambda: holders() == [], diagnose=lambda: str(holders()))
        node.kill()
        dead = expect(node.start().client(user.token).get(GROUP + "/dead-letters"), 200)["items"]
        assert [letter["body"] for letter in dead] == ["poison"]


def test_tiny_messages_count_toward_the_quota_with_their_heads():
    with contextlib.closing(Node("--partitions", "2", "--quotas", "storage-mib=1")) as node:
        user, other = node.start().signup("ada"), node.signup("bob")
        wait("the quota applies", lambda: other.post("/v1/files?name=a", b"x" * 600_000, raw=True).status == 422)
        expect(user.put(TOPIC, {}), 201)
        batch = {"messages": [{"body": ""}] * 1000}
        statuses = [user.post(TOPIC + "/messages", batch).status for _ in range(20)]
        assert set(statuses) == {201, 422}
        assert expect(user.get(TOPIC), 200)["bytes"] <= 1 << 20
