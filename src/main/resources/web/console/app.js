// The console of Tidemark: four screens. Each is a module that gives a template; this one draws it, at most once a frame.
// A screen begins with a token and an address. When either changes, its visit ends and its elements go.

import { html, nothing, render } from '../lit-html/lit-html.js';
import { ignoreRepeats } from './action.js';
import { GroupsScreen } from './allgroups.js';
import { tokenDialog } from './dialogs.js';
import { claim, disown, link, place, replace } from './place.js';
import { ServerScreen } from './server.js';
import { Session, storedToken, storeToken } from './session.js';
import { StreamScreen } from './stream.js';
import { StreamsScreen } from './streams.js';
import { visible, visibleName, visibleView } from './visible.js';

/** The tide moves by itself, so the page is drawn again this often. */
const TIDE_MS = 250;

/** The screens beside those of streams, by their names in the address. */
const SCREENS = new Map([
  ['groups', { title: 'Groups', kind: GroupsScreen }],
  ['server', { title: 'Server', kind: ServerScreen }],
]);

const root = document.getElementById('app');
let session = null;
/** The screen with its visit and its element; null until the server has let the visitor in. */
let shown = null;
let drawing = false;
let focused = null;

/** Draws the page with the next frame. */
function draw() {
  if (!drawing) {
    drawing = true;
    requestAnimationFrame(() => {
      drawing = false;
      drawNow();
    });
  }
}

function drawNow() {
  render(visibleView(page()), root);
  if (shown) {
    render(visibleView(shown.screen.view()), shown.element);
    shown.screen.drawn?.();
  }
  root.querySelector('dialog:not([open])')?.showModal();
  focus();
}

/** Whoever opens a form wants to type. */
function focus() {
  const field = root.querySelector('[data-focus]');
  if (field !== focused) {
    focused = field;
    field?.focus();
  }
}

/** Ends all that the last token has begun, and goes on with the stored one. */
function begin(refusal = null) {
  session?.visit.end();
  shown = null;
  session = new Session({ draw, admitted: open, refused: reason => changeToken(null, reason) }, refusal);
  document.title = 'Tidemark';
  drawNow();
}

function changeToken(token, refusal = null) {
  storeToken(token);
  begin(refusal);
}

function signOut() {
  changeToken(null, '');
  replace('#');
}

function open() {
  if (!session.caller) {
    if (!session.token && session.refusal !== null) {
      disown();
    }
    return;
  }
  claim(session.user);
  const now = place();
  const kind = now.stream ? StreamScreen : (SCREENS.get(now.screen)?.kind ?? StreamsScreen);
  if (!(shown?.screen instanceof kind) || shown.stream !== now.stream) {
    shown?.visit.end();
    const visit = session.visit.part();
    shown = { visit, stream: now.stream, screen: new kind(visit, session, now), element: document.createElement('main') };
    scrollTo(0, 0);
  }
  shown.screen.go(now);
  document.title = visible([now.stream ? visibleName(now.stream) : SCREENS.get(now.screen)?.title, 'Tidemark'].filter(Boolean).join(' · '));
  draw();
}

function page() {
  const now = place();
  const { health, trouble, refusal } = session;
  const holdup = health.isAway ? 'The server doesn’t answer.' : (shown?.visit ?? session.admission.visit).anyHoldup;
  const current = (is, name, address) => html`<a href=${address} aria-current=${is ? 'page' : 'false'}>${name}</a>`;
  return html`
    <header class="top">
      <a class="brand" href="#"><img src="console/icon.svg" alt="" width="24" height="24">Tidemark</a>
      <nav aria-label="Screens">
        ${current(!SCREENS.has(now.screen), 'Streams', '#')}
        ${[...SCREENS].map(([name, { title }]) => current(now.screen === name, title, link({ screen: name })))}
      </nav>
      ${health.view(!holdup && (trouble ? trouble.isWell : refusal !== null))} ${health.isAway ? nothing : trouble?.notice()}
      ${session.token ? caller() : nothing}
    </header>
    ${shown?.element ?? entrance()}
    ${holdup ? html`<p class="holdup" role="alert"><b class="sentence">${holdup}</b> This page may be out of date, and keeps trying.</p>` : nothing}
    ${refusal === null ? nothing : tokenDialog(refusal, changeToken)}
  `;
}

function caller() {
  const name = session.caller && (session.caller.name ?? 'a token without a name');
  return html`<p class="caller">
    ${name ? html`<span title=${name}>Signed in as <b>${name}</b></span>` : nothing}<button @click=${signOut}>Sign out</button>
  </p>`;
}

/** Stands in place of a screen. */
function entrance() {
  const failure = session.refusal === null && session.admission.failure;
  return html`<main>${failure ? html`<p class="trouble" role="alert">${failure.message}</p>` : nothing}</main>`;
}

document.getElementById('unstarted').remove();
ignoreRepeats();
addEventListener('hashchange', open);
// The browser's Back button can wake a page whose tab has another token by now.
addEventListener('pageshow', () => session.token === storedToken() || begin());
setInterval(() => document.hidden || draw(), TIDE_MS);
begin();
