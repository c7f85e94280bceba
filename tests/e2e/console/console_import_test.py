"""Importing tasks, and views with more than a page, in Chromium. import_logic_test.py has the readers."""
import contextlib
import os
from pathlib import Path

import pytest
from console_users import Tab, User
from harness import Cluster, wait
from harness.browser import Browser
from harness.bulk import post_all
from shared_fixtures import closing_fixture, node_fixture

pytestmark = [pytest.mark.release, pytest.mark.needs("browser")]

MARKUP = "<img src=x onerror=alert(1)>"
CHOOSE = """files => {
    const field = document.querySelector("dialog [type=file]"), chosen = new DataTransfer()
    for (const [name, content] of Object.entries(files)) {
        chosen.items.add(new File([Array.isArray(content) ? Uint8Array.from(content) : content], name))
    }
    field.files = chosen.files
    field.dispatchEvent(new Event("change"))
}"""
LOADED = """performance.getEntriesByType("resource").map(one => one.name.split("/").pop())
    .filter(name => /^(import|ical|papaparse)/.test(name))"""
# Each measurement between two changes of the page costs a layout of all its rows.
COUNT_MEASUREMENTS = """{
    const {getBoundingClientRect} = Element.prototype
    window.measuredRows = 0
    Element.prototype.getBoundingClientRect = function () {
        if (this.closest(".reminders > li")) measuredRows++
        return getBoundingClientRect.call(this)
    }
}"""
# The nth write arrives, but its response waits for release(), and is then lost.
HOLD = """stops => {
    const {fetch} = window
    window.writes = 0
    window.fetch = async (path, init) => {
        const response = await fetch(path, init)
        if (init?.method !== "POST" || !path.endsWith("/reminders") || !stops.includes(++writes)) return response
        await new Promise((_, lose) => { window.release = lose })
    }
}"""

node = node_fixture("--partitions", "2", "--limits", "off")
browser = closing_fixture(Browser)


@pytest.fixture
def ada(node):
    return User(node, "ada")


@pytest.fixture
def page(browser, ada):
    browser.errors.clear()
    with contextlib.closing(Tab(browser, ada, "reminders")) as tab:
        yield tab
    assert [error for error in browser.errors if "WebSocket connection" not in error] == []


def review(page, name, selector="dialog"):
    """SCREENSHOTS names a folder for pictures at both sizes."""
    page.check(selector)
    for width in 390, 1280:
        page.look(width=width, height=800)
        assert page.js("one => (box => box.scrollWidth <= box.clientWidth)(document.querySelector(one))", selector)
        if folder := os.environ.get("SCREENSHOTS"):
            page.screenshot(Path(folder, f"{name}-{width}.png"))


def choose(page, files):
    if not page.js("!!document.querySelector('dialog')"):
        page.push("Import", ".list-links button")
    page.has("dialog [type=file]")
    page.js(CHOOSE, files)


def follow_progress(page, writes):
    """Waits for so many writes (HOLD). The timeout is for a stall, not for the whole import."""
    for n in [*range(20, writes, 20), writes]:
        page.wait(f"writes >= {n}")


def all_of(user, query):
    found = [user.call("GET", f"/reminders?limit=200&{query}")]
    while cursor := found[-1].get("next_cursor"):
        found.append(user.call("GET", f"/reminders?limit=200&{query}&cursor={cursor}"))
    return [one for page in found for one in page["items"]]


def shared_list(owner, member):
    made = owner.call("POST", "/lists", {"name": "Shared"})["id"]
    for user in owner, member:
        user.call("PUT", f"/lists/{made}/members/{member.name}")
    return made


def test_an_encoding_is_asked_for_each_file_that_needs_one(page):
    def saved(title, encoding, mark=""):
        return list(f"{mark}TYPE,CONTENT\r\ntask,{title}".encode(encoding))

    def declare(index, encoding):
        page.js("""([index, value]) => Object.assign(document.querySelectorAll("dialog select")[index], {value})
            .dispatchEvent(new Event("change"))""", [index, encoding])

    choose(page, {"a.csv": saved("Café", "utf-8"), "b.csv": saved("Łódź", "cp1250"), "c.csv": saved("Œuf €", "cp1252"),
                  "d.csv": saved("Über", "utf-16-le", "\ufeff"), "e.csv": saved("日本", "utf-16-be", "\ufeff")})
    page.has("dialog .error", "b.csv: This is not text in UTF-8")
    page.lacks("dialog form")
    review(page, "encoding")
    declare(0, "Windows-1250")
    page.has("dialog .error", "c.csv: This is not text in UTF-8")
    declare(1, "Windows-1252")
    page.has("dialog .found", "日本")
    assert page.texts("dialog .found bdi") == ["Café", "Łódź", "Œuf €", "Über", "日本"]


