package dev.tidemark.keeper;

import dev.tidemark.event.Event;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The state of a stream's archive, which a keeper needs to open a stripe. The fold implements this interface. */
public interface ArchivedState {
    /** Recovers the stream's archive if necessary, and returns its state for one stripe. Any thread. */
    Future<Archived> recover(LiveStream stream, int stripe);

    /**
     * The producers' requests that the archive has recorded for a stripe, up to the watermark. Some may have expired.
     * Any thread.
     */
    Future<List<StoredRequest>> requests(LiveStream stream, int stripe);

    /** The same, but with all idempotency keys, which an interim owner's {@link #requests} may lack. Any thread. */
    default Future<List<StoredRequest>> requestsWithKeys(LiveStream stream, int stripe) {
        return requests(stream, stripe);
    }

    /**
     * False if this owner can't read archived events, as an interim owner can't. Memory then keeps as many events as
     * possible.
     */
    default boolean isReadable() {
        return true;
    }

    /** The newest event that the archive has; null if there is none. Any thread. */
    Future<@Nullable Event> newest(LiveStream stream);

    /**
     * A watermark that an earlier fold has written to Redis; {@link Position#ZERO} if none is known. The archive once
     * reached that far. Any thread.
     */
    default Future<Position> watermarkInRedis(LiveStream stream) {
        return Future.succeededFuture(Position.ZERO);
    }

    /**
     * The archive's state for one stripe. The archive <i>accounts for</i> an ordinal if it has the event, or a record
     * that the ordinal is void or lost.
     *
     * @param watermark id of the newest archived event
     * @param lastOrdinal ordinals up to this one must not be assigned again; 0 if there are none
     * @param endOrdinal highest ordinal of the stripe that the archive accounts for; below {@code lastOrdinal} if files
     *     were lost
     * @param unarchivedOrdinals the unaccounted ordinals: those up to {@code lastOrdinal} that the archive doesn't account for;
     *     always empty if order is final on arrival
     * @param unarchivedAfter position below all events with an unaccounted ordinal, or with one above {@code lastOrdinal}
     * @param lossAtEnd a loss that is archived above the watermark, and isn't reported to readers yet; null if there is
     *     none
     * @param newestEver the newest event that the archive is known to have had; above the watermark if files were lost before
     *     the start
     */
    record Archived(
            Position watermark,
            long lastOrdinal,
            long endOrdinal,
            List<OrdinalRange> unarchivedOrdinals,
            Position unarchivedAfter,
            @Nullable Gap lossAtEnd,
            Position newestEver) {
        public Archived {
            unarchivedOrdinals = List.copyOf(unarchivedOrdinals);
        }

        public boolean accountsFor(long ordinal) {
            return ordinal <= lastOrdinal && unarchivedOrdinals.stream().noneMatch(range -> range.contains(ordinal));
        }
    }
}
