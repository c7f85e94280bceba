"""The queue worker: receives messages, runs a handler for each, extends their leases, and settles them."""
import inspect
import logging
import queue
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from belfry_client.api import Delivery
from belfry_client.errors import BelfryError
from belfry_client.transport import Response, jittered

POLL_S = 2  # a stop waits for the poll: to abort it could strand messages until their leases end
RETRY_S, STOP_CHECK_S, LEASE_S_MIN, BATCH_MAX, REASON_BYTES = 1, 0.1, 1, 1000, 1024
log = logging.getLogger("belfry_client")


def log_error(error: BaseException, job: Delivery | None) -> None:
    log.warning("belfry: %s: %s", job["id"] if job else "worker", error, exc_info=error if job else None)


def reason_of(error: BaseException) -> str:
    text = f"{type(error).__name__}: {error}".replace("\0", " ")
    return text.encode(errors="replace")[:REASON_BYTES].decode(errors="ignore")


def require_finished(result: object) -> None:
    """A wrapper hides that a handler is async or a generator. Its call then returns before any of its code has run."""
    if inspect.isawaitable(result) or inspect.isgenerator(result) or inspect.isasyncgen(result):
        if inspect.iscoroutine(result):
            result.close()
        raise TypeError(f"the handler returned an unfinished {type(result).__name__}, so the job has not run: "
                        "finish it in the handler, with asyncio.run or a loop")


class Worker:
    """Belfry.worker makes one. Handlers run in a pool of threads; one more thread acknowledges, and one extends."""

    def __init__(self, send: Callable[..., Response], timeout: float, topic: str, group: str,
                 handler: Callable[[Delivery], object], concurrency: int, visibility: float | None,
                 backoff: float | None, backoff_max: float | None,
                 on_error: Callable[[BaseException, Delivery | None], object]) -> None:
        if not 1 <= concurrency <= BATCH_MAX:
            raise ValueError(f"concurrency must be from 1 to {BATCH_MAX}")
        if inspect.iscoroutinefunction(handler):
            raise TypeError("the handler runs in a thread and cannot be async: call asyncio.run in a plain function")
        if inspect.isgeneratorfunction(handler) or inspect.isasyncgenfunction(handler):
            raise TypeError("the handler cannot be a generator: calling one does not run its code")
        self._send, self._timeout, self._topic, self._group = send, timeout, topic, group
        self._handler, self._concurrency, self._on_error = handler, concurrency, on_error
        self._visibility, self._backoff, self._backoff_max = visibility, backoff, backoff_max
        self._stopping = False  # no Event: a signal handler must take no lock
        self._held: dict[str, Delivery] = {}  # by receipt, until it is settled
        self._changed = threading.Condition()
        self._acks: queue.SimpleQueue[str] = queue.SimpleQueue()  # "" ends the thread

    def stop(self) -> None:
        """Makes run() return once the jobs that it has are settled. For any thread, and for signal handlers."""
        self._stopping = True

    def run(self) -> None:
        """Works until stop(). Raises BelfryError if the credentials or permissions are refused."""
        topic = self._persist(lambda: self._send("get_topic", {"topic": self._topic}, retry_for=POLL_S).body)
        if topic is None:
            return
        lease_ms = round(1000 * max(self._visibility or topic["visibility_ms"] / 1000, LEASE_S_MIN))
        first = (topic.get("backoff_ms") or 1000) / 1000 if self._backoff is None else self._backoff
        most = (topic.get("backoff_max_ms") or 600_000) / 1000 if self._backoff_max is None else self._backoff_max
        finished = threading.Event()
        acking = threading.Thread(target=self._send_acks, daemon=True)
        extending = threading.Thread(target=self._extend_leases, args=(lease_ms, finished), daemon=True)
        acking.start()
        extending.start()
        try:
            with ThreadPoolExecutor(self._concurrency, "belfry-worker") as pool:
                while not self._stopping:
                    for job in self._persist(lambda: self._receive(lease_ms)) or ():
                        with self._changed:
                            self._held[job["receipt"]] = job
                        pool.submit(self._process, job, min(first * 2 ** min(job["attempt"] - 1, 40), most))
                    with self._changed:
                        self._changed.wait_for(lambda: len(self._held) < self._concurrency)
        finally:
            self._acks.put("")
            acking.join()
            finished.set()
            extending.join()

    def _persist(self, call: Callable[[], Any]) -> Any:
        """Repeats a call through outages, and until the topic exists. Returns None if the worker stops first."""
        retry_at = time.monotonic()
        while not self._stopping:
            if time.monotonic() < retry_at:
                time.sleep(STOP_CHECK_S)
                continue
            try:
                return call()
            except BelfryError as error:
                if not error.transient and error.status != 404:
                    raise
                self._report(error)
                retry_at = time.monotonic() + jittered(max(RETRY_S, error.retry_after))
        return None

    def _report(self, error: BaseException, job: Delivery | None = None) -> None:
        try:
            self._on_error(error, job)
        except Exception:
            log.exception("belfry: on_error failed")

    def _call(self, name: str, body: dict[str, Any], **limits: float) -> Any:
        return self._send(name, {"topic": self._topic, "group": self._group}, body, **limits).body

    def _receive(self, lease_ms: int) -> Any:
        body = {"max": self._concurrency - len(self._held), "wait_ms": POLL_S * 1000, "visibility_ms": lease_ms}
        return self._call("receive_messages", body, retry_for=POLL_S)["messages"]

    def _release(self, receipts: list[str]) -> None:
        with self._changed:
            for receipt in receipts:
                self._held.pop(receipt, None)
            self._changed.notify()

    def _process(self, job: Delivery, delay: float) -> None:
        receipt = job["receipt"]
        try:
            require_finished(self._handler(job))
        except BaseException as error:  # also SystemExit, which would only end this task
            self._report(error, job)
            try:
                self._nack({"receipts": [receipt], "delay_ms": round(delay * 1000)}, reason_of(error))
            except Exception as failure:
                self._report(failure, job)
            self._release([receipt])
        else:
            self._acks.put(receipt)

    def _nack(self, body: dict[str, Any], reason: str) -> None:
        try:
            self._call("nack_messages", body | {"reason": reason})
        except BelfryError as error:
            if error.code != "upgrading" and error.status != 422:
                raise
            self._call("nack_messages", body)  # older nodes keep no reason

    def _send_acks(self) -> None:
        """One request at a time carries all acknowledgements that are waiting."""
        while True:
            waiting = [self._acks.get()]
            while not self._acks.empty():
                waiting.append(self._acks.get())
            if receipts := [receipt for receipt in waiting if receipt]:
                self._ack(receipts)
            if "" in waiting:
                return

    def _ack(self, receipts: list[str]) -> None:
        try:
            for receipt, result in zip(receipts, self._call("ack_messages", {"receipts": receipts})["results"]):
                if result == "gone":
                    lost = RuntimeError("the lease was lost before the acknowledgement, so the job may run again")
                    self._report(lost, self._held[receipt])
        except Exception as error:
            self._report(error)
        self._release(receipts)

    def _extend_leases(self, lease_ms: int, finished: threading.Event) -> None:
        """Every third of a lease. A request gets no longer than that, so that another node is tried in time."""
        every = lease_ms / 3000
        while not finished.wait(every):
            with self._changed:
                receipts = list(self._held)
            try:
                if receipts:
                    self._call("extend_messages", {"receipts": receipts, "visibility_ms": lease_ms},
                               timeout=min(every, self._timeout), retry_for=2 * every)
            except Exception as error:
                self._report(error)
