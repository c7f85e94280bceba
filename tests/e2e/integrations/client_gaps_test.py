"""A bot whose stream has lost events gets the missed messages, or else an error."""
import contextlib
import json

import pytest

from chat_users import Community, User
from clients_support import CLIENTS, App
from events import Stream
from harness import Node
from harness.bulk import post_all
from harness.hooks import advance, settle
from shared_fixtures import node_fixture

each_client = pytest.mark.parametrize("language", CLIENTS)
FLAGS = ("--partitions", "1", "--workers", "1", "--limits", "off")
node = node_fixture(*FLAGS)


@pytest.fixture(scope="module")
def app(tmp_path_factory):
    return App.from_sources(tmp_path_factory.mktemp("gaps"))


class Scene:
    """Ada's community with a bot, whose saved cursor is behind one message in each channel."""

    def __init__(self, node, channels=0):
        self.node, self.ada, self.bot, self.troll = node, User(node), User(node), User(node)
        self.key = self.bot.call(201, "POST", "/api-keys", {"name": "chat", "scopes": ["channels:read"]})["key"]
        community = Community(self.ada, self.bot, self.troll)
        self.channels = [community.channel(f"c{n}") for n in range(channels)]
        self.direct = self.ada.talk(self.bot)
        for channel in [*self.channels, self.direct]:
            self.ada.say(channel, "seen")
        settle(node)

    def stream(self, query="", **options):
        stream = Stream(self.node.port, self.key, query, **options)
        stream.with_chat_events = True
        return contextlib.closing(stream)

    def cursor(self):
        with self.stream("?channels=" + ",".join(self.channels) if self.channels else "") as stream:
            self.ada.say(self.direct, "the cursor's")
            return stream.next().id

    def later(self, **span):
        advance(self.node, **span)
        self.ada.sign_in(self.node)
        self.bot.sign_in(self.node)
        settle(self.node)

    def expire(self, days):
        """Only new chat events erase old ones."""
        self.later(days=days)
        direct = self.ada.talk(User(self.node))
        post_all(self.ada.client, f"/v1/channels/{direct}/messages", [{"text": "to a stranger"}] * 50)
        settle(self.node)

    def read(self, app, language, cursor, last):
        """Returns the texts up to `last` or the error, and the cursor that the bot has saved by then."""
        *shown, (saved,) = app.run(language, [f"http://127.0.0.1:{self.node.port}"], """
            let { CURSOR: cursor } = process.env;
            const options = { cursor, channels: JSON.parse(process.env.CHANNELS), onCursor: next => cursor = next };
            try {
              for await (const { text } of new Belfry({ nodes, key }).messages(options)) {
                show(text);
                if (text === process.env.LAST) break;
              }
            } catch (error) {
              show([error.status, error.code, error.transient]);
            }
            show(cursor);
        """, """
            saved, channels = [os.environ["CURSOR"]], json.loads(os.environ["CHANNELS"])
            belfry = Belfry(nodes, key=key)
            try:
                for message in belfry.messages(cursor=saved[0], channels=channels, on_cursor=saved.append):
                    show(message["text"])
                    if message["text"] == os.environ["LAST"]:
                        break
            except BelfryError as error:
                show([error.status, error.code, error.transient])
            show(saved[-1])
        """, self.key, CURSOR=cursor, CHANNELS=json.dumps(self.channels), LAST=last)
        return [value for value, in shown], saved


