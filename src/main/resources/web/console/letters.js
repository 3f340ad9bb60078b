// The dead letters of one group: page by page, with buttons to retry and discard them.

// @ts-expect-error The build puts lit-html there.
import { html, nothing } from '../lit-html/lit-html.js';
import { ask, json, streamPath } from './api.js';
import { count } from './format.js';
import { pager } from './pager.js';
import { choosable, paintedHeaders, splitHeaders } from './painted.js';
import { changed } from './place.js';
import { narrow } from './searchbox.js';

/** @typedef {{id: string, consumer: string, deliveries: number, reason: string, last_failure?: string, key?: string}} Letter */
/** @typedef {{events: Letter[], next: string | null}} Page */

const PAGE = 20;
/** Dead letters that one request discards. */
const BATCH = 1_000;
/** Bytes of a dead letter's payload that are shown. A click on its id opens the whole. */
const PAYLOAD_BYTES = 300;

/**
 * The beginning of an event's payload as text, or the reason why there is none.
 *
 * @param {string} stream
 * @param {string} id
 * @returns {Promise<{text: string, lasts: boolean, headers?: Node, sender?: Node}>} `lasts` is false if another try may give more
 */
async function payloadOf(stream, id) {
  try {
    const answer = await ask(streamPath(stream, `/events/${encodeURIComponent(id)}`));
    const type = answer.headers.get('content-type') ?? '';
    const bytes = new Uint8Array(await answer.arrayBuffer());
    const text = /^text\/|[/+]json\b/.test(type)
      ? new TextDecoder().decode(bytes.subarray(0, PAYLOAD_BYTES)) + (bytes.length > PAYLOAD_BYTES ? '…' : '')
      : `(${count(bytes.length)} bytes of ${type})`;
    const { sender, others } = splitHeaders(JSON.parse(answer.headers.get('event-headers') ?? 'null') ?? undefined);
    return { text, lasts: true, headers: others && choosable(paintedHeaders(others), narrow), sender: sender && choosable(sender, narrow) };
  } catch (failure) {
    const { message, status } = /** @type {{message: string, status?: number}} */ (failure);
    return { text: `(${message})`, lasts: status === 404 || status === 410 };
  }
}

/** @param {number} number */
const letters = number => `${count(number)} dead ${number === 1 ? 'letter' : 'letters'}`;

export class DeadLetters {
  /** @type {Page | null} */
  #page = null;
  #after = '';
  /** @type {Map<string, {text: string, lasts: boolean, headers?: Node, sender?: Node}>} */
  #payloads = new Map();
  /** @type {{id?: string} | null} the discard that waits for confirmation; of all dead letters if it has no id */
  #doubt = null;
  #outcome = { text: '', failed: false };
  #busy = false;

  /**
   * @param {string} stream
   * @param {string} path the group's route
   * @param {() => void} draw
   * @param {() => Promise<void>} reload loads the group and its dead letters again
   */
  constructor(stream, path, draw, reload) {
    this.stream = stream;
    this.path = path;
    this.draw = draw;
    this.reload = reload;
  }

  /** @param {string} after the id after which the page begins; empty for the first page */
  async load(after) {
    this.#after = after;
    const page = await this.#list(after, PAGE);
    if (after !== this.#after) {
      return;
    }
    this.#page = page;
    this.#payloads = new Map(page.events.map(({ id }) => [id, this.#payload(id)]));
  }

