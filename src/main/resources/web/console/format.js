// Numbers, sizes and times as people read them, and the times in event ids.

import { rankOf } from './ids.js';

const DIGITS = '0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz';
const EPOCH_MS = 1704067200000;
const LOW_BITS = 22n;
const GONE = 410;

const NUMBER = new Intl.NumberFormat('en-US', { maximumFractionDigits: 0 });
const DAY = new Intl.DateTimeFormat('en-CA', { year: 'numeric', month: '2-digit', day: '2-digit' });

/** Time of an event id in Unix milliseconds; null if there is none in it. */
export function timeOf(id) {
  if (!id) {
    return null;
  }
  if (/^EVT[0-9A-Za-z]{11}$/.test(id)) {
    let number = 0n;
    for (const digit of id.slice(3)) {
      number = number * 62n + BigInt(DIGITS.indexOf(digit));
    }
    return EPOCH_MS + Number(number >> LOW_BITS);
  }
  const ms = id.split('-')[0];
  return /^\d{13}$/.test(ms) ? Number(ms) : null;
}

export const count = number => NUMBER.format(number);

export function events(number) {
  return number === 1 ? '1 event' : `${count(number)} events`;
}

const REASONS = {
  expired: 'removed by retention',
  lost: 'lost',
  skipped: 'skipped',
  damaged: 'unreadable, because a file of the archive is damaged',
  reset: 'gone with an earlier stream of this name',
};

/**
 * A gap in words. The server calls erased events expired too.
 *
 * @param {string | null} [erasedThrough] the last of the stream's erased old events
 */
export function missing(gap, erasedThrough) {
  let reason = REASONS[gap.reason];
  if (gap.reason === 'expired' && erasedThrough && (!gap.from || rankOf(gap.from) < rankOf(erasedThrough))) {
    reason = gap.to && rankOf(gap.to) <= rankOf(erasedThrough) ? 'erased' : `erased or ${reason}`;
  }
  return `${gap.events ? events(gap.events) : 'Some events'} here ${gap.events === 1 ? 'is' : 'are'} ${reason}`;
}

/**
 * Why an event can't be read.
 *
 * @param {{message: string, status?: number}} failure
 * @param {string} id
 * @param {string | null} [erasedThrough]
 */
export function unreadable({ message, status }, id, erasedThrough) {
  return status === GONE && erasedThrough && rankOf(id) <= rankOf(erasedThrough) ? `event ${id} was erased` : message;
}

export function bytes(number) {
  const units = ['bytes', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
  let unit = 0;
  let size = number;
  while (size >= 1024 && unit < units.length - 1) {
    size /= 1024;
    unit++;
  }
  return `${unit === 0 || size >= 100 ? NUMBER.format(size) : size.toFixed(1)} ${units[unit]}`;
}

export function rate(perSecond) {
  if (perSecond === undefined) {
    return '';
  }
  return perSecond >= 10 ? NUMBER.format(perSecond) : String(Number(perSecond.toFixed(1)));
}

/** A length of time in its greatest sensible unit. */
export function duration(ms) {
  if (ms < 1000) {
    return '< 1 s';
  }
  const steps = [
    [60e3, 's', 1000],
    [3600e3, 'min', 60e3],
    [86400e3, 'h', 3600e3],
    [730 * 86400e3, 'days', 86400e3],
  ];
  const [, unit, size] = steps.find(([below]) => ms < below) ?? [0, 'years', 365 * 86400e3];
  const value = Math.floor(ms / size);
  return `${value} ${unit === 'days' && value === 1 ? 'day' : unit}`;
}

/** Local time of the day with milliseconds. */
export function clock(ms) {
  const date = new Date(ms);
  const two = number => String(number).padStart(2, '0');
  return `${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())}.${String(date.getMilliseconds()).padStart(3, '0')}`;
}

/** Local date and time. */
export const dateTime = ms => `${DAY.format(ms)} ${clock(ms)}`;

/** A word for the shell: quoted so that nothing in it is special. */
export const quoted = text => `'${text.replaceAll("'", "'\\''")}'`;
