/**
 * Tidemark for web pages and Node.js.
 *
 *     import { follow } from 'http://127.0.0.1:8440/tidemark.js';
 *     follow('orders', event => console.log(event.id, event.data), { tail: 10 });
 *
 * A page of another origin than the server's needs a place in the server's setting `http.allowed_origins`.
 */

/** The server that this script came from. A copy that comes from elsewhere needs the option `url`. */
const HOME = import.meta.url.startsWith('http') ? new URL('.', import.meta.url).href : undefined;

const FIRST_PAUSE_MS = 250;
const LAST_PAUSE_MS = 10_000;
/** The server writes at least every 15 seconds. A connection that is silent for longer than this is dead. */
const SILENCE_MS = 20_000;
/** Pause between two looks for a stream that doesn't exist. */
const LOOK_MS = 1_000;
/** Characters of messages that may wait for a handler. Above this the connection is cut, and made again when the handler has caught up. */
const BACKLOG_CHARS_MAX = 2 << 20;

const APPEND_DEADLINE_MS = 30_000;
/** One try of an append waits this long for its answer, and longer by the time that a slow line takes for the body. */
const ANSWER_MS = 10_000;
const SLOW_CHARS_PER_MS = 10;
/** Appends under way to one server. Further ones wait for their turn. */
const PRODUCERS_MAX = 64;

/** The server holds a take this long while it has no event. */
const TAKE_WAIT_MS = 20_000;
/** Longest time between two extensions of held events. Far below the usual `ack_wait`, which may be lowered while a worker runs. */
const EXTEND_MS_MAX = 1_000;
const REASON_BYTES_MAX = 200;

/** Connections that a browser opens to one server over HTTP/1.1, for all tabs together. Each event stream keeps one. */
const BROWSER_CONNECTIONS = 6;
/** Time without an answer after which a request may be stuck behind event streams. */
const STUCK_MS = 2_000;
const PROBLEM = 'urn:tidemark:problem:';
const NO_CONNECTION = `${PROBLEM}too_many_event_streams`;
const FINISHED = `${PROBLEM}finished`;
const FOLLOW_OPTIONS = ['after', 'tail', 'filter', 'onSearched', 'awaitHandler', 'wait', 'onFinish', 'url', 'token', 'view', 'transport', 'onGap',
  'onState'];
const APPEND_OPTIONS = ['url', 'token', 'deadlineMs', 'keepalive', 'finish', 'finishAfterIdle', 'expireAfter'];
const NO_URL = "the option 'url' isn't a URL such as http://127.0.0.1:8440";

/**
 * Calls `onEvent` for each event of a stream, in order, each one once. Goes on after the last event whenever the connection breaks or the
 * server restarts, until `close()` is called, the stream is finished, or the server says that it makes no sense, as after a deletion.
 *
 * @param {string} stream name of the stream
 * @param {(event: any) => unknown} onEvent
 * @param {object} [options]
 * @param {string} [options.after] begin after this cursor or event id; also `earliest`, or `latest`, which is the default
 * @param {number} [options.tail] begin with the newest so many events instead
 * @param {string} [options.filter] only events whose payload matches, such as `@.level == "error"`; `tail` then counts matches
 * @param {(search: {complete: boolean, next: string | null, searched: object}) => void} [options.onSearched] with `filter` and `tail`: told
 *     before the first event how the search for the newest matches has ended; by default a warning in the console if it has stopped early
 * @param {boolean} [options.awaitHandler] wait for the promise of `onEvent` or `onGap` before the cursor moves and the next event comes. If
 *     the handler fails, the subscription ends with the cursor before that event, and `onState` gets the failure as the problem's `cause`
 * @param {boolean} [options.wait] wait for a stream that doesn't exist, and then begin with its first event
 * @param {(reason: string) => unknown} [options.onFinish] told in place of `onEvent` that the stream is finished, behind all its events.
 *     `onState` then gets `ended`, with a problem of the type `finished`
 * @param {string} [options.url] address of the server
 * @param {string} [options.token]
 * @param {'live' | 'sealed'} [options.view]
 * @param {'websocket' | 'sse'} [options.transport] by default a WebSocket, or Server-Sent Events where WebSockets are blocked
 * @param {(gap: object) => void} [options.onGap] told when events are missing; by default a warning in the console
 * @param {(state: 'open' | 'live' | 'waiting' | 'ended', problem?: any) => void} [options.onState] `open`: history comes; `live`: it is all
 *     there; `waiting`: connects again soon; `ended`: never does
 * @returns {{cursor: string | undefined, close: () => void}} `cursor` is the place to resume from, as `after`, on another day
 */
