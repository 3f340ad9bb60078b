// All that the page knows with one token, or without any. Another token gets another session.

import { json } from './api.js';
import { Health } from './health.js';
import { Poll } from './poll.js';
import { Trouble } from './trouble.js';
import { Visit } from './visit.js';

const TOKEN = 'tidemark.token';
const SIGNED_IN_AT = 'tidemark.signed-in-at';
const POLL_MS = 5_000;
/** Prefixes that a hint names. */
const PREFIXES_MAX = 5;

/** The token of this browser tab; null if it has none. */
export const storedToken = () => sessionStorage.getItem(TOKEN);

/** @param {string | null} token */
export function storeToken(token) {
  sessionStorage.setItem(SIGNED_IN_AT, String(Date.now()));
  if (token) {
    sessionStorage.setItem(TOKEN, token);
  } else {
    sessionStorage.removeItem(TOKEN);
  }
}

export class Session {
  token = storedToken();
  /** @type {{name: string | null, admin: boolean, read: string[]} | null} null until the server has let the visitor in */
  caller = null;
  /** @type {Trouble | null} */
  trouble = null;

  /**
   * @param {{draw: () => void, admitted: () => void, refused: (reason: string) => void}} page `refused` must end the session
   * @param {string | null} refusal the reason why the page asks for a token, which may be empty; null if it doesn't ask
   */
  constructor({ draw, admitted, refused }, refusal) {
    this.refusal = refusal;
    this.visit = new Visit({
      token: this.token,
      draw,
      refused: reason => {
        if (this.token || this.caller) {
          refused(this.token ? reason : '');
        } else {
          this.refusal ??= '';
        }
      },
    });
    this.health = new Health(this.visit.part());
    this.admission = new Poll(this.visit.part(), POLL_MS, async turn => {
      this.caller = await json(turn, 'v1/caller');
      this.refusal = null;
      if (!this.trouble) {
        this.trouble = new Trouble(this.visit.part());
        admitted();
      }
    });
  }

  /** Stays the same when a user renews the token. Two tokens without a name may belong to two users. */
  get user() {
    return this.caller?.name ?? sessionStorage.getItem(SIGNED_IN_AT) ?? '';
  }

  /** Says that the token may be the reason why something isn't found; empty if it may read all streams. */
  get limits() {
    const prefixes = this.caller?.read ?? [];
    if (prefixes.includes('*')) {
      return '';
    }
    const named = prefixes.slice(0, PREFIXES_MAX).map(prefix => `“${prefix}”`);
    const rest = prefixes.length > PREFIXES_MAX ? ` and ${prefixes.length - PREFIXES_MAX} more` : '';
    return `Your token may be the cause: it may read ${named.length === 0 ? 'no stream' : `only ${named.join(', ')}${rest}`}.`;
  }
}
