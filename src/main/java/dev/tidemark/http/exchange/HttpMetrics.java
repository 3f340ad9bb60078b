package dev.tidemark.http.exchange;

import dev.tidemark.runtime.DurationHistogram;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLongArray;

/** Metrics of the requests of one edge. The edge's event loop writes, any thread reads. */
public final class HttpMetrics {
    /** The route label of a request that reached no route, because it was refused earlier or its path is unknown. */
    public static final String NO_ROUTE = "none";

    private static final int STATUS_MIN = 100;
    private static final int STATUS_MAX = 599;

    /** Time from the arrival of a whole append to its acknowledgement, by {@code ack}. */
    public final DurationHistogram liveAcks = new DurationHistogram();

    public final DurationHistogram archivedAcks = new DurationHistogram();
    /** Number of responses by route, then by status. */
    private final Map<String, AtomicLongArray> responses = new ConcurrentHashMap<>();

    /** Receives the number of responses for one route and status. */
    @FunctionalInterface
    public interface ResponseCounts {
        void count(String route, int status, long replies);
    }

    void countResponse(String route, int status) {
        AtomicLongArray byStatus = responses.get(route);
        if (byStatus == null) {
            byStatus = new AtomicLongArray(STATUS_MAX - STATUS_MIN + 1);
            responses.put(route, byStatus);
        }
        // One thread writes, so there is no need for an atomic addition.
        byStatus.setRelease(status - STATUS_MIN, byStatus.getPlain(status - STATUS_MIN) + 1);
    }

    /** Reports all counts that aren't 0. */
    public void responses(ResponseCounts to) {
        responses.forEach((route, byStatus) -> {
            for (int i = 0; i < byStatus.length(); i++) {
                if (byStatus.get(i) > 0) {
                    to.count(route, STATUS_MIN + i, byStatus.get(i));
                }
            }
        });
    }
}
