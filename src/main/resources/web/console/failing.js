// The checks that fail, each with its cause and its remedy.

// @ts-expect-error The build puts lit-html there.
import { html, nothing } from '../lit-html/lit-html.js';
import { duration } from './format.js';
import { checkName } from './health.js';

/** @typedef {{status: string, detail: string, since: number, runbook?: string}} Check */

/** The first step for each check. That of the disk is in its detail. */
const REMEDIES = new Map([
  ['redis', 'Start Redis and its replicas, or make them reachable. The server then goes on by itself.'],
  ['fold', 'Make room on the archive’s disk, or make it writable. The events stay in Redis meanwhile.'],
  ['keepers', 'Correct the server’s clock, unless the server is only stopping.'],
  ['cluster', 'Start the missing nodes, and make Redis and object storage reachable for all of them.'],
]);

/**
 * The section of the manual for a check.
 *
 * @param {Check} check
 */
export const runbook = check => (check.runbook ? html` <span class="runbook">See <code>${check.runbook}</code>.</span>` : nothing);

/** @param {[string, Check]} entry */
function notice([name, check]) {
  return html`<div class="failing-check" role="alert">
    <p><b>The check of ${checkName(name)} fails</b> <span class="quiet" aria-hidden="true">for ${duration(Date.now() - check.since)}</span></p>
    <p>${check.detail}</p>
    <p>${REMEDIES.get(name) ?? ''}${runbook(check)}</p>
  </div>`;
}

/** @typedef {import('./health.js').Health['report']} Report */

/**
 * What is wrong, for a token that gets no details.
 *
 * @param {Report} report
 */
export function withoutDetails(report) {
  if (!report || report.checks || (report.status !== 'failing' && report.status !== 'warning')) {
    return nothing;
  }
  const verb = report.status === 'failing' ? 'fails' : 'warns';
  const sentences = report.causes?.map(name => `The check of ${checkName(name)} ${verb}.`) ?? [`A check ${verb}.`];
  return html`<div class="failing-check ${verb}" role="alert">
    <p><b>${sentences.join(' ')}</b> Only an admin’s token shows the details and the remedy.</p>
  </div>`;
}

/** @param {Report} report */
export function failingChecks(report) {
  if (report?.status !== 'failing') {
    return nothing;
  }
  return report.checks ? Object.entries(report.checks).filter(([, check]) => check.status === 'failing').map(notice) : withoutDetails(report);
}
