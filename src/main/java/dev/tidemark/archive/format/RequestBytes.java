package dev.tidemark.archive.format;

import dev.tidemark.event.BodyHash;
import dev.tidemark.event.Producer;
import dev.tidemark.event.RequestIds;
import dev.tidemark.event.RequestMark;
import dev.tidemark.event.StoredRequest;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the data by which a stream recognizes the retry of a request, and repeats its response. Numbers
 * are little-endian.
 *
 * <p>A <i>mark</i> has a hash of the request's body, and the ids that its events got. It is stored with the request's
 * first event. The ids are stored as runs of consecutive ids, each with its first id and its length. For example, the
 * ids 7, 8, 9 and 20 have the starts 7 and 20, and the lengths 3 and 1. If there are too many runs, l is 0, and the
 * three starts are the first, the last and the highest id.
 *
 * <pre>
 *   0        8        16       20     22     24
 *  +--------+--------+--------+------+------+-------------------+-------------------+
 *  | hash,  | hash,  | number | s    | l    | s x i64: the      | l x i32: the      |
 *  | high   | low    | of     | u16  | u16  | first id of each  | length of each    |
 *  | half   | half   | events |      |      | run, as a number  | run               |
 *  +--------+--------+--------+------+------+-------------------+-------------------+
 * </pre>
 *
 * <p>A <i>stored request</i> is an entry of a producer checkpoint. It has these fields:
 *
 * <pre>
 *   1 byte       1 if the hash of the body is known; otherwise 0, and the mark's hash is zero
 *   u16, UTF-8   the producer's id; empty if it is the same as in the previous request
 *   i64          the producer's epoch; -1 if the id is an idempotency key instead
 *   i64          the request's sequence number
 *   i64          the time at which the request was stored, in Unix milliseconds
 *   a mark
 * </pre>
 */
final class RequestBytes {
    private static final int MARK_HEAD_BYTES = 24;
    private static final int REQUEST_HEAD_BYTES = 1 + 2 + 3 * 8;
    // The offsets of s and l in a mark.
    private static final int STARTS_AT = 20;
    private static final int LENGTHS_AT = 22;
    private static final BodyHash NO_BODY = new BodyHash(0, 0);

    private RequestBytes() {}

    /** Number of bytes that the mark takes. */
    static int bytes(RequestIds ids) {
        return MARK_HEAD_BYTES + 8 * ids.starts().length + 4 * ids.lengths().length;
    }

    /** Number of bytes of the mark that was written at {@code at}. */
    static int markBytes(byte[] bytes, int at) {
        return MARK_HEAD_BYTES
                + 8 * ExcerptCodec.shortAt(bytes, at + STARTS_AT)
                + 4 * ExcerptCodec.shortAt(bytes, at + LENGTHS_AT);
    }

    /** An upper bound of the bytes that a stored request takes. */
    static int bytesMax(StoredRequest request) {
        return REQUEST_HEAD_BYTES + 3 * request.producer().id().length() + bytes(request.ids());
    }

    static void putMark(ByteBuffer to, BodyHash body, RequestIds ids) {
        long[] starts = ids.starts();
        int[] lengths = ids.lengths();
        to.putLong(body.high()).putLong(body.low()).putInt(ids.count());
        to.putShort((short) starts.length).putShort((short) lengths.length);
        for (long start : starts) {
            to.putLong(start);
        }
        for (int length : lengths) {
            to.putInt(length);
        }
    }

    static RequestMark mark(ByteBuffer from) {
        BodyHash body = new BodyHash(from.getLong(), from.getLong());
        int count = from.getInt();
        long[] starts = new long[from.getShort() & 0xffff];
        int[] lengths = new int[from.getShort() & 0xffff];
        for (int i = 0; i < starts.length; i++) {
            starts[i] = from.getLong();
        }
        for (int i = 0; i < lengths.length; i++) {
            lengths[i] = from.getInt();
        }
        return new RequestMark(body, RequestIds.restore(count, starts, lengths));
    }

    /**
     * Writes a stored request.
     *
     * @param before the previous request, whose producer id isn't repeated; null for the first one of an excerpt
     */
    static void put(ByteBuffer to, StoredRequest request, @Nullable StoredRequest before) {
        Producer producer = request.producer();
        boolean again = before != null && before.producer().id().equals(producer.id());
        byte[] id = again ? new byte[0] : producer.id().getBytes(StandardCharsets.UTF_8);
        to.put((byte) (request.body() == null ? 0 : 1));
        to.putShort((short) id.length).put(id);
        to.putLong(producer.epoch()).putLong(producer.seq()).putLong(request.storedMs());
        putMark(to, request.body() == null ? NO_BODY : request.body(), request.ids());
    }

    /** Reads a stored request. {@code before} is the previous one, as in {@link #put}. */
    static StoredRequest request(ByteBuffer from, @Nullable StoredRequest before) {
        boolean bodyKnown = from.get() == 1;
        byte[] text = new byte[from.getShort() & 0xffff];
        from.get(text);
        String id =
                text.length == 0 && before != null ? before.producer().id() : new String(text, StandardCharsets.UTF_8);
        Producer producer = new Producer(id, from.getLong(), from.getLong());
        long storedMs = from.getLong();
        RequestMark mark = mark(from);
        return new StoredRequest(producer, bodyKnown ? mark.body() : null, mark.ids(), storedMs);
    }
}
