package dev.tidemark.server.config;

import com.sun.management.UnixOperatingSystemMXBean;
import dev.tidemark.access.JwtOptions;
import dev.tidemark.edge.Certificates;
import dev.tidemark.edge.ConnectionMemory;
import dev.tidemark.event.Limits;
import dev.tidemark.http.HttpOptions;
import dev.tidemark.resp.RespOptions;
import dev.tidemark.resp.command.CommandOptions;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Derives the options and limits of a process's ports from its configuration and from the machine. */
public final class EdgeSettings {
    /** Divisor of the heap: all request bodies together may take one such part. */
    private static final int BODIES_HEAP_PART = 8;
    /**
     * Divisor of the memory outside the heap, of which the JVM allows as much as heap: bytes that wait at connections may take one such
     * part. The rest is for output under way, and for gaps between buffers.
     */
    private static final int WAITING_PART = 2;

    /** Number of open files that are kept for other things than connections, besides a fifth of the limit. */
    private static final int FILES_KEPT = 512;
    /** Number of connections that are always allowed, however low the limit for open files is. */
    public static final int CONNECTIONS_MIN = 100;
    /**
     * Time for which a node that stops keeps unused connections, so that their next responses can say that they are the
     * last.
     */
    private static final long NODE_DRAIN_MS = 1_000;
    /** Divisor of the connections that a node's machine bears: there are those of clients, those from other nodes, and those to them. */
    private static final int NODE_PART = 3;
    /** Heap that an unused connection takes, with room for a request's head. */
    private static final int CONNECTION_HEAP_BYTES = 16 << 10;

    /** Divisor of the connections: Redis clients may have one such part, and HTTP clients the rest. So neither can shut the other out. */
    private static final int RESP_PART = 4;

    /** Memory for bodies that a tiny value takes when it is parsed, with room for the requests that wait meanwhile. */
    private static final int VALUE_BYTES = 128;

    private final Configuration configuration;

    public EdgeSettings(Configuration configuration) {
        this.configuration = configuration;
    }

    /** The issuer of JSON Web Tokens; null if there is none. */
    public @Nullable JwtOptions jwt() {
        URI keys = configuration.jwtKeys();
        return keys == null
                ? null
                : new JwtOptions(
                        keys,
                        configuration.textOrNull(ConfigurationKey.AUTH_JWT_ISSUER),
                        configuration.textOrNull(ConfigurationKey.AUTH_JWT_AUDIENCE),
                        (int) (configuration.get(ConfigurationKey.AUTH_JWT_LEEWAY) / 1_000),
                        configuration.get(ConfigurationKey.AUTH_JWT_CLAIM),
                        Objects.requireNonNullElse(
                                configuration.textOrNull(ConfigurationKey.AUTH_JWT_SCOPE_PREFIX), ""),
                        configuration.get(ConfigurationKey.AUTH_JWT_MANAGE));
    }

    /** The settings of HTTP, with a free port if none is named. */
    public HttpOptions http() throws IOException {
        String host = configuration.get(ConfigurationKey.HTTP_HOST);
        int port = configuration.get(ConfigurationKey.HTTP_PORT);
        long pingMs = configuration.get(ConfigurationKey.HTTP_WEBSOCKET_PING);
        HttpOptions.Timeouts timeouts = HttpOptions.Timeouts.DEFAULT;

        return new HttpOptions(
                host,
                port == 0 ? FreePorts.find(host) : port,
                configuration.get(ConfigurationKey.HTTP_HOSTS),
                configuration.get(ConfigurationKey.HTTP_ALLOWED_ORIGINS),
                configuration.limits(),
                Math.toIntExact(configuration.get(ConfigurationKey.HTTP_HEADER_BYTES)),
                Math.toIntExact(configuration.get(ConfigurationKey.SUBSCRIBER_BUFFER)),
                configuration.get(ConfigurationKey.HTTP_WEBSOCKET_COMPRESSION),
                tls(),
                new HttpOptions.Timeouts(
                        configuration.get(ConfigurationKey.HTTP_IDLE_TIMEOUT),
                        configuration.get(ConfigurationKey.HTTP_BODY_TIMEOUT),
                        timeouts.lingerMs(),
                        timeouts.heartbeatMs(),
                        pingMs,
                        pingMs,
                        timeouts.closeMs(),
                        configuration.isNode() ? NODE_DRAIN_MS : timeouts.partMs(),
                        configuration.get(ConfigurationKey.HTTP_LONG_POLL)),
                configuration.get(ConfigurationKey.STREAMS_RULES),
                configuration.get(ConfigurationKey.HTTP_EVENT_HEADERS));
    }

