"""The iterators of the async client. A cancelled wait would end a plain generator, as if its stream were finished."""

import asyncio
import math
import types
from collections.abc import AsyncGenerator, Callable, Iterable, Iterator
from contextlib import aclosing, suppress
from typing import Any, Generic, TypeVar

from ._connection import Connection
from ._errors import TidemarkError, closed_error
from ._loops import Loops, LoopSession
from ._waits import cancel

B = TypeVar("B")
T = TypeVar("T")


class _Pump(Generic[B]):
    """A task that reads one batch ahead. It owns the response, because asyncio closes generators in any order."""

    def __init__(self, session: LoopSession, batches: AsyncGenerator[B, None]) -> None:
        self._connection = session.connection
        self._arrived: asyncio.Queue[B | BaseException] = asyncio.Queue()
        self.task = asyncio.create_task(self._read(batches))
        session.readers.add(self.task)
        # The loop holds tasks weakly. Without this, a program that exits in mid-read would print a destroyed task.
        self._anchor = session.loop.call_later(math.inf, self.task.cancel)
        self.task.add_done_callback(self._ended)

    async def _read(self, batches: AsyncGenerator[B, None]) -> None:
        async with aclosing(batches):
            async for batch in batches:
                self._arrived.put_nowait(batch)
                await self._arrived.join()

    def _ended(self, task: asyncio.Task[None]) -> None:
        self._anchor.cancel()
        if not task.cancelled():
            self._arrived.put_nowait(task.exception() or StopAsyncIteration())
        elif self._connection.closed:
            self._arrived.put_nowait(closed_error())
        else:
            self._arrived.put_nowait(TidemarkError("the reader was closed, or its event loop has ended"))

    async def next(self) -> B:
        batch = await self._arrived.get()
        self._arrived.task_done()
        if isinstance(batch, BaseException):
            raise batch
        return batch


class Resumable(AsyncGenerator[T, None]):
    """After a cancelled wait, the next one goes on at the same place."""

    _pump: _Pump[Any] | None = None

    def __init__(
        self,
        loops: Loops,
        batches: Callable[[Connection], AsyncGenerator[B, None]],
        items_of: Callable[[B], Iterable[T]],
    ) -> None:
        self._loops = loops
        self._batches = batches
        self._items_of: Callable[[Any], Iterable[T]] = items_of
        self._items: Iterator[T] = iter(())
        self._ended = False
        self._waits = False

    @property  # type: ignore[misc]
    def __class__(self) -> type:
        """Frameworks choose how to iterate with `inspect.isasyncgen`."""
        return types.AsyncGeneratorType

    async def __anext__(self) -> T:
        if self._waits:
            raise RuntimeError("another task waits for this iterator")
        self._waits = True
        try:
            while not self._ended:
                for item in self._items:
                    return item
                if not self._pump:
                    session = self._loops.current()
                    self._pump = _Pump(session, self._batches(session.connection))
                self._items = iter(self._items_of(await self._pump.next()))
        except Exception:
            await self.aclose()
            raise
        finally:
            self._waits = False
        raise StopAsyncIteration

    async def asend(self, value: None) -> T:
        return await self.__anext__()

    async def athrow(self, kind: Any, value: Any = None, traceback: Any = None) -> T:
        await self.aclose()
        raise value if isinstance(value, BaseException) else kind

    async def aclose(self) -> None:
        self._ended = True
        if self._pump and not self._pump.task.done():
            await asyncio.wait([cancel(self._pump.task)])

    def __del__(self) -> None:
        self.abandon()

    def abandon(self) -> None:
        """Ends the reading, from any thread."""
        if self._pump and not self._pump.task.done():
            with suppress(RuntimeError):  # The loop is closed.
                self._pump.task.get_loop().call_soon_threadsafe(cancel, self._pump.task)
