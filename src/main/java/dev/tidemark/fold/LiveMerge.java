package dev.tidemark.fold;

import dev.tidemark.event.Event;
import dev.tidemark.event.Limits;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.OrdinalSet;
import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.LiveLogReader;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.List;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the next slice from the live logs of all stripes, and merges it in id order. The fold needs this when memory
 * lacks the events: they were evicted, they are from before the start, or the archive has lost them.
 *
 * <p>An entry's id may lie above its event's id, by at most the acceptance window plus the time that ids may be ahead
 * of the clock. So the live logs are read that far beyond the slice.
 */
final class LiveMerge {
    private static final Logger LOG = LoggerFactory.getLogger(LiveMerge.class);
    private static final int REDIS_PAGE = 500;

    private final LiveLogReader reader;
    private final LiveStream stream;
    private final List<OrdinalSet> accounted;
    private final Position after;
    private final TreeMap<Position, Found> found = new TreeMap<>();
    private Position through;
    private long bytes;
    private boolean hasWarned;

    private record Found(int stripe, Event event) {}

    /**
     * @param accounted archived ordinals by stripe; an entry that repeats one wasn't written by the keeper, and is
     *     skipped
     * @param after start of the range, exclusive
     * @param through end of the range, inclusive
     */
    LiveMerge(LiveLogReader reader, LiveStream stream, List<OrdinalSet> accounted, Position after, Position through) {
        this.reader = reader;
        this.stream = stream;
        this.accounted = accounted;
        this.after = after;
        this.through = through;
    }

    /** Reads the slice; empty if the live logs hold no events there. */
    Future<List<Slice>> read() {
        Future<Void> all = Future.succeededFuture();
        for (int i = 0; i < stream.stripes(); i++) {
            int stripe = i;
            long idLagMs = ArchivedStripes.idLagMs(stream, stream.snapshot(i).hasWindow());
            OrdinalSet known = accounted.get(i).copy();
            all = all.compose(done -> read(stripe, after, idLagMs, known));
        }
        return all.map(done -> {
            ChunkBuilder chunk = new ChunkBuilder(stream.id().generation(), 0);
            found.values().forEach(one -> chunk.add(one.stripe, one.event));
            return chunk.isEmpty() ? List.of() : List.of(chunk.view().slice());
        });
    }

    private Future<Void> read(int stripe, Position from, long idLagMs, OrdinalSet known) {
        return reader.range(stream.stripe(stripe), from, Position.MAX, REDIS_PAGE)
                .compose(page -> {
                    for (Event event : page.events()) {
                        // Skip a lost entry that a restored Redis has brought back after its ordinal was assigned
                        // again.
                        if (stream.snapshot(stripe).losses().excludes(event.ordinal(), event.entry())) {
                            continue;
                        }
                        if (known.add(event.ordinal())) {
                            take(stripe, event);
                        } else if (event.id().isAfter(after) && !hasWarned) {
                            hasWarned = true;
                            LOG.warn(
                                    "stripe {}: entry {} repeats the ordinal {}; such entries aren't folded",
                                    stream.stripe(stripe),
                                    event.entry(),
                                    event.ordinal());
                        }
                    }
                    // Stop once even an event that was sorted as early as possible would lie after the slice.
                    boolean beyond = page.last().ms() - idLagMs > through.ms();
                    return page.full() && !beyond
                            ? read(stripe, page.last(), idLagMs, known)
                            : Future.succeededFuture();
                });
    }

    /** Keeps an event if it is among the oldest that fit into a slice. */
    private void take(int stripe, Event event) {
        if (!event.id().isAfter(after) || event.id().isAfter(through)) {
            return;
        }
        if (found.putIfAbsent(event.id(), new Found(stripe, event)) == null) {
            bytes += event.bytes();
        }
        // If the slice is too large, drop its newest events and lower its end, also for the stripes that follow.
        while (found.size() > Limits.SLICE_EVENTS_MAX || (bytes > Limits.SLICE_BYTES_MAX && found.size() > 1)) {
            bytes -= found.pollLastEntry().getValue().event.bytes();
            through = found.lastKey();
        }
    }
}
