"""Many subscriptions in one response. To change the set, the client reconnects with the cursors."""

from __future__ import annotations

import math
import time
from collections.abc import AsyncGenerator, Callable
from contextlib import suppress
from itertools import chain
from typing import TYPE_CHECKING, TypedDict

from ._callbacks import ran
from ._connection import Backoff, Connection, Messages
from ._errors import TidemarkError, error_of
from ._iterators import Resumable
from ._loops import Loops
from ._reader import OnFinish, OnGap, View, _lacks_one, _Place, deliver
from ._runtime import POLL_S, Stopped, Watch
from ._tails import STREAMS_MAX, name_of
from ._threads import iterate
from ._values import Event, Finish, Gap
from ._wire import Json, check_options, written

if TYPE_CHECKING:
    from typing_extensions import Self, Unpack

PATH = "/v1/subscribe"
RECONNECT_S = 0.25
# A response has this long to greet all its streams, before a change of the set replaces it.
GREETING_S = 2.0

Item = Event | Gap | Finish | TidemarkError


class AddOptions(TypedDict, total=False):
    after: str | None
    tail: int | None
    wait: float | None
    filter: str | None
    newest_by: str | None
    view: View
    on_gap: OnGap
    on_finish: OnFinish
    on_error: Callable[[TidemarkError], object] | None


class _Member:
    """One stream of the set."""

    def __init__(self, stream: str, options: AddOptions) -> None:
        self.stream = stream
        self.name = name_of(stream)
        self.options = options
        self.place = _Place(options.get("after"))
        self.due_s = 0.0
        """The time at which this stream needs a new connection."""
        self.listens = False
        self.wants_other_token = False
        self._has_tried_other_token = False
        wait = options.get("wait")
        self._deadline = time.monotonic() + (60 if wait is None else math.inf if wait is True else wait)
        self._tail = options.get("tail")
        self._backoff: Backoff | None = None

    def request(self) -> Json:
        self.listens, self.due_s, self.wants_other_token = True, math.inf, False
        start: Json = {"tail": self._tail} if self.place.after is None else {"after": self.place.after}
        fixed = {"stream": self.name, **{name: self.options.get(name) for name in ("filter", "newest_by", "view")}}
        return written(fixed | start | {"wait": time.monotonic() < self._deadline})

    def receive(self, message: Json, connection: Connection) -> list[Item]:
        place, tail = self.place, self._tail
        match message["type"]:
            case "error":
                return self._fail(error_of(message), connection)
            case "waiting":
                self.due_s = self._deadline
                if place.after in (None, "latest"):
                    place.after = "earliest"  # All that the stream will have is newer than this call.
            case "hello" if not place.after and tail and tail == self.options["tail"] and _lacks_one(tail, [message]):
                self._tail, self.listens, self.due_s = tail + 1, False, 0
                return []
            case "hello":
                self.due_s = math.inf
            case _:
                self._backoff = None
        return [*place.advance(message["events"] if message["type"] == "events" else [message])]

    def _fail(self, error: TidemarkError, connection: Connection) -> list[Item]:
        error.retryable |= error.status == 401  # The next connection decides about the token.
        # A stream that the token may not read gets 404 instead of a wait.
        waits = not self.place.greeted and time.monotonic() < self._deadline
        lacks_right = error.status == 403 or (error.status == 404 and waits)
        if lacks_right and connection.endpoint.tokens.function and not self._has_tried_other_token:
            error.retryable = self.wants_other_token = self._has_tried_other_token = True
        self._backoff = self._backoff or Backoff(connection, math.inf)
        pause_s = self._backoff.next_pause_s(error)
        self.listens = False
        self.place.ended = pause_s is None
        self.due_s = math.inf if pause_s is None else time.monotonic() + pause_s
        return [error] if self.place.ended else []


