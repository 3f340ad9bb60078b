// How the server is, in words.

import { html } from '../lit-html/lit-html.js';
import { ask } from './api.js';
import { link } from './place.js';
import { Poll } from './poll.js';
import { groupsAreWell } from './trouble.js';

const WORDS = { ok: 'All is well', warning: 'Please look', failing: 'Something fails', away: 'The server doesn’t answer' };

const CHECKS = { redis: 'Redis', fold: 'the fold', disk: 'the disk', keepers: 'the writers', adopted: 'adopted streams' };

/** The server names this section only if it listens on a loopback address, and nothing else is wrong with Redis. */
const BUNDLED_REDIS = 'docs/install.md#the-bundled-redis';

let known = null;

/** Turns the warning about the bundled Redis into a note. */
function withNotes(answer) {
  const redis = answer.checks?.redis;
  if (redis?.status !== 'warning' || redis.runbook !== BUNDLED_REDIS) {
    return answer;
  }
  const checks = { ...answer.checks, redis: { ...redis, status: 'note' } };
  const isWell = Object.values(checks).every(({ status }) => status === 'ok' || status === 'note');
  return { ...answer, checks, status: isWell && answer.status === 'warning' ? 'ok' : answer.status };
}

/** A check by the name that people see. */
export const checkName = name => CHECKS[name] ?? name;

/** The last answer about health: `status`, and `checks` for those who may see them. Null before the first one. */
export const lastHealth = () => known;

export function watchHealth(then) {
  return new Poll(
    5000,
    async () => {
      try {
        known = withNotes(await (await ask('health/ready', { any: true })).json());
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
