"""The requests of each workload, equally many for each partition, and the data set whose stored size is measured."""
import itertools
import random
from collections.abc import Callable, Iterator, Sequence
from typing import Any, TypeVar

from core import Failed
from core.requests import VALUE, Request, post, send, sign_up

T = TypeVar("T")

WORKS = ("writes", "publishes", "messages", "reads")
PER_PARTITION = 4  # accounts, topics and channels
TEXT = "the quick brown fox jumps over the lazy dog while five boxing wizards watch from the old tower"
# The data set, for each partition.
REMINDERS, CHAT_MESSAGES, BATCHES, FILES = 500, 500, 200, 8
BATCH_MESSAGES, FILE_BYTES = 100, 128 * 1024


def partition_of(uuid: str) -> int:
    return int(uuid[15:18], 16)


def evenly(partitions: int, make: Callable[[range], Iterator[tuple[int, T]]]) -> list[T]:
    """The server chooses the partition of a new record. So this makes numbered records until each partition has enough,
    and returns as many of each, with neighbours in different partitions."""
    found: dict[int, list[T]] = {}
    step = partitions * PER_PARTITION
    for first in range(0, 20 * step, step):
        for partition, record in make(range(first, first + step)):
            found.setdefault(partition, []).append(record)
        if len(found) == partitions and min(map(len, found.values())) >= PER_PARTITION:
            return [found[partition][n] for n in range(PER_PARTITION) for partition in sorted(found)]
    raise Failed(f"new records do not reach all {partitions} partitions")


class Works:
    """Creates the accounts, topics and channels."""

    def __init__(self, ports: Sequence[int], partitions: int) -> None:
        self.ports, self.partitions = ports, partitions
        self.tokens = evenly(partitions, self.sign_up)
        self.topics = evenly(partitions, self.create_topics)
        self.channels = self.create_channels()
        writes = [post("/v1/reminders", token, {"title": VALUE}) for token in self.tokens]
        self.requests = {
            "writes": writes,
            "publishes": self.publishes(1),
            "messages": [post(f"/v1/channels/{channel}/messages", token, {"text": TEXT})
                         for channel, token in self.channels],
            "reads": [Request("GET", "/v1/reminders/" + reminder["id"], token)
                      for reminder, token in zip(self.send(writes), self.tokens)]}

    def send(self, requests: Sequence[Request]) -> list[Any]:
        """To the nodes in turn. Returns the JSON of each response."""
        return send(self.ports, requests)

    def sign_up(self, numbers: range) -> Iterator[tuple[int, str]]:
        for session in self.send([sign_up(f"writer{n}") for n in numbers]):
            yield partition_of(session["user"]["id"]), session["access_token"]

    def create_topics(self, numbers: range) -> Iterator[tuple[int, tuple[str, str]]]:
        """A message's id begins with its partition."""
        topics = [(f"/v1/topics/topic{n}", token) for n, token in zip(numbers, self.tokens)]
        self.send([Request("PUT", path, token, b"{}") for path, token in topics])
        first = [post(path + "/messages", token, {"messages": [{"body": "x"}]}) for path, token in topics]
        for topic, published in zip(topics, self.send(first)):
            yield int(published["ids"][0].split("-")[0]), topic

    def create_spaces(self, numbers: range) -> Iterator[tuple[int, tuple[str, str]]]:
        owners = self.tokens[:len(numbers)]
        requests = [post("/v1/spaces", owner, {"name": "Scale", "public": True}) for owner in owners]
        for space, owner in zip(self.send(requests), owners):
            yield partition_of(space["id"]), (space["id"], owner)

    def create_channels(self) -> list[tuple[str, str]]:
        """The sender is a member from a random partition, as in a real community."""
        spaces = evenly(self.partitions, self.create_spaces)
        senders = random.Random(1).sample(self.tokens, len(self.tokens))
        self.send([post(f"/v1/spaces/{space}/join", sender, {})
                   for (space, owner), sender in zip(spaces, senders) if sender != owner])
        channels = self.send([post(f"/v1/spaces/{space}/channels", owner, {"name": "general"})
                              for space, owner in spaces])
        return [(channel["id"], sender) for channel, sender in zip(channels, senders)]

    def publishes(self, batch: int) -> list[Request]:
        return [post(path + "/messages", token, {"messages": [{"body": VALUE}] * batch}) for path, token in self.topics]

    def store_data_set(self, factor: float) -> None:
        content = random.Random(1)
        uploads = [Request("POST", f"/v1/files?name=file{n}", token, content.randbytes(FILE_BYTES))
                   for n, token in zip(range(round(FILES * factor) * self.partitions), itertools.cycle(self.tokens))]
        batches = [request.filled() for request in self.publishes(BATCH_MESSAGES)]
        for requests, count in ((self.requests["writes"], REMINDERS), (self.requests["messages"], CHAT_MESSAGES),
                                (batches, BATCHES), (uploads, FILES)):
            self.send(list(itertools.islice(itertools.cycle(requests), round(count * factor) * self.partitions)))
