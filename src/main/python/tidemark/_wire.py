"""The formats of the HTTP API. Nothing here does I/O."""

import base64
import itertools
import json
import secrets
from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime, timedelta
from decimal import Decimal
from typing import Any
from urllib.parse import quote

from ._errors import TidemarkError
from ._values import Event, Gap

Json = dict[str, Any]

NDJSON = "application/x-ndjson"
ENVELOPES = "application/vnd.tidemark.events+ndjson"
BYTES = (bytes, bytearray, memoryview)
LINE_BYTES_MAX = 128 << 20
REASON_BYTES_MAX = 200

_json = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":")).encode


def path_of(stream: str, *rest: str) -> str:
    for name in (stream, *rest):
        if name in ("", ".", ".."):
            raise ValueError(f"no stream or group can have the name {name!r}")
    return "/v1/streams/" + "/".join(quote(name, safe="") for name in (stream, *rest))


def written(fields: Json) -> Json:
    """Parameters or settings as the server takes them. None counts as absent."""
    return {name: _written(value) for name, value in fields.items() if value is not None}


def _written(value: object) -> object:
    if isinstance(value, timedelta):
        return f"{value // timedelta(milliseconds=1)}ms"
    return value.astimezone().isoformat() if isinstance(value, datetime) else value


def encode(values: Sequence[object], content_type: str | None) -> tuple[str, bytes]:
    """The media type and the body of an append."""
    plain = content_type is None and not any(isinstance(value, BYTES) for value in values)
    lines = values if plain else [_envelope(value, content_type) for value in values]
    # Half a surrogate pair becomes its JSON escape.
    return NDJSON if plain else ENVELOPES, _lines(lines).encode(errors="backslashreplace")


def encode_parts(events: Mapping[str, Iterable[object]], content_type: str | None) -> dict[str, bytes]:
    """The lines of each stream that has events, for a request for many."""
    parts = {
        stream: [
            {"stream": stream, "data": value}
            if content_type is None and not isinstance(value, BYTES)
            else {"stream": stream} | _envelope(value, content_type)
            for value in values
        ]
        for stream, values in events.items()
    }
    body = _lines([envelope for part in parts.values() for envelope in part]).encode(errors="backslashreplace")
    lines = iter(body.split(b"\n"))
    return {stream: b"\n".join(itertools.islice(lines, len(part))) for stream, part in parts.items() if part}


def _lines(values: Sequence[object]) -> str:
    # One array takes half the time of encoding each value. A mark that no payload can know stands for the line ends.
    mark = secrets.token_urlsafe(16)
    marked: list[object] = [mark] * (2 * len(values) - 1)
    marked[::2] = values
    return _json(marked)[1:-1].replace(f',"{mark}",', "\n")


def _envelope(value: object, content_type: str | None) -> Json:
    if content_type is not None and isinstance(value, str):
        value = value.encode()
    if isinstance(value, BYTES):
        encoded = base64.b64encode(bytes(value)).decode()
        return {"content_type": content_type or "application/octet-stream", "base64": encoded}
    return {"content_type": content_type or "application/json", "data": value}


def parse(text: bytes) -> Json:
    try:
        try:
            parsed = json.loads(text)
        except ValueError:
            # Python refuses integers of thousands of digits. One such payload must not stop every reader.
            parsed = json.loads(text, parse_int=lambda digits: int(digits) if len(digits) < 640 else Decimal(digits))
    except (ValueError, RecursionError) as cause:
        raise TidemarkError(f"the response {text[:80]!r} can't be parsed: {cause}", stored="unknown") from cause
    if not isinstance(parsed, dict):
        raise TidemarkError(f"the response {text[:80]!r} isn't a JSON object", stored="unknown")
    return parsed


class MessageParser:
    """Parses NDJSON, or the server's Server-Sent Events, which have one `data` line each.

    Only LF ends a line. The `iter_lines` of httpx also splits at U+2028, which payloads may contain.
    """

    def __init__(self, prefix: bytes) -> None:
        self._prefix = prefix
        self._rest = bytearray()

    def feed(self, chunk: bytes) -> list[Json]:
        *lines, rest = chunk.split(b"\n")
        if lines:
            lines[0] = bytes(self._rest) + lines[0]
            self._rest.clear()
        self._rest += rest
        if len(self._rest) > LINE_BYTES_MAX:
            raise TidemarkError(f"a line of the response has more than {LINE_BYTES_MAX} bytes")
        return [parse(line[len(self._prefix) :]) for line in lines if line.startswith(self._prefix) and line.strip()]


def event_of(message: Json) -> Event:
    data = base64.b64decode(message["base64"]) if "base64" in message else message.get("text", message.get("data"))
    return Event(
        id=message["id"],
        cursor=message["cursor"],
        data=data,
        content_type=message.get("content_type", "application/json"),
        at=message.get("at"),
        time=message.get("time"),
        deliveries=message.get("deliveries"),
        provisional=message.get("provisional", False),
        late=message.get("late", False),
    )


def gap_of(message: Json) -> Gap:
    return Gap(message["reason"], message.get("from"), message.get("to"), message.get("events"))


def reason_of(text: str) -> str:
    """A failure's text, cleaned and cut so that the server accepts it."""
    visible = "".join(char if char.isprintable() else " " for char in text[:REASON_BYTES_MAX])
    return visible.encode()[:REASON_BYTES_MAX].decode(errors="ignore").strip() or "failed"


def generation_of(cursor: str) -> str:
    return cursor[1:12]


def is_final(cursor: str) -> bool:
    """True for the cursor of a stream whose order is final at once."""
    return cursor.startswith("1")


def cursor_at(event_id: str, other: str) -> str:
    """The position after an event, given another cursor of its stream."""
    return other[:12] + event_id.removeprefix("EVT") if is_final(other) else event_id
