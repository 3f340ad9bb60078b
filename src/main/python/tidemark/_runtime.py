"""The ports between the client's rules and its I/O.

The rules are coroutines, and are written once. Under asyncio they suspend as usual. For the blocking client, all that
they await blocks instead, so a coroutine runs to its end in one step, without an event loop.
"""

import logging
import math
import time
from collections.abc import Awaitable, Callable, Coroutine, Sequence
from contextlib import AbstractAsyncContextManager
from dataclasses import dataclass
from typing import Any, Protocol, TypeVar

from ._endpoint import Endpoint
from ._errors import Unavailable

T = TypeVar("T")
Job = Callable[[], Coroutine[Any, Any, None]]

log = logging.getLogger("tidemark")

CONNECT_S = 5.0
POLL_S = 0.1


class Stop(Protocol):
    """Such as an Event of threading, asyncio or multiprocessing."""

    def is_set(self) -> bool: ...


class Stopped(Exception):
    """A wait has ended, because nobody needs its result any more."""


class Overdue(Unavailable):
    """A wait has reached the deadline of its Watch."""


class Broken(Exception):
    """A connection has failed. `sent` is False if the server can't have got the request."""

    def __init__(self, cause: BaseException, sent: bool) -> None:
        super().__init__(str(cause) or type(cause).__name__)
        self.sent = sent


class Watch:
    """Ends a wait early. Whoever waits calls `check` every POLL_S."""

    def __init__(self, limit_s: float | None = None, stopped: Callable[[], bool] | None = None) -> None:
        self._stopped = stopped
        self.restart(limit_s)

    def restart(self, limit_s: float | None) -> None:
        self._deadline = math.inf if limit_s is None else time.monotonic() + limit_s

    def left_s(self) -> float:
        return self._deadline - time.monotonic()

    def is_idle(self) -> bool:
        return self._stopped is None and self._deadline == math.inf

    def check(self) -> None:
        if self._stopped and self._stopped():
            raise Stopped
        if self.left_s() <= 0:
            raise Overdue("the timeout is over")


@dataclass(slots=True)
class Request:
    method: str
    target: str
    """The path below the server's URL, with its query."""
    headers: dict[str, str]
    body: bytes | None
    watch: Watch
    silence_s: float


class Response(Protocol):
    status: int

    def header(self, name: str) -> str:
        """Empty if the response lacks the header."""

    def cookies(self) -> list[str]:
        """The headers Set-Cookie."""

    async def read(self) -> bytes: ...

    async def chunk(self) -> bytes:
        """Empty at the end."""

    async def close(self) -> None: ...


class Transport(Protocol):
    """A pool of HTTP connections. It raises Broken, or the exceptions of the request's Watch."""

    async def open(self, request: Request) -> Response: ...

    async def close(self) -> None: ...


class Slots(Protocol):
    """Limits the work that runs at once. It is no context manager, because Ctrl-C can come between entry and block."""

    async def run(self, work: Callable[[], Awaitable[T]]) -> T: ...


class Runtime(Protocol):
    """Threads, or the tasks of one event loop."""

    def transport(self, endpoint: Endpoint) -> Transport: ...

    def slots(self, count: int) -> Slots: ...

    def spawn(self, job: Job, on_cancel: Callable[[], None]) -> bool:
        """Starts a job after this call. False if Python is shutting down. `on_cancel` reports the end of the loop."""

    def warn(self, message: str) -> None:
        """Logs from a place where other callers may wait for this one."""

    async def sleep(self, seconds: float) -> None: ...

    async def token_from(self, function: Callable[[], object], watch: Watch) -> object: ...

    async def call(self, function: Callable[..., object], *args: object) -> object:
        """Runs a function of the user."""

    async def handle(
        self, work: Callable[[], Awaitable[object]], limit_s: float | None, on_overdue: Job
    ) -> BaseException | None:
        """Runs a handler to its end, and returns its failure or None. An interruption of the caller is raised."""

    def repeating(self, job: Job, period_s: float) -> AbstractAsyncContextManager[object]:
        """Repeats a job beside the block."""

    async def side_by_side(self, jobs: Sequence[Job]) -> None:
        """Waits for all jobs, and raises the first failure."""
