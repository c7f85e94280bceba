"""All reads and streams that a scene can fill, under /v1 and in the facades."""
import contextlib
import re
import socket
from collections.abc import Iterator

from explorer.atomicity.observer import readable_requests
from explorer.atomicity.scene import Scene, variants_of
from explorer.encoding import encode
from explorer.memory import User
from explorer.mocks import HOST
from explorer.operations import NATIVE, Request
from explorer.viewers.scene import Facts, ViewedScene

Headers = dict[str, str]
# These describe the cluster, or write although they are GETs.
UNREAD = re.compile(r"^/v1/cluster/|^/v1/ws$|^/\{username\}/(un)?follow$|qr-code|__transmit")
SILENCE_S = 0.05  # of virtual time


def _with_queries(request: Request) -> Iterator[Request]:
    """The request, and one for each value of an enum or a boolean."""
    operation = request.operation
    yield request
    for variant in variants_of(operation):
        if variant.value is not None and variant.field != "consistency":
            yield Request(operation, request.path, request.query | {variant.field: variant.value})


def native_reads(scene: Scene, places: list[Facts]) -> list[Request]:
    found = {}
    for scene.context.facts in places:
        for plain in readable_requests(scene, UNREAD, {"q": scene.tag}):
            for request in _with_queries(plain) if not plain.operation.needs_admin else ():
                found[target_of(request)] = request
    return list(found.values())


def facade_reads(scene: ViewedScene) -> list[Request]:
    """A facade has its own ids of reminders, so they come from the reader's lists."""
    own_ids = {"tasks": ("/tasks", "_id", "task"), "remindme": ("/api/task-list/", "id", "note")}
    places = [(NATIVE, {"username": [scene.author.name], "login": [scene.author.name], **place})
              for place in scene.places]
    for api, (path, member, fact) in own_ids.items():
        request = Request(scene.session.operations[f"{api} GET {path}"])
        items = scene.session.monitor.send(request, scene.session.accounts.credentials(scene.reader, api)).json
        places += [(api, {fact: [str(item[member])]}) for item in items if scene.tag in item["title"]]
    found = {}
    for operation in scene.session.operations.values():
        for api, facts in places if operation.api != NATIVE and operation.method == "GET" else ():
            if (api in (NATIVE, operation.api) and not UNREAD.search(operation.path)
                    and facts.keys() >= set(operation.types.values())):
                request = Request(operation, {name: facts[meaning][0] for name, meaning in operation.types.items()})
                found[target_of(request)] = request
    return list(found.values())


def target_of(request: Request) -> str:
    return request.operation.api + encode(request, {}, 0).target


def name_of(request: Request) -> str:
    """The same in every scene."""
    return request.operation.name + "".join(f" [{name}={value}]" for name, value in request.query.items()
                                            if name not in ("q", "channels", "users", "uid"))


def stream_requests(scene: ViewedScene) -> list[Request]:
    values = {"channels": ",".join(scene.channels), "users": scene.author.id}
    return [Request(operation, query={name: values[name] for name in operation.query["properties"] if name in values})
            for operation in scene.session.operations.values()
            if operation.is_stream and operation.method == "GET" and not operation.types and not operation.needs_admin]


class OpenStream:
    """Speaks HTTP/1.0, so no chunk splits a marker."""

    def __init__(self, scene: Scene, request: Request, credentials: Headers, last_id: str | None = None) -> None:
        monitor, message = scene.session.monitor, encode(request, credentials, 0)
        headers = {"Host": HOST, **message.headers, **({"Last-Event-ID": last_id} if last_id else {})}
        self.request = request
        self.socket = socket.create_connection((HOST, monitor.rng.choice(scene.lab.ports[request.operation.api])), 60)
        self.socket.sendall("\r\n".join([f"GET {message.target} HTTP/1.0", *map(": ".join, headers.items()), "", ""])
                            .encode())
        self.unread = self.socket.recv(1 << 16)
        self.status = int(self.unread[9:12])
        self.first_id: str | None = None
        self.history = monitor.history
        monitor.outcome.requests += 1

    def read(self) -> str:
        """What has arrived since the last call."""
        self.socket.settimeout(SILENCE_S)
        with contextlib.suppress(OSError):
            while part := self.socket.recv(1 << 16):
                self.unread += part
        text, self.unread = self.unread.decode(errors="replace"), b""
        self.first_id = self.first_id or next(iter(re.findall(r"^id: (.*)", text, re.M)), None)
        print(f"# {name_of(self.request)} delivers {text!r}", file=self.history)
        return text

    def close(self) -> None:
        self.socket.close()


def open_streams(scene: ViewedScene, user: User) -> list[OpenStream]:
    """Beep's stream gets its channels from further requests."""
    session = scene.session
    streams = [OpenStream(scene, request, user.credentials[NATIVE]) for request in stream_requests(scene)]
    credentials = session.accounts.credentials(user, "beep")
    request = Request(session.operations["beep GET /__transmit/events"], query={"uid": user.name})
    streams.append(OpenStream(scene, request, credentials))
    for channel in f"notifications/users/{user.id}", *(f"channels/{one}/messages" for one in scene.channels):
        session.monitor.send(Request(session.operations["beep POST /__transmit/subscribe"],
                                     body={"uid": user.name, "channel": channel}), credentials, user.name)
    return streams
