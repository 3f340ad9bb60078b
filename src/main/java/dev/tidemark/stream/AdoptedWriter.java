package dev.tidemark.stream;

import dev.tidemark.event.id.Position;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes the entries of other programs' Redis streams into their adopted streams. Any thread; futures complete on the caller's context. Calls for one stream
 * never overlap.
 *
 * <p>The ordinal of an adopted event mirrors Redis's own counter {@code entries-added}: its lower 32 bits are those of the counter. So the ordinal of the
 * newest event shows how many entries came since, also after a kill of the server. Ordinals that were skipped are lost or void. If the number of lost entries
 * is unknown, the next event gets an ordinal in the next block of 2^32.
 */
public interface AdoptedWriter {
    /** Opens the stream, and returns its end. */
    Future<Opened> open(LiveStream stream);

    /**
     * Adds entries and losses after the end of the stream. Readers see all of them at once, when the future completes. Ordinals that neither an entry nor a
     * loss has are void: there never was an entry, or it was trimmed before the stream was adopted.
     *
     * @param losses of the kind {@link Loss.Kind#UNREAD}, in the order of their ordinals
     * @return payload bytes in memory that aren't archived yet
     */
    Future<Long> write(LiveStream stream, List<Entry> entries, List<Loss> losses);

    /** Archives everything that was written to the stream, including a loss that no entry follows. */
    Future<Void> foldAll(LiveStream stream);

    /** Stores the state of the stream's key; see {@link AdoptedKeyState.Store}. */
    Future<Void> storeKeyState(LiveStream stream, AdoptedKeyState keyState);

    /** Stores in the stream's record the ordinal before its first entry, and the end of a loss that no entry follows. */
    Future<Void> recordEnds(LiveStream stream, long began, Position lostThrough);

    /** Requests a fold now, because producers may soon trim entries that only memory has. */
    void foldSoon(LiveStream stream);

    /**
     * Ends this history, because the key was recreated. The old events remain as a read-only stream under another name, and a new, empty stream gets the name.
     *
     * @return the new stream
     */
    Future<LiveStream> startAnew(LiveStream stream);

    /**
     * An entry of the key.
     *
     * @param id the id that Redis assigned
     * @param ordinal above that of the entry before
     * @param payload the fields as JSON text
     */
    @SuppressWarnings("ArrayRecordComponent") // nobody compares entries
    record Entry(Position id, long ordinal, byte[] payload) {}

    /**
     * The end of a stream that was opened.
     *
     * @param newest its newest event, which the next poll looks for, with the last ordinal that is accounted for. If there are only ordinals, the id is
     *     {@link Position#ZERO}; null if there is nothing yet
     * @param reached the newest event, or the end of a loss after it
     * @param once the newest event that the archive once had; above {@code reached} if files were lost
     * @param isNew true if this process created the stream
     * @param afterKill true if the previous process didn't stop cleanly, and so may not have stored the key's state
     * @param inDoubt true if the archive may be older than what the stream had, as after a restore
     * @param keyState the key's state as an earlier process stored it; null if there is none
     */
    record Opened(
            @Nullable Entry newest,
            Position reached,
            Position once,
            boolean isNew,
            boolean afterKill,
            boolean inDoubt,
            @Nullable AdoptedKeyState keyState) {
        public Opened with(@Nullable AdoptedKeyState found) {
            return new Opened(newest, reached, once, isNew, afterKill, inDoubt, found);
        }
    }
}
