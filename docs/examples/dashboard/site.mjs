// Serves the page. Any web server would do.
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';

const page = readFileSync(new URL('index.html', import.meta.url));
createServer((_, response) => response.end(page)).listen(8000, '127.0.0.1', () => console.log('ready'));
