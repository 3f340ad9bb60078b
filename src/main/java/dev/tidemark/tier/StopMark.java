package dev.tidemark.tier;

import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.event.id.StreamId;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The marker of a clean stop. It states that the tier has every event that a server acknowledged, and that the server
 * accepts no more. The marker is the content of a last claim ({@link TierOwner#markCleanStop}). So the claim of any next owner
 * invalidates it, even if that owner's version knows no markers.
 *
 * <pre>
 * {"ends":"0b1f…","reservation":"{\"format\":1,\"high_ms\":…}"}
 * </pre>
 *
 * @param ends digest of the ends of all archives. A start trusts the marker only if the archives that it has restored end in the same way.
 * @param reservation the text of the server's reservation of ids
 */
public record StopMark(String ends, String reservation) {
    public static StopMark of(Map<StreamId, ArchiveCount> archives, String reservation) {
        return new StopMark(digest(archives), reservation);
    }

    /** True if these are exactly the archives of the server that stopped, with the same ends. */
    public boolean isOf(Map<StreamId, ArchiveCount> archives) {
        return ends.equals(digest(archives));
    }

    private static String digest(Map<StreamId, ArchiveCount> archives) {
        String lines = archives.entrySet().stream()
                .map(archive -> StreamObjects.of(archive.getKey()).folder() + " "
                        + archive.getValue().watermark().entryId() + " "
                        + lost(archive.getKey(), archive.getValue()))
                .sorted()
                .collect(Collectors.joining("\n"));
        return UUID.nameUUIDFromBytes(lines.getBytes(StandardCharsets.UTF_8)).toString();
    }

    /**
     * The number of lost events for the digest. An adopted stream counts as 0. A loss at its end is stored in its
     * record, and not in its segments, so a restored archive might have another number than the original.
     */
    private static long lost(StreamId stream, ArchiveCount count) {
        return stream.generation().isAdopted() ? 0 : count.lost();
    }

    /** The content of the claim. */
    public String format() {
        return new JsonObject()
                        .put("ends", ends)
                        .put("reservation", reservation)
                        .encode()
                + "\n";
    }

    /** Parses the content of a claim; null if the text is damaged. */
    static @Nullable StopMark parse(String text) {
        try {
            JsonObject json = new JsonObject(text);
            return json.getValue("ends") instanceof String ends
                            && json.getValue("reservation") instanceof String reservation
                    ? new StopMark(ends, reservation)
                    : null;
        } catch (DecodeException e) {
            return null;
        }
    }
}
