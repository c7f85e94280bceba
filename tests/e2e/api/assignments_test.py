"""Nobody can impose a reminder on a user: blocks, the privacy setting, declining, and creators who are locked out."""
import contextlib
from datetime import datetime, timedelta, timezone

import pytest
from chat_users import PASSWORD, Community, User
from events import Stream
from facade import Product
from harness import Node, wait
from harness.hooks import advance, now_ms, settle
from harness import free_ports
from harness.cli import succeeds
from push_service import PushService
from releases import release_binary


@pytest.fixture(scope="module", params=["1", "16"], ids=["one partition", "many partitions"])
def node(request):
    port, = free_ports(1)
    with contextlib.closing(Node("--partitions", request.param, "--limits", "off", "--webhook-allow", "127.0.0.1",
                                 "--listen", f"127.0.0.1:{port},facade=tasks")) as started:
        started.tasks_port = port
        yield started.start()


def admin(node):
    root = User(node)
    succeeds("admin", "--data", node.data, root.name)
    root.sign_in(node)
    return root


def assign(creator, assignee, title="chore", status=201, **more):
    return creator.call(status, "POST", "/reminders", {"title": title, "assignee": assignee.name, **more})


def hourly(node, in_s):
    due = datetime.fromtimestamp(now_ms(node) // 1000 + in_s, timezone.utc)
    return {"due_at": due.isoformat(), "recurrence": "FREQ=HOURLY"}


def titles(user, scope):
    return [one["title"] for one in user.items("/reminders?scope=" + scope)]


def block(node, user, other):
    user.call(204, "PUT", f"/users/{other.name}/block")
    settle(node)


def events_of(node, user):
    """Type and title of the reminder events in the user's log."""
    settle(node)
    last = user.call(201, "POST", "/reminders", {"title": "last"})["id"]
    user.call(204, "DELETE", "/reminders/" + last)
    found = []
    with contextlib.closing(Stream(node.port, user.client.token, last_id="0")) as stream:
        while (event := stream.next()).data.get("id") != last:
            if event.name.startswith("reminder."):
                found.append((event.name.removeprefix("reminder."), event.data["title"]))
    return found


def test_a_blocked_user_gets_normal_responses_but_assigns_nothing(node):
    amy, bob = User(node), User(node)
    block(node, bob, amy)
    made = assign(amy, bob, **hourly(node, -1))
    assert not made.get("assignee")
    for method in ("PUT", "PATCH"):
        changed = amy.call(200, method, "/reminders/" + made["id"], {"title": "again", "assignee": bob.name.upper()})
        assert not changed.get("assignee")
    assert events_of(node, bob) == titles(bob, "assigned") == titles(bob, "ringing") == []
    bob.call(204, "DELETE", f"/users/{amy.name}/block")
    settle(node)
    assign(amy, bob, "welcome")
    assert titles(bob, "assigned") == ["welcome"]


def test_the_privacy_setting_refuses_new_assignments(node):
    bob, stranger, member, friend = (User(node) for _ in range(4))
    earlier = assign(stranger, bob)
    unassigned = stranger.call(201, "POST", "/reminders", {"title": "later"})
    Community(bob, member)
    friend.call(204, "PUT", "/friends/" + bob.name)
    bob.call(204, "PUT", "/friends/" + friend.name)
    settle(node)
    for setting, of_member in (("communities", 201), ("friends", 403)):
        bob.call(200, "PUT", "/users/me/privacy", {"direct_messages": setting})
        assert "does not accept reminders" in assign(stranger, bob, status=403)["detail"]
        assign(member, bob, status=of_member)
        assign(friend, bob)
        assign(bob, bob)
    for method in ("PUT", "PATCH"):
        body = {"title": "edited", "assignee": bob.name}
        stranger.call(403, method, "/reminders/" + unassigned["id"], body)
        assert stranger.call(200, method, "/reminders/" + earlier["id"], body)["assignee"] == bob.name
    block(node, bob, stranger)
    assign(stranger, bob, status=403)  # as before, so the block stays secret


def test_an_assignee_declines_a_ringing_series(node):
    amy, bob, eve = User(node), User(node), User(node)
    path = "/reminders/" + assign(amy, bob, **hourly(node, -1))["id"]
    settle(node)
    assert titles(bob, "ringing") == ["chore"]
    eve.call(404, "POST", path + "/decline")
    amy.call(403, "POST", path + "/decline")
    bob.call(204, "POST", path + "/decline")
    bob.call(404, "POST", path + "/decline")
    assert titles(bob, "ringing") == titles(bob, "assigned") == []
    assert [name for name, _ in events_of(node, bob)] == ["assigned", "fired", "unassigned"]
    assert [name for name, _ in events_of(node, amy)] == ["fired", "changed"]
    assert titles(amy, "ringing") == ["chore"] and not amy.get(path).get("assignee")
    assert amy.call(200, "PATCH", path, {"assignee": eve.name, "public": True})["assignee"] == eve.name
    bob.call(403, "POST", path + "/decline")


def test_an_assignee_declines_by_clearing_the_assignee(node):
    amy, bob, eve = User(node), User(node), User(node)
    path = "/reminders/" + assign(amy, bob, public=True, **hourly(node, -1))["id"]
    settle(node)
    for request in ("DELETE", path), ("PATCH", path, {"assignee": None, "title": "mine"}):
        assert "/decline" in bob.call(403, *request)["detail"]
    eve.call(403, "PATCH", path, {"assignee": None})
    assert not bob.call(200, "PATCH", path, {"assignee": None}).get("assignee")
    assert titles(bob, "ringing") == titles(bob, "assigned") == []
    assert titles(amy, "ringing") == ["chore"]


def test_a_block_ends_all_assignments_of_that_user_and_no_others(node):
    amy, bob, eve = User(node), User(node), User(node)
    assign(eve, bob, "from eve")
    for _ in range(40):
        assign(amy, bob)
    assign(amy, eve, "to eve")
    block(node, bob, amy)
    assert [one["title"] for one in amy.items("/reminders") if one.get("assignee")] == ["to eve"]
    assert titles(bob, "assigned") == ["from eve"]
    assert events_of(node, bob).count(("unassigned", "chore")) == 40


@pytest.mark.parametrize("end", ["block", "disable", "delete"])
def test_a_series_stops_ringing_and_pushing(node, end):
    amy, bob, root = User(node), User(node), admin(node)
    assign(amy, bob, "rings", **hourly(node, -1))
    assign(amy, bob, "will ring", **hourly(node, 120))
    assign(root, bob, "wanted", **hourly(node, 130))
    settle(node)
    with contextlib.closing(PushService(bob.get("/push/key")["public_key"], lambda: now_ms(node) / 1000)) as device:
        bob.call(201, "POST", "/push/subscriptions", device.subscription())
        if end == "block":
            block(node, bob, amy)
        elif end == "disable":
            root.call(200, "PATCH", "/users/" + amy.name, {"disabled": True})
        else:
            amy.delete_account()
            assert ("dismissed", "rings") in events_of(node, bob)
        advance(node, minutes=3)
        settle(node)
        assert wait("a push", device.titles) == titles(bob, "ringing") == ["wanted"]
    assert [title for name, title in events_of(node, bob) if name == "fired"] == ["rings", "wanted"]
    if end == "disable":
        root.call(200, "PATCH", "/users/" + amy.name, {"disabled": False})
        advance(node, hours=1)
        settle(node)
        bob.sign_in(node)
        assert titles(bob, "ringing") == ["wanted", "will ring", "rings"]


def test_the_tasks_facade_follows_the_same_rules(node):
    amy, bob, eve = users = [User(node) for _ in range(3)]
    for user in users:
        login = Product(node.tasks_port).post("/users/login", {"email": user.name, "password": PASSWORD}).json
        user.tasks, user.tasks_id = Product(node.tasks_port, login["token"]), login["user"]["_id"]
    to_bob = {"title": "task", "assignedTo": bob.tasks_id}
    block(node, bob, amy)
    made = amy.tasks.post("/tasks", to_bob).json
    assert "assignedTo" not in made
    for editor in (amy, eve):
        edited = editor.tasks.put("/tasks/" + made["_id"], to_bob)
        assert edited.status == 200 and "assignedTo" not in edited.json
    for creator in (eve, bob):
        path = "/tasks/" + creator.tasks.post("/tasks", to_bob).json["_id"]
        assert amy.tasks.put(path, {"title": "from amy"}).status == 403
    bob.call(200, "PUT", "/users/me/privacy", {"direct_messages": "friends"})
    assert eve.tasks.post("/tasks", to_bob).status == 403
    assert titles(bob, "assigned") == ["task", "task"]


def test_an_import_leaves_out_an_assignee_who_refuses(node):
    root = admin(node)

    def bring(*records):
        return root.call(200, "POST", "/cluster/products/minitwit/records", {"records": records})["results"]

    bring(*({"type": "account", "id": name, "username": name} for name in ("boss", "blocker", "private")))
    for name, path, body in (("blocker", "/users/boss/block", None),
                             ("private", "/users/me/privacy", {"direct_messages": "friends"})):
        link = root.call(201, "POST", f"/users/{name}/password-link")["token"]
        assert node.client().post("/v1/auth/password", {"token": link, "new": PASSWORD}).status < 300
        user = node.login(name, PASSWORD)
        assert user.request("PUT", "/v1" + path, body).status < 300
        settle(node)
        result, = bring({"type": "reminder", "id": name, "owner": "boss", "other": name, "title": "imported"})
        assert result["outcome"] == "new" and "without its assignee" in result["note"]
        assert user.get("/v1/reminders?scope=assigned").json["items"] == []


def test_an_import_does_not_guess_who_completed_a_reminder_or_when(node):
    root = admin(node)
    for record in ({"type": "account", "id": "finisher", "username": "finisher"},
                   {"type": "reminder", "id": "done", "owner": "finisher", "title": "imported as done",
                    "status": "done", "public": True, "created_at": "2022-02-02T00:00:00Z"}):
        root.call(200, "POST", "/cluster/products/minitwit/records", {"records": [record]})
    imported, = root.items("/reminders?scope=public&q=imported+as+done")
    assert imported["completed"] and not imported.keys() & {"completed_at", "completed_by"}


@pytest.mark.old_releases
def test_a_block_of_an_earlier_release_ends_a_series():
    with contextlib.closing(Node("--partitions", "2", binary=release_binary("0.2.0"))) as node:
        amy, bob = User(node.start()), User(node)
        bob.call(204, "PUT", f"/users/{amy.name}/block")
        wait("the block arrives", lambda: bob.items("/friends?state=blocked"))
        due = datetime.now(timezone.utc) + timedelta(minutes=5)
        path = "/reminders/" + assign(amy, bob, due_at=due.isoformat(), recurrence="FREQ=HOURLY")["id"]
        node.stop()
        node.binary = None
        amy.sign_in(node.start())
        bob.sign_in(node)
        assert titles(bob, "assigned") == []
        wait("the upgrade is complete", lambda: amy.client.post(f"/v1{path}/decline").status == 403)
        advance(node, minutes=6)
        assert [name for name, _ in events_of(node, bob)] == ["assigned", "unassigned"]
        assert not amy.get(path).get("assignee")
