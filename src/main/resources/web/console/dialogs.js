// The modal dialogs. The page opens each `dialog` that it has drawn, and the browser then keeps the focus there.

// @ts-expect-error The build puts lit-html there.
import { html, nothing } from '../lit-html/lit-html.js';

/**
 * Asks before a change that can't be undone.
 *
 * @param {{verb: string, what: string, warning: string}} question
 * @param {(isConfirmed: boolean) => void} answered
 */
export function confirmation({ verb, what, warning }, answered) {
  const answer = (/** @type {boolean} */ isConfirmed) => (/** @type {Event} */ event) => {
    /** @type {Element} */ (event.target).closest('dialog')?.close();
    answered(isConfirmed);
  };
  return html`<dialog class="veil" role="alertdialog" aria-labelledby="question" @cancel=${answer(false)}>
    <div class="card">
      <h2 id="question">${verb} ${what}?</h2>
      <p>${warning}</p>
      <div class="actions">
        <button class="danger" data-once @click=${answer(true)}>${verb}</button>
        <button autofocus data-once @click=${answer(false)}>Cancel</button>
      </div>
    </div>
  </dialog>`;
}

/**
 * @param {string} refusal why the server has refused the last token; empty if it hasn't
 * @param {(token: string) => void} given
 */
export function tokenDialog(refusal, given) {
  const submit = (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    given(String(new FormData(/** @type {HTMLFormElement} */ (event.target)).get('token')).trim());
  };
  return html`<dialog class="veil" aria-labelledby="token-title" @cancel=${(/** @type {Event} */ event) => event.preventDefault()}>
    <form class="card" @submit=${submit}>
      <h2 id="token-title">${refusal ? 'The server has refused your token' : 'This server asks for a token'}</h2>
      ${refusal ? html`<p class="trouble sentence" role="alert">${refusal}</p>` : nothing}
      <p id="token-hint">Paste a JSON Web Token from your backend. Or, if the server has a tokens file, make one there:
        <code>tidemark token create NAME --config FILE --read "*"</code>. The token stays in this browser tab.</p>
      <label>Token <input name="token" type="password" autocomplete="off" aria-describedby="token-hint" required autofocus
        pattern=" *([A-Za-z0-9._]|-)+ *" title="Letters, digits, dots, - and _"></label>
      <button class="main">Go on</button>
    </form>
  </dialog>`;
}
