package dev.tidemark.read;

import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.FollowerClaims;
import dev.tidemark.stream.FollowerWait;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.function.BooleanSupplier;

/**
 * Lets a shard's deletions and erasures wait for live followers, by their {@link FollowerClaims}. A follower needs a
 * moment to fetch an acknowledged event, and a parked one needs several calls. Any event loop.
 */
public final class LiveFollowers implements FollowerWait {
    /** Longest wait of a removal, and the time for which a claim outlasts its follower's last call. */
    public static final long WAIT_MS_MAX = 5_000;

    /** Time after a take-over in which the followers' calls find the new owner. */
    private static final long RETURN_MS = 1_000;

    private static final long BRIEF_MS = 500;
    private static final long POLL_MS_MAX = 20;

    private final EventLoop.Current loops;
    private final Clock clock;

    /** Monotonic time from which all live followers have their claims here. */
    private volatile long knownNs;

    /** True while a node may have followers whose calls haven't found this owner. */
    private volatile BooleanSupplier mayBeUnknown = () -> false;

    LiveFollowers(EventLoop.Current loops, Clock clock) {
        this.loops = loops;
        this.clock = clock;
        knownNs = clock.monotonicNs();
    }

    /**
     * Reports that the shard has just come to this node, so that its followers still call the last owner.
     *
     * @param hasNodeOutOfTouch true while a node may return at any moment, with followers that have no claim here
     */
    public void takenOver(BooleanSupplier hasNodeOutOfTouch) {
        mayBeUnknown = hasNodeOutOfTouch;
        knownNs = clock.monotonicNs() + RETURN_MS * 1_000_000;
    }

    /** Leases the claim of a follower whose call may wait so long. Call {@link #responded} at the end of that call. */
    public FollowerClaims.Claim claim(LiveStream stream, long follower, long waitMs) {
        return stream.claims().lease(follower, clock.monotonicNs(), (waitMs + WAIT_MS_MAX) * 1_000_000);
    }

    /** Keeps a claim for the time that its follower may need for its next call. */
    public void responded(FollowerClaims.Claim claim) {
        claim.leaseUntil(clock.monotonicNs() + WAIT_MS_MAX * 1_000_000);
    }

    @Override
    public boolean mayExist(LiveStream stream) {
        long nowNs = clock.monotonicNs();
        return nowNs - knownNs < 0
                || mayBeUnknown.getAsBoolean()
                || !stream.claims().isEmpty(nowNs);
    }

    @Override
    public Future<Void> await(LiveStream stream) {
        if (!mayExist(stream)) {
            return Future.succeededFuture();
        }
        Promise<Void> delivered = Promise.promise();
        long round = stream.claims().beginRound();
        stream.wakeFollowers();
        // The followers of a node that is just returning get time to make their claims.
        poll(
                stream,
                round,
                clock.monotonicNs() + WAIT_MS_MAX * 1_000_000,
                mayBeUnknown.getAsBoolean() ? RETURN_MS : 1,
                delivered);
        return delivered.future();
    }

    @Override
    public Future<Void> briefly(Future<Void> removal) {
        Promise<Void> first = Promise.promise();
        EventLoop loop = loops.loop();
        Runnable cancel = loop.schedule(BRIEF_MS, first::tryComplete);
        removal.onComplete(ended -> loop.post(() -> {
            cancel.run();
            first.tryComplete();
        }));
        return first.future();
    }

    private void poll(LiveStream stream, long round, long untilNs, long pauseMs, Promise<Void> delivered) {
        loops.loop().schedule(pauseMs, () -> {
            long nowNs = clock.monotonicNs();
            if (nowNs - untilNs >= 0 || (nowNs - knownNs >= 0 && stream.claims().haveReached(round, nowNs))) {
                delivered.complete();
            } else {
                poll(stream, round, untilNs, Math.min(POLL_MS_MAX, pauseMs + 1), delivered);
            }
        });
    }
}
