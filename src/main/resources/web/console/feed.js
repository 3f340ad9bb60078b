// Follows a stream over a WebSocket. Whatever breaks the connection, it resumes after the last cursor, so nothing is missing and nothing
// comes twice.

import { socket, streamPath } from './api.js';
import { apart } from './message.js';
import { Patience } from './patience.js';

/** If the page can't keep up, the server waits until the page has drawn what it has. */
const MESSAGES_MAX = 1000;
const CHARACTERS_MAX = 4 << 20;
/** Well below the silence after which the page says that it waits. */
const HEARTBEAT_S = 2;
/** Close codes from here on mean: don't come again. */
const FINAL = 4500;

export class Feed {
  /** `connecting`, `open`, `broken` (it will resume), or `ended`. */
  state = 'connecting';
  /** True once all older events have come. */
  caughtUp = false;
  /** Why it has ended or is broken, if the server has said so. */
  reason = '';
  #messages = [];
  #characters = 0;
  #paused = false;

  /**
   * @param visit the feed's own
   * @param filter empty for none
   * @param start where to begin: a query such as `tail=300` or `after=CURSOR`
   * @param arrived called when there is something to take, or another state
   */
  constructor(visit, stream, filter, start, arrived) {
    this.visit = visit;
    this.patience = new Patience(visit);
    this.path = streamPath(stream, `/subscribe?${new URLSearchParams({ heartbeat: HEARTBEAT_S, ...(filter && { filter }) })}&`);
    this.start = start;
    this.arrived = arrived;
    this.#connect();
  }

  #connect() {
    this.#paused = false;
    const attempt = this.patience.attempt(() => !this.#paused);
    const { signal } = attempt;
    this.connection = socket(attempt, this.path + this.start);
    this.connection.addEventListener('message', ({ data }) => this.#receive(data), { signal });
    const closed = ({ code }) => {
      this.state = code >= FINAL ? 'ended' : this.state;
      attempt.end();
    };
    this.connection.addEventListener('close', closed, { signal });
    attempt.onEnd(() => this.#lost());
  }

  #receive(text) {
    const message = apart(text);
    if (message.type !== 'error') {
      this.patience.heard();
    }
    if (message.cursor) {
      this.start = `after=${message.cursor}`;
    }
    if (message.type === 'hello') {
      this.state = 'open';
      this.reason = '';
    } else if (message.type === 'caught_up') {
      this.caughtUp = true;
    } else if (message.type === 'event' || message.type === 'gap') {
      this.#messages.push(message);
      this.#characters += text.length;
    } else if (message.type === 'finished') {
      this.state = 'ended';
      this.reason = 'The stream is finished. No more events will come.';
    } else if (message.type === 'error' && this.state !== 'ended') {
      this.reason = message.detail;
    } else {
      return;
    }
    if (!this.#paused && (this.#messages.length > MESSAGES_MAX || this.#characters > CHARACTERS_MAX)) {
      this.#say('pause');
    }
    this.arrived();
  }

  #say(type) {
    this.#paused = type === 'pause';
    this.connection.send(JSON.stringify({ type }));
  }

  async #lost() {
    if (this.visit.isOver) {
      return;
    }
    this.arrived();
    if (this.state === 'ended') {
      this.visit.end();
      return;
    }
    this.state = 'broken';
    await this.patience.pause('The connection for new events is broken.');
    if (!this.visit.isOver) {
      this.#connect();
    }
  }

  /** Takes the oldest messages, at most so many. */
  take(most) {
    const taken = this.#messages.splice(0, most);
    if (this.#messages.length === 0) {
      this.#characters = 0;
      if (this.#paused && this.connection.readyState === WebSocket.OPEN) {
        this.#say('resume');
      }
    }
    return taken;
  }

  get waiting() {
    return this.#messages.length;
  }
}
