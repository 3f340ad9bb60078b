package dev.tidemark.archive;

import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.Blanking;
import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.archive.format.ExcerptCodec;
import dev.tidemark.archive.format.ProducerBounds;
import dev.tidemark.archive.format.ProducerCheckpoint;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.queue.ExcerptAddress;
import dev.tidemark.archive.queue.ExcerptReader;
import dev.tidemark.archive.queue.ExcerptReader.Found;
import dev.tidemark.archive.store.ArchiveSearch;
import dev.tidemark.archive.store.CleanClose;
import dev.tidemark.archive.store.ProducerScan;
import dev.tidemark.archive.store.ReaderLease;
import dev.tidemark.archive.store.Recovery;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Copies the excerpts of an archive above a position, part by part, as they are stored. Uploads and backups use this,
 * and {@link ArchiveRebuild} turns the parts into an archive again. Every part begins with a waypoint, which has the
 * totals before it, and ends with an event. Unreadable excerpts are replaced by a waypoint that marks the hole. Appends
 * and reads continue meanwhile. Blocks; one thread at a time.
 *
 * <p>Files may be pruned at any moment. The first part may then begin later than expected, so the caller must check for
 * pruning after that part. A copy that has already begun ends early instead.
 *
 * <p>An excerpt's <i>key</i> is its event's id, or for other kinds the id of the event before it. A <i>hole</i> is a
 * run of unreadable or missing excerpts.
 */
public final class ArchiveCopy {
    /**
     * Consecutive excerpts of an archive.
     *
     * @param excerpts whole excerpts, concatenated
     * @param count number of excerpts; 0 if the copy is complete
     * @param first key of the first excerpt
     * @param last key of the last excerpt
     * @param blockBytes bytes of the excerpts that are blocks, and so already compressed
     */
    @SuppressWarnings("ArrayRecordComponent") // nobody compares parts
    public record Part(byte[] excerpts, int count, Position first, Position last, int blockBytes) {}

    /** The archive that is copied. */
    public interface Source {
        StreamId id();

        /** The stream's record as it is stored now. */
        StreamRecord record() throws IOException;

        /** Runs a read on the excerpts, or returns the value of {@code nothing} if there are none. */
        <T> T read(Supplier<T> nothing, Function<ReaderLease, T> read);

        /**
         * Like {@link #read}, for a few excerpts, and may avoid opening the queue library. The read may run twice, so
         * it must have no side effects.
         */
        default <T> T readFew(Supplier<T> nothing, Function<ReaderLease, T> read) {
            return read(nothing, read);
        }

        /**
         * Like {@link #read}, for an archive with a folder and a recent part: reads the one that has the next event
         * above a position.
         */
        default <T> T readAfter(Position after, Supplier<T> nothing, Function<ReaderLease, T> read) {
            return read(nothing, read);
        }

        /** See {@link ArchiveReader#removed}. */
        List<Gap> removed();

        /** See {@link ArchiveAppender#producers}. */
        Map<Integer, List<StoredRequest>> producers();

        /** The totals of the pruned files, if the files right after them are lost; otherwise null. */
        default @Nullable ArchiveTotals beforeLostFiles() {
            return null;
        }

        /** The requests that are remembered at the end of a part, by stripe. */
        default Map<Integer, List<StoredRequest>> producers(ProducerBounds bounds) {
            return read(TreeMap::new, lease -> ProducerScan.between(lease, bounds));
        }
    }

    /** Distance within which the last waypoint is searched first; see {@link Excerpt#span}. */
    private static final long NEAR_WAYPOINT = 256;

    private final Source archive;
    private final ExcerptCodec codec = new ExcerptCodec();

    /** The last event that was copied, or the position after which the copy begins. */
    private Position last;

    /** The highest id that the copy may have; fixed at its first event, by {@link #ends}. */
    private Position through = Position.MAX;

    private boolean keepsBlocks = true;
    private Erasure erasure = Erasure.NONE;
    /** Maps the first id of a copy to the highest id that the copy may have. */
    private UnaryOperator<Position> ends;
    /** The last event of the copy that this one continues or replaces; null if there is none. */
    private @Nullable Position otherEnd;

    /** True once the copy has passed a hole. */
    private boolean hasHole;

    /** True if the copy has reached {@link #otherEnd} before any hole. */
    private boolean hasOther;

