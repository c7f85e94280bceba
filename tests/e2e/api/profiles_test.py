"""What users say about themselves, and the names by which members find each other."""
from urllib.parse import quote

from chat_users import Community, User
from harness.client import expect
from shared_fixtures import node_fixture

GIF = bytes.fromhex("47494638396101000100800000000000ffffff21f90401000000002c00000000010001000002024401003b")

server = node_fixture("--partitions", "3")


def test_status_and_biography(server):
    amy, ben = User(server), User(server)
    about = {"status": "😴 sleeping", "biography": "Gardener.\n<b>Not</b> bold."}
    assert amy.call(200, "PATCH", "/users/me", about).items() >= about.items()
    amy.call(200, "PATCH", "/users/me", {"first_name": "Amy"})
    assert ben.get("/users/" + amy.name).items() >= about.items()
    assert any(item["data"].items() >= about.items() for item in amy.items("/users/me/export"))
    for name, value in ("status", "x" * 101), ("status", "two\nlines"), ("biography", "x" * 501):
        assert amy.invalid("PATCH", "/users/me", {name: value})[0] == "/" + name
    amy.call(200, "PATCH", "/users/me", {"status": None})
    assert ben.get("/users/" + amy.name).keys() & about.keys() == {"biography"}


def test_banner(server):
    amy, ben = User(server), User(server)
    upload, shown = f"/v1/files?name=b.gif&picture=banner&channel={amy.id}", f"/v1/pictures/{amy.id}/banner"
    expect(ben.client.post(upload, GIF, raw=True), 404)
    banner = expect(amy.client.post(upload, GIF, raw=True), 201)["id"]
    assert ben.get("/pictures/" + amy.id) == {"banner": banner} and ben.client.get(shown).body == GIF
    amy.delete_account()
    expect(ben.client.get(shown), 404)


def test_members_are_found_by_their_full_names(server):
    lou, ada, nick, other, stranger = (User(server, name) for name in ("lou", "ada", "nick", "other", "stranger"))
    garden = Community(lou, ada, nick, other)
    for user, name in (ada, "Ada de Lóvelace"), (lou, "Lou Long"), (nick, "Lola X"), (stranger, "Lo Lo"):
        first, last = name.split(" ", 1)
        user.call(200, "PATCH", "/users/me", {"first_name": first, "last_name": last, "status": "busy"})
    nick.call(200, "PATCH", f"{garden.path}/members/{nick.id}", {"nickname": "Loki"})

    def found(q, more="&names=true"):
        return [member["username"] for member in other.items(f"{garden.path}/members?q={quote(q)}{more}")]

    assert found("lo") == found("lo", "&names=true&limit=1") == ["lou", "nick", "ada"]
    assert found("ada de lov") == ["ada"] and found("velace") == found("!") == []
    assert found("lo", "") == ["lou", "nick"]
    named = other.items(f"{garden.path}/members?names=true&ids={ada.id},{stranger.id},{nick.id}")
    assert [(one["last_name"], one["status"], one.get("nickname")) for one in named] == [
        ("de Lóvelace", "busy", None), ("X", "busy", "Loki")]
    assert other.invalid("GET", garden.path + "/members?ids=ada") == ("?ids", "not_an_id")
    stranger.call(403, "GET", f"{garden.path}/members?ids={ada.id}")
