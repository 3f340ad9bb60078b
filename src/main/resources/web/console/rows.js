// The list of events. It is drawn by hand, not by a template: at hundreds of events a second, only what is new may cost anything, and
// what somebody reads or selects must stay where it is.

import { clock, dateTime, events } from './format.js';
import { ROWS } from './pages.js';

/** Old rows go in one step, because each step moves all that stay, and that is dear. */
const KEPT = 300;
const DAY_MS = 86400e3;
const REASONS = {
  expired: 'removed by retention',
  lost: 'lost',
  skipped: 'skipped',
  damaged: 'unreadable, because a file of the archive is damaged',
  reset: 'gone with an earlier stream of this name',
};

export class Rows {
  element = document.createElement('div');
  /** The cursor before the first row; null if nothing is before it. */
  before = null;
  #rows = [];
  #following = true;
  #chosen = null;

  /**
   * @param left called when somebody scrolls up, away from the newest events, or begins to select text or an event
   * @param picked called with the id of an event that somebody chooses
   */
  constructor(left, picked) {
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
        picked(row.id);
      }
    });
    this.element.addEventListener('keydown', event => this.#key(event));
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

  /** Adds newer events and gaps. The oldest rows make room. */
  add(messages) {
    const fresh = document.createDocumentFragment();
    for (const message of messages) {
      const row = newRow(message);
      this.#mark(row);
      this.#rows.push(row);
      fresh.append(row.node);
    }
    this.element.append(fresh);
    if (this.#rows.length > ROWS) {
      for (const { node, cursor } of this.#rows.splice(0, this.#rows.length - KEPT)) {
        this.before = cursor ?? this.before;
        node.remove();
      }
    }
    this.#point();
    if (this.#following) {
      this.element.scrollTop = this.element.scrollHeight;
    }
  }

  /** Shows other events in place of all. */
  show(messages, before) {
    this.#rows = [];
    this.element.replaceChildren();
    this.add(messages);
    this.before = before;
    this.element.scrollTop = 0;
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

  #key(event) {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) {
      event.preventDefault();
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

function newRow({ id, cursor, at, payload, provisional, late, events: missing, reason }) {
  const node = document.createElement('div');
  node.setAttribute('role', 'option');
  node.setAttribute('aria-selected', 'false');
  node.className = id ? (provisional ? 'provisional' : late ? 'late' : '') : 'gap';
  const time = document.createElement('time');
  time.textContent = at === undefined ? (id ?? '') : Date.now() - at < DAY_MS ? clock(at) : dateTime(at);
  const text = document.createElement('span');
  text.textContent = id ? payload : `${missing ? events(missing) : 'Some events'} here ${missing === 1 ? 'is' : 'are'} ${REASONS[reason]}`;
  node.append(time, text);
  return { node, id, cursor, provisional };
}
