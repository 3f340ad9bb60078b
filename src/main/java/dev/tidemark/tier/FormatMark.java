package dev.tidemark.tier;

import dev.tidemark.event.StoredFormat;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The marker objects that record the {@link StoredFormat} of a tier or a backup, and keep older versions from using it.
 * A version that knows these markers refuses a format that is too new. But the first release knew no markers. So each
 * format has three, and each is disguised as an object that the first release must read, and can't accept:
 *
 * <pre>
 * owner/needs-a-newer-version_format-2
 *     looks like the claim of a later owner, so an older server doesn't upload
 * s/!needs-a-newer-version/format-2/stream/mark.json
 *     looks like a stream's record that can't be used, so an older server neither restores nor adds to a backup
 * cluster/needs-a-newer-version_format-2
 *     looks like the claim of another cluster, so an older node doesn't join, whatever Redis holds
 * </pre>
 *
 * <p>A cluster marks the top of its tier, and the folder of each shard in it. Calls block.
 */
public final class FormatMark {
    private static final String NEEDS = "needs-a-newer-version";
    private static final Pattern NAME =
            Pattern.compile("(?:(?:owner|cluster)/" + NEEDS + "_|s/!" + NEEDS + "/)format-(\\d{1,9})(?:/.*)?");

    private FormatMark() {}

    /**
     * Marks a store with today's format, unless it has that mark. The call must return before events are stored.
     *
     * @param scratch a file that may be written and removed
     * @throws IOException also if the store has a newer format
     */
    public static void mark(ObjectStore store, Path scratch) throws IOException {
        markCluster(store, 0, scratch);
    }

    /**
     * Like {@link #mark}, for a cluster's tier. The shards' folders come first, so that a paused node of an older
     * release can't take a shard back. The mark at the top then shows that all others are there.
     */
    public static void markCluster(ObjectStore tier, int shards, Path scratch) throws IOException {
        if (of(tier) < StoredFormat.newest()) {
            for (int shard = 0; shard < shards; shard++) {
                write(tier, ClusterTier.folder(shard) + "/", StoredFormat.newest(), scratch);
            }
            write(tier, "", StoredFormat.newest(), scratch);
        }
    }

    /** Writes the three markers of a format. The folder's name is empty, or ends with a slash. */
    public static void write(ObjectStore store, String folder, int format, Path scratch) throws IOException {
        String mark = "format-" + format;
        // One text serves all three places, so it has the fields that an old release expects in each.
        String text = "{\"format\":" + format + ",\"id\":\"" + mark + "\",\"name\":\"" + NEEDS
                + "\",\"shards\":0,\"redis\":\"" + mark + "\"}\n";
        store.putText(folder + "owner/" + NEEDS + "_" + mark, text, scratch);
        store.putText(folder + "s/!" + NEEDS + "/" + mark + "/stream/mark.json", text, scratch);
        store.putText(folder + "cluster/" + NEEDS + "_" + mark, text, scratch);
    }

    /**
     * The format of a store, according to the marker that {@link #write} stores last.
     *
     * @throws IOException if this version doesn't read it
     */
    public static int of(ObjectStore store) throws IOException {
        return readable(formatOf(store.list("cluster/")));
    }

    /** Throws if a store has a format that this version doesn't read. */
    public static void check(ObjectStore store) throws IOException {
        int unused = of(store);
    }

    private static int readable(int format) throws IOException {
        if (format > StoredFormat.newest()) {
            throw new IOException(StoredFormat.refusal("the copy", format));
        }
        return format;
    }

    /** True for the name of a format marker, at the top of a store or in one of its folders. */
    public static boolean isMark(String name) {
        return NAME.matcher(name).matches()
                || NAME.matcher(name.substring(name.indexOf('/') + 1)).matches();
    }

    /** True if a listing has the marker of a format that this version doesn't read. */
    static boolean isTooNew(List<ObjectStore.Stored> listing) {
        return formatOf(listing) > StoredFormat.newest();
    }

    /** The newest format that has a marker in a listing; 1 if there is no marker. */
    private static int formatOf(List<ObjectStore.Stored> listing) {
        return listing.stream()
                .map(object -> NAME.matcher(object.name()))
                .filter(Matcher::matches)
                .mapToInt(mark -> Integer.parseInt(mark.group(1)))
                .reduce(1, Math::max);
    }

    /**
     * A listing without its format markers.
     *
     * @throws IOException if a marker names a format that this version doesn't read
     */
    public static List<ObjectStore.Stored> checked(List<ObjectStore.Stored> listing) throws IOException {
        // Throws if the format is too new.
        var unused = readable(formatOf(listing));
        return listing.stream()
                .filter(object -> !NAME.matcher(object.name()).matches())
                .toList();
    }
}
