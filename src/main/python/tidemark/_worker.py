"""The consumers of a group."""

import math
import re
import time
import uuid
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from contextvars import ContextVar
from functools import partial
from typing import Any, TypedDict, TypeVar

from ._callbacks import NotRun, check_handler
from ._connection import Connection, UntilRenewal
from ._errors import NotFound, Postponement, Rejection, TidemarkError, closed_error, is_absent_stream
from ._reader import LOOK_S, OnGap
from ._runtime import POLL_S, Stop, Stopped, Watch, log
from ._values import Event
from ._wire import Json, check_options, event_of, gap_of, path_of, reason_of, target_of, written

T = TypeVar("T")
# Takes an event, or a list of events.
Handler = Callable[[Any], object]

TAKE_WAIT = "20s"
# Far below the usual ack_wait, which may be lowered while a worker runs.
EXTEND_S_MAX = 1.0
VERB_S = 10.0
TROUBLE_S = 10.0
CONCURRENCY_MAX = 256
BATCH_EVENTS = 100
LAPSED = (
    "event %s of %s wasn't extended within ack_wait, so another worker may have got it too;"
    " the server was unreachable, or a handler has blocked the event loop or the interpreter"
)
UNITS_S = {"ms": 0.001, "s": 1, "m": 60, "h": 3600, "d": 86400}

# True within `consume`, and thus in its handlers, and in a signal handler that interrupts it.
_consuming = ContextVar("tidemark_consuming", default=False)


class ConsumeOptions(TypedDict, total=False):
    consumer: str | None
    concurrency: int | None
    max: int | None
    settings: Mapping[str, object] | None
    handler_timeout: float | None
    stop: Stop | None
    on_gap: OnGap


class TroubleWatch:
    """Warns of each cause of a group's `trouble` once. The workers of one call share it."""

    def __init__(self) -> None:
        self._causes = {""}
        self._next_s = -math.inf
        self._had_events = False

    def is_due(self, has_events: bool) -> bool:
        """The first events get a look at once."""
        if (self._had_events or not has_events) and time.monotonic() < self._next_s:
            return False
        self._had_events |= has_events
        self._next_s = time.monotonic() + TROUBLE_S
        return True

    def note(self, label: str, trouble: str) -> None:
        if (cause := re.sub(";.*|^the last .*? no ", "", trouble)) not in self._causes:
            self._causes.add(cause)
            log.warning("%s: %s", label, trouble)


class Workers:
    """The workers of one session. Each has its own connections, so it can report to the server after `close`."""

    def __init__(self, connection: Connection) -> None:
        self._connection = connection
        self._running: set[Worker] = set()
        self._closing = False

    async def consume(
        self, stream: str, group: str, handler: Handler, options: ConsumeOptions, in_batches: bool = False
    ) -> None:
        count = _checked_concurrency(handler, options)
        name, stop = options.get("consumer"), options.get("stop")
        name = f"worker-{uuid.uuid4().hex[:12]}" if name is None else name
        ended = False
        trouble = TroubleWatch()

        def stopped() -> bool:
            return ended or self._closing or bool(stop and stop.is_set())

        async def work(consumer: str) -> None:
            nonlocal ended
            worker = None
            try:
                connection = self._connection.sibling()
                worker = Worker(connection, stream, group, consumer, handler, stopped, options, in_batches)
                self._running.add(worker)
                await worker.run(trouble)
            finally:
                ended = True
                self._running -= {worker}

        before = _consuming.get()
        _consuming.set(True)
        try:
            names = [name, *(f"{name}-{n}" for n in range(2, count + 1))]
            await self._connection.runtime.side_by_side([partial(work, consumer) for consumer in names])
        finally:
            ended = True
            _consuming.set(before)
        if self._closing and not (stop and stop.is_set()):
            raise closed_error()

    async def stop(self) -> None:
        """Acknowledges finished events at once, because the program may end before the handlers do."""
        self._closing = True
        limit = Watch(VERB_S)
        with suppress(TidemarkError):
            for worker in list(self._running):
                await worker.acknowledge(limit)
        while self._running and not _consuming.get() and limit.left_s() > 0:
            await self._connection.runtime.sleep(POLL_S / 10)


def _checked_concurrency(handler: Handler, options: ConsumeOptions) -> int:
    """Checks all arguments before the first worker starts."""
    check_options(options, ConsumeOptions)
    check_handler(handler)
    if (limit_s := options.get("handler_timeout")) is not None and not limit_s > 0:
        raise ValueError("handler_timeout must be above 0 seconds, or None")
    count = options.get("concurrency")
    if count is not None and not (type(count) is int and 1 <= count <= CONCURRENCY_MAX):
        raise ValueError(f"concurrency must be a whole number from 1 to {CONCURRENCY_MAX}, not {count!r}")
    return count or 1


