package dev.tidemark.http.follow;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.http.json.EventWriter;
import dev.tidemark.http.json.JsonOut;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A cache of the lists of events that were encoded last on this event loop. Followers that get the same list object share its bytes, in each form. Several
 * lists are kept, because the loop serves several streams, and some followers of a stream lag the others a little. Owned by one event loop.
 */
public final class EncodingCache {
    private static final int CACHED_MAX = 8;
    private static final long CACHED_BYTES_MAX = 4 << 20;
    /** Size from which lines are shared outside the heap. Fewer bytes are cheaper to copy for each follower. */
    private static final int LARGE_BYTES = 16 << 10;

    private enum Form {
        FRAMES,
        BATCHES,
        COMPRESSED_FRAMES,
        COMPRESSED_BATCHES,
        SERVER_SENT
    }

    private static final int FORMS = Form.values().length;

    private final FollowMetrics metrics;
    private final WebSocketFrames compression = new WebSocketFrames();
    /** The encoded lists, most recently used first. */
    private final Deque<Encoded> cached = new ArrayDeque<>();

    private long cachedBytes;

    public EncodingCache(FollowMetrics metrics) {
        this.metrics = metrics;
    }

    /** One list of events, in the forms that were asked for. */
    private static final class Encoded {
        private final List<Slice> list;
        /** The name in the batches; null for none. */
        private final @Nullable StreamName stream;

        /** By the ordinal of the form. */
        private final @Nullable ByteBuf[] forms = new ByteBuf[FORMS];

        Encoded(@Nullable StreamName stream, List<Slice> list) {
            this.stream = stream;
            this.list = list;
        }
    }

    /**
     * The events as whole WebSocket frames. The caller owns one reference and passes it to the socket.
     *
     * @param batch true for several events in a frame
     * @param compressed true for messages of permessage-deflate
     */
    public ByteBuf frames(List<Slice> events, boolean batch, boolean compressed, ByteBufAllocator allocator) {
        return compressed
                ? in(batch ? Form.COMPRESSED_BATCHES : Form.COMPRESSED_FRAMES, of(null, events), allocator)
                : in(batch ? Form.BATCHES : Form.FRAMES, of(null, events), allocator);
    }

    /** The events as Server-Sent Events. The caller owns one reference. */
    ByteBuf serverSentEvents(List<Slice> events, ByteBufAllocator allocator) {
        return in(Form.SERVER_SENT, of(null, events), allocator);
    }

    /** Batches that name their stream, as WebSocket frames. */
    ByteBuf namedFrames(StreamName stream, List<Slice> events, boolean compressed, ByteBufAllocator allocator) {
        return in(compressed ? Form.COMPRESSED_BATCHES : Form.BATCHES, of(stream, events), allocator);
    }

    /** Batches that name their stream, as Server-Sent Events. */
    ByteBuf serverSentBatches(StreamName stream, List<Slice> events, ByteBufAllocator allocator) {
        return in(Form.SERVER_SENT, of(stream, events), allocator);
    }

    @SuppressWarnings("EnumOrdinal") // an EnumMap would be two objects for each event
    private ByteBuf in(Form form, Encoded encoded, ByteBufAllocator allocator) {
        List<Slice> events = encoded.list;
        ByteBuf bytes = encoded.forms[form.ordinal()];
        if (bytes == null) {
            bytes = switch (form) {
                case FRAMES -> EventWriter.frames(events, allocator);
                case BATCHES -> EventWriter.batchFrames(encoded.stream, events, allocator);
                case COMPRESSED_FRAMES -> compression.deflated(in(Form.FRAMES, encoded, allocator), allocator);
                case COMPRESSED_BATCHES -> compression.deflated(in(Form.BATCHES, encoded, allocator), allocator);
                case SERVER_SENT ->
                    lines(
                            encoded.stream == null
                                    ? EventWriter.serverSentEvents(events)
                                    : EventWriter.serverSentBatches(encoded.stream, events),
                            allocator);
            };
            encoded.forms[form.ordinal()] = bytes;
            if (form != Form.COMPRESSED_FRAMES && form != Form.COMPRESSED_BATCHES) {
                metrics.encoded.add(Slice.count(events));
            }
            cachedBytes += bytes.readableBytes();
            dropOldest();
        }
        return bytes.retainedDuplicate();
    }

    private static ByteBuf lines(JsonOut written, ByteBufAllocator allocator) {
        ByteBuf lines = Unpooled.wrappedBuffer(written.array(), 0, written.length());
        return written.length() < LARGE_BYTES
                ? lines
                : allocator.directBuffer(written.length()).writeBytes(lines);
    }

    @SuppressWarnings("ReferenceEquality") // Subscriber.events promises the same object
    private Encoded of(@Nullable StreamName stream, List<Slice> events) {
        for (Encoded encoded : cached) {
            if (encoded.list == events && Objects.equals(encoded.stream, stream)) {
                cached.remove(encoded);
                cached.addFirst(encoded);
                return encoded;
            }
        }
        Encoded encoded = new Encoded(stream, events);
        cached.addFirst(encoded);
        return encoded;
    }

    /** Drops the least recently used lists. The newest list stays, however large it is. */
    private void dropOldest() {
        while (cached.size() > 1 && (cached.size() > CACHED_MAX || cachedBytes > CACHED_BYTES_MAX)) {
            release(cached.removeLast());
        }
    }

    private void release(Encoded encoded) {
        for (ByteBuf bytes : encoded.forms) {
            if (bytes != null) {
                cachedBytes -= bytes.readableBytes();
                bytes.release();
            }
        }
    }

    /** Frees all encoded lists. */
    public void clear() {
        cached.forEach(this::release);
        cached.clear();
    }

    /** Frees everything, for good. */
    void close() {
        clear();
        compression.close();
    }
}
