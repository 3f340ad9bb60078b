package dev.tidemark.read.merge;

import dev.tidemark.archive.ArchiveReader;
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
 * Computes seams from the figures that are known here. Asks Redis only after a restart, until a fold has looked at the live log. Stateless
 * but for its ports; any thread.
 */
public final class SeamRead {
    private final Function<LiveStream, FoldStatus> folds;
    private final Clock clock;

    /** @param folds tells the state of a stream's folding; any thread, no I/O */
    public SeamRead(Function<LiveStream, FoldStatus> folds, Clock clock) {
        this.folds = folds;
        this.clock = clock;
    }

    /**
     * Like {@link #of}, but asks the live log where it begins if nobody here knows. After a restart, memory holds only the newest entries,
     * and nothing tells what lies before them until the first fold.
     */
    public Future<Seam> read(StreamSource source) {
        StreamSnapshot snapshot = source.snapshot();
        FoldStatus status = folds.apply(source.stream());
        boolean holdsAll = snapshot.floor().equals(Position.ZERO);
        FoldStatus.LiveLog live = liveLog(source.stream(), status);
        if (live != null || !snapshot.isOpen() || holdsAll) {
            return Future.succeededFuture(of(source, status, live));
        }
        return source.liveState()
                .map(seen -> of(
                        source,
                        status,
                        new FoldStatus.LiveLog(seen.first(), seen.length(), seen.bytes(), snapshot.lastOrdinal())))
                .recover(away -> Future.succeededFuture(of(source)));
    }

    /** The seam from the figures that are known here, at once. Any thread. */
    public Seam of(StreamSource source) {
        FoldStatus status = folds.apply(source.stream());
        return of(source, status, liveLog(source.stream(), status));
    }

    /** The live log as it was seen last; null if it never was. */
    static FoldStatus.@Nullable LiveLog liveLog(LiveStream stream, FoldStatus status) {
        return status.liveLog() == null ? stream.liveLogAtOpening() : status.liveLog();
    }

    private Seam of(StreamSource source, FoldStatus status, FoldStatus.@Nullable LiveLog live) {
        StreamSnapshot snapshot = source.snapshot();
        ArchiveReader archive = source.archive();
        Position watermark = archive.watermark();
        // Every event above W is live. What else is known may be a late event's entry id, which lies above its id.
        Position first = first(snapshot, live == null ? Position.ZERO : watermark);
        if (live != null && !live.first().equals(Position.ZERO)) {
            first = first.equals(Position.ZERO) ? live.first() : Position.min(live.first(), first);
        }
        boolean isAdopted = source.generation().isAdopted();
        if (isAdopted) {
            // These are events that the archive doesn't have yet. The user's Redis is no concern of the seam.
            first = first(snapshot, watermark);
        }
        long liveEvents =
                isAdopted ? unfolded(snapshot, watermark) : live == null ? snapshot.count() : snapshot.liveEvents(live);
        long archivedEvents = source.archivedEvents();
        return new Seam(
                earliest(source, first),
                Position.min(watermark, archive.shownWatermark()),
                first,
                snapshot.isOpen() ? snapshot.frontier() : watermark,
                Position.max(snapshot.tail(), watermark),
                liveEvents,
                archivedEvents,
                // The ordinals of adopted events jump after a loss of unknown size.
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
                Seam.Erased.of(source.stream().erasure()));
    }

    private static long appended(StreamSource source, StreamSnapshot snapshot) {
        return !snapshot.isOpen() && source.stream().stripes() == 1
                ? source.archive().lastOrdinal(0)
                : snapshot.appendedEvents();
    }

    private static List<Gap> losses(StreamSource source) {
        // Every tail comes here, and nearly all streams have no loss.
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

    /** The last estimate of Redis, plus the payloads since. */
    private static long liveBytes(StreamSnapshot snapshot, FoldStatus.@Nullable LiveLog live) {
        Position seen = live == null ? Position.ZERO : snapshot.positionOf(live.lastOrdinal());
        return (live == null ? 0 : live.bytes()) + (seen == null ? 0 : snapshot.payloadBytesAfter(seen));
    }

    public static Position earliest(StreamSource source) {
        return earliest(source, first(source.snapshot(), Position.ZERO));
    }

    private static Position earliest(StreamSource source, Position firstLive) {
        Position archived = source.earliestArchived();
        Position horizon = source.horizon();
        return !archived.equals(Position.ZERO)
                ? archived
                : horizon.equals(Position.ZERO) ? firstLive : first(source.snapshot(), horizon);
    }

    private static Position first(StreamSnapshot snapshot, Position after) {
        List<Slice> first = snapshot.after(after, 1, 1);
        return first.isEmpty() ? Position.ZERO : first.get(0).first();
    }

    /**
     * Age of the oldest event above W, by the stream clock. If memory doesn't hold that event, the greatest age that W and the live log
     * allow.
     */
    private long lagMs(StreamSnapshot snapshot, Position watermark, Position firstLive) {
        if (!snapshot.isOpen() || !snapshot.tail().isAfter(watermark)) {
            return 0;
        }
        List<Slice> unfolded = snapshot.after(watermark, 1, 1);
        long oldestMs = Math.max(Math.max(watermark.ms(), firstLive.ms()), EventId.EPOCH_MS);
        if (snapshot.covers(watermark)) {
            if (snapshot.countAfter(watermark) == 0) {
                // The tail is the end of a loss, which only the next event takes into the archive.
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
