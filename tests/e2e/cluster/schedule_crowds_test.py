"""A thousand schedules for one instant delay no other account's schedule, and drop nothing."""
import contextlib
import itertools
import time
from datetime import datetime, timezone

import pytest

from harness import settings
from harness.client import ok
from rig.simulation.lab import SimulatedLab, impaired_routes
from rig.simulation.world import Route
from two_sets import FLAGS, partition_of_name

pytestmark = [pytest.mark.release, pytest.mark.needs("simulation")]


def lateness(owner, topic, due):
    """Of each published message, in seconds."""
    found, cursor = [], ""
    while cursor is not None:
        page = ok(owner.get(f"{topic}/messages?limit=200" + (cursor and "&from=" + cursor)))
        found += [datetime.fromisoformat(message["published_at"]).timestamp() - due for message in page["items"]]
        cursor = page["next_cursor"]
    return found


@pytest.mark.parametrize("round_trip_s, counts", [
    (0.08, [1000, 1]),
    pytest.param(0.002, [1000, 1], marks=pytest.mark.soak),
    pytest.param(0.08, [10] * 100 + [1], marks=pytest.mark.soak)])
def test_accounts_take_turns(round_trip_s, counts):
    flags = [*FLAGS, "--log-segment-mib", "4"]
    with contextlib.closing(SimulatedLab(settings.BINARY, flags, None, False, 1)) as lab:
        lab.found(3)
        lab.wait_healthy()
        names = (name for n in itertools.count() if partition_of_name(name := f"t{n}") == 1)
        topics = [(lab.members[0].signup(f"owner{n}"), f"/v1/topics/{next(names)}") for n in range(len(counts))]
        due = int(time.time()) + 15
        schedule = {"every_ms": 3_600_000, "starts_at": datetime.fromtimestamp(due, timezone.utc).isoformat(),
                    "missed": "skip", "message": {"body": 1}}
        for (owner, topic), count in zip(topics, counts):
            ok(owner.put(topic, {}))
            for n in range(count):
                ok(owner.put(f"{topic}/schedules/s{n}", schedule))
        assert time.time() < due - 1
        for member in lab.members:
            member.disk.impair(sync_extra_s=0.003)
        with impaired_routes(itertools.permutations(lab.members, 2), Route(delay_s=round_trip_s / 2)):
            time.sleep(due + 3 - time.time())
        late = [lateness(owner, topic, due) for owner, topic in topics]
        assert [len(each) for each in late] == counts
        single, last = late[-1][0], max(map(max, late))
        print(f"the single schedule is {single:.3f} s late, and the last of all {last:.3f} s")
        assert single < last <= 2
