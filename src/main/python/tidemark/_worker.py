"""One consumer of a group."""

import asyncio
import math
import re
import uuid
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from typing import Protocol, TypedDict, TypeVar

from ._callbacks import NotRun, check_handler, invoke
from ._connection import Connection, cancel, log, retry
from ._errors import NotFound, Rejection, TidemarkError, is_absent_stream
from ._reader import LOOK_S, OnGap
from ._values import Event
from ._wire import Json, event_of, gap_of, path_of, reason_of, written

T = TypeVar("T")

TAKE_WAIT = "20s"
# Far below the usual ack_wait, which may be lowered while a worker runs.
EXTEND_S_MAX = 1.0
VERB_S = 10.0
STOP_POLL_S = 0.1


class Stop(Protocol):
    """Such as an Event of threading, asyncio or multiprocessing."""

    def is_set(self) -> bool: ...


class ConsumeOptions(TypedDict, total=False):
    consumer: str | None
    max: int | None
    settings: Mapping[str, object] | None
    handler_timeout: float | None
    stop: Stop | None
    on_gap: OnGap


class _Stopped(Exception):
    pass


class Worker:
    """Takes events, runs the handler for one at a time, and reports each outcome. `call` runs the user's functions."""

    def __init__(
        self,
        connection: Connection,
        stream: str,
        group: str,
        handler: Callable[[Event], object],
        call: Callable[..., Awaitable[object]] = invoke,
        /,
        *,
        consumer: str | None = None,
        max: int | None = None,
        settings: Mapping[str, object] | None = None,
        handler_timeout: float | None = None,
        stop: Stop | None = None,
        on_gap: OnGap = None,
    ) -> None:
        check_handler(handler)
        if handler_timeout is not None and not handler_timeout > 0:
            raise ValueError("handler_timeout must be above 0 seconds, or None")
        self._connection = connection
        self._path = path_of(stream, "groups", group)
        self._label = f"group {group!r} of stream {stream!r}"
        self._handler = handler
        self._call = call
        self._named = consumer is not None
        self._consumer = f"worker-{uuid.uuid4().hex[:12]}" if consumer is None else consumer
        self._max = max
        self._settings = written(dict(settings or {}))
        self._timeout_s = handler_timeout
        self._stop = stop or asyncio.Event()
        self._on_gap = on_gap or (lambda gap: log.warning("%s has missed events: %s", self._label, gap))

        # A held event is open until its handler ends, and then done or failed until the server knows.
        self._open: dict[str, Event] = {}
        self._done: set[str] = set()
        self._failed: tuple[str, Json] | None = None
        self._take_unanswered = False

    async def run(self) -> None:
        with suppress(_Stopped):
            settings = (await self._persist(self._join))["settings"]
            extending = asyncio.create_task(self._keep_alive(settings["ack_wait"]))
            try:
                await self._work(settings["ordered"])
            finally:
                await asyncio.wait([cancel(extending)])
                await self._close()

    async def _join(self) -> Json:
        warned = False
        while True:
            try:
                group = await self._connection.once("PUT", self._path, json=self._settings)
                break
            except NotFound as error:
                if not is_absent_stream(error):
                    raise
                if not warned:
                    warned = True
                    log.warning("%s waits: %s", self._label, error)
                if self._settings.get("after") == "latest":
                    self._settings["after"] = "earliest"  # All that the stream will have is newer than this call.
                await asyncio.sleep(LOOK_S)
        if self._named:
            await self._release_held()  # An earlier run may have died of these events, so their deliveries count.
        return group

    async def _work(self, ordered: bool) -> None:
        while not self._stop.is_set():
            taken = await self._persist(self._take)
            self._open = {message["id"]: event_of(message) for message in taken["events"]}
            for gap in taken["gaps"]:
                await self._call(self._on_gap, gap_of(gap))
            if taken.get("finished") and not taken["events"]:
                return
            while self._open and not self._stop.is_set():
                await self._handle(next(iter(self._open.values())), ordered)

    async def _take(self) -> Json:
        if self._take_unanswered:
            await self._leave(forget=False)  # The lost response may have had events, which must come first.
        self._take_unanswered = True
        # A take with acknowledgements doesn't wait, so that they are confirmed at once.
        fields = {"ack": list(self._done)} if self._done else {"wait": TAKE_WAIT}
        body = written({"consumer": self._consumer, "max": self._max, **fields})
        taken = await self._connection.once("POST", f"{self._path}/take", json=body)
        self._take_unanswered = False
        self._done.clear()
        return taken

    async def _handle(self, event: Event, ordered: bool) -> None:
        handling = asyncio.ensure_future(self._call(self._handler, event))
        try:
            await asyncio.wait([handling], timeout=self._timeout_s)
        except asyncio.CancelledError:
            handling.cancel()
            self._note(event, InterruptedError("the worker was interrupted"), give_up_rest=True)
            await asyncio.gather(handling, return_exceptions=True)
            raise
        failure: BaseException | None
        if overdue := handling.cancel():
            failure = TimeoutError(f"the handler took more than {self._timeout_s} s")
        else:
            failure = asyncio.CancelledError() if handling.cancelled() else handling.exception()
        if isinstance(failure, NotRun):
            raise failure
        self._note(event, failure, give_up_rest=ordered or overdue)
        if failure is not None:
            trace = None if isinstance(failure, Rejection) else failure
            log.warning("event %s failed in %s: %s", event.id, self._label, failure, exc_info=trace)
            await self._persist(self._report)
            await self._persist(self._extend)  # Finds out which events are still held.
            await asyncio.gather(handling, return_exceptions=True)  # An overdue thread can't be ended.

    def _note(self, event: Event, failure: BaseException | None, give_up_rest: bool) -> None:
        self._open.pop(event.id, None)
        if failure is None:
            self._done.add(event.id)
        elif isinstance(failure, Rejection):
            self._failed = "reject", {"ids": [event.id], "reason": reason_of(str(failure))}
        else:
            reason = reason_of(f"{type(failure).__name__}: {failure}")
            self._failed = "release", {"ids": [event.id], "reason": reason, "rest_untried": give_up_rest}

    async def _report(self) -> None:
        """Acknowledges first, because a release may return all other events too."""
        await self._acknowledge()
        if self._failed:
            verb, fields = self._failed
            try:
                await self._post(verb, **fields)
            except TidemarkError as error:
                if error.problem.get("parameter") not in ("reason", "rest_untried"):
                    raise
                await self._post(verb, ids=fields["ids"])  # An older server.
                if fields.get("rest_untried"):
                    await self._release_held()
            self._failed = None

    async def _acknowledge(self) -> None:
        if ids := list(self._done):
            await self._post("ack", ids=ids)
            self._done.difference_update(ids)

    async def _extend(self) -> None:
        if held := self._open:  # The next take may replace self._open meanwhile.
            for lost in (await self._post("extend", ids=list(held)))["ignored"]:
                held.pop(lost, None)

    async def _keep_alive(self, ack_wait: str) -> None:
        short = re.fullmatch(r"(\d+)(m?)s", ack_wait)
        ack_wait_s = int(short[1]) / (1000 if short[2] else 1) if short else math.inf
        while True:
            await asyncio.sleep(min(EXTEND_S_MAX, ack_wait_s / 3))
            if self._open:
                with suppress(TidemarkError):  # The next round retries, and a lasting failure ends the next take.
                    await self._extend()
                    await self._acknowledge()

    async def _leave(self, forget: bool) -> None:
        """Returns the events that no handler has got, without counting their delivery."""
        await self._report()
        try:
            await self._post("leave", forget=forget)
        except NotFound:
            if count := await self._release_held():
                log.warning("%s: this older server counts a delivery for %d untried events", self._label, count)

    async def _release_held(self) -> int:
        params = {"consumer": self._consumer, "limit": 10_000}
        pending = await self._connection.once("GET", f"{self._path}/pending", params=params)
        if ids := [event["id"] for event in pending["events"] if event["state"] == "held"]:
            await self._post("release", ids=ids, delay="0s")
        return len(ids)

    async def _close(self) -> None:
        try:
            await retry(lambda: self._leave(forget=not self._named), min(VERB_S, self._connection.retry_for))
        except NotFound:
            pass
        except TidemarkError as error:
            log.warning("%s redelivers this worker's events after ack_wait: %s", self._label, error)

    async def _post(self, verb: str, **fields: object) -> Json:
        body = {"consumer": self._consumer, **fields}
        return await self._connection.once("POST", f"{self._path}/{verb}", json=body, timeout=VERB_S)

    async def _persist(self, attempt: Callable[[], Awaitable[T]]) -> T:
        """Retries until the call succeeds, is refused for good, or the worker is stopped."""
        trying = asyncio.create_task(retry(attempt, math.inf))
        try:
            while True:
                await asyncio.wait([trying], timeout=STOP_POLL_S)
                if trying.done():
                    return trying.result()
                if self._stop.is_set():
                    raise _Stopped
        finally:
            await asyncio.wait([cancel(trying)])
