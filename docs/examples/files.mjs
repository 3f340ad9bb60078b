// Serves the files of an example's page. Any web server or bundler would do.
import { readFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { extname } from 'node:path';
import { pathToFileURL } from 'node:url';

/** The client comes from the site too, so that a page loads while Tidemark is unreachable. */
const client = pathToFileURL(createRequire(import.meta.url).resolve('tidemark'));
/** @type {Record<string, string>} */
const types = { '.html': 'text/html', '.css': 'text/css', '.js': 'text/javascript' };

/**
 * @param {URL} page its style sheets lie beside it
 * @param {string} path of the request
 * @param {import('node:http').ServerResponse} response
 */
export async function serveFile(page, path, response) {
  let file = page;
  if (path === '/colours.css') file = new URL('colours.css', import.meta.url);
  else if (/^\/\w+\.css$/.test(path)) file = new URL(`.${path}`, page);
  else if (/^\/(tidemark|client\/\w+)\.js$/.test(path)) file = new URL(`.${path}`, client);
  const body = await readFile(file).catch(() => undefined);
  response.writeHead(body ? 200 : 404, { 'Content-Type': types[extname(file.pathname)], 'Cache-Control': 'no-store' }).end(body);
}
