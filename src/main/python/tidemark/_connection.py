"""Requests to one server: tokens, failures and retries."""

import asyncio
import functools
import logging
import math
import os
import random
import re
import ssl
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from contextlib import aclosing, asynccontextmanager, contextmanager, suppress
from typing import Any, TypeVar

import httpx

from ._callbacks import invoke
from ._errors import AccessDenied, TidemarkError, Unavailable, error_of
from ._wire import NDJSON, Json, MessageParser, parse, written

T = TypeVar("T")
Receive = Callable[[], Awaitable[list[Json]]]
Token = str | Callable[[], str | Awaitable[str]] | None

log = logging.getLogger("tidemark")

# Longer than the 15 s between heartbeats, and than a waiting take.
SILENCE_S = 30.0
CONNECT_S = 5.0
PAUSE_S_MIN = 0.05
PAUSE_S_MAX = 5.0
REQUESTS_MAX = 16


class Backoff:
    """The pauses between the tries of one call."""

    def __init__(self, limit_s: float) -> None:
        self._limit_s = limit_s
        self.reset()

    def reset(self) -> None:
        # The wall clock also counts a machine's sleep, during which the server may forget a request.
        self._deadline = time.time() + self._limit_s
        self._pause_s = PAUSE_S_MIN
        self._warned = False

    async def pause(self, error: TidemarkError) -> None:
        """Waits for the next try, or raises the error if there is none."""
        left_s = self._deadline - time.time()
        if not error.retryable or left_s <= 0:
            raise error
        if self._pause_s > PAUSE_S_MIN and not self._warned:
            self._warned = True
            log.warning("retrying: %s", error)
        asked_s = error.problem.get("retry_after_ms", 0) / 1000
        await asyncio.sleep(min(left_s, asked_s + self._pause_s * random.uniform(0.5, 1)))
        self._pause_s = min(2 * self._pause_s, PAUSE_S_MAX)
        if time.time() > self._deadline + SILENCE_S:
            raise error


async def retry(attempt: Callable[[], Awaitable[T]], limit_s: float) -> T:
    backoff = Backoff(limit_s)
    while True:
        try:
            return await attempt()
        except TidemarkError as error:
            await backoff.pause(error)


def cancel(task: asyncio.Task[T]) -> asyncio.Task[T]:
    """Cancels until the task has ended, because httpx can swallow a cancellation while it connects."""
    if task.cancel():
        task.get_loop().call_later(1, cancel, task)
    return task


