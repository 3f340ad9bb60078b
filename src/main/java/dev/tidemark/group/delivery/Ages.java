package dev.tidemark.group.delivery;

import dev.tidemark.event.Finish;
import dev.tidemark.event.ReservedType;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.filter.Filter;
import dev.tidemark.event.filter.KeyPath;
import dev.tidemark.event.filter.Sieve;
import dev.tidemark.event.id.Position;
import dev.tidemark.group.GroupStream;
import dev.tidemark.read.Reads;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes how long a group's events have been due, for its status and metrics. Time that an event waits on purpose
 * doesn't count. One event loop.
 *
 * <p>An event's <i>own time</i> is the time in its id. An event is due from its own time on, unless the group's
 * {@code delay}, a value at {@code due_at} or a postponement sets a later time. So in this class, an event stays
 * <i>due</i> while a consumer holds it. The ids of an adopted stream may hold no time.
 */
record Ages(JournaledGroups journaled, Group group) {
    /** Maximum number of events that {@link DueTimeScan} reads. */
    private static final int SCAN_EVENTS = 2_000;

    private long wallMs() {
        return journaled.ports.clock().wallMs();
    }

    /** Returns how long the oldest pending event has been pending. The age of an event itself doesn't count. */
    long oldestPendingMs() {
        // Only the first scheduled event can be the oldest of those, because they are sorted by due time. Of the events
        // that wait for their key, the lowest is the oldest. Those that follow a postponed one wait on purpose.
        return Stream.of(
                        Stream.of(group.held, group.delayed, group.due).flatMap(Set::stream),
                        group.scheduled.stream().limit(1),
                        group.pending.values().stream().limit(1))
                .flatMap(events -> events)
                .filter(tracked -> !group.followsPostponed(tracked))
                .mapToLong(this::pendingMs)
                .reduce(0, Math::max);
    }

    /** The time since an event's first delivery. Before that, the time since a take could have had it. */
    private long pendingMs(TrackedEvent tracked) {
        if (tracked.firstGivenMs != 0) {
            return wallMs() - tracked.firstGivenMs;
        }
        return tracked.dueMs > 0 && tracked.state.givenMs() == 0
                ? wallMs() - tracked.dueMs
                : journaled.ports.nowMs() - tracked.atMs;
    }

    /**
     * Returns how long the group's next event has been due. An event that waits on purpose counts as 1 ms, because
     * clients read 0 as "nothing is left".
     *
     * @param dueMs the result of {@link #firstDueMs} for that event
     */
    long behindMs(Position next, long dueMs) {
        // An event waits on purpose if its ordered group waits for a postponed event. It may also do so if it has a
        // later due time, or if the group has a delay. The result is then at least 1.
        return group.awaited() != null
                ? 1
                : Math.max(dueMs > next.ms() || group.settings.delayMs() > 0 ? 1 : 0, wallMs() - dueMs);
    }

    /**
     * Finds the earliest time at which an event from {@code next} on may be due. With {@code due_at}, this reads
     * events. Never fails.
     */
    Future<Long> firstDueMs(Position next) {
        String path = group.settings.dueAt();
        if (group.settings.delayMs() > 0) {
            group.firstSeen.recordSeen(group, Position.max(next, journaled.source.newest()), wallMs());
        }
        // Without due_at the time follows from the id. That is also the estimate while memory is short.
        if (path == null || !journaled.ports.memory().hasSpare()) {
            return Future.succeededFuture(group.firstSeen.sinceMs(next) + group.settings.delayMs());
        }
        GroupStream source = journaled.source;
        return journaled
                .withPage(
                        0,
                        false,
                        room -> source.readWithoutWaking(
                                        source.id().generation().lastBelow(next))
                                .compose(glance ->
                                        new DueTimeScan(glance.scan(), KeyPath.parse(path), next.ms()).read()))
                .otherwise(next.ms());
    }

    /**
     * Searches about one page of events for the earliest due time. Events after that page are assumed to be due since
     * their own time.
     */
    private final class DueTimeScan {
        private final Reads.Scan scan;
        private final KeyPath path;
        private final @Nullable Sieve sieve;

        /** The time of the last event that was read. */
        private long reachedMs;

        /** The earliest due time so far. */
        private long dueMs = Long.MAX_VALUE;

        private int eventsLeft = SCAN_EVENTS;
        private long bytesLeft = ReadAhead.PAGE_BYTES;

        DueTimeScan(Reads.Scan scan, KeyPath path, long fromMs) {
            this.scan = scan;
            this.path = path;
            String filter = group.settings.filter();
            sieve = filter == null ? null : new Sieve(Filter.parse(filter));
            reachedMs = fromMs;
        }

        Future<Long> read() {
            return Pages.next(journaled.source, scan, eventsLeft, bytesLeft).compose(page -> {
                page.events().forEach(this::scanEvents);
                if (page.end() && page.complete()) {
                    return Future.succeededFuture(dueMs);
                }
                // Stop early. Unread events are assumed to be due from their own time on, which is at least reachedMs.
                // So once dueMs is at or below reachedMs, no later event can lower it.
                if (!page.complete() || eventsLeft <= 0 || bytesLeft <= 0 || dueMs <= reachedMs) {
                    return Future.succeededFuture(Math.min(dueMs, reachedMs));
                }
                Promise<Long> rest = Promise.promise();
                journaled.ports.loop().postSlice(() -> read().onComplete(rest));
                return rest.future();
            });
        }

        /**
         * Lowers {@link #dueMs} to the earliest due time among these events. No event counts as due before its own
         * time.
         */
        private void scanEvents(Slice events) {
            Chunk chunk = events.chunk();
            for (int i = events.from(); i < events.to() && dueMs > reachedMs; i++) {
                reachedMs = chunk.position(i).ms();
                if (!Finish.is(chunk.type(i))
                        && !ReservedType.isErased(chunk.type(i))
                        && (sieve == null || sieve.passes(chunk, i))) {
                    dueMs = Math.min(dueMs, Math.max(reachedMs, DueTime.of(DueTime.written(path, chunk, i))));
                }
            }
            eventsLeft -= events.count();
            bytesLeft -= events.jsonBytes();
        }
    }
}
