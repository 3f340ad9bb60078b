from dataclasses import dataclass
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from uuid import UUID

import pytest

import tidemark


def test_usual_values_have_a_json_form(client, stream, data):
    @dataclass
    class Price:
        amount: Decimal

    moment = datetime(2026, 1, 2, 3, 4, 5, 6, timezone.utc)
    client.append_all(stream, [moment, date(2026, 1, 2), UUID(int=1), Price(Decimal("12345678901234567.890"))])
    texts = ["2026-01-02T03:04:05.000006+00:00", "2026-01-02", "00000000-0000-0000-0000-000000000001"]
    assert data(stream) == [*texts, {"amount": "12345678901234567.890"}]


def test_the_numbers_of_numpy_are_numbers(client, stream, data):
    numpy = pytest.importorskip("numpy")
    client.append(stream, [numpy.int64(2**62 + 1), numpy.float32(0.5), numpy.bool_(True)])
    assert data(stream) == [[2**62 + 1, 0.5, True]]


@pytest.mark.parametrize(
    ("bad", "error"),
    [
        (float("nan"), ValueError),
        (Decimal("inf"), ValueError),
        ({1}, TypeError),
        (OSError("x"), TypeError),
        ({(1, 2): 3}, TypeError),
        ({1: "a", "1": "b"}, ValueError),
        ({-1e20: "a", "-1e+20": "b"}, ValueError),
        ({"null": "a", None: "b"}, ValueError),
    ],
)
def test_a_bad_value_is_named(client, bad, error):
    with pytest.raises(error, match=r"at \['v'\]\[1\] in the event at index 2 for 'b'"):
        client.append_all("b", [0, 1, {"u": [{}], "v": (0, bad)}])
    with pytest.raises(error, match="index 1 for 'b'"):
        client.append_many({"a": [0, 1], "b": [b"", bad]})


def test_keys_that_stay_apart_become_strings(client, stream, data):
    client.append(stream, {1: (2,), "2": Decimal(3), None: 0.5})
    assert data(stream) == [{"1": [2], "2": "3", "null": 0.5}]


def test_a_circle_is_named(client):
    circle = {"a": []}
    circle["a"].append(circle)
    with pytest.raises(ValueError, match=r"circular .* at \['a'\]\[0\] in"):
        client.append("b", circle)


def test_each_call_refuses_an_unknown_option(client, stream):
    calls = [
        lambda **odd: client.append(stream, 1, **odd),
        lambda **odd: client.append_all(stream, [1], **odd),
        lambda **odd: client.send(stream, 1, **odd),
        lambda **odd: client.append_many({stream: [1]}, **odd),
        lambda **odd: client.finish(stream, **odd),
        lambda **odd: client.tail(stream, **odd),
        lambda **odd: client.read(stream, **odd),
        lambda **odd: client.follow(stream, **odd),
        lambda **odd: client.tails(prefix=stream, **odd),
        lambda **odd: client.follow_many().add(stream, **odd),
        lambda **odd: client.consume(stream, "g", print, **odd),
    ]
    for call in calls:
        with pytest.raises(TypeError, match="ifMatch"):
            call(ifMatch="x")


def test_a_table_is_not_taken_for_its_column_names(client):
    table = type("DataFrame", (), {"__iter__": lambda _: iter("ab")})()
    for call in (lambda: client.append_all("t", table), lambda: client.append_many({"t": table})):
        with pytest.raises(TypeError, match="records"):
            call()


def test_each_way_to_read_has_the_exact_text(client, stream):
    texts = ['{"a":12345678901234567.89,"data":"]},潮"}', "1.0", "null"]
    client.append_all(stream, texts, content_type="application/json")
    client.append_all(stream, [',"data":', b"\xff"], content_type="text/plain", finish=True)
    consumed = []
    client.consume(stream, "g", consumed.append, max=9)
    tails = client.tail(stream).events, client.follow(stream, tail=9)
    for events in (*tails, client.read(stream), consumed):
        assert [event.raw for event in events] == [*texts, ',"data":', None]
    assert [event.raw for event in client.tail(stream, filter="@.a").events] == texts[:1]


def test_old_events_and_single_ones_are_erased(client, stream):
    for number in range(3):
        client.append(stream, number)
    ids = [event.id for event in client.read(stream)]
    with pytest.raises(ValueError, match="id of an event"):
        client.erase(stream, "")
    assert client.erase_before(stream, ids[1])["erased_through"] == ids[0]
    client.erase(stream, ids[1])
    assert [(event.data, event.erased) for event in client.read(stream)] == [({"erased": True}, True), (2, False)]


def test_settings_are_read_changed_and_reset(client, stream):
    with pytest.raises(tidemark.NotFound):
        client.settings(stream)
    before = client.configure(stream, live_max_events=77)
    assert client.configure(stream, expire_after=timedelta(hours=1)) == before | {"expire_after": "1h"}
    client.configure(stream, expire_after=None)
    assert (client.settings(stream), before["live_max_events"]) == (before, 77)
