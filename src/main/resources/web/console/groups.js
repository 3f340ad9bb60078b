// The consumer groups of a stream: each one's place on the time axis, and for an opened one its consumers and dead letters.

// @ts-expect-error The build puts lit-html there.
import { html, nothing, svg } from '../lit-html/lit-html.js';
import { json, streamPath } from './api.js';
import { delayed } from './delayed.js';
import { count, duration, events, timeOf } from './format.js';
import { DeadLetters } from './letters.js';
import { changed } from './place.js';
import { Poll } from './poll.js';
import { axis } from './tide.js';
import { visibleName } from './visible.js';

/**
 * @typedef {{name: string, pending: number, idle_ms: number}} Consumer
 * @typedef {{stream: string, group: string, settings: Record<string, unknown>, position: string | null, first_pending: string | null, behind: number | null,
 *     behind_ms: number | null, pending: number, dead: number, missed: number, consumer_count: number, trouble?: string, waiting?: number,
 *     scheduled?: number, next_due_in_ms?: number | null}} Group
 * @typedef {{now: number, at: (ageMs: number) => number, lines: string, ticks: any[][]}} Scale
 */

const POLL_MS = 2_000;
/** Rows of groups or consumers that are shown. */
const ROWS_MAX = 20;
/** @type {Record<string, string>} */
const MEANINGS = { done: 'passed', held: 'has pending events', ahead: 'not given out yet' };

/**
 * A group on the axis of the tide: what it has passed, from where on events are pending, and what still waits.
 *
 * @param {Group} group
 * @param {Scale} scale
 */
function place({ position, first_pending: firstPending, behind_ms: behindMs }, { now, at, lines }) {
  const passedMs = timeOf(position);
  const here = behindMs === 0 ? 100 : behindMs !== null ? at(behindMs) : passedMs === null ? 0 : at(now - passedMs);
  const pendingMs = timeOf(firstPending);
  const from = pendingMs === null ? here : Math.max(0, Math.min(at(now - pendingMs), here - 0.7));
  /** @type {(kind: string, left: number, right: number) => unknown} */
  const bar = (kind, left, right) => svg`<rect class=${kind} x=${left.toFixed(2)} width=${(right - left).toFixed(2)} y="3" height="4">
    <title>${MEANINGS[kind]}</title>
  </rect>`;
  return html`<svg class="tide" viewBox="0 0 100 10" preserveAspectRatio="none" aria-hidden="true">
    <path d=${lines}></path>
    ${bar('done', 0, from)} ${bar('held', from, here)} ${bar('ahead', here, 100)}
    <path class="here" d=${`M${here.toFixed(2)} 1V9`}></path>
  </svg>`;
}

/** @param {Group} group */
function lag({ behind, behind_ms: ms }) {
  if (ms === 0) {
    return 'up to date';
  }
  return [behind === null ? '' : events(behind), ms === null ? '' : duration(ms)].filter(Boolean).join(', ') || 'unknown';
}

/** The heads of the columns of `figureCells`. */
export const figureHeads = () => ['Behind', 'Consumers', 'Pending', 'Dead', 'Missed'].map(name => html`<th scope="col" class="number">${name}</th>`);

/** @param {Group} group */
export function figureCells(group) {
  return html`<td class="number" data-label="Behind">${lag(group)}</td>
    <td class="number" data-label="Consumers">${count(group.consumer_count)}</td>
    <td class="number" data-label="Pending">${count(group.pending)}${group.waiting ? ` (${count(group.waiting)} waiting)` : ''}${group.scheduled ? ` (${count(group.scheduled)} scheduled, next in ${duration(group.next_due_in_ms ?? 0)})` : ''}</td>
    <td class="number ${group.dead > 0 ? 'trouble' : ''}" data-label="Dead">${count(group.dead)}</td>
    <td class="number ${group.missed > 0 ? 'trouble' : ''}" data-label="Missed">${count(group.missed)}</td>`;
}

export class Groups {
  /** @type {Group[]} */
  #groups = [];
  #chosen = '';
  /** @type {{name: string, consumers: Consumer[], delays: string} | null} */
  #opened = null;
  /** @type {DeadLetters | null} */
  #letters = null;
  #lettersAfter = '';
  #showsAll = false;

  /**
   * @param {import('./visit.js').Visit} visit
   * @param {string} stream
   */
  constructor(visit, stream) {
    this.visit = visit;
    this.stream = stream;
    this.poll = new Poll(visit, POLL_MS, turn => this.#load(turn));
  }

  /**
   * @param {string} [name] the group that is opened
   * @param {string} [lettersAfter] the id after which its dead letters are shown
   */
  choose(name = '', lettersAfter = '') {
    if (name === this.#chosen && lettersAfter === this.#lettersAfter) {
      return;
    }
    if (name !== this.#chosen) {
      this.#letters?.visit.end();
      this.#letters = name ? new DeadLetters(this.visit.part(), this.stream, this.#path(name), () => this.poll.now()) : null;
    }
    this.#chosen = name;
    this.#lettersAfter = lettersAfter;
    this.poll.now().then(() => {
      this.visit.draw();
      requestAnimationFrame(() => document.querySelector('.groups .card')?.scrollIntoView({ block: 'start' }));
    });
  }

  /** A button that scrolls to the groups, which stand below the events. */
  shortcut() {
    const { length } = this.#groups;
    const show = () => document.querySelector('.groups')?.scrollIntoView({ block: 'start' });
    const troubled = this.#groups.filter(({ dead, trouble }) => dead > 0 || trouble).length;
    const text = `${length === 1 ? '1 group' : `${length} groups`}${troubled > 0 ? `, ${troubled} in trouble` : ''}`;
    return length === 0 ? nothing : html`<button class="to-groups ${troubled > 0 ? 'trouble' : ''}" @click=${show}>${text}</button>`;
  }

  /** @param {string} name */
  #path(name) {
    return streamPath(this.stream, `/groups/${encodeURIComponent(name)}`);
  }

