// Cases for tidemark.js that run in Node.js and in a browser. Each gets the library, a stream's name, and options: `direct` for
// the server, `lossy` for a proxy that drops some answers, `mute` for one that drops all, and `cutting` for one that cuts connections.
// A case throws if it fails.

function same(actual, expected) {
  if (JSON.stringify(actual) !== JSON.stringify(expected)) throw new Error(`${JSON.stringify(actual)} instead of ${JSON.stringify(expected)}`);
}

const numbers = count => Array.from({ length: count }, (_, n) => n);
const turn = () => new Promise(resolve => setTimeout(resolve));
const failureOf = promise => promise.then(() => { throw new Error('no rejection'); }, failure => failure);

/** A promise with its `resolve` as `fire`. */
function signal() {
  let fire;
  const fired = new Promise(resolve => { fire = resolve; });
  return Object.assign(fired, { fire });
}

/** Resolves when a method is called the next time. */
function nextCall(owner, name) {
  const original = owner[name];
  return new Promise(resolve => {
    owner[name] = function (...all) {
      owner[name] = original;
      resolve();
      return original.apply(this, all);
    };
  });
}

/** Follows a stream. `reaches(state)` resolves with the problem when that state has come. */
function watch(follow, stream, handler, options) {
  const states = { open: signal(), live: signal(), waiting: signal(), ended: signal() };
  const seen = [];
  const onState = (state, problem) => {
    seen.push(state);
    states[state].fire(problem);
  };
  return { subscription: follow(stream, handler, { ...options, onState }), seen, reaches: state => states[state] };
}

export async function retriesStoreOnce({ append, appendAll, tail }, stream, { direct, lossy }) {
  const answers = [];
  for (const n of numbers(30)) answers.push(await append(stream, n, lossy));
  answers.push(...await Promise.all(numbers(100).map(n => appendAll(stream, [30 + 2 * n, 31 + 2 * n], lossy))));

  const stored = (await tail(stream, 1000, direct)).events.map(event => event.data);
  same(stored.slice(0, 30), numbers(30));
  same([...stored].sort((a, b) => a - b), numbers(230));
  same(stored.every((n, at) => n < 30 || n % 2 === 1 || stored[at + 1] === n + 1), true);
  same(answers.some(answer => answer.duplicate), true);
}

export async function manyStreamsGetTheirEventsOnceAndInOrder({ appendMany, tail }, stream, { direct, lossy, mute }) {
  const [a, b] = [`${stream}/a`, `${stream}/b`];
  const results = await Promise.all(numbers(12).map(n => appendMany([{ stream: a, data: n }, { stream: b, text: `${n}` }, { stream: a, data: -n }], lossy)));
  same(results[0].map(result => [result.stream, result.count]), [[a, 2], [b, 1]]);
  same(results.some(([first]) => first.duplicate), true);

  await appendMany([{ stream: b, finish: 'done' }], direct);
  const partly = await failureOf(appendMany([{ stream: a, data: 'last' }, { stream: b, data: 1 }], direct));
  same([partly.problem, partly.stored, partly.appended.map(result => result.stream)], ['urn:tidemark:problem:finished', 'unknown', [a]]);
  same(partly.failed.map(part => [part.stream, part.stored]), [[b, 'no']]);
  same(partly.message.endsWith('; the others have their events'), true);
  const refused = await failureOf(appendMany([{ stream: a, data: 1 }, { stream, data: 2 }, { stream: a }], direct));
  same(refused.message.includes(`the event at index 1 for '${a}'`), true);
  const lost = await failureOf(appendMany([{ stream, data: 1 }], { ...mute, deadlineMs: 0 }));
  same([lost.failed[0].stored, lost.message.endsWith(`'${stream}' (stored: unknown)`)], ['unknown', true]);
  for (const bad of [[], [{ data: 1 }], [null], 'text', { [a]: [1] }, [{ stream: a }]]) same((await failureOf(appendMany(bad, direct))).stored, 'no');
  same((await tail(a, 100, direct)).events.map(event => event.data), [...numbers(12).flatMap(n => [n, -n]), 'last']);
}

export async function onlyRetryablePartsAreSentAgain({ appendMany }, stream, { direct }) {
  const stored = { last: 'EVT1' };
  const failed = (status, stored) => ({ problem: { status, stored, retryable: status === 503, detail: 'because' } });
  const responses = [
    { status: 503, streams: [stored, failed(409, 'no'), failed(503, 'unknown'), failed(503, 'no')] },
    { status: 409, streams: [failed(409, 'no'), stored] },
    { status: 404, detail: 'there is nothing at /v1/events' },
  ];
  const requests = [];
  const { fetch } = globalThis;
  globalThis.fetch = async (address, { headers, body }) => {
    requests.push([Number(headers['Producer-Epoch']), body.split('\n').map(line => JSON.parse(line).stream).join('')]);
    const response = responses.shift();
    return Response.json(response, { status: response.status });
  };
  try {
    const failure = await failureOf(appendMany([...'abcd'].map(name => ({ stream: name, data: 1 })), direct));
    same(failure.failed.map(part => [part.stream, part.stored]), [['b', 'no'], ['c', 'unknown']]);
    const absent = await failureOf(appendMany([{ stream: 'e', data: 1 }], direct));
    same([absent.stored, absent.failed.map(part => part.stream)], ['no', ['e']]);
  } finally {
    globalThis.fetch = fetch;
  }
  same(requests.map(([epoch, streams]) => `${epoch - requests[0][0]}${streams}`), ['0abcd', '0cd', '1e']);
}

export async function aFailureSaysWhetherEventsMayBeStored({ append, appendAll, tail }, stream, { direct, mute }) {
  const lost = await failureOf(append(stream, 'unanswered', { ...mute, deadlineMs: 300 }));
  same([lost.stored, lost.message.endsWith('may have been stored')], ['unknown', true]);
  const refused = await failureOf(appendAll(stream, numbers(10_001), direct));
  same([refused.stored, refused.status, refused.retryable], ['no', 413, false]);
  for (const bad of [[], [1, undefined, 2], 'text', { a: 1 }]) same((await failureOf(appendAll(stream, bad, direct))).stored, 'no');

  same((await tail(stream, 10, direct)).events.map(event => event.data), ['unanswered']);
}

export async function aTimeoutNamesItsOption({ append, appendMany, settings }, stream, { direct }) {
  const options = { ...direct, deadlineMs: 0 };
  const silent = (_, address, { signal: limit }) => new Promise((resolve, reject) => { limit.onabort = () => reject(limit.reason); });
  const failures = await replacing(globalThis, 'fetch', () => Promise.reject(new DOMException('late', 'TimeoutError')), () => (
    Promise.all([append(stream, 1, options), appendMany([{ stream, data: 1 }], options)].map(failureOf))));
  // Node's fetch has timers too, which are shorter or have arguments.
  const hurried = (later, task, ms, ...rest) => later(task, ms >= 10_000 && rest.length === 0 ? 0 : ms, ...rest);
  failures.push(await replacing(globalThis, 'fetch', silent, () => (
    replacing(globalThis, 'setTimeout', hurried, () => failureOf(settings(stream, options))))));
  same(failures.map(failure => failure.message.includes("'deadlineMs'")), [true, true, true]);
}

export async function onlyAnAcknowledgementIsASuccess({ append, appendAll, tail }, stream, { direct, foreign }) {
  const via = path => ({ url: `${foreign.url}/${path}` });
  const unknownStream = await failureOf(append(stream, 'moved', via(301)));
  same([unknownStream.stored, unknownStream.message.includes('redirected')], ['no', true]);
  await append(stream, 'kept', via(308));
  for (const moved of [await failureOf(append(stream, 'moved', via(301))), await failureOf(appendAll(stream, ['moved'], via(303)))]) {
    same([moved.stored, moved.message.includes(`redirected to ${direct.url}`)], ['no', true]);
  }
  for (const path of ['json', 'html']) {
    const failure = await failureOf(append(stream, 'swallowed', via(path)));
    same([failure.stored, failure.retryable], ['unknown', false]);
  }
  same((await tail(stream, 10, direct)).events.map(event => event.data), ['kept']);
}

export async function optionsThatFetchRefusesFailAtOnce({ append, tail }, stream, { direct }) {
  const urls = [direct.url.replace('//', '//user:secret@'), direct.url.replace('http', 'ftp'), 'http://user:secret@'];
  const tokens = ['secret€', 'secret\nline', 'secret\x01'];
  for (const bad of [...urls.map(url => ({ url })), ...tokens.map(token => ({ ...direct, token }))]) {
    for (const failure of [await failureOf(append(stream, 1, bad)), await failureOf(tail(stream, 1, bad))]) {
      same([failure.stored, failure.retryable, failure.message.includes('secret')], ['no', false, false]);
    }
  }
}