export function follow(stream, onEvent, options = {}) {
  warnOfUnknown('follow', options, FOLLOW_OPTIONS);
  const { tail, filter, url, token, view, transport, awaitHandler, wait } = options;
  const onGap = options.onGap ?? (gap => console.warn(`events of '${stream}' are missing`, gap));
  const onSearched = options.onSearched ?? (search => search.next && console.warn(`older events of '${stream}' weren't searched`, search));
  const onState = options.onState ?? ((state, problem) => {
    if (state === 'ended' && problem?.type !== FINISHED) console.error(`following '${stream}' ended: ${problem?.detail ?? problem?.title}`, problem);
    else if (problem?.type === NO_CONNECTION) console.error(`following '${stream}' waits: ${problem.detail}`, problem);
  });
  const subscription = { cursor: options.after, close: () => { closed = true; disconnect(); } };
  const backlog = inOrder();
  /** Ends the connection or the pause before the next one. */
  let disconnect = () => {};
  let closed = false;
  let greeted = false;
  let wasFull = false;
  let failures = 0;
  let socketsWork = false;
  /** True once the stream was found absent. The server then waits for it, unless it refuses to. Then this side looks again and again. */
  let wasAbsent = false;
  let serverWaits = true;

  /** Runs a step at once, or with `awaitHandler` behind the steps before it. */
  function inTurn(step, chars) {
    if (awaitHandler) backlog.add(() => closed || step(), chars);
    else step();
  }

  function end(problem) {
    if (closed) return;
    subscription.close();
    tell(onState, 'ended', problem);
  }

  const asksToWait = () => wasAbsent && serverWaits && !greeted;

  function connect() {
    const trySocket = socketsWork || (failures % 2 === 0 && typeof WebSocket === 'function');
    const bySocket = transport ? transport === 'websocket' : trySocket;
    const start = subscription.cursor ? { after: subscription.cursor } : { tail };
    const address = addressOf(url, stream, bySocket ? 'subscribe' : 'events', { ...start, view, filter, wait: asksToWait() || undefined });
    let heard = true;
    let answered = false;
    let problem;

    const receive = text => {
      const message = parse(text);
      heard = answered = true;
      // The message `finished` follows the finish.
      if (message.finish) return;
      if (message.type === 'finished') disconnect();
      if (message.type === 'error') problem = message;
      if (message.type === 'waiting') failures = 0;
      if (message.type === 'hello') {
        if (message.stream !== stream && stream.includes?.('/')) return end(renamed(stream, message.stream));
        failures = 0;
        greeted = true;
        socketsWork ||= bySocket;
      }
      inTurn(() => deliver(message), text.length);
      if (backlog.chars > BACKLOG_CHARS_MAX) {
        disconnect();
        inTurn(connect, 0);
      }
    };

    const lost = failure => {
      disconnect();
      inTurn(() => reconnect(problem ?? failure), 0);
    };

    const cut = (bySocket ? openSocket : openEventStream)(address, token, receive, lost);
    const watch = setInterval(() => {
      if (!heard) lost(bySocket || answered || !globalThis.location ? undefined : noConnection("the server doesn't answer, or other tabs"));
      heard = false;
    }, SILENCE_MS);
    disconnect = () => {
      disconnect = () => {};
      clearInterval(watch);
      cut();
    };
  }

  /** Hands a message to the program, and moves the cursor. */
  function deliver(message) {
    const type = message.type ?? 'event';
    const handler = { event: onEvent, gap: onGap, finished: ({ reason }) => options.onFinish?.(reason) }[type];
    const state = { hello: 'open', caught_up: 'live', fell_behind: 'open' }[type];
    const move = () => { subscription.cursor = message.cursor ?? subscription.cursor; };
    const endIfLast = () => type === 'finished' && end(finished(stream));
    if (handler && awaitHandler) {
      return (async () => handler(message))().then(move).then(endIfLast, cause => {
        const detail = `the handler failed at ${message.id ?? (type === 'gap' ? 'a gap' : 'the finish')}: ${cause?.message ?? cause}`;
        end({ type: `${PROBLEM}handler_failed`, title: 'Handler failed', detail, retryable: false, cause });
      });
    }
    move();
    if (handler) tell(handler, message);
    if (type === 'hello' && message.searched) tell(onSearched, { complete: message.complete, next: message.next, searched: message.searched });
    if (state) tell(onState, state);
    endIfLast();
  }

  /** Connects again after a pause, or ends if that makes no sense. */
  function reconnect(problem) {
    if (asksToWait() && problem?.status === 400) {
      serverWaits = false;
      return connect();
    }
    const awaited = wait && !greeted && problem?.status === 404 && problem.detail?.startsWith('there is no stream');
    // A subscription that has worked goes on trying, and one that may use a WebSocket tries that first.
    const crowdedOut = problem?.full && !greeted && (transport || wasFull);
    wasFull ||= problem?.full;
    if (crowdedOut || (!awaited && problem?.retryable === false && problem.status < 500)) return end(problem);
    if (awaited) {
      failures = 0;
      // All that the stream will have is newer than this call.
      if ((subscription.cursor || 'latest') === 'latest') subscription.cursor = 'earliest';
    }
    const lookMs = wasAbsent ? LOOK_MS : 0;
    wasAbsent ||= awaited;
    const timer = setTimeout(connect, awaited ? lookMs : problem?.retry_after_ms ?? pauseMs(failures++));
    disconnect = () => clearTimeout(timer);
    tell(onState, 'waiting', problem);
  }

  connect();
  return subscription;
}

