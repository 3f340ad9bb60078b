"""The token of a client. docs/security.md has its life cycle. Nothing here waits."""

import math
import re
import time
from collections.abc import Awaitable, Callable

from ._errors import AccessDenied, TidemarkError, Unavailable

Token = str | Callable[[], str | Awaitable[str]] | None

# The time between two calls of a function whose token is valid, but lacks a right.
RECHECK_S_MIN = 1.0
RECHECK_S_MAX = 15.0
# A follower or worker whose tokens have expired tries this often, with this pause.
EXPIRED_TRIES_MAX = 30
EXPIRED_PAUSE_S = 1.0
# A longer text of an unusual form is an error page, and may not fit into a request.
UNUSUAL_CHARS_MAX = 1000


class Renewed(Unavailable):
    """A wait has ended, so that the next request can show another token."""


class Tokens:
    """Holds no lock, so processes and event loops can share it."""

    def __init__(self, token: Token) -> None:
        self.function = token if callable(token) else None
        self.kept = None if callable(token) or not token else _checked(token)
        self.renewals = 0
        """The number of calls of `renew_token`."""
        self.ending = 0
        """The calls of `renew_token` that wait for earlier appends. The function has the next user's token then."""
        self.has_worked = False
        self._rechecked_s = -math.inf

    def renew(self) -> None:
        if not self.function:
            raise TypeError("renew_token needs a client whose token is a function")
        self.renewals += 1
        self.kept = None

    def may_recheck(self) -> bool:
        """True if the function may be asked for a token with more rights now."""
        if time.monotonic() < self._rechecked_s + RECHECK_S_MIN:
            return False
        self._rechecked_s = time.monotonic()
        return True

    def pause_after(self, refusal: TidemarkError, refusals: int) -> float | None:
        """The pause of a follower or worker after a 401. A login library may renew its token a moment late."""
        may_be_expired = not re.match(r"the token isn't valid: (?!.*(expired|isn't a signed))", str(refusal))
        is_patient = self.function and self.has_worked and may_be_expired
        return EXPIRED_PAUSE_S if is_patient and refusals < EXPIRED_TRIES_MAX else None


def recheck_s(waited_s: float) -> float:
    """The pause before a follower that waits for its stream asks for a token with more rights."""
    return min(RECHECK_S_MAX, max(RECHECK_S_MIN, waited_s))


def returned_token(result: object) -> str:
    text = str(result).strip()
    is_page = text.startswith("<") or (len(text) > UNUSUAL_CHARS_MAX and not is_usual(text))
    if not _is_sendable(result) or is_page:
        raise no_token()
    return text


def is_usual(token: str) -> bool:
    """True for the form of RFC 6750. Others are still sent, because a tokens file can have the hash of any text."""
    return bool(re.fullmatch(r"[\w.~+/-]+=*", token))


def no_token() -> Unavailable:
    return Unavailable("the token function failed: its result isn't a token; check the status of your response")


def _is_sendable(token: object) -> bool:
    return isinstance(token, str) and bool(re.fullmatch(r"[ -~]+", token.strip()))


def _checked(token: str) -> str:
    if not _is_sendable(token):
        raise AccessDenied("a token must be a str of printable ASCII")
    return token.strip()
