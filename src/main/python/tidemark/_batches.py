"""The calls of one stream, the requests that carry them, and the meaning of each response. Nothing here waits."""

import itertools
import time
import uuid
from collections import OrderedDict, deque
from collections.abc import Sequence

from ._append import Append
from ._connection import Backoff, Connection
from ._errors import StreamReplaced, TidemarkError, error_of, is_timeout, is_unsettled, no_acknowledgement
from ._identities import CONTENT_REFUSALS, Identity, is_of_content
from ._network import is_too_slow, try_s
from ._runtime import Request, Watch
from ._values import Appended
from ._wire import ENVELOPES, PARTS, Json, as_envelopes, cursor_at, generation_of, json_of

BATCH_EVENTS_MAX = 1000
BATCH_BYTES_MAX = 256 << 10
PART_BYTES_MAX = 64 << 10
REMEMBERED_STREAMS_MAX = 10_000

Outcomes = list[tuple[Append, Appended | Exception]]


class Producer:
    """A writer as the server knows it. Its name picks the stripe or member, which keeps the order."""

    def __init__(self) -> None:
        self.name = f"python-{uuid.uuid4()}"
        # With an epoch for each request, the server also refuses the late copy of a request that was given up.
        self.epochs = itertools.count()
        self.idle: OrderedDict[str, Lane] = OrderedDict()

    def headers(self, epoch: int) -> dict[str, str]:
        return {"Producer-Id": self.name, "Producer-Epoch": str(epoch), "Producer-Seq": "0"}

    def remember(self, lane: "Lane") -> None:
        lane.identity = None
        self.idle[lane.stream] = lane
        if len(self.idle) > REMEMBERED_STREAMS_MAX:
            self.idle.popitem(last=False)


class Lane:
    """The waiting calls of one stream, its one batch, and what its last response said."""

    def __init__(self, stream: str) -> None:
        self.stream = stream
        self.waiting: deque[Append] = deque()
        self.batch: Batch | None = None
        self.identity: Identity | None = None
        self.calls_max = BATCH_EVENTS_MAX
        self.cursor = ""
        self.stored_s = 0.0
        self.hinted = False
        self.replaced = False

    def may_share(self) -> bool:
        """A retry takes the stream's own route, so that an unreachable shard holds up no other stream."""
        if self.batch or (self.identity and self.identity.is_needed()):
            return False
        first = self.waiting[0]
        return not first.terms.alone and not first.terms.strict and len(first.body) <= PART_BYTES_MAX

    def next_calls(self, events_max: int, bytes_max: int) -> list[Append]:
        """Takes the next call, and those after it that can share its body."""
        first = self.waiting.popleft()
        calls, events, size = [first], first.count, len(first.body)
        while self.waiting and len(calls) < self.calls_max:
            call = self.waiting[0]
            events, size = events + call.count, size + len(call.body) + 1
            if not call.goes_with(first) or events > events_max or size > bytes_max:
                break
            calls.append(self.waiting.popleft())
        return calls


