package dev.tidemark.stream;

import dev.tidemark.event.id.Position;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/**
 * The saved state of an adopted key: the facts that the next process needs, and that the archive doesn't hold.
 *
 * @param began the ordinal before the stream's first entry: Redis's counter when the stream began, without the entries that were there
 * @param owed id of an entry that the key had; that entry is lost if the archive ends earlier and Redis lacks it
 * @param uncountedAfter entries above this position may have been deleted, and weren't counted yet; null if all were counted
 * @param isCopy true if this is only the part that a tier or a backup has kept
 * @param mayContinue true if readers may have entries above {@code owed}, even if the archive ends exactly there
 */
public record AdoptedKeyState(
        long began, Position owed, @Nullable Position uncountedAfter, boolean isCopy, boolean mayContinue) {

    /** True if a fold has passed this state, so that the state can't show whether entries followed {@code archived}. */
    public boolean isOvertakenBy(Position archived) {
        return owed.isBefore(archived) || (mayContinue && owed.equals(archived));
    }

    /** Stores the key state of each adopted stream on disk. Any thread. */
    public interface Store {
        /** Reads a stream's key state; null if there is none that can be read. */
        Future<@Nullable AdoptedKeyState> keyState(LiveStream stream);

        /** Replaces a stream's key state. The write survives a kill, but maybe not a power loss. */
        Future<Void> keyState(LiveStream stream, AdoptedKeyState keyState);
    }
}
