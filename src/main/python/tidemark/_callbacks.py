"""Calls the functions of users."""

import asyncio
import inspect
from collections.abc import Callable
from concurrent.futures import Executor
from contextvars import copy_context
from typing import TypeVar

T = TypeVar("T")


class NotRun(TypeError):
    """A function has returned a coroutine or generator that nobody will run. That must not pass for success."""


def ran(result: object) -> object:
    if inspect.iscoroutine(result):
        result.close()
        raise NotRun(
            f"{result.__qualname__} is async, but a plain function is needed; AsyncClient takes async handlers"
        )
    if inspect.isgenerator(result) or inspect.isasyncgen(result):
        raise NotRun(f"{result.__qualname__} is a generator, so calling it does nothing")
    return result


def call(function: Callable[..., object], *args: object) -> object:
    """Calls a plain function for a future, which can't carry a StopIteration and would never complete."""
    try:
        return function(*args)
    except StopIteration as cause:
        raise RuntimeError("the function raised StopIteration") from cause


async def invoke(function: Callable[..., object], *args: object, pool: Executor | None = None) -> object:
    """Runs a function of either kind. A plain one gets a thread, so that it can't block the event loop."""
    if inspect.iscoroutinefunction(function):
        return ran(await function(*args))
    context = copy_context()
    running = asyncio.get_running_loop().run_in_executor(pool, lambda: context.run(call, function, *args))
    result = await to_its_end(running)
    return ran(await result if inspect.isawaitable(result) else result)


async def to_its_end(running: asyncio.Future[T]) -> T:
    """Awaits work that can't be interrupted. A cancellation takes effect when that work has ended."""
    try:
        return await asyncio.shield(running)
    except asyncio.CancelledError:
        await asyncio.gather(running, return_exceptions=True)
        raise


def check_handler(handler: Callable[..., object]) -> None:
    """Refuses a handler that can't take an event, before it has used up the deliveries of any."""
    try:
        inspect.signature(handler, follow_wrapped=False).bind(None)
    except ValueError:
        pass  # Some built-in functions have no signature.
    except TypeError as cause:
        raise TypeError(f"the handler must be a function that takes one event: {cause}") from None
