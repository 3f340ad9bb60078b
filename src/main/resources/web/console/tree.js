// Streams as a tree: each / in a name ends a folder.

// @ts-expect-error The build puts lit-html there.
import { html } from '../lit-html/lit-html.js';
import { link } from './place.js';
import { visibleName } from './visible.js';

/**
 * The title of a stream or a folder, with a link to each folder above it.
 *
 * @param {string} name
 */
export function trail(name) {
  const parts = name.split(/(?<=\/)/);
  const above = parts.slice(0, -1).map((part, i) => html`<a class="up" href=${link({ prefix: parts.slice(0, i + 1).join('') })}>${part}</a>`);
  return html`<a href="#" class="up">Streams</a> <span aria-hidden="true">/</span> ${above}${visibleName(parts[parts.length - 1])}`;
}

/**
 * A name as its folder shows it. A stream may have the very name of its folder.
 *
 * @param {string} name
 * @param {string} prefix
 */
export const shortName = (name, prefix) => visibleName(name.slice(prefix.length) || name);

/**
 * @param {string} folder
 * @param {string} prefix the folder above
 * @param {string} size
 * @param {unknown} mark a remark on its groups
 * @param {unknown} bytes the last cell
 */
export function folderRow(folder, prefix, size, mark, bytes) {
  return html`<tr role="row" class="folder">
    <th role="rowheader" colspan="5">
      <a href=${link({ prefix: folder })} title=${folder}>${shortName(folder, prefix)}</a><span class="size">${size}</span>${mark}
    </th>
    ${bytes}
  </tr>`;
}
