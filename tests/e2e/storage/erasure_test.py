"""After the steps of "Removing deleted data from the disks", the data directory has only what that page names.

Each text has a mark that says where it was written. Nothing is written after the deletions.
"""
import contextlib
import os
import re
from pathlib import Path

from chat_users import PASSWORD, Community, User, path_of
from harness import Node, wait
from harness.cli import operate
from harness.client import ok
from harness.hooks import advance, settle
from webhook_receiver import LOOPBACK, Receiver

FAR = "2199-01-01T00:00:00Z"
PUSH_KEYS = {"p256dh": "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4",
             "auth": "BTBZMqHH6r4Tts7J_aSIgg"}  # RFC 8291's example

# The rows of the page's table.
FOR_A_DAY = {"idempotent"}
FOR_A_WEEK = {"reminder", "username", "in_ownerless_topic"}  # events, and the default retention
IN_THE_AUDIT_LOG = {"ban", "channel", "channel_webhook", "role"}
WITH_THE_ACCOUNT = {"former_name", "script_log", "script_store"}

written = set()


def mark(name):
    written.add(name)
    return f"zqx{name}xqz"


def marks_in(node, folder=""):
    found = set()
    for path in Path(node.data, folder).rglob("*"):
        if path.is_file() and path.parent.name != "history":
            with contextlib.suppress(FileNotFoundError):
                found |= {name.decode() for name in re.findall(rb"zqx([a-z_]+?)xqz", path.read_bytes())}
    return found


def erase(node, **time):
    settle(node)
    advance(node, **time)
    settle(node)
    offset = os.path.getsize(node.log_path)
    operate(node, "compact")
    node.wait_until_ready(offset, 30)
    wait("the old log is deleted", lambda: not marks_in(node, "log"), 30, 0.5)
    return marks_in(node)


def call(user, method, path, body=None, **options):
    return ok(user.client.request(method, "/v1" + path, body, **options))


def create(user, path, body, **options):
    return f"{path}/{call(user, 'POST', path, body, **options)['id']}"


def create_and_delete(user, path, body, **options):
    call(user, "DELETE", create(user, path, body, **options))


def put_and_delete(user, path, body):
    call(user, "PUT", path, body)
    call(user, "DELETE", path)


def use_accounts(node, root, ada, url):
    call(ada, "PATCH", "/users/me", {"first_name": mark("profile")})
    call(ada, "PATCH", "/users/me", {"first_name": "Ada"})
    for name in (mark("email"), "ada"):
        call(ada, "PUT", "/users/me/email", {"email": name + "@example.net", "password": PASSWORD})
    for name in (mark("former_name"), ada.name):
        call(root, "PUT", f"/users/{ada.get('/users/me')['username']}/username", {"new": name})
    create_and_delete(root, "/auth/invitations", {"note": mark("signup_invitation")})
    create_and_delete(ada, "/api-keys", {"name": mark("api_key")})
    create_and_delete(ada, "/users/me/app-passwords", {"name": mark("app_password"), "password": PASSWORD})
    ada.get("/push/key")
    create_and_delete(ada, "/push/subscriptions", {"endpoint": url + mark("push"), "keys": PUSH_KEYS})
    put_and_delete(ada, "/users/me/webhook", {"url": url + mark("event_webhook")})
    session = ok(node.client().post("/v1/auth/login", {"login": ada.name, "password": PASSWORD},
                                    headers={"User-Agent": mark("session")}))
    ok(node.client(session["access_token"]).post("/v1/auth/logout"))


def use_reminders(ada, bob):
    create_and_delete(ada, "/lists", {"name": mark("list")})
    create_and_delete(ada, "/reminders", {"title": mark("reminder"), "due_at": FAR, "assignee": bob.name})
    call(ada, "PATCH", create(ada, "/reminders", {"title": mark("edited_reminder"), "public": True}), {"title": "new"})


def use_queue(ada, url):
    def publish(topic, **message):
        call(ada, "PUT", topic, {})
        return call(ada, "POST", topic + "/messages", {"messages": [message, {"body": "other"}]})["ids"][0]

    def receive(topic):
        return call(ada, "POST", topic + "/groups/g/receive", {"max": 1})["messages"][0]["receipt"]
    cancelled = publish("/topics/a", body=mark("cancelled"), delay_ms=3_600_000)
    call(ada, "DELETE", f"/topics/a/messages/{cancelled}")
    put_and_delete(ada, "/topics/a/schedules/s", {"message": {"body": mark("schedule")}, "every_ms": 3_600_000})
    put_and_delete(ada, "/topics/a/groups/w/webhook", {"url": url + mark("topic_webhook")})
    put_and_delete(ada, "/topics/a/groups/" + mark("group"), {})

    publish("/topics/b", body=mark("job"), key=mark("key"), headers={"h": mark("header")}, dedup_id=mark("dedup"))
    receipt = receive("/topics/b")
    call(ada, "POST", "/topics/b/groups/g/extend", {"receipts": [receipt], "progress": mark("progress")})
    call(ada, "POST", "/topics/b/groups/g/ack", {"acks": [{"receipt": receipt, "result": mark("result")}]})
    call(ada, "POST", "/topics/b/trim")

    publish("/topics/c", body=mark("dead_letter"), unique_id=mark("unique"))
    call(ada, "POST", "/topics/c/groups/g/fail", {"receipts": [receive("/topics/c")], "reason": mark("reason")})
    call(ada, "POST", "/topics/c/purge")

    topic = "/topics/" + mark("topic")
    publish(topic, body=mark("in_topic"))
    call(ada, "PUT", topic + "/schedules/s", {"message": {"body": mark("in_topic")}, "every_ms": 3_600_000})
    call(ada, "DELETE", topic)


