package dev.tidemark.server;

import dev.tidemark.archive.Archive;
import dev.tidemark.runtime.CheckedClock;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.OperatingSystem;
import dev.tidemark.runtime.SystemErrors;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.server.config.TestClock;
import dev.tidemark.server.health.DirectMemory;
import dev.tidemark.server.health.ProcessMetrics;
import dev.tidemark.shard.Shard;
import dev.tidemark.shard.state.LiveLogParts;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A running server. {@link #start} and {@link #awaitStop} block, so they are for the main thread, never for an event loop. */
public final class Server {
    private static final Logger LOG = LoggerFactory.getLogger(Server.class);
    /**
     * Time after which the log reports a start that is still in progress. The time doubles up to {@link #REPORT_MS_MAX}.
     */
    private static final long REPORT_MS_MIN = 10_000;

    private static final long REPORT_MS_MAX = 600_000;
    /** Additional event loops, for retention and for calls that come from no loop. */
    private static final int EXTRA_LOOPS = 2;

    /** Time for a shutdown beyond {@code shutdown_timeout}, for steps that have to end in any case. */
    private static final long STOP_EXTRA_MS = 20_000;

    /**
     * Netty's property for the time that an event loop may run queued tasks before it polls the sockets again. The
     * default is a second, the minimum 100 ms. Netty reads the property once, when the first event loop is made.
     */
    private static final String TASKS_MS = "io.netty.eventLoop.maxTaskProcessingQuantumMs";

    /**
     * Netty's property for a limit of memory outside the heap, read once when Netty's classes are loaded. This limit lies below that of the
     * JVM. So an allocation above it fails at once and costs one connection. At the JVM's limit, the event loop would sleep and collect
     * garbage instead.
     */
    private static final String DIRECT_BYTES_MAX = "io.netty.maxDirectMemory";

    private final Vertx vertx;
    private final Configuration configuration;
    private final Service service;
    private final CountDownLatch stopped = new CountDownLatch(1);
    /** Stops the server when the JVM shuts down. */
    private final Thread hook = new Thread(this::stop, "tidemark-stop");
    /** True once the start has ended well. A stop hook may come before that. */
    private volatile boolean ready;

    private Server(Configuration configuration, Clock clock) {
        // Each keeper and each edge has a loop of its own, so that a loop that is held up doesn't hold up others.
        // A node has more keepers than loops anyway. There all share the loops, so that a request wakes fewer threads.
        this.vertx = vertx(configuration.get(ConfigurationKey.KEEPERS)
                + (configuration.isNode() ? 0 : Runtime.getRuntime().availableProcessors() + EXTRA_LOOPS));
        this.configuration = configuration;
        this.service = configuration.isNode()
                ? new NodeService(vertx, vertx(1), configuration, clock)
                : new SingleServer(vertx, configuration, clock);
    }

    /**
     * Starts the server, and returns when it is ready. The server stops in order when the JVM shuts down.
     *
     * @throws StartException saying what prevents the start
     */
    public static Server start(Configuration configuration) {
        long beganNs = Clock.system().monotonicNs();
        if (OperatingSystem.current() == OperatingSystem.WINDOWS) {
            throw new StartException("the server doesn't run on Windows itself: use WSL 2 or the container", null);
        }
        introduce(configuration);
        if (!Archive.hasJvmFlags()) {
            throw new StartException("the archive needs a JVM with these flags: " + Archive.JVM_FLAGS, null);
        }
        Server server = new Server(configuration, new CheckedClock(TestClock.of(configuration)));
        Archive.registerWithJvm();
        Runtime.getRuntime().addShutdownHook(server.hook);
        try {
            server.awaitStart(beganNs);
        } catch (ExecutionException failure) {
            server.stop();
            Throwable cause = Objects.requireNonNullElse(failure.getCause(), failure);
            throw new StartException(reason(cause), cause);
        } catch (InterruptedException interrupted) {
            server.stop();
            Thread.currentThread().interrupt();
            throw new StartException("the start was interrupted", interrupted);
        }
        long tookMs = TimeUnit.NANOSECONDS.toMillis(Clock.system().monotonicNs() - beganNs);
        server.ready = true;
        LOG.info("ready on {} after {} ms", server.url(), tookMs);
        return server;
    }

    /**
     * Waits for the start without a timeout, because a start grows with the data, and a standby waits for ever. Each
     * call to another machine has its own timeout.
     */
    private void awaitStart(long beganNs) throws ExecutionException, InterruptedException {
        Future<Void> start = service.start();
        for (long reportMs = REPORT_MS_MIN; ; reportMs = Math.min(2 * reportMs, REPORT_MS_MAX)) {
            try {
                wait(start, reportMs);
                return;
            } catch (TimeoutException underWay) {
                long seconds = TimeUnit.NANOSECONDS.toSeconds(Clock.system().monotonicNs() - beganNs);
                LOG.info("not ready after {} s: {}", seconds, service.steps.step());
            }
        }
    }

    /** The version in the jar's manifest. */
    public static String version() {
        return ProcessMetrics.version();
    }

    /** Begins the log with the facts that everybody asks for first. {@link LiveLogParts} adds those about Redis. */
    private static void introduce(Configuration configuration) {
        Path data = configuration.get(ConfigurationKey.DATA).toAbsolutePath().normalize();
        LOG.info("Tidemark {}, data directory {}", version(), data);
        LOG.info(
                configuration.isOpen()
                        ? "open to {} ({}): there is no authentication"
                        : "open to {} ({}) who has a token",
                configuration.isLocal() ? "everyone on this machine" : "everyone who reaches the address",
                configuration.get(ConfigurationKey.HTTP_HOST));
        configuration.hiddenRules().forEach(warning -> LOG.warn("{}", warning));
    }

    /** Creates a Vert.x instance with so many event loops. */
    private static Vertx vertx(int loops) {
        SystemErrors.prepare();
        // Read files from the class path as they are. Vert.x would unpack them to a temporary folder, which a kill
        // leaves behind.
        VertxOptions options = new VertxOptions()
                .setPreferNativeTransport(true)
                .setEventLoopPoolSize(loops)
                .setFileSystemOptions(new FileSystemOptions()
                        .setClassPathResolvingEnabled(false)
                        .setFileCachingEnabled(false));
        // A client could ask for handshakes without end, and each costs much more than a request.
        System.setProperty("jdk.tls.rejectClientInitiatedRenegotiation", "true");
        if (System.getProperty(TASKS_MS) == null) {
            System.setProperty(TASKS_MS, "100");
        }
        if (System.getProperty(DIRECT_BYTES_MAX) == null) {
            System.setProperty(DIRECT_BYTES_MAX, Long.toString(DirectMemory.bytesMax() / 8 * 7));
        }
        if (OperatingSystem.current() != OperatingSystem.LINUX) {
            // Netty's resolver would miss the name servers of a VPN.
            System.getProperties().putIfAbsent("vertx.disableDnsResolver", "true");
        }
        return Vertx.vertx(options);
    }

    private static String reason(Throwable cause) {
        String message = cause.getMessage();
        return message == null ? cause.toString() : message;
    }

    /** The shard of a single server, for tests that put something of their own beside it. */
    Shard shard() {
        return ((SingleServer) service).shard();
    }

    /** URL of the server. */
    public String url() {
        return service.url();
    }

    /** Stops the server in order. Returns when everything has ended, or the time for that is over. May be called more than once. */
    public synchronized void stop() {
        if (stopped.getCount() == 0) {
            return;
        }
        if (ready) {
            LOG.info("stopping: no more appends, folding what is open");
        }
        try {
            wait(service.stop(), configuration.get(ConfigurationKey.SHUTDOWN_TIMEOUT) + STOP_EXTRA_MS);
            LOG.info(ready ? "stopped" : "not started");
        } catch (ExecutionException | TimeoutException failure) {
            LOG.error("the server didn't stop in order", failure);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        } finally {
            stopped.countDown();
        }
        try {
            wait(vertx.close(), STOP_EXTRA_MS);
        } catch (ExecutionException | TimeoutException failure) {
            LOG.warn("the event loops didn't end in time", failure);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        removeHook();
    }

    /** Removes the hook, which would keep a stopped server in memory as long as the JVM lives. */
    private void removeHook() {
        try {
            boolean unused = Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException stopping) {
            LOG.debug("the JVM ends", stopping);
        }
    }

    /** Waits until the server has stopped. */
    public void awaitStop() {
        try {
            stopped.await();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private static void wait(Future<?> future, long timeoutMs)
            throws ExecutionException, TimeoutException, InterruptedException {
        Object unused = future.toCompletionStage().toCompletableFuture().get(timeoutMs, TimeUnit.MILLISECONDS);
    }
}