export async function misspeltOptionsAreNamed(library, stream, { direct }) {
  const { append, followMany, group, tail } = library;
  const verbs = group(stream, 'g', direct);
  const many = followMany(direct);
  const ofServer = {
    append: [stream, 1], appendAll: [stream, [1]], appendMany: [[{ stream, data: 1 }]], finish: [stream, 'done'], tail: [stream, 1],
    tails: [{ prefix: stream }, 1], read: [stream], follow: [stream, () => {}], followMany: [], consume: [stream, 'g', () => {}], group: [stream, 'g'],
    listStreams: [], settings: [stream], configure: [stream, {}], erase: [stream, 'a'], eraseBefore: [stream, 'a'], deleteStream: [stream],
    counts: [stream], followBatches: [stream, () => {}], consumeBatches: [stream, 'g', () => {}],
  };
  same(Object.keys(library).filter(name => !ofServer[name]), ['Postponement', 'Rejection', 'bytesOf', 'renewToken']);
  const calls = [
    ...Object.entries(ofServer).map(([name, given]) => [name, direct, options => library[name](...given, options)]),
    ['add', {}, options => many.add(stream, () => {}, options)],
    ['take', {}, options => verbs.take('c', options)],
    ['release', {}, options => verbs.release('c', [], undefined, options)],
    ['leave', {}, options => verbs.leave('c', options)],
    ['pending', {}, options => verbs.pending(options)],
  ];
  for (const [name, usual, call] of calls) {
    const refusalOf = options => failureOf((async () => (await call(options))?.next?.())());
    for (const misspelt of [{ ...usual, if_match: 'a' }, { ...usual, if_match: null }, Object.assign(Object.create({ if_match: 'a' }), usual)]) {
      const failure = await refusalOf(misspelt);
      same([name, failure.name, failure.stored, failure.message.startsWith("there is no option 'if_match'; allowed are ")], [name, 'TypeError', 'no', true]);
    }
    for (const odd of [new Map(), 7, 'text', () => {}]) same([name, (await refusalOf(odd)).message.startsWith('options are an object')], [name, true]);
  }
  same((await failureOf(library.finish(stream, direct))).message, 'finish takes a reason or null before its options');
  same((await failureOf(tail(stream, 1, direct))).status, 404);

  class Options {
    get url() { return direct.url; }
    otherMethod() {}
  }
  same((await append(stream, 1, new Options())).count, 1);
}

export async function waitBeginsWithTheFirstEvent({ appendAll, follow }, stream, { direct }) {
  same((await watch(follow, stream, () => {}, direct).reaches('ended')).status, 404);
  const got = [[], []];
  const hasLast = [signal(), signal()];
  const followers = [{}, { tail: 1, transport: 'sse' }].map((start, i) => watch(follow, stream, event => {
    got[i].push(event.data);
    if (event.data === 2) hasLast[i].fire();
  }, { ...direct, ...start, wait: true }));
  for (const follower of followers) same((await follower.reaches('waiting')).status, 404);
  await appendAll(stream, numbers(3), direct);
  for (const follower of followers) await follower.reaches('live');
  // A follower that finds the new stream before its first append is live without events.
  await Promise.all(hasLast);
  same(got, [numbers(3), numbers(3)]);

  await fetch(`${direct.url}/v1/streams/${stream}`, { method: 'DELETE' });
  for (const follower of followers) same((await follower.reaches('ended')).status, 404);
}

export async function theCursorWaitsForTheHandler({ appendAll, follow }, stream, { direct }) {
  await appendAll(stream, numbers(5), direct);
  const handled = [];
  const cause = new Error('the disk is full');
  const first = watch(follow, stream, async event => {
    await turn();
    if (handled.length > 0) same(first.subscription.cursor, handled.at(-1).cursor);
    if (event.data === 3) throw cause;
    handled.push(event);
  }, { ...direct, after: 'earliest', awaitHandler: true });
  same((await first.reaches('ended')).cause === cause, true);

  const second = watch(follow, stream, event => handled.push(event), { ...direct, after: first.subscription.cursor, awaitHandler: true });
  await second.reaches('live');
  second.subscription.close();
  same(handled.map(event => event.data), numbers(5));
  same(first.seen, ['open', 'ended']);
}

export async function eachEventIsHandledOnceOverCutsAndRejections({ appendAll, follow }, stream, { direct, cutting }) {
  await appendAll(stream, numbers(300), direct);
  let seed = 1;
  const oneIn = n => (seed = seed * 48_271 % 2_147_483_647) % n === 0;
  const handled = [];
  const all = signal();
  let rejections = 0;
  const handle = async event => {
    if (oneIn(3)) await turn();
    if (oneIn(40)) throw new Error(`rejection ${++rejections}`);
    if (handled.push(event.data) === 300) all.fire();
  };
  let subscription;
  const resume = after => {
    const onState = state => state === 'ended' && resume(subscription.cursor);
    subscription = follow(stream, handle, { ...cutting, after, awaitHandler: true, onState });
  };
  resume('earliest');
  await all;
  subscription.close();
  same([handled, rejections > 0], [numbers(300), true]);
}

export async function withoutAwaitHandlerNothingWaits({ appendAll, follow }, stream, { direct }) {
  await appendAll(stream, numbers(3), direct);
  const moved = [];
  const follower = watch(follow, stream, event => {
    moved.push(follower.subscription.cursor === event.cursor);
    return new Promise(() => {});
  }, { ...direct, tail: 3 });
  await follower.reaches('live');
  follower.subscription.close();
  same(moved, [true, true, true]);
}

export async function aSlowHandlerHoldsNoLargeBacklog({ appendAll, follow }, stream, { direct }) {
  await appendAll(stream, numbers(80).map(n => [n, 'x'.repeat(100_000)]), direct);
  // The handler goes on only when the library has cut its connection.
  const cut = nextCall(...globalThis.WebSocket ? [WebSocket.prototype, 'close'] : [AbortController.prototype, 'abort']);
  const got = [];
  const slow = watch(follow, stream, async event => {
    await cut;
    got.push(event.data[0]);
  }, { ...direct, after: 'earliest', awaitHandler: true });
  await slow.reaches('live');
  slow.subscription.close();
  same(got, numbers(80));
  // The connection was cut when the backlog was full, and that was no failure.
  same([slow.seen.filter(state => state === 'open').length > 1, slow.seen.includes('waiting')], [true, false]);
}

export async function onlyTheBadByteOfTextIsReplaced({ tail }, stream, { direct }) {
  const body = Uint8Array.of(0x63, 0x61, 0x66, 0xe9, 0x21);
  await fetch(`${direct.url}/v1/streams/${stream}/events`, { method: 'POST', headers: { 'Content-Type': 'text/plain' }, body });
  const [event] = (await tail(stream, 1, direct)).events;
  same([event.raw, event.base64], ['caf\ufffd!', 'Y2Fm6SE=']);
}

export async function aFilterSurvivesCutsAndMovesTheCursor({ appendAll, follow, tail }, stream, { direct, cutting }) {
  await appendAll(stream, numbers(900).map(n => ({ n, text: n % 3 === 0 ? 'ä+b&c %' : 'ä b' })), direct);
  const filter = '@.text == "ä+b&c %"';
  for (const transport of [undefined, 'sse']) {
    const got = [];
    const follower = watch(follow, stream, event => got.push(event.data.n), { ...cutting, transport, filter, after: 'earliest' });
    await follower.reaches('live');
    follower.subscription.close();
    same([got, follower.seen.includes('waiting')], [numbers(300).map(n => 3 * n), true]);
    same(follower.subscription.cursor, (await tail(stream, 1, direct)).cursor);

    same((await watch(follow, stream, () => {}, { ...direct, transport, filter: '@.n = 1' }).reaches('ended')).position, 5);
  }
  same((await failureOf(tail(stream, 1, { ...direct, filter: '@.n = 1' }))).position, 5);
}

export async function aSearchThatStopsEarlySaysWhereToGoOn({ appendAll, follow, tail }, stream, { direct }) {
  for (const from of [0, 100]) await appendAll(stream, numbers(100).map(n => [from + n, 'x'.repeat(100_000)]), direct);
  const options = { ...direct, filter: '@[0] < 3 || @[0] == 198' };
  const found = answer => [answer.events.map(event => event.data[0]), answer.complete, answer.next !== null, answer.gaps];
  same(found(await tail(stream, 1, options)), [[198], true, false, []]);
  const newest = await tail(stream, 3, options);
  same(found(newest), [[198], false, true, []]);
  same(found(await tail(stream, 2, { ...options, before: newest.next })), [[1, 2], true, false, []]);
  same((await failureOf(tail(stream, 2, { ...options, before: newest.next, signal: AbortSignal.abort() }))).name, 'AbortError');

  const told = [];
  const onSearched = search => told.push([search.complete, search.next]);
  const follower = watch(follow, stream, event => told.push(event.data[0]), { ...options, tail: 3, onSearched });
  await follower.reaches('live');
  follower.subscription.close();
  same(told, [[false, newest.next], 198]);
}

export async function heartbeatsAndGapsOfALongSearchAreNoEvents({ tail }, stream, { direct }) {
  const lines = [{ data: 2 }, { type: 'heartbeat', cursor: 'c' }, { type: 'gap', reason: 'lost' }, { data: 1 }];
  const search = last => {
    const original = globalThis.fetch;
    globalThis.fetch = async () => new Response([...lines, last].map(line => JSON.stringify(line)).join('\n'));
    return tail(stream, 5, { ...direct, filter: '@', before: 'c' }).finally(() => { globalThis.fetch = original; });
  };
  const found = await search({ type: 'end', cursor: 'c', complete: true });
  same([found.events.map(event => event.data), found.gaps.map(gap => gap.reason), found.complete], [[1, 2], ['lost'], false]);
  same((await failureOf(search({ type: 'heartbeat', cursor: 'c' }))).message, 'the answer was cut off');
  same((await failureOf(search({ type: 'error', status: 503, detail: 'away' }))).status, 503);
}

