import asyncio
import threading

import pytest

import tidemark


def deliveries_of_next_take(api, wait="0s"):
    taken = api("/groups/g/take", "POST", json={"consumer": "other", "max": 10, "wait": wait})
    return [(event["data"], event["deliveries"]) for event in taken["events"]]


def dead_letters(api):
    return [dead.get("last_failure", dead["reason"]) for dead in api("/groups/g/pending?dead=true")["events"]]


def test_a_failed_event_is_retried_on_the_calling_thread(client, stream, api):
    seen = []

    def handle(event):
        seen.append((event.deliveries, threading.current_thread()))
        if event.deliveries == 1:
            raise StopIteration

    client.append(stream, 1, finish=True)
    client.consume(stream, "g", handle)
    assert seen == [(1, threading.current_thread()), (2, threading.current_thread())]
    assert api("/groups/g")["acknowledged"] == 1


def test_a_bad_event_costs_those_after_it_nothing(client, stream, api):
    seen = []

    def handle(event):
        seen.append((event.data, event.deliveries))
        if event.data == 2:
            raise OSError("database\nis locked")
        if event.data == 4:
            raise tidemark.Rejection("\u202e" + "潮" * 100)

    client.append_all(stream, range(1, 6), finish=True)
    client.consume(stream, "g", handle, max=10, settings={"ordered": True, "max_deliveries": 2})
    assert seen == [(1, 1), (2, 1), (2, 2), (3, 1), (4, 1), (5, 1)]
    assert dead_letters(api) == ["OSError: database is locked", "潮" * 66]
    assert api("/groups/g")["consumers"] == []


def test_a_postponement_is_no_failure(client, stream, caplog):
    seen = []

    def handle(event):
        seen.append((event.data, event.deliveries))
        if len(seen) == 2:
            raise tidemark.Postponement(0.0005)

    client.append_all(stream, range(3), finish=True)
    client.consume(stream, "g", handle, max=10, settings={"ordered": True, "max_deliveries": 1})
    assert seen == [(0, 1), (1, 1), (1, 1), (2, 1)]
    assert not caplog.records
    with pytest.raises(ValueError, match="366 days"):
        tidemark.Postponement(float("nan"))


def test_a_mistyped_path_warns_once(client, stream, caplog):
    client.append_all(stream, range(3), finish=True)
    client.consume(stream, "g", lambda event: None, settings={"due_at": "@.typo"})
    assert caplog.text.count("path of due_at, @.typo") == 1


def test_an_interrupt_counts_only_the_event_under_way(client, stream, api):
    def handle(event):
        if event.data == 1:
            raise KeyboardInterrupt

    client.append_all(stream, range(4))
    with pytest.raises(KeyboardInterrupt):
        client.consume(stream, "g", handle, max=4, settings={"max_deliveries": 1})
    assert deliveries_of_next_take(api) == [(2, 1), (3, 1)]
    assert dead_letters(api) == ["InterruptedError: the worker was interrupted"]


def test_a_cancellation_counts_only_the_event_under_way(url, client, stream, api):
    async def work():
        worker = asyncio.current_task()

        async def handle(_):
            worker.cancel()
            await asyncio.Future()

        async with tidemark.AsyncClient(url) as own:
            await own.consume(stream, "g", handle, max=3, settings={"max_deliveries": 1})

    client.append_all(stream, range(3))
    with pytest.raises(asyncio.CancelledError):
        asyncio.run(work())
    assert deliveries_of_next_take(api) == [(1, 1), (2, 1)]


def test_a_handler_that_hangs_loses_its_events(client, stream, api):
    stop, taken = threading.Event(), []

    def hang(_):
        taken.extend(deliveries_of_next_take(api, wait="30s"))
        stop.set()

    client.append_all(stream, range(2))
    client.consume(stream, "g", hang, max=2, handler_timeout=0.1, stop=stop, settings={"max_deliveries": 1})
    assert taken == [(1, 1)]
    assert dead_letters(api) == ["TimeoutError: the handler took more than 0.1 s"]


@pytest.mark.parametrize("handler", [asyncio.sleep, lambda event: (yield), lambda: None, None])
def test_a_handler_that_cannot_run_uses_up_nothing(client, stream, api, handler):
    client.append(stream, 1)
    api("/groups/g", "PUT")
    with pytest.raises(TypeError):
        client.consume(stream, "g", handler)
    assert deliveries_of_next_take(api) == [(1, 1)]


def test_a_named_worker_begins_with_the_events_of_its_last_run(client, stream, api):
    client.append(stream, 1)
    api("/groups/g", "PUT", json={"ordered": True, "ack_wait": "none"})
    deliveries_of_next_take(api)
    client.append(stream, 2, finish=True)
    seen = []
    client.consume(stream, "g", seen.append, consumer="other")
    assert [(event.data, event.deliveries) for event in seen] == [(1, 2), (2, 1)]


def test_workers_keep_the_order_of_each_key(url, client, stream):
    seen = {key: [] for key in range(10)}

    async def handle(event):
        await asyncio.sleep(0.01 if event.data["step"] == 0 else 0)
        seen[event.data["key"]].append(event.data["step"])

    async def work():
        async with tidemark.AsyncClient(url) as own:
            await asyncio.gather(*(own.consume(stream, "g", handle, settings={"order_key": "@.key"}) for _ in range(4)))

    client.append_all(stream, [{"key": key, "step": step} for key in seen for step in range(3)], finish=True)
    asyncio.run(work())
    assert list(seen.values()) == [[0, 1, 2]] * 10
