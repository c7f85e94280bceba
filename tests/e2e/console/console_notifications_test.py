"""The console's service worker, its switch for notifications, and the bar of ringing reminders, in Chromium.

The browser resolves no names, and its PushManager is replaced by one that returns the local push service's
subscription. What that service decrypts is delivered to the service worker through DevTools.
"""
import contextlib
import itertools
import json
import subprocess
from datetime import datetime, timezone

import pytest
from accessibility import AXE, DEPS
from harness import wait
from harness.browser import Browser
from push_service import PushService
from shared_fixtures import node_fixture

pytestmark = [pytest.mark.release, pytest.mark.needs("browser", "npm")]
names = (f"user{number}" for number in itertools.count())

PUSH_MANAGER = """if (window.PushManager) {
    const subscription = key => key && {
        options: {applicationServerKey: Uint8Array.from(atob(key.replaceAll("-", "+").replaceAll("_", "/")),
                                                        letter => letter.charCodeAt(0)).buffer},
        toJSON: () => (%s),
        unsubscribe: async () => localStorage.removeItem("subscribed")}
    PushManager.prototype.getSubscription = async () => subscription(localStorage.getItem("subscribed"))
    PushManager.prototype.subscribe = async ({applicationServerKey}) =>
        subscription(localStorage.subscribed = applicationServerKey)
}"""
# Chromium forgets a notification that is listed while it is still being shown, so the tests first wait for that.
COUNT_SHOWN = """{
    const show = ServiceWorkerRegistration.prototype.showNotification.bind(registration)
    self.shownCount = 0
    registration.showNotification = (...note) => show(...note).then(() => { shownCount++ })
}"""
SHOWN = """registration.getNotifications()
    .then(all => all.map(({title, body, actions}) => [title, body, actions.map(one => one.title)]))"""
CLICK = """registration.getNotifications().then(([notification]) => new Promise(waitUntil => dispatchEvent(
    Object.assign(new NotificationEvent("notificationclick", {notification, action: "%s"}), {waitUntil}))))"""
RINGING = "[...document.querySelectorAll('.ringing strong')].map(one => one.innerText).sort().join() === %s"
ACTIONS = ["Done", "Snooze 10 min"]

node = node_fixture("--partitions", "2", "--limits", "off", "--webhook-allow", "127.0.0.1")


@pytest.fixture(scope="module")
def browser(node):
    with contextlib.closing(Browser("--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", full=True)) as started:
        started.call("Browser.grantPermissions", permissions=["notifications"])
        yield started


class User:
    """A new user, signed in to a tab. Errors of the page fail the test, unless they contain an `expected` text."""
    expected = ()

    def __init__(self, node, browser):
        self.browser, self.name, self.origin = browser, next(names), f"http://127.0.0.1:{node.port}"
        self.client = node.signup(self.name)
        self.service = PushService(self.client.get("/v1/push/key").json["public_key"])
        browser.call("Storage.clearCookies")
        browser.errors.clear()
        self.page = browser.page()
        self.page.call("Page.addScriptToEvaluateOnNewDocument",
                       source=PUSH_MANAGER % json.dumps(self.service.subscription()))
        self.page.open(self.origin + "/#/me/notifications")
        self.module("api", "enter('login', {login: '%s', password: 'correct horse'})" % self.name)
        self.page.wait("document.querySelector('nav') !== null")

    def module(self, name, call):
        self.page.js(f"import(document.querySelector('script').src.replace('main', '{name}')).then(m => m.{call})")

    def remind(self, title, **more):
        body = {"title": title, "due_at": datetime.now(timezone.utc).isoformat(timespec="milliseconds"), **more}
        return "/v1/reminders/" + self.client.post("/v1/reminders", body).json["id"]

    def subscriptions(self):
        return self.client.get("/v1/push/subscriptions").json["items"]

    def switch(self):
        self.page.wait("document.querySelector('[role=switch]') && !document.querySelector('.waiting')")
        self.page.js("document.querySelector('[role=switch]').click()")

    def turn_on(self):
        self.switch()
        self.page.sees("They also arrive while belfry is closed.")

    def close(self):
        if self.page:
            self.page.close()
        self.service.close()
        assert [error for error in self.browser.errors if not any(part in error for part in self.expected)] == []


@pytest.fixture
def user(node, browser):
    with contextlib.closing(User(node, browser)) as made:
        yield made


