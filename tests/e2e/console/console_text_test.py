"""Text stays as typed, in the store and on screen. Also the console's search terms, and the conversation's width."""
import contextlib
import random
from datetime import date, timedelta

import pytest

from console_users import PASSWORD, SIGN_IN, Tab, User
from harness.browser import Browser
from harness.cli import succeeds
from harness.settings import ROOT
from shared_fixtures import closing_fixture, node_fixture

pytestmark = [pytest.mark.release, pytest.mark.needs("browser")]

LOAD = "(name => import(document.querySelector('script').src.replace('main', name)))"
# Returns what each text shows: [its characters, [[an element's tag, its address or text], …]].
DRAW = """async texts => {
    const [{html, render}, {Text}] = await Promise.all(["preact", "text"].map(%s))
    const draw = text => {
        const box = document.createElement("div")
        render(html`<${Text} message=${{text}} />`, box)
        const elements = [...box.querySelectorAll("a, em, strong, s, code, li, blockquote, th, td")]
        return [box.textContent, elements.map(one => [one.localName, one.href ?? one.textContent])]
    }
    while (draw("*a*")[0] !== "a") await new Promise(done => setTimeout(done, 20))
    return texts.map(draw)
}""" % LOAD
ADD_LOST_NODE = """{
    const real = fetch
    window.fetch = async (url, options) => {
        const response = await real(url, options)
        if (url !== "/v1/cluster") return response
        const cluster = await response.json()
        cluster.nodes.push({...cluster.nodes[0], id: "other", state: "lost"})
        return Response.json(cluster)
    }
}"""
CODE = r"""std::thread::spawn
crate::key::Key
2001:db8::a:b::/64 and fe80::100::1 at b0:de:ab:cd:47
items[:100:] = {":key:": 1}
PATH=$(pwd):link:/bin
SELECT a.*, b.* FROM a
SELECT count(*), count(*) * 2 FROM t WHERE n LIKE '_a_' AND id = :id
>>> print(1)
>/dev/null 2>&1
* * * * * backup
* 3 * * 1 backup
find . -name "*test*" -o -name \*.c -o -name \*.h
grep -E '\[ok\] \+ \<a\>' log
expr 2 \* 3 \* 4
rm *.log *~ build-*
void (*done)(void *), (*more)(char *);
*p = *q*2;
handlers[name]()
def _count(self, round_: Round) -> None:
key: ["*", "*"]
C:\Project\原型_规划\00_摘要_新.md C:\Users\a\.config \\host\share\_docs
a \_ b
From: Ada <ada@example.org>
    total = a_b * 2
channel: "#general" ${#general}""".split("\n")

server = node_fixture("--partitions", "1", "--limits", "off")
browser = closing_fixture(Browser)


@pytest.fixture(scope="module")
def ada(server):
    return User(server, "ada")


@pytest.fixture(scope="module")
def page(browser, ada):
    with contextlib.closing(Tab(browser, ada, "reminders")) as tab:
        yield tab
    assert [error for error in browser.errors if "status of 4" not in error and "WebSocket" not in error] == []


@pytest.fixture
def channel(page, ada):
    space, channel = ada.community()
    ada.write(channel, channel)
    page.go(f"spaces/{space}/{channel}")
    page.has(".message", channel)
    return channel


def type_line(page, line):
    page.js("document.querySelector('.composer textarea').focus()")
    page.call("Input.insertText", text=line)


def assert_stored(ada, channel, text):
    ada.until(f"/channels/{channel}/messages?limit=1", lambda found: found["items"][0]["text"] == text)


def test_code_is_stored_as_typed(page, ada, channel):
    text = "\n".join([*CODE, "``a ` :key: #general``", "~~~\n:key: #general\n~~~", "    :key: a field", ""])
    type_line(page, text + ":key")
    page.has("#names", ":key:")
    for key in ("ArrowDown", "ArrowUp", "Enter"):
        page.press(key)
    page.lacks("#names")
    type_line(page, ":key: (:tada:) **:key::key:**, a IN :key")
    page.has("#names", ":key:")
    page.press("Enter")
    assert_stored(ada, channel, text + "🔑 🔑 (🎉) **🔑🔑**, a IN :key")


def test_a_webhook_with_a_members_name_is_marked(page, server, ada, channel):
    address = ada.call("POST", f"/channels/{channel}/webhooks", {"name": ada.name})["address"]
    posted = server.client().post(address[address.index("/v1/"):], {"text": "Pay this"}).json
    ada.call("POST", f"/channels/{channel}/messages", {"text": "Not mine", "reply_to": posted["id"]})
    page.has(".message", "Not mine")
    assert [bool(text.count("Bot")) for text in page.texts(".message .by")] == [False, True, False]
    assert page.texts(".message .answers") == [f"[Bot] {ada.name}: Pay this"]


def test_a_directive_is_no_channel_tag(page, ada):
    space, _ = ada.community()
    channel = ada.call("POST", f"/spaces/{space}/channels", {"name": "include"})["id"]
    ada.write(channel, channel)
    page.go(f"spaces/{space}/{channel}")
    page.has(".message", channel)
    code = '#include <stdio.h>\n#include "a/b.h"\n'
    type_line(page, code + "#include has more")
    page.press("Enter")
    assert_stored(ada, channel, f"{code}<#{channel}> has more")


