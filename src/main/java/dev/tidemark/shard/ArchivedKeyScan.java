package dev.tidemark.shard;

import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.ArchivedKeys;
import dev.tidemark.runtime.Workers;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Reads the keys of archived events page by page, wherever they are. Events that are damaged or gone are passed over. */
record ArchivedKeyScan(Function<LiveStream, ArchiveReader> archives, Workers workers) implements ArchivedKeys {
    private static final int PAGE_EVENTS = 16_384;
    private static final int PAGE_BYTES = 2 << 20;

    @Override
    public Future<Void> scan(LiveStream stream, Position after, Consumer<StoredRequest> to) {
        return workers.<@Nullable Position>call(() -> page(archives.apply(stream), after, to))
                .compose(next -> next == null ? Future.succeededFuture() : scan(stream, next, to));
    }

    /** Returns the position after which the next page begins; null at the end. */
    private static @Nullable Position page(ArchiveReader archive, Position after, Consumer<StoredRequest> to) {
        ArchivePage page = archive.read(after, Position.MAX, PAGE_EVENTS, PAGE_BYTES);
        Chunk events = page.events();
        for (int i = 0; i < events.count(); i++) {
            StoredRequest request = StoredRequest.of(events.position(i), events.entry(i), events.extras(i));
            if (request != null && request.isKey()) {
                to.accept(request);
            }
        }
        Position last = events.count() == 0
                ? page.gaps().stream().map(Gap::to).reduce(after, Position::max)
                : events.position(events.count() - 1);
        return page.more() && last.isAfter(after) ? last : null;
    }
}
