"""The results of calls."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, NoReturn

if TYPE_CHECKING:
    from ._errors import TidemarkError


class Headers(dict[str, str]):
    """Read-only, and lookups ignore case. Unlike a `MappingProxyType`, it passes `pickle`, `asdict` and `json`."""

    def _refuse(self, *_: object, **__: object) -> NoReturn:
        raise TypeError("an event's headers are read-only; copy them with dict()")

    __setitem__ = __delitem__ = __ior__ = clear = pop = popitem = setdefault = update = _refuse

    def __getitem__(self, name: str) -> str:
        return super().__getitem__(_lower(name))

    def __contains__(self, name: object) -> bool:
        return super().__contains__(_lower(name))

    def get(self, name: str, default: Any = None, /) -> Any:
        return super().get(_lower(name), default)

    def __reduce__(self) -> tuple[type, tuple[dict[str, str]]]:
        return Headers, (dict(self),)


def _lower(name: Any) -> Any:
    return name.lower() if isinstance(name, str) else name


_NO_HEADERS = Headers()


@dataclass(frozen=True, slots=True)
class Event:
    """One event of a stream."""

    id: str
    cursor: str
    """Pass this as `after` to resume after the event."""
    data: Any
    """The JSON value, `str` for valid text, and `bytes` for anything else."""
    content_type: str = "application/json"
    at: int | None = None
    """The time of the id, in Unix milliseconds."""
    time: int | None = None
    """The time that the writer claimed, in Unix milliseconds."""
    deliveries: int | None = None
    """The number of deliveries by a group, including this one."""
    provisional: bool = False
    late: bool = False
    raw: str | None = field(default=None, compare=False, repr=False)
    """The exact text of JSON or of a `str`, and None for `bytes`. A `float` in `data` keeps only about 16 digits."""
    erased: bool = field(default=False, repr=False)
    """True for the blank of an erased event."""
    headers: Mapping[str, str] = field(default_factory=lambda: _NO_HEADERS, compare=False, repr=False)
    """Read-only, with names in lower case. Lookups ignore case."""


@dataclass(frozen=True, slots=True)
class Gap:
    """Events are missing after the id `after`, up to the id `through`. `events` is their number, if known."""

    reason: str
    after: str | None
    through: str | None
    events: int | None


@dataclass(frozen=True, slots=True)
class Finish:
    """The end of a finished stream."""

    reason: str


@dataclass(frozen=True, slots=True)
class Appended:
    """The events of one call are stored. A finish counts as an event."""

    count: int
    first: str
    last: str
    cursor: str
    duplicate: bool = field(default=False, compare=False, repr=False)
    """For a call with `idempotency_key`: True if an earlier call or try had stored the events."""
    duplicates: int = field(default=0, compare=False, repr=False)
    """The events that were skipped for their own keys. The other fields leave them out, unless all were skipped."""


@dataclass(frozen=True, slots=True)
class Tail:
    """The newest events, oldest first. Follow after `cursor` to continue."""

    events: list[Event]
    cursor: str
    complete: bool
    """False if some of the events that were asked for are missing."""
    finish_reason: str | None


@dataclass(frozen=True, slots=True)
class StreamTail:
    """A `Tail` among those of many streams."""

    stream: str
    events: list[Event]
    cursor: str | None
    complete: bool
    finish_reason: str | None = None
    unread: int | None = None
    """The number of events after the cursor that was given, counted up to 1,000."""
    error: "TidemarkError | None" = None
    """The reason why there are no events and no cursor."""


@dataclass(frozen=True, slots=True)
class Stream:
    """An entry of the list of streams. `details` has all fields of the HTTP API."""

    name: str
    finished: bool
    details: dict[str, Any]
