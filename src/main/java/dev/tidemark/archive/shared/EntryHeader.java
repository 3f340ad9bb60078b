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
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The first part of an entry of the shared queue: the complete state of one stream, except its events. So a stream
 * needs only its newest entry, and the entries that hold its events.
 *
 * <pre>
 *   entry:  header's length | header | excerpts, if the summary names this entry as the body or the newest piece
 *   header: kind | name | generation | time | life from | attributes | key state | summary            (as {@link BinaryFields})
 * </pre>
 *
 * <p>The <i>attributes</i> are the text of the stream's record, without its name, generation and the two times. Many
 * streams have the same text, and share it in memory. The <i>summary</i> has the totals of the stream's archive, and
 * the numbers of the entries that hold its events.
 *
 * @param timeMs the stream's creation time; for {@link Kind#GONE}, the time of this entry
 * @param lifeFromMs the time from which the stream's lifetime counts ({@link StreamRecord.Life}); stored outside the
 *     attributes, so that many streams can share those
 * @param attributes see {@link RecordText#attributes}
 * @param keyState the saved state of an adopted stream's key; empty if there is none
 * @param encoded see {@link Summary#encode}; null if only {@code source} is at hand
 * @param source the summary as an object; null if only the bytes are at hand
 */
@SuppressWarnings("ArrayRecordComponent") // nobody compares headers
record EntryHeader(
        Kind kind,
        String name,
        long generation,
        long timeMs,
        long lifeFromMs,
        String attributes,
        String keyState,
        byte @Nullable [] encoded,
        @Nullable Summary source) {

    /** The kinds of entries. A kind is stored as its position in this list, so a new kind must come last. */
    enum Kind {
        /** The stream exists, and this is its state. */
        STREAM,
        /** The stream is deleted, but Redis may still have its keys. */
        TOMBSTONE,
        /** The stream has left the queue: it is removed, or lives only in its folder. */
        GONE,
        /** An entry without content, written to begin a new file or a new owner's uploads. */
        MARK,
        /**
         * A placeholder for unreadable entries, which gets the number of the last of them. Their streams are unknown,
         * so any stream may have lost events. Stored only in the queue's index, a second archive that repeats the
         * headers of all entries.
         */
        DOUBT
    }

    private static final Kind[] KINDS = Kind.values();
    private static final byte[] NO_EVENTS = Summary.EMPTY.encode();
    /** Approximate size of an entry without its texts and excerpts. */
    private static final int FRAME_BYTES = 96;

    EntryHeader(
            Kind kind,
            String name,
            long generation,
            long timeMs,
            long lifeFromMs,
            String attributes,
            String keyState,
            byte[] summary) {
        this(kind, name, generation, timeMs, lifeFromMs, attributes, keyState, summary, null);
    }

    /** The summary as an object. */
    Summary decoded() {
        return source == null ? Summary.decode(summary()) : source;
    }

    /** The summary as it is stored. */
    byte[] summary() {
        return encoded == null ? Objects.requireNonNull(source).encode() : encoded;
    }

    /** This header with its summary encoded, once no further change follows. */
    EntryHeader settled() {
        return encoded != null
                ? this
                : new EntryHeader(kind, name, generation, timeMs, lifeFromMs, attributes, keyState, summary(), source);
    }

    /** The header of an entry that belongs to no stream. */
    static EntryHeader of(Kind kind) {
        return new EntryHeader(kind, "", 0, 0, 0, "", "", NO_EVENTS);
    }

    /** The header of a stream without events. */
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

    /** This header with the attributes and the lifetime of a changed record. */
    EntryHeader with(StreamRecord record) {
        // Set the creation time and the start of the lifetime to 0, because the header has its own fields for them. The
        // rest is the same for many streams. The method record() puts both times back.
        StreamRecord.Life life = record.life();
        StreamRecord shareable = new StreamRecord(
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
                record.erasure(),
                record.replaces(),
                record.collected());
        return new EntryHeader(
                kind,
                name,
                generation,
                timeMs,
                life == null ? 0 : life.fromMs(),
                RecordText.attributes(shareable),
                keyState,
                encoded,
                source);
    }

    EntryHeader with(Summary next) {
        return new EntryHeader(kind, name, generation, timeMs, lifeFromMs, attributes, keyState, null, next);
    }

    EntryHeader withKeyState(String next) {
        return new EntryHeader(kind, name, generation, timeMs, lifeFromMs, attributes, next, encoded, source);
    }

    /** The header that marks this stream as deleted. */
    EntryHeader tombstone() {
        return new EntryHeader(Kind.TOMBSTONE, name, generation, timeMs, 0, attributes, "", NO_EVENTS);
    }

    /** The header that takes this stream out of the queue. */
    EntryHeader gone(long nowMs) {
        return new EntryHeader(Kind.GONE, name, generation, nowMs, 0, "", "", NO_EVENTS);
    }

    /** True if another header of the same stream stands for the same record. Summary and key state may differ. */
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
     * @param template a record that was parsed from this header's attributes, perhaps for another stream
     */
    StreamRecord record(StreamRecord template) {
        StreamRecord.Life life = template.life();
        StreamRecord record = new StreamRecord(
                id(),
                template.settings(),
                timeMs,
                false,
                template.adoption(),
                template.revision(),
                template.keyEnds(),
                null,
                life == null ? null : new StreamRecord.Life(lifeFromMs, life.keyGoneMs(), life.idleFromMs()),
                template.afterLoss(),
                template.eventsFormat(),
                template.losses(),
                template.erasure(),
                template.replaces(),
                template.collected());
        return kind == Kind.TOMBSTONE ? record.tombstone() : record;
    }

    /** Approximate size of an entry with this header and the stream's body. */
    long weight() {
        return FRAME_BYTES
                + name.length()
                + attributes.length()
                + keyState.length()
                + (source == null
                        ? Summary.bodyBytesOf(summary())
                        : source.parts().bodyBytes());
    }

    /** The entry with this header, and with these excerpts. */
    byte[] entry(byte[] excerpts) {
        BinaryFields entry = new BinaryFields();
        writeEntry(excerpts, entry);
        return entry.end();
    }

    /** Replaces the content of {@code to} with the {@link #entry}. */
    void writeEntry(byte[] excerpts, BinaryFields to) {
        to.clear()
                .number(Arrays.asList(KINDS).indexOf(kind))
                .text(name)
                .number(generation)
                .number(timeMs);
        to.number(lifeFromMs).text(attributes).text(keyState).bytes(summary());
        to.enclose().raw(excerpts, excerpts.length);
    }

    /** Advances the buffer past an entry's header, to its excerpts. Returns false if the entry is malformed. */
    static boolean skip(ByteBuffer entry) {
        try {
            int length = BinaryFields.length(entry);
            entry.position(entry.position() + length);
            return true;
        } catch (BufferUnderflowException | IllegalArgumentException other) {
            return false;
        }
    }

    /** Reads an entry's header, and leaves the buffer at the excerpts. Returns null if the entry is malformed. */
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
