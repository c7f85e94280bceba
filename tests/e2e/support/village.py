"""A cluster that people use, and every view that they have of it: for the tests of all views, and for their pictures.

    with Village(3) as village:
        page = village.enter(browser, "ada")
        for name, address, click in village.views():
            village.show(page, address, click)
"""
import datetime
import json
import urllib.parse

from belfry import wait_until
from cluster import Cluster
from harness.browser import Browser
from harness.cli import succeeds

PASSWORD = "correct horse"
PEOPLE = {"ada": "Ada Lindqvist", "bob": "Bob Okafor", "cleo": "Cleo Marchand", "dan": "Dan Park", "eve": "Eve Santos"}

# (title, days from now, hour; None: all day, more)
REMINDERS = [
    ("Send the photos to Mum", -1, 18, {}),
    ("Water the tomatoes", 0, 20, {"recurrence": "FREQ=DAILY", "content": "Not the leaves"}),
    ("Call the plumber", 1, 9, {"content": "The tap in the kitchen, again"}),
    ("Take the bins out", 2, None, {"recurrence": "FREQ=WEEKLY"}),
    ("Dinner with Bob and Cleo", 4, 19, {}),
    ("Pay the rent", 12, None, {"recurrence": "FREQ=MONTHLY"}),
    ("Renew the passport", 70, None, {}),
    ("Read the book that Dan has lent me", None, None, {}),
]
POSTS = [("dan", "Anybody else for the lake on Saturday?"), ("cleo", "The first strawberries. Eleven of them, and nobody gets one."), ("bob", "Built a shelf. It is nearly straight."),
         ("ada", "The tomatoes are **ripe**. Bring bags!"), ("eve", "Back from the mountains, with 412 photos and one blister.")]
TALK = [("bob", "Are the tomatoes ripe?"), ("ada", "Since today! Come with a bag"), ("ada", "or with two"), ("bob", "I will be there at five. Shall I bring the ladder?"),
        ("ada", "They are *tomatoes*, Bob"), ("bob", "You never know 🪜")]
GARDEN = [("cleo", "The shed has a new lock. The code is in the usual place."), ("dan", "Who has the wheelbarrow?"), ("eve", "Me, until Sunday. It carries more than my car"),
          ("ada", "Today’s harvest:"), ("cleo", "These are beautiful!"), ("dan", "I take two kilos. In exchange for honey?")]
PROGRAM = """local count = (store[message.from] or 0) + 1
store[message.from] = count
log("message " .. count .. " of " .. message.from)
if message.text:find("tomato") then
  reply("They are ripe. Bring a bag!")
end"""

# Some tomatoes on a table.
PICTURE = """() => {
    const canvas = Object.assign(document.createElement("canvas"), {width: 640, height: 400}), draw = canvas.getContext("2d")
    const disc = (x, y, size, colours) => {
        const light = draw.createRadialGradient(x - size / 3, y - size / 3, size / 8, x, y, size)
        colours.forEach((colour, at) => light.addColorStop(at / (colours.length - 1), colour))
        draw.fillStyle = light
        draw.beginPath()
        draw.arc(x, y, size, 0, 7)
        draw.fill()
    }
    draw.fillStyle = "#c9a066"
    draw.fillRect(0, 0, 640, 400)
    draw.fillStyle = "#b88f56"
    for (let y = 0; y < 400; y += 80) draw.fillRect(0, y, 640, 3)
    for (const [x, y, size] of [[150, 170, 80], [300, 130, 70], [450, 180, 85], [230, 270, 85], [380, 290, 75], [530, 300, 60]]) {
        disc(x + 12, y + 16, size, ["#00000055", "#00000000"])
        disc(x, y, size, ["#ff9a7a", "#e2412a", "#a81f14"])
        disc(x, y - size * 0.75, size / 5, ["#7fae4b", "#3f6b25"])
    }
    return canvas.toDataURL("image/jpeg", 0.85).split(",")[1]
}"""

# Preact runs effects in a task after the next frame, and draws what they change before the frame after that.
DRAWN = "new Promise(done => requestAnimationFrame(() => setTimeout(() => requestAnimationFrame(() => setTimeout(done)))))"
# The page hears of a new address only later, and until then it shows the view of before.
GO = """async view => {
    const before = location.href
    location.hash = view
    if (location.href !== before) await new Promise(done => addEventListener("hashchange", done, {once: true}))
    await %s
}""" % DRAWN


def calling_browser(*flags):
    """It has made-up microphones, cameras and screens, and gives them to every page."""
    return Browser("--use-fake-device-for-media-stream", "--use-fake-ui-for-media-stream", *flags, full=True)


