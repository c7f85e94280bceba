"""Selects the messages that a bot should see, and makes its replies idempotent."""
import contextlib
import itertools
import math
from collections import OrderedDict, deque
from collections.abc import Callable, Iterator
from typing import Any

from belfry_client.api import ChannelMessage
from belfry_client.errors import BelfryError, is_foreign
from belfry_client.runtime import Runtime
from belfry_client.stream import Event

MESSAGE_EVENTS, RECENT_MESSAGES = ("message.created", "message.direct", "message.mentioned"), 10_000
LOST = ("Messages may be missing: the events after the cursor have expired, or a restore has undone them. "
        "The newest cursor is past this gap: start again with it to get the messages that are kept")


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


class MessageReader:
    """Turns events into messages, and reads those that the stream has lost from their channel's history.

    Call `next` until it returns None before you take another event: only that moves the stream's cursor past a gap.
    The cursor also passes a loss, before the error: else a bot that saves its cursor would fail at each start.
    """

    def __init__(self, runtime: Runtime, send: Callable[..., Any], own_id: str,
                 on_cursor: Callable[[str], object] | None) -> None:
        self._runtime, self._send, self._own_id, self._on_cursor = runtime, send, own_id, on_cursor
        self._loss: Event | None = None
        self._recent: dict[tuple[str, str], None] = {}  # a mention in a followed channel comes twice
        self._messages: deque[ChannelMessage] = deque()
        self._pages: list[tuple[dict[str, str], str]] = []  # by channel: its next page, and the last missed id

    def add(self, event: Event) -> None:
        if event.event in MESSAGE_EVENTS:
            self._messages.append(event.data)
        elif event.event == "stream.gap":
            self._loss = None if event.data.get("messages_kept") else event
            self._pages = [({"id": one["id"], "after": one["after"]}, one["until"])
                           for one in reversed(event.data.get("channels", []))]

    async def next(self) -> ChannelMessage | None:
        while self._messages or self._pages:
            if not self._messages:
                await self._read_page(*self._pages.pop())
            elif self._admits(message := self._messages.popleft()):
                return message
        if not self._loss:
            return None
        if self._on_cursor and self._loss.cursor:
            await self._runtime.resolve(self._on_cursor(self._loss.cursor))
        raise BelfryError(410, {"code": "events_lost", "detail": LOST})

    async def _read_page(self, parameters: dict[str, str], until: str) -> None:
        """Oldest first. A channel that the bot cannot view is silent, as it is in the stream."""
        try:
            response = await self._runtime.resolve(self._send("list_channel_messages", parameters, retry_for=math.inf))
        except BelfryError as error:
            if error.status not in (403, 404) or is_foreign(error):
                raise
            return
        items, cursor = response.body["items"], response.body.get("next_cursor")
        missed = [message for message in reversed(items) if message["id"] <= until]
        self._messages.extend(missed)
        if cursor and len(missed) == len(items):
            self._pages.append(({"id": parameters["id"], "cursor": cursor}, until))

    def _admits(self, message: ChannelMessage) -> bool:
        key = (message["channel"], message["id"])
        if message.get("author_id") == self._own_id or message.get("automatic") or key in self._recent:
            return False
        self._recent[key] = None
        if len(self._recent) > RECENT_MESSAGES:
            del self._recent[next(iter(self._recent))]
        return True
