// The state of the page. All of it stands behind the # of the address, so a link is a saved view.

/** The present place, as an object of texts. */
export function place() {
  return Object.fromEntries(new URLSearchParams(location.hash.slice(1)));
}

/** The address of a place. Empty parts are left out. */
export function link(parts) {
  const kept = Object.entries(parts).filter(([, value]) => value !== undefined && value !== null && value !== '');
  return '#' + new URLSearchParams(kept);
}

/** The address of the present place with some parts changed. */
export function changed(changes) {
  return link({ ...place(), ...changes });
}

export function go(address) {
  location.hash = address;
}

/** Changes the address without a new step for the browser's Back button. */
export function replace(address) {
  if (address !== location.hash) {
    history.replaceState(history.state, '', address);
    dispatchEvent(new HashChangeEvent('hashchange'));
  }
}

/**
 * Marks this step of the browser's history as a user's. Another user gets the first page instead, because an address has names and searches.
 *
 * @param {string} user
 */
export function claim(user) {
  const owner = history.state?.user;
  if (owner !== user) {
    history.replaceState({ user }, '', owner ? '#' : location.href);
  }
}

/** Takes an earlier user's address out of this step of the browser's history. */
export function disown() {
  if (history.state?.user) {
    history.replaceState(null, '', '#');
  }
}

/** The address of another part of the present stream. The search, the look of the list and the opened group stay. */
export function within(parts) {
  const { stream, search, case: letterCase, newest, by, columns, group, letters } = place();
  return link({ stream, search, case: letterCase, newest, by, columns, group, letters, ...parts });
}
