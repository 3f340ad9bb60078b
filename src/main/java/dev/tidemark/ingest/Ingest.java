package dev.tidemark.ingest;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The writing side of the server: appends events, and creates and deletes streams. Called on any Vert.x context; futures complete on that
 * context and fail with a {@link dev.tidemark.event.id.Problem}.
 */
public interface Ingest extends Writes {
    /** Checks, parses and appends a body, all or nothing. */
    Future<AppendResult> append(AppendRequest request);

    /** The writes of the Durable Streams protocol to a stream of that name. */
    DurableWrites durable(StreamName name);

    /**
     * Lists streams in the order of their names, at most {@code limit}.
     *
     * @param prefixes beginnings of their names
     * @param after names up to this one are left out; empty for none
     */
    List<StreamInfo> streams(List<String> prefixes, String after, int limit);

    /** Lists only the streams whose names a test accepts. */
    default List<StreamInfo> streams(List<String> prefixes, String after, Predicate<String> wanted, int limit) {
        List<StreamInfo> found = new ArrayList<>();
        List<StreamInfo> page = streams(prefixes, after, Math.max(limit, 1_000));
        while (!page.isEmpty() && found.size() < limit) {
            page.stream()
                    .filter(stream -> wanted.test(stream.id().name().value()))
                    .limit(limit - found.size())
                    .forEach(found::add);
            page = streams(prefixes, page.get(page.size() - 1).id().name().value(), Math.max(limit, 1_000));
        }
        return found;
    }

    /** The stream of that name; fails with "not found" if there is none. */
    StreamInfo stream(StreamName name);

    /** Like {@link #stream}, but also queries the Redis that an adopted stream comes from. */
    default Future<StreamInfo> describe(StreamName name) {
        return Future.succeededFuture(stream(name));
    }

    /** The names of the collections that copy a stream; empty if there is no such stream here. */
    default List<String> collectionsOf(StreamName name) {
        return List.of();
    }

    /**
     * Creates a stream or merges settings into an existing one.
     *
     * @param settings by name, as written: strings, whole numbers, or null to reset
     */
    Future<Put> put(StreamName name, Map<String, @Nullable Object> settings);

    /**
     * Allows the trim of an adopted stream's entry that is too large for the archive.
     *
     * @param entry the id that Redis assigned
     */
    Future<Void> release(StreamName name, String entry);

    /** See {@link dev.tidemark.stream.GapImports#importGap}. Creates the stream, as an append does. */
    Future<Void> importGap(StreamName name, @Nullable Position from, @Nullable Position to);

    /**
     * The result of {@link #put}.
     *
     * @param stream the stream as it is now
     * @param created false if the stream was there already
     */
    record Put(StreamInfo stream, boolean created) {}
}
