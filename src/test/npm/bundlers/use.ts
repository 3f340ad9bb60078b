import { tail, type TidemarkEvent } from 'tidemark';

const show = (event: TidemarkEvent<{ order: number }>) => console.log(`got ${event.data.order}`);

tail<{ order: number }>('orders', 1, { url: 'SERVER_URL' }).then(({ events }) => events.forEach(show));

// @ts-expect-error The types are those of the package, and not `any`.
const unused = () => tail(17);
