// Imitates 1,000 devices. Each sends a reading about once a second, and a few readings are too hot.
import { setTimeout as pause } from 'node:timers/promises';
import { appendMany } from 'tidemark';

const celsius = () => Math.round(Math.random() < 0.002 ? 95 : 18 + Math.random() * 6);

for (;;) {
  const readings = Array.from({ length: 1000 }, (_, n) => ({ stream: `devices/${n}`, data: { celsius: celsius() } }));
  await appendMany(readings, { url: 'http://127.0.0.1:8440', deadlineMs: Infinity });
  await pause(1000);
}
