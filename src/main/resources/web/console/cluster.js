// The nodes and shards of a cluster, on the screen of the server.

// @ts-expect-error The build puts lit-html there.
import { html, nothing } from '../lit-html/lit-html.js';
import { duration } from './format.js';

/**
 * @typedef {{name: string, state: string, version: string | null, shards: number[], may_stop: boolean, reason: string}} Member
 * @typedef {{shard: number, owner: string | null, interim: boolean | null, fold_lag_ms: number | null, tier_lag_ms: number | null,
 *   waits_for?: string | null}} Shard
 */

/** @type {Record<string, string>} */
const COLOURS = { serving: 'ok', silent: 'failing', dead: 'failing' };

/** @param {number | null} ms */
const lag = ms => (ms === null ? '–' : duration(ms));

/** @param {string[]} titles */
const heading = titles => html`<thead><tr>${titles.map(title => html`<th scope="col">${title}</th>`)}</tr></thead>`;

/** @param {Member} node */
const nodeRow = node => html`<tr>
  <th scope="row">${node.name}</th>
  <td class="health ${COLOURS[node.state] ?? 'warning'}"><span class="dot"></span>${node.state}</td>
  <td>${node.version ?? '–'}</td>
  <td>${node.shards.length}</td>
  <td>${node.may_stop ? 'Yes' : 'No'}: ${node.reason}</td>
</tr>`;

/** @param {Shard} shard */
const shardRow = shard => html`<tr>
  <th scope="row">${shard.shard}</th>
  <td>${shard.owner ?? html`<strong class="trouble">none</strong>`}${shard.interim ? ' (interim)' : nothing}${shard.waits_for ? ' (waiting)' : nothing}</td>
  <td>${lag(shard.fold_lag_ms)}</td>
  <td>${lag(shard.tier_lag_ms)}</td>
</tr>`;

/**
 * The response of GET /v1/cluster.
 *
 * @param {{name: string, settled: boolean, format: number | null, problems: string[], nodes: Member[], shards: Shard[]}} status
 */
export function cluster({ name, settled, format, problems, nodes, shards }) {
  return html`<section class="cluster" aria-labelledby="cluster-title">
    <h2 id="cluster-title">Cluster ${name}</h2>
    <p class="quiet">The shards are ${settled ? 'settled' : 'not settled'}. The data has format ${format ?? 'unknown'}.</p>
    ${problems.map(problem => html`<p class="trouble">${problem}</p>`)}
    <table>${heading(['Node', 'State', 'Version', 'Shards', 'May stop'])}<tbody>${nodes.map(nodeRow)}</tbody></table>
    <table>${heading(['Shard', 'Owner', 'Fold lag', 'Tier lag'])}<tbody>${shards.map(shardRow)}</tbody></table>
  </section>`;
}
