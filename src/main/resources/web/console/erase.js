// Erases an event, or all before it, after a question.

// @ts-expect-error The build puts lit-html there.
import { html, nothing } from '../lit-html/lit-html.js';
import { json, streamPath } from './api.js';
import { count, timeOf } from './format.js';

/** Most events of one millisecond that are counted. */
const PAGE = 1_000;

export class Eraser {
  /** @type {{what: string, path: string} | null} */
  #question = null;
  #outcome = '';
  #isDone = false;

  /**
   * @param {string} stream
   * @param {string} id
   * @param {() => void} draw
   */
  constructor(stream, id, draw) {
    this.stream = stream;
    this.id = id;
    this.draw = draw;
  }

  view() {
    if (!this.id.startsWith('EVT')) return nothing;
    return html`<div class="actions">
        <button class="erase" @click=${() => this.#ask({ what: '1 event', path: `/events/${encodeURIComponent(this.id)}` })}>Erase…</button>
        <button class="erase-older" @click=${() => this.#attempt(() => this.#askForOlder())}>Erase all before…</button>
      </div>
      ${this.#outcome ? html`<p class="erased" role="status">${this.#outcome}</p>` : nothing}
      ${this.#isDone ? html`<button @click=${() => location.reload()}>Reload the events</button>` : nothing}
      ${this.#question ? this.#dialog(this.#question) : nothing}`;
  }

  /** @param {{what: string, path: string} | null} question */
  #ask(question) {
    this.#question = question;
    this.draw();
  }

  /** @param {() => Promise<void>} step */
  async #attempt(step) {
    this.#ask(null);
    await step().catch(failure => {
      this.#outcome = failure.message;
    });
    this.draw();
  }

  async #askForOlder() {
    const [at, path] = [timeOf(this.id), `/events?before=${encodeURIComponent(this.id)}`];
    const { exact, buckets } = await json(streamPath(this.stream, `/counts?from=0&to=${at}&buckets=1`));
    const { events } = await json(streamPath(this.stream, `${path}&from=${at}&limit=${PAGE}`));
    let all = events.length;
    for (const bucket of buckets) all += bucket.events;
    this.#ask({ what: `${events.length === PAGE ? 'at least ' : exact ? '' : 'about '}${count(all)} ${all === 1 ? 'event' : 'events'}`, path });
  }

  /** @param {string} path */
  async #erase(path) {
    await json(streamPath(this.stream, path), { method: 'DELETE' });
    this.#outcome = 'Erased.';
    this.#isDone = true;
  }

  /** @param {{what: string, path: string}} question */
  #dialog({ what, path }) {
    return html`<div class="veil" @keydown=${(/** @type {KeyboardEvent} */ event) => event.key === 'Escape' && this.#ask(null)}>
      <div class="card" role="alertdialog" aria-modal="true" aria-labelledby="erase-title">
        <h2 id="erase-title">Erase ${what}?</h2>
        <p>This can’t be undone. Backups keep their copies.</p>
        <div class="actions">
          <button class="danger" @click=${() => this.#attempt(() => this.#erase(path))}>Erase</button>
          <button data-focus @click=${() => this.#ask(null)}>Cancel</button>
        </div>
      </div>
    </div>`;
  }
}
