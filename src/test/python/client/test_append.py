import asyncio
import multiprocessing
import pickle
import socket
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta

import pytest

import tidemark


def payloads(client, stream):
    return [event.data for event in client.read(stream)]


def test_calls_keep_their_order_and_each_has_its_own_result(url, client, stream):
    async def write():
        async with tidemark.AsyncClient(url) as writer:
            value = {}
            tasks = []
            for value["n"] in range(1200):
                tasks.append(asyncio.create_task(writer.append(stream, value)))
            await writer.finish(stream)
            return await asyncio.gather(*tasks)

    results = asyncio.run(write())
    expected = [({"n": n}, result.last, result.cursor) for n, result in enumerate(results)]
    assert [(event.data, event.id, event.cursor) for event in client.read(stream)] == expected


def test_a_refused_event_fails_only_its_own_call(url, client, stream):
    too_deep = []
    for _ in range(510):
        too_deep = [too_deep]

    async def write():
        async with tidemark.AsyncClient(url) as writer:
            return await asyncio.gather(
                *(writer.append(stream, v) for v in (0, 1, too_deep, 2)), return_exceptions=True
            )

    assert [getattr(result, "stored", None) for result in asyncio.run(write())] == [None, None, "no", None]
    assert payloads(client, stream) == [0, 1, 2]


@pytest.mark.parametrize("settings", [{"stripes": 4}, {"acceptance_window": "1s"}])
def test_calls_keep_their_order_in_other_kinds_of_stream(url, client, stream, api, settings):
    async def write():
        async with tidemark.AsyncClient(url) as writer:
            await asyncio.gather(*(writer.append(stream, n) for n in range(20)))

    api(method="PUT", json=settings)
    asyncio.run(write())
    assert payloads(client, stream) == list(range(20))


def test_none_and_false_count_as_absent(client, stream):
    client.append(stream, 1, finish=None, expire_after=None, if_match=None, content_type=None)
    client.append(stream, None, finish=False)
    client.finish(stream, None)
    with pytest.raises(tidemark.StreamFinished) as refused:
        client.append(stream, 3)
    assert pickle.loads(pickle.dumps(refused.value)).kind == "finished"
    assert payloads(client, stream) == [1, None]


def test_values_come_back_as_they_were(client, stream):
    values = [b"\xff\n", b"", "half \ud83c", [1, 2], 2**80, {"text": None}]
    client.append_all(stream, values)
    client.append(stream, "a\nb", content_type="text/plain")
    client.append(stream, "潮".encode()[:2], content_type="text/plain")
    client.append(stream, '{"a":1}', content_type="application/json")
    assert payloads(client, stream) == [*values, "a\nb", b"\xe6\xbd", {"a": 1}]


@pytest.mark.parametrize(
    ("values", "options"),
    [
        ("text", {}),
        ({"a": 1}, {}),
        ([], {}),
        ([float("nan")], {}),
        ([OSError()], {}),
        ([1], {"ifMatch": "x"}),
        ([1], {"finish": 0}),
        ([1], {"if_match": ""}),
    ],
)
def test_a_wrong_argument_stores_nothing(client, stream, values, options):
    with pytest.raises((TypeError, ValueError)):
        client.append_all(stream, values, **options)
    with pytest.raises(tidemark.NotFound):
        client.tail(stream)


def test_a_replaced_stream_warns_or_fails(client, stream, api, caplog):
    client.append(stream, 1, expire_after=timedelta(hours=1))
    assert api()["settings"]["expire_after"] == "1h"
    api(method="DELETE")
    client.append(stream, 2)
    assert "has expired or was deleted" in caplog.text
    api(method="DELETE")
    for stored in ("yes", "no"):
        with pytest.raises(tidemark.StreamReplaced) as failed:
            client.append(stream, stored, fail_if_replaced=True)
        assert failed.value.stored == stored
    assert payloads(client, stream) == ["yes"]
    client.delete(stream)
    client.append(stream, 3, fail_if_replaced=True)


def test_an_error_says_whether_the_request_may_have_arrived():
    with socket.socket() as listener, ThreadPoolExecutor() as pool:
        listener.bind(("127.0.0.1", 0))
        with tidemark.Client(f"http://127.0.0.1:{listener.getsockname()[1]}", retry_for=0) as client:
            assert pool.submit(client.append, "s", 1).exception().stored == "no"
            listener.listen()
            call = pool.submit(client.append, "s", 1)
            with listener.accept()[0] as connection:
                connection.recv(1)
            assert isinstance(call.exception(), tidemark.Unavailable)
            assert call.exception().stored == "unknown"


def test_threads_and_forks_share_a_client(client, stream):
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda n: client.append(stream, n), range(50)))
    child = multiprocessing.get_context("fork").Process(target=client.append, args=(stream, 50), daemon=True)
    child.start()
    child.join()
    client.append(stream, 51)
    assert sorted(payloads(client, stream)) == list(range(52))


def test_a_thread_appends_after_the_main_thread_has_ended(url, client, stream):
    program = f"""
import threading, tidemark
client = tidemark.Client({url.replace("127.0.0.1", "localhost")!r})
threading.Thread(target=lambda: threading.main_thread().join() or client.append({stream!r}, 1)).start()
"""
    subprocess.run([sys.executable, "-c", program], check=True)
    assert payloads(client, stream) == [1]


def test_delete_tells_an_absent_stream_from_a_wrong_url(url, client, stream):
    client.append(stream, 1)
    with tidemark.Client(url + "/wrong") as astray, pytest.raises(tidemark.NotFound):
        astray.delete(stream)
    assert [client.delete(stream), client.delete(stream)] == [True, False]


def test_each_value_is_stored_once_under_its_own_key(client, stream, data):
    client.append_all(stream, range(3), idempotency_key=int)
    grown = client.append_all(stream, range(5), idempotency_key=int)
    assert (grown.count, grown.duplicates, grown.duplicate) == (2, 3, False)
    many = client.append_many({stream: [4, 5]}, idempotency_key=int)[stream]
    assert (many.count, many.duplicates) == (1, 1)
    with pytest.raises(ValueError, match="idempotency_key"):
        client.append_all(stream, [{}], idempotency_key=lambda value: value.get("id"))

    sent = [client.send(stream, -1 if n == 2 else n, idempotency_key=str(n)) for n in range(300)]
    assert [future.exception() is not None for future in sent] == [n == 2 for n in range(300)]
    results = [future.result() for future in sent[3:]]
    assert [(result.count, result.duplicate) for result in results] == [(1, n < 6) for n in range(3, 300)]
    assert data(stream) == list(range(300))


def test_an_idempotency_key_holds_across_clients(url, client, stream, data):
    first = client.append_all(stream, [1, 2], idempotency_key="k")
    with tidemark.Client(url) as other:
        sent = [other.send(stream, 3), other.send(stream, 4, idempotency_key="l"), other.send(stream, 5)]
        again = other.append_all(stream, [1, 2], idempotency_key="k")
        with pytest.raises(tidemark.TidemarkError, match="another body"):
            other.append(stream, 6, idempotency_key="k")
    assert (again, first.duplicate, again.duplicate, sent[1].result().duplicate) == (first, False, True, False)
    with pytest.raises(ValueError, match="idempotency_key"):
        client.append(stream, 7, idempotency_key="é")
    assert data(stream) == [1, 2, 3, 4, 5]
