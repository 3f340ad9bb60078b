/* global test */
const { tail } = require('tidemark');

test('require', async () => {
  const { events } = await tail('orders', 1, { url: 'SERVER_URL' });
  console.log(`got ${events[0].data.order}`);
});
