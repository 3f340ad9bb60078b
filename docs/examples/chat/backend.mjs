// Serves the page, signs its tokens, erases messages, and reports mentions. It believes the name in the URL: put your login in its place.
import { sign } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { append, configure, consume, erase, read } from 'tidemark';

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
const kinds = Object.entries({ messages: {}, edits: {}, erased: {}, typing: { event_max_age: '10s' }, online: { event_max_age: '30s' } });
for (const [kind, settings] of kinds) await Promise.all(rooms.map(room => configure(`${room}/${kind}`, settings, server)));

/** @param {string} user */
const scopesOf = user => `${user === 'visitor' ? 'read+append:chat/7/ read+append:chat/9/' : 'read+append:chat/'} read:inbox/${user}/`;

consume('chat/0/messages', 'mentions', async ({ id, data, headers }) => {
  const user = typeof data?.text === 'string' && /@(\w{1,32})/.exec(data.text)?.[1];
  const by = headers?.['tidemark-sender']?.replace(/^jwt:/, '');
  if (user) await append(`inbox/${user}/mentions`, { id, by }, { ...server, idempotencyKey: `chat/0/messages ${id}` });
}, server);

/** @type {Record<string, string>} */
const files = { '/': 'chat.html', '/chat.css': 'chat.css', '/colours.css': '../colours.css' };

/**
 * @param {import('node:http').IncomingMessage} request
 * @param {import('node:http').ServerResponse} response
 */
async function respond(request, response) {
  const { pathname, searchParams } = new URL(request.url ?? '/', 'http://backend');
  const user = searchParams.get('user') ?? 'guest';
  if (request.method === 'GET' && pathname !== '/token') {
    response.setHeader('Content-Type', pathname.endsWith('.css') ? 'text/css' : 'text/html');
    return readFileSync(new URL(files[pathname] ?? files['/'], import.meta.url));
  }
  // The name becomes a part of a scope, where a space would begin another.
  if (!/^\w{1,32}$/.test(user)) throw new Error('a name has 1 to 32 letters and digits');
  if (pathname === '/token') return tokenFor(user, scopesOf(user));
  const { room, id } = /** @type {{ room: string, id: string }} */ (await json(request));
  if (!rooms.includes(room)) throw new Error('no such room');
  if (pathname !== '/erase' || user !== 'moderator') throw new Error('not allowed');
  await erase(`${room}/messages`, id, server);
  const edits = read(`${room}/edits`, { ...server, filter: `@.id == ${JSON.stringify(id)}`, onGap: console.warn });
  for await (const edit of edits) await erase(`${room}/edits`, edit.id, server);
  return (await append(`${room}/erased`, { id }, { ...server, token: tokenFor(user, scopesOf(user)) })).last;
}

createServer((request, response) => respond(request, response).then(
  body => response.end(body),
  error => response.writeHead(400, { 'Content-Type': 'text/plain' }).end(error.message),
)).listen(8000, '127.0.0.1', () => console.log('ready'));
