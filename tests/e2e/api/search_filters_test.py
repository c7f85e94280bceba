"""Filters and phrases in a search, among new messages and in indexed ones."""
import contextlib
from urllib.parse import quote

import pytest

from belfry import Node
from chat_users import Community, User, path_of
from harness import wait
from harness.client import expect
from harness.hooks import advance
from shared_fixtures import node_fixture

GIF = bytes.fromhex("47494638396101000100800000000000ffffff21f90401000000002c00000000010001000002024401003b")

server = node_fixture("--partitions", "2")


@pytest.fixture
def team(server):
    amy, ben = User(server), User(server)
    return amy, ben, Community(amy, ben)


def found(user, q, below="", more=""):
    return sorted(message["text"] for message in user.items(f"{below}/search?q={quote(q)}{more}"))


def test_in_names_channels(team):
    amy, ben, garden = team
    ideas, hidden = garden.channel("Idées neuves"), garden.channel("hidden", private=True)
    for channel, text in (garden.general, "a"), (ideas, "b"), (hidden, "c"), (amy.talk(ben), "in:out"):
        amy.say(channel, "plan " + text)
    for q in 'plan in:"idées neuves"', "in:#idees-neuves", f"IN:<#{ideas}> plan", "in:“Idées neuves”":
        assert found(ben, q) == found(ben, q, garden.path) == ["plan b"], q
    assert found(ben, "in:general in:idees-neuves") == ["plan a", "plan b"]
    assert (found(amy, "in:hidden"), found(ben, "in:hidden")) == (["plan c"], [])
    assert found(ben, "in:out") == found(ben, '"plan in:out"') == ["plan in:out"]


def test_has(team):
    amy, ben, garden = team
    image = expect(amy.client.post(f"/v1/files?name=a.gif&channel={garden.general}", GIF, raw=True), 201)["id"]
    amy.say(garden.general, "image", files=[image])
    amy.say(garden.general, "file", files=[amy.upload(garden.general, "a.txt")])
    links = ["(HTTP://example.org)", "[a](https://example.org)", "www.example.org"]
    for text in *links, "awww.nice", "https:// is a scheme", "has:nothing":
        ben.say(garden.general, text)
    assert found(ben, "has:link") == links
    assert (found(ben, "has:file"), found(ben, "has:image")) == (["file", "image"], ["image"])
    assert found(ben, "has:file from:me") == [] and found(ben, "has:nothing") == ["has:nothing"]


def test_phrases(team):
    amy, ben, garden = team
    texts = ["Black, cat! 我在上海东边", "black dog and white cat", "cat black"]
    for text in texts:
        amy.say(garden.general, text)
    amy.say(garden.general, "black", files=[amy.upload(garden.general, "cat.txt")])
    for q in '"black cat"', "« black cat »", '"cat 我在"', '"上海"', '"BLACK CAT" 东边':
        assert found(ben, q) == texts[:1], q
    assert found(ben, '"black dog" "white cat"') == texts[1:2]
    assert found(ben, '"black ca"') == [] and len(found(ben, '"black cat')) == 4


def test_a_wrong_zone_and_too_many_channels_are_named(team):
    amy = team[0]
    assert amy.invalid("GET", "/search?q=" + quote("in:general " * 9)) == ("?q", "too_many")
    assert amy.invalid("GET", "/search?q=on:2026-01-01&time_zone=Mars/Base") == ("?time_zone", "unknown_zone")
    assert found(amy, "after:lunch before:5") == []


def test_what_is_no_filter_stays_words(team):
    amy, _, garden = team
    for term in ("on:192.168.1.10", "on:555-123-4567", "before:1.20.3.4", "after:12345678", "after:2026-13-01",
                 "after:2026-02-30", "before:31/01/2026", "on:2026-1-1", " ".join(f"in:eth{n}" for n in range(9))):
        amy.say(garden.general, term)
        assert found(amy, term) == [term]


