"""The blocking client."""

from __future__ import annotations

import os
import ssl
from collections.abc import AsyncGenerator, Callable, Generator, Iterable
from concurrent.futures import Future
from contextlib import closing
from datetime import datetime
from typing import TYPE_CHECKING, Any

from . import _reader
from ._append import Append, AppendOptions, WriteOptions
from ._counts import CountOptions, Counts, counts
from ._endpoint import Endpoint
from ._followers import Followers
from ._many import Events, ManyOptions, Parts
from ._process import ProcessSession
from ._reader import Batch, FollowOptions, OnFinish, OnGap, ReadOptions, deliver, deliver_batches
from ._runtime import Stop
from ._tails import Tails, TailsOptions
from ._threads import iterate, run
from ._tokens import Token
from ._values import Appended, Event, Stream, StreamTail, Tail
from ._worker import ConsumeOptions
from ._writer import WAITING_BYTES_MAX

if TYPE_CHECKING:
    from typing_extensions import Self, Unpack


class Client:
    """A client that threads and processes may share. It runs no event loop.

    Without `url`, it uses TIDEMARK_URL and TIDEMARK_TOKEN. A function as `token` is called again after a refusal.
    Calls are retried for `retry_for` seconds; `follow` and `consume` retry for ever.
    `timeout` limits the seconds of a whole call, and `buffer_bytes` the events of `send` that wait.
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
        buffer_bytes: int = 32 << 20,
    ) -> None:
        if not 0 < buffer_bytes <= WAITING_BYTES_MAX:
            raise ValueError(f"buffer_bytes must be 1 to {WAITING_BYTES_MAX}")
        self._options = Endpoint(url, token, retry_for, verify, timeout, share_requests), buffer_bytes
        # By process id: a forked child must share neither sockets nor the producer's name with its parent.
        self._sessions = {os.getpid(): ProcessSession(*self._options)}

    def __getstate__(self) -> dict[str, object]:
        return vars(self) | {"_sessions": {}}

    @property
    def _session(self) -> ProcessSession:
        pid = os.getpid()
        return self._sessions.get(pid) or self._sessions.setdefault(pid, ProcessSession(*self._options))

    def append(self, stream: str, value: object, **options: Unpack[AppendOptions]) -> Appended:
        """Stores a JSON value or bytes as one event, once, however often the request is retried."""
        return self.append_all(stream, [value], **options)

    def append_all(self, stream: str, values: Iterable[object], **options: Unpack[AppendOptions]) -> Appended:
        """Stores events next to each other, all or none."""
        return self._session.append(Append(stream, values, options))

    def send(self, stream: str, value: object, **options: Unpack[AppendOptions]) -> Future[Appended]:
        """Appends without waiting, in the order of the calls. Blocks only while the buffer is full."""
        return self._session.send(Append(stream, [value], options))

    def flush(self) -> None:
        """Waits for all earlier sends. Raises the first of their failures that nobody has looked at."""
        self._session.flush()

    def append_many(self, events: Events, **options: Unpack[ManyOptions]) -> dict[str, Appended]:
        """Stores values for up to 1,000 streams with one request. Each stream gets its values once, all or none.

        If some streams fail, the error has them in `failed`, and the others in `appended`.
        """
        parts = Parts(events, options)
        return self._session.run(lambda session: session.many.store(parts))

    def finish(self, stream: str, reason: str | None = None, **options: Unpack[WriteOptions]) -> Appended:
        """Closes a stream permanently. The default reason is "done"."""
        return self.append_all(stream, [], finish=reason or True, **options)

    def tail(self, stream: str, n: int = 10, *, filter: str | None = None) -> Tail:
        """Returns the newest events, oldest first."""
        return self._session.run(lambda session: _reader.tail(session.connection, stream, n, filter))

    def read(
        self, stream: str, *, on_gap: OnGap = None, on_finish: OnFinish = None, **options: Unpack[ReadOptions]
    ) -> Generator[Event, None, None]:
        """Yields a range of events, oldest first. Without `on_gap`, a gap raises GapError."""
        return _events(_reader.read(self._session.connection, stream, **options), on_gap, on_finish)

    def follow(
        self, stream: str, *, on_gap: OnGap = None, on_finish: OnFinish = None, **options: Unpack[FollowOptions]
    ) -> Generator[Event, None, None]:
        """Yields events as they come, until the stream is finished. Without `on_gap`, a gap raises GapError."""
        batches = _reader.follow(self._session.connection, stream, **options)
        return _events(batches, on_gap, on_finish, options.get("stop"))

    def follow_batches(
        self, stream: str, *, on_gap: OnGap = None, on_finish: OnFinish = None, **options: Unpack[FollowOptions]
    ) -> Generator[list[Event], None, None]:
        """Like `follow`, with lists of up to 1,000 events that have already arrived. No gap lies inside a list."""
        with closing(iterate(_reader.follow(self._session.connection, stream, **options))) as source:
            for batch in source:
                yield from deliver_batches(batch, on_gap, on_finish, options.get("stop"))

    def counts(self, stream: str, **options: Unpack[CountOptions]) -> Counts:
        """Counts events by time. Large numbers are estimates, unless there is a `filter`, a `value` or `by`."""
        return self._session.run(lambda session: counts(session.connection, stream, options))

    def tails(self, n: int = 10, **options: Unpack[TailsOptions]) -> Generator[StreamTail, None, None]:
        """Yields the newest events of many streams, sorted by name. A stream's failure is in its `error`."""
        return (tail for page in iterate(Tails(n, options).pages(self._session.connection)) for tail in page)

    def follow_many(self) -> Followers:
        """Follows up to 1,000 streams on one connection. Name them with `add`."""
        return Followers(self._session.connection)

    def consume(
        self, stream: str, group: str, handler: Callable[[Event], object], **options: Unpack[ConsumeOptions]
    ) -> None:
        """Works in a group until `stop` is set, or the stream is finished and done.

        The handler runs on this thread. Returning acknowledges its event, and raising has it redelivered.
        With `concurrency`, the further handlers run on threads of their own.
        """
        run(self._session.workers.consume(stream, group, handler, options))

    def consume_batches(
        self, stream: str, group: str, handler: Callable[[list[Event]], object], **options: Unpack[ConsumeOptions]
    ) -> None:
        """Like `consume`, for all events of a take in one call. `max` is 100 by default. Raising fails each event."""
        run(self._session.workers.consume(stream, group, handler, options, in_batches=True))

    def streams(self, prefix: str | None = None) -> Generator[Stream, None, None]:
        """Yields the streams, sorted by name."""
        for page in iterate(_reader.streams(self._session.connection, prefix)):
            yield from page

    def settings(self, stream: str) -> dict[str, Any]:
        """Returns the settings of a stream."""
        return self._session.run(lambda session: session.settings(stream))

    def configure(self, stream: str, /, **changes: object) -> dict[str, Any]:
        """Changes some settings, and returns all. None resets one. Creates the stream if necessary."""
        return self._session.run(lambda session: session.configure(stream, changes))

    def erase(self, stream: str, event_id: str) -> dict[str, Any]:
        """Erases one event for good. Readers get a blank in its place."""
        return self._session.run(lambda session: session.erase(stream, event_id))

    def erase_before(self, stream: str, bound: str | datetime) -> dict[str, Any]:
        """Erases all events before an id or a time for good. The result has `erased_through`."""
        return self._session.run(lambda session: session.erase_before(stream, bound))

    def delete(self, stream: str) -> bool:
        """Deletes a stream with its groups. Returns False if the last try found none."""
        return self._session.run(lambda session: session.delete(stream))

    def renew_token(self) -> None:
        """Waits for earlier appends, drops the function's token, and moves followers and workers to the next one."""
        self._session.run(lambda session: session.renew_token())

    def close(self) -> None:
        """Stops the workers, waits for all appends, and closes the connections. Raises as `flush` does."""
        self._session.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


def _events(
    batches: AsyncGenerator[Batch, None], on_gap: OnGap, on_finish: OnFinish, stop: Stop | None = None
) -> Generator[Event, None, None]:
    with closing(iterate(batches)) as source:
        for batch in source:
            yield from deliver(batch, on_gap, on_finish, stop)
