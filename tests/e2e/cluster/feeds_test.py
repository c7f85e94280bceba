"""A leader's feed brings a remote node the changes of the channels that it follows, so its streams need no fetch.

The counts hold only if no node stalls, so these tests run in virtual time.
"""
import contextlib
import copy
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from beep import ORIGIN, Beep
from chat_users import PASSWORD, VIEW, Community, User, path_of
from events import Stream
from harness import Cluster, wait
from harness.gateway import GatewayCluster, GatewayNode
from harness.hooks import settle
from harness.ports import free_ports
from harness.records import partition_of
from releases import LAST_RELEASE, release_binary
from ws import Socket

pytestmark = pytest.mark.needs("simulation")
FLAGS = "--workers", "2", "--partitions", "2", "--limits", "off"
ROUND_TRIPS, ROWS = "belfry_peer_round_trips_total", "belfry_remote_rows_total"
ROUND_TRIPS_OF_CHANGE = 0.3
ROWS_OF_POST = 28 / 9  # at each of the nine nodes of twelve that lack the partition
CHANGES, LISTENERS = 20, 6
RENEWAL_S, SUBSCRIPTION_S, SWEEP_S = 0.5, 3, 5
LARGE = "x" * 16_000


@pytest.fixture
def stack():
    with contextlib.ExitStack() as opened:
        yield opened


@pytest.fixture
def gateway(stack):
    gateway = stack.enter_context(contextlib.closing(GatewayNode(*FLAGS))).start()
    wait("both nodes have searched for an administrator", lambda: gateway.log_text().count("no administrator yet") == 2)
    return gateway


class Listener:
    def __init__(self, stack, node, user, channels, way="events", **options):
        query = "?channels=" + ",".join(channels)
        self.socket = self.stream = None
        if way == "socket":
            self.socket = stack.enter_context(contextlib.closing(Socket(node.port, token=user.client.token)))
            self.socket.ask(type="subscribe", source="events" + query)
        else:
            self.stream = Stream(node.port, user.client.token, query, **options)
            stack.callback(self.stream.close)

    def next(self):
        """Returns the last word of the event's name, and its data. A lost wake-up would take 15 s."""
        if self.stream:
            event = self.stream.next(2)
            return event.name.split(".")[1], event.data
        event = self.socket.event(2)
        return self.next() if event["event"].startswith("stream.") else (event["event"].split(".")[1], event["data"])

    def texts(self, count):
        return [self.next()[1]["text"] for _ in range(count)]

    def texts_before(self, last):
        return list(iter(lambda: self.next()[1]["text"], last))


def warm_up(author, channels, listeners):
    """A listener's first message in a channel loads its permissions."""
    time.sleep(2 * RENEWAL_S)
    for channel in channels:
        author.say(channel, "first")
        assert [listener.texts(1) for listener in listeners] == [["first"]] * len(listeners)


def increase(node, name, action):
    before = node.metric(name)
    action()
    return node.metric(name) - before


def is_fed(node, author, channel, listeners):
    def post():
        for number in range(CHANGES):
            author.say(channel, str(number))
            assert all(listener.texts(1) == [str(number)] for listener in listeners)
    time.sleep(2 * RENEWAL_S)
    return increase(node, ROUND_TRIPS, post) <= ROUND_TRIPS_OF_CHANGE * CHANGES


def cost_of(gateway, change):
    """The round trips for one call of `change`, which gets a number."""
    return increase(gateway, ROUND_TRIPS, lambda: [change(number) for number in range(CHANGES)]) / CHANGES


def block(user, other, method="PUT"):
    user.call(204, method, f"/users/{other.name}/block")


def tags_of(message):
    return [channel["name"] for channel in message.get("channels", [])]


# ---- costs ----

