package dev.tidemark.spread;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.read.PositionRange;
import dev.tidemark.read.Reads;
import dev.tidemark.read.StreamReads;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.Map;
import java.util.WeakHashMap;

/**
 * Counts the events of members above the beginning of their streams. Files end at different events in each member, so a member may still have
 * events below the position that another one has pruned. These are counted once for each position. Any event loop.
 */
final class RetainedLength {
    private static final int PAGE_EVENTS = 8_192;
    private static final int PAGE_BYTES = 1 << 20;

    private final StreamReads reads;
    private final CallerContext callers;

    /** Guarded by this. */
    private final Map<LiveStream, Hidden> hidden = new WeakHashMap<>();

    /** The number of a member's events with {@code after < id <= through}. */
    private record Hidden(Position after, Position through, Future<Long> count) {}

    RetainedLength(StreamReads reads, CallerContext callers) {
        this.reads = reads;
        this.callers = callers;
    }

    Future<Long> above(LiveStream member, Position begin) {
        return expired(member)
                .compose(own -> callers.here(hidden(member, own, begin))
                        .compose(below -> reads.length(member.name())
                                .compose(all -> expired(member)
                                        .compose(now -> now.equals(own)
                                                ? Future.succeededFuture(all - below)
                                                : above(member, begin)))));
    }

    private Future<Position> expired(LiveStream member) {
        return reads.state(member.name()).map(state -> state.expired());
    }

    private synchronized Future<Long> hidden(LiveStream member, Position after, Position through) {
        if (!after.isBefore(through)) {
            return Future.succeededFuture(0L);
        }
        Hidden known = hidden.get(member);
        if (known == null || known.count.failed() || !known.after.equals(after) || !known.through.equals(through)) {
            PositionRange range = new PositionRange(after, through, Long.MAX_VALUE, false);
            known = new Hidden(after, through, reads.scan(member.name(), range).compose(scan -> count(scan, 0)));
            hidden.put(member, known);
        }
        return known.count;
    }

    private static Future<Long> count(Reads.Scan scan, long before) {
        return scan.next(PAGE_EVENTS, PAGE_BYTES).compose(page -> {
            long count = before + Slice.count(page.events());
            if (!page.end()) {
                return count(scan, count);
            }
            return page.complete()
                    ? Future.succeededFuture(count)
                    : Future.failedFuture(new Problem(Problem.Kind.UNAVAILABLE, "a member can't be counted now"));
        });
    }
}
