"""A request that erases many jobs can name the total that its sender has seen, and then spares later jobs."""
from concurrent import futures

import pytest
from harness.client import expect
from shared_fixtures import node_fixture
from topics import Topic

node = node_fixture("--partitions", "3", "--limits", "off")


@pytest.fixture(scope="module")
def owner(node):
    return node.signup("owner")


@pytest.mark.parametrize("partitions", [1, 3])
@pytest.mark.parametrize(("method", "rest", "body"), [
    ("DELETE", "", None), ("POST", "/purge", None), ("POST", "/purge-tenant", {"tenant": "acme"}),
    ("DELETE", "/groups/g", None), ("POST", "/groups/g/seek", {"to": "end"})])
def test_a_later_publish_refuses_it(owner, partitions, method, rest, body):
    topic = Topic(owner, partitions=partitions)
    expect(owner.put(topic.path + "/groups/g", {}), 201)

    def erase(published):
        return owner.request(method, f"{topic.path}{rest}?if_published={published}", body)
    for tenant in "acme", "globex", "initech", "acme":
        seen = topic.get()["published"]
        topic.publish("later", tenant=tenant)
        assert f"is {seen + 1} by now, not {seen}" in expect(erase(seen), 412)["detail"]
    assert topic.get("/groups/g")["depth"] == 4
    assert erase(4).status in (200, 204)
    assert owner.get(topic.path + "/groups/g").json.get("depth", 0) == (2 if body and "tenant" in body else 0)


@pytest.mark.parametrize("partitions", [1, 3])
def test_a_later_death_refuses_the_deletion_of_dead_letters(owner, partitions):
    topic = Topic(owner, partitions=partitions)
    for died in range(3):
        topic.publish("job")
        topic.settle("fail", topic.take())
        expect(owner.request("DELETE", f"{topic.path}/groups/g/dead-letters?if_died={died}"), 412)
    topic.publish("alive")
    assert expect(owner.request("DELETE", topic.path + "/groups/g/dead-letters?if_died=3"), 200)["count"] == 3
    expect(owner.request("DELETE", topic.path + "/groups/other/dead-letters?if_died=3"), 404)


@pytest.mark.parametrize(("rest", "body"), [
    ("/purge", None), ("/purge-tenant", {"tenant": "acme"}), ("/groups/g/seek", {"to": "end"})])
def test_a_concurrent_publish_is_never_erased(node, owner, rest, body):
    topic, producer = Topic(owner), node.client(owner.token)
    expect(owner.put(topic.path + "/groups/g", {}), 201)
    with futures.ThreadPoolExecutor(1) as pool:
        for seen in range(60):
            publish = pool.submit(topic.publish, "later", by=producer, tenant="acme")
            assert owner.post(f"{topic.path}{rest}?if_published={seen}", body).status in (200, 204, 412)
            publish.result()
            assert topic.get("/groups/g")["depth"] == 1
            topic.finish(1)


def test_the_condition_tells_strangers_nothing(node, owner):
    topic, stranger = Topic(owner), node.signup("stranger")
    topic.publish("job")
    for method, rest in ("DELETE", ""), ("POST", "/purge"), ("DELETE", "/groups/g"):
        plain, conditional = (stranger.request(method, topic.path + rest + query) for query in ("", "?if_published=0"))
        assert plain.status == conditional.status != 412
