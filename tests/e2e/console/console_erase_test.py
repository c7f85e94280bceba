"""The console erases only what its user has confirmed, "New" never replaces, and Operate says what has happened."""
import contextlib
import json
import operator
import re

import pytest
from authenticator import App
from chains import Place
from console_users import PASSWORD, Tab, User
from erasing_controls import GUARD, PASSED_OVER, PRESS_ALL, click_at, double_click, erasures
from fake_s3 import FakeS3
from harness import Node, free_ports
from harness.browser import AIM, Browser
from harness.cli import operate
from mail_server import MailServer
from shared_fixtures import closing_fixture
from webhook_receiver import Receiver

pytestmark = [pytest.mark.release, pytest.mark.heavy, pytest.mark.needs("browser")]

HOUR_MS = 3600000

browser = closing_fixture(Browser)
smtp = closing_fixture(lambda: MailServer(lambda to: "550 no such user" if to.startswith("nobody") else None))
s3 = closing_fixture(FakeS3)
receiver = closing_fixture(lambda: Receiver(lambda message: 410))


@pytest.fixture(scope="module")
def node(smtp, s3, tmp_path_factory):
    place = Place.in_s3(tmp_path_factory.mktemp("s3"), s3.server_port)
    address = f"127.0.0.1:{free_ports(1)[0]}"
    flags = ["--partitions", "2", "--limits", "off", "--topic-creators", "bots", "--webhook-allow", "127.0.0.1",
             "--public-url", "http://" + address, *smtp.flags[2:],
             "--backup-dir", place.path, "--backup-key-file", str(place.key), *place.s3]
    with contextlib.closing(Node(*flags)) as started:
        started.listen = address
        yield started.start()


@pytest.fixture(scope="module")
def root(node):
    user = User(node, "root")
    operate(node, "admin", user.name)
    user.token = node.login(user.name).token
    return user


@pytest.fixture(scope="module")
def tab(browser, root):
    with contextlib.closing(Tab(browser, root, "me")) as opened:
        opened.call("Page.addScriptToEvaluateOnNewDocument", source=GUARD)
        opened.js(GUARD)
        yield opened
    assert [error for error in browser.errors if not re.search("status of 4|WebSocket", error)] == []


@pytest.fixture
def page(tab):
    yield tab
    tab.js("delete sessionStorage.sent")
    tab.go("me")
    tab.lacks(".operators")


def publish(root, topic, n=1):
    return root.call("POST", f"/topics/{topic}/messages", {"messages": [{"body": "job", "tenant": "acme"}] * n})["ids"]


def fail(root, topic, n):
    path = f"/topics/{topic}/groups/g/"
    taken = root.call("POST", path + "receive", {"max": n})["messages"]
    root.call("POST", path + "fail", {"receipts": [one["receipt"] for one in taken]})
    return [one["id"] for one in taken]


def plant(root, topic):
    """Its group g has 3 ready jobs, 1 in flight and 5 dead letters. Returns a function that counts them."""
    root.call("PUT", "/topics/" + topic, {"visibility_ms": HOUR_MS})
    publish(root, topic, 9)
    fail(root, topic, 5)
    root.call("POST", f"/topics/{topic}/groups/g/receive", {})
    counts = operator.itemgetter("depth", "in_flight", "dead_letters")
    return lambda: list(counts(root.call("GET", f"/topics/{topic}/groups/g")))


def show(page, view, tab=None):
    page.go(view)
    if tab:
        page.push("", f".page-tabs [name={tab}]")


def lists(page, *lines):
    page.wait(f"[...document.querySelectorAll('.goes li')].map(one => one.textContent).join() == {','.join(lines)!r}")


