package dev.tidemark.keeper.append;

import dev.tidemark.event.Producer;
import dev.tidemark.event.StoredRequest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the stored requests of one stripe, so that retries are recognized: the last five of each producer for a
 * day, and those with an idempotency key for 15 minutes. The result doesn't depend on the order in which requests are
 * added, and adding one twice changes nothing. So the history can be rebuilt from checkpoint, archive and live log,
 * which overlap. One thread.
 *
 * <p>A producer that wrote within the last 15 minutes is never evicted for a new one. The new one needs a free slot, or
 * the slot of a producer that has been silent for longer.
 */
public final class ProducerHistory {
    public static final int REQUESTS_MAX = StoredRequest.PER_PRODUCER;
    public static final long PRODUCER_MS = 24 * 3_600_000L;
    public static final long KEY_MS = StoredRequest.KEY_MS;
    /** Time without requests after which a producer may be evicted for a new one. */
    static final long SILENT_MS = 15 * 60_000L;
    /** Maximum number of producers of a stream. */
    public static final int PRODUCERS_MAX = 10_000;
    /** Maximum number of idempotency keys of a stream. */
    public static final int KEYS_MAX = 100_000;

    /** One in this many producers is evicted at once when room is needed, because the search is expensive. */
    private static final int FORGOTTEN_PART = 100;

    private final Table producers;
    private final Table keys;

    ProducerHistory(int producersMax, int keysMax) {
        this.producers = new Table(producersMax, PRODUCER_MS);
        this.keys = new Table(keysMax, KEY_MS);
    }

    /**
     * The history of one stripe of a stream. A stripe may hold twice its share of the producers, because a hash spreads writers unevenly.
     * Of the idempotency keys, which are limited, it may hold exactly its share.
     */
    public static ProducerHistory ofStripe(int stripes) {
        return new ProducerHistory(
                Math.min(PRODUCERS_MAX, 2 * PRODUCERS_MAX / stripes + 1), (KEYS_MAX + stripes - 1) / stripes);
    }

    /**
     * A bounded table of writers and their requests, the least recently active first. A <i>writer</i> is a producer or
     * an idempotency key.
     */
    private static final class Table {
        private final int max;
        private final long keptMs;
        private final Map<String, WriterRequests> writers = new LinkedHashMap<>(2);
        private int requests;
        /** The slots of each client. Null until slots have been scarce, which they are in few tables. */
        private @Nullable ClientSlots counted;

        /** @param keptMs time after which the requests of a writer are forgotten */
        Table(int max, long keptMs) {
            this.max = max;
            this.keptMs = keptMs;
        }

        ClientSlots slots() {
            if (counted == null) {
                ClientSlots slots = new ClientSlots(max);
                writers.values().forEach(of -> slots.take(of.client));
                counted = slots;
            }
            return counted;
        }

        /** See {@link ClientSlots#hasOneFor}. Slots are counted only if the result depends on them. */
        boolean hasSlotFor(String client, int underWay) {
            int taken = writers.size() + underWay;
            return taken < (ClientSlots.isOwner(client) ? max / 2 : max) || slots().hasOneFor(client, taken);
        }

        @Nullable
        WriterRequests find(String id, long nowMs) {
            WriterRequests of = writers.get(id);
            return of == null || of.isOlderThan(nowMs - keptMs) ? null : of;
        }

        void remember(StoredRequest request, String client) {
            String id = request.producer().id();
            WriterRequests of = writers.computeIfAbsent(id, WriterRequests::new);
            requests -= of.size();
            of.add(request);
            requests += of.size();
            // Requests may be added in any order. Only the writer's newest one sets its client and its time.
            if (request.storedMs() >= of.lastMs) {
                if (counted != null) {
                    counted.free(of.client);
                    counted.take(client);
                }
                of.client = client;
                of.lastMs = request.storedMs();
                // Move the writer to the end of the map's order.
                if (writers.size() > 1) {
                    writers.remove(id);
                    writers.put(of.id, of);
                }
            }
            // Evict the least recently active writer if even the reserve is used up. The first comparison avoids
            // creating the count of slots for a table that isn't full.
            if (writers.size() > max && writers.size() > slots().maxInAll()) {
                forget(writers.keySet().iterator().next());
            }
        }

