"""All that a client owns in one process or event loop."""

from collections.abc import Callable
from datetime import datetime

from ._connection import Connection
from ._endpoint import Endpoint
from ._errors import NotFound, is_absent_stream
from ._many import ManyWriter
from ._runtime import Runtime
from ._wire import Json, path_of, written
from ._worker import Workers
from ._writer import Writer

LOOK_S_MIN = 0.0002
LOOK_S_MAX = 0.01


class Session:
    def __init__(self, endpoint: Endpoint, runtime: Runtime) -> None:
        self.connection = Connection(endpoint, runtime)
        self.writer = Writer(self.connection)
        self.many = ManyWriter(self.connection)
        self.workers = Workers(self.connection)

    async def until(self, holds: Callable[[], bool]) -> None:
        """Waits for the senders. It polls, and so holds nothing that a signal handler could need."""
        pause_s = LOOK_S_MIN
        while not holds():
            await self.writer.assist()
            await self.connection.runtime.sleep(pause_s)
            pause_s = min(1.3 * pause_s, LOOK_S_MAX)

    async def drain(self, stream: str | None = None) -> None:
        """Waits for the appends that were called before."""
        calls = self.writer.open_calls(stream)

        def are_over() -> bool:
            while calls and calls[-1] not in self.writer.open:
                calls.pop()
            return not calls

        await self.until(are_over)

    async def settings(self, stream: str) -> Json:
        return dict((await self.connection.call("GET", path_of(stream)))["settings"])

    async def configure(self, stream: str, changes: Json) -> Json:
        return dict((await self.connection.call("PUT", path_of(stream), changes | written(changes)))["settings"])

    async def erase(self, stream: str, event_id: str) -> Json:
        if not event_id.replace("-", "").isalnum():
            raise ValueError(f"erase takes the id of an event, not {event_id!r}")
        return await self.connection.call("DELETE", path_of(stream, "events", event_id))

    async def erase_before(self, stream: str, bound: str | datetime) -> Json:
        before, to = (None, bound) if isinstance(bound, datetime) else (bound, None)
        return await self.connection.call("DELETE", path_of(stream, "events"), before=before, to=to)

    async def delete(self, stream: str) -> bool:
        await self.drain(stream)
        existed = True
        try:
            await self.connection.call("DELETE", path_of(stream))
        except NotFound as error:
            if not is_absent_stream(error):
                raise
            existed = False
        self.writer.forget(stream)
        return existed

    async def renew_token(self) -> None:
        earlier = self.many.calls.copy()
        tokens = self.connection.endpoint.tokens
        tokens.ending += 1
        try:
            await self.drain()
            await self.until(lambda: earlier.isdisjoint(self.many.calls.copy()))
        finally:
            tokens.ending -= 1
        tokens.renew()

    async def wind_down(self) -> None:
        """Stops the workers, and waits for all appends."""
        await self.workers.stop()
        await self.until(lambda: not self.writer.open and not self.many.calls)
