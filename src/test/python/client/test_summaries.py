import asyncio

import tidemark
from tidemark import _counts


def test_the_state_comes_in_batches(url, client, stream):
    client.append_all(stream, [{"k": n % 1500, "n": n} for n in range(3000)], finish="done")
    state = list(range(1500, 3000))
    assert [event.data["n"] for event in client.read(stream, newest_by="@.k")] == state
    batches = list(client.follow_batches(stream, after="earliest", newest_by="@.k"))
    assert [event.data["n"] for batch in batches for event in batch] == state
    assert len(batches) < 150
    assert max(map(len, batches)) <= 1000
    with client.follow_many() as followers:
        followers.add(stream, after="earliest", newest_by="@.k")
        assert [event.data["n"] for _, event in followers] == state

    async def follow():
        async with tidemark.AsyncClient(url) as other:
            found = [batch async for batch in other.follow_batches(stream, after="earliest", newest_by="@.k")]
            return [event.data["n"] for batch in found for event in batch], await other.counts(stream, buckets=1)

    events, counts = asyncio.run(follow())
    assert (events, counts.buckets[0].events) == (state, 3001)


def test_the_responses_of_a_long_count_are_added_up(client, stream, api):
    client.append_all(stream, [{"k": "b", "v": 0.1}, {"v": "text"}])
    assert client.counts(stream, buckets=1, filter="@.k", value="@.v").buckets[0].value.sum == 0.1
    page = api("/counts", params={"buckets": 1, "value": "@.v", "by": "@.k"})
    asked = []

    class Thrice:
        async def call(self, _method, _path, after=None, **_):
            asked.append(after)
            return page | {"next": len(asked) if len(asked) < 3 else None}

    counts = asyncio.run(_counts.counts(Thrice(), stream, {}))
    (bucket,) = counts.buckets
    assert (asked, counts.complete, counts.incomparable) == ([None, 1, 2], True, 3)
    assert (bucket.events, bucket.value) == (6, tidemark.Stats(3, 0.3, 0.1, 0.1))
    assert [(key, group.events) for key, group in bucket.groups.items()] == [("b", 3), (None, 3)]


def test_a_failed_batch_fails_each_of_its_events(client, stream, api):
    client.append_all(stream, range(250), finish="done")
    sizes = []

    def commit(events):
        sizes.append(len(events))
        if len(sizes) == 2:
            raise OSError("the commit fails")

    client.consume_batches(stream, "g", commit, settings={"max_deliveries": 1})
    assert (sizes, api("/groups/g")["dead"]) == ([100, 100, 50], 100)
