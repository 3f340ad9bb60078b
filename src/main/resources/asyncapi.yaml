asyncapi: 3.0.0
info:
  title: Tidemark, following a stream and consuming in a group
  version: v1
  description: |
    A subscription gets the stream's history from the place that it asks for, and then each event as it comes. Nothing is left out
    without a `gap` message.

    The same messages come as Server-Sent Events from `GET /v1/streams/{stream}/events` with `Accept: text/event-stream`. There,
    `id` is the cursor and `event` is the type; events themselves have no type, and no `type` field.

    Close codes from 4000 to 4499 mean "reconnect with the last cursor": 4000 the server stops or something is away, 4001 too slow.
    Codes from 4500 to 4999 mean "don't": 4500 bad request, 4501 forbidden, 4504 no such stream or deleted, 4510 position expired,
    4511 the stream is finished.
  license:
    name: Apache-2.0
defaultContentType: application/json

channels:
  subscribe:
    address: /v1/streams/{stream}/subscribe
    title: One stream
    description: A WebSocket. The subprotocol `tidemark.v1` may be named, and beside it `bearer.TOKEN` by browsers, which can't set headers.
    parameters:
      stream:
        description: Name of the stream, percent-encoded.
    bindings:
      ws:
        method: GET
        query:
          type: object
          additionalProperties: false
          properties:
            after:
              description: Begin after this cursor or event id, at the `earliest` event, or with what comes from now on (`latest`, the default).
              type: string
            tail:
              description: Begin with the newest so many events. Not together with `after`.
              type: integer
              minimum: 0
              maximum: 10000
            view:
              description: '`sealed` gives events only when their place is final.'
              type: string
              enum: [live, sealed]
              default: live
            filter:
              description: A condition on the payload, as in `/openapi.yaml`. `tail` then counts matches, and the cursors of `caught_up` and `heartbeat` tell how far the server has looked.
              type: string
              minLength: 1
              maxLength: 1024
            newest_by:
              description: A path, as in `/openapi.yaml`. Until `caught_up`, and after `fell_behind`, only the newest event of each key is delivered. `tail` then counts keys.
              type: string
              minLength: 1
              maxLength: 1024
            batch:
              description: True to get several events in a message (`events`).
              type: boolean
              default: false
            on_gap:
              description: What to do when events are missing; tell it and go on, or close.
              type: string
              enum: [continue, close, stop]
              default: continue
            slow:
              description: What to do when the client takes events too slowly. `archive` loses nothing, `skip` jumps to the newest event.
              type: string
              enum: [archive, skip, close]
              default: archive
            member:
              description: One member of a spread stream, in place of the whole.
              type: integer
              minimum: 0
              maximum: 63
            wait:
              description: True to wait for a stream that doesn't exist yet, and then to begin at its first event. Has no effect with a cursor or an id.
              type: boolean
              default: false
            heartbeat:
              description: Seconds of silence after which a heartbeat comes.
              type: integer
              minimum: 1
              maximum: 60
              default: 15
    messages:
      hello: {$ref: '#/components/messages/hello'}
      event: {$ref: '#/components/messages/event'}
      events: {$ref: '#/components/messages/events'}
      caught_up: {$ref: '#/components/messages/caught_up'}
      fell_behind: {$ref: '#/components/messages/fell_behind'}
      gap: {$ref: '#/components/messages/gap'}
      sealed: {$ref: '#/components/messages/sealed'}
      heartbeat: {$ref: '#/components/messages/heartbeat'}
      waiting: {$ref: '#/components/messages/waiting'}
      finished: {$ref: '#/components/messages/finished'}
      error: {$ref: '#/components/messages/error'}
      pause: {$ref: '#/components/messages/pause'}
      resume: {$ref: '#/components/messages/resume'}
  many:
    address: /v1/subscribe
    title: Up to 1,000 streams
    description: |
      A WebSocket with the same subprotocols and close codes. `finished`, or an `error` with `stream`, ends only that subscription. An `error`
      without `stream` is about a wrong message, or comes before the socket closes. A stream gets `waiting` once, and a `heartbeat` only if
      `live` has changed or a filter has moved its cursor. A stream that is created anew may get a second `hello`, and then a `reset` gap.
    bindings:
      ws:
        method: GET
        query:
          type: object
          additionalProperties: false
          properties:
            heartbeat: {type: integer, minimum: 1, maximum: 60, default: 15}
    messages:
      hello: {$ref: '#/components/messages/hello'}
      events: {$ref: '#/components/messages/events'}
      caught_up: {$ref: '#/components/messages/caught_up'}
      fell_behind: {$ref: '#/components/messages/fell_behind'}
      gap: {$ref: '#/components/messages/gap'}
      sealed: {$ref: '#/components/messages/sealed'}
      heartbeat: {$ref: '#/components/messages/heartbeat'}
      connection_heartbeat: {$ref: '#/components/messages/connection_heartbeat'}
      waiting: {$ref: '#/components/messages/waiting'}
      finished: {$ref: '#/components/messages/finished'}
      error: {$ref: '#/components/messages/error'}
      unsubscribed: {$ref: '#/components/messages/unsubscribed'}
      token_accepted: {$ref: '#/components/messages/token_accepted'}
      subscribe: {$ref: '#/components/messages/subscribe'}
      unsubscribe: {$ref: '#/components/messages/unsubscribe'}
      pause: {$ref: '#/components/messages/pause'}
      resume: {$ref: '#/components/messages/resume'}
      token: {$ref: '#/components/messages/token'}
  consume:
    address: /v1/streams/{stream}/groups/{group}/subscribe
    title: One consumer of a group
    description: |
      A WebSocket with the same subprotocols and close codes. The server takes events whenever the socket holds fewer than `max`. It
      waits up to 30 s for a group that is away, as during a take-over. Closing releases all held events without delay.
    parameters:
      stream:
        description: Name of the stream, percent-encoded.
      group:
        description: Name of a group that exists, percent-encoded.
    bindings:
      ws:
        method: GET
        query:
          type: object
          required: [consumer]
          additionalProperties: false
          properties:
            consumer: {type: string, minLength: 1, maxLength: 200}
            max: {type: integer, minimum: 1, maximum: 1000, default: 1}
            heartbeat: {type: integer, minimum: 1, maximum: 60, default: 15}
    messages:
      hello: {$ref: '#/components/messages/consumer_hello'}
      event: {$ref: '#/components/messages/event'}
      gap: {$ref: '#/components/messages/consumer_gap'}
      settled: {$ref: '#/components/messages/settled'}
      heartbeat: {$ref: '#/components/messages/consumer_heartbeat'}
      finished: {$ref: '#/components/messages/consumer_finished'}
      error: {$ref: '#/components/messages/error'}
      ack: {$ref: '#/components/messages/ack'}
      release: {$ref: '#/components/messages/release'}
      extend: {$ref: '#/components/messages/extend'}
      postpone: {$ref: '#/components/messages/postpone'}
      reject: {$ref: '#/components/messages/reject'}
      retry: {$ref: '#/components/messages/retry'}
      leave: {$ref: '#/components/messages/leave'}

