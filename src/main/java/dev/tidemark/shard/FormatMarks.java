package dev.tidemark.shard;

import dev.tidemark.catalog.FormatGate;
import dev.tidemark.event.id.Problem;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.KeyedSerializer;
import dev.tidemark.tier.sync.TierStart;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.util.concurrent.Executors;

/**
 * Begins stored formats: writes a format's marker before data of that format is written. Each process writes a marker
 * only once.
 */
public final class FormatMarks implements FormatGate {
    /** The locations that get the markers. A call blocks, and only one runs at a time. */
    public interface Places {
        /** @throws Problem if the format can't begin yet */
        void mark(int format) throws IOException;
    }

    private final Vertx vertx;
    private final Places places;
    private final KeyedSerializer<Places> oneAtATime;
    /** The highest format that is known to be marked. Format 1 needs no marker. */
    private volatile int marked = 1;

    public FormatMarks(Vertx vertx, Places places) {
        this.vertx = vertx;
        this.places = places;
        oneAtATime = new KeyedSerializer<>(CallerContext.of(vertx));
    }

    @Override
    public Future<Void> begin(int format) {
        return format <= marked
                ? Future.succeededFuture()
                : oneAtATime
                        .run(places, () -> TierStart.onWorker(vertx, Executors.callable(() -> mark(format))))
                        .mapEmpty();
    }

    private void mark(int format) {
        try {
            if (format > marked) {
                places.mark(format);
                marked = format;
            }
        } catch (IOException e) {
            throw Problem.unavailable(
                            Problem.Stored.NO,
                            "format " + format + " of stored data can't be begun now: " + e.getMessage())
                    .causedBy(e);
        }
    }
}
