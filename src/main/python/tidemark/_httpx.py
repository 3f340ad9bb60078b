"""HTTP with httpx: for asyncio, and for blocking calls through a proxy."""

import functools
import logging
import os
import ssl
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any, TypeVar

from ._direct import shut_down
from ._endpoint import Endpoint, httpx
from ._errors import closed_error
from ._network import TIMES
from ._runtime import CONNECT_S, Broken, Request
from ._waits import aside, watched

T = TypeVar("T")

# If our requests were logged, a log handler that appends would feed itself. The program's own requests are logged.
_ours = ContextVar("tidemark_request", default=False)
for _part in ("connection", "http11", "proxy", "socks"):
    logging.getLogger(f"{httpx.__name__.replace('httpx', 'httpcore')}.{_part}").addFilter(lambda _: not _ours.get())


@contextmanager
def _io() -> Iterator[None]:
    _ours.set(True)
    try:
        yield
    except (httpx.RequestError, ssl.SSLError) as cause:
        unsent = isinstance(
            cause, httpx.ConnectError | httpx.ConnectTimeout | httpx.ProxyError | ssl.SSLCertVerificationError
        )
        raise Broken(cause, sent=not unsent) from cause
    finally:
        _ours.set(False)


def _pool(kind: Callable[..., T], endpoint: Endpoint) -> T:
    limits = httpx.Limits(max_connections=None, max_keepalive_connections=None, keepalive_expiry=TIMES.idle)
    try:
        return kind(verify=endpoint.tls, limits=limits, proxy=httpx.Proxy(endpoint.proxy) if endpoint.proxy else None)
    except ImportError as cause:
        raise ImportError(f"{endpoint.netloc} can't be reached{endpoint.via}: {cause}") from cause


# Parsing a URL is a tenth of the work of a request.
_url_of = functools.lru_cache(httpx.URL)


def _request_of(endpoint: Endpoint, request: Request) -> httpx.Request:
    url = _url_of(f"{endpoint.scheme}://{endpoint.netloc}{endpoint.prefix}{request.target}")
    limits = {"timeout": {"connect": CONNECT_S, "read": request.silence_s, "write": request.silence_s}}
    return httpx.Request(request.method, url, headers=request.headers, content=request.body, extensions=limits)


class _Head:
    def __init__(self, response: httpx.Response) -> None:
        self._response = response
        self.status = response.status_code

    def header(self, name: str) -> str:
        return str(self._response.headers.get(name, ""))

    def cookies(self) -> list[str]:
        return self._response.headers.get_list("Set-Cookie")


class AsyncTransport:
    def __init__(self, endpoint: Endpoint) -> None:
        self._endpoint = endpoint
        self._pool = _pool(httpx.AsyncHTTPTransport, endpoint)

    async def open(self, request: Request) -> "_AsyncResponse":
        async def step(work: Awaitable[T]) -> T:
            with _io():
                return await watched(work, request.watch)

        return _AsyncResponse(await step(self._pool.handle_async_request(_request_of(self._endpoint, request))), step)

    async def close(self) -> None:
        with _io():
            await self._pool.aclose()


class _AsyncResponse(_Head):
    def __init__(self, response: httpx.Response, step: Callable[[Awaitable[bytes]], Awaitable[bytes]]) -> None:
        super().__init__(response)
        self._step = step
        self._chunks = response.aiter_bytes()

    async def read(self) -> bytes:
        return await self._step(self._response.aread())

    async def chunk(self) -> bytes:
        return await self._step(self._next())

    async def _next(self) -> bytes:
        return await anext(self._chunks, b"")

    async def close(self) -> None:
        with _io():
            await self._response.aclose()


class ProxyTransport:
    """Blocks. httpx can't be interrupted, so each wait runs on a thread that the caller can leave behind."""

    def __init__(self, endpoint: Endpoint) -> None:
        self._endpoint = endpoint
        self._pool = _pool(httpx.HTTPTransport, endpoint)
        self._closed = False

    async def open(self, request: Request) -> "_ProxyResponse":
        def check() -> None:
            if self._closed:
                raise Broken(closed_error(), sent=True)
            request.watch.check()

        def step(work: Callable[[], T], discard: Callable[[T], Any] | None = None) -> T:
            with _io():
                return aside(work, check, discard)

        sent = _request_of(self._endpoint, request)
        return _ProxyResponse(step(lambda: self._pool.handle_request(sent), httpx.Response.close), step)

    async def close(self) -> None:
        self._closed = True
        with _io():
            self._pool.close()


class _ProxyResponse(_Head):
    def __init__(self, response: httpx.Response, step: Callable[[Callable[[], bytes]], bytes]) -> None:
        super().__init__(response)
        self._step = step
        self._chunks = response.iter_bytes()
        self._pid = os.getpid()

    async def read(self) -> bytes:
        return self._step(self._response.read)

    async def chunk(self) -> bytes:
        return self._step(lambda: next(self._chunks, b""))

    async def close(self) -> None:
        # After a whole response, the connection is back in the pool.
        if not self._response.is_closed and (stream := self._response.extensions.get("network_stream")):
            shut_down(stream.get_extra_info("socket"), self._pid)
        with _io():
            self._response.close()
