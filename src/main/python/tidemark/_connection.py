"""Requests to one server: tokens, failures and retries."""

import math
import random
import re
import time
from collections.abc import Awaitable, Callable
from contextlib import suppress
from contextvars import ContextVar
from functools import partial
from typing import TypeVar

from ._cookies import Cookies
from ._endpoint import Endpoint
from ._errors import AccessDenied, TidemarkError, Unavailable, closed_error, error_of
from ._network import TIMES, is_outage, is_outlasted, route_of
from ._runtime import POLL_S, Broken, Overdue, Request, Response, Runtime, Stopped, Watch
from ._tokens import Renewed, Tokens, is_usual, no_token, returned_token
from ._wire import NDJSON, Json, MessageParser, json_of, parse, parse_page, target_of

T = TypeVar("T")

USUAL_RETRY_S = 60
PAUSE_S_MIN = 0.05
PAUSE_S_MAX = 5.0
WARNINGS_APART_S = 10.0
REQUESTS_MAX = 16
LOCATION_CHARS_MAX = 500

# Set within a token function.
renewing: ContextVar[Endpoint | None] = ContextVar("tidemark_renewing", default=None)


class Backoff:
    """The pauses between the tries of one call."""

    def __init__(self, connection: "Connection", limit_s: float) -> None:
        self._connection = connection
        self._limit_s = limit_s
        self.reset()

    def reset(self) -> None:
        # The wall clock also counts a machine's sleep, during which the server may forget a request.
        self._deadline = time.time() + self._limit_s
        self._pause_s = PAUSE_S_MIN
        self._refusals = 0

    def extend(self, seconds: float) -> None:
        """Does nothing if the user has chosen a shorter time than the default."""
        if self._connection.endpoint.retry_for >= USUAL_RETRY_S:
            self._deadline += seconds

    def next_pause_s(self, error: TidemarkError) -> float | None:
        """None if there is no further try."""
        left_s = self._deadline - time.time()
        if isinstance(error, Renewed):
            return 0
        if error.status == 401 and not error.retryable and left_s == math.inf:
            self._refusals += 1
            return self._connection.endpoint.tokens.pause_after(error, self._refusals)
        if not (error.retryable or (left_s == math.inf and error.kind and is_outlasted(error.status))) or left_s <= 0:
            return None
        if self._pause_s == 2 * PAUSE_S_MIN:
            self._connection.warn_of_retry(error)
        asked_s: float = error.problem.get("retry_after_ms", 0) / 1000
        pause_s = min(left_s, asked_s + self._pause_s * random.uniform(0.5, 1))
        self._pause_s = min(2 * self._pause_s, PAUSE_S_MAX)
        return pause_s

    def has_overslept(self) -> bool:
        return time.time() > self._deadline + TIMES.silence

    async def pause(self, error: TidemarkError, watch: Watch) -> None:
        """Waits for the next try, or raises the error if there is none."""
        if (pause_s := self.next_pause_s(error)) is not None:
            with suppress(Overdue):
                await self._connection.sleep(pause_s, watch)
                if not self.has_overslept():
                    return
        raise error


class UntilRenewal(Watch):
    """Also ends a wait with `Renewed`, at `renew_token`."""

    def __init__(self, watch: Watch, tokens: Tokens) -> None:
        self._watch = watch
        self._tokens = tokens
        self._renewals = tokens.renewals

    def left_s(self) -> float:
        return self._watch.left_s()

    def is_idle(self) -> bool:
        return not self._tokens.function and self._watch.is_idle()

    def check(self) -> None:
        self._watch.check()
        self.check_renewal()

    def check_renewal(self) -> None:
        if self._tokens.renewals != self._renewals:
            raise Renewed("the token was renewed")