def test_other_texts_with_ids_do_not_shorten_a_page():
    with contextlib.closing(Node("--partitions", "1")) as node:
        amy, ben = User(node.start()), User(node)
        garden = Community(amy, ben)
        garden.channel("needles", private=True)  # nor does a page's length tell of a hidden name
        oldest = amy.say(garden.general, "needle")
        for _ in range(60):  # more text than one page reads
            last = amy.say(garden.general, garden.id + " x" * 7000)
        amy.call(200, "PATCH", path_of(last), {"text": "an edit starts the indexing"})
        wait("the messages are indexed", lambda: node.holder.metric("belfry_records", kind="search_blocks") >= 15)
        for below in "", garden.path, "/channels/" + garden.general:
            assert [one["id"] for one in ben.get(below + "/search?q=needle")["items"]] == [oldest["id"]], below


def test_has_reads_only_its_matches_in_indexed_messages():
    with contextlib.closing(Node("--partitions", "1")) as node:
        amy = User(node.start())
        garden = Community(amy)
        image = expect(amy.client.post(f"/v1/files?name=a.gif&channel={garden.general}", GIF, raw=True), 201)["id"]
        amy.say(garden.general, "image", files=[image])
        amy.say(garden.general, "www.file.example", files=[amy.upload(garden.general, "a.txt")])
        gains, loses = (amy.say(garden.general, text) for text in ("gains", "www.loses.example"))
        amy.say(garden.general, f"<#{garden.channel('www.tag.example')}>")
        for _ in range(60):  # more text than one page reads
            last = amy.say(garden.general, " x" * 7000)
        amy.call(200, "PATCH", path_of(last), {"text": "an edit starts the indexing"})
        wait("the messages are indexed", lambda: node.holder.metric("belfry_records", kind="search_blocks") >= 28)

        def first_page(q):
            return [message["text"] for message in amy.get("/search?q=" + quote(q))["items"]]
        assert first_page("has:link") == ["www.loses.example", "www.file.example"]
        assert first_page("has:file") == ["www.file.example", "image"] and first_page("has:image") == ["image"]
        assert first_page("has:file has:link from:me example") == ["www.file.example"]
        amy.call(200, "PATCH", path_of(gains), {"text": "www.gains.example"})
        amy.call(200, "PATCH", path_of(loses), {"text": "loses"})
        assert first_page("has:link") == ["www.gains.example", "www.file.example"]


def test_days_and_tags_in_indexed_messages():
    with contextlib.closing(Node("--partitions", "1")) as node:
        amy, ben = User(node.start()), User(node)
        garden = Community(amy, ben)
        releases, layoffs = garden.channel("releases"), garden.channel("layoffs", private=True)
        advance(node, hours=(22 - int(amy.say(releases, "now")["created_at"][11:13])) % 24)  # tomorrow in Tokyo
        days = []
        for day in range(3):
            amy.sign_in(node)
            days.append(amy.say(garden.general, f"day{day} <#{releases}> <#{layoffs}>")["created_at"][:10])
            for _ in range(6):  # two such texts fill a block
                last = amy.say(garden.general, " x" * 7000)
            advance(node, days=1)
        for user in amy, ben:
            user.sign_in(node)
        amy.call(200, "PATCH", path_of(last), {"text": "an edit starts the indexing"})
        wait("the messages are indexed", lambda: node.holder.metric("belfry_records", kind="search_blocks") >= 6)

        def numbers(user, q, more=""):
            return "".join(text[3] for text in found(user, q, more=more))

        first, second, third = days
        assert [numbers(ben, f"day {name}:{second}") for name in ("before", "on", "after")] == ["0", "1", "2"]
        assert numbers(ben, f"day after:{first} before:{third}") == "1"
        assert len(found(ben, "in:general on:" + first)) == 7
        assert numbers(ben, "day on:" + second, "&time_zone=Asia/Tokyo") == "0"
        assert (numbers(ben, "#releases"), numbers(ben, "layoffs"), numbers(amy, "layoffs")) == ("012", "", "012")
