package dev.tidemark.read.merge;

import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.Seam;
import dev.tidemark.runtime.Clock;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.StreamSnapshot;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Computes a stream's {@link Seam}: the status that shows where the archive ends and the live log begins, with counts
 * and sizes of both. Stateless; any thread.
 *
 * <p>Nearly all values come from memory. The first entry, length and size of the live log are a <i>measurement</i>,
 * which a fold takes in Redis after its trim, or a stripe at its opening. Events that were appended since are added
 * from the snapshot. Only {@link #read} asks Redis, and only if there is no measurement.
 */
public final class SeamRead {
    private final Function<LiveStream, FoldStatus> folds;
    private final Clock clock;

    /** @param folds returns the status of a stream's folds; any thread, no I/O */
    public SeamRead(Function<LiveStream, FoldStatus> folds, Clock clock) {
        this.folds = folds;
        this.clock = clock;
    }

    /**
     * Like {@link #of}, but asks Redis for the start of the live log if that is unknown. After a restart, memory holds
     * only the newest entries, and nothing is known about older ones until the first fold.
     */
    public Future<Seam> read(StreamSource source) {
        StreamSnapshot snapshot = source.snapshot();
        FoldStatus status = folds.apply(source.stream());
        boolean holdsAll = snapshot.floor().equals(Position.ZERO);
        FoldStatus.LiveLog live = liveLog(source.stream(), status);
        // Redis isn't needed if the live log was measured before, or if memory has every event since the stream began.
        if (live != null || !snapshot.isOpen() || holdsAll) {
            return Future.succeededFuture(of(source, status, live));
        }
        return source.liveState()
                .map(seen -> of(
                        source,
                        status,
                        new FoldStatus.LiveLog(seen.first(), seen.length(), seen.bytes(), snapshot.lastOrdinal())))
                .recover(unreachable -> Future.succeededFuture(of(source)));
    }

    /** Computes the seam from the values in memory, without I/O. Any thread. */
    public Seam of(StreamSource source) {
        FoldStatus status = folds.apply(source.stream());
        return of(source, status, liveLog(source.stream(), status));
    }

    /** The last known state of the live log; null if it was never measured. */
    static FoldStatus.@Nullable LiveLog liveLog(LiveStream stream, FoldStatus status) {
        return status.liveLog() == null ? stream.liveLogAtOpening() : status.liveLog();
    }

    private Seam of(StreamSource source, FoldStatus status, FoldStatus.@Nullable LiveLog live) {
        StreamSnapshot snapshot = source.snapshot();
        ArchiveReader archive = source.archive();
        Position watermark = archive.watermark();
        // Find the oldest live event. Without a measurement of the live log, take the oldest event in memory.
        // With a measurement, take the lower of Redis's first entry id and memory's first event above the watermark.
        // Redis's id isn't enough, because a late event has an id below its entry id.
        Position first = first(snapshot, live == null ? Position.ZERO : watermark);
        if (live != null && !live.first().equals(Position.ZERO)) {
            first = first.equals(Position.ZERO) ? live.first() : Position.min(live.first(), first);
        }
        boolean isAdopted = source.generation().isAdopted();
        if (isAdopted) {
            // In an adopted stream, live events are those that aren't archived yet. The seam doesn't describe the
            // user's Redis key.
            first = first(snapshot, watermark);
        }
        long liveEvents =
                isAdopted ? unfolded(snapshot, watermark) : live == null ? snapshot.count() : snapshot.liveEvents(live);
        long archivedEvents = source.archivedEvents();
        return new Seam(
                earliest(source, first),
                // In a cluster, clients see W only as far as the tier has the events. So the value never goes back
                // after a take-over.
                Position.min(watermark, archive.shownWatermark()),
                first,
                snapshot.isOpen() ? snapshot.frontier() : watermark,
                Position.max(snapshot.tail(), watermark),
                liveEvents,
                archivedEvents,
                // An adopted stream's last ordinal isn't a count, because its ordinals jump after a loss of unknown
                // size.
                isAdopted ? archivedEvents + liveEvents : appended(source, snapshot),
                liveBytes(snapshot, live),
                archive.bytes(),
                archive.newestFileBytes(),
                lagMs(snapshot, watermark, first),
                new Seam.LastFold(status.outcome(), status.outcomeMs(), status.reason()),
                status.overRetained(),
                losses(source),
                source.stream().id().generation(),
                List.of(),
                source.stream().finish(),
                erased(source, Position.max(snapshot.tail(), watermark)));
    }

    /** Without the shard's lease, any event may be erased, so a relay must not serve newcomers from its ring. */
    private static Seam.@Nullable Erased erased(StreamSource source, Position tail) {
        Erasure known = source.stream().erasure();
        return source.stream().isOurs()
                ? Seam.Erased.of(known)
                : new Seam.Erased(known.through(), tail, !known.isSwept(), 0);
    }

    /** Counts the events ever appended. A closed stream has an empty snapshot, so with one stripe, ask its archive. */
    private static long appended(StreamSource source, StreamSnapshot snapshot) {
        return !snapshot.isOpen() && source.stream().stripes() == 1
                ? source.archive().lastOrdinal(0)
                : snapshot.appendedEvents();
    }

    private static List<Gap> losses(StreamSource source) {
        // Allocate no array, because every tail calls this and nearly all streams have no loss.
        List<Gap> losses = new ArrayList<>(0);
        for (Gap gap : source.removed(Position.ZERO, Position.MAX)) {
            if (gap.reason() != Gap.Reason.EXPIRED) {
                losses.add(gap);
            }
        }
        losses.addAll(source.gaps(Position.ZERO, Position.MAX));
        return losses;
    }

    private static long unfolded(StreamSnapshot snapshot, Position watermark) {
        return Slice.count(snapshot.after(watermark, Integer.MAX_VALUE, Long.MAX_VALUE));
    }

    /** Estimates the live log's memory: the last value from Redis, plus the payloads appended since. */
    private static long liveBytes(StreamSnapshot snapshot, FoldStatus.@Nullable LiveLog live) {
        // The newest event at the time of the measurement; null if memory can't locate it, and then nothing is added.
        Position seen = live == null ? Position.ZERO : snapshot.positionOf(live.lastOrdinal());
        return (live == null ? 0 : live.bytes()) + (seen == null ? 0 : snapshot.payloadBytesAfter(seen));
    }

    /** The oldest event that can still be read; {@link Position#ZERO} if neither archive nor memory has one. */
    public static Position earliest(StreamSource source) {
        return earliest(source, first(source.snapshot(), Position.ZERO));
    }

    private static Position earliest(StreamSource source, Position firstLive) {
        Position archived = source.earliestArchived();
        Position horizon = source.horizon();
        // The oldest readable event is usually in the archive. Otherwise it is the first live one that isn't erased.
        return !archived.equals(Position.ZERO)
                ? archived
                : horizon.equals(Position.ZERO) ? firstLive : first(source.snapshot(), horizon);
    }

    /** The first final event in memory after a position; {@link Position#ZERO} if there is none. */
    private static Position first(StreamSnapshot snapshot, Position after) {
        List<Slice> first = snapshot.after(after, 1, 1);
        return first.isEmpty() ? Position.ZERO : first.get(0).first();
    }

    /**
     * Age of the oldest event above the watermark W, by the stream clock. If memory doesn't hold that event, its time
     * is unknown. The result is then an upper bound, because the event can't be older than W or than the live log's
     * first event.
     */
    private long lagMs(StreamSnapshot snapshot, Position watermark, Position firstLive) {
        if (!snapshot.isOpen() || !snapshot.tail().isAfter(watermark)) {
            return 0;
        }
        List<Slice> unfolded = snapshot.after(watermark, 1, 1);
        // The fallback: the oldest unfolded event can't be older than any of these three times.
        long oldestMs = Math.max(Math.max(watermark.ms(), firstLive.ms()), EventId.EPOCH_MS);
        if (snapshot.covers(watermark)) {
            if (snapshot.countAfter(watermark) == 0) {
                // No event waits for a fold. The tail is the end of a loss, which is archived only with the next event.
                return 0;
            }
            // If no event above W is final, all of them are still being sorted, above the frontier.
            oldestMs = unfolded.isEmpty()
                    ? Math.max(oldestMs, snapshot.frontier().ms())
                    : unfolded.get(0).first().ms();
        }
        return Math.max(0, Math.max(clock.wallMs(), snapshot.tail().ms()) - oldestMs);
    }
}
