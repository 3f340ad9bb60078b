package dev.tidemark.fold;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the writers of a simulation know, and therefore what its readers may expect: each acknowledged event once, in the order of ids.
 * An event is lost only if the simulation's Redis lost it and the server was dead or has been killed since: then it must be announced.
 */
final class Ledger {
    private final Map<String, Position> acked = new HashMap<>();
    private final TreeMap<Position, String> byId = new TreeMap<>();
    /** Sent, but the answer left it open whether they are stored, or there was none yet. */
    private final Set<String> open = new HashSet<>();
    /** Acknowledged, and taken by Redis from where only Redis had them. */
    private final Set<String> lost = new HashSet<>();
    /** Ids at or below it were final: nothing may be added there. */
    private Position finalThrough = Position.ZERO;

    /** Retention has removed everything up to here. */
    private Position expired = Position.ZERO;

    private boolean gapsExpected;
    private @Nullable AssertionError broken;

    /** Bounds of losses with other events within, which are told as a whole. */
    private Supplier<List<Gap>> lossesAmongEvents = List::of;

    /** @param archived gives the bounds of such losses at any time */
    void archivedAmongEvents(Supplier<List<Gap>> archived) {
        lossesAmongEvents = archived;
    }

    /** An adopted stream has lost entries somewhere between these bounds, with events within. */
    void lostAmongEvents(Gap bounds) {
        List<Gap> all = Stream.concat(lossesAmongEvents.get().stream(), Stream.of(bounds))
                .toList();
        lossesAmongEvents = () -> all;
    }

    /** Runs what is called by the parts under test, which would take an error for a failure of their own. */
    void watch(Runnable called) {
        try {
            called.run();
        } catch (AssertionError e) {
            broken = broken == null ? e : broken;
            throw e;
        }
    }

    /** Throws what {@link #watch} has seen. */
    void assertUnbroken() {
        AssertionError seen = broken;
        if (seen != null) {
            throw new AssertionError(seen.getMessage(), seen);
        }
    }

    void sent(List<String> names) {
        open.addAll(names);
    }

    void notStored(List<String> names) {
        names.forEach(open::remove);
    }

    void stored(List<String> names, List<Position> ids) {
        for (int i = 0; i < names.size(); i++) {
            Position id = ids.get(i);
            assertTrue(id.isAfter(finalThrough), "event " + id + " was added below the frontier " + finalThrough);
            assertEquals(null, byId.put(id, names.get(i)), "id " + id + " was given twice");
            assertEquals(null, acked.put(names.get(i), id), names.get(i) + " was acknowledged twice");
            open.remove(names.get(i));
        }
    }

    /**
     * The process of an adopted stream was killed, and its memory is gone: what isn't archived is taken in again, if the producers' Redis
     * still has it. False if there was nothing.
     */
    boolean onlyArchived(Position watermark) {
        Map<Position, String> forgotten = byId.tailMap(watermark, false);
        boolean any = !forgotten.isEmpty();
        open.addAll(forgotten.values());
        acked.keySet().removeAll(List.copyOf(forgotten.values()));
        forgotten.clear();
        finalThrough = watermark;
        return any;
    }

    void finalThrough(Position frontier) {
        finalThrough = Position.max(finalThrough, frontier);
    }

    /** The frontier may go back to this position, through a time without events. */
    void finalOnlyThrough(Position archived) {
        finalThrough = Position.min(finalThrough, Position.max(archived, newest()));
    }

    /** The newest id that was ever acknowledged, lost ones included. */
    Position newest() {
        return byId.isEmpty() ? Position.ZERO : byId.lastKey();
    }

    Position finalThrough() {
        return finalThrough;
    }

    /** Gaps may be announced from now on, though nothing acknowledged may be missing. */
    void expectGaps() {
        gapsExpected = true;
    }

    boolean gapsExpected() {
        return gapsExpected;
    }

    /** Readers may get these events or be told that they are lost. */
    void mayLack(Set<Position> ids) {
        ids.stream().map(byId::get).filter(Objects::nonNull).forEach(this::lost);
        gapsExpected |= !ids.isEmpty();
    }

    /** Readers may get events up to here, or be told that they have expired, or begin behind them. */
    void expired(Position through) {
        expired = Position.max(expired, through);
        gapsExpected = true;
    }

    private boolean isExpired(String name) {
        return !idOf(name).isAfter(expired);
    }

    /** True if a gap may have this reason. */
    boolean isAllowed(Gap gap) {
        return gapsExpected
                && (gap.reason() == Gap.Reason.EXPIRED ? !gap.to().isAfter(expired) : gap.reason() == Gap.Reason.LOST);
    }

    void lost(String name) {
        lost.add(name);
        gapsExpected = true;
    }

    Set<String> acked() {
        return acked.keySet();
    }

    Set<String> lost() {
        return lost;
    }

    Position idOf(String name) {
        return acked.get(name);
    }

    /** Acknowledged events up to a position that must be there, in the order of their ids. */
    List<String> inIdOrder(Position through) {
        List<String> names = new ArrayList<>(byId.headMap(through, true).values());
        names.removeAll(lost);
        names.removeIf(this::isExpired);
        return names;
    }

    /** Acknowledged events up to a position, lost ones included, in the order of their ids. */
    List<String> ackedThrough(Position through) {
        return List.copyOf(byId.headMap(through, true).values());
    }