@pytest.mark.parametrize("way", ("events", "socket"))
@pytest.mark.parametrize("place", ("community", "wall", "conversation"))
def test_changes_need_no_round_trips(stack, gateway, place, way):
    ada, *readers = [User(gateway.storage) for _ in range(1 + LISTENERS)]
    channel = {"community": lambda: Community(ada, *readers).general, "wall": lambda: ada.id,
               "conversation": lambda: ada.talk(*readers)}[place]()
    messages = [ada.say(channel, "old") for _ in range(CHANGES)]
    settle(gateway)
    listeners = [Listener(stack, gateway, reader, [channel], way) for reader in readers]
    warm_up(ada, [channel], listeners)
    changes = {
        "post": ("created", lambda _: ada.say(channel, "new")),
        "edit": ("changed", lambda old: ada.call(200, "PATCH", path_of(old), {"text": "edited"})),
        "react": ("changed", lambda old: ada.react(old, "x")),
        "unreact": ("changed", lambda old: ada.react(old, "x", "DELETE")),
        "pin": ("changed", lambda old: ada.call(200, "PUT", path_of(old) + "/pin")),
        "delete": ("deleted", lambda old: ada.call(204, "DELETE", path_of(old)))}
    if place == "conversation":
        del changes["post"]  # it is an event of each member's account too, which is fetched

    def make(event, change):
        for message in messages:
            change(message)
            assert [listener.next()[0] for listener in listeners] == [event] * LISTENERS

    costs = {name: increase(gateway, ROUND_TRIPS, lambda: make(*change)) / CHANGES for name, change in changes.items()}
    assert max(costs.values()) <= ROUND_TRIPS_OF_CHANGE, costs


