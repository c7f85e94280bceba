"""The accounts, communities and topic of the realistic load."""
import random
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from core.requests import Request, post, send, sign_up
from core.sizes import ONLINE_SHARE
from scale.works import TEXT, evenly, partition_of

MEMBERSHIPS, CHANNELS = 2, 4  # of an account; of a community
TOPIC = "/v1/topics/jobs"
GROUP = TOPIC + "/groups/workers"


@dataclass(eq=False)
class Account:
    name: str
    token: str
    port: int  # a client stays at one node, which is not chosen for its data
    channels: list[str] = field(default_factory=list)
    conversation: str = ""


@dataclass(eq=False)
class Community:
    id: str
    channels: list[str] = field(default_factory=list)
    online: list[Account] = field(default_factory=list)


class Population:
    """Each partition has equally many communities. Who is a member where is the same for every build and cluster."""

    def __init__(self, ports: Sequence[int], partitions: int, count: int) -> None:
        self.ports = ports
        self.owner: str = send(ports, [sign_up("owner")])[0]["access_token"]
        accounts = [Account(session["user"]["username"], session["access_token"], ports[number % len(ports)])
                    for number, session in enumerate(send(ports, [sign_up(f"user{n}") for n in range(count)]))]
        self.online = accounts[:max(1, round(count * ONLINE_SHARE))]
        self.communities = evenly(partitions, self._create_communities)
        self.newest: dict[str, str] = {}  # the id of each channel's last message
        self._create_channels()
        self._join(accounts)
        partners = random.Random(1).sample(accounts, len(self.online))
        opened = [post("/v1/direct", own.token, {"usernames": ["owner" if other is own else other.name]})
                  for own, other in zip(self.online, partners)]
        for account, conversation in zip(self.online, send(ports, opened)):
            account.conversation = conversation["id"]
        for path, body in (TOPIC, b'{"partitions":%d}' % min(partitions, 16)), (GROUP, b"{}"):
            send(ports, [Request("PUT", path, self.owner, body)])

    def _create_communities(self, numbers: range) -> Iterator[tuple[int, Community]]:
        request = post("/v1/spaces", self.owner, {"name": "Scale", "public": True})
        for space in send(self.ports, [request] * len(numbers)):
            yield partition_of(space["id"]), Community(space["id"])

    def _create_channels(self) -> None:
        for number in range(CHANNELS):
            channels = send(self.ports, [post(f"/v1/spaces/{community.id}/channels", self.owner, {"name": f"c{number}"})
                                         for community in self.communities])
            first = [post(f"/v1/channels/{channel['id']}/messages", self.owner, {"text": TEXT}) for channel in channels]
            for community, message in zip(self.communities, send(self.ports, first)):
                community.channels.append(message["channel"])
                self.newest[message["channel"]] = message["id"]

    def _join(self, accounts: Sequence[Account]) -> None:
        chance, joins = random.Random(1), []
        for number, account in enumerate(accounts):
            for community in chance.sample(self.communities, MEMBERSHIPS):
                joins.append(post(f"/v1/spaces/{community.id}/join", account.token, {}))
                account.channels += community.channels
                if number < len(self.online):
                    community.online.append(account)
        send(self.ports, joins)
