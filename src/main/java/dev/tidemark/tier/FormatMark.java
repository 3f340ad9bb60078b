package dev.tidemark.tier;

import dev.tidemark.event.StoredFormat;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Tells the {@link StoredFormat} of a tier or a backup. The first release knew no such mark, so each object lies where that release must read
 * it, and can't:
 *
 * <pre>
 * owner/needs-a-newer-version_format-2                 the newest claim: no older server becomes the owner, or stays it
 * s/!needs-a-newer-version/format-2/stream/mark.json   a stream's record: no older server restores, or adds to a backup
 * cluster/needs-a-newer-version_format-2               another cluster's claim: no older node joins, whatever Redis holds
 * </pre>
 *
 * A cluster marks its tier, and the folder of each shard in it. Calls block.
 */
public final class FormatMark {
    private static final String NEEDS = "needs-a-newer-version";
    private static final Pattern NAME =
            Pattern.compile("(?:(?:owner|cluster)/" + NEEDS + "_|s/!" + NEEDS + "/)format-(\\d{1,9})(?:/.*)?");

    private FormatMark() {}

    /**
     * Marks a store. Must have returned before anything is stored in that format.
     *
     * @param data a directory in which a file may be written and removed
     */
    public static void write(ObjectStore store, int format, Path data) throws IOException {
        Path scratch = data.resolve("format.part");
        String mark = "format-" + format;
        String text = "{\"format\":" + format + ",\"id\":\"" + mark + "\",\"name\":\"" + NEEDS
                + "\",\"shards\":0,\"redis\":\"" + mark + "\"}\n";
        store.putText("owner/" + NEEDS + "_" + mark, text, scratch);
        store.putText("s/!" + NEEDS + "/" + mark + "/stream/mark.json", text, scratch);
        store.putText("cluster/" + NEEDS + "_" + mark, text, scratch);
    }

    /** The format of a cluster's tier, by the mark that {@link #write} makes last. */
    public static int ofCluster(ObjectStore store) throws IOException {
        return formatOf(store.list("cluster/"));
    }

    /** The newest format that a listing has a mark of. */
    static int formatOf(List<ObjectStore.Stored> listing) {
        return listing.stream()
                .map(object -> NAME.matcher(object.name()))
                .filter(Matcher::matches)
                .mapToInt(mark -> Integer.parseInt(mark.group(1)))
                .reduce(1, Math::max);
    }

    /**
     * A listing without its marks.
     *
     * @throws IOException if a mark names a format that this version doesn't read
     */
    public static List<ObjectStore.Stored> checked(List<ObjectStore.Stored> listing) throws IOException {
        int format = formatOf(listing);
        if (format > StoredFormat.newest()) {
            throw new IOException(StoredFormat.refusal("the copy", format));
        }
        return listing.stream()
                .filter(object -> !NAME.matcher(object.name()).matches())
                .toList();
    }
}
