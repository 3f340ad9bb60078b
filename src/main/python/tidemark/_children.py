"""The ends of a process that skip `atexit`: that of a child of `multiprocessing`, and `os._exit`."""

import functools
import multiprocessing
import os
import threading
from collections.abc import Callable
from contextlib import suppress
from multiprocessing import util
from typing import NoReturn

# Above that of queues, which a log handler may need.
_PRIORITY = 100


def at_end_of_children(step: Callable[[], None]) -> None:
    """Runs a step when this process, if it is a child, or any later child ends normally."""

    def register(step: Callable[[], None]) -> None:
        util.Finalize(None, _after_threads, (step,), exitpriority=_PRIORITY)

    # A child begins without finalizers.
    util.register_after_fork(step, register)
    if multiprocessing.parent_process():
        register(step)


@functools.cache
def before_os_exit(step: Callable[[], None], limit_s: float) -> None:
    """Wraps `os._exit`, with which job queues such as RQ end each job's process. Nothing else runs at that call."""
    plain_exit = os._exit

    @functools.wraps(plain_exit)
    def exit_after_step(status: int) -> NoReturn:
        try:
            # The caller may hold a lock that the step needs.
            thread = threading.Thread(target=step, name="tidemark-exit", daemon=True)
            thread.start()
            thread.join(limit_s)
        finally:
            plain_exit(status)

    os._exit = exit_after_step


def _after_threads(step: Callable[[], None]) -> None:
    """Finalizers may run before the program's threads have ended. Some of those end only after the main thread."""

    def last() -> None:
        while threads := _other_threads():
            threads[0].join()
        step()

    if _other_threads():
        with suppress(RuntimeError):
            threading.Thread(target=last, name="tidemark-exit", daemon=False).start()
            return
    step()


def _other_threads() -> list[threading.Thread]:
    own = (threading.current_thread(), threading.main_thread())
    return [thread for thread in threading.enumerate() if thread.is_alive() and not thread.daemon and thread not in own]
