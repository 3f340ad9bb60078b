// One event, opened: its payload indented, as it was sent, or as bytes. A click on a value of JSON filters by it.

import { html, nothing } from '../lit-html/lit-html.js';
import { curl, read, streamPath } from './api.js';
import { sourceLink } from './collection.js';
import { copyButton } from './copy.js';
import { Eraser } from './erase.js';
import { bytes, dateTime, timeOf, unreadable } from './format.js';
import { dump, indented } from './message.js';
import { choosable, painted, paintedHeaders } from './painted.js';
import { changed } from './place.js';
import { narrow } from './searchbox.js';

/** So much is shown at once; the rest waits for a click. */
const SHOWN = 32 << 10;
const FORMS = { indented: 'Indented', raw: 'As sent', bytes: 'Bytes' };

export class OpenEvent {
  #payload = null;
  #type = '';
  #headers = null;
  #refused = null;
  #whole = false;
  #shown = {};

  constructor(visit, stream, id) {
    this.visit = visit;
    this.id = id;
    this.path = streamPath(stream, `/events/${encodeURIComponent(id)}`);
    this.eraser = new Eraser(visit, stream, id);
    this.#load();
  }

  async #load() {
    try {
      const answer = await read(this.visit, this.path);
      this.#type = answer.headers.get('content-type') ?? '';
      const headers = answer.headers.get('event-headers');
      this.#headers = headers && choosable(paintedHeaders(JSON.parse(headers), Infinity), narrow);
      this.claimed = answer.headers.get('event-time');
      this.#payload = answer.bytes;
    } catch (refused) {
      this.#refused = refused;
    }
    this.visit.draw();
  }

  view(wanted, { collecting, erased_through: erasedThrough }) {
    const isJson = /[/+]json\b/.test(this.#type);
    const isText = isJson || this.#type.startsWith('text/');
    const forms = ['indented', 'raw', 'bytes'].filter(form => (form === 'indented' ? isJson : form === 'raw' ? isText : true));
    const form = forms.includes(wanted) ? wanted : forms[0];
    const at = timeOf(this.id);
    return html`<section class="card event" aria-label="Event">
      <header>
        <h2>${at === null ? 'Event' : dateTime(at)}</h2>
        <a class="close" href=${changed({ event: '', as: '' })} aria-label="Close">×</a>
      </header>
      <p class="quiet"><code>${this.id}</code>${this.claimed ? html`<br>claims ${dateTime(Number(this.claimed))}` : nothing}</p>
      ${this.#headers ? html`<p class="event-headers">${this.#headers}</p>` : nothing}
      ${collecting && this.#payload ? sourceLink(this.#payload) : nothing}
      ${this.#refused ? html`<p class="trouble" role="alert">${unreadable(this.#refused, this.id, erasedThrough)}</p>` : this.#payload ? nothing : html`<p class="quiet">Loading…</p>`}
      ${
        this.#payload
          ? html`
            <nav class="forms" aria-label="Forms">
              ${forms.map(name => html`<a href=${changed({ as: name })} aria-current=${name === form}>${FORMS[name]}</a>`)}
              <span class="quiet">${bytes(this.#payload.length)}</span>
            </nav>
            <pre tabindex="0" aria-label="Payload">${this.#text(form, isJson)}</pre>
            ${
              this.#payload.length > SHOWN && !this.#whole
                ? html`<button @click=${() => this.#showAll()}>Show all ${bytes(this.#payload.length)}</button>`
                : nothing
            }
            ${copyButton('Copy as curl', curl(this.visit, this.path))}
            ${this.eraser.view()}
          `
          : nothing
      }
    </section>`;
  }

  #showAll() {
    this.#whole = true;
    this.#shown = {};
    this.visit.draw();
  }

  /** The payload in a form. It is made once, because the page is drawn time and again. */
  #text(form, isJson) {
    return (this.#shown[form] ??= this.#make(form, isJson));
  }

  #make(form, isJson) {
    const part = this.#whole ? this.#payload : this.#payload.subarray(0, SHOWN);
    if (form === 'bytes') {
      return dump(this.#whole ? part : part.subarray(0, SHOWN / 8));
    }
    const text = new TextDecoder().decode(part);
    return isJson ? choosable(painted(form === 'indented' ? indented(text) : text), narrow) : text;
  }
}
