"""The driver of ClientScenariosIT for Client, or with the argument `async` for AsyncClient. See Driver.java."""

import asyncio
import base64
import dataclasses
import inspect
import json
import logging
import os
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import tidemark

writers = []


def say(**line):
    # Standard error shares the pipe, so another thread's warning must not land inside a long line.
    with logging.lastResort.lock:
        print(json.dumps(line), flush=True)


def show(event, command):
    if command.get("bytes"):
        return say(id=event.id, bytes=base64.b64encode(event.raw.encode()).decode())
    brief = command.get("brief")
    payload = (
        {"base64": base64.b64encode(event.data).decode()} if isinstance(event.data, bytes) else {"data": event.data}
    )
    if getattr(event, "headers", None):
        payload["headers"] = event.headers
    say(id=event.id, cursor=event.cursor, deliveries=event.deliveries, **({} if brief else payload))


def show_gap(_):
    say(gap=True)


def wait_at(gate):
    while gate and not Path(gate).exists():
        time.sleep(0.02)


async def result(call):
    return await call if inspect.isawaitable(call) else call


async def items(iterator):
    if inspect.isasyncgen(iterator) or isinstance(iterator, tidemark.AsyncFollowers):
        async for item in iterator:
            yield item
    else:
        for item in iterator:
            yield item


async def append(client, command, events):
    options = {name: command.get(name) for name in ("if_match", "expire_after")}
    options["fail_if_replaced"] = command.get("strict")
    values = [base64.b64decode(event["base64"]) if "base64" in event else event["data"] for event in events]
    calls = [
        client.append(
            command["stream"], value, **options, **({"headers": event["headers"]} if "headers" in event else {})
        )
        for value, event in zip(values, events, strict=True)
    ]
    await asyncio.gather(*map(result, calls))


def outcome(future):
    error = future.exception()
    if error is None:
        return {"id": future.result().last}
    return {"status": getattr(error, "status", None), "stored": getattr(error, "stored", None), "message": repr(error)}


async def calls_as_tasks(client, calls, callers):
    turns = [asyncio.Lock() for _ in range(callers or len(calls))]

    async def call(n, stream, text):
        async with turns[n % len(turns)]:
            return await client.append(stream, [text])

    tasks = [asyncio.create_task(call(n, *one)) for n, one in enumerate(calls)]
    await asyncio.wait(tasks)
    return {"outcomes": list(map(outcome, tasks))}


def calls_as_futures(client, calls, callers):
    threads = [ThreadPoolExecutor(1) for _ in range(callers)]
    futures, most_open = [], 0
    for n, (stream, text) in enumerate(calls):
        futures.append(
            threads[n % callers].submit(client.append, stream, [text]) if callers else client.send(stream, [text])
        )
        most_open = max(most_open, sum(not future.done() for future in futures[-100:]))
    return {"outcomes": list(map(outcome, futures)), "most_open": most_open}


async def follow_many(many, streams):
    got = {}

    def add(stream):
        many.add(stream, after="earliest", wait=True, on_error=lambda error: got.update({stream: [str(error.status)]}))

    for stream in streams:
        add(stream)
    async for stream, event in items(many):
        got.setdefault(stream, []).append(event.data)
        if event.data.startswith(">"):
            many.remove(stream)
            add(event.data[1:])
            say(added=event.data[1:])
    return got


def brief(tail):
    number = tail.error.status if tail.error else tail.unread or 0
    return [tail.stream, [json.loads(event.raw) for event in tail.events], tail.complete, number]


async def warm_up(client, gate):
    if isinstance(client, tidemark.AsyncClient):
        await asyncio.gather(*(client.tail("warm", 1) for _ in range(8)))
    else:
        with ThreadPoolExecutor(8) as threads:
            list(threads.map(client.tail, ["warm"] * 8))
    say(waiting=True)
    await asyncio.to_thread(wait_at, gate)


