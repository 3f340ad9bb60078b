// The dead letters of one group: page by page, with buttons to retry and discard them.

// @ts-expect-error The build puts lit-html there.
import { html, nothing } from '../lit-html/lit-html.js';
import { Action } from './action.js';
import { json, read, send, streamPath } from './api.js';
import { confirmation } from './dialogs.js';
import { count, unreadable } from './format.js';
import { pager } from './pager.js';
import { choosable, paintedHeaders, splitHeaders } from './painted.js';
import { changed } from './place.js';
import { narrow } from './searchbox.js';

/** @typedef {{id: string, consumer: string, deliveries: number, reason: string, last_failure?: string, key?: string}} Letter */
/** @typedef {import('./visit.js').Visit} Visit */
/** @typedef {{text?: string, failure?: Error, headers?: Node, sender?: Node}} Payload */
/** @typedef {{events: Letter[], next: string | null}} Page */

const PAGE = 20;
/** Dead letters that one request discards. */
const BATCH = 1_000;
/** Bytes of a dead letter's payload that are shown. A click on its id opens the whole. */
const PAYLOAD_BYTES = 300;

/**
 * The beginning of an event's payload as text, or the reason why there is none.
 *
 * @param {Visit} visit
 * @param {string} stream
 * @param {string} id
 * @returns {Promise<Payload>}
 */
async function payloadOf(visit, stream, id) {
  try {
    const answer = await read(visit, streamPath(stream, `/events/${encodeURIComponent(id)}`));
    const type = answer.headers.get('content-type') ?? '';
    const { bytes } = answer;
    const text = /^text\/|[/+]json\b/.test(type)
      ? new TextDecoder().decode(bytes.subarray(0, PAYLOAD_BYTES)) + (bytes.length > PAYLOAD_BYTES ? '…' : '')
      : `(${count(bytes.length)} bytes of ${type})`;
    const { sender, others } = splitHeaders(JSON.parse(answer.headers.get('event-headers') ?? 'null') ?? undefined);
    return { text, headers: others && choosable(paintedHeaders(others), narrow), sender: sender && choosable(sender, narrow) };
  } catch (failure) {
    return { failure: /** @type {Error} */ (failure) };
  }
}

/** @param {number} number */
const letters = number => `${count(number)} dead ${number === 1 ? 'letter' : 'letters'}`;

export class DeadLetters {
  /** @type {Page | null} */
  #page = null;
  #after = '';
  /** @type {Map<string, Payload>} */
  #payloads = new Map();
  /** @type {{id?: string} | null} the discard that waits for confirmation; of all dead letters if it has no id */
  #doubt = null;

  /**
   * @param {Visit} visit
   * @param {string} stream
   * @param {string} path the group's route
   * @param {() => Promise<void>} reload loads the group and its dead letters again
   */
  constructor(visit, stream, path, reload) {
    this.visit = visit;
    this.stream = stream;
    this.path = path;
    this.reload = reload;
    this.action = new Action(visit);
  }

  /**
   * @param {Visit} turn
   * @param {string} after the id after which the page begins; empty for the first page
   */
  async load(turn, after) {
    /** @type {Page} */
    const page = await json(turn, this.#listPath(after, PAGE));
    this.#after = after;
    this.#page = page;
    this.#payloads = new Map(page.events.map(({ id }) => [id, this.#payloads.get(id) ?? this.#payload(id)]));
  }

  /**
   * A payload whose text comes later.
   *
   * @param {string} id
   */
  #payload(id) {
    const payload = { text: '(loading…)' };
    payloadOf(this.visit, this.stream, id).then(found => {
      Object.assign(payload, found);
      this.visit.draw();
    });
    return payload;
  }

