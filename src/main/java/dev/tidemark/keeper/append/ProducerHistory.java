package dev.tidemark.keeper.append;

import dev.tidemark.event.Producer;
import dev.tidemark.event.StoredRequest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Remembers stored requests of one stripe: the last five of each producer for a day, and those with an idempotency key for a quarter of an
 * hour. The result doesn't depend on the order in which requests are added, and adding one twice changes nothing. So the history can be
 * rebuilt from checkpoint, archive and live log, which overlap. One thread.
 *
 * <p>A producer that wrote within the last quarter of an hour is never forgotten for a new one. The new one needs a free place, or the
 * place of a producer that has been silent for longer.
 */
public final class ProducerHistory {
    public static final int REQUESTS_MAX = StoredRequest.PER_PRODUCER;
    public static final long PRODUCER_MS = 24 * 3_600_000L;
    public static final long KEY_MS = StoredRequest.KEY_MS;
    /** Silence after which a producer makes room for a new one. */
    static final long SILENT_MS = 15 * 60_000L;
    /** Producers of a stream. */
    public static final int PRODUCERS_MAX = 10_000;
    /** Idempotency keys of a stream. */
    public static final int KEYS_MAX = 100_000;

    /** One in this many producers is forgotten at once when one must make room, because the search is expensive. */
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
     * The remembered requests of one writer: of a producer those of one epoch, in the order of their numbers; of an idempotency key the
     * newest.
     */
    static final class Requests {
        private final List<StoredRequest> byNumber = new ArrayList<>(1);
        /** Time at which the newest request was stored. */
        private long lastMs = Long.MIN_VALUE;
        /** The client that sent the newest request. */
        private String client = Places.UNKNOWN;

        long epoch() {
            return newest().producer().epoch();
        }

        StoredRequest oldest() {
            return byNumber.get(0);
        }

        StoredRequest newest() {
            return byNumber.get(byNumber.size() - 1);
        }

        @Nullable
        StoredRequest find(long seq) {
            for (StoredRequest request : byNumber) {
                if (request.producer().seq() == seq) {
                    return request;
                }
            }
            return null;
        }

        private void add(StoredRequest request) {
            Producer producer = request.producer();
            if (!byNumber.isEmpty()) {
                boolean isKey = producer.isIdempotencyKey();
                if (isKey ? request.storedMs() <= lastMs : producer.epoch() < epoch()) {
                    return;
                }
                if (isKey || producer.epoch() > epoch()) {
                    byNumber.clear();
                }
            }
            int at = byNumber.size();
            while (at > 0 && byNumber.get(at - 1).producer().seq() >= producer.seq()) {
                at--;
            }
            if (at < byNumber.size() && byNumber.get(at).producer().seq() == producer.seq()) {
                return;
            }
            byNumber.add(at, request);
            if (byNumber.size() > REQUESTS_MAX) {
                byNumber.remove(0);
            }
        }

        private boolean isOlderThan(long ms) {
            return lastMs < ms;
        }
    }

    /** A bounded number of writers with their requests, the one that has been silent for longest first. */
    private static final class Table {
        private final Places places;
        private final long keptMs;
        private final Map<String, Requests> writers = new LinkedHashMap<>();
        private int requests;

        /** @param keptMs time after which the requests of a writer are forgotten */
        Table(int max, long keptMs) {
            this.places = new Places(max);
            this.keptMs = keptMs;
        }

        @Nullable
        Requests find(String id, long nowMs) {
            Requests of = writers.get(id);
            return of == null || of.isOlderThan(nowMs - keptMs) ? null : of;
        }

        void remember(StoredRequest request, String client) {
            String id = request.producer().id();
            Requests of = writers.computeIfAbsent(id, fresh -> new Requests());
            requests -= of.byNumber.size();
            of.add(request);
            requests += of.byNumber.size();
            if (request.storedMs() >= of.lastMs) {
                places.free(of.client);
                places.take(client);
                of.client = client;
                of.lastMs = request.storedMs();
                writers.remove(id);
                writers.put(id, of);
            }
            if (writers.size() > places.maxInAll()) {
                forget(writers.keySet().iterator().next());
            }
        }

        void forget(String id) {
            Requests of = writers.remove(id);
            if (of != null) {
                requests -= of.byNumber.size();
                places.free(of.client);
            }
        }

        /** Forgets the writers whose requests are too old. */
        void expire(long nowMs) {
            while (!writers.isEmpty()) {
                Map.Entry<String, Requests> oldest =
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
        remember(request, Places.UNKNOWN);
    }

    /** Adds a stored request of a client. */
    void remember(StoredRequest request, String client) {
        table(request.producer()).remember(request, client);
    }

    /** The remembered requests of a producer, or the one with an idempotency key; null if there are none. */
    @Nullable
    Requests find(Producer producer, long nowMs) {
        return table(producer).find(producer.id(), nowMs);
    }

    // ---- places ----

    /**
     * True if a client may come with a new producer. Others may be forgotten for that.
     *
     * @param underWay number of new producers whose first request is under way
     */
    boolean hasPlaceForProducer(String client, int underWay, long nowMs) {
        int taken = producers.writers.size() + underWay;
        return taken < producers.places.max()
                || forgetSilent(nowMs - SILENT_MS)
                || producers.places.hasOneFor(client, taken);
    }

    /**
     * Forgets some producers that have been silent since {@code ms}. Chooses those of the client that holds most places. False if there are
     * none.
     */
    private boolean forgetSilent(long ms) {
        String most = null;
        List<Map.Entry<String, Requests>> silent = new ArrayList<>();
        for (Map.Entry<String, Requests> producer : producers.writers.entrySet()) {
            Requests of = producer.getValue();
            if (!of.isOlderThan(ms)) {
                break;
            }
            most = most == null || producers.places.holdsMore(of.client, most) ? of.client : most;
            silent.add(producer);
        }
        String client = most;
        silent.stream()
                .filter(producer -> producer.getValue().client.equals(client))
                .limit(1 + producers.places.max() / FORGOTTEN_PART)
                .map(Map.Entry::getKey)
                .toList()
                .forEach(producers::forget);
        return most != null;
    }

    /**
     * True if a client may come with a new idempotency key.
     *
     * @param underWay number of keys whose request is under way
     */
    boolean hasPlaceForKey(String client, int underWay, long nowMs) {
        keys.expire(nowMs);
        return keys.places.hasOneFor(client, keys.writers.size() + underWay);
    }

    int keysMax() {
        return keys.places.max();
    }

    int producersMax() {
        return producers.places.max();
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
        producers.writers.values().forEach(of -> all.addAll(of.byNumber));
        keys.writers.values().forEach(of -> all.addAll(of.byNumber));
        return all;
    }
}
