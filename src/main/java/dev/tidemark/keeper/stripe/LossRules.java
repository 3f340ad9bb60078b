package dev.tidemark.keeper.stripe;

import dev.tidemark.catalog.StoredLoss;
import dev.tidemark.event.Event;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.OrdinalSet;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.ArchivedState.Archived;
import dev.tidemark.keeper.stripe.StripeEvidence.Loaded;
import dev.tidemark.livelog.LiveLogState;
import dev.tidemark.stream.Loss;
import dev.tidemark.stream.Losses;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Decides which events of a stripe are lost when it opens. All methods are pure functions of the
 * {@link StripeEvidence}.
 *
 * <p>A loss before an existing event shows as a <i>hole</i>, a run of missing ordinals, once the entries are loaded. A
 * loss at the stripe's end leaves no hole, so it needs other evidence, such as the last id that Redis has seen. The
 * fence overwrites that id, so the loss at the end is decided first. The number of events in such a loss is unknown.
 * The stripe skips one ordinal to stand for them, the <i>free ordinal</i>: if event 7 is the newest that is left, 8
 * stays free and the next event gets 9.
 *
 * <p>The <i>key</i> is the stripe's live log in Redis. Its {@code last} is the id of its newest entry. Its
 * {@code lastGenerated} is the highest id that it ever had, which a trim doesn't lower, and a fence raises. The
 * <i>recorded loss</i> is one that an earlier opening has written to the stream's record. It {@code isPassedOver} if it
 * was a loss at the end, and its {@code ordinal} is then the free ordinal.
 */
final class LossRules {
    private LossRules() {}

    // ---- before the fence ----

    /** The signs of a loss at the end. Each returns the last position that a lost event may have had, or {@link Position#ZERO}. */
    enum EndRule {
        /** Neither the archive nor the key has the last acknowledged entry. */
        ACKNOWLEDGED_IS_MISSING(e -> when(lacksAcknowledged(e), e.acknowledged().entry())),
        /** The key has less than the archive shows that it once had, so Redis has gone back to an older state. */
        KEY_IS_OLDER(
                e -> when(!e.start().isAllFolded() && isKeyOlder(e), e.start().lastId())),
        /** Files of the archive were lost, and the key doesn't have their newest event either. */
        FILES_ARE_LOST(e -> when(
                e.archived().lastOrdinal()
                        > Math.max(e.archived().endOrdinal(), e.key().newestOrdinal()),
                e.archived().newestEver())),
        /** The shared queue has recorded a loss at the end, without an ordinal. */
        QUEUE_LOST_ITS_END(e -> when(isQueueShort(e), e.archived().newestEver())),
        /**
         * A fold has written a higher watermark to Redis than the archive has. That happens if the shared queue's last
         * entry is damaged, which looks like a torn write. If its events are trimmed, nothing else shows them.
         */
        WATERMARK_WAS_HIGHER(e -> e.key().copiedWatermark()),
        /** The start suspects a loss in the whole shard or member. */
        START_SUSPECTS(e -> e.start().suspected()),
        /** No event follows the recorded loss yet. */
        RECORDED_IS_LAST(LossRules::recordedAtEnd),
        /**
         * The key had an entry that is gone. It wasn't trimmed, since trimmed entries are at or below the watermark.
         */
        ENTRY_IS_GONE(e -> when(!endsWithFence(e), e.key().state().lastGenerated()));

        final Function<StripeEvidence, Position> through;

        EndRule(Function<StripeEvidence, Position> through) {
            this.through = through;
        }
    }

    /**
     * The end of a loss after the newest event that was found: the last position that a lost event may have had. {@link
     * Position#ZERO} if nothing suggests a loss.
     */
    static Position lostAtEnd(StripeEvidence e) {
        Position through = Position.ZERO;
        for (EndRule rule : EndRule.values()) {
            through = Position.max(through, rule.through.apply(e));
        }
        // A new or finished stream can't have lost its end. A position that isn't after the beginning of all ids means
        // that no rule has applied.
        if (e.stripe().isEndKnown() || !through.isAfter(EventId.BEGINNING)) {
            return Position.ZERO;
        }
        // Usually the evidence counts only if it points beyond the newest event that was found. There is one exception.
        // All stripes share the watermark, so another stripe's events may have moved it past an acknowledged entry that
        // this stripe lacks. That entry is lost all the same, and the loss then ends just after the newest position.
        return through.isAfter(e.newest())
                ? through
                : when(lacksAcknowledged(e), e.newest().next());
    }

