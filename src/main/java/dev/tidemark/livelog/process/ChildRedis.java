package dev.tidemark.livelog.process;

import dev.tidemark.livelog.redis.RedisAddress;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.VertxContexts;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Redis that Tidemark starts for itself if no other is named: append-only, on a Unix socket, in {@code <data>/redis}, in a session of
 * its own. This Redis outlives a killed server, and the next server uses it again. If Redis dies, it is started again. When the server
 * stops, Redis is stopped too.
 *
 * <p>Any thread may call. The state belongs to one event loop; blocking work runs on workers.
 */
public final class ChildRedis {
    private static final Logger LOG = LoggerFactory.getLogger(ChildRedis.class);
    private static final long BACK_OFF_MS_MIN = 100;
    private static final long BACK_OFF_MS_MAX = 5_000;
    private static final long POLL_MS = 300;
    /** Uptime after which a child's death counts as a new failure, so that the back-off starts again at its minimum. */
    private static final long STEADY_MS = 10_000;

    private final Vertx vertx;
    private final Context context;
    private final ChildProcess process;
    private final Clock clock;
    private final Runnable onRestart;

    // Written on the context only.
    private volatile ChildProcess.Running running;
    private long runningSinceNs;
    private long backOffMs = BACK_OFF_MS_MIN;
    private boolean stopping;
    private Future<?> starting = Future.succeededFuture();

    /**
     * Settings of the child.
     *
     * @param dataDirectory the server's; its lock is held
     * @param appendfsync {@code redis.fsync}: {@code always}, {@code everysec} or {@code no}
     * @param maxmemory {@code redis.maxmemory}, bytes; 0 for no limit
     * @param path the PATH in which a Redis is searched for; may be empty
     * @param startTimeoutMs longest time until the child responds; loading its data may take longer
     * @param stopTimeoutMs longest time until the child has shut down; then its process is ended
     */
    public record Settings(
            Path dataDirectory,
            String appendfsync,
            long maxmemory,
            String path,
            int startTimeoutMs,
            int stopTimeoutMs) {}

    private ChildRedis(
            Vertx vertx,
            Context context,
            ChildProcess process,
            Clock clock,
            Runnable onRestart,
            ChildProcess.Running running) {
        this.vertx = vertx;
        this.context = context;
        this.process = process;
        this.clock = clock;
        this.onRestart = onRestart;
        this.running = running;
    }

    /**
     * Starts the child, or finds the one that a killed server left, and waits until the child responds.
     *
     * @param onRestart called on an event loop each time when the child had died and responds again
     */
    public static Future<ChildRedis> start(Vertx vertx, Settings settings, Clock clock, Runnable onRestart) {
        Context context = VertxContexts.create(vertx);
        ChildProcess process = new ChildProcess(vertx, settings, clock);
        Promise<ChildRedis> started = VertxContexts.promise(vertx.getOrCreateContext());
        context.runOnContext(none -> vertx.executeBlocking(() -> process.ensure(null), false)
                .map(running -> {
                    ChildRedis child = new ChildRedis(vertx, context, process, clock, onRestart, running);
                    child.watch();
                    return child;
                })
                .onComplete(started));
        return started.future();
    }

    /** The child's address, the same for as long as the server runs. */
    public RedisAddress address() {
        return RedisAddress.ofSocket(running.socket());
    }

    /** The files that the child writes. */
    public AppendOnlyFile appendOnlyFile() {
        return process.appendOnlyFile(running);
    }

    /** See {@link AofScrubber}. */
    public AofScrubber newScrubbing(long withinMs) {
        return new AofScrubber(process.scrubbed(running), withinMs, clock);
    }

    /** Process id of the child that runs now, or ran last. */
    public long pid() {
        return running.handle().pid();
    }

    /** True if an earlier server had started the child. */
    public boolean reused() {
        return running.reused();
    }

    /** True if the child is the old Redis from the jar, because the system has none. */
    public boolean shipped() {
        return process.isShipped(running);
    }

    private void watch() {
        runningSinceNs = clock.monotonicNs();
        if (reused()) {
            pollProcess();
            return;
        }
        CompletableFuture<Void> unused = running.handle().onExit().thenRun(() -> context.runOnContext(none -> ended()));
    }

    /** Polls whether a child of an earlier server still runs. The operating system reports a process's exit only to its parent. */
    private void pollProcess() {
        vertx.timer(POLL_MS)
                .compose(passed -> vertx.executeBlocking(() -> ChildProcess.hasEnded(running.handle()), false))
                .onSuccess(hasEnded -> {
                    if (hasEnded) {
                        ended();
                    } else if (!stopping) {
                        pollProcess();
                    }
                });
    }

    private void ended() {
        if (stopping) {
            return;
        }
        if (TimeUnit.NANOSECONDS.toMillis(clock.monotonicNs() - runningSinceNs) >= STEADY_MS) {
            backOffMs = BACK_OFF_MS_MIN;
        }
        LOG.warn("The child Redis (pid {}) ended; it is started again.", pid());
        restart();
    }

    private void restart() {
        vertx.setTimer(backOffMs, id -> {
            if (!stopping) {
                starting = vertx.executeBlocking(() -> process.ensure(running.socket()), false)
                        .onSuccess(this::restarted)
                        .onFailure(failure -> {
                            LOG.error("The child Redis can't be started; it is tried again: {}", failure.getMessage());
                            restart();
                        });
            }
        });
        backOffMs = Math.min(backOffMs * 2, BACK_OFF_MS_MAX);
    }

    private void restarted(ChildProcess.Running again) {
        running = again;
        watch();
        if (!stopping) {
            onRestart.run();
        }
    }

    /** Shuts the child down. Completes when its process has ended, within the stop timeout and a few seconds. */
    public Future<Void> stop() {
        Promise<Void> stopped = VertxContexts.promise(vertx.getOrCreateContext());
        context.runOnContext(none -> {
            stopping = true;
            process.giveUp();
            starting.transform(done -> vertx.executeBlocking(() -> process.stop(running), false))
                    .<Void>mapEmpty()
                    .onComplete(stopped);
        });
        return stopped.future();
    }
}