// ---- only in a browser

export async function theConsoleReplacesOnlyTheBadByteToo(library, stream, { direct }) {
  const { apart } = await import(`${direct.url}/console/message.js`);
  const payloads = ['text/plain', 'image/png'].map(type => apart(JSON.stringify({ content_type: type, base64: 'Y2Fm6SE=' })).payload);
  same(payloads, ['caf\ufffd!', 'Y2Fm6SE=']);
}

export async function aSeventhEventStreamGetsAnError({ append, follow, tail }, stream, { direct }) {
  await append(stream, 0, direct);
  const open = () => watch(follow, stream, () => {}, { ...direct, transport: 'sse' });
  const six = numbers(6).map(open);
  for (const follower of six) await follower.reaches('live');

  const problems = await Promise.all([open().reaches('ended'), failureOf(tail(stream, 1, direct)), failureOf(append(stream, 1, direct))]);
  same(problems.map(problem => problem.title), Array(3).fill('Too many event streams'));
  six.pop().subscription.close();
  same((await tail(stream, 5, direct)).events.length, 1);
  six.forEach(follower => follower.subscription.close());
}

export async function aBeaconIsStored({ append, follow }, stream, { direct }) {
  const got = [];
  const both = signal();
  const subscription = follow(stream, event => got.push(event.data) === 2 && both.fire(), { ...direct, wait: true, after: 'earliest' });
  navigator.sendBeacon(`${direct.url}/v1/streams/${stream}/events`, new Blob(['{"a":1}'], { type: 'application/json' }));
  await append(stream, { a: 1 }, { ...direct, keepalive: true, token: 'any' });
  await both;
  subscription.close();
  same(got, [{ a: 1 }, { a: 1 }]);
}

export async function aWorkerAcknowledgesRetriesAndRejects({ appendAll, consume, group, Rejection }, stream, { direct }) {
  const seen = [];
  const waits = signal();
  const last = signal();
  const options = { ...direct, max: 10, settings: { after: 'latest' }, onFailed: () => {}, onState: state => state === 'waiting' && waits.fire() };
  const worker = consume(`${stream}/`, 'a/b', async event => {
    seen.push([event.raw, event.deliveries]);
    if (event.data === 1 && event.deliveries === 1) throw new Error('not now');
    if (event.data === 2) throw new Rejection(`never\n${'ß'.repeat(200)}`);
    if (event.deliveries === 2) last.fire();
  }, options);
  await waits;
  await appendAll(`${stream}/`, [{ a: ['}]"\\'] }, 1, 2], direct);
  await last;
  await worker.close();

  same(seen, [['{"a":["}]\\"\\\\"]}', 1], ['1', 1], ['2', 1], ['1', 2]]);
  const verbs = group(`${stream}/`, 'a/b', direct);
  const { acknowledged, pending, dead } = await verbs.show();
  same([acknowledged, pending, dead], [2, 0, 1]);
  same((await verbs.pending({ dead: true })).events[0].reason, `never ${'ß'.repeat(97)}`);
  same((await verbs.retry()).count, 1);
  same((await verbs.take('me')).events.map(event => event.data), [2]);
  same((await verbs.move('earliest')).position, null);
  await verbs.delete();
  same((await failureOf(verbs.show())).status, 404);
}

export async function aPostponementIsNoFailure({ appendAll, consume, group, Postponement }, stream, { direct }) {
  const seen = [];
  const last = signal();
  await appendAll(stream, [0, 1, 2], direct);
  const worker = consume(stream, 'g', event => {
    seen.push([event.data, event.deliveries]);
    if (seen.length === 2) throw new Postponement(0.5);
    if (event.data !== 2) return;
    last.fire();
    throw new Postponement('366d');
  }, { ...direct, max: 10, settings: { ordered: true, max_deliveries: 1 }, onFailed: () => seen.push('failed') });
  await last;
  await worker.close();

  same(seen, [[0, 1], [1, 1], [1, 1], [2, 1]]);
  const { acknowledged, scheduled, next_due_in_ms: dueInMs } = await group(stream, 'g', direct).show();
  same([acknowledged, scheduled, Math.round(dueInMs / 86_400_000)], [2, 1, 366]);
  for (const wrong of ['367d', 'soon', NaN, undefined]) {
    same((await failureOf(Promise.resolve().then(() => new Postponement(wrong)))).message.includes('366d'), true);
  }
}

export async function aSlowWorkerKeepsItsEventsAndGivesTheRestBack({ appendAll, consume, group }, stream, { direct }) {
  await appendAll(stream, numbers(2), direct);
  const working = signal();
  const finish = signal();
  const worker = consume(stream, 'g', () => { working.fire(); return finish; }, { ...direct, max: 2, settings: { ack_wait: '2s' } });
  const verbs = group(stream, 'g', direct);
  await working;
  same((await verbs.take('other', { waitMs: 3_000 })).events, []);
  const closed = worker.close();
  finish.fire();
  await closed;
  same((await verbs.take('other', { max: 2 })).events.map(event => event.data), [1]);
}

export async function aWorkerRefusesMisplacedOptionsAndTellsWhyItEnds({ appendAll, consume }, stream, { direct }) {
  const misplaced = await failureOf(Promise.resolve().then(() => consume(stream, 'g', () => {}, { ...direct, filter: '@.a' })));
  same(misplaced.message.includes("belong into 'settings'"), true);
  await appendAll(stream, numbers(1), direct);
  const worker = consume(stream, 'g', () => {}, { ...direct, settings: { after: 'soon' }, onState: () => {} });
  same((await failureOf(worker.done)).status, 400);
}

export async function anOrderedWorkerGetsEachEventOnceOverCuts({ appendAll, consume }, stream, { direct, cutting }) {
  await appendAll(stream, numbers(200), direct);
  const seen = [];
  const last = signal();
  const settings = { ordered: true, ack_wait: '1h', max_deliveries: 'none' };
  const worker = consume(stream, 'g', ({ data }) => seen.push(data) === 200 && last.fire(), { ...cutting, max: 8, settings, onState: () => {} });
  await last;
  await worker.close();
  same(seen, numbers(200));
}

export async function followersWaitAndEndWithTheFinish({ append, appendAll, finish, follow, tail }, stream, { direct, cutting }) {
  const start = (options, got = []) => {
    const onFinish = async reason => { got.push(reason); };
    return { got, ...watch(follow, stream, event => { got.push(event.data); }, { ...direct, onFinish, ...options }) };
  };
  const early = [{}, { transport: 'sse' }, { ...cutting, awaitHandler: true }].map(options => start({ wait: true, ...options }));
  for (const follower of early) await follower.reaches('waiting');
  await appendAll(stream, numbers(199), { ...direct, finishAfterIdle: '1h', expireAfter: '2h' });
  const last = await append(stream, 199, { ...direct, finish: 'all "done"' });
  same([last.count, last.finished], [2, true]);
  const late = [{ after: last.cursor }, { after: last.cursor, transport: 'sse' }, {}].map(options => start(options));
  for (const follower of [...early, ...late]) {
    same((await follower.reaches('ended')).type, 'urn:tidemark:problem:finished');
    same(follower.got, [...early.includes(follower) ? numbers(200) : [], 'all "done"']);
    same([follower.subscription.cursor, follower.seen.filter(state => state === 'ended').length], [last.cursor, 1]);
  }

  const failing = start({ tail: 2, awaitHandler: true, onFinish: () => Promise.reject(new Error('no')) });
  same((await failing.reaches('ended')).cause.message, 'no');
  const { events, finished } = await tail(stream, 2, direct);
  same([failing.subscription.cursor, events[1].finish, finished], [events[0].cursor, true, true]);
  same((await finish(stream, 'again', direct)).duplicate, true);
  const refused = await failureOf(append(stream, 0, direct));
  same([refused.status, refused.stored], [409, 'no']);
  const { settings } = await (await fetch(`${direct.url}/v1/streams/${stream}`)).json();
  same([settings.finish_after_idle, settings.expire_after], ['1h', '2h']);
}

export async function waitAlsoWorksWithAServerThatCannotWait({ appendAll, follow }, stream, { direct }) {
  const original = globalThis.fetch;
  const refused = signal();
  globalThis.fetch = (address, request) => {
    if (!address.searchParams?.has('wait')) return original(address, request);
    refused.fire();
    return Promise.resolve(Response.json({ status: 400, retryable: false }, { status: 400 }));
  };
  try {
    const got = [];
    const hasLast = signal();
    const onEvent = event => {
      got.push(event.data);
      if (event.data === 1) hasLast.fire();
    };
    const follower = watch(follow, stream, onEvent, { ...direct, wait: true, transport: 'sse' });
    await refused;
    await appendAll(stream, numbers(2), direct);
    await Promise.race([Promise.all([follower.reaches('live'), hasLast]), follower.reaches('ended')]);
    follower.subscription.close();
    same(got, numbers(2));
  } finally {
    globalThis.fetch = original;
  }
}

