"""The queue worker of AsyncBelfry. Each handler runs in a task, and is cancelled like any other."""
import asyncio
import inspect
from collections.abc import Awaitable, Callable
from typing import Any

from belfry_client.api import Delivery
from belfry_client.dispatcher import STOP_RESERVE_S, Dispatcher, Outcome, Settings, log
from belfry_client.job import CURRENT_JOB, HeldJob, RunningJob, refuse_generator, require_finished
from belfry_client.transport import Response


async def finished(result: object) -> object:
    while inspect.isawaitable(result):
        result = await result
    return result


class TaskExecutor:
    def __init__(self, send: Callable[..., Awaitable[Response]], handler: Callable[[Delivery], object],
                 settings: Settings) -> None:
        self._send, self._handler, self._on_error = send, handler, settings.on_error

    async def send(self, *arguments: Any, **limits: float) -> Response:
        return await self._send(*arguments, **limits)

    def start(self, held: HeldJob, running: RunningJob) -> "asyncio.Future[Outcome]":
        async def handle() -> Outcome:
            CURRENT_JOB.set(running)
            try:
                return require_finished(await finished(self._handler(held.job))), False
            except KeyboardInterrupt:
                raise
            except BaseException as error:  # also SystemExit, which would end the loop
                return error, True
            finally:
                held.has_returned = True
        task = asyncio.create_task(handle())
        held.interrupt = task.cancel
        return task

    async def report(self, error: BaseException, job: Delivery | None) -> None:
        try:
            await finished(self._on_error(error, job))
        except (Exception, SystemExit):
            log.exception("belfry: on_error failed")


class AsyncWorker:
    """AsyncBelfry.worker makes one."""

    def __init__(self, send: Callable[..., Awaitable[Response]], handler: Callable[[Delivery], object],
                 settings: Settings) -> None:
        refuse_generator(handler)
        self._executor, self._settings = TaskExecutor(send, handler, settings), settings
        self._dispatcher = Dispatcher(settings)  # now, so that a stop ends a first run that has not begun yet
        self._run: asyncio.Future[None] | None = None

    def stop(self, *, deadline: float | None = None, grace: float | None = None) -> None:
        """Like Worker.stop. It is no coroutine, so that signal handlers can call it: await run() for the end."""
        self._dispatcher.stop(deadline, grace)

    async def run(self) -> None:
        """Like Worker.run. If it is cancelled, it cancels the handlers, and takes up to 2 s to return their jobs."""
        if self._run is None or self._run.done():
            if self._run:
                previous, self._dispatcher = self._dispatcher, Dispatcher(self._settings)
                self._dispatcher.inherit_stop(previous)
            self._run = self._dispatcher.start(self._executor)
        run, dispatcher = self._run, self._dispatcher
        try:
            await asyncio.shield(run)
        except asyncio.CancelledError:
            if not run.done():  # else the stop would end the next run
                dispatcher.stop(STOP_RESERVE_S, 0)
                await asyncio.wait([run])
            raise
        finally:
            for task in dispatcher.tasks:
                task.cancel()