/**
 * @typedef {object} AppendOptions
 * @property {string} [url] address of the server
 * @property {string} [token]
 * @property {number} [deadlineMs] no further try begins after this time; 30,000 by default, and 0 for a single try
 * @property {boolean} [keepalive] lets the request outlive its page, as a beacon does; browsers allow 64 kB
 * @property {string} [finish] finishes the stream behind the events, with this reason
 * @property {string} [finishAfterIdle] if this call creates the stream: the server finishes it after so long without an append, such as `5m`
 * @property {string} [expireAfter] if this call creates the stream: the server deletes it after so long without an append, such as `24h`
 */

/**
 * Appends one event, which may be any JSON value. Tries again after a failure that may pass, and the event is stored once however often it
 * is sent. The error of a rejection has `stored`: `no`, or `unknown` if the event may have been stored.
 *
 * @param {string} stream
 * @param {unknown} value
 * @param {AppendOptions} [options]
 * @returns {Promise<object>} the server's answer, with the `cursor` after the event
 */
export function append(stream, value, options = {}) {
  warnOfUnknown('append', options, APPEND_OPTIONS);
  return store(stream, 'application/json', () => JSON.stringify(value), options);
}

/**
 * Appends events next to each other, all or none. Tries again and fails as `append` does, and refuses an unknown option.
 *
 * @param {string} stream
 * @param {Iterable<unknown>} values 1 to 10,000 JSON values, together at most 16 MiB (the server's defaults)
 * @param {AppendOptions} [options]
 * @returns {Promise<object>} the server's answer, with `count` and the `cursor` after the last event
 */
export function appendAll(stream, values, options = {}) {
  const [unknown] = unknownIn(options, APPEND_OPTIONS);
  if (unknown) return Promise.reject(unusable(unknown));
  return store(stream, 'application/x-ndjson', () => linesOf(values, options.finish !== undefined), options);
}

/**
 * Finishes a stream for good: it takes no more events, and its followers and workers end. A stream that is finished already keeps its
 * reason. Tries again and fails as `appendAll` does.
 *
 * @param {string} stream
 * @param {string} [reason] any text of up to 200 bytes
 * @param {AppendOptions} [options]
 * @returns {Promise<object>} the server's answer, with the last `cursor`
 */
export function finish(stream, reason = 'done', options = {}) {
  return appendAll(stream, [], { ...options, finish: reason });
}

/**
 * Gets the newest events, oldest first. To go on from there, follow the stream after the `cursor`.
 *
 * With a `filter`, the server may stop before it has found `n` matches. The answer then isn't `complete`, and has `next`. A call with that
 * as `before` finds the older matches, however long that takes. Its `cursor` is the oldest place that was looked at.
 *
 * @param {string} stream
 * @param {number} [n]
 * @param {{url?: string, token?: string, view?: 'live' | 'sealed', filter?: string, before?: string, signal?: AbortSignal}} [options]
 * @returns {Promise<{events: object[], complete: boolean, cursor: string, missing_members?: number[], next?: string | null, gaps?: object[],
 *     searched?: {events: number, at?: number}, finished?: true}>}
 */
export async function tail(stream, n = 10, { url, token, view, filter, before, signal } = {}) {
  const address = before
    ? addressOf(url, stream, 'events', { order: 'desc', before, limit: n, on_gap: 'continue', view, filter })
    : addressOf(url, stream, 'tail', { n, view, filter });
  const answer = await ask(address, token, { headers: { Accept: 'application/x-ndjson' }, signal });
  const lines = (await answer.text()).trimEnd().split('\n').map(parse);
  const { type, ...end } = lines.pop();
  if (type !== 'end') throw Object.assign(new Error(end.detail ?? 'the answer was cut off'), type === 'error' && end);
  if (!before) return { events: lines, ...end };
  const gaps = lines.reverse().filter(line => line.type === 'gap');
  return { events: lines.filter(line => !line.type), ...end, complete: end.complete && gaps.length === 0, next: null, gaps };
}

// ---- consumer groups

/** Thrown by the handler of `consume` for an event that no further try can help. The event becomes a dead letter at once. */
export class Rejection extends Error {}

/**
 * Works as one consumer of a group, which is created if need be. Calls `onEvent` for one event at a time. Returning acknowledges the event;
 * throwing releases it, so that it comes again after a growing delay. Held events are extended while the handler works. The worker waits for
 * a stream that doesn't exist, and goes on when the server restarts. It ends once the group has handled all events of a finished stream.
 *
 * @param {string} stream
 * @param {string} name name of the group
 * @param {(event: object) => unknown} onEvent may return a promise
 * @param {object} [options]
 * @param {string} [options.consumer] a name that no other running worker of the group has; by default a random one
 * @param {number} [options.max] most events that are taken at once; 1 by default
 * @param {object} [options.settings] those of the group, with `after` as the start of a new one
 * @param {string} [options.url] address of the server
 * @param {string} [options.token]
 * @param {(event: object, failure: unknown) => void} [options.onFailed] told when the handler throws; by default a warning in the console
 * @param {(gap: object) => void} [options.onGap] told when the group passes missing events; by default a warning in the console
 * @param {() => void} [options.onFinish] told when the stream is finished, and each event is acknowledged or dead. `onState` then gets
 *     `ended`, with a problem of the type `finished`
 * @param {(state: 'open' | 'waiting' | 'ended', problem?: object) => void} [options.onState] `waiting`: tries again soon; `ended`: never does
 * @returns {{consumer: string, done: Promise<void>, close: () => Promise<void>}} `done` settles when the worker has ended, and rejects unless
 *     it was closed or the stream is finished. `close` lets the handler finish, and gives the other events back
 * @throws {TypeError} for an unknown option
 */
