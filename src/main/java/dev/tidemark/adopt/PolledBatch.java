package dev.tidemark.adopt;

import dev.tidemark.event.id.EntryCount;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.SourceEntry;
import dev.tidemark.livelog.SourceKey;
import dev.tidemark.stream.AdoptedWriter;
import dev.tidemark.stream.Loss;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The entries and losses that one poll adds to a stream. {@link PollRules} finds how many entries are lost; this class finds where:
 *
 * <pre>
 *  trimmed past us              before the first new entry; without one, up to Redis's last id
 *  one entry deleted            between its neighbours: Redis names the highest id that was deleted
 *  several deleted              from the last count up to that id, with events in between
 *  too large for the archive    at its id
 *  seen before, and now gone    up to its id
 * </pre>
 */
final class PolledBatch {
    final List<AdoptedWriter.Entry> entries = new ArrayList<>();
    final List<Loss> losses = new ArrayList<>();

    /** The read position and the progress once the stream has this batch. */
    ReadPosition readPosition;

    Progress progress;

    private final Position reachedBefore;
    private Position reached;
    private long ordinal;

    /** True if an entry among the new ones was deleted and is no loss, as before the adoption. Redis names it in place of a lower one. */
    private boolean passesDeleted;

    private PolledBatch(Progress before, ReadPosition readPosition) {
        this.readPosition = readPosition;
        progress = before;
        reachedBefore = before.reached();
        reached = reachedBefore;
        ordinal = before.ordinal();
    }

    /** The batch for a key that is gone or was replaced: the entries that are still owed will never come. */
    static PolledBatch ofEnd(Progress before, ReadPosition readPosition) {
        PolledBatch batch = new PolledBatch(before, readPosition);
        if (before.isOwed()) {
            long last = EntryCount.unknown(Math.max(before.ordinal(), readPosition.next()));
            batch.lose(readPosition.ordinal(), last, batch.lastCount(), before.owed());
            batch.readPosition = new ReadPosition(
                    readPosition.anchor(), last, last + 1, /* lost= */ false, /* begun= */ true, /* wasAbsent= */ true);
            batch.progress = new Progress(batch.reached, last, before.owed(), null);
        }
        return batch;
    }

    /** @param result its entries lie above all that the stream has reached */
    static PolledBatch of(Progress before, PollResult result, SourceKey key, Predicate<SourceEntry> isTooLarge) {
        PolledBatch batch = new PolledBatch(before, result.end());
        if (!result.entries().isEmpty()) {
            batch.take(result, key, isTooLarge);
        } else if (key.page().full()) {
            return batch;
        } else if (batch.readPosition.lost() && key.last().isAfter(before.reached())) {
            ReadPosition end = batch.readPosition;
            batch.lose(end.ordinal(), end.next() - 1, batch.lastCount(), key.last());
            batch.readPosition = ReadPosition.after(end.anchor(), end.next() - 1);
        } else if (before.isOwed()) {
            return ofEnd(before, batch.readPosition);
        }
        batch.conclude(key);
        return batch;
    }

    /** True if no entry follows the last loss. */
    boolean endsWithLoss() {
        return !losses.isEmpty() && losses.get(losses.size() - 1).ordinals().last() == ordinal;
    }

    /** The start of the first part in which entries were deleted among events, as a loss or not; null if there is none. */
    @Nullable
    Position deletedAmongEventsAfter() {
        return losses.stream()
                .filter(loss -> loss.from().isBefore(reachedBefore)
                        || entries.stream()
                                .anyMatch(entry -> entry.id().isAfter(loss.from())
                                        && entry.id().isBefore(loss.through())))
                .map(Loss::from)
                .findFirst()
                .orElse(passesDeleted ? reachedBefore : null);
    }

    private void take(PollResult result, SourceKey key, Predicate<SourceEntry> isTooLarge) {
        List<SourceEntry> fresh = result.entries();
        Position first = fresh.get(0).id();
        ReadPosition from = result.readPosition();
        if (!from.lost() && result.gone() == 0 && passesOwed(first, key)) {
            long counted = from.next();
            from = from.with(
                    EntryCount.isKnown(counted) ? EntryCount.known(counted, counted) : EntryCount.unknown(counted),
                    true);
        }
        Position start = lastCount();
        // A loss among earlier pages must end above them, or followers would have passed it.
        Position aboveEarlier = first.previous().isAfter(reached) ? first.previous() : first;
        Position goneThrough = key.hasDeletedAbove(reached) ? Objects.requireNonNull(key.deleted()) : aboveEarlier;
        boolean anchorIsThere = key.page().entries().size() > fresh.size();
        boolean isNamed = result.gone() == 1 && anchorIsThere && start.equals(reached);
        if (from.lost()) {
            lose(from.ordinal(), from.next() - 1, start, start.equals(reached) ? first.previous() : aboveEarlier);
        }
        long next = from.next();
        long gone = result.gone();
        passesDeleted = gone == 0 && key.hasDeletedAbove(first);
        for (int i = 0; i <= fresh.size(); i++) {
            SourceEntry entry = i < fresh.size() ? fresh.get(i) : null;
            if (gone > 0 && (entry == null || !entry.id().isBefore(goneThrough))) {
                long behind = EntryCount.plus(next, gone);
                lose(next - 1, behind - 1, isNamed ? reached : start, goneThrough);
                next = behind;
                gone = 0;
            }
            if (entry != null) {
                add(entry, next, isTooLarge.test(entry));
                next = EntryCount.plus(next, 1);
            }
        }
        readPosition = ReadPosition.after(Anchor.of(fresh.get(fresh.size() - 1)), ordinal);
    }

    /** True if an entry that the key had is gone, and Redis's counter won't reveal that. */
    private boolean passesOwed(Position first, SourceKey key) {
        Position owed = progress.owed();
        boolean countedLater = key.page().full() && key.hasDeletedAbove(owed.previous());
        return progress.isOwed() && first.isAfter(owed) && !countedLater;
    }

    private void add(SourceEntry entry, long its, boolean tooLarge) {
        if (tooLarge) {
            lose(its - 1, its, reached, entry.id());
        } else {
            entries.add(new AdoptedWriter.Entry(entry.id(), its, entry.payload()));
            reached = entry.id();
            ordinal = its;
        }
    }

    /** Adds the loss of the ordinals above {@code base}, up to {@code last}, if there are any. */
    private void lose(long base, long last, Position after, Position through) {
        long first = Math.max(base, ordinal) + 1;
        if (first <= last) {
            losses.add(new Loss(0, after, through, new OrdinalRange(first, last), Loss.Kind.UNREAD));
            reached = Position.max(reached, through);
            ordinal = last;
        }
    }

    /** The position below the entries that the counter misses. */
    private Position lastCount() {
        Position uncounted = progress.uncountedAfter();
        return uncounted == null ? reachedBefore : Position.min(uncounted, reachedBefore);
    }

    private void conclude(SourceKey key) {
        Position owed = reached;
        @Nullable Position uncounted = null;
        if (key.page().full()) {
            uncounted = key.hasDeletedAbove(lastCount()) ? lastCount() : null;
            owed = key.last().equals(key.deleted()) ? reached : key.last();
        }
        progress = new Progress(reached, ordinal, Position.max(owed, progress.owed()), uncounted);
    }
}