    /**
     * Each of the owed events was given, or is gone and lies in an announced gap.
     *
     * @param fromEarliest true if the reader needn't be told of events that have expired
     */
    void assertCovered(List<String> owed, Set<String> given, List<Gap> gaps, boolean fromEarliest, String who) {
        for (String name : owed) {
            if (given.contains(name) || (isExpired(name) && (fromEarliest || lost.contains(name)))) {
                continue;
            }
            Position id = idOf(name);
            boolean told =
                    gaps.stream().anyMatch(gap -> gap.within(id.previous(), id).isPresent());
            assertTrue(
                    told && (lost.contains(name) || isExpired(name)),
                    () -> who + " is complete without " + name + " " + id + "; told of " + gaps);
        }
    }

    /** What was given, without what was never acknowledged (that may be there) and without what may be lost (that may be there, too). */
    List<String> certain(List<String> given) {
        List<String> known = new ArrayList<>();
        for (String name : given) {
            if (acked.containsKey(name)) {
                if (!lost.contains(name) && !isExpired(name)) {
                    known.add(name);
                }
            } else {
                assertTrue(open.contains(name), "nobody sent " + name);
            }
        }
        return known;
    }

    /** The last event that must be there. */
    Position last() {
        return end(byId.descendingMap());
    }

    /** Acknowledged events up to there, lost or not, that haven't expired. */
    Set<String> ackedBelowLast() {
        return byId.headMap(last(), true).values().stream()
                .filter(name -> !isExpired(name))
                .collect(Collectors.toSet());
    }

    private Position end(NavigableMap<Position, String> order) {
        return order.entrySet().stream()
                .filter(entry -> !lost.contains(entry.getValue()))
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(Position.ZERO);
    }

    /**
     * What one reader was told of losses: each part of them once, and no gap has events that the reader's cursor had passed.
     *
     * <p>One thing is allowed: if order isn't final on arrival, the archive knows only the bounds of a loss, and other events lie within.
     * After a restart it tells the whole loss to each reader that passes the end.
     */
    final class Told {
        private final String who;
        private final List<Gap> gaps = new ArrayList<>();

        Told(String who) {
            this.who = who;
        }

        List<Gap> gaps() {
            return gaps;
        }

        /** The reader comes back with a cursor. So it is told again of what lies above. */
        void resume(@Nullable String cursor) {
            List<Gap> passed = gaps.stream()
                    .flatMap(gap -> gap.within(Position.ZERO, positionOf(cursor)).stream())
                    .toList();
            gaps.clear();
            gaps.addAll(passed);
            if (positionOf(cursor).isBefore(expired) && isEarliest(cursor)) {
                // It begins behind that, without being told.
                gaps.add(new Gap(Position.ZERO, expired, Gap.Reason.EXPIRED));
            }
        }

        /**
         * @param given ids of the events that the reader has by now
         * @param cursor the reader's newest one
         */
        void add(Gap gap, Collection<Position> given, @Nullable String cursor) {
            for (Gap earlier : gaps) {
                assertAllowed(gap.within(earlier.from(), earlier.to()), () -> gap + " after " + earlier);
            }
            Position passed = positionOf(cursor);
            for (Position id : given) {
                if (!id.isAfter(passed)) {
                    assertAllowed(gap.within(id.previous(), id), () -> gap + ", but has " + id);
                }
            }
            gaps.add(gap);
        }

        private void assertAllowed(Optional<Gap> known, Supplier<String> what) {
            boolean allowed = known.isEmpty() || isAmongLosses(known.get());
            assertTrue(allowed, () -> who + " is told of " + what.get());
        }

        /** Whether archived losses with other events within cover all of it. A page joins gaps that meet. */
        private boolean isAmongLosses(Gap known) {
            Position covered = known.from();
            List<Gap> losses = lossesAmongEvents.get();
            for (int i = 0; i < losses.size(); i++) {
                for (Gap loss : losses) {
                    covered = loss.from().isAfter(covered) ? covered : Position.max(covered, loss.to());
                }
            }
            return !covered.isBefore(known.to());
        }

        private static boolean isEarliest(@Nullable String cursor) {
            return cursor == null || Cursor.parseOrNull(cursor) == null;
        }

        private static Position positionOf(@Nullable String cursor) {
            Cursor parsed = cursor == null ? null : Cursor.parseOrNull(cursor);
            return parsed == null ? Position.ZERO : parsed.position();
        }
    }

    /**
     * Each acknowledged event that wasn't given was lost, and lies in an announced gap. Not those behind the last one: nothing stands
     * behind them yet that tells.
     */
    void assertAnnounced(Set<String> given, List<Gap> gaps, String who) {
        Position last = last();
        List<String> missing = acked.keySet().stream()
                .filter(name -> !given.contains(name)
                        && (!(lost.contains(name) || isExpired(name))
                                || idOf(name).isBefore(last)))
                .sorted(Comparator.comparing(this::idOf))
                .toList();
        for (String name : missing) {
            Position id = idOf(name);
            assertTrue(
                    lost.contains(name) || isExpired(name),
                    () -> who + " misses " + name + " " + id + ", told of " + gaps);
            // If order isn't final on arrival, a reader is told of a loss behind the events around it. If these were
            // pruned
            // when it had some of them, it's told that the others have expired.
            boolean amongPruned = lost.contains(name) && isExpired(name);
            boolean told = gaps.stream()
                    .anyMatch(gap -> !id.isAfter(gap.to())
                            && (id.isAfter(gap.from()) || (amongPruned && gap.reason() == Gap.Reason.EXPIRED)));
            assertTrue(told, () -> who + " isn't told that " + name + " " + id + " is lost; told of " + gaps);
        }
    }
}
