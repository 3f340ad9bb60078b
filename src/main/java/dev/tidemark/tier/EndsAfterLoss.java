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
 * The last position of each stream in the tier, as a shard's new owner has listed it. If Redis has lost events, that
 * owner numbers new events from there. An upload of the previous owner may still arrive, with other events under the
 * same ordinals. These ends identify such a segment, so that all readers of the tier ignore it.
 *
 * <p>The ends are stored in a claim ({@link TierOwner#storeEnds}). The keys are digests of the folders' names, because a
 * claim outlives deleted streams.
 *
 * <pre>
 * {"ends":{"5f0c…":"1790000000123-4","9b21…":"1790000000200-0"},"all":false,"digest":"77d3…"}
 * </pre>
 *
 * <p>For example, the tier has a stream up to ordinal 100 when the new owner lists it, and Redis has lost 101 to 120.
 * The new owner numbers its own events from there. If the old owner's segment with 101 to 120 then arrives, it ends
 * above the stored end, and is ignored.
 *
 * @param epoch number of that claim; it limits the segments of all earlier ones
 * @param ofAllFolders true if a folder that the listing lacked counts as empty. Otherwise an operator can put a missing folder back
 */
record EndsAfterLoss(long epoch, Map<String, Position> ends, boolean ofAllFolders) {
    static final EndsAfterLoss NONE = new EndsAfterLoss(0, Map.of(), false);

    /** The content of a claim with the ends in a listing. */
    static String format(TierListing listing, boolean ofAllFolders) {
        Map<String, Position> ends = new TreeMap<>();
        for (ObjectStore.Stored object : listing.objects()) {
            StreamObjects.Range range = rangeOf(object);
            if (range != null) {
                ends.merge(key(object, "/log/"), range.through(), Position::max);
            } else if (StreamObjects.isRecord(object.name()) && object.name().contains("/stream/")) {
                // A stream with a record and without segments ends at zero.
                ends.putIfAbsent(key(object, "/stream/"), Position.ZERO);
            }
        }
        JsonObject json = new JsonObject();
        ends.forEach((key, end) -> json.put(key, end.entryId()));
        return JsonObject.of("ends", json, "all", ofAllFolders, "digest", digest(json.encode()))
                        .encode() + "\n";
    }

    /** Parses a claim. Returns {@link #NONE} if the text is damaged, because a wrong end would drop segments. */
    static EndsAfterLoss parse(long epoch, String text) {
        Map<String, Position> ends = new TreeMap<>();
        try {
            JsonObject claim = new JsonObject(text);
            if (!(claim.getValue("ends") instanceof JsonObject json)
                    || (claim.containsKey("digest") && !digest(json.encode()).equals(claim.getValue("digest")))) {
                return NONE;
            }
            for (Map.Entry<String, Object> entry : json) {
                Position end = Position.parseOrNull(String.valueOf(entry.getValue()));
                if (end == null) {
                    return NONE;
                }
                ends.put(entry.getKey(), end);
            }
            // A claim without the field "all" counts as true.
            return new EndsAfterLoss(epoch, ends, !Boolean.FALSE.equals(claim.getValue("all")));
        } catch (DecodeException damaged) {
            return NONE;
        }
    }

    /** True for a segment of an earlier owner that the listing didn't have. */
    boolean isLate(ObjectStore.Stored object) {
        StreamObjects.Range range = epoch == 0 ? null : rangeOf(object);
        // Segments without an owner's epoch, and those of this claim's owner or later ones, are never late. For a
        // stream without a stored end, ofAllFolders decides: ZERO makes all its segments late, and MAX none.
        return range != null
                && range.epoch() != StreamObjects.EPOCH
                && range.epoch() < epoch
                && range.through()
                        .isAfter(ends.getOrDefault(key(object, "/log/"), ofAllFolders ? Position.ZERO : Position.MAX));
    }

    /**
     * The range of a segment; null for other objects, and for segments of the shared queue. The queue needs no end
     * here, because each owner's first upload shuts out its late segments.
     */
    private static StreamObjects.@Nullable Range rangeOf(ObjectStore.Stored object) {
        return StreamObjects.isOfQueue(object.name()) ? null : StreamObjects.Range.of(object.name());
    }

    /**
     * The digest of the folder of an object's stream.
     *
     * @param inner the subfolder that has the object, such as {@code /log/}
     */
    private static String key(ObjectStore.Stored object, String inner) {
        return digest(object.name().substring(0, object.name().lastIndexOf(inner)));
    }

    private static String digest(String text) {
        return UUID.nameUUIDFromBytes(text.getBytes(StandardCharsets.UTF_8)).toString();
    }
}
