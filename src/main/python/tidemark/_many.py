"""Appends to many streams with one request. The events of one stream are a part."""

import time
from collections import Counter
from collections.abc import Iterable, Mapping
from datetime import timedelta
from typing import TypedDict

from ._batches import Producer, appended_of
from ._connection import Backoff, Connection
from ._errors import TidemarkError, Unavailable, error_of, no_acknowledgement
from ._network import try_s
from ._runtime import Request, Watch
from ._values import Appended
from ._wire import (
    BYTES,
    ENVELOPES,
    Json,
    KeyFunction,
    check_options,
    encode_parts,
    keys_of,
    listed,
    target_of,
    with_keys,
)

WAITING_BYTES_MAX = 256 << 20
FAILED_SHOWN_MAX = 5

Events = Mapping[str, Iterable[object]]


class ManyOptions(TypedDict, total=False):
    content_type: str | None
    headers: Mapping[str, str] | None
    expire_after: str | timedelta | None
    finish_after_idle: str | timedelta | None
    idempotency_key: KeyFunction | None


class Parts:
    """One call, and its outcomes over all tries. The values are encoded at once, so that the caller may change them."""

    def __init__(self, events: Events, options: ManyOptions) -> None:
        check_options(options, ManyOptions)
        if not isinstance(events, Mapping):
            raise TypeError(f"append_many takes a dict of streams and their values, not a {type(events).__name__}")
        for stream, values in events.items():
            if not isinstance(stream, str) or isinstance(values, (str, Mapping, *BYTES)):
                raise TypeError(f"append_many takes a name and a list of values for each stream, unlike for {stream!r}")
        lists = {stream: listed(values, "append_many") for stream, values in events.items()}
        self.open = encode_parts(lists, options.get("content_type"), options.get("headers"))
        if not self.open:
            raise ValueError("there is nothing to append")
        key_of = options.get("idempotency_key")
        self.has_keys = key_of is not None
        if key_of is not None:
            if not callable(key_of):
                raise TypeError("for append_many, idempotency_key is a function of the value")
            self.open = {name: with_keys(lines, keys_of(lists[name], key_of)) for name, lines in self.open.items()}
        self.streams = list(self.open)
        self.forbidden: dict[str, bytes] = {}
        """The parts that another token may store."""
        lifetimes = {name: options.get(name) for name in ("expire_after", "finish_after_idle")}
        self.target = target_of("/v1/events", lifetimes)
        self.weight = sum(map(len, self.open.values()))
        self.called_s = time.monotonic()
        self._appended: dict[str, Appended] = {}
        self._failed: dict[str, TidemarkError] = {}
        self._in_doubt: set[str] = set()

    def open_events(self) -> Counter[str]:
        return Counter({stream: lines.count(b"\n") + 1 for stream, lines in self.open.items()})

    def note(self, response: Json) -> None:
        """Takes the outcome of each open part."""
        outcomes = response.get("streams")
        if not isinstance(outcomes, list) or len(outcomes) != len(self.open):
            self.fail(no_acknowledgement())
            return
        for stream, outcome in zip(list(self.open), outcomes, strict=True):
            if "problem" in outcome:
                self._fail(stream, error_of(outcome["problem"]))
            else:
                self._appended[stream] = appended_of(outcome)
                del self.open[stream]

    def fail(self, error: TidemarkError) -> None:
        """Takes the failure of a whole request."""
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
        if error.status == 403 and stream not in self._in_doubt:
            self.forbidden[stream] = self.open[stream]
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
        self.producer = Producer()
        self.calls: set[Parts] = set()
        self._turn = connection.runtime.slots(1)
        self._waiting_bytes = 0
        self._stored_s = 0.0

    def admit(self, parts: Parts) -> None:
        if self._waiting_bytes > WAITING_BYTES_MAX:
            raise Unavailable(f"more than {WAITING_BYTES_MAX >> 20} MiB of appends are waiting; await some first")
        self.calls.add(parts)
        self._waiting_bytes += parts.weight

    def release(self, parts: Parts) -> None:
        self.calls.remove(parts)
        self._waiting_bytes -= parts.weight

    async def store(self, parts: Parts) -> dict[str, Appended]:
        try:
            self.calls.add(parts)  # A caller that blocks has only this call, so it needs no budget.
            return await self.settle(parts)
        finally:
            self.calls.discard(parts)

    async def settle(self, parts: Parts) -> dict[str, Appended]:
        """Sends a call that was admitted."""
        watch = Watch(self._connection.endpoint.timeout)
        await self._turn.run(lambda: self._send(parts, watch))
        return parts.result()

    async def _send(self, parts: Parts, watch: Watch) -> None:
        endpoint = self._connection.endpoint
        if watch.left_s() <= 0:
            return parts.fail(Unavailable(f"the timeout of {endpoint.timeout} s is over"))
        identity = {} if parts.has_keys else self.producer.headers(next(self.producer.epochs))
        # An outage counts against all calls that wait, but a long queue doesn't.
        waited_s = time.monotonic() - max(parts.called_s, self._stored_s)
        backoff = Backoff(self._connection, endpoint.retry_for - waited_s)
        try:
            error = await self._try(parts, identity, watch)
            if parts.forbidden and await self._connection.other_token(endpoint.tokens.kept, watch):
                parts.open |= parts.forbidden
                error = await self._try(parts, identity, watch)
            while error:
                await backoff.pause(error, watch)
                error = await self._try(parts, identity, watch)
            self._stored_s = time.monotonic()
        except TidemarkError:
            pass  # The parts have their errors.

    async def _try(self, parts: Parts, identity: dict[str, str], watch: Watch) -> TidemarkError | None:
        """Sends the open parts. Returns the request's error if some are still open."""
        headers = {"Content-Type": ENVELOPES} | identity
        body = b"\n".join(parts.open.values())
        request = Request("POST", parts.target, headers, body, watch, try_s(len(body)))
        try:
            parts.note((await self._connection.exchange(request))[0])
        except TidemarkError as error:
            if "streams" in error.problem:
                parts.note(error.problem)
            else:
                parts.fail(error)
            return error if parts.open else None
        return None
