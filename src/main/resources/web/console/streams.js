// The first screen: the streams of a folder on one time axis.

import { html, nothing } from '../lit-html/lit-html.js';
import { Action } from './action.js';
import { json, send, streamPath, url } from './api.js';
import { failingChecks } from './failing.js';
import { count, duration, events, rate } from './format.js';
import { Newest } from './newest.js';
import { pager } from './pager.js';
import { changed, go, link, replace } from './place.js';
import { Poll } from './poll.js';
import { COMPARED_MAX, quietest } from './quietest.js';
import { Rates } from './rates.js';
import { FolderSizes } from './sizes.js';
import { axis, legend, scaleFor, tide } from './tide.js';
import { folderRow, shortName, trail } from './tree.js';
import { FolderBytes, SIZE_MEANS, sizeCell } from './usage.js';

const PAGE = 100;

export class StreamsScreen {
  #page = null;
  #rates = new Rates();
  #newest = new Newest();
  #sizes = new FolderSizes();
  #bytes = new FolderBytes();
  #creating = false;

  constructor(visit, session) {
    this.visit = visit;
    this.session = session;
    this.poll = null;
    this.creation = new Action(visit);
    this.details = [
      (turn, page) => this.#newest.load(turn, page.streams),
      (turn, page) => this.#sizes.load(turn, [page.prefix, ...page.prefixes].filter(Boolean)),
      (turn, page) => this.#bytes.load(turn, page.prefix, page.prefixes),
    ].map(load => new Poll(visit, 1000, turn => this.#page && load(turn, this.#page)));
  }

  go({ filter = '', from = '', prefix = '', order = '', create }) {
    this.#creating = create !== undefined;
    if (!this.#creating) {
      this.creation = new Action(this.visit);
    }
    const isSamePage = from === this.from && prefix === this.prefix && order === this.order;
    if (isSamePage && filter === this.filter) {
      return;
    }
    // The rows stay while somebody types a filter, or else they would flicker.
    if (!isSamePage) {
      this.#page = null;
      scrollTo(0, 0);
    }
    Object.assign(this, { filter, from, prefix, order });
    this.poll?.visit.end();
    this.poll = new Poll(this.visit.part(), order ? 10_000 : 1000, turn => this.#load(turn));
  }

  /** A filter looks into all folders below. */
  async #load(turn) {
    const { filter, from, prefix, order } = this;
    const which = filter ? { contains: filter } : { delimiter: '/' };
    const query = new URLSearchParams({ seam: true, limit: PAGE, ...which, ...(prefix && { prefix }), ...(from && { after: from }) });
    const page = await (order ? quietest(turn, query) : json(turn, `v1/streams?${query}`));
    page.streams.filter(stream => !stream.missing_members).forEach(stream => this.#rates.note(stream.stream, stream.appended));
    const isNew = !this.#page;
    this.#page = { prefixes: [], ...page, prefix };
    this.details.forEach(poll => isNew && poll.now());
  }

  view() {
    const streams = this.#page?.streams ?? [];
    return html`
      ${failingChecks(this.session.health.report)}
      <div class="head">
        <h1>${this.prefix ? trail(this.prefix) : 'Streams'}</h1>
        ${this.prefix ? html`<span class="size">${this.#sizes.of(this.prefix)}</span>` : nothing}
        ${this.#bytes.summary(this.prefix)}
        <input
          type="search" class="filter" placeholder="Filter by name" aria-label="Filter by name" .value=${this.filter}
          @input=${event => replace(changed({ filter: event.target.value, from: '' }))}>
        <a class="button" role="button" href=${changed({ create: 'stream' })}>New stream</a>
        <a class="button order" role="button" href=${changed({ order: this.order ? '' : 'quietest', from: '' })}>${this.order ? 'By name' : 'Quietest first'}</a>
      </div>
      ${this.#creating ? this.#newStream() : nothing}
      ${this.poll.failure ? html`<p class="trouble" role="alert">${this.poll.failure.message}</p>` : nothing}
      ${this.#page?.missing_shards ? html`<p class="trouble" role="alert">Streams may be missing here: a part of the cluster has no node now.</p>` : nothing}
      ${streams.length > 0 || this.#page?.prefixes.length > 0 ? this.#table(streams) : this.#none()}
      ${pager('from', this.#page?.next, `Next ${count(this.order ? COMPARED_MAX : PAGE)}`)}
    `;
  }

  #table(streams) {
    const scale = scaleFor(streams, Date.now());
    const mark = folder => this.session.trouble.mark(stream => stream.startsWith(folder));
    return html`
      ${streams.length > 0 ? legend(streams) : nothing}
      <table class="streams" role="table">
        <thead role="rowgroup" ?hidden=${streams.length === 0}>
          <tr role="row">
            <th role="columnheader">Stream</th>
            <th role="columnheader" class="sea"><span class="unseen">Tide</span>${axis(scale)}</th>
            <th role="columnheader" class="number">Events/s</th>
            <th role="columnheader" class="number">Events</th>
            <th role="columnheader" class="number" title="Age of the oldest event that isn’t archived yet">Fold lag</th>
            <th role="columnheader" class="number" title=${SIZE_MEANS}>Size</th>
          </tr>
        </thead>
        <tbody role="rowgroup">
          ${this.#page.prefixes.map(folder => folderRow(folder, this.#page.prefix, this.#sizes.of(folder), mark(folder), this.#bytes.cell(folder)))}
          ${streams.map(stream => this.#row(stream, scale))}
        </tbody>
      </table>
    `;
  }

  #row(stream, scale) {
    const there = link({ stream: stream.stream });
    const pick = ms => go(link({ stream: stream.stream, from: Math.round(ms) }));
    return html`<tr role="row">
      <th role="rowheader"><a href=${there} title=${stream.stream}>${shortName(stream.stream, this.#page.prefix)}</a>${this.session.trouble.mark(name => name === stream.stream)}${stream.adopted ? adopted(stream.adopted) : nothing}${stream.spread ? spread(stream) : nothing}${stream.collect === undefined ? nothing : html`<small>collects ${stream.collect || 'all streams'}</small>`}${stream.finished ? html`<small>finished</small>` : nothing}</th>
      ${
        stream.unavailable
          ? html`<td role="cell" class="sea trouble" colspan="5">${stream.unavailable}</td>`
          : html`
            <td role="cell" class="sea">${tide(stream, scale, { flow: this.#rates.flow(stream.stream), pick })}${this.#newest.view(stream)}</td>
            <td role="cell" class="number ${this.#rates.of(stream.stream) > 0 ? '' : 'quiet'}">${rate(this.#rates.of(stream.stream))}</td>
            <td role="cell" class="number">${count(stream.appended)}</td>
            <td role="cell" class="number">${stream.fold_lag_ms > 0 ? duration(stream.fold_lag_ms) : '–'}</td>
            ${sizeCell(stream)}
          `
      }
    </tr>`;
  }

  #none() {
    if (!this.#page || this.#page.missing_shards || this.#page.next) {
      return nothing;
    }
    const { limits } = this.session;
    if (!this.filter && (this.prefix || this.from || limits)) {
      return html`<p class="empty">${limits ? `No stream was found here. ${limits}` : 'There is no stream here.'}</p>`;
    }
    return this.filter
      ? html`<p class="empty">No stream ${this.prefix ? 'in this folder ' : ''}has “${this.filter}” in its name. ${limits}</p>`
      : html`<p class="empty">There is no stream yet. The first event creates one:<br>
          <code>curl -d '{"hello":"tide"}' -H 'Content-Type: application/json' ${url(streamPath('greetings', '/events'))}</code></p>`;
  }

  #newStream() {
    const { creation } = this;
    const submit = event => {
      event.preventDefault();
      const name = new FormData(event.target).get('name');
      creation.run(async visit => {
        await send(visit, streamPath(name), { method: 'PUT' });
        if (!this.visit.isOver) {
          go(link({ stream: name }));
        }
        return '';
      });
    };
    return html`<form class="card create" @submit=${submit}>
      <label>Name <input name="name" value=${this.prefix} required maxlength="200" autocomplete="off" data-focus></label>
      <button class="main" aria-disabled=${creation.isBusy}>Create</button>
      <a class="button" role="button" href=${changed({ create: '' })}>Cancel</a>
      ${creation.failed ? html`<p class="trouble" role="alert">${creation.said}</p>` : nothing}
    </form>`;
  }
}

/** @param {{spread: number, missing_members?: number[]}} stream */
function spread({ spread: members, missing_members: missing }) {
  return html`<small>${members} members${missing ? `, ${missing.length} without an answer` : ''}</small>`;
}

/** A stream that other programs write: from where, and what a trim waits for. */
function adopted({ source, key, state, behind, margin_ms: margin, blocking_group: group }) {
  const facts = [
    `from ${source}: ${key}`,
    state !== 'live' && state !== 'timed' && state.replace('_', ' '),
    behind > 0 && `${events(behind)} behind`,
    margin !== undefined && `margin ${duration(margin)}`,
    group && `group ${group} holds the trim`,
  ];
  return html`<small>${facts.filter(Boolean).join(', ')}</small>`;
}