    /** Totals up to {@link #last}; null before the first part. */
    private @Nullable ArchiveTotals totals;

    /** @param after the copy begins with the first event above this position */
    public ArchiveCopy(Source archive, Position after) {
        this.archive = archive;
        last = after;
        // A copy of the shared queue ends with the file in which it begins, so that a segment can be deleted together
        // with its file.
        ends = first ->
                archive.id().name().isShared() ? RollFiles.HOURLY.last(RollFiles.HOURLY.cycleOf(first)) : Position.MAX;
    }

    /**
     * Limits the copy.
     *
     * @param lastFor maps the copy's first id to its highest one, which must be the end of a roll file
     */
    public void endAt(UnaryOperator<Position> lastFor) {
        ends = lastFor;
    }

    /** Names the last event of an earlier copy. The archive may have lost that event since, and more after it. */
    public void follow(Position end) {
        otherEnd = end;
    }

    /**
     * True if the parts so far reach the last event of the earlier copy without a hole. Only then may they replace that
     * copy.
     */
    public boolean hasAllOfEarlier() {
        return hasOther;
    }

    /** Makes later parts have one excerpt for each event, for a reader that doesn't know blocks. */
    public void withoutBlocks() {
        keepsBlocks = false;
    }

    /** Makes later parts have blanks instead of erased events. */
    public void blank(Erasure erased) {
        erasure = erased;
    }

    /** The content of the stream's {@code stream.json}. */
    public String record() throws IOException {
        return RecordText.file(archive.record());
    }

    /**
     * The next part, up to W.
     *
     * @param bytes the part ends with the event that reaches this size
     * @throws ArchiveException if the archive can't be read
     */
    public Part next(int bytes) {
        PartBuilder builder = archive.readAfter(last, () -> new PartBuilder(bytes), lease -> take(lease, bytes));
        // The hole comes from pruning, and isn't damage. End the copy with an empty part.
        if (totals != null && builder.lacksSome && hasLeft(last.next())) {
            builder = new PartBuilder(bytes);
        }
        if (builder.wholeCount > 0) {
            totals = builder.totals;
            last = builder.last;
        }
        return new Part(
                Blanking.of(builder.whole(), erasure),
                builder.wholeCount,
                builder.first,
                builder.last,
                builder.blockBytes);
    }

    /**
     * True if the file of a position has been removed. Call this after the read, because a pruning publishes the
     * removal before it deletes.
     */
    private boolean hasLeft(Position position) {
        return archive.removed().stream().anyMatch(gap -> !gap.to().isBefore(position));
    }

    private PartBuilder take(ReaderLease lease, int bytes) {
        ExcerptAddress start = new ArchiveSearch(lease).startAfter(last);
        PartBuilder builder = new PartBuilder(bytes);
        ArchiveTotals known = totals;
        boolean counted = known != null;
        builder.totals = known == null ? totalsBefore(lease, start) : known.copy();
        ArchiveTotals pruned = known == null && last.equals(Position.ZERO) ? archive.beforeLostFiles() : null;
        if (pruned != null) {
            // Readers assume that everything before a copy's first waypoint was pruned, so the lost files need a hole.
            builder.totals = pruned.copy();
            builder.hole = true;
        }
        builder.totals.cycle = start.cycle();
        ExcerptReader reader = lease.reader();
        // Forget the holes that the search has passed.
        var unused = reader.takeHole();
        lease.find(start, excerpt -> {
            if (excerpt.hasEvents() && excerpt.compareKey(last) > 0 && isBeyond(excerpt.firstKey())) {
                return true;
            }
            builder.hole |= reader.takeHole();
            if (excerpt.block() == null || (keepsBlocks && excerpt.firstKey().isAfter(last))) {
                take(excerpt, builder, counted);
            } else {
                // Split the block into events: blocks aren't wanted, or the copy begins inside this one.
                excerpt.eachPart(event -> take(event, builder, counted));
            }
            return builder.isLarge();
        });
        builder.dropAfterLastEvent();
        return builder;
    }

    private boolean isBeyond(Position event) {
        if (through.equals(Position.MAX)) {
            through = ends.apply(event);
        }
        return event.isAfter(through);
    }

