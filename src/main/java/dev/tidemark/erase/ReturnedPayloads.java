package dev.tidemark.erase;

import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.keeper.KeeperStream;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds swept payloads that are back in a stream's folder, as in a file that an operator has put back, and has the
 * stream swept again. Files are put back while the server is stopped, so each start looks once, one stream at a time.
 *
 * <p>It reads each single erased event, and the last one below the horizon. Only a collection is searched, because
 * its record doesn't name the erased copies.
 */
public final class ReturnedPayloads {
    private static final Logger LOG = LoggerFactory.getLogger(ReturnedPayloads.class);

    private static final int PAGE_EVENTS = 4_096;

    /** The events with {@code from <= id <= last}, or only the newest of them. */
    private record Range(Position from, Position last, boolean isWhole) {}

    private final ErasePorts ports;
    private final ErasureRecorder recorder;

    /** Guarded by this. */
    private final Set<StreamId> waiting = new LinkedHashSet<>();

    public ReturnedPayloads(ErasePorts ports, ErasureRecorder recorder) {
        this.ports = ports;
        this.recorder = recorder;
    }

    /** Reports a stream that the start has found. Any thread. */
    public synchronized void found(StreamRecord record) {
        if (record.erasure().swept() > 0 && !sweptRanges(record.erasure()).isEmpty()) {
            waiting.add(record.id());
        }
    }

    private static Deque<Range> sweptRanges(Erasure erasure) {
        Deque<Range> ranges = new ArrayDeque<>();
        if (erasure.through().isAfter(Position.ZERO) && erasure.horizon().stamp() <= erasure.swept()) {
            ranges.add(new Range(Position.ZERO, erasure.through(), false));
        }
        erasure.singles().forEach((event, stamp) -> {
            if (stamp <= erasure.swept()) {
                ranges.add(new Range(event, event, false));
            }
        });
        if (erasure.copies().last().isAfter(erasure.through())
                && erasure.copies().stamp() <= erasure.swept()) {
            ranges.add(new Range(erasure.through(), erasure.copies().last(), true));
        }
        return ranges;
    }

    private synchronized @Nullable StreamId take() {
        Iterator<StreamId> first = waiting.iterator();
        if (!first.hasNext() || ports.stopping().getAsBoolean()) {
            return null;
        }
        StreamId next = first.next();
        first.remove();
        return next;
    }

    /** Looks at the waiting streams. One call at a time. */
    public Future<?> tick() {
        Promise<Void> done = Promise.promise();
        checkNext(done);
        return done.future();
    }

    private void checkNext(Promise<Void> done) {
        StreamId id = take();
        if (id == null) {
            done.complete();
            return;
        }
        Future.succeededFuture().compose(begun -> check(id)).onComplete(checked -> {
            if (checked.failed()
                    && !ports.stopping().getAsBoolean()
                    && ports.streams().find(id) != null) {
                LOG.warn(
                        "the files of {} can't be searched for erased events: {}",
                        id,
                        checked.cause().getMessage());
            }
            ports.loops().loop().post(() -> checkNext(done));
        });
    }

    private Future<Void> check(StreamId id) {
        KeeperStream stream = ports.streams().find(id);
        if (stream == null) {
            return Future.succeededFuture();
        }
        Promise<Boolean> isBack = Promise.promise();
        search(id, stream.erasure(), sweptRanges(stream.erasure()), isBack);
        return isBack.future().compose(found -> found ? recorder.sweepAgain(id) : Future.succeededFuture());
    }

    private void search(StreamId stream, Erasure erasure, Deque<Range> left, Promise<Boolean> isBack) {
        Range range = left.poll();
        if (range == null) {
            isBack.complete(false);
            return;
        }
        Future.succeededFuture()
                .compose(begun -> ports.targetsOrRefuse()
                        .newestInFolder(stream, range.from, range.last, range.isWhole ? PAGE_EVENTS : 1))
                .onComplete(
                        events -> {
                            if (events.stream().anyMatch(erasure::hides)) {
                                isBack.complete(true);
                                return;
                            }
                            if (range.isWhole
                                    && !events.isEmpty()
                                    && events.get(0).id().isAfter(range.from)) {
                                left.add(
                                        new Range(range.from, events.get(0).id().previous(), true));
                            }
                            ports.loops().loop().post(() -> search(stream, erasure, left, isBack));
                        },
                        isBack::fail);
    }
}
