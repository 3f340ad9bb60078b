"""The formats of the HTTP API. Nothing here does I/O."""

import base64
import dataclasses
import itertools
import json
import re
import secrets
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from typing import Any
from urllib.parse import quote
from uuid import UUID

from ._errors import TidemarkError
from ._values import Event, Gap, Headers

Json = dict[str, Any]
KeyFunction = Callable[[Any], str | int | UUID]

NDJSON = "application/x-ndjson"
ENVELOPES = "application/vnd.tidemark.events+ndjson"
PARTS = "application/vnd.tidemark.parts"
BYTES = (bytes, bytearray, memoryview)
LINE_BYTES_MAX = 128 << 20
REASON_BYTES_MAX = 200

_PAGE = '"events":[{'
_DATA = ',"data":'
# JSON makes a string of a key that is none, so it may then equal another key.
_CONVERTED_KEY = re.compile(r'"(?:-?[0-9][-+.0-9e]*|true|false|null)":')


def _plain(value: Any) -> object:
    """The JSON form of the usual values that `json` refuses."""
    if isinstance(value, date | time) and value == value:  # The missing time of pandas differs from itself.
        return value.isoformat()
    if isinstance(value, Decimal) and not value.is_finite():
        raise ValueError(f"{value!r} has no JSON form")
    if isinstance(value, Decimal | UUID):
        return str(value)
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
    is_numpy_scalar = type(value).__module__ == "numpy" and getattr(value, "shape", None) == ()
    if is_numpy_scalar and value.dtype.kind in "biuf" and value.itemsize <= 8:
        return value.item()
    raise TypeError(f"Object of type {type(value).__name__} is not JSON serializable")


_json = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"), default=_plain).encode
_decode_at = json.JSONDecoder().raw_decode
# Python refuses integers of thousands of digits. One such payload must not stop every reader.
_for_long_integers = json.JSONDecoder(parse_int=lambda digits: int(digits) if len(digits) < 640 else Decimal(digits))


def json_of(value: object) -> bytes:
    return _json(value).encode(errors="backslashreplace")


def path_of(stream: str, *rest: str) -> str:
    for name in (stream, *rest):
        if name in ("", ".", ".."):
            raise ValueError(f"no stream or group can have the name {name!r}")
    return "/v1/streams/" + "/".join(quote(name, safe="") for name in (stream, *rest))


def target_of(path: str, params: Json) -> str:
    texts = {name: str(v).lower() if isinstance(v, bool) else str(v) for name, v in written(params).items()}
    return f"{path}?" + "&".join(f"{name}={quote(text, safe='')}" for name, text in texts.items()) if texts else path


def written(fields: Json) -> Json:
    """Parameters or settings as the server takes them. None counts as absent."""
    return {name: _written(value) for name, value in fields.items() if value is not None}


def _written(value: object) -> object:
    if isinstance(value, timedelta):
        return f"{value // timedelta(milliseconds=1)}ms"
    return value.astimezone().isoformat() if isinstance(value, datetime) else value


def check_options(options: Mapping[str, object], kind: type) -> None:
    if unknown := options.keys() - kind.__annotations__.keys():
        raise TypeError(f"unknown option {min(unknown)!r}; allowed are {', '.join(kind.__annotations__)}")


def listed(values: Iterable[object], call: str) -> list[object]:
    """Refuses iterables whose items are unlikely to be meant as events."""
    if type(values) is list:
        return values
    kind = type(values).__name__
    if isinstance(values, (str, Mapping, *BYTES)):
        raise TypeError(f"{call} takes a list of values, not one {kind}")
    if any(parent.__name__ == "DataFrame" for parent in type(values).__mro__):
        raise TypeError(f'{call} would store the columns of a {kind}; pass its rows, as with to_dict("records")')
    return list(values)


def encode(
    values: Sequence[object], content_type: str | None, stream: str = "", headers: Mapping[str, str] | None = None
) -> tuple[str, bytes]:
    """The media type and the body of an append."""
    member = None if headers is None else _headers_member(headers)
    plain = content_type is None and not member and not any(isinstance(value, BYTES) for value in values)
    lines = values if plain else [_envelope(value, content_type, member) for value in values]
    return NDJSON if plain else ENVELOPES, _body(lines, {stream: lines})


