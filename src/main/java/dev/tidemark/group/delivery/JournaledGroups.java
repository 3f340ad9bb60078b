package dev.tidemark.group.delivery;

import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.GroupPorts;
import dev.tidemark.group.GroupStream;
import dev.tidemark.group.JournalLog;
import dev.tidemark.group.Tally;
import dev.tidemark.group.Warnings;
import dev.tidemark.group.journal.Change;
import dev.tidemark.group.journal.Journal;
import dev.tidemark.group.journal.JournalLoad;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Lease;
import dev.tidemark.runtime.MemoryUse;
import io.vertx.core.Future;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The state of one stream's groups. Each change is applied in memory, and added to the journal. One event loop. */
final class JournaledGroups {

    final GroupStream source;
    final GroupPorts ports;
    final Journal journal;
    private final NavigableMap<String, Group> groups = new TreeMap<>();

    /** Counts the heap of pending and dead events. {@link #consumers} counts that of the consumers. */
    private final Lease trackedLease;

    private final Lease consumers;

    private boolean closed;

    /**
     * Rebuilds the groups by replaying the loaded records.
     *
     * @param failed called once if a change can't be stored; the state must then be dropped
     */
    JournaledGroups(
            GroupStream source, JournalLog log, JournalLoad.Found found, GroupPorts ports, Consumer<Problem> failed) {
        this.source = source;
        this.ports = ports;
        trackedLease = ports.memory().lease(MemoryUse.PENDING);
        consumers = ports.memory().lease(MemoryUse.CONSUMERS);
        Generation generation = source.id().generation();
        journal = new Journal(
                log, found, generation, ports, to -> groups.values().forEach(group -> group.writeSnapshot(to)), failed);
        found.records().forEach(record -> record.changes().forEach(change -> apply(record.group(), change)));
        Journal.Snapshot snapshot = found.snapshot();
        // The replay may show one of two problems. The journal may be of another generation of the stream. Or records
        // may be lost: the load has met a gap, or a group's positions don't follow each other.
        if (snapshot != null && !snapshot.part().generation().equals(generation)) {
            resetForNewGeneration(
                    generation.isAdopted() && snapshot.part().generation().isAdopted());
        } else if (found.lacking() || groups.values().stream().anyMatch(group -> group.replayFrom != null)) {
            rewindAfterLoss();
        }
    }

    /**
     * Handles a journal that was written for an earlier stream of this name. Its groups are dropped, unless the stream
     * is an adopted key that was recreated. They then start again at the beginning.
     */
    private void resetForNewGeneration(boolean groupsStay) {
        for (Group old : List.copyOf(groups.values())) {
            apply(old.name, new Change.Drop());
            if (groupsStay) {
                apply(old.name, new Change.Define(old.settings));
                // Start at zero, with an unknown ordinal (-1), and with "reset" set, so that the next take reports a
                // gap. The old pending and dead events are gone with the old key, and count as missed.
                apply(old.name, new Change.SetPosition(null, Position.ZERO, -1, true));
                apply(old.name, new Change.Count(old.tally.plus(0, 0, 0, old.trackedCount())));
                old.consumers.keySet().forEach(consumer -> apply(old.name, new Change.Join(consumer)));
            }
        }
        journal.snapshot();
    }

    /**
     * Moves groups back after a loss of records, so that events that may have been delivered come again. A new snapshot
     * keeps the next load from repeating this.
     */
    private void rewindAfterLoss() {
        for (Group group : groups.values()) {
            Position lastComplete = group.replayFrom;
            if (lastComplete != null) {
                // Go back to where the records were last complete. The ordinal there is unknown (-1). Gaps after that
                // position are reported again.
                group.apply(new Change.SetPosition(null, Position.min(lastComplete, group.position), -1, group.reset));
                group.apply(new Change.SetKnownGaps(List.of()));
            }
            Tally tally = group.tally;
            // Lost records may have changed the counts. Make them add up again.
            long passed = tally.acknowledged() + tally.filtered() + tally.missed() + group.trackedCount();
            group.apply(new Change.Count(tally.plus(passed - tally.passed(), 0, 0, 0)));
        }
        ports.warnings()
                .warn(
                        "the journal of the groups of stream '" + source.id().name() + "'",
                        "records may be lost, so acknowledged events may come again",
                        Warnings.LOSS_MS);
        journal.snapshot();
    }

    @Nullable
    Group find(String name) {
        return groups.get(name);
    }

    /** Returns the groups, sorted by name. */
    Collection<Group> groups() {
        return groups.values();
    }

    GroupId id(Group group) {
        return new GroupId(source.id().name(), group.name);
    }

    /** False if the group was deleted, or the state was dropped. */
    boolean has(Group group) {
        return !closed && groups.get(group.name) == group;
    }

    void change(String group, Change change) {
        apply(group, change);
        journal.add(group, change);
    }

    private void apply(String name, Change change) {
        if (change instanceof Change.Define define
                && groups.containsKey(name)
                && (!Objects.equals(
                                define.settings().orderKey(),
                                groups.get(name).settings.orderKey())
                        || !Objects.equals(
                                define.settings().dueAt(),
                                groups.get(name).settings.dueAt()))) {
            // order_key and due_at never change. So this is a new group, and the record of the old one's deletion is
            // lost.
            apply(name, new Change.Drop());
        }
        Group group = change instanceof Change.Define
                ? groups.computeIfAbsent(name, first -> new Group(name, ports))
                : groups.get(name);
        if (group == null) {
            // The group was deleted, or the record that created it is lost.
            return;
        }
        long before = group.trackedBytes();
        long consumersBefore = group.consumerBytes;
        group.apply(change);
        boolean dropped = change instanceof Change.Drop;
        if (dropped) {
            groups.remove(name);
        }
        if (!closed) {
            // Adjust the two memory leases by the difference that this change has made.
            trackedLease.hold(trackedLease.bytes() + (dropped ? 0 : group.trackedBytes()) - before);
            consumers.hold(consumers.bytes() + (dropped ? 0 : group.consumerBytes) - consumersBefore);
        }
    }

    /**
     * Runs a read of the stream once memory for a page is reserved. The read gets the lease for that memory.
     *
     * @param keptBytes heap of the buffers that the reader keeps while it waits
     * @param patient true to wait for the memory without a time limit
     */
    <T> Future<T> withPage(long keptBytes, boolean patient, Function<Lease, Future<T>> read) {
        ClientMemory memory = ports.memory();
        return memory.with(
                new ClientMemory.Demand(
                        MemoryUse.TAKES, memory.pageBytes(ReadAhead.PAGE_BYTES, source.members()), keptBytes, patient),
                read);
    }

    /** Returns a result once all changes so far are stored. */
    <T> Future<T> afterStored(T result) {
        return journal.stored().map(stored -> result);
    }

    void close(Problem why) {
        trackedLease.release();
        consumers.release();
        closed = true;
        journal.close(why);
    }
}
