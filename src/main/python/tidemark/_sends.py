"""The futures of `send`, and the failures that nobody has looked at."""

import threading
from collections import deque
from collections.abc import Callable
from concurrent.futures import Future
from contextlib import suppress

from ._runtime import POLL_S, log
from ._values import Appended
from ._waits import on_thread

FAILURES_KEPT_MAX = 100_000


class Sent(Future[Appended]):
    """Can't be cancelled. `result` and `exception` count as looking at a failure."""

    seen = False

    def __init__(self, sends: "Sends", stream: str) -> None:
        super().__init__()
        self._sends = sends
        self.stream = stream

    def cancel(self) -> bool:
        return False

    def result(self, timeout: float | None = None) -> Appended:
        self.exception(timeout)
        return super().result()

    def exception(self, timeout: float | None = None) -> BaseException | None:
        failure = super().exception(timeout)
        self.seen = True
        self._sends.unseen.pop(self, None)
        return failure

    def set_exception(self, exception: BaseException | None) -> None:
        if not self.done():
            self._sends.note(self)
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
        self.unseen: dict[Sent, None] = {}
        self._beyond_limit: Sent | None = None
        self._lock = threading.RLock()
        self._callbacks: deque[Callable[[], object]] = deque()
        self._calling: int | None = None

    def note(self, failed: Sent) -> None:
        if len(self.unseen) < FAILURES_KEPT_MAX:
            self.unseen[failed] = None
        else:
            self._beyond_limit = failed

    def raise_unseen(self) -> None:
        """Raises the oldest failure that nobody has looked at, and logs the number of the others."""
        last, self._beyond_limit = self._beyond_limit, None
        failed = [sent for sent in [*self.unseen, last] if sent and not sent.seen]
        failures = [failure for sent in failed if (failure := sent.exception())]
        if len(failures) > 1:
            streams = len({sent.stream for sent in failed})
            log.warning("%s%d sends to %d streams have failed", "over " if last else "", len(failures), streams)
        if failures:
            raise failures[0]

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