class Connection:
    """A pool of HTTP connections, owned by one event loop."""

    def __init__(self, url: str | None, token: Token, retry_for: float, verify: ssl.SSLContext | bool) -> None:
        if url is None:
            url = os.environ.get("TIDEMARK_URL") or "http://127.0.0.1:8440"
            token = token or os.environ.get("TIDEMARK_TOKEN")
        if not re.match(r"https?://[^/]", url):
            raise ValueError("the URL must begin with http:// or https://, as in http://127.0.0.1:8440")
        if not 0 <= retry_for <= 600:
            raise ValueError("retry_for must be 0 to 600 seconds, because the server forgets older requests")
        self.retry_for = retry_for
        # Only short requests take a slot, so that subscriptions and workers can't starve them.
        self.slots = asyncio.Semaphore(REQUESTS_MAX)
        self._renew = token if callable(token) else None
        self._token = _checked(token) if token and not callable(token) else None
        self._renewing = asyncio.Lock()
        self._reading: set[asyncio.Task[None]] = set()
        # Parsing a URL is a tenth of the work of a request.
        self._url_of = functools.lru_cache(lambda path: httpx.URL(url.rstrip("/") + path))
        self._http = httpx.AsyncClient(
            verify=verify,
            timeout=httpx.Timeout(SILENCE_S, connect=CONNECT_S),
            limits=httpx.Limits(max_connections=None, max_keepalive_connections=None),
            # A compressed chunk could unpack to any size.
            headers={"Accept-Encoding": "identity"},
        )

    async def close(self) -> None:
        await asyncio.gather(*map(cancel, self._reading), return_exceptions=True)
        await self._http.aclose()

    async def call(self, method: str, path: str, **params: object) -> Json:
        """Makes a short request that is safe to repeat."""

        async def attempt() -> Json:
            async with self.slots:
                return await self.once(method, path, params=written(params))

        return await retry(attempt, self.retry_for)

    async def once(self, method: str, path: str, **request: Any) -> Json:
        async with self._open(method, path, **request) as response:
            body = await response.aread()
            return {} if response.status_code == 204 else parse(body)

    @contextmanager
    def messages(self, path: str, accept: str, params: Json) -> Iterator[Receive]:
        """Opens a streamed response, and reads one chunk ahead. Receiving beyond its end raises.

        A task owns the response, so that leaving never waits: asyncio closes abandoned generators in any order.
        """
        arrived: asyncio.Queue[list[Json] | BaseException] = asyncio.Queue()

        def ended(task: asyncio.Task[None]) -> None:
            self._reading.discard(task)
            anchor.cancel()
            failure = TidemarkError("the client is closed") if task.cancelled() else task.exception()
            arrived.put_nowait(failure or Unavailable("the response was cut off"))

        async def receive() -> list[Json]:
            messages = await arrived.get()
            arrived.task_done()
            if isinstance(messages, BaseException):
                raise messages
            return messages

        reading = asyncio.create_task(self._read(path, accept, params, arrived))
        self._reading.add(reading)
        # The loop holds tasks weakly. Without this, a program that exits in mid-read would print a destroyed task.
        anchor = reading.get_loop().call_later(math.inf, reading.cancel)
        reading.add_done_callback(ended)
        try:
            yield receive
        finally:
            cancel(reading)

    async def _read(
        self, path: str, accept: str, params: Json, into: asyncio.Queue[list[Json] | BaseException]
    ) -> None:
        parser = MessageParser(b"" if accept == NDJSON else b"data:")
        async with self._open("GET", path, params=written(params), headers={"Accept": accept}) as response:
            if not response.headers.get("Content-Type", "").startswith(accept):
                raise TidemarkError(f"the response isn't {accept}; check the URL")
            async for chunk in response.aiter_bytes():
                messages = parser.feed(chunk)
                problem = next((message for message in messages if message.get("type") == "error"), None)
                into.put_nowait(messages[: messages.index(problem)] if problem else messages)
                if problem:
                    error = error_of(problem)
                    error.retryable |= error.status == 401 and self._renew is not None
                    raise error
                await into.join()

    @asynccontextmanager
    async def _open(
        self, method: str, path: str, params: Json | None = None, **fields: Any
    ) -> AsyncIterator[httpx.Response]:
        request = self._http.build_request(method, self._url_of(path), params=params or None, **fields)
        try:
            token = self._token or await self._token_after(None)
            response = await self._send(request, token)
            if response.status_code == 401 and self._renew:
                await response.aclose()
                response = await self._send(request, await self._token_after(token))
            async with aclosing(response):
                if not response.is_success:
                    raise await _refusal(response)
                yield response
        except (httpx.RequestError, ssl.SSLError) as cause:
            unsent = isinstance(cause, httpx.ConnectError | httpx.ConnectTimeout)
            error = TidemarkError if "CERTIFICATE_VERIFY_FAILED" in str(cause) else Unavailable
            message = f"no response from {request.url.netloc.decode()}: {str(cause) or type(cause).__name__}"
            raise error(message, stored="no" if unsent else "unknown") from cause

    async def _send(self, request: httpx.Request, token: str | None) -> httpx.Response:
        if self._http.is_closed:
            raise TidemarkError("the client is closed")
        if token:
            request.headers["Authorization"] = f"Bearer {token}"
        return await self._http.send(request, stream=True)

    async def _token_after(self, refused: str | None) -> str | None:
        """Renews the token, unless another request has done so meanwhile."""
        async with self._renewing:
            if self._renew and self._token == refused:
                try:
                    token = await invoke(self._renew)
                except Exception as cause:
                    raise Unavailable(f"the token function failed: {cause!r}") from cause
                self._token = _checked(token)
            return self._token


def _checked(token: object) -> str:
    if not isinstance(token, str) or not re.fullmatch(r"[ -~]+", token.strip()):
        raise AccessDenied("a token must be a str of printable ASCII")
    return token.strip()


async def _refusal(response: httpx.Response) -> TidemarkError:
    problem: Json = {}
    if response.headers.get("Content-Type", "").startswith("application/problem+json"):
        with suppress(TidemarkError):
            problem = parse(await response.aread())
    with suppress(KeyError, ValueError):
        problem.setdefault("retry_after_ms", 1000 * int(response.headers["Retry-After"]))
    return error_of(problem | {"status": response.status_code})
