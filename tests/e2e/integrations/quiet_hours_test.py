"""The daily hours of do-not-disturb."""
import contextlib
from datetime import datetime, timedelta
from zoneinfo import ZoneInfo

import pytest
from harness.hooks import advance, now_ms, settle
from push_device import FLAGS, Device
from shared_fixtures import node_fixture

QUIET = "/users/me/do-not-disturb"
NIGHT = {"start": "22:00", "end": "07:00", "time_zone": "Europe/Paris"}
node = node_fixture(*FLAGS)


@pytest.fixture
def ada(node):
    with contextlib.closing(Device(node, None)) as device:
        yield device


def local_now(node, zone):
    return datetime.fromtimestamp(now_ms(node) / 1000, ZoneInfo(zone))


@pytest.mark.parametrize("zone", ["Pacific/Kiritimati", "Asia/Kathmandu", "Pacific/Honolulu"])
@pytest.mark.parametrize("start, end", [(-1, 1), (1, 23), (-22, 1), (21, 22)])
def test_the_hours_are_local_and_may_span_midnight(node, ada, zone, start, end):
    now = local_now(node, zone).replace(second=0, microsecond=0)
    times = [now + timedelta(hours=hours) for hours in (start, end)]
    daily = {"start": f"{times[0]:%H:%M}", "end": f"{times[1]:%H:%M}", "time_zone": zone}
    ada.call("PUT", QUIET, {"enabled": False, "daily": daily})
    found = ada.call("GET", QUIET)
    assert (found["enabled"], found["daily_active"]) == (False, start < 0)
    assert datetime.fromisoformat(found["daily_changes_at"]) == times[start < 0]


@pytest.mark.parametrize("field, value", [("start", "24:00"), ("start", "+1:00"), ("end", "22:00"),
                                          ("time_zone", "Mars/Olympus")])
def test_bad_hours_are_named(ada, field, value):
    refused = ada.client.put("/v1" + QUIET, {"enabled": False, "daily": NIGHT | {field: value}})
    assert (refused.status, refused.json["errors"][0]["pointer"]) == (422, "/daily/" + field)


@pytest.mark.parametrize("missing", list(NIGHT))
def test_every_field_is_required(ada, missing):
    daily = {name: value for name, value in NIGHT.items() if name != missing}
    refused = ada.client.put("/v1" + QUIET, {"enabled": False, "daily": daily})
    assert (refused.status, refused.json["errors"][0]["pointer"]) == (422, "/daily/" + missing)


def test_the_hours_stay_until_null_removes_them(ada):
    ada.call("PUT", QUIET, {"enabled": False, "daily": NIGHT})
    assert ada.call("PUT", QUIET, {"enabled": True})["daily"] == NIGHT
    ada.call("PUT", QUIET, {"enabled": False, "daily": None})
    assert ada.call("GET", QUIET) == {"enabled": False, "allow_reminders": False}


def test_a_reminder_waits_for_their_end(node, ada):
    hour = local_now(node, "UTC").hour
    daily = {"start": f"{hour:02}:00", "end": f"{(hour + 2) % 24:02}:00", "time_zone": "UTC"}
    ada.call("PUT", QUIET, {"enabled": False, "daily": daily})
    ada.remind("waits")
    settle(node)
    assert ada.service.posts == []
    advance(node, hours=2)
    assert ada.wait_for("waits") == ["waits"]
