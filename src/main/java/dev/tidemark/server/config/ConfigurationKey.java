package dev.tidemark.server.config;

import dev.tidemark.edge.FilterLimit;
import dev.tidemark.event.settings.FileBounds;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamRule;
import dev.tidemark.event.settings.Units;
import dev.tidemark.livelog.redis.RedisAddress;
import dev.tidemark.livelog.redis.RedisTls;
import dev.tidemark.tier.StoreUrl;
import io.netty.util.NetUtil;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.stream.Stream;

/**
 * The table of all configuration keys: one constant for each key, with name, form, default and range. The loader reads by this table, and a
 * test compares {@code conf/tidemark.yaml} with it in both directions.
 *
 * @param name name in the file, with dots between the levels: {@code redis.fsync}
 * @param form the form in which values are written
 * @param defaultText the built-in default, as a user would write it
 * @param <T> type of the value: durations are milliseconds, sizes bytes
 */
public record ConfigurationKey<T>(String name, ValueForm<T> form, String defaultText) {
    static final String ENVIRONMENT_PREFIX = "TIDEMARK_";

    private static final List<ConfigurationKey<?>> TABLE = new ArrayList<>();
    private static final Map<Setting, ConfigurationKey<Object>> STREAM_DEFAULTS = new EnumMap<>(Setting.class);

    static final String ENCODE = "percent-encode the special characters of a password";
    private static final String HOST_NAME = "[A-Za-z0-9._:-]{1,253}";
    private static final String REDIS_SCHEMES = "redis://, rediss://, redis+sentinel://, redis+cluster:// or unix://";
    private static final int KEEPERS_AUTO =
            Math.max(1, Math.min(8, Runtime.getRuntime().availableProcessors() / 2));

    /** Directory of everything that Tidemark keeps: archive, the child Redis's files, lock, id reservation. */
    public static final ConfigurationKey<Path> DATA = key("data", ValueForm.path(), "./data");

    /** Address to listen on. An address that isn't loopback needs tokens, or {@link #INSECURE}. */
    public static final ConfigurationKey<String> HTTP_HOST =
            key("http.host", ValueForm.text(HOST_NAME, "an IP address or host name of this machine"), "127.0.0.1");
    /** Port to listen on; 0 takes any free one, which the log names. */
    public static final ConfigurationKey<Integer> HTTP_PORT = key("http.port", ValueForm.count(0, 65_535), "8440");
    /** Host names by which clients may call, besides the loopback names and the listen address. They need tokens too. */
    public static final ConfigurationKey<List<String>> HTTP_HOSTS =
            key("http.hosts", ValueForm.list("[A-Za-z0-9._:\\[\\]-]{1,260}", "a host or host:port"), "");
    /** Request headers that an append may store. Credentials can't be among them, nor the headers that a node replaces when it forwards a request. */
    public static final ConfigurationKey<List<String>> HTTP_EVENT_HEADERS = key(
            "http.event_headers",
            ValueForm.list(
                    "(?i)(?!(authorization|proxy-authorization|cookie|data|tidemark-.*|host|origin|sec-fetch-site|expect|upgrade"
                            + "|content-length|connection|keep-alive|transfer-encoding|te|trailer)$)[a-z0-9][a-z0-9._-]{0,63}",
                    "the name of a header, other than authorization, proxy-authorization, cookie, data, tidemark-*, host, origin, sec-fetch-site and those of HTTP's framing"),
            "traceparent,tracestate");
    /** Origins of pages that may call from a browser (CORS and WebSocket), besides our own. */
    public static final ConfigurationKey<List<String>> HTTP_ALLOWED_ORIGINS = key(
            "http.allowed_origins",
            ValueForm.list(
                    "https?://[A-Za-z0-9._\\-\\[\\]:]{1,253}",
                    "an origin such as https://app.example.org, without path"),
            "");
    /** Greatest size of a request's headers together. */
    public static final ConfigurationKey<Long> HTTP_HEADER_BYTES =
            key("http.header_bytes", ValueForm.size("1KiB", "1MiB"), "8KiB");
    /** Time in which a request's body must have arrived, besides a second for each 64 KiB of it. */
    public static final ConfigurationKey<Long> HTTP_BODY_TIMEOUT =
            key("http.body_timeout", ValueForm.duration("100ms", "1h"), "30s");
    /**
     * Time for a connection to send a whole request head, from the start or the last response on. After that the
     * connection is closed.
     */
    public static final ConfigurationKey<Long> HTTP_IDLE_TIMEOUT =
            key("http.idle_timeout", ValueForm.duration("1s", "1h"), "60s");
    /** Longest wait of a long poll of the Durable Streams protocol. */
    public static final ConfigurationKey<Long> HTTP_LONG_POLL =
            key("http.long_poll", ValueForm.duration("100ms", "5m"), "20s");
    /**
     * Interval of pings to WebSocket clients. A client that doesn't respond to a ping within the same time is cut off.
     */
    public static final ConfigurationKey<Long> HTTP_WEBSOCKET_PING =
            key("http.websocket_ping", ValueForm.duration("500ms", "5m"), "20s");
    /** True if events are compressed for WebSocket clients that offer it. */
    public static final ConfigurationKey<Boolean> HTTP_WEBSOCKET_COMPRESSION =
            key("http.websocket_compression", ValueForm.flag(), "false");

