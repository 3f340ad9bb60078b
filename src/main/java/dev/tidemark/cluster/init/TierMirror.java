package dev.tidemark.cluster.init;

import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.cluster.LocalShards;
import dev.tidemark.cluster.init.ClusterInit.Options;
import dev.tidemark.cluster.init.ClusterInit.Outcome;
import dev.tidemark.cluster.init.ClusterInit.Refused;
import dev.tidemark.tier.FormatMark;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.ObjectStore.Stored;
import dev.tidemark.tier.ParallelRequests;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Copies objects into a new cluster's tier, the <i>target</i>, for one run of {@link ClusterInit} or
 * {@link ClusterRestore}. The <i>source</i> is a single server's tier or a backup. Blocking I/O.
 *
 * <p>The caller first checks the target ({@link #readMarker}, {@link #checkTarget}), and writes an {@link InitMarker},
 * which keeps nodes from starting. {@link #run} then makes the shards' folders match a list of wanted objects. It skips
 * those that an earlier run has copied. These folders matter here:
 *
 * <pre>
 *   cluster/        the InitMarker; once a node has started, the claims that name the cluster
 *   shard-N/s/      the objects of a shard's streams
 *   shard-N/owner/  the claims of a shard's owners
 *   s/, owner/      the same in a single server's tier; a backup has s/ too
 * </pre>
 *
 * <p>Any of these may also have a {@link FormatMark}, an object that keeps older versions from using newer data.
 */
final class TierMirror {
    /**
     * An object above this size is large. Fewer of those are copied at a time, because they take more memory and disk.
     */
    private static final long LARGE_BYTES = 1 << 20;
    /** Maximum number of streams that a refusal names. */
    private static final int NAMES_MAX = 100;
    /** Progress is reported after every so many bytes, and after every {@link #PROGRESS_OBJECTS} objects. */
    private static final long PROGRESS_BYTES = 1L << 30;

    private static final int PROGRESS_OBJECTS = 5_000;

    private final ObjectStore source;
    private final ObjectStore target;
    private final Options options;
    private final Path scratch;
    private final Consumer<String> progress;

    private int copied;
    private long copiedBytes;
    private int removed;

    TierMirror(ObjectStore source, ObjectStore target, Options options, Path scratch, Consumer<String> progress) {
        this.source = source;
        this.target = target;
        this.options = options;
        this.scratch = scratch;
        this.progress = progress;
    }

    /** Reads the marker that an earlier run has left; null if there is none. Refuses a tier that a cluster has used. */
    @Nullable
    InitMarker readMarker() throws IOException {
        List<Stored> claims = withoutMarks("cluster/");
        if (claims.stream().anyMatch(claim -> !claim.name().equals(InitMarker.NAME))) {
            throw new Refused("tier.url: a cluster has used this tier already, and nothing can be added to it;"
                    + " copy to an empty tier.url, for a cluster with an empty Redis");
        }
        return claims.isEmpty() ? null : InitMarker.read(target, claims.get(0));
    }

    /** Refuses a tier that has anything but an earlier run's copy of the same source. */
    void checkTarget(@Nullable InitMarker before) throws IOException {
        if (before == null) {
            for (String used : List.of("owner/", "s/", "shard-")) {
                List<Stored> found = target.list(used);
                if (!found.isEmpty()) {
                    throw new Refused("tier.url isn't empty: it has "
                            + found.get(0).name() + "; the cluster needs a tier.url of its own");
                }
            }
        } else if (!before.source().equals(options.source())) {
            throw new Refused("tier.url has a copy of " + before.source()
                    + "; go on with that --from, or copy to an empty tier.url");
        } else if (!before.cluster().equals(options.cluster()) || before.shards() != options.shards()) {
            throw new Refused("tier.url has a copy for the cluster '" + before.cluster() + "' with " + before.shards()
                    + " shards; use that cluster.name and cluster.shards, or an empty tier.url");
        }
    }

    /** Refuses the copy if a cluster can't have some of the streams, and names those. */
    static void refuse(List<StreamRecord> records, Predicate<StreamRecord> unfit, String why) throws Refused {
        List<String> names = records.stream()
                .filter(unfit)
                .map(record -> record.id().name().value())
                .distinct()
                .toList();
        if (!names.isEmpty()) {
            int shown = Math.min(NAMES_MAX, names.size());
            throw new Refused(why
                    + String.join(", ", names.subList(0, shown))
                    + (shown == names.size() ? "" : ", and " + (names.size() - shown) + " more"));
        }
    }

    static String folder(int shard) {
        return LocalShards.folder(shard) + "/";
    }

    /**
     * Deletes the objects that aren't wanted any more, and copies the missing ones. Returns false if some have vanished
     * from the source meanwhile.
     *
     * @param wanted the source's objects, by the names that they get in the target
     * @param marker the marker that this run has written
     */
    boolean run(Map<String, Stored> wanted, InitMarker marker) throws IOException {
        List<Stored> there = withoutMarks("shard-");
        checkStill(marker);
        List<Stored> needless = there.stream()
                .filter(object -> !wanted.containsKey(object.name()))
                .toList();
        // Only the objects of streams count as removed, and not the claims that an earlier run has written.
        ParallelRequests.run(
                target,
                needless,
                object -> {
                    target.delete(object.name());
                    return object;
                },
                object -> removed += object.name().contains("/s/") ? 1 : 0);
        List<Map.Entry<String, Stored>> missing = missing(wanted, there);
        ParallelRequests.run(target, missing, one -> one.getValue().bytes() > LARGE_BYTES, this::copy, bytes -> {
            if (bytes >= 0) {
                // True if this object takes the total past a multiple of PROGRESS_BYTES.
                boolean passes = (copiedBytes + bytes) / PROGRESS_BYTES > copiedBytes / PROGRESS_BYTES;
                copied++;
                copiedBytes += bytes;
                if (passes || copied % PROGRESS_OBJECTS == 0) {
                    progress.accept(copied + " of " + missing.size() + " objects are copied");
                }
            }
        });
        return copied == missing.size();
    }

    /** Lists the wanted objects that the listing lacks, or has with another size. */
    private static List<Map.Entry<String, Stored>> missing(Map<String, Stored> wanted, List<Stored> listing) {
        Set<Stored> there = new HashSet<>(listing);
        return wanted.entrySet().stream()
                .filter(one ->
                        !there.contains(new Stored(one.getKey(), one.getValue().bytes())))
                .toList();
    }

    /** Copies one object, and returns its size; -1 if the object has vanished from the source. */
    private long copy(Map.Entry<String, Stored> one) throws IOException {
        Stored object = one.getValue();
        try {
            target.copy(source, object, one.getKey(), file());
            return object.bytes();
        } catch (IOException e) {
            // The failure is real if the source still lists the object.
            if (source.list(object.name()).contains(object)) {
                throw e;
            }
            return -1;
        }
    }

    void checkCopy(Map<String, Stored> wanted) throws IOException {
        List<Stored> there = withoutMarks("shard-");
        if (there.size() != wanted.size() || !missing(wanted, there).isEmpty()) {
            throw new IOException("tier.url doesn't list exactly what was copied there");
        }
    }

    /** Marks the target, which keeps out nodes that can't read the copy. */
    void markFormat() throws IOException {
        FormatMark.markCluster(target, options.shards(), file());
    }

    /** Lists the target's objects with a prefix, without the markers of stored formats. */
    private List<Stored> withoutMarks(String prefix) throws IOException {
        return target.list(prefix).stream()
                .filter(object -> !FormatMark.isMark(object.name()))
                .toList();
    }

    /**
     * Checks that the target still has this run's marker. Otherwise a node or another run has begun to use the tier.
     */
    void checkStill(InitMarker marker) throws IOException {
        if (!marker.equals(readMarker())) {
            throw new Refused("another `tidemark cluster init` works on tier.url; let it end, and run one more");
        }
    }

    void write(InitMarker marker) throws IOException {
        target.putText(InitMarker.NAME, marker.format(), file());
    }

    /** Returns a new path for a temporary file. */
    Path file() {
        return scratch.resolve(UUID.randomUUID() + ".part");
    }

    Outcome outcome(InitMarker.State state, int streams) {
        return new Outcome(state, streams, copied, copiedBytes, removed);
    }

    /**
     * Warns of each collection that becomes an ordinary stream. A collection has one member in each shard, so it can't
     * go on collecting with another number of shards.
     */
    void warnOfCollections(Stream<StreamRecord> records) {
        records.filter(record -> record.fixed().isCollection() && record.fixed().spread() != options.shards())
                .forEach(
                        record -> progress.accept(
                                "stream '" + record.id().name()
                                        + "' keeps its events, but loses the setting collect, because the number of shards changes; create a new collection"));
    }
}
