package dev.tidemark.read.merge;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.View;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.SliceMerge;
import dev.tidemark.stream.StripeTails;
import dev.tidemark.stream.StripeTails.StripeNewest;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;

/**
 * Reads the newest N events of a stream with several stripes. Each instance serves one read.
 *
 * <ol>
 *   <li>In phase one, the keeper of every stripe returns the ids of its newest N events. {@link #choose} takes the
 *       overall newest N of them.
 *   <li>In phase two, the keepers return copies of the chosen events. An event that has left memory between the phases
 *       is read from the archive.
 *   <li>{@link TailRead#toTail} adds older events from storage if memory had too few, and builds the result.
 * </ol>
 *
 * <p>If a keeper doesn't respond in time, its last published snapshot is used, and the result is incomplete.
 */
public final class MergedTail {
    private final StreamSource source;
    private final StripeTails keepers;
    private final int n;
    /** The sealed view has only final events. The live view also has the provisional ones, above the frontier. */
    private final View view;

    /** Completes when the keepers' time is up, or when the read has ended. */
    private final Promise<Void> timeout = Promise.promise();

    /** False once a keeper was too late, or a chosen event wasn't found. */
    private boolean complete = true;

    /** @param timeoutMs longest time that a keeper may take from now on ({@code tail_timeout}), for both phases together */
    public MergedTail(StreamSource source, StripeTails keepers, EventLoop loop, long timeoutMs, int n, View view) {
        this.source = source;
        this.keepers = keepers;
        this.n = n;
        this.view = view;
        Runnable cancel = loop.schedule(timeoutMs, timeout::tryComplete);
        timeout.future().onSuccess(over -> cancel.run());
    }

    /**
     * The result of phase one.
     *
     * @param ids the chosen ids by stripe
     * @param end the position of a reader that has all of these events
     * @param floor position above which the memory of all stripes is complete
     */
    private record Choice(List<List<Position>> ids, ReaderPosition end, Position floor) {}

    public Future<TailAnswer> read(long bytesMax) {
        LiveStream stream = source.stream();
        // The sealed view takes only events up to the present frontier. These are still final when the keepers respond,
        // because the frontier only rises.
        Position top = view == View.SEALED ? source.snapshot().frontier() : Position.MAX;
        List<Future<StripeNewest>> asked = new ArrayList<>();
        for (int s = 0; s < stream.stripes(); s++) {
            int stripe = s;
            asked.add(
                    inTime(keepers.newest(stream, s, n, top), () -> StripeNewest.of(stream.snapshot(stripe), n, top)));
        }
        return Future.join(asked)
                .compose(all -> {
                    Choice choice =
                            fitting(choose(asked.stream().map(Future::result).toList(), top), bytesMax);
                    return fetch(choice.ids).compose(found -> toTail(choice, found, bytesMax));
                })
                .onComplete(done -> timeout.tryComplete());
    }

    /**
     * Returns a keeper's response. If the time is up first, returns {@code otherwise} and marks the tail incomplete.
     */
    private <T> Future<T> inTime(Future<T> response, Supplier<T> otherwise) {
        Promise<T> first = Promise.promise();
        response.onSuccess(first::tryComplete).onFailure(first::tryFail);
        timeout.future().onSuccess(late -> {
            if (!first.future().isComplete()) {
                complete = false;
                first.tryComplete(otherwise.get());
            }
        });
        return first.future();
    }

    /**
     * Chooses the newest N events overall, from the part for which the memory of all stripes is complete.
     *
     * @param top the highest position that was asked for: the frontier in the sealed view, otherwise
     *     {@link Position#MAX}
     */
    private Choice choose(List<StripeNewest> stripes, Position top) {
        Position frontier = top;
        Position floor = Position.ZERO;
        Position tail = Position.ZERO;
        List<Position> all = new ArrayList<>();
        for (StripeNewest stripe : stripes) {
            frontier = Position.min(frontier, stripe.frontier());
            floor = Position.max(floor, stripe.floor());
            tail = Position.max(tail, stripe.tail());
            all.addAll(stripe.ids());
        }
        all.sort(Comparator.reverseOrder());
        // The ids fall, so index n is the newest event that isn't wanted. Choose the ids above it. Choose none at or
        // below the highest floor, where some stripe may have events that its memory lacks. Older events are read from
        // storage later, if they are needed.
        Position above = all.size() > n ? Position.max(floor, all.get(n)) : floor;
        // The arrival floors for the reader's cursor: each stripe's newest entry id. Only a reader of provisional
        // events needs them.
        List<Position> arrived = view == View.SEALED
                ? List.of()
                : stripes.stream().map(StripeNewest::arrived).toList();
        return new Choice(
                stripes.stream()
                        .map(stripe -> stripe.ids().stream()
                                .filter(id -> id.isAfter(above))
                                .toList())
                        .toList(),
                new ReaderPosition(Position.min(tail, frontier), arrived),
                floor);
    }

