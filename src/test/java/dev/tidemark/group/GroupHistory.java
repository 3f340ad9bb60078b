package dev.tidemark.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.World;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** The things that the clients of one group have asked and were told, and the checks that need nothing else. */
final class GroupHistory {

    /** Orders requests and answers. */
    static final class Ticks {
        long now;
    }

    /** @param sentMs time of the take's request: the event wasn't given before that */
    private record Lease(String consumer, long sentMs, long answeredTick) {}

    /** @param journal the journal's end at the answer */
    private record Acknowledged(long answeredTick, Position journal) {}

    final GroupId id;
    final GroupSettings settings;
    private final World world;
    private final Ticks ticks;

    /** Events up to here were there before the group, or a move has skipped them. */
    Position start = Position.ZERO;

    /** The events that each consumer has in its hands. */
    final Map<String, List<Position>> hands = new TreeMap<>();

    private final Set<Position> given = new HashSet<>();

    /** The events for which an acknowledgement was sent after they were given. */
    private final Set<Position> done = new HashSet<>();

    private final Map<Position, Acknowledged> acknowledged = new HashMap<>();
    private final Map<Position, Lease> leases = new HashMap<>();

    /** Calls under way after which an event may come again sooner than its lease says, and the end of the last one. */
    private int shortening;

    private long shortenedTick;
    private int moving;

    /** The position may have gone back. So it may pass events up to here again, whenever they are acknowledged. */
    private Position repeatsThrough = Position.ZERO;

    private boolean outOfOrder;

    GroupHistory(GroupId id, GroupSettings settings, World world, Ticks ticks) {
        this.id = id;
        this.settings = settings;
        this.world = world;
        this.ticks = ticks;
    }

    /** The filter lets two of three events pass. */
    boolean matches(Event event) {
        return settings.filter() == null || event.ordinal() % 3 != 0;
    }

    private long nowMs() {
        return world.monotonicNs() / 1_000_000;
    }

    /** Notes a request that can end leases. Gives the note of its end. */
    Runnable shortens() {
        shortening++;
        leases.clear();
        return once(() -> {
            shortening--;
            shortenedTick = ++ticks.now;
        });
    }

    /** Notes a request after which acknowledged events may come again. Gives the note of its end. */
    Runnable moves() {
        Runnable shortened = shortens();
        moving++;
        outOfOrder = true;
        acknowledged.clear();
        return once(() -> {
            moving--;
            repeatsThrough = newest();
            shortened.run();
        });
    }

    void disorders() {
        outOfOrder = true;
    }

    private static Runnable once(Runnable note) {
        AtomicBoolean ran = new AtomicBoolean();
        return () -> {
            if (!ran.getAndSet(true)) {
                note.run();
            }
        };
    }

    /** Notes that the journal has lost all above a position. */
    void lost(Position kept) {
        acknowledged.values().removeIf(ack -> ack.journal.isAfter(kept));
        shortens().run();
        outOfOrder = true;
        repeatsThrough = newest();
    }

    private Position newest() {
        return world.all.get(world.all.size() - 1).id();
    }

    /** Notes an acknowledgement. Gives the note of its answer. */
    Consumer<Position> acknowledges(List<Position> ids) {
        List<Position> known = ids.stream().filter(given::contains).toList();
        done.addAll(known);
        known.forEach(leases::remove);
        return journal -> known.stream()
                .filter(id -> moving == 0 && id.isAfter(repeatsThrough))
                .forEach(id -> acknowledged.putIfAbsent(id, new Acknowledged(++ticks.now, journal)));
    }

    /** The same for listed pending events, which no consumer may have seen. */
    Consumer<Position> discards(List<Position> ids) {
        given.addAll(ids);
        return acknowledges(ids);
    }

