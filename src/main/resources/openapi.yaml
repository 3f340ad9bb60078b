openapi: 3.1.0
info:
  title: Tidemark
  version: v1
  summary: Event streams that never lose their past.
  description: |
    Every GET is also answered to HEAD, and OPTIONS names the methods of a path. Unknown query parameters are refused.

    A server with access control asks for a token everywhere but at `/health`, `/` and these descriptions. It answers 401
    without a valid token, 404 for a stream that the token may not read, and 403 if another right is missing.
    The right `append` allows only appends to existing streams, without `finish` or a lifetime. Its other requests for them get 403.

    A refusal is a problem (RFC 9457). Its `detail` names what is wrong and what is allowed, and `retryable` says whether the
    same request can succeed later. Every path can also answer 403 (the `Host` or `Origin` isn't this server's), 408, 414, 417,
    431, 500 and 501, by the rules of HTTP.

    Requests may have times as RFC 3339, in other usual forms with a zone, or as Unix times: a number of ten digits is in seconds, any
    other in milliseconds. Answers have Unix milliseconds.

    Tails, ranges, and single events of JSON or text come with `Content-Encoding: gzip` if `Accept-Encoding` allows it, except for
    whole answers of up to 8 KiB, HTTP/1.0 and subscriptions.

    A request below `/v1/streams/{stream}` may repeat the percent-encoded name in the header `Tidemark-Stream`. It gets 400 if the
    path names another stream, as after a proxy has decoded `%2F`.

    Answers as `application/x-ndjson` and `text/event-stream` come line by line: their schema here is that of one line, or of
    the `data` of one event. Beside JSON they stand under `x-streamed-content`, because generated clients can't read them.
    WebSocket messages are described in `/asyncapi.yaml`.
  license:
    name: Apache-2.0
    identifier: Apache-2.0
servers:
  - url: /
security:
  - {}
  - token: []
  - basic: []
tags:
  - name: events
    description: Append and read events.
  - name: streams
    description: Create, change and watch streams.
  - name: groups
    description: Share the events of a stream among workers.
  - name: server
    description: Health, metrics and descriptions of the API.

