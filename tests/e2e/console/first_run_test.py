"""A newcomer's way to the cluster in Chromium, and what the page's drill reports."""
import os
import re
import shutil
import subprocess

import pytest

from browser import BrowserTest
from console_users import Tab, User
from harness import ports, settings
from harness.cli import succeeds

pytestmark = [pytest.mark.release, pytest.mark.needs("browser")]
STATES = ("Object.fromEntries([...document.querySelectorAll('tbody .state')]"
          ".map(state => [state.closest('tr').querySelector('th').textContent, state.textContent]))")
# Mistreats the third write, and lets the drill end after the sixth. No node restarts.
FAULTY_FETCH = """fault => {
    const real = window.realFetch ??= fetch
    let writes = 0, restarted = false
    window.fetch = async (url, init) => {
        if (url.endsWith("/restart")) return Response.json({restarted: restarted = true})
        if (url.endsWith("/v1/cluster") && restarted && writes > 5) {
            const cluster = await (await real(url, init)).json()
            return Response.json({...cluster, nodes: cluster.nodes.map(node => ({...node, since: "later"}))})
        }
        if (init?.method !== "PATCH") return real(url, init)
        if (++writes === 5 && fault === "late") return real(url, init).finally(() => real(url, window.late))
        if (writes !== 3) return real(url, init)
        if (fault === "dropped") return Response.json({})
        if (fault === "renamed") return real(url, {...init, body: '{"title":"mine"}'}).then(() => real(url, init))
        if (fault === "late") window.late = {...init, signal: null}
        else await real(url, init)
        throw new TypeError("no response")
    }
}"""


class FirstRun(BrowserTest):
    @pytest.fixture(autouse=True)
    def checkout(self, tmp_path):
        """Nothing is installed or built in it."""
        self.folder = tmp_path
        links = {f"tools/{name}": settings.ROOT / "tools" / name for name in ("up", "down", "pid")}
        links |= {"tools/deps": shutil.which("true"), "stubs/cmake": shutil.which("true"),
                  "build/belfry": os.path.abspath(settings.BINARY)}
        for name, target in links.items():
            (tmp_path / name).parent.mkdir(exist_ok=True)
            (tmp_path / name).symlink_to(target)
        yield
        self.shell("tools/down")

    def shell(self, command):
        return subprocess.check_output(["bash", "-c", f"PATH=stubs:$PATH; {command}"], cwd=self.folder, text=True)

    def tab(self, user, view):
        tab = Tab(self.browser, user, view)
        self.addCleanup(tab.close)
        return tab

    @pytest.mark.failover
    def test_the_hints_of_tools_up_lead_to_the_cluster_and_to_the_node_that_is_down(self):
        self.expect_errors("ERR_|WebSocket|status of 50[34]")
        output = self.shell(f"BELFRY_PORT={ports.free_range(3, 1000)} tools/up -- --partitions 2 " +
                            " ".join(settings.CHEAP_HASHING))
        first_hint = re.search(r"^  \w.*", output, re.M)[0]
        page = self.page(re.search(r"http\S+", first_hint)[0], width=1280)
        for name, text in ("username", "root"), ("email", "root@example.org"), ("password", "correct horse"):
            page.type(f"[name={name}]", text)
        page.follow("button")
        page.wait(f"Object.values({STATES}).join() == 'up,up,up' && localStorage.getItem('belfry.nodes')")
        addresses = dict(re.findall(r"node (\d) is ([\d.]+:\d+)", output))
        self.assertEqual(set(page.js(STATES)), set(addresses.values()))

        command, number = re.search(r"(kill .*node(\d)\));", output).groups()
        self.shell(command)
        page.wait(f"{STATES}['{addresses[number]}'] == 'unreachable'")
        page.wait(f"Object.values({STATES}).sort().join() == 'unreachable,up,up'")

    def test_operate_says_whom_it_is_for_and_follows_the_role(self):
        self.expect_errors("status of 401|WebSocket")
        ada = User(self.node, "ada")
        tab = self.tab(ada, "operate")
        tab.has("main", "for administrators")
        tab.has("main code", "belfry admin")
        succeeds("admin", ada.name, "--data", self.node.data)
        tab.js("dispatchEvent(new Event('focus'))")
        tab.has("nav", "Operate")
        tab.has("tbody .state", "up")

    def test_the_drill_notices_one_lost_write_but_not_a_repeated_one(self):
        self.expect_errors("status of 412")
        ada = User(self.node, "ada")
        succeeds("admin", ada.name, "--data", self.node.data)
        tab = self.tab(ada, "operate/drill")
        tab.has(".lead", "this page’s own")
        for fault, banner, text in (("unanswered", "good", "were kept"), ("dropped", "bad", "Lost writes: 1 of"),
                                    ("late", "good", "were kept"), ("renamed", "good", "were kept")):
            tab.js(FAULTY_FETCH, fault)
            tab.click(".operators .buttons button")
            tab.has(f".banner.{banner}", text)