    /**
     * True if the data directory shows the loss at the end even without the stream's record, whose losses older
     * versions don't read.
     */
    static boolean isVisibleWithoutRecord(StripeEvidence e) {
        return !lostAtEnd(e).equals(Position.ZERO)
                && (lacksAcknowledged(e) || e.start().suspected().isAfter(e.newest()));
    }

    /**
     * True if the key is older than the archive, and only the clean stop shows that nothing is lost. A start after a
     * kill would report a loss for that key, unless it is fenced now.
     */
    static boolean olderKeyNeedsFence(StripeEvidence e) {
        return e.start().isAllFolded() && isKeyOlder(e);
    }

    /**
     * True if the opening must fetch the watermark from Redis, for {@link EndRule#WATERMARK_WAS_HIGHER}: a young
     * stream's key is empty, and no other evidence shows whether its entries were archived.
     */
    static boolean needsCopiedWatermark(StripeEvidence e) {
        LiveLogState key = e.key().state();
        // A fence as the key's last id hides the id of the last entry, so ENTRY_IS_GONE can't apply. An exact
        // acknowledgement or a clean stop would settle the question without a further read.
        return e.stripe().isYoung()
                && !e.acknowledged().isExact()
                && !e.start().isAllFolded()
                && key.last().equals(Position.ZERO)
                && Mint.isFence(key.lastGenerated())
                && key.lastGenerated().isAfter(e.archived().watermark());
    }

    /** True if a rule will compare the ordinal of the key's newest entry, which costs the opening a read. */
    static boolean needsNewestOrdinal(StripeEvidence e) {
        // The key has an entry, and one of these holds: the recorded loss isn't archived, the watermark is shared with
        // other stripes, the key ends before the archive, archive files are lost, or an acknowledged entry isn't
        // archived.
        return !e.key().state().last().equals(Position.ZERO)
                && ((e.recorded() != null
                                && e.recorded().through().isAfter(e.archived().watermark()))
                        || e.stripe().stripes() > 1
                        || e.key().state().last().isBefore(e.archived().watermark())
                        || e.archived().lastOrdinal() > e.archived().endOrdinal()
                        || e.acknowledged().ordinal() > e.archived().lastOrdinal());
    }

    private static Position when(boolean applies, Position through) {
        return applies ? through : Position.ZERO;
    }

    /**
     * True if neither the archive nor the key has the last acknowledged entry. The entry id is compared too, because
     * the key may end with an earlier entry of that ordinal, from before a loss.
     */
    private static boolean lacksAcknowledged(StripeEvidence e) {
        return e.acknowledged().ordinal() > e.archived().lastOrdinal()
                && (e.acknowledged().ordinal() > e.key().newestOrdinal()
                        || e.acknowledged().entry().isAfter(e.key().state().last()));
    }

    /**
     * True if the key ends before the archive does. Stripes share the watermark, so a stripe with few events may
     * correctly end below it; its newest ordinal decides then.
     */
    private static boolean isKeyOlder(StripeEvidence e) {
        LiveLogState key = e.key().state();
        if (e.acknowledged().ordinal() >= 0 && e.acknowledged().isExact()) {
            // The last acknowledged entry is known for certain, so the rule for that entry decides.
            return false;
        }
        if (!key.exists() || e.stripe().stripes() == 1) {
            return !key.exists() || key.lastGenerated().isBefore(e.archived().watermark());
        }
        // Several stripes. The key is older if it was never written, or ends with a lower ordinal than the archive. A
        // key that is trimmed empty has no ordinal, and shows nothing.
        long newest = e.key().newestOrdinal();
        return (key.lastGenerated().equals(Position.ZERO) || newest > 0)
                && newest < e.archived().lastOrdinal();
    }

    /** True if a young stream may once have had events beyond any loss that its archive has recorded. */
    private static boolean isQueueShort(StripeEvidence e) {
        Gap archived = e.archived().lossAtEnd();
        return e.stripe().isYoung()
                && (archived == null || e.archived().newestEver().isAfter(archived.to()));
    }

    /** The end of the recorded loss, if that loss was at the stripe's end and the key has no later ordinal. */
    private static Position recordedAtEnd(StripeEvidence e) {
        StoredLoss stored = e.unarchived();
        return stored == null
                ? Position.ZERO
                : when(stored.isPassedOver() && stored.ordinal() > e.key().newestOrdinal(), stored.through());
    }

    /** True if the key's last id comes from a fence, and so doesn't stand for an entry. */
    private static boolean endsWithFence(StripeEvidence e) {
        Position last = e.key().state().lastGenerated();
        StoredLoss recorded = e.recorded();
        return Mint.isFence(last)
                || (recorded != null && last.isAfter(recorded.through()) && Mint.isFenceOf(recorded, last));
    }

    // ---- after the load ----

