package dev.tidemark.archive.shared;

import dev.tidemark.archive.format.Blanking;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A change of one stream, which the {@link SharedWriter} turns into an entry of the shared queue.
 *
 * <p>A stream's <i>parts</i> are the entries that hold its events: one body, and the pieces after it.
 *
 * @param next maps the stream's current header, or null if it has none, to the new header; returns null to write
 *     nothing
 * @param excerpts null if the entry has none
 * @param placement computes the stream's new parts, once the number of the entry with these excerpts is known
 */
@SuppressWarnings("ArrayRecordComponent") // the future makes each change unique
record Change(
        String name,
        long generation,
        Function<@Nullable EntryHeader, @Nullable EntryHeader> next,
        byte @Nullable [] excerpts,
        Placement placement,
        CompletableFuture<Void> done) {
    /** Maps the stream's parts before an entry, and that entry's number, to the parts after it. */
    interface Placement {
        Summary.Parts in(long entry, Summary.Parts before);
    }

    /** A change of the header alone. */
    static Change of(String name, long generation, Function<@Nullable EntryHeader, @Nullable EntryHeader> next) {
        return new Change(name, generation, next, null, (entry, before) -> before, new CompletableFuture<>());
    }

    /** An entry that belongs to no stream. */
    static Change of(EntryHeader header) {
        return of("", 0, none -> header);
    }

    static Change ofSummary(Row row, UnaryOperator<Summary> next) {
        return of(row.name, row.generation, ofExistingStream(row, next));
    }

    static Change ofPiece(Row row, byte[] excerpts, UnaryOperator<Summary> next) {
        return of(
                row,
                ofExistingStream(row, next),
                excerpts,
                (entry, before) -> before.withPiece(entry, excerpts.length));
    }

    /** Writes a new body that replaces all of the stream's parts. */
    static Change ofBody(Row row, byte[] excerpts, UnaryOperator<Summary> next) {
        byte[] body = blanked(row, excerpts);
        return of(
                row, ofExistingStream(row, next), body, (entry, before) -> before.withBody(entry, body.length, before));
    }

    /**
     * Writes a new body that replaces the parts in {@code joined}, and keeps later pieces. Writes nothing if another
     * body was written meanwhile.
     */
    static Change ofJoin(Row row, byte[] excerpts, Summary.Parts joined) {
        // The join fits only while the stream has the body and the outdated pieces that it had when they were read.
        // Otherwise return null, which writes nothing.
        Function<@Nullable EntryHeader, @Nullable EntryHeader> unchanged = header -> {
            Summary.Parts now = header == null || header.kind() != EntryHeader.Kind.STREAM
                    ? null
                    : header.decoded().parts();
            return now != null && now.body() == joined.body() && now.covered() == joined.covered() ? header : null;
        };
        byte[] body = blanked(row, excerpts);
        return of(row, unchanged, body, (entry, before) -> before.withBody(entry, body.length, joined));
    }

    /** Blanks erased payloads. Every new body passes here, so a compaction also sweeps the queue. */
    private static byte[] blanked(Row row, byte[] excerpts) {
        Erasure erasure = row.header().erasure();
        return erasure.isSwept() ? excerpts : Blanking.of(excerpts, erasure);
    }

    private static Change of(
            Row row, Function<@Nullable EntryHeader, @Nullable EntryHeader> next, byte[] excerpts, Placement place) {
        return new Change(row.name, row.generation, next, excerpts, place, new CompletableFuture<>());
    }

    /** Turns a change of the summary into a change of the header, which fails if the stream is deleted. */
    private static Function<@Nullable EntryHeader, @Nullable EntryHeader> ofExistingStream(
            Row row, UnaryOperator<Summary> next) {
        return header -> {
            if (header == null || header.kind() != EntryHeader.Kind.STREAM) {
                throw Problem.noStream(new StreamName(row.name));
            }
            return header.with(next.apply(header.decoded()));
        };
    }

    int bytes() {
        return excerpts == null ? 0 : excerpts.length;
    }

    Change with(Function<@Nullable EntryHeader, @Nullable EntryHeader> other) {
        return new Change(name, generation, other, excerpts, placement, done);
    }
}
