import asyncio
import subprocess
import sys
from datetime import datetime, timedelta

import httpx
import pytest

import tidemark


def test_the_finish_is_no_event_and_takes_no_place(client, stream):
    last = client.append_all(stream, [1, 2, 3], finish="over")
    for n, filter, expected in ((0, None, []), (1, None, [3]), (9, None, [1, 2, 3]), (1, "@ < 3", [2])):
        tail = client.tail(stream, n, filter=filter)
        assert ([event.data for event in tail.events], tail.complete) == (expected, True)
        assert [event.data for event in client.follow(stream, tail=n, filter=filter)] == expected
    assert client.tail(stream).finish_reason == "over"
    reasons = []
    assert list(client.follow(stream, after=last.cursor, on_finish=reasons.append)) == []
    assert list(client.read(stream, filter="@ == 9", on_finish=reasons.append)) == []
    assert reasons == ["over", "over"]


def test_a_read_keeps_to_its_range(client, stream):
    stored = client.append_all(stream, range(5))
    earlier = datetime.now() - timedelta(hours=2)
    assert [e.data for e in client.read(stream, after=stored.first, before=stored.last, since=earlier)] == [1, 2, 3]
    assert [e.data for e in client.read(stream, after="earliest", limit=2)] == [0, 1]
    assert list(client.read(stream, until=earlier)) == []


def test_a_range_in_the_backfill_of_a_collection_names_its_cause(url, client, stream):
    old = '{"id":"EVT0TFZRAEOZcW","data":1}'
    envelopes = {"Content-Type": "application/vnd.tidemark.events+ndjson"}
    httpx.post(f"{url}/v1/streams/{stream}-source/events", content=old, headers=envelopes).raise_for_status()
    httpx.put(f"{url}/v1/streams/{stream}", json={"collect": f"{stream}-"}).raise_for_status()
    with pytest.raises(tidemark.TidemarkError, match="backfill") as failure:
        list(client.read(stream, until="2027-01-01T00:00:00Z"))
    assert (failure.value.kind, failure.value.retryable) == ("incomplete", False)


def test_a_read_can_feed_an_append(client, stream):
    client.append_all(stream, range(3))
    assert client.append_all(stream + "-copy", (event.data for event in client.read(stream))).count == 3


def test_follow_waits_for_its_stream_but_not_for_ever(url, stream):
    async def follow():
        async with tidemark.AsyncClient(url) as client:
            patient = asyncio.ensure_future(anext(client.follow(stream)))
            with pytest.raises(tidemark.NotFound):
                await anext(client.follow(stream, wait=1))
            await client.append(stream, "first")
            return await patient

    assert asyncio.run(follow()).data == "first"


def test_a_deletion_ends_a_follower_and_is_a_gap_for_its_cursor(client, stream):
    client.append(stream, "old")
    events = client.follow(stream, after="earliest")
    cursor = next(events).cursor
    client.delete(stream)
    with pytest.raises(tidemark.NotFound) as ended:
        next(events)
    assert ended.value.kind == "not_found"
    client.append(stream, "new")
    with pytest.raises(tidemark.GapError) as missing:
        next(client.follow(stream, after=cursor))
    assert missing.value.gap.reason == "reset"
    with pytest.raises((tidemark.StreamReplaced, tidemark.GapError)):
        next(client.read(stream, after=cursor))


def test_closing_the_client_ends_its_followers(client, stream):
    client.append(stream, 1)
    events = client.follow(stream, tail=1)
    next(events)
    client.close()
    with pytest.raises(tidemark.TidemarkError, match="closed"):
        next(events)


def test_a_program_may_abandon_its_readers(url, client, stream):
    client.append_all(stream, ["x" * 1000] * 500)
    program = f"""
import asyncio, tidemark
async def main():
    async with tidemark.AsyncClient({url!r}) as client:
        async for _ in client.follow({stream!r}, tail=1):
            break
        kept = client.read({stream!r})
        return await anext(kept), kept
asyncio.run(main())
kept = tidemark.Client({url!r}).follow({stream!r}, after="earliest")
next(kept)
"""
    assert subprocess.check_output([sys.executable, "-c", program], stderr=subprocess.STDOUT, text=True) == ""