def test_concurrent_posts_ship_their_rows_once(stack, gateway):
    authors, posts = 32, 320
    ada, *readers = [User(gateway.storage) for _ in range(1 + LISTENERS)]
    community = Community(ada, *readers)
    channels = [community.channel(f"c{number}") for number in range(4)]
    listeners = [Listener(stack, gateway, reader, channels) for reader in readers]
    warm_up(ada, channels, listeners)

    def post(author):
        client = gateway.storage.client(ada.client.token)
        for number in range(posts // authors):
            assert client.post(f"/v1/channels/{channels[author % 4]}/messages", {"text": str(number)}).status == 201

    def saturate():
        with ThreadPoolExecutor(authors) as pool:
            list(pool.map(post, range(authors)))
        for listener in listeners:
            ids = [listener.next()[1]["id"] for _ in range(posts)]
            assert ids == sorted(set(ids))

    assert posts <= increase(gateway, ROWS, saturate) <= ROWS_OF_POST * posts


def test_idle_listeners_fetch_no_log(stack, gateway):
    """Their positions follow the feed, while other channels of the partition are busy."""
    ada = User(gateway.storage)
    community = Community(ada)
    other = community.channel("other")
    listener = Listener(stack, gateway, ada, [community.general])
    warm_up(ada, [community.general], [listener])
    assert increase(gateway, ROWS, lambda: [ada.say(other, "noise") for _ in range(CHANGES)]) == 0
    assert is_fed(gateway, ada, community.general, [listener])


@pytest.mark.parametrize("event", ("channel.read", "message.direct", "message.mentioned"))
@pytest.mark.parametrize("blocks", (0, 3))
def test_an_event_of_an_account_takes_two_round_trips(stack, gateway, event, blocks):
    """One to the account's partition, and one to the channel's. The earlier touch from the latter takes none."""
    ada, bob = User(gateway.storage), User(gateway.storage)

    def elsewhere(make):
        return next(id_ for id_ in (make() for _ in range(100)) if partition_of(id_) != partition_of(bob.id))
    channel = elsewhere(lambda: Community(ada, bob).general)
    conversation = elsewhere(lambda: ada.talk(bob, User(gateway.storage)))
    for _ in range(blocks):
        block(bob, User(gateway.storage))
    first, _ = (ada.say(channel, text) for text in ("read", "unread"))
    settle(gateway)
    stream = stack.enter_context(contextlib.closing(Stream(gateway.port, bob.client.token)))
    stream.with_chat_events = True
    time.sleep(2 * RENEWAL_S)

    def cause():
        {"channel.read": lambda: bob.client.put(f"/v1/channels/{channel}/read", {"message": first["id"]}),
         "message.direct": lambda: ada.say(conversation, "hello"),
         "message.mentioned": lambda: ada.say(channel, "@" + bob.name)}[event]()
        assert stream.next(2).name == event

    assert increase(gateway, ROUND_TRIPS, cause) == 2


def test_watches_in_the_same_slots_bring_no_texts(stack, gateway):
    """The node watches 3,000 ids, and so about half of the slots."""
    posts, sent = 200, "belfry_peer_sent_bytes_total"
    ada = User(gateway.storage)
    community = Community(ada)
    channels = [community.channel(f"c{number}") for number in range(posts)]
    listener = Listener(stack, gateway, ada, [community.general])
    for stream in range(30):
        Listener(stack, gateway, ada, [f"{ada.id[:-4]}{100 * stream + number:04x}" for number in range(100)])
    warm_up(ada, [community.general], [listener])
    before = gateway.storage.metrics().total(sent, type="touched")
    for channel in channels:
        ada.say(channel, LARGE)
    assert gateway.storage.metrics().total(sent, type="touched") - before < 0.08 * posts * len(LARGE)
    assert is_fed(gateway, ada, community.general, [listener])


def test_a_listener_without_access_fetches_no_text(stack, gateway):
    ada, eve = User(gateway.storage), User(gateway.storage)
    channel = Community(ada, eve).channel("secret", private=True)
    listener = Listener(stack, gateway, eve, [channel, ada.id])
    warm_up(ada, [ada.id], [listener])
    before = gateway.storage.metrics().total("belfry_peer_sent_bytes_total", type="fetch_reply")
    for _ in range(CHANGES):
        ada.say(channel, LARGE)
        ada.say(ada.id, "end")
        assert listener.texts_before("end") == []
    fetched = gateway.storage.metrics().total("belfry_peer_sent_bytes_total", type="fetch_reply") - before
    assert 0 < fetched < 3 * len(LARGE)


def test_blocks_of_others_need_no_round_trips(stack, gateway):
    ada, *readers = [User(gateway.storage) for _ in range(1 + LISTENERS)]
    authors = [User(gateway.storage) for _ in range(40)]
    channel = Community(ada, *readers, *authors).general
    for reader in readers:
        for _ in range(5):
            reader.call(204, "PUT", f"/users/{User(gateway.storage).name}/block")
    settle(gateway)
    listeners = [Listener(stack, gateway, reader, [channel]) for reader in readers]
    warm_up(ada, [channel], listeners)

    def post():
        for author in authors:
            author.say(channel, "new")
            assert all(listener.texts(1) == ["new"] for listener in listeners)

    assert increase(gateway, ROUND_TRIPS, post) <= ROUND_TRIPS_OF_CHANGE * len(authors)


def test_tags_need_no_round_trips(stack, gateway):
    ada, *readers = [User(gateway.storage) for _ in range(1 + LISTENERS)]
    community = Community(ada, *readers)
    channel, other, secret = community.general, community.channel("other"), community.channel("secret", private=True)
    text = f"<#{other}> <#{secret}> <#{Community(ada).general}>"
    settle(gateway)
    listeners = {user: Listener(stack, gateway, user, [channel]) for user in (ada, *readers)}
    warm_up(ada, [channel], listeners.values())

    def post(_):
        ada.say(channel, text)
        for user, listener in listeners.items():
            assert tags_of(listener.next()[1]) == (["other", "secret"] if user is ada else ["other"])

    post(0)  # loads the permissions in the tagged channels
    assert cost_of(gateway, post) <= ROUND_TRIPS_OF_CHANGE


def test_a_listener_with_many_blocks_needs_no_round_trips(stack, gateway):
    ada, eve = User(gateway.storage), User(gateway.storage)
    channel = Community(ada, eve).general
    for _ in range(70):
        block(eve, User(gateway.storage))
    settle(gateway)
    listener = Listener(stack, gateway, eve, [channel])
    warm_up(ada, [channel], [listener])
    assert cost_of(gateway, lambda _: (ada.say(channel, "new"), listener.next())) <= ROUND_TRIPS_OF_CHANGE


def test_an_event_of_a_community_fetches_no_blocks(stack, gateway):
    """It wakes the stream as a touch of its account does. A block between two such events still holds."""
    blocks, sent = 200, "belfry_peer_sent_bytes_total"
    ada, bob, eve = (User(gateway.storage) for _ in range(3))
    community = Community(ada, bob, eve)
    for _ in range(blocks):
        block(eve, User(gateway.storage))
    settle(gateway)
    listener = Listener(stack, gateway, eve, [community.general])
    warm_up(ada, [community.general], [listener])
    listener.stream.with_chat_events = True

    def rename(name):
        ada.call(200, "PATCH", community.path, {"name": name})

    before = gateway.storage.metrics().total(sent, type="fetch_reply")
    for number in range(CHANGES):
        rename(str(number))
        assert listener.next()[0] == "changed"
    assert gateway.storage.metrics().total(sent, type="fetch_reply") - before < CHANGES * blocks * 16

    listener.stream.with_chat_events = False
    gateway.halt()
    rename("before")
    block(eve, bob)
    rename("after")
    settle(gateway.storage)
    gateway.go_on()
    bob.say(community.general, "blocked")
    ada.say(community.general, "end")
    assert listener.texts_before("end") == []


def test_reactions_need_no_round_trips_for_a_listener_who_blocks(stack, gateway):
    ada, bob, eve = (User(gateway.storage) for _ in range(3))
    channel = Community(ada, bob, eve).general
    block(eve, User(gateway.storage))
    messages = [ada.say(channel, "@" + bob.name) for _ in range(CHANGES)]
    for message in messages:
        eve.react(message, "x")
        bob.react(message, "xy")
    bob.call(200, "PUT", "/users/me/username", {"username": "robert"})
    settle(gateway)
    listener = Listener(stack, gateway, eve, [channel])
    warm_up(ada, [channel], [listener])
    events = []

    def react(number):
        ada.react(messages[number], "x")
        events.append(listener.next()[1])

    assert cost_of(gateway, react) <= ROUND_TRIPS_OF_CHANGE
    assert events == [eve.get(path_of(message)) for message in messages]
    assert events[0]["reactions"] == [{"emoji": "x", "count": 2, "me": True}, {"emoji": "xy", "count": 1}]
    assert events[0]["mentions"][0]["username"] == "robert"


@pytest.mark.parametrize("who", ("member", "stranger", "outside a conversation"))
def test_a_listener_without_access_needs_no_round_trips(stack, gateway, who):
    ada, eve = User(gateway.storage), User(gateway.storage)
    channel = {"member": lambda: Community(ada, eve).channel("secret", private=True),
               "stranger": lambda: Community(ada).general,
               "outside a conversation": lambda: ada.talk(User(gateway.storage))}[who]()
    settle(gateway)
    listener = Listener(stack, gateway, eve, [channel, ada.id])
    warm_up(ada, [ada.id], [listener])

    def post(_):
        ada.say(channel, "secret")
        ada.say(ada.id, "end")
        assert listener.texts_before("end") == []

    assert cost_of(gateway, post) <= ROUND_TRIPS_OF_CHANGE


def test_a_message_of_a_blocked_user_takes_one_round_trip(stack, gateway):
    """Only the leader of the listener's account knows that the block has not just ended."""
    ada, bob, eve = (User(gateway.storage) for _ in range(3))
    channel = Community(ada, bob, eve).general
    block(eve, bob)
    settle(gateway)
    listener = Listener(stack, gateway, eve, [channel])
    warm_up(ada, [channel], [listener])

    def post(_):
        bob.say(channel, "blocked")
        ada.say(channel, "end")
        assert listener.texts_before("end") == []

    assert cost_of(gateway, post) <= 1 + ROUND_TRIPS_OF_CHANGE


def test_a_message_for_beep_takes_two_round_trips(stack):
    """One for the message, and one for its author's current name and picture, which are in another partition."""
    port, = free_ports(1)
    gateway = GatewayNode(*FLAGS, "--listen", f"127.0.0.1:{port},facade=beep", "--cors-origins", ORIGIN)
    stack.enter_context(contextlib.closing(gateway)).start()
    browser = stack.enter_context(contextlib.closing(Beep(port)))
    ada, eve = User(gateway.storage), User(gateway.storage)
    assert browser.sign_in(eve.get("/users/me")["email"], PASSWORD).status == 200
    community = next(each for each in (Community(ada, eve) for _ in range(100))
                     if partition_of(each.id) != partition_of(ada.id))
    source = f"channels/{community.general}/messages"
    events = browser.listen(source)

    def post(_):
        ada.say(community.general, "new")
        return events.hear(source)["message"]["owner"]["username"]

    time.sleep(2 * RENEWAL_S)
    post(0)
    assert cost_of(gateway, post) <= 2 + ROUND_TRIPS_OF_CHANGE
    ada.call(200, "PUT", "/users/me/username", {"username": "renamed"})
    assert post(0) == "renamed"


# ---- permissions and blocks ----

@pytest.mark.parametrize("gain", ("join", "join after a leave", "return", "role", "override", "transfer"))
def test_everything_arrives_after_a_gain_of_access(stack, gateway, gain):
    """After another member has left, the join restores the number of members."""
    ada, bob, eve = (User(gateway.storage) for _ in range(3))
    is_member = gain in ("role", "override", "transfer")
    community = Community(ada, bob, *([eve] if is_member or gain == "return" else []))
    channel, role = community.channel("secret", private=is_member), community.role()
    ada.call(200, "PUT", f"/channels/{channel}/overrides/{role}", {"allow": VIEW})
    listener = Listener(stack, gateway, eve, [channel, ada.id])
    warm_up(ada, [ada.id], [listener])
    if gain == "return":
        ada.call(204, "DELETE", f"{community.path}/members/{eve.id}")
    for _ in range(2):
        ada.say(channel, "secret")
        ada.say(ada.id, "end")
        assert listener.texts_before("end") == []

    if gain == "join after a leave":
        ada.call(204, "DELETE", f"{community.path}/members/{bob.id}")
    if gain == "role":
        ada.call(204, "PUT", f"{community.path}/members/{eve.id}/roles/{role}")
    elif gain == "override":
        ada.call(200, "PUT", f"/channels/{channel}/overrides/{eve.id}", {"allow": VIEW})
    elif gain == "transfer":
        ada.call(204, "PUT", f"{community.path}/owner", {"member": eve.id})
    else:
        eve.call(200, "POST", community.path + "/join")
    time.sleep(0.002)  # messages of the opening millisecond stay hidden
    eve.say(channel, "new")
    assert listener.texts(1) == ["new"]


@pytest.mark.parametrize("gain", ("invitation", "end of a ban", "join after an account's deletion", "role's deletion",
                                  "move out of a folder", "inheritance"))
def test_everything_arrives_after_an_indirect_gain_of_access(stack, gateway, gain):
    ada, bob, eve = (User(gateway.storage) for _ in range(3))
    is_member = gain in ("role's deletion", "move out of a folder", "inheritance")
    community = Community(ada, *([eve] if is_member else []), bob)
    channel, role = community.general, community.role(*([eve] if is_member else []))
    folder = ada.call(201, "POST", community.path + "/channels", {"name": "folder", "type": "folder"})["id"]
    ada.call(200, "PUT", f"/channels/{folder}/overrides/{role}", {"deny": VIEW})
    ada.call(200, "PATCH", f"/channels/{channel}", {"parent": folder})
    code = ada.call(201, "POST", community.path + "/invitations", {"max_uses": 1})["code"]
    if gain == "end of a ban":
        community.ban(eve)
    if gain == "inheritance":
        community.role(eve, permissions=VIEW)
    listener = Listener(stack, gateway, eve, [channel, eve.id])
    warm_up(eve, [eve.id], [listener])
    for _ in range(2):
        bob.say(channel, "secret")
        eve.say(eve.id, "end")
        assert listener.texts_before("end") == []

    {"invitation": lambda: eve.call(200, "POST", f"/invitations/{code}"),
     "end of a ban": lambda: ada.call(204, "DELETE", f"{community.path}/bans/{eve.id}"),
     "join after an account's deletion": bob.delete_account,
     "role's deletion": lambda: ada.call(204, "DELETE", f"{community.path}/roles/{role}"),
     "move out of a folder": lambda: ada.call(200, "PATCH", f"/channels/{channel}", {"parent": None}),
     "inheritance": ada.delete_account}[gain]()
    settle(gateway.storage)
    if not is_member and gain != "invitation":
        eve.call(200, "POST", community.path + "/join")
    time.sleep(0.002)  # messages of the opening millisecond stay hidden
    eve.say(channel, "new")
    assert "secret" not in list(iter(lambda: listener.next()[1].get("text"), "new"))


@pytest.mark.parametrize("change", ("rename", "deletion", "folder's deletion", "loss", "gain"))
def test_a_tag_follows_its_channel(stack, gateway, change):
    ada, eve = User(gateway.storage), User(gateway.storage)
    community = Community(ada, eve)
    channel, other = community.general, community.channel("other", private=change == "gain")
    folder = ada.call(201, "POST", community.path + "/channels", {"name": "folder", "type": "folder"})["id"]
    ada.call(200, "PATCH", f"/channels/{other}", {"parent": folder})
    listener = Listener(stack, gateway, eve, [channel])
    warm_up(ada, [channel], [listener])

    def shown():
        ada.say(channel, f"<#{other}> <#{folder}>")
        return tags_of(listener.next()[1])

    assert shown() == shown() == ([] if change == "gain" else ["other"])
    override = f"/channels/{other}/overrides/{eve.id}"
    {"rename": lambda: ada.call(200, "PATCH", f"/channels/{other}", {"name": "renamed"}),
     "deletion": lambda: ada.call(204, "DELETE", f"/channels/{other}"),
     "folder's deletion": lambda: ada.call(204, "DELETE", f"/channels/{folder}"),
     "loss": lambda: ada.call(200, "PUT", override, {"deny": VIEW}),
     "gain": lambda: ada.call(200, "PUT", override, {"allow": VIEW})}[change]()
    warm_up(ada, [channel], [listener])  # the stream knows the new permission version from a text without tags
    assert shown() == shown() == {"rename": ["renamed"], "gain": ["other"]}.get(change, [])


def test_tags_hold_however_many_there_are(stack, gateway):
    """A stream remembers 64 tagged channels, and a text names at most 20. An API key gets no names."""
    ada, eve = User(gateway.storage), User(gateway.storage)
    community = Community(ada, eve)
    channels = [community.channel(str(number), private=number % 2 == 1) for number in range(90)]
    block(eve, User(gateway.storage))
    program = copy.copy(eve)
    program.client = gateway.client(
        eve.call(201, "POST", "/api-keys", {"name": "bot", "scopes": ["channels:read"]})["key"])
    listener, of_key = (Listener(stack, gateway, user, [community.general]) for user in (eve, program))
    warm_up(ada, [community.general], [listener, of_key])
    for first in [*range(0, 70, 10), 0, 0]:
        ada.say(community.general, "".join(f"<#{channel}>" for channel in channels[first:first + 30]))
        assert tags_of(listener.next()[1]) == [str(number) for number in range(first, first + 20, 2)]
        assert tags_of(of_key.next()[1]) == []


def test_reactions_follow_blocks(stack, gateway):
    """A feed names at most 128 reactions of a message."""
    ada, bob, eve, *others = (User(gateway.storage) for _ in range(3 + 13))
    channel = Community(ada, bob, eve, *others).general
    block(eve, User(gateway.storage))
    message = ada.say(channel, "old")
    listener = Listener(stack, gateway, eve, [channel])
    warm_up(ada, [channel], [listener])

    def total_after(user, emoji):
        user.react(message, emoji)
        return sum(reaction["count"] for reaction in listener.next()[1].get("reactions", []))

    assert total_after(bob, "0") == 1
    block(eve, bob)
    assert total_after(ada, "0") == 1
    block(eve, bob, "DELETE")
    assert total_after(ada, "1") == 3
    block(eve, bob)
    assert [total_after(user, str(emoji)) for user in others for emoji in range(10)] == list(range(3, 133))


@pytest.mark.parametrize("loss", ("ban", "removal", "override", "role", "block"))
def test_nothing_arrives_after_a_loss_of_access(stack, gateway, loss):
    ada, bob, eve = (User(gateway.storage) for _ in range(3))
    community = Community(ada, bob, eve)
    channel, role = community.channel("secret", private=True), community.role(bob, eve)
    ada.call(200, "PUT", f"/channels/{channel}/overrides/{role}", {"allow": VIEW})
    stays, leaves = (Listener(stack, gateway, user, [channel, bob.id]) for user in (bob, eve))
    warm_up(ada, [channel], [stays, leaves])
    old = ada.say(channel, "old")
    assert stays.texts(1) == leaves.texts(1) == ["old"]

    {"ban": lambda: community.ban(eve),
     "removal": lambda: ada.call(204, "DELETE", f"{community.path}/members/{eve.id}"),
     "override": lambda: ada.call(200, "PUT", f"/channels/{channel}/overrides/{eve.id}", {"deny": VIEW}),
     "role": lambda: ada.call(204, "DELETE", f"{community.path}/members/{eve.id}/roles/{role}"),
     "block": lambda: eve.call(204, "PUT", f"/users/{ada.name}/block")}[loss]()
    ada.say(channel, "new")
    ada.call(200, "PATCH", path_of(old), {"text": "edited"})
    assert stays.texts(2) == ["new", "edited"]
    settle(gateway)
    bob.say(bob.id, "end")
    assert leaves.texts_before("end") == []


def test_blocks_hold_however_many_there_are(stack, gateway):
    ada, eve, *authors = [User(gateway.storage) for _ in range(2 + 62)]
    channel = Community(ada, eve, *authors).general
    listener = Listener(stack, gateway, eve, [channel])
    warm_up(ada, [channel], [listener])
    for author in authors:
        eve.call(204, "PUT", f"/users/{author.name}/block")
        for each in authors[0], author:
            each.say(channel, "blocked")
        ada.say(channel, "end")
        assert listener.texts_before("end") == []
    for author in authors:
        block(eve, author, "DELETE")
        author.say(channel, "unblocked")
        assert listener.texts(1) == ["unblocked"]


def test_blocks_hold_beyond_those_that_a_stream_keeps(stack, gateway):
    ada, eve, *authors = [User(gateway.storage) for _ in range(2 + 1003)]
    authors.sort(key=lambda author: author.id)
    channel = Community(ada, eve, authors[0], *authors[-4:]).general
    for author in authors:
        block(eve, author)
    listener = Listener(stack, gateway, eve, [channel])
    warm_up(ada, [channel], [listener])
    for unblocked in authors[1:5]:
        for author in authors[0], *authors[-4:]:
            author.say(channel, "blocked")
        ada.say(channel, "end")
        assert listener.texts_before("end") == []
        block(eve, unblocked, "DELETE")


def test_a_slow_client_gets_its_backlog_by_todays_permissions(stack, gateway):
    """The messages were posted while it had access, and the node still has them from the feed."""
    ada, eve = User(gateway.storage), User(gateway.storage)
    community = Community(ada, eve)
    channels = [community.general, ada.id]
    slow, fast = Listener(stack, gateway, eve, channels, receive_buffer=4096), Listener(stack, gateway, ada, channels)
    warm_up(ada, channels, [slow, fast])
    for _ in range(40):  # more than the socket's buffers hold
        ada.say(community.general, LARGE)
        assert fast.texts(1) == [LARGE]
    ada.say(community.general, "waiting")
    assert fast.texts(1) == ["waiting"]
    community.ban(eve)
    ada.say(ada.id, "end")
    assert set(slow.texts_before("end")) == {LARGE}
    with pytest.raises(TimeoutError):
        slow.next()


@pytest.mark.parametrize("change", ("ban", "deletion", "edit"))
def test_a_message_that_was_long_on_its_way_is_read_again(stack, gateway, change):
    ada, eve = User(gateway.storage), User(gateway.storage)
    community = Community(ada, eve)
    listener = Listener(stack, gateway, eve, [community.general, ada.id])
    warm_up(ada, [community.general, ada.id], [listener])
    gateway.halt()
    message = ada.say(community.general, "secret")
    {"ban": lambda: community.ban(eve),
     "deletion": lambda: ada.call(204, "DELETE", path_of(message)),
     "edit": lambda: ada.call(200, "PATCH", path_of(message), {"text": "edited"})}[change]()
    time.sleep(1)
    gateway.go_on()
    time.sleep(1)
    ada.say(ada.id, "end")
    assert "secret" not in list(iter(lambda: listener.next()[1].get("text"), "end"))


# ---- interruptions ----

def test_a_gap_in_the_numbers_means_a_scan(stack):
    """The leader forgets a subscriber that is paused, while its feeds go on for another."""
    gateway, other = stack.enter_context(GatewayCluster(2, *FLAGS)).nodes
    ada = User(other)
    channel = Community(ada).general
    listener = Listener(stack, gateway, ada, [channel])
    warm_up(ada, [channel], [listener, Listener(stack, other, ada, [channel])])
    gateway.halt()
    ada.say(channel, "sent")
    time.sleep(SUBSCRIPTION_S + 1)
    ada.say(channel, "not sent")
    gateway.go_on()
    assert listener.texts(2) == ["sent", "not sent"]
    assert is_fed(gateway, ada, channel, [listener])


def test_a_channel_that_is_followed_again_misses_nothing(stack, gateway):
    """The worker still has its tail, but the feed has gone on without the channel."""
    ada = User(gateway.storage)
    community = Community(ada)
    channel, other = community.general, community.channel("other")
    stays = [Listener(stack, gateway, ada, [other]) for _ in range(LISTENERS)]  # on each worker
    with contextlib.ExitStack() as first:
        listeners = [Listener(first, gateway, ada, [channel]) for _ in range(LISTENERS)]
        warm_up(ada, [channel], listeners)
    cursor = ada.get(f"/channels/{channel}/messages")["position"]
    time.sleep(2 * SWEEP_S + 1)
    texts = [ada.say(channel, LARGE + str(number))["text"] for number in range(20)]  # more than the opening read takes
    warm_up(ada, [other], stays)
    assert Listener(stack, gateway, ada, [f"{channel}.{cursor}"]).texts(len(texts)) == texts


def test_a_new_term_means_a_scan(stack):
    cluster = stack.enter_context(Cluster(4, *FLAGS, start=False))
    gateway = cluster.nodes[3]
    gateway.flags += ["--gateway"]
    cluster.start()
    wait("the gateway holds no data", lambda: gateway.metric("belfry_partitions_held") == 0)
    ada = User(cluster.nodes[0])
    channel = Community(ada).general
    listeners = [Listener(stack, gateway, ada, [channel]) for _ in range(LISTENERS)]
    warm_up(ada, [channel], listeners)
    for _ in range(3):
        leader = next(i for i in range(3) if partition_of(channel) in cluster.leads(i))
        ada.client = cluster.at((leader + 1) % 3, ada.client)
        gateway.halt()
        ada.say(channel, "before")
        cluster.kill(leader)
        wait("there is a new leader", lambda: partition_of(channel) in set().union(
            *(cluster.leads(i) for i in range(3) if i != leader)))
        ada.say(channel, "after")
        gateway.go_on()
        assert [listener.texts(2) for listener in listeners] == [["before", "after"]] * LISTENERS
        assert is_fed(gateway, ada, channel, listeners)
        cluster.launch(leader)
        cluster.wait_ready()


@pytest.mark.needs("history")
@pytest.mark.parametrize("old", (0, 1), ids=("old leader", "old subscriber"))
def test_beside_the_last_release_each_reader_gets_their_own_view(stack, old):
    cluster = stack.enter_context(Cluster(2, *FLAGS, start=False))
    storage, gateway = cluster.nodes
    gateway.flags += ["--gateway"]
    storage.binary = gateway.binary = release_binary(LAST_RELEASE)
    cluster.start()
    wait("the gateway holds no data", lambda: gateway.metric("belfry_partitions_held") == 0)
    cluster.stop(1 - old)
    cluster.nodes[1 - old].binary = None
    cluster.launch(1 - old)
    cluster.wait_ready()
    ada, bob, eve = (User(storage) for _ in range(3))
    community = Community(ada, bob)
    channel, secret = community.general, community.channel("secret", private=True)
    block(eve, bob)
    listener = Listener(stack, gateway, eve, [channel, ada.id])
    warm_up(ada, [ada.id], [listener])
    ada.say(channel, "before the join")
    ada.say(ada.id, "end")
    assert listener.texts_before("end") == []

    eve.call(200, "POST", community.path + "/join")
    bob.say(channel, "blocked")
    message = ada.say(channel, f"<#{channel}> <#{secret}>")
    assert tags_of(listener.next()[1]) == ["general"]
    bob.react(message, "x")
    assert "reactions" not in listener.next()[1]
    block(eve, bob, "DELETE")
    wait("the unblock holds", lambda: "blocked" in eve.texts(channel))
    bob.say(channel, "unblocked")
    assert listener.texts(1) == ["unblocked"]


# ---- bounds ----

def test_a_congested_link_gets_bare_touches(stack, gateway):
    posts, sent = 1000, "belfry_peer_sent_bytes_total"
    ada = User(gateway.storage)
    channel = Community(ada).general
    listener = Listener(stack, gateway, ada, [channel])
    warm_up(ada, [channel], [listener])

    def post(_):
        client = gateway.storage.client(ada.client.token)
        for _ in range(posts // 20):
            assert client.post(f"/v1/channels/{channel}/messages", {"text": LARGE}).status == 201

    gateway.halt()
    began, before = time.monotonic(), gateway.storage.metrics().total(sent)
    with ThreadPoolExecutor(20) as pool:
        list(pool.map(post, range(20)))
    queued = gateway.storage.metrics().total(sent) - before
    assert time.monotonic() - began < SUBSCRIPTION_S - RENEWAL_S, "the subscription must not expire"
    gateway.go_on()
    ada.say(channel, "end")
    assert len(listener.texts_before("end")) == posts
    assert queued < 1 << 20, queued
    assert is_fed(gateway, ada, channel, [listener])