    /** Certificate chain of the server in PEM form; {@code none} for plain HTTP. Read again when it changes. */
    public static final ConfigurationKey<Path> HTTP_TLS_CERTIFICATE =
            key("http.tls.certificate", ValueForm.path(), "none");
    /** Private key of the certificate in PEM form. */
    public static final ConfigurationKey<Path> HTTP_TLS_KEY = key("http.tls.key", ValueForm.path(), "none");
    /** Authority whose certificates clients must show, in PEM form; {@code none} if they need none. */
    public static final ConfigurationKey<Path> HTTP_TLS_CLIENT_CA = key("http.tls.client_ca", ValueForm.path(), "none");

    /** Port for Redis clients; empty for none. Listens on {@link #HTTP_HOST}. */
    public static final ConfigurationKey<OptionalInt> RESP_PORT = key("resp.port", ValueForm.portOrNone(), "none");
    /** True if Redis clients may append, use consumer groups and delete streams. */
    public static final ConfigurationKey<Boolean> RESP_WRITE = key("resp.write", ValueForm.flag(), "false");
    /** Most entries of a response to a Redis client that reads without COUNT. */
    public static final ConfigurationKey<Integer> RESP_ENTRIES_MAX =
            key("resp.entries_max", ValueForm.count(1, 100_000_000), "100000");
    /**
     * Treatment of a gap in the response to a Redis client: an error, an error only the first time, or nothing at all.
     */
    public static final ConfigurationKey<String> RESP_ON_GAP =
            key("resp.on_gap", ValueForm.choice("error", "once", "continue"), "error");
    /** Treatment of EXPIRE, PEXPIRE and PERSIST on a port that takes writes. */
    public static final ConfigurationKey<String> RESP_EXPIRE =
            key("resp.expire", ValueForm.choice("refuse", "ignore", "apply"), "refuse");
    /** Treatment of XDEL on a port that takes writes. */
    public static final ConfigurationKey<String> RESP_XDEL =
            key("resp.xdel", ValueForm.choice("refuse", "ignore"), "refuse");

