package dev.tidemark.archive;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Headers;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.Gap;
import java.util.List;

/**
 * One page of an archive's events, in ascending order. That holds for a falling read too, whose pages come newest
 * first.
 *
 * @param events may be empty
 * @param gaps gaps in the part of the range that the page covers
 * @param more true if the range continues after the page (in a falling read: before the page), so that the caller must
 *     read another
 */
public record ArchivePage(Chunk events, List<Gap> gaps, boolean more) {
    public ArchivePage {
        gaps = List.copyOf(gaps);
    }

    /** Weight of an event towards {@code bytesMax} of a read: about the memory that the page takes for the event. */
    public static long weight(String type, int payloadLength) {
        long weight = 128L + type.length() + Headers.bytes(type) + payloadLength;
        return ContentType.isJson(type) ? weight : weight + 4L * payloadLength / 3;
    }
}
