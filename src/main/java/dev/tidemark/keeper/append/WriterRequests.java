package dev.tidemark.keeper.append;

import dev.tidemark.event.BodyHash;
import dev.tidemark.event.Producer;
import dev.tidemark.event.RequestIds;
import dev.tidemark.event.StoredRequest;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The remembered requests of one producer: the last
 * requests of one epoch, in the order of their numbers. They are rows in one array, because a
 * server may remember millions, and the garbage collector would otherwise visit eight objects for each. One thread.
 */
final class WriterRequests {
    // The columns of a row.
    private static final int SEQ = 0;
    private static final int STORED_MS = 1;
    private static final int HAS_BODY = 2;
    private static final int BODY_HIGH = 3;
    private static final int BODY_LOW = 4;
    private static final int FIRST_ID = 5;
    private static final int EVENTS = 6;
    private static final int WIDTH = 7;

    /** Producer id. */
    final String id;
    /** Time at which the newest request was stored. Set by the history. */
    long lastMs = Long.MIN_VALUE;
    /** The client that sent the newest request. Set by the history. */
    String client = ClientSlots.UNKNOWN;

    private long epoch;
    private int size;
    private long[] rows = new long[WIDTH];
    /**
     * A row has room only for the first id and the number of events, which describes consecutive ids. For a request
     * whose ids aren't consecutive, this array has the ids, by row. Null until there is such a request.
     */
    private @Nullable RequestIds @Nullable [] severalRuns;

    WriterRequests(String id) {
        this.id = id;
    }

    int size() {
        return size;
    }

    long epoch() {
        return epoch;
    }

    long oldestSeq() {
        return seq(0);
    }

    long newestSeq() {
        return seq(size - 1);
    }

    private long seq(int row) {
        return rows[row * WIDTH + SEQ];
    }

    @Nullable
    StoredRequest find(long seq) {
        for (int row = 0; row < size; row++) {
            if (seq(row) == seq) {
                return read(row);
            }
        }
        return null;
    }

    void addAllTo(List<StoredRequest> all) {
        for (int row = 0; row < size; row++) {
            all.add(read(row));
        }
    }

    /** Adds a request of this writer, unless it is known or outdated. */
    void add(StoredRequest request) {
        Producer producer = request.producer();
        // Ignore an older epoch. A newer one replaces all rows.
        if (size > 0 && producer.epoch() < epoch) {
            return;
        }
        size = producer.epoch() > epoch ? 0 : size;
        epoch = producer.epoch();
        int at = size;
        while (at > 0 && seq(at - 1) >= producer.seq()) {
            at--;
        }
        if (at < size && seq(at) == producer.seq()) {
            return;
        }
        // Insert the row in order. If all rows are used, the oldest goes, unless the new request is older still.
        if (size < StoredRequest.PER_PRODUCER) {
            rows = size * WIDTH < rows.length ? rows : Arrays.copyOf(rows, StoredRequest.PER_PRODUCER * WIDTH);
            move(at, at + 1, size++ - at);
            write(at, request);
        } else if (at > 0) {
            move(1, 0, at - 1);
            write(at - 1, request);
        }
    }

    private void move(int from, int to, int count) {
        System.arraycopy(rows, from * WIDTH, rows, to * WIDTH, count * WIDTH);
        if (severalRuns != null) {
            System.arraycopy(severalRuns, from, severalRuns, to, count);
        }
    }

    private void write(int row, StoredRequest request) {
        int at = row * WIDTH;
        BodyHash body = request.body();
        RequestIds ids = request.ids();
        long[] starts = ids.starts();
        rows[at + SEQ] = request.producer().seq();
        rows[at + STORED_MS] = request.storedMs();
        rows[at + HAS_BODY] = body == null ? 0 : 1;
        rows[at + BODY_HIGH] = body == null ? 0 : body.high();
        rows[at + BODY_LOW] = body == null ? 0 : body.low();
        rows[at + FIRST_ID] = starts[0];
        rows[at + EVENTS] = ids.count();
        if (severalRuns == null && starts.length > 1) {
            severalRuns = new RequestIds[StoredRequest.PER_PRODUCER];
        }
        if (severalRuns != null) {
            severalRuns[row] = starts.length > 1 ? ids : null;
        }
    }

    private StoredRequest read(int row) {
        int at = row * WIDTH;
        int events = (int) rows[at + EVENTS];
        RequestIds ids = severalRuns == null ? null : severalRuns[row];
        return new StoredRequest(
                new Producer(id, epoch, rows[at + SEQ]),
                rows[at + HAS_BODY] == 0 ? null : new BodyHash(rows[at + BODY_HIGH], rows[at + BODY_LOW]),
                ids != null ? ids : RequestIds.restore(events, new long[] {rows[at + FIRST_ID]}, new int[] {events}),
                rows[at + STORED_MS]);
    }

    boolean isOlderThan(long ms) {
        return lastMs < ms;
    }
}