    /** File with tokens and their rights; {@code none} for no tokens. Read again when it changes. */
    public static final ConfigurationKey<Path> AUTH_TOKENS_FILE = key("auth.tokens_file", ValueForm.path(), "none");
    /** File or URL of the key set (JWKS) that checks JSON Web Tokens; {@code none} for none. Read again when it changes. */
    public static final ConfigurationKey<String> AUTH_JWT_JWKS = key("auth.jwt.jwks", ValueForm.pathOrUrl(), "none");
    /** Public key in PEM form that checks JSON Web Tokens, in place of a key set. */
    public static final ConfigurationKey<Path> AUTH_JWT_KEY = key("auth.jwt.key", ValueForm.path(), "none");
    /** Issuer that a JSON Web Token must have; {@code none} or {@code any} if any will do. */
    public static final ConfigurationKey<String> AUTH_JWT_ISSUER =
            key("auth.jwt.issuer", ValueForm.text("\\S{1,500}", "none, or a word without spaces"), "none");
    /** Audience that a JSON Web Token must be for; {@code none} or {@code any} if any will do. */
    public static final ConfigurationKey<String> AUTH_JWT_AUDIENCE =
            key("auth.jwt.audience", ValueForm.text("\\S{1,500}", "none, or a word without spaces"), "none");
    /** Difference between the issuer's clock and ours that is tolerated. */
    public static final ConfigurationKey<Long> AUTH_JWT_LEEWAY =
            key("auth.jwt.leeway", ValueForm.duration("0s", "1h"), "30s");
    /** Claim of a JSON Web Token that holds the rights, or a path to it with dots. */
    public static final ConfigurationKey<String> AUTH_JWT_CLAIM =
            key("auth.jwt.claim", ValueForm.text("\\S{1,500}", "a word without spaces"), "tidemark");
    /** Text that precedes each scope that is meant for this server; {@code none} for no text. */
    public static final ConfigurationKey<String> AUTH_JWT_SCOPE_PREFIX =
            key("auth.jwt.scope_prefix", ValueForm.text("\\S{1,500}", "none, or a word without spaces"), "none");
    /** True if a JSON Web Token can have the right {@code manage}. */
    public static final ConfigurationKey<Boolean> AUTH_JWT_MANAGE = key("auth.jwt.manage", ValueForm.flag(), "false");

    /** URL of the Redis to use; {@code none} for our own child process in the data directory. */
    public static final ConfigurationKey<String> REDIS_URL = key("redis.url", ConfigurationKey::redisUrl, "none");
    /** Number of replicas that must have an event before it is acknowledged; -1 stands for {@code auto}. */
    public static final ConfigurationKey<Integer> REDIS_REPLICAS =
            key("redis.replicas", ValueForm.countOrAuto(0, 10, -1), "auto");
    /** {@code refuse} if events aren't taken while there are fewer replicas. */
    public static final ConfigurationKey<String> REDIS_REPLICAS_MISSING =
            key("redis.replicas_missing", ValueForm.choice("accept", "refuse"), "accept");
    /** First part of every key in Redis. Each server needs its own prefix. */
    public static final ConfigurationKey<String> REDIS_PREFIX =
            key("redis.prefix", ValueForm.text("[A-Za-z0-9._-]{1,64}", "1 to 64 of A-Z a-z 0-9 . _ -"), "tidemark");
    /** {@code on} if a batch is one compressed entry in Redis; {@code auto} means that in our own Redis. */
    public static final ConfigurationKey<String> REDIS_PACK =
            key("redis.pack", ValueForm.choice("auto", "on", "off"), "auto");
    /** {@code appendfsync} of the child Redis, and the weakest that is accepted of another. Decides which failures an acknowledged event survives. */
    public static final ConfigurationKey<String> REDIS_FSYNC =
            key("redis.fsync", ValueForm.choice("always", "everysec", "no"), "always");
    /** {@code maxmemory} of the child Redis. */
    public static final ConfigurationKey<Long> REDIS_MAXMEMORY =
            key("redis.maxmemory", ValueForm.size("8MiB", "16TiB"), "1GiB");
    /** Share of Redis's {@code maxmemory} above which folded events are trimmed, whatever the windows say. */
    public static final ConfigurationKey<Integer> REDIS_MEMORY_HIGH =
            key("redis.memory_high", ValueForm.percentage(10, 99), "80%");
    /** True if a Redis without append-only file is accepted. */
    public static final ConfigurationKey<Boolean> REDIS_ALLOW_VOLATILE =
            key("redis.allow_volatile", ValueForm.flag(), "false");
    /** True if a Redis that evicts keys when full is accepted. */
    public static final ConfigurationKey<Boolean> REDIS_ALLOW_EVICTION =
            key("redis.allow_eviction", ValueForm.flag(), "false");
    /** Longest wait for Redis to respond to a command. After that the command has failed, with unknown outcome. */
    public static final ConfigurationKey<Long> REDIS_COMMAND_TIMEOUT =
            key("redis.command_timeout", ValueForm.duration("50ms", "5m"), "5s");

