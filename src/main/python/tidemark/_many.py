"""Appends to many streams with one request. The events of one stream are a part."""

import asyncio
import itertools
import time
import uuid
from collections.abc import Coroutine, Iterable, Mapping
from datetime import timedelta
from typing import Any, TypedDict

from ._connection import Backoff, Connection
from ._errors import TidemarkError, Unavailable, error_of
from ._values import Appended
from ._wire import BYTES, ENVELOPES, Json, encode_parts, written

WAITING_BYTES_MAX = 256 << 20
FAILED_SHOWN_MAX = 5
NO_ROUTE = "append_many needs a server that has POST /v1/events, so upgrade the server or check the URL"

Events = Mapping[str, Iterable[object]]


class ManyOptions(TypedDict, total=False):
    content_type: str | None
    expire_after: str | timedelta | None
    finish_after_idle: str | timedelta | None


class Parts:
    """One call, and its outcomes over all tries. The values are encoded at once, so that the caller may change them."""

    def __init__(self, events: Events, options: ManyOptions) -> None:
        if unknown := options.keys() - ManyOptions.__annotations__.keys():
            raise TypeError(f"unknown option {min(unknown)!r}; allowed are {', '.join(ManyOptions.__annotations__)}")
        if not isinstance(events, Mapping):
            raise TypeError(f"append_many takes a dict of streams and their values, not a {type(events).__name__}")
        for stream, values in events.items():
            if not isinstance(stream, str) or isinstance(values, (str, Mapping, *BYTES)):
                raise TypeError(f"append_many takes a name and a list of values for each stream, unlike for {stream!r}")
        self.open = encode_parts(events, options.get("content_type"))
        if not self.open:
            raise ValueError("there is nothing to append")
        self.streams = list(self.open)
        self.params = written({name: options.get(name) for name in ("expire_after", "finish_after_idle")})
        self.weight = sum(map(len, self.open.values()))
        self.called_s = time.monotonic()
        self._appended: dict[str, Appended] = {}
        self._failed: dict[str, TidemarkError] = {}
        self._in_doubt: set[str] = set()

    def note(self, response: Json) -> None:
        """Takes the outcome of each open part."""
        outcomes = response.get("streams")
        if not isinstance(outcomes, list) or len(outcomes) != len(self.open):
            self.fail(TidemarkError("the response isn't an acknowledgement; check the URL", stored="unknown"))
            return
        for stream, outcome in zip(list(self.open), outcomes, strict=True):
            if "problem" in outcome:
                self._fail(stream, error_of(outcome["problem"]))
            else:
                self._appended[stream] = Appended(*(outcome[name] for name in ("count", "first", "last", "cursor")))
                del self.open[stream]

    def fail(self, error: TidemarkError) -> None:
        """Takes the failure of a whole request."""
        if error.status == 404:
            error.args = (f"{error}; {NO_ROUTE}",)
        if event := self._event_at(error.problem.get("line")):
            error.args = (f"{error}; that line is {event}",)
        for stream in list(self.open):
            self._fail(stream, error)

    def _event_at(self, line: object) -> str | None:
        """Names the value behind a line of the request, because the caller has written no lines."""
        index = line - 1 if isinstance(line, int) else -1
        for stream, lines in self.open.items():
            count = lines.count(b"\n") + 1
            if 0 <= index < count:
                return f"the event at index {index} for {stream!r}"
            index -= count
        return None

    def _fail(self, stream: str, error: TidemarkError) -> None:
        self._failed[stream] = error
        if error.stored != "no":
            self._in_doubt.add(stream)
        if not error.retryable:
            del self.open[stream]

    def result(self) -> dict[str, Appended]:
        """Raises the error of the first stream that has failed, with the outcomes of all."""
        appended = {stream: self._appended[stream] for stream in self.streams if stream in self._appended}
        failed = {stream: self._error_of(stream) for stream in self.streams if stream not in appended}
        if not failed:
            return appended
        names = [f"{stream!r} (stored: {error.stored})" for stream, error in failed.items()]
        shown = ", ".join(names[:FAILED_SHOWN_MAX]) + (", ..." if len(names) > FAILED_SHOWN_MAX else "")
        others = "; the others have their events" if appended else ""
        first = self._failed[next(iter(failed))]
        error = type(first)(
            f"{first}; {len(failed)} of {len(self.streams)} streams failed: {shown}{others}",
            first.problem,
            stored="unknown" if appended or self._in_doubt else "no",
        )
        error.failed, error.appended = failed, appended
        raise error from first.__cause__

    def _error_of(self, stream: str) -> TidemarkError:
        last = self._failed[stream]
        return type(last)(str(last), last.problem, stored="unknown" if stream in self._in_doubt else "no")


class ManyWriter:
    """Has one request under way. A stream doesn't see every request, so each has the next epoch and the number 0."""

    def __init__(self, connection: Connection) -> None:
        self._connection = connection
        self._producer = f"python-{uuid.uuid4()}"
        self._epochs = itertools.count()
        self._turn = asyncio.Lock()
        self._calls: dict[asyncio.Task[dict[str, Appended]], int] = {}
        self._waiting_bytes = 0
        self._stored_s = 0.0

    def store_in_turn(self, parts: Parts) -> Coroutine[Any, Any, dict[str, Appended]]:
        """Takes a place in the order now. A plain coroutine would take it only when its task starts."""
        try:
            asyncio.get_running_loop()
        except RuntimeError:
            return self.store(parts)
        return _result_of(self._enqueue(parts))

    async def store(self, parts: Parts) -> dict[str, Appended]:
        return await self._enqueue(parts)

    async def drain(self) -> None:
        """Waits for all calls."""
        while self._calls:
            await asyncio.wait(self._calls)

    def _enqueue(self, parts: Parts) -> asyncio.Task[dict[str, Appended]]:
        if self._waiting_bytes > WAITING_BYTES_MAX:
            raise Unavailable(f"more than {WAITING_BYTES_MAX >> 20} MiB of appends are waiting; await some first")
        call = asyncio.create_task(self._settle(parts))
        self._calls[call] = parts.weight
        self._waiting_bytes += parts.weight
        call.add_done_callback(self._forget)
        return call

    def _forget(self, call: asyncio.Task[dict[str, Appended]]) -> None:
        self._waiting_bytes -= self._calls.pop(call)

    async def _settle(self, parts: Parts) -> dict[str, Appended]:
        async with self._turn:
            epoch = str(next(self._epochs))
            identity = {"Producer-Id": self._producer, "Producer-Epoch": epoch, "Producer-Seq": "0"}
            # An outage counts against all calls that wait, but a long queue doesn't.
            backoff = Backoff(self._connection.retry_for - (time.monotonic() - max(parts.called_s, self._stored_s)))
            try:
                while error := await self._try(parts, identity):
                    await backoff.pause(error)
                self._stored_s = time.monotonic()
            except TidemarkError:
                pass  # The parts have their errors.
        return parts.result()

    async def _try(self, parts: Parts, identity: dict[str, str]) -> TidemarkError | None:
        """Sends the open parts. Returns the request's error if some are still open."""
        headers = {"Content-Type": ENVELOPES} | identity
        body = b"\n".join(parts.open.values())
        try:
            async with self._connection.slots:
                parts.note(
                    await self._connection.once(
                        "POST", "/v1/events", params=parts.params, headers=headers, content=body
                    )
                )
        except TidemarkError as error:
            if "streams" in error.problem:
                parts.note(error.problem)
            else:
                parts.fail(error)
            return error if parts.open else None
        return None


async def _result_of(call: asyncio.Task[dict[str, Appended]]) -> dict[str, Appended]:
    return await call
