"""The blocking client."""

from __future__ import annotations

import os
import ssl
from collections.abc import AsyncGenerator, Callable, Generator, Iterable
from typing import TYPE_CHECKING

from . import _reader
from ._background import iterate, run, run_calling_back
from ._connection import Connection, Token
from ._many import Events, ManyOptions, Parts
from ._reader import Batch, FollowOptions, OnFinish, OnGap, ReadOptions, deliver
from ._values import Appended, Event, Stream, Tail
from ._worker import ConsumeOptions, Worker
from ._writer import Append, AppendOptions, WriteOptions, Writer

if TYPE_CHECKING:
    from typing_extensions import Self, Unpack


class Client:
    """A client that threads and forked processes may share.

    Without `url`, it uses TIDEMARK_URL and TIDEMARK_TOKEN. A function as `token` is called again after a 401.
    Calls are retried for `retry_for` seconds; `follow` and `consume` retry for ever.
    """

    def __init__(
        self,
        url: str | None = None,
        *,
        token: Token = None,
        retry_for: float = 60,
        verify: ssl.SSLContext | bool = True,
    ) -> None:
        self._connect: Callable[[], Writer] = lambda: Writer(Connection(url, token, retry_for, verify))
        # By process id: a forked child must share neither sockets nor the producer's name with its parent.
        self._writers = {os.getpid(): self._connect()}

    @property
    def _writer(self) -> Writer:
        return self._writers.get(os.getpid()) or self._writers.setdefault(os.getpid(), self._connect())

    def append(self, stream: str, value: object, **options: Unpack[AppendOptions]) -> Appended:
        """Stores a JSON value or bytes as one event, once, however often the request is retried."""
        return self.append_all(stream, [value], **options)

    def append_all(self, stream: str, values: Iterable[object], **options: Unpack[AppendOptions]) -> Appended:
        """Stores events next to each other, all or none."""
        return run(self._writer.store(Append(stream, values, options)))

    def append_many(self, events: Events, **options: Unpack[ManyOptions]) -> dict[str, Appended]:
        """Stores values for up to 1,000 streams with one request. Each stream gets its values once, all or none.

        If some streams fail, the error has them in `failed`, and the others in `appended`.
        """
        return run(self._writer.many.store(Parts(events, options)))

    def finish(self, stream: str, reason: str | None = None, **options: Unpack[WriteOptions]) -> Appended:
        """Closes a stream permanently. The default reason is "done"."""
        return self.append_all(stream, [], finish=reason or True, **options)

    def tail(self, stream: str, n: int = 10, *, filter: str | None = None) -> Tail:
        """Returns the newest events, oldest first."""
        return run(_reader.tail(self._writer.connection, stream, n, filter))

    def read(
        self, stream: str, *, on_gap: OnGap = None, on_finish: OnFinish = None, **options: Unpack[ReadOptions]
    ) -> Generator[Event, None, None]:
        """Yields a range of events, oldest first. Without `on_gap`, a gap raises GapError."""
        return _events(_reader.read(self._writer.connection, stream, **options), on_gap, on_finish)

    def follow(
        self, stream: str, *, on_gap: OnGap = None, on_finish: OnFinish = None, **options: Unpack[FollowOptions]
    ) -> Generator[Event, None, None]:
        """Yields events as they come, until the stream is finished. Without `on_gap`, a gap raises GapError."""
        return _events(_reader.follow(self._writer.connection, stream, **options), on_gap, on_finish)

    def consume(
        self, stream: str, group: str, handler: Callable[[Event], object], **options: Unpack[ConsumeOptions]
    ) -> None:
        """Works in a group until `stop` is set, or the stream is finished and done.

        The handler runs on this thread. Returning acknowledges its event, and raising has it redelivered.
        """
        connection = self._writer.connection
        run_calling_back(lambda call: Worker(connection, stream, group, handler, call, **options).run())

    def streams(self, prefix: str | None = None) -> Generator[Stream, None, None]:
        """Yields the streams, sorted by name."""
        for page in iterate(_reader.streams(self._writer.connection, prefix)):
            yield from page

    def delete(self, stream: str) -> bool:
        """Deletes a stream with its groups. Returns False if the last try found none."""
        return run(self._writer.delete(stream))

    def close(self) -> None:
        """Waits for the appends under way, and closes the connections."""
        run(self._writer.close())

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


def _events(batches: AsyncGenerator[Batch, None], on_gap: OnGap, on_finish: OnFinish) -> Generator[Event, None, None]:
    for batch in iterate(batches):
        yield from deliver(batch, on_gap, on_finish)
