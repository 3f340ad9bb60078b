"""Tails, ranges, subscriptions and lists. Long results come in batches, which the blocking client fetches whole."""

import math
import time
from collections.abc import AsyncGenerator, Callable, Iterator
from contextlib import suppress
from datetime import datetime
from itertools import groupby
from typing import Literal, TypedDict

from ._callbacks import ran
from ._connection import Backoff, Connection, Messages
from ._errors import GapError, NotFound, TidemarkError, Unavailable, is_absent_stream
from ._runtime import Stop, Stopped, Watch, log
from ._tokens import recheck_s
from ._values import Event, Finish, Gap, Stream, Tail
from ._wire import NDJSON, Json, event_of, gap_of, path_of

Batch = list[Event | Gap | Finish]
OnGap = Callable[[Gap], object] | None
OnFinish = Callable[[str], object] | None
View = Literal["live", "sealed"] | None

TAIL_EVENTS_MAX = 10_000
BATCH_EVENTS_MAX = 1_000
LOOK_S = 1.0


class ReadOptions(TypedDict, total=False):
    after: str | None
    before: str | None
    since: datetime | str | None
    until: datetime | str | None
    limit: int | None
    filter: str | None
    newest_by: str | None
    view: View


class FollowOptions(TypedDict, total=False):
    after: str | None
    tail: int | None
    wait: float | None
    filter: str | None
    newest_by: str | None
    view: View
    stop: Stop | None


def deliver(batch: Batch, on_gap: OnGap, on_finish: OnFinish, stop: Stop | None = None) -> Iterator[Event]:
    """Yields the events, and reports gaps and the finish in their places."""
    for item in batch:
        if stop and stop.is_set():
            return
        if isinstance(item, Event):
            yield item
        elif isinstance(item, Finish):
            if on_finish:
                ran(on_finish(item.reason))
        elif on_gap:
            ran(on_gap(item))
        else:
            error = GapError(f"events are missing: {item}; pass on_gap to continue")
            error.gap = item
            raise error


def deliver_batches(batch: Batch, on_gap: OnGap, on_finish: OnFinish, stop: Stop | None) -> Iterator[list[Event]]:
    """Like `deliver`, with the events between two gaps in lists."""
    for is_event, run in groupby(batch, lambda item: isinstance(item, Event)):
        items = list(run)
        size = BATCH_EVENTS_MAX if is_event else 1
        for start in range(0, len(items), size):
            if events := list(deliver(items[start : start + size], on_gap, on_finish, stop)):
                yield events


async def tail(connection: Connection, stream: str, n: int, filter: str | None) -> Tail:
    path = path_of(stream, "tail")
    found = await connection.call("GET", path, n=n, filter=filter)
    crowded_out = found.get("finished") and len(found["events"]) == n
    if crowded_out and n < TAIL_EVENTS_MAX:
        # The finish has taken the place of an event.
        found, crowded_out = await connection.call("GET", path, n=n + 1, filter=filter), False
    events = [event_of(message) for message in found["events"] if not message.get("finish")]
    reason = next((message["data"]["reason"] for message in found["events"] if message.get("finish")), None)
    complete = found["complete"] and not crowded_out
    if not complete:
        log.warning("the tail of stream %r lacks some of the newest %d events", stream, n)
    return Tail(events, found["cursor"], complete, reason)


async def streams(connection: Connection, prefix: str | None) -> AsyncGenerator[list[Stream], None]:
    after = None

    async def whole_page() -> Json:
        page = await connection.call("GET", "/v1/streams", prefix=prefix or None, after=after, limit=1000)
        if page.get("missing_shards"):
            raise Unavailable(f"the list lacks the streams of the shards {page['missing_shards']}")
        return page

    while True:
        page = await connection.retry(whole_page, connection.endpoint.retry_for, Watch(connection.endpoint.timeout))
        yield [Stream(entry["stream"], entry.get("finished", False), entry) for entry in page["streams"]]
        if not (after := page["next"]):
            return


class _Place:
    """A reader's progress, across connections."""

    def __init__(self, after: str | None) -> None:
        self.after = after
        self.events = 0
        self.greeted = False
        self.ended = False
        self.wrong_times: str | None = None  # the reason why the range's times can't select the right events
        self._gaps: set[Gap] = set()  # since the last event; a new connection may repeat them

    def advance(self, messages: list[Json]) -> Batch:
        batch: Batch = []
        for message in messages:
            match message.get("type", "event"):
                case "hello":
                    self.greeted = True
                    if self.after not in (None, "earliest", "latest"):
                        continue  # Its cursor may lie after a gap that is still to be reported.
                    if message.get("complete") is False:
                        log.warning("the tail of stream %r lacks older matches", message["stream"])
                case "event" if not message.get("finish"):
                    batch.append(event_of(message))
                    self.events += 1
                    self._gaps.clear()
                case "event" | "finished":
                    self.ended = True
                    return [*batch, Finish(message.get("data", message)["reason"])]
                case "gap" if (gap := gap_of(message)) not in self._gaps:
                    self._gaps.add(gap)
                    batch.append(gap)
                case "end":
                    self.wrong_times = None if message["complete"] else message.get("hint")
                    self.ended = message["complete"] or self.wrong_times is not None
            self.after = message.get("cursor") or self.after
        return batch