paths:
  /v1/streams:
    get:
      operationId: streams
      tags: [streams]
      summary: List the streams, in the order of their names
      parameters:
        - name: after
          in: query
          description: Begin with the first name above this one. `next` of the last page.
          schema: {type: string, minLength: 1}
        - $ref: '#/components/parameters/prefix'
        - name: delimiter
          in: query
          description: Streams with a `/` after the prefix are listed once, in `prefixes`, which counts towards `limit`. Excludes `contains`.
          schema: {type: string, enum: ['/']}
        - name: contains
          in: query
          description: Only streams with this text in their names, in lower or upper case.
          schema: {type: string, minLength: 1}
        - name: limit
          in: query
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
        - name: seam
          in: query
          description: True to add `earliest`, `first_live`, `frontier`, `live_bytes`, `archive_bytes` and `losses` to each stream.
          schema: {type: boolean, default: false}
        - name: backup
          in: query
          description: True to add `backup` to the streams, for `tidemark backup`. Needs the right `admin`.
          schema: {type: boolean, default: false}
      responses:
        '200':
          description: A page of streams.
          headers:
            Tidemark-Hint:
              description: For an admin, names the folder of a stream that the list lacks, because its name can't be read. Percent-encoded UTF-8.
              schema: {type: string}
          content:
            application/json:
              schema:
                type: object
                required: [streams, next]
                additionalProperties: false
                properties:
                  streams:
                    type: array
                    items: {$ref: '#/components/schemas/StreamSummary'}
                  prefixes:
                    description: Only with `delimiter`. The beginnings of the other names, through their next `/`.
                    type: array
                    items: {type: string}
                  next:
                    description: The value of `after` for the next page; null if this is the last one.
                    type: [string, 'null']
                  complete:
                    description: False if some shards of a cluster don't answer now, so that their streams are missing here.
                    type: boolean
                    not: {const: true}
                  missing_shards:
                    type: array
                    items: {type: integer, format: int64, minimum: 0}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/streams/{stream}:
    parameters:
      - $ref: '#/components/parameters/stream'
    get:
      operationId: stream
      tags: [streams]
      summary: Show a stream's settings and its seam
      responses:
        '200':
          description: The stream.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Stream'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: put
      tags: [streams]
      summary: Create a stream, or change its settings
      description: Settings that aren't named stay as they are; null resets one to the server's default.
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: '#/components/schemas/SettingChanges'}
      responses:
        '200':
          description: The stream was there; its settings are as shown.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Stream'}
        '201':
          description: The stream was created.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Stream'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409':
          description: The setting can't change any more (`stripes`, `roll`), or `spread` needs a newer version on all nodes.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/TooMany'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: delete
      tags: [streams]
      summary: Delete a stream with its live log and archive
      responses:
        '200':
          description: The adopted stream is gone, but its consumer group couldn't be removed from the Redis that it came from.
          content:
            application/json:
              schema:
                type: object
                required: [stream, warning]
                additionalProperties: false
                properties:
                  stream: {type: string}
                  warning: {type: string, description: Names what is left.}
        '204':
          description: |
            The stream is gone. A new one of this name has a new generation. The key of an adopted stream stays in Redis as it is.
          headers:
            Tidemark-Hint:
              description: Names the collections that keep copies. Percent-encoded UTF-8.
              schema: {type: string}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/streams/{stream}/events:
    parameters:
      - $ref: '#/components/parameters/stream'
    post:
      operationId: append
      tags: [events]
      summary: Append one event or several
      description: |
        All events of a request are stored, or none. A stream that doesn't exist is created, unless `streams.auto_create` is
        off. The content type says what the body is:

        | type | body |
        |---|---|
        | `application/json`, `*/*+json` | one event, kept byte for byte |
        | `application/x-ndjson`, and its other names such as `application/jsonl` and `application/jsonlines` | a JSON event on each line |
        | `application/vnd.tidemark.events+ndjson` | an envelope on each line |
        | any other, except forms | one event of that type |

        JSON and `text/*` are UTF-8, or UTF-16 with a byte order mark; the mark is dropped. Another `charset` is taken for a body
        that has only ASCII.

        The request's headers aren't stored, unless the query parameter `headers` names them. That parameter stands under
        `x-other-parameters`, because generated Java clients have an argument of that name.

        For exactly-once, send `Producer-Id`, `Producer-Epoch` and `Producer-Seq` together, or `Idempotency-Key`, or give each envelope its `idempotency_key`.
      x-other-parameters:
        - name: headers
          in: query
          description: |
            Names of the request's headers that each event keeps, separated by commas. Allowed are those of the setting
            `http.event_headers`, and `tidemark-sender`. Absent ones are skipped. Not with envelopes.
          schema: {type: string}
      parameters:
        - name: ack
          in: query
          description: When to answer. `live` means when Redis has the events, `archived` when they are forced to the archive's disk. A stream with an acceptance window refuses `archived` with 400, except for the retry of a stored request.
          schema: {type: string, enum: [live, archived], default: live}
        - name: ids
          in: query
          description: True to get the ids of all events.
          schema: {type: boolean, default: false}
        - name: late
          in: query
          description: Store late events, even if the stream refuses them.
          schema: {type: string, enum: [rescue]}
        - name: split
          in: query
          description: True if the body is JSON in any layout, and each element of an array is an event, or an envelope.
          schema: {type: boolean, default: false}
        - name: cloudevent
          in: query
          description: True to store a CloudEvent of binary mode, with its `ce-` headers, as `application/cloudevents+json`. Otherwise they become the event's headers.
          schema: {type: boolean, default: false}
        - name: finish
          in: query
          description: |
            Finishes the stream behind the events, with this reason of up to 200 bytes. The body may be empty then. Later appends get 409,
            but a finish without a body gets 200.
          schema: {type: string, maxLength: 200}
        - name: finish_after_idle
          in: query
          description: The setting of that name, if this request creates the stream.
          schema: {type: string, examples: [5m]}
        - name: expire_after
          in: query
          description: The setting of that name, if this request creates the stream.
          schema: {type: string, examples: [24h]}
        - name: Content-Encoding
          in: header
          schema: {type: string, enum: [gzip, x-gzip, identity]}
        - name: Event-Time
          in: header
          description: The time that the events claim, as RFC 3339 or Unix time. An envelope's own time goes before.
          schema: {type: string}
        - name: Producer-Id
          in: header
          schema: {type: string, minLength: 1, maxLength: 255, pattern: '^[ -~]+$'}
        - name: Producer-Epoch
          in: header
          description: Begins anew with each start of the producer. A newer epoch fences the older ones off.
          schema: {type: integer, format: int64, minimum: 0, maximum: 9007199254740991}
        - name: Producer-Seq
          in: header
          description: Number of the request in its epoch, from 0, each time one more.
          schema: {type: integer, format: int64, minimum: 0, maximum: 9007199254740991}
        - name: If-Match
          in: header
          description: Store the events only if this cursor or id, in quotes, is that of the stream's last event, or the end of a gap after it.
          schema: {type: string}
        - name: If-None-Match
          in: header
          description: Store the events only if the stream has none.
          schema: {type: string, enum: ['*']}
        - name: Idempotency-Key
          in: header
          description: The same key with the same body gets the first answer again. A stream knows each key for 15 minutes, and its newest 10,000 for a week.
          schema: {type: string, minLength: 1, maxLength: 255, pattern: '^[ -~]+$'}
        - $ref: '#/components/parameters/member'
      requestBody:
        description: Needed unless the request has `finish`.
        content:
          application/json:
            schema: {}
          application/x-ndjson:
            schema: {}
          application/vnd.tidemark.events+ndjson:
            schema: {$ref: '#/components/schemas/Envelope'}
          '*/*':
            schema: {}
      responses:
        '200':
          description: The request was stored before; the answer has its ids.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Appended'}
        '201':
          description: The events are stored. In a spread stream, the header `Tidemark-Member` names their member, and `Tidemark-Owner` its node.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Appended'}
        '202':
          description: With `ack=archived`, the events are in the live log, but their fold has failed or taken more than 10 seconds.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Appended'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403':
          description: |
            A newer epoch of the producer is known, or the token may not write here, or not import events with ids of their own, or the
            `Host` or `Origin` isn't this server's.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409':
          description: The sequence number, the id or the body doesn't fit what is stored. Or the stream is finished; `cursor` is its last one then.
          headers:
            Producer-Expected-Seq:
              description: The sequence number that comes next, after a gap.
              schema: {type: integer, format: int64}
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
        '412':
          description: The stream ends elsewhere than `If-Match` or `If-None-Match` says; `cursor` is where it ends. Nothing was stored.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '422':
          description: The claimed times are too late or too far ahead; `lines` names the events.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
        '429': {$ref: '#/components/responses/TooMany'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    get:
      operationId: read
      tags: [events]
      summary: Read a range of events, or follow the stream
      description: |
        JSON comes in pages. NDJSON streams the whole range, and ends with a line of `type` `end`; an answer without that line
        was cut off. With `Accept: text/event-stream` the stream is followed like over WebSocket: then `after`, `tail`, `view`,
        `on_gap`, `slow`, `heartbeat`, `wait` and `last_event_id` are the parameters, with the meanings of `/asyncapi.yaml`.
      parameters:
        - name: after
          in: query
          description: Begin after this cursor or event id.
          schema: {type: string, minLength: 1}
        - name: before
          in: query
          description: End before this cursor or event id. The cursor of a provisional event may give later events too; its id is exact.
          schema: {type: string, minLength: 1}
        - name: from
          in: query
          description: Earliest time of an event's id, as RFC 3339 or Unix time. A date alone is its midnight in UTC.
          schema: {type: string, minLength: 1}
        - name: to
          in: query
          description: End before this time.
          schema: {type: string, minLength: 1}
        - name: limit
          in: query
          description: Most events of the answer. In JSON 1000 by default and at most 10000; without limit in NDJSON.
          schema: {type: integer, format: int64, minimum: 1}
        - name: order
          in: query
          schema: {type: string, enum: [asc, desc], default: asc}
        - $ref: '#/components/parameters/view'
        - $ref: '#/components/parameters/filter'
        - name: newest_by
          in: query
          description: |
            A path such as `@.id`, or `header("name")`. Leaves out each event for which the range has a later final event with the same
            key. Events without a key are all delivered, and `filter` applies afterwards. A page may be empty while the server finds the
            keys. In descending order, continue with `next` and not with an event's cursor, because `next` also has the range's end. A
            subscription leaves events out only until `caught_up`, and while it has fallen behind; its `tail` counts keys. Too many
            keys get 400.
          schema: {type: string, minLength: 1, maxLength: 1024}
        - name: on_gap
          in: query
          description: What to do if events behind `after` were removed. `continue` begins at the earliest one and lists the gap.
          schema: {type: string, enum: [fail, continue, close, stop], default: fail}
        - $ref: '#/components/parameters/control'
        - name: tail
          in: query
          description: Only for event streams.
          schema: {type: integer, minimum: 0, maximum: 10000}
        - name: slow
          in: query
          description: Only for event streams.
          schema: {type: string, enum: [archive, skip, close]}
        - name: heartbeat
          in: query
          description: Only for event streams.
          schema: {type: integer, minimum: 1, maximum: 60}
        - name: wait
          in: query
          description: Only for event streams.
          schema: {type: boolean}
        - name: last_event_id
          in: query
          description: Only for event streams.
          schema: {type: string, minLength: 1}
        - name: Last-Event-ID
          in: header
          description: Only for event streams. Browsers send the `id` of the last message that they got.
          schema: {type: string}
        - $ref: '#/components/parameters/member'
      responses:
        '200':
          description: The events. `Accept` may also ask for `application/x-ndjson` or `text/event-stream`.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Page'}
          x-streamed-content:
            application/x-ndjson:
              schema: {$ref: '#/components/schemas/EventLine'}
            text/event-stream:
              schema: {}
        '204':
          description: An event stream whose `Last-Event-ID` has reached the stream's finish. Browsers don't ask again.
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Gone'}
        '429': {$ref: '#/components/responses/TooMany'}
        '416':
          description: The position is ahead of the stream; `cursor` is the last one.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: eraseBefore
      tags: [events]
      summary: Erase the events before an id or a time
      description: Takes exactly one bound, and erases the events before it. Needs `manage`.
      parameters:
        - name: before
          in: query
          description: |
            An event id or a cursor, exclusive. No event that a read after this cursor returns is erased. With stripes or an acceptance
            window, the cursor counts only as far as order was final when it was made.
          schema: {type: string, minLength: 1}
        - name: to
          in: query
          description: A time, exclusive.
          schema: {type: string, minLength: 1}
      responses:
        '200':
          description: No later read gets the payloads.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Erased'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Gone'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/events:
    post:
      operationId: append_many
      tags: [events]
      summary: Append to many streams
      description: |
        Each line is an envelope that names its `stream`. The lines of one stream are a part: one append, in their order, all or
        nothing. Parts are independent of each other. At most 1,000 streams are allowed, and 2 MiB of lines and 10,000 events for one.

        The whole request is checked first; a refusal then names the `line`, and stores nothing. Success means that all parts are
        stored. If some failed, the problem has `streams` with the outcome of each part.

        For exactly-once, send a `Producer-Id`, raise `Producer-Epoch` with each request, and have one request under way. A retry may
        have all parts, or only those that failed.

        With `application/vnd.tidemark.parts`, each part has its own producer, and fails alone. A part is a line of JSON with `stream`,
        `bytes`, and optionally `content_type`, `producer`, `epoch` and `seq`; then so many bytes, as the stream's own route takes them;
        then a line feed. A retry may take either route. The header `Tidemark-Parts: 1`, in this response and in that to an append with a
        `Producer-Id`, says that all nodes take this form.
      parameters:
        - name: ids
          in: query
          description: Return the id of each event.
          schema: {type: boolean}
        - name: late
          in: query
          description: Store late events, even if their streams refuse them.
          schema: {type: string, enum: [rescue]}
        - name: finish_after_idle
          in: query
          description: The setting of that name, for the streams that this request creates.
          schema: {type: string, examples: [5m]}
        - name: expire_after
          in: query
          description: The setting of that name, for the streams that this request creates.
          schema: {type: string, examples: [24h]}
        - name: Content-Encoding
          in: header
          schema: {type: string, enum: [gzip, x-gzip, identity]}
        - name: Event-Time
          in: header
          description: The time that the events claim, as RFC 3339 or Unix time. An envelope's own time goes before.
          schema: {type: string}
        - name: Producer-Id
          in: header
          schema: {type: string, minLength: 1, maxLength: 255, pattern: '^[ -~]+$'}
        - name: Producer-Epoch
          in: header
          description: Rises with each request, and stays the same in a retry.
          schema: {type: integer, format: int64, minimum: 0, maximum: 9007199254740991}
        - name: Producer-Seq
          in: header
          description: Always 0.
          schema: {type: integer, format: int64, minimum: 0, maximum: 0}
      requestBody:
        required: true
        content:
          application/vnd.tidemark.events+ndjson:
            schema: {$ref: '#/components/schemas/StreamEnvelope'}
          application/vnd.tidemark.parts:
            schema: {}
      responses:
        '200':
          description: All parts were stored before.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/AppendedMany'}
        '201':
          description: All parts are stored.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/AppendedMany'}
        '207':
          description: Only for `application/vnd.tidemark.parts`. Some parts failed.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/PartOutcomes'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '409':
          description: Some parts failed, and none of these is retryable. `streams` has the outcome of each part.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '422': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/TooMany'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/streams/{stream}/events/{id}:
    parameters:
      - $ref: '#/components/parameters/stream'
      - name: id
        in: path
        required: true
        schema: {$ref: '#/components/schemas/EventId'}
    get:
      operationId: event
      tags: [events]
      summary: Get the exact bytes of one event
      parameters:
        - name: field
          in: query
          description: Only in adopted streams. Give the exact bytes of this field of the entry.
          schema: {type: string, minLength: 1}
      responses:
        '200':
          description: The payload, with the content type that it was stored with, or the field that was asked for.
          headers:
            Event-Id:
              required: true
              schema: {$ref: '#/components/schemas/EventId'}
            Event-Headers:
              description: The event's headers, as a JSON object in ASCII. Missing if there are none.
              schema: {type: string}
            Event-At:
              description: Time of the id, Unix milliseconds. Missing in adopted streams whose ids aren't times.
              schema: {type: integer, format: int64}
            Event-Time:
              description: The time that the event claims, Unix milliseconds.
              schema: {type: integer, format: int64}
          content:
            '*/*':
              schema: {}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Gone'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: erase
      tags: [events]
      summary: Erase one event
      description: Leaves a blank with the same id. Needs `manage`.
      responses:
        '200':
          description: No later read gets the payloads.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Erased'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '403': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Gone'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/streams/{stream}/tail:
    parameters:
      - $ref: '#/components/parameters/stream'
    get:
      operationId: tail
      tags: [events]
      summary: Get the newest events
      parameters:
        - name: n
          in: query
          description: Number of events. If there are fewer, the answer has all of them.
          schema: {type: integer, minimum: 0, maximum: 10000, default: 10}
        - $ref: '#/components/parameters/view'
        - $ref: '#/components/parameters/filter'
        - $ref: '#/components/parameters/control'
        - name: member
          in: query
          description: One member of a spread stream. With `keys`, several ones, with commas between.
          schema: {type: string, pattern: '^\d{1,2}(,\d{1,2})*$'}
        - name: keys
          in: query
          description: The first phase of a client's own tail of a spread stream. True to get the ids of each member's newest events.
          schema: {type: boolean, default: false}
        - name: between
          in: query
          description: The second phase. Pairs such as `EVT…-EVT…`, with commas between; each names the first and the last event of one member.
          schema: {type: string}
        - name: Tidemark-Direct
          in: header
          description: True if the client can read a tail in two phases. A spread stream may then answer with its members' owners.
          schema: {type: boolean}
      responses:
        '200':
          description: The newest events, oldest first. `Accept` may also ask for `application/x-ndjson`.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Tail'}
          x-streamed-content:
            application/x-ndjson:
              schema: {$ref: '#/components/schemas/EventLine'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/streams/{stream}/subscribe:
    parameters:
      - $ref: '#/components/parameters/stream'
    get:
      operationId: subscribe
      tags: [events]
      summary: Follow the stream over WebSocket
      description: |
        The parameters and the messages are described in `/asyncapi.yaml`. What is wrong with a request is told on the
        WebSocket, because browsers can't see anything else.
      responses:
        '101':
          description: The connection is a WebSocket now.
        '400': {$ref: '#/components/responses/Problem'}
        '426':
          description: The request doesn't ask for a WebSocket of version 13.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/tails:
    get:
      operationId: tails
      tags: [events]
      summary: Get the newest events of all streams with a prefix
      description: Covers only streams that the token may read. Idle streams stay idle.
      parameters:
        - $ref: '#/components/parameters/prefix'
        - {name: count, in: query, description: True to count the streams of all pages., schema: {type: boolean, default: false}}
        - {name: n, in: query, description: Number of events for each stream., schema: {type: integer, minimum: 0, maximum: 1000, default: 10}}
        - {name: limit, in: query, description: Most streams of the page., schema: {type: integer, minimum: 1, maximum: 1000, default: 1000}}
        - {name: after, in: query, description: The `next` of the previous page., schema: {type: string, minLength: 1}}
        - $ref: '#/components/parameters/view'
      responses:
        '200':
          description: A page, also if some entries have failed.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Tails'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    post:
      operationId: tailsOf
      tags: [events]
      summary: Get the newest events of named streams, and count unread ones
      description: A stream that the token may not read looks absent. The body has at most 2 MiB and 1,000 names.
      parameters:
        - {name: n, in: query, description: Number of events for each stream., schema: {type: integer, minimum: 0, maximum: 1000, default: 10}}
        - {name: limit, in: query, description: Most streams of the page., schema: {type: integer, minimum: 1, maximum: 1000, default: 1000}}
        - {name: after, in: query, description: The `next` of the previous page., schema: {type: string, minLength: 1}}
        - $ref: '#/components/parameters/view'
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/TailsRequest'}
      responses:
        '200':
          description: A page, also if some entries have failed.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Tails'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/subscribe:
    get:
      operationId: subscribeMany
      tags: [events]
      summary: Follow many streams over one WebSocket
      description: The messages are described in `/asyncapi.yaml`.
      responses:
        '101':
          description: The connection is a WebSocket now.
        '400': {$ref: '#/components/responses/Problem'}
        '426': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    post:
      operationId: followMany
      tags: [events]
      summary: Follow many streams in one response
      parameters:
        - {name: heartbeat, in: query, description: Seconds between heartbeats., schema: {type: integer, minimum: 1, maximum: 60, default: 15}}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/SubscribeRequest'}
      responses:
        '200':
          description: The WebSocket's messages as Server-Sent Events without `id`. The response ends with its last subscription.
          content:
            text/event-stream:
              schema: {type: string}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/streams/{stream}/counts:
    parameters:
      - $ref: '#/components/parameters/stream'
    get:
      operationId: counts
      tags: [streams]
      summary: Count events by time
      description: |
        Divides a range into buckets of equal length, and counts the events by the times of their ids, provisional ones too. The server
        reads at most 1,000 events or 256 KiB at each end of a bucket, and at 32 more places. Larger buckets are estimated from ordinals.
        An estimate is off where events were lost or appends refused. An acceptance window blurs it by up to a window's events. With
        stripes or members, events may be counted in a nearby bucket, or missed where a stripe's writing begins or ends. Provisional events
        are counted up to 100,000 or 32 MiB; beyond that, their buckets aren't complete.
        An adopted stream whose ids aren't times gets 400.

        With `filter`, `value` or `by`, the server reads every event instead. A response then ends after about 5 s, with `next`. Repeat
        the request with that as `after`, and add up the buckets. More than 1,000 keys or 50,000 groups get 400.
      parameters:
        - name: from
          in: query
          description: Start of the first bucket, as RFC 3339 or Unix time. By default the earliest event, or the frontier if no event is final.
          schema: {type: string, minLength: 1}
        - name: to
          in: query
          description: End before this time. By default after the newest event.
          schema: {type: string, minLength: 1}
        - name: buckets
          in: query
          description: Greatest number of buckets. A bucket lasts whole milliseconds, so there may be fewer.
          schema: {type: integer, minimum: 1, maximum: 200, default: 60}
        - $ref: '#/components/parameters/filter'
        - name: value
          in: query
          description: A path such as `@.ms`, or `number(…)`. Adds the statistics of the numbers there.
          schema: {type: string, minLength: 1, maxLength: 1024}
        - name: by
          in: query
          description: A path such as `@.service`, or `header("name")`. Adds a group for each key.
          schema: {type: string, minLength: 1, maxLength: 1024}
        - name: after
          in: query
          description: The `next` of the response before. The other parameters must stay the same.
          schema: {type: string, minLength: 1}
        - $ref: '#/components/parameters/member'
      responses:
        '200':
          description: The counts. An empty range has no buckets.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Counts'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/streams/{stream}/seam:
    parameters:
      - $ref: '#/components/parameters/stream'
    get:
      operationId: seam
      tags: [streams]
      summary: Show where the archive ends and the live log begins
      parameters:
        - $ref: '#/components/parameters/member'
      responses:
        '200':
          description: The seam.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Seam'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/streams/{stream}/audit:
    parameters:
      - $ref: '#/components/parameters/stream'
    get:
      operationId: audit
      tags: [streams]
      summary: Account for every event that was ever appended
      parameters:
        - $ref: '#/components/parameters/member'
      responses:
        '200':
          description: In each stripe, `appended` is the sum of `archived`, `live`, `lost`, `void` and `pending`, or there are `mismatches`.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Audit'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/streams/{stream}/fold:
    parameters:
      - $ref: '#/components/parameters/stream'
    post:
      operationId: fold
      tags: [streams]
      summary: Fold the live log into the archive now
      parameters:
        - $ref: '#/components/parameters/member'
        - $ref: '#/components/parameters/journal'
        - $ref: '#/components/parameters/checkpoints'
      responses:
        '200':
          description: Everything up to the watermark is archived.
          content:
            application/json:
              schema:
                type: object
                required: [stream, watermark]
                additionalProperties: false
                properties:
                  stream: {type: string}
                  watermark: {$ref: '#/components/schemas/EventIdOrNull'}
                  last_run: {type: integer, format: int64, description: 'The time that retention trusts, in Unix milliseconds. Only while the clock or an id is far ahead of it. Backups keep it.'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/streams/{stream}/release:
    parameters:
      - $ref: '#/components/parameters/stream'
    post:
      operationId: release
      tags: [streams]
      summary: Let an entry of an adopted stream be trimmed that is too large for the archive
      description: |
        An entry above `limits.event_bytes` isn't archived. Readers are told of a gap, and nothing is trimmed in Redis from the entry on
        until it is released. `too_large` in `adopted` is the first one.
      parameters:
        - name: id
          in: query
          required: true
          description: The id that Redis gave.
          schema: {type: string, minLength: 1}
      responses:
        '204':
          description: The entry may be trimmed.
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/streams/{stream}/gap:
    parameters:
      - $ref: '#/components/parameters/stream'
    post:
      operationId: importGap
      tags: [streams]
      summary: Store the gap of an export at the end of its copy
      description: |
        Readers get a `lost` gap, and no later event gets an id in it. Needs the right `admin`, and a stream that takes imported ids.
        Creates the stream. Does nothing if the stream has an event after `to`, or ends with the gap already.
      parameters:
        - name: from
          in: query
          description: The id before the gap. By default, and at most, the last event.
          schema: {$ref: '#/components/schemas/EventId'}
        - name: to
          in: query
          description: The last id that may be missing, not ahead of the clock. By default, and at least, the id after the last event.
          schema: {$ref: '#/components/schemas/EventId'}
      responses:
        '204':
          description: The gap is stored.
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/streams/{stream}/verify:
    parameters:
      - $ref: '#/components/parameters/stream'
    post:
      operationId: verify
      tags: [streams]
      summary: Check the archive, and its seam with the live log
      parameters:
        - $ref: '#/components/parameters/member'
        - $ref: '#/components/parameters/journal'
        - $ref: '#/components/parameters/checkpoints'
      responses:
        '200':
          description: Progress and findings as the check proceeds. The last line has `type` `end`; without that line, the check was cut off.
          content:
            application/x-ndjson:
              schema: {$ref: '#/components/schemas/VerifyLine'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/streams/{stream}/record:
    parameters:
      - $ref: '#/components/parameters/stream'
    get:
      operationId: record
      tags: [streams]
      summary: Get the stream's record for a backup
      parameters:
        - $ref: '#/components/parameters/member'
        - $ref: '#/components/parameters/journal'
        - $ref: '#/components/parameters/checkpoints'
      responses:
        '200':
          description: Name, generation and the settings that were chosen for the stream.
          content:
            application/json:
              schema:
                type: object
                required: [format, name, generation, created, deleted, settings]
                additionalProperties: false
                properties:
                  checksum: {type: string, description: 'Covers the exact text of the response, so store that unchanged.'}
                  format: {type: integer, minimum: 1, maximum: 1}
                  name: {type: string}
                  generation: {$ref: '#/components/schemas/Generation'}
                  created: {type: integer, format: int64}
                  deleted: {type: boolean}
                  settings: {type: object}
                  life: {type: object, description: 'Only there if the stream has had a lifetime, or may be finished.'}
                  revision: {type: integer, format: int64, description: 'The number of changes since the creation, unless that is 0.'}
                  member: {type: object, description: Only there in a member of a spread stream.}
                  key_ends: {type: object, description: 'Only there in an adopted stream, for the ends that its events don''t show.'}
                  losses: {type: array, items: {type: object}, description: 'The newest gap of each stripe that has had one.'}
                  erasure: {type: object, description: Only there if events were erased.}
                  after_loss: {type: integer, format: int64, description: 'Marks a suspected loss from before the creation, which doesn''t concern this stream.'}
                  events_format: {type: integer, format: int64, description: 'The data format that the events need, if the settings don''t tell it.'}
                  adopt:
                    description: Only there if the stream is adopted.
                    type: object
                    required: [source, key, hold, respect_groups, ignore_groups, ignore_idle_ms]
                    additionalProperties: false
                    properties:
                      source: {type: string}
                      key: {type: string}
                      hold: {type: boolean}
                      respect_groups: {type: boolean}
                      ignore_groups: {type: array, items: {type: string}}
                      ignore_idle_ms: {type: integer, format: int64, minimum: 0}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/streams/{stream}/segment:
    parameters:
      - $ref: '#/components/parameters/stream'
    get:
      operationId: segment
      tags: [streams]
      summary: Get a packed part of the archive for a backup
      description: |
        Up to 32 MiB of archived events, with checksums. Ask again with the last event to get the next part. `tidemark backup` does that.
      parameters:
        - name: after
          in: query
          description: Begin behind this event. Left out, the segment begins with the earliest.
          schema: {type: string}
        - name: format
          in: query
          description: The newest format of stored data that the client reads. A format below 12 gets 409.
          schema: {type: integer, minimum: 1, maximum: 1000000, default: 1}
        - $ref: '#/components/parameters/member'
        - $ref: '#/components/parameters/journal'
        - $ref: '#/components/parameters/checkpoints'
      responses:
        '200':
          description: The segment.
          content:
            application/octet-stream:
              schema: {type: string, format: binary}
        '204':
          description: Nothing is archived behind that event.
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '416': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/groups:
    get:
      operationId: all_groups
      tags: [groups]
      summary: List the consumer groups of all streams that the caller may read
      description: |
        Sorted by stream. Wakes no idle stream. Each server looks at up to 1,000 streams with groups, and stops after half a second, so a page may
        be short or empty. Only `"next":null` means the end.
      parameters:
        - name: after
          in: query
          description: Begin with the first stream above this name. `next` of the last page.
          schema: {type: string, minLength: 1}
        - $ref: '#/components/parameters/prefix'
        - name: trouble
          in: query
          description: True for only the groups that have dead letters, or the field `trouble`.
          schema: {type: boolean, default: false}
        - name: limit
          in: query
          description: The page ends with the stream that brings it to so many groups.
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
      responses:
        '200':
          description: A page of groups, without their lists of consumers.
          content:
            application/json:
              schema:
                type: object
                required: [groups, unavailable, next]
                additionalProperties: false
                properties:
                  groups:
                    type: array
                    items: {$ref: '#/components/schemas/Group'}
                  unavailable:
                    description: The streams of this page whose groups can't be read now.
                    type: array
                    items:
                      type: object
                      required: [stream, detail]
                      additionalProperties: false
                      properties:
                        stream: {type: string}
                        detail: {type: string}
                  next:
                    description: The value of `after` for the next page; null if this is the last one.
                    type: [string, 'null']
                  complete:
                    description: False if the groups of some shards are missing, because their node is unreachable or lacks this route.
                    type: boolean
                    not: {const: true}
                  missing_shards:
                    type: array
                    items: {type: integer, format: int64, minimum: 0}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/streams/{stream}/groups:
    parameters:
      - $ref: '#/components/parameters/stream'
    get:
      operationId: groups
      tags: [groups]
      summary: List the consumer groups of a stream, by name
      responses:
        '200':
          description: The groups, without their lists of consumers.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Groups'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: groups_delete
      tags: [groups]
      summary: Delete all groups of a stream
      description: |
        Also works if their state can't be read. Needs `manage`.
      responses:
        '204':
          description: The stream has no groups.
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/streams/{stream}/groups/{group}:
    parameters:
      - $ref: '#/components/parameters/stream'
      - $ref: '#/components/parameters/group'
    get:
      operationId: group
      tags: [groups]
      summary: Show a group and its consumers
      responses:
        '200':
          description: The group.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Group'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    put:
      operationId: group_put
      tags: [groups]
      summary: Create a group, or change its settings
      description: |
        Each worker may send this at its start, because `after` counts only at creation. Needs `consume`. With `manage`, the named settings
        are merged into those of an existing group. Without it, a setting that differs gets 403. `filter` is fixed at creation.
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: '#/components/schemas/GroupChanges'}
      responses:
        '200':
          description: The group was there; its settings are as shown.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Group'}
        '201':
          description: The group was created.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Group'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Gone'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '416': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/TooMany'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: group_delete
      tags: [groups]
      summary: Delete a group with its pending events and dead letters
      description: |
        Needs `manage`.
      responses:
        '204':
          description: The group is gone.
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/streams/{stream}/groups/{group}/take:
    parameters:
      - $ref: '#/components/parameters/stream'
      - $ref: '#/components/parameters/group'
    post:
      operationId: group_take
      tags: [groups]
      summary: Take events
      description: |
        Acknowledges `ack` first. Then gives due events by id, then new ones. The answer ends with the event that reaches 4 MiB. A take
        with `wait` counts as a subscription, and ends without events if its client closes the connection. A group with
        `on_gap: stop` answers 410 at a gap. Needs `consume`.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Take'}
      responses:
        '200':
          description: The events; none if the wait is over.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Taken'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Gone'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '429': {$ref: '#/components/responses/TooMany'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/streams/{stream}/groups/{group}/ack:
    parameters:
      - $ref: '#/components/parameters/stream'
      - $ref: '#/components/parameters/group'
    post:
      operationId: group_ack
      tags: [groups]
      summary: Acknowledge events
      description: |
        Forgets pending or dead events, whoever holds them. Can be repeated. Needs `consume`.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Ack'}
      responses:
        '200':
          description: The verb is applied.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Settled'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/streams/{stream}/groups/{group}/release:
    parameters:
      - $ref: '#/components/parameters/stream'
      - $ref: '#/components/parameters/group'
    post:
      operationId: group_release
      tags: [groups]
      summary: Give events back
      description: |
        They are due after the delay. Only for their holder. Needs `consume`.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Release'}
      responses:
        '200':
          description: The verb is applied.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Settled'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/streams/{stream}/groups/{group}/leave:
    parameters:
      - $ref: '#/components/parameters/stream'
      - $ref: '#/components/parameters/group'
    post:
      operationId: group_leave
      tags: [groups]
      summary: Stop a consumer
      description: |
        Its waiting takes end, and all events that it holds go back untried. Needs `consume`.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Leave'}
      responses:
        '200':
          description: The verb is applied.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Settled'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/streams/{stream}/groups/{group}/postpone:
    parameters:
      - $ref: '#/components/parameters/stream'
      - $ref: '#/components/parameters/group'
    post:
      operationId: group_postpone
      tags: [groups]
      summary: Schedule held events for later
      description: |
        The delivery doesn't count, and the events take no place in `max_pending` until they are due. Their key or ordered group waits.
        Only for the holder. Needs `consume`.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Postpone'}
      responses:
        '200':
          description: The verb is applied.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Settled'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/streams/{stream}/groups/{group}/extend:
    parameters:
      - $ref: '#/components/parameters/stream'
      - $ref: '#/components/parameters/group'
    post:
      operationId: group_extend
      tags: [groups]
      summary: Ask for more time
      description: |
        Starts `ack_wait` again. Only for the holder. Needs `consume`.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Extend'}
      responses:
        '200':
          description: The verb is applied.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Settled'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/streams/{stream}/groups/{group}/reject:
    parameters:
      - $ref: '#/components/parameters/stream'
      - $ref: '#/components/parameters/group'
    post:
      operationId: group_reject
      tags: [groups]
      summary: Make events dead letters
      description: |
        Only for their holder. Needs `consume`.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Reject'}
      responses:
        '200':
          description: The verb is applied.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Settled'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/streams/{stream}/groups/{group}/retry:
    parameters:
      - $ref: '#/components/parameters/stream'
      - $ref: '#/components/parameters/group'
    post:
      operationId: group_retry
      tags: [groups]
      summary: Make dead letters due again
      description: |
        Their count of deliveries begins anew. Needs `manage`.
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Retry'}
      responses:
        '200':
          description: The verb is applied.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Settled'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/streams/{stream}/groups/{group}/move:
    parameters:
      - $ref: '#/components/parameters/stream'
      - $ref: '#/components/parameters/group'
    post:
      operationId: group_move
      tags: [groups]
      summary: Set a group's position
      description: |
        Pending events stay. Needs `manage`.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Move'}
      responses:
        '200':
          description: The group at its new position.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Group'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '410': {$ref: '#/components/responses/Gone'}
        '413': {$ref: '#/components/responses/Problem'}
        '415': {$ref: '#/components/responses/Problem'}
        '416': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/streams/{stream}/groups/{group}/pending:
    parameters:
      - $ref: '#/components/parameters/stream'
      - $ref: '#/components/parameters/group'
    get:
      operationId: group_pending
      tags: [groups]
      summary: List pending events or dead letters, by id
      parameters:
        - name: dead
          in: query
          description: True for the dead letters.
          schema: {type: boolean, default: false}
        - name: consumer
          in: query
          description: Only the events that this consumer has got last.
          schema: {type: string, minLength: 1, maxLength: 200}
        - name: after
          in: query
          description: Begin above this id. `next` of the last page.
          schema: {type: string, minLength: 1}
        - name: limit
          in: query
          schema: {type: integer, minimum: 1, maximum: 10000, default: 1000}
      responses:
        '200':
          description: One page. The payloads are at `…/events/{id}`.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/PendingPage'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/streams/{stream}/groups/{group}/subscribe:
    parameters:
      - $ref: '#/components/parameters/stream'
      - $ref: '#/components/parameters/group'
    get:
      operationId: group_subscribe
      tags: [groups]
      summary: Consume over WebSocket
      description: |
        The parameters and the messages are described in `/asyncapi.yaml`. Needs `consume`.
      responses:
        '101':
          description: The connection is a WebSocket now.
        '400': {$ref: '#/components/responses/Problem'}
        '426': {$ref: '#/components/responses/Problem'}
        default: {$ref: '#/components/responses/Refused'}

  /health/live:
    get:
      operationId: live
      tags: [server]
      summary: Tell that the process answers
      responses:
        '200':
          description: The process answers. That says nothing more.
          content:
            application/json:
              schema:
                type: object
                required: [status]
                additionalProperties: false
                properties:
                  status: {type: string, const: ok}
        default: {$ref: '#/components/responses/Refused'}

  /health/ready:
    get:
      operationId: ready
      tags: [server]
      summary: Tell how the server is
      responses:
        '200':
          description: The server is ready. A check may have a warning that people should read.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Health'}
        '503':
          description: A check fails.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Health'}
        default: {$ref: '#/components/responses/Refused'}

  /health/settled:
    get:
      operationId: settled
      tags: [server]
      summary: Tell whether a rolling update may go on
      description: Like `/health/ready`, but a new node of a cluster also fails until it has had its share of the shards.
      responses:
        '200':
          description: The server is ready, and a node has had its share.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Health'}
        '503':
          description: A check fails.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Health'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/caller:
    get:
      operationId: showCaller
      tags: [server]
      summary: Show whose token this is
      responses:
        '200':
          description: The token is valid, or the server needs none.
          content:
            application/json:
              schema:
                type: object
                required: [name, admin, read]
                properties:
                  name: {type: [string, 'null'], description: '`token:NAME` or `jwt:SUB`, as in `tidemark-sender`.'}
                  admin: {type: boolean}
                  read: {type: array, items: {type: string}, description: The prefixes that the token may read.}
        '401': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/cluster:
    get:
      operationId: clusterStatus
      tags: [server]
      summary: Show the nodes and shards of the cluster
      description: Needs the right `admin`. A single server responds with 404.
      responses:
        '200':
          description: All that could be found out within some seconds.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ClusterStatus'}
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /v1/cluster/nodes/{node}/drain:
    parameters:
      - name: node
        in: path
        required: true
        description: The node's name or id.
        schema: {type: string, minLength: 1}
    put:
      operationId: drainNode
      tags: [server]
      summary: Move a node's shards to the others
      description: Needs the right `admin`. The status shows the progress. Status 409 says why the shards couldn't move.
      responses:
        '204':
          description: The drain has begun.
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: undoDrain
      tags: [server]
      summary: Let a node take shards again
      responses:
        '204':
          description: The node isn't drained.
        '400': {$ref: '#/components/responses/Problem'}
        '401': {$ref: '#/components/responses/Problem'}
        '404': {$ref: '#/components/responses/Problem'}
        '409': {$ref: '#/components/responses/Problem'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /metrics:
    get:
      operationId: metrics
      tags: [server]
      summary: Get figures for Prometheus
      responses:
        '200':
          description: All metrics in the text format of Prometheus.
          content:
            text/plain:
              schema: {type: string}
        default: {$ref: '#/components/responses/Refused'}

  /openapi.yaml:
    get:
      operationId: openapi
      tags: [server]
      summary: Get this document
      responses:
        '200':
          description: This document.
          content:
            application/yaml:
              schema: {type: string}
        default: {$ref: '#/components/responses/Refused'}

  /asyncapi.yaml:
    get:
      operationId: asyncapi
      tags: [server]
      summary: Get the description of the WebSocket messages
      responses:
        '200':
          description: An AsyncAPI 3 document.
          content:
            application/yaml:
              schema: {type: string}
        default: {$ref: '#/components/responses/Refused'}

  /:
    get:
      operationId: home
      tags: [server]
      summary: Open the console in a browser, or get a short overview of the paths
      responses:
        '200':
          description: The console, if `Accept` names `text/html`; otherwise the overview.
          content:
            text/plain:
              schema: {type: string}
            text/html:
              schema: {type: string}
        default: {$ref: '#/components/responses/Refused'}

components:
  securitySchemes:
    token:
      type: http
      scheme: bearer
      description: A token of `tidemark token create`, or a JSON Web Token.
    basic:
      type: http
      scheme: basic
      description: The token as the password, with any user name. Not taken from pages of other origins. The server never asks for it.

  parameters:
    prefix:
      name: prefix
      in: query
      description: Only streams whose names begin with this text, of at most 200 bytes.
      schema: {type: string, minLength: 1, maxLength: 200}
    stream:
      name: stream
      in: path
      required: true
      description: |
        Name of the stream: 1 to 200 bytes of UTF-8 in Unicode NFC, without control characters, except `.` and `..`. A `/` in the
        name is written `%2F`.
      schema: {type: string, minLength: 1, maxLength: 200}
    group:
      name: group
      in: path
      required: true
      description: Name of the group, percent-encoded; 1 to 200 bytes of UTF-8 without control characters, except `.` and `..`.
      schema: {type: string, minLength: 1, maxLength: 200}
    filter:
      name: filter
      in: query
      description: A condition on the payload, such as `@.level == "error" && @.ms > 500`, in a part of JSONPath (RFC 9535). Only events that match are given and counted. Cursors tell how far the server has looked.
      schema: {type: string, minLength: 1, maxLength: 1024}

    view:
      name: view
      in: query
      description: '`sealed` leaves out events whose place isn''t final yet. Only streams with an acceptance window, stripes or members have such events. In the view `live`, a rising range gives them last, marked `provisional`, in the order of their arrival.'
      schema: {type: string, enum: [live, sealed], default: live}
    member:
      name: member
      in: query
      description: One member of a spread stream, in place of the whole. Its cursors hold only for that member.
      schema: {type: integer, minimum: 0, maximum: 63}
    journal:
      name: journal
      in: query
      description: True for the journal that holds the state of the stream's groups, in place of the stream. 404 if there is none. Not with `member`.
      schema: {type: boolean, default: false}
    checkpoints:
      name: checkpoints
      in: query
      description: True for the journal that holds a collection's positions in its sources, in place of the stream or member. 404 if there is none. Not with `journal`.
      schema: {type: boolean, default: false}
    control:
      name: control
      in: query
      description: False to leave the control lines out of an NDJSON answer.
      schema: {type: boolean, default: true}

  responses:
    Problem:
      description: Refused; the problem says why.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
    Refused:
      description: Refused by the rules of HTTP, or failed (500). The problem says why.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
    Gone:
      description: The event or the position is gone, and `earliest` is what is left; or the cursor belongs to another stream, or to an earlier one of this name.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
    TooMany:
      description: A limit is reached. Try again after `Retry-After` seconds.
      headers:
        Retry-After:
          required: true
          schema: {type: integer, format: int64}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
    Unavailable:
      description: Something is away or full for now. Try again after `Retry-After` seconds.
      headers:
        Retry-After:
          required: true
          schema: {type: integer, format: int64}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}

  schemas:
    EventId:
      description: Ids sort as texts, in the order of the stream. In adopted streams, these are the ids that Redis gave, such as 1718000000123-4.
      type: string
      pattern: '^(EVT[0-9A-Za-z]{11}|[0-9]{1,20}-[0-9]{1,20})$'
    EventIdOrNull:
      description: An event id; null if there is no such event.
      type: [string, 'null']
      pattern: '^(EVT[0-9A-Za-z]{11}|[0-9]{1,20}-[0-9]{1,20})$'
    Cursor:
      description: A reader's place in a stream. Don't take it apart.
      type: string
      pattern: '^[123][0-9A-Za-z]{22,}(~[0-9A-Za-z]+)?$'
    Generation:
      description: Identity of the stream. A new stream of the same name has another one.
      type: string
      pattern: '^[0-9A-Za-z]{11}$'
    Count:
      type: integer
      format: int64
      minimum: 0

    Finished:
      description: The stream takes no more events. In a read or a tail, only there if the answer has reached the finish.
      type: boolean
      not: {const: false}

    Event:
      type: object
      required: [id, cursor]
      additionalProperties: false
      if: {type: object}
      then:
        oneOf:
          - required: [data]
          - required: [text]
          - required: [base64]
      properties:
        id: {$ref: '#/components/schemas/EventId'}
        cursor: {$ref: '#/components/schemas/Cursor'}
        deliveries:
          description: Only from a group. How often it has given the event, this time included.
          type: integer
          format: int64
          minimum: 1
        at:
          description: Time of the id, Unix milliseconds.
          type: integer
          format: int64
        time:
          description: The time that the event claims, Unix milliseconds.
          type: integer
          format: int64
        content_type:
          description: Left out for `application/json`.
          type: string
        headers:
          description: Left out if there are none. `tidemark-sender` is `token:NAME` or `jwt:SUB`, and no writer can choose it.
          type: object
          additionalProperties: {type: string}
        provisional:
          description: The event may still get another place in the order.
          type: boolean
          not: {const: false}
        finish:
          description: The event is the stream's finish, its last one. Its `data` has the `reason`.
          type: boolean
          not: {const: false}
        erased:
          description: This is the blank of an erased event.
          type: boolean
          not: {const: false}
        late:
          description: The event came after its time was final, and has the id of its arrival.
          type: boolean
          not: {const: false}
        data:
          description: The payload, if its type is JSON. Always the last field.
        text:
          description: The payload, if its type is text in valid UTF-8.
          type: string
        base64:
          description: Any other payload.
          type: string

    Gap:
      type: object
      required: [from, to, reason]
      additionalProperties: false
      properties:
        from:
          description: The last event before the gap.
          $ref: '#/components/schemas/EventIdOrNull'
        to:
          description: The last event that may be missing.
          $ref: '#/components/schemas/EventIdOrNull'
        reason:
          type: string
          enum: [expired, lost, skipped, damaged, reset]
        events:
          description: How many events are missing. Only there if that is known exactly.
          type: integer
          format: int64
          minimum: 1
        member:
          description: The member of a spread stream whose events are missing.
          type: integer
          format: int64
          minimum: 0

    MissingMembers:
      description: The members of a spread stream that didn't answer, and whose events and figures are left out. Missing if all have answered.
      type: array
      minItems: 1
      items: {type: integer, format: int64, minimum: 0}

    EventLine:
      description: An event, which has no `type`, or a control line.
      oneOf:
        - $ref: '#/components/schemas/Event'
        - type: object
          required: [type, from, to, reason]
          properties:
            type: {type: string, const: gap}
            from: {$ref: '#/components/schemas/EventIdOrNull'}
            to: {$ref: '#/components/schemas/EventIdOrNull'}
            reason: {type: string}
            events: {type: integer, format: int64, minimum: 1}
            member: {type: integer, format: int64, minimum: 0}
        - type: object
          required: [type, cursor, complete]
          properties:
            type: {type: string, const: end}
            cursor: {$ref: '#/components/schemas/Cursor'}
            next: {$ref: '#/components/schemas/SearchStop'}
            searched: {$ref: '#/components/schemas/Searched'}
            gaps:
              description: Only in a tail with a filter.
              type: array
              items: {$ref: '#/components/schemas/Gap'}
            finished: {$ref: '#/components/schemas/Finished'}
            missing_members: {$ref: '#/components/schemas/MissingMembers'}
            complete:
              description: True if each event of the range that was acknowledged before the request was given, or lies in a gap. An answer that ends at its `limit` has covered the range up to its cursor.
              type: boolean
            hint:
              description: A sentence for people, if the times or the filter can't select what was probably meant.
              type: string
        - type: object
          description: A read with a filter has found nothing for 5 s.
          required: [type, cursor, searched]
          properties:
            type: {type: string, const: heartbeat}
            cursor: {$ref: '#/components/schemas/Cursor'}
            searched: {$ref: '#/components/schemas/Searched'}
        - type: object
          description: The answer broke off.
          required: [type, problem, title, status, detail, retryable]
          properties:
            type: {type: string, const: error}

    Searched:
      description: How far a request with a filter, `newest_by`, `value` or `by` has looked.
      type: object
      required: [events]
      additionalProperties: false
      properties:
        events:
          description: Number of events that were looked at.
          type: integer
          format: int64
          minimum: 0
        incomparable:
          description: Number of events that were left out after a condition failed on a value of another type. Absent if there is none.
          type: integer
          format: int64
          minimum: 1
        at:
          description: Time of the place at which the search stands, in Unix milliseconds, if that place has one.
          type: integer
          format: int64

    SearchStop:
      description: Only in a tail with a filter. If the search has stopped early, the cursor to go on from with `order=desc&before=`; otherwise null.
      type: [string, 'null']
      pattern: '^[123][0-9A-Za-z]{22,}$'

    Tail:
      description: |
        Has `events`, `complete`, `cursor` and `seam`, unless the request reads a spread stream in two phases. The first phase gets
        `members`. The second gets the `events` that `between` names, pair by pair, without those of a silent member, and without the
        oldest ones of a large answer.
      type: object
      required: [stream]
      if: {required: [generation]}
      then:
        oneOf:
          - required: [generation, spread, members]
          - required: [generation, events]
      else: {required: [events, complete, cursor, seam]}
      additionalProperties: false
      properties:
        hint: {type: string, description: 'A sentence for people, if the filter can match no copy of a collection.'}
        stream: {type: string}
        events:
          type: array
          items: {$ref: '#/components/schemas/Event'}
        complete:
          description: True if these are exactly the newest events that were asked for.
          type: boolean
        finished: {$ref: '#/components/schemas/Finished'}
        missing_members: {$ref: '#/components/schemas/MissingMembers'}
        next: {$ref: '#/components/schemas/SearchStop'}
        searched: {$ref: '#/components/schemas/Searched'}
        gaps:
          description: Only with a filter. The gaps that the search has met, oldest first.
          type: array
          items: {$ref: '#/components/schemas/Gap'}
        behind:
          description: Number of entries that Redis has and that an adopted stream lacks as yet. Only there while it catches up.
          type: integer
          format: int64
          minimum: 1
        cursor: {$ref: '#/components/schemas/Cursor'}
        seam: {$ref: '#/components/schemas/Seam'}
        generation: {$ref: '#/components/schemas/Generation'}
        spread: {type: integer, format: int64}
        timeout_ms: {type: integer, format: int64, description: Without `keys`. Leave out a member that is silent for so long.}
        bytes_max: {type: integer, format: int64, description: Without `keys`. The greatest size of a tail. The pairs of one `between` get equal shares of it.}
        members:
          description: |
            The members' owners. With `keys`, only the members that have answered, and their newest ids. Choose the newest of all ids above
            the highest `expired`. They are complete if every member has answered, and every `unsure_through` is below them.
          type: array
          items:
            type: object
            required: [member, shard, owner]
            additionalProperties: false
            properties:
              member: {type: integer, format: int64}
              shard: {type: integer, format: int64}
              owner: {type: [string, 'null'], description: The address of the member's node; null while it has none.}
              keys: {type: array, items: {$ref: '#/components/schemas/EventId'}, description: Oldest first.}
              bytes: {type: array, items: {type: integer, format: int64}, description: The size of each key's event as JSON.}
              newest: {$ref: '#/components/schemas/EventIdOrNull', description: Its newest event before the keys were read.}
              tail: {$ref: '#/components/schemas/EventIdOrNull', description: The member's place behind its keys.}
              frontier: {$ref: '#/components/schemas/EventIdOrNull', description: The member gets no more events up to here.}
              sealed: {$ref: '#/components/schemas/EventIdOrNull', description: The frontiers of all members have passed this.}
              expired: {$ref: '#/components/schemas/EventIdOrNull', description: Retention has removed its events up to here.}
              unsure_through: {$ref: '#/components/schemas/EventIdOrNull', description: Events up to here may be missing among its keys.}

    TailsRequest:
      type: object
      additionalProperties: false
      properties:
        streams: {type: array, maxItems: 1000, items: {type: string}}
        cursors:
          description: For some streams, the cursor or event id after which events are unread, or `earliest`. These needn't be in `streams`.
          type: object
          additionalProperties: {type: string}

    Tails:
      description: A page ends early at 4 MiB, after 5 s, or when memory is short.
      type: object
      required: [streams, complete, next]
      additionalProperties: false
      properties:
        streams:
          description: Sorted by name, each once.
          type: array
          items: {$ref: '#/components/schemas/TailEntry'}
        complete: {type: boolean, description: 'True if all entries are complete, no page follows, and no shard is missing.'}
        missing_shards: {type: array, items: {type: integer, format: int64}, description: The shards whose streams the page lacks.}
        count: {type: integer, format: int64, description: 'The number of streams with the prefix, if asked for and no shard is missing.'}
        next: {type: [string, 'null'], description: Pass this as `after`. Null on the last page.}

    TailEntry:
      description: Has either `events`, `complete` and `cursor`, or `problem`.
      type: object
      required: [stream]
      additionalProperties: false
      properties:
        stream: {type: string}
        events: {type: array, items: {$ref: '#/components/schemas/Event'}}
        complete: {type: boolean, description: False if events are missing among the newest or the unread ones.}
        finished: {$ref: '#/components/schemas/Finished'}
        missing_members: {$ref: '#/components/schemas/MissingMembers'}
        behind: {type: integer, format: int64, minimum: 1}
        unread: {type: integer, minimum: 0, maximum: 1000, description: "Number of events between the request's cursor and this entry's, with blanks and a finish."}
        cursor: {$ref: '#/components/schemas/Cursor'}
        problem: {$ref: '#/components/schemas/Problem'}

    SubscribeRequest:
      type: object
      required: [streams]
      additionalProperties: false
      properties:
        streams: {type: array, minItems: 1, maxItems: 1000, items: {$ref: '#/components/schemas/StreamSubscription'}}

    StreamSubscription:
      description: The fields mean the same as the parameters of a single subscription in `/asyncapi.yaml`.
      type: object
      required: [stream]
      additionalProperties: false
      properties:
        stream: {type: string}
        after: {type: string}
        tail: {type: integer, minimum: 0, maximum: 10000}
        wait: {type: boolean}
        filter: {type: string, minLength: 1, maxLength: 1024}
        view: {type: string, enum: [live, sealed]}
        slow: {type: string, enum: [archive, skip, close]}
        on_gap: {type: string, enum: [continue, close, stop]}

    Page:
      type: object
      required: [events, next, complete, gaps, seam]
      additionalProperties: false
      properties:
        events:
          type: array
          items: {$ref: '#/components/schemas/Event'}
        finished: {$ref: '#/components/schemas/Finished'}
        searched: {$ref: '#/components/schemas/Searched'}
        lacks_newest:
          description: Only in the first page of a descending read, if the newest events of the range can't be read now. Later pages don't repeat this.
          type: boolean
          not: {const: false}
        next:
          description: The cursor to go on from; null only if the end of the range was reached. With a filter, a page may be empty and still have one.
          type: [string, 'null']
          pattern: '^[123][0-9A-Za-z]{22,}(~[0-9A-Za-z]+)?$'
        complete:
          description: True if the range ends with this page, and nothing is missing but the `gaps`. Otherwise ask for the `next` page, if there is one.
          type: boolean
        gaps:
          type: array
          items: {$ref: '#/components/schemas/Gap'}
        seam: {$ref: '#/components/schemas/Seam'}
        hint:
          description: A sentence for people, if the times or the filter can't select what was probably meant.
          type: string

    Appended:
      type: object
      required: [stream, count, first, last, cursor, duplicate, ack]
      additionalProperties: false
      properties:
        stream: {type: string}
        count: {type: integer, format: int64, minimum: 0, description: Without the `duplicates`.}
        duplicates:
          description: If an envelope has `idempotency_key`, the number of skipped events. `first` and `last` leave them out, unless all were skipped.
          type: integer
          format: int64
        skipped:
          description: With `duplicates` and `ids=true`, their indexes in `ids`. They have the ids under which they were stored before.
          type: array
          items: {type: integer, format: int64}
        first: {$ref: '#/components/schemas/EventId'}
        last: {$ref: '#/components/schemas/EventId'}
        cursor:
          description: The place after all of these events.
          $ref: '#/components/schemas/Cursor'
        duplicate:
          description: True if the request was stored before.
          type: boolean
        finished: {$ref: '#/components/schemas/Finished'}
        ack: {type: string, enum: [live, archived]}
        hint:
          description: A sentence for people, if the events were stored in a form that was probably not meant, such as an array as one event.
          type: string
        ids:
          description: With `ids=true`, unless the ids of an earlier request aren't remembered.
          type: array
          items: {$ref: '#/components/schemas/EventId'}

    AppendedMany:
      type: object
      required: [streams]
      additionalProperties: false
      properties:
        streams:
          description: One for each stream, in the order of their first lines.
          type: array
          items: {$ref: '#/components/schemas/Appended'}

    PartOutcomes:
      type: object
      required: [streams]
      additionalProperties: false
      properties:
        streams:
          description: One for each part, in their order.
          type: array
          items: {$ref: '#/components/schemas/PartOutcome'}

    PartOutcome:
      description: The outcome for one stream. It has `problem`, or else the fields of `Appended`.
      type: object
      required: [stream]
      additionalProperties: false
      properties:
        stream: {type: string}
        problem: {$ref: '#/components/schemas/PartProblem'}
        count: {type: integer, format: int64, minimum: 0}
        duplicates: {type: integer, format: int64}
        skipped:
          type: array
          items: {type: integer, format: int64}
        first: {$ref: '#/components/schemas/EventId'}
        last: {$ref: '#/components/schemas/EventId'}
        cursor: {$ref: '#/components/schemas/Cursor'}
        duplicate: {type: boolean}
        finished: {$ref: '#/components/schemas/Finished'}
        ack: {type: string, enum: [live]}
        hint: {type: string}
        ids:
          type: array
          items: {$ref: '#/components/schemas/EventId'}

    PartProblem:
      description: The problem that an append to this stream alone would get. It may have further fields of `Problem`.
      type: object
      required: [type, title, status, detail, retryable, stored]
      properties:
        type: {type: string, pattern: '^urn:tidemark:problem:[a-z_]+$'}
        title: {type: string}
        status: {type: integer, format: int64}
        detail: {type: string}
        retryable: {type: boolean}
        stored: {type: string, enum: ['no', unknown]}

    StreamEnvelope:
      description: An event with its stream and its attributes, on one line.
      type: object
      required: [stream]
      additionalProperties: false
      if: {type: object}
      then:
        oneOf:
          - required: [data]
          - required: [text]
          - required: [base64]
          - required: [finish]
      properties:
        stream: {type: string}
        data:
          description: Any JSON.
        finish: {type: string, description: Finishes the stream with this reason. Only in the last envelope of that stream.}
        text: {type: string}
        base64: {type: string}
        time:
          description: The time that the event claims, as RFC 3339 or Unix time.
          type: [string, integer, number, 'null']
          format: int64
        idempotency_key:
          description: The event is skipped if the stream knows this key. Not with a condition, producer headers or `Idempotency-Key`.
          type: [string, integer, 'null']
          format: int64
          minLength: 1
          maxLength: 255
          pattern: '^[ -~]+$'
        content_type: {type: string}
        headers:
          description: At most 32, with 4,096 bytes together. The server fills in an empty `tidemark-sender`.
          type: [object, 'null']
          additionalProperties: {type: string}

    Envelope:
      description: An event with its attributes, on one line.
      type: object
      additionalProperties: false
      if: {type: object}
      then:
        oneOf:
          - required: [data]
          - required: [text]
          - required: [base64]
          - required: [finish]
      properties:
        data:
          description: Any JSON.
        finish: {type: string, description: Finishes the stream with this reason. Only in the last envelope of a request.}
        text: {type: string}
        base64: {type: string}
        redis_id:
          description: The id that an exported event had in Redis. It is ignored.
        time:
          description: The time that the event claims, as RFC 3339 or Unix time.
          type: [string, integer, number, 'null']
          format: int64
        idempotency_key:
          description: The event is skipped if the stream knows this key. Not with a condition, producer headers or `Idempotency-Key`.
          type: [string, integer, 'null']
          format: int64
          minLength: 1
          maxLength: 255
          pattern: '^[ -~]+$'
        content_type: {type: string}
        headers:
          description: At most 32, with 4,096 bytes together. The server fills in an empty `tidemark-sender`.
          type: [object, 'null']
          additionalProperties: {type: string}
        id:
          description: Imports the event under this id, which must be above the stream's last one.
          $ref: '#/components/schemas/EventId'

    StreamSummary:
      type: object
      required: [stream, generation, created]
      additionalProperties: false
      properties:
        stream: {type: string}
        generation: {$ref: '#/components/schemas/Generation'}
        created:
          description: Unix milliseconds.
          type: integer
          format: int64
        finished: {$ref: '#/components/schemas/Finished'}
        adopted: {$ref: '#/components/schemas/Adopted'}
        collect: {type: string, description: The prefix of a collection.}
        backup:
          description: Missing for collections and spread streams, and if the record is long or can't be read now.
          type: object
          required: [record]
          properties:
            record: {type: string, description: The text of the stream's record.}
            end:
              description: The last event. Missing unless the archive has all events.
              $ref: '#/components/schemas/EventIdOrNull'
            journal: {type: object, description: The same for the journal of the stream's groups. Missing without groups.}
        tail: {$ref: '#/components/schemas/EventIdOrNull'}
        watermark: {$ref: '#/components/schemas/EventIdOrNull'}
        earliest: {$ref: '#/components/schemas/EventIdOrNull'}
        first_live: {$ref: '#/components/schemas/EventIdOrNull'}
        frontier: {$ref: '#/components/schemas/EventIdOrNull'}
        losses:
          description: Lost parts that are known without reading. Missing if there is none.
          type: array
          items: {$ref: '#/components/schemas/Gap'}
        appended:
          description: Events that were ever appended. In adopted streams, those that are there.
          $ref: '#/components/schemas/Count'
        live_events: {$ref: '#/components/schemas/Count'}
        archived_events: {$ref: '#/components/schemas/Count'}
        live_bytes: {$ref: '#/components/schemas/Count'}
        archive_bytes: {$ref: '#/components/schemas/Count'}
        fold_lag_ms: {$ref: '#/components/schemas/Count'}
        spread: {type: integer, format: int64, description: Only there in a spread stream.}
        missing_members: {$ref: '#/components/schemas/MissingMembers'}
        unavailable:
          description: The reason why the other figures are missing.
          type: string

    Stream:
      type: object
      required: [stream, generation, created, settings, seam]
      additionalProperties: false
      properties:
        stream: {type: string}
        generation: {$ref: '#/components/schemas/Generation'}
        created:
          description: Unix milliseconds.
          type: integer
          format: int64
        settings: {$ref: '#/components/schemas/Settings'}
        seam: {$ref: '#/components/schemas/Seam'}
        erased_through:
          description: The last of the erased old events.
          $ref: '#/components/schemas/EventIdOrNull'
        erasing: {type: boolean, description: Files may still have erased payloads.}
        collecting:
          description: Only there in a collection.
          type: object
          required: [lag_ms, backfill, trouble]
          additionalProperties: false
          properties:
            lag_ms: {type: integer, format: int64, description: Age of the oldest work that waits.}
            backfill: {type: boolean, description: 'All sources are being looked through, as after the creation or a start.'}
            trouble: {type: [string, 'null'], description: Why copying has paused or fails.}
        finished: {$ref: '#/components/schemas/Finished'}
        adopted: {$ref: '#/components/schemas/Adopted'}
        warning:
          description: A limit that can't be kept now, in the answer to a change of settings.
          type: string
        members:
          description: Only there in a spread stream. `owner` is the address of the member's node, or null while it has none.
          type: array
          items:
            type: object
            required: [member, shard, owner]
            additionalProperties: false
            properties:
              member: {$ref: '#/components/schemas/Count'}
              shard: {$ref: '#/components/schemas/Count'}
              owner: {type: [string, 'null']}

    Adopted:
      description: The Redis stream that an adopted stream comes from, and how far its entries are taken in.
      type: object
      required: [source, url, key, state, behind, lost, in_redis, hold, respect_groups, ignore_groups, ignore_idle]
      additionalProperties: false
      properties:
        source: {type: string, description: Name of the Redis in the server's configuration.}
        url: {type: string, description: 'Its address, without user and password.'}
        key: {type: string}
        state:
          description: |
            `live`: Redis tells of each change. `timed`: it doesn't, and is asked time and again. `away`: there is no such stream, or
            Redis can't be reached. `paused`: nothing is read until `trouble` is mended, or until the archive has caught up.
          type: string
          enum: [catching_up, live, timed, away, paused]
        trouble: {type: string, description: 'The reason for the state, or the last error.'}
        behind: {type: integer, format: int64, minimum: 0, description: Entries in Redis that weren't read yet.}
        margin_ms:
          description: Time that the server may be away before the producers' own trimming passes it by. Missing if nobody trims.
          type: integer
          format: int64
          minimum: 0
        trimmed_before:
          description: Entries that were trimmed before the adoption. Missing if Redis doesn't count them.
          type: integer
          format: int64
          minimum: 0
        lost: {type: integer, format: int64, minimum: 0, description: Entries that went away before they were read. A loss of unknown size counts as one.}
        in_redis: {type: integer, format: int64, minimum: 0, description: Entries that Redis has.}
        hold: {type: boolean}
        respect_groups: {type: string, enum: [all, none]}
        ignore_groups: {type: array, items: {type: string}}
        ignore_idle: {type: string}
        blocking_group: {type: string, description: The consumer group that keeps a trim from going further.}
        too_large:
          description: The first entry that is too large for the archive. Nothing is trimmed from there on until it is released.
          allOf: [{$ref: '#/components/schemas/EventId'}]
        groups:
          description: The consumer groups of others. Missing if Redis can't be asked, and in the answer to a change of settings.
          type: array
          items:
            type: object
            required: [name, consumers, pending]
            additionalProperties: false
            properties:
              name: {type: string}
              consumers: {type: integer, format: int64, minimum: 0}
              idle_ms: {type: integer, format: int64, minimum: 0, description: Time since one of its consumers asked for anything.}
              pending: {type: integer, format: int64, minimum: 0, description: Entries that were delivered but not acknowledged.}
              pending_ms: {type: integer, format: int64, minimum: 0, description: Time since the oldest of these was delivered.}
              behind: {type: integer, format: int64, minimum: 0, description: Entries that weren't delivered yet. Missing if nobody knows.}

    Erased:
      type: object
      required: [stream, erased_through, erasing]
      additionalProperties: false
      properties:
        stream: {type: string}
        erased_through:
          description: The last of the erased old events.
          $ref: '#/components/schemas/EventIdOrNull'
        erasing: {type: boolean, description: Files may still have erased payloads.}

    Settings:
      description: The settings that hold for the stream, defaults included.
      type: object
      required: [live_max_events, live_max_age, live_max_bytes, archive_max_age, archive_max_bytes, chunk_duration, chunk_max_events,
                 chunk_max_bytes, acceptance_window, late, future_tolerance, tail_capacity, stripes, roll]
      additionalProperties: false
      properties:
        live_max_events: {type: [integer, string], format: int64}
        live_max_age: {type: string}
        live_max_bytes: {type: string}
        archive_max_age: {type: string}
        archive_max_bytes: {type: string}
        chunk_duration: {type: string}
        chunk_max_events: {type: integer, format: int64}
        chunk_max_bytes: {type: string}
        acceptance_window: {type: string}
        late: {type: string, enum: [rescue, refuse]}
        future_tolerance: {type: string}
        tail_capacity: {type: integer, format: int64}
        stripes: {type: integer, format: int64}
        roll: {type: string, enum: [daily, hourly]}
        finish_after_idle: {type: string, description: Not in a spread stream.}
        expire_after: {type: string, description: Not in a spread stream.}
        expire_from: {type: string, enum: [use], description: Only there if set.}
        expire_at: {type: string, description: Only there if set.}
        content_type: {type: string, description: Only there if set.}
        event_max_age: {type: string, description: Only there if set.}
        collect: {type: string, description: Only there in a collection.}
        spread: {type: integer, format: int64, description: Only there in a spread stream.}

    SettingChanges:
      description: Durations such as `500ms`, `1h`, `7d`; sizes such as `64KiB`, `1GiB`; `none` for no bound.
      type: object
      additionalProperties: false
      properties:
        live_max_events: {type: [integer, string, 'null'], format: int64, description: Most events of the live log., examples: [100000, none]}
        live_max_age: {type: [string, 'null'], description: Greatest age of events in the live log., examples: [1h]}
        live_max_bytes: {type: [string, 'null'], description: Greatest size of the live log., examples: [none, 1GiB]}
        archive_max_age: {type: [string, 'null'], description: Greatest age of archived events., examples: [none, 365d]}
        archive_max_bytes: {type: [string, 'null'], description: Greatest size of the archive., examples: [none, 100GiB]}
        chunk_duration: {type: [string, 'null'], description: A chunk is sealed after this time., examples: [1s]}
        chunk_max_events: {type: [integer, string, 'null'], format: int64, description: Most events of a chunk., examples: [8192]}
        chunk_max_bytes: {type: [string, 'null'], description: Greatest size of a chunk., examples: [256KiB]}
        acceptance_window: {type: [string, 'null'], description: Events that come so late are still sorted by the time that they claim., examples: [0s]}
        late: {type: [string, 'null'], description: What becomes of events that come later still., enum: [rescue, refuse, null]}
        future_tolerance: {type: [string, 'null'], description: How far ahead of the clock a claimed time may be., examples: [10m]}
        tail_capacity: {type: [integer, string, 'null'], format: int64, description: Newest events that are held in memory., examples: [65536]}
        stripes: {type: [integer, string, 'null'], format: int64, description: Number of keepers that share the writers. Only at creation., examples: [1]}
        roll: {type: [string, 'null'], description: How often a new archive file begins. Only at creation., enum: [daily, hourly, null]}
        spread: {type: [integer, string, 'null'], format: int64, description: Number of members in different shards of a cluster. Only at creation., examples: [1]}
        finish_after_idle: {type: [string, 'null'], description: The server finishes the stream after so long without an append., examples: [none, 5m]}
        expire_after: {type: [string, 'null'], description: The server deletes the stream after so long without an append., examples: [none, 24h]}
        expire_from: {type: [string, 'null'], description: 'With `use`, reads at /v1/stream/ renew `expire_after` too.', examples: [append, use]}
        expire_at: {type: [string, 'null'], description: The server deletes the stream at this time., examples: [none, '2999-01-31T12:00:00Z']}
        content_type: {type: [string, 'null'], description: The type in which /v1/stream/ serves the stream. Only at creation., examples: [none, application/json]}
        event_max_age: {type: [string, 'null'], description: The server erases older events., examples: [none, 30d]}
        collect: {type: [string, 'null'], description: The server copies all streams with this prefix into the stream. Only at creation. Needs `admin`., examples: [orders/]}
        adopt:
          description: Takes in a Redis stream that other programs write. The source may be left out if there is only one; the key if it is the name.
          type: object
          additionalProperties: false
          properties:
            source: {type: string}
            key: {type: string}
          examples: [{key: orders}]
        hold: {type: [boolean, string, 'null'], description: Others who trim by consumer groups wait for the archive., examples: [true]}
        respect_groups: {type: [string, 'null'], description: Consumer groups that keep a trim from going on., enum: [all, none, null]}
        ignore_groups:
          description: Consumer groups that never do, as a list of names or as one text.
          type: [array, 'null']
          x-other-types: [string]
          items: {type: string}
          examples: [[audit]]
        ignore_idle: {type: [string, 'null'], description: Consumer groups that are idle for longer don't either., examples: [none, 7d]}

    Seam:
      type: object
      required: [earliest, watermark, first_live, frontier, tail, live_events, archived_events, appended, live_bytes, archive_bytes,
                 fold_lag_ms, last_fold, over_retained, generation]
      additionalProperties: false
      properties:
        earliest:
          description: Oldest event that can still be given.
          $ref: '#/components/schemas/EventIdOrNull'
        watermark:
          description: Newest archived event.
          $ref: '#/components/schemas/EventIdOrNull'
        first_live:
          description: Oldest event in the live log.
          $ref: '#/components/schemas/EventIdOrNull'
        frontier:
          description: Up to here the order is final.
          $ref: '#/components/schemas/EventIdOrNull'
        tail:
          description: Newest event.
          $ref: '#/components/schemas/EventIdOrNull'
        live_events: {$ref: '#/components/schemas/Count'}
        archived_events: {$ref: '#/components/schemas/Count'}
        appended:
          description: Events that were ever appended. In adopted streams, those that are there.
          $ref: '#/components/schemas/Count'
        live_bytes: {$ref: '#/components/schemas/Count'}
        archive_bytes: {$ref: '#/components/schemas/Count'}
        fold_lag_ms:
          description: Age of the oldest event that isn't archived.
          $ref: '#/components/schemas/Count'
        last_fold:
          type: object
          required: [outcome, at, reason]
          additionalProperties: false
          properties:
            outcome: {type: string, enum: [none, ok, failed]}
            at: {type: [integer, 'null'], format: int64}
            reason: {type: string}
        over_retained:
          description: Events that retention wants gone but that aren't archived yet.
          $ref: '#/components/schemas/Count'
        losses:
          description: Lost parts that are known without reading. Missing if there is none.
          type: array
          items: {$ref: '#/components/schemas/Gap'}
        finish:
          description: Only there in a finished stream.
          type: object
          required: [id, reason]
          additionalProperties: false
          properties:
            id: {$ref: '#/components/schemas/EventId'}
            reason: {type: string}
        missing_members: {$ref: '#/components/schemas/MissingMembers'}
        generation: {$ref: '#/components/schemas/Generation'}

    Counts:
      type: object
      required: [stream, from, to, step_ms, exact, complete, buckets]
      additionalProperties: false
      properties:
        stream: {type: string}
        from: {type: integer, format: int64, description: Unix milliseconds.}
        to: {type: integer, format: int64, description: 'Unix milliseconds, exclusive.'}
        step_ms: {type: integer, format: int64, minimum: 1, description: Length of a bucket. The last one may be shorter.}
        exact: {type: boolean, description: Every bucket is exact.}
        complete: {type: boolean, description: 'Every bucket is complete, and there is no `next`.'}
        next:
          description: Only in a count that reads every event. Null if the range has no more.
          type: [string, 'null']
        searched: {$ref: '#/components/schemas/Searched'}
        hint: {type: string, description: 'A sentence for people, if a path can name nothing in the copies of a collection.'}
        buckets:
          description: Oldest first.
          type: array
          items:
            type: object
            required: [from, events, exact, complete]
            additionalProperties: false
            properties:
              from: {type: integer, format: int64, description: Unix milliseconds.}
              events: {$ref: '#/components/schemas/Count'}
              exact: {type: boolean, description: 'The bucket is complete, and each of its events was counted.'}
              complete:
                description: False if events are known to be missing there, or a part couldn't be read. Events that retention has removed are a gap only with `from` and one of `filter`, `value` and `by`.
                type: boolean
              value: {$ref: '#/components/schemas/Stats'}
              groups:
                description: Only with `by`. In the order of their keys.
                type: array
                items: {$ref: '#/components/schemas/KeyGroup'}

    KeyGroup:
      type: object
      required: [key, events]
      additionalProperties: false
      properties:
        key:
          description: A string's text, or a number, true or false as it was written. Null for the events without a key.
          type: [string, 'null']
        events: {$ref: '#/components/schemas/Count'}
        value: {$ref: '#/components/schemas/Stats'}

    Stats:
      description: Only with `value`. Exact up to 64 digits. `min` and `max` are null if there is no number.
      type: object
      required: [count, sum, min, max]
      additionalProperties: false
      properties:
        count: {$ref: '#/components/schemas/Count'}
        sum: {type: number}
        min: {type: [number, 'null']}
        max: {type: [number, 'null']}

    Audit:
      type: object
      required: [stream, generation, checked, mismatches, archive_missing, stripes]
      additionalProperties: false
      properties:
        stream: {type: string}
        generation: {$ref: '#/components/schemas/Generation'}
        checked:
          description: Unix milliseconds.
          type: integer
          format: int64
        mismatches:
          description: Must be 0. Those of the groups are included.
          type: integer
          format: int64
        groups:
          description: Missing if the stream has none, and for a single member.
          type: array
          items: {$ref: '#/components/schemas/GroupAudit'}
        groups_unavailable:
          description: The reason why the groups couldn't be audited.
          type: string
        archive_missing:
          description: Archived events that are gone with whole files.
          type: integer
          format: int64
        stripes:
          type: array
          items:
            type: object
            required: [stripe, appended, archived, live, lost, void, pending, mismatches]
            additionalProperties: false
            properties:
              stripe: {$ref: '#/components/schemas/Count'}
              appended: {$ref: '#/components/schemas/Count'}
              archived: {$ref: '#/components/schemas/Count'}
              live: {$ref: '#/components/schemas/Count'}
              lost: {$ref: '#/components/schemas/Count'}
              void: {$ref: '#/components/schemas/Count'}
              pending: {$ref: '#/components/schemas/Count'}
              mismatches: {type: integer, format: int64}

    ConsumerName:
      description: 1 to 200 bytes of UTF-8 without control characters, except `.` and `..`.
      type: string
      minLength: 1
      maxLength: 200
    EventIds:
      type: array
      maxItems: 10000
      items: {$ref: '#/components/schemas/EventId'}

    GroupSettings:
      type: object
      required: [ack_wait, max_deliveries, max_pending, ordered, filter, on_gap]
      additionalProperties: false
      properties:
        ack_wait:
          description: Time after which a held event is due again, from 1ms to 7d; or `none`.
          type: string
          examples: [30s, none]
        max_deliveries:
          description: An event that was given so often is dead instead of due; 1 to 1,000,000, or `none`.
          type: [integer, string]
          format: int64
          examples: [10, none]
        max_pending:
          description: No new events are given while so many are pending; 1 to 100,000.
          type: integer
          format: int64
          examples: [1000]
        ordered:
          description: One holder at a time. If one event is released or due, all are, and they come again before new ones.
          type: boolean
          examples: [false, true]
        delay:
          description: Each event is due this long after its own time. Missing if there is none.
          type: string
        due_at:
          description: The path of each event's due time. Missing if there is none.
          type: string
        max_waiting:
          description: So many events may wait for their key outside `max_pending`. Missing if it isn't set.
          type: integer
          format: int64
        paused:
          description: True while takes deliver nothing. Missing otherwise.
          type: boolean
        order_key:
          description: The path of a key. At most one event of a key is held, and its events come in order. Missing if there is none.
          type: string
        filter:
          description: Only events whose payload matches.
          type: [string, 'null']
          examples: ['@.a == 1']
        on_gap:
          description: With `stop`, takes get 410 at a gap until the group is moved.
          type: string
          enum: [continue, stop]

    GroupChanges:
      description: Null stands for a setting's default.
      type: object
      additionalProperties: false
      properties:
        after:
          description: The start of a new group, `earliest` by default. Also `latest`, a cursor, an id, or a time as RFC 3339.
          type: [string, 'null']
          examples: [earliest, latest]
        ack_wait:
          description: Time after which a held event is due again, from 1ms to 7d; or `none`.
          type: [string, 'null']
          examples: [30s, none]
        max_deliveries:
          description: An event that was given so often is dead instead of due; 1 to 1,000,000, or `none`.
          type: [integer, string, 'null']
          format: int64
          examples: [10, none]
        max_pending:
          description: No new events are given while so many are pending; 1 to 100,000.
          type: [integer, 'null']
          format: int64
          examples: [1000]
        ordered:
          description: One holder at a time. If one event is released or due, all are, and they come again before new ones.
          type: [boolean, 'null']
          examples: [false, true]
        delay:
          description: Each event is due this long after its own time; 1ms to 366d.
          type: [string, 'null']
          examples: [30m]
        due_at:
          description: The path of each event's due time. Fixed at creation. Not with `delay`, `ordered` or `order_key`.
          type: [string, 'null']
          examples: ['@.send_at']
        max_waiting:
          description: With `order_key`, so many events may wait for their key outside `max_pending`; 1 to 100,000.
          type: [integer, 'null']
          format: int64
          examples: [20000]
        paused:
          description: While this is true, takes deliver nothing. Acknowledgements still work.
          type: [boolean, 'null']
          examples: [false]
        order_key:
          description: The path of a key, as in filters, whose events are delivered in turn. Fixed at creation. Not with `ordered`.
          type: [string, 'null']
          examples: ['@.account']
        filter:
          description: Only events whose payload matches.
          type: [string, 'null']
          examples: ['@.a == 1']
        on_gap:
          description: With `stop`, takes get 410 at a gap until the group is moved.
          type: [string, 'null']
          enum: [continue, stop, null]

    Group:
      type: object
      required: [stream, group, generation, settings, position, first_pending, behind, behind_ms, passed, acknowledged, pending, dead,
                 filtered, missed, consumer_count]
      additionalProperties: false
      properties:
        stream: {type: string}
        group: {type: string}
        generation: {$ref: '#/components/schemas/Generation'}
        settings: {$ref: '#/components/schemas/GroupSettings'}
        position:
          description: The last event that was given out or passed; null before the first.
          $ref: '#/components/schemas/EventIdOrNull'
        first_pending: {$ref: '#/components/schemas/EventIdOrNull'}
        behind:
          description: Number of events above the position; null with several stripes or members, or while the stream can't be read.
          type: [integer, 'null']
          format: int64
        behind_ms:
          description: Age of the oldest event above the position; 0 if there is none, and null if that isn't known.
          type: [integer, 'null']
          format: int64
        oldest_pending_ms:
          description: Longest time since a pending event's first delivery; 0 if there is none, and null if that isn't known.
          type: [integer, 'null']
          format: int64
        scheduled:
          description: Pending events that wait for the time of `due_at` or of a postponement.
          type: integer
          format: int64
        next_due_in_ms:
          description: Time until the next scheduled event is due; null if there is none.
          type: [integer, 'null']
          format: int64
        waiting:
          description: Pending events that wait for their key. Only with `order_key`.
          type: integer
          format: int64
        passed:
          description: All events that the position has passed. Events that a move skips aren't counted, and those that it repeats count again.
          type: integer
          format: int64
        acknowledged: {$ref: '#/components/schemas/Count'}
        pending: {$ref: '#/components/schemas/Count'}
        dead: {$ref: '#/components/schemas/Count'}
        filtered: {$ref: '#/components/schemas/Count'}
        missed:
          description: Events that were gone. A gap of unknown size counts as one.
          type: integer
          format: int64
        trouble:
          description: The reason why takes give nothing new, or a warning of a mistyped path, an odd due time or retention. Missing if nothing is wrong.
          type: string
        consumer_count: {$ref: '#/components/schemas/Count'}
        consumers:
          description: By name. Missing in a list of groups.
          type: array
          items:
            type: object
            required: [name, pending, idle_ms]
            additionalProperties: false
            properties:
              name: {type: string}
              pending: {$ref: '#/components/schemas/Count'}
              idle_ms: {type: integer, format: int64, description: Time since its last call.}

    Groups:
      type: object
      required: [groups]
      additionalProperties: false
      properties:
        groups:
          type: array
          items: {$ref: '#/components/schemas/Group'}

    GroupAudit:
      description: '`passed` is the sum of the other counts, or there are `mismatches`.'
      type: object
      required: [group, passed, acknowledged, pending, dead, filtered, missed, mismatches]
      additionalProperties: false
      properties:
        group: {type: string}
        passed:
          description: All events that the position has passed. Events that a move skips aren't counted, and those that it repeats count again.
          type: integer
          format: int64
        acknowledged: {$ref: '#/components/schemas/Count'}
        pending: {$ref: '#/components/schemas/Count'}
        dead: {$ref: '#/components/schemas/Count'}
        filtered: {$ref: '#/components/schemas/Count'}
        missed:
          description: Events that were gone. A gap of unknown size counts as one.
          type: integer
          format: int64
        mismatches: {type: integer, format: int64}

    Take:
      type: object
      required: [consumer]
      additionalProperties: false
      properties:
        consumer: {$ref: '#/components/schemas/ConsumerName'}
        max: {type: integer, minimum: 1, maximum: 10000, x-default: 1, description: 'Most events, 1 by default.'}
        wait: {type: string, x-default: 0s, description: 'Longest wait for the first event, from 0s (default) to 30s.'}
        ack: {$ref: '#/components/schemas/EventIds'}

    Taken:
      type: object
      required: [events, gaps]
      additionalProperties: false
      properties:
        events:
          type: array
          items: {$ref: '#/components/schemas/Event'}
        gaps:
          description: The missing events that the group has passed with this take. Each gap is told once.
          type: array
          items: {$ref: '#/components/schemas/Gap'}
        more:
          description: A filter hasn't reached the stream's end yet, so the next take may find events at once.
          type: boolean
          not: {const: false}
        finished:
          description: The stream is finished, and the group has nothing left to give and nothing pending. Such a take doesn't wait.
          type: boolean
          not: {const: false}

    Ack:
      type: object
      required: [ids]
      additionalProperties: false
      properties:
        consumer: {$ref: '#/components/schemas/ConsumerName'}
        ids: {$ref: '#/components/schemas/EventIds'}

    Release:
      type: object
      required: [consumer, ids]
      additionalProperties: false
      properties:
        consumer: {$ref: '#/components/schemas/ConsumerName'}
        ids: {$ref: '#/components/schemas/EventIds'}
        delay: {type: string, description: 'At most 7d. By default 1s, doubled with each delivery up to 5m.'}
        reason: {type: string, maxLength: 200, description: 'The failure, which the events keep as `last_failure`.'}
        untried: {type: boolean, description: "No handler has got the events. They are due at once, and the delivery doesn't count."}
        rest_untried: {type: boolean, description: All other events that the consumer holds go back untried.}

    Leave:
      type: object
      required: [consumer]
      additionalProperties: false
      properties:
        consumer: {$ref: '#/components/schemas/ConsumerName'}
        forget: {type: boolean, description: Also remove the name from the group's consumers. Its failed events stay pending.}

    Postpone:
      type: object
      required: [consumer, ids, delay]
      additionalProperties: false
      properties:
        consumer: {$ref: '#/components/schemas/ConsumerName'}
        ids: {$ref: '#/components/schemas/EventIds'}
        delay: {type: string, description: 'Time until the events are due, such as `30m`. At most `366d`.'}

    Extend:
      type: object
      required: [consumer, ids]
      additionalProperties: false
      properties:
        consumer: {$ref: '#/components/schemas/ConsumerName'}
        ids: {$ref: '#/components/schemas/EventIds'}

    Reject:
      type: object
      required: [consumer, ids]
      additionalProperties: false
      properties:
        consumer: {$ref: '#/components/schemas/ConsumerName'}
        ids: {$ref: '#/components/schemas/EventIds'}
        reason: {type: string, maxLength: 200, description: At most 200 bytes without control characters.}

    Retry:
      type: object
      description: Without `ids`, all dead letters are meant.
      additionalProperties: false
      properties:
        delayed: {type: boolean, description: True to make delayed events and the scheduled ones among `ids` due too. They keep their count.}
        consumer: {$ref: '#/components/schemas/ConsumerName'}
        ids: {$ref: '#/components/schemas/EventIds'}

    Move:
      type: object
      required: [after]
      additionalProperties: false
      properties:
        after: {type: string, description: '`earliest`, `latest`, a cursor, an id, or a time as RFC 3339.'}

    Settled:
      type: object
      required: [count, ignored]
      additionalProperties: false
      properties:
        count:
          description: Number of events that the verb has applied to.
          type: integer
          format: int64
        dead:
          description: Number of events that a release has made dead letters. Missing if none.
          type: integer
          format: int64
        ignored:
          description: The other ids, such as those that another consumer holds by now.
          type: array
          items: {type: string}

    PendingPage:
      type: object
      required: [events, next]
      additionalProperties: false
      properties:
        events:
          type: array
          items:
            type: object
            required: [id, state, consumer, deliveries, given, idle_ms, due_in_ms]
            additionalProperties: false
            properties:
              id: {$ref: '#/components/schemas/EventId'}
              state: {type: string, enum: [held, delayed, due, dead, waiting, scheduled]}
              key: {type: string, description: 'With `order_key`: the first 200 bytes of the key. Missing if the event has none, or isn''t read within 2 s and 16 MiB.'}
              consumer: {type: string, description: The one that has got the event last.}
              deliveries: {$ref: '#/components/schemas/Count'}
              given: {type: integer, format: int64, description: 'Time of that delivery, Unix milliseconds.'}
              idle_ms: {type: integer, format: int64}
              due_in_ms: {type: [integer, 'null'], format: int64, description: Null if the event doesn't become due by itself.}
              reason: {type: string, description: 'Only for a dead letter: the consumer''s words, `rejected`, `max_deliveries` or `due_at`.'}
              last_failure: {type: string, description: The last `reason` of a release. Missing if there was none.}
        next: {$ref: '#/components/schemas/EventIdOrNull'}

    VerifyLine:
      oneOf:
        - type: object
          required: [type, files, bytes, bytes_total, events, compared]
          additionalProperties: false
          properties:
            type: {type: string, const: progress}
            files: {$ref: '#/components/schemas/Count'}
            bytes: {$ref: '#/components/schemas/Count'}
            bytes_total: {$ref: '#/components/schemas/Count'}
            events: {$ref: '#/components/schemas/Count'}
            compared: {$ref: '#/components/schemas/Count'}
        - type: object
          required: [type, kind, damage, file, excerpt, event, detail]
          additionalProperties: false
          properties:
            type: {type: string, const: finding}
            kind: {type: string}
            damage: {type: boolean}
            member: {type: integer, format: int64, description: Only there in the check of a whole spread stream.}
            file: {type: [string, 'null']}
            excerpt: {type: [integer, 'null'], format: int64}
            event: {type: [string, 'null']}
            detail: {type: string}
        - type: object
          required: [type, good, findings, files, bytes, bytes_total, events, compared, first, last]
          additionalProperties: false
          properties:
            type: {type: string, const: end}
            good: {type: boolean}
            findings: {$ref: '#/components/schemas/Count'}
            files: {$ref: '#/components/schemas/Count'}
            bytes: {$ref: '#/components/schemas/Count'}
            bytes_total: {$ref: '#/components/schemas/Count'}
            events: {$ref: '#/components/schemas/Count'}
            compared: {$ref: '#/components/schemas/Count'}
            first: {$ref: '#/components/schemas/EventIdOrNull'}
            last: {$ref: '#/components/schemas/EventIdOrNull'}

    Health:
      type: object
      required: [status]
      additionalProperties: false
      properties:
        status: {$ref: '#/components/schemas/HealthStatus'}
        causes:
          description: For a valid token that gets no `checks`, the names of the checks that have this status. Absent if it is `ok`.
          type: array
          items: {type: string}
        checks:
          description: Details, for those who may see the metrics. If there are adopted streams, `adopted` tells how they are. `access` is there while tokens, keys or certificates can't be read. A node adds `cluster`.
          type: object
          required: [redis, fold, disk, keepers]
          additionalProperties:
            type: object
            required: [status, detail, since]
            additionalProperties: false
            properties:
              status: {$ref: '#/components/schemas/HealthStatus'}
              detail: {type: string}
              since:
                description: Unix milliseconds.
                type: integer
                format: int64
              runbook:
                description: The section of the manual with the remedy, such as `docs/on-call.md#the-disk-fills`. Absent while the check is `ok`.
                type: string
    ClusterStatus:
      type: object
      required: [name, complete, settled, format, problems, nodes, shards]
      additionalProperties: false
      properties:
        name: {type: string}
        complete:
          description: False if Redis, object storage or a node hasn't responded.
          type: boolean
        settled:
          description: True if each shard has its owner and its archives, and none is to move.
          type: boolean
        format:
          description: The format of the stored data. Null while object storage is unreachable.
          type: [integer, 'null']
          format: int64
        problems:
          description: Sentences for people. The last one says why the shards aren't settled, unless an earlier one does.
          type: array
          items: {type: string}
        nodes:
          type: array
          items: {$ref: '#/components/schemas/ClusterNode'}
        shards:
          type: array
          items: {$ref: '#/components/schemas/ClusterShard'}
    ClusterNode:
      type: object
      required: [name, id, url, version, reads_format, state, shards, may_stop, reason]
      additionalProperties: false
      properties:
        name:
          description: Its `cluster.node`, or its id if another running node has that name too.
          type: string
        id:
          description: Another one after each start.
          type: string
        url:
          description: Its address for clients.
          type: [string, 'null']
        version:
          description: Null if the node doesn't respond.
          type: [string, 'null']
        reads_format:
          description: The newest format that it reads.
          type: integer
          format: int64
        state:
          type: string
          enum: [joining, serving, draining, drained, stopping, unfit, silent, dead]
        shards:
          type: array
          items: {type: integer, minimum: 0, maximum: 255}
        may_stop: {type: boolean}
        reason:
          description: Why the node may be stopped now, or why not.
          type: string
    ClusterShard:
      type: object
      description: Values that aren't known are null.
      required: [shard, owner, interim, fold_lag_ms, tier_lag_ms]
      additionalProperties: false
      properties:
        shard: {type: integer, minimum: 0, maximum: 255}
        owner:
          description: The name of the node that serves the shard.
          type: [string, 'null']
        interim:
          description: True if the owner serves from Redis alone.
          type: [boolean, 'null']
        fold_lag_ms: {type: [integer, 'null'], format: int64}
        tier_lag_ms: {type: [integer, 'null'], format: int64}
        waits_for:
          description: The thing without which the shard takes no appends, in words. Null if it waits for nothing.
          type: [string, 'null']
    HealthStatus:
      type: string
      enum: [ok, warning, failing]

    Problem:
      description: What went wrong (RFC 9457). More fields help programs.
      type: object
      required: [type, title, status, detail, retryable]
      properties:
        type: {type: string, pattern: '^urn:tidemark:problem:[a-z_]+$'}
        title: {type: string}
        status: {type: integer, format: int64}
        detail:
          description: What is wrong, and what is allowed.
          type: string
        retryable:
          description: True if the same request can succeed later.
          type: boolean
        stored:
          description: State of the events of a failed append.
          type: string
          enum: ['no', unknown]
        streams:
          description: The outcome for each stream of `POST /v1/events`, in the order of their first lines. Missing if no part was begun.
          type: array
          items: {$ref: '#/components/schemas/PartOutcome'}
        last_cursor: {$ref: '#/components/schemas/Cursor'}
        missed_events:
          description: True if events followed the request's cursor in a stream that was deleted, and ended at `last_cursor`. Missing if that isn't known.
          type: boolean
        parameter:
          description: The query parameter, header or setting that is wrong.
          type: string
        line:
          description: The line of the body that is wrong, from 1.
          type: integer
          format: int64
        column: {type: integer, format: int64}
        position:
          description: The character of a filter that is wrong, from 1.
          type: integer
          format: int64
        hint:
          description: The way out, if the body seems to have another format. `detail` ends with the same words.
          type: string
        lines:
          type: array
          items: {type: integer, format: int64}
        limit:
          description: Name of the limit that was reached.
          type: string
        max:
          description: Value of that limit.
          type: integer
          format: int64
        earliest:
          description: The oldest event that is left.
          type: string
        cursor:
          description: The last cursor of the stream, or the one to try again with.
          type: string
        missing_members: {$ref: '#/components/schemas/MissingMembers'}
        group:
          description: The group that doesn't exist, in a stream that does.
          type: string
        ahead_ms:
          description: How far an imported id is ahead of the server's clock.
          type: integer
          format: int64
        expected_seq:
          description: The sequence number that the producer's next request must have.
          type: integer
          format: int64
