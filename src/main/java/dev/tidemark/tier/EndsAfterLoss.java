package dev.tidemark.tier;

import dev.tidemark.event.id.Position;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The ends of the streams in the tier, as a shard's owner listed them after Redis may have lost events. That owner numbers new events from
 * there. A segment of its predecessor may still be on its way, with other events under the same ordinals, and must never count.
 *
 * <p>The ends are the content of a claim ({@link TierOwner#fixEnds}). The keys are digests of folders, because a claim outlives deletions.
 *
 * <pre>
 * {"ends":{"5f0c…":"1790000000123-4","9b21…":"1790000000200-0"}}
 * </pre>
 *
 * @param epoch number of that claim; it limits the segments of all earlier ones
 */
record EndsAfterLoss(long epoch, Map<String, Position> ends) {
    static final EndsAfterLoss NONE = new EndsAfterLoss(0, Map.of());

    /** The content of the claim. */
    static String format(TierListing listing) {
        Map<String, Position> ends = new TreeMap<>();
        for (ObjectStore.Stored object : listing.objects()) {
            StreamObjects.Range range = rangeOf(object);
            if (range != null) {
                ends.merge(key(object), range.through(), Position::max);
            }
        }
        JsonObject json = new JsonObject();
        ends.forEach((key, end) -> json.put(key, end.entryId()));
        return new JsonObject().put("ends", json).encode() + "\n";
    }

    /** {@link #NONE} if the text is damaged, because a wrong end would drop segments. */
    static EndsAfterLoss parse(long epoch, String text) {
        Map<String, Position> ends = new TreeMap<>();
        try {
            if (!(new JsonObject(text).getValue("ends") instanceof JsonObject json)) {
                return NONE;
            }
            for (Map.Entry<String, Object> entry : json) {
                Position end = Position.parseOrNull(String.valueOf(entry.getValue()));
                if (end == null) {
                    return NONE;
                }
                ends.put(entry.getKey(), end);
            }
        } catch (DecodeException damaged) {
            return NONE;
        }
        return new EndsAfterLoss(epoch, ends);
    }

    /** True for a segment of an earlier owner that the listing didn't have. */
    boolean isLate(ObjectStore.Stored object) {
        StreamObjects.Range range = epoch == 0 ? null : rangeOf(object);
        return range != null
                && range.epoch() != StreamObjects.EPOCH
                && range.epoch() < epoch
                && range.through().isAfter(ends.getOrDefault(key(object), Position.ZERO));
    }

    /** Null unless the object is a segment of a folder. Each owner's first upload shuts out the late segments of the shared queue. */
    private static StreamObjects.@Nullable Range rangeOf(ObjectStore.Stored object) {
        return StreamObjects.isOfQueue(object.name()) ? null : StreamObjects.Range.of(object.name());
    }

    private static String key(ObjectStore.Stored segment) {
        String folder = segment.name().substring(0, segment.name().lastIndexOf("/log/"));
        return UUID.nameUUIDFromBytes(folder.getBytes(StandardCharsets.UTF_8)).toString();
    }
}
