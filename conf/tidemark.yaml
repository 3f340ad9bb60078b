# Tidemark's configuration: every key, with its default. Start with it:
#
#     java -jar target/tidemark.jar --config conf/tidemark.yaml
#
# To change a setting, remove the # before its key. The others then follow the defaults of later releases.
# Environment variables override this file (redis.fsync: TIDEMARK_REDIS_FSYNC), flags override both.
# Durations have a unit: 500ms, 1s, 15m, 1h, 7d. Sizes too: 512B, 64KiB, 1MiB, 1GiB.
# An unknown key, a value out of range or values that contradict each other stop the start.

# The data directory, with the archive and the files of Tidemark's own Redis. (--data)
#data: ./data

http:
  # Address to listen on. An address that isn't loopback needs tokens (auth), or `insecure: true`.
  #host: 127.0.0.1
  # 0 takes any free port; the log says which. (--port)
  #port: 8440
  # Names (host or host:port) by which clients may call, besides the loopback ones and the listen address: a request with
  # another Host is refused. A name that isn't loopback needs tokens (auth), or `insecure: true`.
  #hosts: []
  # Origins of web pages that may call, such as https://app.example.org: a request with another Origin is refused.
  #allowed_origins: []
  # Request headers that an append may store with ?headers=. List no secret that a proxy adds, because writers could read
  # it back. Credentials, host and origin are refused. Give all nodes of a cluster the same list.
  #event_headers: [traceparent, tracestate]
  # Maximum size of a request's headers together. 1KiB to 1MiB.
  #header_bytes: 8KiB
  # Timeout for a request's body. Each 64 KiB adds a second. 100ms to 1h.
  #body_timeout: 30s
  # A connection is closed if the headers of its next request don't arrive within this time. 1s to 1h.
  #idle_timeout: 60s
  # Longest wait of a long poll at /v1/stream/ (docs/durable-streams.md). 100ms to 5m.
  #long_poll: 20s
  # Interval of WebSocket pings. A client that doesn't respond within another interval is disconnected. 500ms to 5m.
  #websocket_ping: 20s
  # Compress events for WebSocket clients that offer it (permessage-deflate). An event is compressed once for all of them that
  # one event loop serves: some 20 to 40 microseconds (measured with 150 to 900 bytes of JSON), where sending it costs about 10
  # for each client. Single events get to 40-75 % of their size, events in batches (batch=true) to 20-30 %.
  #websocket_compression: false

  # HTTPS. All files are in PEM form. Certificate and key are read again when they change, for new connections.
  tls:
    # Certificate chain of this server. none: plain HTTP.
    #certificate: none
    # Private key of the certificate.
    #key: none
    # Clients must present a certificate of this authority, besides a token if there are any. none: they need none.
    #client_ca: none

# Redis streams that other programs write. Tidemark archives them, and writes nothing to their Redis unless a stream's settings say so.
adopt:
  # Name and URL of each Redis that streams are adopted from. None: the Redis of redis.url, if that is set.
  # (--source URL for a single one; TIDEMARK_ADOPT_SOURCES_SHOP keeps a URL out of this file)
  #sources:
    # shop: redis://tidemark:PASSWORD@10.0.0.5:6379/0
  # Keys that are adopted as soon as they exist. A pattern must not begin with *.
  #rules:
    # - { source: shop, match: "run:*:events" }
    # With expire_after, a stream is deleted once its key has been gone for so long.
    # - { source: shop, match: "job:*:log", expire_after: 7d }

# A port for Redis clients: redis-cli -p PORT XRANGE STREAM - + COUNT 10. They read archive and live log of a stream as one Redis
# stream. Address, certificates and tokens (AUTH TOKEN) are those of http and auth. In a cluster, each node
# serves all streams.
resp:
  # none: no such port. 0 takes any free one; the log says which. (--resp-port)
  #port: none
  # true lets them append (XADD), use consumer groups, and delete streams (DEL), as far as their tokens allow. (--resp-write)
  #write: false
  # EXPIRE, PEXPIRE and PERSIST, if write is true.
  #   refuse    an error, as for an unknown command
  #   ignore    report success, and keep the stream
  #   apply     set or clear expire_after, which deletes a stream with its whole archive
  #expire: refuse
  # XDEL, if write is true.
  #   refuse    an error, as for an unknown command
  #   ignore    report success, and keep the entries
  #xdel: refuse
  # Without COUNT, XREAD returns at most so many entries of a stream, and XRANGE and XREVRANGE fail above. 1 to 100000000.
  #entries_max: 100000
  # The result of a read that begins at a gap. A group gets the error once, unless this is continue.
  #   error     an error that names the id to continue after
  #   once      that error, but a repeat on the same connection skips the gap; for frameworks
  #   continue  skip the gap silently, as Redis does
  #on_gap: error

