// Checks when tidemark.js calls `fetch` on Node.js, and that a call ends alike without it. A small server here plays Tidemark.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import * as client from '../../main/resources/web/tidemark.js';

const DISPATCHER = Symbol.for('undici.globalDispatcher.1');
const NEWER_DISPATCHER = Symbol.for('undici.globalDispatcher.2');
const STORED = { count: 1, first: 'a', last: 'a', cursor: 'c' };
const JSON_TYPE = { 'Content-Type': 'application/json' };

const store = response => response.writeHead(201, JSON_TYPE).end(JSON.stringify(STORED));

/** Starts a server for one test. `seen` has its requests, and `ways` tells for each who has sent it. */
async function serve(context, respond = store) {
  const seen = [];
  const server = createServer(async (request, response) => {
    const body = Buffer.concat(await request.toArray()).toString();
    seen.push({ method: request.method, path: request.url, headers: request.headers, body });
    respond(response, seen.at(-1));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const close = () => server.close().closeAllConnections();
  context.after(close);
  const ways = () => seen.splice(0).map(({ headers }) => (headers['sec-fetch-mode'] ? 'fetch' : 'dispatch'));
  return { url: `http://127.0.0.1:${server.address().port}`, seen, ways, close };
}

async function replacing(owner, name, value, work) {
  const original = Object.getOwnPropertyDescriptor(owner, name);
  owner[name] = value;
  try {
    await work();
  } finally {
    if (original) Object.defineProperty(owner, name, original);
    else delete owner[name];
  }
}

test('only the first request needs fetch, unless the option chooses', async context => {
  const { url, ways } = await serve(context);
  for (const useFetch of [false, undefined, undefined, null, true]) await client.append('s', 1, { url, useFetch });
  assert.deepEqual(ways(), ['dispatch', 'fetch', 'dispatch', 'dispatch', 'fetch']);
  await assert.rejects(client.append('s', 1, { url, useFetch: 'no' }), { name: 'TypeError', message: /true or false/, stored: 'no' });
});

test('each call follows the option', async context => {
  const { url, ways } = await serve(context, response => response.writeHead(403).end());
  for (const useFetch of [true, false, true]) {
    const options = { url, useFetch };
    const outcomes = await Promise.allSettled([
      client.appendAll('s', [1], options), client.appendMany([{ stream: 's', data: 1 }], options), client.tail('s', 1, options),
      client.read('s', options).next(), client.tails({ prefix: 's' }, 1, options).next(), client.listStreams(options).next(),
      client.settings('s', options), client.erase('s', 'EVT00000000001', options), client.deleteStream('t', options),
      client.group('s', 'g', options).ack([]), client.consume('s', 'g', () => {}, { ...options, onState() {} }).done,
    ]);
    assert.deepEqual(outcomes.map(({ reason }) => reason.status), outcomes.map(() => 403));
    assert.deepEqual(ways(), outcomes.map(() => (useFetch ? 'fetch' : 'dispatch')));
  }
});

test('a replaced fetch or dispatcher gets each request from fetch', async context => {
  const { url, ways } = await serve(context);
  await client.append('s', 1, { url });
  const [real, agent, source] = [fetch, globalThis[DISPATCHER], Function.prototype.toString];
  const wrapper = function fetch(input, init = undefined) { return real(input, init); };
  const dispatch = agent.dispatch.bind(agent);
  const append = () => client.append('s', 1, { url });
  await replacing(globalThis, 'fetch', wrapper, append);
  await replacing(globalThis, 'fetch', new Proxy(real, {}), append);
  await replacing(Function.prototype, 'toString', function () { return source.call(this.name === 'fetch' ? real : this); },
    () => replacing(globalThis, 'fetch', wrapper, append));
  await replacing(globalThis, DISPATCHER, { dispatch }, append);
  await replacing(agent, 'dispatch', dispatch, append);
  assert.deepEqual(ways(), Array(6).fill('fetch'));
  await append();
  await replacing(globalThis, 'fetch', wrapper, () => client.append('s', 1, { url, useFetch: false }));
  assert.deepEqual(ways(), ['dispatch', 'dispatch']);
});

test('the settings of an agent count without fetch too', async context => {
  const { url, ways } = await serve(context);
  await client.append('s', 1, { url });
  const [older, newer = older] = [globalThis[DISPATCHER], globalThis[NEWER_DISPATCHER]];
  const strict = new newer.constructor({ maxResponseSize: 1 });
  await replacing(globalThis, NEWER_DISPATCHER, strict, () => replacing(globalThis, DISPATCHER, older === newer ? strict : new older.constructor(strict), () => (
    assert.rejects(client.append('s', 1, { url, deadlineMs: 0 }), { stored: 'unknown' }))));
  assert.equal(ways().length, 2);
});

for (const useFetch of [true, false]) {
  const named = text => `${text} (useFetch: ${useFetch})`;
  const oneTry = { useFetch, deadlineMs: 0 };

  test(named('names, tokens and bytes arrive'), async context => {
    const { url, seen } = await serve(context);
    await client.append('ä//b', '€\ud800', { url, useFetch, token: 'té\n' });
    await client.append('ä//b', '€', { url, useFetch, contentType: 'text/plain' });
    assert.deepEqual(seen.map(({ path, headers, body }) => [path, headers['tidemark-stream'], headers.authorization, headers['content-type'], body]), [
      ['/v1/streams/%C3%A4%2F%2Fb/events', '%C3%A4%2F%2Fb', 'Bearer té', 'application/json', '"€\\ud800"'],
      ['/v1/streams/%C3%A4%2F%2Fb/events', '%C3%A4%2F%2Fb', undefined, 'text/plain', '€'],
    ]);
  });

  test(named('a compressed or long response is read'), async context => {
    const body = Buffer.from(`\ufeff${JSON.stringify({ ...STORED, hint: '€'.repeat(100_000) })}`);
    const { url } = await serve(context, (response, { path }) => (
      path.includes('zip') ? response.writeHead(201, { 'Content-Encoding': 'gzip' }).end(gzipSync(body)) : response.end(body)));
    for (const stream of ['zip', 'plain']) assert.equal((await client.append(stream, 1, { url, useFetch })).hint, '€'.repeat(100_000));
  });

  test(named('a redirect is followed, and repeats nothing'), async context => {
    const other = await serve(context);
    const { url, seen } = await serve(context, (response, { path }) => response.writeHead(path.split('/')[3], { Location: other.url }).end());
    for (const status of ['307', '303']) await client.append(status, 1, { url, useFetch, token: 't' });
    assert.equal(seen.length, 2);
    assert.deepEqual(other.seen.map(({ method, headers, body }) => [method, headers.authorization, body]), [['POST', undefined, '1'], ['GET', undefined, '']]);
  });

  test(named('a failure says what may be stored'), async context => {
    const { url, seen } = await serve(context, (response, { path }) => {
      const kind = path.split('/')[3];
      if (kind === 'lost') response.destroy();
      else if (kind === 'busy') response.writeHead(429, { 'Retry-After': '2' }).end('<p>');
      else response.writeHead(kind, { 'Content-Length': '9', Connection: 'keep-alive' }).write('{', () => response.socket.end());
    });
    const append = stream => client.append(stream, 1, { url, ...oneTry });
    await assert.rejects(append('busy'), { status: 429, retry_after_ms: 2_000, stored: 'no' });
    await assert.rejects(append('lost'), { name: 'TypeError', message: /^fetch failed/, stored: 'unknown' });
    await assert.rejects(append('201'), { name: 'TypeError', message: /^terminated/, stored: 'unknown' });
    await assert.rejects(append('409'), { status: 409, stored: 'no' });
    assert.equal(seen.length, 4);
    const gone = await serve(context);
    gone.close();
    await assert.rejects(client.append('s', 1, { url: gone.url, ...oneTry }), { name: 'TypeError', message: 'fetch failed', stored: 'no' });
  });

  test(named("a proxy's status leaves many streams in doubt"), async context => {
    for (const status of [403, 404, 408]) {
      const { url } = await serve(context, response => response.writeHead(status).end('<p>'));
      await assert.rejects(client.appendMany([{ stream: 's', data: 1 }], { url, ...oneTry }), { status, stored: 'unknown' });
    }
  });

  test(named('a stream without a place for a producer gets a key, which a retry repeats'), async context => {
    const responses = [[429, { type: 'urn:tidemark:problem:too_many_producers', stored: 'no' }], [429, {}], [201, STORED]];
    const { url, seen } = await serve(context, response => {
      const [status, body] = responses.shift();
      response.writeHead(status).end(JSON.stringify(body));
    });
    await client.append('s', 1, { url, useFetch });
    const [first, second, third] = seen.map(({ headers }) => headers['idempotency-key']);
    assert.deepEqual([first, typeof second, third], [undefined, 'string', second]);
  });

  test(named('a signal ends a call and its connection'), async context => {
    const abort = new AbortController();
    let closed;
    const { url } = await serve(context, response => {
      closed = once(response, 'close');
      abort.abort(new RangeError('enough'));
    });
    await assert.rejects(client.group('s', 'g', { url, useFetch }).take('c', { waitMs: 30_000, signal: abort.signal }), RangeError);
    await closed;
  });

  test(named('a try has a time limit'), async context => {
    const { url } = await serve(context, () => {});
    let now = 0;
    await replacing(performance, 'now', () => (now += 60_000), () => (
      assert.rejects(client.append('s', 1, { url, ...oneTry }), { message: /timeout; the option 'deadlineMs'/, stored: 'unknown' })));
  });
}
