// The events of one stream: live, held, or a page of the past.

import { html } from '../lit-html/lit-html.js';
import { Feed } from './feed.js';
import { count, dateTime, timeOf } from './format.js';
import { placeFor } from './goto.js';
import { changed, go, link, place, replace } from './place.js';
import { readPage, ROWS } from './pages.js';
import { Rows } from './rows.js';

/** The list changes this often at most. More often costs the browser much, and nobody sees it. */
const TAKE_MS = 40;

/** The parts of a place that say which events are shown. Without any, the newest ones are, and all that come. */
const PARTS = ['after', 'before', 'from', 'last'];

export class Reader {
  /** The gaps that were read so far. */
  gaps = [];
  /** Events that were ever appended, as far as known. */
  appended = 0;
  #feed = null;
  #shown = null;
  #said = '';
  #heldAt = 0;
  #timer = 0;
  #keys = event => this.#key(event);

  constructor(stream, draw, picked) {
    this.stream = stream;
    this.draw = draw;
    this.rows = new Rows(() => this.#hold(), picked);
    document.addEventListener('keydown', this.#keys);
  }

  close() {
    this.#stop();
    document.removeEventListener('keydown', this.#keys);
  }

  /** The time that the reader looks at; null while it follows. */
  get here() {
    return this.#feed ? null : timeOf(this.rows.first?.id);
  }

  // ---- places

  /** Shows the events that a place names, if these aren't shown already. */
  async go(to) {
    const wanted = key(to);
    if (wanted === this.#shown) {
      return;
    }
    this.#shown = wanted;
    this.#stop();
    if (wanted === '') {
      this.rows.show([], null);
      this.#follow(`tail=${ROWS}`);
      return;
    }
    const messages = await this.#read(to);
    if (messages && wanted === this.#shown) {
      this.#show(messages, to);
    }
  }

  async #read(to) {
    try {
      return await readPage(this.stream, to);
    } catch (refused) {
      this.#said = refused.message;
      this.draw();
      return null;
    }
  }

  #show(messages, to) {
    this.#note(messages);
    this.rows.follow(false);
    this.rows.show(messages, to.after === 'earliest' ? null : (to.after ?? null));
    this.rows.choose(place().event);
    this.#heldAt = 0;
    const begin = messages.find(({ at }) => at)?.at;
    this.#said = messages.length === 0 ? 'There is nothing in this part of the stream.' : begin ? `From ${dateTime(begin)} on.` : '';
    this.draw();
  }

  /** Turns the page, and stays if there is no other. */
  async #turn(to, none) {
    const messages = await this.#read(to);
    if (messages?.some(message => message.id)) {
      this.#stop();
      this.#shown = key(to);
      this.#show(messages, to);
      go(link({ stream: this.stream, ...to }));
    } else if (messages) {
      this.#said = none;
      this.draw();
    }
  }

  // ---- following

  #follow(start) {
    this.#said = '';
    this.rows.follow(true);
    this.#feed = new Feed(this.stream, start, () => this.#soon());
    this.draw();
  }

  #soon() {
    this.#timer ||= setTimeout(() => requestAnimationFrame(() => this.#take()), TAKE_MS);
  }

  /** Adds what has come to the list. Every event passes through the list. */
  #take() {
    this.#timer = 0;
    const feed = this.#feed;
    const messages = feed?.take(ROWS) ?? [];
    if (messages.length > 0) {
      this.#note(messages);
      this.rows.add(messages);
    }
    if (feed?.waiting > 0) {
      this.#soon();
    }
    if (feed?.state !== this.state) {
      this.state = feed?.state;
      this.draw();
    }
  }

  #note(messages) {
    const isKnown = gap => this.gaps.some(({ from, to }) => from === gap.from && to === gap.to);
    this.gaps.push(...messages.filter(message => message.type === 'gap' && (message.from || message.to) && !isKnown(message)));
  }

  #stop() {
    clearTimeout(this.#timer);
    this.#timer = 0;
    this.#feed?.close();
    this.#feed = null;
  }

  /** Stops the list. The address now names what is shown. */
  #hold() {
    if (this.#feed) {
      this.#stop();
      this.rows.follow(false);
      this.#heldAt = this.appended;
      this.#said = '';
      const to = { after: this.rows.before ?? 'earliest' };
      this.#shown = key(to);
      replace(changed(to));
      this.draw();
    }
  }

  /** Resumes after the last event of the list, so nothing is missing. */
  #goOn() {
    const last = this.rows.last;
    this.#stop();
    this.#shown = '';
    this.#follow(last ? `after=${last.cursor}` : `tail=${ROWS}`);
    replace(changed(Object.fromEntries(PARTS.map(part => [part, '']))));
  }

  #toggle() {
    if (this.#feed) {
      this.#hold();
    } else {
      this.#goOn();
    }
  }

  #key(event) {
    const busy = event.target.closest('input, textarea, select, button, a, pre, code');
    if (event.key === ' ' && !busy) {
      event.preventDefault();
      this.#toggle();
    }
  }

  // ---- view

  view() {
    const { first, last } = this.rows;
    const older = () => this.#turn({ before: first?.provisional ? first.id : first?.cursor }, 'These are the oldest events.');
    const newer = () => this.#turn({ after: last?.cursor }, 'These are the newest events. Go on to follow.');
    return html`<section class="reader" aria-label="Events">
      <div class="tools">
        <button class="hold ${this.#feed ? '' : 'main'}" title="Space" @click=${() => this.#toggle()}>${this.#feed ? 'Hold' : 'Go on'}</button>
        <button @click=${older} ?disabled=${!first}>Older</button>
        <button @click=${newer} ?disabled=${!last || this.#feed !== null}>Newer</button>
        <button @click=${() => this.#newest()} ?disabled=${this.#feed !== null}>Newest</button>
        <form @submit=${event => this.#goTo(event)}>
          <input
            name="to" class="goto" placeholder="Go to 10:00, 5m, last 500, a cursor" autocomplete="off"
            aria-label="Go to a time, an age, the last N events, an id or a cursor">
        </form>
      </div>
      <p class="state" role="status">${this.#sentence()}</p>
      ${this.rows.element}
    </section>`;
  }

  #newest() {
    go(link({ stream: this.stream }));
  }

  #goTo(event) {
    event.preventDefault();
    const to = placeFor(event.target.elements.to.value);
    if (to) {
      event.target.reset();
      go(link({ stream: this.stream, ...to, ...(to.event && { from: timeOf(to.event) }) }));
    } else {
      this.#said = 'Go to a time (10:00, 2026-12-17 10:00), an age (5m), last 500, an id or a cursor.';
      this.draw();
    }
  }

  #sentence() {
    if (this.#said) {
      return this.#said;
    }
    if (!this.#feed) {
      const newer = this.#heldAt > 0 ? this.appended - this.#heldAt : 0;
      return newer > 0
        ? `Held. Nothing gets lost: about ${count(newer)} newer events wait.`
        : 'Held. Nothing gets lost: Go on resumes here.';
    }
    return {
      connecting: 'Connecting.',
      open: 'Live. Scroll up or press Space to hold.',
      broken: 'The connection broke. The list will resume after its last event.',
      ended: this.#feed.reason || 'The subscription ended.',
    }[this.#feed.state];
  }
}

const key = to =>
  PARTS.filter(part => to[part])
    .map(part => `${part}=${to[part]}`)
    .join('&');
