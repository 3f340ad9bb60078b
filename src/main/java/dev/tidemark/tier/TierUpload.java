package dev.tidemark.tier;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.runtime.Clock;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the archives into the tier, behind the fold. A stream is due when much was folded since its last segment, or when something has been
 * waiting for {@code tier.max_lag}. Uploads for age are limited, oldest first: with many slow streams the lag grows, not the bill.
 *
 * <p>After a failure everything is tried again later. Nothing that a failed upload left behind does harm: the next segment covers it. Calls
 * block; one thread, which owns everything here but the figures.
 */
public final class TierUpload {
    private static final Logger LOG = LoggerFactory.getLogger(TierUpload.class);
    /** Bytes of local files that make a stream due at once. */
    private static final long BYTES_DUE = 32 << 20;
    /** Segments of one stream before others have their turn. */
    private static final int TURN_SEGMENTS = 8;

    /** Records that are compared in one beat. */
    private static final int BEAT_RECORDS = 16;

    /** Time after {@link #finish} without uploads for age. The next owner of a shard would have to copy those streams again. */
    private static final long FINISHED_NS = 3_000_000_000L;

    private static final long RETRY_NS_MIN = 1_000_000_000L;
    private static final long RETRY_NS_MAX = 30_000_000_000L;
    private static final long OWNER_LOOK_NS = 60_000_000_000L;

    private final TierObjects objects;
    private final Supplier<Collection<Source>> sources;
    private final Consumer<StreamId> moved;
    private final Clock clock;
    private final long maxLagNs;
    private final int uploadsPerMinute;
    private final boolean filesLeave;
    private final Map<StreamId, Progress> streams = new HashMap<>();

    /** Streams whose stored records may be older than their settings, because an earlier server had no time to store them. */
    private final Deque<StreamId> uncompared = new ArrayDeque<>();

    private final TierFigures figures;

    private volatile boolean stopped;

    /** True if the last run has left objects of a deleted stream for the next one. */
    private boolean deleting;

    private double uploadsLeft;
    private long countedNs;
    private long ownerSeenNs;
    private long restsUntilNs;
    private long retryAtNs;
    private long retryNs = RETRY_NS_MIN;

    /**
     * A stream to copy.
     *
     * @param archive gives its local archive; fails if the stream is gone
     */
    public record Source(StreamId id, StreamSettings settings, Supplier<? extends ArchiveReader> archive) {}

    /** Progress of one stream. */
    private static final class Progress {
        private Source source;
        /** True if the local archive was opened, so that its W is known. */
        private boolean known;
        /** Settings at the last look at the stream's record; null before that. */
        private @Nullable StreamSettings recorded;
        /** Time since when the tier lacks something; 0 if it has everything. */
        private long behindSinceNs;
        /** Bytes of the local files when the last segment was stored. */
        private long bytesThen;
        /** True if the last turn ended before everything was copied. */
        private boolean goesOn;

        Progress(Source source) {
            this.source = source;
        }
    }

    TierUpload(
            TierObjects objects,
            Supplier<Collection<Source>> sources,
            Consumer<StreamId> moved,
            Clock clock,
            Tier.Pace pace,
            TierFigures figures) {
        this.objects = objects;
        this.sources = sources;
        this.moved = moved;
        this.clock = clock;
        this.maxLagNs = pace.maxLagMs() * 1_000_000;
        this.uploadsPerMinute = pace.uploadsPerMinute();
        this.filesLeave = pace.filesLeave();
        this.figures = figures;
        uploadsLeft = uploadsPerMinute;
        countedNs = clock.monotonicNs();
        retryAtNs = countedNs;
        restsUntilNs = countedNs;
    }

    /**
     * Looks at all streams and uploads what is due. Never fails: {@link #figures} tell of trouble.
     *
     * @param everything true to upload whatever the tier lacks, however little that is
     */
    public void beat(boolean everything) {
        if (clock.monotonicNs() - retryAtNs >= 0) {
            run(everything);
        }
    }

    /** Uploads everything that the tier lacks, before the server stops. */
    public void finish() {
        run(true);
        restsUntilNs = clock.monotonicNs() + FINISHED_NS;
    }

