package dev.tidemark.keeper.stripe;

import dev.tidemark.event.Event;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.LiveLogPage;
import dev.tidemark.livelog.LiveLogState;
import dev.tidemark.livelog.StripeAppender;
import dev.tidemark.livelog.StripeAppender.ExpectedEntry;
import io.vertx.core.Future;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prepares a stripe's Redis key for a fence: verifies that the key belongs to this stripe, and starts the {@link Mint},
 * the generator of ids, above the key's last id. Usually that is all. On the keeper's event loop.
 *
 * <p>Another program may have added an entry whose id is far in the future, say next year. Redis would refuse all lower
 * ids, and continuing above it would date all new events next year. So such entries are moved to quarantine, and the
 * key's last id is set back to a fence. In this class, <i>ours</i> means written by a keeper, and {@code there} is the
 * key's state in Redis.
 */
final class LastIdRepair {
    private static final Logger LOG = LoggerFactory.getLogger(LastIdRepair.class);
    /**
     * If a foreign entry is at most this far ahead of the expected time, new ids simply continue above it. Such an
     * entry has Redis's time, and clocks differ a little.
     */
    private static final long AHEAD_MS = 10_000;
    /**
     * Maximum time by which one of Tidemark's entries can be ahead of the expected time. A data directory may be older
     * than Redis, but not by that much.
     */
    private static final long OURS_AHEAD_MS_MAX = 86_400_000;

    private final StripeContext context;
    private final StripeAppender appender;
    private final Mint mint;
    private final long expectedMs;
    private final ExpectedEntry expected;

    /**
     * @param expectedMs latest time of our ids, as far as is known here
     * @param expected an entry that the key must have if it is this stripe's
     */
    LastIdRepair(StripeContext context, StripeAppender appender, Mint mint, long expectedMs, ExpectedEntry expected) {
        this.context = context;
        this.appender = appender;
        this.mint = mint;
        this.expectedMs = Math.max(expectedMs, mint.last().ms());
        this.expected = expected;
    }

    /** Starts the mint above the key's last id. Creates the key if there is none. Returns the state that was found. */
    Future<LiveLogState> startAbove() {
        return ownState().compose(there -> {
            Position highest = highest(there);
            // The last id is far ahead. Before continuing above it, find out which entries are a keeper's.
            if (highest.ms() > expectedMs + AHEAD_MS) {
                return newestOfOurs(Position.MAX).compose(ours -> startAbove(there, ours));
            }
            mint.startAfter(highest);
            return there.exists()
                    ? Future.succeededFuture(there)
                    : appender.create(context.stripe).map(there);
        });
    }

    /** The state of this stripe's own key. A foreign key under its name is moved aside first. */
    private Future<LiveLogState> ownState() {
        Future<StripeAppender.Displaced> verified = appender.verifyKey(context.stripe, expected);
        // Redis runs the commands in order, so both share a round trip.
        Future<LiveLogState> state = appender.state(context.stripe);
        return verified.compose(displaced -> {
            if (!displaced.to().isEmpty()) {
                context.loop.counters.quarantined.add(displaced.entries());
                LOG.warn(
                        "stripe {}: its key in Redis held {} entries of {}; they are in {} now",
                        context.stripe,
                        displaced.entries(),
                        displaced.mark().isEmpty() ? "others" : displaced.mark(),
                        displaced.to());
            }
            return state;
        });
    }

    private static Position highest(LiveLogState there) {
        return Position.max(there.lastGenerated(), there.last());
    }

    /**
     * Handles a key whose last id is far ahead: continues above it if that is plausible, and otherwise resets the key.
     *
     * @param ours the newest entry that a keeper may have written
     */
    private Future<LiveLogState> startAbove(LiveLogState there, Position ours) {
        // The key is `foreign` if its newest entry isn't a keeper's. Otherwise the high id may come from an earlier
        // process, which gets much more tolerance.
        boolean foreign = there.last().isAfter(ours);
        long aheadMs = foreign ? AHEAD_MS : OURS_AHEAD_MS_MAX;
        if (highest(there).ms() <= Math.max(expectedMs, ours.ms()) + aheadMs) {
            mint.startAfter(highest(there));
            return Future.succeededFuture(there);
        }
        LOG.warn("stripe {}: others put its position to {}; it is put back", context.stripe, highest(there));
        // Continuing above that id would put all new events far into the future. So move the entries after ours to
        // quarantine, and set the key's last id to a fence just above ours.
        mint.startAfter(ours);
        return context.quarantine(appender, ours, /* everything= */ true)
                .compose(clean -> appender.restorePosition(context.stripe, ours, mint.fence(0)))
                .compose(restored -> appender.state(context.stripe));
    }

    /** The newest entry that a keeper may have written; {@link Position#ZERO} if there is none. */
    private Future<Position> newestOfOurs(Position before) {
        return appender.rangeReverse(context.stripe, before, Position.ZERO, StripeContext.PAGE)
                .compose(page -> {
                    Position found = newestOfOurs(page);
                    return found.equals(Position.ZERO) && page.full()
                            ? newestOfOurs(page.last())
                            : Future.succeededFuture(found);
                });
    }

    private Position newestOfOurs(LiveLogPage page) {
        return page.events().stream()
                .map(Event::entry)
                .filter(entry -> EventId.fits(entry) && entry.ms() <= expectedMs + OURS_AHEAD_MS_MAX)
                .findFirst()
                .orElse(Position.ZERO);
    }
}