    /** Redis servers that streams are adopted from, each as {@code name=url}. In a file, they stand below each other as {@code name: url}. */
    public static final ConfigurationKey<List<String>> ADOPT_SOURCES =
            key("adopt.sources", ConfigurationKey::sources, "");
    /** Keys that are adopted as soon as they are there, each as {@code source=…;match=…}. */
    public static final ConfigurationKey<List<String>> ADOPT_RULES = key(
            "adopt.rules",
            ValueForm.list(
                    "(source=[a-z0-9_-]+;)?match=[^*,][^,]*",
                    "a rule such as { source: shop, match: \"run:*:events\" }, with something before the first *"),
            "");

    /** The value of {@link #ARCHIVE_YOUNG_BYTES} for {@code auto}. */
    static final long YOUNG_AUTO = 0;

    public static final ConfigurationKey<Long> ARCHIVE_YOUNG_BYTES = key(
            "archive.young_bytes",
            ValueForm.orWords(ValueForm.sizeOrNone("1KiB", "256KiB"), Map.of("auto", YOUNG_AUTO)),
            "auto");

    /** Memory that all timelines together may take. */
    public static final ConfigurationKey<Long> MEMORY_MAX = key(
            "memory.max",
            ValueForm.shareOf("the JVM's greatest heap", Runtime.getRuntime().maxMemory(), "1MiB"),
            "25%");
    /** Time without appends and reads after which a stream that is folded completely releases its memory and files. */
    public static final ConfigurationKey<Long> MEMORY_IDLE_AFTER =
            key("memory.idle_after", ValueForm.duration("1s", "24h"), "60s");
    /** Longest wait of an append for room in memory or in Redis. */
    public static final ConfigurationKey<Long> MEMORY_APPEND_WAIT = key(
            "memory.append_wait",
            text -> text.equals("0") ? 0L : ValueForm.duration("0s", "10s").read(text),
            "2s");
    /** The default of {@code tail_capacity} under which memory follows the readers. */
    static final String BY_READERS = "auto";
    /** Number of event loops for keepers. */
    public static final ConfigurationKey<Integer> KEEPERS =
            key("keepers", ValueForm.countOrAuto(1, 64, KEEPERS_AUTO), "auto");

    /** Greatest payload of one event. */
    public static final ConfigurationKey<Long> LIMITS_EVENT_BYTES =
            key("limits.event_bytes", ValueForm.size("1B", "16MiB"), "1MiB");
    /** Greatest body of one request, decoded. */
    public static final ConfigurationKey<Long> LIMITS_BODY_BYTES =
            key("limits.body_bytes", ValueForm.size("1B", "256MiB"), "16MiB");
    /** Most events in one request; 0 stands for {@code auto}. */
    public static final ConfigurationKey<Integer> LIMITS_BATCH_EVENTS =
            key("limits.batch_events", ValueForm.countOrAuto(1, 100_000, 0), "auto");
    /** Greatest number of connections at the same time; 0 stands for {@code auto}. */
    public static final ConfigurationKey<Integer> LIMITS_CONNECTIONS =
            key("limits.connections", ValueForm.countOrAuto(1, 10_000_000, 0), "auto");
    /** Greatest number of streams at the same time. */
    public static final ConfigurationKey<Integer> LIMITS_STREAMS =
            key("limits.streams", ValueForm.countOrAuto(1, 100_000_000, 0), "auto");

    /** Greatest number of streams that may be created in a minute. */
    public static final ConfigurationKey<Integer> LIMITS_STREAMS_PER_MINUTE =
            key("limits.streams_per_minute", ValueForm.countOrNone(1, 100_000_000), "none");
    /** Greatest number of subscriptions of one client: a token, or an address where there are no tokens. */
    public static final ConfigurationKey<Integer> LIMITS_SUBSCRIPTIONS =
            key("limits.subscriptions", ValueForm.count(1, 10_000_000), "10000");

