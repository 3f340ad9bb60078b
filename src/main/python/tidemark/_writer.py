"""Decides when appends are sent, and on which route.

Each stream has one batch under way, so its calls are stored in their order. A lane with calls is in one place: it waits
for a route, is part of a request, or pauses before a retry. Senders are threads or tasks that live while lanes wait.
"""

import asyncio
import itertools
import threading
import time
from collections import Counter, OrderedDict
from concurrent.futures import InvalidStateError
from dataclasses import dataclass, field
from functools import partial

from ._append import Append
from ._batches import (
    BATCH_BYTES_MAX,
    BATCH_EVENTS_MAX,
    PART_BYTES_MAX,
    Batch,
    Lane,
    Outcomes,
    Producer,
    doubtful,
    parts_in,
    shared_request,
)
from ._connection import REQUESTS_MAX, Connection, renewing
from ._errors import AccessDenied, TidemarkError, Unavailable, is_timeout
from ._network import BatchSize
from ._runtime import Watch, log
from ._wire import Json

# Streams begin to share requests when so many have their own.
OWN_REQUESTS_BEFORE_SHARING = 4
SHARED_REQUESTS_MAX = 4
SHARED_PARTS_MAX = 256
SHARED_EVENTS_MAX = 5000
SHARED_BYTES_MAX = 512 << 10
REFUSED_S = 300.0
WAITING_BYTES_MAX = 256 << 20
TICK_S = 0.02
STREAMS_SHOWN_MAX = 5


@dataclass(eq=False)
class _Route:
    """The streams' own routes, or the shared one."""

    requests_max: int
    waiting: OrderedDict[Lane, None] = field(default_factory=OrderedDict)
    under_way: dict[Lane, list[Batch]] = field(default_factory=dict)
    """The requests, each by its first lane."""
    sender_starts: bool = False

    def load(self) -> int:
        return len(self.waiting) + len(self.under_way)

    def has_slot(self) -> bool:
        return len(self.under_way) < self.requests_max


