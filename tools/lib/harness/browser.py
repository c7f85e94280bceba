"""A real browser for tests: Debian's chromium without a window, driven by its DevTools protocol through a pipe.

    browser = Browser()
    page = browser.page("http://localhost:8080/")
    page.type("#name", "ada")
    page.click("button")
    page.wait("document.title == 'Hello, ada'")
    page.js("async (path) => (await fetch(path)).status", "/livez")    # 200; promises are awaited, arguments are JSON
    page.screenshot("hello.png")
    browser.close()

Every wait ends, after 90 s times BELFRY_SLOW at most. What a page writes to its console as an error, an exception that
nobody catches, a request that fails and a breach of a content security policy are collected in browser.errors, and fail a
BrowserTest. The profile is a directory of its own, with a real cache on disk, and goes with the browser.
The protocol: https://chromedevtools.github.io/devtools-protocol/
"""
import base64
import contextlib
import fcntl
import json
import os
import re
import select
import shutil
import signal
import subprocess
import tempfile
import time

from harness.settings import SLOW

CHROMIUM = os.environ.get("CHROMIUM", "chromium")
# The same engine at less CPU, but without permissions, notifications, push and the back/forward cache.
HEADLESS_SHELL = os.environ.get("CHROMIUM") or shutil.which("chromium-headless-shell") or CHROMIUM
TIMEOUT_S = 90 * SLOW  # on a machine with twenty times its load Chromium needs half a minute to start
FLAGS = ["--headless", "--no-sandbox",  # in containers tests run as root, and there is nothing to make a sandbox of
         "--disable-gpu", "--disable-dev-shm-usage", "--hide-scrollbars", "--mute-audio",
         "--no-first-run", "--no-default-browser-check", "--disable-background-networking", "--disable-component-update",
         "--disable-sync", "--disable-extensions", "--disable-breakpad", "--password-store=basic", "--lang=en",
         # Nobody sees the window. Its tabs and address bar cost CPU for each page, and the bar's lists are pages in a process of their own.
         # A spare renderer is one more process to start for each tab.
         "--kiosk", "--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup,SpareRendererForSitePerProcess",
         "--force-prefers-reduced-motion",  # text that is fading in has too little contrast for axe-core
         "--remote-debugging-pipe"]
# Fewer processes, and no optimising compiler: a test's page ends before its work would pay.
SHELL_FLAGS = ["--in-process-gpu", "--disable-software-rasterizer", "--enable-features=NetworkServiceInProcess2", "--js-flags=--max-opt=1"]
NO_ERROR = r"status of 404 .*/v1/users/me/auto-reply$"  # how the API says that none is set
# A page lists only 250 requests by default, and the console makes more when it stores its files for offline use.
LIST_ALL_REQUESTS = "performance.setResourceTimingBufferSize(100000)"
# Returns the element's middle, or null if it has gone or is disabled.
# A press or release that lands elsewhere is kept from the page, and endAim() says so.
AIM = """selector => {
    const element = document.querySelector(selector);
    if (!element || element.disabled) return null;
    element.scrollIntoView({block: "center", behavior: "instant"});
    const box = element.getClientRects()[0];
    if (!box) throw new Error("not to be seen: " + selector);
    const at = [box.x + box.width / 2, box.y + box.height / 2], hit = document.elementFromPoint(...at);
    if (!element.contains(hit)) throw new Error(selector + " is covered by " + (hit && hit.outerHTML.slice(0, 100)));
    const aim = new AbortController();
    let missed = false;
    const guard = event => {
        if (event.type === "pointerdown") missed = !document.querySelector(selector)?.contains(event.target);
        if (event.type === "pointerup" && element.isConnected) missed ||= !element.contains(event.target);
        if (!missed) return event.type === "click" && aim.abort();
        event.preventDefault();
        event.stopImmediatePropagation();
    };
    for (const type of ["pointerdown", "mousedown", "pointerup", "mouseup", "click"]) {
        addEventListener(type, guard, {capture: true, signal: aim.signal});
    }
    window.endAim = () => (aim.abort(), delete window.endAim, missed);
    return at;
}"""


class Refused(AssertionError):
    """The browser did not carry out a command."""


