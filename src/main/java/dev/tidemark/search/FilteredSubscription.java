package dev.tidemark.search;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.filter.Filter;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.read.ReadProblems;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.SubscriptionWrapper;
import dev.tidemark.read.TailAnswer;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sits between a subscription and its subscriber, and passes on the events that the search wants. The subscription advances as it
 * does without a filter, so its cursor shows how far the stream was searched.
 *
 * <p>To begin with a tail, a search finds the oldest of the newest N matches. The subscription then begins just below
 * that one.
 */
final class FilteredSubscription extends SubscriptionWrapper {
    private final Search search;
    private final SieveCache sieves;
    /** Null without a filter. */
    private final SieveCache.@Nullable Entry sieve;

    private final boolean wakes;
    private final Consumer<FoundTail> searched;

    /** Matches that may come while the subscription catches up, and aren't among the newest N; null if there are none. */
    private @Nullable OlderMatches older;

    FilteredSubscription(
            Search search, SieveCache sieves, Subscriber subscriber, Consumer<FoundTail> searched, boolean wakes) {
        super(subscriber);
        this.wakes = wakes;
        this.searched = searched;
        this.search = search;
        this.sieves = sieves;
        Filter filter = search.filter();
        sieve = filter == null ? null : sieves.join(search.name(), filter);
    }

    void start(SubscribeRequest request, long bytesMax) {
        if (request.tail() <= 0) {
            followUnlessRefused(request);
            return;
        }
        search.tail(request.tail(), request.view(), bytesMax)
                .onComplete(found -> search.client().later(() -> found(request, found)));
    }

    private void followUnlessRefused(SubscribeRequest request) {
        Future<Void> checked = search.refuseHeaders();
        if (checked.succeeded()) {
            follow(request);
            return;
        }
        checked.onComplete(tried -> search.client().later(() -> {
            if (tried.cause() instanceof Problem problem) {
                closed(problem, NOWHERE);
            } else {
                follow(request);
            }
        }));
    }

    private void found(SubscribeRequest request, AsyncResult<FoundTail> found) {
        if (isClosed()) {
            return;
        }
        if (found.failed()) {
            closed(ReadProblems.ofSubscription(found.cause()), NOWHERE);
            return;
        }
        TailAnswer tail = found.result().tail();
        Position start = tail.cursor().position();
        if (!tail.events().isEmpty()) {
            Position first = tail.events().get(0).first();
            older = first.isAfter(start) ? found.result().older() : null;
            start = Position.min(start, tail.cursor().generation().lastBelow(first));
        }
        for (Gap gap : found.result().gaps()) {
            start = Position.min(start, gap.from());
        }
        searched.accept(found.result());
        String after = new Cursor(tail.cursor().generation(), start).toString();
        follow(request.resumedAfter(after));
    }

    private void follow(SubscribeRequest request) {
        NewestBy by = search.newestBy();
        attach(to -> by == null
                ? search.reads().subscribe(search.name(), request, to)
                : new NewestSubscription(search, by, request, to, wakes));
    }

    @Override
    public void events(List<Slice> events) {
        List<Slice> kept = sieve == null ? events : sieve.keep(events, search.metrics());
        List<Slice> given = older == null ? kept : without(older, kept);
        if (!given.isEmpty()) {
            super.events(given);
        }
    }

    /** Removes the older matches. Provisional events come in any order, so each is checked. */
    private static List<Slice> without(OlderMatches older, List<Slice> events) {
        List<Slice> newest = new ArrayList<>();
        for (Slice slice : events) {
            for (int i = slice.from(); i < slice.to(); i++) {
                if (!older.has(slice.chunk(), i)) {
                    newest.add(new Slice(slice.chunk(), i, i + 1));
                }
            }
        }
        return newest;
    }

    @Override
    public void caughtUp(Cursor cursor) {
        older = null;
        super.caughtUp(cursor);
    }

    @Override
    public void gap(Gap gap, Position earliest) {
        // The ids of a recreated stream are unrelated to those that were searched.
        older = gap.reason() == Gap.Reason.RESET ? null : older;
        super.gap(gap, earliest);
    }

    @Override
    protected void release() {
        if (sieve != null) {
            sieves.leave(sieve);
        }
    }
}
