package dev.tidemark.livelog.redis;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.LiveLogException.Kind;
import dev.tidemark.runtime.Clock;
import io.vertx.core.Future;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Request;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The replicas that must have an event before it is acknowledged ({@code redis.replicas}). Redis reports their number in response to {@code WAIT}. If there
 * were too few for some seconds, they count as missing. Then events are acknowledged without them, or refused ({@code redis.replicas_missing}). All connections
 * share what is known. Any thread.
 *
 * <p>A primary that is cut off has no replicas either, and another node may write the same shard on its successor. So a shard continues without replicas only
 * while most Sentinels name its primary, and only once its {@link Witness} knows of that.
 */
public final class Replicas {
    /** Time with too few replicas after which they count as missing. */
    private static final long MISSING_MS = 3_000;
    /** Time that replicas still get to follow a new primary. Clients have already waited for the failover then. */
    private static final long FOLLOW_MS = 1_000;
    /** Time that distant replicas get before Redis reports how many there are. */
    private static final long WAIT_MS = 500;

    /** Time after which a replica that has disconnected is taken for removed, if {@code redis.replicas} doesn't need it. */
    private static final long REMOVED_MS = 600_000;

    static final String CUT_OFF = "no majority of the Sentinels in redis.url names this primary, which may be cut off";

    /** Reports to a shard's next owner, on whichever primary, that replicas may lack events. */
    public interface Witness {
        /** Called after each count of all replicas, and after each other one that finds too few. */
        void counted();

        /** True if events may be acknowledged without replicas. */
        boolean allowsAppends();
    }

    /** The commands of a connection that has just written. */
    interface Commands {
        /** The number of connected replicas; negative if Redis doesn't report that. */
        Future<Integer> connected();

        /** Waits a moment for so many replicas to have all writes, and returns their number. */
        Future<Integer> waitFor(int replicas);
    }

    private final int wanted;
    private final boolean refuses;
    private final boolean needsVote;
    private final Clock clock;
    /** Monotonic time since when Redis has too few replicas; null if there are enough. */
    private volatile @Nullable Long lackingSinceNs;

    /** Number at the last count; negative before the first. */
    private volatile int counted = -1;

    private volatile long countedNs;

    /** True if the Sentinels have named our primary since replicas began to lack, and still did when they were last asked. */
    private volatile boolean elected;

    private volatile @Nullable Witness witness;

    /** True if a replica lacked a write at the last count. Any replica may be promoted, also one that appends don't wait for. */
    private volatile boolean isLagging;

    // Written under this object's lock.
    /** Most replicas that were connected to this run of Redis at once. Known only with a witness. */
    private volatile int seen;

    private long allSeenNs;
    private long allAskedNs;

    /** @param needsVote true if Sentinels must agree before events are acknowledged without replicas */
    public Replicas(RedisSettings.Safety safety, boolean needsVote, Clock clock) {
        this.needsVote = needsVote;
        this.wanted = safety.replicas();
        this.refuses = safety.refusesWithout();
        this.clock = clock;
    }

    /** True if {@code redis.replicas} asks for any. */
    boolean areWanted() {
        return wanted > 0;
    }

    /**
     * The {@code WAIT} command that counts the replicas which have all earlier writes. Redis responds when there are enough, or after a moment.
     *
     * @param silenceMsMax time without a response after which the connection is closed
     */
    Request waitCommand(long silenceMsMax) {
        return waitCommand(asked(), silenceMsMax);
    }

    static Request waitCommand(int replicas, long silenceMsMax) {
        return Request.cmd(Command.WAIT).arg(replicas).arg(Math.min(WAIT_MS, silenceMsMax / 2));
    }

    /** From now on, all replicas count, and appends go on without them only if the witness allows that. */
    public void reportTo(Witness outsideRedis) {
        witness = outsideRedis;
    }

    boolean haveWitness() {
        return witness != null;
    }

    /** True if a replica lacked a write at the last count. */
    public boolean isLagging() {
        return isLagging;
    }

    /** The most replicas that this run of Redis is known to have had at once. */
    public int seen() {
        return seen;
    }

    /** Replaces the number of {@link #seen}: by 0 for a new run, or by the number that an earlier owner has seen. */
    public synchronized void expect(int replicas) {
        seen = replicas;
        allSeenNs = clock.monotonicNs();
    }

