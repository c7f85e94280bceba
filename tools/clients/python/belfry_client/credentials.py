"""Supplies the bearer token: an API key, or the access token of a session that it keeps alive."""
import json
import threading
from collections.abc import Callable
from typing import Any, TypeVar

from belfry_client.errors import BelfryError
from belfry_client.forks import PerProcess, SharedToken
from belfry_client.transport import Request, Transport

T = TypeVar("T")
REFRESH_TIMEOUT_S = 4  # a used refresh token works for ten more seconds, so a lost request must be repeated within them


class Credentials:
    def __init__(self, transport: Transport, key: str | None, login: str | None, password: str | None,
                 refresh_token: str | None, on_session: Callable[[Any], object] | None) -> None:
        if key == "":
            raise ValueError("key is empty: pass an API key, or leave key out")
        if key and (login or refresh_token):
            raise ValueError("pass either key, or login or refresh_token")
        if bool(login) != bool(password):
            raise ValueError("login and password go together")
        self._transport, self._token = transport, key
        self._refresh_token = SharedToken(refresh_token) if login or refresh_token else None
        self._login, self._password, self._on_session = login, password, on_session
        self._lock = PerProcess(threading.RLock)

    def authorized(self, attempt: Callable[[dict[str, str]], T]) -> T:
        """Calls `attempt` with the Authorization header, and once more with a new token if that one is refused."""
        if self._refresh_token and not self._token:
            self._renew(self._refresh_token, None)
        used = self._token
        try:
            return attempt({"Authorization": f"Bearer {used}"} if used else {})
        except BelfryError as error:
            if not self._refresh_token or error.code != "unauthorized":
                raise
        self._renew(self._refresh_token, used)
        return attempt({"Authorization": f"Bearer {self._token}"})

    def _renew(self, refresh_token: SharedToken, refused: str | None) -> None:
        """Concurrent requests share one renewal. Processes take turns, and each gets its own access token."""
        with self._lock.get():
            if self._token != refused:
                return
            with refresh_token.locked(self._transport.retry_for + self._transport.timeout):
                session = self._new_session(refresh_token.value)
                self._token, refresh_token.value = session["access_token"], session["refresh_token"]
                if self._on_session:
                    self._on_session(session)

    def _new_session(self, refresh_token: str | None) -> Any:
        if refresh_token:
            try:
                timeout = min(REFRESH_TIMEOUT_S, self._transport.timeout)
                return self._post("/v1/auth/refresh", {"refresh_token": refresh_token}, timeout)
            except BelfryError as error:
                if not self._login or error.status != 401:
                    raise
        return self._post("/v1/auth/login", {"login": self._login, "password": self._password})

    def _post(self, target: str, body: object, timeout: float | None = None) -> Any:
        headers = {"Content-Type": "application/json"}
        request = Request(target, "POST", headers, json.dumps(body).encode(), timeout=timeout)
        return json.loads(self._transport.send(request).body)
