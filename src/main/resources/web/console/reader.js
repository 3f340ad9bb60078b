// The events of one stream, or those that a search finds: live, held, or a page of the past.

import { html } from '../lit-html/lit-html.js';
import { Download } from './download.js';
import { Feed } from './feed.js';
import { count, dateTime, missing, timeOf } from './format.js';
import { placeFor } from './goto.js';
import { idBefore } from './ids.js';
import { apart } from './message.js';
import { Pages, ROWS } from './pages.js';
import { changed, go, place, replace, within } from './place.js';
import { filterOf } from './query.js';
import { Rows } from './rows.js';
import { Search } from './search.js';
import { SearchBox } from './searchbox.js';

/** The list changes this often at most. More often costs the browser much, and nobody sees it. */
const TAKE_MS = 40;

/** The parts of a place that say which events are shown. Without any, the newest ones are, and all that come. */
const PARTS = ['after', 'before', 'from', 'last'];

export class Reader {
  /** The gaps that were read so far. */
  gaps = [];
  /** Events that were ever appended, as far as known. */
  appended = 0;
  /** `live`, `held` where it was live, or `page`. A live search gets its feed with its first answer. */
  #mode = 'page';
  #feed = null;
  /** Reads the history that the list shows, or the page to which it will turn. */
  #search = null;
  #filter = '';
  /** Where a held feed goes on, if that is further than the last row. */
  #resume = null;
  #shown = null;
  #said = '';
  #heldAt = 0;
  #timer = 0;
  #erasedThrough = null;

  constructor(visit, stream, picked) {
    const inWords = gap => missing(gap, this.#erasedThrough);
    this.visit = visit;
    this.stream = stream;
    this.rows = new Rows(visit, inWords, () => this.#hold(), picked);
    this.box = new SearchBox(() => this.#again());
    this.download = new Download(visit, stream, inWords);
    document.addEventListener('keydown', event => this.#key(event), { signal: visit.signal });
    visit.onEnd(() => this.#stop());
  }

  set erasedThrough(id) {
    if (id !== this.#erasedThrough) {
      this.#erasedThrough = id;
      this.rows.rewordGaps();
    }
  }

  /** The time that the reader looks at; null while it follows. */
  get here() {
    return this.#mode === 'live' ? null : timeOf(this.rows.first?.id);
  }

  // ---- places

  /** Shows the events that a place names, if these aren't shown already. */
  go(to) {
    this.box.show(to.search ?? '');
    this.download.go(to);
    if (key(to) !== this.#shown) {
      this.#filter = filterOf(to.search ?? '', to);
      this.#search?.stop();
      this.#search = null;
      this.#begin(to);
      if (this.#mode === 'live' && !this.#filter) {
        this.#follow(`tail=${ROWS}`);
      } else {
        this.#read(to, messages => this.#show(messages));
      }
    }
    this.rows.arrange(to.columns);
  }

  /** Searches anew. A list that was only held goes back to the newest events. */
  #again() {
    const address = this.#mode === 'held' ? within({}) : location.hash;
    this.#shown = null;
    replace(address);
    this.go(place());
  }

  /** Empties the list for a place. */
  #begin(to) {
    this.#stop();
    this.#shown = key(to);
    this.#mode = PARTS.some(part => to[part]) || place().newest ? 'page' : 'live';
    this.#resume = null;
    this.#said = '';
    this.#heldAt = 0;
    this.rows.clear();
    this.rows.follow(this.#mode === 'live');
  }

  /** Reads a page of the list, which may take many requests. */
  #read(range, take) {
    this.#search?.stop();
    // Of the last N events, the list shows the first ones.
    const most = range.last ? ROWS : Infinity;
    const taken = items => take(items.slice(0, most).map(item => (typeof item === 'string' ? apart(item) : item)));
    this.#search = new Search(this.visit, new Pages(this.stream, this.#filter, range, place().newest), Number(range.last) || ROWS, taken);
    this.#search.run();
  }

  /** Adds a part of the history to the list. */
  #show(messages) {
    const { pages } = this.#search;
    this.#filter = pages.filter;
    this.#note(messages);
    if (pages.backwards) {
      this.rows.addOlder(messages, this.#mode === 'page');
    } else {
      this.rows.add(messages);
    }
    if (this.#mode === 'live' && !this.#feed) {
      this.#follow(`after=${pages.end}`);
    } else if (this.#mode === 'held') {
      this.#pin();
    }
  }

  /** Turns the page when the first event of the other one has come. If there is none, the list stays, and gets the gaps that were met. */
  #turn(to, none) {
    const gaps = [];
    let turned = false;
    this.#said = '';
    this.#read(to, messages => {
      const { backwards, ended, complete } = this.#search.pages;
      if (turned) {
        this.#show(messages);
      } else if (messages.some(({ id }) => id)) {
        turned = true;
        this.#search.isFurther = false;
        this.#begin({ search: place().search, ...to });
        this.#show(backwards ? [...messages, ...gaps] : [...gaps, ...messages]);
        go(within(to));
      } else {
        gaps.splice(backwards ? 0 : gaps.length, 0, ...messages);
        if (ended) {
          this.#show(gaps.filter(gap => !this.rows.has(gap)));
          this.#said = complete ? none : '';
        }
      }
    });
    this.#search.isFurther = true;
  }

