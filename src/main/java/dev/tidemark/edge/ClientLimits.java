package dev.tidemark.edge;

import dev.tidemark.event.id.Problem;
import dev.tidemark.runtime.Clock;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Limits for each client, so that one can't use up the resources of others. A client is a token, or an address where
 * there are no tokens. Any thread.
 */
public final class ClientLimits {
    /** No limit for bytes. */
    public static final long NONE = Long.MAX_VALUE;

    private static final long SECOND_NS = 1_000_000_000;
    /** Number of tracked clients above which those are forgotten that owe no bytes. */
    private static final int CLIENTS_MAX = 10_000;

    private static final long WARNING_NS = 60 * SECOND_NS;
    private static final String SHARED =
            "; all pages with one token are one client, and without tokens so are all pages behind a proxy";

    /** The one limit that all clients of a stream share. */
    public final FilterLimit filters;

    private final int subscriptionsMax;
    private final long bytesPerSecond;
    private final Clock clock;
    private volatile long warnsUntilNs;
    private final Map<String, Integer> subscriptions = new ConcurrentHashMap<>();
    /** Time at which a client has paid for all its bytes, at the speed that is allowed. */
    private final Map<String, Long> paidNs = new ConcurrentHashMap<>();

    public ClientLimits(int subscriptionsMax, long bytesPerSecond, FilterLimit filters, Clock clock) {
        this.filters = filters;
        this.subscriptionsMax = subscriptionsMax;
        this.bytesPerSecond = bytesPerSecond;
        this.clock = clock;
        warnsUntilNs = clock.monotonicNs();
    }

    // ---- subscriptions

    /** Counts a subscription, until {@link #unsubscribe}. */
    public void subscribe(String client) {
        if (subscriptions.merge(client, 1, Integer::sum) > subscriptionsMax) {
            unsubscribe(client);
            warnsUntilNs = clock.monotonicNs() + WARNING_NS;
            throw new Problem(
                            Problem.Kind.LIMIT_REACHED,
                            "this client has " + subscriptionsMax
                                    + " subscriptions, and no more are allowed (limits.subscriptions)" + SHARED)
                    .with("limit", "limits.subscriptions")
                    .with("max", subscriptionsMax);
        }
    }

    public void unsubscribe(String client) {
        subscriptions.computeIfPresent(client, (same, count) -> count == 1 ? null : count - 1);
    }

    /** A sentence for the operator if a subscription was refused within the last minute. */
    public List<String> warnings() {
        return clock.monotonicNs() - warnsUntilNs < 0
                ? List.of("a client was refused more than " + subscriptionsMax + " subscriptions (limits.subscriptions)"
                        + SHARED)
                : List.of();
    }

    // ---- bytes

    public boolean countsBytes() {
        return bytesPerSecond != NONE;
    }

    /** Refuses a request while the client owes more than a second's bytes. */
    public void checkBytes(String client) {
        long owedNs = paidNs.getOrDefault(client, clock.monotonicNs()) - clock.monotonicNs();
        if (owedNs > SECOND_NS) {
            throw new Problem(
                            Problem.Kind.LIMIT_REACHED,
                            "this client has used more than its " + bytesPerSecond
                                    + " bytes a second (limits.bytes_per_second)")
                    .with("limit", "limits.bytes_per_second")
                    .with("max", bytesPerSecond)
                    .with("retry_after", owedNs / SECOND_NS);
        }
    }

    /** Counts the bytes of a request and its response. */
    public void used(String client, long bytes) {
        long nowNs = clock.monotonicNs();
        if (paidNs.size() > CLIENTS_MAX) {
            paidNs.values().removeIf(paid -> paid - nowNs <= 0);
        }
        long costNs = (long) ((double) bytes / bytesPerSecond * SECOND_NS);
        paidNs.merge(client, nowNs + costNs, (paid, fresh) -> Math.max(paid - nowNs, 0) + fresh);
    }
}
