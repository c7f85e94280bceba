"""The client of belfry: a method for each operation, pagination, events, chat and the queue worker."""
import dataclasses
import json
import math
import re
import ssl
import uuid
from collections.abc import Callable, Generator, Iterator, Mapping, Sequence
from typing import Any
from urllib.parse import quote, urlencode

# tools/clients/build generates this module.
from belfry_client.api import OPERATIONS, Api, ChannelMessage, Delivery, Lists, Session
from belfry_client.credentials import Credentials
from belfry_client.errors import BelfryError
from belfry_client.stream import Event, EventStream
from belfry_client.transport import Request, Response, Transport
from belfry_client.worker import Worker, log_error

MESSAGE_EVENTS, RECENT_MESSAGES = ("message.created", "message.direct", "message.mentioned"), 10_000


def is_out_of_keys(error: BelfryError) -> bool:
    return error.code == "limit_reached" and not error.uncertain and "Idempotency-Key" in error.problem["detail"]


def fingerprint(text: str) -> str:
    """FNV-1a of 64 bits, as in the JavaScript client."""
    value = 0xcbf29ce484222325
    for byte in text.encode(errors="replace"):
        value = (value ^ byte) * 0x100000001b3 % 2 ** 64
    return f"{value:x}"


def target_of(name: str, path: str, parameters: Mapping[str, object]) -> str:
    rest = {key: json.dumps(value) if isinstance(value, bool) else str(value)
            for key, value in parameters.items() if value is not None}

    def fill(placeholder: re.Match[str]) -> str:
        value = rest.pop(placeholder[1], "")
        if value in ("", ".", ".."):
            raise ValueError(f'{name} needs {placeholder[1]}, which cannot be "", "." or ".."')
        return quote(value, safe="")
    filled = re.sub(r"\{(\w+)\}", fill, path)
    return f"{filled}?{urlencode(rest, quote_via=quote)}" if rest else filled


