package dev.tidemark.fold;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.Seam;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.Subscription;
import dev.tidemark.read.View;
import dev.tidemark.search.FoundTail;
import dev.tidemark.search.Search;
import dev.tidemark.search.SearchSubscriber;
import dev.tidemark.search.Searches;
import dev.tidemark.search.SieveCache;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;

/**
 * A reader with a filter, in streams of every kind. It goes on from its cursors through folds, trims and kills, and compares its tails and
 * falling reads with the {@link Ledger}.
 */
final class SimulatedSearcher {
    private static final String DIGIT = "3";

    /** Its own numbers, so that the searcher doesn't change what else a seed does. */
    private final Random random = new Random(0);

    private final Ledger ledger;
    private final SimulatedLoop loop;
    private final Function<Future<?>, Object> attempt;

    private final Set<String> given = new HashSet<>();
    private final List<Gap> gaps = new ArrayList<>();
    private String cursor;
    private Following following;

    /** @param attempt gives the result of a future; null if there is none now */
    SimulatedSearcher(Ledger ledger, SimulatedLoop loop, Function<Future<?>, Object> attempt) {
        this.ledger = ledger;
        this.loop = loop;
        this.attempt = attempt;
    }

    private boolean matches(String name) {
        return name.contains(DIGIT);
    }

    private Search search(LiveStream stream, Reads reads) {
        return Searches.of(reads, stream.name(), "contains(text(@), '" + DIGIT + "')", loop::post);
    }

    /** Reads on from the cursor, by one request of one page. False if there is no more to get now. */
    boolean poll(LiveStream stream, Reads reads) {
        cursor = cursor == null ? new Cursor(stream.id().generation(), Position.ZERO).toString() : cursor;
        ReadRequest request = new ReadRequest(cursor, null, null, null, 1 + random.nextInt(4), false, View.LIVE, true);
        ReadPage page = null;
        Reads.Scan scan = (Reads.Scan) attempt.apply(search(stream, reads).scan(request));
        String before = cursor;
        while (scan != null && (page == null || (!page.end() && cursor.equals(before)))) {
            page = (ReadPage) attempt.apply(scan.next(1 + random.nextInt(30), 1 + random.nextInt(5_000)));
            if (page == null) {
                return false;
            }
            for (String name : SimulatedReaders.names(page.events())) {
                assertTrue(matches(name) && given.add(name), () -> "a search is given " + name + " again, or wrongly");
            }
            gaps.addAll(page.gaps());
            cursor = page.cursor().toString();
        }
        return page != null && !page.bounded() && page.complete();
    }

    void tail(LiveStream stream, Reads reads) {
        random.setSeed(random.nextLong() ^ ledger.acked().size());
        int n = 1 + random.nextInt(8);
        View view = random.nextBoolean() ? View.LIVE : View.SEALED;
        Position through = view == View.SEALED ? stream.snapshot().frontier() : Position.MAX;
        List<String> all =
                ledger.inIdOrder(through).stream().filter(this::matches).toList();
        Search search = search(stream, reads);
        FoundTail found = (FoundTail) attempt.apply(search.tail(n, view, 1 + random.nextInt(20_000)));
        if (found == null || (found.next() == null && !found.tail().complete())) {
            return;
        }
        List<String> names = SimulatedReaders.names(found.tail().events());
        boolean whole = found.tail().complete();
        if (found.next() != null) {
            int limit = n - names.size();
            ReadRequest older = new ReadRequest(null, found.next().toString(), null, null, limit, true, view, true);
            List<String> more = read(search, older);
            if (more == null || !ledger.lost().isEmpty()) {
                return;
            }
            names.addAll(0, more);
        }
        List<String> known = ledger.certain(names);
        if (!whole && names.size() < n && known.size() < all.size()) {
            // A part was away, and the tail has said so.
            assertTrue(all.containsAll(known));
            return;
        }
        assertEquals(
                all.subList(Math.max(0, all.size() - known.size()), all.size()),
                known,
                "the newest " + n + " matches, " + view);
        assertTrue(names.size() == n || known.size() == all.size(), "a complete tail has too few: " + names);
        List<String> behind = whole
                ? read(
                        search,
                        new ReadRequest(
                                found.tail().cursor().toString(), null, null, null, Long.MAX_VALUE, false, view, true))
                : null;
        assertEquals(List.of(), behind == null ? List.of() : ledger.certain(behind), "after the matches " + names);
    }

