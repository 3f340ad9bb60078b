// A stream's events over time, or the matches of a search, as bars. A click on a bar, or Enter, goes to its time.

// @ts-expect-error The build puts lit-html there.
import { html, nothing, svg } from '../lit-html/lit-html.js';
import { streamPath } from './api.js';
import { counted, keyList, totalsOf } from './counts.js';
import { count, dateTime, duration, events, timeOf } from './format.js';

/**
 * @typedef {import('./counts.js').Bucket} Bucket
 * @typedef {import('./counts.js').Counts} Counts
 * @typedef {{earliest: string | null, frontier: string | null, tail: string | null, generation: string, appended: number}} Seam
 */

const [SECOND, MINUTE, HOUR, DAY] = [1000, 60e3, 3600e3, 86400e3];

/** The lengths that a bar may have. */
const STEPS = [
  ...[1, 2, 5, 10, 20, 50, 100, 200, 500],
  ...[SECOND, MINUTE].flatMap(unit => [1, 2, 5, 10, 15, 30].map(n => n * unit)),
  ...[1, 2, 3, 6, 12].map(n => n * HOUR),
  ...[1, 2, 4, 7, 14, 30, 90, 365, 3650].map(n => n * DAY),
];
const BARS_MIN = 30;
const BARS_MAX = 90;

/** Least time between two counts. A count of many events costs the server up to two reads a bar, maybe from object storage. */
const PAUSE_MS = 5 * SECOND;
const LONG_PAUSE_MS = MINUTE;
const FEW_EVENTS = 20_000;
const NOT_FOUND = 404;
const COUNTING = 'Counting…';

/**
 * The query for bars that begin at round local times and cover two times.
 *
 * @param {number} first
 * @param {number} last
 */
function range(first, last) {
  const step = STEPS.find(length => (last - first) / length < BARS_MAX - 1) ?? STEPS[STEPS.length - 1];
  const local = first - new Date(first).getTimezoneOffset() * MINUTE;
  const from = first - (local % Math.min(step, DAY));
  const buckets = Math.max(BARS_MIN, Math.floor((last - from) / step) + 1);
  return `from=${from}&to=${from + buckets * step}&buckets=${buckets}`;
}

/**
 * Leaves out the bars before the first event.
 *
 * @param {Counts} counts
 */
function fromFirstEvent(counts) {
  const first = counts.buckets.findIndex(bucket => bucket.events > 0 || !bucket.exact);
  const buckets = counts.buckets.slice(Math.max(0, first));
  // Nothing lies behind the newest event, and empty bars keep the others narrow.
  for (let from = counts.to; buckets.length < BARS_MIN; from += counts.step_ms) {
    buckets.push({ from, events: 0, exact: true, complete: true });
  }
  return { ...counts, from: buckets[0].from, to: buckets[0].from + buckets.length * counts.step_ms, buckets };
}

/**
 * A local time, as finely as bars of that length need it.
 *
 * @param {number} ms
 * @param {number} step
 */
function moment(ms, step) {
  const text = dateTime(ms).slice(0, step < SECOND ? undefined : step < MINUTE ? -4 : -7);
  return step < DAY ? text : text.replace(' 00:00', '');
}

/** @param {number} step */
const length = step => (step < SECOND ? `${step} ms` : duration(step));

/**
 * An estimate has three digits.
 *
 * @param {Bucket} bucket
 */
const rounded = bucket => (bucket.exact ? bucket.events : Number(bucket.events.toPrecision(3)));

/** @param {Bucket} bucket */
const amount = bucket => `${bucket.exact ? '' : 'about '}${events(rounded(bucket))}${bucket.complete ? '' : ', and others may be missing'}`;

export class Chart {
  /** @type {Counts | null} */
  #counts = null;
  /** The sentence that stands in place of the bars, or below old ones. */
  #said = COUNTING;
  /** The state of the stream that was counted whole. */
  #counted = '';
  /** No count begins before this time of `performance.now()`. */
  #notBefore = 0;
  /** The bars that the keyboard and the pointer are on; negative for none. */
  #chosen = -1;
  #pointed = -1;
  #filter = '';
  /** True until the present search is counted. */
  #isBlank = false;
  /** The path of the key that is counted; empty for none. */
  #by = '';
  /** @type {import('./counts.js').Group[] | null} */
  #totals = null;
  /** @type {import('./visit.js').Visit | null} that of the count under way */
  #run = null;

