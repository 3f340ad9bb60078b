package dev.tidemark.read;

import static dev.tidemark.support.HeaderSample.assertMatches;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.Event;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.search.FoundTail;
import dev.tidemark.search.Search;
import dev.tidemark.search.Searches;
import dev.tidemark.search.SieveCache;
import io.vertx.core.AsyncResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;

/**
 * Reads, tails and subscriptions with a filter, in a {@link ReadSimulation}. Each must give what a whole read has of its matches. A read goes
 * on with a new request from each cursor that it was given.
 */
final class SimulatedSearches {

    private final World world;
    private final Random random;
    private final boolean mayFail;
    private final Reads reads;
    private final SieveCache sieves = new SieveCache();
    private final List<Subscription> subscriptions = new ArrayList<>();
    private final List<Runnable> checks = new ArrayList<>();

    SimulatedSearches(World world, Random random, boolean mayFail) {
        this.world = world;
        this.random = random;
        this.mayFail = mayFail;
        reads = world.reads();
    }

    /** Begins a search. Payloads have the numbers 0 to 5, so the last filter matches nothing. */
    void begin() {
        int least = random.nextInt(1, 7);
        Search search = Searches.of(reads, world.id.name(), "@.n >= " + least, world::post);
        Predicate<Event> matches = event -> event.payload()[5] - '0' >= least;
        switch (random.nextInt(4)) {
            case 0 -> tail(search, matches);
            case 1 -> subscribe(search, matches);
            default -> new Paging(search, matches, random.nextBoolean()).request();
        }
    }

    /** Lets subscribers look again. The world takes appends also while the stream is retired, and tells nobody of these. */
    void wake() {
        subscriptions.forEach(Subscription::drained);
    }

    /** Checks all answers, once nothing happens any more. Returns their number. */
    int check() {
        checks.forEach(Runnable::run);
        return checks.size();
    }

    private Position newest() {
        return world.all.isEmpty()
                ? Position.ZERO
                : world.all.get(world.all.size() - 1).id();
    }

    private boolean failed(AsyncResult<?> result) {
        if (result.failed()) {
            checks.add(() -> assertTrue(mayFail, String.valueOf(result.cause())));
        }
        return result.failed();
    }

    /** The given events are the matches in {@code (low, high]}, in order. Only one that is gone may lack, and must lie in a gap. */
    private void assertMatches(
            Predicate<Event> matches,
            List<Position> given,
            List<Gap> gaps,
            Position low,
            Position high,
            boolean fromEarliest) {
        List<Position> expected = world.all.stream()
                .filter(event -> event.id().isAfter(low) && !event.id().isAfter(high) && matches.test(event))
                .filter(event -> given.contains(event.id())
                        || !(isTold(gaps, event) || (fromEarliest && !mayFail && world.isGone(event))))
                .map(Event::id)
                .toList();
        assertEquals(expected, given, () -> "matches in (" + low + ", " + high + "], with the gaps " + gaps);
    }

    private boolean isTold(List<Gap> gaps, Event event) {
        return (mayFail || world.isGone(event))
                && gaps.stream()
                        .anyMatch(gap ->
                                event.id().isAfter(gap.from()) && !event.id().isAfter(gap.to()));
    }

    private final class Paging {
        private final Search search;
        private final Predicate<Event> matches;
        private final boolean descending;
        private final Position asked = newest();
        private final List<Position> given = new ArrayList<>();
        private final List<Gap> gaps = new ArrayList<>();

        private String cursor;
        private Position reached = Position.ZERO;
        private boolean complete = true;

        Paging(Search search, Predicate<Event> matches, boolean descending) {
            this.search = search;
            this.matches = matches;
            this.descending = descending;
        }

        void request() {
            int limit = 1 + random.nextInt(6);
            String start = new Cursor(world.id.generation(), Position.ZERO).toString();
            ReadRequest request = descending
                    ? new ReadRequest(start, cursor, null, null, limit, true, View.LIVE, true)
                    : new ReadRequest(cursor == null ? start : cursor, null, null, null, limit, false, View.LIVE, true);
            search.scan(request).onComplete(scan -> {
                if (!failed(scan)) {
                    next(scan.result(), limit);
                }
            });
        }