class Connection:
    """A pool of HTTP connections, owned by one process or event loop."""

    def __init__(self, endpoint: Endpoint, runtime: Runtime) -> None:
        self.endpoint = endpoint
        self.runtime = runtime
        self.closed = False
        self.transport = runtime.transport(endpoint)
        # Only `call` takes a slot, so that appends, subscriptions and workers can't starve it.
        self._slots = runtime.slots(REQUESTS_MAX)
        self._renewal = runtime.slots(1)
        self._cookies = Cookies(endpoint)
        self._warned_s = -math.inf
        self.at_loops_end: object = None
        """Under asyncio, the hook that closes the sockets. It must live as long as this pool."""

    def sibling(self) -> "Connection":
        """Another pool, which stays open when this one is closed."""
        self.check_open()
        other = Connection(self.endpoint, self.runtime)
        other._renewal = self._renewal
        other._cookies = self._cookies
        return other

    async def close(self) -> None:
        self.closed = True
        await self.transport.close()

    def check_open(self) -> None:
        if self.closed:
            raise closed_error()

    def warn_of_retry(self, error: TidemarkError) -> None:
        """Warns rarely, because a log handler may turn each warning into another call."""
        if time.monotonic() - self._warned_s > WARNINGS_APART_S:
            self._warned_s = time.monotonic()
            self.runtime.warn(f"retrying: {error}")

    async def sleep(self, seconds: float, watch: Watch) -> None:
        until_s = time.monotonic() + seconds
        while (left_s := until_s - time.monotonic()) > 0:
            await self.runtime.sleep(max(0, min(left_s, POLL_S, watch.left_s())))
            watch.check()
            self.check_open()

    async def retry(self, attempt: Callable[[], Awaitable[T]], limit_s: float, watch: Watch) -> T:
        backoff = Backoff(self, limit_s)
        while True:
            try:
                return await attempt()
            except TidemarkError as error:
                await backoff.pause(error, watch)

    async def call(self, method: str, path: str, json: Json | None = None, **params: object) -> Json:
        """Makes a short request that is safe to repeat."""
        watch = Watch(self.endpoint.timeout)
        attempt = partial(self.once, method, target_of(path, params), watch, json)
        return await self.retry(lambda: self._slots.run(attempt), self.endpoint.retry_for, watch)

    async def once(
        self, method: str, target: str, watch: Watch, json: Json | None = None, silence_s: float = math.inf
    ) -> Json:
        headers, body = ({}, None) if json is None else ({"Content-Type": "application/json"}, json_of(json))
        request = Request(method, target, headers, body, watch, min(silence_s, TIMES.silence))
        return (await self.exchange(request))[0]

    async def exchange(self, request: Request) -> tuple[Json, Response]:
        response = await self.open(request)
        try:
            body = await self.io(response.read())
        finally:
            await response.close()
        return {} if response.status == 204 else parse_page(body), response

    async def open(self, request: Request) -> Response:
        """Returns a successful response, which the caller closes."""
        tokens = self.endpoint.tokens
        token = tokens.kept or await self._token_for(request, None)
        try:
            return await self._open_with(request, token)
        except TidemarkError as refusal:
            if refusal.status == 401 and tokens.function:
                token = await self._token_for(request, token)
            elif refusal.kind != "forbidden" or not (token := await self.other_token(token, request.watch)):
                raise
        try:
            return await self._open_with(request, token)
        except TidemarkError as refusal:
            if refusal.status == 401 and token and not is_usual(token):
                raise no_token() from None
            raise

    async def _open_with(self, request: Request, token: str | None) -> Response:
        response = await self._send(request, token)
        route = route_of(request.target)
        if 200 <= response.status < 300 and not self._is_stand_in(route, response.header("Content-Type")):
            self.endpoint.tokens.has_worked = True
            return response
        try:
            refusal = await self.io(self._refusal(route, response))
        finally:
            await response.close()
        self.endpoint.tokens.has_worked |= bool(refusal.kind) and refusal.status != 401
        if refusal.status == 404 and not refusal.kind and "%2F" in request.target.partition("?")[0]:
            refusal.args = (f"{refusal}; a proxy must accept %2F, which stands for a name's '/'",)
        raise refusal

    def _is_stand_in(self, route: str, media_type: str) -> bool:
        """Notes that Tidemark has responded. True if a page has come in its place, such as a network's sign-in page."""
        if route in self.endpoint.known_routes:
            return media_type.startswith("text/html")
        if "json" in media_type or "event-stream" in media_type:
            self.endpoint.known_routes.add(route)
        return False

    async def io(self, step: Awaitable[T]) -> T:
        """Turns the failure of a transport into that of a call."""
        try:
            return await step
        except (Broken, Overdue) as cause:
            # A proxy that restarts may show its default certificate for a moment.
            is_final = "CERTIFICATE_VERIFY_FAILED" in str(cause) and not self.endpoint.known_routes
            error = TidemarkError if is_final else Unavailable
            message = f"no response from {self.endpoint.netloc}{self.endpoint.via}: {cause}"
            unsent = isinstance(cause, Broken) and not cause.sent
            raise error(message, stored="no" if unsent else "unknown") from cause.__cause__

    async def _send(self, request: Request, token: str | None) -> Response:
        self.check_open()
        if token:
            request.headers["Authorization"] = f"Bearer {token}"
        if name := re.match(r"/v1/streams/([^/?]*%2F[^/?]*)", request.target):
            request.headers["Tidemark-Stream"] = name[1]  # Lets the server notice a proxy that has decoded the slash.
        request.headers |= self.endpoint.headers
        self._cookies.show(request)
        response = await self.io(self.transport.open(request))
        self._cookies.keep(request, response)
        return response

    async def _token_for(self, request: Request, refused: str | None) -> str | None:
        tokens = self.endpoint.tokens
        is_append = request.method == "POST" and request.target.partition("?")[0].endswith("/events")
        if tokens.function and tokens.ending and is_append and tokens.kept in (refused, None):
            raise AccessDenied("this call was made before renew_token(), and its token is gone")
        return await self._token_after(refused, request.watch)

    async def _token_after(self, refused: str | None, watch: Watch) -> str | None:
        """Renews the token, unless another request has done so meanwhile."""
        endpoint, tokens = self.endpoint, self.endpoint.tokens
        if not (function := tokens.function):
            return None
        if renewing.get() is endpoint:
            raise TidemarkError("the token function has called its own client; a log handler can use send instead")

        async def renew() -> str | None:
            while tokens.kept in (refused, None):
                before, renewals = renewing.set(endpoint), tokens.renewals
                try:
                    result = await self.runtime.token_from(function, watch)
                except (Stopped, Renewed):
                    raise
                except Exception as cause:
                    raise Unavailable(f"the token function failed: {cause!r}") from cause
                finally:
                    renewing.reset(before)
                # After renew_token, this result may be the earlier user's.
                if tokens.renewals == renewals:
                    tokens.kept = token = returned_token(result)
                    return token
            return tokens.kept

        return await self._renewal.run(renew)

    async def other_token(self, lacking: str | None, watch: Watch) -> str | None:
        """Looks for a token with more rights than a valid one. None if there is no other now."""
        tokens = self.endpoint.tokens
        if not tokens.function or tokens.ending or (tokens.kept == lacking and not tokens.may_recheck()):
            return None
        try:
            token = await self._token_after(lacking, watch)
        except TidemarkError:
            return None
        return None if token == lacking else token

    async def _refusal(self, route: str, response: Response) -> TidemarkError:
        if response.status < 300:
            return Unavailable(f"the response{self.endpoint.via} is a page, and not Tidemark's", stored="unknown")
        problem: Json = {}
        if response.header("Content-Type").startswith("application/problem+json"):
            body = await response.read()
            with suppress(TidemarkError):
                problem = parse(body)
        with suppress(ValueError):
            problem.setdefault("retry_after_ms", 1000 * int(response.header("Retry-After")))
        error = error_of(problem | {"status": response.status})
        # A 404 for an unknown route is no response of that route.
        if error.kind and (response.status != 404 or str(error).startswith("there is no stream")):
            self.endpoint.known_routes.add(route)
        elif not error.kind and is_outage(response.status) and route in self.endpoint.known_routes:
            error = error_of(error.problem | {"retryable": True})
        if "detail" not in problem:
            error.args = (f"{error}{self.endpoint.via}",)
        if 300 <= response.status < 400 and (location := response.header("Location")):
            shown = re.sub("//[^/]*@", "//", location)[:LOCATION_CHARS_MAX]
            error.args = (f"{error}; it redirects to {shown!r}, so correct the URL",)
        return error


