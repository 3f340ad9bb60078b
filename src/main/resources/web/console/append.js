// The form that appends an event, with the same request for the shell below it.

import { html } from '../lit-html/lit-html.js';
import { Action } from './action.js';
import { curl, send, streamPath } from './api.js';
import { shellLine } from './copy.js';
import { events, quoted } from './format.js';
import { changed } from './place.js';

const TYPES = { 'application/json': 'JSON', 'application/x-ndjson': 'JSON, one event a line', 'text/plain': 'Text' };

export class AppendForm {
  #payload = '{"hello": "tide"}';
  #type = 'application/json';
  /** The idempotency key of the text. It stays until the text changes or is known to be stored. */
  #key = null;

  constructor(visit, stream) {
    this.visit = visit;
    this.path = streamPath(stream, '/events');
    this.action = new Action(visit);
  }

  /** @param {{source: string, key: string}} [adopted] the origin of an adopted stream, which takes no appends */
  view(adopted) {
    const header = html`<header>
      <h2>Append</h2>
      <a class="close" href=${changed({ panel: '' })} aria-label="Close">×</a>
    </header>`;
    if (adopted) {
      return html`<div class="card">
        ${header}
        <p>This stream is adopted. Its events are added in Redis, with <code>XADD</code> to the key <b>${adopted.key}</b> in ${adopted.source}.</p>
      </div>`;
    }
    const line = curl(this.visit, this.path, '-H', quoted(`Content-Type: ${this.#type}`), '--data-binary', quoted(this.#payload));
    return html`<form class="card" aria-label="Append" @submit=${event => this.#append(event)}>
      ${header}
      <label>Event
        <textarea
          rows="6" spellcheck="false" .value=${this.#payload} @input=${event => this.#set({ payload: event.target.value })}
          @keydown=${event => event.key === 'Enter' && !event.repeat && (event.ctrlKey || event.metaKey) && event.target.form.requestSubmit()}></textarea>
      </label>
      <div class="row">
        <label class="unseen" for="type">Type</label>
        <select id="type" @change=${event => this.#set({ type: event.target.value })}>
          ${Object.entries(TYPES).map(([type, name]) => html`<option value=${type} ?selected=${type === this.#type}>${name}</option>`)}
        </select>
        <button class="main" title="Ctrl+Enter" data-once aria-disabled=${this.action.isBusy}>Append</button>
      </div>
      <p class=${this.action.failed ? 'trouble' : 'quiet'} role="status">${this.action.isBusy ? 'Sending.' : this.action.said}</p>
      ${shellLine(line)}
    </form>`;
  }

  #set({ payload = this.#payload, type = this.#type }) {
    this.#payload = payload;
    this.#type = type;
    this.#key = null;
    this.visit.draw();
  }

  #append(event) {
    event.preventDefault();
    this.action.run(async visit => {
      this.#key ??= crypto.getRandomValues(new Uint32Array(4)).join('-');
      const headers = { 'Content-Type': this.#type, 'Idempotency-Key': this.#key };
      const stored = (await send(visit, this.path, { method: 'POST', headers, body: this.#payload })).json();
      this.#key = null;
      return `${events(stored.count)} stored, the last as ${stored.last}`;
    }, 'The event may be stored. Press Append again: within 15 minutes, that stores nothing twice.');
  }
}
