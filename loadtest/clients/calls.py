"""The calls of `loadtest/compare --clients` in Python. ClientProgram.java describes the arguments and the lines."""

import asyncio
import itertools
import json
import platform
import sys
import threading
import time
import uuid
from pathlib import Path

library, port, samples = sys.argv[1:]
events = itertools.cycle([json.loads(line) for line in Path(samples).read_bytes().splitlines()])
keys = itertools.count()
encode = json.JSONEncoder(ensure_ascii=False, separators=(",", ":")).encode


class Tidemark:
    def __init__(self):
        sys.path.insert(0, f"{library}/src/main/python")
        import tidemark

        self.version = f"Python {platform.python_version()}"
        self.blocking = tidemark.Client(f"http://127.0.0.1:{port}")
        self.for_tasks = tidemark.AsyncClient(f"http://127.0.0.1:{port}")

    def append(self, stream, client=None):
        return (client or self.blocking).append(stream, next(events))

    def tail(self, stream):
        assert len(self.blocking.tail(stream, 10).events) == 10

    def send(self, stream):
        self.blocking.send(stream, next(events))

    def keyed_send(self, stream):
        self.blocking.send(stream, next(events), idempotency_key=f"python-{next(keys)}")

    def flush(self):
        self.blocking.flush()

    def work(self, stream, handlers, seconds):
        stop, handled = threading.Event(), []
        threading.Timer(seconds, stop.set).start()
        group = uuid.uuid4().hex
        self.blocking.consume(
            stream, group, lambda _: handled.append(time.sleep(0.05)), concurrency=handlers, stop=stop
        )
        return len(handled)


class Redis:
    def __init__(self):
        import redis.asyncio

        self.version = f"redis-py {redis.__version__} {'with' if redis.utils.HIREDIS_AVAILABLE else 'without'} hiredis"
        self.blocking = redis.Redis(host="127.0.0.1", port=int(port))
        self.for_tasks = redis.asyncio.Redis(host="127.0.0.1", port=int(port), max_connections=1000)
        self.pipeline = self.blocking.pipeline(transaction=False)

    def append(self, stream, client=None):
        return (client or self.blocking).xadd(stream, {"data": encode(next(events))}, maxlen=1000)

    def tail(self, stream):
        assert len([json.loads(fields[b"data"]) for _, fields in self.blocking.xrevrange(stream, count=10)]) == 10

    def send(self, stream):
        if len(self.append(stream, self.pipeline)) == 500:
            self.flush()

    def flush(self):
        self.pipeline.execute()


def perform(job, callers, streams, seconds):
    names, calls, until = itertools.cycle(streams), 0, time.perf_counter() + seconds

    async def caller():
        nonlocal calls
        while time.perf_counter() < until:
            await side.append(next(names), side.for_tasks)
            calls += 1

    if job == "work":
        return side.work(streams[0], callers, seconds)
    if callers > 1:
        loop.run_until_complete(asyncio.gather(*(loop.create_task(caller()) for _ in range(callers))))
        return calls
    call = getattr(side, job.replace("-", "_"))
    while time.perf_counter() < until:
        call(next(names))
        calls += 1
    if job.endswith("send"):
        side.flush()
    return calls


loop = asyncio.new_event_loop()
side = Redis() if library == "redis" else Tidemark()
print(side.version, flush=True)
for line in sys.stdin:
    job, callers, prefix, count, seconds = line.split()
    print(perform(job, int(callers), [f"{prefix}{n}" for n in range(int(count))], int(seconds)), flush=True)
