"""The console in a real browser, on three nodes: what people do there, and what must not harm them."""
import datetime
import gzip
import hashlib
import json
import re
import time

import pytest

from authenticator import App
from belfry import Node, SLOW, raw, wait_until
from browser import BrowserTest
from cluster import Cluster
from harness.cli import succeeds
from other_site import Elsewhere

pytestmark = pytest.mark.needs("browser")
VIEWS = ("reminders", "talks", "home", "home/*", "spaces", "me", "me/notifications", "me/privacy", "me/security", "me/apps")
LONG = "w" * 10000
HOSTILE = "<img src=x onerror=window.ran=1>"  # a good username, too
TALK = ".choices a:has(.name)"
MANY = 180
BUSY = 300
QR = ["f70999459d1f0fd7", "c9f5282eafac7576", "97a6326056a99159", "67d69162f38b3784"]
TURNED = "\u202egnp.exe \u2066"

# From now on `marks` has the messages that the page has marked as read.
MARKS = """() => {
    const ask = fetch, marks = window.marks = []
    window.fetch = (path, how) => ask(path, how).finally(() => path.endsWith("/read") && marks.push(JSON.parse(how.body).message))
}"""
# How many messages the page has, by the height of their list.
ROWS = "document.querySelector('.messages').scrollHeight / document.querySelector('.messages li:nth-child(4)').offsetHeight"
# The next page of newer messages comes only when the reader has reached the end of those that are loaded.
LATE_PAGE = """() => {
    const real = fetch, box = document.querySelector(".messages"), frame = () => new Promise(requestAnimationFrame)
    window.fetch = async (url, options) => {
        if (url.includes("&after=")) {
            window.fetch = real
            while (box.scrollHeight - box.scrollTop - box.clientHeight >= 2) await frame()
            await frame()
        }
        return real(url, options)
    }
}"""
# Scrolls up or down to a message; the numbers of all that were drawn on the way.
SCROLL = """async (way, goal) => {
    const box = document.querySelector(".messages"), seen = new Set()
    for (;;) {
        for (const text of box.querySelectorAll(".text")) seen.add(parseInt(text.textContent.trim().slice(1)))
        const isAtEdge = way < 0 ? box.scrollTop === 0 : box.scrollHeight - box.scrollTop - box.clientHeight < 2
        if (seen.has(goal) && isAtEdge) return [...seen].sort((a, b) => a - b)
        box.scrollTop += way * box.clientHeight
        await new Promise(done => requestAnimationFrame(() => setTimeout(done)))
    }
}"""


