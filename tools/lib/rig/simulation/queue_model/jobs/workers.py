"""The ways of consuming, behind one interface. Threads only pass deliveries on; the workload's loop decides."""
import contextlib
import http.client
import json
import queue
import random
import socket
import threading
import time
from abc import ABC, abstractmethod
from collections import deque
from dataclasses import dataclass, field
from typing import Any

from rig.simulation.queue_model.consumers import streamed
from rig.simulation.queue_model.jobs.job import Job
from rig.simulation.queue_model.ledger import Json, require
from rig.simulation.queue_model.topic import Topic
from rig.simulation.queue_model.webhook_server import url_for
from rig.workloads.sqs_fifo import signed_headers

LEASE_S = 4
FAILURES_BEFORE_BACKOFF = 5
HANGING_MAX = 3  # jobs in a workload
MOVE_CHANCE = 0.1  # for each round in which a webhook has open requests


@dataclass
class Delivery:
    message: Json  # as /v1 has it
    arrived_at: float = field(default_factory=time.monotonic)
    status: queue.Queue[int] = field(default_factory=queue.Queue)  # a webhook's request waits for it


class Worker(ABC):
    group, topic_suffix = "workers", ""
    lease_s = LEASE_S
    is_pushed = False
    can_fail_permanently = False

    def __init__(self, topic: Topic, chance: random.Random) -> None:
        self.topic, self.chance, self.path = topic, chance, f"/groups/{self.group}"
        self.slots = chance.choice((1, 1, 4, 10))
        self.inbox = deque[Delivery]()
        self.resources = contextlib.ExitStack()

    def start(self) -> None:
        """The topic and the group exist by now."""

    def take(self, count: int) -> list[Delivery]:
        """Up to `count` deliveries, or all that were pushed."""
        return [self.inbox.popleft() for _ in range(len(self.inbox))]

    def disturb(self) -> None:
        """Called in each round in which jobs run. It may do what the manual says that they do not notice."""

    def is_spared(self) -> bool:
        """Whether the manual lets belfry hold back all jobs from this worker now."""
        return False

    @abstractmethod
    def settle(self, verb: str, delivery: Delivery, job: Job) -> None:
        """Does the equivalent of ack, nack or fail, and notes in the job what result or reason it has sent."""


class ReceiptWorker(Worker):
    can_fail_permanently = True

    def settle(self, verb: str, delivery: Delivery, job: Job) -> None:
        receipt = delivery.message["receipt"]
        if verb == "ack":
            job.result = {"of": job.number}
            body: Json = {"acks": [{"receipt": receipt, "result": job.result}]}
        else:
            job.last_error = f"attempt {job.attempts} of {job.number}"
            body = {"receipts": [receipt], "reason": job.last_error}
        results = self.topic.call("POST", f"{self.path}/{verb}", body)["results"]
        require(results == ["ok"], "receipt", f"{verb} of {job}: {results}")


class PollingWorker(ReceiptWorker):
    def take(self, count: int) -> list[Delivery]:
        messages = self.topic.call("POST", f"{self.path}/receive", {"max": count})["messages"] if count else []
        return [Delivery(message) for message in messages]


class StreamWorker(ReceiptWorker):
    is_pushed = True

    def __init__(self, topic: Topic, chance: random.Random) -> None:
        super().__init__(topic, chance)
        self.suspects: dict[int, float] = {}  # the ends of their leases, by job

    def start(self) -> None:
        """A job that hangs uses credit until its lease ends, so the stream has some to spare."""
        node = self.topic.any_client()
        connection = http.client.HTTPConnection(node.host, node.port)
        connection.request("GET", f"{self.topic.path}{self.path}/stream?credit={self.slots + HANGING_MAX}",
                           headers={"Authorization": f"Bearer {self.topic.token}"})
        self.resources.callback(connection.sock.shutdown, socket.SHUT_RDWR)
        response = connection.getresponse()
        require(response.status == 200, "failed", f"a stream: {response.status}")
        threading.Thread(target=self._read, args=(connection, response), daemon=True).start()

    def _read(self, _connection: http.client.HTTPConnection, response: http.client.HTTPResponse) -> None:
        with contextlib.suppress(OSError, http.client.HTTPException):
            for message in streamed(response):
                self.inbox.append(Delivery(message))
                if message.get("alone") and message.get("last_attempt"):
                    self.suspects[message["body"]] = time.monotonic() + self.lease_s

    def settle(self, verb: str, delivery: Delivery, job: Job) -> None:
        self.suspects.pop(job.number, None)
        super().settle(verb, delivery, job)

    def is_spared(self) -> bool:
        """A stream that stays connected is held only by the last attempt of a job that hangs."""
        return time.monotonic() < max(self.suspects.values(), default=0)