export function consume(stream, name, onEvent, options = {}) {
  const known = ['consumer', 'max', 'settings', 'url', 'token', 'onFailed', 'onGap', 'onFinish', 'onState'];
  const [unknown] = unknownIn(options, known);
  if (unknown) throw unusable(`${unknown}. 'after' and 'filter' belong into 'settings'`);
  let warned = false;
  const { url, token, max = 1, consumer = `worker-${Math.random().toString(36).slice(2)}` } = options;
  const onFailed = options.onFailed ?? ((event, failure) => console.warn(`event ${event.id} of '${stream}' failed`, failure));
  const onGap = options.onGap ?? (gap => console.warn(`group '${name}' has missed events of '${stream}'`, gap));
  const onState = options.onState ?? ((state, problem) => {
    if (state === 'ended' && problem?.type !== FINISHED) console.error(`consuming '${stream}' ended`, problem);
    if (state === 'waiting' && !warned) console.warn(`consuming '${stream}' waits, and tries again`, problem);
    warned = state === 'waiting';
  });
  const verbs = group(stream, name, { url, token });
  const closing = new AbortController();
  /** The events of the last take: those without an outcome, and the ids of those that are done, but not acknowledged. */
  let held = { open: [], done: [] };
  /** The consumer may hold events of an earlier run, or of a lost answer. An ordered group would give it later ones first. */
  let mayHoldUnseen = options.consumer !== undefined;
  let connected = false;
  let extending;

  /** Makes a call until it succeeds. Throws if that makes no sense, or the worker is closed. */
  async function persist(call, passes = mayPass) {
    for (let failures = 0; ; failures++) {
      try {
        const result = await call();
        if (!connected) tell(onState, 'open');
        connected = true;
        return result;
      } catch (failure) {
        if (closing.signal.aborted || !(passes(failure) || failure.status >= 500)) throw failure;
        connected = false;
        tell(onState, 'waiting', failure);
        await sleep(failure.status === 404 ? LOOK_MS : pauseMs(failures), closing.signal);
        closing.signal.throwIfAborted();
      }
    }
  }

  async function acknowledge(events) {
    const ids = new Set(events.done);
    if (ids.size > 0) await verbs.ack([...ids]);
    events.done = events.done.filter(id => !ids.has(id));
  }

  async function extend(events) {
    if (events.open.length === 0) return;
    const lost = new Set((await verbs.extend(consumer, events.open.map(event => event.id))).ignored);
    events.open = events.open.filter(event => !lost.has(event.id));
  }

  const giveBack = events => events.length > 0 && verbs.release(consumer, events.map(event => event.id), '0s');

  /** Only a take that doesn't wait carries acknowledgements, so that their answer comes at once. */
  async function take(idle) {
    if (mayHoldUnseen) {
      await acknowledge(held);
      await giveBack((await verbs.pending({ consumer, limit: 10_000 })).events.filter(event => event.state === 'held'));
    }
    mayHoldUnseen = true;
    const taken = await verbs.take(consumer, idle ? { max, waitMs: TAKE_WAIT_MS, signal: closing.signal } : { max, ack: held.done });
    mayHoldUnseen = false;
    return taken;
  }

  async function handle(event) {
    const leave = () => { held.open = held.open.filter(other => other !== event); };
    try {
      await onEvent(event);
      leave();
      held.done.push(event.id);
    } catch (failure) {
      tell(onFailed, event, failure);
      // In an ordered group, a release makes all held events due. So those before it are acknowledged first, and those behind it dropped.
      await persist(async () => {
        await acknowledge(held);
        await (failure instanceof Rejection ? verbs.reject(consumer, [event.id], reasonOf(failure)) : verbs.release(consumer, [event.id]));
        leave();
        await extend(held);
      });
    }
  }

  async function work() {
    const settings = { ...options.settings };
    const joined = await persist(() => verbs.create(settings), failure => {
      const awaited = failure.status === 404 && failure.detail?.startsWith('there is no stream');
      // All that the stream will have is newer than this call.
      if (awaited && settings.after === 'latest') settings.after = 'earliest';
      return awaited || mayPass(failure);
    });
    const [, amount = Infinity, unit] = /^(\d+)(ms|s)$/.exec(joined.settings.ack_wait) ?? [];
    let keeping;
    extending = setInterval(() => {
      // A failure is tried again with the next round, and one that lasts ends the work.
      if (held.open.length > 0) keeping ??= Promise.allSettled([extend(held), acknowledge(held)]).then(() => { keeping = undefined; });
    }, Math.min(EXTEND_MS_MAX, amount * (unit === 's' ? 1_000 : 1) / 3));
    for (let idle = false; !closing.signal.aborted;) {
      const { events, gaps, more, finished: isOver } = await persist(() => take(idle));
      held = { open: events, done: [] };
      gaps.forEach(gap => tell(onGap, gap));
      if (isOver && events.length === 0) {
        if (options.onFinish) tell(options.onFinish);
        return tell(onState, 'ended', finished(stream));
      }
      idle = events.length === 0 && !more;
      while (held.open.length > 0 && !closing.signal.aborted) await handle(held.open[0]);
    }
  }

  const working = work();
  const ended = working.catch(problem => closing.signal.aborted || tell(onState, 'ended', problem)).then(async () => {
    clearInterval(extending);
    // Events that don't reach the server now are due after `ack_wait`.
    await acknowledge(held).then(() => giveBack(held.open)).catch(() => {});
  });
  const done = ended.then(() => (closing.signal.aborted ? undefined : working)).then(() => {});
  done.catch(() => {}); // `onState` has told of the failure
  return { consumer, done, close: () => { closing.abort(); return ended; } };
}

