"""Warns of the failed appends that nobody looks at."""

import math
import threading
import time
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass
from typing import NamedTuple

from ._runtime import log

# The time that a program has to look at a failure.
GRACE_S = 1.0
TICK_S = 1.0
REPEAT_S = 60.0
# Beyond this number, the oldest failure loses the rest of its grace.
FRESH_MAX = 100_000
STREAMS_MAX = 10_000
STREAMS_SHOWN_MAX = 5


class _Writing(threading.local):
    now = False


_writing = _Writing()


def is_writing() -> bool:
    """True within a warning. The appends of a log handler aren't logged, or each warning would cause the next."""
    return _writing.now


class _Failure(NamedTuple):
    stream: str
    cause: str
    is_unseen: Callable[[], bool]
    at_s: float


@dataclass(slots=True)
class _Count:
    """The failures of a stream since its last warning."""

    first: _Failure
    last: _Failure
    failures: int = 0

    def text(self) -> str:
        cause = "".join(char if char.isprintable() else " " for char in self.first.cause)
        return f"{self.failures} to {self.first.stream!r} ({cause})"


class FailureLog:
    """The first failures of a stream are logged after a second or two. Further ones share one line a minute.

    `plan` has a function called after TICK_S, and returns False if it can't.
    """

    def __init__(
        self, calls: str, plan: Callable[[Callable[[], None]], bool], clock: Callable[[], float] = time.monotonic
    ) -> None:
        self._calls = calls
        self._plan = plan
        self._clock = clock
        self._lock = threading.RLock()
        self._ticks = False
        self._fresh: deque[_Failure] = deque()
        self._counts: dict[str, _Count] = {}
        self._of_further_streams = 0
        self._warned: set[str] = set()
        """The streams that have had a warning in this minute."""
        self._minute_began_s = 0.0

    def add(self, stream: str, failure: BaseException, is_unseen: Callable[[], bool]) -> None:
        with self._lock:
            self._fresh.append(_Failure(stream, str(failure) or repr(failure), is_unseen, self._clock()))
            if len(self._fresh) > FRESH_MAX:
                self._count(self._fresh.popleft())
            self._ticks = self._ticks or self._plan(self._tick)

    def write_rest(self) -> None:
        """Logs all that waits, at the end of a program or loop."""
        with self._lock:
            self._count_until(math.inf)
            line = self._take_line(with_repeats=True)
        _write(line)

    def _tick(self) -> None:
        try:
            with self._lock:
                now_s = self._clock()
                self._count_until(now_s - GRACE_S)
                if is_new_minute := not self._warned or now_s - self._minute_began_s >= REPEAT_S:
                    self._warned.clear()
                    self._minute_began_s = now_s
                line = self._take_line(with_repeats=is_new_minute)
            _write(line)
        finally:
            with self._lock:
                self._ticks = bool(self._fresh or self._counts) and self._plan(self._tick)

    # These need the lock.

    def _count_until(self, time_s: float) -> None:
        while self._fresh and self._fresh[0].at_s <= time_s:
            self._count(self._fresh.popleft())

    def _count(self, failure: _Failure) -> None:
        if not failure.is_unseen():
            return
        if len(self._counts) >= STREAMS_MAX and failure.stream not in self._counts:
            self._of_further_streams += 1
            return
        count = self._counts.setdefault(failure.stream, _Count(failure, failure))
        count.last = failure
        count.failures += 1

    def _take_line(self, with_repeats: bool) -> str | None:
        due = []
        for stream, count in list(self._counts.items()):
            if not count.first.is_unseen() and not count.last.is_unseen():
                del self._counts[stream]  # A flush has raised these, or the program has caught up with its futures.
            elif with_repeats or stream not in self._warned:
                due.append(self._counts.pop(stream))
                if len(self._warned) < STREAMS_MAX:
                    self._warned.add(stream)
        parts = [count.text() for count in due[:STREAMS_SHOWN_MAX]]
        if others := self._of_further_streams + sum(count.failures for count in due[STREAMS_SHOWN_MAX:]):
            parts.append(f"{others} to other streams")
        self._of_further_streams = 0
        return f"{self._calls} have failed unseen: {', '.join(parts)}" if parts else None


def _write(line: str | None) -> None:
    if line:
        _writing.now = True
        try:
            log.warning("%s", line)
        finally:
            _writing.now = False
