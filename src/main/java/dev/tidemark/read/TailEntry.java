package dev.tidemark.read;

import dev.tidemark.event.Finish;
import dev.tidemark.event.chunk.Pinned;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.follow.SubscriptionStart;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/**
 * One stream in a page of {@link ManyTails}: its tail, or the reason why the tail can't be read.
 *
 * @param unread null unless the reader has named a cursor
 */
public record TailEntry(
        StreamName name,
        @Nullable TailAnswer tail,
        @Nullable Unread unread,
        boolean isFinished,
        @Nullable Throwable failure) {
    /** Size of an entry without its events, roughly. */
    private static final int FRAME_BYTES = 256;

    static TailEntry failed(StreamName name, Throwable failure) {
        return new TailEntry(name, null, null, /* isFinished= */ false, failure);
    }

    /** Builds the entry for a tail, and counts the unread events. */
    static Future<TailEntry> of(Reads reads, TailAnswer found, ManyTails.Query query, @Nullable String cursor) {
        StreamName name = found.stream().name();
        TailAnswer tail = new TailAnswer(
                found.stream(),
                Pinned.compact(found.events()),
                found.complete(),
                found.behind(),
                found.cursor(),
                found.seam());
        // The finish is a stream's last event, so a tail with events shows it. With n = 0, ask the seam.
        Future<Boolean> finished = query.n() > 0
                ? Future.succeededFuture(Finish.atEnd(tail.events()) != null)
                : reads.seam(name).map(seam -> seam.isFinishedAt(tail.cursor().position()));
        return finished.compose(isFinished -> cursor == null
                ? Future.succeededFuture(new TailEntry(name, tail, null, isFinished, null))
                : unread(reads, tail, cursor, query.view())
                        .map(unread -> new TailEntry(name, tail, unread, isFinished, null)));
    }

    /** Counts only up to the tail's cursor, so that a subscription from there can add the later events. */
    private static Future<Unread> unread(Reads reads, TailAnswer tail, String cursor, View view) {
        if (cursor.equals(tail.cursor().toString())) {
            return Future.succeededFuture(Unread.NONE);
        }
        StreamName name = tail.stream().name();
        // Provisional events lie above the cursor's position, but never above its highest arrival floor.
        Position through = tail.cursor().floors().stream().reduce(tail.cursor().position(), Position::max);
        Cursor parsed = Cursor.parseOrNull(cursor);
        if (parsed != null && !parsed.generation().equals(tail.stream().generation())) {
            // The cursor belongs to a deleted stream of this name. Its last events are gone, so the count is
            // incomplete.
            return reads.unread(name, null, through, view).map(all -> new Unread(all.count(), false));
        }
        return reads.unread(name, cursor.equals(SubscriptionStart.EARLIEST) ? null : cursor, through, view);
    }

    public boolean isComplete() {
        return tail != null && tail.complete() && (unread == null || unread.complete());
    }

    public long jsonBytes() {
        return FRAME_BYTES + (tail == null ? 0 : Slice.jsonBytes(tail.events()));
    }
}
