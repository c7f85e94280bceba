"""What becomes of a routing slip in a dead-letter topic, and of a job that arrives nowhere."""
import pytest

from harness import wait
from harness.cli import operate
from harness.client import ok
from harness.hooks import settle
from shared_fixtures import node_fixture
from topics import Topic

SMALL = ("--partitions", "2", "--workers", "1")
node = node_fixture(*SMALL)


@pytest.fixture(scope="module")
def ada(node):
    return node.signup("ada")


class Pipeline:
    def __init__(self, node, owner, **settings):
        self.node, self.owner = node, owner
        self.first, self.second, self.third, self.dead = (Topic(owner, **own) for own in (settings, {}, {}, {}))
        ok(owner.put(self.first.path + "/groups/g", {"dead_letter_topic": self.dead.name}))

    def publish(self, **options):
        self.first.publish("job", destinations=[self.second.name, self.third.name], **options)

    def end(self, topic, verb="ack", group="g"):
        assert topic.settle(verb, topic.take(group=group), group) == "ok"
        settle(self.node)

    def move(self, status="completed", source=None, **body):
        source = source or self.dead
        ok(self.owner.post(source.path + "/moves", {"group": "g", **body}))
        wait(f"the move is {status}", lambda: source.get("/moves")["moves"][0]["status"] == status)
        settle(self.node)

    def kill_twice(self):
        """Returns the topic that then has the job."""
        last = Topic(self.owner)
        ok(self.owner.put(self.dead.path + "/groups/g", {"dead_letter_topic": last.name}))
        self.publish()
        self.end(self.first, "fail")
        self.end(self.dead, "fail")
        return last

    def export_and_import(self, topic):
        holder = getattr(self.node, "holder", self.node)
        path = f"{holder.dir}/{topic.name}.topic"
        operate(holder, "topics", "export", topic.name, path)
        ok(self.owner.delete(topic.path))
        operate(holder, "topics", "import", path, topic.name)


@pytest.mark.parametrize("partitions", [1, 2])
def test_a_dead_letter_that_returns_continues_its_slip(node, ada, partitions):
    line = Pipeline(node, ada, partitions=partitions)
    line.publish(key="k")
    for body in {}, {"to": line.first.name}:
        line.end(line.first, "fail")
        line.end(line.dead, group="audit")
        line.move(**body)
    assert line.second.receive() == []
    line.end(line.first)
    assert len(line.second.receive("another")) == 1
    line.end(line.second)
    assert [job["body"] for job in line.third.receive(max=9)] == ["job"]


def test_a_refused_move_keeps_the_slip(node, ada):
    line, full = Pipeline(node, ada), Topic(ada, max_messages=1)
    full.publish("fills it")
    line.publish()
    line.end(line.first, "fail")
    line.move("failed", to=full.name)
    line.move()
    line.end(line.first)
    assert len(line.second.receive()) == 1


def test_the_slip_has_its_publishers_permissions(node, ada):
    bob = node.signup("bob")
    line = Pipeline(node, ada, publish=["bob"])
    line.publish(by=bob)
    line.end(line.first, "fail")
    line.move()
    line.end(line.first)
    letter, = wait("it comes back", lambda: line.first.get("/groups/g/dead-letters")["items"])
    assert "may not publish" in letter["last_error"] and line.second.receive() == []


@pytest.mark.parametrize("is_exported", [False, True])
@pytest.mark.parametrize("returns_first", [False, True])
def test_a_second_death_keeps_the_slip(node, ada, is_exported, returns_first):
    line, full = Pipeline(node, ada), Topic(ada, max_messages=1)
    full.publish("fills it")
    source = line.kill_twice()
    if is_exported:
        line.export_and_import(source)
    if returns_first:
        line.move(source=source)
        source = line.dead
        line.move("failed", to=full.name)
        ok(ada.put(source.path + "/groups/audit", {}))
        for job in source.receive("audit", max=9):
            source.settle("ack", job, "audit")
        settle(node)
    assert line.second.receive() == []
    line.move(source=source, to=line.first.name)
    line.end(line.first)
    line.end(line.second)
    assert [job["body"] for job in line.third.receive(max=9)] == ["job"]


@pytest.mark.parametrize("may_publish", [True, False])
def test_an_export_keeps_a_dead_letters_slip_and_its_publisher(node, ada, may_publish):
    name = f"publisher{may_publish:d}"
    publisher, line = node.signup(name), Pipeline(node, ada, publish=["*"])
    ok(ada.patch(line.second.path, {"publish": [name] if may_publish else []}))
    line.publish(by=publisher)
    line.end(line.first, "fail")
    line.export_and_import(line.dead)
    line.end(line.dead, group="audit")
    assert line.second.receive() == []
    ok(ada.put(line.dead.path + "/groups/g", {}))
    line.move()
    line.end(line.first)
    assert len(line.second.receive()) == may_publish


def publish_for_a_move(line, has_died):
    """Leaves a message with a slip in the topic that `move` empties."""
    if has_died:
        line.publish()
        line.end(line.first, "fail")
    else:
        line.dead.publish("job", destinations=[line.second.name, line.third.name])


@pytest.mark.parametrize("has_died", [True, False])
@pytest.mark.parametrize("partitions", [1, 2])
def test_a_move_to_another_topic_keeps_the_slip(node, ada, has_died, partitions):
    line, other = Pipeline(node, ada), Topic(ada, partitions=partitions)
    publish_for_a_move(line, has_died)
    line.move(to=other.name)
    assert line.second.receive() == []
    line.end(other)
    line.end(line.second)
    assert [job["body"] for job in line.third.receive(max=9)] == ["job"]


@pytest.mark.parametrize("has_died", [True, False])
@pytest.mark.parametrize("stage, published", [("second", [1, 1]), ("third", [0, 1])])
def test_a_move_to_a_later_stage_continues_from_there(node, ada, has_died, stage, published):
    line = Pipeline(node, ada)
    publish_for_a_move(line, has_died)
    line.move(to=getattr(line, stage).name)
    line.end(getattr(line, stage))
    assert [topic.get("")["published"] for topic in (line.second, line.third)] == published


@pytest.mark.parametrize("has_died", [True, False])
def test_a_refused_move_leaves_the_slip_as_it_was(node, ada, has_died):
    line, full = Pipeline(node, ada), Topic(ada, max_messages=1)
    full.publish("fills it")
    publish_for_a_move(line, has_died)
    line.move("failed", to=full.name)
    line.end(line.dead)
    assert len(line.second.receive()) == (0 if has_died else 1)


@pytest.mark.parametrize("settings", [{}, {"retain_acked": False, "result_retention_ms": 3_600_000}],
                         ids=["note", "record"])
@pytest.mark.parametrize("verb", ["fail", "ack"])
@pytest.mark.parametrize("deletes_all", [False, True])
def test_a_deleted_undeliverable_job_is_skipped(node, ada, settings, verb, deletes_all):
    line = Pipeline(node, ada, **settings)
    ok(ada.delete(line.dead.path))
    job, = line.first.publish("job", destinations=["missing"], delay_ms=int(deletes_all))
    line.end(line.first, verb)
    assert line.first.get(f"/groups/g/jobs/{job}")["state"] == "dead"
    ok(ada.delete(line.first.path + "/groups/g/dead-letters" + ("" if deletes_all else f"/{job}")))
    assert line.first.get(f"/groups/g/jobs/{job}")["state"] == "skipped"