class Writer:
    """One lock guards all state, and is never held during I/O."""

    def __init__(self, connection: Connection) -> None:
        self.producer = Producer()
        self.open: OrderedDict[Append, None] = OrderedDict()
        """The calls without an outcome, oldest first."""
        self.open_bytes = 0
        self._connection = connection
        self._timeout_s = connection.endpoint.timeout
        self._lock = threading.RLock()
        self._lanes: dict[str, Lane] = {}
        self._own = _Route(REQUESTS_MAX)
        self._shared = _Route(SHARED_REQUESTS_MAX)
        self._sent: set[Lane] = set()
        self._paused: set[Lane] = set()
        self._size = BatchSize()
        self._ticks = False
        self._announced = False
        self._refused_until_s = 0.0

    def add(self, call: Append) -> None:
        """Gives a call its place in the order. A sender completes its outcome."""
        with self._lock:
            self._place(self._admit(call))
            self._wake()

    async def lead(self, call: Append) -> None:
        """Like `add`, but the caller makes the first try itself if the call needn't wait."""
        led: Lane | None = None
        try:
            with self._lock:
                is_first = call.stream not in self._lanes
                lane = self._admit(call)
                if not (is_first and self._route_of(lane) is self._own and self._own.load() < REQUESTS_MAX):
                    self._place(lane)
                    self._wake()
                    return
                led = lane
                batches = self._own.under_way[lane] = [self._batch_of(lane, lane.next_calls(0, 0))]
            await self._send(self._own, batches, goes_on=False)
        except BaseException:
            # A signal's exception can come between any two steps. The stream's other calls must go on.
            with self._lock:
                if led and (request := self._own.under_way.get(led)) and request[0].calls[0] is call:
                    del self._own.under_way[led]
                if led and not any(batch.lane is led for batch in self._batches_under_way()):
                    self._sent.discard(led)
            raise

    def give_up(self, call: Append) -> None:
        """Forgets a call whose caller was interrupted. Retries end when all calls of their batch are given up."""
        self._complete([(call, TidemarkError("the call was interrupted", stored="unknown"))])
        with self._lock:
            if lane := self._lanes.get(call.stream):
                self._place(lane)
            self._wake()

    def open_calls(self, stream: str | None = None) -> list[Append]:
        with self._lock:
            return [call for call in self.open if stream in (None, call.stream)]

    def is_idle(self) -> bool:
        return not self._lanes

    def forget(self, stream: str) -> None:
        with self._lock:
            self.producer.idle.pop(stream, None)

    async def assist(self) -> None:
        """Does the senders' work if they can't start, as while Python shuts down."""
        with self._lock:
            if self._wake():
                return
        self._tick()
        await self._send_all(self._own)
        await self._send_all(self._shared)

    def abandon(self, cause: str, spare_awaited: bool = False) -> None:
        """Fails the open calls, and warns of them, because their callers may be gone."""
        with self._lock:
            calls = [call for call in self.open if not (spare_awaited and call.awaited) or call.outcome.done()]
            outcomes: Outcomes = [(call, self._failure_of(call, TidemarkError(cause))) for call in calls]
            self._complete(outcomes)
            if not self.open:
                for held in (self._lanes, self._sent, self._paused):
                    held.clear()
                self._own, self._shared = _Route(REQUESTS_MAX), _Route(SHARED_REQUESTS_MAX)
            self._ticks = self._own.sender_starts = self._shared.sender_starts = False
            self._wake()
        events: Counter[str] = Counter()
        for call, _ in outcomes:
            events[call.stream] += call.count + call.terms.finishes
        warn_of_unsent(events, cause)

    def _on_cancel(self) -> None:
        """All tasks are cancelled at a loop's end. Those that append while they clean up still get their results."""
        self.abandon("the event loop has ended; await the appends, or aclose", spare_awaited=True)

    # These need the lock.

    def _admit(self, call: Append) -> Lane:
        if self.open_bytes > WAITING_BYTES_MAX:
            raise Unavailable(f"more than {WAITING_BYTES_MAX >> 20} MiB of appends are waiting; await some first")
        if not (lane := self._lanes.get(call.stream)):
            known = self.producer.idle.pop(call.stream, None)
            lane = self._lanes[call.stream] = known or Lane(call.stream)
        self.open[call] = None
        self.open_bytes += call.weight
        lane.waiting.append(call)
        return lane

    def _release(self, call: Append) -> None:
        if call in self.open:
            del self.open[call]
            self.open_bytes = self.open_bytes - call.weight if self.open else 0

    def _shares(self) -> bool:
        return self._announced and time.monotonic() >= self._refused_until_s

    def _route_of(self, lane: Lane) -> _Route:
        is_busy = self._shared.load() or self._own.load() >= OWN_REQUESTS_BEFORE_SHARING
        return self._shared if is_busy and self._shares() and lane.may_share() else self._own

    def _place(self, lane: Lane) -> None:
        """Puts a lane where it belongs, unless it has a place."""
        if lane in self._sent or lane in self._own.waiting or lane in self._shared.waiting or lane in self._paused:
            return
        if lane.batch and lane.batch.is_given_up():
            for call in lane.batch.calls:
                self._release(call)
            lane.batch = None
        if lane.batch and lane.batch.due_s > time.monotonic():
            self._paused.add(lane)
        elif lane.batch or lane.waiting:
            self._route_of(lane).waiting[lane] = None
        elif self._lanes.pop(lane.stream, None):
            self.producer.remember(lane)

    def _wake(self, but: _Route | None = None) -> bool:
        """Starts the jobs that are needed. False if one can't start."""
        spawn, started = self._connection.runtime.spawn, True
        for route in (self._own, self._shared):
            if route.waiting and not route.sender_starts and route is not but and route.has_slot():
                started = route.sender_starts = spawn(partial(self._send_all, route), self._on_cancel)
        if not self._ticks and self._needs_ticks():
            started = self._ticks = spawn(self._keep_time, self._on_cancel)
        return started

    def _needs_ticks(self) -> bool:
        return bool(self._paused or (self._timeout_s and self._lanes))

    def _batch_of(self, lane: Lane, calls: list[Append]) -> Batch:
        self._sent.add(lane)
        lane.batch = lane.batch or Batch(lane, calls, self.producer, self._connection)
        return lane.batch

    def _batches_under_way(self) -> list[Batch]:
        return [*itertools.chain(*self._own.under_way.values(), *self._shared.under_way.values())]

    def _take(self, route: _Route) -> list[Batch]:
        """The batches of the route's next request, if it may have one."""
        batches: list[Batch] = []
        shared = route is self._shared
        parts_max, bytes_max = (SHARED_PARTS_MAX, PART_BYTES_MAX) if shared else (1, BATCH_BYTES_MAX)
        events_left, bytes_left = SHARED_EVENTS_MAX, min(SHARED_BYTES_MAX, self._size.bytes_max)
        for lane in list(itertools.islice(route.waiting, parts_max)):
            if batches:
                first = lane.waiting[0]
                is_alike = first.terms.query == batches[0].calls[0].terms.query
                if not is_alike or first.count > events_left or len(first.body) > bytes_left:
                    continue
            del route.waiting[lane]
            calls = self._wanted(lane, min(BATCH_EVENTS_MAX, events_left), min(bytes_max, bytes_left))
            if calls or (lane.batch and not lane.batch.is_given_up()):
                batches.append(self._batch_of(lane, calls))
                events_left -= sum([call.count for call in calls])
                bytes_left -= len(batches[-1].body)
            else:
                self._place(lane)
        if batches:
            route.under_way[batches[0].lane] = batches
        return batches

    def _wanted(self, lane: Lane, events_max: int, bytes_max: int) -> list[Append]:
        """The calls of a new batch, without those that were cancelled."""
        for call in lane.batch.shed() if lane.batch else ():
            self._release(call)
        calls = []
        for call in lane.next_calls(events_max, bytes_max) if lane.waiting and not lane.batch else ():
            if call.outcome.done():
                self._release(call)
            else:
                calls.append(call)
        return calls

    def _announce(self, announced: bool) -> None:
        """Notes whether the server takes shared requests, and moves the lanes that wait."""
        announced &= self._connection.endpoint.share_requests
        if announced != self._announced:
            self._announced = announced
            route = self._own if announced else self._shared
            lanes, route.waiting = route.waiting, OrderedDict()
            for lane in lanes:
                self._place(lane)

    def _failure_of(self, call: Append, error: TidemarkError) -> TidemarkError:
        """The error for a call that ends before its batch."""
        lane = self._lanes.get(call.stream)
        if not lane:
            return doubtful(error)
        if lane.batch and lane.batch.failure:
            error.args = (f"{error}, after: {lane.batch.failure}",)
        is_sent = lane.batch and (lane.batch.in_doubt or lane in self._sent) and call in lane.batch.calls
        return doubtful(error) if is_sent or (lane.identity and lane.identity.may_have_stored(call)) else error

    # These take the lock.

    async def _send_all(self, route: _Route) -> None:
        renewing.set(None)  # A token function may have started this sender.
        while True:
            with self._lock:
                route.sender_starts = False
                batches: list[Batch] = []
                while not batches and route.waiting and route.has_slot():
                    batches = self._take(route)
                self._wake()
            if not batches:
                return
            await self._send(route, batches, goes_on=True)

    async def _send(self, route: _Route, batches: list[Batch], goes_on: bool) -> None:
        """Makes one try. `goes_on` means that this sender takes the route's next request."""
        shared = route is self._shared
        watch = Watch(self._timeout_s, lambda: all(batch.is_given_up() for batch in batches))
        announced: bool | None = None
        failed = False
        size, began_s = 0, time.monotonic()
        try:
            request = shared_request(batches, watch) if shared else batches[0].request(watch)
            size = len(request.body or b"")
            fields, response = await self._connection.exchange(request)
            self._size.carried(size, time.monotonic() - began_s)
            parts: list[Json | Exception] = parts_in(fields, len(batches)) if shared else [fields]
            announced = response.header("Tidemark-Parts") == "1"
        except asyncio.CancelledError:
            with self._lock:
                for batch in route.under_way.pop(batches[0].lane) if route in (self._own, self._shared) else ():
                    batch.in_doubt = True
                    self._sent.discard(batch.lane)
                    self._own.waiting[batch.lane] = None
            raise
        except Exception as error:
            parts, failed = [error] * len(batches), True
            self._shrink_after(error, size)
            if shared and isinstance(error, TidemarkError) and error.status not in (401, 408, 429):
                announced = False
                if not error.retryable:
                    self._refused_until_s = time.monotonic() + REFUSED_S
        outcomes: Outcomes = []
        with self._lock:
            if route not in (self._own, self._shared):
                return  # Abandoned meanwhile.
            del route.under_way[batches[0].lane]
            if announced is not None:
                self._announce(announced)
            for batch, part in zip(batches, parts, strict=True):
                outcomes += batch.note(part, is_final=not (shared and (failed or self._may_pass(batch, part))))
                self._sent.discard(batch.lane)
                self._place(batch.lane)
            self._wake(but=route if goes_on else None)
            self._complete(outcomes)

    def _may_pass(self, batch: Batch, part: Json | Exception) -> bool:
        """True if a part may succeed on its stream's own route, perhaps with the next token."""
        if batch.calls[0].key and isinstance(part, TidemarkError) and part.kind == "body_changed":
            return True  # The stream may know the key for a whole body.
        renews = self._connection.endpoint.tokens.function
        return isinstance(part, Unavailable) or (isinstance(part, AccessDenied) and bool(renews))

    def _shrink_after(self, error: Exception, size: int) -> None:
        if not size or not isinstance(error, TidemarkError):
            return
        if error.status == 408 or is_timeout(error):
            self._size.timed_out(size)
        elif error.status == 413 and not error.kind:
            self._size.refused(size)

    def _complete(self, outcomes: Outcomes) -> None:
        for call, outcome in outcomes:
            try:
                if isinstance(outcome, Exception):
                    call.outcome.set_exception(outcome)
                else:
                    call.outcome.set_result(outcome)
            except (InvalidStateError, asyncio.InvalidStateError):
                pass  # Cancelled, or out of time.
        with self._lock:
            for call, _ in outcomes:
                self._release(call)

    async def _keep_time(self) -> None:
        while True:
            await self._connection.runtime.sleep(TICK_S)
            self._tick()
            with self._lock:
                self._ticks = self._needs_ticks()
                if not self._ticks:
                    return

    def _tick(self) -> None:
        """Ends the pauses that are over, and the calls that are out of time."""
        now_s = time.monotonic()
        with self._lock:
            if limit_s := self._timeout_s:
                overdue = itertools.takewhile(lambda call: now_s - call.called_s >= limit_s, self.open)
                message = f"the timeout of {limit_s} s is over"
                # Under the lock, so that no call is sent after it was reported as unsent.
                self._complete([(call, self._failure_of(call, Unavailable(message))) for call in overdue])
            for lane in list(self._paused):
                if not lane.batch or lane.batch.due_s <= now_s or lane.batch.is_given_up():
                    self._paused.discard(lane)
                    self._place(lane)
            self._wake()


def warn_of_unsent(events: Counter[str], cause: str) -> None:
    if events:
        shown = [f"{count} of stream {stream!r}" for stream, count in events.most_common(STREAMS_SHOWN_MAX)]
        more = ", ..." if len(events) > STREAMS_SHOWN_MAX else ""
        log.warning("%d events are unsent or unconfirmed (%s%s): %s", events.total(), ", ".join(shown), more, cause)
