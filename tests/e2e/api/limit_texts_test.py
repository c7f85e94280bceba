"""Each refusal for a size or a count names the thing and the number.

bounds_test.py has the limits that take hundreds of requests to reach; the unit tests of actors/ have the larger ones.
"""
import itertools

import pytest

from harness import Cluster
from harness.cli import operate
from shared_fixtures import node_fixture

pytestmark = pytest.mark.release

MIB = 1 << 20
PASSWORD = "correct horse"
QUOTAS = "topics=2 file-mib=3 file-size-mib=2"
numbers = itertools.count()


def ok(response):
    assert response.status in (200, 201, 204), response.text
    return response.json if response.body else None


def refusal(response):
    """The error code and the most specific detail."""
    assert 400 <= response.status < 500, response.text
    error, = response.json.get("errors") or [response.json]
    return error["code"], error["detail"]


class User:
    """A new account, with a community and a topic as soon as a case asks for them."""

    def __init__(self, node):
        self.node, self.name = node, f"user{next(numbers)}"
        self.client = node.signup(self.name)
        self.get, self.post, self.put = self.client.get, self.client.post, self.client.put

    def community(self):
        return "/v1/spaces/" + ok(self.post("/v1/spaces", {"name": "Garden", "public": True}))["id"]

    def channel(self, community=None):
        return "/v1/channels/" + ok(self.post((community or self.community()) + "/channels", {"name": "x"}))["id"]

    def topic(self, **settings):
        ok(self.put("/v1/topics/" + self.name, settings))
        return "/v1/topics/" + self.name


single = node_fixture("--partitions", "2", "--quotas", QUOTAS, "--limits", "off")


@pytest.fixture(scope="module")
def ada(single):
    return User(single)


@pytest.fixture(scope="module")
def admin(single):
    user = User(single)
    operate(single, "admin", user.name)
    return single.login(user.name, PASSWORD)


# ---- counts: each case returns the request that adds the n-th one ----

def app_passwords(user):
    return lambda n: user.post("/v1/users/me/app-passwords", {"name": "x", "password": PASSWORD})


def usernames(user):
    return lambda n: user.put("/v1/users/me/username", {"username": f"{user.name}-{n}"})


def roles(user):
    community = user.community()
    return lambda n: user.post(community + "/roles", {"name": "x"})


def webhooks(user):
    channel = user.channel()
    return lambda n: user.post(channel + "/webhooks", {"name": "x"})


def notification_settings(user):
    community = user.community()
    return lambda n: user.put(user.channel(community) + "/notifications", {"level": "mentions"})


def reactions(user):
    messages = user.channel() + "/messages"
    message = ok(user.post(messages, {"text": "x"}))["id"]
    return lambda n: user.put(f"{messages}/{message}/reactions/r{n}")


def topics(user):
    return lambda n: user.put(f"/v1/topics/{user.name}-{n}", {})


def groups(user, **settings):
    topic = user.topic(**settings)
    return lambda n: user.post(f"{topic}/groups/g{n}/receive", {})


def sole_group(user):
    return groups(user, retain_acked=False)


def topic_webhooks(user):
    topic = user.topic()
    url = f"http://127.0.0.1:{user.node.port}/"  # the topic stays empty, so nothing is sent
    return lambda n: user.put(f"{topic}/groups/g{n}/webhook", {"url": url})


def topic_messages(user):
    topic = user.topic(max_messages=3)
    return lambda n: user.post(topic + "/messages", {"messages": [{"body": "x"}]})


def priorities(user):
    topic = user.topic()
    batches = range(2000, 3000), [3000]
    return lambda n: user.post(topic + "/messages", {"messages": [{"body": "x", "priority": p} for p in batches[n]]})


def file_bytes(user):
    return lambda n: user.post("/v1/files", bytes(MIB), raw=True)


COUNTS = [
    (app_passwords, 20, "limit_reached", "at most 20 app passwords"),
    (usernames, 10, "limit_reached", "at most 10 former usernames"),
    (roles, 100, "limit_reached", "A community can have at most 100 roles"),
    (webhooks, 10, "limit_reached", "A channel can have at most 10 webhooks"),
    (notification_settings, 100, "limit_reached", "at most 100 notification settings"),
    (reactions, 20, "limit_reached", "at most 20 different reactions"),
    (topics, 2, "limit_reached", "quota is 2 topics"),
    (groups, 100, "limit_reached", "at most 100 groups"),
    (sole_group, 1, "limit_reached", "without retain_acked can have at most 1 group"),
    (topic_webhooks, 100, "limit_reached", "A topic can have at most 100 webhooks"),
    (topic_messages, 3, "topic_full", "raise max_messages (3)"),
    (priorities, 1, "limit_reached", "at most 1000 different priorities"),
    (file_bytes, 3, "limit_reached", "quota is 3 MiB of files"),
]


@pytest.mark.parametrize("case, allowed, code, text", COUNTS, ids=[row[0].__name__ for row in COUNTS])
def test_one_too_many(single, case, allowed, code, text):
    add = case(User(single))
    for n in range(allowed):
        ok(add(n))
    found, detail = refusal(add(allowed))
    assert found == code and text in detail, detail