/**
 * The verbs of one consumer group, which may not exist yet. Each makes one try, and gives the server's answer.
 *
 * @param {string} stream
 * @param {string} name name of the group
 * @param {{url?: string, token?: string}} [options]
 */
export function group(stream, name, { url, token } = {}) {
  if (['', '.', '..'].includes(name)) throw unusable(`no group can have the name '${name}'`);
  addressOf(url, stream, 'groups'); // throws at once if the option 'url' is wrong
  const send = async (method, verb, { body, query, waitMs = 0, signal } = {}) => {
    const address = addressOf(url, stream, `groups/${encodeURIComponent(name)}${verb}`, query);
    const abort = new AbortController();
    const stop = () => abort.abort(signal.reason);
    signal?.throwIfAborted();
    signal?.addEventListener('abort', stop);
    const timer = setTimeout(() => abort.abort(new Error(`no answer in time from ${address.origin}`)), ANSWER_MS + waitMs);
    try {
      const content = body && { headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) };
      return await (await ask(address, token, { method, ...content, signal: abort.signal })).text();
    } finally {
      clearTimeout(timer);
      signal?.removeEventListener('abort', stop);
    }
  };
  const post = (verb, body) => send('POST', `/${verb}`, { body }).then(JSON.parse);
  return {
    create: (settings = {}) => send('PUT', '', { body: settings }).then(JSON.parse),
    show: () => send('GET', '').then(JSON.parse),
    move: after => post('move', { after }),
    delete: async () => { await send('DELETE', ''); },
    take: (consumer, { max, waitMs = 0, ack, signal } = {}) =>
      send('POST', '/take', { body: { consumer, max, wait: `${waitMs}ms`, ack }, waitMs, signal }).then(parseTaken),
    ack: ids => post('ack', { ids }),
    release: (consumer, ids, delay) => post('release', { consumer, ids, delay }),
    extend: (consumer, ids) => post('extend', { consumer, ids }),
    reject: (consumer, ids, reason) => post('reject', { consumer, ids, reason }),
    retry: ids => post('retry', { ids }),
    pending: query => send('GET', '/pending', { query }).then(JSON.parse),
  };
}

/**
 * Reads the answer to a take. Each event is cut out of the text, so that it has `raw`.
 *
 * @param {string} text
 * @returns {{events: object[], gaps: object[], more?: true, finished?: true}}
 */
function parseTaken(text) {
  const events = [];
  for (let at = 0, depth = 0, start = 0; at < text.length; at++) {
    const char = text[at];
    if (char === '"') {
      for (at++; at < text.length && text[at] !== '"'; at++) at += text[at] === '\\' ? 1 : 0;
    } else if (char === '{' || char === '[') {
      if (++depth === 3) start = at;
    } else if (char === '}' || char === ']') {
      if (--depth === 2) events.push(parse(text.slice(start, at + 1)));
      if (depth === 1) return { ...JSON.parse(`{"events":[${text.slice(at)}`), events };
    }
  }
  throw new Error('the answer was cut off');
}

/**
 * @param {Error} rejection
 * @returns {string} its message in the form that the server takes
 */
function reasonOf({ message }) {
  const bytes = new Uint8Array(REASON_BYTES_MAX);
  const { written } = new TextEncoder().encodeInto(message.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, ' '), bytes);
  return new TextDecoder().decode(bytes.subarray(0, written));
}

/**
 * @param {number} ms
 * @param {AbortSignal} signal ends the sleep early
 * @returns {Promise<void>}
 */
function sleep(ms, signal) {
  return new Promise(resolve => {
    const wake = () => {
      clearTimeout(timer);
      signal.removeEventListener('abort', wake);
      resolve();
    };
    const timer = setTimeout(wake, ms);
    signal.addEventListener('abort', wake);
  });
}

