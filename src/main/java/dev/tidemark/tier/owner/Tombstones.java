package dev.tidemark.tier.owner;

import dev.tidemark.catalog.RecentDeletions;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.runtime.Clock;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.ParallelRequests;
import dev.tidemark.tier.StreamObjects;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Objects in the tier that record the deletions of a cluster's streams. After a failover, Redis may be back at an older
 * state, and list a deleted stream again. The stream's other objects are gone by then, so the next owner would take it
 * for a new stream that wasn't uploaded yet. Its tombstone here shows that it is deleted:
 *
 * <pre>
 * deleted/&lt;stream&gt;/&lt;generation&gt;/tombstone-&lt;time of the deletion, Unix ms&gt;
 * </pre>
 *
 * <p>A start looks up single streams, so many tombstones don't slow it down. Calls block; one thread, except for
 * {@link #add}.
 *
 * <p>A <i>sweep</i> is here the removal of old tombstones, and has nothing to do with erasures.
 */
public final class Tombstones {
    public static final String ROOT = "deleted/";
    private static final String NAME = "tombstone";
    private static final Pattern TIMED = Pattern.compile(".*/" + NAME + "-(\\d{1,18})");
    /**
     * Longest time before an owner's first sweep. A shard may move more often than sweeps are due, and must still be
     * swept.
     */
    private static final long FIRST_SWEEP_MS = 600_000;

    private final ObjectStore store;
    private final TierWriter writer;
    private final TierDeletions deletions;
    private final Clock clock;

    /** Time of the last sweep, or of the start. */
    private long sweptNs;

    private boolean hasSwept;

    Tombstones(ObjectStore store, TierWriter writer, TierDeletions deletions, Clock clock) {
        this.store = store;
        this.writer = writer;
        this.deletions = deletions;
        this.clock = clock;
        sweptNs = clock.monotonicNs();
    }

    static String folderOf(StreamId stream) {
        return folderOf(StreamObjects.of(stream));
    }

    private static String folderOf(StreamObjects stream) {
        return ROOT + stream.folder().substring(StreamObjects.ROOT.length());
    }

    /**
     * True if the tier has a tombstone of a stream.
     *
     * @param sinceMs earlier deletions don't count
     */
    static boolean has(ObjectStore store, StreamId stream, long sinceMs) throws IOException {
        return has(store, StreamObjects.of(stream), sinceMs);
    }

    static boolean has(ObjectStore store, StreamObjects stream, long sinceMs) throws IOException {
        return store.list(folderOf(stream)).stream().anyMatch(object -> timeOf(object) >= sinceMs);
    }

    /** The time of each stream's newest tombstone, by {@link #folderOf(StreamId)}. */
    static Map<String, Long> all(ObjectStore store) throws IOException {
        return store.list(ROOT).stream()
                .collect(Collectors.toMap(
                        object -> object.name().replaceFirst("[^/]*$", ""), Tombstones::timeOf, Math::max));
    }

    /** The {@link RecentDeletions#keyOf keys} of the streams that were deleted last, oldest first. */
    List<Long> lastKeys() throws IOException {
        Map<String, Long> all = all(store);
        return all.entrySet().stream()
                .sorted(Map.Entry.<String, Long>comparingByValue().thenComparing(Map.Entry.comparingByKey()))
                .skip(Math.max(0, all.size() - RecentDeletions.NAMES_MAX))
                .map(deleted ->
                        new StreamObjects(StreamObjects.ROOT + deleted.getKey().substring(ROOT.length())))
                .map(stream -> RecentDeletions.keyOf(stream.diskFolder().replaceFirst("/.*", "")))
                .toList();
    }

    /** A tombstone of an older release has no time in its name, and always counts. */
    private static long timeOf(ObjectStore.Stored tombstone) {
        Matcher timed = TIMED.matcher(tombstone.name());
        return timed.matches() ? Long.parseLong(timed.group(1)) : Long.MAX_VALUE;
    }

    void add(StreamId stream) throws IOException {
        add(folderOf(stream));
    }

    private void add(String folder) throws IOException {
        writer.putText(folder + NAME + "-" + clock.wallMs(), "{}\n");
    }

    /**
     * Queues the tombstones that are older than {@code keptMs} for deletion. Does nothing until a quarter of that time
     * has passed since the last sweep, or while the clock can't be trusted. A tombstone of an older release has no
     * time, and gets the present one.
     *
     * <p>A tombstone stays until a listing shows nothing of its stream, because a paused owner's upload may arrive late.
     * Such objects are queued for deletion.
     *
     * @param isKnown true for a stream that this owner has, or is removing
     */
    void sweepIfDue(long keptMs, Predicate<StreamObjects> isKnown) throws IOException {
        long pauseMs = hasSwept ? keptMs / 4 : Math.min(keptMs / 4, FIRST_SWEEP_MS);
        if ((clock.monotonicNs() - sweptNs) / 1_000_000 < pauseMs
                || !clock.trouble().isEmpty()) {
            return;
        }
        sweptNs = clock.monotonicNs();
        hasSwept = true;
        List<String> untimed = new ArrayList<>();
        Map<String, List<String>> due = new LinkedHashMap<>();
        for (ObjectStore.Stored object : store.list(ROOT)) {
            Matcher timed = TIMED.matcher(object.name());
            if (timed.matches() && clock.retentionMs() - Long.parseLong(timed.group(1)) >= keptMs) {
                due.computeIfAbsent(StreamObjects.folderOf(object.name()), folder -> new ArrayList<>())
                        .add(object.name());
            } else if (object.name().endsWith("/" + NAME)) {
                untimed.add(object.name());
            }
        }
        if (!due.isEmpty()) {
            deleteUnlessNeeded(due, isKnown);
        }
        // Replace each tombstone without a time: store one with the present time, and then delete the old one.
        ParallelRequests.run(
                store,
                untimed,
                name -> {
                    add(StreamObjects.folderOf(name));
                    return name;
                },
                deletions::soon);
    }

    /** @param due the names of old tombstones, by their folders */
    private void deleteUnlessNeeded(Map<String, List<String>> due, Predicate<StreamObjects> isKnown)
            throws IOException {
        Set<String> needed = new HashSet<>();
        for (ObjectStore.Stored object : store.list(StreamObjects.ROOT)) {
            StreamObjects stream = StreamObjects.owning(object.name());
            if (stream != null && due.containsKey(folderOf(stream))) {
                needed.add(folderOf(stream));
                if (!isKnown.test(stream)) {
                    deletions.soon(object.name());
                }
            }
        }
        due.keySet().removeAll(needed);
        due.values().forEach(tombstones -> tombstones.forEach(deletions::soon));
    }
}
