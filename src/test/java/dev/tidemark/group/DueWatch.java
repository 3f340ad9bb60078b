package dev.tidemark.group;

import dev.tidemark.event.id.Position;
import dev.tidemark.group.journal.Change;
import dev.tidemark.group.journal.DeliveryState;
import dev.tidemark.group.journal.JournalCodec;
import dev.tidemark.group.journal.JournalRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/** Checks the promises of waiting jobs at each change that a journal stores, also if no client sees it. Snapshots aren't believed. */
final class DueWatch {
    final List<String> findings = new ArrayList<>();

    /** The times in the payloads. */
    final Map<Position, Long> written = new HashMap<>();

    /** The earliest time that the clock has shown while an event existed, and its stream's ids were far ahead. */
    final Map<Position, Long> aheadAtMs = new HashMap<>();

    /** True once a move or a lost record may have undone postponements. */
    boolean isUndone;

    int wakes;

    private final LongSupplier latestWallMs;
    private final Map<String, Watched> groups = new HashMap<>();

    private record Watched(
            GroupSettings settings, NavigableMap<Position, DeliveryState> marks, Map<Position, Long> postponed) {}

    DueWatch(LongSupplier latestWallMs) {
        this.latestWallMs = latestWallMs;
    }

    void add(String name, GroupSettings settings) {
        groups.put(name, new Watched(settings, new TreeMap<>(), new HashMap<>()));
    }

    void see(byte[] bytes) {
        JournalRecord record = JournalCodec.readOrNull(bytes);
        Watched group = groups.get(record.group());
        if (group == null || record.part() != null) {
            return;
        }
        for (Change change : record.changes()) {
            if (change instanceof Change.Forget forget) {
                forget.ids().forEach(group.marks::remove);
            } else if (change instanceof Change.SetState hold) {
                for (int i = 0; i < hold.ids().size(); i++) {
                    see(group, hold, i);
                }
            }
        }
    }

    private void see(Watched group, Change.SetState hold, int index) {
        Position id = hold.ids().get(index);
        DeliveryState mark = hold.state();
        DeliveryState before = group.marks.put(id, mark);
        if (mark.state() == State.HELD) {
            checkDelivery(group, id);
        }
        if (isUndone || before == null) {
            return;
        }
        if (mark.state() == State.SCHEDULED && before.state() == State.SCHEDULED) {
            // A job that is gone becomes due. Its former time still holds for a delivery.
            check(mark.deliveries() == before.deliveries(), "the new due time of " + id + " counts");
        } else if (mark.state() == State.SCHEDULED) {
            group.postponed.put(id, hold.times().get(index));
            check(mark.deliveries() == before.deliveries() - 1, "the postponement of " + id + " counts");
        } else if (before.state() == State.SCHEDULED && mark.state() == State.DUE && !group.settings.ordered()) {
            wakes++;
            // With keys, a released event may wait for its turn.
            Set<State> active = group.settings.orderKey() == null
                    ? Set.of(State.HELD, State.DELAYED, State.DUE)
                    : Set.of(State.HELD);
            check(
                    group.marks.values().stream()
                                    .filter(other -> active.contains(other.state()))
                                    .count()
                            <= group.settings.pendingMax(),
                    id + " wakes beyond max_pending");
        }
    }

    private void checkDelivery(Watched group, Position id) {
        GroupSettings settings = group.settings;
        long nowMs = latestWallMs.getAsLong();
        check(settings.dueAt() == null || nowMs >= written.getOrDefault(id, 0L), id + " comes before its due_at");
        long sinceMs = Math.min(id.ms(), aheadAtMs.getOrDefault(id, Long.MAX_VALUE));
        check(settings.delayMs() == 0 || nowMs >= sinceMs + settings.delayMs(), id + " comes before its delay is over");
        if (!isUndone) {
            check(nowMs >= group.postponed.getOrDefault(id, 0L), id + " comes before its postponement is over");
            check(
                    !settings.ordered()
                            || group.marks.headMap(id).values().stream()
                                    .noneMatch(earlier -> earlier.state() == State.SCHEDULED),
                    id + " overtakes a postponed event");
        }
    }

    private void check(boolean holds, String finding) {
        if (!holds) {
            findings.add(finding);
        }
    }
}
