// The screen of the server: its checks, and the figures of now. Their history is for Grafana.

import { html, nothing } from '../lit-html/lit-html.js';
import { json, read, Refused } from './api.js';
import { cluster } from './cluster.js';
import { runbook, withoutDetails } from './failing.js';
import { bytes, count, dateTime, duration } from './format.js';
import { checkName } from './health.js';
import { Poll } from './poll.js';

const FORBIDDEN = 403;

/** The metrics without their buckets: name and labels with their value. */
function parse(text) {
  const lines = text.split('\n').filter(line => line && !line.startsWith('#') && !line.includes('_bucket{'));
  return new Map(lines.map(line => [line.slice(0, line.lastIndexOf(' ')), Number(line.slice(line.lastIndexOf(' ') + 1))]));
}

export class ServerScreen {
  #metrics = null;
  #cluster = null;

  constructor(visit, { health }) {
    this.health = health;
    this.poll = new Poll(visit, 2000, async turn => (this.#metrics = parse((await read(turn, 'metrics')).text())));
    // Only an admin sees the checks, and only a node has that of the cluster.
    this.clusterPoll = new Poll(visit, 2000, async turn => (this.#cluster = health.report?.checks?.cluster ? await json(turn, 'v1/cluster') : null));
  }

  go() {}

  view() {
    const { failure } = this.poll;
    const forbidden = failure instanceof Refused && failure.status === FORBIDDEN;
    return html`
      <div class="head"><h1>Server</h1></div>
      ${withoutDetails(this.health.report)} ${this.#checks(this.health.report?.checks)}
      ${failure && !forbidden ? html`<p class="trouble" role="alert">${failure.message}</p>` : nothing}
      ${forbidden ? html`<p class="quiet">Your token may not see the figures of the server.</p>` : nothing}
      ${this.#metrics && !forbidden ? this.#figures(this.#metrics) : nothing}
      ${this.#cluster && !this.clusterPoll.failure ? cluster(this.#cluster) : nothing}
    `;
  }

  #checks(checks) {
    return checks
      ? html`<table class="checks">
          <thead><tr><th scope="col">Check</th><th scope="col">State</th><th scope="col">For</th><th scope="col">Detail</th></tr></thead>
          <tbody>
            ${Object.entries(checks).map(
              ([name, check]) => html`<tr>
                <th scope="row">${checkName(name)}</th>
                <td class="health ${check.status}"><span class="dot"></span>${check.status}</td>
                <td title=${dateTime(check.since)}>${duration(Date.now() - check.since)}</td>
                <td>${check.detail}${runbook(check)}</td>
              </tr>`,
            )}
          </tbody>
        </table>`
      : nothing;
  }

  #figures(metrics) {
    // A node of a cluster has each figure once for each of its shards. These share their disk, and maybe their Redis.
    const all = name => [...metrics].filter(([key]) => key.replace(/{shard="\d+"}/, '') === name).map(([, value]) => value);
    const of = name => all(name).reduce((sum, value) => sum + value, 0);
    const shared = name => Math.max(0, ...all(name));
    const heap = area =>
      [...metrics].filter(([name]) => name.startsWith(`${area}{area="heap"`)).reduce((sum, [, value]) => sum + Math.max(0, value), 0);
    const version = [...metrics.keys()].find(name => name.startsWith('tidemark_build_info'))?.match(/version="([^"]*)"/)?.[1];
    const behind = of('tidemark_subscribers_behind');
    const mismatches = of('tidemark_audit_mismatches');
    const figures = [
      ['Version', version],
      ['Up for', duration(1000 * of('process_uptime_seconds'))],
      ...all('tidemark_cluster_shards').map(shards => ['Shards of this node', count(shards)]),
      ['Streams', count(of('tidemark_streams'))],
      ['Subscribers', `${count(of('tidemark_subscribers'))}${behind > 0 ? `, ${count(behind)} behind` : ''}`],
      ['Waiting for subscribers', bytes(of('tidemark_subscribers_waiting_bytes'))],
      ['Memory of the server', `${bytes(heap('jvm_memory_used_bytes'))} of ${bytes(heap('jvm_memory_max_bytes'))}`],
      [
        'Memory of Redis',
        shared('tidemark_redis_memory_max_bytes') > 0
          ? `${bytes(shared('tidemark_redis_memory_bytes'))} of ${bytes(shared('tidemark_redis_memory_max_bytes'))}`
          : bytes(shared('tidemark_redis_memory_bytes')),
      ],
      ['All archives on disk', bytes(of('tidemark_archive_bytes'))],
      ['Free disk', bytes(shared('tidemark_disk_free_bytes'))],
      ['Events unaccounted for', mismatches === 0 ? 'none' : count(mismatches)],
    ];
    return html`
      <dl class="figures">${figures.map(([name, value]) => html`<div><dt>${name}</dt><dd>${value}</dd></div>`)}</dl>
      <p class="quiet">Prometheus reads these and more at <a href="metrics">/metrics</a>; Grafana shows their history.</p>
    `;
  }
}
