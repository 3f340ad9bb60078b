package dev.tidemark.fold;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.ReadLimits;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.View;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.StreamSnapshot;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Tails, range reads and pollers of a simulation, each answer checked against the {@link Ledger}. While something is disturbed an answer
 * may fail, or say that it isn't complete; what it gives must be right all the same.
 */
final class SimulatedReaders {
    private final Random random;
    private final Ledger ledger;
    private final SimulatedLoop loop;
    private final List<Poller> pollers;
    private final SimulatedSearcher searcher;
    private final List<PausedReader> paused = new ArrayList<>();
    private LiveStream stream;
    private Reads reads;
    private boolean disturbed;

    SimulatedReaders(Random random, Ledger ledger, SimulatedLoop loop, LiveStream stream, Reads reads) {
        this.random = random;
        this.ledger = ledger;
        this.loop = loop;
        this.stream = stream;
        this.reads = reads;
        pollers = List.of(new Poller(View.LIVE), new Poller(View.LIVE), new Poller(View.SEALED));
        searcher = new SimulatedSearcher(ledger, loop, this::attempt);
    }

    void restarted(LiveStream newStream, Reads newReads) {
        stream = newStream;
        reads = newReads;
        paused.clear();
    }

    /** Whether answers may fail or be incomplete from now on. */
    void disturbed(boolean now) {
        disturbed = now;
    }

    /** Null if it failed, or isn't there yet. */
    private <T> @Nullable T attempt(Future<T> future) {
        loop.drain();
        if (future.succeeded()) {
            return future.result();
        }
        assertTrue(disturbed, () -> "not answered: " + future);
        return null;
    }

    // ---- tails

    /** Reads a tail; returns its events if the answer is complete. */
    List<Slice> tail() {
        StreamSnapshot snapshot = stream.snapshot();
        if (!snapshot.isOpen()) {
            return List.of();
        }
        int n = random.nextInt(4) == 0 ? 10_000 : random.nextInt(30);
        View view = random.nextBoolean() ? View.LIVE : View.SEALED;
        List<String> expected = ledger.inIdOrder(view == View.SEALED ? snapshot.frontier() : Position.MAX);
        TailAnswer tail = attempt(reads.tail(stream.name(), n, view, Long.MAX_VALUE));
        if (tail == null) {
            return List.of();
        }
        List<String> given = names(tail.events());
        List<String> known = ledger.certain(given);
        assertTrue(
                tail.complete() || disturbed || ledger.gapsExpected(),
                () -> "tail " + n + " " + view + " isn't complete: " + given);
        if (tail.complete() || ledger.lost().isEmpty()) {
            assertEquals(newest(expected, known.size()), known, "tail " + n + " " + view);
        }
        if (tail.complete()) {
            assertTrue(given.size() == n || known.size() == expected.size(), "tail " + n + " gave " + given.size());
        }
        checkMarks(tail.events(), snapshot.frontier());
        if (view == View.LIVE && n > 0 && tail.complete()) {
            resume(tail.cursor().toString(), given);
        }
        return tail.complete() ? tail.events() : List.of();
    }

    private static List<String> newest(List<String> all, int n) {
        return all.subList(Math.max(0, all.size() - n), all.size());
    }

    private static void checkMarks(List<Slice> events, Position frontier) {
        for (Slice slice : events) {
            for (int i = slice.from(); i < slice.to(); i++) {
                Chunk chunk = slice.chunk();
                String json = new String(chunk.slab(), chunk.jsonStart(i), chunk.jsonLength(i), StandardCharsets.UTF_8);
                boolean above = chunk.position(i).isAfter(frontier);
                assertEquals(above, json.contains("\"provisional\":true"), json + " at frontier " + frontier);
            }
        }
    }

    /** A reader that has the whole tail has nothing more to get. */
    private void resume(String cursor, List<String> given) {
        Result rest = readAll(cursor, View.LIVE, false, 1_000);
        if (rest != null) {
            assertEquals(List.of(), ledger.certain(rest.names()), "after the tail " + given);
        }
    }

    // ---- ranges

