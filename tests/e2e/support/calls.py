"""People in calls, without a browser: what they say on /v1/ws, and the ports from which they send sound and pictures."""
import contextlib
import glob
import hashlib
import hmac
import os
import select
import socket
import struct
import unittest
import zlib

from belfry import SLOW, wait_until
from console_users import User
from ws import Socket

# From now on `voice` is the page's module of calls.
VOICE = """import(document.querySelector("script").src.replace("main", "voice")).then(module => { window.voice = module })"""
# Waits until more sound, and more decoded pictures, have come from each of the others than had at the beginning.
FLOWS = """async (count, kinds, ms) => {
    const first = new Map()
    for (const until = performance.now() + ms; performance.now() < until; await new Promise(done => setTimeout(done, 100))) {
        let risen = 0
        for (const {link, connection} of [...voice.links.get().values()]) {
            for (const one of (await connection.getStats().catch(() => [])).values()) {
                if (one.type !== "inbound-rtp" || !kinds.includes(one.kind)) continue
                const key = link + one.kind, got = one.kind === "audio" ? one.bytesReceived : one.framesDecoded ?? 0
                if (!first.has(key)) first.set(key, got)
                risen += got > first.get(key)
            }
        }
        if (risen === count * kinds.length) return true
    }
    throw new Error("nothing flows: " + [...voice.links.get().values()].map(({connection}) => connection.connectionState))
}"""


def stun(username, password, *attributes, secret=None):
    """A binding request as browsers send it (RFC 8489), and its id."""
    add = lambda kind, value: struct.pack("!HH", kind, len(value)) + value + b"\0" * (-len(value) % 4)
    number = os.urandom(12)
    body = add(0x0006, username.encode()) + b"".join(add(*a) for a in attributes)
    head = lambda size: struct.pack("!HHI", 1, size, 0x2112a442) + number
    body += add(0x0008, hmac.new((secret or password).encode(), head(len(body) + 24) + body, hashlib.sha1).digest())
    body += add(0x8028, struct.pack("!I", zlib.crc32(head(len(body) + 8) + body) ^ 0x5354554e))
    return head(len(body)) + body, number


class Port:
    """A browser's side of one pair."""

    def __init__(self):
        self.media = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.media.bind(("127.0.0.1", 0))
        self.media.settimeout(10 * SLOW)

    def answer(self, offer, fingerprint, stream):
        """As a browser with that fingerprint does."""
        line = lambda name: next(text[len(name):] for text in offer.split("\r\n") if text.startswith(name))
        self.username, self.password = line("a=ice-ufrag:"), line("a=ice-pwd:")
        candidate = line("a=candidate:").split()
        self.port = (candidate[4], int(candidate[5]))
        return "v=0\r\na=fingerprint:sha-256 %s\r\nm=video 9 X 96\r\na=ssrc:%d cname:x\r\nm=audio 9 X 111\r\na=ssrc:%d cname:x\r\n" % (fingerprint, stream, stream + 1)

    def ask(self, **more):
        """What the port answers to a binding request."""
        request, number = stun(self.username + ":me", self.password, (0x0025, b""), **more)
        self.media.sendto(request, self.port)
        answer = self.media.recv(2000)
        assert answer[8:20] == number
        return answer

    def reach(self, other, packet):
        """What comes to the other one, and from where. Nothing passes until the home has both answers, so it is sent again."""
        def came():
            self.media.sendto(packet, self.port)
            return select.select([other.media], [], [], 0.05)[0]
        wait_until("a packet comes through", came)
        return other.media.recvfrom(2000)


class Caller:
    """A client of /v1/ws at one voice channel. ports: by the ids of the others."""

    def __init__(self, test, port, token, channel):
        self.test, self.channel, self.ports, self.kept = test, channel, {}, []
        self.fingerprint = os.urandom(32).hex(":").upper()
        self.socket = Socket(port, token=token)
        test.addCleanup(self.socket.close)

    def say(self, type, **more):
        """The type of the answer, or the code of its error."""
        codes = []

        def taken():
            answer = self.socket.ask(type=type, channel=self.channel, **more)
            codes.append(answer["error"]["code"] if answer["type"] == "error" else answer["type"])
            return codes[-1] != "overloaded"  # the node may not know a new account yet
        wait_until("the node takes it", taken)
        return codes[-1]

    def speak(self, **more):
        self.test.assertEqual(self.say("speak", **more), "ok")

    def hear(self, event):
        """The data of the next such event."""
        while not any(heard["event"] == event for heard in self.kept):
            self.kept.append(self.socket.event(30))
        heard = next(heard for heard in self.kept if heard["event"] == event)
        self.kept.remove(heard)
        self.test.assertEqual((heard["source"], heard["data"]["channel"]), ("calls", self.channel))
        return heard["data"]

    def sees(self, *names):
        """Until these are in the call, and no others; gives them by their names."""
        while True:
            people = {one["username"]: one for one in self.hear("call.people")["people"]}
            if sorted(people) == sorted(names):
                return people

    def take_offer(self):
        offer = self.hear("call.offer")
        if offer["with"] not in self.ports:
            self.ports[offer["with"]] = Port()
            self.test.addCleanup(self.ports[offer["with"]].media.close)
        self.test.assertEqual(self.say("answer", link=offer["link"], sdp=self.ports[offer["with"]].answer(offer["sdp"], self.fingerprint, 7)), "ok")
        return offer["sdp"]


def voice_pair(node, stack):
    """Two new users who speak in a new voice channel. The first gets the first offer. `stack` closes their sockets."""
    test, users, callers = unittest.TestCase(), (User(node, "ada"), User(node, "bob")), []
    stack.callback(test.doCleanups)
    space, _ = users[0].community(users[1])
    channel = users[0].call("POST", f"/spaces/{space}/channels", {"name": "bench", "type": "voice"})["id"]
    for user in users:
        caller = Caller(test, node.port, user.token, channel)
        caller.account = user.id
        caller.speak()
        caller.hear("call.people")
        callers.append(caller)
    return callers


def has_udp_port(pid, port):
    def link(path):
        with contextlib.suppress(FileNotFoundError):
            return os.readlink(path)
    with open("/proc/net/udp") as table:
        sockets = {"socket:[%s]" % row[9] for row in map(str.split, table) if row[1].endswith(":%04X" % port)}
    return any(link(path) in sockets for path in glob.glob("/proc/%d/fd/*" % pid))


def channel_at(test, nodes, home, space, owner, member):
    """Makes voice channels until the node with that number has the ports of one."""
    for n in range(60):
        channel = owner.post("/v1/spaces/%s/channels" % space, {"name": "bench-%d-%d" % (home, n), "type": "voice"}).json["id"]
        first, second = (Caller(test, node.port, client.token, channel) for node, client in zip(nodes, (owner, member)))
        first.speak()
        first.hear("call.people")
        second.speak()
        first.take_offer()
        port, = first.ports.values()
        found = has_udp_port(nodes[home].process.pid, port.port[1])
        second.take_offer()
        second.kept.clear()
        test.assertEqual([first.say("leave"), second.say("watch")], ["ok"] * 2)
        second.sees()
        first.socket.close()
        second.socket.close()
        if found:
            return channel
    test.fail("that node is the home of no call")
