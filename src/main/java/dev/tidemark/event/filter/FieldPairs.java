package dev.tidemark.event.filter;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Fields;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.Generation;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/**
 * Recognizes the payloads with the {@link Fields} of a Redis entry. Those are an array of pairs if a name repeats or anything is binary,
 * and a path's name then finds its pair. No other array has names.
 */
public final class FieldPairs {
    /** Upper bound of the bytes before {@code data} in a collection's copy. */
    private static final int HEAD_BYTES_MAX = 2_048;

    /** The text before the payload in a collection's copy of an event that has Redis's id, or the type of fields. */
    private static final Pattern HEAD_OF_COPY =
            Pattern.compile("\\{\"stream\":\"(?:[^\"\\\\]++|\\\\.)*+\",\"generation\":\"\\w++\",\"id\":\""
                    + "(?:\\d++-[^{\\[]*|[^{\\[]*\"content_type\":\"" + Pattern.quote(ContentType.FIELDS)
                    + "\"(?:,\"late\":true)?),\"data\":");

    private FieldPairs() {}

    /** The type by which paths are evaluated. Adopted events have fields, although they are stored as plain JSON. */
    public static String typeIn(Generation stream, String stored) {
        return stream.isAdopted() && stored.equals(ContentType.JSON) ? ContentType.FIELDS : stored;
    }

    /** {@link #typeIn} for an event of a chunk. */
    public static String typeOf(Chunk chunk, int index) {
        return typeIn(chunk.generation(), chunk.type(index));
    }

    /** True if the payload that begins at {@code from} is a collection's copy whose fields begin at {@code start}. */
    static boolean areCopiedAt(byte[] json, int from, int start) {
        return start - from <= HEAD_BYTES_MAX
                && HEAD_OF_COPY
                        .matcher(new String(json, from, start - from, StandardCharsets.ISO_8859_1))
                        .matches();
    }
}
