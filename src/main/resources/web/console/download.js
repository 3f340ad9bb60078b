// Downloads the present view. The file is made in the browser, because a link to the server couldn't carry a token.

// @ts-expect-error The build puts lit-html there.
import { html, nothing } from '../lit-html/lit-html.js';
import { CHARACTERS_MAX, EVENTS_MAX, Export } from './export.js';
import { count, dateTime, events, timeOf } from './format.js';
import { Pages } from './pages.js';
import { place } from './place.js';
import { filterOf } from './query.js';

/** Time for the browser to take the file. */
const KEPT_MS = 60e3;
const NO_RESULT = { text: '', isTrouble: false };

/**
 * True if somebody has asked for the range of a place. Holding and paging only write the list's position into the address.
 *
 * @param {Record<string, string>} place
 */
const isChosen = ({ from, last, range }) => Boolean(from || last || range);

export class Download {
  isOpen = false;
  /** @type {Export | null} */
  #running = null;
  /** @type {boolean | null} null until somebody uses the checkbox */
  #wholeStream = null;
  #result = NO_RESULT;
  /** The search and the chosen range, which the checkbox and the result belong to. */
  #subject = '';

  /**
   * @param {import('./visit.js').Visit} visit
   * @param {string} stream
   * @param {(gap: import('./pages.js').Gap) => string} inWords
   */
  constructor(visit, stream, inWords) {
    this.visit = visit;
    this.stream = stream;
    this.inWords = inWords;
  }

  toggle() {
    this.isOpen = !this.isOpen;
    this.visit.draw();
  }

  /** @param {Record<string, string>} to */
  go(to) {
    const subject = JSON.stringify([to.search, to.case, to.newest, isChosen(to) && [to.from, to.last, to.after]]);
    if (subject !== this.#subject) {
      this.#subject = subject;
      this.#wholeStream = null;
      this.#result = NO_RESULT;
    }
  }

  get #isWhole() {
    return this.#wholeStream ?? !isChosen(place());
  }

  /** @param {'ndjson' | 'csv'} format */
  async #start(format) {
    if (this.#running) {
      return;
    }
    const { search = '', newest, after, before, from, last } = place();
    const pages = new Pages(this.stream, filterOf(search, place()), this.#isWhole ? {} : { after, before, from, last }, newest);
    const made = (this.#running = new Export(this.visit.part(), pages, format, this.inWords));
    const subject = this.#subject;
    this.visit.draw();
    try {
      const file = await made.file();
      const name = `${this.stream.replace(/[^\p{L}\p{N}_-]+/gu, '_')}${made.lack ? '-incomplete' : ''}.${format}`;
      if (!this.visit.isOver) {
        save(file, name);
      }
      const content = made.hasFinish ? `${events(made.events - 1)} and the stream’s finish` : events(made.events);
      this.#result = { text: `${name} has ${content}. ${made.lack || 'Nothing is missing.'}`, isTrouble: made.lack !== '' };
    } catch (failure) {
      this.#result = { text: `Nothing was saved. ${/** @type {Error} */ (failure).message}`, isTrouble: true };
    }
    if (subject !== this.#subject) {
      this.#result.text = `The download of the earlier view has ended. ${this.#result.text}`;
    }
    made.visit.end();
    this.#running = null;
    this.isOpen = true;
    this.visit.draw();
  }

  /** @param {{first?: {id: string}, last?: {id: string}}} rows */
  view(rows) {
    if (!this.isOpen) {
      return nothing;
    }
    const now = place();
    const range = rangeOf(now, rows);
    const running = this.#running;
    const choose = (/** @type {{target: HTMLInputElement}} */ { target }) => {
      this.#wholeStream = target.checked;
      this.visit.draw();
    };
    return html`<div class="download" role="group" aria-label="Download">
      <p>
        <b>${now.search ? 'The matches' : 'The events'}${now.newest ? ', the newest of each key,' : ''} ${(!this.#isWhole && range) || 'of the whole stream'}.</b>
        A file has at most ${events(EVENTS_MAX)} or about ${CHARACTERS_MAX >> 20} MiB.
      </p>
      ${range ? html`<label><input type="checkbox" .checked=${this.#isWhole} @change=${choose}> Whole stream</label>` : nothing}
      <button value="ndjson" data-once aria-disabled=${running !== null} @click=${() => this.#start('ndjson')}>NDJSON</button>
      <button value="csv" data-once aria-disabled=${running !== null} @click=${() => this.#start('csv')}>CSV</button>
      ${running ? html`<button value="stop" @click=${() => running.visit.end()}>Stop and save</button>` : nothing}
      <p role="status" class=${!running && this.#result.isTrouble ? 'trouble' : ''}>${running ? progress(running) : this.#result.text}</p>
    </div>`;
  }
}

/**
 * The range of a place in words; empty for the whole stream.
 *
 * @param {import('./pages.js').Range} range
 * @param {{first?: {id: string}, last?: {id: string}}} rows
 */
function rangeOf({ after, before, from, last }, rows) {
  const when = (/** @type {number | null} */ ms) => (ms ? dateTime(ms) : 'here');
  if (last) {
    return `up to now, the last ${count(Number(last))}`;
  }
  if (before) {
    return `up to ${when(timeOf(rows.last?.id))}`;
  }
  return from || (after && after !== 'earliest') ? `from ${when(Number(from) || timeOf(rows.first?.id))} on` : '';
}

/** @param {Export} running */
function progress({ events: read, pages }) {
  return `Reading: ${events(read)} so far${pages.isSearch ? `, of ${count(pages.looked)} that were searched` : ''}.`;
}

/**
 * @param {Blob} file
 * @param {string} name
 */
function save(file, name) {
  const href = URL.createObjectURL(file);
  Object.assign(document.createElement('a'), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), KEPT_MS);
}
