"""Listeners follow some channels, and resume at any node. What each has heard must equal the channels' histories."""
import collections
import json
import random
import threading
import time
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from harness import wait
from rig.simulation.delivery.connection import Connection
from rig.workloads.api import Address, Api, User
from rig.workloads.base import Workload
from rig.workloads.ledger import Category, Finding, Window

COMMUNITIES, LISTENERS, FOLLOWED = 3, 9, 3
AWAY_S_MAX = 1.5
PROMPT_S = 2  # far below the 15 s after which a stream reads its log without a wake-up
CREATED, DIRECT, MENTIONED = "message.created", "message.direct", "message.mentioned"


def difference(expected: Sequence[str], heard: Sequence[str]) -> tuple[Category, str] | None:
    """Returns the category and the description of a fault."""
    if repeated := [text for text, count in collections.Counter(heard).items() if count > 1]:
        return "duplicated", f"{repeated[:3]} came twice"
    if unexpected := [text for text in heard if text not in expected]:
        return "inconsistent", f"{unexpected[:3]} should not have come"
    if missing := [text for text in expected if text not in heard]:
        return "lost", f"{missing[:3]} did not come"
    return next((("inconsistent", f"{got} came before {due}") for due, got in zip(expected, heard) if due != got), None)


class Heard(NamedTuple):
    at: float
    name: str
    data: Any


class Listener(Connection):
    def __init__(self, api: Api, user: User, channels: Sequence[str]) -> None:
        super().__init__(user)
        self.api, self.channels, self.last_id, self.gaps = api, channels, "", 0
        self.events_heard: list[Heard] = []  # those about messages
        threading.Thread(target=self._run, daemon=True).start()

    def texts(self, name: str, channel: str) -> list[str]:
        return [event.data["text"] for event in self.events_heard
                if event.name == name and event.data["channel"] == channel]

    def _choose_node(self) -> Address:
        """Prefers the last one, which is the gateway if there is one."""
        addresses = self.api.addresses()
        return random.choice([addresses[-1], random.choice(addresses)])

    def _run(self) -> None:
        while True:
            for event in self.events(self._choose_node(), "/events?channels=" + ",".join(self.channels), self.last_id):
                self.last_id = event.get("id", self.last_id)
                self.gaps += event.get("event") == "stream.gap"
                if event.get("event", "").startswith("message."):
                    self.events_heard.append(Heard(time.monotonic(), event["event"], json.loads(event["data"])))
            time.sleep(random.uniform(0, AWAY_S_MAX))


class Listeners(Workload):
    kind = "listeners"
    weight = 20

    def setup(self) -> None:
        self.author, *self.readers = self.users[:4]
        self.channels: list[str] = []
        self.everyone: dict[str, str] = {}  # by channel: @everyone, as it is stored
        for owner in self.users[:COMMUNITIES]:
            space = self.api.require(owner, "POST", "/spaces", {"name": "live", "public": True})["id"]
            for member in (self.author, *self.readers):
                if member is not owner:
                    self.api.require(member, "POST", f"/spaces/{space}/join")
            self.channels += [self.api.require(owner, "POST", f"/spaces/{space}/channels", {"name": name})["id"]
                              for name in ("one", "two")]
            self.everyone |= dict.fromkeys(self.channels[-2:], f"<@{space}>")
            if owner is not self.author:  # who then may mention everyone
                self.api.require(owner, "PUT", f"/spaces/{space}/owner", {"member": self.author.id})
        names = [reader.name for reader in self.readers]
        self.conversation = self.api.require(self.author, "POST", "/direct", {"usernames": names})["id"]
        self.channels.append(self.conversation)
        self.listeners = [Listener(self.api, random.choice(self.readers), random.sample(self.channels, FOLLOWED))
                          for _ in range(LISTENERS)]
        wait("all streams are open", lambda: all(listener.last_id for listener in self.listeners))

    def _post(self, channel: str, rng: random.Random) -> None:
        mention = rng.choice(["", "", self.everyone.get(channel, ""), f"<@{rng.choice(self.readers).id}>"])
        text = f"{self.unique()} {mention}".strip()
        self.write(text, text, self.author, "POST", f"/channels/{channel}/messages", {"text": text})

    def step(self, rng: random.Random) -> int:
        if rng.random() < 0.15:
            rng.choice(self.listeners[:LISTENERS // 2]).hang_up()  # the others stay through all that their node does
        self._post(rng.choice(self.channels), rng)
        return 1

    def _histories(self) -> dict[str, list[str]]:
        pages = {channel: self.api.items(self.author, f"/channels/{channel}/messages") for channel in self.channels}
        return {channel: [message["text"] for message in reversed(page)] for channel, page in pages.items()}

    def _expected(self, listener: Listener, channel: str, texts: list[str]) -> dict[str, list[str]]:
        is_direct = channel == self.conversation
        mentions = () if is_direct else (self.everyone[channel], f"<@{listener.user.id}>")
        return {CREATED: texts if channel in listener.channels else [], DIRECT: texts if is_direct else [],
                MENTIONED: [text for text in texts if text.endswith(mentions)]}

    def _violations(self, histories: dict[str, list[str]], when: str = "") -> Iterator[Finding]:
        for number, listener in enumerate(self.listeners):
            who = f"listener {number} at {listener.address}"
            if listener.gaps:
                yield Finding("lost", self.kind, f"{who} got stream.gap")
            for channel, texts in histories.items():
                for event, expected in self._expected(listener, channel, texts).items():
                    if fault := difference(expected, listener.texts(event, channel)):
                        yield Finding(fault[0], self.kind, f"{who}, {event} in {channel}: {fault[1]}{when}")

    def verify(self, restored: Window | None) -> None:
        """Nobody hangs up meanwhile, since a reconnect would hide a lost wake-up."""
        self.eventually(lambda: self._violations(self._histories()))
        for channel in self.channels:
            self._post(channel, random.Random(random.random()))
        time.sleep(PROMPT_S)
        now, histories = time.monotonic(), self._histories()
        for finding in self._violations(histories, f" within {PROMPT_S} s"):
            self.ledger.report(finding, once=finding.detail)
        self.ledger.check_state(self.kind, [(text, text) for texts in histories.values() for text in texts], now, None)
