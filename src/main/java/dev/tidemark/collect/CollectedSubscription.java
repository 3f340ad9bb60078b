package dev.tidemark.collect;

import dev.tidemark.event.ReservedType;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.Seam;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.SubscriptionWrapper;
import dev.tidemark.stream.Collected;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Optional;

/**
 * Wraps a subscription to any stream. A subscription to a collection is caught up only when the pending copies are
 * there. A notice comes with a gap, or ends a subscription that closes on gaps. On the subscriber's loop.
 */
final class CollectedSubscription extends SubscriptionWrapper {
    private static final long RETRY_MS = 250;

    /** The state of the copies that were pending when the subscription first reached the stream's end. */
    private enum Copies {
        UNKNOWN,
        AWAITED,
        STORED
    }

    private final CollectedReads of;
    private final StreamName name;
    private final SubscribeRequest request;

    private Copies copies = Copies.UNKNOWN;

    CollectedSubscription(CollectedReads of, StreamName name, SubscribeRequest request, Subscriber subscriber) {
        super(subscriber);
        this.of = of;
        this.name = name;
        this.request = request;
        attach(to -> of.reads().subscribe(name, request, to));
    }

    @Override
    public void hello(StreamId named, Cursor cursor, Seam seam) {
        copies = named.equals(stream()) ? copies : Copies.UNKNOWN;
        super.hello(named, cursor, seam);
    }

    @Override
    public void caughtUp(Cursor cursor) {
        if (copies == Copies.UNKNOWN) {
            Future<Collected> barrier = of.collected(name, CollectedReads.WAIT_MS);
            copies = barrier == null ? Copies.STORED : Copies.AWAITED;
            Optional.ofNullable(barrier).ifPresent(this::await);
        }
        if (copies == Copies.STORED) {
            super.caughtUp(cursor);
        }
    }

    private void await(Future<Collected> barrier) {
        barrier.onSuccess(progress -> of.loops().loop().schedule(progress.isWhole() ? 1 : RETRY_MS, () -> {
            if (!isClosed()) {
                Optional.ofNullable(progress.isWhole() ? null : of.collected(name, CollectedReads.WAIT_MS))
                        .ifPresentOrElse(this::await, this::subscribeAgain);
            }
        }));
    }

    /**
     * Replaces the subscription. The new one is caught up only when it has all events that were stored at its start.
     */
    private void subscribeAgain() {
        copies = Copies.STORED;
        detach();
        attach(to -> of.reads().subscribe(name, atCursor(request), to));
    }

    @Override
    public void events(List<Slice> events) {
        if (!Slice.hasNotice(events)) {
            // The same list, whose encoding followers share.
            super.events(events);
            return;
        }
        for (Slice slice : events) {
            Chunk chunk = slice.chunk();
            int from = slice.from();
            for (int i = from; i < slice.to() && !isClosed(); i++) {
                if (ReservedType.isNotice(chunk.type(i)) && request.closeOnGap()) {
                    deliver(chunk, from, i + 1);
                    endAt(chunk, i);
                } else if (ReservedType.isNotice(chunk.type(i))) {
                    deliver(chunk, from, i);
                    super.gap(NoticeGaps.of(chunk, i), seam().earliest());
                    from = i;
                }
            }
            deliver(chunk, from, slice.to());
        }
    }

    private void deliver(Chunk chunk, int from, int to) {
        if (from < to && !isClosed()) {
            super.events(List.of(new Slice(chunk, from, to)));
        }
    }

    private void endAt(Chunk chunk, int notice) {
        JsonObject reported = new JsonObject(Buffer.buffer(chunk.payload(notice)));
        closed(
                new Problem(Problem.Kind.EXPIRED, "a source lacks events: " + reported + "; go on after the cursor")
                        .with("reason", reported.getJsonObject("gap").getString("reason")),
                chunk.cursor(notice));
    }
}
