/** An event. Its payload is in `data` if that is JSON, in `text` if it is text, else in `base64`. */
export interface TidemarkEvent<T = any> {
  id: string;
  /** The place after this event, for `after`. */
  cursor: string;
  /** Time of the id, Unix milliseconds. Missing in adopted streams whose ids aren't times. */
  at?: number;
  /** The time that the event claims, Unix milliseconds. */
  time?: number;
  /** Missing if it is `application/json`. */
  content_type?: string;
  /** Names are in lower case. Missing if the event has none. */
  headers?: Record<string, string>;
  /** The event may still get another place in the order. */
  provisional?: true;
  /** The event came after its time was final. */
  late?: true;
  /** The event was erased, and `data` is `{ erased: true }`. */
  erased?: true;
  /** The last event of a finished stream, with `data.reason`. Only `tail` gives it. */
  finish?: true;
  data: T;
  /**
   * The text of the payload with all digits, also if that is no JSON; `JSON.parse` rounds numbers above 2^53. Bytes of text that aren't UTF-8
   * become U+FFFD. `read` and `consume` keep the line breaks within JSON, while `tail` and `follow` may have spaces instead.
   */
  raw?: string;
  text?: string;
  base64?: string;
}

/** Events that are missing. */
export interface Gap {
  from: string | null;
  to: string | null;
  reason: 'expired' | 'lost' | 'skipped' | 'damaged' | 'reset';
  /** How many, if that is known exactly. */
  events?: number;
  earliest: string | null;
}

/** The server's reason for a refusal, or an error of the network, which has none of these fields. */
export interface Problem {
  /** The kind, such as `urn:tidemark:problem:unauthorized`. */
  problem?: string;
  /** The same, except that it is `error` if the problem came as a message of a subscription. */
  type?: string;
  title?: string;
  status?: number;
  detail?: string;
  retryable?: boolean;
  message?: string;
  /** After an append: `unknown` if the events may have been stored. `yes` only with `sameStream`, if they are in a new stream. */
  stored?: 'no' | 'unknown' | 'yes';
  /** After an append to one stream: its name. */
  stream?: string;
  /** After a failed condition: the stream's end. */
  cursor?: string;
  /** From `read` or `follow` without `onGap`: the missing events. */
  gap?: Omit<Gap, 'earliest'>;
  /** With `awaitHandler`: the failure of the handler. */
  cause?: unknown;
}

/** A function's token is kept until the server refuses it, or until {@link renewToken}. The function has 10 seconds. */
export type Token = string | (() => string | Promise<string>);

/**
 * Drops the token that this function has returned, and moves its followers and workers to the next one. Call it at each sign-in and sign-out, and
 * when the user's rights have changed. Appends that were called before keep the earlier token.
 */
export function renewToken(token: () => string | Promise<string>): void;

/** In all options, null counts as absent. Each call refuses an option that it doesn't have. */
export interface ServerOptions {
  /** Address of the server, in a page also a path such as `/tm`. Only the script that a server has served needs none. */
  url?: string;
  token?: Token | null;
  /**
   * On Node.js, requests go straight to the dispatcher of `fetch`, which is faster, unless `fetch` or its dispatcher is replaced.
   * `true` always calls `fetch`, and `false` skips it even then. Followers and other runtimes ignore this.
   */
  useFetch?: boolean | null;
}

export interface ReadOptions extends ServerOptions {
  /** `sealed` leaves out events whose place isn't final yet. */
  view?: 'live' | 'sealed';
  /** Only events whose payload matches, such as `@.level == "error" && @.ms > 500`. A tail then counts matches. */
  filter?: string | null;
}

export interface TailOptions extends ReadOptions {
  /** Get the newest events before this cursor, such as the `next` of a tail. The search then goes on to the stream's start if it must. */
  before?: string;
  /** Retries for this long. By default, only a request that gets no response from the server is repeated, once. */
  deadlineMs?: number;
  /** Stops the request, and with it the server's search. */
  signal?: AbortSignal;
}

export interface PagingOptions extends ServerOptions {
  /** A page isn't tried again after this time. 30,000 by default. */
  deadlineMs?: number;
  signal?: AbortSignal;
}

