"""Starts work beside the caller, and waits for it in a way that can be given up."""

import asyncio
import contextvars
import threading
from collections.abc import Awaitable, Callable
from concurrent.futures import Future, wait
from typing import Any, TypeVar

from ._runtime import POLL_S, Watch

T = TypeVar("T")


def on_thread(work: Callable[[], T], name: str = "tidemark") -> Future[T]:
    """Runs work in a copy of the caller's context. Raises RuntimeError if Python starts no more threads."""
    result: Future[T] = Future()
    result.set_running_or_notify_cancel()

    def run() -> None:
        try:
            result.set_result(work())
        except BaseException as failure:
            result.set_exception(failure)

    threading.Thread(target=contextvars.copy_context().run, args=(run,), name=name, daemon=True).start()
    return result


def aside(work: Callable[[], T], check: Callable[[], None], discard: Callable[[T], Any] | None = None) -> T:
    """Blocks until the work ends, or `check` raises. `discard` gets a result that comes too late."""
    try:
        result = on_thread(work)
    except RuntimeError:
        return work()
    try:
        while not wait([result], POLL_S).done:
            check()
    except BaseException:
        if discard:
            result.add_done_callback(lambda _: result.exception() or discard(result.result()))
        raise
    return result.result()


def cancel(task: asyncio.Future[T]) -> asyncio.Future[T]:
    """Cancels until the task has ended, because httpx can swallow a cancellation while it connects."""
    if task.cancel():
        task.get_loop().call_later(1, cancel, task)
    return task


async def watched(work: Awaitable[T], watch: Watch) -> T:
    if watch.is_idle():
        return await work
    task = asyncio.ensure_future(work)
    try:
        while not (await asyncio.wait([task], timeout=POLL_S))[0]:
            watch.check()
    except (Exception, asyncio.CancelledError):
        await asyncio.gather(cancel(task), return_exceptions=True)
        raise
    return task.result()
