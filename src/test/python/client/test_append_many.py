import asyncio
import json
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest

import tidemark

ACK = {"count": 1, "first": "EVT1", "last": "EVT1", "cursor": "c"}


def payloads(client, stream):
    return [event.data for event in client.read(stream)]


def problem(status, stored, kind="unavailable"):
    fields = {"status": status, "stored": stored, "retryable": status == 503, "detail": kind}
    return {"type": f"urn:tidemark:problem:{kind}", **fields}


@pytest.fixture
def scripted():
    """A client of a server that gives the responses in turn, and the epoch and the streams of each request."""
    responses, requests = [], []

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            lines = self.rfile.read(int(self.headers["Content-Length"])).splitlines()
            requests.append(self.headers["Producer-Epoch"] + "".join(json.loads(line)["stream"] for line in lines))
            response = responses.pop(0)
            self.send_response(response.get("status", 201))
            self.send_header("Content-Type", "application/problem+json")
            self.end_headers()
            self.wfile.write(json.dumps(response).encode())

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        with tidemark.Client(f"http://127.0.0.1:{server.server_port}") as client:
            yield client, responses, requests
        server.shutdown()


def test_each_stream_gets_its_values_and_a_finished_one_fails_alone(client, stream, api):
    other = f"{stream}/grün"
    results = client.append_many({stream: [1, b"\xff", None], "empty": [], other: iter(["\n"])}, expire_after="1h")
    assert {name: result.count for name, result in results.items()} == {stream: 3, other: 1}
    assert api()["settings"]["expire_after"] == "1h"
    client.finish(stream)
    with pytest.raises(
        tidemark.StreamFinished, match=f"1 of 2 streams failed: '{stream}' .stored: no.; the others"
    ) as raised:
        client.append_many({other: [2], stream: [2]})
    assert (raised.value.stored, list(raised.value.appended)) == ("unknown", [other])
    assert (payloads(client, stream), payloads(client, other)) == ([1, b"\xff", None], ["\n", 2])


def test_a_refused_value_is_named_and_nothing_is_stored(client, stream):
    client.append_many({stream: [0]})
    with pytest.raises(tidemark.TidemarkError, match=f"the event at index 1 for '{stream}-b'"):
        client.append_many({stream: [1, 2], f"{stream}-b": [3, "x" * (1 << 20)]})
    assert payloads(client, stream) == [0]


def test_calls_keep_their_order_whenever_they_are_awaited(url, client, stream):
    async def write():
        async with tidemark.AsyncClient(url) as writer:
            calls = [writer.append_many({stream: [n], f"{stream}-{n % 2}": [n]}) for n in range(20)]
            await calls.pop(10)
        await asyncio.gather(*reversed(calls))

    asyncio.run(write())
    assert payloads(client, stream) == list(range(20))


def test_only_retryable_parts_are_sent_again_and_doubt_stays(scripted):
    client, responses, requests = scripted
    finished = {"problem": problem(409, "no", "finished")}
    responses += [
        problem(503, "no"),
        problem(503, "unknown") | {"streams": [ACK, finished, *[{"problem": problem(503, "unknown")}] * 2]},
        problem(409, "unknown", "conflict") | {"streams": [finished, ACK]},
        {"streams": [ACK]},
    ]
    with pytest.raises(tidemark.StreamFinished) as raised:
        client.append_many({name: [1] for name in "abcd"})
    assert {name: error.stored for name, error in raised.value.failed.items()} == {"b": "no", "c": "unknown"}
    assert list(raised.value.appended) == ["a", "d"]
    client.append_many({"e": [1]})
    assert requests == ["0abcd", "0abcd", "0cd", "1e"]


@pytest.mark.parametrize(
    ("response", "words", "stored"),
    [(problem(404, "no", "not_found"), "not_found", "no"), ({}, "isn't an acknowledgement", "unknown")],
)
def test_another_server_is_named(scripted, response, words, stored):
    client, responses, _ = scripted
    responses.append(response)
    with pytest.raises(tidemark.TidemarkError, match=words) as raised:
        client.append_many({"a": [1]})
    assert raised.value.stored == raised.value.failed["a"].stored == stored


@pytest.mark.parametrize("events", [{}, {"a": []}, {"a": {"n": 1}}, {"a": "text"}, {7: [1]}, [("a", [1])], {"a": 1}])
def test_wrong_arguments_send_nothing(scripted, events):
    client, _, requests = scripted
    with pytest.raises((TypeError, ValueError)):
        client.append_many(events)
    assert requests == []