// ---- appends

/**
 * @param {Iterable<unknown>} values
 * @param {boolean} mayBeEmpty
 * @returns {string} one line of JSON for each value
 */
function linesOf(values, mayBeEmpty) {
  if (typeof values === 'string' || !values?.[Symbol.iterator]) throw new TypeError('appendAll takes an array of values');
  const lines = Array.from(values, value => JSON.stringify(value));
  if (lines.length === 0 && !mayBeEmpty) throw new RangeError('there is nothing to append');
  if (lines.includes(undefined)) throw new TypeError(`the value at index ${lines.indexOf(undefined)} isn't JSON`);
  return lines.join('\n');
}

/**
 * Sends an append until it is stored, refused for good, or out of time.
 *
 * @param {string} stream
 * @param {string} type media type of the body
 * @param {() => string} encode makes the body
 * @param {AppendOptions} options
 * @returns {Promise<object>}
 */
async function store(stream, type, encode, { url, token, deadlineMs = APPEND_DEADLINE_MS, keepalive, finish, finishAfterIdle, expireAfter }) {
  const until = Date.now() + deadlineMs;
  let stored = 'no';
  let producer;
  try {
    const address = addressOf(url, stream, 'events', { finish, finish_after_idle: finishAfterIdle, expire_after: expireAfter });
    const body = encode();
    if (body === undefined && finish !== undefined) throw new TypeError("the value isn't JSON");
    producer = await takeProducer(address.origin);
    // Each append has an epoch of its own. So the server also refuses a late copy of an append that was given up.
    let identity = { 'Producer-Id': producer.id, 'Producer-Epoch': `${producer.epoch++}`, 'Producer-Seq': '0' };
    for (let failures = 0; ; failures++) {
      try {
        const signal = AbortSignal.timeout(ANSWER_MS + Math.ceil((body?.length ?? 0) / SLOW_CHARS_PER_MS));
        const headers = { 'Content-Type': type, ...identity };
        return await acknowledgementIn(await ask(address, token, { method: 'POST', headers, body, signal, keepalive }));
      } catch (failure) {
        if (mayHaveStored(failure)) stored = 'unknown';
        if (failure.type === `${PROBLEM}too_many_producers` && identity && stored === 'no') {
          // The stream has no place to remember this writer. Without one, the append is sent again only while nothing can be stored.
          identity = undefined;
          continue;
        }
        const left = until - Date.now();
        const pause = Math.min(failure.retry_after_ms ?? 0, left / 2) + pauseMs(failures) / 5;
        if (!mayPass(failure) || !(pause < left) || (!identity && stored !== 'no')) throw failure;
        await new Promise(resolve => setTimeout(resolve, pause));
        // A page may have slept for longer than the server remembers.
        if (Date.now() > until + ANSWER_MS) throw failure;
      }
    }
  } catch (failure) {
    const error = failure instanceof Error && !(failure instanceof DOMException) ? failure : new Error(failure?.message, { cause: failure });
    if (stored === 'unknown') error.message += '; the events may have been stored';
    throw Object.assign(error, { stored });
  } finally {
    producer?.release();
  }
}

/**
 * Status 200 alone proves nothing: after a redirect with 301, 302 or 303, fetch sends a GET, and another server may accept anything.
 *
 * @param {Response} answer to an append, with a status of success
 * @returns {Promise<object>} the server's acknowledgement; rejects if the answer isn't one
 */
async function acknowledgementIn(answer) {
  const text = await answer.text();
  let fields;
  try {
    fields = JSON.parse(text);
  } catch (cut) {
    if (/json/.test(answer.headers.get('Content-Type'))) throw cut;
  }
  if (typeof fields?.first === 'string' && typeof fields.last === 'string' && fields.count > 0) return fields;
  const stored = answer.redirected && Array.isArray(fields?.events) ? 'no' : 'unknown';
  throw Object.assign(new Error(`the answer isn't an acknowledgement of Tidemark${redirectOf(answer)}`), { retryable: false, stored });
}

/**
 * @param {any} failure of one try
 * @returns {boolean} true unless it is certain that this try stored nothing
 */
function mayHaveStored(failure) {
  if (failure.stored) return failure.stored !== 'no';
  // Only Node.js tells that no connection was made.
  return failure.status ? failure.status >= 500 : !['ECONNREFUSED', 'ENOTFOUND'].includes(failure.cause?.code);
}

/**
 * @param {any} failure of one try: a problem of the server, a status of a proxy, or an error of the network
 * @returns {boolean} true if a later try can succeed
 */
function mayPass(failure) {
  return !failure.full && (failure.retryable ?? (!failure.status || [408, 429, 502, 503, 504].includes(failure.status)));
}

/** @typedef {{id: string, epoch: number, release: () => void}} Producer A writer as the server knows it, for one append at a time. */

/** @type {Map<string, {made: number, idle: Producer[], waiting: ((producer: Producer) => void)[]}>} */
const producers = new Map();

