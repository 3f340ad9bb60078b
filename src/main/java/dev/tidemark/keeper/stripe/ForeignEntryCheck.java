package dev.tidemark.keeper.stripe;

import dev.tidemark.event.id.OrdinalSet;
import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.LiveLogCensus;
import dev.tidemark.livelog.StripeAppender;
import dev.tidemark.runtime.Clock;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects changes that other programs make to one stripe's key. On the keeper's event loop.
 *
 * <p>A check begins with a cheap request, the <i>census</i>. It returns the number of entries, and the ordinals of the
 * first and the last one. Usually these agree: 10 entries, with the ordinals 1 to 10. Otherwise:
 *
 * <ul>
 *   <li>If there are too many entries, or the first or last one is foreign, the whole key is searched. Foreign entries
 *       are moved to quarantine.
 *   <li>If unfolded events are gone, memory has their only copy, and is folded at once.
 * </ul>
 */
public final class ForeignEntryCheck {
    private static final Logger LOG = LoggerFactory.getLogger(ForeignEntryCheck.class);
    /**
     * Pause after a search that found no foreign entry. Within this time, a count that is too high causes no new
     * search. The count can mislead, because refused appends leave out ordinals.
     */
    private static final long FRUITLESS_NS = 60_000_000_000L;

    private final StripeContext context;
    private final StripeMemory memory;
    private final VoidedOrdinals voided;
    /**
     * The <i>surplus</i> is the number of entries minus the number of ordinals from the first entry to the last.
     * Entries 5, 6 and 8 give -1, and a foreign entry between them makes it 0. So a rising surplus suggests a foreign
     * entry, and a falling one a removed entry.
     *
     * <p>This field is the value to compare with: the lowest surplus since the last search. The surplus also falls for
     * ordinals that never had an entry. The next two fields record which of those ordinals are already counted in this
     * value.
     */
    private long surplus;
    /**
     * Number of void ordinals that were archived before the last check. That check has already counted them as missing.
     */
    private long voidedSeen;

    /**
     * True once a check has counted the <i>free ordinal</i>: the one that the stripe's opening has skipped, to stand
     * for a possible loss.
     */
    private boolean hasSeenFreeOrdinal;

    private boolean isChecking;

    /** Earliest monotonic time at which a risen surplus leads to a search. */
    private long searchAtNs;

    ForeignEntryCheck(StripeContext context, StripeMemory memory, VoidedOrdinals voided) {
        this.context = context;
        this.memory = memory;
        this.voided = voided;
        this.searchAtNs = context.clock.monotonicNs();
    }

    /**
     * Checks the key, unless a check is in progress. True if the stripe must be fenced again: the key is gone, or a
     * foreign entry lay above the stripe's newest one.
     */
    Future<Boolean> checkKey(StripeAppender appender) {
        if (isChecking) {
            return Future.succeededFuture(false);
        }
        isChecking = true;
        long seen = voided.archivedCount();
        long lastOrdinal = memory.lastOrdinal();
        return appender.census(context.stripe)
                .compose(census -> {
                    if (!memory.isOpen()) {
                        // The stream has become idle or was deleted meanwhile, so a missing key is expected.
                        return Future.succeededFuture(false);
                    }
                    boolean more = census.surplus() > surplus && context.clock.monotonicNs() - searchAtNs >= 0;
                    if (census.exists() && (census.hasForeignEnd() || more)) {
                        return search(appender);
                    }
                    return lacksUnfolded(appender, census, lastOrdinal).map(less -> {
                        if (less && context.published.isReachable) {
                            memory.foldSoon();
                        }
                        return !census.exists();
                    });
                })
                .onComplete(checked -> {
                    isChecking = false;
                    voidedSeen = checked.succeeded() ? seen : voidedSeen;
                });
    }

