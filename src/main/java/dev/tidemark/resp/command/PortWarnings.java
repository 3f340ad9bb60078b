package dev.tidemark.resp.command;

import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.Warnings;
import dev.tidemark.runtime.Clock;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;

/** Counts and warns of cases in which Redis clients don't get what they expect. One for the process; thread-safe. */
public final class PortWarnings {
    /** Time for which a refusal is remembered, and a warning lasts. */
    private static final long KEPT_MS = 60_000;

    private static final int READS_MAX = 1_000;

    private final Clock clock;
    private final Warnings stuck;
    private final Warnings trims;
    private final LongAdder gapErrors = new LongAdder();

    /** The time of each read's last refusal, oldest first. Guarded by this. */
    private final Map<List<?>, Long> refusedNs = new LinkedHashMap<>();

    public PortWarnings(Clock clock) {
        this.clock = clock;
        stuck = new Warnings(clock);
        trims = new Warnings(clock);
    }

    /** Number of the reads that have failed with {@code -GAP}. */
    public long gapErrors() {
        return gapErrors.sum();
    }

    /** Warnings for the health check. */
    public List<String> warnings() {
        return stuck.current();
    }

    /** Counts a {@code -GAP}. True if the same read got one a short while ago, on any connection. */
    synchronized boolean countGapError(List<?> read) {
        gapErrors.increment();
        long nowNs = clock.monotonicNs();
        Long beforeNs = refusedNs.remove(read);
        refusedNs.put(read, nowNs);
        if (refusedNs.size() > READS_MAX) {
            refusedNs.remove(refusedNs.keySet().iterator().next());
        }
        return beforeNs != null && nowNs - beforeNs < KEPT_MS * 1_000_000;
    }

    void stuckAtGap(StreamName stream) {
        stuck.warn(
                "stream '" + stream + "'",
                "a Redis client repeats a read that fails with -GAP; let it go on after the id in the error,"
                        + " or set resp.on_gap to once",
                KEPT_MS);
    }

    /** Warns that a trim has left a group's entries. This is only logged, and stays out of the health check, because the server has no fault. */
    void notEmptied(GroupId group) {
        trims.warn(
                group,
                "XTRIM MAXLEN 0 removes nothing, so the group still gets its entries; skip them with XGROUP SETID "
                        + group.stream() + " " + group.name() + " $, and XACK the pending ones",
                KEPT_MS);
    }
}
