"""Blocking HTTP without a proxy. `http.client` takes a fraction of the processor time of httpx, and logs nothing."""

import http.client
import io
import ipaddress
import math
import os
import re
import select
import socket
import time
import traceback
from collections import deque
from collections.abc import Callable
from contextlib import ExitStack, suppress
from functools import partial
from types import FrameType
from typing import Any, NoReturn

from ._endpoint import Endpoint
from ._network import TIMES
from ._runtime import CONNECT_S, POLL_S, Broken, Overdue, Request, Watch
from ._waits import aside

CHUNK_BYTES = 64 << 10
_FAILURES = (OSError, http.client.HTTPException)
_USUAL_HEAD = re.compile(rb"HTTP/1\.1 (20[01]) \w*\r\n((?:[\w-]+: [!-~][ -~]*\r\n){1,50})\r\n")


def _is_programs(error: BaseException) -> bool:
    """True for the TimeoutError of a program's own alarm, which its signal handler raises within our wait."""
    if not isinstance(error, TimeoutError) or error.errno:
        return False
    *_, (origin, _line) = traceback.walk_tb(error.__traceback__)
    # A signal handler gets the frame that it has interrupted, perhaps within *args.
    values = [*origin.f_locals.values()]
    values += [item for value in values if type(value) is tuple for item in value]
    return not str(error).endswith("timed out") or any(isinstance(value, FrameType) for value in values)


def _fail(cause: BaseException, sent: bool) -> NoReturn:
    if _is_programs(cause):
        raise cause
    raise Broken(cause, sent) from cause


def _share_s(watch: Watch, tries: int) -> float:
    return max(POLL_S, min(CONNECT_S, watch.left_s() / tries))


def _is_address(host: str) -> bool:
    with suppress(ValueError):
        return bool(ipaddress.ip_address(host))
    return False


def _connect_within(host: str, port: int, watch: Watch) -> socket.socket:
    """A lookup can't be interrupted, so under a time limit it runs on a thread. The addresses share the time left."""
    look_up = partial(socket.getaddrinfo, host, port, 0, socket.SOCK_STREAM)
    addresses = look_up() if watch.left_s() == math.inf or _is_address(host) else aside(look_up, watch.check)
    failure = OSError(f"{host} has no address")
    for index, (family, kind, protocol, _, address) in enumerate(addresses):
        if index:
            watch.check()
        try:
            with ExitStack() as unless_connected:
                peer = unless_connected.enter_context(socket.socket(family, kind, protocol))
                peer.settimeout(_share_s(watch, len(addresses) - index))
                peer.connect(address)
                unless_connected.pop_all()
                return peer
        except OSError as error:
            if _is_programs(error):
                raise
            failure = error
    raise failure


def shut_down(peer: socket.socket, owner_pid: int) -> None:
    """Ends a connection that a forked child has too, which `close` doesn't. A child leaves its parent's alone."""
    if os.getpid() == owner_pid:
        with suppress(OSError):
            peer.shutdown(socket.SHUT_RDWR)


class DirectTransport:
    """Takes no lock, so that a signal handler can make a request in the middle of another."""

    def __init__(self, endpoint: Endpoint) -> None:
        self._endpoint = endpoint
        self._idle: deque[_Line] = deque()
        self.closed = False

    async def open(self, request: Request) -> "_Response":
        line = self._reuse() or self._connect(request)
        try:
            return _Response(self, line, line.exchange(self, request, self._endpoint.prefix))
        except BaseException as cause:
            line.hang_up()
            if isinstance(cause, _FAILURES):
                _fail(cause, sent=True)
            raise

    async def close(self) -> None:
        self.closed = True
        while line := self._reuse():
            line.hang_up()

    def keep(self, line: "_Line") -> None:
        line.used_s = time.monotonic()
        self._idle.append(line)
        with suppress(IndexError):
            if self.closed or line.used_s - self._idle[0].used_s > TIMES.idle:
                self._idle.popleft().hang_up()

    def _reuse(self) -> "_Line | None":
        try:
            while not (line := self._idle.pop()).is_usable():
                line.hang_up()
        except IndexError:
            return None
        return line

    def _connect(self, request: Request) -> "_Line":
        endpoint = self._endpoint
        try:
            peer = _connect_within(endpoint.host, endpoint.port, request.watch)
            peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            if endpoint.scheme == "https":
                peer.settimeout(_share_s(request.watch, 1))
                endpoint.tls.set_alpn_protocols(["http/1.1"])
                peer = endpoint.tls.wrap_socket(peer, server_hostname=endpoint.host)
        except (OSError, Overdue) as cause:
            _fail(cause, sent=False)
        peer.settimeout(POLL_S)
        return _Line(peer, endpoint)


