// Follows a stream over any break of the connection.
import { NO_CONNECTION, noSpareConnection } from './connections.js';
import { Crowd } from './crowds.js';
import { parse } from './messages.js';
import { isTidemarks } from './network.js';
import { checkTimeLimit, nameOf, optionsOf } from './options.js';
import { endOf, errorOf, FINISHED, isAbsence, problemOf, tell } from './problems.js';
import { addressOf } from './requests.js';
import { LOOK_MS, pauseMs, sleep } from './retries.js';
import { SilenceWatch, whenOnline } from './silence.js';
import { pauseAfterRefusal, recheckMs, sourceOf, tokenFailure, whenRenewed } from './tokens.js';
import { openConnection } from './transports.js';

/** @import * as Api from '../../../../../packaging/npm/tidemark.js' */

/** Characters of messages that may wait for a handler. Above this the connection is cut, and made again when the handler has caught up. */
const BACKLOG_CHARS_MAX = 2 << 20;
const FOLLOWED_BATCH_MAX = 1_000;
/** After so long, a follower with a token warns that its stream may be refused rather than absent. The server doesn't say which. */
const DOUBT_MS = 3_000;
export const FOLLOW_OPTIONS = ['after', 'tail', 'filter', 'newestBy', 'onSearched', 'awaitHandler', 'wait', 'onFinish', 'url', 'token', 'view', 'transport',
  'onGap', 'onState', 'waitMs', 'useFetch'];

/** @type {typeof Api.follow} */
export function follow(stream, onEvent, given) {
  return followIn(crowdFor(given), stream, onEvent, given);
}

/** @type {typeof Api.followBatches} */
export function followBatches(stream, onBatch, given) {
  const options = { ...optionsOf(given, FOLLOW_OPTIONS), awaitHandler: true, onFinish: given?.onFinish?.bind(given) };
  return followIn(crowdFor(given), stream, onBatch, options, undefined, true);
}

/** @param {Api.FollowOptions | undefined} given */
function crowdFor(given) {
  const { url, token, transport } = optionsOf(given, FOLLOW_OPTIONS);
  return transport ? new Crowd(url, token, 'never') : Crowd.of(url, token);
}

/**
 * @param {Crowd} crowd has the token
 * @param {string} stream
 * @param {(eventOrBatch: any) => unknown} onEvent
 * @param {Api.FollowOptions | undefined} given
 * @param {() => void} [onClose]
 * @param {boolean} [takesBatches] true if `onEvent` gets lists of events
 * @returns {Api.Subscription}
 */
