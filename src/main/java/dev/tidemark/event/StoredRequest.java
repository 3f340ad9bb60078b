package dev.tidemark.event;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One stored request with a producer or an idempotency key.
 *
 * @param producer producer and number of the request, or its idempotency key
 * @param body hash of its body; null if unknown
 * @param ids of its events
 * @param storedMs time of storing, by the entry id of its first event
 */
public record StoredRequest(Producer producer, @Nullable BodyHash body, RequestIds ids, long storedMs) {
    /** Number of requests that are remembered of a producer. */
    public static final int PER_PRODUCER = 5;

    /** Time for which every idempotency key is remembered. */
    public static final long KEY_MS = 15 * 60_000L;

    /** Number of the newest idempotency keys that are remembered for {@link #NEWEST_KEYS_MS}. A checkpoint has only these. */
    public static final int NEWEST_KEYS = 10_000;

    public static final long NEWEST_KEYS_MS = 7 * 24 * 3_600_000L;

    /** Requests of one stripe, without those that later ones have made needless, and with only the {@link #NEWEST_KEYS}. */
    public static List<StoredRequest> withoutOutdated(List<StoredRequest> all) {
        List<StoredRequest> newestFirst = all.stream()
                .distinct()
                .sorted(Comparator.comparingLong(StoredRequest::storedMs)
                        .thenComparingLong(request -> request.producer.epoch())
                        .thenComparingLong(request -> request.producer.seq())
                        .thenComparing(request -> request.ids.first())
                        .reversed())
                .toList();
        Map<String, Integer> seen = new HashMap<>();
        List<StoredRequest> kept = new ArrayList<>();
        int keys = 0;
        for (StoredRequest request : newestFirst) {
            boolean needed = request.producer.isIdempotencyKey()
                    ? ++keys <= NEWEST_KEYS && request.storedMs >= newestFirst.get(0).storedMs - NEWEST_KEYS_MS
                    : seen.merge(request.producer.id(), 1, Integer::sum) <= PER_PRODUCER;
            if (needed) {
                kept.add(request);
            }
        }
        Collections.reverse(kept);
        return kept;
    }

    public boolean isKey() {
        return producer.isIdempotencyKey();
    }

    /** The request that begins with this event; null if none does. */
    public static @Nullable StoredRequest of(Position id, Position entry, @Nullable EventExtras extras) {
        Producer producer = extras == null ? null : extras.producer();
        if (extras == null || producer == null || !EventId.fits(id)) {
            return null;
        }
        RequestMark mark = extras.request();
        return mark == null
                ? new StoredRequest(producer, null, RequestIds.of(List.of(id)), entry.ms())
                : new StoredRequest(producer, mark.body(), mark.ids(), entry.ms());
    }

    public static @Nullable StoredRequest of(Event event) {
        return of(event.id(), event.entry(), event.extras());
    }
}