  // ---- following

  #follow(start) {
    this.#said = '';
    this.#mode = 'live';
    this.rows.follow(true);
    this.#feed = new Feed(this.visit.part(), this.stream, this.#filter, start, () => this.#soon());
    this.visit.draw();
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
      if (this.#filter) {
        this.#search?.noteLive(messages);
      }
      if (this.rows.before && this.#search?.isOpen && this.#search.pages.end) {
        // Rows have made room, so older matches would no longer border on the list.
        this.#search.stop('full');
      }
    }
    if (feed?.waiting > 0) {
      this.#soon();
    }
    if (feed?.state !== this.state) {
      this.state = feed?.state;
      this.visit.draw();
    }
  }

  #note(messages) {
    const isKnown = gap => this.gaps.some(({ from, to }) => from === gap.from && to === gap.to);
    this.gaps.push(...messages.filter(message => message.type === 'gap' && (message.from || message.to) && !isKnown(message)));
  }

  #stop() {
    clearTimeout(this.#timer);
    this.#timer = 0;
    this.#feed?.visit.end();
    this.#feed = null;
  }

  /** Stops the list. A search for older events goes on. */
  #hold() {
    if (this.#feed) {
      this.#resume = this.#filter && this.#feed.waiting === 0 ? this.#feed.start : null;
      this.#stop();
      this.#mode = 'held';
      this.rows.follow(false);
      this.#heldAt = this.appended;
      this.#said = '';
      this.#pin();
      this.visit.draw();
    }
  }

  /** Lets the address name what a held list shows. */
  #pin() {
    const { before, first } = this.rows;
    if (first || !this.#filter) {
      const after = before ?? (first ? idBefore(first.id) : 'earliest');
      this.#shown = key({ search: place().search, after });
      replace(changed({ after, range: '' }));
    }
  }

  /** Resumes after the last event of the list, so nothing is missing. */
  #goOn() {
    const start = this.#resume ?? (this.rows.last && `after=${this.rows.last.cursor}`);
    if (!this.#search?.pages.end || this.#mode === 'page') {
      this.#search?.stop();
      this.#search = null;
    }
    this.#shown = start ? key({ search: place().search }) : null;
    if (start) {
      this.#follow(start);
    }
    replace(changed(Object.fromEntries([...PARTS, 'range'].map(part => [part, '']))));
    this.go(place());
  }

  #toggle() {
    if (this.#mode === 'live') {
      this.#hold();
    } else if (place().newest) {
      this.#newest();
    } else {
      this.#goOn();
    }
  }

  #key(event) {
    if (event.key === ' ' && !event.target.closest('input, textarea, select, button, a, pre, code') && !event.defaultPrevented) {
      event.preventDefault();
      this.#toggle();
    } else if (event.key === '/' && !event.target.closest('input, textarea, select') && !event.ctrlKey && !event.metaKey) {
      event.preventDefault();
      this.box.input.focus();
    }
  }

  // ---- view

  view() {
    const { first, last, hasColumns } = this.rows;
    const live = this.#mode === 'live';
    const kind = this.#filter ? 'matches' : 'events';
    const older = () => this.#turn({ before: first?.provisional ? first.id : first?.cursor }, `These are the oldest ${kind}.`);
    const newer = () => this.#turn({ after: last?.cursor }, `These are the newest ${kind}. Go on to follow.`);
    return html`<section class="reader" aria-label="Events">
      ${this.box.view(this.#search)}
      <div class="tools">
        <button class="hold ${live ? '' : 'main'}" title="Space" ?disabled=${live && !this.#feed} @click=${() => this.#toggle()}>${
          live ? 'Hold' : place().newest ? 'Refresh' : 'Go on'
        }</button>
        <button class="older" @click=${older} ?disabled=${!first}>Older</button>
        <button class="newer" @click=${newer} ?disabled=${!last || live}>Newer</button>
        <button @click=${() => this.#newest()} ?disabled=${live}>Newest</button>
        <button class="arrange" aria-pressed=${hasColumns} @click=${() => replace(changed({ columns: hasColumns ? 'off' : 'on' }))}>Columns</button>
        <button class="save" aria-expanded=${this.download.isOpen} @click=${() => this.download.toggle()}>Download</button>
        <form @submit=${event => this.#goTo(event)}>
          <input
            name="to" class="goto" maxlength="500" placeholder="Go to 10:00, 5m, last 500, a cursor" autocomplete="off"
            aria-label="Go to a time, an age, the last N events, an id or a cursor">
        </form>
      </div>
      ${this.download.view(this.rows)}
      <p class="state" role="status">${this.#sentence()}</p>
      ${this.rows.element}
    </section>`;
  }

  #newest() {
    this.#shown = null;
    go(within({}));
    this.go(place());
  }

  #goTo(event) {
    event.preventDefault();
    const typed = event.target.elements.to.value;
    const to = placeFor(typed);
    if (to) {
      event.target.reset();
      go(within({ ...to, ...(to.event && { from: timeOf(to.event) }) }));
    } else {
      this.#said = `There is no “${typed}”. Go to a time (10:00, 2026-12-17 10:00), an age (5m), last 500, an id or a cursor.`;
      this.visit.draw();
    }
  }

  #sentence() {
    const search = this.#search;
    if (this.#said) {
      return this.#said;
    }
    // A search reports below its field.
    if (search && !search.pages.isSearch && (search.failure || !search.pages.complete)) {
      return search.failure?.message ?? `${search.pages.cause} Events may be missing here.`;
    }
    return this.#mode === 'page' ? this.#ofPage(search) : this.#mode === 'held' ? this.#ofHeld() : this.#ofFeed(this.#feed);
  }

  #ofPage({ state }) {
    const { first } = this.rows;
    if (first && place().newest) {
      return 'The newest event of each key, and the events without one. Not live.';
    }
    if (first) {
      return first.message.at ? `From ${dateTime(first.message.at)} on.` : 'Held. Nothing gets lost: Go on resumes here.';
    }
    const none = this.#filter ? 'Nothing matches in this part of the stream.' : 'There is nothing in this part of the stream.';
    return state === 'ended' ? none : state === 'running' ? 'Reading.' : 'Not live.';
  }

  #ofHeld() {
    const newer = this.#heldAt > 0 && !this.#filter ? this.appended - this.#heldAt : 0;
    return newer > 0 ? `Held. Nothing gets lost: about ${count(newer)} newer events wait.` : 'Held. Nothing gets lost: Go on resumes here.';
  }

  #ofFeed(feed) {
    if (!feed) {
      return this.#search.state === 'running' ? 'Connecting.' : 'Not live.';
    }
    if (feed.state === 'open' && feed.visit.holdup) {
      return 'The connection is silent. The list will resume after its last event.';
    }
    return {
      connecting: 'Connecting.',
      open: this.#filter && !feed.caughtUp ? 'Searching the newer events.' : 'Live. Scroll up or press Space to hold.',
      broken: `The connection broke${feed.reason && ` (${feed.reason})`}. The list will resume after its last event.`,
      ended: feed.reason || 'The subscription ended.',
    }[feed.state];
  }
}

const key = to =>
  ['search', ...PARTS]
    .filter(part => to[part])
    .map(part => `${part}=${to[part]}`)
    .concat(to.search && place().case ? [place().case] : [])
    .concat(place().newest ? [`newest=${place().newest}`] : [])
    .join('&');
