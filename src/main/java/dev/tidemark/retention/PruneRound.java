package dev.tidemark.retention;

import dev.tidemark.event.RetentionRules;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.event.settings.Units;
import dev.tidemark.runtime.Clock;
import dev.tidemark.stream.ArchiveCut;
import dev.tidemark.stream.Folds;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which archives may hold too much, and asks the fold to prune them, one after the other. Files are deleted permanently when the stream's limits
 * require that. Old files that the tier has only leave the local disk; readers then get their events from the tier. An archive is checked when its stream has
 * other settings or a new watermark, safe mark or cut, or when its oldest file has become too old. So all other archives cost next to nothing, however many
 * there are. Streams needn't be open. One thread.
 */
final class PruneRound {
    private static final Logger LOG = LoggerFactory.getLogger(PruneRound.class);
    private static final long RETRY_MS = 30_000;

    /** Number of rounds after which the entries of idle streams are dropped. */
    private static final int TIDY_ROUNDS = 10;

    private final Folds folds;
    private final Clock clock;
    private final TierRules tier;
    private final Function<LiveStream, Future<Long>> overdue;
    private final Map<StreamId, LastCheck> lastChecks = new HashMap<>();
    private int rounds;
    private boolean running;

    /**
     * The state of a stream at its last check.
     *
     * @param nextMs time of the next check if nothing changes until then, Unix milliseconds
     */
    private record LastCheck(
            LiveStream stream,
            StreamSettings settings,
            Position watermark,
            Position prunable,
            Position cut,
            long nextMs) {}

    /**
     * @param folds completes futures on the round's own thread
     * @param overdue also completes futures on that thread; see {@link RetentionVerticle}
     */
    PruneRound(Folds folds, TierRules tier, Function<LiveStream, Future<Long>> overdue, Clock clock) {
        this.overdue = overdue;
        this.folds = folds;
        this.tier = tier;
        this.clock = clock;
    }

    /** False while the last round is under way, or if the time can't be true. */
    boolean isReady() {
        return !running && clock.trouble().isEmpty();
    }

    /** Prunes those of the streams' archives that are due. Does nothing unless the round {@link #isReady}. */
    void run(Collection<? extends LiveStream> streams) {
        if (!isReady()) {
            return;
        }
        if (++rounds % TIDY_ROUNDS == 0) {
            lastChecks.values().removeIf(check -> check.stream.isIdle() || check.stream.isDeleted());
        }
        Deque<LiveStream> due = new ArrayDeque<>();
        for (LiveStream stream : streams) {
            if (!isLimited(stream) || stream.isIdle() || stream.isDeleted()) {
                lastChecks.remove(stream.id());
            } else if (isDue(stream, lastChecks.get(stream.id()))) {
                due.add(stream);
            }
        }
        running = true;
        next(due);
    }

    private Position prunable(LiveStream stream) {
        return Position.min(tier.prunable().of(stream.id()), stream.prunableThrough());
    }

    private boolean isLimited(LiveStream stream) {
        return stream.settings().prunesArchive()
                || tier.localMaxAgeMs(stream) != Units.NONE
                || !stream.archiveCut().equals(ArchiveCut.NONE);
    }

    private boolean isDue(LiveStream stream, @Nullable LastCheck last) {
        return last == null
                || clock.retentionMs() >= last.nextMs
                || !last.prunable.equals(prunable(stream))
                || !last.cut.equals(stream.archiveCut().files())
                || !last.settings.equals(stream.settings())
                || !last.watermark.equals(folds.status(stream).watermark());
    }

    private void next(Deque<LiveStream> due) {
        LiveStream stream = due.poll();
        if (stream == null) {
            running = false;
            return;
        }
        StreamSettings settings = stream.settings();
        Position watermark = folds.status(stream).watermark();
        Position cut = stream.archiveCut().files();
        Position expired = Position.max(
                RetentionRules.before(settings.archiveMaxAgeMs(), clock.retentionMs()),
                cut.equals(Position.ZERO) ? cut : cut.next());
        Position copied = Position.min(
                RetentionRules.before(tier.localMaxAgeMs(stream), clock.retentionMs()),
                tier.leavable().of(stream.id()).next());
        long ageMs = Math.min(settings.archiveMaxAgeMs(), tier.localMaxAgeMs(stream));
        Position prunable = prunable(stream);
        Future<Position> pruned = folds.prune(stream, Position.max(expired, copied), settings.ownArchiveMaxBytes());
        pruned.onSuccess(oldest -> stream.prunedTo(settings.ownArchiveMaxBytes()));
        Future<Long> erased = pruned.compose(oldest -> settings.archiveMaxAgeMs() == Units.NONE
                ? Future.succeededFuture(Long.MAX_VALUE)
                : overdue.apply(stream));
        erased.onComplete(ended -> {
            long nextMs = ended.succeeded() ? ended.result() : Long.MAX_VALUE;
            if (ended.failed()) {
                LOG.warn(
                        "the archive of {} can't be pruned now: {}",
                        stream.id(),
                        ended.cause().getMessage());
                nextMs = clock.retentionMs() + RETRY_MS;
            } else if (ageMs != Units.NONE && !pruned.result().equals(Position.MAX)) {
                // A file that is old enough already waits for the tier.
                nextMs = Math.min(nextMs, Math.max(pruned.result().ms() + ageMs + 1, clock.retentionMs() + RETRY_MS));
            }
            lastChecks.put(stream.id(), new LastCheck(stream, settings, watermark, prunable, cut, nextMs));
            next(due);
        });
    }
}