@pytest.fixture
def views(node, root, receiver):
    """(view, what to click there, what shows that it has loaded, its controls that erase)"""
    plant(root, "all")
    root.call("PUT", "/topics/all/schedules/daily", {"every_ms": 24 * HOUR_MS, "message": {"body": "x"}})
    root.call("PUT", "/topics/all/groups/g", {"paused": True})
    root.call("PUT", "/topics/all/groups/g/webhook", {"url": receiver.url})
    root.call("PUT", "/cluster/event-route", {"topic": "all", "events": ["reminder.fired"]})
    root.call("POST", "/auth/invitations", {})
    root.call("PUT", "/users/me/scripts/incoming", {"source": "log('x')"})
    root.community()
    victim = User(node, "victim")
    victim.call("POST", "/api-keys", {"name": "key"})
    app = App(victim.call("POST", "/users/me/second-factor", {"password": PASSWORD})["secret"])
    victim.call("POST", "/users/me/second-factor/confirm", {"code": app.code()})
    group, tab = "operate/queues/all/g", ".page-tabs [name={}]".format
    yield [
        ("operate", [], [".node-table .menu", ".backup"], ["menu:Remove permanently"]),
        ("operate/queues/all", [tab("setup")], [".schedules .actions"],
         ["Delete topic", "Erase all messages", "Delete"]),
        (group, [tab("jobs-ready")], [".erase"], ["Delete"]),
        (group, [tab("jobs-dead")], [".drop"], ["Delete all", "Delete"]),
        (group, [tab("setup")], [".webhook .bad"], ["Delete webhook", "Purge", "Delete group"]),
        (group, [".aside .tenants button"], [".tenant form", ".tenant .erase"], ["Delete", "Erase the tenant’s jobs"]),
        ("operate/accounts/" + victim.name, [".accounts:not(:has(li + li)) .what", ".event-route summary"],
         [".about > .sessions", ".keys li", ".event-route [role=status]"],
         ["Disable", "Turn off two-factor authentication", "Delete", "Sign out everywhere", "Revoke", "Stop routing"]),
        ("operate/invitations", [], ["td button"], ["Revoke"]),
        ("operate/communities", [], ["td button"], ["Delete"]),
        ("me/scripts", [], [".programs .bad"], ["Delete"]),
        ("me/security", [], [".sessions button"], ["Revoke", "Sign out everywhere", "Revoke all other access"]),
    ]
    root.call("DELETE", "/cluster/event-route")


def test_each_control_asks_first_and_a_double_click_or_a_reload_confirms_nothing(page, views):
    def arrive(view, clicks, signs):
        page.go(view)
        for selector in clicks:
            page.push("", selector)
        for selector in signs:
            page.has(selector)

    def use(control):
        if control.startswith("menu:"):
            page.push("", "main .menu > button")
        double_click(page, control.removeprefix("menu:"))
        page.has("dialog .danger:enabled")

    for *place, controls in views:
        page.js("sessionStorage.sent = ''")
        arrive(*place)
        assert page.js(PRESS_ALL, PASSED_OVER) == controls, place
        assert erasures(page) == [], place
        page.js("sessionStorage.sent = ''")
        for control in controls:
            use(control)
            x, y = page.js(AIM, "dialog .danger")
            page.js("endAim()")
            click_at(page, x, y, 2)  # as if the dialog had put its button under the pointer
            page.js("document.querySelector('dialog .danger').focus()")
            page.call("Input.dispatchKeyEvent", type="keyDown", key="Enter", text="\r", autoRepeat=True)  # a held key
            page.has("dialog .danger:enabled")
            page.reload()
            assert page.js("sessionStorage.sent") == "", control
            arrive(*place)
        page.go("me")
        page.lacks(".operators")


def test_purge_names_all_that_goes_and_spares_a_later_job(page, root):
    counts = plant(root, "purged")
    show(page, "operate/queues/purged/g", "setup")
    page.push("Purge")
    lists(page, "3 ready", "1 in flight", "5 dead letters")
    page.has("dialog", "The group g of purged")
    publish(root, "purged")
    page.submit()
    page.has("dialog .error", "More jobs have arrived")
    lists(page, "4 ready", "1 in flight", "5 dead letters")
    page.check()
    assert counts() == [4, 1, 5]
    publish(root, "purged")
    page.submit(later=True)
    page.has(".news", "g was purged")
    page.lacks(".news button", "Undo")
    assert counts() == [0, 0, 0]


def test_dead_letters_go_as_counted_and_notices_have_the_responses_count(page, root):
    counts = plant(root, "dying")
    show(page, "operate/queues/dying/g", "jobs-dead")
    page.has(".drop")
    first = page.texts(".jobs-dead .bodies b")[0]
    page.push("", ".jobs-dead .bodies")  # the list now stays as it is
    root.call("DELETE", "/topics/dying/groups/g/dead-letters/" + first)
    double_click(page, "Redrive")
    page.has(".news", "0 messages redriven")
    page.push("Delete all")
    lists(page, "4 dead letters")
    fail(root, "dying", 1)
    page.submit()
    lists(page, "5 dead letters")
    assert counts() == [2, 1, 5]
    page.has("dialog .danger:enabled")
    double_click(page, "Delete all", "dialog button")
    page.has(".news", "5 dead letters deleted")
    assert counts() == [2, 1, 0]