    /**
     * True if Redis lacks events that aren't folded.
     *
     * @param lastOrdinal the newest acknowledged ordinal before the census
     */
    private Future<Boolean> lacksUnfolded(StripeAppender appender, LiveLogCensus census, long lastOrdinal) {
        if (!census.exists()) {
            LOG.warn("stripe {}: others removed its key, or put another in its place", context.stripe);
            return Future.succeededFuture(lastOrdinal > memory.archivedOrdinal());
        }
        // `leftOut` is the amount by which the surplus may have fallen without any loss. It counts the void ordinals
        // that the last check may not have seen, and once the free ordinal.
        long leftOut = voided.count() + voided.archivedCount() - voidedSeen;
        long free = memory.losses().freeOrdinal();
        if (!hasSeenFreeOrdinal && census.firstOrdinal() < free && free < census.lastOrdinal()) {
            hasSeenFreeOrdinal = true;
            leftOut++;
        }
        boolean fewer = census.surplus() < surplus - leftOut;
        surplus = Math.min(surplus, census.surplus());
        // Done if entries are missing in the middle, or if both ends of the live log are as expected.
        if (fewer || !lacksAnEnd(census, lastOrdinal)) {
            return Future.succeededFuture(fewer);
        }
        // An end is missing, but the cause may be the fold's own trim. The fold reports a new watermark to the keeper
        // before it trims, yet that report may still be queued on this loop. The second census only serves to wait for
        // the report. Then the first census is judged again.
        return appender.census(context.stripe).map(later -> lacksAnEnd(census, lastOrdinal));
    }

    /** True if the live log began after the oldest unfolded event, or ended before the newest one. */
    private boolean lacksAnEnd(LiveLogCensus census, long lastOrdinal) {
        // Ordinals that Redis needn't have: archived ones, void ones and the free one. `unfolded` is the first other
        // ordinal.
        OrdinalSet needless = OrdinalSet.through(memory.archivedOrdinal());
        needless.addAll(voided.all());
        if (memory.losses().freeOrdinal() > 0) {
            needless.add(memory.losses().freeOrdinal());
        }
        long unfolded = needless.through() + 1;
        boolean oldestGone = census.length() > 0 && census.firstOrdinal() > unfolded;
        boolean newestGone = census.lastOrdinal() < lastOrdinal && lastOrdinal >= unfolded;
        return oldestGone || newestGone;
    }

    /** Moves foreign entries to quarantine. True if one of them was above the stripe's newest entry. */
    private Future<Boolean> search(StripeAppender appender) {
        // With `false`, only entries that don't look like a keeper's are moved.
        return context.quarantine(appender, Position.ZERO, false).compose(highest -> {
            if (highest.equals(Position.ZERO)) {
                searchAtNs = context.clock.monotonicNs() + FRUITLESS_NS;
            } else {
                LOG.warn("stripe {}: entries of others are put to quarantine", context.stripe);
            }
            return appender.census(context.stripe).map(census -> {
                surplus = census.surplus();
                return highest.isAfter(memory.lastEntry());
            });
        });
    }

    /**
     * Checks the stripes of one keeper in rotation, a few at a time.
     *
     * @param <S> a stripe
     */
    public static final class Rounds<S> {
        /** Interval between two batches of checks. A batch has {@link #BATCH_STRIPES} stripes. */
        private static final long BATCH_INTERVAL_NS = 100_000_000;

        private static final int BATCH_STRIPES = 5;
        /**
         * Maximum number of batches of checks that are made up after a pause, so that Redis can serve other requests
         * too.
         */
        private static final long BATCHES_MAX = 5;
        /** Shortest time between the starts of two rounds. */
        private static final long ROUND_NS_MIN = 2_000_000_000;

        private final Clock clock;
        private final Collection<S> stripes;
        private final Consumer<S> check;
        private final Deque<S> round = new ArrayDeque<>();
        private long checkedNs;
        private long roundAtNs;

        /**
         * @param stripes a live view of the keeper's stripes
         * @param check checks one stripe
         */
        public Rounds(Clock clock, Collection<S> stripes, Consumer<S> check) {
            this.clock = clock;
            this.stripes = stripes;
            this.check = check;
            this.checkedNs = clock.monotonicNs();
            this.roundAtNs = checkedNs + ROUND_NS_MIN;
        }

        public void tick() {
            long nowNs = clock.monotonicNs();
            // Number of batches that are due. After a long pause, the batches beyond BATCHES_MAX are dropped.
            long checks = Math.min(BATCHES_MAX, (nowNs - checkedNs) / BATCH_INTERVAL_NS);
            checkedNs = checks == BATCHES_MAX ? nowNs : checkedNs + checks * BATCH_INTERVAL_NS;
            if (round.isEmpty() && nowNs - roundAtNs >= 0) {
                round.addAll(stripes);
                roundAtNs = nowNs + ROUND_NS_MIN;
            }
            for (int i = 0; i < checks * BATCH_STRIPES && !round.isEmpty(); i++) {
                check.accept(round.remove());
            }
        }
    }
}
