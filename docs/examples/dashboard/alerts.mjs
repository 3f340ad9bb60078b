import { consume } from 'tidemark';

/** @param {import('tidemark').Delivery} delivery an event of the collection */
function alert({ data: copy }) {
  console.log(copy.data ? `${copy.stream} is at ${copy.data.celsius}` : `${copy.stream} lacks readings`);
}

const settings = { filter: '@.data.celsius > 80 || @.omitted == true' };
await consume('readings', 'alerts', alert, { url: 'http://127.0.0.1:8440', settings }).done;
