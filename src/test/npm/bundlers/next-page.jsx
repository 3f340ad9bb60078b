// A page of Next.js that reads on the server, and again in the browser.
import { useEffect } from 'react';
import { tail } from 'tidemark';

const newest = async () => (await tail('orders', 1, { url: 'SERVER_URL' })).events[0].data.order;

export const getServerSideProps = async () => ({ props: { order: await newest() } });

export default function Page({ order }) {
  useEffect(() => { newest().then(again => console.log(again === order ? `got ${order}` : 'two orders')); }, [order]);
  return <p>{order}</p>;
}
