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
 * {@link StripeEvidence}. Usually no rule applies, and the result is empty. There are two kinds of loss, which are
 * decided in this order:
 *
 * <ol>
 *   <li>A <i>loss at the end</i> lies after the newest event that is left. No later ordinal reveals it, so it needs
 *       other evidence, such as the last id that Redis has seen. The fence overwrites that id, so {@link #lostAtEnd} is
 *       asked before the fence. The number of lost events is unknown. The stripe skips one ordinal to stand for them,
 *       the <i>free ordinal</i>: if event 7 is the newest that is left, 8 stays free and the next event gets 9.
 *   <li>A <i>hole</i> is a run of missing ordinals before an existing event, such as 5 and 6 between the events 4 and
 *       7. {@link #losses} finds the holes once the entries are loaded, and joins them with the loss at the end.
 * </ol>
 *
 * <p>A gap must keep its ends over a restart, because readers may have seen them. So the keeper writes the loss to the
 * stream's record, and the next opening gets it as the <i>recorded loss</i>. If that was a loss at the end, its
 * {@code isPassedOver} is true, and its {@code ordinal} is the free ordinal.
 *
 * <p>The <i>key</i> is the stripe's live log in Redis. Its {@code last} is the id of its newest entry. Its
 * {@code lastGenerated} is the highest id that it ever had, which a trim doesn't lower, and a fence raises.
 *
 * <p>The archive's {@code endOrdinal} is the highest ordinal that it has now. Its {@code lastOrdinal} is the highest
 * that it ever had, and {@code newestEver} the id of the newest event that it ever had. These exceed the archive's
 * present end only if its newest files were lost.
 */
final class LossRules {
    private LossRules() {}

    // ---- before the fence ----

    /** The signs of a loss at the end. Each returns the last position that a lost event may have had, or {@link Position#ZERO}. */
    enum EndRule {
        /** Neither the archive nor the key has the last acknowledged entry. */
        ACKNOWLEDGED_IS_MISSING(e -> when(lacksAcknowledged(e), e.acknowledged().entry())),
        /**
         * The key is missing or ends before the archive, so Redis has gone back to an older state. Any unfolded event
         * of the previous process may be lost, unless that process folded everything before it stopped.
         */
        KEY_IS_OLDER(
                e -> when(!e.start().isAllFolded() && isKeyOlder(e), e.start().lastId())),
        /** Files of the archive were lost, and the key doesn't have their newest event either. */
        FILES_ARE_LOST(e -> when(
                e.archived().lastOrdinal()
                        > Math.max(e.archived().endOrdinal(), e.key().newestOrdinal()),
                e.archived().newestEver())),
        /**
         * The shared queue has noted that a young stream may once have reached further than its archive does now. The
         * note has only a position, and no ordinal, so {@link #FILES_ARE_LOST} can't see it.
         */
        QUEUE_LOST_ITS_END(e -> when(isQueueShort(e), e.archived().newestEver())),
        /**
         * Redis's copy of the watermark is above the archive's watermark. That happens if the shared queue's last entry
         * is damaged: recovery takes it for an unfinished write, and drops it. If Redis has trimmed the events of that
         * entry, only this copy shows that they existed. The same holds if the tier lacks its newest segment.
         */
        WATERMARK_WAS_HIGHER(e -> e.key().copiedWatermark()),
        /**
         * The shard's start has found that any stream may have lost events, for example because the data directory is
         * an older copy. The same may be known of one member of a spread stream.
         */
        START_SUSPECTS(e -> e.start().suspected()),
        /** An earlier opening has recorded a loss at the end, and no event was appended since. */
        RECORDED_IS_LAST(LossRules::recordedAtEnd),
        /**
         * The key's last id is no fence, so an entry had that id. Normally that is the newest event, and
         * {@link #lostAtEnd} ignores it. An id above both the newest entry and the watermark belongs to an entry that
         * is gone, and that no trim can have removed.
         */
        ENTRY_IS_GONE(e -> when(!endsWithFence(e), e.key().state().lastGenerated())),
        /** The same for an entry whose id a fence has overwritten. The key's mark has kept that id. */
        FENCED_ENTRY_IS_GONE(
                e -> when(!Mint.isFence(e.key().newestAtFence()), e.key().newestAtFence()));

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
        // A new or finished stream can't have lost its end, but an import may have recorded a gap there.
        if (e.stripe().isEndKnown()) {
            through = recordedAtEnd(e);
        }
        // A position that isn't after the beginning of all ids means that no rule has applied.
        if (!through.isAfter(EventId.BEGINNING)) {
            return Position.ZERO;
        }
        // Usually the evidence counts only if it points beyond e.newest(), the watermark or the key's newest entry. The
        // exception arises because all stripes share the watermark. Example: this stripe's acknowledged entry at 10 s
        // is gone, and another stripe's events have moved the watermark to 12 s. The entry is lost all the same, and
        // the loss then ends just after 12 s.
        return through.isAfter(e.newest())
                ? through
                : when(lacksAcknowledged(e), e.newest().next());
    }

    /**
     * True if the key ends before the archive, but nothing is lost, because the previous process folded everything and
     * stopped cleanly. The key must be fenced all the same. Otherwise, if this process is killed, the next opening
     * would apply {@link EndRule#KEY_IS_OLDER} and report a false loss.
     */
    static boolean olderKeyNeedsFence(StripeEvidence e) {
        return e.start().isAllFolded() && isKeyOlder(e);
    }

    /**
     * True if the opening must fetch the watermark from Redis, for {@link EndRule#WATERMARK_WAS_HIGHER}: a
     * stream's key is empty, and no other evidence shows whether its entries were archived.
     */
    static boolean needsCopiedWatermark(StripeEvidence e) {
        LiveLogState key = e.key().state();
        // A fence as the key's last id hides the id of the last entry, so ENTRY_IS_GONE can't apply. An exact
        // acknowledgement or a clean stop would settle the question without a further read.
        // Stripes share the watermark, so with several it says nothing about one key.
        return e.stripe().stripes() == 1
                && !e.acknowledged().isExact()
                && !e.start().isAllFolded()
                && key.last().equals(Position.ZERO)
                && Mint.isFence(key.lastGenerated())
                && key.lastGenerated().isAfter(e.archived().watermark());
    }

    /**
     * True if the opening must fetch the id for {@link EndRule#FENCED_ENTRY_IS_GONE}: the key ends with a fence, and
     * neither an exact acknowledgement nor a clean stop shows where the stripe ends.
     */
    static boolean needsNewestAtFence(StripeEvidence e) {
        return !e.acknowledged().isExact()
                && !e.start().isAllFolded()
                && endsWithFence(e)
                && e.key().state().lastGenerated().isAfter(e.newest());
    }

    /** True if a rule will compare the ordinal of the key's newest entry, which costs the opening a read. */
    static boolean needsNewestOrdinal(StripeEvidence e) {
        // The key has an entry, and one of these holds:
        // - the recorded loss ends above the watermark;
        // - other stripes share the watermark;
        // - the key ends before the archive;
        // - archive files were lost;
        // - the last acknowledged entry isn't archived.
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
     * True if neither the archive nor the key has the last acknowledged entry. Ordinals alone can't show that, because
     * they are assigned again after a loss. A restored key may end with an old entry 9, while the acknowledged entry 9
     * is a later one. So the entry ids are compared too.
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
            // The last acknowledged entry is known for certain, so ACKNOWLEDGED_IS_MISSING decides.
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

    /**
     * True if {@code newestEver} of a young stream may be the sign of a new loss. False if a loss that the archive has
     * recorded already covers that position.
     */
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

    /**
     * True if the key's last id comes from a fence, and so doesn't stand for an entry. That is an ordinary fence, or
     * one with the fingerprint of the recorded loss.
     */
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
     * The recorded loss, if it was a loss at the end and the stripe no longer ends with a loss; otherwise null. Then
     * new events were probably appended after the loss, which {@link #followed} verifies.
     */
    static @Nullable StoredLoss mayBeFollowed(StripeEvidence e) {
        StoredLoss stored = e.unarchived();
        return stored != null && stored.isPassedOver() && lostAtEnd(e).equals(Position.ZERO) ? stored : null;
    }

    /**
     * The stripe's losses, after the entries are loaded. All missing events are joined into one loss, even if other
     * events lie between them. The result is one of these:
     *
     * <ul>
     *   <li>No loss.
     *   <li>One loss of the kind {@code END}, if the stripe has a loss at its end. The loss covers all holes too.
     *   <li>Otherwise up to two losses: one that spans all holes, and the recorded loss if new events follow it.
     * </ul>
     *
     * @param isFinished true if the stream has a finish
     */
    static Losses losses(StripeEvidence e, Loaded loaded, boolean isFinished) {
        StoredLoss stored = e.unarchived();
        // A restored Redis may bring back a finish that was lost. The stream was open meanwhile, and may have gone on.
        boolean wasReopened =
                stored != null && stored.isPassedOver() && !e.newest().isAfter(stored.through());
        Position atEnd = when(!isFinished || wasReopened, lostAtEnd(e));
        // `stored` is the recorded loss, unless the archive has it. `followed` is the same loss if new events directly
        // follow it, and otherwise null.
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
            // end, or it is the highest hole. Readers may have seen its ends already, so the range takes these ends.
            // Only a further loss widens the range.
            // True if there is no sign of a further loss: no hole, no lost archive file, and no ordinal missing just
            // before the free ordinal.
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
        // Widen the range by a loss at the end, and by the record of a loss that lies after the archive's last event.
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
        // Nothing is lost at the end. `recordedOnly` has the recorded loss if events follow it. With a window it stays
        // empty if there is a later hole, because the range of the holes then includes the recorded loss. Return it
        // alone if there is no range, or if the range is exactly that loss.
        Losses recordedOnly = followed == null || (loaded.isWindowed() && holes.last > followed.ordinal())
                ? Losses.NONE
                : Losses.of(loss(e, followed.from(), followed.through(), followed.ordinal(), Loss.Kind.END));
        if (through.equals(Position.ZERO)
                || recordedOnly.ofAcknowledged().contains(new Gap(after, through, Gap.Reason.LOST))) {
            return recordedOnly;
        }
        // The loss's last ordinal. It is 0 here if the range comes only from the archive's record, and the loss then
        // takes the archive's last ordinal.
        long last = Math.max(holes.last, recordedOnly.freeOrdinal());
        Loss all = loss(
                e, after, through, last > 0 ? last : Math.max(1, e.archived().endOrdinal()), Loss.Kind.HOLE);
        // Set the loss's state, which decides whether the keeper writes the loss to the stream's record:
        // - FOUND, so it is written: a new hole with a window. The next opening might compute other ends.
        // - RECORDED: without a window, the events around a hole fix its ends for good.
        // - ARCHIVED: the range comes only from the archive's record.
        boolean needsRecord = loaded.isWindowed() && holes.last > recordedOnly.freeOrdinal();
        return Losses.of(needsRecord ? all : all.with(last > 0 ? Loss.State.RECORDED : Loss.State.ARCHIVED))
                .and(recordedOnly.all());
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
     * The recorded loss, if it was a loss at the end, and a new event directly follows it now; otherwise null. The
     * result is also null if the lost events are back, or if more is missing before the next event. The latter happens
     * if an older version has found a further loss there, because such a version records no losses.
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
     * The holes in a stream with a window. The neighbouring ordinals don't show where a missing event was, because the
     * window may have sorted it earlier. So the range is wide: it begins below all unfolded events.
     */
    private static Holes holesInWindow(Archived archived, Loaded loaded, OrdinalSet known) {
        Position lastEntry = Position.ZERO;
        for (Event event : loaded.events()) {
            known.add(event.ordinal());
            lastEntry = event.entry();
        }
        // Ordinals follow the arrival, and the fold follows the ids. So the archive may have 1 to 6 and 8, while 7 is
        // still unfolded. Redis must then have 7, which belowArchived checks, and everything from 9 to the newest
        // ordinal, which aboveArchived checks. Each is the highest missing ordinal, or 0.
        long belowArchived = archived.unarchivedOrdinals().stream()
                .mapToLong(open -> lastHole(known, open.first() - 1, open.last() + 1))
                .reduce(0, Math::max);
        long aboveArchived = lastHole(known, archived.lastOrdinal(), loaded.lastOrdinal() + 1);
        // Find the range's end. In the first case, the missing event may have had any id up to the fence. In the
        // second, it arrived before the newest entry, so its id lies below that entry.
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
