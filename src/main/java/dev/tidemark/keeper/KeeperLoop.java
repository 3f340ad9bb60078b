package dev.tidemark.keeper;

import dev.tidemark.keeper.memory.MemoryEviction;
import dev.tidemark.keeper.memory.RoomWait;
import dev.tidemark.keeper.stripe.PackedChunks;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.StripeAppender;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.Workers;
import io.vertx.core.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Everything that the stripes of one event loop share: clock, limits, memory, counters, and the connection to Redis.
 * Used on that loop, unless a method says otherwise.
 *
 * <p>The timeouts here separate three situations. Redis is <i>silent</i> if it responds to no append at all, and
 * appends then fail soon. It is <i>busy</i> if it responds to earlier appends, and later ones may wait much longer. And
 * the loop itself may be <i>catching up</i> after a pause, such as a garbage collection, for which Redis isn't to
 * blame.
 */
public final class KeeperLoop {
    private static final Logger LOG = LoggerFactory.getLogger(KeeperLoop.class);
    /** Delay up to which a loop counts as on time. */
    private static final long LATE_NS = 80_000_000;
    /** Write speed that even the slowest disk under Redis is expected to have. */
    private static final long LIVE_LOG_BYTES_PER_MS = 2 << 10;
    /** Appends that are sent within this time may share one write to Redis's disk. */
    private static final long BURST_NS = 50_000_000;

    /** Factor by which an append waits longer for a busy Redis than for one that sends no responses at all. */
    private static final int BUSY_FACTOR = 10;

    /** Factor by which an append waits longer for its stripe to open while other stripes are opening. */
    private static final int OPENINGS_FACTOR = 3;
    /** Time without an opening after which the openings count as stalled. */
    private static final long OPENINGS_PAUSE_NS = 2_000_000_000;

    private static final long BACKOFF_NS_MIN = 50_000_000;
    private static final long BACKOFF_NS_MAX = 500_000_000;

    public final Clock clock;
    public final KeeperLimits limits;
    public final ArchivedState archive;

    /** Set before the loop starts. */
    public Durability durability = Durability.UNKNOWN;

    /** Set before the loop starts. */
    public ArchivedKeys archivedKeys = (stream, after, to) -> Future.succeededFuture();

    public final Workers workers;
    public final IdReservation reservation;
    public final MemoryEviction memory;
    public final KeeperCounters counters;
    public final RoomWait room;
    public final PackedChunks packed = new PackedChunks();
    private final StripeAppender.Connector connector;

    private @Nullable StripeAppender appender;
    private boolean connecting;
    private volatile boolean stopped;
    private long connectAtNs;
    private long backoffNs = BACKOFF_NS_MIN;
    /** Time of Redis's last response to an append. */
    private long responseNs;

    /**
     * True if an append was sent since Redis's last response. {@link #sentNs} is the time of the first such append.
     */
    private boolean awaitsResponse;

    private long sentNs;

    /** Bytes that Redis may have to write before its next response. */
    private long bytesAhead;

    private volatile String trouble = "";
    /** Latest time at which the loop should run again. */
    private volatile long tickDueNs;

    /** Time until which the loop counts as catching up with the input that arrived during a pause of its own. */
    private long caughtUpNs;

    /** Time until which stripes count as still opening; see {@link #openMsMax}. */
    private long openingsUntilNs;

    KeeperLoop(
            Clock clock,
            StripeAppender.Connector connector,
            ArchivedState archive,
            Workers workers,
            IdReservation reservation,
            KeeperLimits limits,
            MemoryEviction memory,
            KeeperCounters counters) {
        this.clock = clock;
        this.connector = connector;
        this.archive = archive;
        this.workers = workers;
        this.reservation = reservation;
        this.limits = limits;
        this.memory = memory;
        this.counters = counters;
        this.room = new RoomWait(clock, limits.roomMs());
        this.responseNs = clock.monotonicNs();
        this.tickDueNs = responseNs;
        this.caughtUpNs = responseNs;
        this.openingsUntilNs = responseNs;
    }

    /** Records that a stripe has opened. */
    public void opened() {
        openingsUntilNs = clock.monotonicNs() + OPENINGS_PAUSE_NS;
    }

    /**
     * Longest time that an append waits for its stripe to open. It is longer while other stripes are opening, because
     * after a start many openings queue up.
     */
    public long openMsMax() {
        return limits.openMs() * (clock.monotonicNs() - openingsUntilNs < 0 ? OPENINGS_FACTOR : 1);
    }

    // ---- connection ----

    /** The connection to Redis; null if there is none now. */
    @Nullable
    public StripeAppender appender() {
        return appender;
    }

    /** The reason why there is no connection to Redis; empty if there is one. Any thread. */
    public String trouble() {
        return trouble;
    }

    /** True if the connection is gone, and it is time for the next try to connect. */
    boolean mustConnect() {
        return appender == null && !connecting && clock.monotonicNs() >= connectAtNs;
    }

