package dev.tidemark.keeper;

import dev.tidemark.event.Event;
import dev.tidemark.event.ExpectedEnd;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.ProducerRequest;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.WriterOrder;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.append.PendingAppend;
import dev.tidemark.livelog.StripeAppender;
import dev.tidemark.runtime.Clock;
import dev.tidemark.stream.Appends;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.StartLoss;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;

/** The one real keeper of a simulated shard, for any number of streams. */
public final class SimulatedKeepers implements Keepers, Appends, SealedChunks {
    private static final KeeperLimits LIMITS = KeeperLimits.of(256 << 20, 64 << 20, 60_000);
    private static final ArchivedState.Archived NOTHING =
            new ArchivedState.Archived(Position.ZERO, 0, 0, List.of(), Position.ZERO, null, Position.ZERO);

    private final Clock clock;
    private final Keeper keeper;

    public SimulatedKeepers(Clock clock, StripeAppender.Connector connector, IdReservation ids) {
        this(clock, connector, ids, new NoArchive());
    }

    /** A keeper whose streams are folded. */
    public SimulatedKeepers(Clock clock, StripeAppender.Connector connector, IdReservation ids, ArchivedState archive) {
        this.clock = clock;
        keeper = new Keeper(
                clock,
                connector,
                archive,
                ids,
                LIMITS,
                new MemoryBudget(LIMITS.memoryBytesMax()),
                new KeeperCounters());
        keeper.connect().onComplete(decided -> {});
    }

    private static final class NoArchive implements ArchivedState {
        @Override
        public Future<Archived> recover(LiveStream stream, int stripe) {
            return Future.succeededFuture(NOTHING);
        }

        @Override
        public Future<List<StoredRequest>> requests(LiveStream stream, int stripe) {
            return Future.succeededFuture(List.of());
        }

        @Override
        public Future<Event> newest(LiveStream stream) {
            return Future.succeededFuture();
        }
    }

    @Override
    public Future<Boolean> rest(KeeperStream stream, Position folded, Position lostThrough) {
        return Future.succeededFuture(keeper.rest(stream, folded, lostThrough));
    }

    @Override
    public Future<Position> seal(LiveStream stream) {
        return stream.open()
                .map(opened -> keeper.stripe((KeeperStream) stream, 0).seal());
    }

    @Override
    public void folded(LiveStream stream, int stripe, Position watermark, long lastOrdinal) {
        keeper.stripe((KeeperStream) stream, stripe).folded(watermark, lastOrdinal);
    }

    @Override
    public Future<Void> lost(LiveStream stream, int stripe, StartLoss loss, Gap nothing, long lastOrdinal) {
        keeper.stripe((KeeperStream) stream, stripe).lost(loss, nothing, lastOrdinal);
        return Future.succeededFuture();
    }

    public void tick() {
        keeper.tick();
    }

    public boolean stopIfQuiet() {
        return keeper.stopIfQuiet();
    }

    public void stop() {
        keeper.loop.stop();
    }

    @Override
    public Future<Void> open(KeeperStream stream) {
        return keeper.stripe(stream, 0).open();
    }

    @Override
    public Future<Void> openWindow(KeeperStream stream) {
        keeper.stripe(stream, 0).openWindow();
        return Future.succeededFuture();
    }

    @Override
    public void reach(KeeperStream member) {
        keeper.stripe(member, 0).reach();
    }

    @Override
    public Future<Void> close(KeeperStream stream) {
        return keeper.close(stream, 0);
    }

    @Override
    public Future<Appended> append(
            LiveStream stream,
            int stripe,
            List<NewEvent> events,
            ProducerRequest request,
            ExpectedEnd expectedEnd,
            WriterOrder order) {
        Promise<Appended> promise = Promise.promise();
        keeper.stripe((KeeperStream) stream, stripe)
                .append(new PendingAppend(events, request, expectedEnd, order, clock.monotonicNs(), promise));
        return promise.future();
    }
}
