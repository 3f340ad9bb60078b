"""Calls that wait share requests, and `send` doesn't wait."""

import asyncio
import json
import threading

import pytest

import tidemark

STREAMS = 24


def burst(relay, stream, calls, **options):
    """Makes all calls at once, after the server has had a chance to announce its support."""

    async def write():
        async with tidemark.AsyncClient(relay.url, **options) as writer:
            await writer.append(stream, "first")
            return await asyncio.gather(*(writer.append(s, v, **o) for s, v, o in calls), return_exceptions=True)

    return asyncio.run(write())


def with_a_slow_part(body):
    response = json.loads(body)
    response["streams"][0] = {"problem": {"status": 503, "retryable": True, "stored": "unknown"}}
    return json.dumps(response).encode()


@pytest.mark.parametrize(
    ("fault", "requests"),
    [
        (lambda request: request.forward(), 6),
        (lambda request: request.forward(edit=with_a_slow_part), 7),
        (lambda request: request.forward(lose=True), STREAMS + 2),
        (lambda request: request.forward(edit=lambda _: b"{}"), STREAMS + 2),
        (lambda request: request.send_error(403), STREAMS + 2),
    ],
)
def test_each_call_is_stored_once_whatever_befalls_the_shared_request(relay, client, stream, fault, requests):
    relay.rule = lambda request: fault(request) if request.is_shared else request.forward()
    client.configure(f"{stream}/ü9", stripes=4)
    calls = [(f"{stream}/ü{s}", f"潮{n}" if s % 2 else b"\n%d" % n, {}) for s in range(STREAMS) for n in range(3)]
    results = burst(relay, stream, calls, retry_for=0)
    events = [event for s in range(STREAMS) for event in client.read(f"{stream}/ü{s}")]
    assert [(e.data, e.id) for e in events] == [(c[1], r.last) for c, r in zip(calls, results, strict=True)]
    assert [e.data for e in client.read(f"{stream}/ü9", after=results[27].cursor)] == ["潮1", "潮2"]
    assert [request.body.count(b'"producer"') for request in relay.requests if request.is_shared] == [STREAMS - 4]
    assert len(relay.requests) >= requests  # A slow server leaves further parts to their own routes.


def test_parts_keep_their_own_failures_and_options(relay, client, stream, data):
    client.finish(f"{stream}/over")
    calls = [(f"{stream}/{n}", n, {}) for n in range(6)]
    calls += [(f"{stream}/over", 1, {}), ("bad\0name", 1, {}), (stream, 1, {"if_empty": True})]
    calls += [(f"{stream}/json", text, {"content_type": "application/json"}) for text in ("1", "{", "3")]
    calls += [(f"{stream}/brief", 1, {"expire_after": "1h"})]
    statuses = [getattr(result, "status", None) for result in burst(relay, stream, calls)]
    assert statuses == [None] * 6 + [409, 400, 412, None, 400, None, None]
    assert data(f"{stream}/json") == [1, 3]
    assert [client.settings(f"{stream}/{name}").get("expire_after") == "1h" for name in ("brief", 5)] == [True, False]


@pytest.mark.parametrize(("hide", "share"), [("tidemark-parts", True), ("", False)])
def test_sharing_needs_the_servers_word_and_the_users_leave(relay, stream, hide, share):
    relay.rule = lambda request: request.forward(hide=hide)
    burst(relay, stream, [(f"{stream}/{n}", n, {}) for n in range(8)], share_requests=share)
    assert [request.is_shared for request in relay.requests] == [False] * 9


def test_a_retry_leaves_out_a_call_that_has_ended(relay, stream, data):
    def refuse_once(request):
        relay.rule = lambda request: request.forward()
        relay.reached.set()
        relay.gate.wait()
        request.send_error(429)

    async def write():
        async with tidemark.AsyncClient(relay.url) as writer:
            calls = [asyncio.create_task(writer.append(stream, n)) for n in range(3)]
            await asyncio.to_thread(relay.reached.wait)
            calls[1].cancel()
            relay.gate.set()

    relay.rule = refuse_once
    asyncio.run(write())
    assert data(stream) == [0, 2]


def test_sends_keep_their_order_with_appends_and_close_waits(url, stream, data):
    with tidemark.Client(url, buffer_bytes=50_000) as client:
        sent = [client.send(f"{stream}/{n % 10}", n) for n in range(2000)]
        client.append(f"{stream}/0", 2000)
    assert len({(n % 10, future.result(0).last) for n, future in enumerate(sent)}) == 2000
    assert [data(f"{stream}/{s}") for s in range(10)] == [list(range(s, 2001, 10)) for s in range(10)]


def test_only_a_failure_that_nobody_looked_at_is_raised_and_once(client, stream):
    client.finish(stream)
    assert client.send(stream, 1).exception().stored == "no"
    client.send(stream, 2).add_done_callback(lambda sent: sent.exception())
    client.flush()
    for wait in (client.flush, client.close):
        client.send(stream, 3)
        with pytest.raises(tidemark.StreamFinished):
            wait()
        wait()


def test_a_full_buffer_holds_the_caller_and_a_callback_may_use_the_client(relay, stream, data):
    relay.rule = relay.hold
    with tidemark.Client(relay.url, buffer_bytes=1, retry_for=0.1) as client:
        client.send(stream, 1).add_done_callback(lambda _: (client.append(stream, 3), client.flush()))
        with pytest.raises(tidemark.Unavailable, match="buffer") as full:
            client.send(stream, 2)
        relay.gate.set()
    assert (full.value.stored, data(stream)) == ("no", [1, 3])


def test_a_lone_call_needs_no_thread_and_sends_survive_without_one(client, stream, data, monkeypatch):
    def refuse(thread):
        refused.append(thread)
        raise RuntimeError("can't create new thread at interpreter shutdown")

    refused = []
    monkeypatch.setattr(threading.Thread, "start", refuse)
    client.append(stream, 1)
    assert (data(stream), refused) == ([1], [])
    client.send(stream, 2)
    client.flush()
    assert data(stream) == [1, 2]


def test_the_exit_waits_for_sends(program, stream, data):
    assert program("tidemark.Client(url).send(stream, 1)") == ""
    assert data(stream) == [1]