    /**
     * Subscribes to the newest matches, and takes nothing until the next call. It must then get exactly those, and all that came meanwhile,
     * whatever their ids.
     */
    void follow(LiveStream stream, Reads reads) {
        Following earlier = following;
        following = null;
        if (earlier != null) {
            earlier.end(reads);
        } else if (random.nextInt(3) == 0) {
            following = new Following(reads);
            SubscribeRequest request =
                    new SubscribeRequest(null, 1 + random.nextInt(3), View.LIVE, false, SubscribeRequest.Slow.ARCHIVE);
            following.subscription = search(stream, reads)
                    .subscribe(request, 1 << 20, new SieveCache(), following, following::searched, false);
            loop.drain();
            following.greetedAtOnce = following.found != null;
        }
    }

    private final class Following implements SearchSubscriber {
        private final Reads reads;
        private final Set<String> ackedBefore = Set.copyOf(ledger.acked());
        private final List<String> got = new ArrayList<>();

        private Subscription subscription;
        private FoundTail found;
        private boolean greetedAtOnce;
        private boolean writable;
        private boolean caughtUp;
        private boolean troubled;

        Following(Reads reads) {
            this.reads = reads;
        }

        void end(Reads now) {
            writable = now.equals(reads);
            subscription.drained();
            loop.drain();
            subscription.close();
            if (greetedAtOnce
                    && caughtUp
                    && !troubled
                    && found.tail().complete()
                    && ledger.lost().isEmpty()) {
                Set<String> expected = new HashSet<>(
                        ledger.certain(SimulatedReaders.names(found.tail().events())));
                ledger.inIdOrder(Position.MAX).stream()
                        .filter(name -> matches(name) && !ackedBefore.contains(name))
                        .forEach(expected::add);
                assertEquals(
                        expected.stream().sorted().toList(),
                        ledger.certain(got).stream().sorted().toList(),
                        "the last matches, then live");
            }
        }

        @Override
        public void searched(FoundTail tail) {
            found = tail;
        }

        @Override
        public void hello(StreamId stream, Cursor at, Seam seam) {}

        @Override
        public void events(List<Slice> events) {
            got.addAll(SimulatedReaders.names(events));
        }

        @Override
        public void caughtUp(Cursor at) {
            caughtUp = true;
        }

        @Override
        public void sealed(Position through) {}

        @Override
        public void fellBehind(Cursor at) {}

        @Override
        public void gap(Gap gap, Position earliest) {
            troubled = true;
        }

        @Override
        public void closed(Problem problem, Cursor at) {
            troubled = true;
        }

        @Override
        public boolean writable() {
            return writable;
        }
    }

    /** The events of a request, rising; null if they can't all be read now. */
    private List<String> read(Search search, ReadRequest request) {
        List<String> names = new ArrayList<>();
        Reads.Scan scan = (Reads.Scan) attempt.apply(search.scan(request));
        while (scan != null) {
            ReadPage page = (ReadPage) attempt.apply(scan.next(1 + random.nextInt(30), 1 + random.nextInt(5_000)));
            if (page == null || !page.complete()) {
                return null;
            }
            names.addAll(request.descending() ? 0 : names.size(), SimulatedReaders.names(page.events()));
            if (page.end()) {
                return names;
            }
        }
        return null;
    }

    /** At the end, the searcher has each match, or was told of its gap. */
    void settle(LiveStream stream, Reads reads) {
        while (poll(stream, reads)) {
            loop.drain();
        }
        Set<String> settled = new HashSet<>(given);
        ledger.acked().stream().filter(name -> !matches(name)).forEach(settled::add);
        ledger.assertAnnounced(settled, gaps, "a search for " + DIGIT);
    }
}