def test_preview_and_import(page, ada):
    files = {"Work.csv": f"TYPE;CONTENT;DATE;DATE_LANG\ntask;{MARKUP};{MARKUP};en\ntask;Tax return;every year;en",
             "a.ics": f"BEGIN:VCALENDAR\nX-WR-CALNAME:{MARKUP}\nBEGIN:VTODO\nSUMMARY:Bins\nEND:VTODO\n"
                      "BEGIN:VEVENT\nEND:VEVENT\nEND:VCALENDAR"}
    page.has(".empty")
    assert page.js(LOADED) == []
    choose(page, {**files, "Other.csv": "a,b"})
    page.has("dialog .error", "Other.csv: It neither starts")
    assert {"import.css", "import_words.js", "ical.js", "papaparse.js"} <= set(page.js(LOADED))
    page.lacks("dialog form")
    review(page, "refused")
    choose(page, files)
    page.has("dialog .found", "DATE: " + MARKUP)
    page.lacks("dialog img")
    review(page, "preview")
    assert ada.call("GET", "/lists")["items"] == []
    page.fill(name="Office")
    page.push("Import 3 reminders")
    page.has("dialog [role=status]", "Done: 3 reminders")
    review(page, "done")
    assert sorted(one["name"] for one in ada.call("GET", "/lists")["items"]) == [MARKUP, "Office"]
    page.push("Show the list", "dialog a")
    page.has("h1", "Office")
    wait("the list shows them", lambda: page.texts(".title") == ["Tax return", MARKUP])


def test_the_preview_skips_a_similar_task_unless_it_is_wanted(page, ada):
    home = ada.call("POST", "/lists", {"name": "Home"})["id"]
    ada.call("POST", "/reminders", {"title": "Rent", "content": "DATE: 4 Mai 2047", "list": home})
    choose(page, {"Home.csv": "TYPE,CONTENT,DATE,DATE_LANG\ntask,Rent,4 Mai 2047,de\ntask,Bins,20 nov,pt"})
    page.has("dialog summary", "1 seems to be there already")
    page.has("dialog form > .hint", "“20 nov” has no year")
    page.has("dialog button", "Import 1 reminder")
    review(page, "similar")
    page.fill(similar=True)
    page.push("Import 2 reminders")
    page.has("dialog [role=status]", "Done: 2 reminders")


