"""Failures that nobody looks at are logged, and the end of a process drops no sends."""

import asyncio
import gc
import logging
import queue
import re
import socket
import subprocess
import sys
import tracemalloc
from contextlib import suppress
from logging.handlers import QueueHandler

import pytest

import tidemark


@pytest.fixture
def warnings():
    handler = QueueHandler(queue.SimpleQueue())
    logging.getLogger("tidemark").addHandler(handler)
    yield handler.queue
    logging.getLogger("tidemark").removeHandler(handler)


def next_about(warnings, stream):
    while stream not in (line := warnings.get().getMessage()):
        pass
    return line


class Ticks:
    """A FailureLog on the test's clock."""

    def __init__(self):
        from tidemark._failures import FailureLog

        self.now_s, self.planned = 0, []
        self.log = FailureLog("sends", lambda tick: not self.planned.append(tick), lambda: self.now_s)

    def fail(self, stream, is_unseen=lambda: True):
        self.log.add(stream, ValueError("why\n"), is_unseen)

    def tick(self):
        self.now_s += 1
        if self.planned:
            self.planned.pop()()


def test_each_stream_is_named_at_once_and_repeats_share_a_line_a_minute(caplog):
    ticks, lines = Ticks(), []
    for second in range(200):
        if second < 100:
            ticks.fail("a")
            ticks.fail("a" if second < 30 else "b")
            ticks.fail("seen", lambda: False)
        for n in range(12_000 if second == 190 else 0):
            ticks.fail(f"{n}\n")
        ticks.tick()
        lines += [(ticks.now_s, line.partition("unseen: ")[2]) for line in caplog.messages]
        caplog.clear()
    assert lines == [
        (1, "2 to 'a' (why )"),
        (31, "1 to 'b' (why )"),
        (61, "89 to 'a' (why ), 30 to 'b' (why )"),
        (121, "39 to 'a' (why ), 39 to 'b' (why )"),
        (191, "".join(f"1 to '{n}\\n' (why ), " for n in range(5)) + "11995 to other streams"),
    ]
    assert ticks.planned == []


def test_a_failed_send_is_logged_while_the_program_runs_and_flush_still_raises(client, stream, warnings):
    for name in ("seen", "first", "second"):
        client.finish(f"{stream}/{name}")
    client.send(f"{stream}/seen", 1).exception()
    for name in ("first", "second"):
        client.send(f"{stream}/{name}", 1)
        line = next_about(warnings, stream)
        assert re.fullmatch(rf"sends have failed unseen: 1 to '{stream}/{name}' \(.*finished.*\)", line)
    with pytest.raises(tidemark.StreamFinished):
        client.flush()


@pytest.mark.filterwarnings("ignore:coroutine .* was never awaited")
@pytest.mark.parametrize("as_task", [True, False])
@pytest.mark.parametrize("call", [lambda c, s: c.append(s, 1), lambda c, s: c.append_many({s: [1]})])
def test_a_failed_async_append_is_logged_unless_it_is_awaited(url, client, stream, warnings, call, as_task):
    async def write():
        async with tidemark.AsyncClient(url) as writer:
            await asyncio.gather(call(writer, f"{stream}/seen"), return_exceptions=True)
            with suppress(tidemark.StreamFinished):
                await call(writer, f"{stream}/seen")
            kept = asyncio.create_task(call(writer, stream)) if as_task else call(writer, stream)
            warning = await asyncio.to_thread(warnings.get, timeout=80)
            with pytest.raises(tidemark.StreamFinished):
                await kept
            return warning.getMessage()

    client.finish(stream)
    client.finish(f"{stream}/seen")
    line = asyncio.run(write())
    assert re.fullmatch(rf"appends have failed unseen: 1 to '{stream}' \([^()]*finished.*\)", line)


def test_the_end_of_a_program_or_loop_logs_the_rest(program, client, stream):
    client.finish(stream)
    output = program("""
        import asyncio
        async def main():
            task = asyncio.create_task(tidemark.AsyncClient(url).append(stream, 1))
            await asyncio.wait([task])
            return task
        kept = asyncio.run(main())
        tidemark.Client(url).send(stream, 1)
    """)
    assert re.findall(f"(\\w+) have failed unseen: 1 to '{stream}'", output) == ["appends", "sends"]