class _Followers:
    """Any thread may change the set, while one iterates."""

    def __init__(self) -> None:
        self._members: dict[str, _Member] = {}
        self._closed = False
        self._all_ended = False
        # Of the present connection.
        self._asked: dict[str, _Member] = {}
        self._unanswered: set[str] = set()
        self._opened_s = self._looked_s = -math.inf

    def add(self, stream: str, **options: Unpack[AddOptions]) -> None:
        """Follows one more stream, with the options of `follow`.

        A failure ends only this stream. It goes to `on_error`, or is raised by the iteration, which can then go on.
        """
        check_options(options, AddOptions)
        stream.encode()  # The server couldn't name a stream with half a surrogate pair.
        if self._closed:
            raise TidemarkError("these subscriptions are closed")
        if len(self._members) >= STREAMS_MAX:
            raise ValueError(f"a connection follows at most {STREAMS_MAX} streams; call follow_many again")
        member = _Member(stream, options)
        if self._members.setdefault(member.name, member) is not member:
            raise ValueError(f"stream {stream!r} is followed already; remove it first")
        self._all_ended = False

    def remove(self, stream: str) -> None:
        """Yields no more of this stream."""
        self._members.pop(name_of(stream), None)

    def _open_members(self) -> dict[str, _Member]:
        return {name: member for name, member in self._members.copy().items() if not member.place.ended}

    def _is_outdated(self) -> bool:
        now_s = time.monotonic()
        least_s = GREETING_S if self._unanswered else RECONNECT_S
        if self._closed or now_s < max(self._opened_s + least_s, self._looked_s + POLL_S / 2):
            return self._closed
        self._looked_s = now_s
        members = self._open_members()
        has_removed = any(name not in members and not member.place.ended for name, member in self._asked.items())
        return has_removed or any(member.due_s <= now_s for member in members.values())

    async def _batches(self, connection: Connection) -> AsyncGenerator[list[tuple[_Member, Item]], None]:
        backoff = Backoff(connection, math.inf)
        until_closed, until_outdated = Watch(None, lambda: self._closed), Watch(None, self._is_outdated)
        while not self._closed:
            try:
                await connection.sleep(self._opened_s + RECONNECT_S - time.monotonic(), until_closed)
                if any(member.wants_other_token for member in self._open_members().values()):
                    await connection.other_token(connection.endpoint.tokens.kept, until_closed)
                if not (body := self._next_request()):
                    await connection.sleep(POLL_S, until_closed)
                    continue
                async with Messages(connection, PATH, "text/event-stream", {}, until_outdated, body) as receive:
                    while self._asked and not self._is_outdated():
                        if messages := await receive():
                            backoff.reset()
                        if batch := [pair for message in messages for pair in self._route(message, connection)]:
                            yield batch
            except Stopped:
                continue
            except TidemarkError as error:
                with suppress(Stopped):
                    await backoff.pause(error, until_closed)

    def _next_request(self) -> Json | None:
        now_s = time.monotonic()
        self._asked = {name: m for name, m in self._open_members().items() if m.listens or m.due_s <= now_s}
        if not self._asked:
            return None
        self._opened_s, self._unanswered = now_s, set(self._asked)
        return {"streams": [member.request() for member in self._asked.values()]}

    def _route(self, message: Json, connection: Connection) -> list[tuple[_Member, Item]]:
        if not (member := self._asked.get(message["stream"]) if "stream" in message else None):
            return []
        self._unanswered.discard(member.name)
        items = member.receive(message, connection)
        if member.place.ended or not member.listens:
            del self._asked[member.name]
        return [(member, item) for item in items]

    def _deliver(self, member: _Member, item: Item) -> tuple[str, Event] | None:
        if self._closed or self._members.get(member.name) is not member:
            return None
        if isinstance(item, Event):
            return member.stream, item
        options = member.options
        if not (isinstance(item, Gap) and options.get("on_gap")):
            self.remove(member.name)
            self._all_ended = not self._members
        try:
            if isinstance(item, TidemarkError):
                raise item
            next(deliver([item], options.get("on_gap"), options.get("on_finish")), None)
        except TidemarkError as error:
            error.problem["stream"] = member.stream
            if not (on_error := options.get("on_error")):
                raise
            ran(on_error(error))
        return None


class Followers(_Followers):
    """Yields `(stream, event)`, until it is closed, or its last stream has finished or failed."""

    def __init__(self, connection: Connection) -> None:
        super().__init__()
        self._connection = connection
        self._begin()

    def _begin(self) -> None:
        self._source = iterate(self._batches(self._connection))
        self._items = chain.from_iterable(self._source)

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> tuple[str, Event]:
        while not self._closed and not self._all_ended:
            if not (pair := next(self._items, None)):
                self._begin()  # An exception has ended the source.
            elif found := self._deliver(*pair):
                return found
        self._source.close()
        raise StopIteration

    def close(self) -> None:
        """Ends the connection and the iteration."""
        self._closed = True
        with suppress(ValueError):  # Another thread waits in the source, and ends it.
            self._source.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class AsyncFollowers(_Followers):
    """`Followers` for asyncio."""

    def __init__(self, loops: Loops) -> None:
        super().__init__()
        self._loops = loops
        self._begin()

    def _begin(self) -> None:
        self._items: Resumable[tuple[_Member, Item]] = Resumable(self._loops, self._batches, lambda batch: batch)

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> tuple[str, Event]:
        while not self._closed and not self._all_ended:
            try:
                if found := self._deliver(*await self._items.__anext__()):
                    return found
            except StopAsyncIteration:
                self._begin()
            except TidemarkError:
                if not self._closed:
                    raise
        await self._items.aclose()
        raise StopAsyncIteration

    def close(self) -> None:
        """Ends the iteration. `aclose` also waits for the end of the connection."""
        self._closed = True
        self._items.abandon()

    async def aclose(self) -> None:
        self._closed = True
        await self._items.aclose()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()
