"""Uses the Python client that openapi-generator makes. The argument is the server's address."""

import sys

import openapi_client as api

client = api.ApiClient(api.Configuration(host=sys.argv[1]))
events, groups, streams = api.EventsApi(client), api.GroupsApi(client), api.StreamsApi(client)
stream = "python/grün 1"
orders = [{"n": 1}, [2], 3]

streams.put(stream, api.SettingChanges(live_max_age="2h"))
for order in orders:
    events.append(stream, body=order)
assert [event.data for event in events.tail(stream, n=2).events] == orders[1:]
assert [event.data for event in events.read(stream).events] == orders

groups.group_put(stream, "g", api.GroupChanges(ack_wait="1m"))
taken = groups.group_take(stream, "g", api.Take(consumer="c", max=10)).events
assert [event.data for event in taken] == orders
assert len(groups.group_pending(stream, "g").events) == 3
assert groups.group_ack(stream, "g", api.Ack(ids=[event.id for event in taken])).count == 3

assert events.append(stream, finish="done", body={"n": 4}).finished is True
assert events.tail(stream, n=1).events[0].finish is True
assert [one.stream for one in streams.streams(prefix="python/").streams] == [stream]
print("Python: appended, tailed, read and consumed")
