package dev.tidemark.group;

import dev.tidemark.event.Finish;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.read.PositionRange;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.View;
import dev.tidemark.read.Waker;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.StreamSnapshot;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/** The {@link GroupStream} for a stream of this shard, or for a spread stream whose head is in this shard. */
public final class LocalGroupStream implements GroupStream {

    private static final SubscribeRequest FROM_NOW =
            SubscribeRequest.startingAfter("latest", View.SEALED, SubscribeRequest.Slow.SKIP);

    /** Pause before a subscription that has ended is started again. */
    private static final long RESUBSCRIBE_MS = 250;

    private final LiveStream stream;
    private final Reads reads;
    private final EventLoop.Current loops;

    /**
     * True once {@link #readWithoutWaking} has seen the stream open. If the stream is closed later, it is idle, and a
     * read needs only its archive.
     */
    private boolean wasOpen;

    /** @param reads for a spread stream, the reads that merge its members */
    public LocalGroupStream(LiveStream stream, Reads reads, EventLoop.Current loops) {
        this.stream = stream;
        this.reads = reads;
        this.loops = loops;
    }

    @Override
    public StreamId id() {
        return stream.id();
    }

    @Override
    public StreamSettings settings() {
        return stream.settings();
    }

    @Override
    public boolean exists() {
        Membership member = stream.membership();
        return !stream.isDeleted() && (member == null || (member.isHead() && member.isLive()));
    }

    @Override
    public Future<Void> open() {
        return stream.open();
    }

    /** Returns a number that changes with each erasure in the stream, and is 0 only if there never was one. */
    @Override
    public long erasures() {
        // The counter starts at 0 in each process. Add 1 if this stream's record, or another member's, may have earlier
        // erasures.
        boolean hadNone = stream.erasure().isEmpty() && stream.membership() == null;
        return stream.erasures() + (hadNone ? 0 : 1);
    }

    /** Builds the request for all final events after a cursor or an id. */
    private static ReadRequest after(String after) {
        return ReadRequest.all(View.SEALED).startingAfter(after);
    }

    @Override
    public Future<Position> resolve(String after) {
        // The scan is started only so that it validates the text. No page is read.
        return reads.scan(stream.name(), after(after))
                .map(valid -> after(after).bounds(id().generation()).after().position());
    }

    /**
     * A read from the very beginning uses a cursor instead of a range of positions. Only then are expired events
     * reported as a gap.
     */
    @Override
    public Future<Reads.Scan> above(Position after) {
        return after.equals(Position.ZERO)
                ? reads.scan(stream.name(), after(new Cursor(id().generation(), after).toString()))
                : reads.scan(stream.name(), new PositionRange(after, Position.MAX, Long.MAX_VALUE, false));
    }

    @Override
    public Future<Reads.Scan> newestFirst() {
        return reads.scan(stream.name(), new PositionRange(Position.ZERO, Position.MAX, Long.MAX_VALUE, true));
    }

    @Override
    public Future<Reads.Glance> readWithoutWaking(Position after) {
        // A range from zero has no gap for expired events. Only an adopted stream can have an event just above zero.
        boolean isStart = after.equals(Position.ZERO);
        if (isStart && id().generation().isAdopted() && mayLackEvents()) {
            return GroupStream.super.readWithoutWaking(after);
        }
        return reads.glance(stream.name(), isStart && mayLackEvents() ? after.next() : after, wasOpen)
                .onSuccess(seen -> wasOpen |= stream.snapshot().isOpen());
    }

    @Override
    public boolean mayLackEvents() {
        return stream.settings().prunesArchive()
                || !stream.erasure().isEmpty()
                || stream.membership() != null
                || !stream.snapshot().losses().all().isEmpty();
    }

    @Override
    public int members() {
        return stream.membership() == null ? 1 : stream.settings().spread();
    }

    @Override
    public Gap extendToLoss(Gap part) {
        // Look for a known loss that contains this gap and goes on after it. In a spread stream, the snapshot has only
        // the head's losses, so the gap stays as it is.
        return stream.snapshot().losses().ofAcknowledged().stream()
                .filter(loss -> stream.membership() == null
                        && loss.contains(part)
                        && part.to().isBefore(loss.to()))
                .map(loss -> new Gap(part.from(), loss.to(), Gap.Reason.LOST))
                .findFirst()
                .orElse(part);
    }

    @Override
    public long lastOrdinal() {
        boolean inOrder = stream.membership() == null && stream.settings().arrivesInOrder();
        StreamSnapshot snapshot = stream.snapshot();
        return inOrder && snapshot.isOpen() ? snapshot.lastOrdinal() : -1;
    }

    @Override
    public Position newest() {
        StreamSnapshot snapshot = stream.snapshot();
        return stream.membership() == null && snapshot.isOpen()
                ? Position.min(snapshot.tail(), snapshot.frontier())
                : Position.ZERO;
    }

    @Override
    public @Nullable Position finish() {
        Finish finish = stream.finish();
        return finish == null ? null : finish.id();
    }

    @Override
    public Runnable follow(Runnable advanced) {
        if (stream.membership() == null) {
            return stream.follow(advanced);
        }
        Members members = new Members(advanced);
        members.subscribe();
        return members::end;
    }

    /** Follows all members of a spread stream, and subscribes again whenever the subscription ends. One event loop. */
    private final class Members {
        private final Runnable advanced;
        private Runnable cancel = () -> {};
        private boolean ended;

        Members(Runnable advanced) {
            this.advanced = advanced;
        }

        void subscribe() {
            cancel = reads.subscribe(stream.name(), FROM_NOW, new Waker(advanced, this::broken))::close;
        }

        private void broken() {
            advanced.run();
            if (!ended) {
                cancel = loops.loop().schedule(RESUBSCRIBE_MS, this::subscribe);
            }
        }

        void end() {
            ended = true;
            cancel.run();
        }
    }
}