def use_chat(ada, bob, garden):
    file = call(ada, "POST", f"/files?name={mark('file_name')}&channel={garden.general}", mark("file").encode(),
                raw=True)
    message = ada.say(garden.general, f"@{bob.name} {mark('message')}", files=[file["id"]], nonce=mark("nonce"))
    bob.say(garden.general, "a reply", reply_to=message["id"])
    bob.react(message, mark("emoji"))
    call(ada, "PUT", path_of(message) + "/pin")
    call(ada, "DELETE", path_of(message))
    call(ada, "DELETE", path_of(bob.say(garden.general, mark("moderated"))))
    call(ada, "PATCH", path_of(ada.say(garden.general, mark("edited_message"))), {"text": "new"})
    call(ada, "DELETE", path_of(ada.say(ada.talk(bob), mark("direct"))))
    call(ada, "DELETE", path_of(call(ada, "POST", "/users/me/posts", {"text": mark("post")})))


def use_communities(node, ada, bob, garden):
    channel = call(ada, "POST", garden.path + "/channels", {"name": mark("channel"), "topic": mark("idempotent")},
                   headers={"Idempotency-Key": "once"})["id"]
    ada.say(channel, mark("in_channel"))
    call(ada, "DELETE", "/channels/" + channel)
    create_and_delete(ada, garden.path + "/roles", {"name": mark("role")})
    create_and_delete(ada, f"/channels/{garden.general}/webhooks", {"name": mark("channel_webhook")})
    put_and_delete(ada, f"{garden.path}/bans/{User(node).id}", {"reason": mark("ban")})
    for nickname in (mark("nickname"), "Bob"):
        call(bob, "PATCH", f"{garden.path}/members/{bob.id}", {"nickname": nickname})
    space = create(ada, "/spaces", {"name": mark("community"), "description": mark("description"), "public": True})
    call(bob, "POST", space + "/join")
    bob.say(call(ada, "POST", space + "/channels", {"name": "c"})["id"], mark("in_community"))
    call(ada, "DELETE", space)


def use_scripts(node, ada, bob):
    put_and_delete(ada, "/users/me/auto-reply", {"text": mark("auto_reply")})
    source = f"store.kept = '{mark('script_store')}' log('{mark('script_log')}') -- {mark('script')}"
    call(ada, "PUT", "/users/me/scripts/incoming", {"source": source})
    message = bob.say(bob.talk(ada), mark("script_input"))
    wait("the script runs", lambda: ada.items("/users/me/script-runs"))
    call(bob, "DELETE", path_of(message))
    call(ada, "DELETE", "/users/me/scripts/incoming")


def use_and_delete_an_account(node, ada, garden):
    user = User(node, mark("username"))
    call(user, "POST", garden.path + "/join")
    call(user, "PUT", f"/users/{ada.name}/follow")
    call(user, "PUT", f"/friends/{ada.name}")
    call(ada, "PUT", f"/friends/{user.name}")
    call(user, "POST", "/reminders", {"title": mark("in_account")})
    call(user, "PUT", "/topics/owned", {})
    call(user, "POST", "/topics/owned/messages", {"messages": [{"body": mark("in_ownerless_topic")}]})
    for channel in (garden.general, user.talk(ada)):
        user.say(channel, mark("in_account"))
    user.delete_account()


def test_only_what_the_page_names_stays():
    flags = ("--partitions", "2", "--limits", "off", "--log-segment-mib", "4", "--checkpoint-interval-ms", "100")
    with contextlib.closing(Node(*flags, *LOOPBACK)) as node, contextlib.closing(Receiver()) as receiver:
        root, ada, bob = User(node.start()), User(node), User(node)
        operate(node, "admin", root.name)
        root.sign_in(node)
        use_accounts(node, root, ada, receiver.url)
        garden = Community(ada, bob)
        use_reminders(ada, bob)
        use_queue(ada, receiver.url)
        use_chat(ada, bob, garden)
        use_communities(node, ada, bob, garden)
        use_scripts(node, ada, bob)
        use_and_delete_an_account(node, ada, garden)
        assert written - marks_in(node) <= {"dedup", "unique", "file"}  # two digests; uploads are erased immediately

        lasting = IN_THE_AUDIT_LOG | WITH_THE_ACCOUNT
        assert erase(node, minutes=3, seconds=1) == lasting | FOR_A_WEEK | FOR_A_DAY
        assert erase(node, days=1) == lasting | FOR_A_WEEK
        assert erase(node, days=6) == lasting
        ada.sign_in(node)
        call(ada, "DELETE", garden.path)
        ada.delete_account()
        assert erase(node, minutes=3, seconds=1) == set()