class Worker:
    """Takes events, runs the handler for one at a time or for all, and reports each outcome.

    A timer extends and acknowledges beside the handler, perhaps on another thread. It only removes entries.
    """

    def __init__(
        self,
        connection: Connection,
        stream: str,
        group: str,
        consumer: str,
        handler: Handler,
        stopped: Callable[[], bool],
        options: ConsumeOptions,
        in_batches: bool,
    ) -> None:
        self._connection = connection
        self._runtime = connection.runtime
        self._path = path_of(stream, "groups", group)
        self._label = f"group {group!r} of stream {stream!r}"
        self._handler = handler
        self._named = options.get("consumer") is not None
        self._consumer = consumer
        self._in_batches = in_batches
        self._max = BATCH_EVENTS if in_batches and options.get("max") is None else options.get("max")
        self._settings = written(dict(options.get("settings") or {}))
        self._timeout_s = options.get("handler_timeout")
        self._stopped = stopped
        self._watch = Watch(None, stopped)
        self._on_gap = options.get("on_gap") or (lambda gap: log.warning("%s has missed events: %s", self._label, gap))
        self._ack_wait_s = math.inf
        self._extended_s = 0.0

        # A held event is open until its handler ends, and then done or failed until the server knows.
        self._open: dict[str, Event] = {}
        self._done: set[str] = set()
        self._failed: tuple[str, Json] | None = None
        self._take_unanswered = False

    async def run(self, trouble: TroubleWatch) -> None:
        try:
            settings = (await self._persist(self._join))["settings"]
            if wait := re.fullmatch(r"(\d+)(ms|[smhd])", settings["ack_wait"]):
                self._ack_wait_s = int(wait[1]) * UNITS_S[wait[2]]
            try:
                async with self._runtime.repeating(self._keep_alive, min(EXTEND_S_MAX, self._ack_wait_s / 3)):
                    try:
                        has_path = settings.get("due_at") or settings.get("order_key")
                        await self._work(settings["ordered"], trouble if has_path else None)
                    finally:
                        self._open = {}  # Ends a request of the timer.
            finally:
                await self._close()
        except Stopped:
            pass
        finally:
            await self._connection.close()

    async def _join(self) -> Json:
        warned = False
        while True:
            try:
                group = await self._connection.once("PUT", self._path, self._watch, self._settings)
                break
            except NotFound as error:
                if not is_absent_stream(error):
                    raise
                if not warned:
                    warned = True
                    log.warning("%s waits: %s", self._label, error)
                if self._settings.get("after") == "latest":
                    self._settings["after"] = "earliest"  # All that the stream will have is newer than this call.
                await self._connection.sleep(LOOK_S, self._watch)
        if self._named:
            await self._release_held()  # An earlier run may have died of these events, so their deliveries count.
        return group

    async def _work(self, ordered: bool, trouble: TroubleWatch | None) -> None:
        while not self._stopped():
            taken = await self._persist(self._take)
            self._extended_s = time.monotonic()
            events = [event_of(message) for message in taken["events"]]
            self._open = {event.id: event for event in events}
            for gap in taken["gaps"]:
                await self._runtime.call(self._on_gap, gap_of(gap))
            if trouble and trouble.is_due(bool(events)):
                with suppress(TidemarkError):  # The next take meets a failure that lasts.
                    group = await self._connection.once("GET", self._path, self._watch, None, VERB_S)
                    trouble.note(self._label, group.get("trouble", ""))
            if taken.get("finished") and not taken["events"]:
                return
            for batch in [events] if self._in_batches else ([event] for event in events):
                if (held := [event for event in batch if event.id in self._open]) and not self._stopped():
                    await self._handle(held, ordered)

    async def _take(self) -> Json:
        if self._take_unanswered:
            await self._leave(forget=False)  # The lost response may have had events, which must come first.
        self._take_unanswered = True
        # A take with acknowledgements doesn't wait, so that they are confirmed at once.
        fields: Json = {"ack": list(self._done)} if self._done else {"wait": TAKE_WAIT}
        try:
            taken = await self._ask_for_events(fields)
        except TidemarkError as error:
            if error.status != 401 or self._done:
                raise
            # Even a new token may expire during the wait. A take that doesn't wait shows whether the tokens are wrong.
            taken = await self._ask_for_events({})
        self._take_unanswered = False
        self._done.clear()
        return taken

    async def _ask_for_events(self, fields: Json) -> Json:
        body = written({"consumer": self._consumer, "max": self._max, **fields})
        if "wait" not in fields:
            return await self._connection.once("POST", f"{self._path}/take", self._watch, body)
        watch = UntilRenewal(self._watch, self._connection.endpoint.tokens)
        taken = await self._connection.once("POST", f"{self._path}/take", watch, body)
        watch.check_renewal()  # The response may have come between two checks.
        return taken

    async def _handle(self, events: list[Event], ordered: bool) -> None:
        overdue = False

        async def time_out() -> None:
            nonlocal overdue
            overdue = True
            late = TimeoutError(f"the handler took more than {self._timeout_s} s")
            await self._fail(events, late, give_up_rest=True)

        try:
            work = partial(self._runtime.call, self._handler, list(events) if self._in_batches else events[0])
            failure = await self._runtime.handle(work, self._timeout_s, time_out)
        except BaseException:
            if not overdue:
                self._note(events, InterruptedError("the worker was interrupted"), give_up_rest=True)
            raise
        if overdue:
            return
        if isinstance(failure, NotRun):
            raise failure
        is_lost = any(event.id not in self._open for event in events)
        if lapsed := is_lost or time.monotonic() - self._extended_s > self._ack_wait_s:
            log.warning(LAPSED, events[0].id, self._label)
        if failure is not None:
            return await self._fail(events, failure, give_up_rest=ordered)
        self._note(events, None, give_up_rest=False)
        if lapsed:
            await self._persist(self._extend)

    async def _fail(self, events: list[Event], failure: BaseException, give_up_rest: bool) -> None:
        self._note(events, failure, give_up_rest)
        if not isinstance(failure, Postponement):
            trace = None if isinstance(failure, Rejection) else failure
            more = f" and {len(events) - 1} more" if len(events) > 1 else ""
            log.warning("event %s failed in %s: %s", events[0].id + more, self._label, failure, exc_info=trace)
        await self._persist(self._report)
        await self._persist(self._extend)  # Finds out which events are still held.

    def _note(self, events: list[Event], failure: BaseException | None, give_up_rest: bool) -> None:
        ids = [event.id for event in events]
        for one in ids:
            self._open.pop(one, None)
        if failure is None:
            self._done.update(ids)
        elif isinstance(failure, Postponement):
            self._failed = "postpone", {"ids": ids, "delay": f"{math.ceil(failure.seconds * 1000)}ms"}
        elif isinstance(failure, Rejection):
            self._failed = "reject", {"ids": ids, "reason": reason_of(str(failure))}
        else:
            reason = reason_of(f"{type(failure).__name__}: {failure}")
            self._failed = "release", {"ids": ids, "reason": reason, "rest_untried": give_up_rest}

    async def _report(self) -> None:
        """Acknowledges first, because a release may return all other events too."""
        await self.acknowledge()
        if self._failed:
            verb, fields = self._failed
            await self._post(verb, **fields)
            self._failed = None

    async def acknowledge(self, watch: Watch | None = None) -> None:
        if ids := list(self._done):
            await self._post("ack", watch, ids=ids)
            self._done.difference_update(ids)

    async def _extend(self, watch: Watch | None = None) -> None:
        held = self._open  # The next take may replace self._open meanwhile.
        if ids := list(held):
            for lost in (await self._post("extend", watch, ids=ids))["ignored"]:
                held.pop(lost, None)
            self._extended_s = time.monotonic()

    async def _keep_alive(self) -> None:
        if self._open:
            watch = Watch(None, lambda: not self._open)
            with suppress(TidemarkError, Stopped):  # The next round retries, and a lasting failure ends the next take.
                await self._extend(watch)
                await self.acknowledge(watch)

    async def _leave(self, forget: bool) -> None:
        """Returns the events that no handler has got, without counting their delivery."""
        await self._report()
        await self._post("leave", forget=forget)

    async def _release_held(self) -> None:
        params = {"consumer": self._consumer, "limit": 10_000}
        pending = await self._connection.once("GET", target_of(f"{self._path}/pending", params), self._watch)
        if ids := [event["id"] for event in pending["events"] if event["state"] == "held"]:
            await self._post("release", ids=ids, delay="0s")

    async def _close(self) -> None:
        self._watch = Watch()
        limit_s = min(VERB_S, self._connection.endpoint.retry_for)
        try:
            await self._connection.retry(lambda: self._leave(forget=not self._named), limit_s, self._watch)
        except NotFound:
            pass
        except TidemarkError as error:
            log.warning("%s redelivers this worker's events after ack_wait: %s", self._label, error)

    async def _post(self, verb: str, watch: Watch | None = None, /, **fields: object) -> Json:
        body = {"consumer": self._consumer, **fields}
        return await self._connection.once("POST", f"{self._path}/{verb}", watch or self._watch, body, VERB_S)

    async def _persist(self, attempt: Callable[[], Awaitable[T]]) -> T:
        """Retries until the call succeeds, is refused for good, or the worker is stopped."""
        return await self._connection.retry(attempt, math.inf, self._watch)
