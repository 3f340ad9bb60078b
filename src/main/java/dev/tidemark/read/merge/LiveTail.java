package dev.tidemark.read.merge;

import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.StripeSnapshot;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.function.Function;

/**
 * Reads the already folded events of a short tail from the live log, which is cheaper than the archive for a young
 * stream. In the shared queue, each of these events may lie in another block, while Redis has them side by side. Any
 * thread.
 */
public final class LiveTail {
    /** The greatest number of events that are read in this way. */
    private static final int EVENTS_MAX = 128;

    /** Longest wait for Redis. It is short, because the archive has the events too. */
    private static final long WAIT_MS = 200;

    private final Function<LiveStream, FoldStatus> folds;
    private final EventLoop.Current loops;

    public LiveTail(Function<LiveStream, FoldStatus> folds, EventLoop.Current loops) {
        this.folds = folds;
        this.loops = loops;
    }

    /**
     * Reads the newest events at or below the floor of memory. The result is empty unless the live log certainly has
     * them all.
     */
    Future<List<Slice>> below(StreamSource source, Position floor, int wanted) {
        LiveStream stream = source.stream();
        StripeSnapshot memory = stream.snapshot(0);
        // The events at or below the floor have the ordinals 1 to floorOrdinal, so there can't be more than that.
        int count = (int) Math.min(wanted, memory.floorOrdinal());
        FoldStatus.LiveLog live = SeamRead.liveLog(stream, folds.apply(stream));
        // Use Redis only for a short tail of a young stream without a window or known losses. The events must not be
        // trimmed, judging by the last measurement of the live log. If that had 30 entries up to ordinal 100, it holds
        // 71 to 100. With the floor at 90, up to 20 events can then be read.
        if (count < 1
                || count > EVENTS_MAX
                || live == null
                || memory.floorOrdinal() - count < live.lastOrdinal() - live.events()
                || !memory.floor().equals(floor)
                || memory.hasWindow()
                || !stream.isYoung()
                || !stream.liveLogReachable()
                || !source.gaps(Position.ZERO, Position.MAX).isEmpty()
                || source.archiveHasLosses()) {
            return Future.succeededFuture(List.of());
        }
        source.reserve(source.memory().eventsBytes(count, TailRead.PAGE_BYTES));
        Promise<List<Slice>> found = Promise.promise();
        Runnable cancel = loops.loop().schedule(WAIT_MS, () -> found.tryComplete(List.of()));
        // Read backwards from the floor. If memory is empty, the floor is the stream's end, so read from the end of the
        // live log. That is cheaper: it saves the check for a pack that spans the upper bound.
        source.liveReverse(0, memory.count() == 0 ? Position.MAX : floor.next(), Position.ZERO, count)
                .onComplete(page -> {
                    cancel.run();
                    boolean isAll = page.succeeded() && page.result().events().size() == count;
                    found.tryComplete(isAll ? rising(source, page.result().events(), memory) : List.of());
                });
        return found.future();
    }

    /**
     * Reverses the entries into one slice. Empty unless they are exactly the consecutive events below memory, and fit a
     * page.
     */
    private static List<Slice> rising(StreamSource source, List<Event> falling, StripeSnapshot memory) {
        Position earliest = source.archive().earliest();
        long ordinal = memory.floorOrdinal();
        long bytes = 0;
        for (Event event : falling) {
            bytes += ChunkBuilder.slabBytesMax(event.type(), event.payload(), 0, event.payload().length);
            // Give up on any surprise: an ordinal out of sequence, an event that was sorted before its arrival, an
            // event that memory has or that retention has removed, or too many bytes.
            if (event.ordinal() != ordinal--
                    || !event.id().equals(event.entry())
                    || event.id().isAfter(memory.floor())
                    || event.id().isBefore(earliest)
                    || bytes > TailRead.PAGE_BYTES) {
                return List.of();
            }
        }
        ChunkBuilder chunk = new ChunkBuilder(source.generation(), 0, falling.size(), (int) bytes);
        for (int i = falling.size() - 1; i >= 0; i--) {
            chunk.add(falling.get(i));
        }
        return List.of(chunk.view().slice());
    }
}
