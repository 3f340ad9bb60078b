package dev.tidemark.retention;

import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.IdleStreams;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.Keepers;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes young streams idle when they have been unused for a while, and opens idle streams that are due. Only streams that are awake cost anything here. Runs on
 * one event loop, except {@link #changed}.
 */
public final class IdleRound {
    private static final Logger LOG = LoggerFactory.getLogger(IdleRound.class);
    private static final long TICK_MS = 250;
    /** Time without use that is enough while the heap is short of room. */
    private static final long CROWDED_MS = 1_000;
    /** Most streams that are becoming idle at a time, and most idle streams that are being opened. */
    private static final int IDLING_MAX = 512;

    private static final int OPENINGS_MAX = 32;

    /** The archives of young streams. Futures complete on the caller's context. */
    public interface Archives {
        /** False if a stream must stay awake for now, whatever a fold would do. */
        boolean mayGoIdle(KeeperStream stream);

        /** Opens a stream, folds all its events, and returns the watermark. */
        Future<Position> foldAll(LiveStream stream);

        /**
         * Creates a row for a direct stream that may have one. Stores the end of a loss that no event follows, unless that is {@link Position#ZERO}. Waits
         * until the fold has nothing under way.
         */
        Future<Void> prepare(LiveStream stream, Position lostThrough);

        /** True if Redis needn't keep the events that are archived now. */
        boolean isDurable(LiveStream stream);

        Position watermark(LiveStream stream);

        /** Drops the fold's state of a stream. */
        void forget(LiveStream stream);
    }

    private record Unused(KeeperStream stream, long sinceNs) {}

    private final IdleStreams idle;
    private final Keepers keepers;
    private final Archives archives;
    private final long idleMs;
    private final EventLoop loop;
    private final Clock clock;
    /** The streams that may become idle, the longest unused first. */
    private final Deque<Unused> unused = new ArrayDeque<>();
    /** The streams in {@link #unused}, and those that are becoming idle. */
    private final Set<KeeperStream> known = new HashSet<>();

    private int becomingIdle;
    private int opening;
    private volatile boolean stopped;

    /** @param idleMs a stream becomes idle after one to two times as long without use */
    public IdleRound(IdleStreams idle, Keepers keepers, Archives archives, long idleMs, EventLoop loop, Clock clock) {
        this.idle = idle;
        this.keepers = keepers;
        this.archives = archives;
        this.idleMs = idleMs;
        this.loop = loop;
        this.clock = clock;
    }

    /** Reports a stream that was found, created or woken. Any thread. */
    public void changed(KeeperStream stream) {
        if (stream.idleState().mayBecomeIdle()) {
            loop.post(() -> {
                if (known.add(stream)) {
                    // The use that has woken it doesn't count.
                    boolean ignored = stream.idleState().takeUse();
                    unused.add(new Unused(stream, clock.monotonicNs()));
                }
            });
        }
    }

    public void start() {
        loop.schedule(TICK_MS, () -> {
            if (!stopped) {
                start();
                run();
            }
        });
    }

    /** Any thread. */
    public void stop() {
        stopped = true;
    }

    private void run() {
        while (!stopped && opening < OPENINGS_MAX && clock.trouble().isEmpty()) {
            KeeperStream due = idle.takeDue(clock.retentionMs());
            if (due == null) {
                break;
            }
            opening++;
            // Through the keeper, which may be closing the stream just now. If that fails, the stream is awake all the
            // same, and the other rounds try again.
            keepers.open(due)
                    .onComplete(opened -> loop.post(() -> {
                        opening--;
                        run();
                    }));
        }
        long beforeNs = clock.monotonicNs() - (idle.isCrowded() ? Math.min(CROWDED_MS, idleMs) : idleMs) * 1_000_000;
        while (!stopped
                && becomingIdle < IDLING_MAX
                && !unused.isEmpty()
                && unused.getFirst().sinceNs - beforeNs <= 0) {
            check(unused.removeFirst().stream);
        }
    }

    private void check(KeeperStream stream) {
        if (!stream.idleState().mayBecomeIdle() || stream.idleState().takeUse() || stream.hasFollowers()) {
            again(stream);
            return;
        }
        becomingIdle++;
        Future.succeededFuture()
                .compose(begun -> makeIdle(stream))
                .onComplete(rests -> loop.post(() -> {
                    becomingIdle--;
                    if (rests.failed()) {
                        LOG.debug(
                                "{} stays awake: {}", stream.id(), rests.cause().getMessage());
                    } else if (rests.result()) {
                        archives.forget(stream);
                    }
                    again(stream);
                    // Streams become idle in waves, which share their fsyncs and the wake-ups of threads.
                    if (becomingIdle == IDLING_MAX / 4 || becomingIdle == 0) {
                        run();
                    }
                }));
    }

    private void again(KeeperStream stream) {
        if (stream.idleState().mayBecomeIdle()) {
            unused.add(new Unused(stream, clock.monotonicNs()));
        } else {
            known.remove(stream);
        }
    }

    private Future<Boolean> makeIdle(KeeperStream stream) {
        if (!archives.mayGoIdle(stream)) {
            return Future.succeededFuture(false);
        }
        if (stream.idleState().isUnopened()) {
            return keepers.makeIdle(stream, null, Position.ZERO);
        }
        boolean isFolded = stream.snapshot(0).isOpen() && !stream.newest().isAfter(archives.watermark(stream));
        if (isFolded && stream.isYoung() && !archives.isDurable(stream)) {
            return Future.succeededFuture(false);
        }
        // Even a fold without events verifies that the archive is still there.
        return archives.foldAll(stream).compose(folded -> {
            Position lostThrough = stream.losses.atEnd();
            if (lostThrough.equals(Position.ZERO) && stream.isYoung() && !archives.isDurable(stream)) {
                return Future.succeededFuture(false);
            }
            return archives.prepare(stream, lostThrough)
                    .compose(prepared -> archives.isDurable(stream) && archives.mayGoIdle(stream)
                            ? keepers.makeIdle(stream, folded, lostThrough)
                            : Future.succeededFuture(false));
        });
    }
}
