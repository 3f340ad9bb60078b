"""The client for asyncio."""

from __future__ import annotations

import ssl
from collections.abc import AsyncGenerator, Callable, Coroutine, Iterable
from contextlib import aclosing
from typing import TYPE_CHECKING, Any

from . import _reader
from ._connection import Connection, Token
from ._many import Events, ManyOptions, Parts
from ._reader import Batch, FollowOptions, OnFinish, OnGap, ReadOptions, deliver
from ._values import Appended, Event, Stream, Tail
from ._worker import ConsumeOptions, Worker
from ._writer import Append, AppendOptions, WriteOptions, Writer

if TYPE_CHECKING:
    from typing_extensions import Self, Unpack


class AsyncClient:
    """The calls of `Client`, for one event loop.

    Appends and the finish of a stream are stored in the order of the calls, whenever they are awaited.
    """

    def __init__(
        self,
        url: str | None = None,
        *,
        token: Token = None,
        retry_for: float = 60,
        verify: ssl.SSLContext | bool = True,
    ) -> None:
        self._connection = Connection(url, token, retry_for, verify)
        self._writer = Writer(self._connection)

    def append(self, stream: str, value: object, **options: Unpack[AppendOptions]) -> Coroutine[Any, Any, Appended]:
        """Stores a JSON value or bytes as one event, once, however often the request is retried."""
        return self.append_all(stream, [value], **options)

    def append_all(
        self, stream: str, values: Iterable[object], **options: Unpack[AppendOptions]
    ) -> Coroutine[Any, Any, Appended]:
        """Stores events next to each other, all or none."""
        return self._writer.store_in_turn(Append(stream, values, options))

    def append_many(self, events: Events, **options: Unpack[ManyOptions]) -> Coroutine[Any, Any, dict[str, Appended]]:
        """Stores values for up to 1,000 streams with one request. Each stream gets its values once, all or none.

        If some streams fail, the error has them in `failed`, and the others in `appended`.
        """
        return self._writer.many.store_in_turn(Parts(events, options))

    def finish(
        self, stream: str, reason: str | None = None, **options: Unpack[WriteOptions]
    ) -> Coroutine[Any, Any, Appended]:
        """Closes a stream permanently. The default reason is "done"."""
        return self.append_all(stream, [], finish=reason or True, **options)

    async def tail(self, stream: str, n: int = 10, *, filter: str | None = None) -> Tail:
        """Returns the newest events, oldest first."""
        return await _reader.tail(self._connection, stream, n, filter)

    def read(
        self, stream: str, *, on_gap: OnGap = None, on_finish: OnFinish = None, **options: Unpack[ReadOptions]
    ) -> AsyncGenerator[Event, None]:
        """Yields a range of events, oldest first. Without `on_gap`, a gap raises GapError."""
        return _events(_reader.read(self._connection, stream, **options), on_gap, on_finish)

    def follow(
        self, stream: str, *, on_gap: OnGap = None, on_finish: OnFinish = None, **options: Unpack[FollowOptions]
    ) -> AsyncGenerator[Event, None]:
        """Yields events as they come, until the stream is finished. Without `on_gap`, a gap raises GapError."""
        return _events(_reader.follow(self._connection, stream, **options), on_gap, on_finish)

    async def consume(
        self, stream: str, group: str, handler: Callable[[Event], object], **options: Unpack[ConsumeOptions]
    ) -> None:
        """Works in a group until `stop` is set, or the stream is finished and done.

        Returning acknowledges an event, and raising has it redelivered. A handler that isn't async runs on a thread.
        """
        await Worker(self._connection, stream, group, handler, **options).run()

    async def streams(self, prefix: str | None = None) -> AsyncGenerator[Stream, None]:
        """Yields the streams, sorted by name."""
        async for page in _reader.streams(self._connection, prefix):
            for stream in page:
                yield stream

    async def delete(self, stream: str) -> bool:
        """Deletes a stream with its groups. Returns False if the last try found none."""
        return await self._writer.delete(stream)

    async def aclose(self) -> None:
        """Waits for the appends under way, and closes the connections."""
        await self._writer.close()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()


async def _events(
    batches: AsyncGenerator[Batch, None], on_gap: OnGap, on_finish: OnFinish
) -> AsyncGenerator[Event, None]:
    async with aclosing(batches):
        async for batch in batches:
            for event in deliver(batch, on_gap, on_finish):
                yield event
