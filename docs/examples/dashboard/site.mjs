import { createServer } from 'node:http';
import { serveFile } from '../files.mjs';

createServer(({ url = '/' }, response) => serveFile(new URL('index.html', import.meta.url), url, response))
  .listen(8000, '127.0.0.1', () => console.log('ready'));
