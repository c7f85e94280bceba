"""The console on a slow link and at an overloaded node, and the operator's view of the load."""
import contextlib
import re

import pytest

from console_users import Tab, User
from harness import Node
from harness.browser import Browser
from harness.cli import operate
from shared_fixtures import closing_fixture

pytestmark = [pytest.mark.release, pytest.mark.heavy, pytest.mark.needs("browser")]

KIB = 1024
# Records each part of an upload, and applies the next fault to it: a proxy's status, or what the link does.
LINK = """faults => {
    const send = fetch, now = performance.now.bind(performance)
    let lateMs = 0
    performance.now = () => lateMs
    window.parts = []
    window.fetch = async (url, options) => {
        if (!(options?.body instanceof Blob)) return send(url, options)
        parts.push({method: options.method, kib: options.body.size / 1024, at: now()})
        const fault = faults.shift(), headers = fault === 503 ? {"Retry-After": "1"} : {}
        lateMs += fault === "slow" ? 40000 : 1
        if (typeof fault === "number") return new Response("<html>", {status: fault, headers})
        if (fault === "hangs") await new Promise((_, reject) => { options.signal.onabort = reject })
        const response = await send(url, options)
        if (fault === "lost") throw new TypeError("Failed to fetch")
        return response
    }
}"""
ATTACH = """sizes => {
    const {items, files} = new DataTransfer()
    for (const kib of sizes) items.add(new File([new Uint8Array(kib * 1024).map((_, i) => i % 251)], kib + ".bin"))
    Object.assign(document.querySelector("[type=file][multiple]"), {files}).dispatchEvent(new Event("change"))
}"""


@pytest.fixture(scope="module")
def ada():
    with contextlib.closing(Node("--partitions", "2", "--memory-mib", "256")) as node:
        user = User(node.start(), "ada")
        operate(node, "admin", user.name)
        user.token = node.login(user.name).token
        yield user


browser = closing_fixture(Browser)


@pytest.fixture
def page(browser, ada):
    browser.errors.clear()
    chat = ada.chat(User(ada.node, "bob"))
    with contextlib.closing(Tab(browser, ada, "talks/" + chat)) as tab:
        tab.messages = f"/channels/{chat}/messages"
        tab.has("[type=file][multiple]")
        yield tab
    assert [error for error in browser.errors if not re.search("status of 4|WebSocket connection", error)] == []


def assert_sends(page, ada, sizes):
    page.has(".attached")
    page.lacks(".attached .waits")
    page.type("textarea", "photos")
    page.press("Enter")
    ada.until(page.messages, lambda listed: listed["items"])
    files = ada.call("GET", page.messages)["items"][0]["files"]
    assert [file["size"] // KIB for file in files] == sizes
    for file in files:
        assert ada.request("GET", "/files/" + file["id"]).body == (bytes(range(251)) * 20_000)[:file["size"]]


def test_files_go_one_by_one_in_parts_that_follow_the_link(page, ada):
    page.js(LINK, ["slow"])
    page.js(ATTACH, [3000, 10])
    assert_sends(page, ada, [3000, 10])
    assert [(part["method"], part["kib"]) for part in page.js("parts")] == [
        ("POST", 2048), ("PUT", 256), ("PUT", 512), ("PUT", 184), ("POST", 10)]


def test_a_failed_part_is_sent_again(page, ada):
    page.js(LINK, [413, 408, None, 503, "lost"])
    page.js(ATTACH, [2100])
    assert_sends(page, ada, [2100])
    parts = page.js("parts")
    assert [part["kib"] for part in parts] == [2048, 512, 128, 256, 256, 128, 256, 512, 948]
    assert parts[4]["at"] - parts[3]["at"] > 990


def test_a_removed_file_does_not_hold_up_the_next(page, ada):
    page.js(LINK, ["hangs"])
    page.js(ATTACH, [20, 10])
    page.wait("parts.length === 1")
    page.push("", ".attached button")
    assert_sends(page, ada, [10])


def test_calls_and_sign_ins_wait_for_retry_after_and_jitter(page, ada):
    waits = page.js("""async login => {
        const api = await import(new URL("api.js", document.querySelector("script[type=module]").src))
        const send = fetch, times = {"/v1/auth/login": [], "/v1/api-keys": []}
        const refusal = () => Response.json({status: 503, code: "overloaded", retryable: true},
                                            {status: 503, headers: {"Retry-After": "1"}})
        window.fetch = async (url, init) => times[url]?.push(performance.now()) === 1 ? refusal() : send(url, init)
        Math.random = () => 0.5
        await Promise.all([api.enter("login", {login, password: "correct horse"}), api.call("GET", "/api-keys")])
        return Object.values(times).map(([first, second]) => second - first)
    }""", ada.name)
    assert min(waits) > 1240


def test_the_operator_sees_memory_refusals_and_the_largest_accounts(page, ada):
    hoarder = User(ada.node, "hoarder")
    assert ada.node.client(hoarder.token).post("/v1/files", bytes(3_000_000), raw=True).status == 201
    page.go("operate/load")
    page.has(".banner.good", "keeps up")
    page.has(".pools", "270 MB")
    page.has(".largest tr", hoarder.name + "3 MB")
    page.go("operate/queues")
    page.lacks(".pools")
    metrics = ada.node.probe("/metrics")[1]
    for series, value in (("belfry_overloaded", 1), ('belfry_admission_refused_total{queue="write"}', 1234),
                          ('belfry_admission_delay_seconds{queue="write"}', 0.45),
                          ('belfry_memory_used_bytes{pool="bodies"}', 2.1e7)):
        metrics = re.sub(f"(?m)^{re.escape(series)} .*", f"{series} {value}", metrics)
    page.js("""text => {
        const send = fetch
        window.fetch = async (url, options) => url === "/metrics" ? new Response(text) : send(url, options)
    }""", metrics)
    page.go("operate/load")
    page.has(".banner.bad", "overloaded")
    page.has(".admission tr", "450 ms1,234")
    page.has(".pools tr", "bodies21 MB")
    page.check(".operators")
