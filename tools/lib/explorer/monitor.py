"""Sends requests, records them, and shows the responses, logs and data to the oracles."""
import concurrent.futures
import random
import time
from collections.abc import Iterable, Sequence
from typing import NoReturn

from explorer import audit, mocks, oracles
from explorer.encoding import Message, encode
from explorer.job import Job, Outcome, signature
from explorer.lab import Lab
from explorer.operations import Operation, Request, Schema
from explorer.transport import Transport
from harness import Response
from rig.simulation import world

HISTORY_FILE = "requests.log"
HISTORY_BYTES = 1500  # of each target and body
RESTARTS_MAX = 20
COMPARISONS_MAX = 3
AUDITS_MAX = 4
AUDIT_PAUSE_S = 6.3


class RunEnded(Exception):
    """A finding ends the run."""


def is_success(operation: Operation, response: Response) -> bool:
    return 200 <= response.status < 300 or response.status == 302 and operation.api == "minitwit"


def excerpt(data: bytes) -> str:
    return repr(data[:HISTORY_BYTES])[2:-1] + (f"... ({len(data)} bytes)" if len(data) > HISTORY_BYTES else "")


class Monitor:
    oracle_types = oracles.ORACLES

    def __init__(self, job: Job, lab: Lab, document: Schema, outcome: Outcome) -> None:
        self.job, self.lab, self.outcome = job, lab, outcome
        self.rng = random.Random(f"{job.seed} nodes")
        self.oracles = [oracle(document) for oracle in self.oracle_types]
        self.transport = Transport()
        self.history = open(HISTORY_FILE, "w", buffering=1)
        self.last_operation = "the start"
        self.restarts = 0
        self.leftovers = audit.Leftovers()

    def position(self) -> str:
        return f"seed {self.job.seed}, after request {self.outcome.requests}, {self.last_operation}"

    def report(self, oracle: str, texts: Iterable[str]) -> None:
        is_note = oracle == oracles.CostlyCommand.name and not self.job.fail_on_costly
        for text in texts:
            found = self.outcome.notes if is_note else self.outcome.findings
            found.setdefault(signature(f"{oracle}: {text}"), f"{oracle}: {text[:400]} ({self.position()})")

    def mailed_token(self) -> str:
        time.sleep(0.5)  # virtual time, in which the email may arrive
        return mocks.Mailbox.last_token

    def send(self, request: Request, credentials: dict[str, str], caller: str = "-") -> Response:
        return self.send_together([(request, credentials, caller)])[0]

    def send_to(self, port: int, request: Request, credentials: dict[str, str], caller: str) -> Response:
        message = encode(request, credentials, self.lab.now())
        response = self.transport.exchange(port, message)
        self._record(request, caller, message, response)
        return response

    def send_together(self, calls: Sequence[tuple[Request, dict[str, str], str]]) -> list[Response]:
        """Sends each request to a random node, concurrently."""
        messages = [encode(request, credentials, self.lab.now()) for request, credentials, _ in calls]
        ports = [self.rng.choice(self.lab.ports[request.operation.api]) for request, _, _ in calls]
        if len(calls) == 1:
            responses = [self.transport.exchange(ports[0], messages[0])]
        else:
            with concurrent.futures.ThreadPoolExecutor(len(calls)) as pool:
                responses = list(pool.map(self.transport.exchange, ports, messages))
        for (request, _, caller), message, response in zip(calls, messages, responses):
            self._record(request, caller, message, response)
        self.watch()
        return responses

    def history_line(self, request: Request, caller: str, message: Message, response: Response) -> str:
        columns = (self.outcome.requests, world.timestamp(), ascii(caller), request.operation.name, response.status,
                   excerpt(message.target.encode()), request.headers or "", excerpt(message.body),
                   excerpt(response.body))
        return "\t".join(map(str, columns))

    def _record(self, request: Request, caller: str, message: Message, response: Response) -> None:
        operation = request.operation
        self.outcome.requests += 1
        self.last_operation = operation.name
        print(self.history_line(request, caller, message, response), file=self.history)
        for successes in (self.outcome.described, self.outcome.undescribed):
            if operation.name in successes:
                successes[operation.name] += is_success(operation, response)
        if self.lab.is_up():  # otherwise the crash is the finding
            for oracle in self.oracles:
                self.report(oracle.name, oracle.on_response(operation, message, response))

    def _read_logs(self) -> None:
        for number, status in enumerate(self.lab.exit_statuses()):
            if (log := self.lab.new_log_text(number)) or status is not None:
                for oracle in self.oracles:
                    self.report(oracle.name, oracle.on_log(log, status))
        self._end_at_finding()

    def _end_at_finding(self) -> None:
        if self.outcome.findings and not self.job.keep_going:
            raise RunEnded

    def watch(self) -> None:
        """Checks the logs, and restarts crashed nodes."""
        self._read_logs()
        if not self.lab.is_up():
            self.restarts += 1
            if self.restarts > RESTARTS_MAX:
                self.give_up(f"more than {RESTARTS_MAX} restarts")
            self.start()

    def give_up(self, reason: str) -> NoReturn:
        self.report("run ended early", [reason])
        raise RunEnded

    def start(self) -> None:
        self.transport = Transport()
        try:
            self.lab.start()
        except AssertionError:
            self._read_logs()
            self.give_up("the cluster does not get ready again")

    def audit_rows(self) -> None:
        """Erasures and schedules run in the background, so only a fault that lasts is a finding."""
        self.watch()
        node = self.lab.nodes[0]
        for _ in range(AUDITS_MAX):
            usage, rows = audit.read_usage(node), audit.read_rows(node)
            faults = {"usage": list(audit.usage_faults(rows, usage)), "leftover": self.leftovers.faults(rows)}
            if not any(faults.values()):
                return
            time.sleep(AUDIT_PAUSE_S)
        for name, texts in faults.items():
            self.report(name, texts)
        self._end_at_finding()

    def stop_and_verify(self, compares: bool = True) -> None:
        """Only a graceful stop reports leaks, but its elections can leave replicas at different entries."""
        self.watch()
        self.lab.stop()
        self._read_logs()
        for attempt in range(COMPARISONS_MAX):
            if compares and len(self.lab.nodes) > 1:
                self.start()
                time.sleep(2.3 + attempt)
                self.watch()
                for node in self.lab.nodes:
                    node.kill()
            reports = self.lab.verify()
            for oracle in self.oracles:
                self.report(oracle.name, oracle.on_verify(reports))
            self._end_at_finding()
            if not compares or oracles.are_comparable(reports):
                return
        self.outcome.notes["busy"] = f"some replicas were too busy to be compared (seed {self.job.seed})"
