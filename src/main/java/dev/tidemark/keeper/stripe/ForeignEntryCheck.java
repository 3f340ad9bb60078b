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
 * Finds changes that others make to one stripe's key. A look costs Redis next to nothing: the number of entries is compared with the
 * ordinals of the first and the last one. The live log is searched for foreign entries only if there are more entries than ordinals, or if
 * the first or last entry is foreign. Foreign entries go to quarantine. If unfolded events are gone, the rest is folded at once. On the
 * keeper's event loop.
 */
public final class ForeignEntryCheck {
    private static final Logger LOG = LoggerFactory.getLogger(ForeignEntryCheck.class);
    /**
     * Pause after a search that found nothing. A count that differs again within this time is ignored, because refused appends leave out
     * ordinals, too.
     */
    private static final long FRUITLESS_NS = 60_000_000_000L;

    private final StripeContext context;
    private final StripeMemory memory;
    private final VoidedOrdinals voided;
    /** Number of entries minus number of ordinals, at the last look. */
    private long surplus;
    /** Number of refused ordinals that the archive accounted for before the last look, which already found them missing. */
    private long voidedSeen;

    /** True once a look has found the ordinal missing that stands for a loss. */
    private boolean hasSeenFreeOrdinal;

    private boolean looking;
    private long searchAtNs;

    ForeignEntryCheck(StripeContext context, StripeMemory memory, VoidedOrdinals voided) {
        this.context = context;
        this.memory = memory;
        this.voided = voided;
        this.searchAtNs = context.clock.monotonicNs();
    }

    /**
     * Looks at the key, unless a look is under way. True if the stripe must be fenced again, because the key is gone or had a higher
     * position.
     */
    Future<Boolean> look(StripeAppender appender) {
        if (looking) {
            return Future.succeededFuture(false);
        }
        looking = true;
        long seen = voided.archivedCount();
        long lastOrdinal = memory.lastOrdinal();
        return appender.census(context.stripe)
                .compose(census -> {
                    if (!memory.isOpen()) {
                        // The stream has become idle or was deleted meanwhile, so its key is rightly gone.
                        return Future.succeededFuture(false);
                    }
                    boolean more = census.surplus() > surplus && context.clock.monotonicNs() - searchAtNs >= 0;
                    if (census.exists() && (census.hasForeignEnd() || more)) {
                        return search(appender);
                    }
                    return hasLess(appender, census, lastOrdinal).map(less -> {
                        if (less && context.published.isReachable) {
                            memory.foldSoon();
                        }
                        return !census.exists();
                    });
                })
                .onComplete(looked -> {
                    looking = false;
                    voidedSeen = looked.succeeded() ? seen : voidedSeen;
                });
    }

    /**
     * True if events that aren't folded are gone.
     *
     * @param lastOrdinal the newest acknowledged one before the census
     */
    private Future<Boolean> hasLess(StripeAppender appender, LiveLogCensus census, long lastOrdinal) {
        if (!census.exists()) {
            LOG.warn("stripe {}: others removed its key, or put another in its place", context.stripe);
            return Future.succeededFuture(lastOrdinal > memory.archivedOrdinal());
        }
        // Ordinals of refused appends that the last look may not have found missing.
        long leftOut = voided.count() + voided.archivedCount() - voidedSeen;
        long free = memory.losses().freeOrdinal();
        if (!hasSeenFreeOrdinal && census.firstOrdinal() < free && free < census.lastOrdinal()) {
            hasSeenFreeOrdinal = true;
            leftOut++;
        }
        boolean fewer = census.surplus() < surplus - leftOut;
        surplus = Math.min(surplus, census.surplus());
        if (fewer || !lacksAnEnd(census, lastOrdinal)) {
            return Future.succeededFuture(fewer);
        }
        // The fold tells the keeper of W before it trims, but that news may still wait on this loop. After one more
        // answer of Redis it has come.
        return appender.census(context.stripe).map(later -> lacksAnEnd(census, lastOrdinal));
    }

    /** True if the live log began behind the oldest unfolded event, or ended before the newest one. */
    private boolean lacksAnEnd(LiveLogCensus census, long lastOrdinal) {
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

    /** Moves foreign entries to quarantine. True if one of them was above the newest entry of ours. */
    private Future<Boolean> search(StripeAppender appender) {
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
     * Visits the stripes of one keeper, a few at a time.
     *
     * @param <S> a stripe
     */
    public static final class Rounds<S> {
        private static final long LOOK_NS = 100_000_000;
        private static final int STRIPES_A_LOOK = 5;
        /** Most looks at once after a pause: Redis has others to answer, too. */
        private static final long LOOKS_MAX = 5;
        /** Shortest time between the starts of two rounds. */
        private static final long ROUND_NS_MIN = 2_000_000_000;

        private final Clock clock;
        private final Collection<S> stripes;
        private final Consumer<S> look;
        private final Deque<S> round = new ArrayDeque<>();
        private long lookedNs;
        private long roundAtNs;

        /**
         * @param stripes a live view of the keeper's stripes
         * @param look checks one stripe
         */
        public Rounds(Clock clock, Collection<S> stripes, Consumer<S> look) {
            this.clock = clock;
            this.stripes = stripes;
            this.look = look;
            this.lookedNs = clock.monotonicNs();
            this.roundAtNs = lookedNs + ROUND_NS_MIN;
        }

        public void tick() {
            long nowNs = clock.monotonicNs();
            long looks = Math.min(LOOKS_MAX, (nowNs - lookedNs) / LOOK_NS);
            lookedNs = looks == LOOKS_MAX ? nowNs : lookedNs + looks * LOOK_NS;
            if (round.isEmpty() && nowNs - roundAtNs >= 0) {
                round.addAll(stripes);
                roundAtNs = nowNs + ROUND_NS_MIN;
            }
            for (int i = 0; i < looks * STRIPES_A_LOOK && !round.isEmpty(); i++) {
                look.accept(round.remove());
            }
        }
    }
}
