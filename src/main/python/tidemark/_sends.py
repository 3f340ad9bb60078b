"""The futures of `send`, and the failures that nobody has looked at."""

import threading
import time
from collections import deque
from collections.abc import Callable
from concurrent.futures import Future
from contextlib import suppress
from dataclasses import dataclass

from ._failures import TICK_S, FailureLog, is_writing
from ._runtime import POLL_S, log
from ._values import Appended
from ._waits import on_thread

FAILURES_KEPT_MAX = 1000


@dataclass(eq=False, slots=True)
class _Failure:
    stream: str
    error: BaseException
    since_flush: "_Unseen"
    seen: bool = False

    def is_unseen(self) -> bool:
        return not self.seen and not self.since_flush.raised


class _Unseen:
    """The failures since the last flush that nobody has looked at. Only the oldest ones and the newest are kept."""

    def __init__(self) -> None:
        self.count = 0
        self.oldest: dict[_Failure, None] = {}
        self.newest: _Failure | None = None
        self.raised = False


class Sent(Future[Appended]):
    """Can't be cancelled. `result` and `exception` count as looking at a failure."""

    seen = False
    failure: _Failure | None = None

    def __init__(self, sends: "Sends", stream: str) -> None:
        super().__init__()
        self._sends = sends
        self.stream = stream
        self.is_logged = not is_writing()

    def cancel(self) -> bool:
        return False

    def result(self, timeout: float | None = None) -> Appended:
        self.exception(timeout)
        return super().result()

    def exception(self, timeout: float | None = None) -> BaseException | None:
        failure = super().exception(timeout)
        if self.failure:
            self._sends.note_seen(self.failure)
        return failure

    def set_exception(self, exception: BaseException | None) -> None:
        if exception and not self.done() and not self.seen:
            self._sends.note(self, exception)
        super().set_exception(exception)

    def add_done_callback(self, fn: Callable[[Future[Appended]], object]) -> None:
        if self.done():
            super().add_done_callback(fn)
        else:
            super().add_done_callback(lambda _: self._sends.call_back(fn, self))


class Sends:
    """Callbacks run in turn on a thread of their own, so that one that blocks or calls the client stops no sender."""

    def __init__(self, session: object) -> None:
        self._session = session  # Open sends keep the session of a dropped client, so that the exit waits for them.
        self.log = FailureLog("sends", _plan)
        self._unseen = _Unseen()
        self._lock = threading.RLock()
        self._callbacks: deque[Callable[[], object]] = deque()
        self._calling: int | None = None

    def note(self, failed: Sent, error: BaseException) -> None:
        _drop_frames(error)
        with self._lock:
            unseen = self._unseen
            failed.failure = unseen.newest = failure = _Failure(failed.stream, error, unseen)
            unseen.count += 1
            if len(unseen.oldest) < FAILURES_KEPT_MAX:
                unseen.oldest[failure] = None
        if failed.is_logged:
            self.log.add(failed.stream, error, failure.is_unseen)

    def note_seen(self, failure: _Failure) -> None:
        with self._lock:
            if not failure.seen:
                failure.seen = True
                failure.since_flush.count -= 1
                failure.since_flush.oldest.pop(failure, None)

    def raise_unseen(self) -> None:
        """Raises the oldest failure that nobody has looked at, and logs the number of the others."""
        with self._lock:
            unseen, self._unseen = self._unseen, _Unseen()
            unseen.raised = True
            count, kept, newest = unseen.count, list(unseen.oldest), unseen.newest
            unseen.oldest.clear()
        if count > 1:
            streams = len({failure.stream for failure in kept}) or 1
            log.warning("%d sends to %d%s streams have failed", count, streams, " or more" if count > len(kept) else "")
        if count and newest:
            raise (kept[0] if kept else newest).error

    def call_back(self, callback: Callable[[Sent], object], sent: Sent) -> None:
        self._enqueue(lambda: callback(sent))

    def await_callbacks(self) -> None:
        if self._callbacks and self._calling != threading.get_ident():
            reached = threading.Event()
            self._enqueue(reached.set)
            while not reached.wait(POLL_S):
                pass  # On Windows, Ctrl-C ends no wait without a limit.

    def _enqueue(self, callback: Callable[[], object]) -> None:
        with self._lock:
            self._callbacks.append(callback)
            if len(self._callbacks) > 1:
                return
            with suppress(RuntimeError):
                on_thread(self._call_all)
                return
        self._call_all()

    def _call_all(self) -> None:
        self._calling = threading.get_ident()
        while True:
            try:
                self._callbacks[0]()
            except BaseException:
                log.exception("a callback of send has failed")
            with self._lock:
                self._callbacks.popleft()
                if not self._callbacks:
                    self._calling = None
                    return


def _plan(tick: Callable[[], None]) -> bool:
    def later() -> None:
        time.sleep(TICK_S)
        tick()

    try:
        on_thread(later)
    except RuntimeError:
        return False
    return True


def _drop_frames(error: BaseException) -> None:
    """The frames of a sender hold the payloads of its request."""
    chain = [error]
    while (cause := chain[-1].__cause__) and cause not in chain:
        chain.append(cause)
    for link in chain:
        link.__traceback__ = link.__context__ = None
