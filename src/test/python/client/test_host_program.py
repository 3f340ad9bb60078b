"""The client doesn't harm the program around it: its logging, event loops, processes, signals and time limits."""

import asyncio
import inspect
import itertools
import os
import pickle
import signal
import sys
import threading
from contextlib import suppress

import pytest

import tidemark


@pytest.mark.parametrize("proxied", [False, True])
def test_a_log_handler_may_append_also_during_retries(program, relay, stream, data, proxied):
    relay.rule = lambda request: request.send_error(503) if len(relay.requests) < 3 else request.forward()
    program(f"""
        import logging, os, threading
        os.environ["http_proxy"] = {relay.url!r}
        client = tidemark.Client({"http://tidemark.invalid" if proxied else relay.url!r})
        class ToStream(logging.Handler):
            def emit(self, record):
                client.append(stream, record.getMessage()[:8])
        logging.basicConfig(level=logging.DEBUG, handlers=[ToStream()])
        logging.info("started")
        for thread in threading.enumerate()[1:]:
            thread.join()
    """)
    assert data(stream) == ["started", "retrying"]


def test_under_gevent_no_loop_runs_and_a_wait_lets_others_run(program):
    code = """
        import asyncio, gevent
        client = tidemark.Client(url)
        follower = gevent.spawn(lambda: len(list(client.follow(stream, after="earliest"))))
        gevent.joinall([gevent.spawn(client.append, stream, n) for n in range(20)], raise_error=True)
        client.finish(stream)
        asyncio.run(asyncio.sleep(0))
        print(follower.get())
    """
    pytest.importorskip("gevent")
    assert program(code, first="from gevent import monkey; monkey.patch_all()") == "20\n"


def test_loops_in_turn_are_one_producer_and_a_copy_is_another(url, relay, stream, data):
    direct, relayed = tidemark.AsyncClient(url), tidemark.AsyncClient(relay.url)
    for n, client in enumerate([direct, direct, relayed, relayed, pickle.loads(pickle.dumps(relayed))]):
        asyncio.run(client.append(stream, n))
    blocking = tidemark.Client(relay.url)
    blocking.append(stream, 5)
    pickle.loads(pickle.dumps(blocking)).append(stream, 6)
    producers = [request.headers["Producer-Id"] for request in relay.requests]
    assert ([producers.index(name) for name in producers], data(stream)) == ([0, 0, 2, 3, 4], list(range(7)))


def test_a_blocking_follower_outlives_the_programs_loop(client, stream):
    async def first():
        return next(events)

    client.append(stream, 1)
    events = client.follow(stream, tail=1)
    asyncio.run(first())
    client.append(stream, 2)
    assert next(events).data == 2


def test_a_follower_goes_on_after_a_timeout_and_ends_when_dropped(url, stream):
    async def follow():
        async with tidemark.AsyncClient(url) as client:
            await client.append(stream, "a")
            events = client.follow(stream, after="earliest")
            assert inspect.isasyncgen(events)
            await anext(events)
            waiting = asyncio.ensure_future(anext(events))
            await asyncio.wait([waiting], timeout=0.01)
            waiting.cancel()
            await client.append(stream, "b")
            assert (await anext(events)).data == "b"
            del events, waiting
            await asyncio.wait(asyncio.all_tasks() - {asyncio.current_task()})

    asyncio.run(follow())


@pytest.mark.parametrize("rule", ["hold", "refuse"])
def test_stop_ends_a_follower_that_waits(relay, stream, rule):
    relay.rule = relay.hold if rule == "hold" else lambda request: (relay.reached.set(), request.send_error(503))
    assert list(tidemark.Client(relay.url).follow(stream, stop=relay.reached)) == []


@pytest.mark.parametrize("tries", [1, 2])
def test_retries_end_with_ctrl_c(relay, stream, tries):
    def rule(request):
        if len(relay.requests) == tries:
            os.kill(os.getpid(), signal.SIGUSR1)
        request.send_error(503)

    signal.signal(signal.SIGUSR1, signal.default_int_handler)
    relay.rule = rule
    with pytest.raises(KeyboardInterrupt), tidemark.Client(relay.url, retry_for=600) as client:
        client.append(stream, 1)


@pytest.mark.parametrize("call", [lambda c: c.append("s", 1), lambda c: c.append_many({"s": [1]})])
def test_retries_end_with_a_cancellation(relay, call):
    async def write():
        async with tidemark.AsyncClient(relay.url, retry_for=600) as client:
            await call(client)

    relay.rule = lambda request: request.send_error(503)
    with pytest.raises(asyncio.TimeoutError):
        asyncio.run(asyncio.wait_for(write(), 0.1))


def test_the_programs_own_alarm_is_not_taken_for_a_sockets_timeout(relay, stream):
    def alarm(*_):
        raise TimeoutError("timed out")

    signal.signal(signal.SIGUSR1, alarm)
    relay.rule = lambda request: (os.kill(os.getpid(), signal.SIGUSR1), relay.hold(request))
    with pytest.raises(TimeoutError), tidemark.Client(relay.url, retry_for=0) as client:
        client.append(stream, 1)