    /** @param counted true if the totals have everything up to {@link #last} already */
    private void take(Excerpt excerpt, PartBuilder builder, boolean counted) {
        int order = excerpt.compareKey(last);
        if (order < 0 || (order == 0 && excerpt.hasEvents())) {
            // The excerpt precedes the part. A read starts early if the position lies inside a block or after a hole.
            builder.hole = false;
            if (excerpt.hasEvents()) {
                builder.lostThrough = Position.ZERO;
            } else if (excerpt.isLost() && otherEnd != null) {
                builder.lostThrough = Position.max(builder.lostThrough, excerpt.missingThrough());
            }
            if (!counted) {
                builder.totals.read(excerpt, 0);
            }
            return;
        }
        if (otherEnd != null && builder.count == 0) {
            // A rebuild from this copy must take all events up to here from the earlier copy.
            builder.totals.last = Position.max(builder.totals.last, last);
        }
        // A waypoint names the event before it. If that event hasn't come, a file is missing.
        builder.lacksSome |= builder.hole || (excerpt.isWaypoint() && excerpt.compareKey(builder.totals.last) > 0);
        hasHole |= builder.lacksSome;
        hasOther |= !hasHole && excerpt.hasEvents() && excerpt.key().equals(otherEnd);
        // The record of this loss stands before the beginning of the copy.
        builder.hole |= builder.lostThrough.isAfter(last);
        builder.lostThrough = Position.ZERO;
        long generation = archive.id().generation().number();
        // Each part must begin with a waypoint that has the totals before it.
        if (builder.count == 0 && (!excerpt.isWaypoint() || excerpt.marksHole() || builder.hole)) {
            codec.waypoint(generation, builder.totals);
            builder.add(codec.bytes(), codec.length(), builder.totals.last);
        }
        if (builder.hole
                && !excerpt.isWaypoint()
                && excerpt.before().isAfter(Position.max(last, builder.totals.last))) {
            codec.hole(generation, builder.totals, excerpt.before());
            builder.add(codec.bytes(), codec.length(), excerpt.before());
            builder.hole = false;
        }
        // The hole stays pending until an event or a waypoint shows where it ends.
        builder.hole &= !excerpt.isWaypoint() && !excerpt.hasEvents();
        builder.take(excerpt);
    }

    /** The totals before an address: those of the last waypoint, plus the excerpts after that waypoint. */
    private static ArchiveTotals totalsBefore(ReaderLease lease, ExcerptAddress address) {
        // A file's first excerpt is a waypoint with the totals of all earlier files, so it is always read.
        long end = Math.max(1, address.index());
        // In a long file each day has a waypoint, so a short way back is mostly enough.
        for (long distance = NEAR_WAYPOINT; ; distance = Recovery.WINDOW) {
            ArchiveTotals before = new ArchiveTotals();
            long start = lease.reader().back(address.cycle(), end, distance);
            boolean isKnown = start == 0 || distance == Recovery.WINDOW;
            for (long i = start; i < end; i++) {
                if (lease.reader().read(address.cycle(), i) == Found.EXCERPT) {
                    before.read(lease.reader().excerpt(), lease.reader().end());
                    isKnown |= lease.reader().excerpt().isWaypoint();
                }
            }
            if (isKnown) {
                return before;
            }
        }
    }

    /**
     * A checkpoint with the producers' requests at the end of the copy; without excerpts if there never was a producer.
     */
    public Part producers() {
        ArchiveTotals end = totals;
        PartBuilder builder = new PartBuilder(0);
        if (end != null && !end.producers.through().equals(Position.ZERO)) {
            Map<Integer, List<StoredRequest>> requests = requests(end.producers);
            requests.replaceAll((stripe, all) -> StoredRequest.withoutOutdated(all));
            for (ProducerCheckpoint.Part part : ProducerCheckpoint.parts(requests)) {
                codec.producers(part, last);
                builder.add(codec.bytes(), codec.length(), last);
            }
            builder.endsHere();
        }
        return new Part(builder.whole(), builder.wholeCount, last, last, 0);
    }

