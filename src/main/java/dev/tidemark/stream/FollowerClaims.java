package dev.tidemark.stream;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The progress of one stream's live followers, for which a removal of events waits. Any thread.
 *
 * <p>Each feed, relay and parking has one <i>claim</i> for all its subscribers. A removal begins a new <i>round</i>,
 * and wakes the followers. Each then finds that it has all events, at once or after fetching some, and records the
 * round in which it began to look. Rounds stand in for positions, which don't order the arrivals of several stripes.
 *
 * <p>A relay or a parking may be on a node that dies, so its claim is a lease.
 */
public final class FollowerClaims {
    /** The follower of a call that makes no claim. */
    public static final long NOBODY = 0;

    // Changed under this object's lock.
    private final List<Claim> claims = new ArrayList<>(0);
    private volatile long round;

    /** The progress of one follower. */
    public final class Claim {
        private final long follower;
        private volatile long reached;
        private volatile long sent;
        private volatile long untilNs;

        private Claim(long follower) {
            this.follower = follower;
        }

        /** The present round. Take it before looking at the stream. */
        public long round() {
            return round;
        }

        /** Records that the follower has all events that the stream had in a round. */
        public void reach(long seenIn) {
            reached = seenIn;
        }

        /** Like {@link #reach}, for events that are still on their way. They count from {@link #confirm} on. */
        public void send(long seenIn) {
            sent = seenIn;
        }

        /** Records that the follower has taken the last response, because its next call has come. */
        public void confirm() {
            reached = Math.max(reached, sent);
        }

        /** Records that the follower may lack events again, whatever it had before. */
        public void fallBehind() {
            reached = 0;
        }

        /** Sets the monotonic time at which the lease ends. */
        public void leaseUntil(long ns) {
            untilNs = ns;
        }

        public void release() {
            synchronized (FollowerClaims.this) {
                claims.remove(this);
            }
        }

        private boolean hasLapsed(long nowNs) {
            return follower != NOBODY && nowNs - untilNs >= 0;
        }
    }

    /** Makes an id that no other follower in a cluster has. All ids have the same length on the wire. */
    public static long newFollower() {
        return ThreadLocalRandom.current().nextLong(1L << 60, 1L << 61);
    }

    /** Adds a claim that holds until its release. */
    public synchronized Claim add() {
        Claim claim = new Claim(NOBODY);
        claims.add(claim);
        return claim;
    }

    /** Finds or adds a follower's claim, and lets it hold for a time. The claim of {@link #NOBODY} has no effect. */
    public synchronized Claim lease(long follower, long nowNs, long forNs) {
        if (follower == NOBODY) {
            return new Claim(NOBODY);
        }
        dropLapsed(nowNs);
        for (Claim known : claims) {
            if (known.follower == follower) {
                known.leaseUntil(nowNs + forNs);
                return known;
            }
        }
        Claim claim = new Claim(follower);
        claim.leaseUntil(nowNs + forNs);
        claims.add(claim);
        return claim;
    }

    /** Ends a follower's lease, if it has one. */
    public synchronized void release(long follower) {
        claims.removeIf(claim -> follower != NOBODY && claim.follower == follower);
    }

    private void dropLapsed(long nowNs) {
        claims.removeIf(claim -> claim.hasLapsed(nowNs));
    }

    public synchronized boolean isEmpty(long nowNs) {
        dropLapsed(nowNs);
        return claims.isEmpty();
    }

    /** Begins a round, and returns its number. */
    public synchronized long beginRound() {
        long next = round + 1;
        round = next;
        return next;
    }

    /** True if all followers have the events that the stream had when a round began. */
    public synchronized boolean haveReached(long begun, long nowNs) {
        dropLapsed(nowNs);
        return claims.stream().allMatch(claim -> claim.reached >= begun);
    }
}
