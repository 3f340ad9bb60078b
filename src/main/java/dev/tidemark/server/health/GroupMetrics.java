package dev.tidemark.server.health;

import dev.tidemark.backend.Scrape;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupInfo;
import dev.tidemark.group.delivery.ShardGroups;
import dev.tidemark.group.delivery.UnloadedGroups;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The metrics of a shard's consumer groups. Also loads unused groups, because their consumers may be dead. Blocking
 * I/O.
 */
final class GroupMetrics {

    /** Most groups with series of their own. Those that are furthest behind come first. */
    private static final int GROUPS_MAX = 1_000;

    private static final long WAIT_MS = 500;

    private GroupMetrics() {}

    static void measure(ShardGroups groups, Scrape out) {
        List<Future<List<GroupInfo>>> asked = new ArrayList<>();
        long withoutFigures = 0;
        for (StreamName stream : groups.streams()) {
            UnloadedGroups.Known resting = groups.unloaded.of(stream);
            if (resting == null || !resting.statuses().isEmpty()) {
                asked.add(resting == null ? groups.measure(stream) : Future.succeededFuture(resting.statuses()));
            } else {
                withoutFigures += resting.count();
            }
        }
        await(Future.join(asked));
        List<List<GroupInfo>> known =
                asked.stream().filter(Future::succeeded).map(Future::result).toList();
        out.gauge(
                "tidemark_groups",
                "Consumer groups",
                withoutFigures + known.stream().mapToLong(List::size).sum());
        out.gauge(
                "tidemark_groups_unknown_streams",
                "Streams whose groups couldn't be looked at for this answer",
                asked.size() - known.size());
        known.stream()
                .flatMap(List::stream)
                .sorted(Comparator.comparingLong((GroupInfo group) -> -Math.max(
                        Objects.requireNonNullElse(group.behindMs(), 0L),
                        Objects.requireNonNullElse(group.oldestPendingMs(), 0L))))
                .limit(GROUPS_MAX)
                .forEach(group -> out.labelled(
                        "stream",
                        group.id().stream().value(),
                        () -> out.labelled("group", group.id().name(), () -> measure(group, out))));
    }

    private static void await(Future<?> all) {
        try {
            all.otherwiseEmpty().toCompletionStage().toCompletableFuture().get(WAIT_MS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException unfinished) {
            // The streams without a response are counted as unknown.
        }
    }

    private static void measure(GroupInfo group, Scrape out) {
        Long behind = group.behind();
        Long behindMs = group.behindMs();
        if (behind != null) {
            out.gauge("tidemark_group_behind_events", "Events that the group hasn't given out yet", behind);
        }
        if (behindMs != null) {
            out.gauge(
                    "tidemark_group_behind_seconds",
                    "Age of the oldest event that the group hasn't given out yet",
                    behindMs / 1e3);
        }
        out.gauge("tidemark_group_pending_events", "Events that are given out and not acknowledged", group.pending());
        Long oldestMs = group.oldestPendingMs();
        if (oldestMs != null) {
            out.gauge("tidemark_group_oldest_pending_seconds", "Age of the oldest pending event", oldestMs / 1e3);
        }
        if (group.waiting() != null) {
            out.gauge("tidemark_group_waiting_events", "Pending events that wait for their key", group.waitingCount());
        }

        out.gauge("tidemark_group_scheduled_events", "Pending events that wait for their time", group.scheduledCount());
        out.gauge("tidemark_group_dead_events", "Dead letters of the group", group.dead());
        out.counter(
                "tidemark_group_acknowledged_events",
                "Events that the group's consumers have acknowledged",
                group.tally().acknowledged());
        out.counter(
                "tidemark_group_missed_events",
                "Events that were gone before the group was done with them",
                group.tally().missed());
    }
}