class Village(Cluster):
    """Ada is the administrator, and looks at everything."""

    def __init__(self, count, picture=b"", flags=()):
        super().__init__(count, *flags)
        try:
            self.people = {name: self.nodes[0].signup(name) for name in PEOPLE}
            succeeds("admin", "--data", self.nodes[0].data, "ada")
            self.people["ada"] = self.sign_in("ada")
            self.fill(picture)
        except BaseException:
            self.close()
            raise

    def sign_in(self, name):
        client = self.nodes[0].client()
        return self.nodes[0].client(self.ask(client, "POST", "/auth/login", {"login": name, "password": PASSWORD})["access_token"])

    @staticmethod
    def ask(client, method, path, body=None, **more):
        answer = client.request(method, "/v1" + path, body, **more)
        assert answer.status < 300, (method, path, answer.status, answer.text)
        return answer.json if answer.text else None

    def fill(self, picture):
        for name, client in self.people.items():
            first, last = PEOPLE[name].split()
            self.ask(client, "PATCH", "/users/me", {"first_name": first, "last_name": last})
        for reminder in REMINDERS:
            self.remind(*reminder)
        self.shopping = self.ask(self.people["ada"], "POST", "/lists", {"name": "Shopping"})["id"]
        self.remind("For the cake", None, None, {"list": self.shopping, "steps": [{"text": "Flour", "done": True}, {"text": "Eggs"}]})
        for name in ("ada", "bob"):
            self.ask(self.people[name], "PUT", "/lists/%s/members/bob" % self.shopping)
        self.remind("Collect the parcel", 3, 17, {"list": self.shopping, "assignee": "bob"})
        for name in ("bob", "cleo", "dan"):
            self.ask(self.people["ada"], "PUT", "/users/%s/follow" % name)
            self.ask(self.people[name], "PUT", "/users/ada/follow")
            self.ask(self.people[name], "PUT", "/friends/ada")
        for name, text in POSTS:
            self.ask(self.people[name], "POST", "/users/me/posts", {"text": text})
        self.talk = self.ask(self.people["ada"], "POST", "/direct", {"usernames": ["bob"]})["id"]
        self.write(self.talk, TALK)
        group = self.ask(self.people["cleo"], "POST", "/direct", {"usernames": ["ada", "dan"]})["id"]
        self.write(group, [("cleo", "Dan’s birthday is on the 9th, by the way")])
        self.found_the_garden(picture)
        self.work()
        self.program()

    def remind(self, title, days, hour, more):
        now = datetime.datetime.now(datetime.timezone.utc)
        if days is not None:
            day = now + datetime.timedelta(days=days)
            more = {**more, "due_at": day.strftime("%Y-%m-%d") if hour is None else day.replace(hour=hour, minute=0).strftime("%Y-%m-%dT%H:%M:00Z")}
        if "due_at" in more and "T" in more["due_at"]:
            more["time_zone"] = "Europe/Berlin"
        self.ask(self.people["ada"], "POST", "/reminders", {"title": title, **more})

    def write(self, channel, lines):
        for name, text in lines:
            last = self.ask(self.people[name], "POST", "/channels/%s/messages" % channel, {"text": text})
        self.ask(self.people["ada"], "PUT", "/channels/%s/messages/%s/reactions/%s" % (channel, last["id"], urllib.parse.quote("🎉")))

    def found_the_garden(self, picture):
        cleo = self.people["cleo"]
        self.space = self.ask(cleo, "POST", "/spaces", {"name": "The garden behind the station", "description": "Twelve beds, one shed, too many snails", "public": True})["id"]
        for name in ("ada", "bob", "dan", "eve"):
            self.ask(self.people[name], "POST", "/spaces/%s/join" % self.space)
        channels = [self.ask(cleo, "POST", "/spaces/%s/channels" % self.space, {"name": name, "topic": topic})["id"]
                    for name, topic in (("harvest", "What is ripe, and who wants it"), ("tools", ""), ("meetings", "First Monday of the month"))]
        self.channel = channels[0]
        self.lounge = self.ask(cleo, "POST", "/spaces/%s/channels" % self.space, {"name": "bench", "type": "voice"})["id"]
        self.write(self.channel, GARDEN[:3])
        files = [self.ask(self.people["ada"], "POST", "/files?name=tomatoes.jpg&channel=" + self.channel, picture, raw=True)] if picture else []
        self.ask(self.people["ada"], "POST", "/channels/%s/messages" % self.channel, {"text": GARDEN[3][1], "files": [file["id"] for file in files]})
        self.write(self.channel, GARDEN[4:])
        self.write(channels[2], [("cleo", "Next meeting: Monday, half past six")])
        self.ask(self.people["dan"], "POST", "/spaces", {"name": "Chess on Thursdays", "description": "Beginners are welcome", "public": True})

    def work(self):
        """Some programs use the queue."""
        ada = self.people["ada"]
        for topic, count in (("photos", 40), ("invoices", 3), ("welcome-mails", 0)):
            self.ask(ada, "PUT", "/topics/" + topic, {})
            if count:
                self.ask(ada, "POST", "/topics/%s/messages" % topic, {"messages": [{"body": "%s %d" % (topic, n), "tenant": ("acme", "acme", "globex")[n % 3]} for n in range(count)]})
            self.ask(ada, "POST", "/topics/%s/groups/workers/receive" % topic, {"max": 1})
        group = "/topics/photos/groups/workers/"
        for verb, count, more in (("ack", 6, {}), ("nack", 5, {"delay_ms": 3600000}), ("fail", 1, {"reason": "Not a picture"})):
            taken = self.ask(ada, "POST", group + "receive", {"max": count, "consumer": "resizer-1"})["messages"]
            self.ask(ada, "POST", group + verb, {"receipts": [one["receipt"] for one in taken], **more})
        self.ask(ada, "POST", group + "receive", {"max": 2, "consumer": "resizer-1", "visibility_ms": 3600000})
        self.ask(ada, "PUT", "/topics/photos/schedules/clean-up",
                 {"cron": "30 2 1 1 *", "time_zone": "Europe/Berlin", "message": {"body": {"task": "clean-up"}}})

    def program(self):
        """Ada's program sees a message."""
        self.ask(self.people["ada"], "PUT", "/users/me/scripts/incoming", {"source": PROGRAM})
        self.ask(self.people["bob"], "POST", "/channels/%s/messages" % self.talk, {"text": "See you at five"})

    # ---- looking at it ----

    def address(self, path="/", node=0, host="127.0.0.1"):
        return "http://%s:%d%s" % (host, self.nodes[node].port, path)

    def enter(self, page, name, node=0, host="127.0.0.1"):
        """Signs somebody in, as the page itself would."""
        page.open(self.address("/", node, host))
        page.js("""async (login, password) => {
            const {enter} = await import(document.querySelector("script").src.replace("main", "api"))
            await enter("login", {login, password})
        }""", name, PASSWORD)
        page.wait("document.querySelector('nav')")

    def views(self):
        """(name, address, click) of all that somebody with a session can look at. click: None, or (what to click there, what appears then)."""
        return [
            ("reminders", "/#/reminders", None), ("reminder", "/#/reminders", (".what", ".reminders form")),
            ("reminder-list", "/#/reminders/list/" + self.shopping, ("[name=steps]", ".checklist")),
            ("conversations", "/#/talks", None), ("conversation", "/#/talks/" + self.talk, None),
            ("mentions", "/#/talks/mentions", None), ("search", "/#/talks/search/tomato", None), ("friends", "/#/talks/friends", None),
            ("home", "/#/home", None), ("person", "/#/home/bob", None),
            ("communities", "/#/spaces", None), ("community", "/#/spaces/%s/%s" % (self.space, self.channel), None),
            *[("community-" + view, "/#/spaces/%s/%s" % (self.space, view), None) for view in ("members", "settings")],
            ("account", "/#/me", None), ("scripts", "/#/me/scripts", None), ("script", "/#/me/scripts/incoming", (".trial button:enabled", ".trial [role=status] > *")),
            *[("account-" + view, "/#/me/" + view, None) for view in ("notifications", "privacy", "security", "apps")],
            *[("operate-" + view, "/#/operate/" + view, None) for view in ("cluster", "load", "queues", "accounts", "invitations", "communities", "logs", "settings", "drill")],
            ("operate-topic", "/#/operate/queues/photos", None), ("operate-group", "/#/operate/queues/photos/workers", None),
            ("api", "/docs", None), ("api-call", "/docs#/listReminders", (".try > .buttons button", ".answer:not(:has(button))")),
            ("call", "/#/spaces/%s/%s" % (self.space, self.lounge), None),
        ]

    def show(self, page, address, click=None):
        """Goes there, and waits until nothing is loading any more."""
        page.call("Page.bringToFront")
        where, _, view = address.partition("#")
        if page.js("location.pathname") == where:
            page.js(GO, view)
        else:
            page.open(self.address(address))
        self.settle(page, "main h1, main h2")
        if click:
            page.click(click[0])
            self.settle(page, click[1])

    @staticmethod
    def settle(page, selector):
        """Until that is there and nothing is loading, also after the effects of what was drawn last have run."""
        shown = "document.querySelector(%s) !== null && !document.querySelector('.waiting')" % json.dumps(selector)
        wait_until("the view rests", lambda: page.wait(shown) and page.js("%s.then(() => %s)" % (DRAWN, shown)))
