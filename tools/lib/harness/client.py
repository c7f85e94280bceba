"""HTTP clients of a node: Client for the API, Endpoint for health and metrics."""
import functools
import http.client
import json
import time
from collections.abc import Callable, Mapping
from email.message import Message
from typing import Any
from urllib.parse import quote

from harness import settings
from harness.metrics import Metrics

# Each observer sees every exchange: method, path, request headers, request body, status, response headers and response
# body. The end-to-end tests register one that checks it against the OpenAPI description.
Observer = Callable[[str, str, Mapping[str, str], bytes | None, int, Message, bytes], None]
observers: list[Observer] = []

IDLE_S = 60  # a node closes a keep-alive connection after 75 s without a request


class Response:
    def __init__(self, status: int, headers: Message, body: bytes) -> None:
        self.status, self.headers, self.body = status, headers, body

    @functools.cached_property
    def text(self) -> str:
        return self.body.decode("utf-8", "replace")

    @property
    def json(self) -> Any:
        return json.loads(self.text)

    @property
    def code(self) -> str:
        """The error code of a problem response."""
        return str(self.json["code"])


def expect(response: Response, status: int) -> Any:
    """Fails unless the response has this status. Returns its JSON, or None if it has no body."""
    if response.status != status:
        raise AssertionError(f"status {response.status}, not {status}: {response.text}")
    return response.json if response.body else None


def ok(response: Response) -> Any:
    """Like expect(), for any status of success."""
    return expect(response, response.status if response.status < 300 else 200)


class Client:
    """One keep-alive connection, reopened after the node closes it or before it would. It never retries."""
    refresh_token: str  # Node.signup sets these two
    user: dict[str, Any]
    connection_class: Any = http.client.HTTPConnection  # the tests over HTTP/2 replace it

    def __init__(self, port: int, token: str | None = None, host: str = "127.0.0.1", timeout: float = 30) -> None:
        self.host, self.port, self.token, self.timeout = host, port, token, timeout
        self.connection: http.client.HTTPConnection | None = None
        self.used_at = time.monotonic()

    def request(self, method: str, path: str, body: Any = None, headers: Mapping[str, str] | None = None,
                raw: bool = False) -> Response:
        """Sends the body as JSON, or unchanged if `raw`."""
        headers = dict(headers or {})
        if self.token:
            headers.setdefault("Authorization", "Bearer " + self.token)
        if body is not None and not raw:
            body = json.dumps(body)
            headers.setdefault("Content-Type", "application/json")
        response = self.exchange(method, path, body, headers)
        sent = body.encode() if isinstance(body, str) else body
        for observer in observers:
            observer(method, path, headers, sent, response.status, response.headers, response.body)
        return response

    def exchange(self, method: str, path: str, body: Any, headers: Mapping[str, str]) -> Response:
        """Sends exactly this, unseen by observers."""
        if time.monotonic() - self.used_at > IDLE_S:
            self.close()
        if self.connection is None:
            tls = settings.TLS.get((self.host, self.port))
            connect = functools.partial(http.client.HTTPSConnection, context=tls) if tls else self.connection_class
            self.connection = connect(self.host, self.port, timeout=self.timeout * settings.SLOW)
        try:
            self.connection.request(method, path, body, headers)
            received = self.connection.getresponse()
            response = Response(received.status, received.headers, received.read())
        except Exception:
            self.close()
            raise
        self.used_at = time.monotonic()
        if received.will_close:
            self.close()
        return response

    def get(self, path: str, **options: Any) -> Response:
        return self.request("GET", path, **options)

    def post(self, path: str, body: Any = None, **options: Any) -> Response:
        return self.request("POST", path, body, **options)

    def put(self, path: str, body: Any = None, **options: Any) -> Response:
        return self.request("PUT", path, body, **options)

    def patch(self, path: str, body: Any = None, **options: Any) -> Response:
        return self.request("PATCH", path, body, **options)

    def delete(self, path: str, **options: Any) -> Response:
        return self.request("DELETE", path, **options)

    def delete_account(self, password: str = "correct horse", **members: Any) -> Response:
        """The default is the password of Node.signup."""
        return self.post("/v1/users/me/deletion", {"password": password, **members})

    def items(self, path: str, pages_max: int = 10_000) -> list[Any]:
        """Returns the items of all pages of a list."""
        found, cursor = [], ""
        for _ in range(pages_max):
            page = expect(self.get(path + cursor), 200)
            found += page["items"]
            if not page.get("next_cursor"):
                return found
            cursor = ("&" if "?" in path else "?") + "cursor=" + quote(page["next_cursor"], safe="")
        raise AssertionError(f"{path} has more than {pages_max} pages")

    def close(self) -> None:
        if self.connection:
            self.connection.close()
            self.connection = None


class MetricsRefused(AssertionError):
    """The address does not serve /metrics, such as the public one of a node with an admin listener."""


class Endpoint:
    """The HTTP address of a node, whoever started it, and whether it runs or not."""

    def __init__(self, host: str, port: int, timeout: float = 5) -> None:
        self.host, self.port, self.probe_timeout = host, port, timeout

    def probe(self, path: str, timeout: float | None = None) -> tuple[int, str]:
        """Returns status and text of a GET on a new connection, or (0, "") if the node does not respond."""
        client = Client(self.port, host=self.host, timeout=timeout or self.probe_timeout)
        try:
            response = client.get(path)
            return response.status, response.text
        except (OSError, http.client.HTTPException):
            return 0, ""
        finally:
            client.close()

    def is_ready(self) -> bool:
        return self.probe("/readyz")[0] == 200

    def metrics(self, timeout: float = 30) -> Metrics:
        status, text = self.probe("/metrics", timeout)
        if status != 200:
            raise AssertionError(f"/metrics on port {self.port}: {status or 'no response'} {text}")
        return Metrics(text)

    def metric(self, name: str, **labels: object) -> float:
        """A node caches the statistics of its topics and other actors between scrapes. settle() renews them."""
        return self.metrics().value(name, **labels)

    def leaderships(self) -> dict[int, bool]:
        """Whether the node leads each partition; empty if it does not respond. Fails if it refuses to tell."""
        status, text = self.probe("/metrics")
        if 300 <= status < 500:
            raise MetricsRefused(f"{self.host}:{self.port} responds to /metrics with {status}")
        return {int(labels["partition"]): value == 1
                for labels, value in Metrics(text).samples("belfry_partition_leader")}

    def leads(self) -> set[int]:
        """The partitions that the node reports to lead; none if it does not respond."""
        return {partition for partition, is_led in self.leaderships().items() if is_led}
