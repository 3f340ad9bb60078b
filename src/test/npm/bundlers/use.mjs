// Reads an event. The build replaces SERVER_URL.
import { tail } from 'tidemark';

tail('orders', 1, { url: 'SERVER_URL' }).then(({ events }) => console.log(`got ${events[0].data.order}`));
