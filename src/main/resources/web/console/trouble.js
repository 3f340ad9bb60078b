// The groups that need attention, for the page's head and the list of streams.

// @ts-expect-error The build puts lit-html there.
import { html, nothing } from '../lit-html/lit-html.js';
import { count } from './format.js';
import { listGroups } from './grouplist.js';
import { link } from './place.js';
import { Poll } from './poll.js';

const POLL_MS = 10_000;
const GROUPS_MAX = 1_000;

/** @param {number} groups */
const inTrouble = groups => `${count(groups)} ${groups === 1 ? 'group' : 'groups'} in trouble`;

export class Trouble {
  /** @type {import('./grouplist.js').GroupList | null} */
  #list = null;

  /** @param {import('./visit.js').Visit} visit */
  constructor(visit) {
    this.poll = new Poll(visit, POLL_MS, async turn => (this.#list = await listGroups(turn, { limit: GROUPS_MAX, trouble: true })));
    addEventListener('letters', () => this.poll.now(), { signal: visit.signal });
  }

  /** @returns {'unasked' | 'all' | 'some'} the groups that the last look has covered */
  get #seen() {
    const list = this.#list;
    if (this.poll.failure || this.poll.visit.anyHoldup) {
      return 'some';
    }
    return !list ? 'unasked' : list.complete && list.next === null && list.unavailable.length === 0 ? 'all' : 'some';
  }

  get #groups() {
    return this.#list?.groups ?? [];
  }

  /** True if every group was seen, and none is in trouble. */
  get isWell() {
    return this.#seen === 'all' && this.#groups.length === 0;
  }

  /** The link in the page's head. */
  notice() {
    if (this.#seen === 'unasked' || this.isWell) {
      return nothing;
    }
    const { length } = this.#groups;
    const text = length === 0 ? 'Some groups weren’t checked' : `${this.#seen === 'all' ? '' : 'At least '}${inTrouble(length)}`;
    return html`<a class="health notice ${length === 0 ? 'warning' : 'failing'}" href=${link({ screen: 'groups', show: 'trouble' })}>
      <span class="dot"></span>${text}
    </a>`;
  }

  /**
   * The remark in the row of a stream or a folder.
   *
   * @param {(stream: string) => boolean} isInRow
   */
  mark(isInRow) {
    const groups = this.#groups.filter(({ stream }) => isInRow(stream)).length;
    return groups === 0 ? nothing : html`<small class="trouble">${inTrouble(groups)}</small>`;
  }
}