    /** What a read from one end to the other gave. */
    record Result(List<String> names, Ledger.Told told) {}

    void range() {
        StreamSnapshot snapshot = stream.snapshot();
        if (!snapshot.isOpen()) {
            return;
        }
        boolean descending = random.nextBoolean();
        View view = random.nextBoolean() ? View.LIVE : View.SEALED;
        Position end = view == View.SEALED ? snapshot.frontier() : Position.MAX;
        List<String> expected = ledger.inIdOrder(end);
        int settled = ledger.inIdOrder(snapshot.frontier()).size();
        int limit = 1 + random.nextInt(40);
        Result result = readAll(null, view, descending, limit);
        if (result == null) {
            return;
        }
        List<String> known = ledger.certain(result.names());
        if (descending) {
            Collections.reverse(known);
        } else if (view == View.LIVE) {
            assertEquals(
                    expected.subList(0, settled),
                    known.subList(0, Math.min(known.size(), settled)),
                    "final part, limit " + limit);
            known.sort(Comparator.comparing(ledger::idOf));
        }
        assertEquals(expected, known, "read " + view + " descending " + descending + " limit " + limit);
    }

    /** Reads to the end, each page by a request of its own; null if that isn't possible now. */
    @Nullable
    Result readAll(@Nullable String start, View view, boolean descending, int limit) {
        Result result = new Result(
                new ArrayList<>(), ledger.new Told("a read of " + view + (descending ? ", descending" : "")));
        result.told().resume(start);
        String position = start;
        while (true) {
            ReadRequest request = new ReadRequest(
                    descending ? null : position,
                    descending ? position : null,
                    null,
                    null,
                    limit,
                    descending,
                    view,
                    true);
            ReadPage last = readOne(request, result);
            if (last == null || last.bounded()) {
                return last == null ? null : result;
            }
            String next = last.cursor().toString();
            if (next.equals(position)) {
                assertTrue(disturbed, "a read goes on where it was");
                return null;
            }
            position = next;
        }
    }

    private @Nullable ReadPage readOne(ReadRequest request, Result result) {
        Reads.Scan scan = attempt(reads.scan(stream.name(), request));
        while (scan != null) {
            ReadPage page = attempt(scan.next(1 + random.nextInt(20), 1 << 20));
            if (page == null) {
                return null;
            }
            List<String> given = names(page.events());
            if (request.descending()) {
                Collections.reverse(given);
            }
            result.names().addAll(given);
            page.gaps().stream()
                    .filter(gap -> !overhangs(gap, request, result))
                    .forEach(gap -> result.told().add(gap, List.of(), null));
            assertTrue(
                    page.gaps().stream().allMatch(ledger::isAllowed),
                    () -> page.gaps().toString());
            if (page.end()) {
                return page;
            }
        }
        return null;
    }

    /** True for the lower part of a loss that an earlier answer of a descending read has told as a whole. */
    private static boolean overhangs(Gap gap, ReadRequest request, Result result) {
        Cursor before = request.before() == null ? null : Cursor.parseOrNull(request.before());
        return before != null
                && gap.to().equals(before.position().previous())
                && result.told().gaps().stream()
                        .anyMatch(whole ->
                                !whole.from().isAfter(gap.from()) && whole.to().isAfter(gap.to()));
    }

    static List<String> names(List<Slice> slices) {
        List<String> names = new ArrayList<>();
        for (Slice slice : slices) {
            for (int i = slice.from(); i < slice.to(); i++) {
                names.add(new String(slice.chunk().payload(i), StandardCharsets.UTF_8));
            }
        }
        return names;
    }

    // ---- readers that pause

    /** Begins a read, or lets one that was begun earlier take some pages. */
    void readSlowly() {
        if (paused.isEmpty() || (paused.size() < 4 && random.nextBoolean())) {
            if (stream.snapshot().isOpen()) {
                paused.add(new PausedReader(random, ledger, stream, reads, this::attempt));
            }
        } else {
            PausedReader reader = paused.get(random.nextInt(paused.size()));
            if (reader.read(random.nextBoolean() ? 1 + random.nextInt(3) : Integer.MAX_VALUE)) {
                paused.remove(reader);
            }
        }
    }