# Access control. With a tokens file or a key for JSON Web Tokens, every client needs a token: Authorization: Bearer TOKEN.
auth:
  # File with tokens and their rights, which `tidemark token create` writes. Read again when it changes. none: no tokens.
  #tokens_file: none
  # JSON Web Tokens from your backend or login service. See docs/security.md.
  jwt:
    # Key set of the issuer (JWKS): its URL, which is fetched every 5 minutes and when a token has an unknown key, or a file, which is
    # read again when it changes. none: no such tokens.
    #jwks: none
    # In place of a key set, a file with one public key or certificate in PEM form.
    #key: none
    # Issuer that a token must have. any: no check. none: the same, but refused if jwks is a URL.
    #issuer: none
    # Audience that a token must be for. any: no check. none: the same, but refused if jwks is a URL.
    #audience: none
    # Difference between the issuer's clock and ours that is tolerated. 0s to 1h.
    #leeway: 30s
    # Claim that holds the rights, or a path to it such as realm_access.roles. It has scopes ("read:orders/ append:rooms/ write:orders/ consume:jobs/ admin",
    # or a list of them), or an object: {"read": ["orders/"], "append": [], "write": [], "consume": [], "admin": false, "metrics": false}
    #claim: tidemark
    # Only scopes that begin with this text count, such as tidemark. for tidemark.read:orders/. none: scopes have no prefix.
    #scope_prefix: none
    # true: the scope manage:chat/, or "manage": ["chat/"], allows changing and deleting those streams. false: it is ignored.
    #manage: false

redis:
  # An external Redis (6.2 or later) or Valkey: redis://, rediss:// or unix://. With Sentinels, which know the
  # primary by a name: redis+sentinel://HOST:26379,HOST:26379/NAME. A Redis Cluster: redis+cluster://HOST:6379,HOST:6379.
  # docs/own-redis.md has the rights that it needs, and the parameters for TLS.
  # none: Tidemark starts its own, on a Unix socket and with its files in the data directory:
  # redis-cli -s DATA/redis/redis.sock. (--redis)
  #url: none
  # An event is acknowledged only when so many replicas of that Redis have it, too. 0 to 10.
  # auto: all replicas, and 1 while another lags.
  #replicas: auto
  # While there have been fewer replicas for 3 seconds:
  #   accept  events are acknowledged without replicas, and archived at once
  #   refuse  appends get status 503
  #replicas_missing: accept
  # First part of every key in Redis. Two servers must not share it. In a Redis Cluster it stands in braces, so that one
  # primary has all keys.
  #prefix: tidemark
  # A batch of 10 events or more as one compressed entry, which only Tidemark can read. That is several times as fast.
  #   auto  in Tidemark's own Redis
  #   on    in any Redis
  #   off   an entry for each event, for programs that read the live log in Redis
  #pack: auto
  # appendfsync of Tidemark's own Redis, and the weakest that is accepted of an external one.
  #   always    an acknowledged event survives a power loss
  #   everysec  a power loss, or a kill of Redis, can take about the last second
  #   no        survives a kill of Redis; a power loss can take what the kernel hadn't written, often 30 seconds
  # Archived events survive all of these.
  #fsync: always
  # maxmemory of Tidemark's own Redis. With less than 2GiB of memory, set it to a quarter of that. 8MiB to 16TiB.
  #maxmemory: 1GiB
  # Above this share of maxmemory, archived events are trimmed, oldest first, regardless of live_max_…. 10% to 99%.
  #memory_high: 80%
  # Accept a Redis without append-only file: a restart of it loses events that aren't archived yet.
  #allow_volatile: false
  # Accept a Redis that evicts any key when it is full (allkeys-*): it may drop events that aren't archived yet.
  #allow_eviction: false
  # Timeout of a Redis command, whose outcome is then unknown. 50ms to 5m.
  #command_timeout: 5s

archive:
  # For many streams: small folds share one queue and one fsync, and a stream's events go to its folder when they exceed this size.
  # A stream costs next to nothing while it is idle. auto (64KiB from 1000 streams on), none, or 1KiB to 256KiB.
  # Under auto, deletions cause about 30 copies of the queue a day; with a size, 2 (see erase_within).
  #young_bytes: auto

