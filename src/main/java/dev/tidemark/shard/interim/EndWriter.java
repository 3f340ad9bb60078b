package dev.tidemark.shard.interim;

import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.fold.StreamEnd;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.livelog.StoredEnds;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.KeyedSerializer;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the <i>ends</i> of a shard's streams to Redis. An end is a summary of a stream's archive ({@link EndText}),
 * from which an interim owner can serve the stream. Any thread. The usual case:
 *
 * <ol>
 *   <li>An upload brings a stream's events up to position P into the tier. {@link #copied} makes the stream due.
 *   <li>{@link #writeDue} writes the stream's end, which includes P as the uploaded position.
 *   <li>Redis confirms the write. Only now may the events up to P be trimmed ({@link #trimmable}).
 * </ol>
 *
 * <p>So Redis has all events above each end, and a stream without an end has all its events there. An end is also
 * written before a stream becomes idle.
 *
 * <p>{@link #vouch} periodically renews the <i>voucher</i> ({@link TrustMarker}), this owner's guarantee that Redis has
 * all ends. After a restart or failover of Redis, it writes all ends again first.
 */
public final class EndWriter {

    private static final Logger LOG = LoggerFactory.getLogger(EndWriter.class);

    /** Maximum number of ends that are written concurrently, apart from those that a caller waits for. */
    private static final int AT_ONCE = 16;

    /** Time after which a creation or a deletion in progress is assumed to have ended. */
    private static final long SETTLED_MS = 1_000;

    /** The operations of the shard that this class needs. */
    public interface Ports {

        @Nullable
        KeeperStream find(StreamName name);

        /** The names of all young streams, idle or awake. */
        Iterator<String> youngNames();

        /** A live view of all streams but the idle ones. */
        Collection<KeeperStream> awake();

        /** Summarizes the stream's archive as it is now. */
        Future<StreamEnd> endOf(KeeperStream stream);

        /** The position up to which the tier has the stream. */
        Position copied(StreamId stream);

        /** Reports that more of a stream may be trimmed. */
        void noted(KeeperStream stream);

        /** Writes the creations, changes and deletions again that Redis has lost. */
        Future<Void> resyncRecords();

        Future<?> pause(long ms);
    }

    /**
     * The uploaded positions in the ends that were written for one stream.
     *
     * @param written the position in the newest end that Redis has confirmed; it limits trims
     * @param tried the position in the newest end that was sent, even if that write failed; it limits the watermark
     *     that clients see
     */
    private record Marks(Position written, Position tried) {

        Marks and(Marks other) {
            return new Marks(Position.max(written, other.written), Position.max(tried, other.tried));
        }
    }

    private final StoredEnds table;
    private final long epoch;

    /** The text that the voucher carries for the next owner. */
    private final String note;

    private final Ports shard;
    private final CallerContext callers;
    /** Runs one write at a time for each stream. */
    private final KeyedSerializer<StreamId> writesByStream;

    private final TrustMarker voucher;

    /** Numbers the ends, in the order in which they are written. */
    private final AtomicLong numbers = new AtomicLong();

    /** The marks of the awake streams for which this owner has begun to write an end. */
    private final Map<StreamId, Marks> marks = new ConcurrentHashMap<>();

    // Guarded by this.
    private final Set<KeeperStream> due = new LinkedHashSet<>();

    /** Number of the writes from {@link #due} that are in progress. */
    private int writing;

    public EndWriter(StoredEnds table, long epoch, String note, Ports shard, CallerContext callers) {
        this.table = table;
        this.epoch = epoch;
        this.note = note;
        this.shard = shard;
        this.callers = callers;
        writesByStream = new KeyedSerializer<>(callers);
        voucher = new TrustMarker(table, epoch);
    }

    /** The position above which nothing is trimmed. */
    public Position trimmable(StreamId stream) {
        // Without a confirmed end, nothing may be trimmed.
        Marks known = marks.get(stream);
        return known == null ? Position.ZERO : Position.min(known.written, shard.copied(stream));
    }

    /**
     * The highest watermark that clients may see. An interim owner shows the position in the end. If clients saw an
     * upload before its end is written, the watermark could go back at a take-over. A failed write counts as written
     * here, so that the watermark still advances while Redis is unreachable.
     */
    public Position shown(StreamId stream) {
        Position copied = shard.copied(stream);
        Marks known = marks.get(stream);
        if (known == null) {
            // The stream's first write may be inside beginWrite(): it has read an older uploaded position, and hasn't
            // stored it yet. Taking the lock waits for that, so that clients never see a higher watermark than that
            // end.
            synchronized (this) {
                known = marks.get(stream);
            }
        }
        return known == null ? copied : Position.min(known.tried, copied);
    }

    // ---- one stream

    /** Schedules a write of the end, if the tier has more of the stream than the end in Redis shows. */
    public void copied(KeeperStream stream) {
        if (isBehind(stream)) {
            synchronized (this) {
                due.add(stream);
            }
            writeDue();
        }
    }

    /** True if the tier has more of an awake stream than its end in Redis shows. */
    private boolean isBehind(KeeperStream stream) {
        return !stream.isDeleted()
                && !stream.isIdle()
                && shard.copied(stream.id()).isAfter(trimmable(stream.id()));
    }

    /** Writes some of the ends that are due. After a failure, the next call tries again. */
    public void writeDue() {
        for (KeeperStream next = takeDue(); next != null; next = takeDue()) {
            KeeperStream stream = next;
            catchUp(stream).onComplete(written -> {
                synchronized (this) {
                    writing--;
                    if (written.failed() && isBehind(stream)) {
                        due.add(stream);
                    }
                }
                if (written.succeeded()) {
                    writeDue();
                } else {
                    LOG.debug(
                            "the end of {} is written later: {}",
                            stream.id(),
                            written.cause().getMessage());
                }
            });
        }
    }

    private synchronized @Nullable KeeperStream takeDue() {
        if (writing >= AT_ONCE || due.isEmpty()) {
            return null;
        }
        KeeperStream next = due.iterator().next();
        due.remove(next);
        writing++;
        return next;
    }

    /** Writes the end now, if the tier has more of the stream than the end in Redis shows. */
    public Future<Void> catchUp(KeeperStream stream) {
        // The pause keeps a long queue of such calls from overflowing the stack.
        return writesByStream.run(
                stream.id(),
                () -> isBehind(stream) ? write(stream, false) : shard.pause(0).mapEmpty());
    }

    /** Writes the end of a stream that is about to become idle, and to leave the registry. */
    public Future<Void> writeBeforeIdle(KeeperStream stream) {
        return writesByStream.run(stream.id(), () -> write(stream, true));
    }

    /**
     * Returns the uploaded position for the next end. Before a stream's first write, this also creates its marks. From
     * then on, {@link #shown} doesn't follow further uploads until the write of their end is over.
     */
    private synchronized Position beginWrite(StreamId stream) {
        Position copied = shard.copied(stream);
        marks.putIfAbsent(stream, new Marks(Position.ZERO, copied));
        return copied;
    }

    private Future<Void> write(KeeperStream stream, boolean becomesIdle) {
        StreamId id = stream.id();
        Position copied = beginWrite(id);
        long number = numbers.incrementAndGet();
        return shard.endOf(stream)
                .compose(end -> {
                    // A stream that has woken but isn't opened has no keys yet, so it counts as idle too.
                    boolean isIdle =
                            becomesIdle || stream.isIdle() || stream.idleState().isUnopened();
                    return table.write(
                            id.name(), new EndText(stream.record(), isIdle, copied, end).format(epoch, number));
                })
                .transform(written -> {
                    // A failed write may still have reached Redis. It allows no trim, but counts as tried.
                    marks.merge(id, new Marks(written.succeeded() ? copied : Position.ZERO, copied), Marks::and);
                    if (stream.isDeleted() || stream.isIdle()) {
                        marks.remove(id);
                    }
                    if (stream.isDeleted()) {
                        // The deletion may have removed the end before this write arrived.
                        return table.drop(id);
                    }
                    shard.noted(stream);
                    return written.succeeded() ? Future.succeededFuture() : Future.failedFuture(written.cause());
                });
    }

    /** Forgets a stream if it is deleted. */
    public void changed(KeeperStream stream) {
        if (stream.isDeleted()) {
            marks.remove(stream.id());
        }
    }

    // ---- all streams

    /** Renews the voucher. Rewrites all ends first if the next owner couldn't trust them. One call at a time. */
    public Future<Void> vouch() {
        // The second argument checks Redis, and the third writes all ends. Young streams are written first, and then
        // the awake ones that are left. In this order no stream is missed: one that becomes direct is awake before it
        // stops being young, and one that becomes idle meanwhile writes its own end.
        return voucher.renew(note, () -> shard.resyncRecords().compose(reported -> checkRegistry()), () -> {
            Set<KeeperStream> written = ConcurrentHashMap.newKeySet();
            return writeAll(shard.youngNames(), stream -> stream.isIdle() || written.add(stream))
                    .compose(young -> writeAll(
                            shard.awake().stream()
                                    .map(stream -> stream.name().value())
                                    .iterator(),
                            written::add));
        });
    }

    /** Withdraws this owner's voucher permanently, so that the next owner can't be an interim one. */
    public Future<Void> withdraw() {
        return voucher.withdraw();
    }

    /**
     * Fails if the registry lists deleted streams, as it does in a Redis that has gone back. Only the tier could show
     * their deletion to the next owner.
     */
    private Future<Void> checkRegistry() {
        // A stream that is being created or deleted may be registered and unknown for a moment. So fail only if the
        // same stream is found twice, with a pause in between.
        return registeredButUnknown()
                .compose(first -> first.isEmpty()
                        ? Future.succeededFuture()
                        : shard.pause(SETTLED_MS)
                                .compose(passed -> registeredButUnknown())
                                .compose(second -> Collections.disjoint(first, second)
                                        ? Future.succeededFuture()
                                        : Future.failedFuture("Redis names streams that are deleted")));
    }

    private Future<Set<StreamId>> registeredButUnknown() {
        return table.registered()
                .map(all -> all.entrySet().stream()
                        .map(entry -> RecordText.described(entry.getKey(), entry.getValue()))
                        .filter(Objects::nonNull)
                        .map(StreamRecord::id)
                        .filter(id -> {
                            KeeperStream ours = shard.find(id.name());
                            return ours == null || !ours.id().equals(id);
                        })
                        .collect(Collectors.toSet()));
    }

    /** Writes the ends of the named streams that {@code isDue} accepts, {@link #AT_ONCE} at a time. */
    private Future<Void> writeAll(Iterator<String> names, Predicate<KeeperStream> isDue) {
        Promise<Void> done = callers.promise();
        writeAll(names, isDue, done);
        return done.future();
    }

    private void writeAll(Iterator<String> left, Predicate<KeeperStream> isDue, Promise<Void> done) {
        List<Future<Void>> some = new ArrayList<>();
        while (some.size() < AT_ONCE && left.hasNext()) {
            KeeperStream stream = shard.find(new StreamName(left.next()));
            if (stream != null && isDue.test(stream)) {
                some.add(writesByStream.run(stream.id(), () -> write(stream, false)));
            }
        }
        if (some.isEmpty()) {
            done.complete();
        } else {
            Future.join(some).onComplete(written -> writeAll(left, isDue, done), done::fail);
        }
    }
}
