package dev.tidemark.group.delivery;

import dev.tidemark.event.id.Position;
import dev.tidemark.group.GroupInfo;
import dev.tidemark.group.PendingPage;
import dev.tidemark.group.PendingQuery;
import dev.tidemark.group.Release;
import dev.tidemark.group.Source;
import dev.tidemark.group.journal.KnownGap;
import dev.tidemark.group.journal.Mark;
import dev.tidemark.read.Reads;
import io.vertx.core.Future;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Tells the state of one group. One event loop. */
final class Views {

    private final Ledger ledger;
    private final Group group;

    Views(Ledger ledger, Group group) {
        this.ledger = ledger;
        this.group = group;
    }

    /** @param looked the position up to which there is nothing to give */
    Future<GroupInfo> info(Position looked, boolean withConsumers) {
        return ahead(looked, false).compose(ahead -> ledger.answer(info(ahead, withConsumers)));
    }

    /**
     * The stream after a group's position.
     *
     * @param next null if the stream can't be read
     * @param idleOrdinal see {@link Reads.Glance#lastOrdinal}
     */
    record Ahead(Pages.@Nullable First next, long idleOrdinal) {}

    /** @param quiet true to leave an idle stream idle */
    Future<Ahead> ahead(Position looked, boolean quiet) {
        Source source = ledger.source;
        return (quiet ? source.glance(looked) : source.above(looked).map(scan -> new Reads.Glance(scan, -1)))
                .compose(glance -> Pages.first(source, Future.succeededFuture(glance.scan()))
                        .map(next -> new Ahead(next, glance.lastOrdinal())))
                .otherwise(new Ahead(null, -1));
    }

    GroupInfo info(Ahead ahead, boolean withConsumers) {
        Pages.First next = ahead.next;
        long lastOrdinal = Math.max(ahead.idleOrdinal, ledger.source.lastOrdinal());
        Position finish = ledger.source.finish();
        Position id = next == null || Objects.equals(next.id(), finish) ? null : next.id();
        Long behind = null;
        Long behindMs = null;
        if (next != null && lastOrdinal >= 0) {
            behind = id == null ? 0 : Math.max(1, lastOrdinal - next.ordinal() + (finish == null ? 1 : 0));
        }
        if (next != null && (id == null || id.hasTime())) {
            // Clients take 0 for "nothing is left", so an event that isn't due counts as 1.
            long leastMs = Math.min(1, group.settings.delayMs());
            behindMs = id == null
                    ? 0
                    : Math.max(leastMs, ledger.ports.clock().wallMs() - id.ms() - group.settings.delayMs());
        }
        return new GroupInfo(
                ledger.id(group),
                ledger.source.id().generation(),
                group.settings,
                group.position,
                group.pending.size(),
                group.dead.size(),
                group.pending.isEmpty() ? Position.ZERO : group.pending.firstKey(),
                group.pending.isEmpty() ? Position.ZERO : group.pending.lastKey(),
                group.tally,
                behind,
                behindMs,
                behind == null ? null : lastOrdinal - behind,
                group.consumers.size() - (group.consumers.containsKey(Release.NOBODY) ? 1 : 0),
                withConsumers ? consumers() : List.of(),
                trouble(next),
                oldestPendingMs(),
                waiting(withConsumers),
                scheduled(withConsumers));
    }

    private GroupInfo.@Nullable Scheduled scheduled(boolean withOthers) {
        if (group.settings.dueAt() == null) {
            return null;
        }
        NavigableMap<Position, Kept> pending = withOthers ? group.pending : new TreeMap<>();
        return new GroupInfo.Scheduled(
                group.scheduled.size(),
                group.scheduled.isEmpty()
                        ? null
                        : Math.max(
                                0,
                                group.scheduled.first().key
                                        - ledger.ports.clock().wallMs()),
                firstDelivered(pending),
                firstDelivered(pending.descendingMap()));
    }

    /** The time since the earliest due time. A retried dead letter may have none. */
    private long overdueMs() {
        long wallMs = ledger.ports.clock().wallMs();
        return Stream.concat(
                        Stream.of(group.held, group.delayed, group.due).flatMap(Set::stream),
                        group.scheduled.stream().limit(1))
                .mapToLong(kept -> kept.key < 0 ? kept.mark.givenMs() : kept.key)
                .filter(ms -> ms > 0)
                .map(ms -> wallMs - ms)
                .reduce(0, Math::max);
    }