def as_envelopes(media_type: str, body: bytes) -> bytes:
    """A result of `encode` in the form that can join envelopes."""
    return body if media_type == ENVELOPES else b'{"data":%b}' % body.replace(b"\n", b'}\n{"data":')


def checked_key(key: object, what: str) -> str:
    """An idempotency key as it is sent. A whole number or a UUID counts as its text."""
    text = str(key) if isinstance(key, UUID) or type(key) is int else key
    if not (isinstance(text, str) and 0 < len(text) <= 255 and text.isascii() and text.isprintable() and text.strip()):
        raise ValueError(f"{what} must be an int, a UUID or 1 to 255 printable ASCII characters, not {key!r}")
    return text


def keys_of(values: Iterable[object], key_of: KeyFunction) -> list[str]:
    return [checked_key(key_of(value), "a result of idempotency_key") for value in values]


def with_keys(envelopes: bytes, keys: Sequence[str]) -> bytes:
    """Gives each envelope its idempotency key."""
    lines = zip(keys, envelopes.split(b"\n"), strict=True)
    return b"\n".join([b'{"idempotency_key":%b,%b' % (_json(key).encode(), line[1:]) for key, line in lines])


def encode_parts(
    events: Mapping[str, Iterable[object]], content_type: str | None, headers: Mapping[str, str] | None = None
) -> dict[str, bytes]:
    """The lines of each stream that has events, for a request for many."""
    member = None if headers is None else _headers_member(headers)
    parts = {
        stream: [
            {"stream": stream, "data": value}
            if content_type is None and not member and not isinstance(value, BYTES)
            else {"stream": stream} | _envelope(value, content_type, member)
            for value in values
        ]
        for stream, values in events.items()
    }
    body = _body([envelope for part in parts.values() for envelope in part], parts)
    lines = iter(body.split(b"\n"))
    return {stream: b"\n".join(itertools.islice(lines, len(part))) for stream, part in parts.items() if part}


def _body(values: Sequence[object], by_stream: Mapping[str, Sequence[object]]) -> bytes:
    try:
        lines = _lines(values)
    except (TypeError, ValueError):
        _refuse_flaws(by_stream)
        raise
    if _CONVERTED_KEY.search(lines):
        _refuse_flaws(by_stream)
    # Half a surrogate pair becomes its JSON escape.
    return lines.encode(errors="backslashreplace")


def _refuse_flaws(by_stream: Mapping[str, Sequence[object]]) -> None:
    for stream, own in by_stream.items():
        for index, value in enumerate(own):
            path: list[object] = []
            try:
                _check(value, path, [])
            except (TypeError, ValueError) as cause:
                kind = TypeError if isinstance(cause, TypeError) else ValueError
                place = f"at {''.join(f'[{step!r}]' for step in path)} " if path else ""
                raise kind(f"{cause}; that is {place}in the event at index {index} for {stream!r}") from None


def _check(value: object, path: list[object], parents: list[int]) -> None:
    """Raises for a part that JSON can't keep, and leaves `path` at that part."""
    if id(value) in parents:
        raise ValueError("a circular reference has no JSON form")
    parts: Iterable[tuple[object, object]] = ()
    if isinstance(value, dict):
        if len(_decode_at(_json(dict.fromkeys(value)))[0]) < len(value):
            raise ValueError("two keys have the same JSON form, as 1 and '1' do")
        parts = value.items()
    elif isinstance(value, list | tuple):
        parts = enumerate(value)
    elif isinstance(value, float):
        _json(value)
    elif not isinstance(value, str | int | None):
        _check(_plain(value), path, [*parents, id(value)])
    for step, part in parts:
        path.append(step)
        _check(part, path, [*parents, id(value)])
        path.pop()


def _lines(values: Sequence[object]) -> str:
    if len(values) == 1:
        return _json(values[0])
    # One array takes half the time of encoding each value. A mark that no payload can know stands for the line ends.
    mark = secrets.token_urlsafe(16)
    marked: list[object] = [mark] * (2 * len(values) - 1)
    marked[::2] = values
    return _json(marked)[1:-1].replace(f',"{mark}",', "\n")


def _headers_member(headers: Mapping[str, str]) -> Json | None:
    """The server checks names and limits."""
    if not isinstance(headers, Mapping) or not all(isinstance(text, str) for pair in headers.items() for text in pair):
        raise TypeError('headers must map each str to a str, as in {"type": "paid"}')
    return {"headers": dict(headers)} if headers else None


