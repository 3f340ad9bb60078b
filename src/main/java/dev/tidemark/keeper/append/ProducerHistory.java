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
 * Remembers the stored requests of one stripe's producers, so that retries are recognized: the last five of each for a
 * day. The result doesn't depend on the order in which requests are added, and adding one twice changes nothing. So the
 * history can be rebuilt from checkpoint, archive and live log, which overlap. One thread.
 *
 * <p>A producer that wrote within the last 15 minutes is never evicted for a new one. The new one needs a free slot, or
 * the slot of a producer that has been silent for longer.
 */
public final class ProducerHistory {
    public static final int REQUESTS_MAX = StoredRequest.PER_PRODUCER;
    public static final long PRODUCER_MS = 24 * 3_600_000L;

    /** Time without requests after which a producer may be evicted for a new one. */
    static final long SILENT_MS = 15 * 60_000L;

    /** Maximum number of producers of a stream. */
    public static final int PRODUCERS_MAX = 10_000;

    /** One in this many producers is evicted at once when room is needed, because the search is expensive. */
    private static final int FORGOTTEN_PART = 100;

    private final int max;

    /** The producers and their requests, the least recently active first. */
    private final Map<String, WriterRequests> writers = new LinkedHashMap<>(2);

    private int requests;

    /** The slots of each client. Null until slots have been scarce, which they are in few stripes. */
    private @Nullable ClientSlots counted;

    ProducerHistory(int max) {
        this.max = max;
    }

    /** The history of one stripe of a stream. A stripe may hold twice its share of the producers, because a hash spreads writers unevenly. */
    public static ProducerHistory ofStripe(int stripes) {
        return new ProducerHistory(Math.min(PRODUCERS_MAX, 2 * PRODUCERS_MAX / stripes + 1));
    }

    /** Adds stored requests in any order. Leaves out those with idempotency keys. */
    public void rememberAll(List<StoredRequest> stored) {
        stored.stream()
                .filter(request -> !request.isKey())
                .sorted(Comparator.comparingLong(StoredRequest::storedMs))
                .forEach(this::remember);
    }

    /** Adds a stored request. Unless the request is known already, it must be the newest of all. */
    public void remember(StoredRequest request) {
        remember(request, ClientSlots.UNKNOWN);
    }

    /** Adds a stored request of a connection. */
    void remember(StoredRequest request, String connection) {
        String client = ClientSlots.clientOf(request.producer(), connection);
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

    /** The remembered requests of a producer; null if there are none. */
    @Nullable
    WriterRequests find(Producer producer, long nowMs) {
        WriterRequests of = writers.get(producer.id());
        return of == null || of.isOlderThan(nowMs - PRODUCER_MS) ? null : of;
    }

    private void forget(String id) {
        WriterRequests of = writers.remove(id);
        if (of != null) {
            requests -= of.size();
            if (counted != null) {
                counted.free(of.client);
            }
        }
    }

    // ---- slots ----

    private ClientSlots slots() {
        if (counted == null) {
            ClientSlots slots = new ClientSlots(max);
            writers.values().forEach(of -> slots.take(of.client));
            counted = slots;
        }
        return counted;
    }

    /** See {@link ClientSlots#hasOneFor}. Slots are counted only if the result depends on them. */
    private boolean hasSlotFor(String client, int underWay) {
        int taken = writers.size() + underWay;
        return taken < (ClientSlots.isOwner(client) ? max / 2 : max) || slots().hasOneFor(client, taken);
    }

    /**
     * True if a client may add a new producer. May evict silent producers to make room.
     *
     * @param underWay number of new producers whose first request is in progress
     */
    boolean hasPlaceForProducer(String client, int underWay, long nowMs) {
        int taken = writers.size() + underWay;
        if (ClientSlots.isOwner(client)) {
            // A sender that has used up its share of a table with room must evict its own
            if (taken >= max || !hasSlotFor(client, underWay)) {
                var unused = forgetSilent(nowMs - SILENT_MS, taken < max ? client::equals : any -> true);
            }
            return hasSlotFor(client, underWay);
        }
        return taken < max || forgetSilent(nowMs - SILENT_MS, any -> true) || hasSlotFor(client, underWay);
    }

    /**
     * Evicts some producers that have been silent since {@code ms}, from the client {@code among} some that holds most slots. False if
     * there are none.
     */
    private boolean forgetSilent(long ms, Predicate<String> among) {
        String most = null;
        List<Map.Entry<String, WriterRequests>> silent = new ArrayList<>();
        for (Map.Entry<String, WriterRequests> producer : writers.entrySet()) {
            WriterRequests of = producer.getValue();
            if (!of.isOlderThan(ms)) {
                break;
            }
            if (among.test(of.client)) {
                most = most == null || slots().holdsMore(of.client, most) ? of.client : most;
                silent.add(producer);
            }
        }
        String client = most;
        silent.stream()
                .filter(producer -> producer.getValue().client.equals(client))
                .limit(1 + max / FORGOTTEN_PART)
                .map(Map.Entry::getKey)
                .toList()
                .forEach(this::forget);
        return most != null;
    }

    int producersMax() {
        return max;
    }

    /** Number of remembered requests. */
    public int size() {
        return requests;
    }

    /** Forgets the producers whose requests are too old. */
    public void expire(long nowMs) {
        while (!writers.isEmpty()) {
            WriterRequests oldest = writers.values().iterator().next();
            if (!oldest.isOlderThan(nowMs - PRODUCER_MS)) {
                return;
            }
            forget(oldest.id);
        }
    }

    /** All remembered requests, in a new list. A history that gets them all is the same as this one. */
    public List<StoredRequest> all() {
        List<StoredRequest> all = new ArrayList<>(size());
        writers.values().forEach(of -> of.addAllTo(all));
        return all;
    }
}