    /** Deletes the rest of deleted streams, before a single server stops. There may be no next start on this disk. */
    public void finishDeleting() {
        while (deleting) {
            run(false);
        }
    }

    /** Uploads the folded events of one stream at once, because they can't wait. The safe mark tells how far that got. */
    public void now(Source source) throws IOException {
        try {
            objects.load();
            look(source);
            Progress stream = streams.get(source.id());
            if (stream != null && stream.behindSinceNs != 0) {
                upload(stream, false, true);
            }
        } finally {
            figures.asks(false);
        }
    }

    /** Removes the copy of a deleted stream, also one that this server never had. False if some is left for the next call. */
    public boolean remove(StreamId stream) throws IOException {
        objects.load();
        streams.remove(stream);
        return objects.remove(stream);
    }

    /** Ends uploads under way after the present segment. Any thread. */
    public void stop() {
        stopped = true;
    }

    private void run(boolean everything) {
        deleting = false;
        if (stopped) {
            return;
        }
        figures.asks(true);
        try {
            objects.load();
            lookAtOwner();
            Collection<Source> present = sources.get();
            boolean first = streams.isEmpty() && !present.isEmpty();
            if (first) {
                SideBySide.run(present, this::learnStart, learnt -> {});
            }
            for (Source source : present) {
                if (!stopped) {
                    look(source);
                }
            }
            for (Progress stream : due(everything)) {
                if (!stopped) {
                    upload(stream, everything, false);
                }
            }
            // Clients wait for the first look.
            if (!first && !stopped) {
                compareRecords();
                objects.removeExpired();
            }
            removeGone(present);
            figures.good();
            retryNs = RETRY_NS_MIN;
        } catch (IOException e) {
            if (figures.isReached()) {
                LOG.warn("the tier can't be written, everything is tried again: {}", e.getMessage());
            }
            figures.failed(String.valueOf(e.getMessage()));
            retryAtNs = clock.monotonicNs() + retryNs;
            retryNs = Math.min(RETRY_NS_MAX, 2 * retryNs);
        } finally {
            tellLag();
            figures.asks(false);
        }
    }

    private void lookAtOwner() throws IOException {
        long now = clock.monotonicNs();
        if (ownerSeenNs == 0 || now - ownerSeenNs > OWNER_LOOK_NS) {
            objects.throwUnlessOwner();
            ownerSeenNs = now | 1;
        }
    }

    // ---- what is due

    /** Does the slow part of the first {@link #look} at a stream. Any thread. */
    private Source learnStart(Source source) throws IOException {
        try {
            ArchiveReader archive = source.archive().get();
            archive.open();
            objects.learnStart(source.id(), archive, filesLeave);
            figures.asks(true);
        } catch (RuntimeException e) {
            LOG.debug("{} is left to its first look: {}", source.id(), e.getMessage());
        }
        return source;
    }

    private void look(Source source) throws IOException {
        Progress stream = streams.computeIfAbsent(source.id(), id -> new Progress(source));
        stream.source = source;
        try {
            ArchiveReader archive = source.archive().get();
            if (!stream.known) {
                archive.open();
                objects.forgetDamagedEnd(source.id(), archive);
                stream.known = true;
                stream.bytesThen = objects.through(source.id()).equals(Position.ZERO) ? 0 : archive.bytes();
            }
            if (!source.settings().equals(stream.recorded)) {
                if (stream.recorded != null || !objects.hasRecord(source.id())) {
                    objects.storeRecord(source.id(), record(archive));
                } else {
                    uncompared.add(source.id());
                }
                stream.recorded = source.settings();
            }
            objects.prune(source.id(), source.settings());
            copied(source.id(), archive);
            boolean behind = archive.readableThrough().isAfter(objects.through(source.id()));
            if (!behind) {
                stream.behindSinceNs = 0;
            } else if (stream.behindSinceNs == 0) {
                stream.behindSinceNs = clock.monotonicNs() | 1;
            }
            figures.asks(true);
        } catch (RuntimeException e) {
            // The stream was just deleted, or its files can't be read: the fold tells of that.
            LOG.debug("{} isn't copied now: {}", source.id(), e.getMessage());
            stream.behindSinceNs = 0;
        }
    }