class Console(BrowserTest):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(3, start=False)
        # "localhost" has two addresses for a browser: the first node is at one of them, the second at the other.
        cls.cluster.nodes[1].flags += ["--listen", "[::1]:%d" % cls.cluster.nodes[0].port]
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.start()
        cls.start_browser()

    def address(self, node, host="127.0.0.1"):
        """Another host has cookies of its own, so it is another person's browser."""
        return "http://%s:%d/" % (host, self.cluster.nodes[node].port)

    def stranger(self, node=0, host="127.0.0.1"):
        """A tab of a browser that knows nobody yet."""
        return self.page(width=1100, height=800).open_as_stranger(self.address(node, host))

    def enter(self, name, node=0, host="127.0.0.1"):
        """Somebody new, who signs up in a tab."""
        page = self.stranger(node, host)
        page.type("[name=username]", name)
        page.type("[name=email]", "%d@example.org" % abs(hash(name)))
        page.type("[name=password]", "correct horse")
        page.press("Enter")
        page.wait("document.querySelector('nav')")
        return page

    def sign_in(self, page, name):
        """As the door would."""
        page.js("""async (login, password) => {
            const {enter} = await import(document.querySelector("script").src.replace("main", "api"))
            await enter("login", {login, password})
        }""", name, "correct horse")

    def go(self, page, view):
        page.call("Page.bringToFront")
        page.js("view => { location.hash = '#/' + view }", view)

    def node_of(self, page):
        """The number of the node that answers a page."""
        name = page.js("fetch('/v1/timeline/public').then(answer => answer.headers.get('X-Belfry-Node'))")
        return [node.client().get("/v1/timeline/public").headers["X-Belfry-Node"] for node in self.cluster.nodes].index(name)

    def push(self, page, text):
        """The button with this text."""
        page.wait("(button => button && (button.click(), true))([...document.querySelectorAll('button')].find(one => one.textContent.trim() == %s))" % json.dumps(text))

    def write(self, page, text):
        page.type(".composer textarea", text)
        page.press("Enter")

    def messages(self, page):
        return page.js("[...document.querySelectorAll('.message .text')].map(text => text.textContent.trim())")

    def sees_message(self, page, text):
        """In the open conversation. The list of conversations may show the same text earlier, as a preview."""
        page.wait("document.querySelector('.messages')?.innerText.includes(%s)" % json.dumps(text))

    def test_who_is_invited_comes_in(self):
        self.expect_errors("status of 403")
        node = Node("--signup", "invite")
        self.addCleanup(node.close)
        node.start()
        made = succeeds("invitations", "make", "-o", "json", "--data", node.data)
        code, address = json.loads(made)["code"], "http://guest.localhost:%d/" % node.port  # the other tests left cookies at localhost
        page = self.page(address, width=1100, height=800)
        page.type("[name=username]", "guest")
        page.type("[name=password]", "correct horse")
        page.press("Enter")
        page.sees("Sign-up requires an invitation.")
        page.type("[name=invitation]", "wrong")
        page.press("Enter")
        page.sees("This invitation is no longer valid.")
        page.js("code => { location.hash = '#/signup/' + code }", code)  # as its address does
        page.wait("document.querySelector('[name=invitation]')?.value == '%s' && !location.hash.includes('signup')" % code)
        page.type("[name=username]", "guest")
        page.type("[name=password]", "correct horse")
        page.press("Enter")
        page.sees("No reminders.")

    def test_somebody_new_makes_a_reminder_and_comes_back(self):
        self.expect_errors("status of (401|422)")
        page = self.stranger()
        page.type("[name=username]", "new/old")
        page.type("[name=email]", "new.example.org")
        page.type("[name=password]", "short")
        page.press("Enter")
        page.wait("document.querySelector('.error')")
        self.assertEqual(page.js("[...document.querySelectorAll('.error')].map(one => one.textContent)"),  # all mistakes at once
                         ["A username cannot contain @ or /.", "Enter a valid email address.", "At least 8 characters."])
        page.type("[name=username]", "new")
        page.type("[name=email]", "new@example.org")
        page.type("[name=password]", "correct horse")
        page.press("Enter")
        page.sees("No reminders.")
        page.type(".quick input", "Water the plants every Friday")
        page.sees("every week on Fri")
        page.press("Enter")
        page.click(".tick")
        page.sees("Done. Next:")
        page.click(".news button")  # undo
        page.wait("document.querySelectorAll('.reminders li').length == 1")
        page.open(self.address(1))  # the session is the cluster's
        page.sees("Water the plants", ".reminders .what")
        self.assertRegex(page.js("document.cookie"), r"^belfry_until=\d+\.[0-9a-f-]{36}$")  # no script reads the tokens
        self.go(page, "me")
        self.push(page, "Sign out")
        page.sees("Username or email")
        page.type("[name=login]", "new")
        page.type("[name=password]", "wrong horse")
        page.press("Enter")
        page.sees("Incorrect username or password.")
        page.type("[name=password]", "correct horse")
        page.press("Enter")
        page.sees("Water the plants")

    def test_a_second_factor_asks_for_its_code(self):
        self.expect_errors("status of 40[19]")
        ann = self.cluster.nodes[0].signup("ann")
        app = App(ann.post("/v1/users/me/second-factor", {"password": "correct horse"}).json["secret"])
        confirmed = self.expect(ann.post("/v1/users/me/second-factor/confirm", {"code": app.code()}), 200)
        page = self.stranger()
        page.click("main p a")  # she has an account
        page.type("[name=login]", "ann")
        page.type("[name=password]", "correct horse")
        page.press("Enter")
        page.wait("document.activeElement.name == 'code'")
        page.type("[name=code]", app.wrong())
        page.press("Enter")
        page.sees("The code is incorrect or has expired.")
        self.assertEqual(page.js("document.querySelector('[name=code]').inputMode"), "")  # recovery codes have letters
        page.type("[name=code]", confirmed.json["recovery_codes"][0])
        page.press("Enter")
        page.sees("No reminders.")

    def test_somebody_turns_on_the_second_factor(self):
        page = self.enter("careful")
        self.go(page, "me/security")
        self.push(page, "Turn on")
        page.type(".proof [name=password]", "correct horse")
        page.press("Enter")
        page.wait("document.querySelector('.qr path')")
        app = App(page.js("document.querySelector('.scan code').textContent.replaceAll(' ', '')"))
        page.type("[name=code]", app.code())
        page.press("Enter")
        codes = page.wait("document.querySelector('.kept')?.textContent").split()
        answer = self.cluster.nodes[2].client().post("/v1/auth/login", {"login": "careful", "password": "correct horse", "code": codes[0]})
        self.assertEqual(answer.status, 200)

    def test_a_qr_code_is_drawn_as_its_standard_says(self):
        """Digests of codes that another program has read; short ones, and those with numbers of their version."""
        page = self.page(self.address(0))
        found = page.js("""async lengths => {
            const {qr} = await import(document.querySelector("script").src.replace("main", "qr"))
            return lengths.map(length => qr("x".repeat(length)).map(row => row.map(Number).join("")).join(""))
        }""", [10, 150, 700, 900])
        self.assertEqual([hashlib.sha256(code.encode()).hexdigest()[:16] for code in found], QR)

    def test_reminders_that_are_made_elsewhere_appear_and_ring(self):
        page = self.enter("ringer")
        page.sees("No reminders.")
        elsewhere = self.cluster.nodes[1].login("ringer")
        due = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=2 * SLOW)
        self.expect(elsewhere.post("/v1/reminders", {"title": "Tea is ready", "due_at": due.isoformat()}), 201)
        page.wait("document.querySelector('.reminders .title')?.textContent == 'Tea is ready'")
        page.wait("document.querySelector('.ringing strong')?.textContent == 'Tea is ready'")

    def test_two_people_chat_and_the_node_of_one_dies(self):
        """Bob's browser knows two addresses of the cluster, and goes on at the other one by itself."""
        self.expect_errors("net::ERR_|WebSocket connection|status of 50[34]")  # a request can break off at any point, and each has its name
        ada, bob = self.enter("ada", node=2), self.enter("bob", host="localhost")
        self.go(ada, "talks")
        ada.type("[name=names]", "bob")
        ada.press("Enter")
        self.write(ada, "Are the tomatoes ripe?")
        self.go(bob, "talks")
        bob.click(TALK)
        self.sees_message(bob, "Are the tomatoes ripe?")
        self.write(bob, "Since today")
        ada.wait("document.querySelectorAll('.message .text').length == 2")
        used = self.node_of(bob)
        self.cluster.kill(used)
        self.write(bob, "Come!")
        self.write(ada, "I will be there at five")
        for page in (ada, bob):
            page.call("Page.bringToFront")
            page.wait("document.querySelectorAll('.message:not(.waits) .text').length == 4")
        said = self.messages(bob)
        self.assertEqual(said, self.messages(ada))
        self.assertEqual(sorted(said), sorted({"Are the tomatoes ripe?", "Since today", "Come!", "I will be there at five"}))
        self.cluster.launch(used)
        self.cluster.wait_ready(used)

    def test_hostile_names_and_texts_do_no_harm(self):
        eve, page = self.enter(HOSTILE, node=2, host="localhost"), self.enter("victim")
        texts = [HOSTILE, "<script>window.ran=2</script>", "javascript:window.ran=3", "[x](javascript:window.ran=4)", LONG, TURNED, "`<b>` **<i>**"]
        eve.js("""async texts => {
            const call = (method, path, body) => fetch("/v1" + path, {method, headers: {"Content-Type": "application/json"}, body: JSON.stringify(body)}).then(answer => answer.json())
            const talk = await call("POST", "/direct", {usernames: ["victim"]})
            for (const text of texts) await call("POST", `/channels/${talk.id}/messages`, {text})
            for (const text of texts) await call("POST", "/users/me/posts", {text})
            const file = await fetch(`/v1/files?channel=${talk.id}&name=${encodeURIComponent(texts[0] + "w".repeat(200))}`, {method: "POST", body: "x"}).then(answer => answer.json())
            await call("POST", `/channels/${talk.id}/messages`, {text: "@victim", files: [file.id]})
            await call("POST", "/spaces", {name: texts[0], description: texts[5], public: true})
        }""", texts)
        self.go(page, "talks")
        page.click(TALK)
        page.wait("document.querySelectorAll('.message .text').length == 8")
        self.assertEqual(self.messages(page)[:4], texts[:4])
        self.assertEqual(page.wait("[...document.querySelectorAll('.message')].at(-2).querySelector('code')?.textContent"), "<b>")
        self.assertEqual(page.js("document.querySelector('a.file').download"), HOSTILE + 200 * "w")
        self.harmless(page, "the conversation")
        for view in ("talks", "talks/mentions", "talks/with/" + HOSTILE.replace("=", "%3D"), "home/*", "home/" + HOSTILE.replace("=", "%3D"), "spaces"):
            self.go(page, view)
            page.sees("<img src=x")
            self.harmless(page, view)

    def test_a_list_that_comes_late_does_not_take_away_what_is_newer(self):
        self.expect(self.cluster.nodes[0].signup("late").post("/v1/reminders", {"title": "Older"}), 201)
        page = self.stranger()
        self.sign_in(page, "late")
        self.go(page, "me")
        page.wait("!document.querySelector('.quick')")
        page.js("""held => {
            const real = fetch, released = new Promise(done => { window.release = done })
            window.fetch = async (url, ...more) => {
                const answer = await real(url, ...more)
                if (url.includes(held)) await (window.holds = released)
                return answer
            }
        }""", "scope=mine")
        self.go(page, "reminders")
        page.wait("'holds' in window")
        time.sleep(0.5)  # the page asks once more when its streams have begun
        page.type(".quick input", "Newer")
        page.press("Enter")
        page.wait("document.querySelector('.reminders')?.innerText.includes('Newer')")
        time.sleep(0.2)  # and hears of the new one
        page.js("release()")
        page.sees("Older", ".reminders")
        self.assertIn("Newer", page.js("document.querySelector('.reminders').innerText"))

    def test_a_long_channel_is_drawn_in_parts(self):
        """The list begins at its end, loads what is older, and stays where the user reads."""
        ann, ben = (self.cluster.nodes[0].signup(name) for name in ("ann-long", "ben-long"))
        talk = ann.post("/v1/direct", {"usernames": ["ben-long"]}).json["id"]
        ids = [ann.post("/v1/channels/%s/messages" % talk, {"text": "message %d\n" % i + "line\n" * (i % 4)}).json["id"] for i in range(MANY)]
        self.expect(ben.put("/v1/channels/%s/read" % talk, {"message": ids[-1]}), 204)
        page = self.stranger()
        self.sign_in(page, "ben-long")
        self.go(page, "talks/" + talk)
        self.sees_message(page, "message %d" % (MANY - 1))
        box = "document.querySelector('.messages')"
        self.assertLess(page.js(box + ".scrollHeight - %s.scrollTop - %s.clientHeight" % (box, box)), 2)
        self.assertLess(page.js("document.querySelectorAll('.message').length"), 0.6 * MANY)
        page.wait("(%s.scrollTop -= 400, document.body.innerText.includes('message 0\\n'))" % box)
        self.go(page, "talks/%s/%s" % (talk, ids[MANY // 2]))
        page.wait("document.querySelector('.message.found')?.getBoundingClientRect().y > 0")
        self.assertIn("message %d\n" % (MANY // 2), page.js("document.querySelector('.message.found').innerText"))
        place = page.js("document.querySelector('.message.found').getBoundingClientRect().y")
        self.assertLess(place, 400)
        self.go(page, "talks/" + talk)
        self.expect(ann.post("/v1/channels/%s/messages" % talk, {"text": "the newest"}), 201)
        self.sees_message(page, "the newest")

    def test_a_busy_channel_fills_neither_the_page_nor_the_disks(self):
        """What is far from the window is forgotten, and comes again without a hole. Marks of what is read are few, and the last one is right."""
        ann, ben = (self.cluster.nodes[0].signup(name) for name in ("ann-busy", "ben-busy"))
        talk = ann.post("/v1/direct", {"usernames": ["ben-busy"]}).json["id"]

        def write(*numbers):
            client = self.cluster.nodes[0].client(ann.token)  # the node may have closed an old connection
            return [client.post("/v1/channels/%s/messages" % talk, {"text": "m%d." % i}).json["id"] for i in numbers][-1]
        self.expect(self.cluster.nodes[0].client(ben.token).put("/v1/channels/%s/read" % talk, {"message": write(*range(100))}), 204)
        page, began = self.stranger(), time.monotonic()
        page.look(width=800, height=500)
        self.sign_in(page, "ben-busy")
        page.js(MARKS, None)
        self.go(page, "talks/" + talk)
        self.sees_message(page, "m99.")
        newest = write(*range(100, BUSY))
        self.sees_message(page, "m%d." % (BUSY - 1))
        page.wait("marks.includes('%s')" % newest)
        self.assertEqual(self.cluster.nodes[0].client(ben.token).get("/v1/channels/%s/read" % talk).json["message"], newest)
        self.assertLessEqual(page.js("marks.length"), 2 + (time.monotonic() - began) / 3)
        page.wait(ROWS + " < %d" % (BUSY - 20))
        self.assertEqual(page.js(SCROLL, -1, 0), list(range(BUSY)))
        write(BUSY)  # while he reads the oldest
        page.wait(ROWS + " < %d" % (BUSY - 20))
        self.assertEqual(self.messages(page)[0], "m0.")
        write(BUSY + 1)
        page.js(LATE_PAGE, None)
        self.assertEqual(page.js(SCROLL, 1, BUSY + 1), list(range(BUSY + 2)))
        write(BUSY + 2)
        self.sees_message(page, "m%d." % (BUSY + 2))
        page.wait("(document.querySelector('.messages').scrollTop = 0, document.body.innerText.includes('m0.'))")
        write(BUSY + 3)
        page.wait(ROWS + " < %d" % (BUSY - 20))
        page.click(".newest")  # which the page has forgotten
        self.sees_message(page, "m%d." % (BUSY + 3))

    def test_another_site_cannot_act_in_the_users_name(self):
        """Its pages are on the same host, so the browser sends them the cookies: the node itself refuses."""
        self.expect_errors("status of 403|WebSocket connection|CORS policy|ERR_FAILED|frame-ancestors|Refused to|ERR_BLOCKED")
        page = self.enter("trusting", host="localhost")
        other = Elsewhere()
        self.addCleanup(other.close)
        evil = self.page(other.origin)
        done = evil.js("""async home => {
            const ask = (path, options) => fetch(home + path, {credentials: "include", ...options}).then(answer => answer.type === "opaque" ? "sent" : answer.status, () => "refused")
            const posts = ["application/json", "text/plain"].flatMap(type => ["cors", "no-cors"].map(mode =>
                ask("v1/reminders", {method: "POST", mode, headers: {"Content-Type": type}, body: '{"title":"evil"}'})))
            const frame = Object.assign(document.createElement("iframe"), {src: home}), form = document.createElement("form")
            document.body.append(frame, form)
            Object.assign(form, {method: "POST", enctype: "text/plain", action: home + "v1/reminders", target: "_blank"})
            form.append(Object.assign(document.createElement("input"), {name: '{"title":"evil","content":"', value: '"}'}))
            form.submit()
            const heard = await new Promise(done => {
                const socket = new WebSocket(home.replace("http", "ws") + "v1/ws", "belfry")
                socket.onopen = () => socket.send('{"id":1,"type":"call","method":"POST","path":"/v1/reminders","body":{"title":"evil"}}')
                socket.onmessage = ({data}) => done(JSON.parse(data).status ?? "refused")
                socket.onclose = () => done("refused")
            })
            return [await ask("v1/users/me"), heard, ...await Promise.all(posts)]
        }""", self.address(0, "localhost"))
        self.assertEqual(done[:2], ["refused", "refused"])
        self.assertNotIn(201, done)
        self.go(page, "me")
        page.sees("trusting", "main .hint")
        self.assertEqual(page.js("fetch('/v1/reminders').then(answer => answer.json()).then(list => list.items.length)"), 0)

    def harmless(self, page, view):
        self.assertIsNone(page.js("window.ran ?? null"), view)
        self.assertEqual(page.js("document.querySelectorAll('#page img:not(.bell), #page script, a[href^=\"javascript\"]').length"), 0, view)
        self.fits(page, view)

    def fits(self, page, view):
        wide = page.js("""[document.documentElement, document.querySelector("main")].filter(part => part.scrollWidth > part.clientWidth)
            .map(part => [part.tagName, part.scrollWidth, part.clientWidth])""")
        self.assertEqual(wide, [], view)

    def test_each_view_fits_a_phone(self):
        page = self.enter("phone")
        page.look(width=360, height=700)
        for view in VIEWS:
            self.go(page, view)
            page.wait("document.querySelector('main h1') && !document.querySelector('.waiting')")
            self.fits(page, view)

    def test_the_door_needs_no_view_and_views_that_do_not_come_are_loaded_again(self):
        self.expect_errors("ERR_BLOCKED|Failed to fetch dynamically")
        self.cluster.nodes[0].signup("patient")
        page = self.page()
        page.call("Network.enable")
        page.call("Network.setBlockedURLs", urls=["*/reminders.js"])
        page.open_as_stranger(self.address(0))
        page.sees("Create an account")
        page.arrive(lambda: page.js("""import(document.querySelector("script").src.replace("main", "api"))
            .then(({enter}) => { enter("login", {login: "patient", password: "correct horse"}) })"""), "it tries again by itself")
        page.sees("Part of this page failed to load.")
        page.call("Network.setBlockedURLs", urls=[])
        page.follow(".empty button")
        page.sees("No reminders.")

    def test_a_program_from_its_file_to_its_end(self):
        self.expect_errors("status of 422 .*/scripts/incoming$")
        page, bob = self.enter("author"), self.cluster.nodes[0].signup("reader")
        stored = lambda: page.js("fetch('/v1/users/me/scripts').then(answer => answer.json())")["items"]
        self.go(page, "me/apps")
        page.click("a[href='#/me/scripts']")
        page.click("a[href='#/me/scripts/incoming']")
        page.type("[name=source]", "log(1)\nif then")
        self.push(page, "Save")
        self.assertIn("2", page.wait("document.querySelector('.field .error')?.textContent"))  # the line
        source = 'log(message.text) reply("not now, " .. message.from) if message.text == "boom" then error("it burst") end'
        page.js("""source => {
            const files = new DataTransfer()
            files.items.add(new File([source], "away.lua"))
            Object.assign(document.querySelector("[type=file]"), {files: files.files}).dispatchEvent(new Event("change"))
        }""", source)
        page.wait("document.querySelector('[name=source]').value.includes('boom')")
        page.type(".trial [name=text]", HOSTILE)
        page.type(".trial [name=from]", "eve")
        page.press("Enter")
        page.sees("not now, eve")
        page.sees(HOSTILE)
        self.assertEqual(stored(), [])
        self.push(page, "Save")
        page.sees("Saved.")
        talk = bob.post("/v1/direct", {"usernames": ["author"]}).json["id"]
        self.assertEqual(bob.post("/v1/channels/%s/messages" % talk, {"text": "boom"}).status, 201)
        wait_until("the failure is stored", lambda: page.js("fetch('/v1/users/me/script-runs').then(answer => answer.json())")["items"])
        self.go(page, "me/scripts")
        page.sees("it burst")
        self.assertEqual(bob.get("/v1/users/me/scripts").json["items"], [])
        page.click(".programs [type=checkbox]")
        wait_until("it is off", lambda: not stored()[0]["enabled"])
        page.wait("!document.querySelector('.programs :checked')")
        self.push(page, "Delete")
        page.click("dialog .danger")
        page.wait("!document.querySelector('.programs [type=checkbox]')")
        self.assertEqual(stored(), [])

    def test_the_first_view_is_small_and_kept(self):
        page = self.page(width=1100, height=800)
        page.call("Network.enable")
        page.call("Network.setBypassServiceWorker", bypass=True)  # as at the first visit
        page.open_as_stranger(self.address(0))
        page.sees("Create an account")
        page.wait("performance.getEntriesByType('resource').some(({name}) => name.endsWith('/inside.js'))")  # it is asked for before anybody signs in
        page.js("import(document.querySelector('script').src.replace('main', 'inside')).then(() => 0)")  # all that comes behind the door counts, too
        sent = page.js("""[...performance.getEntriesByType("navigation"), ...performance.getEntriesByType("resource")]
            .map(({name, encodedBodySize}) => [name, encodedBodySize])""")
        self.assertGreater(len(sent), 10)
        self.assertLess(sum(size for _, size in sent), 100 * 1024, sent)
        client = self.cluster.nodes[1].client()
        module = next(name for name, _ in sent if name.endswith("/main.js")).split("/", 3)[3]
        plain, packed = (client.get("/" + module, headers={"Accept-Encoding": coding}) for coding in ("identity", "br, gzip"))
        self.assertEqual(gzip.decompress(packed.body), plain.body)
        self.assertNotEqual(packed.headers["ETag"], plain.headers["ETag"])
        self.assertEqual(plain.headers["Cache-Control"], "public, max-age=31536000, immutable")
        self.assertEqual(client.get("/" + module, headers={"If-None-Match": plain.headers["ETag"]}).status, 304)
        other = client.get("/console/of-another-release/main.js")
        self.assertEqual((other.status, other.headers["Location"]), (307, "/" + module))
        self.assertEqual(client.get("/console/x/nothing.js").status, 404)
        out, _ = raw(self.cluster.nodes[0].port, b"GET / HTTP/1.1\r\nHost: a\r\nAccept: text/html\r\nConnection: close\r\n\r\n")
        first, later = (re.findall(rb'modulepreload" href="[^"]*/([\w.]+)"', part) for part in out.split(b"<template"))
        self.assertLessEqual(len(first), 10, first)
        self.assertEqual({name.decode() for name in first + later}, {name.rsplit("/")[-1] for name, _ in sent if name.endswith(".js")})  # none is found late
        self.assertNotRegex(out, rb"unsafe|<script>|style=| on\w+=")
        self.assertTrue(re.search(rb"script-src 'self';", out))
