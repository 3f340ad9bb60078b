package dev.tidemark.shard.state;

import dev.tidemark.event.StoredFormat;
import dev.tidemark.livelog.LiveLog;
import dev.tidemark.livelog.redis.PrefixOwner;
import dev.tidemark.shard.Machine;
import dev.tidemark.shard.recovery.Evidence;
import dev.tidemark.tier.ReservationCopy;
import dev.tidemark.tier.Term;
import dev.tidemark.tier.TierOwner;
import io.vertx.core.Future;

/**
 * Compares the reservation in Redis with its copy in the tier, during a take-over. The comparison detects a loss,
 * refuses a run of Redis that the shard has left, and waits out the lease of an owner on another primary. The steps
 * never overlap; any thread reads.
 *
 * <p>The shard has <i>left</i> a run of Redis once an owner has moved from it to another primary. A <i>listing</i> is
 * one of the tier's claims, and shows the copy too.
 */
final class CopyCheck {
    private final Machine machine;
    private final LiveLog liveLog;
    private final ReservationCopies copies;
    private final boolean isUnsafe;

    /** The reservation that Redis has. */
    private volatile LastReservation found = LastReservation.of("", "", 0);

    /** The copy in the listing that followed this owner's claim. */
    private volatile ReservationCopy copy = ReservationCopy.NONE;

    /** Completes when no earlier owner can still serve on another primary. */
    private volatile Future<?> leaseEnded = Future.succeededFuture();

    /** True if the last owner has ended its term in the tier, so that no owner serves. */
    private volatile boolean isAfterStop;

    private volatile boolean isOnLeftRun;

    /**
     * @param isUnsafe {@code cluster.unsafe_takeover}: other owners' copies are still compared, but this owner stores
     *     none, never waits, and refuses no run
     */
    CopyCheck(Machine machine, LiveLog liveLog, ReservationCopies copies, boolean isUnsafe) {
        this.machine = machine;
        this.liveLog = liveLog;
        this.copies = copies;
        this.isUnsafe = isUnsafe;
    }

    /**
     * Reads Redis's run and clock, and combines them with the reservation.
     *
     * @param reserved the text of the reservation
     */
    Future<?> readRedis(Future<String> reserved) {
        Future<String> run = liveLog.ends().runIds();
        Future<Long> redisMs = liveLog.timeMs();
        return Future.all(reserved, run, redisMs).andThen(read -> {
            if (read.succeeded()) {
                found = LastReservation.of(reserved.result(), run.result(), redisMs.result());
                copies.follow(found);
                beginCopiesIf(found.additions().isCopied());
            }
        });
    }

    private void beginCopiesIf(boolean hasFormat) {
        if (hasFormat && !isUnsafe) {
            copies.begin();
        }
    }

    /** True if only the tier can show that this primary hasn't been replaced. */
    boolean needsTier() {
        return copies.hasBegun() && liveLog.replicas().isLagging();
    }

    /**
     * Checks the listing that precedes this owner's claim. A claim from a run that the shard has left would end the
     * rightful owner's term.
     */
    void beforeClaim(TierOwner listed) {
        // If the newest claim is this owner's own, from an earlier attempt, keep what that attempt has found.
        isAfterStop = listed.isNewestAStop() || (isAfterStop && listed.isNewestOurs());
        refuseLeftRun(listed.newestCopy());
    }

    /**
     * Checks the listing that follows this owner's claim, and records the run of Redis in the tier if that run is new.
     */
    Future<Void> afterClaim(Term ours, Term.Listed listed) {
        refuseLeftRun(listed.copy());
        beginCopiesIf(listed.format() >= StoredFormat.TERMS);
        copy = listed.copy();
        // An earlier owner may still serve on another primary. Wait as long as the longest possible lease before this
        // owner serves.
        if (!isUnsafe && !isAfterStop && found.mayHaveRival(copy)) {
            leaseEnded = machine.vertx().timer(PrefixOwner.LEASE_MS_MAX);
        }
        return copies.follow(found, copy, ours, isAfterStop);
    }

    private void refuseLeftRun(ReservationCopy newest) {
        if (!isAfterStop && !isUnsafe && copies.isRefusedBy(newest)) {
            isOnLeftRun = true;
            throw ReservationCopies.leftRun();
        }
    }

    boolean isOnLeftRun() {
        return isOnLeftRun;
    }

    /** True if the tier has a reservation that Redis lacks, or if the last owner has ended before it had checked for a loss. */
    boolean seesLoss() {
        return found.isOlderThan(copy) || found.additions().isUnchecked();
    }

    /**
     * Adds the comparison's result to the evidence: whether a loss is suspected, and a bound for earlier owners' ids.
     * Completes once no earlier owner can still serve on another primary.
     */
    Future<Evidence.Claims> addTo(Evidence.Claims claims) {
        return leaseEnded.map(new Evidence.Claims(
                claims.epochInRedis(),
                claims.epochInTier(),
                claims.doubted() || seesLoss(),
                claims.tierIsWhole(),
                copies.hasBegun() ? found.idsBelowMs(copy, machine.clock().wallMs()) : copy.highMs()));
    }
}
