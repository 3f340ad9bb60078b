package dev.tidemark.fold;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.event.settings.Units;
import dev.tidemark.livelog.LiveLogReader;
import dev.tidemark.livelog.LiveLogState;
import dev.tidemark.livelog.LiveLogTrimmer;
import dev.tidemark.runtime.Clock;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Folds the events that earlier processes left in the live log, even if no client opens their streams. Runs after a
 * start, on one Vert.x context.
 *
 * <p>For each stream, Redis is asked for the state of the live log and for its copy of W. A stream with events above
 * that copy, or with more than retention allows, is opened and folded. A stream with only folded entries is trimmed
 * when the oldest one reaches the age limit. All other streams stay closed.
 *
 * <p>The copy of W is only a hint, and the fold itself goes by the archive. A wrong copy causes a needless fold, or
 * delays the fold until the stream's first use.
 */
public final class StartupFolds {
    /** Number of streams that Redis is asked about at a time. Small, because clients that come right after a start go first. */
    private static final int CHECKS_MAX = 2;
    /** Number of streams that are folded at a time. */
    private static final int FOLDS_MAX = 4;

    private static final long RETRY_MS = 1_000;
    private static final Logger LOG = LoggerFactory.getLogger(StartupFolds.class);

    private final LiveLogReader reader;
    private final LiveLogTrimmer seams;
    private final Ports ports;
    private final Clock clock;

    /** The streams that Redis hasn't been asked about yet. {@link #unfolded} has those that must be folded. */
    private final Deque<LiveStream> unseen = new ArrayDeque<>();

    private final Deque<LiveStream> unfolded = new ArrayDeque<>();
    private int checking;
    private int folding;

    /** Number of streams that needed a fold; only the first is logged. */
    private int found;

    /** The actions on streams. Futures complete on the caller's context. */
    public interface Ports {
        /** Opens a stream and folds it. */
        Future<?> fold(LiveStream stream);

        /** Opens, folds and trims a stream after a delay. */
        void foldIn(LiveStream stream, long delayMs);

        /** Completes after a delay. */
        Future<?> pause(long ms);

        /** True if the server is stopping; nothing more is begun then. */
        boolean isStopping();
    }

    public StartupFolds(LiveLogReader reader, LiveLogTrimmer seams, Ports ports, Clock clock) {
        this.reader = reader;
        this.seams = seams;
        this.ports = ports;
        this.clock = clock;
    }

    /** Starts checking the streams that were on disk at the start. */
    public void start(Collection<? extends LiveStream> streams) {
        unseen.addAll(streams);
        next();
    }

    private void next() {
        if (ports.isStopping()) {
            return;
        }
        while (checking < CHECKS_MAX && !unseen.isEmpty()) {
            checking++;
            LiveStream stream = unseen.remove();
            check(stream).onComplete(checked -> {
                checking--;
                if (checked.failed()) {
                    again(unseen, stream, checked.cause());
                }
                next();
            });
        }
        while (folding < FOLDS_MAX && !unfolded.isEmpty()) {
            folding++;
            LiveStream stream = unfolded.remove();
            ports.fold(stream).onComplete(folded -> {
                folding--;
                if (folded.failed()) {
                    again(unfolded, stream, folded.cause());
                }
                next();
            });
        }
    }

    private void again(Deque<LiveStream> queue, LiveStream stream, Throwable cause) {
        LOG.debug("stream {} is looked at again: {}", stream.id(), cause.getMessage());
        ports.pause(RETRY_MS).onSuccess(later -> {
            if (!stream.isDeleted()) {
                queue.add(stream);
            }
            next();
        });
    }

    private Future<Void> check(LiveStream stream) {
        if (stream.isDeleted() || isWritten(stream)) {
            return Future.succeededFuture();
        }
        Position end = stream.wholeThrough();
        FoldStatus.LiveLog seen = stream.liveLogAtOpening();
        if (end != null && seen != null) {
            // Redis has confirmed the stream's end for a follower, and needn't be asked again.
            LiveLogState known = new LiveLogState(true, seen.events(), seen.first(), end, end, seen.bytes());
            return ports.pause(1).map(later -> {
                decide(stream, end, known);
                return null;
            });
        }
        return seams.copiedSeam(stream.id())
                .compose(seam -> reader.state(stream.id(), stream.stripes()).map(state -> {
                    decide(stream, seam, state);
                    return null;
                }));
    }

    /** True if a stream has had an append since the start. Retention folds and trims it then, at the usual time. */
    private static boolean isWritten(LiveStream stream) {
        FoldStatus.LiveLog opened = stream.liveLogAtOpening();
        return opened != null && stream.snapshot().lastOrdinal() > opened.lastOrdinal();
    }

    private void decide(LiveStream stream, Position seam, LiveLogState live) {
        StreamSettings settings = stream.settings();
        if (live.length() == 0 || isWritten(stream)) {
            return;
        }
        boolean tooMuch = live.length() > settings.liveMaxEvents() || live.bytes() > settings.liveMaxBytes();
        if (live.last().isAfter(seam) || tooMuch) {
            if (found++ == 0) {
                LOG.info("streams with events that a predecessor left unfolded are folded in the background");
            }
            unfolded.add(stream);
        } else if (settings.liveMaxAgeMs() != Units.NONE) {
            if (!clock.trouble().isEmpty()) {
                // The age of the entries is unknown while the clock isn't trusted. Failing makes the check repeat
                // later.
                throw new IllegalStateException(clock.trouble());
            }
            long goneMs = live.first().ms() + settings.liveMaxAgeMs();
            ports.foldIn(stream, Math.max(0, goneMs - clock.wallMs()));
        }
    }

    /** True if all streams have been checked, and folded where necessary. */
    boolean isDone() {
        return unseen.isEmpty() && unfolded.isEmpty() && checking == 0 && folding == 0;
    }
}
