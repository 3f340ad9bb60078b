package dev.tidemark.stream;

import dev.tidemark.event.id.Position;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Takes entries of Redis streams that other programs write into their adopted streams. Any thread; futures complete on the caller's context.
 * Calls for one stream come one after the other.
 *
 * <p>The ordinal of an adopted event says where Redis's own counter {@code entries-added} stood: its lower 32 bits are those of the counter.
 * So the ordinal of the newest event tells how many entries came since, also after a kill of the server. Ordinals that were passed over are
 * lost or void. If nobody knows how many entries are lost, the next event gets an ordinal in the next block of 2^32.
 */
public interface TakeIn {
    /** Opens the stream, and tells what it has. */
    Future<Opened> open(LiveStream stream);

    /**
     * Adds entries and losses behind the end of the stream. Readers see all of them at once, when this completes. Ordinals that neither an
     * entry nor a loss has are void: there never was an entry, or it was trimmed before the stream was adopted.
     *
     * @param losses of the kind {@link Loss.Kind#UNREAD}, in the order of their ordinals
     * @return payload bytes in memory that aren't archived yet
     */
    Future<Long> take(LiveStream stream, List<Entry> entries, List<Loss> losses);

    /** Archives all that the stream has taken in, also a loss that no entry follows. */
    Future<Void> foldAll(LiveStream stream);

    /** See {@link KeyNote.Store}. */
    Future<Void> note(LiveStream stream, KeyNote note);

    /** See {@link KeyNote.Store}. */
    Future<Void> recordEnds(LiveStream stream, long began, Position lostThrough);

    /** Has the stream folded at once, because producers may soon trim what only memory has. */
    void foldSoon(LiveStream stream);

    /**
     * Ends this history, because the key was written anew. The past goes on as a read-only stream of another name, and the name belongs to a
     * new, empty stream.
     *
     * @return the new stream
     */
    Future<LiveStream> startAnew(LiveStream stream);

    /**
     * An entry of the key.
     *
     * @param id the id that Redis gave
     * @param ordinal above that of the entry before
     * @param payload the fields as JSON text
     */
    @SuppressWarnings("ArrayRecordComponent") // nobody compares entries
    record Entry(Position id, long ordinal, byte[] payload) {}

    /**
     * The end of a stream that was opened.
     *
     * @param newest its newest event, which the next poll looks for, with the last ordinal that is accounted for. If there are only
     *     ordinals, the id is {@link Position#ZERO}; null if there is nothing yet
     * @param reached the newest event, or the end of a loss behind it
     * @param once the newest event that the archive once had; above {@code reached} if files were lost
     * @param isNew true if this process created the stream
     * @param afterKill true if the process before didn't stop in order, and so may have had no time for a note
     * @param inDoubt true if the archive may be older than what the stream had, as after a restore
     * @param note the note of an earlier process; null if there is none
     */
    record Opened(
            @Nullable Entry newest,
            Position reached,
            Position once,
            boolean isNew,
            boolean afterKill,
            boolean inDoubt,
            @Nullable KeyNote note) {
        public Opened with(@Nullable KeyNote found) {
            return new Opened(newest, reached, once, isNew, afterKill, inDoubt, found);
        }
    }
}