class Worker:
    """The service worker, reached through a blank tab. It keeps running while DevTools is attached."""

    def __init__(self, browser, origin):
        self.browser, self.blank, self.origin, self.registration, self.count = browser, browser.page(), origin, None, 0
        self.blank.handle = self.hear
        self.blank.call("ServiceWorker.enable")
        browser.until(lambda: self.registration, "the service worker's registration")
        self.blank.call("ServiceWorker.startWorker", scopeURL=origin + "/")
        target, = wait("the worker runs", lambda: self.targets("service_worker"))
        self.session = browser.call("Target.attachToTarget", targetId=target, flatten=True)["sessionId"]
        wait("the worker has its script", lambda: self.js("typeof receive") == "function")
        self.js(COUNT_SHOWN)

    def close(self):
        self.browser.call("Target.detachFromTarget", sessionId=self.session)
        self.blank.close()

    def hear(self, method, params):
        if method == "ServiceWorker.workerRegistrationUpdated" and params["registrations"]:
            self.registration = params["registrations"][0]["registrationId"]

    def deliver(self, payload):
        self.blank.call("ServiceWorker.deliverPushMessage", origin=self.origin, registrationId=self.registration,
                        data=json.dumps(payload))

    def targets(self, kind):
        return [one["targetId"] for one in self.browser.call("Target.getTargets", filter=[{}])["targetInfos"]
                if one["type"] == kind and one["url"].startswith(self.origin)]

    def js(self, text):
        result = self.browser.call("Runtime.evaluate", self.session, expression=text, awaitPromise=True,
                                   returnByValue=True)
        assert "exceptionDetails" not in result, result
        return result["result"].get("value")

    def shows(self, notification):
        self.count += 1
        wait("a notification is shown", lambda: self.js("shownCount") == self.count, timeout=60, interval=0.05)
        assert self.js(SHOWN) == [notification]

    def shows_nothing(self):
        wait("the notification closes", lambda: self.js(SHOWN) == [], timeout=60, interval=0.05)


@pytest.fixture
def worker(user, browser):
    user.turn_on()
    with contextlib.closing(Worker(browser, user.origin)) as found:
        yield found


def test_a_push_shows_and_its_actions_work_with_no_page_open(node, user, worker):
    assert [one["endpoint"] for one in user.subscriptions()] == [user.service.url]
    user.page.close()
    user.page = None
    wait("no console is open", lambda: worker.js("clients.matchAll({includeUncontrolled: true})") == [])

    def push(title, **more):
        path = user.remind(title, **more)
        wait("the push arrives", lambda: title in user.service.titles())
        worker.deliver(user.service.received()[-1])
        return path

    path = push("Call the dentist", content="before noon")
    worker.shows(["Call the dentist", "before noon", ACTIONS])
    worker.js(CLICK % "snooze")
    assert "snoozed_until" in user.client.get(path).json
    worker.shows_nothing()

    path = push("Water the plants", recurrence="FREQ=DAILY")
    worker.shows(["Water the plants", "Due now.", ACTIONS])
    fired = user.client.get(path).json
    worker.blank.call("Network.deleteCookies", name="belfry_session", url=user.origin)  # as it expires
    worker.js(CLICK % "done")
    following = user.client.get(path).json
    assert following["due_at"] > fired["due_at"]

    worker.shows_nothing()
    worker.deliver(user.service.received()[-1])  # as on another device, which still shows the finished occurrence
    worker.shows(["Water the plants", "Due now.", ACTIONS])
    worker.js(CLICK % "done")
    assert user.client.get(path).json == following
    worker.shows_nothing()

    friend = node.signup("friend")
    chat = friend.post("/v1/direct", {"usernames": [user.name]}).json["id"]
    friend.post(f"/v1/channels/{chat}/messages", {"text": "**Lunch** _at_ [Mo](https://example.org/)? `*a*` 2*3*4"})
    wait("the message is pushed", lambda: "friend" in user.service.titles())
    worker.deliver(user.service.received()[-1])
    worker.shows(["friend", "Lunch at Mo? *a* 2*3*4", []])
    assert worker.js("registration.getNotifications().then(([one]) => one.data.address)") == "#/talks/" + chat
    worker.js("registration.getNotifications().then(([one]) => one.close())")
    # A page that was open for a few seconds has stored the console's own files. Nothing of the user's is stored.
    cached = worker.js("""caches.keys()
        .then(names => Promise.all(names.map(name => caches.open(name).then(cache => cache.keys()))))
        .then(requests => requests.flat().map(request => new URL(request.url).pathname))""")
    assert [path for path in cached if path not in ("/", "/favicon.ico") and not path.startswith("/console/")] == []


