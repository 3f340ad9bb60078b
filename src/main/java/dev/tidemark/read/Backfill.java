package dev.tidemark.read;

import dev.tidemark.event.CopyHead;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the ranges by time that select the wrong events in a collection. A copy's id has the time of the copy. So the
 * <i>backfill</i>, the events that are older than the first copy, has other times than in its sources. Stateless.
 */
public final class Backfill {
    public static final String HINT = "this range reaches into the collection's backfill, whose copies have the time"
            + " of the copy; read the sources, or read all with a filter on @.at (Unix ms)";

    /** A copy may be this late without being part of a backfill. */
    private static final long LAG_MS_MAX = 2_000;

    /** Sources take turns, so new events come between those of a backfill. A probe reads the copies of this time. */
    private static final long PROBE_MS = 1_000;

    private static final int PROBE_PAGES_MAX = 32;
    private static final int PAGE_EVENTS = 500;
    private static final long PAGE_BYTES = 256 << 10;

    private Backfill() {}

    /** True if a range may lack events of its time, or have older ones. Reads nothing unless the stream is a collection. */
    public static Future<Boolean> spoils(
            Reads reads, StreamName name, Seam seam, @Nullable Long fromMs, @Nullable Long toMs) {
        if ((fromMs == null && toMs == null) || reads.collected(name, 0) == null) {
            return Future.succeededFuture(false);
        }
        long firstMs = seam.earliest().ms();
        Future<Boolean> mayLack = follows(
                reads,
                name,
                toMs,
                (atMs, copiedMs, endMs) -> atMs < firstMs && (atMs < endMs || copiedMs - atMs > LAG_MS_MAX));
        return mayLack.compose(lacks -> lacks
                ? mayLack
                : follows(
                        reads,
                        name,
                        fromMs,
                        (atMs, copiedMs, startMs) ->
                                atMs < Math.min(firstMs, startMs) && copiedMs - atMs > LAG_MS_MAX));
    }

    private interface CopyTest {
        boolean applies(long atMs, long copiedMs, long boundMs);
    }

    /** True if one of the first copies from a time on passes a test. */
    private static Future<Boolean> follows(Reads reads, StreamName name, @Nullable Long boundMs, CopyTest test) {
        if (boundMs == null) {
            return Future.succeededFuture(false);
        }
        return reads.scan(name, new PositionRange(Position.before(boundMs), Position.MAX, Long.MAX_VALUE, false))
                .compose(scan -> probe(scan, slice -> hasCopy(slice, boundMs, test), Long.MAX_VALUE, PROBE_PAGES_MAX));
    }

    /** @param endMs the time of the last copies to test; {@link Long#MAX_VALUE} until the first copy is known */
    private static Future<Boolean> probe(Reads.Scan scan, Predicate<Slice> test, long endMs, int pagesLeft) {
        return scan.next(PAGE_EVENTS, PAGE_BYTES).compose(page -> {
            List<Slice> copies = page.events();
            boolean isFound = copies.stream().anyMatch(test);
            if (isFound || page.end() || pagesLeft == 1) {
                return Future.succeededFuture(isFound);
            }
            if (copies.isEmpty()) {
                return probe(scan, test, endMs, pagesLeft);
            }
            long lastMs = Math.min(endMs, copies.get(0).first().ms() + PROBE_MS);
            return copies.get(copies.size() - 1).last().ms() > lastMs
                    ? Future.succeededFuture(false)
                    : probe(scan, test, lastMs, pagesLeft - 1);
        });
    }

    private static boolean hasCopy(Slice slice, long boundMs, CopyTest test) {
        Chunk chunk = slice.chunk();
        for (int i = slice.from(); i < slice.to(); i++) {
            Cursor source = CopyHead.cursorOf(chunk.slab(), chunk.payloadStart(i), chunk.payloadLength(i));
            if (source != null
                    && source.position().hasTime()
                    && test.applies(source.position().ms(), chunk.ms(i), boundMs)) {
                return true;
            }
        }
        return false;
    }
}
