"""Properties of the parsers, from seeds. SEEDS sets their number."""

import json
import os
import random
from contextlib import suppress
from itertools import pairwise

import pytest

from tidemark import TidemarkError, _wire

SEEDS = range(int(os.environ.get("SEEDS", "300")))
PIECES = ["a", "data:", "\n", "\r", "\u2028", "\x85", "\0", '"', "\\", "潮", "🌊", "\ud83c", "\u202e", "{", "}", "1"]


def text(rng):
    return "".join(rng.choices(PIECES, k=rng.randrange(120)))


@pytest.mark.parametrize(("prefix", "frame"), [(b"", b"%s\n"), (b"data:", b": note\nid: 1\ndata: %s\r\n\n")])
def test_any_chunks_give_exactly_the_whole_messages(prefix, frame):
    for seed in SEEDS:
        rng = random.Random(seed)
        messages = [{"data": text(rng)} for _ in range(rng.randint(1, 9))]
        lines = _wire.encode(messages, None)[1].split(b"\n")
        sent = b"".join(frame % line for line in lines) + prefix + lines[0][: rng.randrange(300)]
        cuts = sorted([0, len(sent), *rng.choices(range(len(sent)), k=rng.randrange(99))])
        parser = _wire.MessageParser(prefix)
        assert [found for a, b in pairwise(cuts) for found in parser.feed(sent[a:b])] == messages, seed


def test_damaged_input_gives_objects_or_our_error():
    for seed in SEEDS:
        rng = random.Random(seed)
        sent = bytearray(json.dumps({"data": text(rng)}).encode() + b"\n")
        sent[rng.randrange(len(sent))] = rng.randrange(256)
        with suppress(TidemarkError):
            assert all(isinstance(found, dict) for found in _wire.MessageParser(b"").feed(bytes(sent))), seed


def test_any_failure_gives_a_short_visible_reason():
    for seed in SEEDS:
        reason = _wire.reason_of(text(random.Random(seed)))
        assert reason.isprintable(), seed
        assert 0 < len(reason.encode()) <= 200, seed


def test_a_line_has_a_limit(monkeypatch):
    monkeypatch.setattr(_wire, "LINE_BYTES_MAX", 9)
    with pytest.raises(TidemarkError, match="more than 9 bytes"):
        _wire.MessageParser(b"").feed(b"x" * 10)


def test_a_huge_integer_keeps_its_value():
    assert _wire.parse(b'{"data":1' + b"0" * 5000 + b"}")["data"] == 10**5000


@pytest.mark.parametrize("name", ["", ".", ".."])
def test_a_name_cannot_lead_to_another_route(name):
    with pytest.raises(ValueError, match="name"):
        _wire.path_of("s", "groups", name)


def test_a_page_gives_each_event_its_own_text_and_a_cut_one_fails():
    for seed in SEEDS:
        rng = random.Random(seed)
        events = [{"id": text(rng), "data": {"a": 1, "data": [text(rng)]}} for _ in range(rng.randrange(5))]
        page = _wire.json_of({"events": events, "cursor": "c"})
        expected = [event | {"raw": _wire.json_of(event["data"]).decode()} for event in events]
        assert _wire.parse_page(page) == {"events": expected, "cursor": "c"}, seed
        with pytest.raises(TidemarkError):
            _wire.parse_page(page[: rng.randrange(len(page))])