@pytest.mark.failover
@pytest.mark.parametrize("count", [20, pytest.param(1000, marks=pytest.mark.soak)])
def test_each_task_arrives_once_despite_a_killed_node_and_a_closed_tab(browser, count):
    titles = [f"Task {n // 3}" for n in range(count)]
    files = {"Big.csv": "TYPE,CONTENT,DATE\n" + "".join(f"task,{title},2020-01-01 10:00\n" for title in titles)}
    with Cluster(3, "--partitions", "2", start=False) as cluster:
        for one in cluster.nodes:  # as tools/up does, so that the page can fail over
            one.flags += ["--cors-origins", " ".join("http://" + other.listen for other in cluster.nodes)]
        cluster.start()
        cluster.wait_upgraded()
        ada = User(cluster.nodes[0], "ada")
        with contextlib.closing(Tab(browser, ada, "reminders", cluster.nodes[1].port)) as page:
            choose(page, files)
            page.wait("localStorage.getItem('belfry.nodes')")
            page.js(HOLD, [count // 4, count // 2])
            page.push(f"Import {count} reminders")
            follow_progress(page, count // 4)
            review(page, "progress")
            cluster.kill(1)
            page.js("release()")
            follow_progress(page, count // 2)
        with contextlib.closing(Tab(browser, ada, "reminders")) as page:
            choose(page, files)
            page.has("dialog summary", "are already there")
            page.js(HOLD, [])
            page.submit()
            follow_progress(page, count // 2)
            page.has("dialog [role=status]", "Done")
        found = all_of(ada, "scope=mine")
        assert sorted(one["title"] for one in found) == sorted(titles)
        assert len({one["list"] for one in found}) == 1 and not any("fired_at" in one for one in found)


@pytest.mark.parametrize("count, owned", [(220, 2), pytest.param(2000, 9, marks=pytest.mark.soak)])
def test_views_and_counts_equal_the_servers(node, page, ada, count, owned):
    page.go("me")
    lists = [ada.call("POST", "/lists", {"name": f"List {n}"})["id"] for n in range(owned)]
    lists.append(shared_list(User(node, "bob"), ada))
    for title in "Inbox 1", "Inbox 2":
        ada.call("POST", "/reminders", {"title": title})
    post_all(node.client(ada.token), "/v1/reminders", [
        {"title": f"Task {n}", "list": lists[n * len(lists) // count], "assignee": None if n % 7 else ada.name,
         "due_at": ["2020-01-01", "2099-01-01", None][n % 3]} for n in range(count)])
    every = all_of(ada, "scope=mine") + all_of(ada, "list=" + lists[-1])
    counted = {"today": [one for one in every if one.get("due_at") == "2020-01-01"],
               **{"list/" + one: all_of(ada, "list=" + one) for one in lists}}
    views = {"inbox": [one for one in every if "list" not in one], "": every, **counted,
             "assigned": all_of(ada, "scope=assigned")}
    page.go("reminders/inbox")
    page.reload()
    page.js(COUNT_MEASUREMENTS)
    for view, reminders in views.items():
        page.go("reminders/" + view)
        wait(f"{view} has all", lambda: sorted(page.texts(".title")) == sorted(one["title"] for one in reminders))
        page.lacks("main button.second", "Show more")
    for view, reminders in counted.items():
        wait(f"{view} is counted", lambda: page.texts(f".list-links [href$='{view}'] small") == [str(len(reminders))])
    assert page.js("measuredRows") == 0
    review(page, "many", "body")


def test_an_author_is_told_of_their_assignment(node, page, ada):
    bob = User(node, "bob")
    shared = shared_list(ada, bob)
    own, other = (user.call("POST", "/reminders", {"title": title, "list": shared, "due_at": "2099-01-01"})["id"]
                  for user, title in ((ada, "Call the plumber"), (bob, "Bins")))
    page.has(".what", "Rings for " + bob.name)
    for one, title in (own, "Call the plumber"), (other, "Bins"):
        bob.call("PATCH", "/reminders/" + one, {"assignee": ada.name})
        page.has(".news", "Assigned to you · " + title)
    wait("both have a face", lambda: page.texts(".what .face") == ["A", "A"])
    assert not any("Rings for" in text or "assigned" in text for text in page.texts(".when"))
    review(page, "assigned", "main")


def test_panels_follow_their_channel(node, page, ada):
    bob = User(node, "bob")
    space, channel = bob.community(ada)
    ids = {text: bob.write(channel, f"{text} @{ada.name}") for text in ("deleted", "unpinned", "edited")}
    page.js("window.setInterval = () => 0")  # events alone must do it
    page.go(f"spaces/{space}/{channel}")
    page.wait("document.activeElement.matches('.composer textarea')")
    page.has(".messages", "edited")
    page.push("", ".tools [title^=Pin]")
    page.has(".panel .empty")
    for text, one in ids.items():
        bob.call("PUT", f"/channels/{channel}/messages/{one}/pin")
        page.has(".panel .posts", text)
    for text, part in ("deleted", ""), ("unpinned", "/pin"):
        bob.call("DELETE", f"/channels/{channel}/messages/{ids[text]}{part}")
        page.lacks(".panel .posts", text)
    review(page, "pins", ".panel")
    page.go("talks/mentions")
    page.has(".posts", "unpinned")
    bob.call("DELETE", f"/channels/{channel}/messages/{ids['unpinned']}")
    page.lacks(".posts", "unpinned")
    bob.call("PATCH", f"/channels/{channel}/messages/{ids['edited']}", {"text": "corrected @" + ada.name})
    page.has(".posts", "corrected")
    bob.write(channel, "newest @" + ada.name)
    page.has(".posts", "newest")


def test_a_list_offers_its_next_page_and_refreshes_all_that_it_shows(node, page):
    bob = User(node, "bob")
    made = post_all(node.client(bob.token), "/v1/spaces", [{"name": f"Club {n}", "public": True} for n in range(23)])

    def clubs():
        return sum("Club" in text for text in page.texts(".found li"))
    bob.until("/spaces/discover?q=Club", lambda found: len(found["items"]) == 23)
    page.go("spaces")
    page.push("Show more")
    wait("all are shown", lambda: clubs() == 23)
    bob.call("DELETE", "/spaces/" + made[0]["id"])
    wait("one is gone", lambda: page.js("dispatchEvent(new Event('focus'))") and clubs() == 22)