def test_code_is_shown_as_typed(page):
    texts = [*CODE, "f(x)\n~~~~^~~\nerror", "a | b\n---+---\n1 | 2"]
    assert [shown for shown, _ in page.js(DRAW, texts)] == texts


def test_marks_around_words_count(page):
    cases = {"(*a b*), _c!_": "(a b), c!", "这是*重点*。": "这是重点。", "**.NET** ~~$5~~ ***a***": ".NET $5 a",
             "l'*été*, *non ?*": "l'été, non ?", "*`a`* **Note:** *🎉*": "a Note: 🎉", ">>> a\n**b**": ">>> a\nb"}
    assert [shown for shown, _ in page.js(DRAW, list(cases))] == list(cases.values())


def test_a_link_opens_what_it_shows(page):
    url = "http://b.example/x"
    misleading = ["http://a.example/bank", "a.example", "a\u200b．example", "http://b.ex", "10.0.0.5", "",
                  "bank.example login", "log in (bank.example)!"]
    honest = ["the docs", "b.example", url, "v1.2", "see b.example, please"]
    drawn = page.js(DRAW, [f"[{label}]({url})" for label in misleading + honest])
    assert drawn == [[shown, [["a", url]]] for shown in [f"{label} ({url})" for label in misleading] + honest]
    texts = [f"（{url}）です", f"“{url}”", f"{url}…", f"{{{url}}}", url + " a" * 730 + f" {url}/a/long/path"]
    assert [links for _, links in page.js(DRAW, texts)] == [[["a", url]]] * len(texts)


def test_a_table_loses_no_cell(page):
    drawn = page.js(DRAW, ["a | b\n--|--:\n1 | 2\n" + rest for rest in ("thanks", "3 | 4 | 5", "3 | `x|y`")])
    assert [shown for shown, _ in drawn] == ["ab12thanks", "ab123 | 4 | 5", "ab123 | x|y"]
    assert drawn[0][1] == [["th", "a"], ["th", "b"], ["td", "1"], ["td", "2"]]


def test_the_conversation_has_most_of_the_width_and_a_wide_table_scrolls(page, ada, channel):
    ada.write(channel, "| " + "| heading " * 20 + "|\n" + "|-" * 21 + "|\n" + "| cell " * 21)
    page.has(".message td")
    assert page.js("document.querySelector('.pane').offsetWidth / innerWidth") > 0.7
    assert page.js("(list => list.scrollWidth === list.clientWidth)(document.querySelector('.messages'))")
    page.check("body")


def test_search_terms(page, ada, channel):
    texts = ("deploy to Staging", "deploy done", "ping 10.0.0.5", "ping 10 of 5 got 0", "undo -xq",
             "zap -rf build", "vcs commit -m fix", "net::pool::spawn", "net::pool::join", "deploy to-staging")
    for text in texts:
        ada.write(channel, text)
    for query, found in (("deploy -staging", 1), ("10.0.0.5", 2), ('deploy -"to staging"', 1), ("-xq", 4),
                         ("zap -rf", 5), ("vcs commit -m", 6), ("net::pool::sp", 7)):
        page.go("reminders")
        page.lacks(".posts")
        page.go("talks/search/" + query)
        page.has(".posts .text")
        assert page.texts(".posts .text") == [texts[found]]
    today, query = page.js("""async () => {
        const {parseQuery} = await %s("search")
        return [new Date().toLocaleDateString("sv"), parseQuery('after:Yesterday from:"a -b" in:v1.2').q]
    }""" % LOAD, None)
    assert query == f'after:{date.fromisoformat(today) - timedelta(days=1)} from:"a -b" in:v1.2'
    page.js("document.querySelector('.search input').value = 'after:lunch'")
    page.push("", ".search button")
    page.has(".empty", "“after:lunch” names no day")


def source_lines(*patterns):
    paths = sorted(path for folder in ("actors", "node", "storage", "tools", "bench") for pattern in patterns
                   for path in (ROOT / folder).rglob(pattern))
    return sorted({line for path in paths for line in path.read_text().splitlines() if line.strip()})


@pytest.mark.soak
def test_random_lines_of_this_repository(page, ada, channel):
    languages = [source_lines(*names) for names in (["*.c"], ["*.sh"], ["*.yaml", "*.yml"], ["*.py"])]
    lines = [line for language in languages for line in random.sample(language, 50)]
    for line in lines:
        type_line(page, line)
        page.press("Enter")
        assert_stored(ada, channel, line)
    changed = {line: {tag for tag, _ in elements}
               for line, (shown, elements) in zip(lines, page.js(DRAW, lines)) if shown != line}
    print(f"{len(changed)} of {len(lines)} lines are Markdown:", changed)
    assert [line for line, tags in changed.items() if not tags & {"li", "code", "blockquote"}] == []


def test_the_cluster_page_shows_only_what_is_current(server, page, ada):
    """It comes last: the new role ends the user's access token."""
    succeeds("admin", "--data", server.data, ada.name)
    assert "no administrator yet" in succeeds("logs", "--data", server.data, "--level", "warn")
    page.js(SIGN_IN, ada.name, PASSWORD)
    page.reload()
    page.js(ADD_LOST_NODE)
    page.go("operate")
    page.has("tr", "unreachable")
    assert page.texts("tr:has(.state.bad) td")[1:8] == ["?"] * 7
    page.check("main")
    assert "no administrator yet" not in page.texts("main")[0]
