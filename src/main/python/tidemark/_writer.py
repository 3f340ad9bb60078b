"""Appends: stored once, and for each stream in the order of the calls."""

import asyncio
import itertools
import time
import uuid
from collections import OrderedDict, deque
from collections.abc import Awaitable, Coroutine, Iterable, Mapping
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Any, TypedDict

from ._connection import Backoff, Connection, log
from ._errors import NotFound, StreamReplaced, TidemarkError, Unavailable, is_absent_stream
from ._many import ManyWriter
from ._values import Appended
from ._wire import BYTES, Json, cursor_at, encode, generation_of, is_final, path_of, written

SHARED_EVENTS_MAX = 500
SHARED_BYTES_MAX = 256 << 10
WAITING_BYTES_MAX = 256 << 20
CALL_OVERHEAD_BYTES = 1 << 10
REMEMBERED_STREAMS_MAX = 10_000


class WriteOptions(TypedDict, total=False):
    if_match: str | None
    if_empty: bool | None
    fail_if_replaced: bool | None
    expire_after: str | timedelta | None
    finish_after_idle: str | timedelta | None


class AppendOptions(WriteOptions, total=False):
    content_type: str | None
    finish: str | bool | None


class Append:
    """One call. Its values are encoded at once, so that the caller may change them afterwards."""

    def __init__(self, stream: str, values: Iterable[object], options: AppendOptions) -> None:
        if unknown := options.keys() - AppendOptions.__annotations__.keys():
            raise TypeError(f"unknown option {min(unknown)!r}; allowed are {', '.join(AppendOptions.__annotations__)}")
        if isinstance(values, (str, Mapping, *BYTES)):
            raise TypeError(f"append_all takes a list of values, not one {type(values).__name__}")
        values = list(values)
        finish = options.get("finish")
        if isinstance(finish, bool):
            finish = "done" if finish else None
        if not isinstance(finish, str | None):
            raise TypeError(f"finish must be a reason, a bool or None, not {finish!r}")
        if not values and finish is None:
            raise ValueError("there is nothing to append")
        self.stream = stream
        self.path = path_of(stream, "events")
        self.count = len(values)
        self.strict = bool(options.get("fail_if_replaced"))
        lifetimes = {name: options.get(name) for name in ("expire_after", "finish_after_idle")}
        self.params = written({"finish": finish, **lifetimes})
        media_type, self.body = encode(values, options.get("content_type"))
        self.headers = {"Content-Type": media_type}
        if (last := options.get("if_match")) is not None:
            if not (last.isascii() and last.isalnum()):
                raise ValueError(f"if_match must be an id or a cursor, not {last!r}")
            self.headers["If-Match"] = f'"{last}"'
        if options.get("if_empty"):
            self.headers["If-None-Match"] = "*"
        self.alone = finish is not None or last is not None or bool(options.get("if_empty"))
        self.weight = len(self.body) + CALL_OVERHEAD_BYTES
        self.called_s = time.monotonic()

    def goes_with(self, other: "Append") -> bool:
        alike = (self.params, self.headers, self.strict) == (other.params, other.headers, other.strict)
        return alike and not self.alone and not other.alone


_Call = tuple[Append, asyncio.Future[Appended]]


@dataclass
class _Lane:
    """The waiting calls of one stream, and what its last response said."""

    waiting: deque[_Call] = field(default_factory=deque)
    cursor: str = ""
    stored_s: float = 0
    hinted: bool = False
    replaced: bool = False

    def next_request(self) -> list[_Call]:
        """Takes the next call, and those after it that can share its request."""
        calls = [self.waiting.popleft()]
        first = calls[0][0]
        events, size = first.count, len(first.body)
        # In other streams, each call's own cursor can't be derived from a shared response.
        while self.waiting and is_final(self.cursor):
            append = self.waiting[0][0]
            events, size = events + append.count, size + len(append.body)
            if not append.goes_with(first) or events > SHARED_EVENTS_MAX or size > SHARED_BYTES_MAX:
                break
            calls.append(self.waiting.popleft())
        return calls


