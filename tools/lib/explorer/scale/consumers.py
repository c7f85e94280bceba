"""One consumer for each way of consuming. Each calls `handle` with a job's body, and then acknowledges the job."""
import http.client
import json
import socket
import uuid
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from explorer.mocks import HOST
from explorer.operations import NATIVE
from harness import Client
from harness.client import ok
from rig.workloads.sqs_fifo import signed_headers

TIMEOUT_S = 3600
Handler = Callable[[str], None]


@dataclass(frozen=True)
class Endpoint:
    ports: dict[str, int]  # of one node, by API
    topic: str
    token: str
    signing_key: Any

    @property
    def group(self) -> str:
        return f"/v1/topics/{self.topic}/groups/g"


def poll(at: Endpoint, handle: Handler) -> None:
    client = Client(at.ports[NATIVE], at.token, HOST, TIMEOUT_S)
    while True:
        for job in ok(client.post(at.group + "/receive", {"wait_ms": 60_000}))["messages"]:
            handle(job["body"])
            ok(client.post(at.group + "/ack", {"receipts": [job["receipt"]]}))


def work(at: Endpoint, handle: Handler) -> None:
    """As the workers of the client libraries do."""
    client = Client(at.ports[NATIVE], at.token, HOST, TIMEOUT_S)
    jobs: list[Any] = []
    while True:
        body: dict[str, Any] = {"ack": [job["receipt"] for job in jobs]} if jobs else {"wait_ms": 60_000}
        jobs = ok(client.post(at.group + "/receive", body | {"receive_id": uuid.uuid4().hex}))["messages"]
        for job in jobs:
            handle(job["body"])


def stream(at: Endpoint, handle: Handler) -> None:
    client = Client(at.ports[NATIVE], at.token, HOST, TIMEOUT_S)
    connection = http.client.HTTPConnection(HOST, at.ports[NATIVE], timeout=TIMEOUT_S)
    connection.request("GET", at.group + "/stream?credit=1", headers={"Authorization": f"Bearer {at.token}"})
    for line in connection.getresponse():
        if line.startswith(b"data: ") and "receipt" in (job := json.loads(line[6:])):
            handle(job["body"])
            ok(client.post(at.group + "/ack", {"receipts": [job["receipt"]]}))


def sqs(at: Endpoint, handle: Handler) -> None:
    """A FIFO queue's receives have an attempt id."""
    connection = http.client.HTTPConnection(HOST, at.ports["sqs"], timeout=TIMEOUT_S)

    def call(action: str, **fields: object) -> Any:
        body = json.dumps({"QueueUrl": at.topic, **fields}).encode()
        connection.request("POST", "/", body, signed_headers(at.signing_key, action, body))
        response = connection.getresponse()
        text = response.read()
        assert response.status == 200, text
        return json.loads(text or "{}")
    while True:
        attempt = {"ReceiveRequestAttemptId": uuid.uuid4().hex} if at.topic.endswith(".fifo") else {}
        for job in call("ReceiveMessage", WaitTimeSeconds=20, **attempt).get("Messages", []):
            handle(job["Body"])
            call("DeleteMessage", ReceiptHandle=job["ReceiptHandle"])


def beanstalkd(at: Endpoint, handle: Handler) -> None:
    connection = socket.create_connection((HOST, at.ports["beanstalkd"]), TIMEOUT_S)
    lines = connection.makefile()

    def call(command: str) -> list[str]:
        connection.sendall(command.encode() + b"\r\n")
        return lines.readline().split()
    call(f"watch {at.topic}")
    call("ignore default")
    while reserved := call("reserve"):
        assert reserved[0] == "RESERVED", reserved
        handle(lines.readline().strip())
        call(f"delete {reserved[1]}")


WAYS = {"poll": poll, "worker": work, "stream": stream, "sqs": sqs, "sqs.fifo": sqs, "beanstalkd": beanstalkd}
