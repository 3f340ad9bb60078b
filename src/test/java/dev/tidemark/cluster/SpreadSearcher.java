package dev.tidemark.cluster;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.View;
import dev.tidemark.search.FoundTail;
import dev.tidemark.search.Search;
import dev.tidemark.search.Searches;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;

/**
 * A client that looks for the zeros in one generation of a spread stream, at any node. It begins with a tail, and goes on from that tail's
 * cursor, a page a request. It must get each zero once.
 */
final class SpreadSearcher {
    final StreamId stream;

    private final SpreadSimulation world;
    private final SpreadHistory history;
    private final Random random;
    private final Set<Position> got = new HashSet<>();
    private final List<Gap> gaps = new ArrayList<>();

    private Cursor cursor;
    /** The client is owed the zeros above this position. */
    private Position owedAbove = Position.ZERO;
    /** The node of the request under way; null if there is none. */
    private SpreadNode at;

    private int requests;

    SpreadSearcher(SpreadSimulation world, StreamId stream) {
        this.world = world;
        this.stream = stream;
        history = world.history(stream);
        random = world.cluster.random;
    }

    /** Sometimes sends a request, unless one is under way at a node that runs. */
    void step() {
        if ((at != null && at.runs()) || random.nextInt(4) > 0) {
            return;
        }
        requests++;
        at = world.anyNode();
        if (at == null) {
            return;
        }
        Search search = Searches.of(at.reads, stream.name(), "@ == 0", Runnable::run);
        int began = history.now();
        if (cursor == null || random.nextInt(12) == 0) {
            int n = 1 + random.nextInt(8);
            on(search.tail(n, View.LIVE, 1 + random.nextInt(5_000)), found -> begin(found, n, began));
        } else {
            ReadRequest request = new ReadRequest(
                    cursor.toString(), null, null, null, 1 + random.nextInt(8), false, View.LIVE, false);
            on(
                    search.scan(request).compose(scan -> scan.next(1 + random.nextInt(40), 1 + random.nextInt(5_000))),
                    page -> take(page, began));
        }
    }

    private <T> void on(Future<T> answer, Consumer<T> then) {
        int request = requests;
        answer.onComplete(result -> world.guarded(() -> {
            if (request == requests) {
                at = null;
                if (result.succeeded()) {
                    then.accept(result.result());
                } else {
                    world.checkRefusal(stream, result.cause());
                }
            }
        }));
    }

    private void begin(FoundTail found, int n, int began) {
        TailAnswer tail = found.tail();
        if (!tail.stream().equals(stream) || !tail.complete()) {
            return;
        }
        got.clear();
        gaps.clear();
        take(tail.events());
        owedAbove = got.size() < n ? Position.ZERO : Collections.min(got);
        cursor = tail.cursor();
        checkHasAll(Position.MAX, began);
    }

    private void take(ReadPage page, int began) {
        history.checkAreTrue(page.gaps());
        gaps.addAll(page.gaps());
        take(page.events());
        cursor = page.cursor();
        checkHasAll(cursor.position(), history.now());
        if (page.bounded() && page.complete()) {
            checkHasAll(Position.MAX, began);
        }
    }

    private void take(List<Slice> events) {
        for (Slice slice : events) {
            for (int i = slice.from(); i < slice.to(); i++) {
                Position id = slice.chunk().position(i);
                world.check(
                        slice.chunk().payload(i)[0] == '0' && got.add(id),
                        () -> "a search is given " + id + " again, or wrongly");
            }
        }
    }

    private void checkHasAll(Position through, int moment) {
        for (Position id : history.acknowledged(0, moment)) {
            boolean owed = history.zeros.contains(id) && id.isAfter(owedAbove) && !id.isAfter(through);
            world.check(
                    !owed || got.contains(id) || (history.lost.contains(id) && SpreadHistory.tell(gaps, id)),
                    () -> "a search at " + cursor + " lacks " + id + ", and wasn't told: " + gaps);
        }
    }
}
