package dev.tidemark.tier.owner;

import dev.tidemark.event.id.StreamId;
import dev.tidemark.runtime.Clock;
import dev.tidemark.tier.NameList;
import dev.tidemark.tier.StreamObjects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The state of the uploads, for health and metrics. Written by {@link TierUpload}; any thread reads. */
public final class TierMetrics {
    private static final Logger LOG = LoggerFactory.getLogger(TierMetrics.class);

    /**
     * Time without a response after which the tier counts as unreachable. A call to a silent bucket times out sooner.
     */
    private static final long SILENT_NS = 90_000_000_000L;

    /** Further time for each byte of an upload, as on a connection with 100 kbit/s. */
    private static final long BYTE_NS = 80_000;

    /** Lag beyond {@code tier.max_lag} that is worth a warning. */
    private static final long LATE_MS = 60_000;

    private final Clock clock;
    private final long maxLagMs;
    private final LongAdder segments = new LongAdder();
    private final LongAdder bytes = new LongAdder();
    private final LongAdder failures = new LongAdder();

    /** The failure of the last round of uploads; empty if it has succeeded. */
    private volatile String trouble = "";

    private volatile String deletionTrouble = "";

    /** The streams whose older events are missing in the tier. */
    private final Set<StreamId> lacking = ConcurrentHashMap.newKeySet();

    /** True if due streams wait for the limit of uploads per minute. */
    private volatile boolean limited;
    /** Bytes of the uploads in progress. */
    private final AtomicLong sending = new AtomicLong();

    /** Number of the streams with archived events that the tier lacks. */
    private volatile int streamsBehind;

    private volatile long behindSinceNs;
    /** Time of the last response while requests are pending; 0 if none are. */
    private volatile long askedNs;

    TierMetrics(Clock clock, long maxLagMs) {
        this.clock = clock;
        this.maxLagMs = maxLagMs;
    }

    // ---- by the uploading threads

    void stored(long segmentBytes) {
        segments.increment();
        bytes.add(segmentBytes);
    }

    void failed(String why) {
        failures.increment();
        trouble = why;
    }

    void good() {
        trouble = "";
    }

    void deletionFailed(String why) {
        if (deletionTrouble.isEmpty()) {
            LOG.warn("needless objects stay in the tier until they can be deleted: {}", why);
        }
        failures.increment();
        deletionTrouble = why;
    }

    void setLacking(StreamId stream, boolean lacks) {
        if (!lacks) {
            lacking.remove(stream);
        } else if (lacking.add(stream)) {
            LOG.error(
                    "{}: segments are missing in {}log/ of the tier",
                    stream,
                    StreamObjects.of(stream).folder());
        }
    }

    void deletesAgain() {
        deletionTrouble = "";
    }

    /** @param holdsBack true if streams are due, and wait for the limit of uploads */
    void limited(boolean holdsBack) {
        limited = holdsBack;
    }

    /** @param uploadBytes size of an upload that begins; negative when it has ended */
    void addSendingBytes(long uploadBytes) {
        setRequestPending(true);
        sending.addAndGet(uploadBytes);
    }

    /** Restarts the time in which the tier must respond. With false, stops that time, because no request is pending. */
    void setRequestPending(boolean something) {
        // The lowest bit keeps the time from being 0.
        askedNs = something ? clock.monotonicNs() | 1 : 0;
    }

    /** @param sinceNs time since when the first of the streams is behind */
    void behind(int streams, long sinceNs) {
        behindSinceNs = sinceNs;
        streamsBehind = streams;
    }

    // ---- any thread

    /** Segments stored. */
    public long segments() {
        return segments.sum();
    }

    /** Bytes of the segments stored. */
    public long bytes() {
        return bytes.sum();
    }

    public long failures() {
        return failures.sum();
    }

    /** True if the tier can be written, as far as known. */
    public boolean isReached() {
        return trouble.isEmpty() && !isSilent();
    }

    private boolean isSilent() {
        long asked = askedNs;
        return asked != 0 && clock.monotonicNs() - asked > SILENT_NS + BYTE_NS * sending.get();
    }

    /** Time since the oldest archived event that the tier lacks was archived; 0 if it has everything. */
    public long lagMs() {
        return streamsBehind == 0 ? 0 : Math.max(0, clock.monotonicNs() - behindSinceNs) / 1_000_000;
    }

    /** True if uploads are far behind {@code tier.max_lag}. */
    public boolean isLagging() {
        return lagMs() > maxLagMs + LATE_MS;
    }

    /** The warning for health; empty if all is well. */
    public String warning() {
        long lagMs = lagMs();
        String behind = streamsBehind + (streamsBehind == 1 ? " stream is" : " streams are") + " behind, by up to "
                + lagMs / 1_000 + " s";
        if (isSilent()) {
            return "the tier doesn't answer; " + behind;
        }
        if (!trouble.isEmpty()) {
            return trouble + "; " + behind;
        }
        if (isLagging()) {
            return "the tier lags: " + behind
                    + (limited ? "; tier.uploads_per_minute or cluster.uploads_per_minute holds them back" : "");
        }
        NameList names = new NameList();
        lacking.stream().map(StreamId::name).sorted().forEach(name -> names.add(name.toString()));
        if (!names.isEmpty()) {
            return "segments are missing in the tier, so readers of these streams get a gap: " + names;
        }
        return deletionTrouble.isEmpty() ? "" : "needless objects stay in the tier: " + deletionTrouble;
    }
}