operations:
  follow:
    action: send
    channel: {$ref: '#/channels/subscribe'}
    summary: The server gives the stream.
    messages:
      - $ref: '#/channels/subscribe/messages/hello'
      - $ref: '#/channels/subscribe/messages/event'
      - $ref: '#/channels/subscribe/messages/events'
      - $ref: '#/channels/subscribe/messages/caught_up'
      - $ref: '#/channels/subscribe/messages/fell_behind'
      - $ref: '#/channels/subscribe/messages/gap'
      - $ref: '#/channels/subscribe/messages/sealed'
      - $ref: '#/channels/subscribe/messages/heartbeat'
      - $ref: '#/channels/subscribe/messages/waiting'
      - $ref: '#/channels/subscribe/messages/finished'
      - $ref: '#/channels/subscribe/messages/error'
  control:
    action: receive
    channel: {$ref: '#/channels/subscribe'}
    summary: The client may interrupt the stream. Any other message is answered with an `error`, and the subscription goes on.
    messages:
      - $ref: '#/channels/subscribe/messages/pause'
      - $ref: '#/channels/subscribe/messages/resume'
  follow_many:
    action: send
    channel: {$ref: '#/channels/many'}
    summary: The server delivers the streams.
    messages:
      - $ref: '#/channels/many/messages/hello'
      - $ref: '#/channels/many/messages/events'
      - $ref: '#/channels/many/messages/caught_up'
      - $ref: '#/channels/many/messages/fell_behind'
      - $ref: '#/channels/many/messages/gap'
      - $ref: '#/channels/many/messages/sealed'
      - $ref: '#/channels/many/messages/heartbeat'
      - $ref: '#/channels/many/messages/connection_heartbeat'
      - $ref: '#/channels/many/messages/waiting'
      - $ref: '#/channels/many/messages/finished'
      - $ref: '#/channels/many/messages/error'
      - $ref: '#/channels/many/messages/unsubscribed'
      - $ref: '#/channels/many/messages/token_accepted'
  control_many:
    action: receive
    channel: {$ref: '#/channels/many'}
    summary: The client changes its subscriptions. A message has at most 64 KiB.
    messages:
      - $ref: '#/channels/many/messages/subscribe'
      - $ref: '#/channels/many/messages/unsubscribe'
      - $ref: '#/channels/many/messages/pause'
      - $ref: '#/channels/many/messages/resume'
      - $ref: '#/channels/many/messages/token'
  give:
    action: send
    channel: {$ref: '#/channels/consume'}
    summary: The server gives events, and answers the client's verbs.
    messages:
      - $ref: '#/channels/consume/messages/hello'
      - $ref: '#/channels/consume/messages/event'
      - $ref: '#/channels/consume/messages/gap'
      - $ref: '#/channels/consume/messages/settled'
      - $ref: '#/channels/consume/messages/heartbeat'
      - $ref: '#/channels/consume/messages/finished'
      - $ref: '#/channels/consume/messages/error'
  settle:
    action: receive
    channel: {$ref: '#/channels/consume'}
    summary: Each verb gets one answer, in the order of the verbs. That is `settled`, or an `error` with `verb`, and the socket stays open.
    messages:
      - $ref: '#/channels/consume/messages/ack'
      - $ref: '#/channels/consume/messages/release'
      - $ref: '#/channels/consume/messages/extend'
      - $ref: '#/channels/consume/messages/postpone'
      - $ref: '#/channels/consume/messages/reject'
      - $ref: '#/channels/consume/messages/retry'
      - $ref: '#/channels/consume/messages/leave'

