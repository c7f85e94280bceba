"""Where the unread messages of a channel begin."""
from console_users import User
from shared_fixtures import node_fixture

node = node_fixture("--partitions", "2")


def test_the_first_unread_message_is_named_on_request(node):
    ada, bob = User(node, "ada"), User(node, "bob")
    space, channel = ada.community()
    path = f"/channels/{channel}"

    def first():
        return bob.call("GET", path + "/read?first_unread=true").get("first_unread")

    ada.write(channel, "before bob has joined")
    bob.call("POST", f"/spaces/{space}/join")
    assert first() is None
    one, two, three = (ada.write(channel, text) for text in "123")
    assert first() == one
    assert bob.call("GET", path + "/read") == {"unread": 3, "mentions": 0}
    bob.call("PUT", path + "/notifications", {"level": "nothing"})
    bob.call("PUT", path + "/read", {"message": one})
    assert first() == two
    ada.call("DELETE", f"{path}/messages/{two}")
    assert first() == three
    bob.write(channel, "seen")
    assert first() is None


def test_a_baseline_separates_counted_messages_from_later_ones(node):
    ada, bob = User(node, "ada"), User(node, "bob")
    space, channel = ada.community(bob)
    path, counted = f"/channels/{channel}/read?baseline=true", ada.write(channel, "counted")
    baseline = bob.call("GET", path)
    assert counted <= baseline.pop("counted_to") < ada.write(channel, "later")
    assert baseline == {"unread": 1, "mentions": 0, "notifications": {"level": "all"}}
    muted = bob.call("PUT", f"/spaces/{space}/notifications", {"level": "nothing", "until": "2099-01-01T00:00:00Z"})
    assert bob.call("GET", path)["notifications"] == muted
    assert User(node, "eve").request("GET", path).status == 404
