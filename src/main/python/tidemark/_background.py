"""The bridge from blocking code to asyncio: one event loop on a daemon thread, shared by all clients of a process."""

import asyncio
import os
import queue
import threading
from collections.abc import AsyncGenerator, Awaitable, Callable, Coroutine, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any, TypeVar

from ._callbacks import call, ran, to_its_end

T = TypeVar("T")

# By process id, because a fork doesn't copy the thread.
_loops: dict[int, asyncio.AbstractEventLoop] = {}


class _DaemonThreads(ThreadPoolExecutor):
    """Runs DNS lookups and token functions. The usual pool refuses work once the main thread has ended."""

    def submit(self, fn: Callable[..., T], /, *args: Any, **kwargs: Any) -> Future[T]:
        result: Future[T] = Future()
        threading.Thread(target=_complete, args=(result, lambda: fn(*args, **kwargs)), daemon=True).start()
        return result


def _complete(result: Future[T], work: Callable[[], T]) -> None:
    if result.set_running_or_notify_cancel():
        try:
            result.set_result(work())
        except Exception as failure:
            result.set_exception(failure)


def _loop() -> asyncio.AbstractEventLoop:
    pid = os.getpid()
    if pid not in _loops:
        loop = asyncio.new_event_loop()
        loop.set_default_executor(_DaemonThreads())
        if _loops.setdefault(pid, loop) is loop:
            threading.Thread(target=loop.run_forever, name="tidemark", daemon=True).start()
        else:
            loop.close()
    return _loops[pid]


def run(work: Coroutine[Any, Any, T]) -> T:
    result = asyncio.run_coroutine_threadsafe(work, _loop())
    try:
        return result.result()
    finally:
        result.cancel()  # After a KeyboardInterrupt.


def iterate(batches: AsyncGenerator[list[T], None]) -> Iterator[list[T]]:
    """The event loop closes `batches` when this iterator is dropped."""

    async def step() -> list[T] | None:
        return await anext(batches, None)

    while (batch := run(step())) is not None:
        yield batch


def run_calling_back(work: Callable[[Callable[..., Awaitable[object]]], Coroutine[Any, Any, None]]) -> None:
    """Runs work that is handed a way to call functions on this thread. An interrupt waits for the work's cleanup."""
    calls: queue.SimpleQueue[tuple[Future[object], Callable[[], object]] | None] = queue.SimpleQueue()
    unanswered: set[asyncio.Future[object]] = set()

    async def call_here(function: Callable[..., object], *args: object) -> object:
        result: Future[object] = Future()
        waiting = asyncio.wrap_future(result)
        unanswered.add(waiting)
        waiting.add_done_callback(unanswered.discard)
        calls.put((result, lambda: ran(call(function, *args))))
        return await to_its_end(waiting)

    async def start() -> asyncio.Task[None]:
        task = asyncio.create_task(work(call_here))
        task.add_done_callback(lambda _: calls.put(None))
        return task

    async def interrupt() -> None:
        task.cancel()
        while not task.done():
            for waiting in unanswered:
                waiting.cancel()
            await asyncio.wait([task], timeout=0.1)

    task = run(start())
    try:
        while asked := calls.get():
            _complete(*asked)
    except BaseException:
        run(interrupt())
        raise
    task.result()
