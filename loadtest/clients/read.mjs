// Adds up the distances of all flights for `loadtest/compare --wide`. The argument is a server's address, or a file of its events.
// With a second argument `follow`, they come from a subscription to their finished copy.
/// <reference path="../samples/node.d.ts" />
import { readFileSync } from 'node:fs';
import { argv } from 'node:process';

const source = argv[2];
let distance = 0;
if (source.startsWith('http://')) {
  const { follow, read } = await import(new URL('../../src/main/resources/web/tidemark.js', import.meta.url).href);
  if (argv[3] === 'follow') {
    const add = (/** @type {{data: {distance: number}}} */ event) => { distance += event.data.distance; };
    await new Promise(onFinish => follow('ended', add, { url: source, after: 'earliest', onFinish }));
  } else {
    for await (const event of read('flights', { url: source })) distance += event.data.distance;
  }
} else {
  for (const line of readFileSync(source, 'utf8').trimEnd().split('\n')) distance += JSON.parse(line).data.distance;
}
console.log(`distance ${distance}.`);
