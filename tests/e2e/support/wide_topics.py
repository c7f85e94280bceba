"""A topic with a message in each of several partitions."""
from typing import Any

from harness.client import expect, ok
from topics import Topic

COUNT = 24
MESSAGES = {"messages": [{"body": n, "key": str(n)} for n in range(COUNT)]}


class WideTopic(Topic):
    def __init__(self, owner: Any, name: str = "", /, **settings: Any) -> None:
        super().__init__(owner, name, **{"partitions": 4} | settings)
        self.group = self.path + "/groups/g"

    def fill(self) -> "WideTopic":
        expect(self.owner.post(self.path + "/messages", MESSAGES), 201)
        return self

    def with_group(self, name: str = "g", **settings: Any) -> "WideTopic":
        ok(self.owner.put(f"{self.path}/groups/{name}", settings))
        return self

    def drain(self, group: str = "g") -> int:
        """Finishes all that the group can get, and returns how many."""
        count, batch = 0, self.receive(group, max=100)
        while batch:
            count += len(batch)
            batch = self.receive(group, max=100, ack=[message["receipt"] for message in batch])
        return count
