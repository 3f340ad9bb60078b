package dev.tidemark.collect;

import dev.tidemark.event.ReservedType;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.Seam;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.Subscription;
import dev.tidemark.stream.Collected;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a subscription to any stream. A subscription to a collection is caught up only when the pending copies are
 * there. One that closes on a gap also closes on a notice. On the subscriber's loop.
 */
final class CollectedSubscription implements Subscription, Subscriber {
    private static final long RETRY_MS = 250;

    private enum State {
        BEGINNING,
        AWAITING_COPIES,
        RESUMING,
        FOLLOWING,
        CLOSED
    }

    private final CollectedReads of;
    private final StreamName name;
    private final SubscribeRequest request;
    private final Subscriber subscriber;

    private State state = State.BEGINNING;
    private Subscription running;
    /** The subscription that knows the cursor: the previous one until the hello of the next. */
    private Subscription greeted;

    private boolean isPaused;

    CollectedSubscription(CollectedReads of, StreamName name, SubscribeRequest request, Subscriber subscriber) {
        this.of = of;
        this.name = name;
        this.request = request;
        this.subscriber = subscriber;
        running = of.reads().subscribe(name, request, this);
        greeted = running;
    }

    @Override
    public void hello(StreamId stream, Cursor cursor, Seam seam) {
        boolean isKnown = state == State.RESUMING && stream.generation().equals(cursor().generation());
        state = isKnown ? State.FOLLOWING : State.BEGINNING;
        greeted = running;
        if (!isKnown) {
            subscriber.hello(stream, cursor, seam);
        }
    }

    @Override
    public void caughtUp(Cursor cursor) {
        if (state == State.BEGINNING) {
            Future<Collected> barrier = of.collected(name, CollectedReads.WAIT_MS);
            state = barrier == null ? State.FOLLOWING : State.AWAITING_COPIES;
            Optional.ofNullable(barrier).ifPresent(this::await);
        }
        if (state == State.FOLLOWING) {
            subscriber.caughtUp(cursor);
        }
    }

    private void await(Future<Collected> barrier) {
        barrier.onSuccess(progress -> of.loops().loop().schedule(progress.isWhole() ? 1 : RETRY_MS, () -> {
            if (state == State.AWAITING_COPIES) {
                Optional.ofNullable(progress.isWhole() ? null : of.collected(name, CollectedReads.WAIT_MS))
                        .ifPresentOrElse(this::await, this::subscribeAgain);
            }
        }));
    }

    /**
     * Replaces the subscription. The new one is caught up only when it has all events that were stored at its start.
     */
    private void subscribeAgain() {
        state = State.RESUMING;
        running.close();
        running = of.reads()
                .subscribe(
                        name,
                        new SubscribeRequest(
                                cursor().toString(), -1, request.view(), request.closeOnGap(), request.slow()),
                        this);
        if (isPaused) {
            running.pause();
        }
    }

    @Override
    public void events(List<Slice> events) {
        for (int s = 0; request.closeOnGap() && s < events.size(); s++) {
            Slice slice = events.get(s);
            for (int i = slice.from(); i < slice.to(); i++) {
                if (ReservedType.isNotice(slice.chunk().type(i))) {
                    subscriber.events(Stream.concat(
                                    events.stream().limit(s), Stream.of(new Slice(slice.chunk(), slice.from(), i + 1)))
                            .toList());
                    endAt(slice.chunk(), i);
                    return;
                }
            }
        }
        subscriber.events(events);
    }

    private void endAt(Chunk chunk, int notice) {
        if (state != State.CLOSED) {
            close();
            JsonObject reported = new JsonObject(Buffer.buffer(chunk.payload(notice)));
            subscriber.closed(
                    new Problem(Problem.Kind.EXPIRED, "a source lacks events: " + reported + "; go on after the cursor")
                            .with("reason", reported.getJsonObject("gap").getString("reason")),
                    chunk.cursor(notice));
        }
    }

    @Override
    public void fellBehind(Cursor cursor) {
        if (state == State.FOLLOWING) {
            subscriber.fellBehind(cursor);
        }
    }

    @Override
    public void closed(Problem problem, Cursor cursor) {
        Cursor reached = state == State.RESUMING ? cursor() : cursor;
        state = State.CLOSED;
        subscriber.closed(problem, reached);
    }

    @Override
    public void interrupted(Problem problem, Cursor cursor) {
        state = State.CLOSED;
        subscriber.interrupted(problem, cursor());
    }

    @Override
    public void sealed(Position through) {
        subscriber.sealed(through);
    }

    @Override
    public void gap(Gap gap, Position earliest) {
        subscriber.gap(gap, earliest);
    }

    @Override
    public boolean writable() {
        return subscriber.writable();
    }

    @Override
    public @Nullable ReadPermit requestRead() {
        return subscriber.requestRead();
    }

    // ---- calls from the subscriber

    @Override
    public void drained() {
        running.drained();
    }

    @Override
    public void pause() {
        isPaused = true;
        running.pause();
    }

    @Override
    public void resume() {
        isPaused = false;
        running.resume();
    }

    @Override
    public Cursor cursor() {
        return greeted.cursor();
    }

    @Override
    public Seam seam() {
        return greeted.seam();
    }

    @Override
    public boolean liveLogReachable() {
        return greeted.liveLogReachable();
    }

    @Override
    public void close() {
        state = State.CLOSED;
        running.close();
    }
}
