package dev.tidemark.stream;

import dev.tidemark.event.ExpectedEnd;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.ProducerRequest;
import dev.tidemark.event.WriterOrder;
import dev.tidemark.event.id.Position;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Passes appends to the keeper that owns the stripe. Any thread; futures complete on the caller's context. */
public interface Appends {

    /** The stripe that takes all appends with idempotency keys. */
    int STRIPE_OF_KEYS = 0;

    /**
     * Mints ids and appends the events, all or nothing; completes when Redis has acknowledged them. Requests of one caller to one
     * stripe are stored in the order of the calls.
     *
     * @param stripe 0 to stripes - 1
     * @param events at least one
     * @param request identifies the request, so that its events are stored exactly once, however often the client retries; null if the
     *     client didn't ask for that. All requests of a producer must go to the same stripe.
     * @param expectedEnd the event that must be the last one before; null for no condition
     * @return fails with a {@link dev.tidemark.event.id.Problem}: unavailable or overloaded (with {@code stored}), nonmonotonic, not found;
     *     for a producer also: fenced, seq gap (with {@code expected_seq}), seq expired, body changed, too many keys
     */
    Future<Appended> append(
            LiveStream stream,
            int stripe,
            List<NewEvent> events,
            @Nullable ProducerRequest request,
            @Nullable ExpectedEnd expectedEnd,
            WriterOrder order);

    /** Appends events, with no demands on the order of the writer's requests. */
    default Future<Appended> append(
            LiveStream stream,
            int stripe,
            List<NewEvent> events,
            @Nullable ProducerRequest request,
            @Nullable ExpectedEnd expectedEnd) {
        return append(stream, stripe, events, request, expectedEnd, WriterOrder.ANY);
    }

    /**
     * The response to a stored request.
     *
     * @param ids ids of all events, in their order; only the first and the last for a duplicate with scattered ids
     * @param count number of events, without the skipped ones
     * @param highest highest id
     * @param lastEntry entry id of the last event; for a duplicate, a position at or below that
     * @param duplicate true if this repeats the response to an earlier request
     * @param skipped the rising indexes of the events whose keys were known; null if no event has a key
     */
    record Appended(
            List<Position> ids,
            int count,
            Position highest,
            Position lastEntry,
            boolean duplicate,
            @Nullable List<Integer> skipped) {
        public Appended(List<Position> ids, int count, Position highest, Position lastEntry, boolean duplicate) {
            this(ids, count, highest, lastEntry, duplicate, null);
        }

        /** @param lastEntry null if all events were skipped */
        public static Appended skipping(List<Position> ids, List<Integer> skipped, @Nullable Position lastEntry) {
            Position highest = highest(ids);
            return new Appended(
                    ids,
                    ids.size() - skipped.size(),
                    highest,
                    lastEntry == null ? highest : lastEntry,
                    lastEntry == null,
                    skipped);
        }

        public Appended(List<Position> ids, Position lastEntry) {
            this(ids, ids.size(), highest(ids), lastEntry, false);
        }

        private static Position highest(List<Position> ids) {
            Position highest = Position.ZERO;
            for (int i = 0; i < ids.size(); i++) {
                highest = Position.max(highest, ids.get(i));
            }
            return highest;
        }
    }
}
