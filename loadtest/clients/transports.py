"""One turn of `loadtest/transports` in Python. That script describes the arguments."""

import json
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "src/main/python"))

import httpx

import tidemark

transport, url, event, seconds = sys.argv[1:]
with tidemark.Client(url) as own, httpx.Client(base_url=url) as plain:
    for _ in range(2):
        calls, until = 0, time.monotonic() + float(seconds)
        while time.monotonic() < until:
            if transport == "own":
                own.append("python", json.loads(event))
            else:
                plain.post("/v1/streams/python/events", json=json.loads(event)).raise_for_status()
            calls += 1
print(calls / float(seconds))
