package dev.tidemark.archive.shared;

import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The first part of an entry of the shared queue: the complete state of one stream, except its events. So a stream
 * needs only its newest entry, and the entries that hold its events.
 *
 * <pre>
 *   entry:  head's length | head | excerpts, if the summary names this entry as the body or the newest piece
 *   head:   kind | name | generation | time | life from | attributes | note | summary                 (as {@link BinaryFields})
 * </pre>
 *
 * @param timeMs the stream's creation time; for {@link Kind#GONE}, the time of this entry
 * @param lifeFromMs see {@link StreamRecord.Life}; stored outside the attributes, so that many streams can share those
 * @param attributes see {@link RecordText#attributes}
 * @param keyState the saved state of an adopted stream's key; empty if there is none
 * @param summary see {@link Summary#encode}
 */
@SuppressWarnings("ArrayRecordComponent") // nobody compares heads
record EntryHeader(
        Kind kind,
        String name,
        long generation,
        long timeMs,
        long lifeFromMs,
        String attributes,
        String keyState,
        byte[] summary) {

    /** Stored by their numbers, so a new kind comes last. */
    enum Kind {
        STREAM,
        /** The stream is deleted, but Redis may still have its keys. */
        TOMBSTONE,
        /** The stream has left the queue: it is removed, or lives only in its folder. */
        GONE,
        /** An entry without content, written to begin a new file or a new owner's uploads. */
        MARK,
        /** Stands for unreadable entries up to this number. Stored only in the index. */
        DOUBT
    }

    private static final Kind[] KINDS = Kind.values();
    private static final byte[] NO_EVENTS = Summary.EMPTY.encode();
    /** Approximate size of an entry without its texts and excerpts. */
    private static final int FRAME_BYTES = 96;

    static EntryHeader of(Kind kind) {
        return new EntryHeader(kind, "", 0, 0, 0, "", "", NO_EVENTS);
    }

    static EntryHeader of(StreamRecord record) {
        StreamId id = record.id();
        return new EntryHeader(
                        Kind.STREAM,
                        id.name().value(),
                        id.generation().number(),
                        record.createdMs(),
                        0,
                        "",
                        "",
                        NO_EVENTS)
                .with(record);
    }

    EntryHeader with(StreamRecord record) {
        StreamRecord.Life life = record.life();
        StreamRecord plain = new StreamRecord(
                record.id(),
                record.settings(),
                0,
                false,
                record.adoption(),
                record.revision(),
                record.keyEnds(),
                null,
                life == null ? null : new StreamRecord.Life(0, life.keyGoneMs(), life.idleFromMs()),
                record.afterLoss(),
                record.eventsFormat(),
                record.losses(),
                record.erasure());
        return new EntryHeader(
                kind,
                name,
                generation,
                timeMs,
                life == null ? 0 : life.fromMs(),
                RecordText.attributes(plain),
                keyState,
                summary);
    }

    EntryHeader with(Summary next) {
        return new EntryHeader(kind, name, generation, timeMs, lifeFromMs, attributes, keyState, next.encode());
    }

    EntryHeader withKeyState(String next) {
        return new EntryHeader(kind, name, generation, timeMs, lifeFromMs, attributes, next, summary);
    }

    EntryHeader tombstone() {
        return new EntryHeader(Kind.TOMBSTONE, name, generation, timeMs, 0, attributes, "", NO_EVENTS);
    }

    EntryHeader gone(long nowMs) {
        return new EntryHeader(Kind.GONE, name, generation, nowMs, 0, "", "", NO_EVENTS);
    }

    boolean hasRecordOf(EntryHeader other) {
        return kind == other.kind && lifeFromMs == other.lifeFromMs && attributes.equals(other.attributes);
    }

    Erasure erasure() {
        return RecordText.erasureIn(attributes);
    }

    StreamId id() {
        return new StreamId(new StreamName(name), new Generation(generation));
    }

    /**
     * Builds the stream's record.
     *
     * @param parsed any record with this head's attributes
     */
    StreamRecord record(StreamRecord parsed) {
        StreamRecord.Life life = parsed.life();
        StreamRecord record = new StreamRecord(
                id(),
                parsed.settings(),
                timeMs,
                false,
                parsed.adoption(),
                parsed.revision(),
                parsed.keyEnds(),
                null,
                life == null ? null : new StreamRecord.Life(lifeFromMs, life.keyGoneMs(), life.idleFromMs()),
                parsed.afterLoss(),
                parsed.eventsFormat(),
                parsed.losses(),
                parsed.erasure());
        return kind == Kind.TOMBSTONE ? record.tombstone() : record;
    }

    /** Approximate size of an entry with this head and the stream's body. */
    long weight() {
        return FRAME_BYTES + name.length() + attributes.length() + keyState.length() + Summary.bodyBytesOf(summary);
    }

    /** The entry with this head, and with these excerpts. */
    byte[] entry(byte[] excerpts) {
        BinaryFields head = new BinaryFields()
                .number(Arrays.asList(KINDS).indexOf(kind))
                .text(name)
                .number(generation)
                .number(timeMs);
        head.number(lifeFromMs).text(attributes).text(keyState).bytes(summary);
        byte[] first = new BinaryFields().bytes(head.end()).end();
        byte[] entry = Arrays.copyOf(first, first.length + excerpts.length);
        System.arraycopy(excerpts, 0, entry, first.length, excerpts.length);
        return entry;
    }

    /** Advances the buffer past an entry's head, to its excerpts. Returns false if the entry is malformed. */
    static boolean skip(ByteBuffer entry) {
        try {
            int length = BinaryFields.length(entry);
            entry.position(entry.position() + length);
            return true;
        } catch (BufferUnderflowException | IllegalArgumentException other) {
            return false;
        }
    }

    /** Reads an entry's head, and leaves the buffer at the excerpts. Returns null if the entry is malformed. */
    static @Nullable EntryHeader read(ByteBuffer entry) {
        try {
            int length = BinaryFields.length(entry);
            ByteBuffer from = entry.slice(entry.position(), length);
            entry.position(entry.position() + length);
            long kind = BinaryFields.number(from);
            return kind < 0 || kind >= KINDS.length
                    ? null
                    : new EntryHeader(
                            KINDS[(int) kind],
                            BinaryFields.text(from),
                            BinaryFields.number(from),
                            BinaryFields.number(from),
                            BinaryFields.number(from),
                            BinaryFields.text(from),
                            BinaryFields.text(from),
                            BinaryFields.bytes(from));
        } catch (BufferUnderflowException | IllegalArgumentException other) {
            return null;
        }
    }
}