class WebhookWorker(Worker):
    lease_s = 15
    is_pushed = True

    def __init__(self, topic: Topic, chance: random.Random) -> None:
        super().__init__(topic, chance)
        self.slots, self.refusal = 10 - HANGING_MAX, chance.choice((422, 500))
        self.drained = self.resources.enter_context(contextlib.ExitStack())
        self.first_failures: list[float] = []  # the times of those that no success has followed

    def start(self) -> None:
        settings = {"retry_ms": self.chance.choice((5000, 1000))}
        print(f"  webhook {settings}, whose server refuses with {self.refusal}")
        self.topic.call("PUT", f"{self.path}/webhook", {"url": url_for(self._respond), **settings})

    def disturb(self) -> None:
        """Moves the leaders: drains a node, and later resumes it."""
        lab = self.topic.lab
        if len(lab.members) > 1 and self.chance.random() < MOVE_CHANCE:
            self.drained.close()
            node = self.chance.choice(lab.members)
            print(f"  draining {node.name}")
            node.command("drain", node.identity())
            self.drained.callback(node.command, "drain", node.identity(), "--off")
            self.topic.figures["drains"] += 1

    def _respond(self, message: Json) -> int:
        delivery = Delivery(message)
        self.inbox.append(delivery)
        try:
            return delivery.status.get(timeout=self.lease_s + 1)
        except queue.Empty:
            return 504

    def settle(self, verb: str, delivery: Delivery, job: Job) -> None:
        delivery.status.put(204 if verb == "ack" else self.refusal)
        if verb == "ack":  # concurrent responses arrive in any order
            self.first_failures = [at for at in self.first_failures if at > delivery.arrived_at]
        elif job.attempts == 1 and self.refusal >= 500:
            self.first_failures.append(time.monotonic())

    def is_spared(self) -> bool:
        return (len(self.first_failures) >= FAILURES_BEFORE_BACKOFF
                and self.topic.call("GET", self.path).get("held_by") == "webhook_backoff")


class SqsWorker(Worker):
    """Makes a failed message visible immediately, as sqs-consumer does with terminateVisibilityTimeout."""
    group = "sqs"

    def start(self) -> None:
        self.key = self.topic.any_client().post("/v1/api-keys", {"name": self.topic.name, "signing": True}).json

    def _call(self, action: str, **request: Any) -> Any:
        body = json.dumps({"QueueUrl": self.topic.name, **request}).encode()
        headers = signed_headers(self.key, action, body) | {"content-type": "application/x-amz-json-1.0"}
        response = self.topic.any_client().exchange("POST", "/", body, headers)
        require(response.status == 200, "failed", f"{action}: {response.status} {response.text}")
        return json.loads(response.body or "{}")

    def take(self, count: int) -> list[Delivery]:
        messages = self._call("ReceiveMessage", MaxNumberOfMessages=count).get("Messages", []) if count else []
        return [Delivery({"body": int(message["Body"]), "receipt": message["ReceiptHandle"]}) for message in messages]

    def settle(self, verb: str, delivery: Delivery, job: Job) -> None:
        if verb == "ack":
            self._call("DeleteMessage", ReceiptHandle=delivery.message["receipt"])
        else:
            self._call("ChangeMessageVisibility", ReceiptHandle=delivery.message["receipt"], VisibilityTimeout=0)


class FifoWorker(SqsWorker):
    topic_suffix = ".fifo"

    def take(self, count: int) -> list[Delivery]:
        """One at a time, since a batch has several messages of a group, which must not run concurrently."""
        return super().take(min(count, 1))


WORKERS: dict[str, type[Worker]] = {"polled-jobs": PollingWorker, "streamed-jobs": StreamWorker,
                                    "webhook-jobs": WebhookWorker, "sqs-jobs": SqsWorker, "fifo-jobs": FifoWorker}
