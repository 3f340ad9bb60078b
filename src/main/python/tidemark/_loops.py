"""The async client's part in each event loop."""

import asyncio
import os
import threading
import weakref
from collections.abc import AsyncGenerator, Awaitable, Callable
from contextlib import suppress
from functools import partial
from typing import Any, Generic, TypeVar

from ._append import Append
from ._connection import Connection
from ._endpoint import Endpoint
from ._errors import TidemarkError
from ._failures import TICK_S, FailureLog, is_writing
from ._many import Parts
from ._session import Session
from ._tasks import Tasks
from ._values import Appended
from ._waits import cancel
from ._writer import warn_of_unsent

T = TypeVar("T")


class _Outcome(Generic[T]):
    """The future of an append, whose failure is logged unless the program looks at it."""

    __slots__ = ("_failures", "_stream", "_waiter", "future")

    future: asyncio.Future[T]

    def __init__(self, failures: FailureLog, stream: str = "") -> None:
        self._failures = None if is_writing() else failures
        self._stream = stream
        self._waiter: asyncio.Task[Any] | None = None

    def wait(self) -> Awaitable[T]:
        self._waiter = asyncio.current_task()
        return self.future

    def done(self) -> bool:
        return self.future.done()

    def set_result(self, result: T) -> None:
        self.future.set_result(result)

    def set_exception(self, failure: BaseException) -> None:
        self.future.set_exception(failure)
        self.note(self._stream, failure)

    def note(self, stream: str, failure: BaseException) -> None:
        if self._failures:
            self._failures.add(stream, failure, self._is_unseen)

    def _is_unseen(self) -> bool:
        # Only this field says whether an exception was retrieved. asyncio itself logs none until its future is freed.
        return any(getattr(future, "_log_traceback", False) for future in (self.future, self._waiter))


class LoopSession(Session):
    def __init__(self, endpoint: Endpoint) -> None:
        self._tasks = Tasks()
        super().__init__(endpoint, self._tasks)
        self.loop = asyncio.get_running_loop()
        self.pid = os.getpid()
        self.readers: weakref.WeakSet[asyncio.Task[None]] = weakref.WeakSet()
        self._many_tasks: set[asyncio.Task[dict[str, Appended]]] = set()
        self.failures = FailureLog("appends", partial(_plan, self.loop))

    def append(self, call: Append) -> Callable[[], Awaitable[Appended]]:
        """Takes a place in the order. The result begins the wait."""
        outcome: _Outcome[Appended] = _Outcome(self.failures, call.stream)
        outcome.future = self.loop.create_future()
        call.outcome = outcome
        self.writer.add(call)

        def wait() -> Awaitable[Appended]:
            call.awaited = True
            return outcome.wait()

        return wait

    def append_many(self, parts: Parts) -> Callable[[], Awaitable[dict[str, Appended]]]:
        def ended(task: asyncio.Task[dict[str, Appended]]) -> None:
            self._many_tasks.discard(task)
            self.many.release(parts)
            if task.cancelled():
                warn_of_unsent(parts.open_events(), "append_many was cancelled")

        async def settle() -> dict[str, Appended]:
            try:
                return await self.many.settle(parts)
            except TidemarkError as error:
                for stream, failure in error.failed.items():
                    outcome.note(stream, failure)
                raise

        self.many.admit(parts)
        outcome: _Outcome[dict[str, Appended]] = _Outcome(self.failures)
        outcome.future = task = asyncio.create_task(settle())
        self._many_tasks.add(task)
        task.add_done_callback(ended)
        return outcome.wait

    def is_at_rest(self) -> bool:
        return self.writer.is_idle() and not self.many.calls

    async def close(self) -> None:
        try:
            await self.wind_down()
        finally:
            self.writer.abandon("the client is closed")
            self.connection.closed = True
            await asyncio.gather(*map(cancel, self.readers), return_exceptions=True)
            await self._tasks.end_jobs()
            await self.connection.close()


class Loops:
    """Connections belong to one event loop. Loops that run in turn pass the producers on, which keeps the order."""

    def __init__(self, endpoint: Endpoint) -> None:
        self._endpoint = endpoint
        self._lock = threading.RLock()
        self._sessions: dict[asyncio.AbstractEventLoop, LoopSession] = {}
        self._last: LoopSession | None = None
        self._closed = False

    def __reduce__(self) -> tuple[object, ...]:
        return Loops, (self._endpoint,)

    def current(self) -> LoopSession:
        loop, last = asyncio.get_running_loop(), self._last
        if last and last.loop is loop and last.pid == os.getpid():
            return last
        with self._lock:
            last, session = self._last, self._sessions.get(loop)
            if not session or session.pid != os.getpid():
                self._sessions = {other: kept for other, kept in self._sessions.items() if not other.is_closed()}
                session = self._sessions[loop] = LoopSession(self._endpoint)
                session.connection.at_loops_end = _closer(session.connection, session.failures)
            session.connection.closed |= self._closed
            is_over = last and last.pid == session.pid and not last.loop.is_running() and last.is_at_rest()
            if last and is_over and session.is_at_rest():
                session.writer.producer, last.writer.producer = last.writer.producer, session.writer.producer
                session.many.producer, last.many.producer = last.many.producer, session.many.producer
            self._last = session
            return session

    async def close(self) -> None:
        try:
            await self.current().close()
        finally:
            self._closed = True


def _plan(loop: asyncio.AbstractEventLoop, tick: Callable[[], None]) -> bool:
    loop.call_later(TICK_S, tick)
    return True


def _closer(connection: Connection, failures: FailureLog) -> AsyncGenerator[None, None]:
    """Logs the last failures, and closes the sockets with their loop. An open generator is asyncio's only such hook."""
    transport = connection.transport

    async def wait() -> AsyncGenerator[None, None]:
        try:
            yield
        finally:
            failures.write_rest()
            await transport.close()

    waiting = wait()
    with suppress(StopIteration):
        waiting.asend(None).send(None)
    return waiting
