// The list of events. It is drawn by hand, not by a template: at hundreds of events a second, only what is new may cost anything, and
// what somebody reads or selects must stay where it is.

import { Columns, suitColumns } from './columns.js';
import { clock, dateTime } from './format.js';
import { pace } from './pace.js';
import { ROWS } from './pages.js';
import { painted, paintedHeaders, splitHeaders } from './painted.js';
import { narrow } from './searchbox.js';
import { visible } from './visible.js';

/** Old rows go in one step, because each step moves all that stay, and that is dear. */
const KEPT = 300;
const DAY_MS = 86400e3;
/** Characters of a payload in a row of text. */
const SHOWN = 240;
/** Rows that get their cells in one step: about those that are in sight. */
const STEP = 30;

export class Rows {
  element = document.createElement('div');
  /** The cursor of the last row that has made room; null if none has. */
  before = null;
  #rows = [];
  #following = true;
  #chosen = null;
  /** `on`, `off`, or undefined if the events decide. */
  #wish;
  /** Null for rows of text; undefined until the first event has come. */
  #columns;
  #filling = false;

  /**
   * @param inWords turns a gap into words
   * @param left called when somebody scrolls up, away from the newest events, or begins to select text or an event
   * @param picked called with the id of an event that somebody chooses
   */
  constructor(visit, inWords, left, picked) {
    this.inWords = inWords;
    this.left = left;
    this.picked = picked;
    this.element.className = 'events';
    this.element.tabIndex = 0;
    this.element.setAttribute('role', 'listbox');
    this.element.setAttribute('aria-label', 'Events');
    this.element.addEventListener(
      'scroll',
      () => {
        if (this.#following && this.#distance() > 2) {
          this.#following = false;
          left();
        }
      },
      { passive: true },
    );
    this.element.addEventListener('pointerdown', event => event.target === this.element || left());
    this.element.addEventListener('click', event => {
      const row = this.#rows.find(({ node }) => node === event.target.closest('[role=option]'));
      if (row?.id && getSelection().isCollapsed) {
        const { condition } = event.target.dataset;
        if (condition) {
          narrow(condition);
        } else {
          picked(row.id);
        }
      }
    });
    this.element.addEventListener('pointerover', ({ target, buttons }) => {
      if (buttons === 0 && getSelection().isCollapsed) {
        paint(this.#rows.find(({ node }) => node === target.closest('[role=option]')));
      }
    });
    this.element.addEventListener('keydown', event => this.#key(event));
    const sizes = new ResizeObserver(() => this.follow(this.#following));
    sizes.observe(this.element);
    visit.onEnd(() => sizes.disconnect());
  }

  #distance() {
    return this.element.scrollHeight - this.element.clientHeight - this.element.scrollTop;
  }

  /** Stays at the newest event from now on, or stays where the reader is. */
  follow(following) {
    this.#following = following;
    if (following) {
      this.element.scrollTop = this.element.scrollHeight;
    }
  }

  get last() {
    return this.#rows.findLast(row => row.cursor);
  }

  get first() {
    return this.#rows.find(row => row.cursor);
  }

  get hasColumns() {
    return Boolean(this.#columns);
  }

  /** Adds newer events and gaps. The oldest rows make room. */
  add(messages) {
    this.#append(messages);
    if (this.#rows.length > ROWS && this.#following) {
      for (const { node, cursor } of this.#rows.splice(0, this.#rows.length - KEPT)) {
        this.before = cursor ?? this.before;
        node.remove();
      }
    }
    this.#point();
    this.follow(this.#following);
  }

  /**
   * Adds older events and gaps.
   *
   * @param {boolean} atTop true to show the oldest row, and to let the newest make room; else what is in sight stays there
   */
  addOlder(messages, atTop) {
    const distance = atTop ? 0 : this.#distance();
    const rows = this.#made(messages);
    const nodes = rows.map(({ node }) => node);
    this.#rows.unshift(...rows);
    if (this.#columns) {
      this.#columns.head.after(...nodes);
    } else {
      this.element.prepend(...nodes);
    }
    if (atTop) {
      this.#rows.splice(ROWS).forEach(({ node }) => node.remove());
    }
    this.#fill();
    this.#point();
    this.element.scrollTop = atTop ? 0 : this.element.scrollHeight - this.element.clientHeight - distance;
  }

  /** True if the list shows this gap. */
  has(gap) {
    return this.#rows.some(({ message }) => message.type === 'gap' && message.from === gap.from && message.to === gap.to);
  }

  /** Writes the gaps again, when more is known about their reason. */
  rewordGaps() {
    this.#rows.filter(({ id }) => !id).forEach(({ node, message }) => (node.lastChild.textContent = this.inWords(message)));
  }

  clear() {
    this.#rows = [];
    this.#columns = undefined;
    this.before = null;
    this.element.classList.remove('columns');
    this.element.replaceChildren();
    this.#point();
  }

  /** Shows the same events in columns (`on`), as text (`off`), or as suits them. */
  arrange(wish) {
    if (wish !== this.#wish) {
      this.#wish = wish;
      const { before } = this;
      const { scrollTop } = this.element;
      const messages = this.#rows.map(({ message }) => message);
      this.clear();
      this.before = before;
      this.#append(messages);
      this.#point();
      this.element.scrollTop = this.#following ? this.element.scrollHeight : scrollTop;
    }
  }

  #append(messages) {
    const rows = this.#made(messages);
    this.#rows.push(...rows);
    this.element.append(...rows.map(({ node }) => node));
    this.#fill();
  }

  #made(messages) {
    const events = messages.filter(({ id }) => id);
    if (this.#columns === undefined && events.length > 0) {
      this.#columns = (this.#wish ? this.#wish === 'on' : suitColumns(events)) ? new Columns() : null;
      if (this.#columns) {
        this.element.classList.add('columns');
        this.element.prepend(this.#columns.head);
      }
    }
    const rows = messages.map(message => newRow(message, this.inWords));
    rows.forEach(row => this.#mark(row));
    return rows;
  }

  /** Gives the rows their cells, a few at a time: all at once would freeze the page. */
  async #fill() {
    if (this.#fillSome() && !this.#filling) {
      this.#filling = true;
      do {
        await pace();
      } while (this.#fillSome());
      this.#filling = false;
    }
  }

  /** True if further rows wait. */
  #fillSome() {
    if (!this.#columns) {
      return false;
    }
    const waiting = this.#rows.filter(row => row.id && !row.isFilled);
    for (const row of this.#following ? waiting.slice(-STEP) : waiting.slice(0, STEP)) {
      const { payload, isJson } = row.message;
      const cells = this.#columns.cells(row.node.firstChild.textContent, isJson ? payload : '', row.others);
      row.isFilled = true;
      if (cells) {
        row.node.lastChild.replaceWith(...cells);
        row.unpainted = null;
      }
    }
    this.element.style.setProperty('--columns', this.#columns.template);
    return waiting.length > STEP;
  }

  /** Marks the event that is open. */
  choose(id) {
    this.#chosen = id;
    this.#rows.forEach(row => this.#mark(row));
    this.#point();
  }

  #mark({ node, id }) {
    const chosen = id !== undefined && id === this.#chosen;
    if (chosen !== (node.id === 'chosen')) {
      node.id = chosen ? 'chosen' : '';
      node.setAttribute('aria-selected', chosen);
    }
  }

  /** Names the chosen row to screen readers, as long as it is among the others. */
  #point() {
    if (document.getElementById('chosen')) {
      this.element.setAttribute('aria-activedescendant', 'chosen');
    } else {
      this.element.removeAttribute('aria-activedescendant');
    }
  }

  /** Up and down choose an event, left and right one of its values, and Enter filters by that. */
  #key(event) {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    const sideways = !event.altKey && !event.metaKey && { ArrowRight: 1, ArrowLeft: -1 }[event.key];
    const row = this.#rows.find(({ node }) => node.id === 'chosen');
    const aimed = this.element.querySelector('.aimed');
    if (event.key === 'Enter' && row?.node.contains(aimed)) {
      narrow(aimed.dataset.condition);
    } else if (sideways && row) {
      event.preventDefault();
      paint(row);
      const values = [...row.node.querySelectorAll('.value')];
      const next = values[Math.max(0, Math.min(values.length - 1, values.indexOf(aimed) + sideways))];
      aimed?.classList.remove('aimed');
      next?.classList.add('aimed');
      next?.scrollIntoView({ block: 'nearest', inline: 'nearest' });
    } else if (step) {
      event.preventDefault();
      aimed?.classList.remove('aimed');
      const chosen = this.#rows.findIndex(({ node }) => node.id === 'chosen');
      const events = this.#rows.filter(row => row.id);
      const at = chosen < 0 ? events.length : events.indexOf(this.#rows[chosen]) + step;
      const next = events[Math.max(0, Math.min(events.length - 1, at))];
      if (next) {
        this.left();
        next.node.scrollIntoView({ block: 'nearest' });
        this.picked(next.id);
      }
    }
  }
}

function newRow(message, inWords) {
  const { id, cursor, at, payload, isJson, provisional, late } = message;
  const node = document.createElement('div');
  node.setAttribute('role', 'option');
  node.setAttribute('aria-selected', 'false');
  node.className = id ? (provisional ? 'provisional' : late ? 'late' : '') : 'gap';
  const time = document.createElement('time');
  time.textContent = at === undefined ? (id ?? '') : Date.now() - at < DAY_MS ? clock(at) : dateTime(at);
  const text = document.createElement('span');
  text.className = 'across';
  const type = isJson || /^text\//.test(message.content_type ?? 'text/') ? '' : `${message.content_type} `;
  text.textContent = id ? visible((type + payload).slice(0, SHOWN).replace(/[\n\r]/g, ' ')) : inWords(message);
  const unpainted = isJson ? text.firstChild : null;
  const { sender, others } = splitHeaders(message.headers);
  if (sender) {
    time.prepend(sender);
  }
  if (others) {
    text.prepend(paintedHeaders(others));
  }
  node.append(time, text);
  return { node, id, cursor, provisional, message, unpainted, others };
}

/** Makes the values of a row of text choosable. That is done only when somebody points at it, so that following stays cheap. */
function paint(row) {
  if (row?.unpainted) {
    row.unpainted.replaceWith(painted(row.unpainted.textContent));
    row.unpainted = null;
  }
}
