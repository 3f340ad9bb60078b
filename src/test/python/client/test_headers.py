import dataclasses
import json
import pickle

import pytest

import tidemark


def test_each_event_of_a_call_gets_the_headers(client, stream):
    client.append_all(stream, [1, b"\xff"], headers={"Type": "a"})
    client.append_many({stream: [2, b""]}, headers={"type": "b"})
    client.append(stream, " [\n3]\n", content_type="application/json", headers={"type": "c"})
    client.append(stream, 4, headers={})
    events = client.tail(stream).events
    assert [event.data for event in events] == [1, b"\xff", 2, b"", [3], 4]
    assert [event.headers.get("type") for event in events] == [*"aabbc", None]
    assert events[4].raw == " [\n3]\n"
    for bad in ({"n": 1}, [("a", "b")]):
        with pytest.raises(TypeError, match="headers must map"):
            client.append(stream, 5, headers=bad)


def test_sends_with_and_without_headers_keep_their_own(url, stream):
    headers = [{"n": str(n)} if n % 3 else {} for n in range(60)]
    with tidemark.Client(url) as client:
        for n, own in enumerate(headers):
            client.send(stream, n, headers=own)
        client.flush()
        assert [(event.data, event.headers) for event in client.read(stream)] == list(enumerate(headers))


def test_headers_are_read_only_and_an_event_can_still_be_copied(client, stream):
    client.append(stream, 1, headers={"a": "b"})
    [event] = client.tail(stream).events
    with pytest.raises(TypeError, match="read-only"):
        event.headers["a"] = "c"
    assert pickle.loads(pickle.dumps(event)).headers == {"a": "b"}
    assert json.loads(json.dumps(dataclasses.asdict(event)))["headers"] == {"a": "b"}
    assert type(event)(**dataclasses.asdict(event)).headers == {"a": "b"}
    assert {event} == {tidemark.Event(event.id, event.cursor, 1, at=event.at)}


def test_lookups_ignore_case(client, stream):
    client.append(stream, 1, headers={"correlationId": "7"})
    headers = client.tail(stream).events[0].headers
    assert (headers["correlationId"], headers.get("CORRELATIONID"), "correlationId" in headers) == ("7", "7", True)
    assert (list(headers), headers.get(7), headers.get("other", "")) == (["correlationid"], None, "")
