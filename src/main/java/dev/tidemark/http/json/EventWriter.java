package dev.tidemark.http.json;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.http.follow.WebSocketFrames;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes events in the forms of the responses. Each event is copied once from its chunk's slab. JSON arrays and WebSocket frames keep an event's bytes; line
 * formats turn line breaks between JSON tokens into spaces.
 */
public final class EventWriter {
    private static final byte[] EVENT_HEAD = ascii("{\"type\":\"event\",");

    private static final byte[] BATCH_END = ascii("]}");
    private static final byte[] SSE_ID = ascii("id: ");
    private static final byte[] SSE_DATA = ascii("\ndata: ");
    private static final byte[] SSE_END = ascii("\n\n");

    /** Size at which a batch frame is closed, so that clients with small limits can accept it. Only a single event can be larger. */
    static final int BATCH_BYTES = 32 << 10;

    private EventWriter() {}

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /**
     * Size of the events as JSON with one more byte for each. That is the size of the lines of {@link #line}, and one more than
     * {@link #array} writes.
     */
    public static long arrayBytes(List<Slice> events) {
        return Slice.jsonBytes(events) + Slice.count(events);
    }

    /** Writes the events with commas between them, in rising order. */
    public static void array(List<Slice> events, JsonOut json) {
        int start = json.length();
        for (Slice slice : events) {
            for (int i = slice.from(); i < slice.to(); i++) {
                object(slice.chunk(), i, json.length() == start ? json : json.comma());
            }
        }
    }

    /** Writes one event as it is. */
    public static void object(Chunk chunk, int i, JsonOut json) {
        json.raw(chunk.slab(), chunk.jsonStart(i), chunk.jsonLength(i));
    }

    /** Writes one event on a line of its own. */
    public static void line(Chunk chunk, int i, JsonOut json) {
        onOneLine(chunk, i, json);
        json.ascii("\n");
    }

    private static void onOneLine(Chunk chunk, int i, JsonOut json) {
        if (chunk.hasLineBreaks(i)) {
            json.rawOnOneLine(chunk.slab(), chunk.jsonStart(i), chunk.jsonLength(i));
        } else {
            object(chunk, i, json);
        }
    }

    /** The events as Server-Sent Events. They have no type, so that {@code onmessage} gets them. Their {@code id} is the cursor. */
    public static JsonOut serverSentEvents(List<Slice> events) {
        long bytes =
                arrayBytes(events) + (long) Slice.count(events) * (SSE_ID.length + Cursor.LENGTH + SSE_DATA.length + 1);
        JsonOut out = new JsonOut(Math.toIntExact(bytes));
        for (Slice slice : events) {
            Chunk chunk = slice.chunk();
            for (int i = slice.from(); i < slice.to(); i++) {
                out.raw(SSE_ID, 0, SSE_ID.length);
                out.raw(chunk.slab(), chunk.cursorAt(i), chunk.cursorLength(i));
                out.raw(SSE_DATA, 0, SSE_DATA.length);
                onOneLine(chunk, i, out);
                out.raw(SSE_END, 0, SSE_END.length);
            }
        }
        return out;
    }

    /**
     * The events as complete WebSocket text frames, one frame for each event. Any number of followers can share these bytes, and one write
     * carries them all.
     */
    public static ByteBuf frames(List<Slice> events, ByteBufAllocator allocator) {
        long bytes = 0;
        for (int s = 0; s < events.size(); s++) {
            Slice slice = events.get(s);
            for (int i = slice.from(); i < slice.to(); i++) {
                bytes += WebSocketFrames.bytes(eventFrameLength(slice.chunk(), i));
            }
        }
        ByteBuf out = allocator.directBuffer(Math.toIntExact(bytes));
        for (int s = 0; s < events.size(); s++) {
            Slice slice = events.get(s);
            Chunk chunk = slice.chunk();
            for (int i = slice.from(); i < slice.to(); i++) {
                WebSocketFrames.writeTextHead(out, eventFrameLength(chunk, i));
                out.writeBytes(EVENT_HEAD);
                out.writeBytes(chunk.slab(), chunk.jsonStart(i) + 1, chunk.jsonLength(i) - 1);
            }
        }
        return out;
    }

    private static int eventFrameLength(Chunk chunk, int i) {
        return EVENT_HEAD.length + chunk.jsonLength(i) - 1;
    }

    /** @param stream is named in each frame; null for none */
    public static ByteBuf batchFrames(@Nullable StreamName stream, List<Slice> events, ByteBufAllocator allocator) {
        JsonOut head = batchHead(stream);
        int bytes = Math.toIntExact(arrayBytes(events)) + head.length() + BATCH_END.length;
        ByteBuf out = allocator.directBuffer(bytes + WebSocketFrames.HEAD_MAX);
        batches(head, events, bytes, batch -> {
            WebSocketFrames.writeTextHead(out, batch.length());
            out.writeBytes(batch.array(), 0, batch.length());
        });
        return out;
    }

    /** The messages of {@link #batchFrames} as Server-Sent Events. */
    public static JsonOut serverSentBatches(StreamName stream, List<Slice> events) {
        JsonOut head = batchHead(stream);
        int bytes = Math.toIntExact(arrayBytes(events)) + 2 * head.length();
        JsonOut out = new JsonOut(bytes);
        batches(
                head,
                events,
                bytes,
                batch -> out.ascii("event: events\ndata: ")
                        .rawOnOneLine(batch.array(), 0, batch.length())
                        .ascii("\n\n"));
        return out;
    }

    private static JsonOut batchHead(@Nullable StreamName stream) {
        JsonOut head = new JsonOut(96).ascii("{\"type\":\"events\",");
        if (stream != null) {
            head.ascii("\"stream\":").string(stream.value()).comma();
        }
        return head.ascii("\"events\":[");
    }

    private static void batches(JsonOut head, List<Slice> events, int bytes, Consumer<JsonOut> each) {
        JsonOut batch = new JsonOut(Math.min(bytes, BATCH_BYTES));
        EventIterator run = new EventIterator(events, false);
        while (!run.atEnd()) {
            batch.clear();
            batch.value(head);
            do {
                batch.ascii(batch.length() == head.length() ? "" : ",");
                object(run.chunk(), run.index(), batch);
                run.advance();
            } while (!run.atEnd() && batch.length() + run.chunk().jsonLength(run.index()) <= BATCH_BYTES);
            each.accept(batch.raw(BATCH_END, 0, BATCH_END.length));
        }
    }
}