export function followIn(crowd, stream, onEvent, given, onClose, takesBatches) {
  const options = optionsOf(given, FOLLOW_OPTIONS);
  const name = nameOf(stream);
  const { tail, filter, newestBy, url, view, transport, awaitHandler, waitMs, wait = waitMs !== undefined } = options;
  checkTimeLimit('waitMs', waitMs, 0);
  const { onGap } = options;
  const onSearched = options.onSearched ?? (search => (search.next || (newestBy && !search.complete))
    && console.warn(`older events of '${stream}' weren't searched`, search));
  const onState = options.onState ?? ((state, problem) => {
    if (state === 'ended' && problem?.type !== FINISHED) console.error(`following '${stream}' ended: ${problem?.detail ?? problem?.title}`, problem);
    else if (problem?.type === NO_CONNECTION) console.error(`following '${stream}' waits: ${problem.detail}`, problem);
    else if (state === 'waiting' && problem?.status && !isTidemarks(problem)) warnOfOutage(problem);
  });
  const subscription = { cursor: options.after, close };
  const backlog = inOrder();
  /** Ends the connection or the pause before the next one. */
  let disconnect = () => {};
  /** @type {Api.TidemarkEvent[] | undefined} the batch that waits for the handler, and still takes events */
  let batch;
  let closed = false;
  let greeted = false;
  let wasFull = false;
  let failures = 0;
  let socketsWork = false;
  const silence = new SilenceWatch();
  /** True from the silence of a WebSocket until the follower has caught up. An event stream shows the bytes of a large event as they come. */
  let needsBytes = false;
  let hasWarned = false;
  /** True once the stream was found absent. The server then waits for it, unless it refuses to. Then this side looks again and again. */
  let wasAbsent = false;
  let serverWaits = true;
  let stopWaiting = () => {};
  /** The refusals of tokens since the server has accepted one. */
  let refusals = 0;
  /** @type {Promise<string | undefined> | undefined} a function's token at the last try */
  let shown;
  const beganMs = performance.now();
  let recheckAtMs = beganMs;
  /** Counts the calls of `renewToken`. Messages that came before one aren't delivered after it. */
  let renewals = 0;
  const stopListening = whenRenewed(token => {
    if (token !== crowd.token) return;
    renewals++;
    // All followers must leave a shared connection before the first comes back.
    connectAfter(0);
  });

  function close() {
    if (closed) return;
    closed = true;
    stopWaiting();
    stopListening();
    disconnect();
    crowd.count(-1);
    onClose?.();
  }

  /**
   * Runs a step at once, or with `awaitHandler` behind the steps before it.
   *
   * @param {() => unknown} step
   * @param {number} chars
   */
  function inTurn(step, chars) {
    const before = renewals;
    if (awaitHandler) backlog.add(() => closed || renewals !== before || step(), chars);
    else step();
  }

  /**
   * Queues a message. An event joins the last batch, until the handler gets that.
   *
   * @param {any} message
   * @param {number} chars
   */
  function queueMessage(message, chars) {
    if (!takesBatches || (message.type ?? 'event') !== 'event') {
      batch = undefined;
      return inTurn(() => deliver(message), chars);
    }
    if (!batch || batch.length === FOLLOWED_BATCH_MAX) {
      const events = batch = /** @type {Api.TidemarkEvent[]} */ ([]);
      // Messages that have already arrived are handled before a timer.
      inTurn(() => sleep(0), 0);
      inTurn(() => {
        if (batch === events) batch = undefined;
        return deliver({ id: events[0].id, cursor: events[events.length - 1].cursor }, events);
      }, 0);
    }
    batch.push(message);
    inTurn(() => {}, chars);
  }

  /** @param {Api.Problem} problem */
  function end(problem) {
    if (closed) return;
    subscription.close();
    tell(onState, 'ended', problem);
  }

  /** @param {Api.Problem} problem of a proxy that responds in the server's place */
  function warnOfOutage(problem) {
    if (!hasWarned) console.warn(`following '${stream}' waits, and tries again: ${problem.message}`);
    hasWarned = true;
  }

  /** @param {Api.Problem} absence */
  function beginWaiting(absence) {
    const limit = waitMs === undefined ? undefined : setTimeout(end, waitMs, { ...absence, detail: `${absence.detail}; waited ${waitMs} ms` });
    const doubt = crowd.token && !options.onState ? setTimeout(() => console.warn(`following '${stream}' waits: ${absence.detail}`), DOUBT_MS) : undefined;
    stopWaiting = () => [limit, doubt].forEach(timer => clearTimeout(timer));
  }

  /** The server doesn't wait for a stream that the token may not read. So a repeated 404 is a reason to ask for the next token. */
  function recheckIfDue() {
    if (performance.now() < recheckAtMs) return;
    recheckAtMs = performance.now() + recheckMs(performance.now() - beganMs);
    tryOtherToken(() => !closed && !greeted);
  }

  /**
   * Connects again if the function has another token, which may have the right to read.
   *
   * @param {() => boolean} isNeeded
   * @returns {Promise<boolean>}
   */
  async function tryOtherToken(isNeeded) {
    const before = renewals;
    const text = await sourceOf(crowd.token)?.otherThan(await shown);
    if (renewals !== before) return true;
    if (text === undefined || !isNeeded()) return false;
    connectAfter(0);
    crowd.show(text);
    return true;
  }

  /**
   * Ends the connection or the pause, and begins a pause that a new network cuts short.
   *
   * @param {number} ms
   */
  function connectAfter(ms) {
    disconnect();
    const resume = () => {
      disconnect();
      inTurn(connect, 0);
    };
    const timer = setTimeout(resume, ms);
    const ignoreNetwork = whenOnline(resume);
    disconnect = () => {
      clearTimeout(timer);
      ignoreNetwork();
    };
  }

  function noteAccepted() {
    const source = sourceOf(crowd.token);
    if (source) source.hasWorked = true;
    refusals = 0;
  }

  const asksToWait = () => wasAbsent && serverWaits && !greeted;
  const lacksRoute = (/** @type {boolean} */ bySocket) => crowd.shares === 'always' && crowd.isRefused(bySocket);

  function connect() {
    disconnect();
    batch = undefined;
    shown = sourceOf(crowd.token)?.current().catch(() => undefined);
    const hasSockets = typeof WebSocket === 'function';
    const trySocket = needsBytes ? failures % 2 === 0 : socketsWork || (failures % 2 === 0 && hasSockets);
    const bySocket = transport ? transport === 'websocket' : trySocket && !lacksRoute(true);
    silence.socketFellSilent = false;
    const start = subscription.cursor ? { after: subscription.cursor } : { tail };
    const query = { ...start, view, filter, newest_by: newestBy, wait: asksToWait() || undefined };
    const address = addressOf(url, stream, bySocket ? 'subscribe' : 'events', query);
    /** @type {Api.Problem | undefined} */
    let problem;
    /** @type {(() => void) | undefined} set while this event stream waits for a WebSocket that works */
    let withdraw;

    const awaitSocket = () => {
      if (bySocket || transport || !hasSockets || lacksRoute(true)) return;
      withdraw ??= crowd.probe.add({
        address: () => addressOf(url, stream, 'subscribe', { wait: query.wait }),
        move() {
          disconnect();
          failures = 0;
          inTurn(connect, 0);
        },
      });
    };

    /** @type {(message: any, chars: number) => void} */
    const receive = (message, chars) => {
      // The message `finished` follows the finish.
      if (message.finish) return;
      if (message.type === 'finished') disconnect();
      if (message.type === 'error') problem = message;
      else noteAccepted();
      if (message.type === 'waiting') {
        failures = 0;
        awaitSocket();
      }
      if (message.type === 'caught_up') {
        needsBytes = false;
        silence.noteCaughtUp();
        awaitSocket();
      }
      if (message.type === 'hello') {
        if (message.stream !== name && stream.includes?.('/')) return end(renamed(stream, message.stream));
        failures = 0;
        greeted = true;
        hasWarned = false;
        stopWaiting();
        socketsWork ||= bySocket;
        if (!needsBytes) awaitSocket();
      }
      queueMessage(message, chars);
      if (backlog.chars > BACKLOG_CHARS_MAX) {
        disconnect();
        inTurn(connect, 0);
      }
    };

    /** @type {(failure?: Api.Problem, socketFellSilent?: boolean) => void} */
    const lost = (failure, socketFellSilent) => {
      if (closed) return;
      disconnect();
      needsBytes ||= socketFellSilent ?? silence.socketFellSilent;
      inTurn(() => reconnect(problem ?? failure), 0);
    };

    const connectAlone = () => {
      const obstacle = lacksRoute(bySocket)
        ? errorOf('not_found', "the route /v1/subscribe isn't there; check the option 'url' and the proxy", { status: 404 })
        : !bySocket && !transport && noSpareConnection(address);
      if (obstacle) {
        const timer = setTimeout(lost, 0, obstacle);
        return () => clearTimeout(timer);
      }
      const own = openConnection(bySocket, address, crowd.token, {
        heard: () => watch.heard(),
        receive: text => receive(parse(text), text.length),
        lost(failure) {
          if ((problem ?? failure)?.status === 401) own.discardToken?.();
          lost(failure);
        },
      });
      const watch = silence.begin(bySocket, lost);
      return () => {
        watch.stop();
        own.cut();
      };
    };

    const refused = () => closed || inTurn(connect, 0);
    const cut = crowd.join(bySocket, { stream: name, query, address, receive, lost, refused }) ?? connectAlone();
    disconnect = () => {
      disconnect = () => {};
      withdraw?.();
      cut();
    };
  }

  /**
   * Hands a message to the program, and moves the cursor.
   *
   * @param {any} message
   * @param {Api.TidemarkEvent[]} [events] the batch that the message stands for
   */
  function deliver(message, events) {
    /** @type {string} */
    const type = message.type ?? 'event';
    if (type === 'gap' && !onGap) {
      // The cursor stays before the gap, so a follower that resumes there meets it again.
      return end({ ...problemOf('gap', `events of '${stream}' are missing (${message.reason}); the option 'onGap' follows on`), gap: message });
    }
    const handler = { event: onEvent, gap: onGap, finished: () => given?.onFinish?.(message.reason) }[type];
    const state = /** @type {const} */ ({ hello: 'open', caught_up: 'live', fell_behind: 'open' })[type];
    const move = () => { subscription.cursor = message.cursor ?? subscription.cursor; };
    const endIfLast = () => type === 'finished' && end(endOf(stream));
    if (handler && awaitHandler) {
      return (async () => handler(events ?? message))().then(move).then(endIfLast, cause => {
        const detail = `the handler failed at ${message.id ?? (type === 'gap' ? 'a gap' : 'the finish')}: ${cause?.message ?? cause}`;
        end({ ...problemOf('handler_failed', detail), cause });
      });
    }
    move();
    if (handler) tell(handler, message);
    if (type === 'hello' && message.searched) tell(onSearched, { complete: message.complete, next: message.next, searched: message.searched });
    if (state) tell(onState, state);
    endIfLast();
  }

  /**
   * Connects again after a pause, or ends if that makes no sense.
   *
   * @param {any} problem
   */
  function reconnect(problem) {
    const source = sourceOf(crowd.token);
    if (source && problem?.status === 403 && isTidemarks(problem) && refusals++ === 0) {
      tryOtherToken(() => !closed).then(found => found || end(problem));
      return;
    }
    if (source && problem?.status === 401 && source.wasMalformed) {
      problem = tokenFailure();
    } else if (source && problem?.status === 401) {
      const ms = pauseAfterRefusal(source, problem, ++refusals);
      if (ms === undefined) return end(problem);
      connectAfter(ms);
      return ms > 0 ? tell(onState, 'waiting', problem) : undefined;
    }
    if (asksToWait() && problem?.status === 400) {
      serverWaits = false;
      return connect();
    }
    const awaited = wait && !greeted && isAbsence(problem);
    // A subscription that has worked goes on trying, and one that may use a WebSocket tries that first.
    const crowdedOut = problem?.full && !greeted && (transport || wasFull);
    wasFull ||= problem?.full;
    if (crowdedOut || (!awaited && problem?.retryable === false && !(problem.status >= 500))) return end(problem);
    if (awaited) {
      if (crowd.token) problem.detail += ', or the token may not read it';
      if (wasAbsent) recheckIfDue();
      else beginWaiting(problem);
      noteAccepted();
      failures = 0;
      // All that the stream will have is newer than this call.
      if ((subscription.cursor || 'latest') === 'latest') subscription.cursor = 'earliest';
    }
    const lookMs = wasAbsent ? LOOK_MS : 0;
    wasAbsent ||= awaited;
    connectAfter(awaited ? lookMs : problem?.retry_after_ms ?? pauseMs(failures++));
    tell(onState, 'waiting', problem);
  }

  crowd.count(1);
  try {
    connect();
  } catch (failure) {
    close();
    throw failure;
  }
  return subscription;
}

/**
 * A queue of steps. Each begins when the promise of the one before has settled.
 *
 * @returns {{chars: number, add: (step: () => unknown, chars: number) => void}} `chars` is the size of all steps that haven't ended
 */
function inOrder() {
  /** @type {Promise<unknown>} */
  let last = Promise.resolve();
  /** @type {ReturnType<typeof inOrder>} */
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
  return { ...problemOf('bad_request', detail), status: 400 };
}