/**
 * Lends a producer. They are used again and again, because a stream remembers only so many.
 *
 * @param {string} origin
 * @returns {Producer | Promise<Producer>}
 */
function takeProducer(origin) {
  if (!producers.has(origin)) producers.set(origin, { made: 0, idle: [], waiting: [] });
  const pool = producers.get(origin);
  if (pool.idle.length > 0) return pool.idle.pop();
  if (pool.made === PRODUCERS_MAX) return new Promise(resolve => pool.waiting.push(resolve));
  pool.made++;
  const random = globalThis.crypto?.getRandomValues(new Uint32Array(4)) ?? [Date.now(), Math.random(), Math.random()];
  const release = () => pool.waiting.length > 0 ? pool.waiting.shift()(producer) : pool.idle.push(producer);
  const producer = { id: `js-${random.join('-')}`, epoch: 0, release };
  return producer;
}

// ---- what all calls share

/**
 * @param {number} failures number of failures before this one
 * @returns {number} the pause before the next try, which grows, and differs from client to client
 */
function pauseMs(failures) {
  return Math.min(FIRST_PAUSE_MS * 2 ** failures, LAST_PAUSE_MS) * (0.5 + Math.random() / 2);
}

/**
 * A queue of steps. Each begins when the promise of the one before has settled.
 *
 * @returns {{chars: number, add: (step: () => unknown, chars: number) => void}} `chars` is the size of all steps that haven't ended
 */
function inOrder() {
  let last = Promise.resolve();
  const queue = {
    chars: 0,
    add(step, chars) {
      queue.chars += chars;
      last = last.then(step).finally(() => { queue.chars -= chars; });
    },
  };
  return queue;
}

/**
 * @param {string} meant
 * @param {string} reached
 * @returns {object} the problem of a subscription that a proxy has led to another stream
 */
function renamed(meant, reached) {
  const detail = `stream '${meant}' was asked for, but '${reached}' answers; a proxy must pass the path on as it is, without decoding %2F`;
  return { title: 'Bad request', status: 400, detail, retryable: false };
}

/**
 * @param {string} stream
 * @returns {object} the reason why a subscription or a worker ends with its stream
 */
function finished(stream) {
  return { type: FINISHED, title: 'Finished', detail: `stream '${stream}' is finished`, retryable: false };
}

/**
 * @param {string} users the beginning of a sentence: who keeps the connections
 * @returns {Error} the problem of a request for which the browser has no connection left
 */
function noConnection(users) {
  const detail = `${users} keep all ${BROWSER_CONNECTIONS} connections that a browser opens to one server;`
    + ' follow by WebSocket, close a subscription, or put a proxy with HTTP/2 in front';
  return Object.assign(new Error(detail), { type: NO_CONNECTION, title: 'Too many event streams', detail });
}

/** @type {Set<URL>} the addresses of the event streams that are open */
const eventStreams = new Set();

/**
 * Fetches, but fails where a browser would queue the request behind this page's event streams for ever. Their number alone doesn't tell,
 * because HTTP/2 allows many more. So a second request, which the server always answers at once, has to be stuck too.
 *
 * @param {URL} address
 * @param {RequestInit} request
 * @returns {Promise<Response>}
 */
async function fetchUnlessStuck(address, request) {
  if (!globalThis.location) return fetch(address, request);
  const abort = new AbortController();
  request.signal?.throwIfAborted();
  request.signal?.addEventListener('abort', () => abort.abort(request.signal.reason));
  const isFull = () => [...eventStreams].filter(open => open.origin === address.origin).length >= BROWSER_CONNECTIONS;
  const isSilent = () => fetch(new URL('../../../health/live', address), { signal: AbortSignal.timeout(STUCK_MS) })
    .then(() => false, failure => failure.name === 'TimeoutError');
  let waits = true;
  const watch = setInterval(async () => {
    if (isFull() && await isSilent() && isFull() && waits) abort.abort(Object.assign(noConnection("this page's event streams"), { full: true }));
  }, STUCK_MS);
  try {
    return await fetch(address, { ...request, signal: abort.signal });
  } finally {
    waits = false;
    clearInterval(watch);
  }
}

function addressOf(url = HOME, stream, path, query = {}) {
  if (!url) throw new TypeError("the option 'url' is missing: the address of the server");
  const below = `v1/streams/${encodeURIComponent(stream)}/${path}`;
  let address;
  try {
    address = new URL(below, url.endsWith('/') ? url : url + '/');
  } catch {
    // The original error may quote a password.
    throw unusable(NO_URL);
  }
  for (const [name, value] of Object.entries(query)) {
    if (value !== undefined) address.searchParams.set(name, value);
  }
  return address;
}

/** Reads a message. `raw` is the exact text of the payload, JSON or not: JSON.parse rounds numbers above 2^53. `data` always comes last. */
function parse(text) {
  const message = JSON.parse(text);
  const data = text.indexOf(',"data":');
  return Object.defineProperty(message, 'raw', { value: data < 0 ? message.text ?? damagedText(message) : text.slice(data + 8, -1) });
}