class Belfry:
    """A client of one cluster and one account. Threads and forked processes may share it. Times are in seconds.

    nodes: URLs, as a list or separated by commas; the first is used first.
    on_session: called after each sign-in and refresh, to store the new refresh token.
    timeout: for each attempt. retry_for: no attempt begins later than this after the first.
    discover: False uses only `nodes`.
    """

    def __init__(self, nodes: str | Sequence[str], *, key: str | None = None, login: str | None = None,
                 password: str | None = None, refresh_token: str | None = None,
                 on_session: Callable[[Session], object] | None = None, timeout: float = 10, retry_for: float = 60,
                 discover: bool = True, tls: ssl.SSLContext | None = None) -> None:
        self._transport = Transport(nodes, timeout, retry_for, discover, tls)
        self._credentials = Credentials(self._transport, key, login, password, refresh_token, on_session)
        self.api = Api(lambda *arguments: self.send(*arguments).body)
        self.all = Lists(self._items)

    def __enter__(self) -> "Belfry":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Closes the idle connections."""
        self._transport.close()

    @property
    def nodes(self) -> list[str]:
        """The given nodes, and those learned from the cluster."""
        return list(self._transport.nodes)

    def send(self, name: str, parameters: Mapping[str, object] | None = None, body: Any = None,
             headers: Mapping[str, str] | None = None, *, timeout: float | None = None,
             retry_for: float | None = None) -> Response:
        """Like the method `name` of `api`, with the response's status and headers."""
        if name not in OPERATIONS:
            raise ValueError(f"the API has no operation {name}")
        method, path, retry, sends, returns_json = OPERATIONS[name]
        own = {header.lower(): value for header, value in (headers or {}).items()}
        makes_key = retry == "key" and "idempotency-key" not in own
        if makes_key:
            own["idempotency-key"] = str(uuid.uuid4())
        if retry == "nonce":
            body = {"nonce": str(uuid.uuid4()), **(body or {})}
        if timeout is None and isinstance(body, dict):
            timeout = self._transport.timeout + body.get("wait_ms", 0) / 1000
        if body is not None:
            own.setdefault("content-type", sends or "application/json")
            body = json.dumps(body, allow_nan=False).encode() if sends == "application/json" else body
        request = Request(target_of(name, path, parameters or {}), method, own, body, retry, timeout, retry_for)
        try:
            response = self._attempt(request)
        except BelfryError as error:
            if not makes_key or not is_out_of_keys(error):
                raise
            del own["idempotency-key"]
            response = self._attempt(dataclasses.replace(request, headers=own, retry="once"))
        if response.status in (204, 304):
            response.body = None
        elif returns_json and response.headers.get_content_type().endswith(("/json", "+json")):
            response.body = json.loads(response.body)
        return response

    def _attempt(self, request: Request) -> Response:
        own = dict(request.headers)
        return self._credentials.authorized(lambda authorization: self._transport.send(
            request if "authorization" in own else dataclasses.replace(request, headers=authorization | own)))

    def _items(self, name: str, parameters: dict[str, object], body: Any,
               headers: Mapping[str, str] | None) -> Iterator[Any]:
        while True:
            page = self.send(name, parameters, body, headers).body
            yield from page["items"]
            if not page.get("next_cursor"):
                return
            # The cursor replaces the parameters that say where a list starts.
            parameters = {**parameters, **dict.fromkeys(("before", "after", "around", "from")),
                          "cursor": page["next_cursor"]}

    def events(self, *, cursor: str | None = None, channels: Sequence[str] = (),
               on_cursor: Callable[[str], object] | None = None,
               idle: float | None = None) -> Generator[Event, None, None]:
        """The account's events, each once and in order, through failures of nodes.

        cursor: start after this event; "0" is the oldest kept one, and None the first iteration.
        on_cursor: called when the loop has finished with everything up to a cursor.
        idle: use another node after this much silence; by default 15 (the heartbeat) plus the timeout.
        """
        return EventStream(self._transport, self._credentials, cursor, channels, idle).read(on_cursor)

    def messages(self, *, cursor: str | None = None, channels: Sequence[str] = (),
                 on_cursor: Callable[[str], object] | None = None,
                 idle: float | None = None) -> Generator[ChannelMessage, None, None]:
        """Direct messages, mentions, and the messages of `channels`, except your own and automatic ones."""
        me = self.send("get_me", retry_for=math.inf).body["id"]
        recent: dict[tuple[str, str], None] = {}  # a mention in a followed channel comes twice
        for event in self.events(cursor=cursor, channels=channels, on_cursor=on_cursor, idle=idle):
            message = event.data
            if event.event not in MESSAGE_EVENTS or message.get("author_id") == me or message.get("automatic"):
                continue
            if (key := (message["channel"], message["id"])) not in recent:
                recent[key] = None
                if len(recent) > RECENT_MESSAGES:
                    del recent[next(iter(recent))]
                yield message

    def reply(self, message: ChannelMessage, text: str, *, once: bool = False) -> ChannelMessage:
        """Sends each text at most once in reply to a message. Of replies with `once`, only the first is sent."""
        nonce = f"reply-{message['id']}" + ("" if once else f"-{fingerprint(text)}")
        return self.api.send_channel_message(
            message["channel"], {"text": text, "reply_to": message["id"], "nonce": nonce})

    def publish(self, topic: str, body: Any, **fields: Any) -> str:
        """Publishes one message, and returns its id. `fields` are those of NewMessage, such as delay_ms."""
        published = self.send("publish_messages", {"topic": topic}, {"messages": [{**fields, "body": body}]})
        return str(published.body["ids"][0])

    def worker(self, topic: str, group: str, handler: Callable[[Delivery], object], *, concurrency: int = 1,
               visibility: float | None = None, backoff: float | None = None, backoff_max: float | None = None,
               on_error: Callable[[BaseException, Delivery | None], object] = log_error) -> Worker:
        """A job is acknowledged when `handler` returns, and retried later if it raises.

        visibility: the lease, which is extended while a handler runs; by default the topic's.
        backoff: the delay after the first failure, which doubles with each attempt; by default the topic's, or 1.
        on_error: gets each failure that the worker outlives.
        """
        return Worker(self.send, self._transport.timeout, topic, group, handler, concurrency, visibility, backoff,
                      backoff_max, on_error)