def test_a_follower_passes_the_leaders_detail_on():
    with Cluster(3, "--partitions", "1") as cluster:
        user = User(cluster.nodes[0])
        channel = user.channel()
        for _ in range(10):
            ok(user.post(channel + "/webhooks", {"name": "x"}))
        details = {refusal(cluster.at(i, user.client).post(channel + "/webhooks", {"name": "x"})) for i in range(3)}
        assert details == {("limit_reached", "A channel can have at most 10 webhooks")}


def test_quotas_of_a_community(single, ada, admin):
    community = ada.community()
    channel = ada.channel(community)
    webhook = ok(ada.post(channel + "/webhooks", {"name": "x"}))["address"]
    for _ in range(2):
        ok(ada.post(channel + "/messages", {"text": "x"}))
    ok(admin.put(community + "/quota", {"members": 1, "channels": 1, "messages": 2, "file_mib": 1}))
    upload = "/v1/files?channel=" + channel.rpartition("/")[2]
    for response, text in ((admin.post(community + "/join"), "1 members"),
                           (ada.post(community + "/channels", {"name": "x"}), "1 channels"),
                           (ada.post(channel + "/messages", {"text": "x"}), "2 messages"),
                           (single.client().post(webhook[webhook.index("/v1/"):], {"text": "x"}), "2 messages"),
                           (ada.post(upload, bytes(MIB + 1), raw=True), "1 MiB of files")):
        code, detail = refusal(response)
        assert code == "space_full" and f"The community's quota is {text}:" in detail, detail


# ---- sizes: one request says too much ----

def test_requests_that_are_too_large(ada):
    topic, me = ada.topic(), ada.client.user["id"]
    group = topic + "/groups/g"
    reminder = "/v1/reminders/" + ok(ada.post("/v1/reminders", {"title": "x", "due_at": "2100-01-01T00:00:00Z"}))["id"]

    def publish(**message):
        return ada.post(topic + "/messages", {"messages": [{"body": "x", **message}]})

    def recur(rule):
        return ada.post("/v1/reminders", {"title": "x", "due_at": "2100-01-01T00:00:00Z", "recurrence": rule})

    def ids(count):
        return ",".join([me] * count)

    cases = [
        (ada.get("/v1/events?channels=" + ids(101)), "limit_reached", "at most 100 channels"),
        (ada.get("/v1/presence?users=" + ids(101)), "too_long", "at most 3700 bytes"),
        (ada.get("/v1/presence?channels=" + ids(11)), "too_long", "at most 370 bytes"),
        (ada.post("/v1/files", bytes(2 * MIB + 1), raw=True), "too_large", "A file can have at most 2 MiB"),
        (ada.post("/v1/files?size=5", bytes(6), raw=True), "too_large", "at most 5 bytes remain"),
        (ada.post("/v1/files?size=5", bytes(4), raw=True), "too_small", "at least 128 KiB"),
        (ada.post("/v1/users/me/posts", {"files": [me] * 11}), "too_many", "at most 10 files"),
        (ada.post("/v1/direct", {"usernames": ["x"] * 10}), "out_of_range", "1 to 9 other users"),
        (ada.put(topic, {"partitions": 3}), "out_of_range", "at most 2 partitions"),
        (ada.put(topic, {"publish": ["*"] * 101}), "too_many", "at most 100 users"),
        (publish(body="x" * (MIB + 1)), "too_long", "at most 1 MiB"),
        (publish(destinations=["next"] * 17), "too_many", "at most 16 destinations"),
        (publish(deliver_at="9000-01-01T00:00:00Z"), "out_of_range", "at most 136 years"),
        (ada.post(group + "/ack", {"receipts": ["x"] * 1001}), "out_of_range", "1 to 1000 receipts"),
        (ada.post(group + "/dead-letters/redrive", {"ids": ["x"] * 1001}), "out_of_range", "1 to 1000 ids"),
        (ada.post(reminder + "/snooze", {"until": "9000-01-01T00:00:00Z"}), "out_of_range", "at most 366 days"),
        (recur("FREQ=YEARLY;BYDAY=MO;BYSETPOS=" + ",".join(map(str, range(1, 18)))), "not_a_recurrence",
         "at most 16 numbers"),
        (recur("FREQ=DAILY;BYMINUTE=1,2,3,4,5"), "not_a_recurrence", "at most 4 times in an hour"),
    ]
    wrong = [(response.text, code, text) for response, code, text in cases
             if refusal(response)[0] != code or text not in refusal(response)[1]]
    assert wrong == []


def test_a_sign_up_invitation_that_lasts_too_long(admin):
    response = admin.post("/v1/auth/invitations", {"expires_at": "9000-01-01T00:00:00Z"})
    assert "at most 366 days" in refusal(response)[1]


def test_an_imported_username_that_is_too_long(admin):
    account = {"type": "account", "id": "1", "username": "imported"}
    records = [account, {**account, "id": "2", "username": "x" * 65}]
    results = ok(admin.post("/v1/cluster/products/minitwit/records", {"records": records}))["results"]
    assert results[1]["note"] == "The username is too long: at most 64 characters"