def _envelope(value: object, content_type: str | None, member: Json | None = None) -> Json:
    if member:
        return member | _envelope(value, content_type)
    if content_type is not None and isinstance(value, str):
        value = value.encode()
    if isinstance(value, BYTES):
        encoded = base64.b64encode(bytes(value)).decode()
        return {"content_type": content_type or "application/octet-stream", "base64": encoded}
    return {"content_type": content_type or "application/json", "data": value}


def parse(text: bytes) -> Json:
    try:
        whole = text.decode(errors="surrogatepass").strip()
        parsed, end = _object_at(whole, 0)
        if end < len(whole):
            raise ValueError("more follows the first value")
    except (ValueError, RecursionError) as cause:
        raise TidemarkError(f"the response {text[:80]!r} can't be parsed: {cause}", stored="unknown") from cause
    return parsed


def parse_page(text: bytes) -> Json:
    """Parses any response. Its `events`, or those of its `streams`, are parsed one by one, so that each has `raw`."""
    if _PAGE.encode() in text:
        with suppress(ValueError, IndexError, RecursionError):
            whole = text.decode(errors="surrogatepass")
            # In the rest of the text, each list is replaced by its index.
            lists: list[list[Json]] = []
            rest, at = "", 0
            while (found := whole.find(_PAGE, at)) >= 0:
                rest += f'{whole[at:found]}"events":[{len(lists)}'
                at = found + len(_PAGE) - 2
                lists.append([])
                while not lists[-1] or whole[at] == ",":
                    event, at = _object_at(whole, at + 1)
                    lists[-1].append(event)
            page = _object_at(rest + whole[at:], 0)[0]
            for owner in page.get("streams", [page]):
                if owner.get("events"):
                    owner["events"] = lists[owner["events"][0]]
            return page
    return parse(text)


def _object_at(text: str, start: int) -> tuple[Json, int]:
    """An object and its end. An event gets the text of `data`, its last field, as `raw`."""
    try:
        parsed, end = _decode_at(text, start)
    except ValueError:
        parsed, end = _for_long_integers.raw_decode(text, start)
    if not isinstance(parsed, dict):
        raise ValueError("it isn't a JSON object")
    if "data" in parsed and (at := text.find(_DATA, start, end)) >= 0:
        parsed["raw"] = text[at + len(_DATA) : end - 1]
    return parsed, end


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
        texts = (line[len(self._prefix) :] for line in lines if line.startswith(self._prefix) and line.strip())
        return [parse_page(text[1:]) if text.startswith(b' {"type":"events"') else parse(text) for text in texts]


def event_of(message: Json) -> Event:
    data = base64.b64decode(message["base64"]) if "base64" in message else message.get("text", message.get("data"))
    event = Event(
        id=message["id"],
        cursor=message["cursor"],
        data=data,
        content_type=message.get("content_type", "application/json"),
        at=message.get("at"),
        time=message.get("time"),
        deliveries=message.get("deliveries"),
        provisional=message.get("provisional", False),
        late=message.get("late", False),
        erased=message.get("erased", False),
        raw=message.get("raw", message.get("text")),
    )
    if "headers" in message:
        object.__setattr__(event, "headers", Headers(message["headers"]))
    return event


def gap_of(message: Json) -> Gap:
    return Gap(message["reason"], message.get("from"), message.get("to"), message.get("events"))


def reason_of(text: str) -> str:
    """A failure's text, cleaned and cut so that the server accepts it."""
    visible = "".join(char if char.isprintable() else " " for char in text[:REASON_BYTES_MAX])
    return visible.encode()[:REASON_BYTES_MAX].decode(errors="ignore").strip() or "failed"


def generation_of(cursor: str) -> str:
    return cursor[1:12]


def cursor_at(event_id: str, end: str) -> str:
    """The position after an event, given the cursor after its whole request.

    After the generation, a cursor has numbers of 11 digits that sort as texts: the position, and the stripes' floors.
    """
    digits = event_id.removeprefix("EVT")
    if end.startswith("1"):
        return end[:12] + digits
    return end[:12] + "".join(min(end[at : at + 11], digits) for at in range(12, len(end), 11))