export async function workersEndWithTheirStream({ appendAll, consume, finish, group }, stream, { direct }) {
  await appendAll(stream, numbers(6), direct);
  const seen = [];
  const workers = numbers(2).map(() => {
    const ended = signal();
    const onState = (state, problem) => state === 'ended' && ended.fire(problem.title);
    consume(stream, 'g', event => { seen.push(event.data); }, { ...direct, onState, onFinish: () => seen.push('finish') });
    return ended;
  });
  await finish(stream, undefined, direct);
  same(await Promise.all(workers), ['Finished', 'Finished']);
  same([seen.slice(0, 6).sort(), seen.slice(6)], [numbers(6), ['finish', 'finish']]);
  same((await group(stream, 'g', direct).show()).acknowledged, 6);
}

// ---- writers, ranges and tokens

async function all(iterable) {
  const items = [];
  for await (const item of iterable) items.push(item);
  return items;
}

const dataOf = async events => (await all(events)).map(event => event.data);
const kindOf = failure => failure.problem?.split(':').at(-1);
const onStream = (method, { url }, stream, settings) =>
  fetch(`${url}/v1/streams/${stream}`, { method, headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(settings) });

/** Runs `work` while a method is replaced. The replacement gets the original first. */
async function replacing(owner, name, replacement, work) {
  const original = owner[name];
  owner[name] = (...what) => replacement(original.bind(owner), ...what);
  try {
    return await work();
  } finally {
    owner[name] = original;
  }
}

async function warningsOf(work) {
  const warnings = [];
  await replacing(console, 'warn', (_, warning) => warnings.push(warning), work);
  return warnings;
}

export async function unawaitedAppendsKeepTheirOrderAndTheirOwnCursors({ append, appendAll, finish, read, tail }, stream, { direct, lossy }) {
  for (const [kind, settings] of Object.entries({ plain: {}, striped: { stripes: 4 }, windowed: { acceptance_window: '1m' } })) {
    await onStream('PUT', direct, stream + kind, settings);
    const calls = numbers(1_100).map(n => append(stream + kind, n, lossy));
    calls.push(appendAll(stream + kind, [1_100, 1_101], lossy));
    const finishing = kind === 'plain' && finish(stream + kind, 'done', lossy);
    const answers = await Promise.all(calls);
    await finishing;
    const events = (await tail(stream + kind, 2_000, direct)).events.filter(event => !event.finish);
    same(events.map(event => event.data), numbers(1_102));
    same(answers.map(answer => answer.first), events.slice(0, -1).map(event => event.id));
    same([answers[5].count, answers[1_100].count, answers[1_100].last], [1, 2, events[1_101].id]);
    same(await dataOf(read(stream + kind, { ...direct, after: answers[5].cursor })), numbers(1_102).slice(6));
  }
}

export async function aBadCallFailsAlone({ append, tail }, stream, { direct }) {
  const tooDeep = JSON.parse('['.repeat(600) + ']'.repeat(600));
  const outcomes = await Promise.allSettled([0, 1, tooDeep, 2, undefined, 3].map(value => append(stream, value, direct)));
  same(outcomes.map(outcome => outcome.reason?.stored ?? 'ok'), ['ok', 'ok', 'no', 'ok', 'no', 'ok']);
  same(await dataOf((await tail(stream, 9, direct)).events), numbers(4));
}

export async function aValueThatIsNoNameReachesNoStream({ append, follow, read, tail }, stream, { direct }) {
  for (const name of [undefined, null, NaN, { name: stream }, [stream, 'b']]) {
    const calls = [() => append(name, 1, direct), () => tail(name, 1, direct), () => all(read(name, direct)), () => follow(name, () => {}, direct)];
    for (const call of calls) same((await failureOf((async () => call())())).message.split(',')[0], "a stream's name is a string");
  }
}

export async function theQueueHasLimitsOfSizeAndTimeAndKeepaliveSkipsIt({ append, tail }, stream, { direct }) {
  const unreachable = (fetch, address, request) => (request.keepalive ? fetch(address, request) : Promise.reject(new TypeError('no route')));
  const small = { ...direct, maxQueuedBytes: 10_000 };
  const calls = [];
  await replacing(globalThis, 'fetch', unreachable, async () => {
    calls.push(append(stream, 1, small), append(stream, 2, small));
    const full = await failureOf(append(stream, 'x'.repeat(10_000), small));
    same([kindOf(full), full.stored], ['queue_full', 'no']);
    same((await failureOf(append(stream, 'hasty', { ...direct, deadlineMs: 1 }))).stored, 'no');
    await append(stream, 0, { ...direct, keepalive: true });
  });
  await Promise.all(calls);
  same(await dataOf((await tail(stream, 9, direct)).events), numbers(3));
  await append(stream, 'x'.repeat(10_000), small);
}

export async function keepaliveStaysWithinTheBrowsersLimit({ append, tail }, stream, { direct }) {
  const options = { ...direct, keepalive: true };
  let asked = [];
  let isTakenByOthers = false;
  const noting = (fetch, address, request) => {
    if (request.method === 'POST') asked.push(Boolean(request.keepalive));
    return request.keepalive && isTakenByOthers ? Promise.reject(new TypeError('Failed to fetch')) : fetch(address, request);
  };
  const askedFor = async (...values) => {
    asked = [];
    await replacing(globalThis, 'fetch', noting, () => Promise.all(values.map(value => append(stream, value, options))));
    return asked;
  };
  const warnings = await warningsOf(async () => {
    same(await askedFor('x'.repeat(70_000)), [false]);
    same(await askedFor('ü'.repeat(35_000)), [false]);
    same(await askedFor('x'.repeat(40_000), 'y'.repeat(40_000), 'z'), [true, false, true]);
    same((await askedFor('x'.repeat(40_000)))[0], true);
    isTakenByOthers = true;
    same(await askedFor('beside a beacon'), [true, false]);
  });
  same(warnings.map(warning => warning.includes('64 KiB')), [true]);
  same((await tail(stream, 9, direct)).events.length, 7);
}

export async function aFailureThatNobodyHandlesReachesTheRuntime({ append, appendMany, finish }, stream, { direct }) {
  await finish(stream, 'done', direct);
  const unhandled = () => new Promise(resolve => {
    if (globalThis.process) globalThis.process.once('unhandledRejection', resolve);
    else globalThis.addEventListener('unhandledrejection', event => resolve(event.reason), { once: true });
  });
  append(stream, 1, direct);
  const failure = await unhandled();
  same([failure.stream, kindOf(failure)], [stream, 'finished']);
  appendMany([{ stream, data: 1 }], direct);
  same((await unhandled()).failed[0].stream, stream);
}

export async function nullCountsAsAbsent({ append, appendAll, consume, finish, follow, tail }, stream, { direct }) {
  await append(stream, 0, { ...direct, finish: null, expireAfter: null, deadlineMs: null, ifMatch: null, token: null });
  await appendAll(stream, [1], { ...direct, finish: false, contentType: null });
  same((await finish(stream, null, direct)).finished, true);
  same((await tail(stream, null, { ...direct, filter: null, view: null })).events.length, 3);
  const got = [];
  await watch(follow, stream, event => got.push(event.data), { ...direct, tail: 9, after: null, filter: null }).reaches('ended');
  await consume(stream, 'g', event => got.push(event.data), { ...direct, max: null, consumer: null, settings: null }).done;
  same(got, [0, 1, 0, 1]);
}

export async function bytesNeedATypeAndJoinAgain({ append, appendAll, bytesOf, read }, stream, { direct }) {
  const bytes = new TextEncoder().encode('潮汐 🌊 ok');
  same((await failureOf(appendAll(stream, bytes, direct))).message.includes("use append() with 'contentType'"), true);

  const text = { ...direct, contentType: 'text/plain' };
  const calls = [append(stream, new Blob([bytes.subarray(0, 4)]), text), append(stream, bytes.subarray(4, 9), text),
    appendAll(stream, [bytes.slice(9).buffer, '!'], text)];
  bytes.fill(0);
  await Promise.all(calls);
  const decoder = new TextDecoder();
  same((await all(read(stream, direct))).map(event => decoder.decode(bytesOf(event), { stream: true })).join(''), '潮汐 🌊 ok!');
  same((await failureOf(append(stream, {}, text))).stored, 'no');
}

export async function conditionsHoldOverLostAnswers({ append, tail }, stream, { direct, lossy }) {
  const first = await append(stream, 0, { ...lossy, ifEmpty: true });
  let { cursor } = first;
  for (const n of [1, 2, 3, 4]) ({ cursor } = await append(stream, n, { ...lossy, ifMatch: cursor }));
  for (const condition of [{ ifMatch: first.last }, { ifEmpty: true }]) {
    const failure = await failureOf(append(stream, 'late', { ...direct, ...condition }));
    same([kindOf(failure), failure.stored, failure.cursor], ['precondition_failed', 'no', cursor]);
  }
  same(await dataOf((await tail(stream, 9, direct)).events), numbers(5));
}

