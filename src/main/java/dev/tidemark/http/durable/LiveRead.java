package dev.tidemark.http.durable;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.access.Right;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.http.HttpOptions;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.exchange.ProblemJson;
import dev.tidemark.http.follow.FollowMetrics.Closed;
import dev.tidemark.ingest.DurableWrites;
import dev.tidemark.read.DeletedEnds;
import dev.tidemark.read.Reads;
import dev.tidemark.read.Seam;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.Subscription;
import dev.tidemark.read.View;
import dev.tidemark.runtime.TimingWheel;
import io.vertx.core.Future;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A read that waits for events with a subscription, for a limited time. Meanwhile the read counts against the client's limit of subscriptions, needs the right
 * to read, and renews the stream's lifetime. Used on the connection's event loop.
 */
abstract class LiveRead implements Subscriber {
    /** Interval at which a read renews the lifetime of its stream. */
    private static final long RENEWAL_NS = 200_000_000;

    final Exchange exchange;
    final Reader reader;
    final Request request;
    final LiveReads all;

    private final DurableWrites writes;
    private final String client;
    private final @Nullable String sentCursor;
    private @Nullable Subscription subscription;
    private long untilNs;
    private TimingWheel.@Nullable Alarm alarm;
    private Future<Void> renewal = Future.succeededFuture();

    /** The parts of a request for a live read. */
    record Request(
            Exchange exchange,
            Reader reader,
            @Nullable String cursor,
            Reads reads,
            DurableWrites writes,
            HttpOptions options) {}

    LiveRead(Request request, LiveReads all) {
        exchange = request.exchange;
        reader = request.reader;
        this.request = request;
        writes = request.writes;
        sentCursor = request.cursor;
        client = exchange.client();
        this.all = all;
    }

    /** Responds with what the reader has, because the wait is over. */
    abstract void end();

    /** True if the client has received a part of an append. The time limit then waits for the rest, or a slow client would never get the whole append. */
    boolean isInsideAppend() {
        return false;
    }

    /** The value of {@code Stream-Cursor} for a response that is made now. */
    final String cacheCursor() {
        return CacheCursor.after(sentCursor, all.clock.wallMs());
    }

    final void follow(long forMs) {
        if (!exchange.takesPlace(this::endWithoutPlace)) {
            return;
        }
        all.add(this, client);
        alarm = all.wheel.add(this::visit);
        untilNs = all.clock.monotonicNs() + forMs * 1_000_000;
        exchange.onAbandoned(() -> leave(Closed.CLIENT));
        // A killed client looks like one that has only closed its sending side. Netty reports that outside the Vert.x
        // context.
        exchange.onInputEnd = () -> exchange.later(() -> endFor(Closed.CLIENT));
        String after = Objects.requireNonNullElse(reader.after(), "earliest");
        subscription = request.reads.subscribe(
                reader.stream.name(),
                SubscribeRequest.startingAfter(after, View.SEALED, SubscribeRequest.Slow.ARCHIVE),
                this);
    }

    /** Ends the subscription. False if it had ended before. */
    @CanIgnoreReturnValue
    final boolean leave(Closed reason) {
        if (!all.remove(this, client)) {
            return false;
        }
        all.metrics.closed(reason);
        Objects.requireNonNull(alarm).cancel();
        exchange.onInputEnd = null;
        if (subscription != null) {
            subscription.close();
        }
        return true;
    }

    final void endFor(Closed reason) {
        if (leave(reason)) {
            exchange.guard(this::end);
        }
    }

    private void endWithoutPlace(String why, long retryMs) {
        if (subscription != null) {
            endAndDisconnect();
        } else {
            exchange.refuseAndClose(
                    ProblemJson.of(new Problem(Problem.Kind.UNAVAILABLE, why).with("retry_after_ms", retryMs)));
        }
    }

    final void endAndDisconnect() {
        exchange.peer.closeSoon();
        endFor(Closed.UNAVAILABLE);
    }

    /** Ends the read with a failure. An event stream that has begun just ends, and its client gets the problem with its next request. */
    final void fail(Throwable failure) {
        ProblemJson problem = ProblemJson.of(DeletedEnds.forReaderAt(Reader.inProtocol(failure), reader.after()));
        if (!leave(Closed.of(problem.closeCode()))) {
            return;
        }
        if (exchange.isResponding()) {
            end();
        } else {
            exchange.refuse(problem);
        }
    }

    final void drained() {
        if (subscription != null) {
            subscription.drained();
        }
    }

    private long visit(long nowNs) {
        tick(nowNs);
        return RENEWAL_NS;
    }

    void tick(long nowNs) {
        try {
            exchange.caller().require(Right.READ, reader.stream.name());
        } catch (Problem missing) {
            fail(missing);
            return;
        }
        if (exchange.hasEnded()) {
            leave(Closed.CLIENT);
        } else if ((nowNs - untilNs >= 0 && !isInsideAppend()) || exchange.peer.backPressure.inputEnded) {
            endFor(Closed.CLIENT);
        } else if (renewal.isComplete()) {
            renewal = writes.renew(reader.stream);
        }
    }

    @Override
    public final void hello(StreamId stream, Cursor cursor, Seam seam) {
        if (!stream.equals(reader.stream.id())) {
            fail(Problem.noStream(stream.name()));
        }
    }

    @Override
    public final void closed(Problem problem, Cursor cursor) {
        fail(problem);
    }

    @Override
    public final void sealed(Position through) {
        // Order is final at once in every stream that the protocol serves.
    }
}
