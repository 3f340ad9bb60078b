"""One call that appends, from its arguments to its outcome."""

import functools
import time
from collections.abc import Iterable, Mapping
from datetime import timedelta
from typing import NamedTuple, Protocol, TypedDict

from ._values import Appended
from ._wire import (
    ENVELOPES,
    KeyFunction,
    as_envelopes,
    check_options,
    checked_key,
    encode,
    keys_of,
    listed,
    path_of,
    target_of,
    with_keys,
)

CALL_OVERHEAD_BYTES = 256


class WriteOptions(TypedDict, total=False):
    if_match: str | None
    if_empty: bool | None
    fail_if_replaced: bool | None
    expire_after: str | timedelta | None
    finish_after_idle: str | timedelta | None
    idempotency_key: str | KeyFunction | None


class AppendOptions(WriteOptions, total=False):
    content_type: str | None
    headers: Mapping[str, str] | None
    finish: str | bool | None


class Outcome(Protocol):
    """A future of either kind."""

    def done(self) -> bool: ...

    def set_result(self, result: Appended, /) -> None: ...

    def set_exception(self, failure: BaseException, /) -> None: ...


class Terms(NamedTuple):
    """The options of a call as its request has them."""

    query: str = ""
    conditions: tuple[tuple[str, str], ...] = ()
    strict: bool = False
    finishes: bool = False
    alone: bool = False
    has_keys: bool = False
    """True if idempotency keys take the place of a producer."""


_PLAIN = Terms()


class Append:
    """Its values are encoded at once, so that the caller may change them afterwards."""

    __slots__ = (
        "awaited",
        "body",
        "called_s",
        "count",
        "key",
        "media_type",
        "outcome",
        "path",
        "stream",
        "terms",
        "warnings",
        "weight",
    )

    outcome: Outcome

    def __init__(self, stream: str, values: Iterable[object], options: AppendOptions) -> None:
        self.terms = _terms_of(options) if options else _PLAIN
        values = listed(values, "append_all")
        if not values and not self.terms.finishes:
            raise ValueError("there is nothing to append")
        self.stream = stream
        self.path = _events_path(stream)
        self.count = len(values)
        self.media_type, self.body = encode(values, options.get("content_type"), stream, options.get("headers"))
        self.key: str | None = None
        """The key of the whole call."""
        key = options.get("idempotency_key")
        if callable(key) and values:
            body = with_keys(as_envelopes(self.media_type, self.body), keys_of(values, key))
            self.media_type, self.body = ENVELOPES, body
        elif key is not None and not callable(key):
            self.key = checked_key(key, "idempotency_key").strip()
            if self.count > 1:
                self.terms = self.terms._replace(alone=True)
        self.weight = len(self.body) + CALL_OVERHEAD_BYTES
        self.called_s = time.monotonic()
        self.awaited = False
        self.warnings: list[str] | None = None
        """A caller that blocks puts a list here, and logs its entries when nobody waits for that caller any more."""

    def shared_body(self) -> tuple[str, bytes]:
        """The media type and the body in a request with other calls. The key of one event is then in its envelope."""
        if self.key is None or self.terms.alone:
            return self.media_type, self.body
        return ENVELOPES, with_keys(as_envelopes(self.media_type, self.body), [self.key])

    def goes_with(self, other: "Append") -> bool:
        return self.terms == other.terms and not self.terms.alone


@functools.lru_cache(10_000)
def _events_path(stream: str) -> str:
    return path_of(stream, "events")


def _terms_of(options: AppendOptions) -> Terms:
    check_options(options, AppendOptions)
    finish = options.get("finish")
    if isinstance(finish, bool):
        finish = "done" if finish else None
    if not isinstance(finish, str | None):
        raise TypeError(f"finish must be a reason, a bool or None, not {finish!r}")
    conditions = []
    if (last := options.get("if_match")) is not None:
        if not (last.isascii() and last.isalnum()):
            raise ValueError(f"if_match must be an id or a cursor, not {last!r}")
        conditions.append(("If-Match", f'"{last}"'))
    if options.get("if_empty"):
        conditions.append(("If-None-Match", "*"))
    lifetimes = {name: options.get(name) for name in ("expire_after", "finish_after_idle")}
    query, finishes = target_of("", {"finish": finish, **lifetimes}), finish is not None
    alone, has_keys = finishes or bool(conditions), options.get("idempotency_key") is not None
    return Terms(query, tuple(conditions), bool(options.get("fail_if_replaced")), finishes, alone, has_keys)
