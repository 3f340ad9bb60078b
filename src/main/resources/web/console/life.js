// The end of a stream: its finish, and the time at which it expires.

// @ts-expect-error The build puts lit-html there.
import { html, nothing } from '../lit-html/lit-html.js';
import { json, streamPath } from './api.js';
import { dateTime, duration, timeOf } from './format.js';

/**
 * @typedef {object} Shown A stream as the server shows it.
 * @property {string} stream
 * @property {Record<string, string>} settings
 * @property {{tail: string | null, finish?: {id: string, reason: string}}} seam
 * @property {object} [adopted]
 */

/** @type {Record<string, number>} */
const UNITS_MS = { ms: 1, s: 1e3, m: 60e3, h: 3600e3, d: 86400e3 };

/**
 * @param {string} setting a duration as the server writes it
 * @returns {number} milliseconds
 */
function msOf(setting) {
  return parseInt(setting, 10) * UNITS_MS[setting.replace(/\d+/, '')];
}

/** @param {string | undefined} lifetime */
const isSet = lifetime => Boolean(lifetime) && lifetime !== 'none';

export class Life {
  /**
   * The stream's record, which tells when a lifetime was last changed; null if it isn't known.
   *
   * @type {{created: number, life?: {from: number, key_gone: number}} | null}
   */
  #record = null;
  /** Only an administrator may read records. */
  #forbidden = false;

  /**
   * @param {import('./visit.js').Visit} visit
   * @param {Shown} shown
   */
  async load(visit, { stream, settings }) {
    /** @param {{status?: number}} refused */
    const unknown = refused => {
      this.#forbidden = refused.status === 403;
      return null;
    };
    this.#record = isSet(settings.expire_after) && !this.#forbidden ? await json(visit, streamPath(stream, '/record')).catch(unknown) : null;
  }

  /** @param {Shown} shown */
  view(shown) {
    const { seam: { finish }, settings: { finish_after_idle: idle, expire_after: expiry } } = shown;
    if (!finish && !isSet(idle) && !isSet(expiry)) {
      return nothing;
    }
    return html`<p class="facts life">
      ${finish ? html`<span>Finished at ${dateTime(timeOf(finish.id)).slice(0, -4)}: <b>${finish.reason}</b></span>` : nothing}
      ${!finish && isSet(idle) ? html`<span>Finishes after <b>${idle}</b> without an append</span>` : nothing}
      ${isSet(expiry) ? html`<span>${this.#expiry(shown)}</span>` : nothing}
    </p>`;
  }

  /** @param {Shown} shown */
  #expiry({ settings, seam, adopted }) {
    const record = this.#record;
    const goneMs = record?.life?.key_gone ?? 0;
    if (!record || (adopted && goneMs === 0)) {
      return html`Expires <b>${settings.expire_after}</b> after ${adopted ? 'its key is gone' : 'the last append'}`;
    }
    const usedMs = adopted ? goneMs : (timeOf(seam.tail) ?? 0) + msOf(settings.acceptance_window);
    const atMs = Math.max(usedMs, record.created, record.life?.from ?? 0) + msOf(settings.expire_after);
    return html`Expires in <b>${duration(atMs - Date.now())}</b>, at ${dateTime(atMs).slice(0, -4)}${seam.finish ? '' : ', unless an append comes'}`;
  }
}