def test_a_slow_deletion_does_not_take_the_user_from_another_page(page, root):
    plant(root, "slow")
    show(page, "operate/queues/slow/g", "setup")
    page.push("Delete group")
    page.js("""{ const real = fetch
        window.fetch = (url, init) => init?.method !== "DELETE" ? real(url, init)
            : new Promise(done => { window.fetch = real; window.release = () => done(real(url, init)) }) }""")
    page.submit()
    page.wait("'release' in window")
    page.go("operate/queues/slow")
    page.push("New schedule")
    page.fill(name="tides", kind="every_ms", timing="6300", body='{"a": 1}')
    page.js("release()")
    page.has(".news", "g was deleted")
    page.submit()
    page.has(".schedules .timing", "every 105 min")
    assert root.call("GET", "/topics/slow/schedules/tides")["message"]["body"] == {"a": 1}


def test_an_account_is_disabled_and_deleted_at_the_confirmation_and_undo_restores_a_role(node, page, root):
    user = User(node, "leaver")
    page.go("operate/accounts/" + user.name)
    page.push(user.name, ".accounts .what")
    page.push("Make administrator")
    page.push("Undo")
    page.has(".about button", "Make administrator")
    assert root.call("GET", "/users?q=" + user.name)["items"][0].get("role") != "admin"
    node.login(user.name)
    page.push("Disable", ".about button")
    page.has(".goes", "session")
    page.submit()
    page.has(".news", "can no longer sign in")
    page.lacks(".waiting")
    assert page.texts(".about > h2 + .hint") == ["None."]
    page.push("Delete", ".about button")
    page.has("dialog", user.name)
    page.submit()
    page.has(".news", "was deleted")
    assert root.request("GET", "/users/" + user.name).status == 404


def test_a_shorter_retention_asks_first_and_the_form_has_the_topics_values(page, root):
    root.call("PUT", "/topics/aging", {})
    topic = root.call("GET", "/topics/aging")
    show(page, "operate/queues/aging", "setup")
    shown = page.js("Object.fromEntries(new FormData(document.querySelector('.topic-settings form')))")
    assert (int(shown["max_attempts"]), int(shown["backoff_max_ms"]) * 1000, "scope_by_tenant" in shown) == (
        topic["max_attempts"], topic["backoff_max_ms"], topic["scope_by_tenant"])
    page.fill(retention_ms="1")
    page.push("Save", ".topic-settings button")
    lists(page, "messages older than 1 hr, also unfinished ones")
    assert root.call("GET", "/topics/aging") == topic
    page.submit()
    page.has(".news", "Saved")
    assert root.call("GET", "/topics/aging") | {"updated_at": 0} == topic | {"retention_ms": HOUR_MS, "updated_at": 0}


def test_new_never_replaces(page, root, receiver):
    path = "/topics/named"
    root.call("PUT", path, {})
    root.call("PUT", path + "/groups/workers", {})
    root.call("PUT", path + "/groups/hooked/webhook", {"url": receiver.url})
    root.call("PUT", path + "/schedules/daily", {"every_ms": 24 * HOUR_MS, "message": {"body": "first"}})

    def refused(button, **fields):
        page.push("", f"button[name={button}]")
        page.submit(**fields)
        page.has("dialog [aria-invalid] + .error", "This name already exists")
        page.push("Cancel", "dialog button")
        page.lacks("dialog")
    page.go("operate/queues/named")
    refused("new-group", name="workers")
    refused("new-schedule", name="daily", timing="@hourly", body="second")
    refused("new-webhook", name="workers", url=receiver.url + "/other")
    page.js("""{ const real = fetch  // the other operator's group comes just after this page has looked for it
        window.fetch = (url, init) => real(url.endsWith("/groups/hooked") ? url + "-not-yet" : url, init) }""")
    refused("new-webhook", name="hooked", url=receiver.url + "/other")
    page.go("operate/queues")
    refused("new-topic", topic="named")
    assert root.call("GET", path + "/groups/hooked/webhook")["url"] == receiver.url
    assert root.request("GET", path + "/groups/workers/webhook").status == 404
    assert root.call("GET", path + "/schedules/daily")["message"]["body"] == "first"


