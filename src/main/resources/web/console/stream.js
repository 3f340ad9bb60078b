// The screen of one stream: its tide, its events, and what can be done with it.

import { html, nothing } from '../lit-html/lit-html.js';
import { AppendForm } from './append.js';
import { json, streamPath } from './api.js';
import { audited, total } from './audit.js';
import { Chart } from './chart.js';
import { collectionFacts } from './collection.js';
import { OpenEvent } from './event.js';
import { count, duration, events, rate, timeOf } from './format.js';
import { Groups } from './groups.js';
import { Life } from './life.js';
import { Newest } from './newest.js';
import { changed, go, replace, within } from './place.js';
import { Poll } from './poll.js';
import { filterOf } from './query.js';
import { Rates } from './rates.js';
import { Reader } from './reader.js';
import { SettingsForm } from './settings.js';
import { axis, legend, scaleFor, tide } from './tide.js';
import { trail } from './tree.js';
import { size } from './usage.js';

const AUDIT_MS = 10e3;
/** Least height of the list of events with its controls, and the space below it. */
const READER_PX_MIN = 300;
const MARGIN_PX = 12;
/** A name with more characters gets a smaller title, which leaves room for the buttons beside it. */
const LONG_NAME = 40;
const NOT_FOUND = 404;
/** The parts of an address that mean nothing in a later stream of the same name. */
const OF_A_GENERATION = { after: '', before: '', range: '', event: '', as: '', letters: '' };

export class StreamScreen {
  /** The stream as the server shows it; null while there is none. */
  #stream = null;
  /** The visit of all parts that show one generation of the stream. */
  #generation = null;
  #audit = null;
  #rates = null;
  #life = null;
  #opened = null;
  #newest = null;
  #listFits = true;

