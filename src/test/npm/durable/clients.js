// Runs each case against the server at the first argument, and prints its name when it has passed.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { createDurableChatTransport, toDurableStreamResponse } from '@durable-streams/aisdk-transport';
import { DurableStream, IdempotentProducer, stream } from '@durable-streams/client';
import { durableStreamConnection, toDurableChatSessionResponse } from '@durable-streams/tanstack-ai-transport';
import { readUIMessageStream } from 'ai';

const at = name => `${process.argv[2]}/v1/stream/${name}`;
const words = Array.from({ length: 40 }, (_, i) => `wört${i} `);
const half = words.length / 2;

/** The words as chunks. The second half waits for `goOn`. */
function halves(before, chunkOf, after) {
  let goOn;
  const resumed = new Promise(resolve => (goOn = resolve));
  async function* source() {
    yield* before;
    yield* words.slice(0, half).map(chunkOf);
    await resumed;
    yield* words.slice(half).map(chunkOf);
    yield* after;
  }
  return { source: source(), goOn };
}

async function client() {
  const url = at('client');
  const handle = await DurableStream.create({ url, contentType: 'text/plain' });
  for (const word of words.slice(0, half)) await handle.append(word);
  const first = await stream({ url, live: false });
  const start = await first.text();

  const rest = await Promise.all(['sse', 'long-poll'].map(live => stream({ url, offset: first.offset, live })));
  const texts = rest.map(async response => {
    let text = '';
    for await (const piece of response.textStream()) text += piece;
    return text;
  });
  for (const word of words.slice(half)) await handle.append(word);
  await handle.close();
  for (const text of texts) assert.equal(start + (await text), words.join(''));
}

async function aiSdk() {
  const url = at('ai-sdk');
  const { source, goOn } = halves(
    [{ type: 'start' }, { type: 'text-start', id: 't' }],
    delta => ({ type: 'text-delta', id: 't', delta }),
    [{ type: 'text-end', id: 't' }, { type: 'finish' }],
  );
  let response;
  const transport = createDurableChatTransport({
    api: 'http://127.0.0.1/never-called',
    fetchClient: async () => (response ??= await toDurableStreamResponse({ source, stream: { writeUrl: url } })).clone(),
  });
  const textOf = message => message.parts.map(part => part.text ?? '').join('');
  const read = async (chunks, atHalf) => {
    let text = '';
    for await (const message of readUIMessageStream({ stream: chunks, terminateOnError: true })) {
      text = textOf(message);
      if (text === words.slice(0, half).join('')) atHalf();
    }
    return text;
  };

  let second;
  const first = await read(await transport.sendMessages({ chatId: 'c', messages: [] }), () => {
    second ??= transport.reconnectToStream({ chatId: 'c' }).then(chunks => read(chunks, goOn));
  });
  assert.equal(first, words.join(''));
  assert.equal(await second, words.join(''));
}

async function tanStack() {
  const url = at('tanstack');
  const { source, goOn } = halves(
    [{ type: 'TEXT_MESSAGE_START', messageId: 'a', role: 'assistant' }],
    delta => ({ type: 'TEXT_MESSAGE_CONTENT', messageId: 'a', delta }),
    [{ type: 'TEXT_MESSAGE_END', messageId: 'a' }],
  );
  await toDurableChatSessionResponse({ stream: { writeUrl: url }, newMessages: [], responseStream: source });
  while ((await (await stream({ url, live: false })).json()).length <= half) await sleep(20);

  const ending = new AbortController();
  let text = '';
  for await (const chunk of durableStreamConnection({ sendUrl: url }).subscribe(ending.signal)) {
    if (chunk.type === 'MESSAGES_SNAPSHOT') {
      text = chunk.messages[0].parts.map(part => part.content).join('');
      assert.equal(text, words.slice(0, half).join(''));
      goOn();
    }
    text += chunk.delta ?? '';
    if (chunk.type === 'TEXT_MESSAGE_END') break;
  }
  assert.equal(text, words.join(''));
}

/** Sends five requests at once, and gives the errors that the client reports. */
async function produce(name, change) {
  const handle = await DurableStream.create({ url: at(name), contentType: 'application/json' });
  const errors = [];
  const producer = new IdempotentProducer(handle, 'p', { maxBatchBytes: 1, fetch: change, onError: error => errors.push(error) });
  for (let n = 0; n < 5; n++) producer.append(`${n}`);
  await producer.flush();
  return errors;
}

const header = (options, name) => new Headers(options.headers).get(name);
const stored = async name => (await stream({ url: at(name), live: false })).json();

async function overtaking() {
  const errors = await produce('overtaking', async (url, options) => {
    await sleep(header(options, 'Producer-Seq') === '0' ? 300 : 0);
    return fetch(url, options);
  });
  assert.deepEqual(errors, []);
  assert.deepEqual(await stored('overtaking'), [0, 1, 2, 3, 4]);
}

// From its second request on, the producer has an id that the server doesn't know.
async function forgotten() {
  const errors = await produce('forgotten', (url, options) => {
    const headers = new Headers(options.headers);
    if (header(options, 'Producer-Seq') !== '0') headers.set('Producer-Id', 'forgotten');
    return fetch(url, { ...options, headers });
  });
  assert.equal(errors.length, 4);
  assert.deepEqual(await stored('forgotten'), [0]);
}

/**
 * Writes values with a default producer, and reads them back.
 * @param {string} name
 * @param {unknown[]} values
 * @param {boolean} live false to read with one request
 */
async function roundTrip(name, values, live = false) {
  const handle = await DurableStream.create({ url: at(name), contentType: 'application/json' });
  const producer = new IdempotentProducer(handle, 'p');
  for (const value of values) producer.append(JSON.stringify(value));
  await producer.flush();
  const read = await (await stream({ url: at(name), live })).json();
  assert.equal(read.length, values.length);
  assert.deepEqual(read, values);
}

const burst = () => roundTrip('burst', Array.from({ length: 50_000 }, (_, n) => ({ n })));
const history = () => roundTrip('history', Array.from({ length: 105 }, (_, n) => `${n}`.padEnd(100_000)));
const manyValues = () => roundTrip('many', Array.from({ length: 140_000 }, (_, n) => ({ n })), true);

setTimeout(() => assert.fail('a case hangs'), 120_000).unref();
for (const run of [client, aiSdk, tanStack, overtaking, forgotten, burst, history, manyValues]) {
  await run();
  console.log(run.name);
}
process.exit(0);