def test_requests_and_channel_messages_show_and_an_older_push_replaces_no_newer_one(user, worker):
    user.page.close()
    user.page = None
    wait("no console is open", lambda: worker.js("clients.matchAll({includeUncontrolled: true})") == [])
    message = {"type": "channel_message", "title": "bob", "channel": "c", "channel_name": "news", "space": "s"}
    for payloads, shown, address in (
            ([{"type": "friend_request", "id": "1", "title": "bob"}],
             ["bob sent you a friend request", "", []], "#/talks/friends"),
            ([{"type": "assignment", "id": "2", "title": "Milk", "from": "bob"}],
             ["Assigned to you", "Milk", []], "#/reminders"),
            ([{**message, "id": "2a", "body": "pay", "webhook": "w"}],
             ["[Bot] bob (#news)", "pay", []], "#/spaces/s/c"),
            ([{**message, "id": "4", "body": "newer"}, {**message, "id": "3", "body": "older"}],
             ["bob (#news)", "newer", []], "#/spaces/s/c")):
        for payload in payloads:
            worker.deliver(payload)
            worker.shows(shown)
        assert worker.js("registration.getNotifications().then(([one]) => (one.close(), one.data.address))") == address
        worker.shows_nothing()


def test_do_not_disturb_silences_the_page(user, worker):
    user.page.js("document.hasFocus = () => false")
    user.client.put("/v1/users/me/do-not-disturb", {"enabled": True})
    user.page.wait("document.querySelector('nav .moon') !== null")
    user.module("ring", "notify('bob', 'silenced', 'first', '#/talks', 'message')")
    user.client.put("/v1/users/me/do-not-disturb", {"enabled": False})
    user.page.wait("!document.querySelector('nav .moon')")
    user.module("ring", "notify('bob', 'heard', 'second', '#/talks', 'message')")
    worker.shows(["bob", "heard", []])
    worker.js("registration.getNotifications().then(([one]) => one.close())")


def test_the_switch_and_signing_out_end_the_subscription(user, worker):
    user.page.call("Page.bringToFront")
    user.switch()
    wait("the subscription ends", lambda: user.subscriptions() == [])
    user.page.wait("!localStorage.subscribed && !document.querySelector('[role=switch]').checked")
    user.turn_on()
    user.page.js("document.hasFocus = () => false")  # visible, behind another window
    user.module("ring", "notify('bob', 'private words', 'channel', '#/talks', 'message')")
    worker.shows(["bob", "private words", []])
    user.expected = ("401", "WebSocket")  # of requests that cross the sign-out
    user.module("api", "leave()")
    assert user.subscriptions() == []
    user.page.wait("!localStorage.subscribed")
    worker.shows_nothing()


def test_an_expired_session_keeps_the_subscription(user):
    user.turn_on()
    user.expected = ("401", "WebSocket")
    user.browser.call("Storage.clearCookies")
    user.page.arrive(lambda: user.page.call("Page.reload"), "the reload")
    user.module("push", "sync(null)")
    assert user.page.js("'subscribed' in localStorage")


def test_the_reminders_say_when_push_fails(user):
    user.remind("rent")
    user.page.js("PushManager.prototype.subscribe = () => Promise.reject(new Error()); location.hash = '#/reminders'")
    user.module("ring", "choose(true)")
    user.page.sees("This device rings only while belfry is open.")


def test_reminders_ring_until_they_are_handled(user):
    page = user.page
    paths = {title: user.remind(title) for title in ("dismiss", "done", "elsewhere", "snooze")}
    page.wait(RINGING % json.dumps(",".join(paths)))
    page.arrive(lambda: page.call("Page.reload"), "the reload")
    page.wait(RINGING % json.dumps(",".join(paths)))
    page.wait("document.querySelector('.ringing .total')?.textContent === '4 reminders are due'")
    modules = subprocess.run([DEPS, "--npm"], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()
    with open(modules + "/axe-core/axe.min.js") as source:
        page.js(source.read())
    page.wait("document.querySelector('[role=switch]') && !document.querySelector('.waiting')")
    assert page.js(AXE, None) == []
    done = dict(paths)
    for title, path in done.items():
        if title == "elsewhere":
            user.client.patch(path, {"completed": True})
        else:
            page.click(f"#ringing-{path.rpartition('/')[2]} + [role=group] [name={title}]")
        del paths[title]
        page.wait(RINGING % json.dumps(",".join(paths)))
    after = {title: user.client.get(path).json for title, path in done.items()}
    assert [title for title in after if after[title]["completed"]] == ["done", "elsewhere"]
    assert [title for title in after if "snoozed_until" in after[title]] == ["snooze"]
    assert user.client.get("/v1/reminders?scope=ringing").json["items"] == []


def test_the_console_can_be_installed(user):
    assert user.page.call("Page.getInstallabilityErrors")["installabilityErrors"] == []
    manifest = user.page.call("Page.getAppManifest")
    assert (manifest["errors"], json.loads(manifest["data"])["display"]) == ([], "standalone")
    assert "max-age" not in user.client.get("/sw.js").headers["Cache-Control"]
