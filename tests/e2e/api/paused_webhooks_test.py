"""A paused incoming webhook says why, is listed for the operator, and resumes when a manager takes it over."""
import pytest

from accounts import administrator
from chat_users import MANAGE_WEBHOOKS, VIEW, Community, User
from harness.cli import operate
from harness.client import expect
from shared_fixtures import node_fixture

SEND = 0x80
PAUSED = "/v1/cluster/paused-webhooks"

node = node_fixture("--partitions", "2")


@pytest.fixture(scope="module")
def root(node):
    return administrator(node)


class Scene:
    def __init__(self, node):
        self.tool, self.owner, self.creator = node.client(), User(node), User(node)
        self.garden = Community(self.owner, self.creator)
        self.garden.role(self.creator, permissions=MANAGE_WEBHOOKS)
        self.channel = "/channels/" + self.garden.general
        self.webhook = self.creator.call(201, "POST", self.channel + "/webhooks", {"name": "ci"})
        self.path = f"{self.channel}/webhooks/{self.webhook['id']}"

    def state(self):
        listed, = self.owner.items(self.channel + "/webhooks")
        assert listed["address"] == self.webhook["address"]
        return listed["paused"], listed.get("paused_reason"), self.tool.post(listed["address"], {"text": "a"}).status

    def leave(self):
        self.creator.call(204, "DELETE", f"{self.garden.path}/members/{self.creator.id}")

    def deny(self, user, permissions):
        self.owner.call(200, "PUT", f"{self.channel}/overrides/{user.id}", {"deny": permissions})


@pytest.mark.parametrize("reason, pause", [
    ("creator_left", lambda scene, root: scene.leave()),
    ("creator_deleted", lambda scene, root: scene.creator.delete_account()),
    ("creator_disabled", lambda scene, root: root.patch("/v1/users/" + scene.creator.name, {"disabled": True})),
    ("creator_lacks_permission", lambda scene, root: scene.deny(scene.creator, MANAGE_WEBHOOKS)),
    ("creator_lacks_permission", lambda scene, root: scene.deny(scene.creator, VIEW))])
def test_a_take_over_resumes_the_address(node, root, reason, pause):
    scene = Scene(node)

    def reasons():
        return [item["paused_reason"] for item in root.items(PAUSED) if item["path"] == "/v1" + scene.path]

    assert (scene.state(), reasons()) == ((False, None, 201), [])
    pause(scene, root)
    scene.owner.call(200, "PATCH", scene.path, {"name": "builds", "take_over": False})
    assert (scene.state(), reasons()) == ((True, reason, 403), [reason])
    assert scene.owner.call(200, "PATCH", scene.path, {"take_over": True})["creator_id"] == scene.owner.id
    assert (scene.state(), reasons()) == ((False, None, 201), [])


def test_only_a_manager_who_may_post_takes_over(node):
    scene, heir = Scene(node), User(node)
    scene.leave()
    heir.call(200, "POST", scene.garden.path + "/join")
    heir.call(403, "PATCH", scene.path, {"take_over": True})
    scene.garden.role(heir, permissions=MANAGE_WEBHOOKS)
    scene.deny(heir, SEND)
    assert "send messages" in heir.call(403, "PATCH", scene.path, {"take_over": True})["detail"]
    assert scene.state() == (True, "creator_left", 403)
    scene.owner.call(204, "DELETE", f"{scene.channel}/overrides/{heir.id}")
    heir.call(200, "PATCH", scene.path, {"take_over": True})
    scene.garden.ban(scene.creator)
    assert scene.state() == (False, None, 201)


def test_the_operator_lists_all(node, root):
    gone, *scenes = (Scene(node) for _ in range(5))
    for scene in gone, *scenes:
        scene.leave()
    gone.owner.call(204, "DELETE", gone.garden.path)
    assert root.items(PAUSED + "?limit=1") == root.items(PAUSED)
    shown = operate(node, "spaces", "paused-webhooks")
    rows = [line.split() for line in shown.splitlines()]
    assert all(["Garden", "general", "ci", "creator_left", "/v1" + scene.path] in rows for scene in scenes)
    assert gone.path not in shown
    expect(gone.owner.client.get(PAUSED), 403)
    for cursor in "junk", "ffffffff-ffff-8fff-8fff-ffffffffffff":
        expect(root.get(f"{PAUSED}?cursor={cursor}"), 400)