  /**
   * @param {string} after
   * @param {number} limit
   */
  #listPath(after, limit) {
    return `${this.path}/pending?${new URLSearchParams({ dead: 'true', limit: String(limit), ...(after && { after }) })}`;
  }

  /**
   * The dead letters that a discard applies to. The request isn't repeated, or a discard could happen long after its click.
   *
   * @param {Visit} visit
   * @param {string} after
   * @returns {Promise<Page>}
   */
  async #batch(visit, after) {
    return (await send(visit, this.#listPath(after, BATCH))).json();
  }

  /**
   * @param {Visit} visit
   * @param {'retry' | 'ack'} verb
   * @param {string[]} [ids]
   * @returns {Promise<number>} the number of events that the verb has applied to
   */
  async #send(visit, verb, ids) {
    const request = { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify({ ids }) };
    return (await send(visit, `${this.path}/${verb}`, request)).json().count;
  }

  /**
   * An ack would also end a job that somebody has retried since the page was loaded, so the list is read again first.
   *
   * @param {Visit} visit
   * @param {string} id
   */
  async #discard(visit, id) {
    const { events } = await this.#batch(visit, this.#after);
    return events.some(letter => letter.id === id) ? this.#send(visit, 'ack', [id]) : 0;
  }

  /** @param {Visit} visit */
  async #discardAll(visit) {
    let discarded = 0;
    let after = '';
    do {
      const { events, next } = await this.#batch(visit, after);
      discarded += events.length === 0 ? 0 : await this.#send(visit, 'ack', events.map(({ id }) => id));
      after = next ?? '';
    } while (after);
    return discarded;
  }

  /** @param {string[]} [ids] none for all */
  #retry(ids) {
    this.#apply('Retried', visit => this.#send(visit, 'retry', ids));
  }

  /**
   * @param {string} done the outcome in a word
   * @param {(visit: Visit) => Promise<number>} change
   */
  #apply(done, change) {
    this.action.run(async visit => {
      const number = await change(visit);
      dispatchEvent(new Event('letters'));
      await this.reload();
      return `${done} ${letters(number)}.`;
    });
  }

  /** @param {{id?: string} | null} doubt */
  #confirm(doubt) {
    this.#doubt = doubt;
    this.visit.draw();
  }

  /**
   * @param {number} dead the number of all dead letters
   * @param {string | null} [erasedThrough]
   */
  view(dead, erasedThrough) {
    if (!this.#page) {
      return html`<p class="quiet" role="status">Loading the dead letters…</p>`;
    }
    const { events, next } = this.#page;
    const { said: text, failed } = this.action;
    const outcome = text ? html`<p class="outcome ${failed ? 'trouble' : ''}" role=${failed ? 'alert' : 'status'}>${text}</p>` : nothing;
    if (dead === 0) {
      return html`${outcome}<p class="quiet">There are no dead letters.</p>`;
    }
    return html`<div class="row">
        <p><b>${letters(dead)}</b>, oldest first</p>
        <div class="actions">
          <button class="retry-all" data-once ?disabled=${this.action.isBusy} @click=${() => this.#retry()}>Retry all</button>
          <button class="discard-all" ?disabled=${this.action.isBusy} @click=${() => this.#confirm({})}>Discard all</button>
        </div>
      </div>
      ${outcome}
      ${events.length === 0 ? html`<p class="quiet">None is left on this page.</p>` : this.#table(events, erasedThrough)}
      ${pager('letters', next, `Next ${PAGE}`)}
      ${this.#doubt ? this.#question(this.#doubt, dead) : nothing}`;
  }

  /**
   * @param {Letter[]} shown
   * @param {string | null} [erasedThrough]
   */
  #table(shown, erasedThrough) {
    const textOf = (/** @type {string} */ id) => {
      const { text, failure } = this.#payloads.get(id) ?? {};
      return failure ? `(${unreadable(failure, id, erasedThrough)})` : text;
    };
    return html`<table class="letters stacked">
      <thead>
        <tr>
          ${['Event', 'Payload', 'Reason', 'Last consumer', 'Deliveries'].map(title => html`<th scope="col">${title}</th>`)}
          <th scope="col"><span class="unseen">Actions</span></th>
        </tr>
      </thead>
      <tbody>
        ${shown.map(
          ({ id, reason, last_failure: failure, key, consumer, deliveries }) => html`<tr>
            <th scope="row">${this.#payloads.get(id)?.sender ?? nothing}<a href=${changed({ event: id, panel: '' })}><code>${id}</code></a></th>
            <td class="payload wide">${this.#payloads.get(id)?.headers ?? nothing}<code>${textOf(id)}</code></td>
            <td class="wide" data-label="Reason">${reason}${failure ? `; last failure: ${failure}` : ''}${key === undefined ? '' : `; key: ${key}`}</td>
            <td data-label="Last consumer">${consumer}</td>
            <td data-label="Deliveries">${count(deliveries)}</td>
            <td class="number wide">
              <button aria-label=${`Retry ${id}`} data-once ?disabled=${this.action.isBusy} @click=${() => this.#retry([id])}>Retry</button>
              <button class="discard" aria-label=${`Discard ${id}`} ?disabled=${this.action.isBusy} @click=${() => this.#confirm({ id })}>Discard</button>
            </td>
          </tr>`,
        )}
      </tbody>
    </table>`;
  }

  /**
   * @param {{id?: string}} doubt
   * @param {number} dead
   */
  #question({ id }, dead) {
    const warning = 'A discarded event can’t be retried. It stays in the stream.';
    return confirmation({ verb: 'Discard', what: id ?? letters(dead), warning }, isConfirmed => {
      this.#confirm(null);
      if (isConfirmed) {
        this.#apply('Discarded', visit => (id ? this.#discard(visit, id) : this.#discardAll(visit)));
      }
    });
  }
}