memory:
  # Memory for the newest events of all streams: a share of the JVM's maximum heap (1% to 75%), or a size
  # up to that. When it is reached, older events leave memory, archived ones first; appends are refused (503) only when nothing
  # more can leave, and first those to the streams that hold most. On a node of a cluster, the newest events for subscribers take
  # up to an eighth of it. Idempotency keys take up to five eighths.
  #max: 25%
  # A stream that nobody appends to or reads for so long frees its memory and closes its files, once it is archived. The next
  # event or read brings it back. 1s to 24h.
  #idle_after: 60s
  # While this memory or Redis is full, an append waits so long for folds to make room. Then it gets 503. 0 (no wait) to 10s.
  #append_wait: 2s

# Threads (event loops) that handle appends, 1 to 64. auto: half the processors, at least 1, at most 8.
#keepers: auto

limits:
  # Maximum payload of one event. Up to about 15.9MiB.
  #event_bytes: 1MiB
  # Maximum body of one request, decoded. From limits.event_bytes to 256MiB.
  #body_bytes: 16MiB
  # Maximum events in one request. 1 to 100000.
  # auto: 10000, and more in an array at /v1/stream/ (docs/durable-streams.md).
  #batch_events: auto
  # Connections at the same time. Above that, long-idle connections of clients that have many are closed first.
  # auto: 80 % of the limit for open files (ulimit -n) less 512, but at least 100, and at most one for each 16 KiB of heap.
  # With resp.port, a quarter of them is for Redis clients. Followers may take nine tenths of the rest.
  #connections: auto
  # Streams at the same time; each takes 10 to 20 KB of heap and four files, but see archive.young_bytes. More are refused (429).
  # 1 to 100000000, or auto: 100000, and 10000000 with archive.young_bytes.
  #streams: auto
  # Streams that may be created in a minute. none, or 1 to 100000000.
  #streams_per_minute: none
  # Subscriptions of one client at the same time. A client is a token, or an address where there are no tokens. 1 to 10000000.
  #subscriptions: 10000
  # Different filters among the subscribers of one stream. Each one looks at every event. 1 to 100000.
  #filters: 256
  # Bytes of requests and responses that one client may cause in a second; short bursts may be larger. Events that a filter leaves out of
  # a read count too. none, or 1KiB to 1TiB.
  #bytes_per_second: none

# Maximum size of a tail or a JSON page. A larger one ends early, and reports that. At least 4/3 of limits.event_bytes, at most 1GiB.
#page_max_bytes: 16MiB
# In streams with an acceptance window: memory for provisional events, for each stripe. Above it, the oldest become
# final early, and events with earlier times are late. The same happens when memory.max or redis.maxmemory runs short, first in the
# stripes that hold most. 64KiB to 16GiB.
#acceptance_max_bytes: 64MiB
# A tail waits so long for a stripe, or for a member of a spread stream, and is then incomplete. 10ms to 1m.
#tail_timeout: 5s
# Target time within which an event is archived (folded), once its order is final. 1ms to 1h.
# Adopted streams may take 30 times as long, as long as their Redis still has the events.
#fold_max_lag: 10s
# The bytes of a deleted stream leave the shared queue, the append-only file of the server's own Redis (after an hour at the latest),
# and the directories that a node had for earlier shards, within so long.
# Such a directory may have the only copy of events that Redis lost, and stays for half of this time. 4s to 365d.
# With archive.young_bytes: auto, the bytes leave the shared queue after an hour at the latest.
# Erased events leave all files and the tier within erase_within too.
#erase_within: 2d
# If the clock is further than this after the last run, or jumps further ahead, retention and expiry wait, and health warns.
# They go on once the clock is corrected, or the server has run for a day with it. none, or 1h to 36500d.
#retention_max_pause: 7d
# Send buffer of a subscriber. A subscriber that fills it continues from the history, at its own pace. 64KiB to 256MiB.
#subscriber_buffer: 1MiB
# Time for the last archiving and uploads at a shutdown. 100ms to 1h.
#shutdown_timeout: 30s

# A copy of the archive in object storage, or on another disk. See docs/object-storage.md.
tier:
  # none, file:///path, or s3://bucket/prefix?region=eu-central-1. For a service other than AWS, add &endpoint=https://host and, if it wants
  # that, &path_style=true. Credentials are found as by the AWS tools: environment variables, ~/.aws, or the role of the machine.
  # &ca=FILE trusts the authorities in that PEM file instead of Java's. Each server needs a prefix of its own.
  #url: none
  # An archived event is uploaded within this time. 1s to 24h.
  #max_lag: 5m
  # Maximum uploads in a minute that are made because of max_lag, so that many slow streams don't cost much. 1 to 100000.
  # In a cluster this counts in each shard; cluster.uploads_per_minute limits all shards together.
  #uploads_per_minute: 120
  # true: an event is trimmed from Redis only after it is in the copy, so that the loss of this machine loses nothing as long as Redis is
  # elsewhere. While the copy can't be written, Redis fills up.
  #required: false
  # Archive files whose newest event is older leave the local disk once the copy has them. Readers get their events from there.
  # none, or 1m to 36500d.
  #local_max_age: none

