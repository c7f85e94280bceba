"""What the reminder editor, quick entry and the service worker make of their input, in Node.js."""
import itertools
import json
import os
import subprocess
from pathlib import Path

import pytest

from console_modules import download
from console_users import User
from shared_fixtures import node_fixture

pytestmark = [pytest.mark.release, pytest.mark.needs("node")]

NOW = "2058-06-06T12:00"  # a Thursday
EDIT = """(stored, typed, form) => {
    const reminder = {title: "r", content: "", ...stored}, now = new Date("%s")
    const fields = {assignee: "", recurrence: "", ...reminder, ...fieldsOf(reminder), ...typed}
    const start = fields.day ? dayFrom(fields.day) : now
    if (form) fields.recurrence = ruleOf({...repeatOf(fields.recurrence, start, zone), ...form}, start)
    const changes = changesOf(reminder, {...fields, isCustom: Boolean(form)}, now)
    return {...changes, days: previewOf(reminder, changes, now)?.map(isoDay), inverse: inverseOf(reminder, changes.all),
            count: restartedCount(reminder, changes.all), shared: sharedMembersOf(changes.one ?? {})}
}""" % NOW
ENTER = "(text, names = []) => bodyOf(understandWithList(text, names.map(id => ({id, name: id})), new Date('%s')))"
PUSH = """
const [, file, payloads, focused] = process.argv, listeners = {}, shown = []
require("vm").runInNewContext(require("fs").readFileSync(file, "utf8"), {
  URL, location: { href: "https://belfry.example/sw.js" }, addEventListener: (name, act) => { listeners[name] = act },
  self: { clients: { matchAll: async () => [{ url: "https://belfry.example/", focused }] }, registration: {
    pushManager: { getSubscription() {} },
    getNotifications: async ({ tag }) => shown.filter(one => one.tag === tag),
    showNotification: (title, options) => shown.push({ title, ...options }) } },
})
for (const payload of JSON.parse(payloads)) listeners.push({ data: { json: () => payload }, waitUntil() {} })
setImmediate(() => console.log(JSON.stringify(shown)))
"""

node = node_fixture("--partitions", "1", "--limits", "off")


@pytest.fixture(scope="module")
def modules(node, tmp_path_factory):
    return download(node, tmp_path_factory.mktemp("console"), "quick.js", "reminder_changes.js", "sw.js")


@pytest.fixture
def run(modules):
    return lambda source, *calls: json.loads(subprocess.check_output(
        ["node", Path(__file__).with_name("reminder_logic.mjs"), modules], env={**os.environ, "TZ": "Europe/Paris"},
        input=json.dumps([(source, given) for given in calls]), text=True, timeout=120))


def test_a_custom_repeat_skips_no_month_and_starts_on_a_day_that_fits(run):
    half_yearly, weekly, sundays, leap = run(
        EDIT, ({}, {"day": "2058-08-30"}, {"frequency": "MONTHLY", "interval": "6"}),
        ({}, {"day": "2058-06-07"}, {"weekdays": ["WE", "SA"], "end": "count", "count": "4"}),
        ({}, {}, {"frequency": "MONTHLY", "nth": "1", "among": "SU"}),
        ({}, {"day": "2060-02-29", "recurrence": "FREQ=YEARLY"}))
    assert half_yearly["days"] == ["2058-08-30", "2059-02-28", "2059-08-30"]
    assert weekly["days"] == ["2058-06-08", "2058-06-12", "2058-06-15"] and "afterAll" not in weekly
    assert sundays["days"] == ["2058-07-07", "2058-08-04", "2058-09-01"]
    assert leap["days"] == ["2060-02-29", "2061-02-28", "2062-02-28"]
    assert run(ENTER % NOW, ["r every 6 months starting 30 August"]) == [{"title": "r", **half_yearly["all"]}]


def test_the_preview_has_the_days_of_the_server(run, node):
    monthly = [{}, {"dates": "15, 31"}, {"nth": "2", "among": "TU"}, {"nth": "-1", "among": "MO,TU,WE,TH,FR"}]
    shapes = [{"frequency": "DAILY"}, {"frequency": "YEARLY"}, {"weekdays": ["MO", "SU"]},
              *({"frequency": "MONTHLY", **one} for one in monthly)]
    ends = [{}, {"interval": "5"}, {"end": "count", "count": "2"}, {"end": "until", "until": "2060-03-31"}]
    ada = User(node, "ada")
    for found in run(EDIT, *(({}, {"day": day, "time": "12:00"}, {**shape, **end})
                             for day, shape, end in itertools.product(["2060-01-31", "2060-02-29"], shapes, ends))):
        stored, days = ada.call("POST", "/reminders", {"title": "r", **found["all"]}), []
        while not stored["completed"] and len(days) < 3:
            days.append(stored["due_at"][:10])
            stored = ada.call("PATCH", "/reminders/" + stored["id"], {"completed": True, "due_at": stored["due_at"]})
        assert found["days"] == days, found


def test_the_editor_knows_what_reaches_beyond_one_occurrence(run):
    series = {"due_at": "2058-07-01", "recurrence": "FREQ=DAILY;COUNT=5"}
    moved, recounted, renamed = run(EDIT, (series, {"day": "2058-07-02", "content": "x", "assignee": "bob"}),
                                    (series, {}, {"count": "6"}), (series, {"title": "s"}))
    assert moved["shared"] == ["content", "assignee"]
    assert [(one["count"], one["inverse"]) for one in (recounted, renamed)] == [(6, None), (0, [{"title": "r"}])]


