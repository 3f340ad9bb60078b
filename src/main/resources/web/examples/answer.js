import { follow, tail } from '../tidemark.js';

const ANSWER = `Tides come from the pull of the Moon, and less from that of the Sun. The pull is strongest on the near side of the Earth and \
weakest on the far side, so the sea rises on both. As the Earth turns, most coasts pass through two high tides a day.`;
const WORD_MS = 120;

const stream = new URLSearchParams(location.search).get('stream') ?? '';
/** @param {string} id */
const part = id => /** @type {HTMLElement} */ (document.getElementById(id));

// ---- the reader. It keeps nothing: after a reload, the stream gives the answer from its first word.

function read() {
  follow(stream, ({ data }) => part('answer').append(data), {
    after: 'earliest',
    waitMs: 60_000,
    onFinish: reason => show(reason === 'idle' ? 'the writer is gone' : `finished: ${reason}`),
    onGap: () => part('answer').append('[…] '),
    onState: (state, problem) => {
      if (state === 'waiting') show(problem?.status === 404 ? 'waiting for the first word' : 'the server is away; connecting again');
      else if (state !== 'ended') show('the answer is coming', 'live');
      else if (!problem?.type?.endsWith(':finished')) show(problem?.detail ?? 'ended');
    },
  });
}

/**
 * @param {string} text
 * @param {string} [style]
 */
function show(text, style = '') {
  part('state').textContent = text;
  part('state').className = style;
}

// ---- the writer. In a real program this is your server, which passes on the words of a language model.

/** After a reload, this goes on behind the stored words. */
async function write() {
  const words = ANSWER.split(/(?<= )/);
  const stored = await tail(stream, words.length).catch(() => ({ events: [], finished: false }));
  for (let n = stored.events.length; n < words.length && !stored.finished;) {
    const query = `finish_after_idle=1m&expire_after=1h${n === words.length - 1 ? '&finish=done' : ''}`;
    // With its key, a word that is sent again is stored once.
    const headers = { 'Content-Type': 'application/json', 'Idempotency-Key': `word-${n}` };
    const address = `../v1/streams/${encodeURIComponent(stream)}/events?${query}`;
    const answer = await fetch(address, { method: 'POST', headers, body: JSON.stringify(words[n]) }).catch(() => undefined);
    if (answer?.ok) n++;
    else if (answer && answer.status < 500) break;
    await new Promise(resolve => setTimeout(resolve, answer?.ok ? WORD_MS : 1_000));
  }
  sessionStorage.removeItem('writes');
}

// ---- the rest of the page

part('ask').onclick = () => {
  const name = `answers/${Math.random().toString(36).slice(2)}`;
  sessionStorage.setItem('writes', name);
  location.search = `stream=${encodeURIComponent(name)}`;
};
if (stream) read();
if (stream && stream === sessionStorage.getItem('writes')) write();
part('source').textContent = await (await fetch('answer.js')).text();
