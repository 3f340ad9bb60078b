package dev.tidemark.shard.state;

import dev.tidemark.livelog.LiveLog;
import dev.tidemark.livelog.redis.PrefixOwner;
import dev.tidemark.shard.Machine;
import dev.tidemark.shard.recovery.Evidence;
import dev.tidemark.tier.ReservationCopy;
import dev.tidemark.tier.Term;
import dev.tidemark.tier.TierOwner;
import io.vertx.core.Future;

/**
 * Compares the id reservation in Redis with its copy in the tier ({@link ReservationCopies}), during a take-over. The
 * copy is stored next to the tier's claims, so each listing of the claims shows it. The comparison can find three
 * things:
 *
 * <ul>
 *   <li>The copy has a higher number than the reservation. Redis has then lost writes, and perhaps events.
 *   <li>The copy shows that the shard has <i>left</i> this run of Redis: an earlier owner has moved from it to another
 *       primary. This Redis is outdated, even after a restart, and the take-over fails.
 *   <li>An earlier owner may still serve on another primary. The take-over then waits until that owner's lease is over.
 * </ul>
 *
 * <p>The take-over calls {@link #readRedis}, then {@link #beforeClaim} and {@link #afterClaim} in each attempt to claim
 * the tier, and {@link #addTo} for the result. The steps never overlap; any thread reads.
 */
final class CopyCheck {
    private final Machine machine;
    private final LiveLog liveLog;
    private final ReservationCopies copies;
    private final boolean isUnsafe;
    private final ConfirmedRedis confirmed;

    /** True unless Sentinels or a Redis Cluster lead all nodes to the same primary. */
    private final boolean hasFixedAddress;

    /** The reservation that Redis has. */
    private volatile LastReservation found = LastReservation.of("", "", 0);

    /** The tier's copy, as listed after this owner has stored its claim; {@code NONE} until then. */
    private volatile ReservationCopy copy = ReservationCopy.NONE;

    /** Completes when no earlier owner can still serve on another primary. */
    private volatile Future<?> leaseEnded = Future.succeededFuture();

    /** True if the tier's newest claim before this owner's was the marker of a clean stop, so that no owner serves. */
    private volatile boolean isAfterStop;

    private volatile boolean isOnLeftRun;

    /** True if the operator has confirmed that no other primary serves. */
    private volatile boolean isConfirmed;

    /**
     * @param ownership with {@code cluster.unsafe_takeover}, other owners' copies are still compared, but this owner
     *     stores none, never waits, and refuses no run
     */
    CopyCheck(
            Machine machine,
            LiveLog liveLog,
            ReservationCopies copies,
            LiveLogParts.OwnershipSettings ownership,
            boolean hasFixedAddress) {
        this.hasFixedAddress = hasFixedAddress;
        this.machine = machine;
        this.liveLog = liveLog;
        this.copies = copies;
        isUnsafe = ownership.isUnsafe();
        confirmed = ownership.confirmed();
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
                isConfirmed = confirmed.covers(run.result());
                if (!isUnsafe) {
                    copies.begin();
                }
                copies.follow(found);
            }
        });
    }

    /**
     * True if this owner must not serve before it has its own claim in the tier, because a replica lags. That replica
     * may have been promoted, and only the tier would show an owner that serves there.
     */
    boolean needsTier() {
        return copies.hasBegun() && liveLog.replicas().isLagging();
    }

    /**
     * Checks the tier's listing before this owner stores its claim, and throws if the shard has left this run of Redis.
     * The claim would otherwise shut out the rightful owner, which serves on the newer primary.
     */
    void beforeClaim(TierOwner listed) {
        // If the newest claim is this owner's own, from an earlier attempt, keep what that attempt has found.
        isAfterStop = listed.isNewestAStop() || (isAfterStop && listed.isNewestOurs());
        refuseLeftRun(listed.newestCopy());
    }

    /**
     * Checks the listing that follows this owner's claim, and records the run of Redis in the tier if that run is new.
     */
    Future<Void> afterClaim(Term ours, ReservationCopy newest) {
        refuseLeftRun(newest);
        copy = newest;
        // An earlier owner may still serve on another primary. Wait as long as the longest possible lease before this
        // owner serves.
        if (!isUnsafe && !isAfterStop && found.mayHaveRival(copy)) {
            leaseEnded = machine.vertx().timer(PrefixOwner.LEASE_MS_MAX);
        }
        return copies.follow(found, copy, ours, isAfterStop);
    }

    private void refuseLeftRun(ReservationCopy newest) {
        if (!isAfterStop
                && !isUnsafe
                && (copies.isRefusedBy(newest)
                        || (hasFixedAddress && !isConfirmed && found.mayBeReplacedPrimary(newest)))) {
            isOnLeftRun = true;
            throw ReservationCopies.leftRun();
        }
    }

    /** See {@link LastReservation#onPresentRun}. */
    String onPresentRun(String reserved) {
        return found.onPresentRun(reserved);
    }

    boolean isOnLeftRun() {
        return isOnLeftRun;
    }

    /**
     * True if Redis may have lost events. Either the tier has a newer reservation than Redis, or the previous owner
     * ended after a failover before all its stripes had checked for a loss.
     */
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
