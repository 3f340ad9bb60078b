package dev.tidemark.tier;

import dev.tidemark.event.id.StreamId;
import java.io.IOException;
import java.util.Collection;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * The objects <code>deleted/&lt;stream&gt;/&lt;generation&gt;/tombstone</code> in the tier of a shard. They stay for good, because a Redis that
 * comes back from an older copy names deleted streams again. Nothing lists them all, so their number slows no start down.
 */
public final class Tombstones {
    private static final String ROOT = "deleted/";

    private Tombstones() {}

    static String nameOf(StreamId stream) {
        return folderOf(stream) + "tombstone";
    }

    private static String folderOf(StreamId stream) {
        return ROOT + StreamObjects.of(stream).folder().substring(StreamObjects.ROOT.length());
    }

    /** Those of some streams that have a tombstone. One request for each. Blocks. */
    public static Set<StreamId> among(Collection<StreamId> streams, ObjectStore store) throws IOException {
        Set<StreamId> deleted = new HashSet<>();
        SideBySide.run(
                streams,
                stream -> store.list(folderOf(stream)).isEmpty() ? Optional.<StreamId>empty() : Optional.of(stream),
                found -> found.ifPresent(deleted::add));
        return deleted;
    }
}
