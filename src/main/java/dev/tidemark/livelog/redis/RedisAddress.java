package dev.tidemark.livelog.redis;

import dev.tidemark.runtime.VertxContexts;
import dev.tidemark.runtime.VertxNetwork;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The address of a Redis, and how to log in. The text form never holds the password.
 *
 * @param scheme {@code redis}, {@code rediss} (TLS) or {@code unix}
 * @param host host name or address (an IPv6 one without brackets); empty for {@code unix}
 * @param port 1 to 65535; 0 for {@code unix}
 * @param path path of the socket for {@code unix}, else empty
 * @param user user name, or null for Redis's default user
 * @param password or null
 * @param database 0 to 65535
 * @param tls settings for {@code rediss}
 * @param lookup the servers to ask for host and port, which are empty then; null if both are known
 */
public record RedisAddress(
        String scheme,
        String host,
        int port,
        String path,
        @Nullable String user,
        @Nullable String password,
        int database,
        RedisTls tls,
        @Nullable PrimaryLookup lookup) {
    public static final int DEFAULT_PORT = 6379;
    private static final int DEFAULT_SENTINEL_PORT = 26379;
    private static final Set<String> SCHEMES = Set.of("redis", "rediss", "unix");
    private static final String SENTINEL_USER = "sentinel_user";
    private static final String SENTINEL_PASSWORD = "sentinel_password";
    private static final Set<String> PARAMETERS =
            Set.of("db", "user", "password", "ca", "cert", "key", "tls_name", SENTINEL_USER, SENTINEL_PASSWORD);
    /** A URL with Sentinels: scheme, log-in with its {@code @}, servers, name of the primary, database, parameters. */
    private static final Pattern WITH_SENTINELS =
            Pattern.compile("(?i)(rediss?)\\+sentinel://([^/?#]*@)?([^/?#@]*)(?:/([^/?#]*))?(/[^?#]*)?(?:\\?(.*))?");
    /** A URL of a Redis Cluster: scheme, log-in with its {@code @}, nodes, all the rest. */
    private static final Pattern OF_CLUSTER =
            Pattern.compile("(?i)(rediss?)\\+cluster://([^/?#]*@)?([^/?#@]*)([/?].*)?");

    /** Log-in, host and port, where the host has a {@code _}. {@link URI} takes that for no host at all. */
    private static final Pattern WITH_UNDERSCORE =
            Pattern.compile("(?:([^@]*)@)?(?=[^:]*_)([\\w.-]{1,253})(?::(\\d{1,5}))?");

    private static final String ALLOWED =
            "; allowed are redis://[[user][:password]@]host[:port][/database], rediss:// with the same (TLS; ?ca=FILE trusts"
                    + " a PEM file, ?cert=FILE&key=FILE show a certificate, ?tls_name=NAME is the name in that of Redis),"
                    + " redis+sentinel://[[user][:password]@]host[:port][,host[:port]…]/primary[/database]"
                    + " (rediss+sentinel: TLS; ?sentinel_user=U&sentinel_password=P log in to the Sentinels),"
                    + " redis+cluster://[[user][:password]@]host[:port][,host[:port]…] (rediss+cluster: TLS), and"
                    + " unix:///path/to/socket[?db=N&user=U&password=P]; percent-encode special characters";

    /** @throws IllegalArgumentException if {@code url} isn't a Redis URL; the message says what is allowed and holds no password */
    public static RedisAddress parse(String url) {
        Matcher ofCluster = OF_CLUSTER.matcher(url.trim());
        if (ofCluster.matches()) {
            return ofCluster(ofCluster);
        }
        Matcher withSentinels = WITH_SENTINELS.matcher(url.trim());
        return withSentinels.matches() ? ofSentinels(withSentinels) : parse(url, DEFAULT_PORT);
    }

    private static RedisAddress parse(String url, int defaultPort) {
        URI uri;
        try {
            uri = new URI(url.trim());
        } catch (URISyntaxException e) {
            // The cause would show the password.
            throw wrong("it isn't a URL (at character " + e.getIndex() + ")");
        }
        String scheme = textOf(uri.getScheme()).toLowerCase(Locale.ROOT);
        if (!SCHEMES.contains(scheme)) {
            throw wrong("its scheme is '" + scheme + "'");
        }
        Map<String, String> parameters = parameters(textOf(uri.getRawQuery()));
        Authority authority = Authority.of(uri);
        String[] login = authority.login.split(":", 2);
        String user = login[0].isEmpty() ? parameters.get("user") : decoded(login[0]);
        String password = login.length < 2 || login[1].isEmpty() ? parameters.get("password") : decoded(login[1]);
        String path = textOf(uri.getPath());
        if (scheme.equals("unix")) {
            if (!path.startsWith("/") || path.length() < 2) {
                throw wrong("the path of its socket isn't absolute");
            }
            return new RedisAddress(
                    scheme, "", 0, path, user, password, database(parameters.get("db")), RedisTls.DEFAULT, null);
        }
        String host = authority.host.replaceAll("[\\[\\]]", "");
        int port = authority.port == -1 ? defaultPort : authority.port;
        if (host.isEmpty() || port < 1 || port > 65_535) {
            throw wrong(host.isEmpty() ? "it names no host" : "its port is " + port);
        }
        String inPath = path.length() > 1 ? path.substring(1) : parameters.get("db");
        return new RedisAddress(
                scheme, host, port, "", user, password, database(inPath), tls(scheme, parameters), null);
    }

    /** The parts of a URL before its path; empty or -1 where they are missing. */
    private record Authority(String login, String host, int port) {
        static Authority of(URI uri) {
            Matcher parts = WITH_UNDERSCORE.matcher(textOf(uri.getRawAuthority()));
            return parts.matches()
                    ? new Authority(
                            textOf(parts.group(1)),
                            parts.group(2),
                            parts.group(3) == null ? -1 : Integer.parseInt(parts.group(3)))
                    : new Authority(textOf(uri.getRawUserInfo()), textOf(uri.getHost()), uri.getPort());
        }
    }

    private static RedisTls tls(String scheme, Map<String, String> parameters) {
        RedisTls tls = new RedisTls(
                parameters.get("ca"), parameters.get("cert"), parameters.get("key"), parameters.get("tls_name"));
        if ((tls.certificate() == null) != (tls.key() == null)) {
            throw wrong("cert and key belong together");
        }
        if (tls.name() != null && !RedisTls.isName(tls.name())) {
            throw wrong("its tls_name isn't a host name");
        }
        if (!scheme.equals("rediss") && (tls.key() != null || tls.name() != null)) {
            throw wrong("cert, key and tls_name need rediss");
        }
        return scheme.equals("rediss") ? tls : RedisTls.DEFAULT;
    }

    /** Reads each server as an address of its own, so the rules for hosts, ports and log-ins are the same. */
    private static RedisAddress ofSentinels(Matcher url) {
        String name = decoded(textOf(url.group(4)));
        if (name.isEmpty()) {
            throw wrong("it doesn't name the primary that the Sentinels watch");
        }
        String scheme = url.group(1) + "://";
        String query = textOf(url.group(6));
        Map<String, String> parameters = parameters(query);
        String[] servers = url.group(3).split(",", -1);
        String more = textOf(url.group(5)) + (query.isEmpty() ? "" : "?" + query);
        RedisAddress primary = parse(scheme + textOf(url.group(2)) + servers[0] + more, DEFAULT_SENTINEL_PORT);
        List<RedisAddress> asked = new ArrayList<>();
        for (String server : servers) {
            RedisAddress place = parse(scheme + server, DEFAULT_SENTINEL_PORT);
            asked.add(new RedisAddress(
                    primary.scheme,
                    place.host,
                    place.port,
                    "",
                    parameters.get(SENTINEL_USER),
                    parameters.get(SENTINEL_PASSWORD),
                    0,
                    primary.tls,
                    null));
        }
        return primary.at("", 0, new PrimaryLookup(name, asked));
    }

    /** Reads each node as an address of its own, with the log-in and the parameters of all. */
    private static RedisAddress ofCluster(Matcher url) {
        List<RedisAddress> nodes = new ArrayList<>();
        for (String node : url.group(3).split(",", -1)) {
            nodes.add(parse(url.group(1) + "://" + textOf(url.group(2)) + node + textOf(url.group(4)), DEFAULT_PORT));
        }
        if (nodes.get(0).database != 0) {
            throw wrong("a Redis Cluster has only database 0");
        }
        return nodes.get(0).at("", 0, new PrimaryLookup("", nodes));
    }

    /** The same Redis at another host and port: log-in, database and TLS stay. */
    RedisAddress at(String newHost, int newPort, @Nullable PrimaryLookup askedFor) {
        return new RedisAddress(scheme, newHost, newPort, path, user, password, database, tls, askedFor);
    }

    /** The same Redis, whose certificate may also have the name {@code other}. */
    RedisAddress alsoNamed(String other) {
        return isTls()
                ? new RedisAddress(scheme, host, port, path, user, password, database, tls.orNamed(other), lookup)
                : this;
    }

    /** The same Redis with a host that the Redis client can read: a name with {@code _} is looked up here. */
    Future<RedisAddress> forClient(Context context) {
        return host.contains("_")
                ? VertxNetwork.resolve(context.owner(), host).map(found -> at(found.getHostAddress(), port, null))
                : VertxContexts.succeeded(context, this);
    }

    /** A Redis without password on a Unix socket. */
    public static RedisAddress ofSocket(Path socket) {
        return new RedisAddress("unix", "", 0, socket.toString(), null, null, 0, RedisTls.DEFAULT, null);
    }

    private static IllegalArgumentException wrong(String what) {
        return new IllegalArgumentException("the Redis URL can't be used: " + what + ALLOWED);
    }

    private static String textOf(@Nullable String part) {
        return part == null ? "" : part;
    }

    private static Map<String, String> parameters(String query) {
        Map<String, String> parameters = new HashMap<>();
        for (String part : query.isEmpty() ? new String[0] : query.split("&", -1)) {
            String[] pair = part.split("=", 2);
            if (pair.length < 2 || !PARAMETERS.contains(pair[0])) {
                throw wrong("it has a parameter '" + pair[0] + "'");
            }
            parameters.put(pair[0], decoded(pair[1]));
        }
        return parameters;
    }

    private static String decoded(String raw) {
        return URLDecoder.decode(raw.replace("+", "%2B"), StandardCharsets.UTF_8);
    }

    private static int database(@Nullable String text) {
        String number = text == null ? "0" : text;
        if (!number.matches("\\d{1,5}") || Integer.parseInt(number) > 65_535) {
            throw wrong("its database isn't a number from 0 to 65535");
        }
        return Integer.parseInt(number);
    }

    public boolean isUnix() {
        return scheme.equals("unix");
    }

    /** True if this is a whole Redis Cluster, and not one server. */
    public boolean isCluster() {
        return lookup != null && lookup.isCluster();
    }

    public boolean isTls() {
        return scheme.equals("rediss");
    }

    /** The address in the Redis client's form, without user and password. Database 0 isn't named: a user may lack the right to select. */
    String connectionString() {
        boolean named = database != 0;
        try {
            return isUnix()
                    ? new URI("unix", "", path, named ? "db=" + database : null, null).toString()
                    : new URI(
                                    scheme,
                                    /* userInfo= */ null,
                                    host,
                                    port,
                                    named ? "/" + database : null,
                                    /* query= */ null,
                                    /* fragment= */ null)
                            .toString();
        } catch (URISyntaxException e) {
            throw new IllegalStateException("was checked before", e);
        }
    }

    /** The address without user and password. */
    @Override
    public String toString() {
        if (isUnix()) {
            return "unix://" + path;
        }
        String place = scheme + (lookup == null ? "://" + server() : lookup);
        return place + (database == 0 ? "" : "/" + database);
    }

    /** Host and port. */
    String server() {
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }
}
