"""Clients of the SQS facade: botocore in either format, and signed requests by hand."""
import contextlib
import copy
import datetime
import functools
import itertools
import json
import os
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import botocore.session
import pytest
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.config import Config
from botocore.credentials import Credentials
from botocore.exceptions import ClientError

from harness.client import Client, Response, expect
from harness.node import Node
from harness.settings import ROOT, SLOW

FORMATS, REGION = ("json", "query"), "eu-north-1"
ISOLATED = {"AWS_EC2_METADATA_DISABLED": "true", "AWS_CONFIG_FILE": os.devnull,
            "AWS_SHARED_CREDENTIALS_FILE": os.devnull}
os.environ.update(ISOLATED)

Key = dict[str, str]
Clock = Callable[[], float]
numbers = itertools.count()


def installed(option: str) -> Path:
    return Path(subprocess.check_output([ROOT / "tools/deps", option], text=True).strip())


def environment(port: int, key: Key) -> dict[str, str]:
    """All that a client in another process is told."""
    return {"PATH": os.environ["PATH"], "SQS_ENDPOINT": f"http://127.0.0.1:{port}", "AWS_DEFAULT_REGION": REGION,
            "AWS_REGION": REGION, "AWS_ACCESS_KEY_ID": key["access_key_id"],
            "AWS_SECRET_ACCESS_KEY": key["secret_access_key"], "PYTHONDONTWRITEBYTECODE": "1", **ISOLATED}


def signing_key(user: Client, **more: Any) -> Any:
    return expect(user.post("/v1/api-keys", {"name": "sqs", "signing": True, **more}), 201)


def new_key(node: Node) -> Any:
    """Of a new account."""
    return signing_key(node.signup(f"sqs{next(numbers)}"))


# ---- the service model ----

@functools.cache
def system_model() -> Any:
    """Debian 12 has the last model of the query format, and Debian 13 one of JSON."""
    return botocore.session.Session().get_component("data_loader").load_service_model("sqs", "service-2")


def system_json_model() -> Any:
    """The system's model without the query format's names on the wire, which JSON does not use."""
    made = json.loads(json.dumps(system_model()),
                      object_hook=lambda members: {key: members[key] for key in members if key != "locationName"})
    made["metadata"].update(protocol="json", jsonVersion="1.0", targetPrefix="AmazonSQS", awsQueryCompatible={})
    return made


@functools.cache
def model(wire_format: str = "json") -> Any:
    """The newest. AWS now publishes it only for JSON. The names on the wire of the query format come from the last
    model that had them, and for later additions from the API reference."""
    if wire_format == "json":
        path, = installed("--boto3").glob("lib/python3.??/site-packages/botocore/data/sqs/*/service-2.json")
        return json.loads(path.read_text())
    made, old = copy.deepcopy(model()), system_model()
    made["metadata"] = old["metadata"]
    for name, shape in made["shapes"].items():
        before = old["shapes"].get(name, {})
        members = before.get("members", {})
        pairs = [(shape, before),
                 *((shape[part], before.get(part, {})) for part in ("member", "key", "value") if part in shape),
                 *((member, members.get(part, {})) for part, member in shape.get("members", {}).items())]
        for new, source in pairs:
            new.update({trait: source[trait] for trait in ("locationName", "flattened", "error") if trait in source})
    made["shapes"]["MessageSystemAttributeList"]["member"]["locationName"] = "MessageSystemAttributeName"
    made["shapes"]["ListMessageMoveTasksResultEntryList"]["member"]["locationName"] = "ListMessageMoveTasksResultEntry"
    for name, operation in made["operations"].items():
        operation.get("output", {})["resultWrapper"] = name + "Result"
    return made


@functools.cache
def session(wire_format: str, newest: bool) -> Any:
    chosen = model(wire_format) if newest or wire_format == "query" else system_json_model()
    made = botocore.session.Session()
    loader = made.get_component("data_loader")
    load = loader.load_service_model
    loader.load_service_model = lambda name, kind, api_version=None: (
        chosen if kind == "service-2" else load(name, kind, api_version))
    return made


# ---- clients ----

class Signer(SigV4Auth):  # type: ignore[misc]
    """botocore's, with a clock that can follow advance()."""

    def __init__(self, key: Key, clock: Clock = time.time, service: str = "sqs", region: str = REGION) -> None:
        super().__init__(Credentials(key["access_key_id"], key["secret_access_key"]), service, region)
        self.clock = clock

    def _modify_request_before_signing(self, request: Any) -> None:
        date = datetime.datetime.fromtimestamp(self.clock(), datetime.timezone.utc)
        request.context["timestamp"] = date.strftime("%Y%m%dT%H%M%SZ")
        super()._modify_request_before_signing(request)


def client(port: int, key: Key, wire_format: str = "json", clock: Clock = time.time, attempts: int = 1,
           newest: bool = False) -> Any:
    """It leaves the checking of parameters to the server. The query format and the newest model need "conda"."""
    config = Config(signature_version=botocore.UNSIGNED, parameter_validation=False, proxies={}, read_timeout=30 * SLOW,
                    retries={"total_max_attempts": attempts, "mode": "standard"})
    made = session(wire_format, newest).create_client("sqs", REGION, endpoint_url=f"http://127.0.0.1:{port}",
                                                      config=config)
    made.meta.events.register_last("request-created", lambda request, **_: Signer(key, clock).add_auth(request))
    return made


@contextlib.contextmanager
def refused(code: str, status: int = 400, text: str = "") -> Iterator[None]:
    with pytest.raises(ClientError) as raised:
        yield
    response = raised.value.response
    assert response["Error"]["Code"].removeprefix("AWS.SimpleQueueService.") == code, response
    assert response["ResponseMetadata"]["HTTPStatusCode"] == status and text in response["Error"]["Message"], response


class Request:
    """A signed request whose parts a test can change before it is sent."""

    def __init__(self, port: int, signer: Signer, action: str | None = None, body: object = b"", method: str = "POST",
                 path: str = "/", headers: dict[str, str] | None = None) -> None:
        """With an action, in the JSON format."""
        self.port, self.method, self.path = port, method, path
        self.body = body if isinstance(body, bytes) else json.dumps(body).encode()
        headers = {"Host": f"127.0.0.1:{port}", "Content-Type": "application/x-www-form-urlencoded", **(headers or {})}
        if action:
            headers.update({"Content-Type": "application/x-amz-json-1.0", "X-Amz-Target": "AmazonSQS." + action})
        signed = AWSRequest(method, f"http://127.0.0.1:{port}{path}", headers, self.body)
        signer.add_auth(signed)
        self.headers = dict(signed.headers)

    def send(self) -> Response:
        with contextlib.closing(Client(self.port)) as connection:
            return connection.exchange(self.method, self.path, self.body, self.headers)

    def __bytes__(self) -> bytes:
        head = "".join(f"{name}: {value}\r\n" for name, value in self.headers.items())
        head += f"Content-Length: {len(self.body)}\r\n"
        return f"{self.method} {self.path} HTTP/1.1\r\n{head}\r\n".encode() + self.body
