"""One person, one view: with each credential a read gives what it gives with the token, or else 401 or 403."""
import contextlib
import time
from collections.abc import Iterable
from typing import Any

from explorer.atomicity import views
from explorer.atomicity.scene import Scene, bearer
from explorer.freshness.search import stable
from explorer.memory import User
from explorer.operations import NATIVE, Request
from explorer.viewers import exceptions
from explorer.viewers.reading import Headers, OpenStream, name_of, stream_requests
from explorer.viewers.scene import ViewedScene
from explorer.vocabulary import PASSWORD
from harness import Response

REFUSALS = 401, 403
REVOCATION_S = 1.1
SCOPES = {"a key": None, "a key with all read scopes": ["channels:read", "reminders:read", "topics:read"],
          exceptions.OTHER_KEY: ["topics:read"]}


def credentials_of(scene: Scene, user: User) -> dict[str, Headers]:
    """All but the token."""
    token = user.credentials[NATIVE]["Authorization"].removeprefix("Bearer ")
    found = {"the cookie": {"Cookie": "belfry_session=" + token}}
    for label, scopes in SCOPES.items():
        response = scene.send("POST", "/v1/api-keys", user, name="key", **({"scopes": scopes} if scopes else {}))
        if response.status == 201:
            found[label] = bearer(response.json["key"])
    login = scene.send("POST", "/v1/auth/login", login=user.name, password=PASSWORD)
    if login.status == 200:
        found["an ended token"] = ended = bearer(login.json["access_token"])
        scene.send("POST", "/v1/auth/logout", User(user.id, user.name, user.email, {NATIVE: ended}))
    time.sleep(REVOCATION_S)
    return found


def _view(response: Response) -> views.View:
    body: Any = response.text if response.status < 300 else ""
    with contextlib.suppress(ValueError):
        body = stable(response.json) if response.status < 300 else ""
    return {"status": str(response.status), **dict(views.flattened("", body))}


def compare_reads(scene: Scene, user: User, others: dict[str, Headers], requests: Iterable[Request]) -> None:
    """What differs between two reads with the token is volatile."""
    monitor = scene.session.monitor

    def read(request: Request, credentials: Headers) -> views.View:
        return _view(monitor.send(request, credentials, user.name))

    for request in requests:
        tokens = [read(request, user.credentials[NATIVE])]
        for label, credentials in others.items():
            view = read(request, credentials)
            if int(view["status"]) in REFUSALS or not views.differences(view, tokens):
                continue
            tokens.append(read(request, user.credentials[NATIVE]))
            is_visitors = label == exceptions.OTHER_KEY and view == read(request, {})
            for place in views.differences(view, tokens):
                text = f"{name_of(request)} {place}"
                if row := exceptions.of_credential(label, "as a visitor" if is_visitors else text):
                    monitor.outcome.notes.setdefault(row, f"exception: {row}")
                else:
                    monitor.report("two views", [f"with {label}, {text} is {view.get(place, views.ABSENT)[:40]!r}, "
                                                 f"not {tokens[0].get(place, views.ABSENT)[:40]!r}"])
                    break


def open_streams(scene: ViewedScene, others: dict[str, Headers]) -> list[dict[str, OpenStream]]:
    every = {"the token": scene.reader.credentials[NATIVE], **others}
    return [{label: OpenStream(scene, request, credentials) for label, credentials in every.items()}
            for request in stream_requests(scene)]


def compare_streams(scene: ViewedScene, opened: list[dict[str, OpenStream]]) -> None:
    for streams in opened:
        kinds = {label: scene.kinds_in(stream.read()) for label, stream in streams.items()}
        for label, stream in streams.items():
            if stream.status not in REFUSALS and (unlike := kinds[label] ^ kinds["the token"]):
                scene.session.monitor.report("two views", [
                    f"with {label}, {name_of(stream.request)} differs in {', '.join(sorted(unlike))}"])
            stream.close()
