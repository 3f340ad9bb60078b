// Uses the types that openapi-typescript generates. The argument is the server's address.
import assert from 'node:assert/strict';
import createClient from 'openapi-fetch';
import type { paths } from './api.js';

const client = createClient<paths>({ baseUrl: process.argv[2] });
const path = { stream: 'typescript/grün 1', group: 'g' };
const orders = [{ n: 1 }, { n: 2 }, { n: 3 }];

for (const body of orders) await client.POST('/v1/streams/{stream}/events', { params: { path }, body });

const tail = await client.GET('/v1/streams/{stream}/tail', { params: { path, query: { n: 2 } } });
assert.deepEqual(tail.data?.events?.map(event => event.data), orders.slice(1));

const page = await client.GET('/v1/streams/{stream}/events', { params: { path } });
assert.deepEqual(page.data?.events.map(event => event.data), orders);

await client.PUT('/v1/streams/{stream}/groups/{group}', { params: { path }, body: { max_deliveries: 3 } });
for (const order of orders) {
  const taken = await client.POST('/v1/streams/{stream}/groups/{group}/take', { params: { path }, body: { consumer: 'c' } });
  const events = taken.data?.events ?? [];
  assert.deepEqual(events.map(event => event.data), [order]);
  const settled = await client.POST('/v1/streams/{stream}/groups/{group}/ack', { params: { path }, body: { ids: [events[0].id] } });
  assert.equal(settled.data?.count, 1);
}
console.log('TypeScript: appended, tailed, read and consumed');