# Several nodes that share the streams. See docs/cluster.md.
cluster:
  # The cluster that this node joins; none: a single server. Needs redis.url and tier.url, the same for all nodes.
  #name: none
  # This node's name. auto: the host name.
  #node: auto
  # Address on which this node listens for the others.
  #listen: 127.0.0.1:8441
  # Address that the others call, such as http://10.0.0.5:8441. auto: that of listen.
  # With https, they speak TLS to this node, which presents http.tls.certificate. That must name the host.
  #url: auto
  # Authority that has signed the certificates of the nodes, in PEM form. none: those that Java trusts.
  #ca: none
  # Shared secret of the nodes: 32 characters or more, the same on all. Needed with a name. `openssl rand -hex 16` makes one.
  #secret: none
  # Number of shards into which the streams are hashed. The same for all nodes, and fixed once there are streams. 1 to 256.
  #shards: 12
  # Maximum uploads in a minute that the whole cluster makes because of tier.max_lag. Each shard gets an equal share, but at least 1 and at
  # most tier.uploads_per_minute. none, or 1 to 10000000.
  #uploads_per_minute: none
  # A node that has been silent for so long loses its shards to others. 500ms to 1m. One that was killed loses them after 2.5s at most.
  #dead_after: 2500ms
  # false: a take-over from a silent or dead node, a shard after a restart or failover of Redis, and appends that a replica lacks wait until
  # object storage responds.
  # true: they go on without it. If Redis then forgets a take-over, or has two primaries, acknowledged events can be lost without a gap.
  #unsafe_takeover: false
  # A node is refused if its streams.defaults have a lower archive_max_age or archive_max_bytes than the cluster's.
  # Raise this number on all nodes to lower such a limit. 0 to 1000000.
  #defaults_revision: 0
  # Longest wait of a request for a stream that has no owner at the moment. 0s to 1m.
  #hold: 5s

streams:
  # The first append creates the stream. false: only `streams create` and PUT do.
  #auto_create: true
  # Lifetimes and retention of new streams; the first rule whose prefix matches counts. After finish_after_idle without an append, the server
  # finishes the stream. After expire_after, it deletes the stream with its archive. Streams that exist keep what they have.
  #rules:
    # - { prefix: "runs/", finish_after_idle: 5m, expire_after: 24h }
    # - { prefix: "devices/", event_max_age: 30d }
  # Settings of all streams, new and existing, that don't have their own.
  defaults:
    # Limits of the live log in Redis. Events beyond them are trimmed once they are archived. none: no limit.
    # A long one is trimmed in steps, so it may have up to 2 % more events.
    # With more than 1,000 active streams, a trim by age may be a minute late. With many busy ones, it waits for the next fold.
    # Without any of these three, Tidemark's own Redis keeps about 64 MiB of archived events at most.
    #live_max_events: 100000
    #live_max_age: 1h
    #live_max_bytes: none
    # Retention of the history; none: for ever. The oldest files are deleted, see roll.
    # The newest file always stays. See docs/retention.md.
    #archive_max_age: none
    #archive_max_bytes: none
    # Events are collected in chunks in memory. A chunk is ready for the archive after this time, or when it is full.
    #chunk_duration: 1s
    #chunk_max_events: 8192
    #chunk_max_bytes: 256KiB
    # How late an event may arrive and still be sorted by its own time; until then its place is provisional. 0s: order of
    # arrival, final at once. Up to 1d.
    #acceptance_window: 0s
    # For an event that is later than that: rescue (kept, marked late) or refuse (422).
    #late: rescue
    # How far ahead of the clock an event's own time may be.
    #future_tolerance: 10m
    # Newest events of each stripe that stay in memory for tails. A longer tail also reads the live log and the archive.
    # auto: as many as readers ask for, up to 65536 (docs/memory.md).
    #tail_capacity: auto
    # Fixed when the stream is created: number of stripes (1 to 64, written in parallel), and how often a new archive file may begin (daily or hourly).
    # In a cluster, a stream can be created with spread instead of stripes. That has no default.
    #stripes: 1
    #roll: daily

metrics:
  # Streams that have metrics of their own in /metrics: all whose names begin with one of these, such as [orders/]. Each takes five
  # time series in Prometheus.
  #streams: []

log:
  # text: a line for people. json: a JSON object on each line, for programs that collect logs.
  #format: text

# Allow an http.host or http.hosts that isn't loopback without tokens, although whoever reaches the port may then read, write and delete. (--insecure)
#insecure: false