    /** If the id isn't a time, the last delivery stands in for it. */
    private @Nullable Long oldestPendingMs() {
        if (group.pending.isEmpty()) {
            return 0L;
        }
        if (group.settings.dueAt() != null) {
            return overdueMs();
        }
        Kept first = group.pending.firstEntry().getValue();
        long sinceMs = first.id.hasTime() ? first.id.ms() + group.settings.delayMs() : first.mark.givenMs();
        return sinceMs == 0 ? null : Math.max(0, ledger.ports.clock().wallMs() - sinceMs);
    }

    private GroupInfo.@Nullable Waiting waiting(boolean withOthers) {
        KeyQueues keys = group.keys;
        if (keys == null) {
            return null;
        }
        NavigableMap<Position, Kept> pending = withOthers ? group.pending : new TreeMap<>();
        long above = group.pending.tailMap(group.position, false).values().stream()
                .filter(Kept::isWaiting)
                .count();
        return new GroupInfo.Waiting(
                keys.waiting(),
                keys.waiting() - above,
                firstDelivered(pending),
                firstDelivered(pending.descendingMap()));
    }

    private static Position firstDelivered(Map<Position, Kept> events) {
        return events.values().stream()
                .filter(kept -> !kept.isWaiting())
                .map(kept -> kept.id)
                .findFirst()
                .orElse(Position.ZERO);
    }

    private String trouble(Pages.@Nullable First next) {
        if (next == null) {
            return "the stream can't be read now";
        }
        boolean atGap = group.reset
                || group.stoppingLoss() != null
                || next.gapsMet().stream().anyMatch(gap -> !group.known.contains(KnownGap.of(gap)));
        return atGap && group.settings.stopsAtGap()
                ? "events are missing, and on_gap is stop; move the group to go on"
                : group.roomToKeep() > 0
                        ? Blockage.of(
                                ledger, group, next.id() != null && !Objects.equals(next.id(), ledger.source.finish()))
                        : group.fullness();
    }

    private List<GroupInfo.Consumer> consumers() {
        long nowMs = ledger.ports.nowMs();
        return group.consumers.entrySet().stream()
                .filter(known -> !known.getKey().equals(Release.NOBODY))
                .map(known -> new GroupInfo.Consumer(
                        known.getKey(), known.getValue().pending, nowMs - known.getValue().seenMs))
                .sorted(Comparator.comparing(GroupInfo.Consumer::name))
                .toList();
    }

    PendingPage pending(PendingQuery query) {
        long wallMs = ledger.ports.clock().wallMs();
        List<PendingPage.Event> events = (query.dead() ? group.dead : group.pending)
                .tailMap(query.from(), true).values().stream()
                        .takeWhile(kept -> !kept.id.isAfter(query.through()))
                        .filter(kept ->
                                query.consumer() == null || kept.mark.consumer().equals(query.consumer()))
                        .filter(kept -> query.withWaiting() || !kept.isWaiting())
                        .filter(kept -> kept.mark.isIdle(query.idleMsMin(), wallMs))
                        .limit(query.limit() + 1L)
                        .map(kept -> event(kept, wallMs))
                        .toList();
        return new PendingPage(
                ledger.source.id().generation(),
                events.subList(0, Math.min(events.size(), query.limit())),
                events.size() > query.limit());
    }

    private PendingPage.Event event(Kept kept, long wallMs) {
        Mark mark = kept.mark;
        long dueAtMs = group.dueAtMs(kept);
        return new PendingPage.Event(
                kept.id,
                mark.state(),
                mark.consumer(),
                mark.deliveries(),
                mark.givenMs(),
                kept.isWaiting() || (group.settings.dueAt() != null && mark.givenMs() == 0)
                        ? 0
                        : Math.max(0, wallMs - mark.givenMs()),
                dueAtMs == Long.MAX_VALUE ? -1 : Math.max(0, dueAtMs - ledger.ports.nowMs()),
                mark.reason(),
                mark.failure());
    }
}
