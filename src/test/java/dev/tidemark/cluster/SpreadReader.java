package dev.tidemark.cluster;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.View;
import dev.tidemark.relay.Feed;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A client that reads one generation of a spread stream: from its beginning, from a tail or from a subscription's start. It changes nodes, views
 * and ways of reading, and goes on from the cursor of any event or page. It must get each event once, and final ones in their order.
 */
final class SpreadReader {
    /** An event as an answer gives it. */
    record Given(Position id, Cursor cursor, boolean provisional) {
        static List<Given> all(List<Slice> slices) {
            List<Given> all = new ArrayList<>();
            for (Slice slice : slices) {
                Chunk chunk = slice.chunk();
                for (int i = slice.from(); i < slice.to(); i++) {
                    String cursor = new String(
                            chunk.slab(), chunk.cursorAt(i), chunk.cursorLength(i), StandardCharsets.US_ASCII);
                    all.add(new Given(chunk.position(i), Cursor.parseOrNull(cursor), chunk.provisional(i)));
                }
            }
            return all;
        }
    }

    final StreamId stream;

    /** True once the reader has all events, at the end. */
    boolean done;

    private final SpreadSimulation world;
    private final SpreadHistory history;
    private final Random random;
    private final Set<Position> got = new HashSet<>();
    private final Set<Position> excused = new HashSet<>();
    private final List<Gap> gaps = new ArrayList<>();

    /** The reader is owed the events above this position, and those that were acknowledged from this moment on. */
    private Position owedAbove = Position.ZERO;

    private int owedFrom;
    private Cursor cursor;
    private boolean begun;

    /** The node of the request under way; null if there is none. */
    private SpreadNode at;

    private int requests;
    private Feed feed;

    SpreadReader(SpreadSimulation world, StreamId stream) {
        this.world = world;
        this.stream = stream;
        history = world.history(stream);
        random = world.cluster.random;
    }

    /** Sends the next request, unless one is under way at a node that runs. */
    void step(boolean last) {
        if (at != null && at.runs() && (!last || feed == null)) {
            return;
        }
        hangUp();
        at = world.anyNode();
        if (at == null) {
            return;
        }
        View view = last || random.nextBoolean() ? View.LIVE : View.SEALED;
        if (!begun && !last && random.nextInt(3) > 0) {
            beginAtTheEnd(view);
        } else if (last || random.nextBoolean()) {
            begun = true;
            range(view, last);
        } else {
            begun = true;
            follow(view);
        }
    }

    private void hangUp() {
        requests++;
        at = null;
        if (feed != null) {
            feed.close();
            feed = null;
        }
    }

    private <T> void on(Future<T> answer, Consumer<T> then) {
        int request = requests;
        answer.onComplete(result -> world.guarded(() -> {
            if (request == requests && result.succeeded()) {
                then.accept(result.result());
            } else if (request == requests) {
                world.checkRefusal(stream, result.cause());
                hangUp();
            }
        }));
    }

    private String after() {
        if (cursor != null
                && world.mutant == SpreadMutant.CURSOR_WITHOUT_A_FLOOR
                && !cursor.floors().isEmpty()) {
            List<Position> floors = new ArrayList<>(cursor.floors());
            floors.set(floors.size() - 1, Position.ZERO);
            return new Cursor(cursor.generation(), cursor.position(), floors).toString();
        }
        return cursor == null ? new Cursor(stream.generation(), Position.ZERO).toString() : cursor.toString();
    }

    // ---- the beginning

    private void beginAtTheEnd(View view) {
        int n = 1 + random.nextInt(8);
        if (random.nextBoolean()) {
            on(
                    at.reads.tail(stream.name(), n, view, 1 << 20),
                    tail -> begin(tail.stream(), Given.all(tail.events()), tail.cursor()));
            return;
        }
        SubscribeRequest request = new SubscribeRequest(null, n, view, false, SubscribeRequest.Slow.ARCHIVE);
        on(
                at.upstream.start(stream.name(), request),
                start -> begin(start.stream(), Given.all(start.first()), start.cursor()));
    }

    private void begin(StreamId of, List<Given> events, Cursor behind) {
        if (of.equals(stream)) {
            begun = true;
            owedFrom = history.now();
            owedAbove = events.isEmpty() ? Position.MAX : events.get(0).id;
            events.forEach(event -> got.add(event.id));
            // A tail doesn't name its gaps. It only says that it isn't complete.
            excused.addAll(history.lost);
            moveTo(behind);
        }
        hangUp();
    }

