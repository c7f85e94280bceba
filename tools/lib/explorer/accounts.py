"""The explorer's users, and their credentials for each API."""
import base64
import itertools
import random
import time
import urllib.parse
from typing import Any

from explorer.memory import User
from explorer.monitor import Monitor
from explorer.operations import NATIVE, Operation, Request
from explorer.vocabulary import PASSWORD
from harness import Response

LOGIN_PATHS = {"tasks": "/users/login", "remindme": "/api/login/", "minitwit": "/login", "chat": "/login",
               "beep": "/authentication/signin"}
SHARED_CREDENTIALS: dict[str, dict[str, str]] = {
    "beanstalkd": {},
    "minitwit-api": {"Authorization": "Basic " + base64.b64encode(b"simulator:super_safe!").decode()},
}
SIGNUP_ATTEMPTS = 5


def _bearer(token: str) -> dict[str, str]:
    return {"Authorization": "Bearer " + token}


class Accounts:
    def __init__(self, monitor: Monitor, rng: random.Random, count: int) -> None:
        self.monitor, self.rng, self.serial = monitor, rng, itertools.count()
        self.admin = self.sign_up()  # is in no context, so no request disables it
        monitor.lab.make_admin(self.admin.name)
        time.sleep(1.1)  # a new role revokes the tokens of that second
        self.admin.credentials.clear()
        self.regulars = [self.sign_up() for _ in range(count)]

    def _send(self, api: str, method: str, path: str, user: User | None = None, **body: Any) -> Response:
        operation = Operation(api, method, path, encoding="form" if api == "minitwit" else "json")
        return self.monitor.send(Request(operation, body=body or None), self.credentials(user, api) if user else {})

    def sign_up(self) -> User:
        for _ in range(SIGNUP_ATTEMPTS):
            name = f"user{next(self.serial)}x"
            email = name + "@example.org"
            if self.rng.random() < 0.2:
                name = name.ljust(64, self.rng.choice("a語\U00020000"))
            response = self._send(NATIVE, "POST", "/v1/auth/signup", username=name, email=email, password=PASSWORD)
            if response.status == 201:
                user = User(response.json["user"]["id"], name, email, {NATIVE: _bearer(response.json["access_token"])})
                self._send(NATIVE, "PATCH", "/v1/users/me", user, minitwit=True)
                return user
        self.monitor.give_up(f"sign-ups fail with {response.status}")

    def pair(self) -> list[User]:
        self.regulars = [self.sign_up() if user.is_locked_out else user for user in self.regulars]
        return self.rng.sample(self.regulars, 2)

    def _delete_half_of(self, user: User, collection: str, key: str) -> None:
        listed = self._send(NATIVE, "GET", collection, user)
        for item in listed.json["items"][::2] if listed.status == 200 else []:
            self._send(NATIVE, "DELETE", f"{collection}/{urllib.parse.quote(item[key], safe='')}", user)

    def delete_half(self) -> None:
        """Deletes topics, communities and accounts that a whole run has filled."""
        for user in self.regulars:
            user.credentials.clear()
            self._delete_half_of(user, "/v1/topics", "name")
            self._delete_half_of(user, "/v1/spaces", "id")
        for user in self.regulars[::2]:
            self._send(NATIVE, "POST", "/v1/users/me/deletion", user, password=PASSWORD)

    def credentials(self, user: User, api: str) -> dict[str, str]:
        """Signs in if necessary. A user who is locked out has none."""
        if api in SHARED_CREDENTIALS:
            return SHARED_CREDENTIALS[api]
        if not user.credentials.get(api) and not user.is_locked_out:
            user.credentials[api] = self._sign_in(user, api)
            if api != NATIVE and not user.credentials[api]:  # the native login tells whether they are locked out
                user.credentials[NATIVE] = self._sign_in(user, NATIVE)
        return user.credentials.get(api, {})

    def _sign_in(self, user: User, api: str) -> dict[str, str]:
        if api == NATIVE:
            response = self._send(api, "POST", "/v1/auth/login", login=user.name, password=PASSWORD)
            user.is_locked_out = 400 <= response.status < 500 and user is not self.admin
            return _bearer(response.json["access_token"]) if response.status == 200 else {}
        if api == "sqs":
            response = self._send(NATIVE, "POST", "/v1/api-keys", user, name="sqs", signing=True)
            return dict(response.json) if response.status == 201 else {}
        response = self._send(api, "POST", LOGIN_PATHS[api], username=user.name, email=user.name, password=PASSWORD)
        if cookies := response.headers.get_all("Set-Cookie"):
            return {"Cookie": "; ".join(cookie.partition(";")[0] for cookie in cookies)}
        if response.status == 200 and api == "tasks":
            return _bearer(response.json["token"])
        if response.status == 200 and api == "chat" and "payload" in response.json:
            return dict.fromkeys(("dm874_jwt", "Sec-WebSocket-Protocol"), response.json["payload"])
        return {}


def is_signed_out(api: str, response: Response) -> bool:
    if api == NATIVE:
        return response.status == 401 and "invalid_credentials" not in response.text
    return response.status == (403 if api in ("remindme", "sqs") else 401) and "AccessDenied" not in response.text
