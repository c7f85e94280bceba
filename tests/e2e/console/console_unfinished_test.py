"""The console's cluster view shows nodes whose settings differ, and a held upgrade."""
import pytest

from browser import BrowserTest
from cluster import Cluster
from harness.cli import operate

pytestmark = pytest.mark.needs("browser")


class Unfinished(BrowserTest):
    def test_differing_settings_and_a_hold_are_shown(self):
        cluster = Cluster(3, "--partitions", "1", start=False)
        self.addCleanup(cluster.close)
        first, _, third = cluster.nodes
        third.flags += ["--private", "--signup", "closed"]
        cluster.start()
        first.signup("ada")
        operate(first, "admin", "ada")
        operate(first, "upgrade", "hold")

        self.start_browser()
        page = self.page(width=1200, height=900).open_as_stranger(f"http://127.0.0.1:{first.port}/")
        page.click("main p a")
        page.type("[name=login]", "ada")
        page.type("[name=password]", "correct horse")
        page.press("Enter")
        page.click("a[href='#/operate']")
        page.sees(f"Settings that differ on {third.peer_listen}: signup, private")
        page.sees("belfry upgrade finish")