class _Line:
    """One connection."""

    def __init__(self, peer: socket.socket, endpoint: Endpoint) -> None:
        self._peer = peer
        self._pid = os.getpid()
        self._http = http.client.HTTPConnection(endpoint.host, endpoint.port)
        self._http.response_class = _Incoming
        self.used_s = 0.0

    def exchange(self, transport: DirectTransport, request: Request, prefix: str) -> http.client.HTTPResponse:
        watched = _WatchedSocket(self._peer, transport, request)
        self._http.sock = outgoing = _Outgoing(watched)
        try:
            self._http.request(request.method, prefix + request.target, request.body, request.headers)
            outgoing.flush()
            is_cut_short = bool(watched.early)
            response = self._http.getresponse()
            response.will_close |= is_cut_short
            return response
        finally:
            self._http.sock = None

    def is_usable(self) -> bool:
        """An idle connection is readable only if the server has closed it."""
        if time.monotonic() - self.used_s > TIMES.idle:
            return False
        if not hasattr(select, "poll"):
            return not select.select([self._peer], [], [], 0)[0]
        poll = select.poll()
        poll.register(self._peer, select.POLLIN)
        return not poll.poll(0)

    def hang_up(self) -> None:
        shut_down(self._peer, self._pid)
        self._peer.close()

    def __del__(self) -> None:
        with suppress(AttributeError):
            self._peer.close()


class _WatchedSocket(io.RawIOBase):
    """Waits in short steps, so that a stop, a timeout or the client's end interrupts the wait."""

    def __init__(self, peer: socket.socket, transport: DirectTransport, request: Request) -> None:
        self._peer = peer
        self._transport = transport
        self._request = request
        self._checked_s = time.monotonic()
        self.early = b""
        """The beginning of a response that came before the end of the request."""

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        if not self.early:
            return self._patiently(self._peer.recv_into, buffer)
        count = min(len(buffer), len(self.early))
        buffer[:count], self.early = self.early[:count], self.early[count:]
        return count

    def write(self, buffer: Any) -> int:
        return self._patiently(self._send, buffer)

    def _send(self, buffer: Any) -> int:
        """A write that stalls looks for a response, because a peer that refuses the body may stop reading."""
        try:
            return self._peer.send(buffer)
        except TimeoutError as error:
            if error.errno or _is_programs(error):
                raise
        self._peer.settimeout(POLL_S / 100)
        try:
            self.early = self._peer.recv(CHUNK_BYTES)
        finally:
            self._peer.settimeout(POLL_S)
        raise ConnectionAbortedError("the peer takes no more of the request")

    def _patiently(self, step: Callable[[Any], int], buffer: Any) -> int:
        began_s = now_s = time.monotonic()
        while True:
            if now_s - self._checked_s >= POLL_S:
                self._checked_s = now_s
                if self._transport.closed:
                    raise ConnectionAbortedError("the client is closed")
                self._request.watch.check()
            try:
                return step(buffer)
            except TimeoutError as error:
                now_s = time.monotonic()
                if error.errno or now_s - began_s > self._request.silence_s or _is_programs(error):
                    raise


class _Outgoing:
    """The socket as `http.client` sees it. Head and body go out together, so that the server wakes once."""

    def __init__(self, watched: _WatchedSocket) -> None:
        self._watched = watched
        self._pieces: list[bytes] = []
        self.sendall = self._pieces.append

    def flush(self) -> None:
        rest = memoryview(b"".join(self._pieces))
        try:
            while rest:
                rest = rest[self._watched.write(rest[:CHUNK_BYTES]) :]
        except OSError as error:
            # A server that refuses a body may respond and hang up before its end.
            if isinstance(error, TimeoutError):
                raise

    def makefile(self, _mode: str) -> io.BufferedIOBase:
        return io.BufferedReader(self._watched)

    def close(self) -> None:
        """The response closes the connection."""


class _Incoming(http.client.HTTPResponse):
    """Splits the usual head by itself, because `http.client` gives each head to the slow parser for emails."""

    def begin(self) -> None:
        if head := _USUAL_HEAD.match(self.fp.peek()):
            fields = [line.split(": ", 1) for line in head[2].decode().splitlines()]
            first = {name.lower(): value for name, value in reversed(fields)}
            length = first.get("content-length", "")
            is_kept = first.get("connection", "keep-alive") == "keep-alive"
            if is_kept and length.isdigit() and len(length) < 19 and "transfer-encoding" not in first:
                self.fp.read(head.end())
                self.status, self.length = int(head[1]), int(length)
                self.chunked = self.will_close = False
                self.headers = http.client.HTTPMessage()
                for name, value in fields:
                    self.headers.set_raw(name, value)
                return
        super().begin()


class _Response:
    def __init__(self, transport: DirectTransport, line: _Line, response: http.client.HTTPResponse) -> None:
        self._transport = transport
        self._line = line
        self._response = response
        self._whole = False
        self.status = response.status

    def header(self, name: str) -> str:
        return self._response.headers.get(name, "")

    def cookies(self) -> list[str]:
        return self._response.headers.get_all("Set-Cookie", [])

    async def read(self) -> bytes:
        try:
            body = self._response.read()
        except _FAILURES as cause:
            _fail(cause, sent=True)
        self._whole = True
        return body

    async def chunk(self) -> bytes:
        try:
            return self._response.read1(CHUNK_BYTES)
        except _FAILURES as cause:
            _fail(cause, sent=True)

    async def close(self) -> None:
        if self._whole and not self._response.will_close:
            self._transport.keep(self._line)
        else:
            self._response.close()
            self._line.hang_up()
