"""The blocking client's part in one process."""

import atexit
import os
import threading
import time
import weakref
from collections.abc import Awaitable, Callable
from concurrent.futures import Future
from typing import TypeVar

from ._append import Append
from ._children import at_end_of_children, before_os_exit
from ._connection import renewing
from ._endpoint import Endpoint
from ._errors import Unavailable
from ._network import TIMES
from ._runtime import POLL_S, Watch, log
from ._sends import Sends, Sent
from ._session import Session
from ._threads import Threads, run
from ._values import Appended

T = TypeVar("T")

EXIT_S = 5.0

_sending: "weakref.WeakSet[ProcessSession]" = weakref.WeakSet()


class _Awaited:
    """The outcome of a blocking call. Ctrl-C can leave the lock of a Future held, which would stop the senders."""

    def __init__(self) -> None:
        self._outcomes: list[Appended | BaseException] = []
        self._pending = threading.Lock()
        self._pending.acquire()

    def done(self) -> bool:
        return bool(self._outcomes)

    def set_result(self, outcome: Appended | BaseException) -> None:
        self._outcomes.append(outcome)
        if self._outcomes[0] is outcome:
            self._pending.release()

    set_exception = set_result

    def wait(self, seconds: float) -> None:
        self._pending.acquire(timeout=seconds)

    def result(self) -> Appended:
        if isinstance(self._outcomes[0], BaseException):
            raise self._outcomes[0]
        return self._outcomes[0]


class ProcessSession(Session):
    """A signal handler or finalizer may call the client in the middle of its own thread's call, which can't go on.

    Such an inner call uses a spare session, with another producer. An inner `flush` or `close` runs afterwards.
    """

    def __init__(self, endpoint: Endpoint, buffer_bytes: int) -> None:
        super().__init__(endpoint, Threads())
        self._pid = os.getpid()
        self._buffer_bytes = buffer_bytes
        self._sends = Sends(self)
        self._spare: ProcessSession | None = None
        self._inside: dict[int, list[Callable[[], None]]] = {}
        """The threads that are in a call, and what each does afterwards."""
        _sending.add(self)

    def enter(self, work: Callable[["ProcessSession"], T]) -> T:
        thread = threading.get_ident()
        if thread in self._inside:
            self.connection.check_open()
            self._spare = self._spare or ProcessSession(self.connection.endpoint, self._buffer_bytes)
            return self._spare.enter(work)
        afterwards: list[Callable[[], None]] = []
        try:
            self._inside[thread] = afterwards
            return work(self)
        finally:
            del self._inside[thread]
            for step in afterwards:
                step()

    def run(self, work: Callable[[Session], Awaitable[T]]) -> T:
        return self.enter(lambda session: run(work(session)))

    def append(self, call: Append) -> Appended:
        call.warnings = []
        appended = self.enter(lambda session: session._append(call))
        for warning in call.warnings:
            log.warning("%s", warning)
        return appended

    def send(self, call: Append) -> Future[Appended]:
        before_os_exit(_end_all, EXIT_S + 1)
        if renewing.get():
            return self._send(call)  # A token function runs outside the writer's lock.
        return self.enter(lambda session: session._send(call))

    def flush(self) -> None:
        if not self._defers(self.flush):
            self.run(Session.drain)
            self._sends.await_callbacks()
            if self._spare:
                self._spare.flush()
            self._sends.raise_unseen()

    def close(self) -> None:
        if self._defers(self.close):
            return
        try:
            self.run(Session.wind_down)
            self._sends.await_callbacks()
            self.flush()
        finally:
            self.writer.abandon("the client is closed")
            run(self.connection.close())
            if self._spare:
                self._spare.close()

    def end_with_program(self, limit: Watch) -> None:
        if self._pid != os.getpid():
            return
        sends = [call.outcome for call in self.writer.open_calls() if isinstance(call.outcome, Sent)]
        run(self.until(lambda: limit.left_s() <= 0 or all(sent.done() for sent in reversed(sends))))
        self._sends.log.write_rest()
        if not all(sent.done() for sent in sends):
            for sent in sends:
                sent.is_logged = False  # The next line warns of them.
            self.writer.abandon("the program has ended; call flush or close")

    def _defers(self, step: Callable[[], None]) -> bool:
        afterwards = self._inside.get(threading.get_ident())
        if afterwards is not None:
            afterwards.append(step)
        return afterwards is not None

    def _append(self, call: Append) -> Appended:
        call.outcome = outcome = _Awaited()
        try:
            run(self.writer.lead(call))
            while not outcome.done():
                run(self.writer.assist())
                outcome.wait(POLL_S)
        except BaseException:
            self.writer.give_up(call)
            raise
        return outcome.result()

    def _send(self, call: Append) -> Future[Appended]:
        self.connection.check_open()
        if not self._has_room(call):
            self._await_room(call)
        call.outcome = sent = Sent(self._sends, call.stream)
        try:
            self.writer.add(call)
        except BaseException:
            sent.seen = True
            self.writer.give_up(call)
            raise
        return sent

    def _has_room(self, call: Append) -> bool:
        return self.writer.open_bytes + call.weight <= self._buffer_bytes or not self.writer.open

    def _await_room(self, call: Append) -> None:
        endpoint = self.connection.endpoint
        limit = Watch(endpoint.timeout or endpoint.retry_for or TIMES.silence)

        def fits() -> bool:
            if limit.left_s() <= 0:
                raise Unavailable(f"the buffer of {self._buffer_bytes} bytes stays full; see buffer_bytes")
            return self._has_room(call)

        run(self.until(fits))
        call.called_s = time.monotonic()


@atexit.register
def _end_all() -> None:
    limit = Watch(EXIT_S)
    for session in list(_sending):
        session.end_with_program(limit)


at_end_of_children(_end_all)