    /** Notes a take. Gives the check of its answer. */
    Consumer<Taken> takes(Take take) {
        long sentTick = ++ticks.now;
        long sentMs = nowMs();
        return taken -> {
            List<Position> ids = receives(take.consumer(), taken.events(), sentTick);
            assertTrue(ids.size() <= take.max(), "more than max");
            assertEquals(ids.size(), taken.deliveries().size());
            assertTrue(
                    ids.size() <= 1 || taken.deliveries().stream().allMatch(count -> count < 3),
                    "an event isn't alone at its third delivery");
            assertTrue(
                    taken.gaps().stream().allMatch(gap -> world.all.stream().anyMatch(world::isGone)),
                    "an event was skipped as missed, though none is gone");
            for (Position id : ids) {
                if (taken.deliveries().get(ids.indexOf(id)) == 1 && !id.isAfter(repeatsThrough)) {
                    // A position that went back gives each event anew, also one that is pending.
                    leases.remove(id);
                }
                leases.forEach((other, lease) -> {
                    boolean excludes = other.equals(id)
                            || (settings.ordered() && !outOfOrder && !lease.consumer.equals(take.consumer()));
                    assertFalse(
                            excludes
                                    && lease.answeredTick < sentTick
                                    && nowMs() - lease.sentMs < settings.ackWaitMs()
                                    && !world.isGone(event(other))
                                    && !(settings.ordered() && hadOlderLease(other, sentTick)),
                            () -> id + " is given while " + lease + " holds " + other);
                });
                assertTrue(outOfOrder || id.isAfter(start), () -> id + " lies before the group's start");
            }
            if (shortening == 0 && shortenedTick < sentTick) {
                ids.stream()
                        .filter(id -> !done.contains(id))
                        .forEach(id -> leases.put(id, new Lease(take.consumer(), sentMs, ++ticks.now)));
            }
        };
    }

    /** In an ordered group, an event is due with any other one. Only the oldest of all that aren't done is sure to keep its time. */
    private boolean hadOlderLease(Position id, long tick) {
        return world.all.stream()
                .anyMatch(event -> !event.id().equals(id)
                        && event.id().isAfter(start)
                        && event.id().isBefore(id)
                        && matches(event)
                        && !wasAcknowledged(event.id(), tick));
    }

    private boolean wasAcknowledged(Position id, long tick) {
        Acknowledged ack = acknowledged.get(id);
        return ack != null && ack.answeredTick < tick;
    }

    /** Checks events that a take or a claim has given, and gives their ids. */
    List<Position> receives(String consumer, List<Slice> events, long sentTick) {
        List<Position> ids = new ArrayList<>();
        for (Slice slice : events) {
            for (int i = slice.from(); i < slice.to(); i++) {
                Position id = slice.chunk().position(i);
                Event event = event(id);
                assertTrue(Arrays.equals(event.payload(), slice.chunk().payload(i)), "another payload");
                assertTrue(matches(event), () -> id + " doesn't match");
                assertFalse(
                        wasAcknowledged(id, sentTick),
                        () -> id + " comes again after its acknowledgement was answered");
                ids.add(id);
            }
        }
        given.addAll(ids);
        hands.computeIfAbsent(consumer, first -> new ArrayList<>()).addAll(ids);
        return ids;
    }

    private Event event(Position id) {
        return world.all.stream()
                .filter(event -> event.id().equals(id))
                .findFirst()
                .orElseThrow();
    }

    /** Each event after the start is acknowledged, pending, dead, filtered out, told as missed, or above the position. */
    void checkAccounts(GroupInfo info, Set<Position> kept) {
        assertEquals(0, info.mismatches(), () -> "the group's own account is wrong: " + info);
        assertEquals(kept.size(), info.pending() + info.dead());
        for (Event event : world.all) {
            Position id = event.id();
            if (id.isAfter(start)
                    && !id.isAfter(info.position())
                    && matches(event)
                    && !done.contains(id)
                    && !kept.contains(id)) {
                assertTrue(world.isGone(event), () -> id + " was skipped: " + info);
                assertTrue(info.tally().missed() > 0, () -> id + " is gone, but nothing counts as missed: " + info);
            }
        }
    }
}
