package dev.tidemark.retention;

import dev.tidemark.event.id.Problem;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.Lifetimes;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.Appends;
import io.vertx.core.AsyncResult;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Schedules the checks that finish or expire streams. Streams without a lifetime cost nothing here. Runs on one event loop, except {@link #changed}. */
public final class LifetimeRound {

    private static final Logger LOG = LoggerFactory.getLogger(LifetimeRound.class);

    /** Longest pause, because the clock may jump, and because outages must be seen. */
    private static final long TICK_MS = 500;

    /** A pause of the process that lasts this long counts as an outage. */
    private static final long STILL_NS = 5_000_000_000L;

    /** Pause after a check that changed nothing, and after one that failed. */
    private static final long AGAIN_MS = 100;

    private static final long RETRY_MS = 2_000;
    private static final int CHECKS_AT_ONCE = 32;

    private record Due(long atMs, long number, KeeperStream stream) {}

    private final Lifetimes lifetimes;
    private final Appends appends;
    private final BooleanSupplier writable;
    private final EventLoop loop;
    private final Clock clock;

    private final NavigableSet<Due> queue =
            new TreeSet<>(Comparator.comparingLong(Due::atMs).thenComparingLong(Due::number));
    private final Map<KeeperStream, Due> queued = new HashMap<>();
    private final Set<KeeperStream> checking = new HashSet<>();
    private long numbers;
    private long writableSinceMs;
    private long tickNs;
    private boolean isTickScheduled;
    private boolean watchesAlways;
    private volatile boolean stopped;

    /** @param writable false while appends are refused, as they are without Redis */
    public LifetimeRound(Lifetimes lifetimes, Appends appends, BooleanSupplier writable, EventLoop loop, Clock clock) {
        this.lifetimes = lifetimes;
        this.appends = appends;
        this.writable = writable;
        this.loop = loop;
        this.clock = clock;
        writableSinceMs = clock.wallMs();
    }

    /** Reports a stream that was found, created, changed or deleted. Any thread. */
    public void changed(KeeperStream stream) {
        if (stream.life.mayEnd()) {
            loop.post(() -> {
                enqueue(stream, 0);
                wake();
            });
        }
    }

    /** Watches for outages also while no stream is awake, for the lifetimes of idle ones. Any thread. */
    public void watchAlways() {
        loop.post(() -> {
            watchesAlways = true;
            wake();
        });
    }

    /** Any thread. */
    public void stop() {
        stopped = true;
    }

    private void enqueue(KeeperStream stream, long earliestMs) {
        Due before = queued.remove(stream);
        if (before != null) {
            queue.remove(before);
        }
        long atMs = lifetimes.nextMs(stream, writableSinceMs);
        if (atMs != Long.MAX_VALUE && !checking.contains(stream)) {
            Due due = new Due(Math.max(atMs, earliestMs), numbers++, stream);
            queued.put(stream, due);
            queue.add(due);
        }
    }

    private void wake() {
        if (!isTickScheduled && (watchesAlways || !queue.isEmpty()) && !stopped) {
            tickNs = clock.monotonicNs();
            long inMs = queue.isEmpty()
                    ? TICK_MS
                    : Math.min(TICK_MS, Math.max(AGAIN_MS, queue.first().atMs - clock.retentionMs()));
            isTickScheduled = true;
            loop.schedule(inMs, () -> {
                isTickScheduled = false;
                if (clock.monotonicNs() - tickNs > STILL_NS) {
                    writableSinceMs = clock.wallMs();
                }
                run();
            });
        }
    }

    private void run() {
        long nowMs = clock.wallMs();
        boolean well = !stopped && writable.getAsBoolean() && clock.trouble().isEmpty();
        // A clock that was ahead must not hold up finishes until its time comes again.
        writableSinceMs = well ? Math.min(writableSinceMs, nowMs) : nowMs + TICK_MS;
        if (well) {
            lifetimes.settleDoubts();
        }
        while (well
                && checking.size() < CHECKS_AT_ONCE
                && !queue.isEmpty()
                && queue.first().atMs <= clock.retentionMs()) {
            KeeperStream stream = Objects.requireNonNull(queue.pollFirst()).stream;
            queued.remove(stream);
            checking.add(stream);
            lifetimes
                    .endIfDue(stream, writableSinceMs, appends)
                    .onComplete(done -> loop.post(() -> checked(stream, done)));
        }
        wake();
    }

    private void checked(KeeperStream stream, AsyncResult<Void> done) {
        checking.remove(stream);
        if (done.failed() && !stream.isDeleted() && !Problem.isNotFound(done.cause()) && !stopped) {
            LOG.warn(
                    "the lifetime of {} can't be checked now: {}",
                    stream.id(),
                    done.cause().getMessage());
        }
        enqueue(stream, clock.retentionMs() + (done.failed() ? RETRY_MS : AGAIN_MS));
        run();
    }
}
