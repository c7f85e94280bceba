"""A worker's requests to its consumer group, with the fallbacks for nodes of earlier releases."""
import asyncio
import math
import os
import time
from collections.abc import Awaitable, Callable
from typing import Any

from belfry_client.errors import BelfryError, is_foreign
from belfry_client.flows import Fork, fork_request
from belfry_client.job import HeldJob
from belfry_client.transport import Response

POLL_S = 2  # a stop waits for the poll: to abort it could strand messages until their leases end
FOREIGN_TRIES, FOREIGN_PAUSE_S = 4, 0.25
UNNAMED_S = 60  # how long receives have no id after a node has refused one


def is_unsupported(error: BelfryError) -> bool:
    """Whether the node, or another member of its cluster, does not know the route or a field."""
    return error.code == "upgrading" or error.status == 422 or (error.status == 404 and not is_foreign(error))


def refuses_result(error: BelfryError) -> bool:
    return error.code == "invalid_json" or any(
        field["pointer"].endswith("/result") and field.get("code") != "unknown_field"
        for field in error.problem.get("errors", []))


def ack_of(held: HeldJob, names_loss: bool) -> dict[str, object]:
    if held.result_lost and names_loss:
        return {"receipt": held.receipt, "result_lost": held.result_lost}
    return {"receipt": held.receipt} if held.result is None else {"receipt": held.receipt, "result": held.result}