    /**
     * One range that spans all holes of the stripe.
     *
     * @param after position below the first missing event
     * @param through position at or above the last missing event; {@link Position#ZERO} if there is no hole
     * @param last the highest missing ordinal; 0 if there is no hole
     */
    private record Holes(Position after, Position through, long last) {}

    /**
     * The recorded loss, if an event may have been appended after it; otherwise null. The entries around its end decide
     * whether one was.
     */
    static @Nullable StoredLoss mayBeFollowed(StripeEvidence e) {
        StoredLoss stored = e.unarchived();
        return stored != null && stored.isPassedOver() && lostAtEnd(e).equals(Position.ZERO) ? stored : null;
    }

    /**
     * The stripe's losses: one that spans all missing events, and separately a recorded loss that an event follows.
     *
     * @param isFinished true if the stream has a finish, after which nothing can be lost
     */
    static Losses losses(StripeEvidence e, Loaded loaded, boolean isFinished) {
        Position atEnd = when(!isFinished, lostAtEnd(e));
        StoredLoss stored = e.unarchived();
        StoredLoss followed = followed(e, loaded);
        // First find the holes. Two kinds of missing ordinals are no new holes, and go into `known`: void ones, and the
        // free ordinal of a recorded loss that an event follows.
        OrdinalSet known = new OrdinalSet();
        if (followed != null) {
            known.add(followed.ordinal());
        }
        loaded.events().forEach(event -> known.addAll(event.voided()));
        Holes holes = loaded.isWindowed() ? holesInWindow(e.archived(), loaded, known) : holesInOrder(loaded, known);
        // The result's range, from `after` to `through`, begins as that of the holes. The steps below adjust it.
        Position after = holes.after;
        Position through = holes.through;
        boolean hasEnd = !atEnd.equals(Position.ZERO);
        if (stored != null
                && (followed != null
                        || (hasEnd && stored.ordinal() > loaded.lastOrdinal())
                        || (!stored.isPassedOver() && stored.ordinal() == holes.last))) {
            // The recorded loss is found again, in one of three ways: an event follows it, it is still the stripe's
            // end, or it is the highest hole. Readers may have got its ends already, so it keeps them. Only a further
            // loss widens the range. The recorded loss `isAlone` if there is no sign of one: no hole, no lost archive
            // file, and no ordinal missing just before its free ordinal.
            boolean isAlone = holes.last == 0
                    && e.archived().endOrdinal() == e.archived().lastOrdinal()
                    && (followed != null || stored.ordinal() == loaded.lastOrdinal() + 1);
            after = isAlone ? stored.from() : Position.min(after, stored.from());
            through = holes.last <= stored.ordinal() ? stored.through() : Position.max(through, stored.through());
        }
        if (stored != null && holes.last >= stored.ordinal()) {
            // A hole reaches up to the recorded loss, or beyond. A restored Redis may have brought back some of that
            // loss's events, so that the hole now begins later. Keep the recorded start.
            after = Position.min(after, stored.from());
        }
        // Widen the range by a loss at the end, and by one that the archive has recorded.
        through = Position.max(through, atEnd);
        Gap archived = e.archived().lossAtEnd();
        if (archived != null) {
            after = Position.min(after, archived.from());
            through = Position.max(through, archived.to());
        }
        // With a loss at the end, one loss covers everything, and the next ordinal becomes the free one.
        if (hasEnd) {
            return Losses.of(loss(e, after, through, loaded.lastOrdinal() + 1, Loss.Kind.END));
        }
        // Nothing is lost at the end. Report the recorded loss, and the range of the holes unless that loss covers it.
        Losses ends = followed == null || (loaded.isWindowed() && holes.last > followed.ordinal())
                ? Losses.NONE
                : Losses.of(loss(e, followed.from(), followed.through(), followed.ordinal(), Loss.Kind.END));
        if (through.equals(Position.ZERO) || ends.ofAcknowledged().contains(new Gap(after, through, Gap.Reason.LOST))) {
            return ends;
        }
        // The loss's last ordinal. It is 0 here if the range comes only from the archive's record, and the loss then
        // takes the archive's last ordinal.
        long last = Math.max(holes.last, ends.freeOrdinal());
        Loss all = loss(
                e, after, through, last > 0 ? last : Math.max(1, e.archived().endOrdinal()), Loss.Kind.HOLE);
        // Set the loss's state. With a window, the next opening might find other ends, so the loss must go into the
        // stream's record. Without one, the events around a hole mark its ends for good, and the loss counts as
        // recorded. A loss that only the archive has shown is archived already.
        boolean needsRecord = loaded.isWindowed() && holes.last > ends.freeOrdinal();
        return Losses.of(needsRecord ? all : all.with(last > 0 ? Loss.State.RECORDED : Loss.State.ARCHIVED))
                .and(ends.all());
    }

