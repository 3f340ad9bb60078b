// The buttons below a list that has pages. The page is part of the address, so the browser's Back button leads to the one before.

// @ts-expect-error The build puts lit-html there.
import { html, nothing } from '../lit-html/lit-html.js';
import { changed, place } from './place.js';

/**
 * @param {string} part the part of the address that holds the start of the page
 * @param {string | null} next the start of the next page
 * @param {string} label
 */
export function pager(part, next, label) {
  const start = place()[part];
  if (!start && !next) {
    return nothing;
  }
  return html`<nav class="pages" aria-label="Pages">
    <a class="button" role="button" aria-disabled=${!start} href=${changed({ [part]: '' })}>First</a>
    <a class="button" role="button" aria-disabled=${!next} href=${changed({ [part]: next ?? start })}>${label}</a>
  </nav>`;
}