    public static final ConfigurationKey<Integer> LIMITS_FILTERS =
            key("limits.filters", ValueForm.count(1, 100_000), Integer.toString(FilterLimit.DEFAULT));
    /** Bytes of requests and responses that one client may cause in a second. */
    public static final ConfigurationKey<Long> LIMITS_BYTES_PER_SECOND =
            key("limits.bytes_per_second", ValueForm.sizeOrNone("1KiB", "1TiB"), "none");

    /** Greatest size of a tail, or of a page of a JSON read. A larger response ends here and says so. */
    public static final ConfigurationKey<Long> PAGE_MAX_BYTES =
            key("page_max_bytes", ValueForm.size("8KiB", "1GiB"), "16MiB");
    /** Greatest size of the events of one stripe whose position isn't final. */
    public static final ConfigurationKey<Long> ACCEPTANCE_MAX_BYTES =
            key("acceptance_max_bytes", ValueForm.size("64KiB", "16GiB"), "64MiB");

    /** Longest wait of a tail for a keeper. After that the tail responds without this keeper, and says so. */
    public static final ConfigurationKey<Long> TAIL_TIMEOUT =
            key("tail_timeout", ValueForm.duration("10ms", "1m"), "5s");
    /** Longest time until a sealed event is folded. This is a target; the real lag is shown. */
    public static final ConfigurationKey<Long> FOLD_MAX_LAG =
            key("fold_max_lag", ValueForm.duration("1ms", "1h"), "10s");

    /** Time within which the bytes of a deleted stream leave the files that the server can't simply remove. */
    public static final ConfigurationKey<Long> ERASE_WITHIN =
            key("erase_within", ValueForm.duration("4s", "365d"), "2d");
    /**
     * Longest time since the last run, or jump of the clock, after which retention and expiry continue without an
     * operator.
     */
    public static final ConfigurationKey<Long> RETENTION_MAX_PAUSE =
            key("retention_max_pause", ValueForm.durationOrNone("1h", "36500d"), "7d");
    /** Bytes that the server holds for one slow subscriber. Above this, the subscriber is served at its own pace. */
    public static final ConfigurationKey<Long> SUBSCRIBER_BUFFER =
            key("subscriber_buffer", ValueForm.size("64KiB", "256MiB"), "1MiB");
    /** Longest wait of a shutdown for the last fold. */
    public static final ConfigurationKey<Long> SHUTDOWN_TIMEOUT =
            key("shutdown_timeout", ValueForm.duration("100ms", "1h"), "30s");

    /** Address of an object store that gets a copy of the archive; {@code none} for none. */
    public static final ConfigurationKey<String> TIER_URL = key("tier.url", ConfigurationKey::storeUrl, "none");
    /** Longest time until an archived event is in the tier. */
    public static final ConfigurationKey<Long> TIER_MAX_LAG =
            key("tier.max_lag", ValueForm.duration("1s", "24h"), "5m");
    /** Most uploads in a minute that are made because of {@link #TIER_MAX_LAG}. */
    public static final ConfigurationKey<Integer> TIER_UPLOADS_PER_MINUTE =
            key("tier.uploads_per_minute", ValueForm.count(1, 100_000), "120");
    /** True if nothing is trimmed from Redis that the tier lacks. */
    public static final ConfigurationKey<Boolean> TIER_REQUIRED = key("tier.required", ValueForm.flag(), "false");
    /** Age at which archive files leave the local disk, if the tier has them. */
    public static final ConfigurationKey<Long> TIER_LOCAL_MAX_AGE =
            key("tier.local_max_age", ValueForm.durationOrNone("1m", "36500d"), "none");

