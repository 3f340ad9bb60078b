// The console of Tidemark: four screens. Each is a module that gives a template; this one draws it, at most once a frame.

import { html, render } from '../lit-html/lit-html.js';
import { GroupsScreen } from './allgroups.js';
import { giveToken, wantsToken } from './api.js';
import { health, watchHealth } from './health.js';
import { link, place } from './place.js';
import { ServerScreen } from './server.js';
import { StreamScreen } from './stream.js';
import { StreamsScreen } from './streams.js';
import { troubleNotice, watchTrouble } from './trouble.js';
import { visible, visibleView } from './visible.js';

/** The tide moves by itself, so the page is drawn again this often. */
const TIDE_MS = 250;

/** The screens beside those of streams, by their names in the address. */
const SCREENS = new Map([
  ['groups', { title: 'Groups', kind: GroupsScreen }],
  ['server', { title: 'Server', kind: ServerScreen }],
]);

const root = document.getElementById('app');
let screen = null;
let drawing = false;
let focused = null;

/** Draws the page with the next frame. */
function draw() {
  if (!drawing) {
    drawing = true;
    requestAnimationFrame(() => {
      drawing = false;
      render(visibleView(page()), root);
      screen.drawn?.();
      focus();
    });
  }
}

/** Whoever opens a form wants to type. */
function focus() {
  const field = root.querySelector('[data-focus]');
  if (field !== focused) {
    focused = field;
    field?.focus();
  }
}

function open() {
  const now = place();
  const kind = now.stream ? StreamScreen : (SCREENS.get(now.screen)?.kind ?? StreamsScreen);
  if (!(screen instanceof kind) || screen.name !== now.stream) {
    screen?.close();
    screen = new kind(draw, now);
    scrollTo(0, 0);
  }
  screen.go(now);
  document.title = visible([now.stream ?? SCREENS.get(now.screen)?.title, 'Tidemark'].filter(Boolean).join(' · '));
  draw();
}

function page() {
  const now = place();
  const current = (is, name, address) => html`<a href=${address} aria-current=${is ? 'page' : 'false'}>${name}</a>`;
  return html`
    <header class="top">
      <a class="brand" href="#"><img src="console/icon.svg" alt="" width="24" height="24">Tidemark</a>
      <nav aria-label="Screens">
        ${current(!SCREENS.has(now.screen), 'Streams', '#')}
        ${[...SCREENS].map(([name, { title }]) => current(now.screen === name, title, link({ screen: name })))}
      </nav>
      ${health()} ${troubleNotice()}
    </header>
    <main>${screen.view()}</main>
    ${wantsToken() ? tokenDialog() : null}
  `;
}

function tokenDialog() {
  const submit = event => {
    event.preventDefault();
    giveToken(new FormData(event.target).get('token').trim());
  };
  return html`<div class="veil">
    <form class="card" role="dialog" aria-modal="true" aria-labelledby="token-title" @submit=${submit}>
      <h2 id="token-title">This server asks for a token</h2>
      <p id="token-hint">Paste a JSON Web Token from your backend. Or, if the server has a tokens file, make one there:
        <code>tidemark token create NAME --config FILE --read ""</code>. The token stays in this browser tab.</p>
      <label>Token <input name="token" type="password" autocomplete="off" aria-describedby="token-hint" required data-focus
        pattern=" *([A-Za-z0-9._]|-)+ *" title="Letters, digits, dots, - and _"></label>
      <button class="main">Go on</button>
    </form>
  </div>`;
}

document.getElementById('unstarted').remove();
addEventListener('hashchange', open);
addEventListener('token', draw);
const healthPoll = watchHealth(draw);
addEventListener('token', () => healthPoll.now());
watchTrouble(draw);
setInterval(() => document.hidden || draw(), TIDE_MS);
open();
