"""Counts by time. A long scan takes several requests, whose statistics are added up."""

from dataclasses import dataclass, replace
from datetime import datetime
from decimal import Decimal
from typing import TypedDict

from ._connection import Connection
from ._wire import Json, check_options, path_of


class CountOptions(TypedDict, total=False):
    since: datetime | str | None
    until: datetime | str | None
    buckets: int | None
    filter: str | None
    value: str | None
    by: str | None


@dataclass(frozen=True, slots=True)
class Stats:
    """The numbers in some events. `min` and `max` are None if there is none."""

    count: int
    sum: float
    min: float | None
    max: float | None


@dataclass(frozen=True, slots=True)
class KeyGroup:
    """The events of one key in one bucket."""

    events: int
    value: Stats | None


@dataclass(frozen=True, slots=True)
class Bucket:
    """One part of a range of time."""

    at: int
    """Its start, in Unix milliseconds."""
    events: int
    exact: bool
    """False if the bucket isn't complete, or its number is an estimate."""
    complete: bool
    """False if events are missing there, or can't be read now."""
    value: Stats | None
    groups: dict[str | None, KeyGroup]
    """A key is always a text, also for a number. None stands for the events without a key."""


@dataclass(frozen=True, slots=True)
class Counts:
    """The buckets of a range, oldest first."""

    buckets: list[Bucket]
    step_ms: int
    incomparable: int
    """The number of events with a value of another type than `filter` or `value` needs."""
    hint: str | None

    @property
    def complete(self) -> bool:
        return all(bucket.complete for bucket in self.buckets)


async def counts(connection: Connection, stream: str, options: CountOptions) -> Counts:
    check_options(options, CountOptions)
    params: Json = {{"since": "from", "until": "to"}.get(name, name): given for name, given in options.items()}
    page = await connection.call("GET", path_of(stream, "counts"), **params)
    total = _counts_of(page)
    while page.get("next"):
        page = await connection.call("GET", path_of(stream, "counts"), after=page["next"], **params)
        later = _counts_of(page)
        buckets = [_add_buckets(*both) for both in zip(total.buckets, later.buckets, strict=True)]
        total = replace(total, buckets=buckets, incomparable=total.incomparable + later.incomparable)
    return total


def _counts_of(page: Json) -> Counts:
    buckets = [_bucket_of(bucket) for bucket in page["buckets"]]
    return Counts(buckets, page["step_ms"], page.get("searched", {}).get("incomparable", 0), page.get("hint"))


def _bucket_of(fields: Json) -> Bucket:
    groups = {group["key"]: KeyGroup(group["events"], _stats_in(group)) for group in fields.get("groups", [])}
    return Bucket(fields["from"], fields["events"], fields["exact"], fields["complete"], _stats_in(fields), groups)


def _stats_in(fields: Json) -> Stats | None:
    value = fields.get("value")
    return Stats(value["count"], value["sum"], value["min"], value["max"]) if value else None


def _add_buckets(earlier: Bucket, later: Bucket) -> Bucket:
    groups = earlier.groups | later.groups
    for key in earlier.groups.keys() & later.groups.keys():
        one, other = earlier.groups[key], later.groups[key]
        groups[key] = KeyGroup(one.events + other.events, _add_stats(one.value, other.value))
    return Bucket(
        earlier.at,
        earlier.events + later.events,
        earlier.complete and later.exact,
        earlier.complete and later.complete,
        _add_stats(earlier.value, later.value),
        {key: groups[key] for key in sorted(groups, key=lambda key: (key is None, key or ""))},
    )


def _add_stats(one: Stats | None, other: Stats | None) -> Stats | None:
    if not one or one.min is None or one.max is None:
        return other
    if not other or other.min is None or other.max is None:
        return one
    total = one.sum + other.sum
    if isinstance(total, float):
        total = float(Decimal(repr(one.sum)) + Decimal(repr(other.sum)))  # 0.1 and 0.2 make 0.3.
    return Stats(one.count + other.count, total, min(one.min, other.min), max(one.max, other.max))
