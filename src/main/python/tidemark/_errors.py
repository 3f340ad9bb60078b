"""The errors of calls, and how the server's problems map to them."""

from datetime import timedelta
from typing import Any, Literal

from ._network import is_unstored, passes
from ._values import Appended, Gap

Stored = Literal["no", "unknown", "yes"]


class TidemarkError(Exception):
    """A call has failed. After an append, `stored` says whether its events are in the stream."""

    def __init__(self, message: str, problem: dict[str, Any] | None = None, *, stored: Stored = "no") -> None:
        super().__init__(message)
        self.problem = problem or {}
        self.stored = stored
        self.status: int | None = self.problem.get("status")
        self.kind = _kind(self.problem)
        self.retryable = isinstance(self, Unavailable)
        self.failed: dict[str, TidemarkError] = {}
        """After `append_many`: the error of each stream that has failed, with its own `stored`."""
        self.appended: dict[str, Appended] = {}
        """After `append_many`: the results of the other streams."""


class Unavailable(TidemarkError):
    """The server is unreachable or busy. The same call can succeed later."""


class AccessDenied(TidemarkError):
    """The token is missing, invalid, or lacks a right."""


class NotFound(TidemarkError):
    """The stream or group doesn't exist, or the token may not read it."""


class ConditionFailed(TidemarkError):
    """The stream doesn't end where `if_match` or `if_empty` demands."""


class StreamFinished(TidemarkError):
    """The stream accepts no more events."""


class StreamReplaced(TidemarkError):
    """The stream has expired or was deleted, and a new one has its name."""


class GapError(TidemarkError):
    """Events are missing. Pass `on_gap` to continue after a gap."""

    gap: Gap


class Rejection(Exception):
    """Raised by a handler for an event that no retry can help. The event becomes a dead letter at once."""


class Postponement(Exception):
    """Raised by a handler to get its event again after so many seconds. The delivery doesn't count."""

    def __init__(self, seconds: float | timedelta) -> None:
        delay = seconds.total_seconds() if isinstance(seconds, timedelta) else float(seconds)
        if not delay <= 366 * 86400:
            raise ValueError(f"a postponement lasts at most 366 days, not {seconds!r} seconds")
        self.seconds = max(0.0, delay)
        super().__init__(self.seconds)


_BY_KIND: dict[str | None, type[TidemarkError]] = {
    "unauthorized": AccessDenied,
    "forbidden": AccessDenied,
    "not_found": NotFound,
    "precondition_failed": ConditionFailed,
    "finished": StreamFinished,
    "generation_changed": StreamReplaced,
}


_HTTPX_TIMEOUTS = ("ReadTimeout", "WriteTimeout")


def _kind(problem: dict[str, Any]) -> str | None:
    # Inside a streamed response, `type` is "error", and `problem` has the URN.
    return str(problem.get("problem", problem.get("type"))).partition("urn:tidemark:problem:")[2] or None


def error_of(problem: dict[str, Any]) -> TidemarkError:
    """The error for a problem of the server, or for a proxy's bare status."""
    status = problem.get("status", 500)
    retryable = problem.get("retryable", passes(status))
    error = Unavailable if retryable else _BY_KIND.get(_kind(problem), TidemarkError)
    stored = problem.get("stored", "no" if status < 500 and (_kind(problem) or is_unstored(status)) else "unknown")
    return error(problem.get("detail", f"the response has status {status}"), problem, stored=stored)


def is_unsettled(error: TidemarkError) -> bool:
    """True if a try has no known outcome, so that only the same request may follow. A proxy's refusal is an outcome."""
    is_refusal = error.status is not None and error.status < 500 and "stored" not in error.problem
    return error.stored != "no" and not is_refusal


def is_timeout(error: TidemarkError) -> bool:
    """True if a try has ended because no byte came in time."""
    return isinstance(error.__cause__, TimeoutError) or type(error.__cause__).__name__ in _HTTPX_TIMEOUTS


def closed_error() -> TidemarkError:
    return TidemarkError("the client is closed")


def no_acknowledgement() -> TidemarkError:
    return TidemarkError("the response isn't an acknowledgement; check the URL", stored="unknown")


def is_absent_stream(error: NotFound) -> bool:
    """False for the 404 of a wrong URL."""
    return str(error).startswith("there is no stream")