@pytest.mark.needs("node")
@each_client
def test_missed_messages_of_followed_channels_come_from_their_history(app, node, language):
    scene = Scene(node, channels=3)
    ada, (busy, gone, quiet), cursor = scene.ada, scene.channels, scene.cursor()
    post_all(ada.client, f"/v1/channels/{busy}/messages", [{"text": str(n)} for n in range(120)])  # several pages
    missed = [message["text"] for message in ada.items(f"/channels/{busy}/messages")][-2::-1]
    scene.bot.say(busy, "the bot's own")
    scene.bot.call(204, "PUT", f"/users/{scene.troll.name}/block")
    scene.troll.say(busy, "of a blocked user")
    ada.client.delete(f"/v1/channels/{busy}/messages/" + ada.say(busy, "deleted")["id"])
    ada.say(gone, "in a deleted channel")
    ada.call(204, "DELETE", "/channels/" + gone)
    missed.append(ada.say(quiet, "@" + scene.bot.name)["text"])
    scene.later(minutes=11)
    missed.append(ada.say(quiet, "still in the stream")["text"])
    missed.append(ada.say(scene.direct, "last")["text"])
    settle(node)
    with scene.stream(f"?channels={busy}&cursor={cursor}") as stream:
        assert stream.next().name == "stream.gap"
    first, saved = scene.read(app, language, cursor, missed[70])  # it dies in the gap
    assert first == missed[:71]
    assert scene.read(app, language, saved, "last")[0] == missed


@pytest.mark.needs("node")
@each_client
@pytest.mark.parametrize("channels", [0, 1])
def test_expired_events_are_an_error_once_and_the_kept_ones_follow(app, node, language, channels):
    scene = Scene(node, channels)
    cursor = scene.cursor()
    for channel in [*scene.channels, scene.direct]:
        scene.ada.say(channel, "expired")
    scene.expire(days=8)
    for channel in [*scene.channels, scene.direct]:
        scene.ada.say(channel, "kept")
    settle(node)
    scene.ada.say(scene.direct, "last")
    settle(node)
    shown, saved = scene.read(app, language, cursor, "last")
    assert shown == ["expired", "kept"] * channels + [[410, "events_lost", False]]
    assert scene.read(app, language, saved, "last")[0] == ["kept", "last"]


@pytest.mark.needs("node")
@each_client
def test_dropped_reminder_events_are_no_loss_of_messages(app, node, language):
    scene = Scene(node)
    scene.key = scene.bot.call(201, "POST", "/api-keys", {"name": "all"})["key"]
    path = "/reminders/" + scene.bot.call(201, "POST", "/reminders", {"title": "tea"})["id"]
    scene.bot.call(200, "PATCH", path, {"title": "seen"})
    cursor = scene.cursor()
    for n in range(1010):
        scene.bot.call(200, "PATCH", path, {"title": str(n)})
    scene.ada.say(scene.direct, "hello")
    settle(node)
    with scene.stream("?cursor=" + cursor) as stream:
        assert stream.next().name == "stream.gap"
    assert scene.read(app, language, cursor, "hello")[0] == ["hello"]


@pytest.mark.real_time("it needs the buffers of real sockets")
def test_a_reader_that_falls_behind_the_log_is_told_what_it_has_missed(node):
    scene = Scene(node, channels=1)
    path = f"/channels/{scene.channels[0]}/messages"
    with scene.stream("?channels=" + scene.channels[0], receive_buffer=4096) as stream:
        post_all(scene.ada.client, "/v1" + path, [{"text": "x" * 2000}] * 400)
        scene.later(minutes=11)
        post_all(scene.ada.client, "/v1" + path, [{"text": "each erases four old changes"}] * 110)
        ids, heard = [message["id"] for message in scene.ada.items(path)][-2::-1], []
        while (event := stream.next()).name != "stream.gap":
            heard.append(event.data["id"])
            assert heard == ids[:len(heard)]
        missed, = event.data["channels"]
        assert heard + [one for one in ids if missed["after"] < one <= missed["until"]] == ids


@pytest.fixture
def own_node():
    with contextlib.closing(Node(*FLAGS)) as made:
        yield made.start()


@pytest.mark.needs("simulation")  # an idle stream is read every 15 seconds
def test_a_quiet_bot_keeps_a_fresh_cursor(own_node):
    scene = Scene(own_node)
    old = scene.cursor()
    with scene.stream("?cursor=" + old) as stream:
        for _ in range(3):
            scene.expire(days=4)
            position = stream.next(timeout=20)
            assert position.name == "stream.position"
    scene.ada.say(scene.direct, "hello")
    for cursor, first in (old, "stream.gap"), (position.id, "message.direct"):
        with scene.stream("?cursor=" + cursor) as stream:
            assert stream.next().name == first
