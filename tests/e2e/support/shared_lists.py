"""Users and lists for the suites on lists of reminders."""
import contextlib
from datetime import datetime, timezone
from typing import Any

from chat_users import User
from events import Stream
from harness import Node
from harness.hooks import Target, now_ms
from harness.records import partition_of


def due_in(target: Target, seconds: int) -> str:
    return datetime.fromtimestamp(now_ms(target) // 1000 + seconds, timezone.utc).isoformat()


class ListUser(User):
    def __init__(self, node: Node) -> None:
        super().__init__(node)
        self.cursor = "0"

    def share(self, *members: User) -> str:
        """Returns the id of a new list, which these users have joined."""
        made: str = self.call(201, "POST", "/lists", {"name": "Shopping"})["id"]
        for member in members:
            for user in self, member:
                user.call(200, "PUT", f"/lists/{made}/members/{member.name}")
        return made

    def add(self, title: str = "milk", **more: Any) -> str:
        """Returns the path of a new reminder."""
        return "/reminders/" + str(self.call(201, "POST", "/reminders", {"title": title, **more})["id"])

    def titles(self, query: str) -> list[str]:
        return sorted(one["title"] for one in self.items("/reminders?" + query))

    def news(self) -> list[tuple[str, Any]]:
        """Name and data of the events of lists and reminders since the last call. Settle the nodes first."""
        marker, found = self.add("marker"), []
        self.call(204, "DELETE", marker)
        with contextlib.closing(Stream(self.client.port, self.client.token, last_id=self.cursor)) as stream:
            while (event := stream.next()).data.get("title") != "marker":
                if event.name.startswith(("list.", "reminder.")):
                    found.append((event.name, event.data))
        self.cursor = event.id
        return found


def user_apart_from(node: Node, *others: User) -> ListUser:
    """A new user in a partition that none of the others has."""
    while partition_of((user := ListUser(node)).id) in {partition_of(other.id) for other in others}:
        pass
    return user