export interface RangeOptions extends ReadOptions, PagingOptions {
  /** A cursor or an id, exclusive. By default, the range is the whole stream. */
  after?: string | null;
  before?: string | null;
  /** A time, such as RFC 3339 or Unix milliseconds. `to` is exclusive. */
  from?: Date | string | number | null;
  to?: Date | string | number | null;
  order?: 'asc' | 'desc';
  /** Only the newest event of each key, such as `@.id` or `header("key")`, and all events without one. `filter` applies afterwards. */
  newestBy?: string | null;
  /** Most events in all. */
  limit?: number;
  /** Told when events are missing. Without it, the read throws a problem of the kind `gap` there. */
  onGap?: (gap: Omit<Gap, 'earliest'>) => unknown;
}

export interface CountOptions extends PagingOptions {
  /** A time, such as RFC 3339 or Unix milliseconds. `to` is exclusive. By default, the range is the whole stream. */
  from?: Date | string | number | null;
  to?: Date | string | number | null;
  /** Most parts of the range, 1 to 200. 60 by default. */
  buckets?: number | null;
  /** Count only the events that match. */
  filter?: string | null;
  /** Add the statistics of a number, such as `@.ms` or `number(@.price)`. */
  value?: string | null;
  /** Add a group for each key, such as `@.service`. At most 1,000 keys. */
  by?: string | null;
  /** Gets the statistics so far, about every 5 s of a long scan. */
  onProgress?: (counts: Counts) => void;
}

/** `min` and `max` are null if no event has a number. */
export interface Stats {
  count: number;
  sum: number;
  min: number | null;
  max: number | null;
}

export interface KeyGroup {
  /** Always a text, also for a number. Null for the events without a key. */
  key: string | null;
  events: number;
  value?: Stats;
}

export interface Bucket {
  /** Unix milliseconds. */
  from: number;
  events: number;
  /** False if the bucket isn't complete, or its number is an estimate. */
  exact: boolean;
  /** False if events are missing there, or can't be read now. */
  complete: boolean;
  value?: Stats;
  groups?: KeyGroup[];
}

export interface Counts {
  stream: string;
  from: number;
  to: number;
  step_ms: number;
  exact: boolean;
  complete: boolean;
  /** Oldest first. */
  buckets: Bucket[];
  /** With `filter`, `value` or `by`. `incomparable` events have a value of another type. */
  searched?: { events: number; incomparable?: number; at?: number };
  hint?: string;
}

export interface ListOptions extends PagingOptions {
  /** Only streams whose names begin with this. */
  prefix?: string | null;
}

export interface StreamInfo {
  stream: string;
  /** A new stream of the same name has another one. */
  generation: string;
  /** Unix milliseconds. */
  created: number;
  finished?: true;
  /** The id of the newest event. */
  tail?: string | null;
  /** Events that were ever appended. */
  appended?: number;
  /** The reason why `tail` and `appended` are missing. */
  unavailable?: string;
}

/** How the search for the newest matches has ended. */
export interface Search {
  /** False if the search has stopped early or has met a gap, or if a part of the stream is away. */
  complete: boolean;
  /** If the search has stopped early, the cursor to go on from, as `before`. */
  next: string | null;
  /** The number of `events` that were looked at, and the time `at` which the search stands. */
  searched: { events: number; at?: number };
}

/** `next`, `searched` and `gaps` are there with a filter. */
export interface Tail<T = any> extends Partial<Search> {
  /** Oldest first. */
  events: TidemarkEvent<T>[];
  complete: boolean;
  /** The stream's end, for `after`. With `before`, the oldest place that was looked at. */
  cursor: string;
  gaps?: Omit<Gap, 'earliest'>[];
  /** The answer has reached the stream's finish. */
  finished?: true;
}

export interface FollowOptions extends ReadOptions {
  /** Begin after this cursor or event id. `latest` is the default. */
  after?: 'earliest' | 'latest' | (string & {}) | null;
  /** Begin with the newest so many events instead. */
  tail?: number;
  /** Only the newest event of each key, such as `@.id`, until the state is `live`, and again while the follower is behind. `tail` then counts keys. */
  newestBy?: string | null;
  /**
   * Wait for the promise of `onEvent` or `onGap` before the cursor moves and the next event comes. If the handler fails, the subscription
   * ends with the cursor before that event.
   */
  awaitHandler?: boolean;
  /** Wait for a stream that doesn't exist, and then begin with its first event. */
  wait?: boolean;
  /** Wait as with `wait`, but end with status 404 after this time. A stream that has expired, or that the token may not read, never comes. */
  waitMs?: number;
  /** Told in place of `onEvent` that the stream is finished, behind all its events. `onState` then gets `ended`, with a problem of the type `finished`. */
  onFinish?: (reason: string) => unknown;
  /** By default a WebSocket, or Server-Sent Events where WebSockets are blocked. */
  transport?: 'websocket' | 'sse';
  /** Told when events are missing. Without it, the subscription ends there, with a problem of the kind `gap`. */
  onGap?: (gap: Gap) => void;
  /** With `filter` and `tail`: told before the first event. By default, a warning in the console if the search has stopped early. */
  onSearched?: (search: Search) => void;
  /** `open`: history comes; `live`: it is all there; `waiting`: connects again soon; `ended`: never does. */
  onState?: (state: 'open' | 'live' | 'waiting' | 'ended', problem?: Problem) => void;
}

