package dev.tidemark.group.delivery;

import dev.tidemark.event.filter.Filter;
import dev.tidemark.event.filter.KeyPath;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.group.Claim;
import dev.tidemark.group.Claimed;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.GroupInfo;
import dev.tidemark.group.GroupLimits;
import dev.tidemark.group.GroupSettings;
import dev.tidemark.group.Groups;
import dev.tidemark.group.JournalLog;
import dev.tidemark.group.PendingPage;
import dev.tidemark.group.PendingQuery;
import dev.tidemark.group.Release;
import dev.tidemark.group.Settle;
import dev.tidemark.group.Start;
import dev.tidemark.group.Take;
import dev.tidemark.group.Taken;
import dev.tidemark.group.journal.Change;
import dev.tidemark.group.journal.KnownGap;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Lease;
import dev.tidemark.runtime.MemoryUse;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The loaded groups of one stream. This class creates, changes and deletes them, and passes other calls to each group's
 * {@link Takes}, {@link PendingActions} and {@link GroupReporter}. One event loop.
 *
 * <p>A call changes the state in memory at once, and responds when the journal has stored the change. The creation,
 * change, move or deletion of a group also waits until the journal is {@linkplain #archived archived}.
 */
final class StreamGroups {

    private static final Logger LOG = LoggerFactory.getLogger(StreamGroups.class);

    /** Longest wait until a change is in the archive, and in a cluster in the tier. */
    private static final long ARCHIVE_MS = 10_000;

    /** Heap of an entry in a list of groups, consumers or pending events, with its text in the response. */
    private static final int ENTRY_BYTES = 1 << 10;
    /** Longest list that needs no reservation of memory. */
    private static final int SHORT_LIST = 64;
    /** Maximum number of reads that run at the same time for one list of groups. */
    private static final int LIST_READS = 8;

    private final JournaledGroups journaled;
    private final JournalLog log;

    /** The helpers of each group that has had a call since the load, by the group's name. */
    private final Map<String, Parts> used = new LinkedHashMap<>();

    /**
     * Number of calls that have begun. {@link ShardGroups} compares two values of it to see that the groups are unused.
     */
    private long calls;

    /** Number of calls that haven't ended. */
    private final AtomicInteger underWay = new AtomicInteger();

    private record Parts(Group group, PendingActions actions, Takes takes, GroupReporter reporter) {}

    StreamGroups(JournaledGroups journaled, JournalLog log) {
        this.journaled = journaled;
        this.log = log;
        for (Group group : journaled.groups()) {
            // A group warns of a mistyped path in order_key or due_at if it has seen no event with a value there.
            // Pending events with a key or due time show that the path is right, even if the next events lack it.
            group.hasSeenKey = group.keys == null
                    ? !group.scheduled.isEmpty()
                    : group.pending.values().stream().anyMatch(tracked -> tracked.key != KeyPath.NONE);
        }
    }

    /** False if the stream or the journal was deleted since the load. */
    boolean isCurrent() {
        return journaled.source.exists() && log.exists();
    }

    /** Runs a call, and counts it. */
    <T> Future<T> call(Function<StreamGroups, Future<T>> call) {
        calls++;
        underWay.incrementAndGet();
        return Future.succeededFuture(this).compose(call).andThen(ended -> underWay.decrementAndGet());
    }

    /** Number of waiting or scheduled events that a take may add to a group, besides those that it delivers. */
    int waitingMax(GroupId id) {
        Group group = journaled.find(id.name());
        return group == null
                ? 0
                : group.settings.dueAt() == null ? group.settings.waitingMax() : GroupLimits.TRACKED_MAX;
    }

    long calls() {
        return calls;
    }

    /**
     * True if the groups can be unloaded: no call is running, all changes are stored, and no event is pending or dead.
     */
    boolean canUnload() {
        return underWay.get() == 0
                && journaled.journal.stored().succeeded()
                && journaled.groups().stream()
                        .allMatch(group ->
                                // Metrics use the last status of an unloaded group. That status can't show when the
                                // group's delay ends for the next event, so such a group stays loaded. So does one with
                                // a warning about due times, which isn't stored.
                                group.trackedCount() == 0
                                        && group.settings.delayMs() == 0
                                        && !group.suspiciousTimes.isWarning(journaled.ports.nowMs()));
    }

    void close(Problem why) {
        journaled.close(why);
        used.values().forEach(parts -> parts.takes.close(why));
        used.clear();
    }

    /** Returns a group's helpers, after applying the time-outs that have passed. */
    private Parts parts(Group group) {
        Parts parts = used.computeIfAbsent(group.name, first -> {
            PendingActions actions = new PendingActions(journaled, group);
            GroupReporter reporter = new GroupReporter(journaled, group, actions);
            return new Parts(group, actions, new Takes(journaled, group, actions, reporter), reporter);
        });
        parts.actions.expire();
        return parts;
    }

    /** Runs a call for an existing group, and then serves the waiting takes that the call may have unblocked. */
    private <T> Future<T> with(GroupId id, Function<Parts, Future<T>> call) {
        Group group = journaled.find(id.name());
        if (group == null || !journaled.has(group)) {
            return journaled.journal.stored().compose(stored -> Future.failedFuture(id.absent()));
        }
        Parts parts = parts(group);
        Future<T> result = call.apply(parts);
        parts.takes.serve();
        return result;
    }

    // ---- groups

    Future<List<GroupInfo>> list() {
        return listing(journaled.groups().size(), () -> list(/* quiet= */ false));
    }

    /** Lists the groups, and leaves an idle stream idle. */
    Future<List<GroupInfo>> glance() {
        return listing(journaled.groups().size(), () -> list(/* quiet= */ true));
    }

    /**
     * Builds the status of all groups, without reserving memory for the list.
     *
     * @param quiet true for metrics and overviews, which must not wake an idle stream
     */
    Future<List<GroupInfo>> list(boolean quiet) {
        Map<Position, Future<GroupReporter.Ahead>> reads = new HashMap<>();
        // A group's status needs a read of its next event. Groups at the same position share that read. "turns" has the
        // last LIST_READS reads, and each new read starts when the oldest of them has ended.
        List<Future<?>> turns = new ArrayList<>(Collections.nCopies(LIST_READS, Future.succeededFuture()));
        List<Future<GroupInfo>> all = new ArrayList<>();
        for (Group group : List.copyOf(journaled.groups())) {
            Parts parts = parts(group);
            Future<GroupReporter.Ahead> ahead = reads.computeIfAbsent(parts.takes.skippedThrough(), skippedThrough -> {
                Future<GroupReporter.Ahead> read =
                        turns.remove(0).compose(turn -> parts.reporter.ahead(skippedThrough, quiet));
                turns.add(read);
                return read;
            });
            all.add(ahead.compose(found -> parts.reporter.info(found, /* withConsumers= */ false, quiet)));
        }
        return Future.all(all).compose(seen -> journaled.afterStored(seen.list()));
    }

    /** Builds a list once memory for this many entries is reserved. */
    private <T> Future<T> listing(int entries, Supplier<Future<T>> list) {
        long bytes = entries <= SHORT_LIST ? 0 : (long) ENTRY_BYTES * entries;
        return journaled.ports.memory().with(new ClientMemory.Demand(MemoryUse.TAKES, bytes), room -> list.get());
    }

    Future<GroupInfo> show(GroupId id) {
        return with(
                id,
                parts -> listing(
                        parts.group.consumers.size(),
                        () -> parts.reporter.info(parts.takes.skippedThrough(), /* withConsumers= */ true)));
    }

    /** Creates a group, or treats an existing one as {@code existing} says. */
    Future<Groups.Put> put(GroupId id, Start start, Map<String, @Nullable Object> settings, Groups.Existing existing) {
        if (journaled.find(id.name()) != null) {
            return with(id, parts -> change(parts, settings, existing))
                    .compose(changed -> show(id))
                    .map(info -> new Groups.Put(info, false));
        }
        GroupSettings wanted = GroupSettings.DEFAULT.with(settings);
        wanted.checkWhole();
        if (wanted.filter() != null) {
            var unused = Filter.parseNew(wanted.filter());
        }
        String withHeader = wanted.settingWithHeader();
        if (withHeader != null && journaled.source.settings().isCollection()) {
            throw Filter.headersOfCollection(withHeader);
        }
        // Another call may create the group while the start is looked up. Then start again.
        return Starts.find(journaled.source, start)
                .compose(found -> journaled.find(id.name()) == null
                        ? create(id, wanted, found)
                        : put(id, start, settings, existing));
    }

    private Future<Groups.Put> create(GroupId id, GroupSettings settings, Starts.Found start) {
        if (journaled.groups().size() >= GroupLimits.GROUPS_MAX) {
            throw new Problem(
                            Problem.Kind.CONFLICT,
                            "stream '" + id.stream() + "' has " + GroupLimits.GROUPS_MAX
                                    + " groups, and no more are allowed; delete some")
                    .with("max", GroupLimits.GROUPS_MAX);
        }
        journaled.change(id.name(), new Change.Define(settings));
        journaled.change(id.name(), start.set());
        if (!start.known().isEmpty()) {
            journaled.change(id.name(), new Change.SetKnownGaps(start.known()));
        }
        return archived(show(id)).map(info -> new Groups.Put(info, true));
    }

    /** Changes the settings of an existing group. */
    private Future<Void> change(Parts parts, Map<String, @Nullable Object> changes, Groups.Existing existing) {
        GroupSettings before = parts.group.settings;
        GroupSettings settings = before.with(changes);
        if (existing == Groups.Existing.KEEP || settings.equals(before)) {
            return Future.succeededFuture();
        }
        if (existing == Groups.Existing.COMPARE) {
            throw new Problem(
                    Problem.Kind.FORBIDDEN,
                    journaled.id(parts.group)
                            + " has other settings; to change them, a token needs the right 'admin' or 'manage'");
        }
        checkFixed(parts.group, "filter", before.filter(), settings.filter());
        checkFixed(parts.group, KeyPath.SETTING, before.orderKey(), settings.orderKey());
        checkFixed(parts.group, "due_at", before.dueAt(), settings.dueAt());
        settings.checkWhole();
        parts.actions.change(new Change.Define(settings));
        if (settings.delayMs() != before.delayMs() || settings.paused() != before.paused()) {
            parts.takes.moved();
        }
        if (settings.paused() != before.paused()) {
            LOG.info("{} {}", journaled.id(parts.group), settings.paused() ? "is paused" : "goes on after its pause");
        }
        return archived(Future.succeededFuture());
    }

    private void checkFixed(Group group, String setting, @Nullable String before, @Nullable String after) {
        if (!Objects.equals(before, after)) {
            throw new Problem(
                            Problem.Kind.CONFLICT,
                            "the " + setting + " of " + journaled.id(group)
                                    + " can't be changed after the group was created; create another group")
                    .with("parameter", setting);
        }
    }

    Future<Void> delete(GroupId id) {
        return with(id, parts -> {
            journaled.change(id.name(), new Change.Drop());
            used.remove(id.name());
            parts.takes.close(id.absent());
            // An empty text ends the group's warning.
            parts.reporter.warn("");
            journaled.ports.warnings().clear(id);
            return archived(Future.succeededFuture());
        });
    }

    Future<GroupInfo> move(GroupId id, Start start) {
        return with(
                        id,
                        known -> Starts.find(journaled.source, start)
                                .compose(found -> countLostPending(known).map(found)))
                .compose(found -> with(id, parts -> {
                    move(parts, found.set(), found.known());
                    journaled.ports.warnings().clear(id);
                    return archived(parts.reporter.info(found.set().position(), true));
                }));
    }

    /**
     * Finds the pending events that the stream has lost, and counts them as missed. With {@code on_gap: stop}, such an
     * event stops the group, and a move is the operator's way to go on.
     */
    private Future<Void> countLostPending(Parts parts) {
        if (!parts.group.settings.stopsAtGap() || parts.group.pending.isEmpty()) {
            return Future.succeededFuture();
        }
        // Events that can't be read now stay pending, and stop the group later if they are gone.
        return Fetch.goneAmong(journaled, parts.group.pending.keySet())
                .otherwise(Set.of())
                .map(gone -> journaled.has(parts.group) ? parts.actions.countMissed(gone) : List.of())
                .mapEmpty();
    }

    private static void move(Parts parts, Change.SetPosition set, List<KnownGap> known) {
        parts.actions.change(new Change.SetPosition(parts.group.position, set.position(), set.ordinal(), false));
        if (!known.equals(parts.group.knownGaps)) {
            parts.actions.change(new Change.SetKnownGaps(known));
        }
        parts.takes.moved();
    }

    /**
     * Returns a result once the changes so far are in the journal's archive, and so would survive a loss of Redis.
     * Fails after {@link #ARCHIVE_MS}, although the changes stay in effect.
     */
    private <T> Future<T> archived(Future<T> result) {
        Promise<Void> archived = Promise.promise();
        Problem late = Problem.unavailable(
                Problem.Stored.UNKNOWN,
                "the change to the group is made, but isn't archived yet; a loss of Redis would undo it");
        Runnable cancel = journaled.ports.loop().schedule(ARCHIVE_MS, () -> archived.tryFail(late));
        journaled.journal.archived().onComplete(done -> {
            cancel.run();
            // If the journal has failed, the change may not be stored at all, so report that failure. Otherwise only
            // the archiving has failed.
            var unused = done.succeeded()
                    ? archived.tryComplete()
                    : archived.tryFail(journaled.journal.stored().failed() ? done.cause() : late);
        });
        return archived.future().compose(done -> result);
    }

    // ---- events

    Future<Taken> take(GroupId id, Take take, Lease handed) {
        return with(id, parts -> {
            parts.reporter.bringForwardGone();
            return parts.takes.take(take, handed);
        });
    }

    Future<Void> withdraw(GroupId id, String consumer, long ticket) {
        return with(id, parts -> {
            parts.takes.withdraw(consumer, ticket);
            return journaled.journal.stored();
        });
    }

    Future<Groups.Settled> settle(GroupId id, Settle settle) {
        return with(id, parts -> {
            // A consumer that leaves must not get its own released events back through a waiting take.
            if (settle.rest().leaves()) {
                parts.takes.end(settle.consumer());
            }
            return journaled.afterStored(parts.actions.settle(settle));
        });
    }

    Future<Integer> release(GroupId id, Release release) {
        return with(id, parts -> forced(parts.group, release))
                .compose(forced -> with(id, parts -> journaled.afterStored(parts.actions.release(release, forced))));
    }

    /**
     * Finds the events that a release with {@code FORCE} makes pending: the listed ones that the stream has, and that
     * the group doesn't track. The stream's finish is never pending.
     */
    private Future<Set<Position>> forced(Group group, Release release) {
        List<Position> ids = release.ids().stream()
                .filter(id -> release.forces() && !group.tracks(id) && !id.equals(journaled.source.finish()))
                .toList();
        return Fetch.goneAmong(journaled, ids)
                .map(gone -> ids.stream().filter(id -> !gone.contains(id)).collect(Collectors.toSet()));
    }

    Future<Claimed> claim(GroupId id, Claim claim, Lease handed) {
        return with(id, parts -> {
            if (claim.kind() == Claim.Kind.FORCED) {
                parts.actions.refuseWithKeys("FORCE");
            }
            // A claim may also raise the group's position, as LASTID does in Redis's XCLAIM.
            Position position = claim.position();
            if (position != null && position.isAfter(parts.group.position)) {
                // The ordinal at that position is unknown (-1), and no gaps are known there.
                move(parts, new Change.SetPosition(null, position, -1, false), List.of());
            }
            return new Claims(journaled, parts.group, parts.actions, claim)
                    .run(handed)
                    .andThen(claimed -> journaled.ports.loop().post(parts.takes::serve));
        });
    }

    Future<PendingPage> pending(GroupId id, PendingQuery query) {
        return with(
                id,
                parts -> listing(
                        Math.min(query.limit(), parts.group.trackedCount()),
                        () -> journaled
                                .afterStored(parts.reporter.pending(query))
                                .compose(page -> query.withKeys()
                                        ? KeyTexts.addTo(page, journaled, parts.group)
                                        : Future.succeededFuture(page))));
    }

    // ---- consumers

    Future<Boolean> addConsumer(GroupId id, String consumer) {
        return with(id, parts -> {
            boolean isNew = !parts.group.consumers.containsKey(consumer);
            if (isNew) {
                parts.actions.admit(consumer);
                var unused = parts.actions.touchConsumer(consumer);
            }
            return journaled.afterStored(isNew);
        });
    }

    Future<Long> removeConsumer(GroupId id, String consumer) {
        return with(id, parts -> journaled.afterStored(parts.actions.remove(consumer)));
    }
}