        private void next(Reads.Scan scan, long left) {
            scan.next(1 + random.nextInt(15), 1 + random.nextInt(3_000)).onComplete(next -> {
                if (failed(next)) {
                    return;
                }
                ReadPage page = next.result();
                if (descending && !page.complete()) {
                    // Such a page may begin below a part that is away, and says so.
                    complete = false;
                    reached = cursor == null ? Position.MAX : reached;
                    checks.add(() -> check(false));
                    return;
                }
                List<Position> ids = Recorder.positions(page.events());
                checks.add(() -> assertTrue(ids.size() <= left, "the limit is passed"));
                given.addAll(descending ? 0 : given.size(), ids);
                gaps.addAll(page.gaps());
                complete &= page.complete();
                cursor = page.cursor().toString();
                reached = page.cursor().position();
                if (page.bounded() || !page.complete()) {
                    checks.add(() -> check(page.bounded()));
                } else if (page.end() || random.nextInt(3) == 0) {
                    world.post(this::request);
                } else {
                    world.post(() -> next(scan, left - ids.size()));
                }
            });
        }

        private void check(boolean bounded) {
            assertTrue(complete || mayFail, "a search isn't complete");
            Position last = given.isEmpty() ? Position.ZERO : given.get(given.size() - 1);
            if (!descending) {
                assertTrue(!complete || mayFail || !reached.isBefore(asked), "the cursor stays behind the end");
                assertMatches(
                        matches, given, gaps, Position.ZERO, complete ? Position.max(asked, reached) : reached, false);
            } else {
                Position low = bounded ? Position.ZERO : reached.previous();
                assertMatches(matches, given, gaps, low, complete ? Position.max(asked, last) : last, false);
            }
        }
    }

    private void tail(Search search, Predicate<Event> matches) {
        int n = 1 + random.nextInt(8);
        Position asked = newest();
        search.tail(n, View.LIVE, 1 + random.nextInt(6_000)).onComplete(found -> {
            if (!failed(found)) {
                checks.add(() -> checkTail(found.result(), n, matches, asked));
            }
        });
    }

    private void checkTail(FoundTail found, int n, Predicate<Event> matches, Position asked) {
        TailAnswer tail = found.tail();
        List<Position> given = Recorder.positions(tail.events());
        assertTrue(given.size() <= n);
        assertTrue(!tail.complete() || (found.next() == null && found.gaps().isEmpty()));
        if (tail.complete() || !mayFail) {
            Position end = tail.cursor().position();
            assertTrue(mayFail || !end.isBefore(asked), "the cursor isn't the stream's end");
            Position lowest =
                    found.next() != null ? found.next().position() : given.size() == n ? given.get(0) : Position.ZERO;
            assertMatches(matches, given, found.gaps(), lowest.previous(), Position.max(end, asked), true);
        }
    }

    private void subscribe(Search search, Predicate<Event> matches) {
        Recorder recorder = new Recorder();
        int n = random.nextInt(-1, 6);
        SubscribeRequest request =
                new SubscribeRequest(n < 0 ? "earliest" : null, n, View.LIVE, false, SubscribeRequest.Slow.ARCHIVE);
        Position asked = newest();
        Subscription subscription =
                search.subscribe(request, 1 + random.nextInt(6_000), sieves, recorder, recorder::searched, false);
        subscriptions.add(subscription);
        checks.add(() -> {
            if (recorder.problem != null) {
                assertTrue(mayFail, recorder.problem::toString);
                return;
            }
            assertMatches(matches, recorder.given, recorder.gaps, recorder.helloCursor.position(), Position.MAX, false);
            assertTrue(
                    mayFail || !subscription.cursor().position().isBefore(newest()), "the cursor stays behind the end");
            if (n > 0) {
                checkTail(recorder.searched, n, matches, asked);
                assertTrue(
                        recorder.given.stream().filter(id -> !id.isAfter(asked)).count() <= n || mayFail,
                        "too many old events");
                List<Position> found =
                        Recorder.positions(recorder.searched.tail().events());
                assertTrue(
                        found.isEmpty() || recorder.helloCursor.position().isBefore(found.get(0)),
                        "it begins too late");
            }
        });
    }
}