    /**
     * Builds a loss whose highest ordinal is {@code last}. Its range of ordinals begins at 1, because it only has to
     * contain the lost ones. The loss counts as recorded if the stream's record has exactly this one.
     */
    private static Loss loss(StripeEvidence e, Position from, Position through, long last, Loss.Kind kind) {
        Loss loss = new Loss(
                e.stripe().index(),
                from,
                through,
                new OrdinalRange(1, last),
                kind,
                Loss.State.FOUND,
                e.archived().watermark());
        return stored(loss).equals(e.recorded()) ? loss.with(Loss.State.RECORDED) : loss;
    }

    /** A loss as the stream's record has it. */
    static StoredLoss stored(Loss loss) {
        return new StoredLoss(
                loss.stripe(), loss.from(), loss.through(), loss.ordinals().last(), loss.kind() == Loss.Kind.END);
    }

    /**
     * The recorded loss, if it was at the stripe's end and an event directly follows it now; otherwise null. The result
     * is null too if the loss's events are back, or if more is missing before the next event. An older version may have
     * found a further loss there, and recorded nothing.
     */
    private static @Nullable StoredLoss followed(StripeEvidence e, Loaded loaded) {
        StoredLoss stored = mayBeFollowed(e);
        List<Event> around = loaded.aroundRecorded();
        if (stored == null || around.isEmpty()) {
            return null;
        }
        Event next = around.get(around.size() - 1);
        Position suspected = e.start().suspected();
        // Line by line, with 8 as the free ordinal: the entry before the loss, if any, has an ordinal below 8. The next
        // entry lies after the loss's end, and has an ordinal above 8. All ordinals between 8 and that one are void.
        // And the start suspects no later loss before that entry.
        boolean fits = (around.size() == 1 || around.get(0).ordinal() < stored.ordinal())
                && next.entry().isAfter(stored.through())
                && next.ordinal() > stored.ordinal()
                && lastHole(OrdinalSet.of(next.voided()), stored.ordinal(), next.ordinal()) == 0
                && !(suspected.isAfter(stored.through()) && suspected.isBefore(next.entry()));
        return fits ? stored : null;
    }

    /**
     * The holes in a stream without a window. Ids rise with ordinals there, so each hole lies between two neighbouring
     * events.
     */
    private static Holes holesInOrder(Loaded loaded, OrdinalSet known) {
        Holes holes = null;
        Position previous = loaded.after();
        long ordinal = loaded.afterOrdinal();
        for (Event event : loaded.events()) {
            long hole = lastHole(known, ordinal, event.ordinal());
            if (hole > 0) {
                holes = new Holes(
                        holes == null ? previous : holes.after, event.id().previous(), hole);
            }
            previous = event.id();
            ordinal = event.ordinal();
        }
        return holes == null ? new Holes(previous, Position.ZERO, 0) : holes;
    }

    /**
     * The holes in a stream with a window. A missing event may have had any id from the start of its window to the
     * arrival of a later event.
     */
    private static Holes holesInWindow(Archived archived, Loaded loaded, OrdinalSet known) {
        Position lastEntry = Position.ZERO;
        for (Event event : loaded.events()) {
            known.add(event.ordinal());
            lastEntry = event.entry();
        }
        // Search two ranges. With a window, earlier arrivals may be folded later, so some ordinals below the archive's
        // highest one are still unarchived, and must be in Redis. The second range lies above the archive's highest
        // ordinal.
        long belowArchived = archived.unarchivedOrdinals().stream()
                .mapToLong(open -> lastHole(known, open.first() - 1, open.last() + 1))
                .reduce(0, Math::max);
        long aboveArchived = lastHole(known, archived.lastOrdinal(), loaded.lastOrdinal() + 1);
        // A missing event with such an unarchived ordinal may have had any id up to the fence. A missing event above
        // the archive's ordinals arrived before the newest entry, so its id lies below that entry.
        Position through = belowArchived > 0
                ? loaded.lastId()
                : when(aboveArchived > 0, Position.max(archived.watermark(), EventId.lastBelow(lastEntry)));
        return new Holes(loaded.after(), through, Math.max(belowArchived, aboveArchived));
    }

    /** The highest ordinal between two others that isn't known; 0 if all are. */
    private static long lastHole(OrdinalSet known, long after, long below) {
        List<OrdinalRange> holes =
                below > after + 1 ? known.missing(new OrdinalRange(after + 1, below - 1)) : List.of();
        return holes.isEmpty() ? 0 : holes.get(holes.size() - 1).last();
    }
}
