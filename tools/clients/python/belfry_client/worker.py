"""The queue worker of Belfry. Handlers and requests run in threads, and the dispatcher in one more."""
import asyncio
import atexit
import concurrent.futures
import inspect
import os
import threading
from collections.abc import Callable
from typing import Any, cast

from belfry_client.api import Delivery
from belfry_client.dispatcher import Dispatcher, Outcome, Settings, log
from belfry_client.forks import PerProcess
from belfry_client.group import POLL_S
from belfry_client.job import CURRENT_JOB, HeldJob, RunningJob, refuse_generator, require_finished
from belfry_client.threads import Threads
from belfry_client.transport import Response

WAKE_S = 0.1  # signal handlers run only in the main thread, and only when it wakes


class ThreadExecutor:
    def __init__(self, send: Callable[..., Response], handler: Callable[[Delivery], object],
                 settings: Settings) -> None:
        self._send, self._handler, self._on_error = send, handler, settings.on_error
        self._handlers, self._requests = Threads("belfry-worker"), Threads("belfry-request")

    def close(self) -> None:
        self._handlers.close()
        self._requests.close()

    async def send(self, *arguments: Any, **limits: float) -> Response:
        value, failed = await self._requests.run(lambda: self._send(*arguments, **limits))
        if failed:
            raise value if isinstance(value, Exception) else RuntimeError(f"a callback raised {value!r}")
        return cast(Response, value)

    def start(self, held: HeldJob, running: RunningJob) -> "asyncio.Future[Outcome]":
        def handle() -> object:
            CURRENT_JOB.set(running)
            try:
                return require_finished(self._handler(held.job))
            finally:
                held.has_returned = True
        return self._handlers.run(handle)

    async def report(self, error: BaseException, job: Delivery | None) -> None:
        def report() -> None:
            traceback = error.__traceback__
            try:
                raise error  # for an on_error that uses logging.exception or sys.exc_info
            except BaseException:
                self._on_error(error.with_traceback(traceback), job)
        value, failed = await (self._handlers if job else self._requests).run(report)
        if failed:
            log.error("belfry: on_error failed", exc_info=value)


class Worker:
    """Belfry.worker makes one."""

    def __init__(self, send: Callable[..., Response], handler: Callable[[Delivery], object],
                 settings: Settings) -> None:
        if inspect.iscoroutinefunction(handler):
            raise TypeError("the handler runs in a thread and cannot be async: use AsyncBelfry.worker")
        refuse_generator(handler)
        self._send, self._handler, self._settings = send, handler, settings
        self._dispatcher = Dispatcher(settings)  # now, so that a stop ends a first run that has not begun yet
        self._run: concurrent.futures.Future[None] | None = None
        self._thread: threading.Thread | None = None
        self._lock = PerProcess(threading.Lock)

    def stop(self, *, deadline: float | None = None, grace: float | None = None) -> None:
        """Makes run() return once the jobs that it has are settled. For any thread, and for signal handlers.

        deadline: run() returns within so many seconds, whatever the handlers and the cluster do.
        grace: then handlers are cancelled and their jobs returned; by default 2 before the deadline, or half of it.
        """
        self._dispatcher.stop(deadline, grace)

    def run(self) -> None:
        """Works until stop(), and may then be called again. Raises BelfryError if the credentials are refused."""
        pid = os.getpid()

        def finish_handlers() -> None:
            """For a program that exits while a daemon thread runs the worker."""
            if os.getpid() == pid:
                self.stop()
                self._wait(lambda: self._dispatcher.running)
        atexit.register(finish_handlers)
        try:
            run = self._begin()
            self._wait()
        except BaseException:  # such as KeyboardInterrupt; a second one does not wait
            self.stop()
            self._wait()
            raise
        finally:
            atexit.unregister(finish_handlers)
        run.result()

    def _begin(self) -> "concurrent.futures.Future[None]":
        """Begins a run, unless another thread has."""
        with self._lock.get():
            if self._run is None or self._run.done():
                if self._run:
                    previous, self._dispatcher = self._dispatcher, Dispatcher(self._settings)
                    self._dispatcher.inherit_stop(previous)
                self._run = concurrent.futures.Future()
                self._thread = threading.Thread(target=self._serve, args=(self._dispatcher, self._run),
                                                name="belfry-dispatcher", daemon=True)
                self._thread.start()
            return self._run

    def _wait(self, is_busy: Callable[[], object] = lambda: True) -> None:
        run, thread = self._run, self._thread
        while run and thread and thread.is_alive() and is_busy() and not concurrent.futures.wait([run], WAKE_S).done:
            pass

    def _serve(self, dispatcher: Dispatcher, run: "concurrent.futures.Future[None]") -> None:
        async def serve() -> None:
            executor = ThreadExecutor(self._send, self._handler, self._settings)
            try:
                await dispatcher.start(executor)
                run.set_result(None)
            except Exception as error:
                run.set_exception(error)
            for _ in "receive", "release":  # a thread's poll cannot be aborted, so what it still gets is returned
                if dispatcher.tasks:
                    await asyncio.wait(dispatcher.tasks, timeout=2 * POLL_S)
            executor.close()
        try:
            asyncio.run(serve())
        except Exception as error:
            if not run.done():
                run.set_exception(error)
