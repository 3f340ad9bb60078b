package dev.tidemark.search;

import dev.tidemark.event.ReservedType;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.filter.KeyPath;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.Reads;
import dev.tidemark.read.View;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The parameter {@code newest_by} of a read, with the indexes that serve it.
 *
 * @param path a valid {@link KeyPath}, as it was written
 */
public record NewestBy(String path, KeyIndexes indexes) {
    public static final String PARAMETER = "newest_by";

    private static final int SAMPLE_EVENTS = 20;

    /** @throws Problem bad request, if the path is wrong */
    public NewestBy {
        var unused = KeyPath.parse(PARAMETER, path);
    }

    /** A hint if the path seems mistyped, because the stream's newest events have no key there; otherwise null. Never fails. */
    Future<@Nullable String> hint(Reads reads, StreamName name) {
        return reads.tail(name, SAMPLE_EVENTS, View.LIVE, 1 << 16)
                .<@Nullable String>map(tail -> lackKeys(tail.events())
                        ? "the stream's last events have no string, number or boolean at " + Problem.quote(path)
                                + "; events without a key are all delivered"
                        : null)
                .otherwiseEmpty();
    }

    private boolean lackKeys(List<Slice> events) {
        KeyPath keys = KeyPath.parse(path);
        boolean hasEvent = false;
        for (Slice slice : events) {
            for (int i = slice.from(); i < slice.to(); i++) {
                if (keys.exactKey(slice.chunk(), i) != null) {
                    return false;
                }
                hasEvent |= !ReservedType.is(slice.chunk().type(i));
            }
        }
        return hasEvent;
    }
}
