// The order of event ids. An id is `EVT` and a number in base 62, or the id of a Redis entry, such as `1700000000000-3`.

const DIGITS = '0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz';
const SEQUENCE_BITS = 64n;

/**
 * A number that rises with the ids of one stream.
 *
 * @param {string} id
 */
export function rankOf(id) {
  if (id.startsWith('EVT')) {
    return [...id.slice(3)].reduce((rank, digit) => rank * 62n + BigInt(DIGITS.indexOf(digit)), 0n);
  }
  const [ms, sequence] = id.split('-').map(BigInt);
  return (ms << SEQUENCE_BITS) + sequence;
}

/**
 * The greatest id below an event's. A read after it begins with that event.
 *
 * @param {string} id
 */
export function idBefore(id) {
  let rank = rankOf(id) - 1n;
  if (!id.startsWith('EVT')) {
    return `${rank >> SEQUENCE_BITS}-${BigInt.asUintN(Number(SEQUENCE_BITS), rank)}`;
  }
  let digits = '';
  for (; digits.length < id.length - 3; rank /= 62n) {
    digits = DIGITS[Number(rank % 62n)] + digits;
  }
  return `EVT${digits}`;
}