    /** Name of the cluster that this node belongs to; {@code none} for a server of its own. */
    public static final ConfigurationKey<String> CLUSTER_NAME = key(
            "cluster.name", ValueForm.text("[A-Za-z0-9._-]{1,64}", "none, or 1 to 64 of A-Z a-z 0-9 . _ -"), "none");
    /** This node's name; {@code auto} for the host name. */
    public static final ConfigurationKey<String> CLUSTER_NODE = key(
            "cluster.node", ValueForm.text("[A-Za-z0-9._-]{1,64}", "auto, or 1 to 64 of A-Z a-z 0-9 . _ -"), "auto");
    /** Address on which this node listens for the others. */
    public static final ConfigurationKey<String> CLUSTER_LISTEN =
            key("cluster.listen", ConfigurationKey::listenAddress, "127.0.0.1:8441");
    /** Address that other nodes call; {@code auto} for {@link #CLUSTER_LISTEN}. */
    public static final ConfigurationKey<String> CLUSTER_URL = key("cluster.url", ConfigurationKey::nodeUrl, "auto");
    /** Authority that has signed the certificates of the nodes, in PEM form; {@code none} for those that Java trusts. */
    public static final ConfigurationKey<Path> CLUSTER_CA = key("cluster.ca", ValueForm.path(), "none");
    /** The secret by which the nodes authenticate each other. */
    public static final ConfigurationKey<String> CLUSTER_SECRET = key("cluster.secret", ValueForm.secret(), "none");
    /** Number of shards among which the cluster's streams are divided. */
    public static final ConfigurationKey<Integer> CLUSTER_SHARDS = key("cluster.shards", ValueForm.count(1, 256), "12");
    /** Most uploads in a minute, of all shards together, that are made because of {@link #TIER_MAX_LAG}. */
    public static final ConfigurationKey<Integer> CLUSTER_UPLOADS_PER_MINUTE =
            key("cluster.uploads_per_minute", ValueForm.countOrNone(1, 10_000_000), "none");
    /** Silence of a node after which others take over its shards. */
    public static final ConfigurationKey<Long> CLUSTER_DEAD_AFTER =
            key("cluster.dead_after", ValueForm.duration("500ms", "1m"), "2500ms");
    /** True if shards serve without the tier after a take-over from a silent or dead node, and after a change of Redis. */
    public static final ConfigurationKey<Boolean> CLUSTER_UNSAFE_TAKEOVER =
            key("cluster.unsafe_takeover", ValueForm.flag(), "false");
    /** Rises when the operator lowers a limit of {@code streams.defaults} on purpose. */
    public static final ConfigurationKey<Integer> CLUSTER_DEFAULTS_REVISION =
            key("cluster.defaults_revision", ValueForm.count(0, 1_000_000), "0");
    /** Longest wait of a request for a stream that no node has at the moment. */
    public static final ConfigurationKey<Long> CLUSTER_HOLD = key("cluster.hold", ValueForm.duration("0s", "1m"), "5s");

    /** True if the first append creates a stream. */
    public static final ConfigurationKey<Boolean> STREAMS_AUTO_CREATE =
            key("streams.auto_create", ValueForm.flag(), "true");

    /** The lifetimes of new streams, by the beginnings of their names. */
    public static final ConfigurationKey<List<StreamRule>> STREAMS_RULES = key(
            "streams.rules",
            text -> ValueForm.list(".*", "text on one line").read(text).stream()
                    .map(StreamRule::parse)
                    .toList(),
            "");

    /** Beginnings of the names of streams that have metrics of their own in {@code /metrics}. */
    public static final ConfigurationKey<List<String>> METRICS_STREAMS = key(
            "metrics.streams",
            ValueForm.list("[^\\p{Cntrl},]{1,200}", "the beginning of a stream's name, without comma"),
            "");
    /** Form of the log. */
    public static final ConfigurationKey<String> LOG_FORMAT =
            key("log.format", ValueForm.choice("text", "json"), "text");

    /** True to listen on an address that isn't loopback without authentication. */
    public static final ConfigurationKey<Boolean> INSECURE = key("insecure", ValueForm.flag(), "false");