class Group:
    """All requests go through the client's `send`, with the arguments that it has had since release 0.2.0."""

    def __init__(self, send: Callable[..., Awaitable[Response]], topic: str, group: str, name: str | None,
                 start: str | None) -> None:
        self._send, self._topic, self._group, self._name, self._start = send, topic, group, name, start
        self._receive_id: str | None = None  # of the receive that has had no response yet
        self._unnamed_until = -math.inf

    async def _call(self, name: str, member: str, *arguments: object, **limits: float) -> Any:
        """Returns a response's body that has `member`."""
        body = (await self._send(name, *arguments, **limits)).body
        if not isinstance(body, dict) or body.get(member) is None:
            raise BelfryError(200, {"code": "http_error", "detail": f"the response to {name} is not from belfry"})
        return body

    @property
    def _place(self) -> dict[str, str]:
        return {"topic": self._topic, "group": self._group}

    async def topic(self) -> Any:
        return await self._call("get_topic", "visibility_ms", {"topic": self._topic}, retry_for=POLL_S)

    async def limits_jobs_in_flight(self) -> bool:
        """Whether a job in flight can keep the group's other jobs from being delivered."""
        group = await self._call("get_group", "group", self._place, retry_for=POLL_S)
        holds_tenants = group.get("held_by") == "tenant_max_in_flight"
        return bool(group.get("max_in_flight") or group.get("tenant_max_in_flight") or holds_tenants)

    async def may_have_parents_at(self, fork: Fork) -> bool:
        """Whether a group of the fork's children has waiting jobs, as parents are."""
        for topic, group in {(child.get("topic") or self._topic, child.get("group") or self._group)
                             for child in fork.children}:
            if (await self._call("get_group", "group", {"topic": topic, "group": group}, retry_for=POLL_S))["waiting"]:
                return True
        return False

    @property
    def owes_retry(self) -> bool:
        """Whether a failed receive may have taken jobs. The next one is then its retry, and gets them."""
        return self._receive_id is not None

    async def receive(self, count: int, lease_ms: int, receipts: list[str]) -> Any:
        """With `receipts`, it acknowledges them first, and does not wait: a long poll would delay their results."""
        wait_ms = 0 if receipts or self.owes_retry else POLL_S * 1000
        body: dict[str, object] = {"max": count, "wait_ms": wait_ms, "visibility_ms": lease_ms}
        if receipts:
            body["ack"] = receipts
        if self._name:
            body["consumer"] = self._name
        if self._start:
            body["start"] = self._start
        if self.owes_retry:
            body["retry"] = True
        if time.monotonic() >= self._unnamed_until:
            body["receive_id"] = self._receive_id = self._receive_id or os.urandom(16).hex()
        try:
            response = await self._call("receive_messages", "messages", self._place, body, retry_for=POLL_S)
            self._receive_id = None
            return response
        except BelfryError as error:
            if not (self.owes_retry or self._name) or error.status == 404 or not is_unsupported(error):
                raise
        if self.owes_retry:
            self._receive_id, self._unnamed_until = None, time.monotonic() + UNNAMED_S
        else:
            self._name = None
        return await self.receive(count, lease_ms, receipts)

    async def _settle(self, name: str, body: object, **limits: float) -> list[str]:
        """Returns a result for each receipt. A proxy's response is no reason to run a job again."""
        tries = 1
        while True:
            try:
                return list((await self._call(name, "results", self._place, body, **limits))["results"])
            except BelfryError as error:
                if not is_foreign(error) or error.transient or tries == FOREIGN_TRIES:
                    raise
            await asyncio.sleep(FOREIGN_PAUSE_S)
            tries += 1

    async def _try(self, name: str, body: object, **limits: float) -> list[str] | None:
        """None if the cluster does not support the request."""
        try:
            return await self._settle(name, body, **limits)
        except BelfryError as error:
            if not is_unsupported(error):
                raise
        return None

    async def ack(self, jobs: list[HeldJob], on_refused: Callable[[BelfryError, HeldJob], None],
                  names_losses: bool = True) -> list[str]:
        """A result that the node refuses is sent as lost."""
        late: dict[str, Any] = {"late": True} if any(held.is_late for held in jobs) else {}
        has_losses = names_losses and any(held.result_lost for held in jobs)
        has_results = any(held.result is not None for held in jobs)
        if has_losses or has_results:
            try:
                return await self._settle("ack_messages", {"acks": [ack_of(held, has_losses) for held in jobs], **late})
            except BelfryError as error:
                if has_results and refuses_result(error):
                    if half := len(jobs) // 2:
                        return await self.ack(jobs[:half], on_refused) + await self.ack(jobs[half:], on_refused)
                    on_refused(error, jobs[0])
                    jobs[0].result, jobs[0].result_lost = None, "not_json"
                    return await self.ack(jobs, on_refused)
                if not is_unsupported(error) and not refuses_result(error):
                    raise
            if has_losses:
                return await self.ack(jobs, on_refused, names_losses=False)
        receipts = [held.receipt for held in jobs]
        if late and (results := await self._try("ack_messages", {"receipts": receipts, **late})):
            return results
        return await self._settle("ack_messages", {"receipts": receipts})

    async def nack(self, receipt: str, delay_ms: int, reason: str) -> None:
        body = {"receipts": [receipt], "delay_ms": delay_ms}
        if await self._try("nack_messages", body | {"reason": reason}) is None:
            await self._settle("nack_messages", body)

    async def fail(self, receipt: str, delay_ms: int, reason: str) -> None:
        if await self._try("fail_messages", {"receipts": [receipt], "reason": reason}) is None:
            await self.nack(receipt, delay_ms, reason)

    async def release(self, receipts: list[str], delay_ms: int = 0) -> bool:
        """Returns jobs without using an attempt. False if the cluster cannot."""
        return await self._try("release_messages", {"receipts": receipts, "delay_ms": delay_ms}) is not None

    async def snooze(self, receipt: str, delay_ms: int, reason: str) -> None:
        if not await self.release([receipt], delay_ms):
            await self.nack(receipt, delay_ms, reason)

    async def fork(self, receipt: str, fork: Fork, **limits: float) -> str:
        """Returns its result. `late` comes second, because nodes before 0.7.0 refuse it."""
        body = fork_request(fork, receipt)
        results = await self._settle("fork_job", body, **limits)
        if results == ["gone"]:
            results = await self._try("fork_job", body | {"late": True}, **limits) or results
        return results[0]

    async def extend(self, receipts: list[str], lease_ms: int, progress: object, **limits: float) -> list[str]:
        body = {"receipts": receipts, "visibility_ms": lease_ms} | ({} if progress is None else {"progress": progress})
        return await self._settle("extend_messages", body, **limits)
