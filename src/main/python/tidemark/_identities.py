"""The name under which the server stores a batch at most once."""

import uuid

from ._append import Append
from ._errors import TidemarkError

# Refusals that may be due to one call of several, or to their sum.
CONTENT_REFUSALS = (400, 413, 415, 422)


class Identity:
    """A proxy may refuse a batch that it has passed on. So the halves keep its identity until one body is stored.

    The server then refuses any other body, and acknowledges the stored one again.
    """

    def __init__(self, epoch: int) -> None:
        self.epoch = epoch
        self.key: str | None = None
        """Replaces the producer if the stream has no place for one."""
        self.has_repeated = False
        """True once a proxy's 408 has led to a repetition."""
        self._failed: dict[tuple[Append, ...], bool] = {}
        """The bodies that have failed, and whether each counts as possibly stored."""

    def is_needed(self) -> bool:
        """True while a call of those bodies lacks its outcome."""
        return any(not call.outcome.done() for calls in self._failed for call in calls)

    def change_to_key(self) -> None:
        """The stream doesn't know the producer, and so has stored none of the bodies."""
        self.key = str(uuid.uuid4())
        self._failed.clear()

    def note(self, calls: list[Append], failure: TidemarkError) -> None:
        body = tuple(calls)
        if is_of_content(failure):
            self._failed.pop(body, None)
        else:
            self._failed[body] = self._failed.get(body) or failure.stored != "no"

    def may_have_stored(self, call: Append) -> bool:
        return any(is_possible and call in calls for calls, is_possible in self._failed.items())

    def other_than(self, refused: list[Append]) -> list[Append]:
        """The newest body that may be the stored one, which `refused` isn't. Empty if there is none."""
        self._failed.pop(tuple(refused), None)
        self._failed = dict.fromkeys(self._failed, True)
        return list(next(reversed(self._failed), ()))


def is_of_content(failure: TidemarkError) -> bool:
    """True if the server has refused the content, and so would have refused it in each earlier body."""
    return bool(failure.kind) and failure.status in CONTENT_REFUSALS