    /** For tests: difference between the server's wall clock and the machine's. */
    public static final ConfigurationKey<Long> TEST_CLOCK_OFFSET = key("test.clock_offset", ValueForm.offset(), "0s");
    /** For tests: speed of the server's wall clock, as a multiple of the machine's. */
    public static final ConfigurationKey<BigDecimal> TEST_CLOCK_RATE = key("test.clock_rate", ValueForm.rate(), "1");
    /** For tests: a file that sets both while the server runs; {@code none} for no file. */
    public static final ConfigurationKey<Path> TEST_CLOCK_FILE = key("test.clock_file", ValueForm.path(), "none");
    /** For tests: the size of long files, so that few events fill one; {@code none} for daily files. */
    public static final ConfigurationKey<Long> TEST_FILE_BYTES =
            key("test.file_bytes", ValueForm.sizeOrNone("1KiB", "16MiB"), Units.formatSize(FileBounds.DEFAULT_BYTES));

    static {
        for (Setting setting : Setting.common()) {
            String written = String.valueOf(setting.format(setting.defaultValue()));
            String name = "streams.defaults." + setting.key();
            STREAM_DEFAULTS.put(
                    setting,
                    setting == Setting.TAIL_CAPACITY
                            ? key(name, text -> text.equals(BY_READERS) ? text : setting.read(text), BY_READERS)
                            : key(name, setting::read, written));
        }
    }

    /** True for a key that only its environment variable sets, and that users never need. */
    public boolean isForTests() {
        return name.startsWith("test.");
    }

    private static <T> ConfigurationKey<T> key(String name, ValueForm<T> form, String defaultText) {
        ConfigurationKey<T> key = new ConfigurationKey<>(name, form, defaultText);
        TABLE.add(key);
        return key;
    }

    /** Checks the URL of Redis. Errors never quote the text, because it may hold a password. */
    private static String redisUrl(String text) {
        if (text.equals("none")) {
            return text;
        }
        // Otherwise the start of such a password would count as the host, or its end as the name of a primary.
        if (text.matches(".*#.*|redis[^/]*//[^/?]*/[^?]*@.*")) {
            throw new IllegalArgumentException("has a # or an @ in the wrong place; " + ENCODE);
        }
        if (text.matches("(rediss?(\\+(sentinel|cluster))?|unix)://\\S+")) {
            RedisAddress address = RedisAddress.parse(text);
            RedisTls tls = address.tls();
            Stream.of(address.isUnix() ? address.path() : null, tls.ca(), tls.certificate(), tls.key())
                    .filter(Objects::nonNull)
                    .forEach(file -> LocaleText.path(String.valueOf(file)));
            return text;
        }
        throw new IllegalArgumentException(
                "isn't a URL of Redis; allowed is none, or a URL that starts with " + REDIS_SCHEMES);
    }

    /** IPv6 may come without brackets, because a platform puts an address of either kind before the port. */
    private static String listenAddress(String text) {
        int port = Math.max(0, text.lastIndexOf(':'));
        if (hasIpv6(text)) {
            return text.startsWith("[") ? text : "[" + text.substring(0, port) + "]" + text.substring(port);
        }
        return ValueForm.text(
                        "[A-Za-z0-9._-]{1,253}:[1-9]\\d{0,4}",
                        "an address of this machine and a port, such as 10.0.0.5:8441 or [fd00::5]:8441")
                .read(text);
    }

    private static String nodeUrl(String text) {
        String[] parts = text.split("://", 2);
        if (text.matches("https?://.*") && hasIpv6(parts[1])) {
            return parts[0] + "://" + listenAddress(parts[1]);
        }
        return ValueForm.text(
                        "auto|https?://[A-Za-z0-9.-]{1,253}:[1-9]\\d{0,4}",
                        "auto, or a URL with a port, such as http://10.0.0.5:8441 or https://node1.internal:8441")
                .read(text);
    }

    private static boolean hasIpv6(String authority) {
        return authority.matches("[\\[\\]\\p{XDigit}:.]+:[1-9]\\d{0,4}")
                && NetUtil.isValidIpV6Address(authority.substring(0, authority.lastIndexOf(':')));
    }

    /** Checks the address of an object store. */
    private static String storeUrl(String text) {
        return text.equals("none") ? text : StoreUrl.parse(PathText.store(text)).written();
    }