class Batch:
    """Calls that are stored together. Each try has the same bytes and epoch, on either route."""

    def __init__(self, lane: Lane, calls: list[Append], producer: Producer, connection: Connection) -> None:
        self.lane = lane
        self.calls = calls
        self.media_type, self.body = _joined(calls)
        self.in_doubt = False
        """True once a try has no known outcome."""
        self.failure: TidemarkError | None = None
        self.due_s = 0.0
        self._producer = producer
        self._connection = connection
        if not (lane.identity and lane.identity.is_needed()):
            lane.identity = Identity(next(producer.epochs))
        self._identity = lane.identity
        self._displaced: list[Append] = []
        """The calls that wait again, because the server has stored an earlier body in their place."""
        self._timeouts = 0
        # An outage counts against all calls that wait, but a long queue doesn't.
        waited_s = time.monotonic() - max(calls[-1].called_s, lane.stored_s)
        self._backoff = Backoff(connection, connection.endpoint.retry_for - waited_s)

    def is_given_up(self) -> bool:
        return all(call.outcome.done() for call in itertools.chain(self.calls, self._displaced))

    def shed(self) -> list[Append]:
        """Removes the calls that have ended, unless a try may have stored them: they may have reported "no"."""
        ended = [] if self.in_doubt else [call for call in self.calls if call.outcome.done()]
        if ended:
            self.calls = [call for call in self.calls if not call.outcome.done()]
            self.media_type, self.body = _joined(self.calls)
            if not self._identity.is_needed():
                self._identity = self.lane.identity = Identity(next(self._producer.epochs))
        return ended

    def request(self, watch: Watch) -> Request:
        """The request on the stream's own route. Raises if none may be sent."""
        first = self.calls[0]
        if self.lane.replaced and first.terms.strict:
            raise StreamReplaced(self._replacement())
        if self.failure and self._backoff.has_overslept():
            raise self.failure
        media_type, body = self.media_type, self.body
        if first.key and len(self.calls) == 1:
            headers, media_type, body = {"Idempotency-Key": first.key}, first.media_type, first.body
        elif first.terms.has_keys:
            headers = {}
        elif self._identity.key:
            headers = {"Idempotency-Key": self._identity.key}
        else:
            headers = self._producer.headers(self._identity.epoch)
        headers["Content-Type"] = media_type
        headers.update(first.terms.conditions)
        limit_s = try_s(len(body), self._timeouts)
        return Request("POST", first.path + _query([self]), headers, body, watch, limit_s)

    def part(self) -> bytes:
        head = b'{"stream":%b,%b"content_type":"%b","bytes":%d}\n'
        writer = b'"producer":"%b","epoch":%d,"seq":0,' % (self._producer.name.encode(), self._identity.epoch)
        writer = b"" if self.calls[0].terms.has_keys else writer
        return head % (json_of(self.lane.stream), writer, self.media_type.encode(), len(self.body)) + self.body + b"\n"

    def note(self, response: Json | Exception, is_final: bool) -> Outcomes:
        """Takes the outcome of a try. Unless a failure is final, the own route is tried at once.

        The batch stays with its lane if it needs another try.
        """
        if isinstance(response, dict):
            try:
                return self._stored(response)
            except (LookupError, TypeError):
                response = no_acknowledgement()
        if not isinstance(response, TidemarkError):
            return self._failed(response)
        self.failure = response
        self.in_doubt |= is_unsettled(response)
        identity = self._identity
        identity.note(self.calls, response)
        if is_timeout(response):
            if not self._timeouts:
                # Otherwise a large body on a dead connection would get no second try.
                self._backoff.extend(try_s(len(self.body)) - try_s(0))
            self._timeouts += 1
        if not is_final:
            return []
        has_keys, is_changed = self.calls[0].terms.has_keys, response.kind == "body_changed"
        may_split = (has_keys or not self.in_doubt) and len(self.calls) > 1
        is_slow = is_too_slow(response.status, len(self.body))
        if is_changed and not has_keys and (earlier := identity.other_than(self.calls)):
            self._repeat(earlier)
        elif not self.in_doubt and response.kind == "too_many_producers" and not identity.key:
            identity.change_to_key()
        elif may_split and is_slow and not response.kind and not identity.has_repeated:
            identity.has_repeated = True
        elif may_split and (is_slow or response.status in CONTENT_REFUSALS or (is_changed and has_keys)):
            # One call may be the cause, or their sum.
            self.lane.batch, self.lane.calls_max = None, len(self.calls) // 2
            self.lane.waiting.extendleft(reversed(self.calls))
        elif (pause_s := self._backoff.next_pause_s(response)) is not None:
            self.due_s = time.monotonic() + pause_s
        else:
            return self._failed(response)
        return []

    def _repeat(self, earlier: list[Append]) -> None:
        """Asks for the acknowledgement of an earlier body. Its calls stay among the waiting ones meanwhile."""
        if not self._displaced:
            self._displaced = self.calls
            self.lane.waiting.extendleft(reversed(self.calls))
        self.calls, self.in_doubt = earlier, True
        self.media_type, self.body = _joined(earlier)

    def _failed(self, failure: Exception) -> Outcomes:
        self.lane.batch = None
        calls = self.calls + self._displaced
        if not isinstance(failure, TidemarkError) or failure.stored == "yes":
            return [(call, failure) for call in calls]
        doubted = doubtful(failure)
        if self.in_doubt:
            return [(call, doubted) for call in calls]
        is_refused = is_of_content(failure)
        return [
            (call, doubted if not is_refused and self._identity.may_have_stored(call) else failure) for call in calls
        ]

    def _stored(self, response: Json) -> Outcomes:
        lane, cursor = self.lane, response["cursor"]
        whole = appended_of(response)
        outcomes: Outcomes = [(call, _as_alone(call, own)) for call, own in self._shares(whole, response)]
        replaced = bool(lane.cursor) and generation_of(lane.cursor) != generation_of(cursor)
        lane.cursor, lane.stored_s, lane.replaced = cursor, time.monotonic(), replaced and self.calls[0].terms.strict
        lane.identity, self._displaced = None, []
        lane.batch, lane.calls_max = None, min(BATCH_EVENTS_MAX, lane.calls_max + lane.calls_max // 4 + 1)
        if lane.replaced:
            return self._failed(StreamReplaced(self._replacement(), stored="yes"))
        if replaced:
            self._warn(self._replacement())
        if "hint" in response and not lane.hinted:
            lane.hinted = True
            self._warn(f"stream {lane.stream!r}: {response['hint']}")
        return outcomes

    def _shares(self, whole: Appended, response: Json) -> list[tuple[Append, Appended]]:
        if len(self.calls) == 1:
            return [(self.calls[0], whole)]
        if not (ids := response.get("ids")):  # The server may know only the range of a duplicate.
            return [(call, Appended(call.count, whole.first, whole.last, whole.cursor)) for call in self.calls]
        ends = itertools.accumulate(call.count for call in self.calls)
        skipped = set(response.get("skipped", ()))
        shares = []
        for call, end in zip(self.calls, ends, strict=True):
            own = ids[end - call.count : end]
            stored = [id_ for at, id_ in enumerate(own, end - call.count) if at not in skipped] if skipped else own
            shown, cursor = stored or own, cursor_at(own[-1], whole.cursor)
            shares.append(
                (call, Appended(len(stored), shown[0], shown[-1], cursor, not stored, len(own) - len(stored)))
            )
        return shares

    def _warn(self, message: str) -> None:
        if (warnings := self.calls[0].warnings) is not None:
            warnings.append(message)
        else:
            self._connection.runtime.warn(message)

    def _replacement(self) -> str:
        return f"stream {self.lane.stream!r} has expired or was deleted; the new one lacks the earlier events"


def _joined(calls: list[Append]) -> tuple[str, bytes]:
    """The media type and the body: plain lines, unless a call needs envelopes."""
    bodies = [call.shared_body() for call in calls]
    if len({media_type for media_type, _ in bodies}) == 1:
        return bodies[0][0], b"\n".join([body for _, body in bodies])
    return ENVELOPES, b"\n".join([as_envelopes(*one) for one in bodies])


def appended_of(fields: Json) -> Appended:
    count, first, last, cursor = (fields[name] for name in ("count", "first", "last", "cursor"))
    return Appended(count, first, last, cursor, fields.get("duplicate", False), fields.get("duplicates", 0))


def _as_alone(call: Append, own: Appended) -> Appended:
    """A call with one key counts its events even if it is a duplicate, whether or not it has shared its request."""
    return Appended(1, own.first, own.last, own.cursor, duplicate=True) if call.key and own.duplicates else own


def doubtful(error: TidemarkError) -> TidemarkError:
    copy = type(error)(f"{error}; the events may have been stored", error.problem, stored="unknown")
    copy.__cause__ = error.__cause__
    return copy


def shared_request(batches: Sequence[Batch], watch: Watch) -> Request:
    body = b"".join([batch.part() for batch in batches])
    return Request("POST", "/v1/events" + _query(batches), {"Content-Type": PARTS}, body, watch, try_s(len(body)))


def parts_in(response: Json, count: int) -> list[Json | Exception]:
    """The acknowledgement or the failure of each part."""
    parts = response.get("streams")
    if not isinstance(parts, list) or len(parts) != count or not all(isinstance(part, dict) for part in parts):
        raise no_acknowledgement()
    return [error_of(part["problem"]) if "problem" in part else part for part in parts]


def _query(batches: Sequence[Batch]) -> str:
    query = batches[0].calls[0].terms.query
    if any(len(batch.calls) > 1 for batch in batches):
        return f"{query}{'&' if query else '?'}ids=true"
    return query