    private void compareRecords() throws IOException {
        for (int i = 0; i < BEAT_RECORDS && !uncompared.isEmpty(); i++) {
            Progress stream = streams.get(uncompared.element());
            try {
                if (stream != null) {
                    objects.storeRecord(
                            stream.source.id(), record(stream.source.archive().get()));
                }
            } catch (RuntimeException e) {
                LOG.debug("the record of {} is left to its next upload: {}", uncompared.element(), e.getMessage());
            }
            uncompared.remove();
        }
    }

    /** Tells readers and trims how far the copy is. */
    private void copied(StreamId stream, ArchiveReader archive) throws IOException {
        objects.learnStart(stream, archive, filesLeave);
        if (objects.moveSafeMark(stream, archive)) {
            moved.accept(stream);
        }
    }

    private static String record(ArchiveReader archive) {
        try {
            return archive.copy(Position.ZERO).record();
        } catch (IOException e) {
            throw Disk.failed("the record of a stream can't be read", e);
        }
    }

    /** The streams to upload now, in the order in which they began to wait. */
    private List<Progress> due(boolean everything) {
        long now = clock.monotonicNs();
        uploadsLeft = Math.min(uploadsPerMinute, uploadsLeft + (now - countedNs) / 60e9 * uploadsPerMinute);
        countedNs = now;
        List<Progress> waiting = new ArrayList<>(streams.values());
        waiting.removeIf(stream -> stream.behindSinceNs == 0);
        waiting.sort(Comparator.comparingLong(stream -> stream.behindSinceNs - now));
        List<Progress> due = new ArrayList<>();
        for (Progress stream : waiting) {
            if (everything || stream.goesOn || isLarge(stream)) {
                due.add(stream);
            } else if (now - stream.behindSinceNs >= maxLagNs && uploadsLeft >= 1 && now - restsUntilNs >= 0) {
                uploadsLeft--;
                due.add(stream);
            }
        }
        return due;
    }

    private static boolean isLarge(Progress stream) {
        try {
            return stream.source.archive().get().bytes() - stream.bytesThen >= BYTES_DUE;
        } catch (RuntimeException gone) {
            return false;
        }
    }

    private void tellLag() {
        long now = clock.monotonicNs();
        int behind = 0;
        long longestNs = 0;
        for (Progress stream : streams.values()) {
            if (stream.behindSinceNs != 0) {
                behind++;
                longestNs = Math.max(longestNs, now - stream.behindSinceNs);
            }
        }
        figures.behind(behind, now - longestNs);
    }

    // ---- work on one stream

    private void upload(Progress stream, boolean everything, boolean awaited) throws IOException {
        Source source = stream.source;
        try {
            ArchiveReader archive = source.archive().get();
            objects.storeRecord(source.id(), record(archive));
            long bytes = archive.bytes();
            Position end = archive.readableThrough();
            boolean more = true;
            for (int i = 0; more && !stopped && (everything || i < TURN_SEGMENTS); i++) {
                figures.asks(true);
                long stored = objects.storeSegment(source.id(), source.settings(), archive, awaited);
                if (stored > 0) {
                    figures.stored(stored);
                    copied(source.id(), archive);
                }
                more = stored > 0 && end.isAfter(objects.through(source.id()));
            }
            stream.goesOn = more;
            stream.bytesThen = bytes;
            stream.behindSinceNs = more ? clock.monotonicNs() | 1 : 0;
        } catch (ArchiveException e) {
            LOG.warn("{} can't be copied to the tier now: {}", source.id(), e.getMessage());
        }
    }

    /** Removes the copies of streams that were deleted since this server has started. All others stay: their files may just be missing. */
    private void removeGone(Collection<Source> present) throws IOException {
        Set<StreamId> gone = new HashSet<>(streams.keySet());
        present.forEach(source -> gone.remove(source.id()));
        for (StreamId stream : gone) {
            Progress last = Objects.requireNonNull(streams.get(stream));
            last.behindSinceNs = 0;
            if (!last.known || objects.remove(stream)) {
                streams.remove(stream);
            } else {
                deleting = true;
            }
        }
    }
}
