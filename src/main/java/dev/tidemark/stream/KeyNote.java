package dev.tidemark.stream;

import dev.tidemark.event.id.Position;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/**
 * The facts about an adopted key that the next process needs, and that the archive doesn't tell.
 *
 * @param began the ordinal before the stream's first entry: Redis's counter when the stream began, without the entries that were there
 * @param owed id of an entry that the key had; if the archive ends before it and Redis lacks it, it is lost
 * @param uncountedAfter entries above this position may have been deleted, and weren't counted yet; null if all were counted
 * @param isCopy true if this is only the part that a tier or a backup has kept
 * @param mayGoOn true if readers may have entries above {@code owed}, even if the archive ends exactly there
 */
public record KeyNote(long began, Position owed, @Nullable Position uncountedAfter, boolean isCopy, boolean mayGoOn) {
    public KeyNote(long began, Position owed, @Nullable Position uncountedAfter, boolean isCopy) {
        this(began, owed, uncountedAfter, isCopy, false);
    }

    public KeyNote(long began, Position owed, @Nullable Position uncountedAfter) {
        this(began, owed, uncountedAfter, false);
    }

    /** True if a fold has overtaken this note, so that it can't tell whether entries followed {@code archived}. */
    public boolean isOvertakenBy(Position archived) {
        return owed.isBefore(archived) || (mayGoOn && owed.equals(archived));
    }

    /** Keeps the note of each stream on disk. Any thread. */
    public interface Store {
        /** Null if the stream has no note that can be read. */
        Future<@Nullable KeyNote> note(LiveStream stream);

        /** Replaces the note. It outlasts a kill, but maybe not a power loss. */
        Future<Void> note(LiveStream stream, KeyNote note);
    }
}