async def perform(client, command):
    if "warm_gate" in command:
        await warm_up(client, command["warm_gate"])
    stream, gate, stop = command.get("stream"), command.get("gate"), threading.Event()

    loop = asyncio.get_running_loop()

    def call(method, *args, **options):
        """Calls either client from a thread."""
        if not isinstance(client, tidemark.AsyncClient):
            return method(*args, **options)
        return asyncio.run_coroutine_threadsafe(method(*args, **options), loop).result()

    def write_later():
        wait_at(command["write_gate"])
        if command.get("renew"):
            call(client.renew_token)
        try:
            if command.get("as_many"):
                call(client.append_many, {command["write_to"]: [0]})
            else:
                call(client.append, command["write_to"], 0)
            say(written=201)
        except tidemark.TidemarkError as error:
            say(written=error.status)

    if "write_gate" in command:
        writers.append(threading.Thread(target=write_later, daemon=True))
        writers[-1].start()

    def handle(event):
        if "notify" in command:
            call(client.append, command["notify"], event.data, idempotency_key=f"{stream} {event.id}")
        show(event, command)
        wait_at(gate)
        if command.get("stop"):
            stop.set()

    match command["op"]:
        case "append":
            gate_at = command.get("gate_at", 0)
            await append(client, command, command["events"][:gate_at])
            if gate:
                say(waiting=True)
                await asyncio.to_thread(wait_at, gate)
            await append(client, command, command["events"][gate_at:])
        case "calls":
            make = calls_as_tasks if isinstance(client, tidemark.AsyncClient) else calls_as_futures
            return await result(make(client, command["calls"], command["callers"]))
        case "configure":
            await result(client.configure(stream, **command["changes"]))
            return {"settings": await result(client.settings(stream))}
        case "finish" | "delete" as op:
            await result(getattr(client, op)(stream))
        case "tail":
            for event in (await result(client.tail(stream, command["n"]))).events:
                show(event, command)
        case "follow" if command.get("shared"):
            many = client.follow_many()
            many.add(stream, after=command["after"], wait=command.get("wait", 0), on_gap=show_gap)
            async for _, event in items(many):
                show(event, command)
        case "read" | "follow" as op:
            async for event in items(getattr(client, op)(stream, after=command.get("after"), on_gap=show_gap)):
                show(event, command)
                if gate:
                    await asyncio.to_thread(wait_at, gate)
        case "consume":
            await result(
                client.consume(stream, command["group"], handle, max=command["max"], stop=stop, on_gap=show_gap)
            )
        case "many":
            return {"got": await follow_many(client.follow_many(), command["streams"])}
        case "tails":
            tails = client.tails(1, prefix=command.get("prefix"), cursors=command.get("cursors"))
            found = [tail async for tail in items(tails)]
            for event in (event for tail in found for event in tail.events if command.get("bytes")):
                show(event, command)
            return {"tails": list(map(brief, found))}
        case "list":
            return {"names": [listed.name async for listed in items(client.streams(command["prefix"]))]}
    return {}


async def run(command):
    is_async = sys.argv[1:] == ["async"]
    kind = tidemark.AsyncClient if is_async else tidemark.Client
    options = {"retry_for": 0 if command.get("one_try") else command.get("deadline_ms", 60_000) / 1000}
    if "buffer_bytes" in command:
        options["buffer_bytes"] = command["buffer_bytes"]

    def token():
        text = Path(command["token_file"]).read_text()
        if command.get("shows_calls"):
            say(asked=True)
        return text

    client = kind(command["url"], token=token, **options)
    try:
        say(done=True, **await perform(client, command))
    except tidemark.StreamReplaced as error:
        say(error="replaced", message=str(error))
    except Exception as error:
        say(error=str(getattr(error, "status", None)), message=repr(error))
    while writers:
        await asyncio.to_thread(writers.pop().join)
    await result(client.aclose() if is_async else client.close())


def shorten_times(speedup):
    from tidemark._network import TIMES

    for field in dataclasses.fields(TIMES):
        setattr(TIMES, field.name, getattr(TIMES, field.name) / speedup)


if __name__ == "__main__":
    if "DRIVER_SPEEDUP" in os.environ:
        shorten_times(int(os.environ["DRIVER_SPEEDUP"]))
    for line in sys.stdin:
        asyncio.run(run(json.loads(line)))
