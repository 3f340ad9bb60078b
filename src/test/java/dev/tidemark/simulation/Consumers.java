package dev.tidemark.simulation;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Settle;
import dev.tidemark.group.Start;
import dev.tidemark.group.Take;
import dev.tidemark.simulation.machine.World;
import io.vertx.core.Future;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** The clients of groups. A group delivers each event until it is acknowledged or rejected, and never after that. */
record Consumers(World world, Site site, Model model) {
    private static final int DRAINED_AT_ONCE = 500;
    private static final String KEYED = "keyed";
    private static final String DUE = "due";
    private static final String DELAYED = "delayed";

    /** The time for which jobs wait. */
    static final long WAIT_MS = 4_000;

    /** Creates one of a stream's groups, deletes it, or works in it. */
    Future<?> use(History stream) {
        String name = world.oneOf(List.of("all", "stopping", "stopping", "filtered", KEYED, KEYED, DUE, DUE, DELAYED));
        GroupHistory group = stream.groups.computeIfAbsent(
                name,
                none -> new GroupHistory(
                        new GroupId(stream.kind.stream, name), name.equals("filtered"), name.equals("stopping")));
        if (!group.exists && !site.owner.await("a group's creation", create(stream, group))) {
            return Future.succeededFuture();
        }
        if (world.oneIn(10)) {
            Future<?> change = world.oneIn(3) ? delete(group) : retry(group);
            site.owner.await("a group's change", change);
            return change;
        }
        if (name.equals(KEYED)) {
            new KeyedWork(world, site, stream, group).run();
            return Future.succeededFuture();
        }
        if (world.oneIn(3)) {
            int round = group.round;
            return work(stream, group, 6, 0, Settle.Verb.POSTPONE)
                    .compose(more -> more && round == group.round
                            ? work(stream, group, 6, WAIT_MS + 500, Settle.Verb.ACK)
                            : Future.succeededFuture());
        }
        Settle.Verb verb = world.oneOf(List.of(
                Settle.Verb.ACK,
                Settle.Verb.ACK,
                Settle.Verb.ACK,
                Settle.Verb.REJECT,
                Settle.Verb.RELEASE,
                Settle.Verb.EXTEND));
        return work(stream, group, 1 + world.random.nextInt(6), world.oneIn(4) ? 2_000 : 0, verb);
    }

    private Future<?> create(History stream, GroupHistory group) {
        Map<String, Object> settings = new TreeMap<>(
                Map.of("ack_wait", "1s", "max_deliveries", "none", "on_gap", group.stopsAtGap ? "stop" : "continue"));
        settings.put("filter", group.filters ? History.FILTER : null);
        settings.put("order_key", group.id.name().equals(KEYED) ? "@.key" : null);
        settings.put("max_waiting", group.id.name().equals(KEYED) && group.round % 2 == 0 ? 500 : null);
        settings.put("due_at", group.id.name().equals(DUE) ? "@.at" : null);
        settings.put("delay", group.id.name().equals(DELAYED) ? WAIT_MS + "ms" : null);
        group.waits |= List.of(DUE, DELAYED).contains(group.id.name());
        boolean mustBeNew = group.isDeleted || group.round == 0;
        long sentMs = world.time.elapsedMs();
        group.isDeleted = false;
        group.round++;
        return site.send(
                        "create " + group.id,
                        backend -> backend.groups().put(group.id, Start.EARLIEST, settings, Groups.Existing.KEEP))
                .onSuccess(put -> {
                    world.check(
                            put.created() || !mustBeNew || site.mayHaveRepeated(sentMs),
                            "%s is back after its deletion",
                            group.id);
                    group.isArchived = put.created();
                    group.exists = put.group().generation().equals(stream.id.generation());
                    group.prunedThrough = stream.events.keySet().stream()
                            .filter(stream::mayBePruned)
                            .reduce(group.prunedThrough, Position::max);
                });
    }

    private Future<?> delete(GroupHistory group) {
        group.doubt();
        group.exists = false;
        return site.send("delete " + group.id, backend -> backend.groups().delete(group.id))
                .onSuccess(deleted -> group.isDeleted = true);
    }