def test_a_log_handler_that_sends_causes_no_further_warning(client, stream, warnings):
    class ToStream(logging.Handler):
        def emit(self, record):
            failed = queue.SimpleQueue()
            client.send(f"{stream}/log", record.getMessage()).add_done_callback(failed.put)
            handled.put(failed.get())

    handled, handler = queue.SimpleQueue(), ToStream()
    for name in ("log", "first", "second"):
        client.finish(f"{stream}/{name}")
    logging.getLogger("tidemark").addHandler(handler)
    try:
        for name in ("first", "second"):
            client.send(f"{stream}/{name}", 1)
            assert re.findall(f"to '{stream}/(\\w+)'", next_about(warnings, stream)) == [name]
            handled.get()
    finally:
        logging.getLogger("tidemark").removeHandler(handler)
    with pytest.raises(tidemark.StreamFinished):
        client.flush()


@pytest.mark.parametrize("cause", ["finished", "unreachable"])
def test_a_kept_failure_does_not_hold_its_payload(url, client, stream, cause):
    client.finish(stream)
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        writer = tidemark.Client(
            url if cause == "finished" else f"http://127.0.0.1:{closed.getsockname()[1]}", retry_for=0
        )
        ended = queue.SimpleQueue()
        tracemalloc.start()
        for _ in range(40):
            writer.send(stream, "x" * 200_000).add_done_callback(ended.put)
            ended.get()
        gc.collect()
        held, _ = tracemalloc.get_traced_memory()
        tracemalloc.stop()
    with pytest.raises(tidemark.TidemarkError):
        writer.close()
    assert held < 2 << 20


def test_flush_raises_only_if_one_of_very_many_failures_is_unseen(client, stream):
    client.finish(stream)
    for sent in [client.send(stream, n) for n in range(1500)]:
        sent.exception()
    client.flush()
    sends = [client.send(stream, n) for n in range(1500)]
    sends[-1].exception()
    for sent in sends[:1200]:
        sent.exception()
    with pytest.raises(tidemark.StreamFinished):
        client.flush()
    client.flush()


CHILDREN = """
import multiprocessing, sys, threading
from concurrent.futures import ProcessPoolExecutor

def send(stream):
    import tidemark
    sender = client or tidemark.Client(url)
    for n in range(50):
        sender.send(stream, n)

def send_after_main(stream):
    import tidemark
    threading.Thread(target=lambda: (threading.main_thread().join(), send(stream))).start()

url, stream, method, imports = sys.argv[1:]
client = __import__("tidemark").Client(url) if imports == "parent" else None
if __name__ == "__main__":
    context = multiprocessing.get_context(method)
    for target in (send, send_after_main):
        child = context.Process(target=target, args=(f"{stream}/{target.__name__}",))
        child.start()
        child.join()
    with ProcessPoolExecutor(1, context) as pool:
        pool.submit(send, f"{stream}/pool")
"""


@pytest.mark.parametrize(
    ("method", "imports"), [("fork", "parent"), ("fork", "child"), ("forkserver", "parent"), ("spawn", "parent")]
)
def test_a_child_that_ends_normally_waits_for_its_sends(url, stream, data, tmp_path, method, imports):
    (tmp_path / "children.py").write_text(CHILDREN)
    subprocess.run([sys.executable, tmp_path / "children.py", url, stream, method, imports], check=True)
    assert [data(f"{stream}/{name}") for name in ("send", "send_after_main", "pool")] == [list(range(50))] * 3


def test_a_handler_of_sigterm_that_exits_keeps_the_sends(program, stream, data):
    program("""
        import signal, sys
        client = tidemark.Client(url)
        client.send(stream, 0)
        assert signal.signal(signal.SIGTERM, lambda *_: sys.exit()) == signal.SIG_DFL
        for n in range(1, 500):
            client.send(stream, n)
        signal.raise_signal(signal.SIGTERM)
        sys.exit(1)
    """)
    assert data(stream) == list(range(500))


FORKED = """
    import os
    if not (child := os.fork()):
        client = tidemark.Client({url})
        for n in range(500):
            client.send(stream, n)
        os._exit(7)
    assert os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]) == 7
"""


def test_a_forked_job_that_ends_with_os_exit_waits_for_its_sends(program, stream, data):
    program(FORKED.format(url="url"))
    assert data(stream) == list(range(500))


def test_a_forked_job_that_ends_with_os_exit_warns_of_the_rest(program):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        assert "500 events are unsent" in program(FORKED.format(url=f"'http://127.0.0.1:{closed.getsockname()[1]}'"))
