import { append, consume } from 'tidemark';

const url = 'http://127.0.0.1:8440';

/** @param {import('tidemark').Delivery} delivery an event of the collection */
async function alert({ id, at, data: copy }) {
  const text = copy.data ? `${copy.stream} is at ${copy.data.celsius}` : `${copy.stream ?? 'each device'} lacks readings`;
  console.log(text);
  await append('alerts', { text, at }, { url, idempotencyKey: id, deadlineMs: 600_000 });
}

const settings = { filter: 'number(@.data.celsius) > 80 || @.omitted == true' };
await consume('readings', 'alerts', alert, { url, settings }).done;
