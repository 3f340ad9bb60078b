package dev.tidemark.keeper.stripe;

import dev.tidemark.catalog.StoredLoss;
import dev.tidemark.event.Event;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.ArchivedState.Archived;
import dev.tidemark.livelog.LiveLogState;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The facts that a {@link StripeOpening} has gathered before the fence. {@link LossRules} decides from them. The fence
 * raises the last id of the stripe's Redis key, so that Redis refuses late appends. That overwrites the old last id,
 * which may be evidence of a loss.
 *
 * @param start how the previous process has ended
 * @param archived the end of the stripe in the archive
 * @param recorded the loss that an earlier opening has written to the stream's record; null if there is none
 * @param key the state of the stripe's live log in Redis
 */
record StripeEvidence(
        Stripe stripe,
        Start start,
        Archived archived,
        Acknowledged acknowledged,
        @Nullable StoredLoss recorded,
        Key key) {

    /**
     * @param isEndKnown true if no events can be lost at the stripe's end: this process has created the stream, or the
     *     archive has the stream's finish
     */
    record Stripe(int index, int stripes, boolean isYoung, boolean isEndKnown) {}

    /**
     * @param lastId the highest id that the previous process may have assigned
     * @param isAllFolded true if the previous process stopped cleanly, with everything folded
     * @param suspected any stream of the shard, or this member, may have lost its newest events up to this position,
     *     for example because the data directory is an older copy
     */
    record Start(Position lastId, boolean isAllFolded, Position suspected) {}

    /**
     * The last acknowledged entry, as the data directory has it.
     *
     * @param ordinal negative if nothing is known of the stripe
     * @param isExact false if later acknowledgements may be missing
     */
    record Acknowledged(Position entry, long ordinal, boolean isExact) {}

    /**
     * The state of the stripe's key in Redis.
     *
     * @param newestOrdinal the ordinal of the key's newest entry; 0 if there is none, if that entry is foreign, or if
     *     no rule needs the ordinal
     * @param copiedWatermark the watermark that a fold has written to Redis; {@link Position#ZERO} if no rule needs it
     * @param newestAtFence the key's newest entry when it was last fenced; {@link Position#ZERO} if no rule needs it
     */
    record Key(LiveLogState state, long newestOrdinal, Position copiedWatermark, Position newestAtFence) {}

    /**
     * The facts that are known only after the fence, when the opening has loaded the key's newest entries.
     *
     * @param events the newest entries, oldest first; all unfolded ones if {@code isWindowed}
     * @param isWindowed true if an acceptance window may have sorted the events
     * @param after a position below all events with an ordinal above {@code afterOrdinal}. If the first of these events
     *     is lost, the gap begins there
     * @param afterOrdinal the ordinal after which the search for missing ordinals begins, unless {@code isWindowed}
     * @param lastOrdinal the highest ordinal in the archive and among the events
     * @param aroundRecorded the entries next to the end of the recorded loss, at most one on each side
     * @param lastId the highest id that an event from before the fence can have
     */
    record Loaded(
            Collection<Event> events,
            boolean isWindowed,
            Position after,
            long afterOrdinal,
            long lastOrdinal,
            List<Event> aroundRecorded,
            Position lastId) {}

    /** The position of the newest event that the archive or the key has. */
    Position newest() {
        return Position.max(archived.watermark(), key.state.last());
    }

    /** The recorded loss, unless the archive has it. */
    @Nullable
    StoredLoss unarchived() {
        boolean isOpen = recorded != null
                && recorded.through().isAfter(archived.watermark())
                && !archived.accountsFor(recorded.ordinal());
        return isOpen ? recorded : null;
    }
}
