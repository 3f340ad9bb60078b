// How the server is, in words.

import { html } from '../lit-html/lit-html.js';
import { read } from './api.js';
import { link } from './place.js';
import { Poll } from './poll.js';

const WORDS = { ok: 'All is well', warning: 'Please look', failing: 'Something fails', away: 'The server doesn’t answer' };

const CHECKS = { redis: 'Redis', fold: 'the fold', disk: 'the disk', keepers: 'the writers', adopted: 'adopted streams' };

/** The server names this section only if it listens on a loopback address, and nothing else is wrong with Redis. */
const BUNDLED_REDIS = 'docs/install.md#the-bundled-redis';

/** With the time until a request is late, this stays below 10 s. */
const POLL_MS = 3000;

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

/** A failing server responds with 503 too. A problem, or a page of a proxy, has another type. */
const isReport = response => /^application\/json\b/.test(response.headers.get('content-type'));

export class Health {
  #report = null;

  /** @param {import('./visit.js').Visit} visit */
  constructor(visit) {
    this.poll = new Poll(visit, POLL_MS, async turn => {
      this.#report = withNotes((await read(turn, 'health/ready', { accepts: isReport })).json());
    });
  }

  get isAway() {
    return Boolean(this.poll.visit.anyHoldup);
  }

  /**
   * The last report; null if there is none. An admin gets the `checks`, and other tokens the names of those that cause the `status`.
   *
   * @returns {{status: string, checks?: Record<string, import('./failing.js').Check>, causes?: string[]} | null}
   */
  get report() {
    return this.isAway ? { status: 'away' } : this.poll.failure ? null : this.#report;
  }

  /**
   * The sentence in the page's head. It names the first check that isn't well.
   *
   * @param {boolean} isRestWell false if the page knows of other trouble, or doesn't know yet
   */
  view(isRestWell) {
    const { report } = this;
    if (!report || (report.status === 'ok' && !isRestWell)) {
      return null;
    }
    const [name, check] = Object.entries(report.checks ?? {}).find(([, { status }]) => status === report.status && status !== 'ok') ?? report.causes?.slice(0, 1) ?? [];
    return html`<a class="health ${report.status}" href=${link({ screen: 'server' })} title=${check?.detail ?? ''}>
      <span class="dot"></span>${WORDS[report.status]}${name ? `: ${checkName(name)}` : ''}
    </a>`;
  }
}