components:
  messages:
    hello:
      summary: The first message, but for `waiting`. Its cursor can be used at once, also on an empty stream.
      payload:
        type: object
        required: [type, stream, generation, session, cursor, seam]
        additionalProperties: false
        properties:
          type: {const: hello}
          stream: {type: string}
          generation: {type: string}
          session: {type: string}
          complete:
            description: Only with `tail`, and `filter` or `newest_by`. False if the search for the newest matches has stopped early, or has met a gap.
            type: boolean
          next:
            description: Only with `tail`, and `filter` or `newest_by`. If the search has stopped early, the cursor to read on from with `order=desc&before=`; otherwise null.
            type: [string, 'null']
          searched:
            description: Only with `tail`, and `filter` or `newest_by`. The number of `events` that the search has looked at, and the time `at` which it has stopped early.
            type: object
          cursor: {$ref: '#/components/schemas/Cursor'}
          seam: {$ref: '#/components/schemas/Seam'}
    event:
      summary: One event.
      payload:
        type: object
        required: [type, id, cursor]
        additionalProperties: false
        properties:
          type: {const: event}
          id: {$ref: '#/components/schemas/EventId'}
          cursor: {$ref: '#/components/schemas/Cursor'}
          deliveries: {type: integer, minimum: 1, description: Only from a group.}
          at: {type: integer}
          time: {type: integer}
          content_type: {type: string}
          headers: {type: object, additionalProperties: {type: string}}
          provisional: {const: true}
          late: {const: true}
          finish: {const: true}
          data: {description: 'The payload, if its type is JSON. Always the last field.'}
          text: {type: string}
          base64: {type: string}
    events:
      summary: Several events, with `batch=true`.
      payload:
        type: object
        required: [type, events]
        additionalProperties: false
        properties:
          type: {const: events}
          stream: {$ref: '#/components/schemas/SharedStream'}
          events:
            type: array
            minItems: 1
            items: {$ref: '#/components/schemas/Event'}
    caught_up:
      summary: The client has everything up to now.
      payload: {$ref: '#/components/schemas/Place'}
    fell_behind:
      summary: The client was too slow, and goes on from the archive at its own pace.
      payload: {$ref: '#/components/schemas/Place'}
    gap:
      summary: Events are missing.
      payload:
        type: object
        required: [type, from, to, reason, earliest]
        additionalProperties: false
        properties:
          type: {const: gap}
          stream: {$ref: '#/components/schemas/SharedStream'}
          from: {$ref: '#/components/schemas/EventIdOrNull'}
          to: {$ref: '#/components/schemas/EventIdOrNull'}
          reason: {type: string, enum: [expired, lost, skipped, damaged, reset]}
          earliest: {$ref: '#/components/schemas/EventIdOrNull'}
          events:
            description: How many events are missing. Only there if that is known exactly.
            type: integer
            minimum: 1
          member:
            description: The member of a spread stream whose events are missing.
            type: integer
            minimum: 0
    sealed:
      summary: The order is final up to here. Only in streams with an acceptance window, stripes or members.
      payload:
        type: object
        required: [type, through]
        additionalProperties: false
        properties:
          type: {const: sealed}
          stream: {$ref: '#/components/schemas/SharedStream'}
          through: {$ref: '#/components/schemas/EventIdOrNull'}
    heartbeat:
      summary: Nothing has come for a while, and the connection stands.
      payload:
        type: object
        required: [type, cursor, seam, live]
        additionalProperties: false
        properties:
          type: {const: heartbeat}
          stream: {$ref: '#/components/schemas/SharedStream'}
          cursor: {$ref: '#/components/schemas/Cursor'}
          seam: {$ref: '#/components/schemas/Seam'}
          live:
            description: '`away` while Redis can''t be reached. Nothing new comes until then.'
            type: string
            enum: [ok, away]
    error:
      summary: Something is wrong. Mostly the connection closes afterwards.
      payload:
        type: object
        required: [type, problem, title, status, detail, retryable]
        properties:
          type: {const: error}
          stream: {$ref: '#/components/schemas/SharedStream'}
          problem: {type: string}
          title: {type: string}
          status: {type: integer}
          detail: {type: string}
          retryable: {type: boolean}
          cursor: {$ref: '#/components/schemas/Cursor'}
          retry_after_ms: {type: integer}
          last_cursor: {type: string, description: The end of a stream that was deleted.}
          missed_events: {type: boolean, description: True if events followed the cursor in that stream. Missing if that isn't known.}
          verb: {type: string, description: The verb of a consumer that this answers.}
    waiting:
      summary: With `wait=true`, the stream doesn't exist yet. Comes at once, and then in place of heartbeats.
      payload:
        type: object
        required: [type]
        additionalProperties: false
        properties:
          type: {const: waiting}
          stream: {$ref: '#/components/schemas/SharedStream'}
    finished:
      summary: |
        The client has all that the stream will ever have. The connection closes afterwards. If the client has begun with the cursor of the
        finish, an `error` comes before that, which stops a client that doesn't know this message.
      payload:
        type: object
        required: [type, cursor, reason]
        additionalProperties: false
        properties:
          type: {const: finished}
          stream: {$ref: '#/components/schemas/SharedStream'}
          cursor: {$ref: '#/components/schemas/Cursor'}
          reason: {type: string}
    consumer_finished:
      summary: The stream is finished, and the group has nothing left to give and nothing pending. The connection closes with 4511.
      payload:
        type: object
        required: [type]
        additionalProperties: false
        properties:
          type: {const: finished}
    pause:
      summary: Give nothing until `resume`.
      payload:
        type: object
        required: [type]
        properties:
          type: {const: pause}
          stream: {$ref: '#/components/schemas/SharedStream'}
    resume:
      summary: Go on.
      payload:
        type: object
        required: [type]
        properties:
          type: {const: resume}
          stream: {$ref: '#/components/schemas/SharedStream'}
    subscribe:
      summary: Follow a stream. The fields mean the same as the parameters for one stream.
      payload:
        type: object
        required: [type, stream]
        additionalProperties: false
        properties:
          type: {const: subscribe}
          stream: {type: string}
          after: {type: string}
          tail: {type: integer, minimum: 0, maximum: 10000}
          wait: {type: boolean}
          filter: {type: string, minLength: 1, maxLength: 1024}
          newest_by: {type: string, minLength: 1, maxLength: 1024}
          view: {type: string, enum: [live, sealed]}
          slow: {type: string, enum: [archive, skip, close]}
          on_gap: {type: string, enum: [continue, close, stop]}
    unsubscribe:
      summary: End a subscription.
      payload:
        type: object
        required: [type, stream]
        additionalProperties: false
        properties:
          type: {const: unsubscribe}
          stream: {type: string}
    unsubscribed:
      summary: The response to each `unsubscribe`. No message of that subscription follows.
      payload:
        type: object
        required: [type, stream]
        additionalProperties: false
        properties:
          type: {const: unsubscribed}
          stream: {type: string}
    token:
      summary: Replace the connection's token. Subscriptions that the new one doesn't cover end with 404.
      payload:
        type: object
        required: [type, token]
        additionalProperties: false
        properties:
          type: {const: token}
          token: {type: string}
    token_accepted:
      summary: The response to `token`. An invalid token closes the connection instead.
      payload:
        type: object
        required: [type]
        additionalProperties: false
        properties:
          type: {const: token_accepted}
    connection_heartbeat:
      summary: The connection stands.
      payload:
        type: object
        required: [type]
        additionalProperties: false
        properties:
          type: {const: heartbeat}
    consumer_hello:
      summary: Always the first message to a consumer.
      payload:
        type: object
        required: [type, stream, group, generation, settings, consumer]
        additionalProperties: false
        properties:
          type: {const: hello}
          stream: {type: string}
          group: {type: string}
          generation: {type: string}
          settings: {type: object, description: As in `/openapi.yaml`.}
          consumer: {type: string}
          verbs: {type: array, items: {type: string}, description: 'The messages that the client may send. With `leave`, a release takes `reason`, `untried` and `rest_untried`.'}
    consumer_gap:
      summary: The group has passed missing events. Only one of its consumers is told.
      payload:
        type: object
        required: [type, from, to, reason]
        additionalProperties: false
        properties:
          type: {const: gap}
          from: {$ref: '#/components/schemas/EventIdOrNull'}
          to: {$ref: '#/components/schemas/EventIdOrNull'}
          reason: {type: string, enum: [expired, lost, skipped, damaged, reset]}
          events: {type: integer, minimum: 1}
          member: {type: integer, minimum: 0}
    consumer_heartbeat:
      summary: Nothing has come for a while, and the connection stands.
      payload:
        type: object
        required: [type]
        additionalProperties: false
        properties:
          type: {const: heartbeat}
    settled:
      summary: A verb has applied to `count` events. The other ids were `ignored`.
      payload:
        type: object
        required: [type, verb, count, ignored]
        additionalProperties: false
        properties:
          type: {const: settled}
          verb: {type: string, enum: [ack, release, extend, reject, retry, postpone, leave]}
          count: {type: integer}
          dead: {type: integer, description: Number of events that a release has made dead letters. Missing if none.}
          ignored: {type: array, items: {type: string}}
    ack:
      summary: The events are done.
      payload:
        type: object
        required: [type, ids]
        additionalProperties: false
        properties:
          type: {const: ack}
          ids: {type: array, items: {$ref: '#/components/schemas/EventId'}}
    release:
      summary: The events are due after a delay.
      payload:
        type: object
        required: [type, ids]
        additionalProperties: false
        properties:
          type: {const: release}
          ids: {type: array, items: {$ref: '#/components/schemas/EventId'}}
          delay: {type: string, description: 'At most 7d. By default 1s, doubled with each delivery up to 5m.'}
          reason: {type: string, maxLength: 200, description: 'The failure, which the event keeps as `last_failure`.'}
          untried: {type: boolean, description: "No handler has got the events. They are due at once, and the delivery doesn't count."}
          rest_untried: {type: boolean, description: All other events that the consumer holds go back untried.}
    leave:
      summary: The socket gets no more events. Those that it holds go back untried.
      payload:
        type: object
        required: [type]
        additionalProperties: false
        properties:
          type: {const: leave}
          forget: {type: boolean, description: Also remove the name from the group's consumers.}
    extend:
      summary: Start `ack_wait` again.
      payload:
        type: object
        required: [type, ids]
        additionalProperties: false
        properties:
          type: {const: extend}
          ids: {type: array, items: {$ref: '#/components/schemas/EventId'}}
    postpone:
      summary: Schedule the events for later. Their delivery doesn't count.
      payload:
        type: object
        required: [type, ids, delay]
        additionalProperties: false
        properties:
          type: {const: postpone}
          ids: {type: array, items: {$ref: '#/components/schemas/EventId'}}
          delay: {type: string, description: At most `366d`.}
    reject:
      summary: The events are dead letters.
      payload:
        type: object
        required: [type, ids]
        additionalProperties: false
        properties:
          type: {const: reject}
          ids: {type: array, items: {$ref: '#/components/schemas/EventId'}}
          reason: {type: string, maxLength: 200}
    retry:
      summary: Make these dead letters due, or without `ids` all. Needs `manage`.
      payload:
        type: object
        required: [type]
        additionalProperties: false
        properties:
          type: {const: retry}
          delayed: {type: boolean, description: True to make delayed events due too.}
          ids: {type: array, items: {$ref: '#/components/schemas/EventId'}}

  schemas:
    SharedStream: {type: string, description: Only on `/v1/subscribe`. The stream that the message is about.}
    EventId: {type: string, pattern: '^(EVT[0-9A-Za-z]{11}|[0-9]{1,20}-[0-9]{1,20})$'}
    EventIdOrNull: {type: [string, 'null'], pattern: '^(EVT[0-9A-Za-z]{11}|[0-9]{1,20}-[0-9]{1,20})$'}
    Cursor: {type: string, pattern: '^[123][0-9A-Za-z]{22,}$'}
    Event:
      type: object
      description: The fields of an `event` message, without `type`.
      required: [id, cursor]
    Place:
      type: object
      required: [type, cursor]
      additionalProperties: false
      properties:
        type: {type: string, enum: [caught_up, fell_behind]}
        stream: {$ref: '#/components/schemas/SharedStream'}
        cursor: {$ref: '#/components/schemas/Cursor'}
    Seam:
      type: object
      description: Where the archive ends and the live log begins, as in `GET /v1/streams/{stream}/seam`.
      required: [earliest, watermark, first_live, frontier, tail]
