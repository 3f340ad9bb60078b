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

/** Tells a keeper what the archive proves, for the opening of a stripe. The fold implements this. */
public interface ArchivedState {
    /** Recovers the stream's archive, if that hasn't been done, and returns what the archive proves. Any thread. */
    Future<Archived> recover(LiveStream stream, int stripe);

    /** The requests of producers that the archive remembers up to W, for one stripe. Some of them may be too old. Any thread. */
    Future<List<StoredRequest>> requests(LiveStream stream, int stripe);

    /** False if folded events can't be read here, as at an interim owner. Memory then keeps all that it can. */
    default boolean isHere() {
        return true;
    }

    /** The newest event that the archive has; null if there is none. Any thread. */
    Future<@Nullable Event> newest(LiveStream stream);

    /** A watermark that the archive once had, as a fold has told Redis; {@link Position#ZERO} if none is known. Any thread. */
    default Future<Position> copiedSeam(LiveStream stream) {
        return Future.succeededFuture(Position.ZERO);
    }

    /**
     * @param watermark W
     * @param lastOrdinal ordinals up to this one must not be given again; 0 if there are none
     * @param endOrdinal highest ordinal of the stripe that the archive accounts for; below {@code lastOrdinal} if files were lost
     * @param open ordinals up to {@code lastOrdinal} that the archive doesn't account for; always empty if order is final on arrival
     * @param openAfter position below all events with an open ordinal, or with one above {@code lastOrdinal}
     * @param untold a loss that is archived above W and that readers don't know of yet; null if there is none
     * @param once the newest event that the archive is known to have had; above W if files were lost before the start
     */
    record Archived(
            Position watermark,
            long lastOrdinal,
            long endOrdinal,
            List<OrdinalRange> open,
            Position openAfter,
            @Nullable Gap untold,
            Position once) {
        public Archived {
            open = List.copyOf(open);
        }

        public boolean accountsFor(long ordinal) {
            return ordinal <= lastOrdinal && open.stream().noneMatch(range -> range.contains(ordinal));
        }
    }
}
