package dev.tidemark.cluster;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.Siblings;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/** Everything that writers and readers were told of one generation of a spread stream, and the invariants on it. */
final class SpreadHistory {
    /** An event that was sent so long after another one's acknowledgement sorts above that one, if the clocks agree. */
    private static final long ORDER_MS = 4 * Siblings.SLOWNESS;

    private record Ack(Position id, long atMs) {}

    private final SpreadSimulation world;
    private final List<Ack> acks = new ArrayList<>();
    private final List<Consumer<NavigableSet<Position>>> checks = new ArrayList<>();

    /** The events that Redis has lost, and the members that have lost something. */
    final NavigableSet<Position> lost = new TreeSet<>();

    /** The acknowledged events whose payload is 0. */
    final Set<Position> zeros = new HashSet<>();

    final Set<Integer> damaged = new HashSet<>();

    /** The highest position that any answer has called final. */
    private Position sealed = Position.ZERO;

    SpreadHistory(SpreadSimulation world) {
        this.world = world;
    }

    /** @param isOrdered true if the clocks agree, and the member had no reason not to know the others' ids */
    void acknowledged(List<Position> ids, long sentMs, boolean isOrdered) {
        for (Position id : ids) {
            world.check(
                    id.isAfter(sealed), () -> "event " + id + " is acknowledged below a sealed position, " + sealed);
            for (Ack before : isOrdered ? acks : List.<Ack>of()) {
                world.check(
                        before.atMs > sentMs - ORDER_MS || id.isAfter(before.id),
                        () -> "event " + id + " sorts below an event that was acknowledged before it was sent, "
                                + before);
            }
        }
        ids.forEach(id -> acks.add(new Ack(id, world.cluster.nowMs())));
    }

    /** Notes a batch whose last event has the payload 0. */
    void hasZero(List<Position> ids) {
        zeros.add(ids.get(ids.size() - 1));
    }

    /** True if one of the gaps tells of an event. */
    static boolean tell(List<Gap> gaps, Position id) {
        return gaps.stream()
                .anyMatch(gap ->
                        gap.member() == EventId.of(id).node() && id.isAfter(gap.from()) && !id.isAfter(gap.to()));
    }

    void checkAreTrue(List<Gap> gaps) {
        gaps.forEach(gap -> world.check(
                damaged.contains(gap.member()), () -> "nothing is lost in the member, but there is " + gap));
    }

    void sealed(Position through) {
        sealed = Position.max(sealed, through);
    }

    /** Number of acknowledgements so far, which stands for this moment. */
    int now() {
        return acks.size();
    }

    /** The events that were acknowledged between two moments. */
    List<Position> acknowledged(int from, int to) {
        return acks.subList(from, to).stream().map(Ack::id).toList();
    }

    /** Adds a check that needs all events that were ever stored. */
    void atTheEnd(Consumer<NavigableSet<Position>> check) {
        checks.add(check);
    }

    void end(NavigableSet<Position> stored) {
        acks.forEach(ack -> world.check(stored.contains(ack.id) || lost.contains(ack.id), () -> "Redis lacks " + ack));
        checks.forEach(check -> check.accept(stored));
    }
}
