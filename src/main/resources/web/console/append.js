// The form that appends an event, with the same request for the shell below it.

import { html, nothing } from '../lit-html/lit-html.js';
import { curl, json, streamPath } from './api.js';
import { shellLine } from './copy.js';
import { events, quoted } from './format.js';
import { changed } from './place.js';

const TYPES = { 'application/json': 'JSON', 'application/x-ndjson': 'JSON, one event a line', 'text/plain': 'Text' };

export class AppendForm {
  #payload = '{"hello": "tide"}';
  #type = 'application/json';
  #said = null;
  #refused = false;

  constructor(stream, draw) {
    this.path = streamPath(stream, '/events');
    this.draw = draw;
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
    const line = curl(this.path, '-H', quoted(`Content-Type: ${this.#type}`), '--data-binary', quoted(this.#payload));
    return html`<form class="card" aria-label="Append" @submit=${event => this.#append(event)}>
      ${header}
      <label>Event
        <textarea
          rows="6" spellcheck="false" .value=${this.#payload} @input=${event => this.#set({ payload: event.target.value })}
          @keydown=${event => event.key === 'Enter' && (event.ctrlKey || event.metaKey) && event.target.form.requestSubmit()}></textarea>
      </label>
      <div class="row">
        <label class="unseen" for="type">Type</label>
        <select id="type" @change=${event => this.#set({ type: event.target.value })}>
          ${Object.entries(TYPES).map(([type, name]) => html`<option value=${type} ?selected=${type === this.#type}>${name}</option>`)}
        </select>
        <button class="main" title="Ctrl+Enter">Append</button>
      </div>
      <p class=${this.#refused ? 'trouble' : 'quiet'} role="status">${this.#said ?? nothing}</p>
      ${shellLine(line)}
    </form>`;
  }

  #set({ payload = this.#payload, type = this.#type }) {
    this.#payload = payload;
    this.#type = type;
    this.draw();
  }

  async #append(event) {
    event.preventDefault();
    try {
      const stored = await json(this.path, { method: 'POST', headers: { 'Content-Type': this.#type }, body: this.#payload });
      this.#said = `${events(stored.count)} stored, the last as ${stored.last}`;
      this.#refused = false;
    } catch (refused) {
      this.#said = refused.message;
      this.#refused = true;
    }
    this.draw();
  }
}