export interface AppendOptions extends ServerOptions {
  /** No further try begins after this time. 30,000 by default, and 0 for a single try. */
  deadlineMs?: number;
  /** Lets the request outlive its page, as a beacon does. It leaves at once, so it may overtake earlier calls. Above 64 KiB for all open ones, it is an ordinary request. */
  keepalive?: boolean;
  /** Finishes the stream behind the events, with this reason of up to 200 bytes. */
  finish?: string | false | null;
  /** If this call creates the stream: the server finishes it after so long without an append, such as `5m`. */
  finishAfterIdle?: string | null;
  /** If this call creates the stream: the server deletes it after so long without an append, such as `24h`. */
  expireAfter?: string | null;
  /** Stores each value's bytes with this type, instead of its JSON. A value is a string, an `ArrayBuffer`, a view of one, or for `append` a `Blob`. */
  contentType?: string | null;
  /** Stores these headers with each event. The server fills in an empty `tidemark-sender`. The value can't be a `Blob` then. */
  eventHeaders?: Record<string, string | undefined> | null;
  /** Appends only if this cursor or id is that of the stream's last event. Otherwise rejects with status 412. */
  ifMatch?: string | null;
  /** Appends only if the stream has no events. Otherwise rejects with status 412. */
  ifEmpty?: boolean;
  /**
   * The same call with this key stores nothing, also in another process. A function gives each value its own key, so that a retry may come in
   * another batch. Another event under a known key gets 409. A stream knows each key for 15 minutes, and its newest 10,000 for a week.
   */
  idempotencyKey?: string | ((value: any) => IdempotencyKey) | null;
  /** Rejects with `generation_changed` if the stream has expired or was deleted since this program's last append. By default, a warning. */
  sameStream?: boolean;
  /** Rejects with `queue_full` if the unanswered appends to all streams would hold more. 512 MiB by default; a call counts its length and 512. */
  maxQueuedBytes?: number;
  /** False keeps this call on its stream's own route. By default, calls that wait share a request with those for other streams. */
  shareRequests?: boolean;
  /** Rejects with `append_timeout` after this time, even while a request is under way. No limit by default. */
  timeoutMs?: number;
}

/** 1 to 255 printable ASCII characters, or a whole number. */
export type IdempotencyKey = string | number | bigint;

export interface Appended {
  /** Without the `duplicates`. */
  count: number;
  /** If each event has a key: the number that were skipped. `first` and `last` leave them out, unless all were. */
  duplicates?: number;
  first: string;
  last: string;
  cursor: string;
  /** An earlier try had stored the events. */
  duplicate: boolean;
  /** A sentence for people, if the call probably didn't do what was meant. */
  hint?: string;
  /** The last of the events is the stream's finish. */
  finished?: true;
}

/** An event for {@link appendMany}. It has exactly one of `data`, `text`, `base64` and `finish`. */
export interface Envelope {
  stream: string;
  /** Any JSON value. */
  data?: unknown;
  text?: string;
  base64?: string;
  /** Finishes the stream with this reason. No envelope of that stream may follow. */
  finish?: string;
  content_type?: string;
  headers?: Record<string, string | undefined> | null;
  /** The time that the event claims. */
  time?: Date | string | number | null;
  /** The stream skips the event if it knows this key. */
  idempotency_key?: IdempotencyKey | null;
}

export type AppendManyOptions = ServerOptions & Pick<AppendOptions, 'deadlineMs' | 'finishAfterIdle' | 'expireAfter' | 'maxQueuedBytes' | 'timeoutMs'> & {
  /** Gives each envelope its `idempotency_key`, unless it has one. */
  idempotencyKey?: ((envelope: Envelope & { data?: any }) => IdempotencyKey) | null;
};

