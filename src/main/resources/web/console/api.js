// Requests to the server that this page came from.

const ROOT = new URL('.', document.baseURI);
const TOKEN = 'tidemark.token';

/** The server refused. The message names what is wrong and what is allowed. */
export class Refused extends Error {
  constructor(status, problem) {
    super(problem.detail ?? `The server answered ${status}.`);
    this.status = status;
    this.problem = problem;
  }
}

/** The token of this browser tab; null if none was given. */
export const token = () => sessionStorage.getItem(TOKEN);

let asked = null;
let answerQuestion = null;

/** True while a request waits for a token. */
export const wantsToken = () => asked !== null;

/** Waits until there is another token than the one that was refused. All who are refused wait for the same one. */
export async function otherToken(refused) {
  if (token() !== refused) {
    return;
  }
  asked ??= new Promise(resolve => (answerQuestion = resolve));
  dispatchEvent(new Event('token'));
  await asked;
}

export function giveToken(text) {
  sessionStorage.setItem(TOKEN, text);
  asked = null;
  answerQuestion?.();
  dispatchEvent(new Event('token'));
}

export const url = path => new URL(path, ROOT).href;

export const streamPath = (stream, below = '') => `v1/streams/${encodeURIComponent(stream)}${below}`;

/** Sends a request. Asks for a token if the server wants one, and then sends the request again. */
export async function ask(path, options = {}) {
  for (;;) {
    const sent = token();
    // Lets the server notice a proxy that has decoded a slash in the stream's name.
    const meant = path.match(/^v1\/streams\/([^/?]*%2F[^/?]*)/)?.[1];
    const headers = { ...options.headers, ...(meant && { 'Tidemark-Stream': meant }), ...(sent && { Authorization: `Bearer ${sent}` }) };
    const answer = await fetch(url(path), { ...options, headers }).catch(() => {
      throw new Error('The server doesn’t answer.');
    });
    if (answer.ok || options.any) {
      return answer;
    }
    if (answer.status !== 401) {
      throw new Refused(answer.status, await answer.json().catch(() => ({})));
    }
    await otherToken(sent);
  }
}

export const json = async (path, options) => (await ask(path, options)).json();

/** Opens a WebSocket. Browsers can't give one a header, so the token travels as a subprotocol. */
export function socket(path) {
  const address = new URL(path, ROOT);
  address.protocol = address.protocol.replace('http', 'ws');
  return new WebSocket(address, ['tidemark.v1', ...(token() ? [`bearer.${token()}`] : [])]);
}

/** What a person types in a shell for the same request. The token stays out of it. */
export function curl(path, ...options) {
  const access = token() ? ['-H "Authorization: Bearer $TIDEMARK_TOKEN"'] : [];
  return ['curl', ...access, ...options, `'${url(path).replaceAll("'", '%27')}'`].join(' ');
}
