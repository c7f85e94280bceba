"""Reminders ring: once an occurrence, never early, also behind a restart and a change of leaders; series, snooze,
assignees, and what may not be."""
import datetime
import threading
import time
import unittest

import pytest

from belfry import NodeTest, SLOW
from cluster import Cluster
from events import Stream
from harness.hooks import advance, now_ms, settle

LEAD_MS = 20000  # all tests of a class together must advance by less than a token's 15 minutes


def iso(ms):
    when = datetime.datetime.fromtimestamp(ms // 1000, datetime.timezone.utc)
    return when.strftime("%Y-%m-%dT%H:%M:%S.") + "%03dZ" % (ms % 1000)


def millis(text):
    when = datetime.datetime.strptime(text, "%Y-%m-%dT%H:%M:%S.%fZ").replace(tzinfo=datetime.timezone.utc)
    return round(when.timestamp() * 1000)


def fired_events(port, token, count, ids=None):
    """The reminder.fired events of an account (of these reminders alone): so many, and what comes right behind them."""
    stream, fired = Stream(port, token, "?cursor=0"), []
    try:
        assert stream.status == 200, stream.head
        while True:
            event = stream.next(10 if len(fired) < count else 0.2)
            if event.name == "reminder.fired" and (ids is None or event.data["id"] in ids):
                fired.append(event.data)
    except TimeoutError:
        return fired
    finally:
        stream.close()


class Rings(NodeTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.amy = cls.node.signup("amy")
        cls.bob = cls.node.signup("bob")

    def make(self, **fields):
        return self.expect(self.amy.post("/v1/reminders", {"title": "ring", **fields}), 201)

    def get(self, reminder):
        return self.amy.get("/v1/reminders/" + reminder["id"]).json

    def expect(self, answer, status, code=None):
        super().expect(answer, status, code)
        return answer.json if answer.text else None

    def soon(self, ms=0):
        """A due time that does not come before the test advances to it."""
        return now_ms(self.node) + LEAD_MS + ms

    def advance_to(self, ms):
        advance(self.node, seconds=max(0, ms - now_ms(self.node)) / 1000)
        settle(self.node)

    def wait_fired(self, reminder, since=None):
        """The last moments pass in real time, so that a reminder that fires early shows it."""
        now = self.get(reminder)
        if now.get("fired_at") in (None, since):
            self.advance_to(millis(now.get("snoozed_until", now["due_at"])) - 100)
        until = time.time() + 10 * SLOW
        while time.time() < until:
            now = self.get(reminder)
            if now.get("fired_at") not in (None, since):
                return now
            time.sleep(0.02)
        self.fail("it does not ring: %s" % now)

    def finish(self, path):
        """Done, of the occurrence that is shown."""
        return self.expect(self.amy.patch(path, {"completed": True, "due_at": self.amy.get(path).json["due_at"]}), 200)

    def invalid(self, pointer, answer):
        self.expect(answer, 422)
        self.assertIn(pointer, [e["pointer"] for e in answer.json["errors"]])

    def test_once_and_not_early(self):
        due = self.soon()
        made = self.make(due_at=iso(due))
        self.assertNotIn("fired_at", made)
        self.assertNotIn("armed_at", made)
        rung = self.wait_fired(made)
        self.assertGreaterEqual(millis(rung["fired_at"]), due)
        self.assertEqual(rung["due_at"], iso(due))
        self.assertEqual(rung["updated_at"], made["updated_at"])  # nobody changed it
        settle(self.node)
        self.assertEqual(self.get(made), rung)
        mine = fired_events(self.node.port, self.amy.token, 1, [made["id"]])
        self.assertEqual([e["fired_at"] for e in mine], [rung["fired_at"]])

    def test_what_is_due_now_rings_at_once_and_what_is_old_does_not(self):
        old = [self.make(due_at=due) for due in ("1969-12-31T23:59:59.000Z", iso(self.soon(-3600000)), "2020-01-31")]
        self.wait_fired(self.make(due_at=iso(self.soon(-LEAD_MS - 10000))))
        overdue = [r["id"] for r in self.amy.get("/v1/reminders?limit=200&due_before=" + iso(self.soon(-3000000))).json["items"]]
        for r in old:
            self.assertNotIn("fired_at", self.get(r))
            self.assertIn(r["id"], overdue)

    def test_done_is_silent(self):
        made = self.make(due_at=iso(self.soon(300)))
        self.expect(self.amy.patch("/v1/reminders/" + made["id"], {"completed": True}), 200)
        never = self.make(due_at=iso(self.soon(300)), status="done")
        moved = self.make(due_at=iso(self.soon(300)))
        self.expect(self.amy.patch("/v1/reminders/" + moved["id"], {"due_at": iso(self.soon(3600000))}), 200)
        gone = self.make(due_at=iso(self.soon(300)))
        self.expect(self.amy.patch("/v1/reminders/" + gone["id"], {"due_at": None}), 200)
        deleted = self.make(due_at=iso(self.soon(300)))
        self.expect(self.amy.delete("/v1/reminders/" + deleted["id"]), 204)
        last = self.make(due_at=iso(self.soon(500)))
        self.wait_fired(last)
        for r in (made, never, moved, gone):
            self.assertNotIn("fired_at", self.get(r))
        self.expect(self.amy.patch("/v1/reminders/" + made["id"], {"status": "doing"}), 200)
        settle(self.node)
        self.assertNotIn("fired_at", self.get(made))  # its time passed while it was done

    def test_moved_it_rings_again(self):
        made = self.make(due_at=iso(self.soon()))
        first = self.wait_fired(made)
        self.expect(self.amy.patch("/v1/reminders/" + made["id"], {"title": "other"}), 200)
        settle(self.node)
        self.assertEqual(self.get(made)["fired_at"], first["fired_at"])
        due = self.soon()
        self.expect(self.amy.patch("/v1/reminders/" + made["id"], {"due_at": iso(due)}), 200)
        self.assertGreaterEqual(millis(self.wait_fired(made, first["fired_at"])["fired_at"]), due)

    def test_rung_it_does_not_ring_again_for_its_zone_or_rule(self):
        due = self.soon()
        made = self.make(due_at=iso(due))
        first = self.wait_fired(made)
        path = "/v1/reminders/" + made["id"]
        self.expect(self.amy.patch(path, {"time_zone": "Europe/Paris"}), 200)
        daily = self.expect(self.amy.patch(path, {"recurrence": "FREQ=DAILY"}), 200)
        self.assertEqual(daily["due_at"], iso(due))
        self.expect(self.amy.patch(path, {"recurrence": None}), 200)
        settle(self.node)
        self.assertEqual(self.get(made)["fired_at"], first["fired_at"])

    def test_who_is_unassigned_is_not_shown_what_it_is_now(self):
        made = self.make(title="before", assignee="bob")
        self.expect(self.amy.patch("/v1/reminders/" + made["id"], {"assignee": None, "title": "after", "content": "secret"}), 200)
        stream = Stream(self.node.port, self.bob.token, "?cursor=0")
        while True:
            event = stream.next()
            if event.name == "reminder.unassigned" and event.data["id"] == made["id"]:
                break
        stream.close()
        self.assertEqual((event.data["title"], event.data["content"]), ("before", ""))

    def test_snooze(self):
        made = self.make(due_at=iso(self.soon()))
        path = "/v1/reminders/%s/snooze" % made["id"]
        first = self.wait_fired(made)
        snoozed = self.expect(self.amy.post(path, {"for_ms": 400}), 200)
        self.assertEqual(snoozed["due_at"], made["due_at"])
        again = self.wait_fired(made, first["fired_at"])
        self.assertGreaterEqual(millis(again["fired_at"]), millis(snoozed["snoozed_until"]))
        self.assertNotIn("snoozed_until", again)
        until = iso(self.soon(3600000))
        snoozed = self.expect(self.amy.post(path, {"until": until}), 200)
        self.assertEqual(snoozed["snoozed_until"], until)
        done = self.expect(self.amy.patch("/v1/reminders/" + made["id"], {"completed": True}), 200)
        self.assertNotIn("snoozed_until", done)
        self.expect(self.amy.post(path, {"for_ms": 1}), 409, "conflict")
        self.expect(self.bob.post(path, {"for_ms": 1}), 404, "not_found")
        self.invalid("/until", self.amy.post(path, {}))
        self.invalid("/until", self.amy.post(path, {"until": until, "for_ms": 5}))
        self.invalid("/for_ms", self.amy.post(path, {"for_ms": 0}))
        open_ = self.make(due_at=iso(self.soon(3600000)))
        path = "/v1/reminders/%s/snooze" % open_["id"]
        self.invalid("/until", self.amy.post(path, {"until": iso(self.soon(-LEAD_MS - 10000))}))
        self.invalid("/until", self.amy.post(path, {"until": "2999-01-01T00:00:00Z"}))
        self.expect(self.amy.post("/v1/reminders/%s/snooze" % self.make()["id"], {"for_ms": 5}), 409, "conflict")
        self.expect(self.amy.post(path, {"for_ms": 5}, headers={"If-Match": '"1"'}), 412, "precondition_failed")

    def test_an_assignee_puts_off_and_is_told_the_occurrence_s_own_time(self):
        due = self.soon()
        made = self.make(due_at=iso(due), recurrence="FREQ=DAILY", assignee="bob")
        first = self.wait_fired(made)
        self.expect(self.bob.post("/v1/reminders/%s/snooze" % made["id"], {"for_ms": 300}), 200)
        self.wait_fired(made, first["fired_at"])
        for client in (self.amy, self.bob):
            self.assertEqual([e["due_at"] for e in fired_events(self.node.port, client.token, 2, [made["id"]])], [iso(due)] * 2)
        public = self.make(due_at=iso(self.soon(3600000)), public=True)
        self.expect(self.bob.post("/v1/reminders/%s/snooze" % public["id"], {"for_ms": 300}), 403, "forbidden")

    def test_put_off_before_it_rang(self):
        due = self.soon(200)
        made = self.make(due_at=iso(due))
        snoozed = self.expect(self.amy.post("/v1/reminders/%s/snooze" % made["id"], {"for_ms": 2 * LEAD_MS}), 200)
        self.advance_to(due + 1000)
        self.assertNotIn("fired_at", self.get(made))
        self.assertGreaterEqual(millis(self.wait_fired(made)["fired_at"]), millis(snoozed["snoozed_until"]))

    def test_a_series(self):
        start = self.soon()
        made = self.make(due_at=iso(start), recurrence="FREQ=HOURLY;COUNT=5", time_zone="Etc/UTC")
        path = "/v1/reminders/" + made["id"]
        rung = self.wait_fired(made)
        self.assertEqual(rung["due_at"], iso(start))  # open until it is done, or the next one rings
        self.assertIn(made["id"], [r["id"] for r in self.amy.get("/v1/reminders?limit=200&completed=false&due_before=" + iso(self.soon())).json["items"]])
        same = self.expect(self.amy.put(path, {k: rung[k] for k in ("title", "due_at", "recurrence", "time_zone")}), 200)
        self.assertEqual(same["due_at"], iso(start))
        for n in range(1, 5):
            done = self.finish(path)
            self.assertEqual((done["status"], done["completed"], done["due_at"]), ("todo", False, iso(start + n * 3600000)))
        done = self.finish(path)
        self.assertEqual((done["status"], done["completed"], done["due_at"]), ("done", True, iso(start + 4 * 3600000)))
        again = self.expect(self.amy.patch(path, {"completed": False}), 200)
        self.assertEqual((again["status"], again["due_at"]), ("todo", done["due_at"]))
        once = self.expect(self.amy.patch(path, {"recurrence": None}), 200)
        self.assertNotIn("recurrence", once)
        self.assertEqual(len(fired_events(self.node.port, self.amy.token, 1, [made["id"]])), 1)

    def test_a_series_by_the_wall_clock(self):
        rule = "FREQ=DAILY;COUNT=3"  # at 02:30, over the change to daylight-saving time in 2083
        for but, due in (("", "2083-03-13T07:30:00.000Z"), ("20830313T023000", "2083-03-14T07:30:00.000Z"),  # 03:30
                         ("20830313T023000,20830314T023000", "2083-03-15T06:30:00.000Z")):
            made = self.make(due_at="2083-03-13T07:30:00Z", recurrence=rule + ("\nEXDATE:" + but if but else ""), time_zone="America/New_York")
            self.assertEqual(made["due_at"], due)

    def test_a_series_of_long_ago(self):
        start = self.soon(-3000 * 86400000 - 1800000)
        over = self.make(due_at=iso(start), recurrence="FREQ=DAILY;COUNT=9")
        made = self.make(due_at=iso(start), recurrence="FREQ=HOURLY")
        self.assertEqual((over["due_at"], made["due_at"]), (iso(start), iso(start)))  # overdue
        self.assertTrue(self.expect(self.amy.patch("/v1/reminders/" + over["id"], {"completed": True}), 200)["completed"])
        self.wait_fired(self.make(due_at=iso(self.soon())))
        for r in (over, made):
            self.assertNotIn("fired_at", self.get(r))
        done = self.expect(self.amy.patch("/v1/reminders/" + made["id"], {"completed": True}), 200)
        self.assertTrue(0 < millis(done["due_at"]) - self.soon(-3600000) < 7200000, done)
        self.assertEqual((millis(done["due_at"]) - start) % 3600000, 0)

    def test_done_of_one_occurrence_or_of_all(self):
        due = self.soon(3600000)
        made = self.make(due_at=iso(due), recurrence="FREQ=DAILY", assignee="bob")
        path = "/v1/reminders/" + made["id"]
        for n, client in ((1, self.amy), (2, self.bob)):
            shown = {"If-Match": client.get(path).headers["ETag"]}
            self.assertEqual(self.expect(client.patch(path, {"completed": True}, headers=shown), 200)["due_at"], iso(due + n * 86400000))
        for body in ({"completed": True, "due_at": iso(due + 86400000)}, {"title": "ring", "recurrence": "FREQ=DAILY", "due_at": iso(due), "status": "done", "assignee": "bob"}):
            again = self.expect((self.amy.put if "title" in body else self.amy.patch)(path, body), 200)  # of one that is over
            self.assertEqual((again["due_at"], again["status"]), (iso(due + 2 * 86400000), "todo"))
        self.expect(self.bob.patch(path, {"completed": True, "whole_series": True}), 403, "forbidden")
        self.assertTrue(self.expect(self.amy.patch(path, {"completed": True, "whole_series": True}), 200)["completed"])
        self.assertEqual(self.expect(self.amy.patch(path, {"completed": False}), 200)["due_at"], iso(due + 2 * 86400000))
        self.expect(self.amy.post("/v1/reminders", {"title": "new", "whole_series": True}), 422, "invalid_fields")
        self.expect(self.amy.patch(path, {"public": True, "assignee": None}), 200)
        self.expect(self.bob.patch(path, {"recurrence": "nonsense"}), 403, "forbidden")  # not 422: it is none of his

    def test_done_that_is_sent_again_finishes_nothing_more(self):
        """Who had no answer sends it once more, and two people may say it of the same occurrence."""
        due, day = self.soon(3600000), 86400000
        path = "/v1/reminders/" + self.make(due_at=iso(due), recurrence="FREQ=DAILY", assignee="bob")["id"]
        for client, body in ((self.amy, {"completed": True}), (self.amy, {"completed": True}), (self.bob, {"status": "done"}), (self.amy, {"completed": True, "title": "new"})):
            seen = self.expect(client.patch(path, body), 200)
            self.assertEqual((seen["due_at"], seen["status"]), (iso(due + day), "todo"))
        self.assertEqual(seen["title"], "new")
        self.assertEqual(self.finish(path)["due_at"], iso(due + 2 * day))  # that one is meant
        self.expect(self.amy.post(path + "/snooze", {"for_ms": 60000}), 200)
        self.assertEqual(self.expect(self.amy.patch(path, {"completed": True}), 200)["due_at"], iso(due + 3 * day))  # and who puts it off has seen it
        both = [threading.Thread(target=self.node.client(self.amy.token).patch, args=(path, {"completed": True, "due_at": iso(due + 3 * day)})) for _ in range(2)]
        for thread in both:
            thread.start()
        for thread in both:
            thread.join()
        self.assertEqual(self.amy.get(path).json["due_at"], iso(due + 4 * day))

    def test_moving_one_occurrence_leaves_the_others(self):
        due, hour, day = self.soon(3600000), 3600000, 86400000
        made = self.make(due_at=iso(due), recurrence="FREQ=DAILY;COUNT=3")
        path = "/v1/reminders/" + made["id"]
        seen = [self.expect(self.amy.patch(path, body), 200)["due_at"] for body in
                ({"due_at": iso(due + hour)}, {"completed": True}, {"due_at": iso(due + day - hour)}, {"completed": True}, {"completed": True})]
        self.assertEqual(seen, [iso(due + hour), iso(due + day), iso(due + day - hour), iso(due + 2 * day), iso(due + 2 * day)])
        made = self.make(due_at=iso(due), recurrence="FREQ=DAILY")
        path = "/v1/reminders/" + made["id"]
        self.expect(self.amy.patch(path, {"due_at": iso(due + hour), "whole_series": True}), 200)
        self.assertEqual(self.expect(self.amy.patch(path, {"completed": True}), 200)["due_at"], iso(due + hour + day))

    def test_a_new_rule_begins_at_the_time_that_is_shown(self):
        start = self.soon(-3 * 86400000)
        made = self.make(due_at=iso(start), recurrence="FREQ=DAILY")
        path = "/v1/reminders/" + made["id"]
        body = {"title": "x", "due_at": made["due_at"], "recurrence": "FREQ=WEEKLY"}
        self.assertEqual(self.expect(self.amy.put(path, body), 200)["due_at"], made["due_at"])
        self.assertEqual(self.expect(self.amy.post("/v1/reminders", body), 201)["due_at"], made["due_at"])
        self.assertEqual(self.expect(self.amy.patch(path, {"recurrence": "FREQ=DAILY;COUNT=5"}), 200)["due_at"], made["due_at"])
        seen = [self.finish(path) for _ in range(3)]  # two lie behind, two are left
        self.assertEqual([(r["due_at"], r["completed"]) for r in seen], [(iso(start + 3 * 86400000), False), (iso(start + 4 * 86400000), False), (iso(start + 4 * 86400000), True)])

    def test_another_date_left_out_is_no_new_series(self):
        made = self.make(due_at="2031-03-03T09:00:00Z", recurrence="FREQ=WEEKLY;COUNT=4")
        path = "/v1/reminders/" + made["id"]
        self.expect(self.amy.patch(path, {"completed": True}), 200)
        rule = "RRULE:FREQ=WEEKLY;COUNT=4\nEXDATE:20310310T090000Z"
        seen = [self.expect(self.amy.patch(path, {"recurrence": rule}), 200), self.finish(path), self.finish(path)]
        self.assertEqual([(r["due_at"][:10], r["completed"]) for r in seen], [("2031-03-17", False), ("2031-03-24", False), ("2031-03-24", True)])

    def test_another_zone_keeps_the_clock_time(self):
        for zone, due in (("Asia/Tokyo", "2026-07-06T00:00:00.000Z"), (None, "2026-07-06T09:00:00.000Z")):
            for recurrence in ("FREQ=DAILY", None):
                made = self.make(due_at="2026-07-06T07:00:00Z", time_zone="Europe/Paris", **({"recurrence": recurrence} if recurrence else {}))
                path = "/v1/reminders/" + made["id"]
                self.assertEqual(self.expect(self.amy.patch(path, {"time_zone": zone}), 200)["due_at"], due)
                sent = {"time_zone": "America/New_York", "due_at": "2031-01-31T12:00:00Z"}
                self.assertEqual(self.expect(self.amy.patch(path, sent), 200)["due_at"], "2031-01-31T12:00:00.000Z")
        made = self.make(due_at="2031-07-06T07:00:00Z", time_zone="Europe/Paris", recurrence="FREQ=MONTHLY;INTERVAL=6")
        path = "/v1/reminders/" + made["id"]
        self.assertEqual(self.expect(self.amy.patch(path, {"completed": True}), 200)["due_at"], "2032-01-06T08:00:00.000Z")
        self.assertEqual(self.expect(self.amy.patch(path, {"time_zone": "Asia/Tokyo"}), 200)["due_at"], "2032-01-06T00:00:00.000Z")
        self.assertEqual(self.expect(self.amy.patch(path, {"completed": True}), 200)["due_at"], "2032-07-06T00:00:00.000Z")

    def test_a_copy_of_before_does_not_ring_again(self):
        """An open page knows it as it was, and sends the whole of it; or without the milliseconds."""
        due = self.soon() // 1000 * 1000 + 1001
        made = [self.make(due_at=iso(due), **more) for more in ({}, {"recurrence": "FREQ=DAILY"}, {"recurrence": "FREQ=DAILY"})]
        first = [self.wait_fired(r) for r in made]
        self.expect(self.amy.patch("/v1/reminders/" + made[2]["id"], {"completed": True}), 200)
        for r, now, shown in zip(made, first, (due, due, due + 86400000)):
            for text in (r["due_at"], r["due_at"][:19] + "Z"):
                body = {"title": "better", "due_at": text, **{k: r[k] for k in ("recurrence",) if k in r}}
                self.assertEqual(self.expect(self.amy.put("/v1/reminders/" + r["id"], body), 200)["due_at"], iso(shown))
        settle(self.node)
        for r, now in zip(made, first):
            self.assertEqual(self.get(r)["fired_at"], now["fired_at"])

    def test_what_get_gave_changes_nothing(self):
        due = self.soon()
        rung, put_off = [self.make(due_at=iso(due), recurrence="FREQ=DAILY;COUNT=3") for _ in range(2)]
        moved = self.make(due_at=iso(self.soon(3600000)), recurrence="FREQ=DAILY", time_zone="Asia/Tokyo", assignee="bob")
        self.expect(self.amy.patch("/v1/reminders/" + moved["id"], {"due_at": iso(self.soon(7200000)), "status": "doing"}), 200)
        over = self.make(due_at="2031-01-31", recurrence="FREQ=DAILY", status="done")
        day = self.make(due_at="2020-01-31", time_zone="Asia/Tokyo")
        for r in (rung, put_off):
            self.wait_fired(r)
        self.expect(self.amy.post("/v1/reminders/%s/snooze" % put_off["id"], {"for_ms": 3600000}), 200)
        for r in (rung, put_off, moved, over, day):
            path, seen = "/v1/reminders/" + r["id"], self.get(r)
            parts = {k: seen[k] for k in ("title", "due_at", "time_zone", "recurrence", "status", "completed") if k in seen}
            for again in (self.expect(self.amy.put(path, seen), 200), self.expect(self.amy.patch(path, parts), 200)):
                self.assertEqual({**again, "updated_at": None}, {**seen, "updated_at": None})

    def test_due_on_a_day(self):
        made = self.make(due_at="2031-01-31", time_zone="Europe/Paris")
        path = "/v1/reminders/" + made["id"]
        self.assertEqual((made["due_at"], self.get(made)["due_at"]), ("2031-01-31", "2031-01-31"))
        for query, found in (("due_before=2031-01-31T22:59:59.999Z", False), ("due_before=2031-01-31T23:00:00Z", True), ("due_after=2031-01-31T22:00:00Z", True), ("due_after=2031-01-31T23:00:00Z", False)):
            self.assertEqual(made["id"] in [r["id"] for r in self.amy.get("/v1/reminders?limit=200&" + query).json["items"]], found, query)
        series = self.expect(self.amy.patch(path, {"recurrence": "FREQ=MONTHLY;BYMONTHDAY=-1"}), 200)
        self.assertEqual(series["due_at"], "2031-01-31")
        self.assertEqual(self.expect(self.amy.patch(path, {"completed": True}), 200)["due_at"], "2031-02-28")
        self.assertEqual(self.expect(self.amy.patch(path, {"due_at": "2031-03-02"}), 200)["due_at"], "2031-03-02")
        self.assertEqual(self.expect(self.amy.patch(path, {"completed": True}), 200)["due_at"], "2031-03-31")
        self.assertEqual(self.expect(self.amy.patch(path, {"due_at": "2031-03-31T10:00:00Z"}), 200)["due_at"], "2031-03-31T10:00:00.000Z")
        for recurrence in ("FREQ=HOURLY", "FREQ=DAILY;BYHOUR=9"):
            self.invalid("/recurrence", self.amy.post("/v1/reminders", {"title": "no", "due_at": "2031-01-31", "recurrence": recurrence}))
        for day in ("2031-02-29", "2031-1-1", "20310101", "2031-01-31T", ""):
            self.invalid("/due_at", self.amy.post("/v1/reminders", {"title": "no", "due_at": day}))

    def test_what_cannot_be(self):
        due = iso(self.soon(3600000))
        for recurrence in ("", "DAILY", "FREQ=SECONDLY", "FREQ=DAILY;COUNT=2;UNTIL=20300101", "FREQ=DAILY;NAME=1", "FREQ=DAILY;BYHOUR=24", "x" * 600, "FREQ=DAILY\nRDATE:20260101"):
            self.invalid("/recurrence", self.amy.post("/v1/reminders", {"title": "no", "due_at": due, "recurrence": recurrence}))
        self.invalid("/recurrence", self.amy.post("/v1/reminders", {"title": "no", "due_at": due, "recurrence": "FREQ=DAILY;COUNT=1\nEXDATE;VALUE=DATE:" + due[:10].replace("-", "")}))
        self.invalid("/due_at", self.amy.post("/v1/reminders", {"title": "no", "recurrence": "FREQ=DAILY"}))
        for zone in ("", "Mars/Olympus", "../../etc/passwd", "Europe/Paris\x00", "/etc/localtime", "x" * 70):
            self.invalid("/time_zone", self.amy.post("/v1/reminders", {"title": "no", "due_at": due, "time_zone": zone}))
        made = self.make(due_at=due, recurrence="FREQ=DAILY")
        self.invalid("/due_at", self.amy.patch("/v1/reminders/" + made["id"], {"due_at": None}))
        self.invalid("/due_at", self.amy.put("/v1/reminders/" + made["id"], {"title": "no", "recurrence": "FREQ=DAILY"}))
        self.invalid("/fired_at", self.amy.patch("/v1/reminders/" + made["id"], {"fired_at": due}))

    def test_an_assignee_is_told(self):
        made = self.make(due_at=iso(self.soon(300)), assignee="bob")
        rung = self.wait_fired(made)
        self.expect(self.bob.patch("/v1/reminders/" + made["id"], {"status": "doing"}), 200)
        self.expect(self.amy.patch("/v1/reminders/" + made["id"], {"assignee": None}), 200)
        again = self.make(assignee="bob")
        self.expect(self.amy.delete("/v1/reminders/" + again["id"]), 204)
        want = [("reminder.assigned", made), ("reminder.fired", made), ("reminder.changed", made), ("reminder.unassigned", made), ("reminder.assigned", again), ("reminder.deleted", again)]
        stream, got = Stream(self.node.port, self.bob.token, "?cursor=0"), []
        while len(got) < len(want):
            event = stream.next()
            if event.name and event.data["id"] in (made["id"], again["id"]):
                got.append((event.name, event.data["id"]))
                if event.name == "reminder.fired":
                    self.assertEqual(event.data["fired_at"], rung["fired_at"])
        stream.close()
        self.assertEqual(got, [(name, r["id"]) for name, r in want])

    def test_who_makes_reminders_elsewhere_is_told(self):
        """Each once and in order, also behind a break; nobody hears of another's."""
        def told(stream):
            event = stream.next()
            while event.name is None:  # the head of the stream
                event = stream.next()
            return event
        first, path = self.make(), "/v1/reminders/new"
        stream = Stream(self.node.port, self.amy.token, path=path)
        self.expect(self.bob.post("/v1/reminders", {"title": "his", "assignee": "amy"}), 201)
        made = [self.make(content=str(i)) for i in range(3)]
        events = [told(stream), told(stream)]
        stream.close()
        stream = Stream(self.node.port, self.amy.token, last_id=events[-1].id, path=path)
        events += [told(stream)]
        stream.close()
        self.assertEqual([(e.name, e.data) for e in events], [("reminder.created", one) for one in made])
        stream = Stream(self.node.port, self.amy.token, "?cursor=" + first["id"], path=path)
        self.assertEqual(told(stream).id, made[0]["id"])
        stream.close()
        self.expect(self.amy.get(path + "?cursor=no"), 400, "invalid_cursor")

    def test_changed_while_it_rings(self):
        """A series that rings all the time, and is patched at the same moments: every patch is carried out."""
        made = self.make(due_at=iso(self.soon()), recurrence="FREQ=HOURLY")
        for n in range(30):
            self.expect(self.amy.post("/v1/reminders/%s/snooze" % made["id"], {"for_ms": 1 + n % 7}), 200)
            self.expect(self.amy.patch("/v1/reminders/" + made["id"], {"recurrence": "FREQ=HOURLY;COUNT=%d" % (100000 + n)}), 200)
        self.assertEqual(self.get(made)["recurrence"], "FREQ=HOURLY;COUNT=100029")
        self.expect(self.amy.delete("/v1/reminders/" + made["id"]), 204)

    def test_many_change_it_at_once(self):
        made, answers = self.make(due_at="2031-01-31"), []

        def change(first):
            client = self.node.client(self.amy.token)
            for n in range(20):
                answers.append(client.patch("/v1/reminders/" + made["id"], {"status": ("todo", "doing", "done")[(first + n) % 3]}).status)
        threads = [threading.Thread(target=change, args=(n,)) for n in range(12)]
        for t in threads:
            t.start()
        for t in threads:
            t.join()
        self.assertEqual(answers, [200] * 240)

    def test_zz_missed_while_down(self):
        due = self.soon(200)
        made = [self.make(due_at=iso(due + n)) for n in range(50)]
        self.node.kill()
        advance(self.node, seconds=LEAD_MS / 1000 + 1)
        self.node.start()
        type(self).amy, type(self).bob = self.node.client(self.amy.token), self.node.client(self.bob.token)
        for r in made:
            self.assertGreaterEqual(millis(self.wait_fired(r)["fired_at"]), millis(r["due_at"]))
        ids = [r["id"] for r in made]
        self.assertEqual(sorted(e["id"] for e in fired_events(self.node.port, self.amy.token, 50, ids)), sorted(ids))


@pytest.mark.needs("time")
class Storm(unittest.TestCase):
    """Reminders that are due while leaders are killed: each rings once, none early."""

    def test_leaders_die(self):
        users, due = {}, {}
        with Cluster(3) as cluster:
            for i in range(6):
                users[i] = cluster.nodes[i % 3].signup("user%d" % i)
            first = int(time.time() * 1000) + int(2000 * SLOW)
            for n in range(600):
                user, at = users[n % 6], max(first + n * 10, int(time.time() * 1000))  # what is made a minute late does not ring
                body = {"title": "storm", "due_at": iso(at)}
                if n % 5 == 0:
                    body["assignee"] = "user%d" % ((n + 1) % 6)
                made = user.post("/v1/reminders", body)
                self.assertEqual(made.status, 201, made.text)
                due[made.json["id"]] = (at, n)
            for victim in (0, 1, 2):
                time.sleep(1.2 * SLOW)
                cluster.kill(victim)
                time.sleep(0.5 * SLOW)
                cluster.launch(victim)
                cluster.wait_ready(victim)
            advance(cluster, seconds=max(0, first / 1000 + 7 - time.time()))
            settle(cluster)
            seen = {}
            for i, user in users.items():
                assigned = sum(1 for _, n in due.values() if n % 5 == 0 and (n + 1) % 6 == i)
                for event in fired_events(cluster.nodes[i % 3].port, user.token, 100 + assigned):
                    self.assertGreaterEqual(millis(event["fired_at"]), due[event["id"]][0])
                    seen.setdefault(event["id"], []).append(i)
            for id_, (_, n) in due.items():
                want = [n % 6] + ([(n + 1) % 6] if n % 5 == 0 else [])
                if sorted(seen.get(id_, [])) != sorted(want):
                    self.fail("reminder %d rang for %s instead of %s; %d of %d rang. It is %s now:\n%s" % (
                        n, seen.get(id_), want, len(seen), len(due), iso(int(time.time() * 1000)), cluster.at(0, users[n % 6]).get("/v1/reminders/" + id_).text))
