"""Tails and subscriptions of many streams. ManyReadersIT has the scenarios that all clients share."""

import asyncio

import pytest

import tidemark


def test_a_finish_takes_the_place_of_no_event(client, stream):
    client.append_all(f"{stream}/a", [1, {"events": [{}]}], finish="over")
    client.append_all(f"{stream}/b", [1, 2])
    found = [([e.raw for e in t.events], t.complete, t.finish_reason) for t in client.tails(1, prefix=stream)]
    assert found == [(['{"events":[{}]}'], True, "over"), (["2"], True, None)]
    with client.follow_many() as many:
        many.add(f"{stream}/a", tail=1)
        assert [event.raw for _, event in many] == found[0][0]


def test_the_iteration_goes_on_after_the_failure_of_a_stream(client, stream):
    with client.follow_many() as many:
        many.add(stream, after="earliest")
        many.add(f"{stream}/never", wait=0.5)
        with pytest.raises(tidemark.NotFound) as absent:
            next(many)
        assert absent.value.problem["stream"] == f"{stream}/never"
        client.append(stream, 1, finish="done")
        assert [(name, event.data) for name, event in many] == [(stream, 1)]


def test_close_ends_a_wait(url, stream):
    async def follow():
        async with tidemark.AsyncClient(url) as client, client.follow_many() as many:
            many.add(stream)
            asyncio.get_running_loop().call_soon(many.close)
            return [pair async for pair in many]

    assert asyncio.run(follow()) == []


def test_a_missing_route_ends_the_call(relay):
    relay.rule = lambda request: request.send_error(404)
    with tidemark.Client(relay.url) as client, client.follow_many() as many:
        many.add("a")
        for call in (many, client.tails(prefix="")):
            with pytest.raises(tidemark.TidemarkError, match="404"):
                next(call)