    /** Tries once to connect. {@code lost} runs when the connection is gone again. */
    Future<Void> connect(Runnable lost) {
        connecting = true;
        AtomicBoolean closed = new AtomicBoolean();
        Future<StripeAppender> attempt = connector.connect(() -> {
            closed.set(true);
            lost(lost);
        });
        // A connection may report that it has closed before this step runs, and reports that only once.
        return attempt.compose(made -> closed.get()
                        ? Future.<StripeAppender>failedFuture(
                                new LiveLogException(LiveLogException.Kind.NOT_SENT, trouble))
                        : Future.succeededFuture(made))
                .transform(connected -> {
                    connecting = false;
                    if (connected.succeeded()) {
                        connected(connected.result());
                        return Future.succeededFuture();
                    }
                    String reason = String.valueOf(connected.cause().getMessage());
                    if (!reason.equals(trouble)) {
                        LOG.warn("no connection to the live log, tried again until there is one: {}", reason);
                    }
                    trouble = reason;
                    connectAtNs = clock.monotonicNs() + backoffNs;
                    backoffNs = Math.min(BACKOFF_NS_MAX, backoffNs * 2);
                    return Future.failedFuture(connected.cause());
                });
    }

    private void connected(StripeAppender connection) {
        if (stopped) {
            connection.close();
            return;
        }
        appender = connection;
        awaitsResponse = false;
        if (!trouble.isEmpty()) {
            LOG.info("connected to the live log");
        }
        trouble = "";
        backoffNs = BACKOFF_NS_MIN;
    }

    private void lost(Runnable then) {
        if (!stopped) {
            LOG.warn("the connection to the live log is lost");
            trouble = "the connection was lost";
            appender = null;
            connectAtNs = clock.monotonicNs();
            then.run();
        }
    }

    /** Closes the connection, and never reconnects. Appends in flight get no response from this class. */
    void stop() {
        stopped = true;
        if (appender != null) {
            appender.close();
            appender = null;
        }
    }

    public boolean isStopped() {
        return stopped;
    }

    // ---- responses of Redis ----

    /** Records that Redis has responded to an append. */
    public void responded() {
        responseNs = clock.monotonicNs();
        awaitsResponse = false;
        bytesAhead = bytesInFlight();
    }

    /** Records that an append was sent to Redis. */
    public void appendSent() {
        long nowNs = clock.monotonicNs();
        if (!awaitsResponse) {
            awaitsResponse = true;
            sentNs = nowNs;
        }
        // Only appends that follow the first one closely extend the time for its response; see silentMsMax().
        if (nowNs - sentNs <= BURST_NS) {
            bytesAhead = bytesInFlight();
        }
    }

    private long bytesInFlight() {
        return appender == null ? 0 : appender.bytesInFlight();
    }

    /**
     * Records why a stripe couldn't open, or resume after a reconnect. The health check reports the failure if the
     * stripe's Redis key holds something other than a live log.
     */
    public void notOpened(Throwable cause) {
        if (cause instanceof LiveLogException refusal && refusal.kind() == LiveLogException.Kind.WRONG_KEY) {
            counters.wrongKey(String.valueOf(refusal.getMessage()), clock.monotonicNs());
        }
    }

    /**
     * Longest time that Redis may need for its next response before it counts as silent. The time grows with the bytes
     * in flight, by 1 s for each 2 MB, or a Redis that is writing a large append to disk would look dead. Appends that
     * are sent later in the silence add nothing, or a high load would hide a dead Redis.
     */
    public long silentMsMax() {
        return limits.resumeMs() + Math.min(bytesAhead, bytesInFlight()) / LIVE_LOG_BYTES_PER_MS;
    }

    /**
     * True if Redis has responded to no append for longer than {@link #silentMsMax}, and neither a pause of this loop
     * nor a replica can be the cause.
     */
    public boolean isSilent() {
        return (clock.monotonicNs() - responseNs) / 1_000_000 > silentMsMax()
                && !isCatchingUp()
                && (appender == null || !appender.waitsForReplicas(silentMsMax()));
    }

    /** True during and shortly after a pause of the loop itself. Responses may be unread then, and commands unsent. */
    private boolean isCatchingUp() {
        return overdueNs() > 0 || clock.monotonicNs() - caughtUpNs < 0;
    }

    /** Longest time that an append may now wait in the queue of an open stripe. */
    public long queueMsMax() {
        return (isCatchingUp() ? BUSY_FACTOR : 1) * limits.resumeMs();
    }

    /**
     * Longest time that an append may now wait for Redis's response. A busy Redis gets much more time than a silent
     * one.
     */
    public long responseMsMax() {
        return isSilent() ? silentMsMax() : Math.max(BUSY_FACTOR * limits.resumeMs(), silentMsMax());
    }

    // ---- for any thread ----

    /**
     * Sets the deadline of the loop's next tick to {@code ms} from now. A loop that has missed its last deadline gets
     * the missed time to catch up.
     */
    void ticksWithin(long ms) {
        long nowNs = clock.monotonicNs();
        if (overdueNs() > 0) {
            // The time to catch up is the new delay, plus any that is left from an earlier one.
            long missedNs = Math.max(0, caughtUpNs - nowNs) + nowNs - tickDueNs;
            caughtUpNs = nowNs + Math.min(missedNs, limits.resumeMs() * 1_000_000);
        }
        tickDueNs = nowNs + ms * 1_000_000;
    }

    /** Nanoseconds by which the event loop is overdue; zero or less if it is on time. Any thread. */
    long overdueNs() {
        return clock.monotonicNs() - tickDueNs - LATE_NS;
    }

    /** True if another owner may have taken over, and may append to this loop's stripes. Any thread. */
    boolean isOusted() {
        return connector.isTaken();
    }
}
