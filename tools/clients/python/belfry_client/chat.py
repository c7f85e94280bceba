"""Selects the messages that a bot should see, and makes its replies idempotent."""
import contextlib
import itertools
import logging
from collections import OrderedDict
from collections.abc import Iterator
from typing import Any

from belfry_client.api import ChannelMessage
from belfry_client.stream import Event

MESSAGE_EVENTS, RECENT_MESSAGES = ("message.created", "message.direct", "message.mentioned"), 10_000

log = logging.getLogger("belfry_client")


def fingerprint(text: str) -> str:
    """FNV-1a of 64 bits, as in the JavaScript client."""
    value = 0xcbf29ce484222325
    for byte in text.encode(errors="replace"):
        value = (value ^ byte) * 0x100000001b3 % 2 ** 64
    return f"{value:x}"


class Replies:
    """Chooses the nonces of replies. Threads share it without a lock: each change is one operation of a dict."""

    def __init__(self, is_numbered: bool) -> None:
        self._is_numbered = is_numbered
        # By the identity of the received message, which is kept so that no other object gets that identity.
        self._numbers: OrderedDict[int, tuple[ChannelMessage, dict[int, object]]] = OrderedDict()

    @contextlib.contextmanager
    def sending(self, message: ChannelMessage, text: str, once: bool) -> Iterator[Any]:
        """Yields the request's body. A failed reply frees its number, so that a retry has the same nonce."""
        def body(suffix: str) -> Any:
            return {"text": text, "reply_to": message["id"], "nonce": f"reply-{message['id']}{suffix}"}

        if not self._is_numbered:
            yield body("" if once else f"-{fingerprint(text)}")
            return
        _, taken = self._numbers.setdefault(id(message), (message, {}))
        if len(self._numbers) > RECENT_MESSAGES:
            self._numbers.popitem(last=False)
        holder = "once" if once else object()
        number = next(n for n in itertools.count(1) if taken.setdefault(n, holder) == holder)
        try:
            yield body("" if number == 1 else f"-{number}")
        except BaseException:
            if not once:
                del taken[number]
            raise


class MessageFilter:
    def __init__(self, own_id: str) -> None:
        self._own_id = own_id
        self._recent: dict[tuple[str, str], None] = {}  # a mention in a followed channel comes twice

    def admits(self, event: Event) -> bool:
        message = event.data
        if event.event == "stream.gap":
            log.warning("belfry: messages may be missing: the cursor's events are gone")
        if event.event not in MESSAGE_EVENTS or message.get("author_id") == self._own_id or message.get("automatic"):
            return False
        if (key := (message["channel"], message["id"])) in self._recent:
            return False
        self._recent[key] = None
        if len(self._recent) > RECENT_MESSAGES:
            del self._recent[next(iter(self._recent))]
        return True