  /**
   * @param {import('./visit.js').Visit} visit
   * @param {string} stream
   * @param {(ms: number) => void} pick goes to a time
   */
  constructor(visit, stream, pick) {
    this.visit = visit;
    this.path = streamPath(stream, '/counts');
    this.pick = pick;
  }

  /**
   * Drops the bars if other events are to be counted.
   *
   * @param {string} filter empty for all events
   * @param {string} by
   */
  select(filter, by) {
    if (filter !== this.#filter || by !== this.#by) {
      this.#run?.end();
      [this.#filter, this.#by] = [filter, by];
      this.#totals = null;
      this.#counted = '';
      this.#notBefore = 0;
      this.#said = COUNTING;
      // Empty bars keep the list in its place.
      this.#counts &&= { ...this.#counts, complete: true, buckets: this.#counts.buckets.map(({ from }) => ({ from, events: 0, exact: true, complete: true })) };
      this.#isBlank = true;
    }
  }

  /**
   * Counts again if the stream has changed, and the last count is old enough.
   *
   * @param {Seam} seam
   */
  async follow(seam) {
    const state = [seam.generation, seam.earliest, seam.tail, seam.appended].join();
    if (state === this.#counted || performance.now() < this.#notBefore) {
      return;
    }
    // Without a final event, all events lie above the frontier.
    const [first, last] = [timeOf(seam.earliest ?? seam.frontier ?? seam.tail), timeOf(seam.tail)];
    if (first === null || last === null) {
      this.#counts = null;
      this.#said = seam.tail ? 'The ids of this stream aren’t times, so it has no chart.' : '';
      return;
    }
    this.#notBefore = Infinity;
    const started = performance.now();
    let pause = PAUSE_MS;
    const run = (this.#run = this.visit.part());
    const filter = this.#filter && `&filter=${encodeURIComponent(this.#filter)}`;
    try {
      const counts = await counted(run, `${this.path}?${range(Math.min(first, last), last)}${filter}`);
      this.#counts = seam.earliest || filter ? counts : fromFirstEvent(counts);
      this.#isBlank = false;
      if (this.#by) {
        this.visit.draw();
        this.#totals = totalsOf(await counted(run, `${this.path}?buckets=1${filter}&by=${encodeURIComponent(this.#by)}`));
      }
      this.#counted = counts.complete ? state : '';
      this.#said = '';
      pause = counts.exact && seam.appended <= FEW_EVENTS ? PAUSE_MS : LONG_PAUSE_MS;
    } catch (failure) {
      if (run.isOver) {
        return;
      }
      const { status, message, problem } = /** @type {Error & {status?: number, problem?: {parameter?: string}}} */ (failure);
      // The page itself reports a stream that doesn't exist, and a wrong filter.
      this.#said = status === NOT_FOUND || problem?.parameter === 'filter' ? '' : `The events couldn’t be counted: ${message}`;
      pause = 3 * PAUSE_MS;
    }
    run.end();
    const now = performance.now();
    this.#notBefore = now + Math.max(pause, 10 * (now - started));
    this.visit.draw();
  }

  /** @param {number | null} here the time that the reader looks at */
  view(here) {
    const counts = this.#counts;
    const isCounting = this.#said === COUNTING;
    const said = this.#said && !(counts && isCounting) ? html`<p class="quiet">${this.#said}</p>` : nothing;
    if (!counts) {
      return this.#said ? html`<div class="chart">${said}</div>` : nothing;
    }
    const { buckets, step_ms: step } = counts;
    const most = Math.max(1, ...buckets.map(bucket => bucket.events));
    const chosen = Math.min(this.#chosen, buckets.length - 1);
    const shown = buckets[this.#pointed] ? this.#pointed : chosen;
    const told = (/** @type {number} */ i) => `${moment(buckets[i].from, step)}: ${amount(buckets[i])}`;
    const notes = [
      buckets.some(bucket => bucket.complete && !bucket.exact) && 'estimated',
      !counts.complete && 'red parts may lack events',
    ];
    const title = [`${this.#filter ? 'Matches' : 'Events'} per ${length(step)}`, ...notes].filter(Boolean).join(', ');
    const mark = here === null ? -1 : (here - counts.from) / step;
    const top = buckets.find(bucket => bucket.events === most);
    const peak = top ? `peak ${top.exact ? '' : 'about '}${count(rounded(top))}` : '';
    return html`<div class="chart">
      <p class="caption">
        <span>${title}</span>
        <span class="readout">${isCounting ? COUNTING : this.#isBlank ? '' : shown >= 0 ? told(shown) : peak}</span>
      </p>
      <div
        class="bars" tabindex="0" role="slider" aria-label="Events over time. Enter goes to the chosen time"
        aria-valuemin="0" aria-valuemax=${buckets.length - 1} aria-valuenow=${Math.max(0, chosen)} aria-valuetext=${told(Math.max(0, chosen))}
        @keydown=${(/** @type {KeyboardEvent} */ event) => this.#key(event, buckets)}
        @focus=${() => this.#set(Math.max(0, Math.floor(mark)), this.#pointed)} @blur=${() => this.#set(-1, this.#pointed)}
        @pointermove=${(/** @type {MouseEvent} */ event) => this.#set(this.#chosen, under(event, buckets))}
        @pointerleave=${() => this.#set(this.#chosen, -1)}
        @click=${(/** @type {MouseEvent} */ event) => this.#go(under(event, buckets), buckets)}>
        <svg viewBox=${`0 0 ${buckets.length} 100`} preserveAspectRatio="none" aria-hidden="true">
          ${shown < 0 ? nothing : svg`<rect class="shown" x=${shown} width="1" height="100"></rect>`}
          ${buckets.map((bucket, i) => bar(bucket, i, most))}
          ${mark < 0 || mark > buckets.length ? nothing : svg`<path class="here" d=${`M${mark.toFixed(3)} 0V100`}></path>`}
        </svg>
      </div>
      <p class="caption times"><span>${moment(counts.from, step)}</span><span>${moment(counts.to, step)}</span></p>
      ${this.#totals ? keyList(this.#totals) : nothing} ${said}
    </div>`;
  }

  /**
   * @param {number} chosen
   * @param {number} pointed
   */
  #set(chosen, pointed) {
    if (chosen !== this.#chosen || pointed !== this.#pointed) {
      this.#chosen = chosen;
      this.#pointed = pointed;
      this.visit.draw();
    }
  }

  /**
   * @param {number} i
   * @param {Bucket[]} buckets
   */
  #go(i, buckets) {
    this.#set(i, this.#pointed);
    this.pick(buckets[i].from);
  }

  /**
   * @param {KeyboardEvent} event
   * @param {Bucket[]} buckets
   */
  #key(event, buckets) {
    const end = buckets.length - 1;
    const at = Math.min(Math.max(0, this.#chosen), end);
    /** @type {Record<string, number>} */
    const moves = { ArrowLeft: -1, ArrowDown: -1, ArrowRight: 1, ArrowUp: 1, PageDown: -10, PageUp: 10, Home: -end, End: end };
    if (event.key === 'Enter') {
      this.#go(at, buckets);
    } else if (event.key in moves && !event.altKey && !event.metaKey && !event.ctrlKey) {
      event.preventDefault();
      this.#set(Math.min(Math.max(0, at + moves[event.key]), end), -1);
    }
  }
}

/**
 * The bar below the pointer.
 *
 * @param {MouseEvent} event
 * @param {Bucket[]} buckets
 */
function under(event, { length: bars }) {
  const box = /** @type {Element} */ (event.currentTarget).getBoundingClientRect();
  return Math.min(Math.max(0, Math.floor((bars * (event.clientX - box.left)) / box.width)), bars - 1);
}

/**
 * A single event beside millions can still be seen.
 *
 * @param {Bucket} bucket
 * @param {number} i
 * @param {number} most
 */
function bar({ events: number, complete }, i, most) {
  const height = number === 0 ? 0 : Math.max(4, (100 * number) / most);
  return svg`${complete ? nothing : svg`<rect class="lacking" x=${i} width="1" height="100"></rect>`}
    <rect class="bar" x=${i + 0.1} width="0.8" y=${100 - height} height=${height}></rect>`;
}