    /** Options of the port for Redis clients; null if there is none. */
    public @Nullable RespOptions resp(HttpOptions http) throws IOException {
        OptionalInt port = configuration.get(ConfigurationKey.RESP_PORT);
        return port.isEmpty()
                ? null
                : new RespOptions(
                        http.host(),
                        port.getAsInt() == 0 ? FreePorts.find(http.host()) : port.getAsInt(),
                        new CommandOptions(
                                configuration.get(ConfigurationKey.RESP_ENTRIES_MAX),
                                CommandOptions.OnGap.valueOf(configuration
                                        .get(ConfigurationKey.RESP_ON_GAP)
                                        .toUpperCase(Locale.ROOT)),
                                CommandOptions.OnExpire.valueOf(configuration
                                        .get(ConfigurationKey.RESP_EXPIRE)
                                        .toUpperCase(Locale.ROOT)),
                                configuration.get(ConfigurationKey.RESP_XDEL).equals("ignore")),
                        http.tls(),
                        http.timeouts().pingMs(),
                        http.timeouts().closeMs());
    }

    public @Nullable Certificates tls() {
        Path certificate = configuration.fileOrNull(ConfigurationKey.HTTP_TLS_CERTIFICATE);
        Path key = configuration.fileOrNull(ConfigurationKey.HTTP_TLS_KEY);
        return certificate == null || key == null
                ? null
                : new Certificates(certificate, key, configuration.fileOrNull(ConfigurationKey.HTTP_TLS_CLIENT_CA));
    }

    private static long heapForBodies(boolean isNode) {
        return Runtime.getRuntime().maxMemory() / BODIES_HEAP_PART / (isNode ? 2 : 1);
    }

    /** The longest array of the Durable Streams protocol that the heap bears. */
    static int arrayValuesAuto(boolean isNode) {
        return (int) Math.max(
                Limits.DEFAULT.batchEventsMax(),
                Math.min(Limits.ARRAY_VALUES_CEILING, heapForBodies(isNode) / VALUE_BYTES));
    }

    public long bodiesBytesMax() {
        // One body of the greatest size always has room, packed and unpacked.
        return Math.max(
                heapForBodies(configuration.isNode()),
                2L * configuration.limits().bodyBytesMax());
    }

    /** Memory for the requests of Redis clients that are larger than those of readers. Few entries are that large. */
    public long respBodiesBytesMax() {
        return Math.max(
                bodiesBytesMax() / RESP_PART, 2L * configuration.limits().bodyBytesMax());
    }

    public int connectionsMax() {
        int configured = configuration.get(ConfigurationKey.LIMITS_CONNECTIONS);
        return configured == 0 ? connectionsAuto() / (configuration.isNode() ? NODE_PART : 1) : configured;
    }

    /** The part of {@link #connectionsMax} for Redis clients; 0 without a port for them. */
    public int respConnectionsMax() {
        return configuration.get(ConfigurationKey.RESP_PORT).isEmpty() ? 0 : Math.max(1, connectionsMax() / RESP_PART);
    }

    public int httpConnectionsMax() {
        return Math.max(1, connectionsMax() - respConnectionsMax());
    }

    /**
     * Greatest number of connections for this machine. The limit for open files must leave enough for the archive, Redis and the JVM, and
     * the heap must bear them.
     */
    private static int connectionsAuto() {
        long files = ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
                ? unix.getMaxFileDescriptorCount()
                : Long.MAX_VALUE;
        long byFiles = files / 10 * 8 - FILES_KEPT;
        long byHeap = Runtime.getRuntime().maxMemory() / CONNECTION_HEAP_BYTES;
        return (int) Math.max(CONNECTIONS_MIN, Math.min(byFiles, Math.min(byHeap, Integer.MAX_VALUE)));
    }

    public ConnectionMemory connectionMemory(ClientMemory clients, Clock clock) {
        long bytes = Runtime.getRuntime().maxMemory() / WAITING_PART;
        LongSupplier taken = ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                .filter(pool -> pool.getName().equals("direct"))
                .findFirst()
                .<LongSupplier>map(pool -> pool::getMemoryUsed)
                .orElse(() -> Long.MAX_VALUE);
        return new ConnectionMemory(bytes, taken, clients, clock);
    }
}