export interface AppendedTo extends Appended {
  stream: string;
}

/** The failure of {@link appendMany}. The fields of `Problem` are those of the first failed stream, and `stored` covers all streams. */
export interface AppendManyError extends Problem {
  /** Each stream without an acknowledgement, with its own `stored`. Missing if the call was refused before it was sent. */
  failed?: (Problem & { stream: string })[];
  /** The other streams. A new call must leave them out. */
  appended?: AppendedTo[];
}

export interface Subscription {
  /** The place to resume from, as `after`. Undefined until the first connection. */
  readonly cursor: string | undefined;
  close(): void;
}

/** Subscriptions that share a connection. */
export interface Followers {
  /** Follows one more stream, as {@link follow} does. `awaitHandler` is true by default, and a slow handler holds up only its stream. */
  add<T = any>(stream: string, onEvent: (event: TidemarkEvent<T>) => unknown, options?: Omit<FollowOptions, 'url' | 'token' | 'transport' | 'useFetch'>): Subscription;
  remove(stream: string): void;
  /** Goes on with this token, or calls the token's function again. Await it before `add`. Streams that the token doesn't cover end with 404. */
  renewToken(token?: Token): Promise<void>;
  close(): void;
}

/** Either `prefix`, or any of the others. */
export interface TailsOf {
  prefix?: string;
  streams?: Iterable<string>;
  /** By stream: the cursor after which events count as `unread`. */
  cursors?: Record<string, string> | Map<string, string>;
}

export type TailsOptions = PagingOptions & Pick<ReadOptions, 'view'>;

export interface StreamTail<T = any> {
  stream: string;
  /** Oldest first. */
  events: TidemarkEvent<T>[];
  complete: boolean;
  /** The stream's end, for `after`. */
  cursor?: string;
  finished?: true;
  /** The number of events after the given cursor, counted up to 1,000. */
  unread?: number;
  /** The reason why the entry has no events and no cursor. */
  problem?: Problem;
}

/** An event from a consumer group. */
export interface Delivery<T = any> extends TidemarkEvent<T> {
  /** How often the group has given the event, this time included. */
  deliveries: number;
}

export interface GroupSettings {
  /** Time after which a held event is due again, such as `30s`; or `none`. */
  ack_wait: string;
  max_deliveries: number | 'none';
  max_pending: number;
  ordered: boolean;
  /** A path such as `@.account`. Events with the same value there are handled in turn. Fixed at creation. */
  order_key?: string;
  /** With `order_key`: so many events may wait outside `max_pending`. */
  max_waiting?: number;
  /** True while the group delivers nothing. */
  paused?: boolean;
  /** The path of each event's due time, such as `@.send_at`. Fixed at creation. */
  due_at?: string;
  /** Each event is due this long after its own time, such as `30m`. */
  delay?: string;
  filter: string | null;
  on_gap: 'continue' | 'stop';
}

/** `after` is the start of a new group: `earliest` by default, `latest`, a cursor or an id. */
export type GroupChanges = Partial<Omit<GroupSettings, 'max_waiting'>> & { after?: string; max_waiting?: number | 'none' };

export interface GroupInfo {
  stream: string;
  group: string;
  settings: GroupSettings;
  /** The last event that was given out or passed. */
  position: string | null;
  behind: number | null;
  behind_ms: number | null;
  oldest_pending_ms?: number | null;
  /** Pending events that wait for the time of `due_at` or of a postponement. */
  scheduled?: number;
  next_due_in_ms?: number | null;
  /** With `order_key`: pending events that wait for their key. */
  waiting?: number;
  acknowledged: number;
  pending: number;
  dead: number;
  /** All events that the position has passed. */
  passed?: number;
  filtered: number;
  missed: number;
  consumers: { name: string; pending: number; idle_ms: number }[];
  /** The reason why takes give nothing new. */
  trouble?: string;
}

export interface Settled {
  count: number;
  /** The ids that the verb hasn't applied to. */
  ignored: string[];
  /** The number of dead letters that a release has made. */
  dead?: number;
}

export interface ReleaseOptions {
  /** The failure, which the events keep as `last_failure`. At most 200 bytes. */
  reason?: string;
  /** No handler has got the events. They are due at once, and the delivery doesn't count. */
  untried?: boolean;
  /** All other events that the consumer holds go back untried. */
  restUntried?: boolean;
}

