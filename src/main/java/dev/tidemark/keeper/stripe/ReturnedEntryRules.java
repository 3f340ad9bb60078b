package dev.tidemark.keeper.stripe;

import dev.tidemark.catalog.StoredLoss;
import dev.tidemark.event.Event;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.ArchivedState.Archived;
import dev.tidemark.livelog.LiveLogState;
import dev.tidemark.livelog.StripeAppender;
import io.vertx.core.Future;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recognizes <i>returned entries</i>: lost entries that come back when Redis is restored from a backup. Immutable.
 *
 * <p>Example: Redis loses the entries 8 to 10. The stripe reports a gap, skips ordinal 8 for it, and gives 9 and 10 to
 * new events. Later, an operator restores a backup with the old entries 8 to 10. Readers and the fold would mistake
 * those for the new events. Only their ids differ: the new events lie above the gap. So a rule says: an entry with
 * ordinal 8 or higher, and an id up to the gap's end, is a returned one.
 *
 * <p>Returned entries are always the newest of their key, because each new connection removes them before it appends.
 *
 * @param excluded the rules; an entry is a returned one if any of them matches
 */
record ReturnedEntryRules(List<Excluded> excluded) {
    private static final Logger LOG = LoggerFactory.getLogger(ReturnedEntryRules.class);

    static final ReturnedEntryRules NONE = new ReturnedEntryRules(List.of());

    /**
     * One rule. It matches an entry with at least this ordinal, whose id is above {@code after} and at most
     * {@code through}.
     */
    record Excluded(long ordinal, Position after, Position through) {}

    /**
     * The rules that follow from the archive. The archive has all entries up to the watermark, so an entry there can't
     * have a higher ordinal than the archive's last one.
     */
    static ReturnedEntryRules of(Archived archived, int stripes) {
        // Example: the archive ends with ordinal 50 at W. Then an entry at or below W with ordinal 51 or higher is a
        // returned one. With one stripe, so is an entry below W with ordinal 50.
        ReturnedEntryRules unarchived = NONE.and(archived.lastOrdinal() + 1, archived.watermark());
        return stripes == 1 && archived.endOrdinal() > 0 && archived.watermark().isAfter(Position.ZERO)
                ? unarchived.and(archived.endOrdinal(), archived.watermark().previous())
                : unarchived;
    }

    /** Adds a rule: valid entries with this ordinal or a higher one lie above the position {@code above}. */
    ReturnedEntryRules and(long ordinal, Position above) {
        return and(new Excluded(ordinal, Position.ZERO, above));
    }

    /** Adds a rule: no valid entry lies between the two positions, whatever its ordinal. */
    ReturnedEntryRules andNoneBetween(Position after, Position through) {
        return and(new Excluded(1, after, through));
    }

    private ReturnedEntryRules and(Excluded more) {
        return new ReturnedEntryRules(
                Stream.concat(excluded.stream(), Stream.of(more)).toList());
    }

    boolean isReturned(long ordinal, Position entry) {
        return excluded.stream()
                .anyMatch(one -> ordinal >= one.ordinal && entry.isAfter(one.after) && !entry.isAfter(one.through));
    }

    /**
     * Adds a rule for the case of two losses in a row:
     *
     * <ol>
     *   <li>The events A and B, with the ordinals 8 and 9, are lost.
     *   <li>The new events C and D get the ordinals 9 and 10, and are lost too.
     *   <li>A backup brings back A and B, and they are archived.
     *   <li>A later backup brings back C and D. They lie above the watermark, so the rules of {@link #of} don't match.
     *       But C repeats the archived ordinal 9.
     * </ol>
     *
     * <p>The new rule matches all entries from the first such repeat to the end of the loss.
     *
     * @param unfolded the first entries above the watermark
     * @param loss the loss in the stream's record
     */
    ReturnedEntryRules andRepeats(List<Event> unfolded, Archived archived, StoredLoss loss) {
        return unfolded.stream()
                .filter(event -> event.id().isAfter(archived.watermark())
                        && event.id().isAfter(loss.from())
                        && event.ordinal() <= archived.endOrdinal()
                        && archived.accountsFor(event.ordinal()))
                .findFirst()
                .map(first -> andNoneBetween(first.entry().previous(), loss.through()))
                .orElse(this);
    }

    /** Moves the returned entries of a key to quarantine, and returns its state after that. On the keeper's event loop. */
    Future<LiveLogState> removeReturned(StripeContext context, StripeAppender appender, LiveLogState key) {
        // Skip the read if no rule covers the id of the newest entry. That entry's ordinal isn't known here, so ask
        // with MAX_VALUE, which is high enough for every rule.
        if (key.last().equals(Position.ZERO) || !isReturned(Long.MAX_VALUE, key.last())) {
            return Future.succeededFuture(key);
        }
        return oldestReturned(context, appender, Position.MAX, Position.MAX).compose(oldest -> {
            if (oldest.equals(Position.MAX)) {
                return Future.succeededFuture(key);
            }
            LOG.warn(
                    "stripe {}: the lost entries from {} on are back, too late for their ordinals; they go to quarantine",
                    context.stripe,
                    oldest);
            return context.quarantine(appender, oldest.previous(), /* everything= */ true)
                    .compose(moved -> appender.state(context.stripe));
        });
    }

    /**
     * Reads backwards until an entry belongs to the stripe, and returns the oldest returned entry; {@link Position#MAX}
     * if there is none.
     *
     * @param below the position below which the next page is read; {@link Position#MAX} at first
     * @param found the oldest returned entry of the earlier pages; {@link Position#MAX} at first
     */
    private Future<Position> oldestReturned(
            StripeContext context, StripeAppender appender, Position below, Position found) {
        // Usually the newest entry belongs to the stripe, so the first page has only that entry.
        int count = below.equals(Position.MAX) ? 1 : StripeContext.PAGE;
        return appender.rangeReverse(context.stripe, below, Position.ZERO, count)
                .compose(page -> {
                    Position oldest = found;
                    for (Event event : page.events()) {
                        if (!isReturned(event.ordinal(), event.entry())) {
                            return Future.succeededFuture(oldest);
                        }
                        oldest = event.entry();
                    }
                    return page.full()
                            ? oldestReturned(context, appender, page.last(), oldest)
                            : Future.succeededFuture(oldest);
                });
    }
}
