"""Client for Tidemark, a server for event streams that keep their history."""

from ._async_client import AsyncClient
from ._client import Client
from ._counts import Bucket, Counts, KeyGroup, Stats
from ._errors import (
    AccessDenied,
    ConditionFailed,
    GapError,
    NotFound,
    Postponement,
    Rejection,
    StreamFinished,
    StreamReplaced,
    TidemarkError,
    Unavailable,
)
from ._followers import AsyncFollowers, Followers
from ._values import Appended, Event, Gap, Stream, StreamTail, Tail

__all__ = [
    "AccessDenied",
    "Appended",
    "AsyncClient",
    "AsyncFollowers",
    "Bucket",
    "Client",
    "ConditionFailed",
    "Counts",
    "Event",
    "Followers",
    "Gap",
    "GapError",
    "KeyGroup",
    "NotFound",
    "Postponement",
    "Rejection",
    "Stats",
    "Stream",
    "StreamFinished",
    "StreamReplaced",
    "StreamTail",
    "Tail",
    "TidemarkError",
    "Unavailable",
]
