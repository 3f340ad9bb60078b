// Appends through `import` and `require` in turn.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import * as imported from 'tidemark';

const required = createRequire(import.meta.url)('tidemark');
const options = { url: 'SERVER_URL' };
const stream = `both-${process.pid}`;
const numbers = Array.from({ length: 100 }, (_, n) => n);

assert.deepEqual({ ...imported }, { ...required });
await Promise.all(numbers.map(n => [imported, required][n % 2].append(stream, n, options)));
assert.deepEqual((await required.tail(stream, 100, options)).events.map(event => event.data), numbers);
await import('./use.mjs');
