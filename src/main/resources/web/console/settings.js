// The settings of a stream, and its deletion.

import { html, nothing } from '../lit-html/lit-html.js';
import { ask, json, streamPath } from './api.js';
import { changed, go } from './place.js';

const NAMES = {
  live_max_events: 'Live log: most events',
  live_max_age: 'Live log: greatest age',
  live_max_bytes: 'Live log: greatest size',
  archive_max_age: 'Archive: greatest age',
  archive_max_bytes: 'Archive: greatest size',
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
const FIXED = ['stripes', 'spread', 'roll'];
const OF_ADOPTION = ['hold', 'respect_groups', 'ignore_groups', 'ignore_idle'];

export class SettingsForm {
  #said = null;
  #refused = false;
  #typed = '';

  constructor(stream, draw) {
    this.stream = stream;
    this.draw = draw;
  }

  /** @param shown the stream as the server shows it */
  view(shown) {
    if (!shown) {
      return nothing;
    }
    const adoption = Object.fromEntries(OF_ADOPTION.filter(name => shown.adopted).map(name => [name, String(shown.adopted[name])]));
    const settings = { ...shown.settings, ...adoption };
    const isFixed = name => FIXED.includes(name) || (name === 'acceptance_window' && 'spread' in settings);
    return html`<form class="card settings" aria-label="Settings" @submit=${event => this.#save(event, settings)}>
        <header>
          <h2>Settings</h2>
          <a class="close" href=${changed({ panel: '' })} aria-label="Close">×</a>
        </header>
        <p class="quiet">An empty field goes back to the server’s default.</p>
        ${Object.keys(NAMES)
          .filter(name => name in settings)
          .map(
            name => html`<label title=${name}>${NAMES[name]}
              <input name=${name} value=${settings[name]} ?disabled=${isFixed(name)} autocomplete="off" spellcheck="false"></label>`,
          )}
        <p class=${this.#refused ? 'trouble' : 'quiet'} role="status">${this.#said ?? nothing}</p>
        <button class="main">Save</button>
      </form>
      ${this.#deletion()}`;
  }

  async #save(event, settings) {
    event.preventDefault();
    const form = event.target;
    const given = [...new FormData(form)].filter(([name, value]) => value !== String(settings[name]));
    const changes = Object.fromEntries(given.map(([name, value]) => [name, value.trim() || null]));
    await this.#try('Saved', async () => {
      await json(streamPath(this.stream), {
        method: 'PUT',
        headers: { 'Content-Type': 'application/json' },
        body: JSON.stringify(changes),
      });
      form.reset();
    });
  }

  #deletion() {
    const remove = event => {
      event.preventDefault();
      this.#try('Deleted', async () => {
        await ask(streamPath(this.stream), { method: 'DELETE' });
        go('#');
      });
    };
    return html`<form class="card" aria-label="Delete" @submit=${remove}>
      <h2>Delete this stream</h2>
      <p class="quiet">Its live log and its archive go away for good. Type its name to confirm.</p>
      <label>Name
        <input autocomplete="off" spellcheck="false" .value=${this.#typed} @input=${event => {
          this.#typed = event.target.value;
          this.draw();
        }}></label>
      <button class="danger" ?disabled=${this.#typed !== this.stream}>Delete</button>
    </form>`;
  }

  async #try(done, work) {
    try {
      await work();
      this.#said = done;
      this.#refused = false;
    } catch (refused) {
      this.#said = refused.message;
      this.#refused = true;
    }
    this.draw();
  }
}
