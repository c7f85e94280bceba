"""Quick entry: the phrases of quick_phrases.txt, through the modules that a node serves, in Node.js."""
import json
import os
import re
import subprocess
from datetime import datetime, timedelta
from pathlib import Path
from zoneinfo import ZoneInfo

import pytest
from dateutil.rrule import rrulestr

from belfry import Node
from console_modules import download
from harness.hooks import advance, now_ms, settle

pytestmark = [pytest.mark.release, pytest.mark.needs("node")]

HERE = Path(__file__).parent
ZONE = ZoneInfo("Europe/Paris")


def read_phrases(path):
    """[(text, now, (title, due, rule), required)]"""
    phrases = []
    for line in path.read_text().splitlines():
        if line.startswith("@"):
            now = line[2:]
        elif line and not line.startswith("#"):
            text, title, due, rule = [*re.sub(r"^[!?~] ", "", line).split(" | "), None, None, None][:4]
            phrases.append((text, now, (title or text, due, rule and "FREQ=" + rule), line[0] in "!~"))
    return phrases


def understand(folder, texts, locale="en-GB", zone=ZONE):
    done = subprocess.run(["node", HERE / "quick_entry.mjs", folder, locale], input=json.dumps(texts), text=True,
                          env={**os.environ, "TZ": zone.key}, stdout=subprocess.PIPE, check=True, timeout=120)
    return json.loads(done.stdout)


def local(due, zone=ZONE):
    if not due or "T" not in due:
        return due
    return datetime.fromisoformat(due.replace("Z", "+00:00")).astimezone(zone).strftime("%Y-%m-%dT%H:%M")


def grade(folder, phrases):
    """(wrong, missed): lines that got another schedule or title than their label, and lines that got none."""
    wrong, missed = [], []
    for (text, _, label, required), found in zip(phrases, understand(folder, [one[:2] for one in phrases])):
        found = found["offer"] if text in OFFERED else found
        got = (found["title"], local(found.get("due_at")), found.get("recurrence"))
        if got != label:
            (missed if got == (text, None, None) and not required else wrong).append((text, got))
    return wrong, missed


@pytest.fixture(scope="module")
def node(binary_with_hooks):
    node = Node().start()
    yield node
    node.close()


@pytest.fixture(scope="module")
def modules(node, tmp_path_factory):
    """A folder with quick.js and all that it imports."""
    return download(node, tmp_path_factory.mktemp("console"), "quick.js")


PHRASES = read_phrases(HERE / "quick_phrases.txt")
OFFERED = re.findall(r"^~ (.*?) \|", (HERE / "quick_phrases.txt").read_text(), re.MULTILINE)


def test_no_phrase_gets_a_wrong_schedule_and_nine_in_ten_are_understood(modules):
    wrong, missed = grade(modules, PHRASES)
    scheduled = [text for text, _, (_, due, _), _ in PHRASES if due]
    assert wrong == []
    assert len(scheduled) > 200 and len(missed) <= len(scheduled) / 10, missed


def occurrences(found, zone):
    """A schedule as quick_unseen_phrases.txt writes it."""
    if "due_at" not in found:
        return "none"
    first = datetime.fromisoformat(local(found["due_at"], zone))
    rule = rrulestr(found.get("recurrence", "FREQ=DAILY;COUNT=1"), dtstart=first)
    return ", ".join(one.strftime("%Y-%m-%d %H:%M" if "T" in found["due_at"] else "%Y-%m-%d") for one in rule[:3])


def test_no_phrase_of_the_second_set_gets_a_wrong_schedule_or_none_in_silence(modules):
    zone, grades = ZoneInfo("America/New_York"), {"right": [], "warned": [], "silent": [], "wrong": []}
    lines = [line.split(" | ") for line in (HERE / "quick_unseen_phrases.txt").read_text().splitlines()
             if line and not line.startswith("#")]
    for locale in sorted({line[0] for line in lines}):
        own = [line for line in lines if line[0] == locale]
        results = understand(modules, [(text, "2027-03-10T14:05") for _, text, _ in own], locale, zone)
        for (_, text, label), found in zip(own, results):
            got = occurrences(found, zone)
            undated = "warned" if found.get("unclear") or "offer" in found else "silent"
            grades["right" if got in label.split(" or ") else undated if got == "none" else "wrong"].append((text, got))
    print({grade: len(found) for grade, found in grades.items()}, grades["warned"])
    assert (grades["wrong"], grades["silent"]) == ([], [])
    assert len(lines) == 60 and len(grades["right"]) >= 54, grades["warned"]


