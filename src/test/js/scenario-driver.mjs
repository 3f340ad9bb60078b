// Runs the commands of ClientScenariosIT with tidemark.js. Driver.java describes them.
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';

const build = process.env.DRIVER_BUILD;
/** @type {typeof import('../../main/resources/web/tidemark.js')} */
const client = await import(`${build ?? '../../..'}/src/main/resources/web/tidemark.js`);
// Another build keeps its own times.
const { TIMES } = build ? { TIMES: { answer: 0 } } : await import('../../main/resources/web/client/network.js');
const useFetch = process.argv[2] === 'fetch' || undefined;
const speedup = Number(process.env.DRIVER_SPEEDUP ?? 1);
if (speedup > 1) {
  for (const name of Object.keys(TIMES)) TIMES[name] /= speedup;
  // Node.js keeps an idle connection for 4 s.
  new Headers();
  for (const key of [1, 2].map(version => Symbol.for(`undici.globalDispatcher.${version}`))) {
    if (globalThis[key]?.constructor.name === 'Agent') globalThis[key] = new globalThis[key].constructor({ keepAliveTimeout: 4_000 / speedup });
  }
  // One driver follows by WebSocket, and the other by event stream.
  if (!useFetch) delete globalThis.WebSocket;
}
const answerMs = TIMES.answer;
let showsBytes = false;
const withBytes = line => (showsBytes && line.id ? { id: line.id, bytes: Buffer.from(client.bytesOf(line)).toString('base64') } : line);
const print = line => console.log(JSON.stringify(withBytes(line)));
const onGap = () => print({ gap: true });

async function waitAt(gate) {
  while (gate && !existsSync(gate)) await pause(20);
}

const commands = {
  async append({ stream, events, expire_after: expireAfter, if_match: ifMatch, strict, gate, gate_at: gateAt }, server) {
    const options = { ...server, expireAfter, ifMatch, sameStream: strict, deadlineMs: 60_000 };
    const calls = [];
    for (const { data, base64, headers: eventHeaders } of events) {
      if (calls.length === gateAt) {
        await Promise.all(calls);
        print({ waiting: true });
        await waitAt(gate);
      }
      const own = { ...options, ...eventHeaders && { eventHeaders } };
      if (base64 === undefined) calls.push(client.append(stream, data, own));
      else calls.push(client.append(stream, Buffer.from(base64, 'base64'), { ...own, contentType: 'application/octet-stream' }));
    }
    await Promise.allSettled(calls);
    await Promise.all(calls);
  },

  async calls({ calls, callers, one_try: oneTry, deadline_ms: deadlineMs = oneTry ? 0 : 60_000, buffer_bytes: maxQueuedBytes }, server) {
    const outcomes = [];
    for (const [stream, text] of calls) {
      const call = () => client.append(stream, [text], { ...server, deadlineMs, maxQueuedBytes })
        .then(({ last }) => ({ id: last }), ({ status, stored, message }) => ({ status, stored, message }));
      outcomes.push(outcomes[outcomes.length - callers]?.then(call) ?? call());
    }
    const ended = await Promise.all(outcomes);
    // Calls without waiting are made in one turn, so all that were taken were open together.
    return { outcomes: ended, most_open: callers || ended.filter(({ stored }) => stored !== 'no').length };
  },

  async configure({ stream, changes }, server) {
    await client.configure(stream, changes, server);
    return { settings: await client.settings(stream, server) };
  },

  async finish({ stream }, server) {
    await client.finish(stream, 'done', server);
  },

  async tail({ stream, n, deadline_ms: deadlineMs }, server) {
    (await client.tail(stream, n, { ...server, ...deadlineMs !== undefined && { deadlineMs } })).events.filter(event => !event.finish).forEach(print);
  },

  async read({ stream, after }, server) {
    for await (const event of client.read(stream, { ...server, after, onGap })) print(event);
  },

  follow({ stream, after, gate, brief, wait, transport, shared, others = 0 }, server) {
    const crowd = Array.from({ length: others }, () => client.follow(`${stream}-absent-${Math.random()}`, () => {}, { ...server, wait: true, onState() {} }));
    const follow = shared ? client.followMany({ ...server, transport }).add : client.follow;
    return new Promise((resolve, reject) => {
      const onState = (state, problem) => state === 'ended' && reject(problem);
      follow(stream, event => {
        print(brief ? { id: event.id } : event);
        return waitAt(gate);
      }, { ...!shared && { ...server, transport }, after, wait, awaitHandler: true, onGap, onState, onFinish: () => resolve() });
    }).finally(() => crowd.forEach(other => other.close()));
  },

  async tails({ prefix, cursors }, server) {
    const tails = [];
    for await (const { stream, events, complete, problem, unread } of client.tails({ prefix, cursors }, 1, server)) {
      if (showsBytes) events.forEach(print);
      tails.push([stream, events.map(event => JSON.parse(event.raw)), complete, problem?.status ?? unread ?? 0]);
    }
    return { tails };
  },

  many: ({ streams }, server) => new Promise(resolve => {
    const many = client.followMany({ ...server, after: 'earliest', wait: true });
    const got = {};
    let open = streams.length;
    const add = stream => many.add(stream, ({ data }) => {
      (got[stream] ??= []).push(data);
      if (!data.startsWith('>')) return;
      many.remove(stream);
      add(data.slice(1));
      print({ added: data.slice(1) });
    }, {
      onState(state, problem) {
        if (state === 'ended' && problem.status) got[stream] = [`${problem.status}`];
        if (state === 'ended' && --open === 0) resolve({ got });
      },
    });
    streams.forEach(add);
  }),

  consume({ stream, group, max, gate, stop, notify }, server) {
    const worker = client.consume(stream, group, async event => {
      if (notify) await client.append(notify, event.data, { ...server, idempotencyKey: `${stream} ${event.id}` });
      print(event);
      if (stop) worker.close();
      return waitAt(gate);
    }, { ...server, max, onGap, onState: () => {} });
    return worker.done;
  },

  async list({ prefix }, server) {
    const names = [];
    for await (const { stream } of client.listStreams({ ...server, prefix })) names.push(stream);
    return { names };
  },

  delete: ({ stream }, server) => client.deleteStream(stream, server),
};

async function writeLater({ write_gate: gate, write_to: stream, renew, as_many: asMany }, server) {
  await waitAt(gate);
  if (renew) client.renewToken(server.token);
  const stored = asMany ? client.appendMany([{ stream, data: 0 }], server) : client.append(stream, 0, server);
  print({ written: await stored.then(() => 201, failure => failure.status) });
}

for await (const line of createInterface({ input: process.stdin })) {
  const command = JSON.parse(line);
  TIMES.answer = command.one_try ? 180_000 : answerMs;
  const server = { url: command.url, useFetch, token: () => readFile(command.token_file, 'utf8').finally(() => command.shows_calls && print({ asked: true })) };
  showsBytes = command.bytes;
  if (command.write_gate) writeLater(command, server);
  try {
    if (command.warm_gate) {
      await Promise.all(Array.from({ length: 8 }, () => client.tail('warm', 1, server)));
      print({ waiting: true });
      await waitAt(command.warm_gate);
    }
    print({ done: true, ...await commands[command.op](command, server) });
  } catch (failure) {
    const isReplaced = failure.problem?.endsWith(':generation_changed') && !failure.status;
    print({ error: isReplaced ? 'replaced' : `${failure.status}`, message: failure.detail ?? failure.message });
  }
}
