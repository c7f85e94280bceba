"""<#ID> in a text is named only to readers who may view that channel."""
import contextlib

import pytest

from account_events import Events
from beep import ORIGIN, Beep
from belfry import Node
from chat_users import PASSWORD, Community, User, path_of
from harness import free_ports
from harness.client import expect


@pytest.fixture(scope="module")
def server():
    port, = free_ports(1)
    flags = "--partitions", "1", "--cors-origins", ORIGIN, "--listen", f"127.0.0.1:{port},facade=beep"
    with contextlib.closing(Node(*flags)) as node:
        node.beep_port = port
        yield node.start()


@pytest.fixture
def team(server):
    amy, ben = User(server), User(server)
    garden = Community(amy, ben)
    return amy, ben, garden, garden.channel("releases"), garden.channel("layoffs", private=True)


def names(message):
    return [one["name"] for one in message.get("channels", [])]


def test_each_reader_gets_the_names_that_they_may_know(team):
    amy, ben, garden, releases, layoffs = team
    elsewhere = Community(amy, ben).general
    text = f"@{ben.name} <#{releases}>, <#{layoffs}>, <#{releases}>, <#{elsewhere}> and <#{ben.id}>"
    with contextlib.closing(Events(amy, "?channels=" + garden.general)) as amys, \
            contextlib.closing(Events(ben, "?channels=" + garden.general)) as bens, \
            contextlib.closing(Events(ben)) as account:
        message = amy.say(garden.general, text)
        assert names(amys.of("message.created")[1]) == ["releases", "layoffs"]
        assert names(bens.of("message.created")[1]) == names(account.of("message.mentioned")[1]) == ["releases"]
    amy.call(200, "PUT", path_of(message) + "/pin")
    for path in f"/channels/{garden.general}/messages", f"/channels/{garden.general}/pins", "/inbox", "/search?q=and":
        assert names(ben.items(path)[0]) == ["releases"], path
    amy.call(200, "PATCH", "/channels/" + releases, {"name": "shipped"})
    assert ben.get(path_of(message))["channels"] == [{"id": releases, "name": "shipped"}]
    amy.call(204, "DELETE", "/channels/" + releases)
    assert names(amy.get(path_of(message))) == ["layoffs"]


def test_texts_are_stored_as_they_were_sent(team):
    amy, ben, garden, releases, _ = team
    texts = ["see #releases", f"<#{releases}>", "<#> <#x"]
    for text in texts:
        amy.say(garden.general, text)
    assert ben.texts(garden.general) == texts


def test_a_key_for_one_channel_learns_no_other_name(server, team):
    amy, _, garden, _, layoffs = team
    message = amy.say(garden.general, f"<#{layoffs}>")
    key = amy.call(201, "POST", "/api-keys", {"name": "one", "scopes": ["channels:read:" + garden.general]})["key"]
    assert names(expect(server.client(key).get("/v1" + path_of(message)), 200)) == []


def test_beep_gets_names_as_text(server, team):
    amy, ben, garden, releases, layoffs = team
    amy.say(garden.general, f"<#{releases}> <#{layoffs}>")
    with contextlib.closing(Beep(server.beep_port)) as beep:
        expect(beep.sign_in(ben.name + "@example.org", PASSWORD), 200)
        assert expect(beep.get(f"/channels/{garden.general}/messages"), 200)[0]["content"] == "#releases #…"
