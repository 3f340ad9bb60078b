// The groups that need attention, for the page's head and the list of streams.

// @ts-expect-error The build puts lit-html there.
import { html, nothing } from '../lit-html/lit-html.js';
import { ask } from './api.js';
import { count } from './format.js';
import { listGroups } from './grouplist.js';
import { link } from './place.js';
import { Poll } from './poll.js';

const POLL_MS = 10_000;
const GROUPS_MAX = 1_000;

/** @type {import('./groups.js').Group[]} */
let troubled = [];
/** @type {'unasked' | 'all' | 'some'} the groups that the last look has covered */
let seen = 'unasked';

/**
 * Never asks for a token, because the screen may need none. A visitor without one has no groups.
 *
 * @param {string} path
 */
async function quietly(path) {
  const response = await ask(path, { any: true });
  if (response.status === 401) {
    return { groups: [], unavailable: [], next: null };
  }
  if (!response.ok) {
    throw new Error(`The server responded with ${response.status}.`);
  }
  return response.json();
}

async function look() {
  try {
    const { groups, unavailable, next, complete } = await listGroups(quietly, { limit: GROUPS_MAX, trouble: true });
    troubled = groups;
    seen = complete && next === null && unavailable.length === 0 ? 'all' : 'some';
  } catch {
    seen = 'some';
  }
}

/** @param {() => void} then called after each look */
export function watchTrouble(then) {
  const poll = new Poll(POLL_MS, look, then);
  addEventListener('token', () => {
    seen = 'unasked';
  });
  for (const change of ['token', 'letters', 'visibilitychange']) {
    addEventListener(change, () => poll.now());
  }
}

/** True if every group was seen, and none is in trouble. */
export const groupsAreWell = () => seen === 'all' && troubled.length === 0;

/** @param {number} groups */
const inTrouble = groups => `${count(groups)} ${groups === 1 ? 'group' : 'groups'} in trouble`;

/** The link in the page's head. */
export function troubleNotice() {
  if (seen === 'unasked' || groupsAreWell()) {
    return nothing;
  }
  const text = troubled.length === 0 ? 'Some groups weren’t checked' : `${seen === 'all' ? '' : 'At least '}${inTrouble(troubled.length)}`;
  return html`<a class="health notice ${troubled.length === 0 ? 'warning' : 'failing'}" href=${link({ screen: 'groups', show: 'trouble' })}>
    <span class="dot"></span>${text}
  </a>`;
}

/**
 * The remark in the row of a stream or a folder.
 *
 * @param {(stream: string) => boolean} isInRow
 */
export function troubleMark(isInRow) {
  const groups = troubled.filter(({ stream }) => isInRow(stream)).length;
  return groups === 0 ? nothing : html`<small class="trouble">${inTrouble(groups)}</small>`;
}