def test_the_inverse_of_an_edit_restores_the_reminder(run, node):
    ada, cases = User(node, "ada"), []
    due = {"due_at": "2058-07-01T08:00:00Z", "time_zone": "Europe/Paris"}
    for fields, typed in itertools.product(
            [{}, due, {**due, "recurrence": "FREQ=WEEKLY;BYDAY=MO"}],
            [{"title": "s", "content": "x"}, {"day": ""}, {"time": ""}, {"day": "2058-08-01"}, {"recurrence": ""},
             {"recurrence": "FREQ=DAILY"}, {"time_zone": "Asia/Tokyo"}, {"time": "07:00", "alert_before_ms": "60000"}]):
        stored = ada.call("POST", "/reminders", {"title": "r", **fields})
        if "recurrence" in fields:
            stored = ada.call("PATCH", "/reminders/" + stored["id"], {"due_at": "2058-07-02T09:00:00Z"})
        cases.append((stored, typed))
    for (before, typed), found in zip(cases, run(EDIT, *cases)):
        for body in (found["all"], found.get("afterAll", {}), *found["inverse"]):
            after = ada.call("PATCH", "/reminders/" + before["id"], body)
        assert {**after, "updated_at": 0} == {**before, "updated_at": 0}, typed


def test_a_long_text_keeps_its_date_and_all_its_words(run):
    link, words = "https://example.org/2031-01-05/friday?" + "x" * 179, "lorem ipsum " * 30 + "dolor"
    linked, alone, wordy, emoji = run(ENTER % NOW, [f"Read {link} tomorrow 9am"], [link], [words + " tomorrow"],
                                      ["🍅" * 200])
    assert (linked["title"], linked["content"], linked["due_at"]) == ("Read", link, "2058-06-07T07:00:00.000Z")
    assert (alone, emoji) == ({"title": "example.org", "content": link}, {"title": "🍅" * 200})
    assert (wordy["content"], wordy["due_at"]) == (words, "2058-06-07") and len(wordy["title"]) <= 200
    assert run("linesOf", ["- [ ] a\r\n\n  * b\n2. c\n1.5 kg"]) == [["a", "b", "c", "1.5 kg"]]


def test_a_tag_names_a_member_of_the_list(run):
    members = [{"username": name, "status": "member"} for name in ("bob", "bob.b", "friday")]
    lists = [{"id": "h", "name": "Home", "owner": "ada",
              "members": [*members, {"username": "cy", "status": "invited"}]},
             {"id": "w", "name": "Work", "owner": "ada"}]
    enter = "(text, lists, open) => bodyOf(understandWithList(text, lists, new Date('%s'), open))" % NOW
    whole, listless = run(enter, ["Pick up Cleo tomorrow 5pm @bob #home", lists], ["tea @bob", lists])
    assert [whole[name] for name in ("title", "assignee", "list", "due_at")] == [
        "Pick up Cleo", "bob", "h", "2058-06-07T15:00:00.000Z"]
    assert listless == {"title": "tea @bob"}
    tagged = {"@Ada tea": "ada", "tea @bob.b": "bob.b", "tea @friday": "friday"}
    plain = ["mail me@bob", "tea @bobby", "tea @cy", 'say "hi @bob now"', "@bob"]
    assert run(enter, *([text, lists, "h"] for text in [*tagged, *plain, "tea @bob #work"])) == [
        *({"title": "tea", "assignee": name} for name in tagged.values()), *({"title": text} for text in plain),
        {"title": "tea @bob", "list": "w"}]


def test_a_tag_names_a_list(run):
    names = ["Work", "Work trips", "Friday", "Été"]
    tagged = {"pack #work trips tomorrow": ("pack", "Work trips", "2058-06-07"), "#ete swim": ("swim", "Été", None),
              "call #Friday Bob": ("call Bob", "Friday", None)}
    plain = ["fix #12", "go #workout", "see https://example.org/#work", 'post "a #work b"', "#work"]
    found = run(ENTER % NOW, *((text, names) for text in [*tagged, *plain]))
    assert [(one["title"], one.get("list"), one.get("due_at")) for one in found] == [
        *tagged.values(), *((text, None, None) for text in plain)]


def test_pushes_about_a_reminder_each_sound_and_lead_to_it(modules):
    payloads = [{"type": "reminder" + kind, "id": "1", "title": "Rent", "due_at": "2058-07-01", "from": "bob"}
                for kind in ("_upcoming", "", "_completed", "_declined")]
    shown = json.loads(subprocess.check_output(["node", "-e", PUSH, modules / "sw.js", json.dumps(payloads)],
                                               env={**os.environ, "TZ": "America/Denver"}))
    assert [(one["title"], one["body"]) for one in shown] == [
        ("Rent", "Due Jul 1, 2058"), ("Rent", "Due now."), ("bob completed a reminder", "Rent"),
        ("bob declined a reminder", "Rent")]
    assert {(one["renotify"], one["data"]["address"]) for one in shown} == {(True, "#/reminders")}
    beside_page = subprocess.check_output(["node", "-e", PUSH, modules / "sw.js", json.dumps(payloads), "focused"])
    assert json.loads(beside_page) == shown[2:], "a page shows the others itself"
