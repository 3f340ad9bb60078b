// The screen with the consumer groups of all streams.

// @ts-expect-error The build puts lit-html there.
import { html, nothing } from '../lit-html/lit-html.js';
import { listGroups } from './grouplist.js';
import { figureCells, figureHeads } from './groups.js';
import { pager } from './pager.js';
import { changed, link, replace } from './place.js';
import { Poll } from './poll.js';
import { visibleName } from './visible.js';

const POLL_MS = 3_000;
const PAGE = 100;

export class GroupsScreen {
  /** @type {import('./grouplist.js').GroupList | null} */
  #list = null;
  /** @type {Poll | null} */
  #poll = null;
  #query = { limit: PAGE, trouble: false, after: '', prefix: '' };

  /**
   * @param {import('./visit.js').Visit} visit
   * @param {import('./session.js').Session} session
   */
  constructor(visit, session) {
    this.visit = visit;
    this.session = session;
  }

  /** @param {Record<string, string>} place */
  go({ show, from = '', prefix = '' }) {
    const query = (this.#query = { limit: PAGE, trouble: show === 'trouble', after: from, prefix });
    this.#poll?.visit.end();
    this.#list = null;
    this.#poll = new Poll(this.visit.part(), POLL_MS, async turn => (this.#list = await listGroups(turn, query)));
    scrollTo(0, 0);
  }

  view() {
    const { trouble, prefix } = this.#query;
    const failure = this.#poll?.failure;
    /** @param {{target: HTMLInputElement}} event */
    const narrow = ({ target }) => replace(changed({ prefix: target.value, from: '' }));
    return html`
      <div class="head">
        <h1>${trouble ? 'Groups in trouble' : 'Groups'}</h1>
        <input type="search" class="filter" placeholder="Stream prefix" aria-label="Stream prefix" .value=${prefix} @input=${narrow}>
        <a class="button" role="button" href=${changed({ show: trouble ? '' : 'trouble', from: '' })}>${trouble ? 'All groups' : 'Only in trouble'}</a>
      </div>
      ${failure ? html`<p class="trouble" role="alert">${failure.message}</p>` : nothing}
      ${this.#list ? this.#page(this.#list) : failure ? nothing : html`<p class="empty" role="status">Loading…</p>`}
    `;
  }

  /** @param {import('./grouplist.js').GroupList} list */
  #page({ groups, unavailable, next, complete }) {
    const { trouble, after, prefix } = this.#query;
    const { limits } = this.session;
    const isAll = !limits && complete && unavailable.length === 0 && !next && !after && !prefix;
    const none = !isAll ? 'No such group was found here.' : trouble ? 'No group is in trouble.' : 'There is no consumer group yet.';
    return html`<div class="groups all">
      ${complete ? nothing : html`<p class="trouble" role="alert">Groups may be missing here: a node of the cluster is unreachable.</p>`}
      ${unavailable.map(({ stream, detail }) => html`<p class="trouble"><a href=${link({ stream })}>${visibleName(stream)}</a>: ${detail}</p>`)}
      ${groups.length === 0 ? html`<p class="empty">${none} ${limits}</p>` : table(groups)}
      ${pager('from', next, 'Next')}
    </div>`;
  }
}

/** @param {import('./groups.js').Group[]} groups */
function table(groups) {
  return html`<table class="stacked">
    <thead>
      <tr><th scope="col">Group</th><th scope="col">Stream</th>${figureHeads()}</tr>
    </thead>
    <tbody>
      ${groups.map(
        group => html`<tr>
          <th scope="row">
            <a href=${link({ stream: group.stream, group: group.group })}>${visibleName(group.group)}</a>
            ${group.trouble ? html`<small class="trouble">${group.trouble}</small>` : nothing}
          </th>
          <td class="wide" data-label="Stream">${visibleName(group.stream)}</td>
          ${figureCells(group)}
        </tr>`,
      )}
    </tbody>
  </table>`;
}