    /** Counts the replicas that have the writes of a connection. True if all have them; without a witness, if enough have. */
    Future<Boolean> count(Commands redis) {
        if (witness == null) {
            return redis.waitFor(asked()).map(this::counted);
        }
        return redis.connected().compose(connected -> {
            int expected = expected(connected);
            int present = toWaitFor(connected < 0 ? expected : connected);
            return (present == 0 ? Future.succeededFuture(0) : redis.waitFor(present)).map(count -> {
                isLagging = count < expected;
                if (counted(count)) {
                    report();
                }
                return count >= expected;
            });
        });
    }

    /** A wait holds up its connection, so a stalled replica that appends don't need is waited for only now and then. */
    private synchronized int toWaitFor(int connected) {
        long nowNs = clock.monotonicNs();
        if (isLagging && nowNs - allAskedNs < TimeUnit.MILLISECONDS.toNanos(MISSING_MS)) {
            return Math.min(connected, wanted);
        }
        allAskedNs = nowNs;
        return connected;
    }

    private synchronized int expected(int connected) {
        long nowNs = clock.monotonicNs();
        if (connected >= seen || (isAllowed() && nowNs - allSeenNs > TimeUnit.MILLISECONDS.toNanos(REMOVED_MS))) {
            seen = connected;
            allSeenNs = nowNs;
        }
        return Math.max(wanted, seen);
    }

    private boolean isAllowed() {
        Witness asked = witness;
        return asked == null || asked.allowsAppends();
    }

    /** Number of replicas that {@link #waitCommand} waits for. The claim of a shard waits for one, even if events don't. */
    int asked() {
        return Math.max(1, wanted);
    }

    /** True if the Sentinels should be asked now. */
    boolean isVoteDue() {
        return needsVote && counted < asked();
    }

    private boolean mayBeCutOff() {
        return isVoteDue() && !elected;
    }

    /** Records the Sentinels' vote. */
    void voted(boolean forOurPrimary) {
        elected = forOurPrimary;
    }

    /** Records a response to {@link #waitCommand}; true if there are enough replicas. */
    @CanIgnoreReturnValue
    boolean counted(int replicas) {
        boolean enough = replicas >= wanted;
        if (enough) {
            lackingSinceNs = null;
            elected = false;
        } else if (lackingSinceNs == null) {
            lackingSinceNs = clock.monotonicNs() - TimeUnit.MILLISECONDS.toNanos(lackedMs());
        }
        counted = replicas;
        countedNs = clock.monotonicNs();
        isLagging = replicas < Math.max(wanted, seen) && (isLagging || !enough);
        if (!enough) {
            report();
        }
        return enough;
    }

    private void report() {
        Witness present = witness;
        if (present != null) {
            present.counted();
        }
    }

    /** Time for which replicas that are found lacking now have lacked already. */
    private long lackedMs() {
        if (counted < 0) {
            // Replicas that were missing from the start aren't about to come back.
            return MISSING_MS;
        }
        boolean wasUnreachable = clock.monotonicNs() - countedNs >= TimeUnit.MILLISECONDS.toNanos(MISSING_MS);
        return wasUnreachable ? MISSING_MS - FOLLOW_MS : 0;
    }

    /** True if a replica had everything at the last count. Then the loss of one Redis loses nothing. */
    public boolean haveAll() {
        return wanted > 0 && counted >= wanted && !isLagging;
    }

    /** True if Redis has had too few replicas for some seconds. */
    public boolean areMissing() {
        Long since = lackingSinceNs;
        return since != null && clock.monotonicNs() - since >= TimeUnit.MILLISECONDS.toNanos(MISSING_MS);
    }

    /** True if events are refused now, because replicas are missing. */
    public boolean refuseAppends() {
        return areMissing() && (refuses || mayBeCutOff() || !isAllowed());
    }

    /** The exception for a write while replicas are missing. */
    LiveLogException refusal(Kind kind) {
        return new LiveLogException(kind, lack());
    }

    /** Describes the lack of replicas, from the first count that finds too few, even while writes still wait for them; otherwise empty. */
    String delay() {
        return lackingSinceNs == null ? "" : lack();
    }

    private String lack() {
        return "Redis has " + counted + " of " + wanted + " replicas (redis.replicas)"
                + (mayBeCutOff() ? ", and " + CUT_OFF : "")
                + (isAllowed() ? "" : ", and object storage hasn't recorded that");
    }

    /** A sentence for operators; empty if there are enough replicas. */
    public String trouble() {
        if (!areMissing()) {
            return "";
        }
        return lack()
                + (refuseAppends()
                        ? ": appends are refused until there are enough"
                        : ": appends are acknowledged without them, and folded at once");
    }
}
