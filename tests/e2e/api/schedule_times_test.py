"""When a schedule's occurrences are, and which timings are refused."""
from datetime import datetime, timedelta, timezone
from zoneinfo import ZoneInfo

import pytest
from croniter import croniter

from harness.client import expect
from shared_fixtures import node_fixture
from topics import Topic

node = node_fixture()

EXPRESSIONS = """
    * * * * *|*/5 * * * *|*/7 * * * *|0 * * * *|59 23 * * *|0 0 * * *|15,45 * * * *|10-20/3 4 * * *|5/15 * * * *
    0 */2 * * *|0 */5 * * *|30 9-17 * * 1-5|0 22 * * MON-FRI|0 0 * * 0|0 0 * * 7|0 12 * * sat,sun|0 8 * * 5-7
    23 0-20/2 * * *|0 0,12 1 */2 *|0 4 8-14 * *|0 0 1,15 * 3|5 0 * 8 *|15 14 1 * *|0 0 31 * *|0 0 30 * *|0 0 29 2 *
    0 0 1 1 *|59 23 31 12 *|0 6 1 jan-mar *|0 0 1 JAN,jul *|0 0 */10 * *|0 0 1-31/7 * *|0 0 13 * 5|0 0 L * *
    0 18 L 2 *|0 9 * * 1#1|0 9 * * fri#3|0 9 * * 2#5|0 0 * * */2|1,2,3,58-59 23 * * 0|0 0 1 */3 *|45 5 * 2-11/3 tue
    0 1-5,20-23 * * *|00 07 04 07 *|@hourly|@daily|@weekly|@monthly|@yearly|*/15 * * * * *|30 0 12 * * *
    10-12 59 23 * * sun"""


@pytest.fixture(scope="module")
def topic(node):
    return Topic(node.signup("ada"))


def put(topic, **settings):
    return topic.owner.put(topic.path + "/schedules/s", {"message": {"body": "tick"}, **settings})


def next_times(topic, start, count, **timing):
    times = []
    for _ in range(count):
        response = put(topic, starts_at=(start + timedelta(seconds=1)).isoformat(), **timing)
        assert response.status in (200, 201), response.text
        start = datetime.fromisoformat(response.json["next_at"])
        times.append(start)
    return times


def test_cron_agrees_with_croniter(topic):
    expressions = [each.strip() for line in EXPRESSIONS.strip().splitlines() for each in line.split("|")]
    assert len(set(expressions)) >= 50
    # Not late in February: croniter 1.3 then skips 1 March for a step in the days, such as */10.
    starts = {"UTC": datetime(2095, 12, 31, 22, 58, 31), "Asia/Kathmandu": datetime(2090, 6, 27, 11, 7)}
    for expression in expressions:
        fields = expression.split()
        theirs = " ".join(fields[1:] + fields[:1]) if len(fields) == 6 else expression  # it has the second last
        for name, start in starts.items():
            zone, library = ZoneInfo(name), croniter(theirs, start)
            expected = [library.get_next(datetime).replace(tzinfo=zone) for _ in range(5)]
            found = next_times(topic, start.replace(tzinfo=zone), 5, cron=expression, time_zone=name)
            assert found == expected, (expression, name)


@pytest.mark.parametrize("cron, start, expected", [
    ("30 2 * * *", "2090-03-25T12:00+01:00", ["26 03:30+0200", "27 02:30+0200"]),
    ("0 2,3 * * *", "2090-03-25T12:00+01:00", ["26 03:00+0200", "27 02:00+0200"]),
    ("30 * * * *", "2090-03-26T01:00+01:00", ["26 01:30+0100", "26 03:30+0200", "26 04:30+0200"]),
    ("30 2 * * *", "2090-10-28T12:00+02:00", ["29 02:30+0200", "30 02:30+0100"]),
    ("30 * * * *", "2090-10-29T02:00+02:00", ["29 02:30+0200", "29 02:30+0100", "29 03:30+0100"]),
])
def test_skipped_and_repeated_hours(topic, cron, start, expected):
    times = next_times(topic, datetime.fromisoformat(start), len(expected), cron=cron, time_zone="Europe/Berlin")
    assert [f"{time.astimezone(ZoneInfo('Europe/Berlin')):%d %H:%M%z}" for time in times] == expected