class Browser:
    """One browser with one profile: its pages are the tabs of one person's window."""

    def __init__(self, *flags, full=False, offline_copy=False):
        """full: not the headless shell. offline_copy: pages have service workers, so the console stores all its files."""
        self.has_service_workers = full or offline_copy
        self.dir = tempfile.mkdtemp(prefix="belfry-browser-")
        self.errors = []
        self.pages = {}  # by session
        self.destroyed = set()  # targets
        self.answers = {}
        self.last_id = 0
        self.rest = b""
        to_read, self.to = os.pipe()
        self.out, to_write = os.pipe()
        # The browser reads commands from descriptor 3 and answers on 4; high ones are not in the way of that.
        commands, answers = (fcntl.fcntl(fd, fcntl.F_DUPFD_CLOEXEC, 20) for fd in (to_read, to_write))
        with open(os.path.join(self.dir, "log"), "wb") as log:
            self.process = subprocess.Popen(
                ["bash", "-c", 'exec "$@" 3<&%d 4>&%d %d<&- %d>&-' % (commands, answers, commands, answers), "browser",
                 *([CHROMIUM] if full else [HEADLESS_SHELL, *SHELL_FLAGS]), *FLAGS, "--user-data-dir=" + os.path.join(self.dir, "profile"), *flags, "about:blank"],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, env={**os.environ, "HOME": self.dir},
                pass_fds=(commands, answers), start_new_session=True)
        for fd in (to_read, to_write, commands, answers):
            os.close(fd)
        try:
            self.version = self.call("Browser.getVersion")["product"]
            self.call("Target.setDiscoverTargets", discover=True, filter=[{"type": "page"}])
        except BaseException:
            self.close()
            raise

    def call(self, method, session=None, **params):
        """One command of the protocol; returns its result."""
        return self.result(self.begin(method, session, **params), method)

    def begin(self, method, session=None, **params):
        """Sends a command, without waiting for its result; returns its number."""
        self.last_id += 1
        message = {"id": self.last_id, "method": method, "params": params}
        if session:
            message["sessionId"] = session
        data = json.dumps(message).encode() + b"\0"
        with contextlib.suppress(BrokenPipeError):  # it is gone: what it said last is told below
            while data:
                data = data[os.write(self.to, data):]
        return message["id"]

    def result(self, number, method):
        answer = self.until(lambda: self.answers.pop(number, None), method)
        if "error" in answer:
            raise Refused("%s: %s" % (method, answer["error"]["message"]))
        return answer["result"]

    def until(self, condition, what):
        """Handles what the browser says until the condition gives something, and returns that."""
        deadline = time.monotonic() + TIMEOUT_S
        while True:
            got = condition()
            if got:
                return got
            ready, _, _ = select.select([self.out], [], [], max(0, deadline - time.monotonic()))
            data = os.read(self.out, 1 << 20) if ready else b""
            if not data:
                raise AssertionError("%s: %s\n%s" % (what, "the browser is gone" if ready else "nothing came in time", self.log()))
            *messages, self.rest = (self.rest + data).split(b"\0")
            for message in messages:
                self.handle(json.loads(message))

    def handle(self, message):
        if "id" in message:
            self.answers[message["id"]] = message
        elif message["method"] == "Target.targetDestroyed":
            self.destroyed.add(message["params"]["targetId"])
        elif message.get("sessionId") in self.pages:
            self.pages[message["sessionId"]].handle(message["method"], message["params"])

    def log(self):
        with open(os.path.join(self.dir, "log"), "rb") as f:
            lines = f.read().decode("utf-8", "replace").splitlines()
        return "\n".join([line for line in lines if "dbus" not in line][-30:])  # there is none in a container

    def page(self, url=None, **look):
        """A new tab; look: as in Page.look."""
        page = Page(self)
        if look:
            page.look(**look)
        if url:
            page.open(url)
        return page

    def close(self):
        """It ends when nobody holds its pipe any more; what does not end in time is killed, with all its processes."""
        os.close(self.to)
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.process.wait(timeout=TIMEOUT_S)
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        os.close(self.out)
        shutil.rmtree(self.dir, ignore_errors=True)


