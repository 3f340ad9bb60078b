package dev.tidemark.keeper;

import dev.tidemark.keeper.memory.RefusalReason;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The metrics of a shard's keepers, counted since the start. Any thread. */
public final class KeeperCounters {
    /** Time for which health reports a refused append. */
    private static final long REFUSING_NS = 10_000_000_000L;

    /** Acknowledged events, and their payload bytes. */
    public final LongAdder appendedEvents = new LongAdder();

    public final LongAdder appendedBytes = new LongAdder();

    /**
     * Events that came too late to be sorted by their own time. They were <i>rescued</i>: not refused, but stored with
     * the id of their arrival, and marked as late.
     */
    public final LongAdder lateRescued = new LongAdder();

    /** Appends that have waited for room. */
    public final LongAdder delayed = new LongAdder();

    /** Times that a waiting append has found Redis full. */
    public final LongAdder redisWaits = new LongAdder();

    /**
     * Events that were refused because of a timestamp that is too old, or too far in the future. One such event refuses
     * its whole append, and all events of that append count.
     */
    public final LongAdder timesRefused = new LongAdder();

    /** Foreign entries that were moved to quarantine. */
    public final LongAdder quarantined = new LongAdder();

    /** The stripes that refuse appends because they can't resume, although Redis is connected. */
    public final StuckStripes stuck = new StuckStripes();

    /** Events that keepers have copied out of memory for {@link KeeperGroup#payloads}. */
    public final LongAdder payloadsMoved = new LongAdder();

    private final Map<RefusalReason, LongAdder> refused = new EnumMap<>(RefusalReason.class);
    /** The latest refusal of each kind that health reports. */
    private final Map<String, LastRefusal> lastRefusals = new ConcurrentHashMap<>();

    private record LastRefusal(String why, long atNs) {}

    KeeperCounters() {
        for (RefusalReason reason : RefusalReason.values()) {
            refused.put(reason, new LongAdder());
        }
    }

    /** Counts a refused append. */
    public void refused(RefusalReason reason, long nowNs) {
        counted(reason).increment();
        // Health reports only a lack of memory or disk, which hits all clients. The other reasons concern only a client
        // that sends too much.
        if (reason.concernsAll()) {
            lastRefusals.put(reason.label(), new LastRefusal(reason.text(), nowNs));
        }
    }

    /** Records that a stripe found something other than a live log under its key. */
    void wrongKey(String why, long nowNs) {
        lastRefusals.put("wrong_key", new LastRefusal(why, nowNs));
    }

    public long refused(RefusalReason reason) {
        return counted(reason).sum();
    }

    private LongAdder counted(RefusalReason reason) {
        return Objects.requireNonNull(refused.get(reason));
    }

    /** The reasons for the refusals of the last seconds that concern an operator; empty if there were none. */
    String refusing(long nowNs) {
        return lastRefusals.values().stream()
                .filter(last -> nowNs - last.atNs() < REFUSING_NS)
                .map(LastRefusal::why)
                .collect(Collectors.joining(", "));
    }

    /** Monotonic time of the last question for a stream's end; see {@link KeeperStream#confirmEnd}. Null if there was none. */
    public volatile @Nullable Long endAskedNs;
}
