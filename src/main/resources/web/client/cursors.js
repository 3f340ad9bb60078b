// The two things that a writer reads from cursors. The server's class Cursor draws their form: one character, and then numbers of 11
// digits that sort as texts. These are the generation, the position, and where order isn't final at once, a floor for each stripe.

/**
 * @param {string | undefined} one
 * @param {string | undefined} other
 * @returns {boolean} true if both belong to the same stream, and not only to the same name
 */
export function sameGeneration(one, other) {
  return one?.slice(1, 12) === other?.slice(1, 12);
}

/**
 * @param {string} cursor the place after all events of a request
 * @param {string} id one of these events
 * @returns {string} the place after that event
 */
export function cursorWithin(cursor, id) {
  const digits = id.slice('EVT'.length);
  return cursor.slice(0, 12) + cursor.slice(12).replace(/.{11}/g, place => (place < digits ? place : digits));
}