export async function aWriterNoticesThatItsStreamIsGone({ append, appendAll, finish, tail }, stream, { direct, lossy }) {
  const strict = { ...direct, sameStream: true };
  await appendAll(stream, [0], strict);
  await append(stream, 'of another writer', lossy);
  await append(stream, 1, strict);
  await onStream('DELETE', direct, stream);
  const failures = await Promise.all([append(stream, 2, strict), finish(stream, 'done', strict)].map(failureOf));
  same(failures.map(failure => [kindOf(failure), failure.stored]), Array(2).fill(['generation_changed', 'no']));
  same((await failureOf(tail(stream, 1, direct))).status, 404);
  same((await warningsOf(() => Promise.all([append(stream, 3, direct), append(stream, 4, direct)]))).length, 1);

  const striped = `${stream}-striped`;
  await onStream('PUT', direct, striped, { stripes: 2 });
  await append(striped, 0, strict);
  await onStream('DELETE', direct, striped);
  for (const stored of ['yes', 'no']) same((await failureOf(append(striped, 1, strict))).stored, stored);
}

export async function streamsAreReadListedAndDeleted({ append, appendAll, deleteStream, listStreams, read }, stream, { direct }) {
  const [a, b] = [`${stream}/a ä`, `${stream}/b/`];
  await appendAll(a, numbers(5), { ...direct, finish: 'done' });
  same(await dataOf(read(a, { ...direct, order: 'desc', limit: 2 })), [4, 3]);
  same(await dataOf(read(a, { ...direct, after: 'earliest', from: new Date(0), filter: '@ > 2' })), [3, 4]);
  same(await warningsOf(() => Promise.all([append(b, 0, direct), append(b, 1, direct), deleteStream(b, direct), append(b, 2, direct)])), []);
  same(await dataOf(read(b, direct)), [2]);
  same((await all(listStreams({ ...direct, prefix: `${stream}/` }))).map(info => info.stream), [a, b]);
  same((await failureOf(deleteStream(stream, direct))).status, 404);
}

export async function aReadPassesNothingInSilence({ listStreams, read }, stream, { direct }) {
  const answering = (page, work) => replacing(globalThis, 'fetch', async () => Response.json(page), work);
  const events = [{ id: '9-0', data: 1 }, { id: '12-0', data: 2 }];
  const page = { events, next: null, complete: true, gaps: [{ from: '9-0', to: '11-0', reason: 'lost' }] };
  const got = [];
  const collect = options => async () => {
    for await (const event of read(stream, { ...direct, deadlineMs: 0, ...options })) got.push(event.data);
  };
  const onGap = gap => got.push(gap.reason);
  await answering(page, collect({ onGap }));
  await answering({ ...page, events: [...events].reverse() }, collect({ onGap, order: 'desc' }));
  same(kindOf(await failureOf(answering(page, collect()))), 'gap');
  same(kindOf(await failureOf(answering({ ...page, complete: false }, collect()))), 'unavailable');
  same(got, [1, 'lost', 2, 2, 'lost', 1, 1]);
  for (const next of [null, '12-0']) {
    const failure = await failureOf(answering({ ...page, next, complete: false, hint: 'other times' }, collect({ onGap, limit: 2 })));
    same([kindOf(failure), failure.message, failure.retryable], ['incomplete', 'other times', false]);
  }
  same(kindOf(await failureOf(answering({ streams: [], complete: false }, () => all(listStreams({ ...direct, deadlineMs: 0 }))))), 'unavailable');
}

export async function aFollowerEndsAtAGapUnlessItTakesGaps({ append, eraseBefore, follow, followMany }, stream, { direct }) {
  const { cursor } = await append(stream, 0, direct);
  await append(stream, 1, direct);
  const { first } = await append(stream, 2, { ...direct, finish: 'done' });
  await eraseBefore(stream, first, direct);
  const many = followMany(direct);
  const add = (name, onEvent, { after, onState }) => many.add(name, onEvent, { after, onState });
  for (const [start, options] of [[follow, {}], [follow, { transport: 'sse', awaitHandler: true }], [add, {}]]) {
    const got = [];
    const follower = watch(start, stream, event => got.push(event.data), { url: direct.url, ...options, after: cursor });
    const problem = await follower.reaches('ended');
    same([kindOf(problem), problem.gap.reason, got, follower.subscription.cursor], ['gap', 'expired', [], cursor]);
  }
  many.close();
  const got = [];
  const onGap = gap => got.push(gap.reason);
  await watch(follow, stream, event => got.push(event.data), { ...direct, after: cursor, onGap }).reaches('ended');
  same(got, ['expired', 2]);
}

export async function aWaitEndsAtItsLimit({ append, follow }, stream, { direct }) {
  for (const transport of [undefined, 'sse']) {
    const problem = await watch(follow, stream, () => {}, { ...direct, transport, waitMs: 100, token: async () => 'any' }).reaches('ended');
    same([kindOf(problem), problem.detail.endsWith('the token may not read it; waited 100 ms')], ['not_found', true]);
  }
  await append(stream, 0, { ...direct, finish: 'done' });
  same(kindOf(await watch(follow, stream, () => {}, { ...direct, waitMs: 0 }).reaches('ended')), 'finished');
}

export async function aRefusedTokenIsRenewedOnce({ append, consume, follow }, stream, { direct }) {
  const refusal = () => Response.json({ type: 'urn:tidemark:problem:unauthorized', retryable: false }, { status: 401 });
  const guard = async (fetch, address, request) => (request.headers.Authorization === 'Bearer new' ? fetch(address, request) : refusal());
  await replacing(globalThis, 'fetch', guard, async () => {
    let asked = 0;
    const token = async () => ['old', undefined, 'new'][asked++] ?? Promise.reject(new Error('the login service is down'));
    await Promise.all(numbers(3).map(n => append(stream + n, n, { ...direct, token })));
    same(asked, 3);
    const stale = { ...direct, token: () => 'old' };
    same(kindOf(await watch(follow, stream, () => {}, { ...stale, transport: 'sse' }).reaches('ended')), 'unauthorized');
    same(kindOf(await failureOf(consume(stream, 'g', () => {}, { ...stale, onState: () => {} }).done)), 'unauthorized');
  });
}

// ---- workers that stop or fail

export async function aClosedWorkerLeavesNoTrace({ appendAll, consume, group }, stream, { direct }) {
  await appendAll(stream, numbers(20), direct);
  const options = { ...direct, max: 20, settings: { max_deliveries: 1 } };
  const first = consume(stream, 'g', () => { first.close(); }, options);
  await first.done;
  const verbs = group(stream, 'g', direct);
  const { events } = await verbs.take('other', { max: 20 });
  same(events.map(event => event.deliveries), Array(19).fill(1));

  // Closes as the group is joined, as the first take leaves, and as the waiting one does.
  for (const requests of [0, 1, 2]) {
    const worker = consume(stream, 'g', () => {}, options);
    for (let n = 0; n < requests; n++) await nextCall(globalThis, 'fetch');
    await worker.close();
  }
  same((await verbs.show()).consumers.map(consumer => consumer.name), ['other']);
}

export async function onlyTheBadEventDiesAndSaysWhy({ appendAll, consume, group }, stream, { direct }) {
  await appendAll(stream, [1, 2, 3, 4], { ...direct, finish: 'done' });
  const seen = [];
  await consume(stream, 'g', ({ data, deliveries }) => {
    seen.push(`${data}/${deliveries}`);
    if (data === 2) throw new Error('database\nis locked');
  }, { ...direct, max: 10, settings: { ordered: true, max_deliveries: 2 }, onFailed: () => {} }).done;
  same(seen, ['1/1', '2/1', '2/2', '3/1', '4/1']);
  const { events } = await group(stream, 'g', direct).pending({ dead: true });
  same(events.map(letter => [letter.reason, letter.last_failure]), [['max_deliveries', 'database is locked']]);
}

export async function aHandlerThatHangsFailsAtItsLimit({ appendAll, consume, group }, stream, { direct }) {
  await appendAll(stream, numbers(2), { ...direct, finish: 'done' });
  const signals = [];
  const handler = ({ data }, overdue) => signals.push(overdue) && data === 0 && new Promise(() => {});
  await consume(stream, 'g', handler, { ...direct, handlerTimeoutMs: 50, settings: { max_deliveries: 1 }, onFailed: () => {} }).done;
  same(signals.map(overdue => overdue.aborted), [true, false]);
  same((await group(stream, 'g', direct).pending({ dead: true })).events.map(letter => letter.last_failure), ['the handler took longer than 50 ms']);
}

export async function aMistypedPathWarns({ append, consume }, stream, { direct }) {
  await append(stream, 1, direct);
  const warnings = await warningsOf(() => {
    const worker = consume(stream, 'g', () => { worker.close(); }, { ...direct, settings: { due_at: '@.typo' } });
    return worker.done;
  });
  same(warnings.map(text => text.includes('path of due_at, @.typo')), [true]);
}

// ---- shared requests, settings, and handlers side by side

const isShared = address => address.pathname.endsWith('/v1/events');

