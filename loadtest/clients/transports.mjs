// One turn of `loadtest/transports` in JavaScript. That script describes the arguments.
/// <reference path="../samples/node.d.ts" />
import { request } from 'node:http';
import { argv } from 'node:process';

const [transport, url, body, seconds] = argv.slice(2);
const client = new URL('../../src/main/resources/web/client/dispatch.js', import.meta.url).href;
const { dispatcherFor, dispatchWhole } = await import(client);
const address = new URL(`${url}/v1/streams/js/events`);
const post = { method: 'POST', headers: { 'Content-Type': 'application/json' }, body };

/** @returns {Promise<number>} the status */
async function append() {
  if (transport === 'node:http') {
    return new Promise((resolve, reject) => {
      request(address, post, response => response.resume().on('end', () => resolve(response.statusCode))).on('error', reject).end(body);
    });
  }
  const response = await (transport === 'own' ? dispatchWhole(dispatcherFor(address, false), address, post) : fetch(address, post));
  await response.text();
  return response.status;
}

let calls = 0;
for (let half = 0; half < 2; half++) {
  const untilMs = performance.now() + 1_000 * Number(seconds);
  for (calls = 0; performance.now() < untilMs; calls++) {
    if (await append() !== 201) throw new Error('an append was refused');
  }
}
console.log(calls / Number(seconds));
