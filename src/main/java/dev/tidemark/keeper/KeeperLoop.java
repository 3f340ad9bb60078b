package dev.tidemark.keeper;

import dev.tidemark.keeper.stripe.PackedChunks;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.StripeAppender;
import dev.tidemark.runtime.Clock;
import io.vertx.core.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Everything that the stripes of one event loop share: clock, limits, memory, counters, and the connection to Redis. Used on that loop,
 * unless a method says otherwise.
 */
public final class KeeperLoop {
    private static final Logger LOG = LoggerFactory.getLogger(KeeperLoop.class);
    /** Delay up to which a loop counts as on time. */
    private static final long LATE_NS = 80_000_000;
    /** Speed that even the slowest disk under Redis is expected to have. */
    private static final long LIVE_LOG_BYTES_PER_MS = 2 << 10;
    /** Appends that are sent within this time may share one write to Redis's disk. */
    private static final long BURST_NS = 50_000_000;

    /** Factor by which an append waits longer for a busy Redis than for a silent one. */
    private static final int BUSY_FACTOR = 10;

    /** Factor by which an append waits longer for its opening while other stripes open. */
    private static final int OPENINGS_FACTOR = 3;
    /** Time without an opening after which the openings count as stalled. */
    private static final long OPENINGS_PAUSE_NS = 2_000_000_000;

    private static final long BACKOFF_NS_MIN = 50_000_000;
    private static final long BACKOFF_NS_MAX = 500_000_000;

    public final Clock clock;
    public final KeeperLimits limits;
    public final ArchivedState archive;
    public final IdReservation reservation;
    public final MemoryRelief memory;
    public final KeeperCounters counters;
    public final RoomWait room;
    public final PackedChunks packed = new PackedChunks();
    private final StripeAppender.Connector connector;

    private @Nullable StripeAppender appender;
    private boolean connecting;
    private volatile boolean stopped;
    private long connectAtNs;
    private long backoffNs = BACKOFF_NS_MIN;
    /** Time at which Redis last answered an append. */
    private long answeredNs;

    /** True if an append was sent since that answer, and the time of the first one. */
    private boolean asked;

    private long askedNs;

    /** Bytes that Redis may have to write before its next answer. */
    private long bytesAhead;

    private volatile String trouble = "";
    /** Latest time at which the loop should run again. */
    private volatile long beatDueNs;

    /** Time until which the loop catches up with what arrived while it stood still. */
    private long caughtUpNs;

    private long openingsUntilNs;

    KeeperLoop(
            Clock clock,
            StripeAppender.Connector connector,
            ArchivedState archive,
            IdReservation reservation,
            KeeperLimits limits,
            MemoryRelief memory,
            KeeperCounters counters) {
        this.clock = clock;
        this.connector = connector;
        this.archive = archive;
        this.reservation = reservation;
        this.limits = limits;
        this.memory = memory;
        this.counters = counters;
        this.room = new RoomWait(clock, limits.roomMs());
        this.answeredNs = clock.monotonicNs();
        this.beatDueNs = answeredNs;
        this.caughtUpNs = answeredNs;
        this.openingsUntilNs = answeredNs;
    }

    /** Notes that a stripe has opened. */
    public void opened() {
        openingsUntilNs = clock.monotonicNs() + OPENINGS_PAUSE_NS;
    }

    /** Longest time that an append waits for its stripe to open. After a start, many stripes wait their turn, and that is no standstill. */
    public long openMsMax() {
        return limits.openMs() * (clock.monotonicNs() - openingsUntilNs < 0 ? OPENINGS_FACTOR : 1);
    }

    // ---- connection ----

    /** The connection to Redis; null if there is none now. */
    @Nullable
    public StripeAppender appender() {
        return appender;
    }

    /** The obstacle to the connection; empty if the connection stands. Any thread. */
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
        // A connection may report its end before it gets here, and reports that only once.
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
        asked = false;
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

    /** Ends the connection for good. Appends in flight get no answer from here. */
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

    // ---- answers of Redis ----

    /** Notes that Redis has answered an append. */
    public void answered() {
        answeredNs = clock.monotonicNs();
        asked = false;
        bytesAhead = bytesInFlight();
    }

    /** Notes that an append was sent to Redis. */
    public void asked() {
        long nowNs = clock.monotonicNs();
        if (!asked) {
            asked = true;
            askedNs = nowNs;
        }
        if (nowNs - askedNs <= BURST_NS) {
            bytesAhead = bytesInFlight();
        }
    }

    private long bytesInFlight() {
        return appender == null ? 0 : appender.bytesInFlight();
    }

    /** Notes why a stripe couldn't be opened, or couldn't resume. */
    public void notOpened(Throwable cause) {
        if (cause instanceof LiveLogException refusal && refusal.kind() == LiveLogException.Kind.WRONG_KEY) {
            counters.wrongKey(String.valueOf(refusal.getMessage()), clock.monotonicNs());
        }
    }

    /**
     * Longest time that Redis may need for the next answer. The time grows with the bytes in flight, or a busy disk would pass for a dead
     * Redis. Appends that follow during the silence add nothing, or a high load would hide a dead Redis.
     */
    public long silentMsMax() {
        return limits.resumeMs() + Math.min(bytesAhead, bytesInFlight()) / LIVE_LOG_BYTES_PER_MS;
    }

    /** True if Redis has answered no append for so long that it counts as silent. */
    public boolean isSilent() {
        return (clock.monotonicNs() - answeredNs) / 1_000_000 > silentMsMax() && !isCatchingUp();
    }

    /** True after a pause of the loop itself. Answers may be unread then, and commands unsent. */
    private boolean isCatchingUp() {
        return awayNs() > 0 || clock.monotonicNs() - caughtUpNs < 0;
    }

    /** Longest time that an append waits now for its turn at an open stripe. */
    public long turnMsMax() {
        return (isCatchingUp() ? BUSY_FACTOR : 1) * limits.resumeMs();
    }

    /** Longest time that an append waits for its answer now. A busy Redis gets much more time than a silent one. */
    public long answerMsMax() {
        return isSilent() ? silentMsMax() : Math.max(BUSY_FACTOR * limits.resumeMs(), silentMsMax());
    }

    // ---- for any thread ----

    /** Promises that the loop runs again within {@code ms}. A late loop gets the time that it has missed to catch up. */
    void beatsWithin(long ms) {
        long nowNs = clock.monotonicNs();
        if (awayNs() > 0) {
            long missedNs = Math.max(0, caughtUpNs - nowNs) + nowNs - beatDueNs;
            caughtUpNs = nowNs + Math.min(missedNs, limits.resumeMs() * 1_000_000);
        }
        beatDueNs = nowNs + ms * 1_000_000;
    }

    /** Nanoseconds by which the event loop is overdue; zero or less if it is on time. Any thread. */
    long awayNs() {
        return clock.monotonicNs() - beatDueNs - LATE_NS;
    }

    /** True if others may append to the stripes here without our knowledge. Any thread. */
    boolean isOusted() {
        return connector.isTaken();
    }
}
