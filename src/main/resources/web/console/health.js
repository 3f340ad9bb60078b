// How the server is, in words.

import { html } from '../lit-html/lit-html.js';
import { ask } from './api.js';
import { link } from './place.js';
import { Poll } from './poll.js';
import { groupsAreWell } from './trouble.js';

const WORDS = { ok: 'All is well', warning: 'Please look', failing: 'Something fails', away: 'The server doesn’t answer' };

const CHECKS = { redis: 'Redis', fold: 'the fold', disk: 'the disk', keepers: 'the writers', adopted: 'adopted streams' };

let known = null;

/** A check by the name that people see. */
export const checkName = name => CHECKS[name] ?? name;

/** The last answer about health: `status`, and `checks` for those who may see them. Null before the first one. */
export const lastHealth = () => known;

export function watchHealth(then) {
  return new Poll(
    5000,
    async () => {
      try {
        known = await (await ask('health/ready', { any: true })).json();
      } catch {
        known = { status: 'away' };
      }
    },
    then,
  );
}

/** The sentence in the page's head. It names the first check that isn't well, and says that all is well only if the groups are too. */
export function health() {
  if (!known || (known.status === 'ok' && !groupsAreWell())) {
    return null;
  }
  const [name, check] = Object.entries(known.checks ?? {}).find(([, { status }]) => status === known.status && status !== 'ok') ?? [];
  return html`<a class="health ${known.status}" href=${link({ screen: 'server' })} title=${check?.detail ?? ''}>
    <span class="dot"></span>${WORDS[known.status]}${name ? `: ${checkName(name)}` : ''}
  </a>`;
}
