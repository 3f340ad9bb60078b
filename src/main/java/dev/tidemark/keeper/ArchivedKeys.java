package dev.tidemark.keeper;

import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.runtime.Workers;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Finds the idempotency keys in a stream's archived events, for a keeper that needs more than a checkpoint has. */
@FunctionalInterface
public interface ArchivedKeys {
    /**
     * Passes on the keys of the events above a position, up to the watermark, oldest first. Any thread.
     *
     * @param to runs on workers, one call at a time. If it throws, the scan fails
     */
    Future<Void> scan(LiveStream stream, Position after, Consumer<StoredRequest> to);

    /** Reads archives page by page. Events that are damaged or gone are passed over. */
    static ArchivedKeys of(Function<LiveStream, ArchiveReader> archives, Workers workers) {
        return new ArchivedKeys() {
            private static final int PAGE_EVENTS = 16_384;
            private static final int PAGE_BYTES = 2 << 20;

            @Override
            public Future<Void> scan(LiveStream stream, Position after, Consumer<StoredRequest> to) {
                return workers.<@Nullable Position>call(() -> page(archives.apply(stream), after, to))
                        .compose(next -> next == null ? Future.succeededFuture() : scan(stream, next, to));
            }

            /** Returns the position after which the next page begins; null at the end. */
            private @Nullable Position page(ArchiveReader archive, Position after, Consumer<StoredRequest> to) {
                ArchivePage page = archive.read(after, Position.MAX, PAGE_EVENTS, PAGE_BYTES);
                Chunk events = page.events();
                Position last = page.gaps().stream().map(Gap::to).reduce(after, Position::max);
                for (int i = 0; i < events.count(); i++) {
                    StoredRequest request = StoredRequest.of(events.position(i), events.entry(i), events.extras(i));
                    if (request != null && request.isKey()) {
                        to.accept(request);
                    }
                }
                last = events.count() == 0 ? last : events.position(events.count() - 1);
                return page.more() && last.isAfter(after) ? last : null;
            }
        };
    }
}
