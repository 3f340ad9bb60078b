package dev.tidemark.group.delivery;

import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupInfo;
import dev.tidemark.runtime.Clock;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the groups that were unloaded because they and their streams are unused. Metrics can then count them
 * without loading them again. Any thread.
 */
public final class UnloadedGroups {
    /**
     * Maximum number of groups whose status is kept. Groups with a backlog or dead letters may raise the number to
     * twice as many.
     */
    private static final int STATUSES_MAX = 1_000;

    /**
     * The unloaded groups of one stream.
     *
     * @param statuses their status; empty if the limit was reached
     * @param sinceMs time of the unloading, monotonic milliseconds
     */
    private record Unloaded(int count, List<GroupInfo> statuses, long sinceMs) {}

    private static final Unloaded ONE = new Unloaded(1, List.of(), 0);

    private final Clock clock;
    private final Map<String, Unloaded> streams = new ConcurrentHashMap<>();
    private final AtomicInteger statusCount = new AtomicInteger();

    UnloadedGroups(Clock clock) {
        this.clock = clock;
    }

    void add(StreamName stream, List<GroupInfo> groups) {
        remove(stream);
        // Metrics and alerts need the status of groups with a backlog or dead letters most, so these get more room.
        boolean isBehind = groups.stream()
                .anyMatch(group -> group.dead() > 0 || !Long.valueOf(0).equals(group.behindMs()));
        if (statusCount.get() + groups.size() <= (isBehind ? 2 : 1) * STATUSES_MAX) {
            statusCount.addAndGet(groups.size());
            streams.put(stream.value(), new Unloaded(groups.size(), groups, nowMs()));
        } else {
            streams.put(stream.value(), groups.size() == 1 ? ONE : new Unloaded(groups.size(), List.of(), 0));
        }
    }

    /** Forgets the groups of a stream that may have changed. */
    public void remove(StreamName stream) {
        Unloaded before = streams.remove(stream.value());
        if (before != null) {
            statusCount.addAndGet(-before.statuses.size());
        }
    }

    /** The number of a stream's unloaded groups, and their status if it was kept. */
    public record Known(int count, List<GroupInfo> statuses) {}

    /** Returns what is known of a stream's unloaded groups; null if they aren't recorded here. */
    public @Nullable Known of(StreamName stream) {
        Unloaded unloaded = streams.get(stream.value());
        return unloaded == null
                ? null
                : new Known(
                        unloaded.count,
                        unloaded.statuses.stream()
                                .map(group -> group.later(nowMs() - unloaded.sinceMs))
                                .toList());
    }

    private long nowMs() {
        return Math.floorDiv(clock.monotonicNs(), 1_000_000);
    }
}