def test_intervals_and_recurrences_count_from_starts_at(topic):
    now = datetime.now(timezone.utc)
    start = (now - timedelta(hours=36)).replace(microsecond=0)
    for timing in ({"every_ms": 86_400_000}, {"recurrence": "FREQ=DAILY"}):
        schedule = put(topic, starts_at=start.isoformat(), **timing).json
        assert datetime.fromisoformat(schedule["next_at"]) == start + timedelta(days=2)
    assert "next_at" not in put(topic, starts_at=start.isoformat(), recurrence="FREQ=DAILY;COUNT=2").json
    assert "next_at" not in put(topic, cron="@daily", ends_at=start.isoformat()).json


@pytest.mark.parametrize("timing, change", [
    ({"cron": "0 9 * * *"}, {"cron": "0 10 * * *"}),
    ({"cron": "0 9 * * *"}, {"time_zone": "Asia/Tokyo"}),
    ({"cron": "0 9 * * *"}, {"starts_at": "2091-01-01T00:00:00Z"}),
    ({"cron": "0 9 * * *"}, {"ends_at": "2090-01-01T08:00:00Z"}),
    ({"every_ms": 86_400_000, "starts_at": "2020-01-01T00:00:00Z"}, {"every_ms": 86_400_001}),
    ({"recurrence": "FREQ=YEARLY", "starts_at": "2020-01-01T00:00:00Z"}, {"recurrence": "FREQ=YEARLY;COUNT=1"}),
])
def test_a_change_of_one_timing_field_moves_the_next_occurrence(topic, timing, change):
    timing = {"starts_at": "2090-01-01T00:00:00Z"} | timing
    before = put(topic, **timing).json["next_at"]
    assert expect(put(topic, **timing | change), 200).get("next_at") != before


@pytest.mark.parametrize("cron, words", [
    ("* * * *", "five fields"), ("0 0 0 * * * 2030", "five fields"), ("@reboot", "five fields"), (" ", "five fields"),
    ("60 * * * * *", "The second"), ("60 * * * *", "The minute"), ("*/0 * * * *", "The minute"),
    ("*/90 * * * *", "The minute"), ("1,,2 * * * *", "The minute"), ("-1 * * * *", "The minute"),
    ("0 24 * * *", "The hour"), ("0 22-2 * * *", "The hour"), ("0 ? * * *", "The hour"),
    ("0 0 0 * *", "day of the month"), ("0 0 15W * *", "day of the month"), ("0 0 * 13 *", "The month"),
    ("0 0 * * 8", "day of the week"), ("0 0 * * 1#6", "day of the week"), ("0 0 * * L", "day of the week"),
    ("0 0 30 2 *", "such a day"),
])
def test_a_bad_expression_names_its_field(topic, cron, words):
    error, = expect(put(topic, cron=cron), 422)["errors"]
    assert error["pointer"] == "/cron" and words in error["detail"]


@pytest.mark.parametrize("settings, pointer", [
    ({}, "/cron"), ({"cron": "@daily", "every_ms": 1000}, "/cron"), ({"every_ms": 999}, "/every_ms"),
    ({"cron": "@daily", "time_zone": "Mars/Olympus"}, "/time_zone"), ({"recurrence": "FREQ=DAILY"}, "/starts_at"),
    ({"recurrence": "FREQ=OFTEN", "starts_at": "2090-01-01T00:00:00Z"}, "/recurrence"),
    ({"cron": "@daily", "starts_at": "2090-01-02T00:00:00Z", "ends_at": "2090-01-01T00:00:00Z"}, "/ends_at"),
    ({"cron": "@daily", "message": {}}, "/message/body"),
    ({"cron": "@daily", "message": {"body": "x" * 20_000}}, "/message/body"),
    ({"cron": "@daily", "message": {"body": "!", "encoding": "base64"}}, "/message/body"),
    ({"cron": "@daily", "message": {"body": "x", "headers": {"schedule": "mine"}}}, "/message/headers"),
])
def test_bad_settings_name_their_member(topic, settings, pointer):
    assert [error["pointer"] for error in expect(put(topic, **settings), 422)["errors"]] == [pointer]
