package dev.tidemark.search;

import dev.tidemark.event.CopyHead;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.filter.Filter;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.View;
import io.vertx.core.Future;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Explains why a filter for a source finds nothing in a collection, whose copies have the payload in {@code data}. */
public final class CopyPaths {
    /** The members of a collection's events. */
    private static final Set<String> MEMBERS = Set.of(
            "stream",
            "generation",
            "id",
            "cursor",
            "at",
            "time",
            "late",
            "content_type",
            "headers",
            "data",
            "text",
            "base64",
            "finish",
            "erased",
            "omitted",
            "gap",
            "ended",
            "deleted");

    /** The newest events may be notices, which don't look like copies. */
    private static final int SAMPLE_EVENTS = 10;

    private static final Filter ANY_HEADER = Filter.parse("header('type')");

    private CopyPaths() {}

    /** A hint if the stream is a collection, and no copy can have one of some paths; otherwise null. Never fails. */
    public static Future<@Nullable String> hint(Reads reads, StreamName name, Stream<String> firstNames) {
        String foreign =
                firstNames.filter(first -> !MEMBERS.contains(first)).findFirst().orElse(null);
        if (foreign == null || reads.collected(name, 0) == null) {
            return Future.succeededFuture();
        }
        String hint = "no copy in a collection has the member '" + Problem.quote(foreign)
                + "'; the source's payload is in @.data, so write @.data." + Problem.quote(foreign);
        return reads.asStored()
                .tail(name, SAMPLE_EVENTS, View.LIVE, 1 << 16)
                .<@Nullable String>map(tail -> tail.events().stream().anyMatch(CopyPaths::hasCopy) ? hint : null)
                .otherwiseEmpty();
    }

    /**
     * Fails if the stream is a collection, in which {@code header()} would never find anything. Only its owner may know
     * that, so this starts a read with such a filter. Other failures are left to the read itself.
     *
     * @param parameter the parameter that has {@code header()}; null if there is none
     */
    static Future<Void> refuseHeader(Reads reads, StreamName name, @Nullable String parameter) {
        return parameter == null
                ? Future.succeededFuture()
                : reads.asStored()
                        .scan(name, ReadRequest.newest(1, View.LIVE).thinnedBy(ANY_HEADER))
                        .transform(tried ->
                                tried.cause() instanceof Problem problem && problem.kind() == Problem.Kind.BAD_REQUEST
                                        ? Future.failedFuture(Filter.headersOfCollection(parameter))
                                        : Future.succeededFuture());
    }

    private static boolean hasCopy(Slice slice) {
        Chunk chunk = slice.chunk();
        return IntStream.range(slice.from(), slice.to())
                .anyMatch(i -> CopyHead.cursorOf(chunk.slab(), chunk.payloadStart(i), chunk.payloadLength(i)) != null);
    }
}