    // ---- going on

    private void range(View view, boolean last) {
        long limit = last || random.nextBoolean() ? Long.MAX_VALUE : 1 + random.nextInt(20);
        int began = history.now();
        ReadRequest request = new ReadRequest(after(), null, null, null, limit, false, view, false);
        on(at.reads.scan(stream.name(), request), scan -> nextPage(scan, view, began, last));
    }

    private void nextPage(Reads.Scan scan, View view, int began, boolean last) {
        on(scan.next(last ? 1_000 : 1 + random.nextInt(40), 1 << 20), page -> {
            boolean all = take(page, view, last);
            if (all && !page.end()) {
                nextPage(scan, view, began, last);
                return;
            }
            if (all && page.bounded() && page.complete() && (view == View.LIVE || !world.isWindowed(stream))) {
                for (Position id : history.acknowledged(0, began)) {
                    world.check(knows(id) || !id.isAfter(owedAbove), () -> "a complete read lacks " + id);
                }
                done = last;
            }
            hangUp();
        });
    }

    private void follow(View view) {
        SubscribeRequest request = new SubscribeRequest(after(), -1, view, true, SubscribeRequest.Slow.ARCHIVE);
        on(at.upstream.start(stream.name(), request), start -> {
            feed = at.upstream.open(start, start.cursor(), view);
            nextOfFeed(view);
        });
    }

    private void nextOfFeed(View view) {
        on(feed.next(1 + random.nextInt(40), 1 << 20, random.nextInt(4) == 0 ? 0 : 1_000), page -> {
            if (take(page, view, false) && random.nextInt(12) > 0) {
                nextOfFeed(view);
            } else {
                hangUp();
            }
        });
    }

    /** Takes a page, or only its first events. True if it took all. */
    private boolean take(ReadPage page, View view, boolean whole) {
        history.checkAreTrue(page.gaps());
        gaps.addAll(
                world.mutant == SpreadMutant.DROPS_THE_GAPS_OF_A_MEMBER
                        ? page.gaps().stream().filter(gap -> gap.member() != 1).toList()
                        : page.gaps());
        List<Given> events = Given.all(page.events());
        boolean all = whole || events.isEmpty() || random.nextInt(6) > 0;
        for (Given event : all ? events : events.subList(0, 1 + random.nextInt(events.size()))) {
            world.check(got.add(event.id), () -> "event " + event.id + " is given twice, after " + cursor);
            world.check(!event.provisional || view == View.LIVE, () -> "the sealed view has " + event);
            world.check(
                    event.provisional == event.id.isAfter(event.cursor.position()),
                    () -> "the mark doesn't fit the cursor: " + event);
            moveTo(event.cursor);
        }
        if (all) {
            moveTo(page.cursor());
        }
        return all;
    }

    /** A cursor's position says that the reader has every event up to there, for good. */
    private void moveTo(Cursor next) {
        Position from = Position.max(owedAbove, cursor == null ? Position.ZERO : cursor.position());
        Position through = next.position();
        cursor = next;
        history.sealed(through);
        if (through.isAfter(from)) {
            List<Position> had = got.stream()
                    .filter(id -> id.isAfter(from) && !id.isAfter(through))
                    .sorted()
                    .toList();
            history.acknowledged(0, history.now()).stream()
                    .filter(id -> id.isAfter(from) && !id.isAfter(through))
                    .forEach(id -> world.check(
                            knows(id), () -> "a reader at " + through + " lacks " + id + ", and wasn't told: " + gaps));
            history.atTheEnd(stored -> world.check(
                    had.containsAll(stored.subSet(from, false, through, true)),
                    () -> "a reader at " + through + " lacks events: it has " + had + " of "
                            + stored.subSet(from, false, through, true)));
        }
    }

    /** True if the reader has an event, or was told that it is lost. */
    private boolean knows(Position id) {
        return got.contains(id) || excused.contains(id) || (history.lost.contains(id) && SpreadHistory.tell(gaps, id));
    }

    void checkHasAll(NavigableSet<Position> stored) {
        world.check(
                got.stream().allMatch(id -> stored.contains(id) || history.lost.contains(id)),
                () -> "a reader has events that weren't stored");
        Stream.concat(stored.tailSet(owedAbove, false).stream(), history.acknowledged(owedFrom, history.now()).stream())
                .forEach(id -> world.check(knows(id), () -> "at the end a reader lacks " + id));
    }
}