def test_a_series_keeps_the_zone_that_it_names(modules):
    found, = understand(modules, [("sync every Monday at 9am ET", "2030-06-05T14:00")])
    assert (found["due_at"], found["time_zone"]) == ("2030-06-10T13:00:00.000Z", "America/New_York")


def test_it_says_which_words_it_took_and_when_it_understood_a_part(modules):
    texts = ["tomorrow call Ana at 5pm", "pills every day at 8am and 8pm", "buy milk"]
    whole, part, none = understand(modules, [(text, "2030-06-05T14:00") for text in texts])
    assert [texts[0][span["start"]:span["end"]] for span in whole["spans"]] == ["tomorrow", "at 5pm"]
    assert part == {"title": texts[1], "unclear": True} and not none["unclear"]


def test_it_warns_of_a_schedule_that_it_does_not_understand(modules):
    texts = re.findall(r"^\? (.*)", (HERE / "quick_phrases.txt").read_text(), re.MULTILINE)
    found = understand(modules, [(text, "2030-06-05T11:45") for text in texts])
    assert texts and found == [{"title": text, "unclear": True} for text in texts]


def test_it_says_whether_a_day_still_rings(modules):
    found = understand(modules, [("buy milk today", "2030-06-05T08:00"), ("buy milk today", "2030-06-05T11:45"),
                                 ("call this morning", "2030-06-05T11:45"), ("call tomorrow", "2030-06-05T11:45")])
    assert [one["alert"]["isPast"] for one in found] == [False, True, True, False]


@pytest.mark.parametrize("locale, day", [("en-US", "2030-07-08"), ("en-GB", "2030-08-07"), ("fr-FR", "2030-08-07")])
def test_the_locale_decides_between_day_and_month(modules, locale, day):
    assert understand(modules, [("party on 7/8", "2030-06-05T14:00")], locale)[0]["due_at"] == day


def rings(reminder):
    """When it should ring, by another implementation of RFC 5545. A day rings at 09:00."""
    due, rule = reminder["due_at"], reminder.get("recurrence", "FREQ=DAILY;COUNT=1")
    first = datetime.fromisoformat(local(due) if "T" in due else due + "T09:00").replace(tzinfo=ZONE)
    return rrulestr(re.sub(r"(UNTIL=\d{8})$", r"\1T200000Z", rule), dtstart=first)


def test_the_server_takes_each_schedule_and_rings_on_its_days(node, modules):
    start = datetime(2058, 6, 5, 14, tzinfo=ZONE)  # the calendar of 2030, far from this machine's date

    def go_to(moment):
        advance(node, seconds=moment.timestamp() - now_ms(node) / 1000)
        settle(node)
        return node.login("ada")

    node.signup("ada")
    ada, made = go_to(start), {}
    found = understand(modules, [(text, "2058-06-05T14:00") for text, *_ in PHRASES])
    for due, rule in sorted({(one["due_at"], one.get("recurrence", "")) for one in found if "due_at" in one}):
        fields = {"due_at": due, **({"recurrence": rule} if rule else {})}
        response = ada.post("/v1/reminders", {"title": "x", "time_zone": ZONE.key, **fields})
        assert response.status == 201, (fields, response.text)
        if rings(fields)[0] > start + timedelta(hours=1):  # what is due sooner may be over on a slow machine
            made[response.json["id"]] = fields
    assert len(made) > 80

    for days in (*range(8), 14, 21, *range(28, 290, 28)):  # beyond February
        if days == 56:  # a long jump is an outage, after which frequent series skip occurrences
            made = {id_: fields for id_, fields in made.items()
                    if not re.search("HOURLY|DAILY|WEEKLY", fields.get("recurrence", ""))}
        evening = start.replace(hour=23, minute=30) + timedelta(days=days)
        ada = go_to(evening)
        expected = {id_: last and last.strftime("%Y-%m-%dT%H:%M" if "T" in fields["due_at"] else "%Y-%m-%d")
                    for id_, fields in made.items() for last in [rings(fields).before(evening)]}
        stored = {one["id"]: local(one["due_at"]) if "fired_at" in one else None
                  for one in ada.get("/v1/reminders?limit=200").json["items"]}
        assert [(fields, stored[id_], expected[id_])
                for id_, fields in made.items() if stored[id_] != expected[id_]] == [], evening