def test_queues_says_what_is_stopped_and_its_labels_keep_apart(page, root, receiver):
    root.call("PUT", "/topics/Stopped", {"partitions": 2})
    root.call("PUT", "/topics/Stopped/groups/idle", {"paused": True})
    root.call("PUT", "/topics/Stopped/groups/gone/webhook", {"url": receiver.url})
    root.until("/topics/Stopped/groups", lambda groups: len(groups["items"]) == 2)
    show(page, "operate/queues/Stopped/gone", "setup")
    page.has(".webhook .bad")
    publish(root, "Stopped", 3)
    page.has(".webhook .error", "This webhook is disabled")
    page.go("operate/queues")
    page.type(".search input", "sTOP")
    page.wait("document.querySelectorAll('.stacked tbody tr').length === 2")
    assert sorted(page.texts(".stacked .badge")) == ["paused", "webhook disabled"]
    page.check("main")
    page.js("localStorage.setItem('belfry.language', 'fr')")
    page.look(width=360)
    page.reload()
    page.has(".stacked .badge", "suspendu")
    fits = page.js("[...document.querySelectorAll('.stacked [data-label]')]"
                   ".every(one => one.scrollWidth <= one.clientWidth)"
                   " && parseFloat(getComputedStyle(document.querySelector('.stacked tbody tr')).columnGap) >= 8")
    page.js("localStorage.removeItem('belfry.language')")
    page.look(width=1280)
    page.reload()
    assert fits


def test_the_banner_says_that_the_next_failure_stops_the_cluster(page):
    page.js("""{ const real = window.realFetch = fetch
        window.fetch = async (url, init) => {
            if (url !== "/v1/cluster") return real(url, init)
            const cluster = await (await real(url, init)).json(), [node] = cluster.nodes
            const nodes = [node, {...node, id: "2"}]
            return Response.json({...cluster, advice: undefined, failures_tolerated: 0, nodes})
        } }""")
    page.go("operate")
    page.has(".banner.bad", "2 nodes are up. The next failure")
    page.js("void (window.fetch = realFetch)")


def test_the_search_of_logs_keeps_what_is_typed(page):
    page.go("operate/logs")
    page.type("[name=q]", "status>=4")
    page.click(".search [type=checkbox]")
    page.js("(one => { one.value = '1h'; one.dispatchEvent(new Event('change')) })"
            "(document.querySelector('.search select'))")
    page.js("new Promise(done => requestAnimationFrame(() => setTimeout(done)))")
    page.has(".entries")
    assert page.js("document.querySelector('[name=q]').value") == "status>=4"


def test_a_backup_goes_to_s3_and_the_page_says_when_it_looked(page, s3):
    page.go("operate")
    page.push("Back up now")
    page.has(".backup li")
    page.has(".backup .hint", "last looked for backups on")
    assert "prefix/" + page.js("document.querySelector('.backup li p').title") in s3.objects
    page.check(".backup")


def test_the_test_email_arrives_or_the_page_says_why_not(page, smtp):
    page.go("operate/settings")
    for address, text in ("nobody@example.org", "550"), ("ada@example.org", "has accepted it"):
        page.fill(to=address)
        page.push("Send", ".test-mail button")
        page.has(".test-mail [role=status]", text)
    assert (len(smtp.to("ada@example.org")), smtp.to("nobody@example.org")) == (1, [])


def test_docs_keeps_numbers_takes_any_body_and_asks_before_a_delete(node, page, root):
    root.call("PUT", "/topics/exact", {})
    page.open(f"http://127.0.0.1:{node.port}/docs#/publishMessages")
    page.fill(topic="exact")
    number = "12345678901234567890"
    for body in '"hi"', "5", "null", '{"messages": [{"body": {"id": %s}}]}' % number:
        page.js("text => (one => { one.value = text; one.dispatchEvent(new Event('input')) })"
                "(document.querySelector('textarea'))", body)
        page.has(".example pre", "--data-raw " + (body if body.isalnum() else f"'{body}'"))
    page.push("JavaScript")
    page.has(".example pre", json.dumps(body))
    page.push("Send as")
    page.has(".answer h2", "201")
    page.go("listMessages")
    page.has("h1", "Browse")
    page.push("Send as")
    page.has(".answer pre[aria-label=Body]", f'"id": {number}')
    page.go("deleteTopic")
    page.has("h1", "Delete a topic")
    double_click(page, "Send as " + root.name)
    page.check()
    assert root.request("GET", "/topics/exact").status == 200
    page.submit()
    page.has(".answer h2", "204")
    page.open(f"http://127.0.0.1:{node.port}/")


def test_an_ordinary_account_is_not_offered_a_new_topic(node, browser):
    """It comes last: its user takes the browser's cookies."""
    with contextlib.closing(Tab(browser, User(node, "plain"), "me/topics")) as page:
        page.has(".operators .hint", "ask an administrator")
        page.lacks("[name=new-topic]")
        page.lacks(".empty", "New topic")
