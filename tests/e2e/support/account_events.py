"""Follows a user's event stream, chat events included."""
from typing import Any

from chat_users import User
from events import Stream


class Events(Stream):  # type: ignore[misc]
    with_chat_events = True

    def __init__(self, user: User, query: str = "") -> None:
        super().__init__(user.client.port, user.client.token, query)

    def of(self, *prefixes: str) -> tuple[str, Any]:
        """Name and data of the next event whose name begins with one of these."""
        while not (event := self.next()).name.startswith(prefixes):
            pass
        return event.name, event.data
