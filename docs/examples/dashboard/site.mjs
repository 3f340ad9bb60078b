// Serves the page. Any web server would do.
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';

/** @type {Record<string, string>} */
const styles = { '/dashboard.css': 'dashboard.css', '/colours.css': '../colours.css' };

createServer(({ url = '/' }, response) => {
  response.setHeader('Content-Type', styles[url] ? 'text/css' : 'text/html');
  response.end(readFileSync(new URL(styles[url] ?? 'index.html', import.meta.url)));
}).listen(8000, '127.0.0.1', () => console.log('ready'));
