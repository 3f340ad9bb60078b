package dev.tidemark.remote.wire;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.EventExtras;
import dev.tidemark.event.Producer;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.List;

/**
 * Sends events as they lie in their chunk, so that no JSON is written or parsed. Each slice arrives as a chunk of its own.
 *
 * <pre>
 *  slice   generation | count | bytes of the slab | events
 *  event   flags | stripe | id | ordinal | [entry] [time] [type] [extras] | payload's length | JSON's length
 *          | payload's offset in the JSON, or -1 and the payload | JSON
 * </pre>
 */
final class EventCodecs {
    private static final int LATE = 1;
    private static final int PROVISIONAL = 2;
    private static final int ENTRY = 4;
    private static final int TIME = 8;
    private static final int TYPE = 16;
    private static final int EXTRAS = 32;
    private static final int LINE_BREAKS = 64;

    /** Bytes that the numbers of an ordinary event take. */
    private static final int ROW_BYTES = 24;

    private EventCodecs() {}

    static void write(WireOut out, Position position) {
        out.number(position.ms());
        out.number(position.seq());
    }

    static Position position(WireIn in) {
        return new Position(in.number(), in.number());
    }

    static void write(WireOut out, Slice slice) {
        Chunk chunk = slice.chunk();
        long slabBytes = 0;
        for (int i = slice.from(); i < slice.to(); i++) {
            slabBytes += chunk.jsonLength(i) + (payloadOffset(chunk, i) < 0 ? chunk.payloadLength(i) : 0);
        }
        out.expect(slabBytes + (long) ROW_BYTES * slice.count());
        out.number(chunk.generation().number());
        out.number(slice.count());
        out.number(slabBytes);
        for (int i = slice.from(); i < slice.to(); i++) {
            writeColumns(out, chunk, i);
            writeBytes(out, chunk, i);
        }
    }

    /** The offset of the payload in the JSON object; -1 if the payload lies before the object. */
    private static int payloadOffset(Chunk chunk, int i) {
        return Math.max(-1, chunk.payloadStart(i) - chunk.jsonStart(i));
    }

    private static void writeColumns(WireOut out, Chunk chunk, int i) {
        Position id = chunk.position(i);
        Position entry = chunk.entry(i);
        EventExtras extras = chunk.extras(i);
        int flags = (chunk.late(i) ? LATE : 0)
                | (chunk.provisional(i) ? PROVISIONAL : 0)
                | (chunk.hasLineBreaks(i) ? LINE_BREAKS : 0)
                | (entry.equals(id) ? 0 : ENTRY)
                | (chunk.time(i) == Event.NO_TIME ? 0 : TIME)
                | (chunk.type(i).equals(ContentType.JSON) ? 0 : TYPE)
                | (extras == null ? 0 : EXTRAS);
        out.octet(flags);
        out.number(chunk.stripe(i));
        write(out, id);
        out.number(chunk.ordinal(i));
        if ((flags & ENTRY) != 0) {
            write(out, entry);
        }
        if ((flags & TIME) != 0) {
            out.number(chunk.time(i));
        }
        if ((flags & TYPE) != 0) {
            out.text(chunk.type(i));
        }
        if (extras != null) {
            write(out, extras);
        }
    }

    private static void writeBytes(WireOut out, Chunk chunk, int i) {
        int offset = payloadOffset(chunk, i);
        out.number(chunk.payloadLength(i));
        out.number(chunk.jsonLength(i));
        out.number(offset);
        if (offset < 0) {
            out.raw(chunk.slab(), chunk.payloadStart(i), chunk.payloadLength(i));
        }
        out.raw(chunk.slab(), chunk.jsonStart(i), chunk.jsonLength(i));
    }

    static Slice slice(WireIn in) {
        Generation generation = new Generation(in.number());
        int count = in.count();
        ChunkBuilder events = ChunkBuilder.inGivenOrder(generation, count, in.count());
        for (int i = 0; i < count; i++) {
            readEvent(in, events);
        }
        in.payloads += count;
        return events.view().slice();
    }

    private static void readEvent(WireIn in, ChunkBuilder events) {
        int flags = in.octet();
        int stripe = in.integer();
        Position id = position(in);
        long ordinal = in.number();
        ChunkBuilder.Row row = new ChunkBuilder.Row(
                stripe,
                id,
                (flags & ENTRY) == 0 ? id : position(in),
                ordinal,
                (flags & TIME) == 0 ? Event.NO_TIME : in.number(),
                (flags & TYPE) == 0 ? ContentType.JSON : in.text(),
                (flags & EXTRAS) == 0 ? null : extras(in),
                (flags & LATE) != 0,
                (flags & PROVISIONAL) != 0,
                (flags & LINE_BREAKS) != 0);
        int payloadLength = in.count();
        int jsonLength = in.count();
        int offset = in.integer();
        if (offset >= 0 && offset + payloadLength > 0 && offset != jsonLength - payloadLength - 1) {
            throw new IllegalArgumentException("a payload isn't the last value of its event");
        }
        int payloadStart = in.take(offset < 0 ? payloadLength : 0) + Math.max(0, offset);
        events.addCopied(row, in.array(), payloadStart, payloadLength, in.take(jsonLength), jsonLength);
    }

    /** Writes the extras without the request's mark. Only the stream's keeper needs that mark, to recognize a retry. */
    static void write(WireOut out, EventExtras extras) {
        Producer producer = extras.producer();
        out.octet(producer == null ? 0 : 1);
        if (producer != null) {
            out.text(producer.id());
            out.number(producer.epoch());
            out.number(producer.seq());
        }
        out.number(extras.voided().size());
        for (OrdinalRange range : extras.voided()) {
            out.number(range.first());
            out.number(range.last());
        }
    }

    static EventExtras extras(WireIn in) {
        Producer producer = in.octet() == 0 ? null : new Producer(in.text(), in.number(), in.number());
        List<OrdinalRange> voided = new ArrayList<>();
        for (int left = in.count(); left > 0; left--) {
            voided.add(new OrdinalRange(in.number(), in.number()));
        }
        return new EventExtras(producer, voided);
    }
}
