// The verbs of a consumer group.
import { parsePage } from './messages.js';
import { optionsOf } from './options.js';
import { unusable } from './problems.js';
import { addressOf, askForText } from './requests.js';

/** @import * as Api from '../../../../../packaging/npm/tidemark.js' */

/** @type {typeof Api.group} */
export function group(stream, name, options) {
  const { url, token, useFetch } = optionsOf(options, ['url', 'token', 'useFetch']);
  if (['', '.', '..'].includes(name)) throw unusable(`no group can have the name '${name}'`);
  addressOf(url, stream, 'groups'); // throws at once if the option 'url' is wrong
  /** @type {(method: string, verb: string, request?: Parameters<typeof askForText>[2] & {query?: Record<string, unknown>}) => Promise<string>} */
  const send = async (method, verb, { query, ...request } = {}) =>
    askForText(addressOf(url, stream, `groups/${encodeURIComponent(name)}${verb}`, query), { token, useFetch }, { method, ...request });
  /** @type {(verb: string, body: object, signal?: AbortSignal) => Promise<any>} */
  const post = (verb, body, signal) => send('POST', `/${verb}`, { body, signal }).then(JSON.parse);
  return {
    create: (settings = {}) => send('PUT', '', { body: settings }).then(JSON.parse),
    show: () => send('GET', '').then(JSON.parse),
    move: after => post('move', { after }),
    delete: async () => { await send('DELETE', ''); },
    take: async (consumer, how) => {
      const { max, waitMs = 0, ack, signal } = optionsOf(how, ['max', 'waitMs', 'ack', 'signal']);
      return send('POST', '/take', { body: { consumer, max, wait: `${waitMs}ms`, ack }, waitMs, signal }).then(parsePage);
    },
    ack: ids => post('ack', { ids }),
    release: async (consumer, ids, delay, how) => {
      const { reason, untried, restUntried } = optionsOf(how, ['reason', 'untried', 'restUntried']);
      return post('release', { consumer, ids, delay: delay ?? undefined, reason, untried, rest_untried: restUntried });
    },
    postpone: (consumer, ids, delay) => post('postpone', { consumer, ids, delay }),
    leave: async (consumer, how) => {
      const { forget, signal } = optionsOf(how, ['forget', 'signal']);
      return post('leave', { consumer, forget }, signal);
    },
    extend: (consumer, ids) => post('extend', { consumer, ids }),
    reject: (consumer, ids, reason) => post('reject', { consumer, ids, reason: reason ?? undefined }),
    retry: ids => post('retry', { ids }),
    pending: async query => send('GET', '/pending', { query: optionsOf(query, ['dead', 'consumer', 'after', 'limit']) }).then(JSON.parse),
  };
}