export interface PendingEvent {
  id: string;
  state: 'held' | 'delayed' | 'due' | 'dead' | 'waiting' | 'scheduled';
  /** With `order_key`: the first 200 bytes of the key, if the event can be read. */
  key?: string;
  consumer: string;
  deliveries: number;
  idle_ms: number;
  reason?: string;
  /** The message of the handler's last error. */
  last_failure?: string;
}

/** The verbs of a consumer group. Each makes one try, and rejects with a {@link Problem}. */
export interface Group<T = any> {
  create(settings?: GroupChanges): Promise<GroupInfo>;
  show(): Promise<GroupInfo>;
  move(after: string): Promise<GroupInfo>;
  delete(): Promise<void>;
  /** Acknowledges `ack` first. `waitMs` is at most 30,000. */
  take(
    consumer: string,
    options?: { max?: number; waitMs?: number; ack?: string[]; signal?: AbortSignal },
  ): Promise<{ events: Delivery<T>[]; gaps: Omit<Gap, 'earliest'>[]; more?: true; finished?: true }>;
  ack(ids: string[]): Promise<Settled>;
  /** `delay` is a text such as `10s`. By default it grows with each delivery. */
  release(consumer: string, ids: string[], delay?: string, options?: ReleaseOptions): Promise<Settled>;
  /** Ends the consumer's waiting takes, and gives its events back untried. `forget` also removes its name from the group. */
  leave(consumer: string, options?: { forget?: boolean; signal?: AbortSignal }): Promise<Settled>;
  /** Schedules held events for a delay such as '30m', up to '366d'. Their delivery doesn't count. */
  postpone(consumer: string, ids: string[], delay: string): Promise<Settled>;
  extend(consumer: string, ids: string[]): Promise<Settled>;
  reject(consumer: string, ids: string[], reason?: string): Promise<Settled>;
  /** Makes these dead letters due again, or all. */
  retry(ids?: string[]): Promise<Settled>;
  pending(query?: { dead?: boolean; consumer?: string; after?: string; limit?: number }): Promise<{ events: PendingEvent[]; next: string | null }>;
}

export interface ConsumeOptions<T = any> extends ServerOptions {
  /** A name that no other running worker of the group has. By default a random one. */
  consumer?: string;
  /** Most events that are taken at once. 1 by default. */
  max?: number;
  /** Handlers that run at once, 1 to 256. Each is a consumer with its own `max`: `NAME`, `NAME-2` and so on. 1 by default. */
  concurrency?: number;
  settings?: GroupChanges;
  /** A handler that takes longer has failed, and the worker goes on. The handler gets a signal as its second argument, and must stop by itself. */
  handlerTimeoutMs?: number;
  /** Told when the handler throws. By default, a warning in the console. */
  onFailed?: (event: Delivery<T>, failure: unknown) => void;
  /** Told when the group passes missing events. By default, a warning in the console. */
  onGap?: (gap: Omit<Gap, 'earliest'>) => void;
  /** Told when the stream is finished, and each event is acknowledged or dead. `onState` then gets `ended`, with a problem of the type `finished`. */
  onFinish?: () => void;
  /** `waiting`: tries again soon; `ended`: never does. */
  onState?: (state: 'open' | 'waiting' | 'ended', problem?: Problem) => void;
}

export interface Worker {
  /** Settles when the worker has ended. Rejects with a {@link Problem} unless it was closed, or its stream is finished. */
  readonly done: Promise<void>;
  readonly consumer: string;
  /** Lets the handler finish, acknowledges what is done, and gives the other events back uncounted. Don't await this within the handler. */
  close(): Promise<void>;
}

/** Thrown by the handler of {@link consume} to make a dead letter at once. The message is kept as the reason. */
export class Rejection extends Error {}

/** Thrown by the handler of {@link consume} to get the event again later. This is no failure, and the delivery doesn't count. */
export class Postponement extends Error {
  /** @param delay such as '30m', or milliseconds; at most 366 days */
  constructor(delay: string | number);
  readonly delayMs: number;
}

/** Like `consume`, for all events of a take in one call. `max` is 100 by default. Throwing fails each of the events. */
export function consumeBatches<T = any>(
  stream: string,
  group: string,
  onBatch: (events: Delivery<T>[], signal?: AbortSignal) => unknown,
  options?: ConsumeOptions,
): Worker;

/** Works as one consumer of a group, which is created if need be. Returning acknowledges an event; throwing releases it. */
export function consume<T = any>(
  stream: string,
  group: string,
  onEvent: (event: Delivery<T>, signal?: AbortSignal) => unknown,
  options?: ConsumeOptions<T>,
): Worker;

