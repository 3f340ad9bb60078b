package dev.tidemark.archive.shared;

import dev.tidemark.archive.store.SmallArchive;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Finds the events of young streams in a copy of the shared queue. It looks at the events themselves, and trusts no summary's count. */
public final class CopiedEntries {
    private CopiedEntries() {}

    /**
     * The newest event of each stream that has some in the queue. A stream that is deleted or has moved has none.
     *
     * @param segments the excerpts of each segment of the copy, in their order
     */
    public static Map<String, Position> newestEvents(List<byte[]> segments) {
        Map<String, EntryHeader> heads = new HashMap<>();
        Map<Long, byte[]> bodies = new HashMap<>();
        for (byte[] segment : segments) {
            Chunk entries = events(new Generation(1), segment);
            for (int i = 0; i < entries.count(); i++) {
                ByteBuffer entry = ByteBuffer.wrap(entries.slab(), entries.payloadStart(i), entries.payloadLength(i));
                EntryHeader head =
                        Objects.requireNonNull(EntryHeader.read(entry), "an entry of the shared queue has no head");
                // The removal of an earlier incarnation may follow the entries of the present one.
                heads.merge(
                        head.name(),
                        head,
                        (known, next) ->
                                next.kind() == EntryHeader.Kind.STREAM || next.generation() == known.generation()
                                        ? next
                                        : known);
                bodies.put(entries.ms(i), SharedLog.rest(entry));
            }
        }
        Map<String, Position> newest = new HashMap<>();
        heads.forEach((name, head) -> {
            byte[] part = bodies.get(Summary.decode(head.summary()).parts().newest());
            if (head.kind() == EntryHeader.Kind.STREAM && part != null) {
                Chunk events = events(head.id().generation(), part);
                newest.put(name, events.count() == 0 ? Position.ZERO : events.last());
            }
        });
        return newest;
    }

    private static Chunk events(Generation generation, byte[] excerpts) {
        return Objects.requireNonNull(SmallArchive.of(generation, excerpts), "excerpts are damaged")
                .forward(Position.ZERO, Position.MAX, Integer.MAX_VALUE, Integer.MAX_VALUE, null)
                .events();
    }
}
