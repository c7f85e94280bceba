"""Finding and cancelling a job by its unique_id, in the API and with the commands."""
import json
from urllib.parse import quote, urlencode

import pytest
from harness.cli import belfry, operate
from harness.client import expect
from harness.hooks import advance, settle

from forks import ForkTopic
from shared_fixtures import node_fixture
from topics import HOUR_MS, Topic

node = node_fixture("--partitions", "16")
ODD = 'facture n°7 &"=%+/?'


@pytest.fixture(scope="module")
def ada(node):
    return node.signup("ada")


def publish(topic, body, **fields):
    return expect(topic.owner.post(topic.path + "/messages", {"messages": [{"body": body, **fields}]}), 201)["ids"][0]


def find(topic, unique_id, **scope):
    return topic.get("/messages?" + urlencode({"unique_id": unique_id, **scope}, quote_via=quote))


def found(topic, unique_id, **scope):
    return [message["id"] for message in find(topic, unique_id, **scope)["items"]]


@pytest.mark.parametrize("scope_by_tenant", [True, False])
@pytest.mark.parametrize("partitions", [1, 16])
def test_a_name_is_looked_up_where_a_publish_has_put_it(ada, partitions, scope_by_tenant):
    topic = Topic(ada, partitions=partitions, scope_by_tenant=scope_by_tenant)
    for number in range(5):
        for scope in {}, {"tenant": f"t{number}"}, {"key": f"k{number}"}, {"tenant": ODD, "key": ODD + str(number)}:
            for mode in "first", "latest":
                name = f"{ODD} {number} {mode} {list(scope)}"
                job = publish(topic, name, unique_id=name, unique_mode=mode, **scope)
                page = find(topic, name, **scope)
                message, = page["items"]
                assert (message["id"], message["body"], message["unique_id"]) == (job, name, name)
                assert page["next_cursor"] is None and "hint" not in page
                assert found(topic, name, **scope | {"tenant": "stranger"}) == []


def test_a_job_is_found_in_each_state(node, ada):
    topic, ids = ForkTopic(ada, partitions=16), {}

    def add(state, **fields):
        ids[state] = publish(topic, state, unique_id=state, tenant="acme", **fields)
    add("moved")
    expect(ada.put(topic.group, {"dead_letter_topic": ForkTopic(ada).name}), 200)
    topic.settle("fail", topic.take())
    settle(node)
    expect(ada.put(topic.group, {"dead_letter_topic": ""}), 200)
    for state, verb, body in (("done", "ack", {}), ("dead", "fail", {}), ("skipped", "fail", {}),
                              ("waiting", "nack", {"delay_ms": HOUR_MS}), ("in_flight", "extend", {})):
        add(state, key=state)
        topic.settle(verb, topic.take(), **body)
    expect(ada.delete(f"{topic.group}/dead-letters/{ids['skipped']}"), 204)
    add("parked", key="in_flight")
    assert topic.receive() == []
    add("ready", delay_ms=1000)  # it gets another number than its id
    add("delayed", delay_ms=HOUR_MS)
    advance(node, seconds=2)
    settle(node)
    for state, job in ids.items():
        assert found(topic, state, tenant="acme") == [job] and topic.state({"id": job})["state"] == state
    assert len(ids) == 9


def test_an_empty_result_says_what_may_be_missing(ada):
    topic = Topic(ada, partitions=16)
    acme, other = (publish(topic, "x", unique_id="invoice-1", tenant=tenant) for tenant in ("acme", "other"))
    keyed = publish(topic, "x", unique_id="invoice-1", key="k")
    assert [found(topic, "invoice-1", **scope) for scope in ({"tenant": "acme"}, {"tenant": "other"}, {"key": "k"})] \
        == [[acme], [other], [keyed]]
    page = find(topic, "invoice-1")
    assert page["items"] == [] and "give that tenant" in page["hint"] and "give that key" in page["hint"]
    assert "give that" not in find(topic, "invoice-2", tenant="acme")["hint"]
    assert found(topic, "invoice-1", tenant="acme", key="k") == []
    for query in "tenant=acme", "key=k", "unique_id=", f"unique_id=invoice-1&from={acme}":
        expect(ada.get(f"{topic.path}/messages?{query}"), 422)


def test_a_name_outlasts_a_change_of_its_scope(ada):
    for before in True, False:
        topic = Topic(ada, scope_by_tenant=before)
        job = publish(topic, "x", unique_id="n", tenant="acme")
        expect(ada.put(topic.path, {"scope_by_tenant": not before}), 200)
        assert found(topic, "n", tenant="acme") == [job] and found(topic, "n", tenant="other") == []


def test_a_name_leads_to_its_newest_message_and_a_dedup_id_is_none(ada):
    topic = Topic(ada)
    running = publish(topic, "old", unique_id="n", unique_mode="latest")
    topic.take()
    successor = publish(topic, "new", unique_id="n", unique_mode="latest")
    publish(topic, "x", dedup_id="d")
    assert found(topic, "n") == [successor] != [running] and found(topic, "d") == []


def test_it_needs_the_permission_to_browse(node, ada):
    topic, producer = Topic(ada), node.signup("producer")
    publish(topic, "secret", unique_id="n")
    expect(producer.get(topic.path + "/messages?unique_id=n"), 404)
    expect(ada.put(topic.path, {"publish": ["producer"]}), 200)
    expect(producer.get(topic.path + "/messages?unique_id=n"), 403)


def test_the_commands_take_a_name_and_never_cancel_one_that_is_not_there(node, ada):
    topic, holder = ForkTopic(ada, partitions=16), node.holder
    done = publish(topic, "x", unique_id="done", key="k")
    topic.settle("ack", topic.take())
    job = publish(topic, "reminder", unique_id=ODD, tenant="acme", delay_ms=HOUR_MS)
    name = "--unique-id", ODD, "--tenant", "acme"

    def refused(command, *words, status=1):
        result = belfry("topics", command, topic.name, *words, "--data", holder.data, status=status)
        assert result.stdout == ""
        return result.stderr
    assert "reminder" in operate(holder, "topics", "peek", topic.name, *name)
    assert json.loads(operate(holder, "topics", "peek", topic.name, *name, "-o", "json"))["items"][0]["id"] == job
    assert "delayed" in operate(holder, "topics", "job", topic.name, "g", *name)
    for command in "cancel", "cancel-job":
        assert "give that tenant" in refused(command, "--unique-id", ODD)
        for words in (), (job, *name), ("--tenant", "acme"), ("--unique-id", ""):
            assert "--unique-id" in refused(command, *words, status=2)
    assert f"too late: job {done} is done" in refused("cancel", "--unique-id", "done", "--key", "k")
    assert topic.state({"id": job})["state"] == "delayed"
    assert operate(holder, "topics", "cancel", topic.name, *name).strip() == f"{topic.name}: job {job} is cancelled"
    assert "has lost its name" in refused("cancel", *name)
    assert "is cancelled" in operate(holder, "topics", "cancel", topic.name, job)
