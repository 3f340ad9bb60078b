"""One turn of `loadtest/transports` in Python. That script describes the arguments."""

import json
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "src/main/python"))

import tidemark
from tidemark import _threads

transport, url, event, seconds = sys.argv[1:]
if transport == "httpx":
    _threads.DirectTransport = _threads.ProxyTransport
with tidemark.Client(url) as client:
    for _ in range(2):
        calls, until = 0, time.monotonic() + float(seconds)
        while time.monotonic() < until:
            client.append("python", json.loads(event))
            calls += 1
print(calls / float(seconds))