    /** Reads the sources. Errors never quote a URL, because it may hold a password. */
    private static List<String> sources(String text) {
        // A URL with Sentinels has commas of its own.
        List<String> sources = text.isBlank() ? List.of() : List.of(text.split(",(?=[^,:/]*=)", -1));
        for (String source : sources) {
            String[] parts = source.split("=", 2);
            if (parts.length < 2 || !parts[0].matches("[a-z0-9_-]{1,40}")) {
                throw new IllegalArgumentException("'" + parts[0]
                        + "' isn't the name of a source; allowed are 1 to 40 of a-z 0-9 _ -, each with the URL of a Redis:"
                        + " NAME: URL in a file, or TIDEMARK_ADOPT_SOURCES_NAME=URL");
            }
            if (redisUrl(parts[1]).equals("none")) {
                throw new IllegalArgumentException("source " + parts[0] + " has no URL");
            }
            if (parts[1].matches("rediss?\\+cluster:.*")) {
                throw new IllegalArgumentException("source " + parts[0]
                        + " is a Redis Cluster, whose streams can't be adopted; allowed are redis://, rediss://,"
                        + " redis+sentinel:// and unix://");
            }
        }
        return sources;
    }

    /** All keys, in the order of {@code conf/tidemark.yaml}. */
    public static List<ConfigurationKey<?>> all() {
        return List.copyOf(TABLE);
    }

    /** The key of a setting's default for streams that don't set it. */
    public static ConfigurationKey<Object> streamDefault(Setting setting) {
        return Objects.requireNonNull(STREAM_DEFAULTS.get(setting), setting.key());
    }

    /** Name as an environment variable: {@code TIDEMARK_REDIS_FSYNC}. */
    public String environmentName() {
        return ENVIRONMENT_PREFIX + name.replace('.', '_').toUpperCase(Locale.ROOT);
    }

    /**
     * Reads a value from {@code text}.
     *
     * @throws IllegalArgumentException saying what is wrong and what is allowed, without the key's name
     */
    T parse(String text) {
        if (Secrets.areIn(text) && !takesSecret(text)) {
            throw new IllegalArgumentException("has a password or a token, which doesn't belong here"
                    + (equals(TIER_URL) ? "; a bucket's credentials come from AWS's variables and files" : ""));
        }
        try {
            return form.read(text);
        } catch (IllegalArgumentException e) {
            String shown = Secrets.hidden(text);
            if (shown.equals(text)) {
                throw e;
            }
            // An error may quote any part of a value. So the error is that of the value without its secrets.
            var unused = form.read(shown);
        }
        throw new IllegalArgumentException("can't be used; check its form, and " + ENCODE);
    }

    private boolean takesSecret(String text) {
        return equals(REDIS_URL)
                || equals(ADOPT_SOURCES)
                || equals(CLUSTER_SECRET)
                || (equals(AUTH_JWT_JWKS) && ValueForm.isUrl(text));
    }

    /** True if a variable's value has the form of the file: a list, a rule, or sources with their names. */
    boolean isYaml(String text) {
        boolean hasMaps = equals(STREAMS_RULES) || equals(ADOPT_RULES) || equals(ADOPT_SOURCES);
        boolean isIpv6 = equals(HTTP_HOSTS) && text.matches("\\[\\p{XDigit}*:\\p{XDigit}*:[\\p{XDigit}:.]*].*");
        return defaultValue() instanceof List
                && !isIpv6
                && text.matches(hasMaps ? "(?s)\\s*([\\[{]|-\\s|[\\w-]+:\\s).*" : "(?s)\\s*(\\[.*]\\s*|-\\s.*)");
    }

    /** True if the key takes a variable's value in quotes, or has its own rule for that. */
    boolean takesQuotes() {
        return equals(CLUSTER_SECRET) || defaultValue() instanceof Path;
    }

    private T defaultValue() {
        return form.read(equals(DATA) ? "none" : defaultText);
    }

    @Override
    public String toString() {
        return name;
    }
}