    /**
     * Reserves memory for the copies of the chosen events. Leaves out the oldest ones if they can't fit into the
     * response anyway.
     */
    private Choice fitting(Choice choice, long bytesMax) {
        List<List<Slice>> held = new ArrayList<>();
        for (int s = 0; s < choice.ids.size(); s++) {
            List<Position> ids = choice.ids.get(s);
            if (!ids.isEmpty()) {
                held.add(Slice.through(
                        source.stream()
                                .snapshot(s)
                                .aboveAll(Collections.min(ids).previous()),
                        Collections.max(ids)));
            }
        }
        long bytes = held.stream().mapToLong(Slice::jsonBytes).sum();
        if (bytes <= TailAnswer.SMALL_BYTES_MAX) {
            return choice;
        }
        Position dropped = Position.ZERO;
        // Drop the oldest events one by one, but keep one event more than fits. The last step, TailRead.toAnswer, then
        // has to cut the tail, and so marks it incomplete.
        for (Slice slice : merged(held)) {
            for (int i = slice.from(); i < slice.to(); i++) {
                if (bytes - slice.chunk().jsonLength(i) <= bytesMax) {
                    source.reserve(2 * bytes);
                    return above(dropped, choice);
                }
                bytes -= slice.chunk().jsonLength(i);
                dropped = slice.chunk().position(i);
            }
        }
        return choice;
    }

    /** Returns the choice without the events up to {@code dropped}. */
    private static Choice above(Position dropped, Choice choice) {
        return new Choice(
                choice.ids.stream()
                        .map(ids ->
                                ids.stream().filter(id -> id.isAfter(dropped)).toList())
                        .toList(),
                choice.end,
                Position.max(dropped, choice.floor));
    }

    // ---- phase two ----

    private Future<List<Slice>> fetch(List<List<Position>> chosen) {
        LiveStream stream = source.stream();
        List<Future<List<Slice>>> parts = new ArrayList<>();
        for (int s = 0; s < chosen.size(); s++) {
            int stripe = s;
            List<Position> ids = chosen.get(s);
            if (!ids.isEmpty()) {
                parts.add(inTime(
                                keepers.payloads(stream, s, ids),
                                () -> stream.snapshot(stripe).copy(source.generation(), stripe, ids))
                        .compose(copied -> withEvicted(copied, ids)));
            }
        }
        return Future.join(parts)
                .map(all -> merged(parts.stream().map(Future::result).toList()));
    }

    private static List<Slice> merged(List<List<Slice>> parts) {
        return SliceMerge.first(parts, Integer.MAX_VALUE, Long.MAX_VALUE);
    }

    /**
     * Adds the events that have left memory since phase one, from the archive. If the archive lacks one, the result is
     * incomplete.
     */
    private Future<List<Slice>> withEvicted(Chunk copied, List<Position> ids) {
        if (copied.count() == ids.size()) {
            return Future.succeededFuture(List.of(copied.slice()));
        }
        List<Position> evicted = new ArrayList<>(ids);
        for (int i = 0; i < copied.count(); i++) {
            evicted.remove(copied.position(i));
        }
        List<List<Slice>> parts = new ArrayList<>();
        if (copied.count() > 0) {
            parts.add(List.of(copied.slice()));
        }
        Future<Void> fetched = Future.succeededFuture();
        for (Position id : evicted) {
            fetched = fetched.compose(before -> source.archived(id.previous(), id, 1, Long.MAX_VALUE))
                    .map(page -> {
                        if (page.events().count() == 1) {
                            parts.add(List.of(page.events().slice()));
                        } else {
                            complete = false;
                        }
                        return null;
                    });
        }
        return fetched.map(done -> merged(parts));
    }

    private Future<TailAnswer> toTail(Choice choice, List<Slice> found, long bytesMax) {
        Position end = choice.end.through();
        // Events above the final ones are provisional. TailRead expects each of those in a slice of its own.
        List<Slice> provisional = new ArrayList<>();
        for (Slice slice : Slice.after(found, end)) {
            for (int i = slice.from(); i < slice.to(); i++) {
                provisional.add(new Slice(slice.chunk(), i, i + 1));
            }
        }
        TailRead.InMemory inMemory =
                new TailRead.InMemory(Slice.through(found, end), provisional, choice.end, choice.floor);
        return TailRead.toTail(source, source.snapshot(), inMemory, n, bytesMax, complete);
    }
}