class Messages:
    """A streamed response. Receiving beyond its end raises."""

    def __init__(
        self, connection: Connection, path: str, accept: str, params: Json, watch: Watch, streams: Json | None = None
    ) -> None:
        self._connection = connection
        self._accept = accept
        self._watch = UntilRenewal(watch, connection.endpoint.tokens)
        self._request = Request("GET", target_of(path, params), {"Accept": accept}, None, self._watch, TIMES.silence)
        self._is_shared = streams is not None
        if streams:
            self._request.method, self._request.body = "POST", json_of(streams)
            self._request.headers["Content-Type"] = "application/json"
        self._parser = MessageParser(b"" if accept == NDJSON else b"data:")
        self._problem: Json | None = None

    async def __aenter__(self) -> Callable[[], Awaitable[list[Json]]]:
        known, route = self._connection.endpoint.known_routes, route_of(self._request.target)
        was_known = route in known
        self._response = await self._connection.open(self._request)
        if not self._response.header("Content-Type").startswith(self._accept):
            await self._response.close()
            if not was_known:
                known.discard(route)
            error = Unavailable if was_known else TidemarkError
            raise error(f"the response{self._connection.endpoint.via} isn't {self._accept}; check the URL")
        return self._receive

    async def __aexit__(self, *_: object) -> None:
        await self._response.close()

    async def _receive(self) -> list[Json]:
        self._connection.check_open()
        self._watch.check_renewal()
        if self._problem:
            error = error_of(self._problem)
            error.retryable |= error.status == 401 and self._connection.endpoint.tokens.function is not None
            raise error
        if not (chunk := await self._connection.io(self._response.chunk())):
            raise Unavailable("the response was cut off")
        self._watch.check_renewal()
        messages = self._parser.feed(chunk)
        errors = (message for message in messages if message.get("type") == "error")
        self._problem = next((error for error in errors if not (self._is_shared and "stream" in error)), None)
        return messages[: messages.index(self._problem)] if self._problem else messages
