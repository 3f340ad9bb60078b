package dev.tidemark.tier.owner;

import dev.tidemark.event.id.StreamId;
import dev.tidemark.runtime.Clock;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.ParallelRequests;
import dev.tidemark.tier.StreamObjects;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The objects by which a shard's deletions outlast a Redis that comes back older:
 *
 * <pre>
 * deleted/&lt;stream&gt;/&lt;generation&gt;/tombstone-&lt;time of the deletion, Unix ms&gt;
 * </pre>
 *
 * A start looks up single streams, so many tombstones don't slow it down. Calls block; one thread, but for {@link #add}.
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
        return ROOT + StreamObjects.of(stream).folder().substring(StreamObjects.ROOT.length());
    }

    /**
     * True if the tier has a tombstone of a stream.
     *
     * @param sinceMs earlier deletions don't count
     */
    static boolean has(ObjectStore store, StreamId stream, long sinceMs) throws IOException {
        // A tombstone of an older release has no time in its name, and always counts.
        return store.list(folderOf(stream)).stream()
                .map(object -> TIMED.matcher(object.name()))
                .anyMatch(timed -> !timed.matches() || Long.parseLong(timed.group(1)) >= sinceMs);
    }

    void add(StreamId stream) throws IOException {
        add(folderOf(stream));
    }

    private void add(String folder) throws IOException {
        writer.putText(folder + NAME + "-" + clock.wallMs(), "{}\n");
    }

    /**
     * Queues old tombstones for deletion, four times within {@code keptMs}. Those of older releases have no time, and
     * get the present one.
     */
    void sweepIfDue(long keptMs) throws IOException {
        long pauseMs = hasSwept ? keptMs / 4 : Math.min(keptMs / 4, FIRST_SWEEP_MS);
        if ((clock.monotonicNs() - sweptNs) / 1_000_000 < pauseMs
                || !clock.trouble().isEmpty()) {
            return;
        }
        sweptNs = clock.monotonicNs();
        hasSwept = true;
        List<String> untimed = new ArrayList<>();
        for (ObjectStore.Stored object : store.list(ROOT)) {
            Matcher timed = TIMED.matcher(object.name());
            if (timed.matches() && clock.retentionMs() - Long.parseLong(timed.group(1)) >= keptMs) {
                deletions.soon(object.name());
            } else if (object.name().endsWith("/" + NAME)) {
                untimed.add(object.name());
            }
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
}
