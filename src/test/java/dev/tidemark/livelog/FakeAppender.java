package dev.tidemark.livelog;

import dev.tidemark.event.Event;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.livelog.redis.SimulatedWait;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** The appender over a {@link FakeConnection}. */
final class FakeAppender implements BareStripeAppender {
    private final FakeLiveLog log;
    private final FakeConnection connection;
    private long bytesInFlight;

    /** Refuses a write for want of replicas. The argument is true for an append. */
    Function<Boolean, Optional<LiveLogException>> refusal = waits -> Optional.empty();

    /** Holds the responses to appends back; null if {@link #refusal} stands for that. */
    SimulatedWait replicas;

    FakeAppender(FakeLiveLog log, FakeConnection connection) {
        this.log = log;
        this.connection = connection;
    }

    @Override
    public NewEntries entries(StripeId stripe, List<Event> events, long packedBefore) {
        return log.entriesOf(stripe, events, packedBefore);
    }

    @Override
    public Future<Void> append(StripeId stripe, NewEntries entries) {
        Optional<LiveLogException> refused = replicas == null ? refusal.apply(true) : replicas.refusal();
        return refused.map(this::refuse).orElseGet(() -> send(stripe, entries));
    }

    void release(Optional<LiveLogException> refused) {
        connection.releaseWrites(refused.orElse(null));
    }

    @Override
    public boolean waitsForReplicas(long silentMsMax) {
        return replicas != null && replicas.isAdvancing(silentMsMax);
    }

    private Future<Void> refuse(LiveLogException why) {
        return connection.failed(why.kind(), why.getMessage());
    }

    private Future<Void> send(StripeId stripe, NewEntries entries) {
        List<Event> sent = List.copyOf(entries.events());
        long bytes = sent.stream().mapToLong(event -> event.payload().length).sum();
        NewEntries stored = new NewEntries(sent, entries.packs(), entries.packedBefore());
        bytesInFlight += bytes;
        Future<Void> answered = connection.send(
                FakeLiveLog.Command.APPEND,
                "append " + stripe + " " + sent.size() + " from "
                        + (sent.isEmpty() ? "" : sent.get(0).entry()),
                () -> {
                    log.append(stripe, stored);
                    if (replicas != null && replicas.isNeeded()) {
                        connection.holdWrite();
                        replicas.begin();
                    }
                    return null;
                });
        return answered.onComplete(done -> bytesInFlight -= bytes);
    }

    @Override
    public Future<Void> fence(StripeId stripe, Position fence) {
        Optional<LiveLogException> refused = refusal.apply(false);
        if (refused.isPresent()) {
            return refuse(refused.get());
        }
        return connection.send(FakeLiveLog.Command.FENCE, "fence " + stripe + " " + fence, () -> {
            log.fence(stripe, fence);
            return null;
        });
    }

    @Override
    public Future<Position> newestAtFence(StripeId stripe) {
        return connection.send(FakeLiveLog.Command.OTHER, "newestAtFence " + stripe, () -> log.newestAtFence(stripe));
    }

    @Override
    public Future<Displaced> verifyKey(StripeId stripe, ExpectedEntry witness) {
        return connection.send(FakeLiveLog.Command.PROVE, "prove " + stripe, () -> log.prove(stripe, witness));
    }

    @Override
    public Future<Void> create(StripeId stripe) {
        return connection.send(FakeLiveLog.Command.CREATE_KEY, "createKey " + stripe, () -> {
            log.createKey(stripe);
            return null;
        });
    }

    @Override
    public Future<LiveLogPage> range(StripeId stripe, Position after, Position through, int count) {
        return connection.send(
                FakeLiveLog.Command.RANGE,
                "range " + stripe + " after " + after,
                () -> log.pageAfter(stripe, after, through, count));
    }

    @Override
    public Future<LiveLogPage> rangeReverse(StripeId stripe, Position before, Position from, int count) {
        return connection.send(
                FakeLiveLog.Command.RANGE_REVERSE,
                "rangeReverse " + stripe + " before " + before,
                () -> log.pageBefore(stripe, before, from, count));
    }

    @Override
    public Future<LiveLogState> state(StripeId stripe) {
        return connection.send(FakeLiveLog.Command.STATE, "state " + stripe, () -> log.stateOf(stripe));
    }

    @Override
    public Future<LiveLogCensus> census(StripeId stripe) {
        return connection.send(FakeLiveLog.Command.CENSUS, "census " + stripe, () -> log.census(stripe));
    }

    @Override
    public Future<Quarantined> quarantine(StripeId stripe, Position after, boolean everything, int count) {
        return connection.send(
                FakeLiveLog.Command.QUARANTINE,
                "quarantine " + stripe + " after " + after,
                () -> log.quarantine(stripe, after, everything, count));
    }

    @Override
    public Future<Void> restorePosition(StripeId stripe, Position through, Position fence) {
        return connection.send(FakeLiveLog.Command.RESTORE_POSITION, "restorePosition " + stripe + " " + fence, () -> {
            log.restorePosition(stripe, through, fence);
            return null;
        });
    }

    @Override
    public int inFlight() {
        return connection.inFlight();
    }

    @Override
    public long bytesInFlight() {
        return bytesInFlight;
    }

    @Override
    public void close() {
        connection.close();
    }

    /** Ends the connection, and reports that to its user. */
    void breakOff() {
        connection.broken();
    }
}