        void forget(String id) {
            WriterRequests of = writers.remove(id);
            if (of != null) {
                requests -= of.size();
                if (counted != null) {
                    counted.free(of.client);
                }
            }
        }

        /** Forgets the writers whose requests are too old. */
        void expire(long nowMs) {
            while (!writers.isEmpty()) {
                Map.Entry<String, WriterRequests> oldest =
                        writers.entrySet().iterator().next();
                if (!oldest.getValue().isOlderThan(nowMs - keptMs)) {
                    return;
                }
                forget(oldest.getKey());
            }
        }
    }

    private Table table(Producer producer) {
        return producer.isIdempotencyKey() ? keys : producers;
    }

    /** Adds stored requests in any order. */
    public void rememberAll(List<StoredRequest> stored) {
        List<StoredRequest> inOrder = new ArrayList<>(stored);
        inOrder.sort(Comparator.comparingLong(StoredRequest::storedMs));
        inOrder.forEach(this::remember);
    }

    /** Adds a stored request. Unless the request is known already, it must be the newest of all. */
    public void remember(StoredRequest request) {
        remember(request, ClientSlots.UNKNOWN);
    }

    /** Adds a stored request of a client. */
    void remember(StoredRequest request, String client) {
        table(request.producer()).remember(request, ClientSlots.clientOf(request.producer(), client));
    }

    /** The remembered requests of a producer, or the one with an idempotency key; null if there are none. */
    @Nullable
    WriterRequests find(Producer producer, long nowMs) {
        return table(producer).find(producer.id(), nowMs);
    }

    // ---- slots ----

    /**
     * True if a client may add a new producer. May evict silent producers to make room.
     *
     * @param underWay number of new producers whose first request is in progress
     */
    boolean hasPlaceForProducer(String client, int underWay, long nowMs) {
        int taken = producers.writers.size() + underWay;
        if (ClientSlots.isOwner(client)) {
            // A sender that has used up its share of a table with room must evict its own producers.
            if (taken >= producers.max || !producers.hasSlotFor(client, underWay)) {
                var unused = forgetSilent(nowMs - SILENT_MS, taken < producers.max ? client::equals : any -> true);
            }
            return producers.hasSlotFor(client, underWay);
        }
        return taken < producers.max
                || forgetSilent(nowMs - SILENT_MS, any -> true)
                || producers.hasSlotFor(client, underWay);
    }

    /**
     * Evicts some producers that have been silent since {@code ms}, from the client {@code among} some that holds most slots. False if
     * there are none.
     */
    private boolean forgetSilent(long ms, Predicate<String> among) {
        String most = null;
        List<Map.Entry<String, WriterRequests>> silent = new ArrayList<>();
        for (Map.Entry<String, WriterRequests> producer : producers.writers.entrySet()) {
            WriterRequests of = producer.getValue();
            if (!of.isOlderThan(ms)) {
                break;
            }
            if (among.test(of.client)) {
                most = most == null || producers.slots().holdsMore(of.client, most) ? of.client : most;
                silent.add(producer);
            }
        }
        String client = most;
        silent.stream()
                .filter(producer -> producer.getValue().client.equals(client))
                .limit(1 + producers.max / FORGOTTEN_PART)
                .map(Map.Entry::getKey)
                .toList()
                .forEach(producers::forget);
        return most != null;
    }

    /**
     * True if a client may add a new idempotency key.
     *
     * @param underWay number of keys whose request is in progress
     */
    boolean hasPlaceForKey(String client, int underWay, long nowMs) {
        keys.expire(nowMs);
        return keys.hasSlotFor(client, underWay);
    }

    int keysMax() {
        return keys.max;
    }

    int producersMax() {
        return producers.max;
    }

    /** Number of remembered requests. */
    public int size() {
        return producers.requests + keys.requests;
    }

    /** Forgets requests that are too old. */
    public void expire(long nowMs) {
        producers.expire(nowMs);
        keys.expire(nowMs);
    }

    /** All remembered requests. A history that gets them all is the same as this one. */
    public List<StoredRequest> all() {
        List<StoredRequest> all = new ArrayList<>(size());
        producers.writers.values().forEach(of -> of.addAllTo(all));
        keys.writers.values().forEach(of -> of.addAllTo(all));
        return all;
    }
}