/** The verbs of a group, which may not exist yet. */
export function group<T = any>(stream: string, name: string, options?: ServerOptions): Group<T>;

/** Calls `onEvent` for each event of a stream, in order, each one once, over any break of the connection. */
export function follow<T = any>(stream: string, onEvent: (event: TidemarkEvent<T>) => void, options?: FollowOptions): Subscription;

/**
 * Appends one event, which may be any JSON value. Tries again, and stores it once. Rejects with a {@link Problem} that has `stored`.
 * A part that JSON can't keep, such as a `Map` or `NaN`, is refused. The calls for one stream and `url` are stored in their order, awaited or not.
 */
export function append(stream: string, value: unknown, options?: AppendOptions): Promise<Appended>;

/** Appends 1 to 10,000 events next to each other, all or none. Tries again and fails as {@link append} does. */
export function appendAll(stream: string, values: Iterable<unknown>, options?: AppendOptions): Promise<Appended>;

/**
 * Appends to up to 1,000 streams with one request. Each stream gets its events once, all or none, and in the order of the calls of this
 * function. Resolves with one result for each stream, or rejects with an {@link AppendManyError} if any has failed.
 */
export function appendMany(envelopes: Iterable<Envelope>, options?: AppendManyOptions): Promise<AppendedTo[]>;

/** Finishes a stream for good. The reason is `done` by default. Tries again and fails as {@link append} does. */
export function finish(stream: string, reason?: string | null, options?: Omit<AppendOptions, 'finish'>): Promise<Appended>;

/** Like `follow` with `awaitHandler`, for up to 1,000 events that have already arrived. No gap lies inside a batch. */
export function followBatches<T = any>(
  stream: string,
  onBatch: (events: TidemarkEvent<T>[]) => unknown,
  options?: Omit<FollowOptions, 'awaitHandler'>,
): Subscription;

/** Counts events by time. Large numbers are estimates, unless there is a `filter`, a `value` or a key to count `by`. */
export function counts(stream: string, options?: CountOptions): Promise<Counts>;

/** Gets the newest events, oldest first. */
export function tail<T = any>(stream: string, n?: number, options?: TailOptions): Promise<Tail<T>>;

/** Gets the newest `n` events of many streams, by name. A stream's failure is in its entry. Throws if a part of a prefix stays unreachable. */
export function tails<T = any>(which: TailsOf & TailsOptions, n?: number, options?: TailsOptions): AsyncGenerator<StreamTail<T>, void, undefined>;

/** Follows a changing set of streams, 1,000 on each connection. The options are the defaults of `add`. */
export function followMany(options?: FollowOptions): Followers;

/** Reads a range page by page, as fast as the caller iterates. The stream's finish is left out. */
export function read<T = any>(stream: string, options?: RangeOptions): AsyncGenerator<TidemarkEvent<T>, void, undefined>;

/** Lists the streams that the token may read, by name. Throws if a part of a cluster stays unreachable. */
export function listStreams(options?: ListOptions): AsyncGenerator<StreamInfo, void, undefined>;

/** The settings of a stream by their names in the HTTP API, such as `expire_after`. */
export type StreamSettings = Record<string, any>;

/** Gets the settings of a stream. Rejects with status 404 if there is no such stream. */
export function settings(stream: string, options?: PagingOptions): Promise<StreamSettings>;

/** Changes some settings, and resolves with all. Null resets one. Creates the stream if necessary. */
export function configure(stream: string, changes: StreamSettings, options?: PagingOptions): Promise<StreamSettings>;

export interface Erased {
  stream: string;
  /** The id of the last of the erased old events. */
  erased_through: string | null;
  /** Files may still have the payloads. */
  erasing: boolean;
  /** Names the collections that keep copies. */
  hint?: string;
}

/** Erases one event for good. Readers get a blank in its place. */
export function erase(stream: string, id: string, options?: PagingOptions): Promise<Erased>;

/** Erases all events before an id or a time for good. */
export function eraseBefore(stream: string, bound: string | Date, options?: PagingOptions): Promise<Erased>;

/** Deletes a stream, after this program's earlier appends to it. Makes one try, and rejects with status 404 if there is no such stream. */
export function deleteStream(stream: string, options?: ServerOptions): Promise<void>;

/** The bytes of an event's payload, whatever its type. */
export function bytesOf(event: Partial<TidemarkEvent>): Uint8Array;
