// Serves the page, signs its tokens, erases messages, and reports mentions. It believes the name in the URL: put your login in its place.
import { sign } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { append, configure, consume, erase } from 'tidemark';
import { serveFile } from '../files.mjs';

/**
 * @param {string} sub the user
 * @param {string} tidemark the scopes
 */
function tokenFor(sub, tidemark) {
  const parts = [{ alg: 'EdDSA' }, { sub, tidemark, exp: Math.floor(Date.now() / 1000) + 3600 }];
  const body = parts.map(part => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  return `${body}.${sign(null, Buffer.from(body), readFileSync('private.pem')).toString('base64url')}`;
}

const server = { url: 'http://127.0.0.1:8440', token: () => tokenFor('backend', 'manage:chat/ write:inbox/') };
const rooms = Array.from({ length: 100 }, (_, n) => `chat/${n}`);
const kinds = Object.entries({ messages: {}, erased: {}, online: { event_max_age: '30s' } });
const patient = { ...server, deadlineMs: 600_000 };
for (const [kind, settings] of kinds) await Promise.all(rooms.map(room => configure(`${room}/${kind}`, settings, patient)));

/** @param {string} user */
const prefixesOf = user => (user === 'visitor' ? ['chat/7/', 'chat/9/'] : ['chat/']);
/** @param {string} user */
const scopesOf = user => [...prefixesOf(user).map(prefix => `read+append:${prefix}`), `read:inbox/${user}/`].join(' ');

// A name after an @, unless that is a part of an address.
const MENTION = /(?<=(?<![\p{L}\p{N}_/])@)\w{1,32}(?![\p{L}\p{N}_@])/gu;

for (const room of rooms) {
  consume(`${room}/messages`, 'mentions', async ({ id, data, headers }) => {
    if (typeof data?.text !== 'string' || data.text.length > 2000) return;
    const by = headers?.['tidemark-sender']?.replace(/^jwt:/, '');
    for (const user of new Set(data.text.match(MENTION))) {
      if (!prefixesOf(user).some(prefix => `${room}/`.startsWith(prefix))) continue;
      await append(`inbox/${user}/mentions`, { room, id, by }, { ...patient, idempotencyKey: `${room} ${id}` });
    }
  }, server);
}

/**
 * @param {import('node:http').IncomingMessage} request
 * @param {import('node:http').ServerResponse} response
 */
async function respond(request, response) {
  const { pathname, searchParams } = new URL(request.url ?? '/', 'http://backend');
  const user = searchParams.get('user') ?? 'guest';
  if (request.method === 'GET' && pathname !== '/token') return serveFile(new URL('chat.html', import.meta.url), pathname, response);
  // The name becomes a part of a scope, where a space would begin another.
  if (!/^\w{1,32}$/.test(user)) throw new Error('a name has 1 to 32 letters and digits');
  if (pathname === '/token') return response.end(tokenFor(user, scopesOf(user)));
  const { room, id } = /** @type {{ room: string, id: string }} */ (await json(request));
  if (!rooms.includes(room)) throw new Error('no such room');
  if (pathname !== '/erase' || user !== 'moderator') throw new Error('not allowed');
  await erase(`${room}/messages`, id, server);
  await append(`${room}/erased`, { id }, { ...server, token: tokenFor(user, scopesOf(user)) });
  return response.end();
}

createServer((request, response) => respond(request, response).catch(error => response.writeHead(400, { 'Content-Type': 'text/plain' }).end(error.message)))
  .listen(8000, '127.0.0.1', () => console.log('ready'));