export async function sharedRequestsStoreOnceWhateverBefallsThem({ append, read }, stream, { direct }) {
  const withASlowPart = async send => {
    const answer = await send();
    const [, ...others] = (await answer.json()).streams;
    const headers = { 'Tidemark-Parts': '1' };
    return Response.json({ streams: [{ problem: { status: 503, retryable: true, stored: 'unknown' } }, ...others] }, { headers });
  };
  const faults = {
    none: [send => send(), 0],
    slow: [withASlowPart, 1],
    lost: [send => send().then(() => Promise.reject(new TypeError('lost'))), 8],
    foreign: [send => send().then(() => Response.json({})), 8],
    refused: [async () => new Response('', { status: 403 }), 8],
  };
  for (const [kind, [fault, retries]] of Object.entries(faults)) {
    const requests = [];
    // Each fault has a URL of its own, because the client remembers a refusal.
    const options = { url: `${direct.url}/${kind}`, deadlineMs: 0 };
    const proxy = (fetch, address, request) => {
      const send = () => fetch(address.href.replace(options.url, direct.url), request);
      requests.push(isShared(address));
      return isShared(address) ? fault(send) : send();
    };
    const names = numbers(12).map(n => `${stream}/${kind}/ü${n}`);
    const valuesOf = at => (at < 5 ? ['潮\n'] : ['🌊', 2, 3]);
    const results = await replacing(globalThis, 'fetch', proxy, async () => {
      await append(stream, 0, options);
      await turn();
      const typeOf = at => (at === 4 && kind !== 'none' ? 'text/plain' : null);
      return Promise.all(names.flatMap((name, at) => valuesOf(at).map(value => append(name, value, { ...options, contentType: typeOf(at) }))));
    });
    const events = (await Promise.all(names.map(name => all(read(name, direct))))).flat();
    same(events.map(event => event.data ?? event.text), numbers(12).flatMap(valuesOf));
    same(results.map(result => result.cursor), events.map(event => event.cursor));
    // A slow server leaves further parts to their own routes.
    same([kind, requests.slice(0, 6), requests.lastIndexOf(true), requests.length >= 6 + retries], [kind, numbers(6).map(n => n === 5), 5, true]);
  }
}

export async function partsKeepTheirOwnFailuresAndOptions({ append, finish, settings }, stream, { direct }) {
  await finish(stream, 'done', direct);
  const shared = [];
  const note = (fetch, address, request) => {
    if (isShared(address)) shared.push(request.body.match(/"producer"/g).length);
    return fetch(address, request);
  };
  const kinds = [{}, {}, {}, {}, {}, { token: 'other' }, { expireAfter: '1h' }, { shareRequests: false }, { ifEmpty: true }];
  await turn();
  const results = await replacing(globalThis, 'fetch', note, () => Promise.allSettled([
    ...kinds.map((kind, n) => append(`${stream}/${n}`, n, { ...direct, ...kind })), append(stream, 1, direct), append('bad\0name', 1, direct)]));
  same(results.map(({ reason }) => reason && [reason.status, reason.stored]), [...kinds.map(() => null), [409, 'no'], [400, 'no']]);
  same([shared, (await settings(`${stream}/6`, direct)).expire_after], [[3, 1, 1], '1h']);
}

export async function manyPartsGoInHalvesAndHoldUpNoLaterCall({ append }, stream, { direct }) {
  await append(stream, 0, direct);
  await turn();
  const [gate, parts] = [signal(), []];
  const holdTwo = async (fetch, address, request) => {
    if (isShared(address) && parts.push(request.body.match(/"producer"/g).length) <= 2) await gate;
    return fetch(address, request);
  };
  await replacing(globalThis, 'fetch', holdTwo, async () => {
    const calls = numbers(134).map(n => append(`${stream}/${n}`, n, direct));
    await turn();
    await append(stream, 1, direct);
    gate.fire();
    await Promise.all(calls);
  });
  same(parts, [65, 65, 1]);
}

export async function aTimeoutEndsACallAndSaysWhetherItWasSent({ append, read }, stream, { direct }) {
  const gate = signal();
  const failures = await replacing(globalThis, 'fetch', (fetch, ...request) => gate.then(() => fetch(...request)), () => (
    Promise.all([{ ifEmpty: true }, {}].map((options, n) => failureOf(append(stream, n, { ...direct, ...options, timeoutMs: 1 }))))));
  gate.fire();
  await append(stream, 2, direct);
  same([failures.map(failure => failure.stored), await dataOf(read(stream, direct))], [['unknown', 'no'], [0, 2]]);
}