class Writer:
    """Has one request under way for each stream."""

    def __init__(self, connection: Connection) -> None:
        self.connection = connection
        self.many = ManyWriter(connection)
        self._producer = f"python-{uuid.uuid4()}"
        self._epochs = itertools.count()
        self._busy: dict[str, tuple[_Lane, asyncio.Task[None]]] = {}
        self._idle: OrderedDict[str, _Lane] = OrderedDict()
        self._waiting_bytes = 0

    def store_in_turn(self, append: Append) -> Coroutine[Any, Any, Appended]:
        """Takes a place in the order now. A plain coroutine would take it only when its task starts."""
        try:
            asyncio.get_running_loop()
        except RuntimeError:
            return self.store(append)
        return _stored(self._enqueue(append))

    async def store(self, append: Append) -> Appended:
        return await self._enqueue(append)

    async def delete(self, stream: str) -> bool:
        if stream in self._busy:
            await asyncio.wait([self._busy[stream][1]])
        existed = True
        try:
            await self.connection.call("DELETE", path_of(stream))
        except NotFound as error:
            if not is_absent_stream(error):
                raise
            existed = False
        self._idle.pop(stream, None)
        return existed

    async def close(self) -> None:
        """Waits for all appends, and closes the connection."""
        try:
            await self.many.drain()
            while self._busy:
                await asyncio.wait([task for _, task in self._busy.values()])
        finally:
            await self.connection.close()

    def _enqueue(self, append: Append) -> asyncio.Future[Appended]:
        if self._waiting_bytes > WAITING_BYTES_MAX:
            raise Unavailable(f"more than {WAITING_BYTES_MAX >> 20} MiB of appends are waiting; await some first")
        self._waiting_bytes += append.weight
        if append.stream not in self._busy:
            lane = self._idle.pop(append.stream, None) or _Lane()
            self._busy[append.stream] = lane, asyncio.create_task(self._drain(append.stream, lane))
        result: asyncio.Future[Appended] = asyncio.Future()
        self._busy[append.stream][0].waiting.append((append, result))
        return result

    async def _drain(self, stream: str, lane: _Lane) -> None:
        try:
            await asyncio.sleep(0)  # An eager task factory starts this before the first call is queued.
            while lane.waiting:
                calls = lane.next_request()
                await self._settle(lane, calls)
                self._waiting_bytes -= sum(append.weight for append, _ in calls)
        finally:
            del self._busy[stream]
            self._idle[stream] = lane
            if len(self._idle) > REMEMBERED_STREAMS_MAX:
                self._idle.popitem(last=False)

    async def _settle(self, lane: _Lane, calls: list[_Call]) -> None:
        """Gives each call its own result or failure."""
        calls = [(append, result) for append, result in calls if not result.cancelled()]
        if not calls:
            return
        try:
            outcomes = await self._store(lane, [append for append, _ in calls])
        except Exception as error:
            refused = isinstance(error, TidemarkError) and error.status in (400, 413, 415) and error.stored == "no"
            for append, result in calls:
                if refused and len(calls) > 1:
                    await self._settle(lane, [(append, result)])
                elif not result.cancelled():
                    result.set_exception(error)
        else:
            for (_, result), outcome in zip(calls, outcomes, strict=True):
                if not result.cancelled():
                    result.set_result(outcome)

    async def _store(self, lane: _Lane, appends: list[Append]) -> list[Appended]:
        first = appends[0]
        warning = f"stream {first.stream!r} has expired or was deleted; the new one lacks the earlier events"
        if lane.replaced and first.strict:
            raise StreamReplaced(warning)
        # An outage counts against all calls that wait, but a long queue doesn't.
        waited_s = time.monotonic() - max(appends[-1].called_s, lane.stored_s)
        response = await self._send(appends, Backoff(self.connection.retry_for - waited_s))
        cursor = response["cursor"]
        replaced = bool(lane.cursor) and generation_of(lane.cursor) != generation_of(cursor)
        lane.cursor, lane.stored_s, lane.replaced = cursor, time.monotonic(), replaced and first.strict
        if lane.replaced:
            raise StreamReplaced(warning, stored="yes")
        if replaced:
            log.warning("%s", warning)
        if "hint" in response and not lane.hinted:
            lane.hinted = True
            log.warning("stream %r: %s", first.stream, response["hint"])
        if len(appends) == 1:
            return [Appended(response["count"], response["first"], response["last"], cursor)]
        ids = iter(response["ids"])
        shares = [list(itertools.islice(ids, append.count)) for append in appends]
        return [Appended(len(own), own[0], own[-1], cursor_at(own[-1], cursor)) for own in shares]

    async def _send(self, appends: list[Append], backoff: Backoff) -> Json:
        first = appends[0]
        params = first.params | ({"ids": True} if len(appends) > 1 else {})
        body = b"\n".join(append.body for append in appends)
        # With an epoch for each request, the server also refuses the late copy of a request that was given up.
        identity = {"Producer-Id": self._producer, "Producer-Epoch": str(next(self._epochs)), "Producer-Seq": "0"}
        in_doubt = False
        while True:
            try:
                async with self.connection.slots:
                    headers = first.headers | identity
                    response = await self.connection.once(
                        "POST", first.path, params=params, headers=headers, content=body
                    )
                if "last" not in response:
                    raise TidemarkError("the response isn't an acknowledgement; check the URL", stored="unknown")
                return response
            except TidemarkError as error:
                in_doubt |= error.stored != "no"
                if in_doubt:
                    error.stored, error.args = "unknown", (f"{error}; the events may have been stored",)
                elif error.kind == "too_many_producers" and "Producer-Id" in identity:
                    identity = {"Idempotency-Key": str(uuid.uuid4())}
                    continue
                await backoff.pause(error)


async def _stored(result: Awaitable[Appended]) -> Appended:
    return await result
