package dev.tidemark.ingest;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Limits;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.Problem;
import dev.tidemark.ingest.body.BodyFormat;
import dev.tidemark.ingest.body.Gunzip;
import io.vertx.core.Future;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Turns requests of the Durable Streams protocol into events. Tiny values take fifty times their bytes as events, and a
 * producer sends five arrays at once. So long arrays wait as bytes, and one at a time is parsed and stored. Any thread.
 */
final class DurableBatches {
    private static final BodyFormat BYTES = new BodyFormat(BodyFormat.Form.RAW, ContentType.OCTET_STREAM);

    private final BodyReading reading;
    private final DurableBody bodies;
    private final LargeRequestQueue longArrays = new LargeRequestQueue();
    private final AtomicLong arraysQueued = new AtomicLong();
    private final AtomicLong arraysEnded = new AtomicLong();

    /** The events of a request. */
    interface Batch {
        boolean isEmpty();

        /**
         * Passes the events to {@code use}, which may keep them until its result completes. May be called again after
         * that.
         */
        <T> Future<T> lend(Function<List<NewEvent>, Future<T>> use);
    }

    DurableBatches(BodyReading reading, Limits limits) {
        this.reading = reading;
        bodies = new DurableBody(limits);
    }

    /**
     * Returns a test that is true if a long array has been in progress since this call. Such an array can keep its
     * keeper busy until appends time out.
     */
    BooleanSupplier watchLongArrays() {
        long ended = arraysEnded.get();
        return () -> arraysQueued.get() > ended;
    }

    /** @param type the stream's content type */
    Future<Batch> of(DurableRequest request, String type) {
        Function<byte[], Batch> read = body -> {
            int values = bodies.valuesIfMany(type, body);
            return values == 0 ? new Parsed(bodies.events(type, body)) : new LongArray(body, values, request.share());
        };
        try {
            boolean packed = request.body().length() > 0 && Gunzip.isPacked(request.contentEncoding());
            byte[] small = BodyReading.smallBody(BYTES, packed, request.body());
            return small == null
                    ? reading.onWorker(read, packed, request.body(), request.share())
                    : Future.succeededFuture(read.apply(small));
        } catch (Problem refused) {
            return Future.failedFuture(BodyReading.storedNothing(refused));
        }
    }

    private record Parsed(List<NewEvent> events) implements Batch {
        @Override
        public boolean isEmpty() {
            return events.isEmpty();
        }

        @Override
        public <T> Future<T> lend(Function<List<NewEvent>, Future<T>> use) {
            return Future.succeededFuture(events).compose(use);
        }
    }

    private final class LongArray implements Batch {
        private final byte[] body;
        private final int values;
        private final BodyMemory.Share share;

        LongArray(byte[] body, int values, BodyMemory.Share share) {
            this.body = body;
            this.values = values;
            this.share = share;
        }

        @Override
        public boolean isEmpty() {
            return false;
        }

        @Override
        public <T> Future<T> lend(Function<List<NewEvent>, Future<T>> use) {
            arraysQueued.incrementAndGet();
            return longArrays.schedule(
                    LargeRequestQueue.WEIGHT_MAX,
                    () -> reading.runQueued(body.length, this::parse)
                            .compose(use)
                            .andThen(used -> {
                                arraysEnded.incrementAndGet();
                                var unused = share.resize(body.length);
                            }));
        }

        private List<NewEvent> parse() {
            try {
                share.need(body.length + (long) StreamWriter.EVENT_OVERHEAD_BYTES * values);
                return bodies.events(ContentType.JSON, body);
            } catch (Problem refused) {
                throw BodyReading.storedNothing(refused);
            }
        }
    }
}
