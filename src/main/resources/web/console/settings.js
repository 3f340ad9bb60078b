// The settings of a stream, and its deletion.

import { html } from '../lit-html/lit-html.js';
import { Action } from './action.js';
import { send, streamPath } from './api.js';
import { changed, go } from './place.js';

/** The settings by their names in the API and the documents, and what each means. */
const MEANINGS = {
  collect: 'Copies the streams with the prefix',
  live_max_events: 'Live log: most events',
  live_max_age: 'Live log: greatest age',
  live_max_bytes: 'Live log: greatest size',
  archive_max_age: 'Archive: greatest age',
  archive_max_bytes: 'Archive: greatest size',
  finish_after_idle: 'Finished after no append for',
  expire_after: 'Deleted after no append for',
  expire_from: 'That time runs from the last',
  expire_at: 'Deleted at',
  content_type: 'Type for the Durable Streams protocol',
  acceptance_window: 'Events may come late by',
  late: 'Events that come later still',
  future_tolerance: 'Events may be ahead by',
  tail_capacity: 'Newest events in memory',
  chunk_duration: 'A chunk lasts',
  chunk_max_events: 'Chunk: most events',
  chunk_max_bytes: 'Chunk: greatest size',
  stripes: 'Stripes',
  spread: 'Members in different shards',
  roll: 'A new archive file',
  hold: 'Trims wait for the archive',
  respect_groups: 'Trims respect groups',
  ignore_groups: 'But not these groups',
  ignore_idle: 'Nor groups idle for',
};
const CHOICES = { late: ['rescue', 'refuse'], roll: ['daily', 'hourly'], hold: ['true', 'false'], respect_groups: ['all', 'none'] };
const FIXED = ['collect', 'stripes', 'spread', 'roll', 'content_type'];
const OF_ADOPTION = ['hold', 'respect_groups', 'ignore_groups', 'ignore_idle'];

/**
 * The control for a setting. An empty value resets the setting.
 *
 * @param {string} name
 * @param {string | number} value
 * @param {boolean} fixed
 */
function control(name, value, fixed) {
  return name in CHOICES
    ? html`<select name=${name} ?disabled=${fixed}>
        ${CHOICES[name].map(choice => html`<option ?selected=${choice === value}>${choice}</option>`)}
        <option value="">(default)</option>
      </select>`
    : html`<input name=${name} value=${value} ?disabled=${fixed} autocomplete="off" spellcheck="false">`;
}

export class SettingsForm {
  #typed = '';

  constructor(visit, stream) {
    this.visit = visit;
    this.stream = stream;
    this.action = new Action(visit);
  }

  /** @param shown the stream as the server shows it */
  view(shown) {
    const adoption = Object.fromEntries((shown.adopted ? OF_ADOPTION : []).map(name => [name, String(shown.adopted[name])]));
    const settings = { ...shown.settings, ...adoption };
    const isFixed = name => FIXED.includes(name) || (name === 'acceptance_window' && 'spread' in settings);
    return html`<form class="card settings" aria-label="Settings" @submit=${event => this.#save(event, settings)}>
        <header>
          <h2>Settings</h2>
          <a class="close" href=${changed({ panel: '' })} aria-label="Close">×</a>
        </header>
        <p class="quiet">An empty field goes back to the server’s default.</p>
        ${Object.keys(MEANINGS)
          .filter(name => name in settings)
          .map(
            name => html`<label>
              <span><code>${name}</code> <small>${MEANINGS[name]}${isFixed(name) ? '; fixed at creation' : ''}</small></span>
              ${control(name, settings[name], isFixed(name))}
            </label>`,
          )}
        <footer>
          <button class="main" aria-disabled=${this.action.isBusy}>Save</button>
          <p class=${this.action.failed ? 'trouble' : 'quiet'} role="status">${this.action.said}</p>
        </footer>
      </form>
      ${this.#deletion(Boolean(shown.adopted))}`;
  }

  #save(event, settings) {
    event.preventDefault();
    const form = event.target;
    const given = [...new FormData(form)].filter(([name, value]) => value !== String(settings[name]));
    const changes = Object.fromEntries(given.map(([name, value]) => [name, value.trim() || null]));
    this.action.run(async visit => {
      await send(visit, streamPath(this.stream), {
        method: 'PUT',
        headers: { 'Content-Type': 'application/json' },
        body: JSON.stringify(changes),
      });
      form.reset();
      return 'Saved';
    });
  }

  /** @param {boolean} adopted */
  #deletion(adopted) {
    const remove = event => {
      event.preventDefault();
      this.action.run(async visit => {
        await send(visit, streamPath(this.stream), { method: 'DELETE' });
        if (!this.visit.isOver) {
          go('#');
        }
        return 'Deleted';
      });
    };
    return html`<form class="card" aria-label="Delete" @submit=${remove}>
      <h2>Delete this stream</h2>
      <p class="quiet">
        ${adopted ? 'Its archive goes away for good, and its key stays in Redis.' : 'Its live log and its archive go away for good.'}
        Type its name to confirm.
      </p>
      <label>Name
        <input autocomplete="off" spellcheck="false" .value=${this.#typed} @input=${event => {
          this.#typed = event.target.value;
          this.visit.draw();
        }}></label>
      <button class="danger" ?disabled=${this.#typed !== this.stream}>Delete</button>
    </form>`;
  }
}
