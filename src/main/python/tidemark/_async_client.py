"""The client for asyncio."""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import AsyncGenerator, Awaitable, Callable, Coroutine, Iterable
from datetime import datetime
from typing import TYPE_CHECKING, Any, TypeVar

from . import _reader
from ._append import Append, AppendOptions, WriteOptions
from ._counts import CountOptions, Counts, counts
from ._endpoint import Endpoint
from ._followers import AsyncFollowers
from ._iterators import Resumable
from ._loops import Loops
from ._many import Events, ManyOptions, Parts
from ._reader import FollowOptions, OnFinish, OnGap, ReadOptions, deliver, deliver_batches
from ._tails import Tails, TailsOptions
from ._tokens import Token
from ._values import Appended, Event, Stream, StreamTail, Tail
from ._wire import check_options
from ._worker import ConsumeOptions

if TYPE_CHECKING:
    from typing_extensions import Self, Unpack

T = TypeVar("T")


class AsyncClient:
    """The calls of `Client`, for asyncio. Each event loop gets its own connections.

    Appends and the finish of a stream are stored in the order of the calls, whenever they are awaited.
    """

    def __init__(
        self,
        url: str | None = None,
        *,
        token: Token = None,
        retry_for: float = 60,
        verify: ssl.SSLContext | bool = True,
        timeout: float | None = None,
        share_requests: bool = True,
    ) -> None:
        self._loops = Loops(Endpoint(url, token, retry_for, verify, timeout, share_requests))

    def append(self, stream: str, value: object, **options: Unpack[AppendOptions]) -> Coroutine[Any, Any, Appended]:
        """Stores a JSON value or bytes as one event, once, however often the request is retried."""
        return self.append_all(stream, [value], **options)

    def append_all(
        self, stream: str, values: Iterable[object], **options: Unpack[AppendOptions]
    ) -> Coroutine[Any, Any, Appended]:
        """Stores events next to each other, all or none."""
        call = Append(stream, values, options)
        return _in_turn(lambda: self._loops.current().append(call))

    def append_many(self, events: Events, **options: Unpack[ManyOptions]) -> Coroutine[Any, Any, dict[str, Appended]]:
        """Stores values for up to 1,000 streams with one request. Each stream gets its values once, all or none.

        If some streams fail, the error has them in `failed`, and the others in `appended`.
        """
        parts = Parts(events, options)
        return _in_turn(lambda: self._loops.current().append_many(parts))

    def finish(
        self, stream: str, reason: str | None = None, **options: Unpack[WriteOptions]
    ) -> Coroutine[Any, Any, Appended]:
        """Closes a stream permanently. The default reason is "done"."""
        return self.append_all(stream, [], finish=reason or True, **options)

    async def tail(self, stream: str, n: int = 10, *, filter: str | None = None) -> Tail:
        """Returns the newest events, oldest first."""
        return await _reader.tail(self._loops.current().connection, stream, n, filter)

    def read(
        self, stream: str, *, on_gap: OnGap = None, on_finish: OnFinish = None, **options: Unpack[ReadOptions]
    ) -> AsyncGenerator[Event, None]:
        """Yields a range of events, oldest first. Without `on_gap`, a gap raises GapError."""
        check_options(options, ReadOptions)
        return Resumable(
            self._loops,
            lambda connection: _reader.read(connection, stream, **options),
            lambda batch: deliver(batch, on_gap, on_finish),
        )

    def follow(
        self, stream: str, *, on_gap: OnGap = None, on_finish: OnFinish = None, **options: Unpack[FollowOptions]
    ) -> AsyncGenerator[Event, None]:
        """Yields events as they come, until the stream is finished. Without `on_gap`, a gap raises GapError."""
        check_options(options, FollowOptions)
        return Resumable(
            self._loops,
            lambda connection: _reader.follow(connection, stream, **options),
            lambda batch: deliver(batch, on_gap, on_finish, options.get("stop")),
        )

    def follow_batches(
        self, stream: str, *, on_gap: OnGap = None, on_finish: OnFinish = None, **options: Unpack[FollowOptions]
    ) -> AsyncGenerator[list[Event], None]:
        """Like `follow`, with lists of up to 1,000 events that have already arrived. No gap lies inside a list."""
        check_options(options, FollowOptions)
        return Resumable(
            self._loops,
            lambda connection: _reader.follow(connection, stream, **options),
            lambda batch: deliver_batches(batch, on_gap, on_finish, options.get("stop")),
        )

    async def counts(self, stream: str, **options: Unpack[CountOptions]) -> Counts:
        """Counts events by time. Large numbers are estimates, unless there is a `filter`, a `value` or `by`."""
        return await counts(self._loops.current().connection, stream, options)

    def tails(self, n: int = 10, **options: Unpack[TailsOptions]) -> AsyncGenerator[StreamTail, None]:
        """Yields the newest events of many streams, sorted by name. A stream's failure is in its `error`."""
        return Resumable(self._loops, Tails(n, options).pages, lambda page: page)

    def follow_many(self) -> AsyncFollowers:
        """Follows up to 1,000 streams on one connection. Name them with `add`."""
        return AsyncFollowers(self._loops)

    async def consume(
        self, stream: str, group: str, handler: Callable[[Event], object], **options: Unpack[ConsumeOptions]
    ) -> None:
        """Works in a group until `stop` is set, or the stream is finished and done.

        Returning acknowledges an event, and raising has it redelivered. A handler that isn't async runs on a thread.
        """
        await self._loops.current().workers.consume(stream, group, handler, options)

    async def consume_batches(
        self, stream: str, group: str, handler: Callable[[list[Event]], object], **options: Unpack[ConsumeOptions]
    ) -> None:
        """Like `consume`, for all events of a take in one call. `max` is 100 by default. Raising fails each event."""
        await self._loops.current().workers.consume(stream, group, handler, options, in_batches=True)

    def streams(self, prefix: str | None = None) -> AsyncGenerator[Stream, None]:
        """Yields the streams, sorted by name."""
        return Resumable(self._loops, lambda connection: _reader.streams(connection, prefix), lambda page: page)

    async def settings(self, stream: str) -> dict[str, Any]:
        """Returns the settings of a stream."""
        return await self._loops.current().settings(stream)

    async def configure(self, stream: str, /, **changes: object) -> dict[str, Any]:
        """Changes some settings, and returns all. None resets one. Creates the stream if necessary."""
        return await self._loops.current().configure(stream, changes)

    async def erase(self, stream: str, event_id: str) -> dict[str, Any]:
        """Erases one event for good. Readers get a blank in its place."""
        return await self._loops.current().erase(stream, event_id)

    async def erase_before(self, stream: str, bound: str | datetime) -> dict[str, Any]:
        """Erases all events before an id or a time for good. The result has `erased_through`."""
        return await self._loops.current().erase_before(stream, bound)

    async def delete(self, stream: str) -> bool:
        """Deletes a stream with its groups. Returns False if the last try found none."""
        return await self._loops.current().delete(stream)

    async def renew_token(self) -> None:
        """Waits for earlier appends, drops the function's token, and moves followers and workers to the next one."""
        await self._loops.current().renew_token()

    async def aclose(self) -> None:
        """Stops the workers, waits for the appends under way, and closes the connections."""
        await self._loops.close()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()


def _in_turn(begin: Callable[[], Callable[[], Awaitable[T]]]) -> Coroutine[Any, Any, T]:
    """Takes a place in the order now, if a loop runs. A plain coroutine would take it only when its task starts."""
    try:
        asyncio.get_running_loop()
    except RuntimeError:
        return _stored(lambda: begin()())
    return _stored(begin())


async def _stored(outcome: Callable[[], Awaitable[T]]) -> T:
    return await outcome()
