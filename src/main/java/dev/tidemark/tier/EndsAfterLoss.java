package dev.tidemark.tier;

import dev.tidemark.event.id.Position;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The position at which each stream ended in the tier, when a shard's new owner listed it. These <i>ends</i> identify
 * the <i>late</i> segments: uploads of an earlier owner that arrive after that listing. All readers of the tier ignore
 * them.
 *
 * <p>For example, the tier has a stream up to ordinal 100 when the new owner lists it, and Redis has lost 101 to 120.
 * The new owner continues after 100, and gives those ordinals to other events. If the old owner's segment with 101 to
 * 120 then arrives, it contradicts the new owner's. It ends above the stored end, and so is ignored.
 *
 * <p>The ends are the content of a claim ({@link TierOwner#storeEnds}). The keys are digests of the streams' folder
 * names, because a claim outlives deleted streams.
 *
 * <pre>
 * {"ends":{"5f0c…":"1790000000123-4","9b21…":"1790000000200-0"},"all":false,"digest":"77d3…"}
 * </pre>
 *
 * @param epoch number of that claim. Only a segment that was stored under a lower number can be late
 * @param ofAllFolders true if a stream that the listing lacked counts as empty, so that all its segments are late. With
 *     false none are, and an operator can put a missing folder back
 * @param stillLate the digests of the segments that were late before this claim, in the optional field "late". Such a
 *     segment may stay in the tier, and the stream's end has passed it by now
 */
record EndsAfterLoss(long epoch, Map<String, Position> ends, boolean ofAllFolders, Set<String> stillLate) {
    static final EndsAfterLoss NONE = new EndsAfterLoss(0, Map.of(), false, Set.of());

    /** The content of a claim with the ends in a listing, and with the segments that it has left out. */
    static String format(TierListing listing, boolean ofAllFolders, List<ObjectStore.Stored> late) {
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
        JsonObject claim = JsonObject.of("ends", json, "all", ofAllFolders, "digest", digest(json.encode()));
        if (!late.isEmpty()) {
            claim.put(
                    "late",
                    new JsonArray(late.stream().map(EndsAfterLoss::digestOf).toList()));
        }
        return claim.encode() + "\n";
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
            Set<String> stillLate = claim.getValue("late") instanceof JsonArray digests
                    ? digests.stream().map(String::valueOf).collect(Collectors.toSet())
                    : Set.of();
            // A claim without the field "all" counts as true.
            return new EndsAfterLoss(epoch, ends, !Boolean.FALSE.equals(claim.getValue("all")), stillLate);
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
                && (range.through()
                                .isAfter(ends.getOrDefault(
                                        key(object, "/log/"), ofAllFolders ? Position.ZERO : Position.MAX))
                        || (!stillLate.isEmpty() && stillLate.contains(digestOf(object))));
    }

    /** The digest of a segment's name without the stamp, which a sweep changes. */
    private static String digestOf(ObjectStore.Stored segment) {
        return digest(segment.name().replaceFirst("(_\\d{10})(_\\d+)?\\.seg$", "$1"));
    }

    /**
     * The range of a segment; null for other objects, and for segments of the shared queue. The queue needs no end
     * here. Once the new owner has uploaded to it, {@code SegmentChain} uses only the segments that this owner has
     * continued from.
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
