// The calls of `loadtest/compare --clients` in JavaScript. ClientProgram.java describes the arguments and the lines.
/// <reference path="../samples/node.d.ts" />
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { argv, exit, stdin, version } from 'node:process';
import { createInterface } from 'node:readline';

const [library, port, samples] = argv.slice(2);
const events = readFileSync(samples, 'utf8').trim().split('\n').map(line => JSON.parse(line));
const url = `http://127.0.0.1:${port}`;
const require = createRequire(new URL('../../target/npm/redis/', import.meta.url));
const redis = library === 'redis' && new (require('ioredis'))(Number(port), '127.0.0.1');
const tidemark = !redis && await import(`${library}/src/main/resources/web/tidemark.js`);
let sent = 0;

/** @param {number} ms */
const sleep = ms => new Promise(resolve => setTimeout(resolve, ms));

/** @param {string} stream */
function append(stream) {
  const event = events[sent++ % events.length];
  return redis ? redis.xadd(stream, 'MAXLEN', '~', 1_000, '*', 'data', JSON.stringify(event)) : tidemark.append(stream, event, { url });
}

/** @param {string} stream */
function keyedAppend(stream) {
  return tidemark.append(stream, events[sent++ % events.length], { url, idempotencyKey: `js-${sent}` });
}

/** @param {string} stream */
async function tail(stream) {
  const newest = redis
    ? (await redis.xrevrange(stream, '+', '-', 'COUNT', 10)).map((/** @type {[string, string[]]} */ [, fields]) => JSON.parse(fields[1]))
    : (await tidemark.tail(stream, 10, { url })).events;
  if (newest.length !== 10) throw new Error(`a tail has ${newest.length} events`);
}

console.log(redis ? `ioredis ${require('ioredis/package.json').version}` : `Node.js ${version}`);
for await (const line of createInterface({ input: stdin })) {
  const [job, callers, prefix, streams, seconds] = line.split(' ');
  const until = performance.now() + 1_000 * Number(seconds);
  let calls = 0;
  if (job === 'work' || job === 'take') {
    const handle = job === 'work' ? () => sleep(50).then(() => calls++) : () => calls++;
    const worker = tidemark.consume(`${prefix}0`, crypto.randomUUID(), handle, { url, concurrency: Number(callers) });
    await Promise.race([worker.done, sleep(until - performance.now())]);
    await worker.close();
  } else {
    await Promise.all(Array.from({ length: Number(callers) }, async () => {
      while (performance.now() < until) await (job === 'tail' ? tail : job === 'append' ? append : keyedAppend)(prefix + (calls++ % Number(streams)));
    }));
  }
  console.log(`${calls}`);
}
exit(0);