@pytest.mark.filterwarnings("ignore:coroutine .* was never awaited")
@pytest.mark.parametrize("verb", ["append", "send", "append_many"])
def test_a_client_survives_ctrl_c_at_each_of_its_function_calls(client, stream, data, verb):
    def interrupt(frame, *_):
        nonlocal left
        if frame.f_globals["__name__"].startswith("tidemark") and frame.f_code.co_name != "__del__":
            left -= 1
            if left == 0:
                raise KeyboardInterrupt

    for step in itertools.count(1):
        left = step
        with suppress(KeyboardInterrupt):
            sys.settrace(interrupt)
            client.append_many({stream: [step]}) if verb == "append_many" else getattr(client, verb)(stream, step)
        sys.settrace(None)
        client.flush()
        if left > 0:
            break
    assert data(stream) == sorted({*data(stream), step})


def test_a_signal_handler_may_append_and_close_in_the_middle_of_a_call(relay, stream, data):
    def rule(request):
        relay.rule = lambda request: request.forward()
        os.kill(os.getpid(), signal.SIGUSR1)
        relay.hold(request)

    client, relay.rule = tidemark.Client(relay.url), rule
    signal.signal(signal.SIGUSR1, lambda *_: (client.append(stream, "inner"), client.close(), relay.gate.set()))
    client.append(stream, "outer")
    assert data(stream) == ["inner", "outer"]
    with pytest.raises(tidemark.TidemarkError, match="closed"):
        client.append(stream, "late")


def test_a_task_may_append_while_its_loop_ends(relay, client, stream):
    async def write(writer):
        try:
            await writer.append(stream, 1)
        finally:
            relay.rule = lambda request: request.forward()
            await writer.finish(stream, "cancelled")

    async def main():
        task = asyncio.create_task(write(tidemark.AsyncClient(relay.url)))
        await asyncio.to_thread(relay.reached.wait)
        return task

    relay.rule = relay.hold
    asyncio.run(main())
    assert client.tail(stream).finish_reason == "cancelled"


def test_a_loop_that_ends_names_its_unsent_events(program, stream):
    output = program("""
        import asyncio
        async def main():
            client = tidemark.AsyncClient(url)
            return [asyncio.create_task(client.append(stream, n)) for n in range(50)]
        asyncio.run(main())
    """)
    assert output.startswith(f"50 events are unsent or unconfirmed (50 of stream '{stream}')")
    assert output.count("\n") == 1


@pytest.mark.parametrize("kind", [tidemark.Client, tidemark.AsyncClient])
@pytest.mark.parametrize(
    "call", [lambda c: c.append("s", 1), lambda c: c.append_many({"s": [1]}), lambda c: c.tail("s")]
)
def test_a_timeout_ends_a_call_to_a_silent_server(relay, kind, call):
    relay.rule = relay.hold
    with pytest.raises(tidemark.Unavailable, match="timeout") as overdue:
        asyncio.run(call(kind(relay.url, retry_for=600, timeout=0.1)))
    assert overdue.value.stored == "unknown" or not relay.requests


def test_closing_under_a_worker_keeps_its_finished_work(client, stream, api):
    def handle(event):
        if event.data == 2:
            client.close()
            raise SystemExit

    client.append_all(stream, range(5))
    with pytest.raises(SystemExit):
        client.consume(stream, "g", handle, max=5, settings={"max_deliveries": 1})
    taken = api("/groups/g/take", "POST", json={"consumer": "other", "max": 10})["events"]
    assert (api("/groups/g")["acknowledged"], [(e["data"], e["deliveries"]) for e in taken]) == (2, [(3, 1), (4, 1)])


def test_a_handler_that_blocks_the_loop_is_named(url, client, stream, api, caplog):
    async def handle(_):
        api("/groups/g/take", "POST", json={"consumer": "other", "wait": "30s"})
        api("/groups/g/take", "POST", json={"consumer": "third", "wait": "30s"})
        stop.set()

    stop = threading.Event()
    client.append(stream, 1)
    asyncio.run(tidemark.AsyncClient(url).consume(stream, "g", handle, stop=stop, settings={"ack_wait": "1s"}))
    assert "wasn't extended within ack_wait" in caplog.text


@pytest.mark.parametrize("kind", [tidemark.Client, tidemark.AsyncClient])
def test_handlers_run_side_by_side(url, client, stream, api, kind):
    together = threading.Barrier(40)
    client.append_all(stream, range(40), finish=True)
    if work := kind(url).consume(stream, "g", lambda _: together.wait(), concurrency=40, consumer="w"):
        asyncio.run(work)
    group = api("/groups/g")
    assert group["acknowledged"] == 40
    assert {consumer["name"] for consumer in group["consumers"]} == {"w", *(f"w-{n}" for n in range(2, 41))}


def test_a_fatal_error_of_one_worker_ends_all(client, stream):
    client.append(stream, 1)
    with pytest.raises(SystemExit):
        client.consume(stream, "g", sys.exit, concurrency=3)
    for count in (0, 257, 1.5, True):
        with pytest.raises(ValueError, match="1 to 256"):
            client.consume(stream, "g", print, concurrency=count)
