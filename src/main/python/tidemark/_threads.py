"""The runtime of the blocking client. None of its coroutines suspends."""

import asyncio
import inspect
import secrets
import sys
import threading
import time
from collections.abc import AsyncGenerator, Awaitable, Callable, Generator, Sequence
from concurrent.futures import wait
from contextlib import suppress
from functools import partial
from typing import TypeVar, cast

from ._callbacks import call, ran
from ._direct import DirectTransport
from ._endpoint import Endpoint
from ._httpx import ProxyTransport
from ._network import TIMES
from ._runtime import Job, Transport, Watch, log
from ._waits import aside, on_thread

T = TypeVar("T")

SENDER = "tidemark-sender"


def run(work: Awaitable[T]) -> T:
    try:
        next(work.__await__())
    except StopIteration as end:
        return cast(T, end.value)
    raise AssertionError("a blocking call has suspended")


def iterate(batches: AsyncGenerator[T, None]) -> Generator[T, None, None]:
    # The first step would register the generator with the program's event loop, which closes it at its own end.
    hooks = sys.get_asyncgen_hooks()
    try:
        sys.set_asyncgen_hooks(None, None)
        step = batches.__anext__()
    finally:
        sys.set_asyncgen_hooks(*hooks)
    try:
        while True:
            yield run(step)
            step = batches.__anext__()
    except StopAsyncIteration:
        return
    finally:
        run(batches.aclose())


def _run_job(job: Job) -> None:
    run(job())


class Threads:
    """Implements Runtime."""

    def transport(self, endpoint: Endpoint) -> Transport:
        return ProxyTransport(endpoint) if endpoint.proxy else DirectTransport(endpoint)

    def slots(self, count: int) -> "_Slots":
        return _Slots(count)

    def spawn(self, job: Job, on_cancel: Callable[[], None]) -> bool:
        try:
            on_thread(partial(_run_job, job), SENDER).add_done_callback(lambda ended: ended.result())
        except RuntimeError:
            return False
        return True

    def warn(self, message: str) -> None:
        # A log handler may append, or its lock may be held by a thread that waits for this one.
        with suppress(RuntimeError):
            on_thread(lambda: log.warning("%s", message))

    async def sleep(self, seconds: float) -> None:
        time.sleep(seconds)

    async def token_from(self, function: Callable[[], object], watch: Watch) -> object:
        limit = Watch(min(TIMES.silence, watch.left_s()))
        is_callers = watch.left_s() > TIMES.silence and threading.current_thread().name != SENDER
        token = call(function) if is_callers else aside(partial(call, function), limit.check)
        if inspect.isawaitable(token):
            return aside(lambda: asyncio.run(asyncio.wait_for(token, None)), limit.check)
        return token

    async def call(self, function: Callable[..., object], *args: object) -> object:
        return ran(call(function, *args))

    async def handle(
        self, work: Callable[[], Awaitable[object]], limit_s: float | None, on_overdue: Job
    ) -> BaseException | None:
        if limit_s is not None:
            async with _Timer(on_overdue, limit_s, once=True):
                return await self.handle(work, None, on_overdue)
        try:
            await work()
        except Exception as failure:
            return failure
        return None

    def repeating(self, job: Job, period_s: float) -> "_Timer":
        return _Timer(job, period_s, once=False)

    async def side_by_side(self, jobs: Sequence[Job]) -> None:
        others = [on_thread(partial(_run_job, job)) for job in jobs[1:]]
        try:
            await jobs[0]()
        finally:
            wait(others)
        for other in others:
            other.result()


class _Slots:
    def __init__(self, count: int) -> None:
        self._locks = [threading.Lock() for _ in range(count)]  # Ctrl-C can leave a Semaphore locked for ever.

    async def run(self, work: Callable[[], Awaitable[T]]) -> T:
        with next(filter(lambda lock: not lock.locked(), self._locks), None) or secrets.choice(self._locks):
            return await work()


class _Timer:
    """Runs a job on a thread of its own while the block lasts. Leaving waits for a job that has begun."""

    def __init__(self, job: Job, period_s: float, once: bool) -> None:
        self._job = job
        self._period_s = min(period_s, threading.TIMEOUT_MAX)
        self._once = once
        self._left = threading.Event()

    def _run(self) -> None:
        while not self._left.wait(self._period_s):
            run(self._job())
            if self._once:
                return

    async def __aenter__(self) -> None:
        self._ended = on_thread(self._run)

    async def __aexit__(self, failed: object, *_: object) -> None:
        self._left.set()
        if (failure := self._ended.exception()) and not failed:
            raise failure
