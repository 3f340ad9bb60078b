package dev.tidemark.livelog.redis;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.LiveLogException.Kind;
import dev.tidemark.runtime.Clock;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Request;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The replicas that must have an event before it is acknowledged ({@code redis.replicas}). Redis tells their number in answer to
 * {@code WAIT}. If there were too few for some seconds, they count as missing. Then events are acknowledged without them, or refused
 * ({@code redis.replicas_missing}). All connections share what is known. Any thread.
 *
 * <p>A primary that is cut off has no replicas either, and another node may write the same shard on its successor. So a shard goes on
 * without replicas only while most Sentinels name its primary.
 */
public final class Replicas {
    /** Time with too few replicas after which they count as missing. */
    private static final long MISSING_MS = 3_000;
    /** Time that replicas still get to follow a new primary. Clients have already waited for the failover then. */
    private static final long FOLLOW_MS = 1_000;
    /** Time that distant replicas get before Redis tells how many there are. */
    private static final long ANSWER_MS = 500;

    static final String CUT_OFF = "no majority of the Sentinels in redis.url names this primary, which may be cut off";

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
     * The question how many replicas have all that was written before. Redis answers when there are enough, or after a moment.
     *
     * @param silenceMsMax time without an answer after which the connection is closed
     */
    Request question(long silenceMsMax) {
        return Request.cmd(Command.WAIT).arg(asked()).arg(Math.min(ANSWER_MS, silenceMsMax / 2));
    }

    /** Number of replicas that {@link #question} waits for. The claim of a shard waits for one, even if events don't. */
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

    /** Takes the result of asking the Sentinels. */
    void voted(boolean forOurPrimary) {
        elected = forOurPrimary;
    }

    /** Takes an answer to {@link #question}; true if there are enough. */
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
        return enough;
    }

    /** Time for which replicas that are found lacking now have lacked already. */
    private long lackedMs() {
        if (counted < 0) {
            // Replicas that were missing from the start aren't about to come back.
            return MISSING_MS;
        }
        boolean wasAway = clock.monotonicNs() - countedNs >= TimeUnit.MILLISECONDS.toNanos(MISSING_MS);
        return wasAway ? MISSING_MS - FOLLOW_MS : 0;
    }

    /** True if a replica had everything at the last count. Then the loss of one Redis loses nothing. */
    public boolean haveAll() {
        return wanted > 0 && counted >= wanted;
    }

    /** True if Redis has had too few replicas for some seconds. */
    public boolean areMissing() {
        Long since = lackingSinceNs;
        return since != null && clock.monotonicNs() - since >= TimeUnit.MILLISECONDS.toNanos(MISSING_MS);
    }

    /** True if events are refused now, because replicas are missing. */
    public boolean refuseAppends() {
        return (refuses || mayBeCutOff()) && areMissing();
    }

    /** The exception for a write while replicas are missing. */
    LiveLogException refusal(Kind kind) {
        return new LiveLogException(kind, lack());
    }

    private String lack() {
        return "Redis has " + counted + " of " + wanted + " replicas (redis.replicas)"
                + (mayBeCutOff() ? ", and " + CUT_OFF : "");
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
