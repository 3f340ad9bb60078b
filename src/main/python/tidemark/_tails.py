"""The newest events of many streams."""

import unicodedata
from collections.abc import AsyncGenerator, Iterable, Mapping
from contextlib import suppress
from functools import partial
from typing import TypedDict

from ._connection import Backoff, Connection
from ._errors import TidemarkError, Unavailable, error_of
from ._reader import View
from ._runtime import Watch
from ._values import StreamTail
from ._wire import Json, check_options, event_of, listed

STREAMS_MAX = 1_000
EVENTS_MAX = 1_000


class TailsOptions(TypedDict, total=False):
    prefix: str | None
    streams: Iterable[str] | None
    cursors: Mapping[str, str] | None
    view: View


def name_of(stream: str) -> str:
    """A name as the server writes it."""
    return unicodedata.normalize("NFC", stream)


class Tails:
    def __init__(self, n: int, options: TailsOptions) -> None:
        check_options(options, TailsOptions)
        prefix, streams, cursors = options.get("prefix"), options.get("streams"), options.get("cursors")
        if (prefix is None) == (streams is None and cursors is None):
            raise TypeError("tails takes either prefix, or streams and cursors")
        self._n = n
        self._prefix = prefix
        self._view = options.get("view")
        self._cursors = {name_of(name): cursor for name, cursor in (cursors or {}).items()}
        named = [] if streams is None else listed(streams, "tails")
        self._names = sorted({name_of(str(name)) for name in named} | self._cursors.keys())

    async def pages(self, connection: Connection) -> AsyncGenerator[list[StreamTail], None]:
        lots = [self._names[at : at + STREAMS_MAX] for at in range(0, len(self._names), STREAMS_MAX)]
        for names in lots if self._prefix is None else [[]]:
            after = None
            while True:
                watch = Watch(connection.endpoint.timeout)
                ask = partial(self._page, connection, names, self._n, after)
                page = await connection.retry(ask, connection.endpoint.retry_for, watch)
                tails = {entry["stream"]: _tail_of(entry, self._n, self._n) for entry in page["streams"]}
                with suppress(TidemarkError):  # Each entry says what it lacks.
                    await self._mend(connection, tails, watch)
                yield list(tails.values())
                if not (after := page["next"]):
                    break

    async def _page(self, connection: Connection, names: list[str], n: int, after: str | None = None) -> Json:
        cursors = {name: self._cursors[name] for name in names if name in self._cursors}
        method, body = ("POST", {"streams": names, "cursors": cursors}) if names else ("GET", None)
        prefix = None if names else self._prefix or None
        page = await connection.call(method, "/v1/tails", body, prefix=prefix, n=n, view=self._view, after=after)
        if page.get("missing_shards"):
            raise Unavailable(f"the tails lack the streams of the shards {page['missing_shards']}")
        return page

    async def _mend(self, connection: Connection, tails: dict[str, StreamTail], watch: Watch) -> None:
        """Asks again if a problem can pass, or if a finish has taken the place of an event."""
        backoff = Backoff(connection, connection.endpoint.retry_for)
        n = min(self._n + 1, EVENTS_MAX)
        short = {name for name, tail in tails.items() if tail.finish_reason is not None and not tail.complete}
        while (errors := {name: t.error for name, t in tails.items() if t.error and t.error.retryable}) or short:
            if not short:
                await backoff.pause(next(iter(errors.values())), watch)
            for entry in (await self._page(connection, [*(short or errors)], n))["streams"]:
                tails[entry["stream"]] = _tail_of(entry, self._n, n)
                short.discard(entry["stream"])


def _tail_of(entry: Json, wanted: int, asked: int) -> StreamTail:
    if "problem" in entry:
        return StreamTail(entry["stream"], [], None, False, error=error_of(entry["problem"]))
    events = [event_of(message) for message in entry["events"] if not message.get("finish")]
    reason = next((message["data"]["reason"] for message in entry["events"] if message.get("finish")), None)
    complete = entry["complete"] and (len(events) >= wanted or len(entry["events"]) < asked)
    newest = events[max(0, len(events) - wanted) :]
    return StreamTail(entry["stream"], newest, entry["cursor"], complete, reason, entry.get("unread"))
