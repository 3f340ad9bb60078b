package dev.tidemark.search;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadProblems;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.Seam;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.SubscriptionWrapper;
import dev.tidemark.read.View;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Lease;
import dev.tidemark.runtime.MemoryUse;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A subscription that reads its history with a {@link NewestScan}: at its start, and whenever it has fallen behind. An
 * ordinary subscription finds the start, and delivers every event from the scan's end on.
 */
final class NewestSubscription extends SubscriptionWrapper {
    private static final long PAGE_BYTES = Search.SLICE_BYTES;

    private enum State {
        /** The ordinary subscription delivers. */
        FOLLOWING,
        /** The ordinary subscription delivers no events, and only watches for the stream's end. A scan replaces it once the connection has room. */
        HOLDING,
        /** The scan waits for its turn among the connection's subscriptions. */
        WAITING,
        READING
    }

    private final Search search;
    private final NewestBy by;
    private final SubscribeRequest request;

    /** The memory that the scan keeps between two pages. */
    private final Lease kept;

    private State state = State.FOLLOWING;
    private Reads.@Nullable Scan scan;

    /** True until the first hello, unless the subscriber is live already. */
    private boolean beginsWithScan;

    /** @param isLive true if the subscriber has caught up, and only wakes: it then gets every event */
    NewestSubscription(Search search, NewestBy by, SubscribeRequest request, Subscriber subscriber, boolean isLive) {
        super(subscriber);
        this.search = search;
        this.by = by;
        this.request = request;
        kept = search.memory().lease(MemoryUse.READS);
        beginsWithScan = !isLive;
        attach(to -> search.reads().subscribe(search.name(), request, to));
    }

    @Override
    public void hello(StreamId named, Cursor cursor, Seam seam) {
        if (beginsWithScan || (stream() != null && !named.equals(stream()))) {
            hold();
        }
        beginsWithScan = false;
        super.hello(named, cursor, seam);
    }

    @Override
    public void fellBehind(Cursor cursor) {
        hold();
        super.fellBehind(cursor);
    }

    /** The ordinary subscription may still report a gap at its start, so the scan begins in a later task. */
    private void hold() {
        state = State.HOLDING;
        search.client().later(this::pull);
    }

    @Override
    public void caughtUp(Cursor cursor) {
        state = State.FOLLOWING;
        super.caughtUp(cursor);
    }

    @Override
    public boolean writable() {
        return state != State.HOLDING && super.writable();
    }

    @Override
    public void drained() {
        super.drained();
        wake();
    }

    @Override
    public void resume() {
        super.resume();
        wake();
    }

    /** The ordinary subscription may be in the middle of a call, so it is replaced in a later task. */
    private void wake() {
        if (state == State.HOLDING) {
            search.client().later(this::pull);
        } else {
            pull();
        }
    }

    private void pull() {
        if (state == State.FOLLOWING || state == State.READING) {
            return;
        }
        boolean hasRoom = !isClosed() && !isPaused() && super.writable();
        if (state == State.HOLDING && hasRoom) {
            detach();
            state = State.WAITING;
        }
        if (state != State.WAITING || isClosed()) {
            return;
        }
        if (!hasRoom) {
            // The wait may be long. A new scan also leaves out the events that are replaced meanwhile.
            follow(State.HOLDING);
            return;
        }
        ReadPermit permit = requestRead();
        if (permit == null) {
            release();
            return;
        }
        state = State.READING;
        ReadRequest rest = ReadRequest.all(View.SEALED).startingAfter(cursor().toString());
        Future<Reads.Scan> started =
                scan != null ? Future.succeededFuture(scan) : NewestScan.start(search.reads(), search.name(), by, rest);
        started.compose(running -> {
                    scan = running;
                    long bytes = search.memory().pageBytes(PAGE_BYTES, running.members());
                    return search.memory()
                            .with(
                                    new ClientMemory.Demand(MemoryUse.READS, bytes, kept.bytes(), true),
                                    room -> running.next(Search.SLICE_EVENTS, PAGE_BYTES));
                })
                .onComplete(read -> {
                    boolean isInTime = permit.end();
                    if (isClosed()) {
                        release();
                    } else {
                        kept.hold(scan == null ? 0 : scan.keptBytes());
                        take(read, isInTime);
                    }
                });
    }

    private void take(AsyncResult<ReadPage> read, boolean isInTime) {
        if (read.cause() instanceof Problem problem
                && (problem.kind() == Problem.Kind.BAD_REQUEST || problem.kind() == Problem.Kind.OVERLOADED)) {
            closed(problem, cursor());
        } else if (read.failed()) {
            // The ordinary subscription waits for what is unreachable, and reports all else.
            follow(State.FOLLOWING);
        } else if (!isInTime || isPaused()) {
            release();
            readOn();
        } else {
            deliver(read.result());
            if (read.result().end()) {
                follow(State.FOLLOWING);
            } else {
                readOn();
            }
        }
    }

    private void readOn() {
        search.client().later(() -> {
            state = State.WAITING;
            pull();
        });
    }

    /** Delivers events and gaps in their order. */
    private void deliver(ReadPage page) {
        search.client().skipped(page.skipped().bytes());
        List<Slice> rest = page.events();
        for (Gap gap : page.gaps()) {
            deliver(Slice.through(rest, gap.from()));
            rest = Slice.after(rest, gap.from());
            if (isClosed()) {
                return;
            }
            gap(gap, seam().earliest());
            if (request.closeOnGap()) {
                Position passed = rest.isEmpty()
                        ? page.cursor().position()
                        : cursor().generation().lastBelow(rest.get(0).first());
                keep(
                        new Cursor(
                                cursor().generation(),
                                Position.max(cursor().position(), Position.min(gap.to(), passed)),
                                cursor().floors()),
                        seam());
                closed(
                        ReadProblems.gone(cursor().generation(), gap.reason(), seam().earliest())
                                .with("reason", gap.reason().text()),
                        cursor());
                return;
            }
        }
        deliver(rest);
        keep(page.cursor(), seam());
    }

    private void deliver(List<Slice> events) {
        if (!events.isEmpty() && !isClosed()) {
            Slice last = events.get(events.size() - 1);
            keep(last.chunk().cursor(last.to() - 1), seam());
            events(events);
        }
    }

    @Override
    protected void release() {
        scan = null;
        kept.release();
    }

    private void follow(State next) {
        release();
        state = next;
        attach(to -> search.reads().subscribe(search.name(), atCursor(request), to));
    }
}
