"""The rules for a bad network. docs/limits.md has their table. Nothing here waits."""

from dataclasses import dataclass

DOUBLINGS_MAX = 4
BATCH_BYTES_FIRST = 32 << 10
BATCH_BYTES_MIN = 4 << 10
BATCH_BYTES_MAX = 1 << 20
BATCH_GROWTH_MAX = 8


@dataclass(slots=True)
class Times:
    """In seconds. Tests shorten them."""

    silence: float = 30.0
    """Longer than the 15 s between heartbeats, and than a waiting take."""
    idle: float = 5.0
    """An unused connection is closed after this time, and so before any try has timed out."""
    slow_byte: float = 1e-4
    """The line that a first try allows for: 80 kbit/s."""
    batch: float = 4.0
    batch_max: float = 5.0


TIMES = Times()


def try_s(size: int, earlier_timeouts: int = 0) -> float:
    """The silence that ends a try. Buffers hide the progress of an upload, so the time follows from the size."""
    return TIMES.silence + (size << min(earlier_timeouts, DOUBLINGS_MAX)) * TIMES.slow_byte


def passes(status: int) -> bool:
    """True if a status can pass, whoever has sent it. Those from 520 on are a CDN's words for an unreachable server."""
    return status in (408, 429, 502, 503, 504) or 520 <= status <= 530


def is_unstored(status: int) -> bool:
    """True if a status proves that nothing was stored, whoever has sent it.

    These are a moved address, a refusal before the request is read, and those that only the server has a reason for.
    Any other may replace the server's response, as a gateway's 408 or an error page does.
    """
    return status in (301, 308, 401, 407, 422, 429, 431) or 409 <= status <= 415


def is_outage(status: int) -> bool:
    """True if a status that isn't Tidemark's own is an outage, once Tidemark has responded on the route."""
    return 300 <= status < 400 or status == 404 or status >= 500


def is_outlasted(status: int | None) -> bool:
    """True if followers and workers retry a problem of Tidemark, even if the server doesn't call it retryable."""
    return status is not None and status >= 500


def route_of(target: str) -> str:
    """The first letters after /v1/. Each route counts alone, because a proxy may lack a newer one for good."""
    return target[4:9]


def is_too_slow(status: int | None, size: int) -> bool:
    """True if a batch should go in halves, because its upload may have taken too long."""
    return status == 408 and size > BATCH_BYTES_MIN


class BatchSize:
    """The bytes that the line to one server carries in a few seconds."""

    def __init__(self) -> None:
        self.bytes_max = BATCH_BYTES_FIRST
        self._ceiling = BATCH_BYTES_MAX

    def carried(self, size: int, took_s: float) -> None:
        """Learns from a request that was acknowledged."""
        if took_s > TIMES.batch_max or size * BATCH_GROWTH_MAX > self.bytes_max:
            fitting = size * min(BATCH_GROWTH_MAX, TIMES.batch / max(took_s, 1e-9))
            self._set(fitting if took_s > TIMES.batch_max else max(fitting, self.bytes_max))

    def timed_out(self, size: int) -> None:
        self._set(min(self.bytes_max, size / 2))

    def refused(self, size: int) -> None:
        """Learns from a request that a proxy has refused for its size."""
        self._ceiling = min(self._ceiling, size // 2)
        self._set(self.bytes_max)

    def _set(self, size: float) -> None:
        self.bytes_max = max(BATCH_BYTES_MIN, min(self._ceiling, int(size)))