  constructor(visit, session, { stream }) {
    this.visit = visit;
    this.session = session;
    this.name = stream;
    this.append = new AppendForm(visit, stream);
    this.poll = new Poll(visit, 1000, turn => this.#load(turn));
  }

  go(place) {
    this.place = place;
    if (!this.#generation) {
      return;
    }
    this.reader.go(place);
    this.chart.select(filterOf(place.search ?? '', place), place.by ?? '');
    this.chart.follow(this.#stream.seam);
    this.groups.choose(place.group, place.letters);
    if (this.#opened?.id !== place.event) {
      this.#opened?.visit.end();
      this.#opened = place.event ? new OpenEvent(this.#generation.part(), this.name, place.event) : null;
      if (place.event && document.activeElement?.closest('.letters')) {
        // A page of dead letters pushes the event out of the window.
        this.visit.draw();
        requestAnimationFrame(() => document.querySelector('aside')?.scrollIntoView({ block: 'center' }));
      }
    }
    this.reader.rows.choose(place.event);
  }

  async #load(turn) {
    const stream = await json(turn, streamPath(this.name)).catch(failure => {
      if (failure.status === NOT_FOUND) {
        this.#endGeneration();
      }
      throw failure;
    });
    const { seam } = stream;
    if (seam.generation !== this.#stream?.seam.generation) {
      this.#endGeneration();
    }
    this.#stream = stream;
    if (!this.#generation) {
      this.#beginGeneration();
    }
    this.chart.follow(seam);
    this.reader.erasedThrough = stream.erased_through;
    if (!seam.missing_members) {
      this.#rates.note(this.name, seam.appended);
      this.reader.appended = seam.appended;
    }
  }

  #beginGeneration() {
    const { name } = this;
    const visit = (this.#generation = this.visit.part());
    this.#rates = new Rates();
    this.#life = new Life();
    this.#newest = new Newest();
    this.reader = new Reader(visit, name, id => go(changed({ event: id, panel: '' })));
    this.chart = new Chart(visit, name, from => go(within({ from })));
    this.groups = new Groups(visit, name);
    // A deletion ends the generation before its response comes.
    this.settings = new SettingsForm(this.visit, name);
    new Poll(visit, AUDIT_MS, async turn => (this.#audit = await json(turn, streamPath(name, '/audit'))));
    new Poll(visit, 1000, turn => this.#life.load(turn, this.#stream));
    new Poll(visit, 1000, turn => this.#newest.load(turn, this.#listFits ? [] : [{ stream: name, tail: this.#stream.seam.tail }]));
    this.go(this.place);
  }

  #endGeneration() {
    if (this.#generation) {
      this.#generation.end();
      this.#generation = this.#stream = this.#audit = this.#opened = null;
      replace(changed(OF_A_GENERATION));
    }
  }

  /** The newest event is at the list's end, so the list ends within the window. Without room for that, the event gets a line on top. */
  drawn() {
    if (!this.#stream) {
      return;
    }
    const list = this.reader.rows.element;
    const reader = list.parentElement;
    const room = Math.floor(innerHeight - reader.getBoundingClientRect().top - scrollY - MARGIN_PX);
    reader.style.setProperty('--room', room >= READER_PX_MIN ? `${room}px` : null);
    this.#listFits = list.getBoundingClientRect().bottom + scrollY <= innerHeight;
  }

  view() {
    const panel = this.#panel();
    const { failure } = this.poll;
    const isMissing = failure?.status === NOT_FOUND;
    // An append also creates a stream that wasn't found.
    const appendable = this.#stream ? !this.#stream.adopted && !this.#stream.finished && !this.#stream.collecting : isMissing;
    return html`
      <div class="head">
        <h1 class=${this.name.length > LONG_NAME ? 'long' : ''}>${trail(this.name)}</h1>
        ${this.#stream ? this.groups.shortcut() : nothing}
        ${appendable ? html`<a class="button" role="button" href=${changed({ panel: 'append', event: '' })}>Append</a>` : nothing}
        ${this.#stream ? html`<a class="button" role="button" href=${changed({ panel: 'settings', event: '' })}>Settings</a>` : nothing}
      </div>
      ${failure ? html`<p class="trouble sentence" role="alert">${failure.message}</p>` : nothing}
      ${this.#stream ? this.#facts(this.#stream) : nothing}
      <div class=${panel === nothing ? 'desk' : 'desk parted'}>
        ${this.#stream ? this.reader.view() : html`<p class="empty">${isMissing ? this.session.limits || 'Its events appear here once it exists.' : ''}</p>`}
        ${panel === nothing ? nothing : html`<aside>${panel}</aside>`}
      </div>
      ${this.#stream ? this.groups.view(scaleFor([this.#stream.seam], Date.now()), this.#stream.erased_through) : nothing}
    `;
  }

  #panel() {
    const { panel, as } = this.place;
    return this.#opened
      ? this.#opened.view(as, this.#stream)
      : panel === 'append'
        ? this.append.view(this.#stream?.adopted)
        : panel === 'settings' && this.#stream
          ? this.settings.view(this.#stream)
          : nothing;
  }

  #facts({ seam, adopted, members, warning }) {
    const pick = ms => go(within({ from: Math.round(ms) }));
    const scale = scaleFor([seam], Date.now());
    const { gaps, here } = this.reader;
    const speed = this.#rates.of(this.name);
    return html`
      <p class="facts">
        <span>${total({ seam, adopted }, this.#audit)}</span>
        ${speed === undefined ? nothing : html`<span><b>${rate(speed)}</b> events/s</span>`}
        <span>archive <b>${size(seam.archive_bytes)}</b></span>
        ${adopted ? nothing : html`<span>live log <b>${size(seam.live_bytes)}</b></span>`}
        ${seam.fold_lag_ms > 0 ? html`<span>fold lag <b>${duration(seam.fold_lag_ms)}</b></span>` : nothing}
        ${this.#audit ? html`<span class="audit">${audited(this.#audit)}</span>` : nothing}
      </p>
      ${this.#listFits ? nothing : this.#newest.view({ stream: this.name })}
      ${collectionFacts(this.#stream)}
      ${this.#life.view(this.#stream)}
      ${warning ? html`<p class="trouble">${warning}</p>` : nothing}
      ${seam.last_fold.outcome === 'failed' ? html`<p class="trouble">The last fold failed: ${seam.last_fold.reason}</p>` : nothing}
      ${adopted ? source(adopted) : nothing} ${members ? spread(members, seam.missing_members) : nothing}
      <div class="overview">
        ${this.chart.view(here)}
        ${
          timeOf(seam.tail) === null
            ? nothing
            : html`<div>${legend([seam], gaps)} ${tide(seam, scale, { flow: this.#rates.flow(this.name), gaps, here, pick })} ${axis(scale)}</div>`
        }
      </div>
    `;
  }
}

/**
 * The members of a spread stream, and those that the figures lack.
 *
 * @param {{owner: string | null}[]} members
 * @param {number[]} [missing]
 */
function spread(members, missing) {
  const nodes = new Set(members.map(({ owner }) => owner).filter(Boolean)).size;
  return html`<p class="facts">
    <span>Spread over <b>${members.length} members</b> on ${nodes} ${nodes === 1 ? 'node' : 'nodes'}</span>
    ${missing ? html`<span class="trouble">no answer from member ${missing.join(', ')}; the figures and events here lack that part</span>` : nothing}
  </p>`;
}

/** The Redis stream that others write, what a trim waits for, and how long the server may be away. */
function source({
  source: name,
  key,
  state,
  trouble,
  behind,
  lost,
  margin_ms: margin,
  blocking_group: group,
  too_large: large,
  groups = [],
}) {
  return html`<p class="facts">
    <span>Other programs write it, as <b>${key}</b> in ${name} (${state.replace('_', ' ')}${behind > 0 ? `, ${events(behind)} behind` : ''})</span>
    ${margin === undefined ? nothing : html`<span>margin <b>${duration(margin)}</b> until their own trimming would pass the archive by</span>`}
    ${group ? html`<span>the group <b>${group}</b> keeps the trim from going on</span>` : nothing}
    ${groups.map(one => html`<span>group ${one.name}: ${count(one.pending)} pending, ${count(one.behind ?? 0)} behind</span>`)}
    ${lost > 0 ? html`<span class="trouble">${events(lost)} went away before they were read</span>` : nothing}
    ${large ? html`<span class="trouble">entry ${large} is too large for the archive</span>` : nothing}
    ${trouble ? html`<span class="trouble">${trouble}</span>` : nothing}
  </p>`;
}
