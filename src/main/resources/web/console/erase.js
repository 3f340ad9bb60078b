// Erases an event, or all before it, after a question.

// @ts-expect-error The build puts lit-html there.
import { html, nothing } from '../lit-html/lit-html.js';
import { Action } from './action.js';
import { json, send, streamPath } from './api.js';
import { confirmation } from './dialogs.js';
import { count, timeOf } from './format.js';

/** Most events of one millisecond that are counted. */
const PAGE = 1_000;

export class Eraser {
  /** @type {{what: string, path: string} | null} */
  #question = null;
  #isDone = false;

  /**
   * @param {import('./visit.js').Visit} visit
   * @param {string} stream
   * @param {string} id
   */
  constructor(visit, stream, id) {
    this.visit = visit;
    this.stream = stream;
    this.id = id;
    this.action = new Action(visit);
  }

  view() {
    if (!this.id.startsWith('EVT')) return nothing;
    const { isBusy, failed, said } = this.action;
    const askForOne = () => this.#ask({ what: '1 event', path: `/events/${encodeURIComponent(this.id)}` });
    return html`<div class="actions">
        <button class="erase" ?disabled=${isBusy} @click=${askForOne}>Erase…</button>
        <button class="erase-older" ?disabled=${isBusy} @click=${() => this.action.run(() => this.#askForOlder())}>Erase all before…</button>
      </div>
      ${said ? html`<p class="erased ${failed ? 'trouble' : ''}" role="status">${said}</p>` : nothing}
      ${this.#isDone ? html`<button @click=${() => location.reload()}>Reload the events</button>` : nothing}
      ${this.#question ? this.#dialog(this.#question) : nothing}`;
  }

  /** @param {{what: string, path: string} | null} question */
  #ask(question) {
    this.#question = question;
    this.visit.draw();
  }

  async #askForOlder() {
    const [at, path] = [timeOf(this.id), `/events?before=${encodeURIComponent(this.id)}`];
    const { exact, buckets } = await json(this.visit, streamPath(this.stream, `/counts?from=0&to=${at}&buckets=1`));
    const { events } = await json(this.visit, streamPath(this.stream, `${path}&from=${at}&limit=${PAGE}`));
    let all = events.length;
    for (const bucket of buckets) all += bucket.events;
    this.#ask({ what: `${events.length === PAGE ? 'at least ' : exact ? '' : 'about '}${count(all)} ${all === 1 ? 'event' : 'events'}`, path });
    return '';
  }

  /** @param {string} path */
  #erase(path) {
    this.action.run(async visit => {
      await send(visit, streamPath(this.stream, path), { method: 'DELETE' });
      this.#isDone = true;
      return 'Erased.';
    });
  }

  /** @param {{what: string, path: string}} question */
  #dialog({ what, path }) {
    return confirmation({ verb: 'Erase', what, warning: 'This can’t be undone. Backups keep their copies.' }, isConfirmed => {
      this.#ask(null);
      if (isConfirmed) {
        this.#erase(path);
      }
    });
  }
}
