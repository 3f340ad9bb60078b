package dev.tidemark.resp;

import dev.tidemark.access.AccessControl;
import dev.tidemark.edge.ClientLimits;
import dev.tidemark.edge.Connections;
import dev.tidemark.ingest.BodyMemory;
import dev.tidemark.read.Reads;
import dev.tidemark.resp.command.CommandPorts;
import dev.tidemark.resp.command.Commands;
import dev.tidemark.resp.command.Keyspace;
import dev.tidemark.resp.command.PortWarnings;
import dev.tidemark.resp.command.ScanCursors;
import dev.tidemark.resp.command.TailWatch;
import dev.tidemark.resp.command.WritePorts;
import dev.tidemark.resp.connection.Client;
import dev.tidemark.resp.connection.RespConnection;
import dev.tidemark.resp.protocol.ErrorReply;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.VertxLoops;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.SocketAddress;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The port for Redis clients: one verticle for each event loop, all on the same port. All state of an edge belongs to its event loop.
 */
public final class RespEdge extends VerticleBase {
    private static final Logger LOG = LoggerFactory.getLogger(RespEdge.class);
    private static final long TICK_MS = 100;
    private static final long NOT_TICKING = -1;
    private static final AtomicLong NUMBERS = new AtomicLong();

    private final Parts parts;
    private final RespOptions options;
    private final Set<RespConnection> clients = new LinkedHashSet<>();

    private RespConnection.@Nullable OfEdge ofEdge;
    private volatile @Nullable NetServer server;
    private boolean stopping;
    private long ticks = NOT_TICKING;

    /**
     * The parts of the server that all edges use.
     *
     * @param writing null for a port that only reads
     */
    public record Parts(
            Reads reads,
            Keyspace keyspace,
            @Nullable WritePorts writing,
            BodyMemory bodies,
            AccessControl access,
            Connections connections,
            ClientLimits limits,
            ScanCursors cursors,
            AtomicInteger blocked,
            PortWarnings warnings,
            EventLoop.Current loops,
            Clock clock) {
        public static Parts of(
                Vertx vertx,
                Reads reads,
                Keyspace keyspace,
                @Nullable WritePorts writing,
                BodyMemory bodies,
                AccessControl access,
                Connections connections,
                ClientLimits limits,
                PortWarnings warnings,
                Clock clock) {
            ScanCursors cursors = new ScanCursors(keyspace.cursorBase());
            return new Parts(
                    reads,
                    keyspace,
                    writing,
                    bodies,
                    access,
                    connections,
                    limits,
                    cursors,
                    new AtomicInteger(),
                    warnings,
                    new VertxLoops(vertx),
                    clock);
        }
    }

    public RespEdge(Parts parts, RespOptions options) {
        this.parts = parts;
        this.options = options;
    }

    @Override
    public Future<?> start() {
        EventLoop loop = parts.loops.loop();
        Commands commands = new Commands(new CommandPorts(
                parts.reads,
                parts.keyspace,
                parts.writing,
                options.commands(),
                parts.warnings,
                new TailWatch(parts.keyspace, loop),
                parts.cursors,
                parts.blocked,
                parts.limits,
                parts.connections.refusals,
                loop,
                parts.clock));
        ofEdge = new RespConnection.OfEdge(
                commands::run,
                parts.connections,
                parts.limits,
                parts.writing == null ? null : parts.writing.limits(),
                parts.bodies,
                options.pingMs(),
                options.closeMs(),
                parts.clock);
        NetServer starting = vertx.createNetServer(serverOptions());
        server = starting;
        starting.connectHandler(this::connected);
        starting.exceptionHandler(e -> LOG.debug("a connection failed before its first request", e));
        return starting.listen();
    }

    private NetServerOptions serverOptions() {
        NetServerOptions listening = new NetServerOptions();
        if (options.tls() != null) {
            options.tls().apply(listening);
        }
        return listening
                .setHost(options.host())
                .setPort(options.port())
                .setTcpKeepAlive(true)
                .setTcpNoDelay(true);
    }

    /** Reads the certificates again, for new connections. Any thread. */
    public Future<?> renewCertificates() {
        NetServer running = server;
        return running == null || options.tls() == null
                ? Future.succeededFuture()
                : running.updateSSLOptions(options.tls().options(), true);
    }

    private void connected(NetSocket socket) {
        RespConnection.OfEdge common = ofEdge;
        if (common == null) {
            return;
        }
        SocketAddress remote = socket.remoteAddress();
        String address = remote == null ? "" : String.valueOf(remote.hostAddress());
        Client client = new Client(NUMBERS.incrementAndGet(), address, parts.access);
        RespConnection connection = new RespConnection(socket, client, common);
        if (stopping) {
            connection.refuse(new ErrorReply("TRYAGAIN the server is stopping; connect again"));
            return;
        }
        if (!parts.connections.admits(connection.channel(), clients, parts.clock.monotonicNs())) {
            parts.connections.refusals.connectionRefused();
            connection.refuse(ErrorReply.error("max number of clients reached"));
            return;
        }
        clients.add(connection);
        connection.begin();
        if (ticks == NOT_TICKING) {
            ticks = vertx.setPeriodic(TICK_MS, id -> tick());
        }
        connection.channel().closeFuture().addListener(closed -> clients.remove(connection));
        socket.exceptionHandler(e -> LOG.debug("a connection failed", e));
    }

    private void tick() {
        long nowNs = parts.clock.monotonicNs();
        List.copyOf(clients).forEach(client -> client.tick(nowNs));
        // Don't wake an edge without clients.
        if (clients.isEmpty()) {
            vertx.cancelTimer(ticks);
            ticks = NOT_TICKING;
        }
    }

    /** Ends reads that wait for events, waits for the other running replies, and closes. */
    @Override
    public Future<?> stop() {
        stopping = true;
        List.copyOf(clients).forEach(RespConnection::stop);
        Promise<Void> quiet = Promise.promise();
        awaitQuiet(quiet, parts.clock.monotonicNs() + options.closeMs() * 1_000_000);
        NetServer running = server;
        return quiet.future().eventually(() -> running == null ? Future.succeededFuture() : running.close());
    }

    private void awaitQuiet(Promise<Void> quiet, long untilNs) {
        if (clients.isEmpty() || parts.clock.monotonicNs() - untilNs >= 0) {
            quiet.complete();
        } else {
            vertx.setTimer(10, id -> awaitQuiet(quiet, untilNs));
        }
    }
}
