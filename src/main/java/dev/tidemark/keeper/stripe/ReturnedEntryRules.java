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
 * Recognizes lost entries that come back when Redis is restored from a backup. The ordinals of lost entries are
 * assigned again, so readers and the fold would mistake a returned entry for a later event. Returned entries are always
 * the newest of their key, because each new connection removes them before it appends.
 */
record ReturnedEntryRules(List<Excluded> excluded) {
    private static final Logger LOG = LoggerFactory.getLogger(ReturnedEntryRules.class);

    static final ReturnedEntryRules NONE = new ReturnedEntryRules(List.of());

    /** The stripe has no entry between two positions with this ordinal or a higher one. */
    record Excluded(long ordinal, Position after, Position through) {}

    /**
     * The rules that follow from the archive. It has all entries up to the watermark. In a stream of one stripe, its
     * last ordinal arrived no earlier than the watermark.
     */
    static ReturnedEntryRules of(Archived archived, int stripes) {
        // Example: the archive ends with ordinal 50 at W. Then an entry at or below W with ordinal 51 or higher is a
        // returned one. With one stripe, so is an entry below W with ordinal 50.
        ReturnedEntryRules unarchived = NONE.and(archived.lastOrdinal() + 1, archived.watermark());
        return stripes == 1 && archived.endOrdinal() > 0 && archived.watermark().isAfter(Position.ZERO)
                ? unarchived.and(archived.endOrdinal(), archived.watermark().previous())
                : unarchived;
    }

    /** Adds that an ordinal and all higher ones belong to entries above a position. */
    ReturnedEntryRules and(long ordinal, Position above) {
        return and(new Excluded(ordinal, Position.ZERO, above));
    }

    /** Adds that the stripe has no entry at all between two positions. */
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
     * Adds a rule for the case of two losses in a row. Say that events 8 and 9 are lost, and new events get the
     * ordinals 9 and 10. These are lost too, the first two return with a backup, and are archived. If a later backup
     * brings back the second pair, it lies above the watermark but repeats an archived ordinal.
     *
     * <p>The rule excludes all entries from the first such repeat to the end of the recorded loss.
     *
     * @param unfolded the first entries above the watermark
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
        // The highest ordinal matches every rule. So this skips the read if no rule covers the newest entry's id.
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
