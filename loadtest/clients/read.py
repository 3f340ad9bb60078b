"""Adds up the distances of flights for `loadtest/compare --wide`, from a server's address or a file of its events."""

import json
import sys
from pathlib import Path

source: str = sys.argv[1]
if source.startswith("http://"):
    import tidemark

    distance = sum(event.data["distance"] for event in tidemark.Client(source).read("flights"))
else:
    with Path(source).open(encoding="utf-8") as lines:
        distance = sum(json.loads(line)["data"]["distance"] for line in lines)
print(f"distance {distance}.")