    // ---- pollers

    void poll() {
        pollers.get(random.nextInt(pollers.size())).poll(1 + random.nextInt(3));
        if (stream.snapshot().isOpen()) {
            boolean unused = searcher.poll(stream, reads);
            searcher.tail(stream, reads);
            searcher.follow(stream, reads);
        }
    }

    /** At the end all pollers get what they haven't got. */
    void settle() {
        paused.forEach(reader -> assertTrue(reader.read(Integer.MAX_VALUE), () -> reader + " doesn't end"));
        for (Poller poller : pollers) {
            while (poller.poll(1 + random.nextInt(5))) {
                loop.drain();
            }
            ledger.assertAnnounced(poller.given.keySet(), poller.told.gaps(), "a poller of " + poller.view);
        }
        searcher.settle(stream, reads);
        List<String> all = ledger.inIdOrder(Position.MAX);
        for (View view : View.values()) {
            for (boolean descending : new boolean[] {false, true}) {
                String who = "a read of all, " + view + (descending ? ", descending" : "");
                Result result = readAll(null, view, descending, 1 + random.nextInt(10_000));
                assertTrue(result != null, who);
                List<String> given = new ArrayList<>(result.names());
                if (descending) {
                    Collections.reverse(given);
                }
                assertEquals(all, ledger.certain(given), who);
                ledger.assertAnnounced(Set.copyOf(given), result.told().gaps(), who);
            }
            TailAnswer tail = attempt(reads.tail(stream.name(), 100_000, view, Long.MAX_VALUE));
            assertTrue(tail != null, "a tail of all is answered");
            boolean whole = Set.copyOf(names(tail.events())).containsAll(ledger.ackedBelowLast());
            assertTrue(whole || !tail.complete(), "a tail of all, " + view + ", says that it is complete");
        }
    }

    /** Hands over the ids that each poller was given, and the gaps that it was told of. */
    void pollers(BiConsumer<Map<String, Position>, List<Gap>> each) {
        pollers.forEach(poller -> each.accept(poller.given, poller.told.gaps()));
    }

    /** A reader that comes back with the cursor of its last page, or of its last event, and asks for a few more. */
    private final class Poller {
        private final View view;
        private final Map<String, Position> given = new HashMap<>();
        private final Ledger.Told told;
        private @Nullable String cursor;

        Poller(View view) {
            this.view = view;
            told = ledger.new Told("a poller of " + view);
        }

        /** Whether there was something. */
        boolean poll(int limit) {
            if (!stream.snapshot().isOpen()) {
                return false;
            }
            ReadRequest request = new ReadRequest(cursor, null, null, null, limit, false, view, true);
            told.resume(cursor);
            Reads.Scan scan = attempt(reads.scan(stream.name(), request));
            int count = 0;
            while (scan != null) {
                ReadPage page = attempt(scan.next(ReadLimits.DEFAULT.pageEvents(), ReadLimits.DEFAULT.pageBytes()));
                if (page == null) {
                    return false;
                }
                page.gaps().forEach(gap -> told.add(gap, given.values(), cursor));
                for (Slice slice : page.events()) {
                    count += take(slice);
                }
                if (page.end()) {
                    assertTrue(
                            disturbed
                                    || count > 0
                                    || page.bounded()
                                    || !page.gaps().isEmpty(),
                            "nothing, but not the end");
                    if (count == 0 || random.nextBoolean()) {
                        cursor = page.cursor().toString();
                    }
                    return !page.bounded();
                }
            }
            return false;
        }

        private int take(Slice slice) {
            for (int i = slice.from(); i < slice.to(); i++) {
                String name = new String(slice.chunk().payload(i), StandardCharsets.UTF_8);
                assertEquals(
                        null,
                        given.put(name, slice.chunk().position(i)),
                        "a poller of " + view + " is given " + name + " twice");
                cursor = SimulatedFollower.cursorOf(slice.chunk(), i);
            }
            return slice.to() - slice.from();
        }
    }
}