    /**
     * Reads the producers' requests within some bounds. If their files were pruned, uses the checkpoint that the
     * pruning wrote at the archive's end, without the requests beyond this copy.
     */
    private Map<Integer, List<StoredRequest>> requests(ProducerBounds bounds) {
        Map<Integer, List<StoredRequest>> read = archive.producers(bounds);
        if (!hasLeft(bounds.from())) {
            return read;
        }
        Map<Integer, List<StoredRequest>> requests = new TreeMap<>(archive.producers());
        requests.replaceAll((stripe, all) -> all.stream()
                .filter(request -> !request.ids().first().isAfter(last))
                .toList());
        return requests;
    }

    /** The totals at the end of the copy, in the form of {@link CleanClose}. */
    public String end() {
        ArchiveTotals end = totals;
        return CleanClose.line(end == null ? new ArchiveTotals() : end);
    }

    /** The excerpts of a part, with blanks for erased events. */
    public static byte[] blanked(byte[] part, Erasure erasure) {
        return Blanking.of(part, erasure);
    }

    /** The number of events ever archived up to {@code event}, computed from a part that has this event. */
    public static long eventsThrough(Position event, byte[] part) {
        ArchiveTotals before = new ArchiveTotals();
        Excerpt excerpt = new Excerpt();
        for (int at = 0; at < part.length; ) {
            at = excerpt.load(part, at);
            excerpt.eachPart(one -> {
                if (one.compareKey(event) <= 0) {
                    before.read(one, 0);
                }
            });
        }
        return before.events;
    }

    /** See {@link ArchiveReader#lostBefore}, from a part that has the first event above the position. */
    public static long lostBefore(Position after, byte[] part) {
        ArchiveTotals before = new ArchiveTotals();
        Excerpt excerpt = new Excerpt();
        for (int at = CopiedPages.load(excerpt, part, 0); at >= 0; at = CopiedPages.load(excerpt, part, at)) {
            if (excerpt.hasEvents() && excerpt.compareKey(after) > 0) {
                return before.sum(StripeCount::lost);
            }
            before.read(excerpt, 0);
        }
        return -1;
    }

    /** Number of events that an archive had recorded as lost, from its {@link #end}. */
    public static long lost(String end) {
        ArchiveTotals totals = CleanClose.parse(end);
        return totals == null ? 0 : totals.sum(StripeCount::lost);
    }

    /** Number of events that were ever archived, from the {@link #end} of a copy. */
    public static long events(String end) {
        ArchiveTotals totals = CleanClose.parse(end);
        return totals == null ? 0 : totals.events;
    }

    /** Collects the excerpts of one part. Excerpts after the last event are left for the next part. */
    private static final class PartBuilder {
        private final int bytesWanted;
        private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        private int count;
        private int blockBytes;
        /** True if unreadable excerpts were skipped, and the copy has no marker for that hole yet. */
        private boolean hole;
        /** True if the part has a hole anywhere. */
        private boolean lacksSome;
        /** End of the recorded losses since the last event before this part. */
        private Position lostThrough = Position.ZERO;

        private Position first = Position.ZERO;
        private Position last = Position.ZERO;
        private ArchiveTotals totals = new ArchiveTotals();

        // The part up to the last event.
        private int wholeBytes;
        private int wholeCount;
        /** Totals up to the last event, if more excerpts came since. */
        private @Nullable ArchiveTotals wholeTotals;

        PartBuilder(int bytesWanted) {
            this.bytesWanted = bytesWanted;
        }

        void add(byte[] excerpt, int length, Position key) {
            first = count == 0 ? key : first;
            bytes.write(excerpt, 0, length);
            count++;
        }

        void take(Excerpt excerpt) {
            if (!excerpt.hasEvents() && wholeTotals == null) {
                wholeTotals = totals.copy();
            }
            add(excerpt.bytes(), excerpt.length(), excerpt.key());
            totals.read(excerpt, 0);
            blockBytes += excerpt.block() == null ? 0 : excerpt.length();
            if (excerpt.hasEvents()) {
                last = excerpt.key();
                wholeTotals = null;
                endsHere();
            }
        }

        boolean isLarge() {
            return wholeBytes >= bytesWanted;
        }

        void endsHere() {
            wholeBytes = bytes.size();
            wholeCount = count;
        }

        /** Resets the totals to the last event, because later excerpts belong to the next part. */
        void dropAfterLastEvent() {
            ArchiveTotals before = wholeTotals;
            totals = before == null ? totals : before;
        }

        byte[] whole() {
            return Arrays.copyOf(bytes.toByteArray(), wholeBytes);
        }
    }
}
