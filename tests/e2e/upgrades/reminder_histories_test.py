"""A random history of reminders gives the same lists, feeds and firings as on 0.4.0, whose indexes have all rows,
and as on 0.5.0, whose index rows have no hints.

One node stays on that release. The other is upgraded, killed and restored meanwhile. Reminders are due at whole hours,
and both clocks are set to ten past, so the machine's speed changes nothing.
"""
import contextlib
import datetime
import json
import os
import random
import re
import shutil
import time

import pytest

from events import Stream
from harness import Node, wait
from harness.cli import operate, succeeds
from harness.client import ok
from releases import release_binary
from wall_clock import HOUR, can_lie

# 0.4.0 cannot load a clock shim built with ASan
pytestmark = [pytest.mark.old_releases, pytest.mark.release,
              pytest.mark.real_time("it preloads a library that sets the clock")]
SEED = int(os.environ.get("SEED", "1"))
START = datetime.datetime(2080, 1, 1, tzinfo=datetime.UTC)
RELEASES = ["0.4.0", "0.5.0"]
USERS = ["ada", "bob"]
COMPARED = ["title", "status", "due_at", "snoozed_until", "assignee", "public"]


def at(hour, minute=0):
    return (START + datetime.timedelta(hours=hour, minutes=minute)).strftime("%Y-%m-%dT%H:%M:%S.000Z")


def view(reminder):
    return [reminder.get(name) for name in COMPARED] + [reminder.get("fired_at", "")[:len("2080-01-01T00")]]


class Site:
    """A node. Its methods return what must be the same on both releases."""

    def __init__(self, stack, release):
        node = Node("--partitions", "1", "--limits", "off", binary=release_binary(release))
        self.node = stack.enter_context(contextlib.closing(can_lie(node))).start()
        self.users = {name: node.client(ok(node.signup(name).post("/v1/api-keys", {"name": "tests"}))["key"])
                      for name in [*USERS, "timer"]}
        self.feeds = {name: ok(self.users[name].post("/v1/reminders/feed"))["url"] for name in USERS}
        self.paths, self.cursor, self.positions = {}, None, {}
        self.set_clock(0)
        for name in USERS:
            self.create(name, {"title": name})
        self.create("timer", {"title": "timer", "due_at": at(1, 5), "recurrence": "FREQ=HOURLY"})

    def create(self, user, body):
        reminder = ok(self.users[user].post("/v1/reminders", body))
        self.paths[body["title"]] = "/v1/reminders/" + reminder["id"]
        return view(reminder)

    def change(self, user, title, method, suffix, body):
        client, path = self.users[user], self.paths[title]
        # Without If-Match, a series ignores a second completion for two minutes.
        headers = {"If-Match": client.get(path).headers["ETag"]} if body == {"status": "done"} else {}
        response = client.request(method, path + suffix, body, headers=headers)
        assert response.status in (200, 204, 409, 422), response.text
        return view(response.json) if response.status == 200 else response.status

    def page(self, user, query):
        page = ok(self.users[user].get(f"/v1/reminders?{query}" + (f"&cursor={self.cursor}" if self.cursor else "")))
        self.cursor = page["next_cursor"]
        return [view(item) for item in page["items"]], self.cursor is not None

    def feed(self, user):
        return re.findall(r"^SUMMARY:.*", self.users[user].get(self.feeds[user]).text, re.M)

    def set_clock(self, hour):
        def skew_ms():
            return abs(json.loads(operate(self.node, "clock", "-o", "json"))["nodes"][0]["ahead_ms"])

        self.positions = {name: self.position(name) for name in USERS}
        self.node.jump((START.timestamp() - time.time()) * 1000 + hour * HOUR + HOUR / 6)
        wait("the node notices", lambda: skew_ms() > HOUR, interval=0.2)
        due = json.loads(operate(self.node, "clock", "set", "-o", "json"))["reminders_due"]
        wait("the date is set", lambda: skew_ms() < HOUR, interval=0.1)
        return due

    def position(self, user):
        with contextlib.closing(Stream(self.node.port, self.users[user].token)) as stream:
            while (position := stream.block().id) is None:
                pass
        return position

    def firings(self, user, hour):
        """Each reminder's firings since set_clock, in the order of the first ones.

        A batch fires a reminder once, so the hourly timer catches up last. Where a second firing falls among the others
        depends on the size of the batches, which 0.4.0 ends after a few series or all-day reminders.
        """
        wait("all have fired", lambda: ok(self.users["timer"].get(self.paths["timer"]))["due_at"] == at(hour, 5),
             interval=0.1)
        ok(self.users[user].patch(self.paths[user], {"content": at(hour)}))
        fired = {}
        with contextlib.closing(Stream(self.node.port, self.users[user].token, last_id=self.positions[user])) as stream:
            while (event := stream.next()).data.get("title") != user:
                if event.name == "reminder.fired" and event.data["created_by"] == user:
                    fired.setdefault(event.data["title"], []).append(view(event.data))
        return list(fired.values())

    # ---- interruptions ----

    def start(self):
        self.node.start()
        for name, client in self.users.items():
            client.close()
            self.users[name] = self.node.client(client.token)

    def upgrade(self):
        self.node.stop()
        self.node.binary = None
        operate(self.node, "verify")
        self.start()
        wait("the upgrade is finished", lambda: self.node.metric("belfry_upgrade_pending") == 0)

    def kill(self):
        self.node.kill()
        self.start()

    def crash(self):
        self.node.crash()
        self.start()

    def restore(self):
        file, key = self.node.dir + "/backup", self.node.dir + "/key"
        succeeds("secret", key)
        operate(self.node, "backup", file, "--key-file", key, prefix=self.node.prefix)
        self.node.stop()
        shutil.rmtree(self.node.data)
        operate(self.node, "restore", file, "--key-file", key, prefix=self.node.prefix)
        os.remove(file)
        os.remove(key)
        self.start()