    private Future<?> retry(GroupHistory group) {
        group.round++;
        group.dead.clear();
        return site.send(
                "retry " + group.id,
                backend -> backend.groups().settle(group.id, Settle.of(Settle.Verb.RETRY, "", null)));
    }

    /** Takes events, and applies a verb to them. Gives true if the group may have more. */
    private Future<Boolean> work(History stream, GroupHistory group, int max, long waitMs, Settle.Verb verb) {
        Take take = new Take(
                "worker" + world.random.nextInt(2),
                max,
                1 << 16,
                waitMs,
                List.of(),
                Take.Mode.PLAIN,
                world.random.nextLong() | 1);
        Set<Position> settled = new TreeSet<>(group.done);
        settled.addAll(group.dead);
        Map<Position, Long> postponed = Map.copyOf(group.postponed);
        int round = group.round;
        long sentMs = world.time.elapsedMs();
        group.unseenTakes++;
        return site.send("take " + group.id, backend -> backend.groups().take(group.id, take))
                .onFailure(failure -> {
                    if (round == group.round && failure instanceof Problem problem) {
                        refused(stream, group, problem);
                    }
                })
                .compose(taken -> {
                    if (!taken.generation().equals(stream.id.generation())) {
                        return Future.succeededFuture(false);
                    }
                    List<Position> ids = stream.see(taken.events());
                    world.trace("< take " + group.id + ": " + ids + " " + taken.gaps());
                    stream.seeGaps(taken.gaps());
                    group.gaps.addAll(taken.gaps());
                    // A node repeats a take at the next owner, which doesn't know the gaps of the lost response.
                    group.unseenTakes -= site.hasNewOwner(sentMs) ? 0 : 1;
                    ids.forEach(id ->
                            checkDue(stream, group, id, round == group.round ? postponed.getOrDefault(id, 0L) : 0));
                    world.check(
                            round != group.round || Collections.disjoint(ids, settled),
                            "%s delivers a settled event again: %s",
                            group.id,
                            ids);
                    world.check(
                            Set.copyOf(ids).size() == ids.size(), "%s repeats an event in one take: %s", group.id, ids);
                    world.check(
                            !group.stopsAtGap || taken.gaps().isEmpty(),
                            "%s doesn't stop at %s",
                            group.id,
                            taken.gaps());
                    world.check(
                            !group.filters
                                    || ids.stream()
                                            .allMatch(
                                                    id -> stream.events.get(id).matches()),
                            "%s ignores its filter",
                            group.id);
                    return ids.isEmpty() || round != group.round
                            ? Future.succeededFuture(
                                    taken.more() || !taken.gaps().isEmpty())
                            : settle(
                                            group,
                                            new Settle(
                                                    verb,
                                                    take.consumer(),
                                                    max < DRAINED_AT_ONCE ? some(ids) : ids,
                                                    verb == Settle.Verb.POSTPONE ? WAIT_MS : 0L,
                                                    ""))
                                    .map(true);
                });
    }

    private void checkDue(History stream, GroupHistory group, Position id, long postponedMs) {
        long dueMs = Math.max(
                postponedMs,
                switch (group.id.name()) {
                    case DUE -> stream.events.get(id).dueMs;
                    case DELAYED -> hasWaited(stream, id) ? 1 : id.ms() + WAIT_MS;
                    default -> 0;
                });
        world.check(world.time.latestWallMs() >= dueMs, "%s delivers %s before %s", group.id, id, dueMs);
        if (dueMs > 0) {
            world.count(postponedMs > 0 ? "postponed jobs" : group.id.name() + " jobs");
        }
    }

    /** After the clock was set back, ids are ahead of it. A delay then counts in elapsed time. */
    private boolean hasWaited(History stream, Position id) {
        History.Sent event = stream.events.get(id);
        return event != null && id.ms() > world.time.wallMs() && world.time.elapsedMs() >= event.sentAtMs + WAIT_MS;
    }

