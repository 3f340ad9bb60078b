package dev.tidemark.fold;

import dev.tidemark.event.Limits;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.OrdinalSet;
import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.LiveLogReader;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs damaged parts of an archive with events from the live log, if the live log still has all of them. Runs on the
 * stream's lane.
 */
final class HoleRepair {
    private static final Logger LOG = LoggerFactory.getLogger(HoleRepair.class);
    /** Limit for the size of the events that one repair holds in memory. */
    private static final long BYTES_MAX = 4L * Limits.SLICE_BYTES_MAX;

    private final LiveLogReader reader;
    private final StreamFold fold;
    private final List<Slice> found = new ArrayList<>();

    private HoleRepair(LiveLogReader reader, StreamFold fold) {
        this.reader = reader;
        this.fold = fold;
    }

    /**
     * Repairs the holes that reads have found. Never fails: if the repair doesn't succeed, readers still get a gap, and
     * the fold continues.
     */
    static Future<Void> run(LiveLogReader reader, StreamFold fold) {
        return Future.<Void>succeededFuture()
                .compose(begun -> {
                    List<Gap> holes = fold.archive.takeHoles();
                    return holes.isEmpty()
                            ? Future.<Void>succeededFuture()
                            : new HoleRepair(reader, fold).repair(holes);
                })
                .otherwise(failure -> {
                    LOG.warn("the archive of {} isn't mended: {}", fold.stream.id(), failure.getMessage());
                    fold.archive.forgetHoles();
                    return null;
                });
    }

    private Future<Void> repair(List<Gap> holes) {
        Future<Void> all = Future.succeededFuture();
        for (Gap hole : holes) {
            all = all.compose(read -> read(hole.from(), hole.to()));
        }
        return all.map(read -> {
            if (!found.isEmpty() && fold.archive.repairHoles(found)) {
                LOG.info("the archive of {} is whole again, with events from the live log", fold.stream.id());
            }
            return null;
        });
    }

    private Future<Void> read(Position after, Position through) {
        Position from = found.isEmpty()
                ? after
                : Position.max(after, found.get(found.size() - 1).last());
        if (!through.isAfter(from) || Slice.jsonBytes(found) > BYTES_MAX) {
            return Future.succeededFuture();
        }
        // These events count as archived, and LiveMerge would skip them. So pretend that no ordinal is archived.
        List<OrdinalSet> none = Collections.nCopies(fold.stream.stripes(), new OrdinalSet());
        return new LiveMerge(reader, fold.stream, none, from, through)
                .read()
                .compose(slices -> found.addAll(slices) ? read(from, through) : Future.succeededFuture());
    }
}
