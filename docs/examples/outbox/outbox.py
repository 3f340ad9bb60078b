"""Orders in PostgreSQL, with an outbox: python3 outbox.py COMMAND. docs/outbox.md explains it."""

import random
import sys
import time
from collections import defaultdict

import psycopg

import tidemark

client = tidemark.Client("http://127.0.0.1:8440", retry_for=600)
db = psycopg.connect(autocommit=True)  # by PGHOST, PGUSER and PGDATABASE


def create() -> None:
    db.execute("""
        create table orders (id integer primary key, version integer, cents integer);
        create table outbox (id bigint generated always as identity primary key, stream text, event jsonb);
        create table report (like orders including all);
        create table position as select 'earliest'::text as cursor;
    """)


def shop() -> None:
    while True:
        order = random.randrange(200)
        with db.transaction():  # the order and its event, or neither
            db.execute(
                """insert into orders values (%s, 1, 100)
                   on conflict (id) do update set version = orders.version + 1, cents = orders.cents + %s""",
                (order, random.randrange(1000)),
            )
            db.execute(
                "insert into outbox (stream, event) select 'orders/' || id, to_jsonb(orders) from orders where id = %s",
                (order,),
            )
        time.sleep(0.002)


def relay() -> None:
    db.execute("select pg_advisory_lock(1)")  # one relay at a time
    while True:
        rows = db.execute("select id, stream, event from outbox order by id limit 500").fetchall()
        if not rows:
            time.sleep(0.1)
            continue
        events = defaultdict(list)
        for row, stream, event in rows:
            events[stream].append({**event, "row": row})
        client.append_many(events, idempotency_key=lambda event: event["row"])
        db.execute("delete from outbox where id = any(%s)", ([row for row, _, _ in rows],))


def project() -> None:
    db.execute("select pg_advisory_lock(2)")
    [(after,)] = db.execute("select cursor from position")
    for copies in client.follow_batches("all-orders", after=after, newest_by="@.stream"):
        with db.transaction(), db.cursor() as cursor:  # the rows and the cursor, or neither
            cursor.executemany(
                """insert into report values (%(id)s, %(version)s, %(cents)s)
                   on conflict (id) do update set version = excluded.version, cents = excluded.cents""",
                [copy.data["data"] for copy in copies if "data" in copy.data],
            )
            cursor.execute("update position set cursor = %s", (copies[-1].cursor,))


def compare() -> None:
    differences = "(table orders except table report) union all (table report except table orders)"
    deadline = time.monotonic() + 120
    while db.execute(differences).fetchone() or db.execute("table outbox").fetchone():
        if time.monotonic() > deadline:
            sys.exit("the tables differ")
        time.sleep(0.2)
    orders = db.execute("select id, version from orders").fetchall()
    for order, version in orders:
        if [event.data["version"] for event in client.read(f"orders/{order}")] != list(range(1, version + 1)):
            sys.exit(f"orders/{order} lacks a row, repeats one, or has them in another order")
    print(f"The streams have each of the {sum(version for _, version in orders)} rows once, and in order.")
    print(f"The tables orders and report agree on all {len(orders)} orders.")


if __name__ == "__main__":
    {command.__name__: command for command in (create, shop, relay, project, compare)}[sys.argv[1]]()
