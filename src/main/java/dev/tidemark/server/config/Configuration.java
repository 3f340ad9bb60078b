package dev.tidemark.server.config;

import dev.tidemark.event.Limits;
import dev.tidemark.event.settings.StreamRule;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.livelog.redis.RedisAddress;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of one start of the server: read once by {@link ConfigurationLoader}, checked, immutable.
 *
 * @param values value of every {@link ConfigurationKey}
 * @param limits greatest sizes, with their relations checked
 * @param streamDefaults settings of streams that don't set their own
 * @param hasOwnWindow true if the operator has set a {@code live_max_…} among them
 * @param start options for this start only
 */
public record Configuration(
        Map<ConfigurationKey<?>, Object> values,
        Limits limits,
        StreamSettings streamDefaults,
        boolean hasOwnWindow,
        Start start) {
    private static final Path NO_FILE = Path.of("none");

    /**
     * Flags of the command line that no file or variable sets, because they hold for one start only.
     *
     * @param standby true to wait for the lock of the data directory instead of refusing
     * @param takePrefix true to take the Redis prefix over from another owner
     */
    public record Start(boolean standby, boolean takePrefix) {
        /** Neither flag. */
        public static final Start NORMAL = new Start(false, false);
    }

    /**
     * Checks the values against each other.
     *
     * @throws ConfigurationException naming the keys
     */
    public Configuration {
        values = Map.copyOf(values);
        String host = String.valueOf(values.get(ConfigurationKey.HTTP_HOST));
        if (isOpen(values) && !Boolean.TRUE.equals(values.get(ConfigurationKey.INSECURE))) {
            checkLoopback("http.host", host);
            if (values.get(ConfigurationKey.HTTP_HOSTS) instanceof List<?> names) {
                names.forEach(name -> checkLoopback("http.hosts", withoutPort(String.valueOf(name))));
            }
        }
        boolean hasKey = isSet(values, ConfigurationKey.HTTP_TLS_KEY);
        if (isSet(values, ConfigurationKey.HTTP_TLS_CERTIFICATE) != hasKey) {
            throw new ConfigurationException(
                    "http.tls: a certificate and its key belong together; allowed are both or neither");
        }
        if (isSet(values, ConfigurationKey.HTTP_TLS_CLIENT_CA) && !hasKey) {
            throw new ConfigurationException("http.tls.client_ca: needs http.tls.certificate and http.tls.key");
        }
        boolean ownRedis = "none".equals(values.get(ConfigurationKey.REDIS_URL));
        if (ownRedis && values.get(ConfigurationKey.REDIS_REPLICAS) instanceof Integer replicas && replicas > 0) {
            throw new ConfigurationException(
                    "redis.replicas: Tidemark's own Redis has none; allowed is 0, or more with redis.url");
        }
        boolean usesTier = Boolean.TRUE.equals(values.get(ConfigurationKey.TIER_REQUIRED))
                || !Objects.equals(values.get(ConfigurationKey.TIER_LOCAL_MAX_AGE), Long.MAX_VALUE);
        if (usesTier && "none".equals(values.get(ConfigurationKey.TIER_URL))) {
            throw new ConfigurationException("tier.required and tier.local_max_age: need tier.url");
        }
        if (!"none".equals(values.get(ConfigurationKey.CLUSTER_NAME))) {
            checkCluster(values, ownRedis);
        }
        if (isSet(values, ConfigurationKey.AUTH_JWT_JWKS) && isSet(values, ConfigurationKey.AUTH_JWT_KEY)) {
            throw new ConfigurationException("auth.jwt: jwks and key are both there; allowed is one of them");
        }
        if (ValueForm.isUrl(String.valueOf(values.get(ConfigurationKey.AUTH_JWT_JWKS)))) {
            checkNamed(values, ConfigurationKey.AUTH_JWT_ISSUER);
            checkNamed(values, ConfigurationKey.AUTH_JWT_AUDIENCE);
        }
    }

    private static void checkLoopback(String key, String host) {
        if (!isLoopback(host)) {
            throw new ConfigurationException(key + ": '" + host
                    + "' isn't a loopback address and there is no authentication; allowed is 127.0.0.1, ::1 or localhost,"
                    + " any address with auth.tokens_file or auth.jwt, or insecure: true (--insecure) if everyone who"
                    + " reaches the port may read, write and delete");
        }
    }

    private static String withoutPort(String name) {
        return name.toLowerCase(Locale.ROOT).replaceFirst("^([^:]*|\\[.*]):\\d+$", "$1");
    }

    private static void checkNamed(Map<ConfigurationKey<?>, Object> values, ConfigurationKey<String> claim) {
        if (!isSet(values, claim)) {
            throw new ConfigurationException(
                    claim.name() + ": is needed with a URL in auth.jwt.jwks, because those keys"
                            + " may sign the tokens of other tenants and services too; 'any' leaves this check out");
        }
    }

    /** Number of replicas that must have an event before it is acknowledged. */
    public int replicas() {
        int chosen = get(ConfigurationKey.REDIS_REPLICAS);
        return chosen >= 0 ? chosen : isNode() ? 1 : 0;
    }

    /** True if this process is to be a node of a cluster. */
    public boolean isNode() {
        return textOrNull(ConfigurationKey.CLUSTER_NAME) != null;
    }

    private static void checkCluster(Map<ConfigurationKey<?>, Object> values, boolean ownRedis) {
        if (ownRedis || "none".equals(values.get(ConfigurationKey.TIER_URL))) {
            throw new ConfigurationException("cluster.name: needs redis.url and tier.url, which all nodes reach");
        }
        if (!List.of().equals(values.get(ConfigurationKey.ADOPT_SOURCES))
                || !List.of().equals(values.get(ConfigurationKey.ADOPT_RULES))) {
            throw new ConfigurationException("cluster.name: a cluster has no adopt.sources and no adopt.rules");
        }
        if ("none".equals(values.get(ConfigurationKey.CLUSTER_SECRET))) {
            throw new ConfigurationException(
                    "cluster.secret: is needed with cluster.name, the same on all nodes; `openssl rand -hex 16` makes one");
        }
        if (nodeUrl(values).getScheme().equals("https") && !isSet(values, ConfigurationKey.HTTP_TLS_KEY)) {
            throw new ConfigurationException("cluster.url: https needs http.tls.certificate and http.tls.key");
        }
        String host = nodeUrl(values).getHost();
        if (host == null
                || host.equals("0.0.0.0")
                || host.matches("\\[[0:]+]")
                || (isLoopback(host) && !hasLocalRedis(values))) {
            throw new ConfigurationException("cluster.url: nodes on other machines can't call " + nodeUrl(values)
                    + "; set cluster.listen or cluster.url to an address of this machine in their network");
        }
    }

    private static boolean hasLocalRedis(Map<ConfigurationKey<?>, Object> values) {
        RedisAddress redis = RedisAddress.parse(String.valueOf(values.get(ConfigurationKey.REDIS_URL)));
        String host = redis.lookup() == null
                ? redis.host()
                : redis.lookup().servers().get(0).host();
        return host.isEmpty() || isLoopback(host);
    }

    /** True if clients must speak TLS. */
    public boolean isTls() {
        return isSet(values, ConfigurationKey.HTTP_TLS_CERTIFICATE);
    }

    /** The URL for clients that reach this server under a host and a port. */
    public String url(String host, int port) {
        boolean lacksBrackets = host.contains(":") && !host.startsWith("[");
        return (isTls() ? "https://" : "http://") + (lacksBrackets ? "[" + host + "]" : host) + ":" + port;
    }

    /** The address under which other nodes reach this one. */
    public URI nodeUrl() {
        return nodeUrl(values);
    }

    private static URI nodeUrl(Map<ConfigurationKey<?>, Object> values) {
        String url = String.valueOf(values.get(ConfigurationKey.CLUSTER_URL));
        return URI.create(url.equals("auto") ? "http://" + values.get(ConfigurationKey.CLUSTER_LISTEN) : url);
    }

    private static boolean isOpen(Map<ConfigurationKey<?>, Object> values) {
        return !isSet(values, ConfigurationKey.AUTH_TOKENS_FILE)
                && !isSet(values, ConfigurationKey.AUTH_JWT_JWKS)
                && !isSet(values, ConfigurationKey.AUTH_JWT_KEY);
    }

    private static boolean isSet(Map<ConfigurationKey<?>, Object> values, ConfigurationKey<?> key) {
        return !"none".equals(String.valueOf(values.get(key)));
    }

    /** True if everybody who reaches the port may do everything, because clients have no way to show who they are. */
    public boolean isOpen() {
        return isOpen(values);
    }

    /** The file that a key names; null if the value is {@code none}. */
    public @Nullable Path fileOrNull(ConfigurationKey<Path> key) {
        Path file = get(key);
        return file.equals(NO_FILE) ? null : file;
    }

    /** The file or URL of the keys that check JSON Web Tokens; null if there is none. */
    public @Nullable URI jwtKeys() {
        String set = textOrNull(ConfigurationKey.AUTH_JWT_JWKS);
        if (set != null) {
            return ValueForm.isUrl(set) ? URI.create(set) : Path.of(set).toUri();
        }
        Path key = fileOrNull(ConfigurationKey.AUTH_JWT_KEY);
        return key == null ? null : key.toUri();
    }

    /** The text of a key; null if it is {@code none}. */
    public @Nullable String textOrNull(ConfigurationKey<String> key) {
        String text = get(key);
        return text.equals("none") ? null : text;
    }

    /** The value of a key. */
    @SuppressWarnings("unchecked") // the loader puts what the key has parsed
    public <T> T get(ConfigurationKey<T> key) {
        return (T) Objects.requireNonNull(values.get(key), key.name());
    }

    /** A warning for each rule of {@code streams.rules} that never counts, because an earlier one matches all its names. */
    public List<String> hiddenRules() {
        List<StreamRule> rules = get(ConfigurationKey.STREAMS_RULES);
        List<String> warnings = new ArrayList<>();
        for (int i = 0; i < rules.size(); i++) {
            String prefix = rules.get(i).prefix();
            rules.subList(0, i).stream()
                    .map(StreamRule::prefix)
                    .filter(prefix::startsWith)
                    .findFirst()
                    .ifPresent(earlier -> warnings.add("streams.rules: the rule for '" + prefix
                            + "' has no effect, because the earlier one for '" + earlier + "' matches first; "
                            + (earlier.equals(prefix) ? "keep one of the two" : "put the longer prefix first")));
        }
        return warnings;
    }

    /** True if only this machine reaches the server. */
    public boolean isLocal() {
        return isLoopback(get(ConfigurationKey.HTTP_HOST));
    }

    /** True if only this machine reaches the address. A name other than localhost counts as reachable from elsewhere. */
    static boolean isLoopback(String host) {
        if (host.equals("localhost")) {
            return true;
        }
        boolean literal = host.indexOf(':') >= 0 || host.matches("[0-9.]+");
        try {
            return literal && InetAddress.getByName(host).isLoopbackAddress();
        } catch (UnknownHostException e) {
            return false;
        }
    }

    /** Leaves out the values, because the URL of Redis may hold a password. */
    @Override
    public String toString() {
        return "configuration of " + values.size() + " keys";
    }
}
