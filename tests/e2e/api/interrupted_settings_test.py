"""An administrator's change whose node dies after the first command reaches every partition, and the audit log."""
import contextlib

import pytest

from chat_users import User
from harness import Node
from harness.cli import operate
from harness.cuts import Cutter
from harness.hooks import advance, settle

pytestmark = pytest.mark.real_time("it preloads a library that interrupts requests")
ROUTE, PIPELINE = "/cluster/event-route", "/cluster/chat-pipeline"


class Site:
    def __init__(self, node):
        self.node, self.cutter = node, Cutter(node)
        self.root = User(node.start())
        operate(node, "admin", self.root.name)
        self.root.sign_in(node)

    def kill_during(self, method, path, body, action):
        settle(self.node)
        line = f'"action":"{action}"'
        before = self.node.log_text().count(line)
        assert self.cutter.cut(self.root.client, method, "/v1" + path, body, after=1, by="kill")
        settle(self.node)
        advance(self.node, seconds=7)
        settle(self.node)
        assert self.node.log_text().count(line) > before


@pytest.fixture(scope="module")
def site():
    with contextlib.closing(Node("--partitions", "3", "--workers", "1", "--limits", "off")) as node:
        yield Site(node)


def test_the_event_route_is_set_and_deleted_everywhere(site):
    site.root.call(201, "PUT", "/topics/events", {})
    site.kill_during("PUT", ROUTE, {"topic": "events"}, "event_route_set")
    assert site.root.get(ROUTE)["status"] == "ok"
    site.kill_during("DELETE", ROUTE, None, "event_route_deleted")
    site.root.call(404, "GET", ROUTE)


def test_the_chat_pipeline_is_changed_everywhere_and_stays_strict(site):
    site.root.call(200, "PUT", PIPELINE, {"topics": ["first", "second"], "strict": True})
    site.kill_during("PUT", PIPELINE, {"topics": ["second"]}, "chat_pipeline_set")
    pipeline = site.root.get(PIPELINE)
    assert [stage["topic"] for stage in pipeline["stages"]] == ["second"]
    assert (pipeline["incomplete"], pipeline["strict"]) == (False, True)


def test_a_deleted_community_has_its_audit_line(site):
    space = site.root.call(201, "POST", "/spaces", {"name": "tower"})["id"]
    site.kill_during("DELETE", f"/cluster/spaces/{space}", None, "space_deleted")
    site.root.call(404, "GET", f"/spaces/{space}")


def test_a_partial_import_has_an_audit_line(site):
    path = "/cluster/products/remindme/records"
    site.root.call(200, "POST", path, {"records": [{"type": "account", "id": "1", "username": "newcomer"}]})
    reminder = {"type": "reminder", "id": "1", "owner": "1", "title": "ring"}
    site.kill_during("POST", path, {"records": [reminder]}, "import_started")
