// The search field, and the line below it: how far the search has come, or what is wrong with it.

// @ts-expect-error The build puts lit-html there.
import { html, nothing } from '../lit-html/lit-html.js';
import { changed, go, place, within } from './place.js';
import { isFilter, lastChosen, narrowed } from './query.js';

/** Characters that are shown on each side of an error. */
const AROUND = 40;

/**
 * Goes to another search. It begins with the newest events, unless a time was chosen.
 *
 * @param {string} search
 */
function searchFor(search) {
  go(within({ search, from: place().from }));
}

/**
 * Adds a condition to the present search.
 *
 * @param {string} condition
 */
export function narrow(condition) {
  searchFor(narrowed(place().search ?? '', condition, place()));
}

const ignoresCase = () => place().case === 'any';

export class SearchBox {
  /** Made by hand, so that drawing never overwrites what somebody types. */
  input = Object.assign(document.createElement('input'), {
    type: 'search',
    name: 'search',
    placeholder: 'Words, "a phrase", or a filter: @.level == "error"',
    autocomplete: 'off',
    autocapitalize: 'off',
    spellcheck: false,
  });
  #shown = '';

  /** @param {() => void} again called if the same search is sent again */
  constructor(again) {
    this.again = again;
    this.input.setAttribute('aria-label', 'Search the events');
    this.input.setAttribute('aria-describedby', 'searched');
    // The field's own × and Escape empty it.
    this.input.addEventListener('search', () => this.input.value === '' && place().search && searchFor(''));
  }

  /** @param {string} search the one in the address */
  show(search) {
    if (search !== this.#shown) {
      this.#shown = search;
      this.input.value = search;
    }
  }

  /** @param {Event} event */
  #submit(event) {
    event.preventDefault();
    const before = location.hash;
    searchFor(this.input.value.trim());
    if (location.hash === before) {
      this.again();
    }
  }

  #switchCase() {
    go(within({ search: this.input.value.trim(), from: place().from, case: ignoresCase() ? '' : 'any' }));
  }

  /** @param {import('./search.js').Search | null} search */
  view(search) {
    const isWrong = search?.failure?.problem?.parameter === 'filter';
    this.input.setAttribute('aria-invalid', String(isWrong));
    return html`
      <form class="search" role="search" @submit=${(/** @type {Event} */ event) => this.#submit(event)}>
        ${this.input}<button>Search</button>
        <button type="button" class="case" aria-pressed=${ignoresCase() && !isFilter(this.input.value)}
          ?disabled=${isFilter(this.input.value)} @click=${() => this.#switchCase()}>Ignore case</button>
      </form>
      <div id="searched">${!search?.pages.isSearch ? nothing : isWrong ? mistake(search) : this.#progress(search)}</div>
      ${summaries()}
    `;
  }

  /** @param {import('./search.js').Search} search */
  #progress(search) {
    const runs = search.state === 'running';
    const isFruitless = search.matches === 0 && search.pages.looked > 0 && search.pages.filter !== '' && !runs && !search.isFurther;
    const hint = isFilter(this.#shown)
      ? ' Upper and lower case differ, and so do 5 and "5".'
      : `${ignoresCase() ? '' : ' Upper and lower case differ.'} Each word was searched as text; a filter begins with @, as in @.level == "error".`;
    // The button stays when the search is over, so that it keeps the keyboard's focus.
    const [name, act] = runs ? ['Stop', () => search.stop()] : search.isOpen ? ['Continue', () => search.run()] : ['Again', this.again];
    return html`<div class="progress ${search.state}">
      <p role="status">
        ${search.failure ? html`<span class="trouble">${search.failure.message}</span>` : nothing} ${search.report}${isFruitless ? hint : ''}
      </p>
      <button @click=${act}>${name}</button>
    </div>`;
  }
}

/** Offers the two summaries for the value that was chosen last, and shows those that are on. */
function summaries() {
  const { search = '', newest, by } = place();
  const chosen = lastChosen(search);
  const offers = chosen && html`
    <code>${chosen.path}</code>
    <button class="newest-by" @click=${() => go(within({ search: chosen.rest, newest: chosen.path }))}>Newest of each</button>
    <button class="count-by" @click=${() => go(within({ search: chosen.rest, by: chosen.path }))}>Count by</button>`;
  const on = (/** @type {string} */ name, /** @type {string} */ path, /** @type {string} */ without) =>
    html`<button aria-pressed="true" title="Turn off" @click=${() => go(without)}>${name} <code>${path}</code> ×</button>`;
  return chosen || newest || by
    ? html`<div class="summaries" role="group" aria-label="Summaries">
        ${newest ? on('Newest of each', newest, within({ newest: '' })) : nothing} ${by ? on('Count by', by, changed({ by: '' })) : nothing}
        ${offers ?? nothing}
      </div>`
    : nothing;
}

/**
 * The server's refusal of a filter, and the filter with the place marked.
 *
 * @param {import('./search.js').Search} search
 */
function mistake({ failure, pages }) {
  const characters = [...pages.filter];
  const at = (failure?.problem?.position ?? 1) - 1;
  const before = (at > AROUND ? '…' : '') + characters.slice(Math.max(0, at - AROUND), at).join('');
  const behind = characters.slice(at + 1, at + AROUND).join('') + (characters.length > at + AROUND ? '…' : '');
  return html`<div class="mistake" role="alert">
    <code>${before}<mark>${characters[at] ?? ' '}</mark>${behind}</code>
    <p class="trouble">${failure?.message}</p>
    <p>To search for a text that begins like a filter, put it in quotes.</p>
  </div>`;
}
