import { useEffect, useState } from 'react';
import { createRoot } from 'react-dom/client';
import { append, follow } from 'tidemark';

const url = '/tm';

function Orders() {
  const [events, setEvents] = useState([]);
  useEffect(() => {
    const subscription = follow('orders', event => setEvents(earlier => [...earlier, event]), { url, tail: 10, wait: true, onGap: console.warn });
    return () => subscription.close();
  }, []);
  return (
    <>
      <button onClick={() => append('orders', { order: Date.now() }, { url })}>Order</button>
      <ul>{events.map(event => <li key={event.id}>{event.data.order}</li>)}</ul>
    </>
  );
}

createRoot(document.querySelector('main')).render(<Orders />);
