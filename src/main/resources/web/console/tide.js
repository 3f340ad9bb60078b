// The tide: one stream on a time axis that shrinks the past. The nearer to now, the more room a second has.

import { html, svg } from '../lit-html/lit-html.js';
import { duration, timeOf } from './format.js';

const SECOND = 1000;
const HOUR = 3600 * SECOND;
const DAY = 24 * HOUR;
const YEAR = 365 * DAY;

const TICKS = [
  [YEAR, '1 year'],
  [10 * DAY, '10 days'],
  [DAY, '1 day'],
  [HOUR, '1 h'],
  [600 * SECOND, '10 min'],
  [60 * SECOND, '1 min'],
  [10 * SECOND, '10 s'],
  [SECOND, '1 s'],
  [0, 'now'],
];

/** The kinds of water, oldest first, and what they mean. */
export const KINDS = [
  ['archived', 'archived'],
  ['both', 'archived, still live'],
  ['live', 'live only'],
  ['open', 'order not final'],
];

const decades = ms => Math.log10(1 + (9 * ms) / SECOND);
/** The narrowest part that can be seen, in percent. */
const LEAST = 0.35;
/** The shortest axis. */
const AGE_MIN = 10 * SECOND;
/** Room for the name of the axis's beginning, in percent. */
const FIRST_NAME = 25;

/**
 * The axis for some streams. It begins with their oldest event or loss.
 *
 * @param {{earliest?: string, frontier?: string, tail?: string, losses?: {from: string, to: string}[]}[]} seams
 * @param {number} now
 */
export function scaleFor(seams, now) {
  const ids = seams.flatMap(({ earliest, frontier, tail, losses = [] }) => [earliest ?? (tail && frontier), tail, losses[0]?.to]);
  const oldest = Math.max(AGE_MIN, ...ids.map(id => now - (timeOf(id) ?? now)));
  const width = decades(oldest);
  /** Place of an age on the axis, in percent from the left. */
  const at = ageMs => 100 * (1 - Math.min(1, decades(Math.max(0, ageMs)) / width));
  const ticks = [[oldest, `${duration(oldest)} ago`], ...TICKS.filter(([age]) => at(age) > FIRST_NAME)];
  return {
    now,
    at,
    /** The inverse of `at`. */
    ageAt: percent => ((10 ** ((1 - percent / 100) * width) - 1) * SECOND) / 9,
    ticks,
    /** A line at each tick, in one element, because hundreds of tides may be on a page. */
    lines: ticks.map(([age]) => `M${at(age).toFixed(1)} 0V10`).join(''),
  };
}

/**
 * The parts of a stream that have events, as [kind, from, to] in Unix milliseconds.
 *
 * @param flow time since the seam was read, if events keep coming: so long the end of the stream has moved on
 */
function parts(seam, flow) {
  const [earliest, watermark, firstLive, frontier, tail] = ['earliest', 'watermark', 'first_live', 'frontier', 'tail'].map(
    (name, i) => seam[name] && timeOf(seam[name]) + (i > 2 ? flow : 0),
  );
  if (!tail) {
    return [];
  }
  if (!earliest) {
    return [['open', Math.min(frontier ?? tail, tail), tail]];
  }
  const final = Math.min(frontier ?? tail, tail);
  const found = [];
  if (watermark && seam.first_live !== seam.earliest) {
    found.push(['archived', earliest, Math.min(watermark, firstLive ?? watermark)]);
  }
  if (watermark && firstLive && firstLive <= watermark) {
    found.push(['both', firstLive, watermark]);
  }
  if (seam.tail !== seam.watermark && final >= (watermark ?? 0)) {
    found.push(['live', Math.max(watermark ?? 0, firstLive ?? earliest), final]);
  }
  if (final < tail) {
    found.push(['open', final, tail]);
  }
  return found;
}

/** The same in words, for those who can't see the picture. */
function words(found, now) {
  if (found.length === 0) {
    return 'no events';
  }
  return found
    .map(([kind, from]) => `${KINDS.find(([name]) => name === kind)[1]} since ${duration(Math.max(0, now - from))} ago`)
    .join(', ');
}

/** Draws a stream on an axis. `gaps` are those that aren't in the seam; `here` is the time that the reader looks at; `pick` gets the time of a click. */
export function tide(seam, { now, at, ageAt, lines }, { flow = 0, gaps = [], here = null, pick = null } = {}) {
  const found = parts(seam, flow);
  const span = (from, to) => {
    const left = at(now - from);
    const width = Math.max(LEAST, at(now - to) - left);
    return [Math.min(left, 100 - width), width].map(number => number.toFixed(2));
  };
  const bar = (kind, from, to) => {
    const [left, width] = span(from, to);
    return svg`<rect class=${kind} x=${left} width=${width} y="3.1" height="3.8"></rect>`;
  };
  return html`<svg class="tide" viewBox="0 0 100 10" preserveAspectRatio="none" role="img" aria-label=${words(found, now)}
    @click=${pick && (event => pick(now - ageAt(share(event))))}>
    <path class="tick" d=${lines}></path>
    ${found.map(part => bar(...part))}
    ${[...(seam.losses ?? []), ...gaps].map(({ from, to }) => bar('gap', timeOf(from) ?? timeOf(to), timeOf(to) ?? timeOf(from)))}
    ${here === null ? null : svg`<path class="here" d=${`M${at(now - here).toFixed(2)} 0.6V9.4`}></path>`}
  </svg>`;
}

function share(event) {
  const box = event.currentTarget.getBoundingClientRect();
  return (100 * (event.clientX - box.left)) / box.width;
}

/** The names of the times on the axis. */
export const axis = ({ at, ticks }) => html`<svg class="axis" aria-hidden="true">
  ${ticks.map(
    ([age, name], i) => svg`<text
      class=${i > 0 && (ticks.length - i) % 2 === 0 ? 'minor' : ''}
      x=${`${at(age).toFixed(1)}%`}
      y="14"
      text-anchor=${i === 0 ? 'start' : age === 0 ? 'end' : 'middle'}>${name}</text>`,
  )}
</svg>`;

/**
 * Explains the colours of some tides. Names gaps only if there is one.
 *
 * @param {{losses?: unknown[]}[]} seams
 * @param {unknown[]} gaps those that aren't in a seam
 */
export function legend(seams, gaps = []) {
  const hasGaps = gaps.length > 0 || seams.some(({ losses = [] }) => losses.length > 0);
  return html`<ul class="legend">
    ${(hasGaps ? [...KINDS, ['gap', 'gap']] : KINDS).map(([kind, name]) => html`<li><span class="swatch ${kind}"></span>${name}</li>`)}
  </ul>`;
}
