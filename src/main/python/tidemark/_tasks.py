"""The runtime of the client for asyncio."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from concurrent.futures import Executor, ThreadPoolExecutor
from contextlib import asynccontextmanager
from contextvars import ContextVar
from typing import TypeVar

from ._callbacks import invoke
from ._endpoint import Endpoint
from ._httpx import AsyncTransport
from ._runtime import Job, Watch, log
from ._waits import cancel, watched

T = TypeVar("T")

# The threads for the plain handlers of workers that run side by side. The loop's own pool may have fewer.
_pool: ContextVar[Executor | None] = ContextVar("tidemark_pool", default=None)


class _Slots(asyncio.Semaphore):
    async def run(self, work: Callable[[], Awaitable[T]]) -> T:
        async with self:
            return await work()


class Tasks:
    """Implements Runtime, for one event loop."""

    def __init__(self) -> None:
        self._spawned: set[asyncio.Task[None]] = set()

    def transport(self, endpoint: Endpoint) -> AsyncTransport:
        return AsyncTransport(endpoint)

    def slots(self, count: int) -> _Slots:
        return _Slots(count)

    def spawn(self, job: Job, on_cancel: Callable[[], None]) -> bool:
        def ended(task: asyncio.Task[None]) -> None:
            self._spawned.discard(task)
            if task.cancelled():
                on_cancel()

        task = asyncio.Task(job())  # A task factory could start the job at once.
        self._spawned.add(task)
        task.add_done_callback(ended)
        return True

    async def end_jobs(self) -> None:
        await asyncio.gather(*map(cancel, self._spawned), return_exceptions=True)

    def warn(self, message: str) -> None:
        log.warning("%s", message)

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)

    async def token_from(self, function: Callable[[], object], watch: Watch) -> object:
        return await watched(invoke(function), watch)

    async def call(self, function: Callable[..., object], *args: object) -> object:
        return await invoke(function, *args, pool=_pool.get())

    async def handle(
        self, work: Callable[[], Awaitable[object]], limit_s: float | None, on_overdue: Job
    ) -> BaseException | None:
        handling = asyncio.ensure_future(work())
        try:
            try:
                await asyncio.wait([handling], timeout=limit_s)
            finally:
                overdue = handling.cancel()
            if overdue:
                await on_overdue()
        finally:
            if not handling.done():
                await asyncio.gather(handling, return_exceptions=True)  # A thread can't be ended.
        return asyncio.CancelledError() if handling.cancelled() else handling.exception()

    @asynccontextmanager
    async def repeating(self, job: Job, period_s: float) -> AsyncIterator[None]:
        async def repeat() -> None:
            while True:
                await asyncio.sleep(period_s)
                await job()

        task = asyncio.create_task(repeat())
        try:
            yield
        finally:
            await asyncio.wait([cancel(task)])

    async def side_by_side(self, jobs: Sequence[Job]) -> None:
        pool = ThreadPoolExecutor(len(jobs), "tidemark") if len(jobs) > 1 else None
        _pool.set(pool)
        if not pool:
            return await jobs[0]()
        try:
            for outcome in await asyncio.gather(*(job() for job in jobs), return_exceptions=True):
                if outcome is not None:
                    raise outcome
        finally:
            pool.shutdown(wait=False)