  /**
   * A payload, whose text comes later unless it is known.
   *
   * @param {string} id
   */
  #payload(id) {
    const payload = this.#payloads.get(id) ?? { text: '(loading…)', lasts: false };
    if (!payload.lasts) {
      payload.lasts = true;
      payloadOf(this.stream, id).then(found => {
        Object.assign(payload, found);
        this.draw();
      });
    }
    return payload;
  }

  /**
   * @param {string} after
   * @param {number} limit
   * @returns {Promise<Page>}
   */
  #list(after, limit) {
    return json(`${this.path}/pending?${new URLSearchParams({ dead: 'true', limit: String(limit), ...(after && { after }) })}`);
  }

  /**
   * @param {'retry' | 'ack'} verb
   * @param {string[]} [ids]
   * @returns {Promise<number>} the number of events that the verb has applied to
   */
  async #send(verb, ids) {
    return (await json(`${this.path}/${verb}`, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify({ ids }) })).count;
  }

  /**
   * An ack would also end a job that somebody has retried since the page was loaded, so the list is read again first.
   *
   * @param {string} id
   */
  async #discard(id) {
    const { events } = await this.#list(this.#after, BATCH);
    return events.some(letter => letter.id === id) ? this.#send('ack', [id]) : 0;
  }

  async #discardAll() {
    let discarded = 0;
    let after = '';
    do {
      const { events, next } = await this.#list(after, BATCH);
      discarded += events.length === 0 ? 0 : await this.#send('ack', events.map(({ id }) => id));
      after = next ?? '';
    } while (after);
    return discarded;
  }

  /**
   * @param {string} done the outcome in a word
   * @param {() => Promise<number>} change
   */
  async #apply(done, change) {
    this.#busy = true;
    this.#doubt = null;
    this.draw();
    try {
      this.#outcome = { text: `${done} ${letters(await change())}.`, failed: false };
    } catch (refused) {
      this.#outcome = { text: /** @type {Error} */ (refused).message, failed: true };
    }
    dispatchEvent(new Event('letters'));
    await this.reload();
    this.#busy = false;
    this.draw();
  }

  /** @param {{id?: string} | null} doubt */
  #confirm(doubt) {
    this.#doubt = doubt;
    this.draw();
  }

  /** @param {number} dead the number of all dead letters */
  view(dead) {
    if (!this.#page) {
      return html`<p class="quiet" role="status">Loading the dead letters…</p>`;
    }
    const { events, next } = this.#page;
    const { text, failed } = this.#outcome;
    const outcome = text ? html`<p class="outcome ${failed ? 'trouble' : ''}" role=${failed ? 'alert' : 'status'}>${text}</p>` : nothing;
    if (dead === 0) {
      return html`${outcome}<p class="quiet">There are no dead letters.</p>`;
    }
    return html`<div class="row">
        <p><b>${letters(dead)}</b>, oldest first</p>
        <div class="actions">
          <button class="retry-all" ?disabled=${this.#busy} @click=${() => this.#apply('Retried', () => this.#send('retry'))}>Retry all</button>
          <button class="discard-all" ?disabled=${this.#busy} @click=${() => this.#confirm({})}>Discard all</button>
        </div>
      </div>
      ${outcome}
      ${events.length === 0 ? html`<p class="quiet">None is left on this page.</p>` : this.#table(events)}
      ${pager('letters', next, `Next ${PAGE}`)}
      ${this.#doubt ? this.#question(this.#doubt, dead) : nothing}`;
  }

  /** @param {Letter[]} shown */
  #table(shown) {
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
            <td class="payload wide">${this.#payloads.get(id)?.headers ?? nothing}<code>${this.#payloads.get(id)?.text}</code></td>
            <td class="wide" data-label="Reason">${reason}${failure ? `; last failure: ${failure}` : ''}${key === undefined ? '' : `; key: ${key}`}</td>
            <td data-label="Last consumer">${consumer}</td>
            <td data-label="Deliveries">${count(deliveries)}</td>
            <td class="number wide">
              <button aria-label=${`Retry ${id}`} ?disabled=${this.#busy} @click=${() => this.#apply('Retried', () => this.#send('retry', [id]))}>Retry</button>
              <button class="discard" aria-label=${`Discard ${id}`} ?disabled=${this.#busy} @click=${() => this.#confirm({ id })}>Discard</button>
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
    return html`<div class="veil" @keydown=${(/** @type {KeyboardEvent} */ event) => event.key === 'Escape' && this.#confirm(null)}>
      <div class="card" role="alertdialog" aria-modal="true" aria-labelledby="discard-title">
        <h2 id="discard-title">Discard ${id ?? letters(dead)}?</h2>
        <p>A discarded event can’t be retried. It stays in the stream.</p>
        <div class="actions">
          <button class="danger" @click=${() => this.#apply('Discarded', () => (id ? this.#discard(id) : this.#discardAll()))}>Discard</button>
          <button data-focus @click=${() => this.#confirm(null)}>Cancel</button>
        </div>
      </div>
    </div>`;
  }
}