async def read(
    connection: Connection,
    stream: str,
    *,
    after: str | None = None,
    before: str | None = None,
    since: datetime | str | None = None,
    until: datetime | str | None = None,
    limit: int | None = None,
    filter: str | None = None,
    newest_by: str | None = None,
    view: View = None,
) -> AsyncGenerator[Batch, None]:
    place = _Place(None if after == "earliest" else after)
    fixed = {"before": before, "from": since, "to": until, "view": view, "on_gap": "continue"}
    fixed |= {"filter": filter, "newest_by": newest_by}
    backoff = Backoff(connection, connection.endpoint.retry_for)
    watch = Watch(connection.endpoint.timeout)
    while place.events != limit:
        params = fixed | {"after": place.after, "limit": limit and limit - place.events}
        try:
            async with Messages(connection, path_of(stream, "events"), NDJSON, params, watch) as receive:
                while not place.ended:
                    if batch := place.advance(await receive()):
                        yield batch
                        backoff.reset()
                        watch.restart(connection.endpoint.timeout)
                break
        except TidemarkError as error:
            await backoff.pause(error, watch)
    if place.wrong_times:
        raise TidemarkError(place.wrong_times, {"type": "urn:tidemark:problem:incomplete"})


async def follow(
    connection: Connection,
    stream: str,
    *,
    after: str | None = None,
    tail: int | None = None,
    wait: float | None = None,
    filter: str | None = None,
    newest_by: str | None = None,
    view: View = None,
    stop: Stop | None = None,
) -> AsyncGenerator[Batch, None]:
    wait_s = 60 if wait is None else math.inf if wait is True else wait
    began_s = time.monotonic()
    deadline = began_s + wait_s
    place = _Place(after)
    backoff = Backoff(connection, math.inf)
    absent: NotFound | None = None
    tail_asked = tail
    recheck_at_s = began_s
    path = path_of(stream, "events")
    stopped = stop.is_set if stop else None
    while not place.ended and not (stopped and stopped()):
        start = {"tail": tail} if place.after is None else {"after": place.after}
        params = {**start, "filter": filter, "newest_by": newest_by, "view": view, "wait": True if absent else None}
        # After an outage past the deadline, the stream may exist: the server gets a moment to say so.
        watch = Watch(max(deadline - time.monotonic(), LOOK_S) if absent else None, stopped)
        try:
            async with Messages(connection, path, "text/event-stream", params, watch) as receive:
                while not place.ended and not (stopped and stopped()):
                    messages = await receive()
                    if place.after is None and tail and tail == tail_asked and _lacks_one(tail, messages):
                        tail += 1
                        break
                    if batch := place.advance(messages):
                        yield batch
                    if place.greeted:
                        absent = None
                        watch.restart(None)
                    if any(message.get("type") != "hello" for message in messages):
                        backoff.reset()
        except Stopped:
            return
        except NotFound as error:
            left_s = deadline - time.monotonic()
            if place.greeted or left_s <= 0 or not is_absent_stream(error):
                raise
            if absent:
                with suppress(Stopped):  # The server doesn't wait for a reader with a cursor.
                    await connection.sleep(min(LOOK_S, left_s), Watch(None, stopped))
                    if time.monotonic() >= recheck_at_s:
                        recheck_at_s = time.monotonic() + recheck_s(time.monotonic() - began_s)
                        await connection.other_token(connection.endpoint.tokens.kept, Watch(None, stopped))
            absent = error
            if place.after in (None, "latest"):
                place.after = "earliest"  # All that the stream will have is newer than this call.
        except TidemarkError as error:
            if absent and watch.left_s() <= 0:
                raise absent from None
            with suppress(Stopped):
                await backoff.pause(error, Watch(None, stopped))


def _lacks_one(tail: int, messages: list[Json]) -> bool:
    """True if the greeting shows that the finish takes the place of an event in the tail."""
    return tail < TAIL_EVENTS_MAX and any(message.get("seam", {}).get("finish") for message in messages)
