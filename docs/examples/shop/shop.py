"""A shop with a stream for each order: python3 shop.py COMMAND [ARGUMENT...]. docs/shop.md explains it."""

import contextlib
import sqlite3
import sys
import time
from collections.abc import Callable

import tidemark

client = tidemark.Client("http://127.0.0.1:8440")
db = sqlite3.connect("shop.db")
db.executescript("""
    create table if not exists orders (name text primary key, state text, cents integer);
    create table if not exists position (id integer primary key, cursor text);
    insert or ignore into position values (1, 'earliest');
""")


def place(order: str, cents: str, remind_in_s: str = "1800") -> None:
    placed = {"type": "placed", "cents": int(cents), "remind_at": int(time.time()) + int(remind_in_s)}
    client.append(order, placed, if_empty=True)


def change(order: str, state: str, checked: str = "") -> None:
    tail = client.tail(order, 1)
    now = tail.events[-1].data.get("type", "erased") if tail.events else "gone"
    if not tail.complete and not checked:
        print(order, "may have lost events")
    elif now in ("placed", "reminded"):
        client.append(order, {"type": state}, if_match=tail.cursor)
    else:
        print(order, "is already", now)


def history(order: str) -> None:
    print(order, *[event.data["type"] for event in client.read(order)])


def delete(order: str) -> None:
    client.erase_before(order, client.append(order, {"type": "deleted"}).last)  # also their copies
    client.delete(order)


def warn(skipped: object) -> None:
    print("not in the table:", skipped, file=sys.stderr)


def project() -> None:
    [after] = db.execute("select cursor from position").fetchone()
    for copy in client.follow("all-orders", after=after, on_gap=warn):
        order, event = copy.data.get("stream"), copy.data.get("data")
        if not isinstance(event, dict) or "type" not in event:  # such as a gap, or an erased event
            warn(copy.data)
            continue
        with db:  # the row and the cursor, or neither
            if event["type"] == "placed":
                db.execute("replace into orders values (?, null, ?)", (order, event["cents"]))
            db.execute("update orders set state = ? where name = ?", (event["type"], order))
            db.execute("delete from orders where name = ? and state = 'deleted'", (order,))
            db.execute("update position set cursor = ?", (copy.cursor,))


def remind() -> None:
    def when_due(copy: tidemark.Event) -> None:
        if "gap" not in copy.data:
            with contextlib.suppress(tidemark.ConditionFailed, tidemark.StreamFinished):
                client.append(copy.data["stream"], {"type": "reminded"}, if_match=copy.data["cursor"])

    settings = {"filter": '@.data.type == "placed"', "due_at": "@.data.remind_at"}
    client.consume("all-orders", "reminders", when_due, settings=settings)


def report() -> None:
    for row in db.execute("select * from orders order by name"):
        print(*row)


functions: list[Callable[..., None]] = [place, change, history, delete, project, remind, report]
commands = {function.__name__: function for function in functions}
try:
    commands[sys.argv[1]](*sys.argv[2:])
except tidemark.ConditionFailed:
    print("somebody else was first")
