"""What a calendar feed costs does not depend on the reminders that it leaves out."""
import pytest

from harness.client import ok
from harness.processes import cpu_seconds
from shared_fixtures import node_fixture

node = node_fixture("--partitions", "1", "--limits", "off")


@pytest.mark.speed
@pytest.mark.release
def test_done_reminders_do_not_slow_a_full_feed(node):
    ada = node.signup("ada")
    url = ok(ada.post("/v1/reminders/feed"))["url"]

    def cost_after(count, **fields):
        for _ in range(count):
            ok(ada.post("/v1/reminders", {"title": "x", **fields}))
        before = cpu_seconds(node.process.pid)
        for _ in range(50):
            assert ada.get(url).text.count("BEGIN:VEVENT") == 1000
        return cpu_seconds(node.process.pid) - before

    alone, beside = cost_after(1000, due_at="2099-01-01"), cost_after(8000, due_at="2020-01-01", completed=True)
    print(f"CPU for 50 feeds: {alone:.2f} s alone, {beside:.2f} s beside done reminders")
    assert beside <= 2 * alone
