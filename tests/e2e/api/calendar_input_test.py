"""Recurrences from calendar programs, old zone names, and what a full calendar feed keeps."""
import contextlib
import datetime
import re
import shutil

import pytest

from harness import Node

pytestmark = pytest.mark.needs("root")
ZONES = "/usr/share/zoneinfo"


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    """Sees a tz database without the files of old names, like that of Debian 13 without tzdata-legacy."""
    zones = tmp_path_factory.mktemp("zones")
    for name in ("tzdata.zi", "Asia/Kolkata", "Europe/Paris", "Europe/Lisbon", "UTC", "Factory"):
        (zones / name).parent.mkdir(exist_ok=True)
        shutil.copy(f"{ZONES}/{name}", zones / name)
    with contextlib.closing(Node("--partitions", "2")) as started:
        started.prefix = ["unshare", "--mount", "sh", "-c", f'mount --bind "$0" {ZONES} && exec "$@"', str(zones)]
        yield started.start()


def make(user, due_at, **fields):
    response = user.post("/v1/reminders", {"title": "x", "due_at": due_at, **fields})
    assert response.status == 201, response.text
    return response.json


def next_due(user, reminder):
    return user.patch("/v1/reminders/" + reminder["id"], {"completed": True}).json["due_at"]


def holidays(count):
    days = [datetime.date(2130, 1, 7) + datetime.timedelta(days=i + 1) for i in range(count)]
    return "RRULE:FREQ=DAILY;" + "".join(f"\r\nEXDATE;TZID=Europe/Paris:{day:%Y%m%d}T090000" for day in days)


def test_a_time_excludes_its_day_of_an_all_day_series(node):
    ada = node.signup("ada")
    made = make(ada, "2130-01-07", time_zone="Europe/Paris",
                recurrence="RRULE:FREQ=DAILY\nEXDATE;TZID=Europe/Paris:21300108T000000")
    assert "\r\nEXDATE;VALUE=DATE:21300108\r\n" in node.client().get(ada.post("/v1/reminders/feed").json["url"]).text
    assert next_due(ada, made) == "2130-01-09"


def test_many_holidays_and_the_start_as_rrule_js_writes_it(node):
    bob = node.signup("bob")
    made = make(bob, "2130-01-07T08:00:00Z", recurrence="DTSTART;TZID=Europe/Paris:21300107T090000\n" + holidays(120))
    assert (made["time_zone"], next_due(bob, made)) == ("Europe/Paris", "2130-05-08T07:00:00.000Z")
    refused = bob.patch("/v1/reminders/" + made["id"], {"recurrence": "FREQ=WEEKLY;COUNT=0;BYDAY=WE"})
    assert refused.status == 422 and "'COUNT=0'" in refused.text


def test_an_old_zone_name_without_its_file(node):
    cy = node.signup("cy")
    made = make(cy, "2130-01-07T03:30:00Z", time_zone="Asia/Calcutta",
                recurrence="FREQ=DAILY\nEXDATE;TZID=Asia/Calcutta:21300108T090000")
    assert (made["time_zone"], next_due(cy, made)) == ("Asia/Calcutta", "2130-01-09T03:30:00.000Z")
    feed = node.client().get(cy.post("/v1/reminders/feed").json["url"]).text
    assert "\r\nDTSTART;TZID=Asia/Calcutta:21300107T090000\r\n" in feed
    assert cy.post("/v1/reminders", {"title": "x", "time_zone": "Asia/Calcutt"}).status == 422


def test_a_full_feed_keeps_what_is_still_to_come(node):
    dee = node.signup("dee")
    url = dee.post("/v1/reminders/feed").json["url"]
    make(dee, "2020-03-01", title="yearly", recurrence="FREQ=YEARLY")
    make(dee, "2130-01-01", title="upcoming")
    make(dee, "2019-01-01", title="overdue")
    assert "X-WR-CALDESC" not in node.client().get(url).text
    for i in range(1000):
        make(dee, str(datetime.date(2021, 1, 1) + datetime.timedelta(days=i)), title=str(i), completed=True)
    feed = node.client().get(url).text
    assert re.findall(r"^SUMMARY:(.*)\r", feed, re.M) == ["yearly", "upcoming", "overdue", *map(str, range(999, 2, -1))]
    assert "\r\nX-WR-CALDESC:Not all reminders fit." in feed


def test_the_case_of_a_zone_is_ignored_and_corrected(node):
    ada, body = node.signup("lisboeta"), {"title": "x", "due_at": "2099-07-01T08:00:00Z"}
    rule = "DTSTART;TZID=Europe/lisbon:20990701T090000\nRRULE:FREQ=DAILY\nEXDATE;TZID=EUROPE/LISBON:20990702T090000"
    made = ada.post("/v1/reminders", {**body, "recurrence": rule}).json
    assert made["time_zone"] == "Europe/Lisbon" and "TZID=Europe/Lisbon:20990702" in made["recurrence"]
    assert ada.patch("/v1/reminders/" + made["id"], {"completed": True}).json["due_at"] == "2099-07-03T08:00:00.000Z"
    for sent, stored in (("utc", "UTC"), ("asia/calcutta", "Asia/Calcutta"), ("factory", None), ("europe/lisbo", None)):
        assert ada.post("/v1/reminders", {**body, "time_zone": sent}).json.get("time_zone") == stored