    /** The owner may not believe a jump of the clock yet. */
    private long earliestWallMs() {
        return Math.min(world.time.wallMs(), site.owner.machine.clock().wallMs());
    }

    /** Leaves an event out at times. */
    private List<Position> some(List<Position> ids) {
        Position left = ids.size() > 1 && world.oneIn(2) ? world.oneOf(ids) : Position.ZERO;
        return ids.stream().filter(id -> !id.equals(left)).toList();
    }

    private void refused(History stream, GroupHistory group, Problem problem) {
        boolean mayBeGone = stream.mayBeGone || stream.kind == StreamKind.EXPIRING;
        world.check(problem.kind() != Problem.Kind.NOT_FOUND || mayBeGone || !group.exists, "%s is gone", group.id);
        world.check(
                problem.kind() != Problem.Kind.EXPIRED
                        || (group.stopsAtGap && (stream.mayHaveGap || stream.kind == StreamKind.AGING)),
                "%s stops without a cause: %s",
                group.id,
                problem.detail());
    }

    private Future<?> settle(GroupHistory group, Settle settle) {
        int round = group.round;
        long sentMs = earliestWallMs();
        group.waits |= settle.verb() == Settle.Verb.POSTPONE;
        if (settle.verb() == Settle.Verb.ACK) {
            group.handled.addAll(settle.ids());
        }
        return site.send(
                        settle.verb() + " " + group.id + " " + settle.ids(),
                        backend -> backend.groups().settle(group.id, settle))
                .onSuccess(result -> {
                    world.trace("< " + settle.verb() + " " + group.id + " " + result);
                    world.count("groups: " + settle.verb());
                    if (round == group.round && settle.verb() == Settle.Verb.POSTPONE) {
                        settle.ids().stream()
                                .filter(id -> !result.ignored().contains(id))
                                .forEach(id -> group.postponed.put(id, Math.min(sentMs, earliestWallMs()) + WAIT_MS));
                    }
                    if (round == group.round
                            && (settle.verb() == Settle.Verb.ACK || settle.verb() == Settle.Verb.REJECT)) {
                        settle.ids().stream()
                                .filter(id -> !result.ignored().contains(id))
                                .forEach((settle.verb() == Settle.Verb.ACK ? group.done : group.dead)::add);
                    }
                });
    }

    /** Checks that the groups of a stream can be loaded, and account for their events. */
    void list(History stream) {
        var listed = site.call(
                "list the groups of " + stream.id, backend -> backend.groups().list(stream.kind.stream));
        world.check(
                !listed.failed() || Problem.isNotFound(listed.cause()),
                "the groups of %s can't be loaded: %s",
                stream.id,
                listed.cause());
        if (listed.succeeded()) {
            listed.result().forEach(group -> world.check(group.mismatches() == 0, "%s miscounts", group));
        }
    }

    /** Works a group off while nothing fails. Each event must have come by then, or its gap. */
    void drain(History stream, GroupHistory group, long lastChangeMs) {
        if (group.id.name().equals(KEYED) && stream.events.size() > DRAINED_AT_ONCE) {
            // A flood of three keys would need thousands of takes.
            return;
        }
        if (group.waits && earliestWallMs() < lastChangeMs + WAIT_MS) {
            // Jobs wait for a clock that is behind.
            return;
        }
        site.owner.await("a retry", retry(group));
        Future<Boolean> more;
        do {
            more = work(stream, group, DRAINED_AT_ONCE, 0, Settle.Verb.ACK);
        } while (site.owner.await("a take", more) && more.result());
        if (more.failed()) {
            return;
        }
        stream.events.forEach((id, event) -> {
            boolean mayBeReported = group.unseenTakes > 0 && !group.stopsAtGap && stream.mayLack(id);
            if (!group.handled.contains(id) && (event.matches() || !group.filters) && !mayBeReported) {
                stream.miss(group.id.toString(), id, group.gaps, !id.isAfter(group.prunedThrough));
            }
        });
        world.count("drained groups");
    }
}