class History:
    def __init__(self, stack, release, seed):
        self.random, self.old, self.new = random.Random(seed), Site(stack, release), Site(stack, release)
        self.hour, self.reminders, self.fired, self.listing = 0, [], 0, None

    def both(self, action, *args):
        wanted = action(self.old, *args)
        assert action(self.new, *args) == wanted, (action.__name__, args)
        return wanted

    def some_time(self):
        return at(self.hour + self.random.randint(-1, 30))

    def write(self):
        choice, due = self.random.choice, self.some_time()
        if not self.reminders or self.random.random() < 0.5:
            user, other = USERS if self.random.random() < 0.8 else reversed(USERS)
            self.reminders.append((user, f"r{len(self.old.paths)}"))
            extra = choice([{}] * 9 + [{"due_at": None}, {"due_at": None}, {"due_at": due[:10]}, {"status": "doing"},
                                       {"recurrence": "FREQ=DAILY;COUNT=3"}, {"public": True}, {"assignee": other}])
            self.both(Site.create, user, {"title": self.reminders[-1][1], "due_at": due, **extra})
            return
        reminder = choice(self.reminders[-25:])
        patches = [{"due_at": due}, {"due_at": due}, {"due_at": None}, {"status": "done"}, {"status": "doing"},
                   {"status": "todo"}, {"public": True}]
        request = choice([("PATCH", "", body) for body in patches]
                         + 2 * [("POST", "/snooze", {"until": due}), ("DELETE", "", None)])
        self.both(Site.change, *reminder, *request)
        if request[0] == "DELETE":
            self.reminders.remove(reminder)

    def read(self):
        """Reads one page, so that cursors outlast writes and interruptions."""
        if not self.old.cursor:
            options = [["limit=5", "limit=15", "limit=200"], ["", "", "sort=due"], ["", "", "scope=all"],
                       ["completed=false", "status=todo", "status=todo", "status=doing", ""],
                       ["", "", "", "q=r1", "due_before=" + self.some_time(), "due_after=" + self.some_time()]]
            self.listing = self.random.choice(USERS), "&".join(filter(None, map(self.random.choice, options)))
        self.both(Site.page, *self.listing)

    def run(self, interruption, steps):
        """A kill or a crash may also come while reminders fire."""
        is_late = interruption in (Site.kill, Site.crash) and self.random.random() < 0.5
        interrupted_step = None if is_late else self.random.randrange(steps)
        for step in range(steps):
            if step == interrupted_step:
                interruption(self.new)
            self.write()
            self.read()
        self.hour += self.random.randint(5, 10)
        self.both(Site.set_clock, self.hour)
        if is_late:
            interruption(self.new)
        for user in USERS:
            self.fired += len(self.both(Site.firings, user, self.hour))
            self.both(Site.feed, user)


def compare(release, seed, interruptions, steps):
    print("seed", seed)
    with contextlib.ExitStack() as stack:
        history = History(stack, release, seed)
        for interruption in interruptions:
            history.run(interruption, steps)
        history.new.node.stop()
        operate(history.new.node, "verify", "--invariants")
        print(history.fired, "reminders fired")
        assert history.fired > 0


@pytest.mark.parametrize("release", RELEASES)
def test_a_history_is_the_same_as_on(release):
    compare(release, SEED, [Site.upgrade, Site.crash, Site.restore], 30)


@pytest.mark.parametrize("number", range(int(os.environ.get("HISTORIES", "3"))))
@pytest.mark.parametrize("release", RELEASES)
def test_long_histories_are_the_same_as_on(release, number):
    seed = 1000 * SEED + number
    later = random.Random(seed).sample(2 * [Site.kill, Site.crash, Site.restore], 5)
    compare(release, seed, [Site.upgrade, *later], 50)
