// What somebody may type to go to a part of a stream.

const UNITS = { s: 1000, m: 60e3, min: 60e3, h: 3600e3, d: 86400e3 };
const TIME = /(?<hour>\d{1,2}):(?<minute>\d{2})(?::(?<second>\d{2})(?:[.,](?<fraction>\d+))?)?/.source;
const ZONE = /(?<zone>Z|(?<sign>[+-])(?<hours>[01]\d|2[0-3])(?::?(?<minutes>[0-5]\d))?)/.source;
const TIME_OF_DAY = new RegExp(`^${TIME}$`);
const DATE = new RegExp(`^(?<year>\\d{4})-(?<month>\\d{1,2})-(?<day>\\d{1,2})(?:(?:T|\\s+)${TIME}\\s*${ZONE}?)?$`, 'i');

/**
 * The place for a text: a time, an age, an id, a cursor, or `last N`. Null if it is none of them.
 *
 * @returns parts of a place, as `place.js` has them
 */
export function placeFor(text) {
  const typed = text.trim();
  const last = /^last\s+(\d+)$/i.exec(typed);
  if (last) {
    return { last: last[1] };
  }
  if (/^(EVT[0-9A-Za-z]{11}|\d{1,20}-\d{1,20})$/.test(typed)) {
    return { event: typed };
  }
  if (/^[123][0-9A-Za-z]{22,}$/.test(typed)) {
    return { after: typed, range: 'on' };
  }
  const ms = timeFor(typed);
  return Number.isFinite(ms) ? { from: Math.round(ms) } : null;
}

/** Unix milliseconds for an age such as `5m`, a local time or date, RFC 3339, or Unix seconds or milliseconds. */
function timeFor(typed) {
  const age = /^(\d+(?:\.\d+)?)\s*(s|m|min|h|d)$/.exec(typed);
  if (age) {
    return Date.now() - age[1] * UNITS[age[2]];
  }
  if (/^\d{10}$|^\d{13}$/.test(typed)) {
    return Number(typed) * (typed.length === 10 ? 1000 : 1);
  }
  const time = TIME_OF_DAY.exec(typed)?.groups;
  if (time) {
    const date = new Date();
    const on = () => msOf({ year: date.getFullYear(), month: date.getMonth() + 1, day: date.getDate(), ...time });
    if (on() > Date.now()) {
      date.setDate(date.getDate() - 1);
    }
    return on();
  }
  const date = DATE.exec(typed)?.groups;
  return date ? msOf(date) : NaN;
}

/** NaN for a day or a time that doesn't exist, which `Date` would carry over. Without a zone, the time is local. */
function msOf({ year, month, day, hour = 0, minute = 0, second = 0, fraction = '', zone, sign, hours = 0, minutes = 0 }) {
  const parts = [year, month - 1, day, hour, minute, second, fraction.padEnd(3, '0').slice(0, 3)].map(Number);
  const utc = new Date(Date.UTC(...parts));
  const kept = [utc.getUTCFullYear(), utc.getUTCMonth(), utc.getUTCDate(), utc.getUTCHours(), utc.getUTCMinutes(), utc.getUTCSeconds()];
  if (kept.some((part, i) => part !== parts[i])) {
    return NaN;
  }
  return zone ? utc.getTime() - (sign === '-' ? -1 : 1) * (hours * UNITS.h + minutes * UNITS.m) : new Date(...parts).getTime();
}