export async function valuesThatJsonLacksAreNamed({ append, appendAll, appendMany, configure, consume, group, tail }, stream, { direct }) {
  class Secret {
    #value = 1;
    get value() { return this.#value; }
  }
  const circle = { a: [] };
  circle.a.push(circle);
  const spoilt = [new Map([[1, 2]]), new Set([1]), new Error('x'), Promise.resolve(), NaN, -Infinity, Object(NaN), 1n, /x/, new WeakMap(), new Date(NaN), () => {},
    Symbol('s'), new Uint8Array(1), new Float32Array(), new ArrayBuffer(1), new Blob(), new URLSearchParams('a=1'), new Headers(), [1].values(), new Secret(),
    { toJSON: () => NaN }, { toJSON() {} }, undefined, ...globalThis.Buffer ? [globalThis.Buffer.of(1)] : []].map(value => [value, '']);
  spoilt.push([circle, '.a[0]'], [new Array(1), '[0]'], [Object.assign([1], { total: 2 }), '.total'], [{ [Symbol('s')]: 1 }, '[Symbol(s)]'],
    [Object.create({ base: 1 }), '.base'], [{ run() {} }, '.run']);
  for (const [value, below] of spoilt) {
    const deep = { fine: null, a: [0, { 'b c': [[[[[value]]]]] }] };
    const path = `.a[1]["b c"][0][0][0][0][0]${below}, which JSON can't keep`;
    const refusals = [
      [append(stream, value, direct), 'the value ', below && ` at ${below}`],
      [append(stream, deep, { ...direct, eventHeaders: { a: 'b' } }), 'the value ', ` at ${path}`],
      [appendAll(stream, [0, deep], direct), 'the value at index 1 has ', ` at ${path}`],
      [appendMany([{ stream, data: deep }], direct), 'the envelope at index 0 has ', ` at .data${path}`],
      [append(stream, 1, { ...direct, eventHeaders: deep }), "the object of an event's headers has ", ` at ${path}`],
      [configure(stream, deep, direct), 'the request has ', ` at ${path}`],
      [group(stream, 'g', direct).create(deep), 'the request has ', ` at ${path}`],
      [(async () => consume(stream, 'g', () => {}, { ...direct, settings: deep }))(), "the option 'settings' has ", ` at ${path}`],
    ];
    for (const [at, { name, stored, message }] of (await Promise.all(refusals.map(([call]) => failureOf(call)))).entries()) {
      same([name, stored, message.startsWith(refusals[at][1]) && message.includes(refusals[at][2]) || message], ['TypeError', 'no', true]);
    }
  }
  same((await failureOf(append(stream, 'a\ud83c', { ...direct, contentType: 'text/plain' }))).message.includes('half of a surrogate pair'), true);
  same((await failureOf(tail(stream, 1, direct))).status, 404);

  const twice = { n: 1 };
  const kept = [{ absent: undefined }, new Date(0), new URL('http://a/'), [twice, twice], new class { n = 1; }(), Object.create(null), Object('s'), '\ud83c', null];
  await appendAll(stream, kept, direct);
  same((await tail(stream, 20, direct)).events.map(event => event.data), kept);
}

export async function settingsAreReadChangedAndReset({ configure, settings }, stream, { direct }) {
  same((await failureOf(settings(stream, direct))).status, 404);
  const before = await configure(stream, { live_max_events: 77 }, direct);
  same((await configure(stream, { expire_after: '1h' }, direct)).expire_after, '1h');
  await configure(stream, { expire_after: null }, direct);
  same([await settings(stream, direct), before.live_max_events], [before, 77]);
}

export async function oldEventsAndSingleOnesAreErased({ appendAll, erase, eraseBefore, read, tail }, stream, { direct }) {
  await appendAll(stream, numbers(3), direct);
  const ids = (await tail(stream, direct)).events.map(event => event.id);
  for (const wrong of ['', '..', undefined]) {
    await failureOf(erase(stream, wrong, direct));
    await failureOf(eraseBefore(stream, wrong, direct));
  }
  same((await eraseBefore(stream, new Date(0), direct)).erased_through, null);
  same((await eraseBefore(stream, ids[1], direct)).erased_through, ids[0]);
  await erase(stream, ids[1], direct);
  same(await dataOf(read(stream, direct)), [{ erased: true }, 2]);
}

export async function handlersRunSideBySideAndEndAsOne({ appendAll, consume, group }, stream, { direct }) {
  await appendAll(stream, numbers(3), { ...direct, finish: 'done' });
  const [together, seen] = [signal(), []];
  const handler = () => (seen.push('event') === 4 ? together.fire() : together);
  const options = { ...direct, concurrency: 3, consumer: 'w', onState: state => seen.push(state), onFinish: () => seen.push('finish') };
  await consume(stream, 'g', handler, options).done;
  same(seen, ['open', 'event', 'event', 'event', 'finish', 'ended']);
  const { acknowledged, consumers } = await group(stream, 'g', direct).show();
  same([acknowledged, consumers.map(consumer => consumer.name).sort()], [3, ['w', 'w-2', 'w-3']]);
  same((await failureOf(consume(stream, 'g', handler, { ...options, max: -1 }).done)).status, 400);
}

export async function aWorkerWarnsWhenItCouldNotExtend({ append, consume }, stream, { direct }) {
  await append(stream, 1, { ...direct, finish: 'done' });
  let blockedMs = 0;
  const work = () => consume(stream, 'g', () => { blockedMs = 3_600_000; }, direct).done;
  const warnings = await warningsOf(() => replacing(Date, 'now', now => now() + blockedMs, work));
  same(warnings.map(warning => warning.includes("wasn't extended within ack_wait")), [true]);
}

export async function aTimeoutEndsAppendMany({ appendMany, read }, stream, { direct }) {
  const gate = signal();
  const failures = await replacing(globalThis, 'fetch', (fetch, ...request) => gate.then(() => fetch(...request)), () => (
    Promise.all(numbers(2).map(data => failureOf(appendMany([{ stream, data }], { ...direct, timeoutMs: 1 }))))));
  gate.fire();
  await appendMany([{ stream, data: 2 }], direct);
  same([failures.map(failure => failure.failed[0].stored), await dataOf(read(stream, direct))], [['unknown', 'no'], [0, 2]]);
}

export async function changesOfTheSetDisturbNoOtherFollower({ append, followMany }, stream, { direct }) {
  await Promise.all(['a', 'b'].map(name => append(stream + name, 0, direct)));
  for (const transport of [undefined, 'sse']) {
    let tokens = 0;
    const many = followMany({ ...direct, transport, tail: 1, token: () => `t${tokens++}` });
    const got = [];
    const add = name => watch(many.add, stream + name, event => got.push(name + event.raw));
    const first = add('a');
    await first.reaches('live');
    same((await add('absent').reaches('ended')).status, 404);
    await many.renewToken();
    add('b');
    many.remove(`${stream}b`);
    await add('b').reaches('live');
    many.close();
    same([first.seen, got, tokens], [['open', 'live'], ['a0', 'b0'], 2]);
  }
}

/** In a browser. The stand-in for its limit of WebSockets is 20. */
export async function withoutTheSharedRouteOneConnectionStaysFree({ append, appendMany, follow, followMany }, stream, { direct }) {
  await appendMany(numbers(27).map(n => ({ stream: stream + n, data: n })), direct);
  const older = address => `${address}`.replace('/v1/subscribe', '/v1/nothing');
  const Real = WebSocket;
  globalThis.WebSocket = class extends Real {
    constructor(address, protocols) {
      super(older(address).replace(/2\d\/subscribe/, '/nothing'), protocols);
    }
  };
  await replacing(globalThis, 'fetch', (fetch, address, request) => fetch(older(address), request), async () => {
    const all = numbers(27).map(n => watch(follow, stream + n, () => {}, { ...direct, token: 'own' }));
    const problems = await Promise.all(all.map(one => Promise.race([one.reaches('live'), one.reaches('ended')])));
    await append(stream, 1, direct);
    all.forEach(one => one.subscription.close());
    same([all[19].seen, problems.filter(Boolean).map(problem => problem.detail.includes('255'))], [['open', 'live'], [true, true]]);
    same((await watch(followMany(direct).add, stream, () => {}).reaches('ended')).detail.includes('/v1/subscribe'), true);
  }).finally(() => { globalThis.WebSocket = Real; });
}

export async function aTokenThatIsTooLargeIsNamed({ follow, followMany }, stream, { direct }) {
  const options = { ...direct, token: 'x'.repeat(9_000) };
  for (const follower of [watch(follow, stream, () => {}, options), watch(followMany(options).add, stream, () => {})]) {
    same((await follower.reaches('ended')).detail.includes('http.header_bytes'), true);
  }
}

export async function aFinishWithAnEmptyBodyStoresNoEvent({ append }, stream, { direct }) {
  await append(stream, 1, direct);
  same((await append(stream, new Uint8Array(), { ...direct, contentType: 'a/b', finish: 'done' })).count, 1);
}

export async function smallBinaryEventsShareRequests({ append, bytesOf, tail }, stream, { direct }) {
  const options = { ...direct, useFetch: true, contentType: 'Application/X-Protobuf; messageType=shop.Paid' };
  const values = numbers(300).map(n => new Uint8Array(n % 3).fill(n));
  let requests = 0;
  const counting = (fetch, ...what) => ++requests && fetch(...what);
  const answers = await replacing(globalThis, 'fetch', counting, () => Promise.all(values.map(value => append(stream, value, options))));
  same(requests, 2);
  await append(stream, new Uint8Array([1]), options);
  await append(stream, new Blob([]), options);
  const { events } = await tail(stream, 400, direct);
  same(events.map(event => [...bytesOf(event)]), [...values.map(value => [...value]), [1], []]);
  same(events.slice(0, 300).map(event => event.id), answers.map(answer => answer.last));
  same(new Set(events.map(event => event.content_type)).size, 1);

  const split = `${stream}-split`;
  const others = [['1\n2', 'application/x-ndjson'], ['3\n4', 'application/jsonl'], ['\ufeffa', 'text/plain'], ['5', 'application/json'], ['b', 'a/b']];
  await Promise.all([...others, ...others].map(([text, contentType]) => append(split, text, { ...direct, contentType })));
  same((await tail(split, 20, direct)).events.map(event => event.raw ?? event.base64).join(), '1,2,3,4,a,5,Yg==,1,2,3,4,a,5,Yg==');
}

export async function aTailIsRepeatedOnceUnlessItHasADeadline({ append, tail }, stream, { direct }) {
  await append(stream, 1, direct);
  const tailAfter = async (failures, options) => {
    let tries = 0;
    const failing = (fetch, ...what) => (++tries > failures ? fetch(...what) : Promise.reject(new TypeError('broken')));
    const outcome = await replacing(globalThis, 'fetch', failing, () => tail(stream, 1, { ...direct, ...options }).catch(failure => failure));
    return [outcome.events?.length ?? outcome.message, tries];
  };
  same([await tailAfter(1), await tailAfter(2), await tailAfter(1, { deadlineMs: 0 }), await tailAfter(3, { deadlineMs: 60_000 })],
    [[1, 2], ['broken', 2], ['broken', 1], [1, 4]]);
}

export async function sharedFollowersOutlastAProxyWithoutItsRoute({ append, followMany }, stream, { direct }) {
  await append(stream, 0, direct);
  const got = [];
  const both = signal();
  const many = followMany({ ...direct, transport: 'sse', after: 'earliest' });
  await watch(many.add, stream, event => got.push(event.data) === 2 && both.fire()).reaches('live');
  let refusals = 0;
  const over = signal();
  const lacking = () => {
    if (++refusals === 6) over.fire();
    return Promise.resolve(new Response('404 page not found', { status: 404 }));
  };
  await replacing(globalThis, 'fetch', lacking, async () => {
    await many.renewToken('any');
    await over;
  });
  await append(stream, 1, direct);
  await both;
  many.close();
  same(got, [0, 1]);
}

/** Runs `work` with WebSockets that lead nowhere while `blocked.now` holds. It gets the set of those that are open. */
async function withSockets(blocked, work) {
  const Real = WebSocket;
  const open = new Set();
  globalThis.WebSocket = class extends Real {
    constructor(address, protocols) {
      super(blocked.now ? new URL('/nothing', address) : address, protocols);
      this.addEventListener('open', () => open.add(this));
    }

    close() {
      open.delete(this);
      super.close();
    }
  };
  await work(open).finally(() => { globalThis.WebSocket = Real; });
}

/** Follows a stream from its start. `nextLive()` resolves when the follower has caught up once more. */
function watchLive(follow, stream, options) {
  const got = [];
  let live = signal();
  const subscription = follow(stream, event => got.push(event.data), { ...options, after: 'earliest', onState: state => state === 'live' && live.fire() });
  return { got, subscription, nextLive: () => live.then(() => { live = signal(); }) };
}

export async function aFollowerReturnsToAWebSocket({ append, follow }, stream, { direct }) {
  await append(stream, 0, direct);
  const blocked = { now: true };
  await withSockets(blocked, async open => {
    const follower = watchLive(follow, stream, { ...direct, token: 'returns' });
    const staying = watchLive(follow, stream, { ...direct, transport: 'sse' });
    await Promise.all([follower.nextLive(), staying.nextLive()]);
    await append(stream, 1, direct);
    same(open.size, 0);
    blocked.now = false;
    await follower.nextLive();
    same([follower.got, open.size], [[0, 1], 1]);
    [follower, staying].forEach(one => one.subscription.close());
    same(open.size, 0);
  });
}

export async function aFollowerKeepsItsEventStreamWhileWebSocketsAreRefused({ append, follow }, stream, { direct }) {
  await append(stream, 0, direct);
  const Real = WebSocket;
  const probed = signal();
  let sockets = 0;
  globalThis.WebSocket = class {
    constructor() {
      const isProbe = ++sockets > 1;
      setTimeout(() => {
        this.onmessage({ data: '{"type":"error","status":503,"problem":"urn:tidemark:problem:unavailable","retryable":true}' });
        this.onclose?.();
        if (isProbe) probed.fire();
      });
    }

    close() {}
  };
  const states = [];
  const live = signal();
  const got = signal();
  const onState = state => states.push(state) && state === 'live' && live.fire();
  const subscription = follow(stream, event => event.data === 1 && got.fire(), { ...direct, token: 'stays', after: 'earliest', onState });
  try {
    await live;
    states.length = 0;
    await probed;
    await append(stream, 1, direct);
    await got;
    same(states, []);
  } finally {
    subscription.close();
    globalThis.WebSocket = Real;
  }
}

export async function aFollowerReconnectsWhenThePageIsOnline({ append, follow }, stream, { direct }) {
  await append(stream, 0, direct);
  await withSockets({ now: false }, async open => {
    const follower = watchLive(follow, stream, { ...direct, token: 'online' });
    await follower.nextLive();
    dispatchEvent(new Event('online'));
    same(open.size, 0);
    await follower.nextLive();
    follower.subscription.close();
    same(follower.got, [0]);
  });
}

export async function aPathAsUrlIsThatOfThePage({ tail }, stream) {
  let asked;
  const noting = (_, address) => {
    asked = `${address}`;
    return Promise.resolve(new Response('{"type":"end"}'));
  };
  await replacing(globalThis, 'fetch', noting, () => tail(stream, 1, { url: '/tm' }));
  same(asked, `${location.origin}/tm/v1/streams/${stream}/tail?n=1`);
}

export async function callsWithAnyHeadersShareRequests({ append, appendAll, appendMany, read, tail }, stream, { direct }) {
  const options = { ...direct, useFetch: true };
  const headers = numbers(50).map(n => (n % 3 ? { n: `${n}` } : undefined));
  let requests = 0;
  const counting = (fetch, ...what) => ++requests && fetch(...what);
  await replacing(globalThis, 'fetch', counting, () => Promise.all(headers.map((eventHeaders, n) => appendAll(stream, [n, n], { ...options, eventHeaders }))));
  same(requests, 2);
  same((await tail(stream, 100, direct)).events.map(event => [event.data, event.headers]), headers.flatMap((own, n) => [[n, own], [n, own]]));

  const eventHeaders = { a: 'b' };
  await append(stream, ' [\n1]\n', { ...direct, eventHeaders, contentType: 'application/json' });
  await appendMany([{ stream, text: '', headers: eventHeaders }], direct);
  same((await all(read(stream, direct))).slice(-2).map(event => [event.raw, event.headers]), [[' [\n1]\n', eventHeaders], ['', eventHeaders]]);
  for (const bad of [{ eventHeaders: new Map([['a', 'b']]) }, { eventHeaders: { data: '' } }, { eventHeaders, contentType: 'application/x-ndjson' }]) {
    same((await failureOf(append(stream, '1', { ...direct, ...bad }))).stored, 'no');
  }

  const large = () => append(stream, 1, { ...direct, eventHeaders: { a: 'x'.repeat(4000) }, maxQueuedBytes: 6000 });
  same(kindOf((await Promise.all([large(), failureOf(large())]))[1]), 'queue_full');
}

// ---- keys, and changes of user

export async function eachValueIsStoredOnceUnderItsOwnKey({ append, appendAll, appendMany, tail }, stream, { direct, lossy }) {
  const idempotencyKey = n => n;
  await appendAll(stream, numbers(3).values(), { ...lossy, idempotencyKey });
  const grown = await appendAll(stream, numbers(5), { ...direct, idempotencyKey });
  same([grown.count, grown.duplicates, grown.duplicate, 'skipped' in grown], [2, 3, false, false]);

  const joined = await Promise.allSettled([[4, '4'], [5, '5'], [-1, '1'], [3, '3'], [6, '6'], [6, '6']].map(([n, key]) => (
    append(stream, n, { ...direct, idempotencyKey: key }))));
  same(joined.map(({ value, reason }) => (value ? [value.count, value.duplicate] : [kindOf(reason), reason.stored])),
    [[1, true], [1, false], ['body_changed', 'no'], [1, true], [1, false], [1, true]]);

  const many = await appendMany([6, 7].map(data => ({ stream, data })), { ...direct, idempotencyKey: ({ data }) => data });
  same([many[0].count, many[0].duplicates], [1, 1]);
  await appendMany([{ stream, data: 7, idempotency_key: 7 }, { stream, data: 8 }], lossy);
  same((await failureOf(appendAll(stream, [{}], { ...direct, idempotencyKey: value => value.id }))).stored, 'no');
  same((await tail(stream, 20, direct)).events.map(event => event.data), numbers(9));
}

export async function anIdempotencyKeyHoldsForARepeatedCall({ append, tail }, stream, { direct, lossy }) {
  const calls = () => Promise.all(numbers(6).map(n => append(stream, n, { ...lossy, idempotencyKey: n % 3 ? `key ${n}` : null })));
  const [first, again] = [await calls(), await calls()];
  same([again[1].first, again[1].duplicate], [first[1].first, true]);
  same(kindOf(await failureOf(append(stream, 'other', { ...direct, idempotencyKey: 'key 1' }))), 'body_changed');
  for (const idempotencyKey of ['', ' ', 'é', 7]) same((await failureOf(append(stream, 1, { ...direct, idempotencyKey }))).stored, 'no');
  same((await tail(stream, 20, direct)).events.map(event => event.data), [...numbers(6), 0, 3]);
}

export async function appendsKeepTheTokenOfTheUserWhoCalledThem({ append, renewToken }, stream, { direct }) {
  const sent = [];
  const noting = (fetch, address, request) => sent.push(`${request.headers.Authorization} ${request.body}`) && fetch(address, request);
  let user = 'ada';
  const options = { ...direct, token: () => user, useFetch: true };
  await replacing(globalThis, 'fetch', noting, async () => {
    const earlier = numbers(3).map(n => append(stream, n, options));
    user = 'bob';
    renewToken(options.token);
    await Promise.all([...earlier, append(stream, 3, options)]);
  });
  same(sent, ['Bearer ada 0', 'Bearer ada 1\n2', 'Bearer bob 3']);
}

export async function aNameThatSpellsARouteIsRepeatedInAHeader({ deleteStream, settings, tail }, stream, { direct }) {
  const named = [];
  const noting = (_, __, { headers }) => named.push(headers['Tidemark-Stream'] ?? '') && Promise.resolve(new Response('', { status: 400 }));
  const options = { ...direct, useFetch: true };
  await replacing(globalThis, 'fetch', noting, async () => {
    for (const call of [() => deleteStream('a/groups', options), () => settings('a/events', options), () => tail('a/7', 1, options)]) await failureOf(call());
  });
  same(named, ['a%2Fgroups', 'a%2Fevents', globalThis.location ? '' : 'a%2F7']);
}

export async function theStateComesInBatches({ appendAll, followBatches, read }, stream, { direct }) {
  await appendAll(stream, numbers(3000).map(n => ({ k: n % 1500, n })), direct);
  const state = numbers(1500).map(n => n + 1500);
  const newest = [];
  for await (const event of read(stream, { ...direct, newestBy: '@.k', order: 'desc' })) newest.unshift(event.data.n);
  same(newest, state);

  const batches = [];
  const follower = watch(followBatches, stream, events => { batches.push(events); }, { ...direct, after: 'earliest', newestBy: '@.k' });
  await follower.reaches('live');
  follower.subscription.close();
  same(batches.flat().map(event => event.data.n), state);
  same([batches.length < 750, batches.every(batch => batch.length <= 1000)], [true, true]);

  const cursors = [];
  const failing = watch(followBatches, stream, async events => {
    if (cursors.push(events.at(-1).cursor) === 2) throw new Error('the commit fails');
  }, { ...direct, after: 'earliest' });
  same(kindOf(await failing.reaches('ended')), 'handler_failed');
  same(failing.subscription.cursor, cursors[0]);
}

export async function theResponsesOfALongCountAreAddedUp({ appendAll, counts }, stream, { direct }) {
  await appendAll(stream, [{ k: 'b', v: 0.1 }, { v: 'text' }], direct);
  const asked = [];
  const thrice = async (fetch, address, request) => {
    asked.push(new URL(address).searchParams.get('after'));
    const page = await (await fetch(`${address}`.replace(/&?after=\w+/, ''), request)).json();
    return Response.json({ ...page, next: asked.length < 3 ? `page${asked.length}` : null });
  };
  let all;
  await replacing(globalThis, 'fetch', thrice, async () => {
    all = await counts(stream, { ...direct, useFetch: true, buckets: 1, value: '@.v', by: '@.k' });
  });
  same(asked, [null, 'page1', 'page2']);
  const [{ events, value, groups }] = all.buckets;
  same([events, value, all.complete, all.searched.incomparable], [6, { count: 3, sum: 0.3, min: 0.1, max: 0.1 }, true, 3]);
  same(groups.map(group => [group.key, group.events]), [['b', 3], [null, 3]]);
}

export async function aFailedBatchFailsEachOfItsEvents({ appendAll, consumeBatches, group }, stream, { direct }) {
  await appendAll(stream, numbers(250), { ...direct, finish: 'done' });
  const [sizes, failed] = [[], []];
  await consumeBatches(stream, 'g', events => {
    if (sizes.push(events.length) === 2) throw new Error('the commit fails');
  }, { ...direct, settings: { max_deliveries: 1 }, onFailed: event => failed.push(event.data) }).done;
  same([sizes, failed, (await group(stream, 'g', direct).show()).dead], [[100, 100, 50], numbers(100).map(n => n + 100), 100]);
}
