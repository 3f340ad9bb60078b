package dev.tidemark.edge;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import java.util.HashMap;
import java.util.Map;

/**
 * Limits the different filters among the followers of each stream, because each filter tests every event. Any thread.
 */
public final class FilterLimit {
    public static final int DEFAULT = 256;

    private final int max;
    /** Number of followers, by stream and text of the filter. */
    private final Map<StreamName, Map<String, Integer>> followers = new HashMap<>();

    public FilterLimit(int max) {
        this.max = max;
    }

    /** Counts a follower, until {@link #leave}. */
    public synchronized void join(StreamName name, String filter) {
        Map<String, Integer> filters = followers.computeIfAbsent(name, first -> new HashMap<>());
        if (filters.size() >= max && !filters.containsKey(filter)) {
            throw new Problem(
                            Problem.Kind.LIMIT_REACHED,
                            "the subscribers of stream '" + name + "' have " + max
                                    + " different filters, and no more are allowed (limits.filters); for a filter for each user, use a stream for each user")
                    .with("limit", "limits.filters")
                    .with("max", max);
        }
        filters.merge(filter, 1, Integer::sum);
    }

    public synchronized void leave(StreamName name, String filter) {
        followers.computeIfPresent(name, (same, filters) -> {
            filters.computeIfPresent(filter, (text, count) -> count == 1 ? null : count - 1);
            return filters.isEmpty() ? null : filters;
        });
    }
}
