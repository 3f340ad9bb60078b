// Serves the page, signs its tokens, and erases messages. It believes the name in the URL: put your login in its place.
import { sign } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { append, configure, erase, read } from 'tidemark';

/**
 * @param {string} sub the user
 * @param {string} tidemark the scopes
 */
function tokenFor(sub, tidemark) {
  const parts = [{ alg: 'EdDSA' }, { sub, tidemark, exp: Math.floor(Date.now() / 1000) + 3600 }];
  const body = parts.map(part => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  return `${body}.${sign(null, Buffer.from(body), readFileSync('private.pem')).toString('base64url')}`;
}

const server = { url: 'http://127.0.0.1:8440', token: () => tokenFor('backend', 'manage:chat/') };
const rooms = Array.from({ length: 100 }, (_, n) => `chat/${n}`);
const kinds = Object.entries({ messages: {}, edits: {}, typing: { event_max_age: '10s' } });
for (const [kind, settings] of kinds) await Promise.all(rooms.map(room => configure(`${room}/${kind}`, settings, server)));

/** @param {string} user */
const prefixesOf = user => (user === 'visitor' ? ['chat/7/', 'chat/9/'] : ['chat/']);

/** @param {import('node:http').IncomingMessage} request */
async function respond(request) {
  const { pathname, searchParams } = new URL(request.url ?? '/', 'http://backend');
  const user = searchParams.get('user') ?? 'guest';
  if (pathname === '/token') return tokenFor(user, prefixesOf(user).map(prefix => `read+write:${prefix}`).join(' '));
  if (request.method === 'GET') return readFileSync(new URL('chat.html', import.meta.url));
  const { room, id } = /** @type {{ room: string, id: string }} */ (await json(request));
  if (!rooms.includes(room)) throw new Error('no such room');
  if (pathname !== '/erase' || user !== 'moderator') throw new Error('not allowed');
  await erase(`${room}/messages`, id, server);
  const edits = read(`${room}/edits`, { ...server, filter: `@.id == ${JSON.stringify(id)}`, onGap: console.warn });
  for await (const edit of edits) await erase(`${room}/edits`, edit.id, server);
  const asModerator = { ...server, token: tokenFor(user, 'write:chat/'), eventHeaders: { 'tidemark-sender': '' } };
  return (await append(`${room}/erased`, { id }, asModerator)).last;
}

createServer((request, response) => respond(request).then(
  body => response.end(body),
  error => response.writeHead(400, { 'Content-Type': 'text/plain' }).end(error.message),
)).listen(8000, '127.0.0.1', () => console.log('ready'));