/**
 * @param {{content_type?: string, base64?: string}} event
 * @returns {string | undefined} a payload of text that isn't UTF-8, with U+FFFD for each bad byte
 */
function damagedText({ content_type: type, base64 }) {
  if (base64 === undefined || !/^text\//i.test(type)) return undefined;
  return new TextDecoder().decode(Uint8Array.from(atob(base64), char => char.charCodeAt(0)));
}

/** Calls back. An exception is reported as any other of the page, and nothing is missed because of it. */
function tell(callback, ...what) {
  try {
    callback(...what);
  } catch (e) {
    queueMicrotask(() => { throw e; });
  }
}

/**
 * @param {string} message never quotes an option, which may hold a secret
 * @returns {TypeError} the failure of a request that can't be sent
 */
function unusable(message) {
  return Object.assign(new TypeError(message), { retryable: false, stored: 'no' });
}

/**
 * @param {object} options
 * @param {string[]} known
 * @returns {string[]} a message for each option that isn't known
 */
function unknownIn(options, known) {
  const unknown = Object.keys(options ?? {}).filter(option => !known.includes(option));
  return unknown.map(option => `there is no option '${option}'; allowed are ${known.join(', ')}`);
}

/** The warnings of unknown options that were written. */
const warned = new Set();

/**
 * Warns once of each unknown option. `follow` and `append` don't refuse one, because working programs pass them objects with other fields.
 *
 * @param {string} call name of the function
 * @param {object} options
 * @param {string[]} known
 */
function warnOfUnknown(call, options, known) {
  for (const warning of unknownIn(options, known).map(unknown => `${call}() ignores an option: ${unknown}`)) {
    if (!warned.has(warning)) console.warn(warning);
    warned.add(warning);
  }
}

/**
 * @param {Response} answer
 * @returns {string} the end of a message, which names a redirect; empty if there was none
 */
function redirectOf(answer) {
  return answer.redirected ? `; the request was redirected to ${answer.url}, so correct the option 'url'` : '';
}

/** Sends a request. Throws an error with the fields of the server's problem if it is refused. */
async function ask(address, token, request) {
  // fetch refuses these with the same error as a broken connection.
  if (!/^https?:$/.test(address.protocol)) throw unusable(NO_URL);
  if (address.username || address.password) throw unusable("the option 'url' has a user or a password; use the option 'token'");
  if (/[^\t -~\x80-\xff]/.test(`${token}`.replace(/[\r\n\t ]+$/, ''))) throw unusable("the option 'token' has characters that no token has");
  const headers = { ...request.headers, ...(token && { Authorization: `Bearer ${token}` }) };
  // A proxy that decodes %2F and tidies the path makes another name of one like 'a/' or 'a/../b'. This header lets the server notice.
  const name = /.*\/v1\/streams\/([^/]*)\//.exec(address.pathname)?.[1] ?? address.pathname.split('/').at(-2);
  if (/(^|%2F)\.{0,2}(%2F|$)/.test(name)) headers['Tidemark-Stream'] = name;
  const answer = await fetchUnlessStuck(address, { ...request, headers }).catch(failure => {
    throw failure?.cause?.message === 'bad port' ? unusable(`fetch refuses port ${address.port}; let the server use another`) : failure;
  });
  if (answer.ok) return answer;
  const problem = { status: answer.status, ...await answer.json().catch(() => ({})) };
  const seconds = Number(answer.headers.get('Retry-After'));
  if (seconds > 0 && request.method === 'POST') problem.retry_after_ms ??= seconds * 1_000;
  throw Object.assign(new Error((problem.detail ?? `status ${answer.status} of ${address}`) + redirectOf(answer)), problem);
}

// The two ways to follow. Each gives the text of every message to `receive`, calls `lost` once the connection has ended, unless it was cut, and
// returns a function that cuts it.

function openSocket(address, token, receive, lost) {
  address.protocol = address.protocol.replace('http', 'ws');
  const socket = new WebSocket(address, token ? ['tidemark.v1', `bearer.${token}`] : ['tidemark.v1']);
  socket.onmessage = ({ data }) => receive(data);
  socket.onclose = () => lost();
  return () => {
    socket.onmessage = socket.onclose = null;
    socket.close();
  };
}

/** Reads Server-Sent Events with `fetch`, because an `EventSource` can't show a token. */
function openEventStream(address, token, receive, lost) {
  const abort = new AbortController();
  const read = async () => {
    const answer = await ask(address, token, { headers: { Accept: 'text/event-stream' }, signal: abort.signal });
    eventStreams.add(address);
    const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
    let rest = '';
    for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
      const lines = (rest + piece.value).split('\n');
      rest = lines.pop();
      for (const line of lines) {
        if (line.startsWith('data: ') && !abort.signal.aborted) receive(line.slice(6));
      }
    }
  };
  read().finally(() => eventStreams.delete(address)).then(() => undefined, failure => failure).then(failure => abort.signal.aborted || lost(failure));
  return () => abort.abort();
}