class Page:
    """A tab. Elements are named by CSS selectors, and waited for."""

    def __init__(self, browser):
        self.browser = browser
        self.arrivals = 0  # documents that have loaded here, or came back from the back/forward cache
        self.moves = 0     # within a document
        self.target = browser.call("Target.createTarget", url="about:blank")["targetId"]
        self.session = browser.call("Target.attachToTarget", targetId=self.target, flatten=True)["sessionId"]
        browser.pages[self.session] = self
        for domain in ("Page", "Runtime", "Log"):
            self.call(domain + ".enable")
        self.call("Page.addScriptToEvaluateOnNewDocument", source=LIST_ALL_REQUESTS)
        if not browser.has_service_workers:  # as at any address without TLS but localhost
            self.call("Page.addScriptToEvaluateOnNewDocument", source="delete Navigator.prototype.serviceWorker")

    def call(self, method, **params):
        return self.browser.call(method, self.session, **params)

    def handle(self, method, params):
        error = None
        if method == "Page.loadEventFired" or (method == "Page.frameNavigated" and params.get("type") == "BackForwardCacheRestore"):
            self.arrivals += 1
        elif method == "Page.navigatedWithinDocument":
            self.moves += 1
        elif method == "Runtime.exceptionThrown":
            details = params["exceptionDetails"]
            error = details.get("exception", {}).get("description", details["text"])
        elif method == "Runtime.consoleAPICalled" and params["type"] in ("error", "assert"):
            error = " ".join(str(arg.get("value", arg.get("description"))) for arg in params["args"])
        elif method == "Log.entryAdded" and params["entry"]["level"] == "error":
            error = "%s %s" % (params["entry"]["text"], params["entry"].get("url", ""))
        if error and not re.search(NO_ERROR, error):
            self.browser.errors.append(error)

    def arrive(self, go, what):
        """Does what leads to another document, and waits until it is there."""
        before = self.arrivals
        go()
        self.browser.until(lambda: self.arrivals > before, what)

    def open(self, url):
        def go():
            failure = self.call("Page.navigate", url=url).get("errorText")
            if failure:
                raise AssertionError("%s: %s" % (url, failure))
        self.arrive(go, url)
        return self

    def open_as_stranger(self, url):
        """The console, which then knows of no session, and of nobody who was here before."""
        self.call("Network.deleteCookies", name="belfry_until", url=url)
        self.call("Storage.clearDataForOrigin", origin="/".join(url.split("/")[:3]), storageTypes="local_storage")
        return self.open(url)

    def back(self):
        history, before = self.call("Page.getNavigationHistory"), self.arrivals + self.moves
        entry = history["entries"][history["currentIndex"] - 1]
        self.call("Page.navigateToHistoryEntry", entryId=entry["id"])
        self.browser.until(lambda: self.arrivals + self.moves > before, "back to " + entry["url"])

    def js(self, text, *arguments):
        """The value of an expression, or of a function called with arguments."""
        if arguments:
            text = "(%s)(%s)" % (text, ", ".join(json.dumps(argument) for argument in arguments))
        result = self.call("Runtime.evaluate", expression=text, awaitPromise=True, returnByValue=True, userGesture=True)
        if "exceptionDetails" in result:
            details = result["exceptionDetails"]
            raise AssertionError("%s\nin %s" % (details.get("exception", {}).get("description", details["text"]), text))
        return result["result"].get("value")

    def wait(self, condition):
        """Until an expression is true, in this document or one that takes its place; returns its value."""
        until = time.monotonic() + TIMEOUT_S
        while True:
            try:
                return self.js("""(ms, condition) => new Promise((done, failed) => {
                    const until = performance.now() + ms;
                    const look = () => {
                        const value = (%s);
                        if (value) done(value);
                        else if (performance.now() > until) failed(new Error("it never became true: " + condition));
                        else setTimeout(look, 20);
                    };
                    look();
                })""" % condition, max(0, until - time.monotonic()) * 900, condition)
            except Refused:  # the document went away
                if time.monotonic() > until:
                    raise

    def sees(self, text, selector="body"):
        """Until the text can be read on the page, or in an element that the selector matches."""
        self.wait("[...document.querySelectorAll(%s)].some(one => one.innerText.includes(%s))" % (json.dumps(selector), json.dumps(text)))

    def click(self, selector):
        """With the mouse, in the element's middle. If the page shifts under the mouse, it follows the element."""
        until = time.monotonic() + TIMEOUT_S
        while not self.click_in_place(selector):
            if time.monotonic() > until:
                raise AssertionError(selector + " never stays in one place")

    def click_in_place(self, selector):
        """False: the element has moved away, and the page got no click."""
        self.wait("document.querySelector(%s)?.matches(':not(:disabled)')" % json.dumps(selector))
        self.call("Page.bringToFront")  # a tab behind another takes no events, until each has waited five seconds
        middle = self.js(AIM, selector)
        if not middle:
            return False
        x, y = middle
        for kind in ("mouseMoved", "mousePressed", "mouseReleased"):
            self.call("Input.dispatchMouseEvent", type=kind, x=x, y=y, button="none" if kind == "mouseMoved" else "left", clickCount=1)
        try:
            return not self.js("window.endAim?.()")
        except Refused:  # the click has led to another document
            return True

    def follow(self, selector):
        """Clicks on what leads to another document."""
        self.arrive(lambda: self.click(selector), "a click on " + selector)

    def type(self, selector, text):
        """Into a field, in place of what is there."""
        self.click(selector)
        self.js("selector => document.querySelector(selector).select()", selector)
        self.call("Input.insertText", text=text)

    def press(self, key):
        """Enter, Escape, Tab or an arrow key, where the focus is."""
        code = {"Enter": 13, "Escape": 27, "Tab": 9, "ArrowUp": 38, "ArrowRight": 39, "ArrowDown": 40}[key]
        for kind in ("keyDown", "keyUp"):
            text = {"text": "\r"} if key == "Enter" and kind == "keyDown" else {}
            self.call("Input.dispatchKeyEvent", type=kind, key=key, code=key, windowsVirtualKeyCode=code, **text)

    def keys(self, text):
        """Presses a key for each character, where the focus is."""
        for letter in text:
            self.call("Input.dispatchKeyEvent", type="keyDown", key=letter, text=letter)
            self.call("Input.dispatchKeyEvent", type="keyUp", key=letter)

    def look(self, width=1000, height=800, dark=False, scale=1):
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=scale, mobile=False)
        self.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": "dark" if dark else "light"}])

    def screenshot(self, path):
        """All of the page, as PNG."""
        data = self.call("Page.captureScreenshot", format="png", captureBeyondViewport=True)["data"]
        with open(path, "wb") as f:
            f.write(base64.b64decode(data))

    def close(self):
        """Waits for the tab's end: a busy one runs on after the command, and may write the next tab's cookies."""
        self.browser.call("Target.closeTarget", targetId=self.target)
        del self.browser.pages[self.session]
        self.browser.until(lambda: self.target in self.browser.destroyed, "the tab's end")
