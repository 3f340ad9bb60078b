package dev.tidemark.simulation;

import dev.tidemark.event.id.Position;
import dev.tidemark.group.Claim;
import dev.tidemark.group.Claimed;
import dev.tidemark.group.Groups;
import dev.tidemark.group.KeyRule;
import dev.tidemark.group.PendingPage;
import dev.tidemark.group.PendingQuery;
import dev.tidemark.group.Settle;
import dev.tidemark.group.Start;
import dev.tidemark.group.State;
import dev.tidemark.group.Take;
import dev.tidemark.group.Taken;
import dev.tidemark.simulation.machine.World;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** One client of a group with {@code order_key}. It makes one call at a time, and checks each delivery against the list of pending events. */
final class KeyedWork {
    private static final int CALLS = 8;
    static final PendingQuery ALL = new PendingQuery(false, Position.ZERO, Position.MAX, null, 0, 2_000, true);

    /** Time that a delivery's {@code ack_wait} must have left, so that the event is still held after a quick call. */
    private static final long QUICK_MS = 300;

    private final World world;
    private final Site site;
    private final History stream;
    private final GroupHistory group;
    private final KeyRule rule;

    KeyedWork(World world, Site site, History stream, GroupHistory group) {
        this.world = world;
        this.site = site;
        this.stream = stream;
        this.group = group;
        // An event that no client has seen counts as a key of its own.
        rule = new KeyRule(id -> stream.events.containsKey(id) ? History.keyOf(stream.events.get(id).number) : id);
    }

    /** Ends at the first call that fails. */
    void run() {
        for (int i = 0; i < CALLS; i++) {
            long beganMs = world.time.elapsedMs();
            PendingPage before = pending();
            if (before == null || !step(before, beganMs)) {
                return;
            }
        }
    }

    private boolean step(PendingPage before, long beganMs) {
        List<Position> held = before.events().stream()
                .filter(event -> event.state() == State.HELD && !world.oneIn(3))
                .map(PendingPage.Event::id)
                .toList();
        return switch (world.random.nextInt(14)) {
            case 0, 1 -> {
                group.handled.addAll(held);
                yield settle(Settle.of(Settle.Verb.ACK, "w", held));
            }
            case 2 -> settle(new Settle(Settle.Verb.RELEASE, "w", held, 500L, "it failed"));
            case 3 -> settle(Settle.untried("w", held, world.oneOf(List.of(Settle.Rest.values()))));
            case 4 -> settle(Settle.of(Settle.Verb.REJECT, "w", held));
            case 5 -> settle(Settle.of(Settle.Verb.RETRY, "", null));
            case 6 -> claim(before);
            case 7 -> moveBack();
            case 8 -> {
                group.waits = true;
                yield settle(new Settle(Settle.Verb.POSTPONE, "w", held, 500L, ""));
            }
            default -> take(before, beganMs);
        };
    }

    /** Null if the call fails. */
    private <T> T call(String what, Function<Groups, Future<T>> call) {
        return site.call(what + " " + group.id, backend -> call.apply(backend.groups()))
                .result();
    }

    private PendingPage pending() {
        PendingPage page = call("list", groups -> groups.pending(group.id, ALL));
        return page != null && page.generation().equals(stream.id.generation()) ? page : null;
    }

    private boolean settle(Settle settle) {
        return call(settle.toString(), groups -> groups.settle(group.id, settle)) != null;
    }

    private boolean moveBack() {
        boolean moved = call("move", groups -> groups.move(group.id, Start.EARLIEST)) != null;
        group.prunedThrough =
                stream.events.keySet().stream().filter(stream::mayBePruned).reduce(group.prunedThrough, Position::max);
        return moved;
    }

    private boolean claim(PendingPage before) {
        Claim claim = new Claim(Claim.Kind.ANY, "w", List.of(), Position.ZERO, 5, 1 << 16, 0, true, null, null, null);
        group.unseenTakes++;
        Claimed claimed = call("claim", groups -> groups.claim(group.id, claim));
        PendingPage after = claimed == null ? null : pending();
        if (after == null) {
            return false;
        }
        group.unseenTakes -= claimed.gone().isEmpty() ? 1 : 0;
        Map<Position, State> states = KeyRule.states(before);
        checkDelivered(
                stream.see(claimed.events()).stream()
                        .filter(id -> states.get(id) != State.HELD)
                        .toList(),
                after);
        return true;
    }

    private boolean take(PendingPage before, long beganMs) {
        Take take = new Take(
                "w", 1 + world.random.nextInt(4), 1 << 16, 0, List.of(), Take.Mode.PLAIN, world.random.nextLong() | 1);
        group.unseenTakes++;
        Taken taken = call("take", groups -> groups.take(group.id, take));
        PendingPage after = taken == null ? null : pending();
        if (after == null) {
            return false;
        }
        group.unseenTakes--;
        stream.seeGaps(taken.gaps());
        group.gaps.addAll(taken.gaps());
        List<Position> ids = stream.see(taken.events());
        checkDelivered(ids, after);
        if (world.time.elapsedMs() - beganMs < QUICK_MS) {
            Map<Position, State> states = KeyRule.states(after);
            before.events().stream()
                    .filter(event -> event.state() == State.HELD && event.dueInMs() > QUICK_MS)
                    .map(PendingPage.Event::id)
                    .forEach(id -> world.check(
                            states.get(id) == State.HELD && !ids.contains(id),
                            "%s passes the held event %s",
                            group.id,
                            id));
        }
        return true;
    }

    private void checkDelivered(List<Position> ids, PendingPage after) {
        world.trace("< " + group.id + " delivers " + ids);
        for (Position id : ids) {
            List<Position> blockers = rule.blockers(id, KeyRule.states(after));
            world.check(blockers.isEmpty(), "%s delivers %s beside %s", group.id, id, blockers);
            world.count("deliveries by key");
        }
    }
}