  /** @param {import('./visit.js').Visit} turn */
  async #load(turn) {
    this.#groups = (await json(turn, streamPath(this.stream, '/groups'))).groups;
    const name = this.#chosen;
    if (this.#groups.some(({ group }) => group === name)) {
      const path = this.#path(name);
      const [{ consumers }, delays] = await Promise.all([json(turn, path), delayed(turn, path), this.#letters?.load(turn, this.#lettersAfter)]);
      this.#opened = { name, consumers, delays };
    }
  }

  /**
   * @param {Scale} scale
   * @param {string | null} [erasedThrough]
   */
  view(scale, erasedThrough) {
    const all = this.#groups;
    // A stream that isn't there is reported by its screen.
    const { failure } = this.poll;
    const trouble = failure?.status && failure.status !== 404 ? html`<p class="trouble">The groups can’t be shown: ${failure.message}</p>` : nothing;
    if (all.length === 0) {
      return trouble;
    }
    const shown = all.filter(({ group }, i) => this.#showsAll || i < ROWS_MAX || group === this.#chosen);
    const chosen = all.find(({ group }) => group === this.#chosen);
    const showAll = () => {
      this.#showsAll = true;
      this.visit.draw();
    };
    return html`<section class="groups" aria-label="Consumer groups">
      ${trouble}
      <table class="stacked">
        <thead>
          <tr>
            <th scope="col">Group</th>
            <th scope="col" class="place"><span class="unseen">Place in the stream</span>${axis(scale)}</th>
            ${figureHeads()}
          </tr>
        </thead>
        <tbody>${shown.map(group => this.#row(group, scale))}</tbody>
      </table>
      ${shown.length < all.length ? html`<button @click=${showAll}>Show all ${count(all.length)} groups</button>` : nothing}
      ${chosen ? this.#details(chosen, erasedThrough) : nothing}
    </section>`;
  }

  /**
   * @param {Group} group
   * @param {Scale} scale
   */
  #row(group, scale) {
    const isChosen = group.group === this.#chosen;
    return html`<tr>
      <th scope="row">
        <a href=${changed({ group: isChosen ? '' : group.group, letters: '' })} aria-expanded=${isChosen}>${visibleName(group.group)}</a>
        ${group.trouble ? html`<small class="trouble">${group.trouble}</small>` : nothing}
      </th>
      <td class="place">${place(group, scale)}</td>
      ${figureCells(group)}
    </tr>`;
  }

  /**
   * @param {Group} group
   * @param {string | null} [erasedThrough]
   */
  #details(group, erasedThrough) {
    const opened = this.#opened?.name === group.group ? this.#opened : null;
    const settings = Object.entries(group.settings).filter(([, value]) => value !== null);
    return html`<div class="card" role="region" aria-label="Group">
      <header>
        <h2>${visibleName(group.group)}</h2>
        <a class="close" href=${changed({ group: '', letters: '' })} aria-label="Close">×</a>
      </header>
      <p class="facts">${settings.map(([name, value]) => html`<span>${name} <b>${String(value)}</b></span>`)}</p>
      ${opened?.delays ? html`<p>${opened.delays}</p>` : nothing}
      ${opened ? consumers(opened.consumers) : nothing}
      ${this.#letters?.view(group.dead, erasedThrough)}
    </div>`;
  }
}

/**
 * The consumers that hold the most, and then those that called last.
 *
 * @param {Consumer[]} all
 */
function consumers(all) {
  if (all.length === 0) {
    return html`<p class="quiet">No consumer has called yet.</p>`;
  }
  const shown = [...all].sort((a, b) => b.pending - a.pending || Math.floor(a.idle_ms / 60e3) - Math.floor(b.idle_ms / 60e3)).slice(0, ROWS_MAX);
  return html`<table class="consumers">
    <thead>
      <tr>
        <th scope="col">${shown.length < all.length ? `${shown.length} of ${count(all.length)} consumers` : 'Consumer'}</th>
        <th scope="col" class="number">Pending</th>
        <th scope="col" class="number">Last call</th>
      </tr>
    </thead>
    <tbody>
      ${shown.map(
        ({ name, pending, idle_ms: idleMs }) => html`<tr>
          <th scope="row">${name}</th>
          <td class="number">${count(pending)}</td>
          <td class="number">${duration(idleMs)} ago</td>
        </tr>`,
      )}
    </tbody>
  </table>`;
}
