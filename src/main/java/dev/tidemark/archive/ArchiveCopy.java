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
 * Copies the excerpts of an archive above a position, as they are stored. Uploads and backups use this, and
 * {@link ArchiveRebuild} turns a copy into an archive again. Appends and reads continue meanwhile. The calls block; one
 * thread at a time.
 *
 * <p>The caller calls {@link #next} until the result is empty. Each result is a <i>part</i>, and the <i>copy</i> is all
 * parts together. Then {@link #producers} and {@link #end} return the state at the copy's end.
 *
 * <p>Every part begins with a waypoint and ends with an event. The waypoint has the <i>totals</i>, the counts of
 * everything that was archived before. So each part can be read and checked alone. If the archive has no waypoint at
 * that place, the copy adds one. Each excerpt has a <i>key</i>: the id of its last event, or, if it has no event, the
 * id of the event before it. A copy after id 40 may look like this:
 *
 * <pre>
 *   part 1   waypoint (key 40)   block 41-60   block 61-80
 *   part 2   waypoint (key 80)   block 81-90   event 91
 * </pre>
 *
 * <p>There are three special cases.
 *
 * <ul>
 *   <li><b>Holes.</b> Unreadable excerpts are replaced by a <i>hole marker</i>, a special waypoint whose key is the
 *       hole's end. If the block 61-80 is damaged, the copy has a marker with the key 80 instead, and its readers get a
 *       gap.
 *   <li><b>Pruning.</b> Files may be pruned at any moment. The first part may then begin later than expected, so the
 *       caller must check for pruning after that part. If the files for a later part are pruned, the copy ends early.
 *   <li><b>An earlier copy.</b> An upload continues the tier's segments, or replaces the newest one with a longer one.
 *       The archive may have lost events since the tier got them. See {@link #setEarlierEnd}.
 * </ul>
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
         * Like {@link #read}, for a few excerpts. May try ordinary file reads first, which is cheaper than opening the
         * files in Chronicle Queue. The read may then run twice, so it must have no side effects.
         */
        default <T> T readFew(Supplier<T> nothing, Function<ReaderLease, T> read) {
            return read(nothing, read);
        }

        /**
         * Like {@link #read}, for a read that begins above a position. A young stream's archive lies in two places, its
         * folder and the shared queue. The read runs on the one that has the next event above the position.
         */
        default <T> T readAfter(Position after, Supplier<T> nothing, Function<ReaderLease, T> read) {
            return read(nothing, read);
        }

        /** The ranges before the oldest event whose files are gone: first the pruned one, and then a lost one. */
        List<Gap> removed();

        /** The remembered requests of producers at the archive's end, by stripe. */
        Map<Integer, List<StoredRequest>> producers();

        /** The totals of the pruned files, from their marker. */
        default ArchiveTotals pruned() {
            return new ArchiveTotals();
        }

        /**
         * The remembered requests of producers at an earlier point of the archive, by stripe.
         *
         * @param bounds the range that must be read for these requests, from the totals at that point
         */
        default Map<Integer, List<StoredRequest>> producers(ProducerBounds bounds) {
            return read(TreeMap::new, lease -> ProducerScan.between(lease, bounds));
        }
    }

    /** Number of events that {@link #totalsBefore} first goes back to find a waypoint. */
    private static final long NEAR_WAYPOINT = 256;

    private final Source archive;
    private final ExcerptCodec codec = new ExcerptCodec();

    /** The last event that was copied, or the position after which the copy begins. */
    private Position last;

    /** The highest id that the copy may have; fixed at its first event, by {@link #ends}. */
    private Position through = Position.MAX;

    private Erasure erasure = Erasure.NONE;
    /** The ranges before the stream's oldest event; see {@link #judgeBeginningBy}. */
    private Supplier<List<Gap>> removed;
    /** Maps the first id of a copy to the highest id that the copy may have. */
    private UnaryOperator<Position> ends;

    /** Bytes that the copy may take before {@link #endsWhenLarge} limits it. */
    private long bytesLeft = Long.MAX_VALUE;

    private UnaryOperator<Position> endsWhenLarge = event -> Position.MAX;
    /**
     * The last event of the <i>earlier copy</i>, which this one continues or replaces; null if there is none. In the
     * tier, that is the end of the segments so far.
     *
     * <p>For example, the newest segment has the ids 61 to 80, and this copy begins after 60 to replace that segment.
     * If the archive has lost event 70 meanwhile, the replacement would destroy the only good copy of that event.
     * {@link #hasHole} and {@link #reachedEarlierEnd} detect this.
     */
    private @Nullable Position earlierEnd;

    /** True once any part has met a hole. Never reset. */
    private boolean hasHole;

    /** True if the copy has reached the event {@link #earlierEnd} while {@link #hasHole} was still false. */
    private boolean reachedEarlierEnd;

    /** Totals up to {@link #last}; null before the first part. */
    private @Nullable ArchiveTotals totals;

    /** @param after the copy begins with the first event above this position */
    public ArchiveCopy(Source archive, Position after) {
        this.archive = archive;
        last = after;
        removed = archive::removed;
        // The shared queue is stored as an archive too. Its copy ends with the roll file in which it begins, so that
        // the tier can delete a segment together with that file. Other copies have no limit by default.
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

    /**
     * Limits the copy by its size too.
     *
     * @param lastFor maps the event with which the copy reaches that size to its highest id, as for {@link #endAt}
     */
    public void endAfter(long bytes, UnaryOperator<Position> lastFor) {
        bytesLeft = bytes;
        endsWhenLarge = lastFor;
    }

    /**
     * Names the last event of an earlier copy, which this one continues or replaces. The archive may have lost that
     * event since, and more after it.
     */
    public void setEarlierEnd(Position end) {
        earlierEnd = end;
    }

    /**
     * True if the parts so far reach the last event of the earlier copy without a hole. Only then may they replace that
     * copy.
     */
    public boolean hasAllOfEarlier() {
        return reachedEarlierEnd;
    }

    /** Takes the ranges that are gone at the stream's start from the tier, which knows if moved files have expired. */
    public void judgeBeginningBy(Supplier<List<Gap>> ofTier) {
        removed = ofTier;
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
        // The part has a hole, and the files right after the previous part are gone. So they were pruned while this
        // copy ran, and the read has continued in a later file. That isn't damage, and must not be copied as a hole.
        // Discard the part, which ends the copy. The first part (totals == null) is exempt, because a copy may simply
        // begin later.
        if (totals != null && builder.containsHole && isRemoved(last.next())) {
            builder = new PartBuilder(bytes);
        }
        // A part without an event is returned empty, and the copy's position stays.
        if (builder.countToLastEvent > 0) {
            totals = builder.totals;
            last = builder.last;
            bytesLeft -= builder.bytesToLastEvent;
        }
        return new Part(
                Blanking.of(builder.excerptsToLastEvent(), erasure),
                builder.countToLastEvent,
                builder.first,
                builder.last,
                builder.blockBytes);
    }

    /**
     * True if the file of a position is gone: pruned, or lost together with all older files. Call this after the read.
     * A pruning publishes the removal before it deletes files, so a read that missed a file is always noticed.
     */
    private boolean isRemoved(Position position) {
        return archive.removed().stream().anyMatch(gap -> !gap.to().isBefore(position));
    }

    /** Reads the excerpts after {@link #last} into a new part, until the part is large enough or the copy ends. */
    private PartBuilder take(ReaderLease lease, int bytes) {
        ExcerptAddress start = new ArchiveSearch(lease).startAfter(last);
        PartBuilder builder = new PartBuilder(bytes);
        ArchiveTotals known = totals;
        boolean counted = known != null;
        // The first part must find the totals at its start in the archive. Later parts continue those of the previous.
        builder.totals = known == null ? totalsBefore(lease, start) : known.copy();
        // The shared queue judges its missing entries itself.
        if (known == null && last.equals(Position.ZERO) && !archive.id().name().isShared()) {
            beginAtRecordedRemoval(builder);
        }
        builder.totals.cycle = start.cycle();
        ExcerptReader reader = lease.reader();
        // Reset the reader's flag for holes. The searches above may have passed holes that lie outside this part.
        var unused = reader.takeHole();
        // find() passes each readable excerpt to the function, and stops when that returns true.
        lease.find(start, excerpt -> {
            if (excerpt.hasEvents() && excerpt.compareKey(last) > 0 && isBeyond(excerpt.firstKey())) {
                return true;
            }
            builder.isHolePending |= reader.takeHole();
            if (excerpt.block() == null || excerpt.firstKey().isAfter(last)) {
                take(excerpt, builder, counted);
            } else {
                // Split the block into events, because the copy begins inside this one.
                excerpt.eachPart(event -> take(event, builder, counted));
            }
            if (builder.countToLastEvent > 0 && builder.bytesToLastEvent >= bytesLeft) {
                through = Position.min(through, endsWhenLarge.apply(builder.last));
            }
            return builder.isLarge();
        });
        builder.dropAfterLastEvent();
        return builder;
    }

    /**
     * Lets a copy of the whole archive begin where the recorded removal ends. Readers take everything before a copy's
     * first waypoint as expired. So unreadable or missing files after that point must follow it, as a hole.
     */
    private void beginAtRecordedRemoval(PartBuilder builder) {
        Position expired = Beginning.of(removed.get()).recorded();
        builder.excused = Position.max(expired, erasure.through());
        boolean isLost = new Beginning(builder.excused, builder.totals.last).isLost();
        // The totals are empty if the oldest file's first waypoint is unreadable.
        if (isLost || (builder.totals.last.equals(Position.ZERO) && expired.isAfter(Position.ZERO))) {
            ArchiveTotals pruned = archive.pruned();
            builder.totals = pruned.last.equals(expired) ? pruned.copy() : ArchiveTotals.of(expired, Map.of());
            builder.isHolePending = true;
        }
    }

    /** True if an event lies above the copy's limit. The first call fixes that limit, from the copy's first event. */
    private boolean isBeyond(Position event) {
        if (through.equals(Position.MAX)) {
            through = ends.apply(event);
        }
        return event.isAfter(through);
    }

    /**
     * Adds one excerpt to the part. Usually it is just appended. Before it, this method may have to write the part's
     * first waypoint, a hole marker, or both. An excerpt that lies before the part is skipped.
     *
     * @param counted true if the builder's totals already include everything up to {@link #last}, as in every part but
     *     the first
     */
    private void take(Excerpt excerpt, PartBuilder builder, boolean counted) {
        int order = excerpt.compareKey(last);
        if (order < 0 || (order == 0 && excerpt.hasEvents())) {
            // The excerpt precedes the part, and isn't copied. The read meets such excerpts if `last` lies inside a
            // block or a hole, for example. A hole before this excerpt lies before the part too, and doesn't matter.
            //
            // But if this excerpt is the record of a loss, the loss may reach into the part. Remember its end, for the
            // example below. A later event before the part clears that again.
            builder.isHolePending = false;
            if (excerpt.hasEvents()) {
                builder.lostThrough = Position.ZERO;
            } else if (excerpt.isLost() && earlierEnd != null) {
                builder.lostThrough = Position.max(builder.lostThrough, excerpt.missingThrough());
            }
            if (!counted) {
                builder.totals.read(excerpt, 0);
            }
            return;
        }
        if (earlierEnd != null && builder.count == 0) {
            // For example, the earlier copy ends at id 80, so `last` is 80. The archive has since lost its events after
            // id 75, so its totals name 75 as the last event. The part's first waypoint must name 80 anyway. A rebuild
            // then knows that all events up to there come from the earlier copy.
            builder.totals.last = Position.max(builder.totals.last, last);
        }
        // The reader passes a file without a word if its header says that it is empty.
        builder.isHolePending |= builder.count == 0 && excerpt.isWaypoint() && excerpt.compareKey(builder.excused) > 0;
        // A hole shows in two ways. Either the reader has skipped unreadable excerpts. Or a whole file is missing, and
        // the next file's waypoint has the key of an event that this copy hasn't seen.
        builder.containsHole |=
                builder.isHolePending || (excerpt.isWaypoint() && excerpt.compareKey(builder.totals.last) > 0);
        hasHole |= builder.containsHole;
        reachedEarlierEnd |= !hasHole && excerpt.hasEvents() && excerpt.key().equals(earlierEnd);
        // A loss was recorded before the part, and reaches into it. For example, the earlier copy ends at id 80. Then
        // the archive lost its events after id 75, and recorded a loss up to id 90. That record has the key 75, so it
        // isn't copied. Without a hole, readers of the copy would get no gap from 80 to 90.
        builder.isHolePending |= builder.lostThrough.isAfter(last);
        builder.lostThrough = Position.ZERO;
        long generation = archive.id().generation().number();
        // Each part must begin with an ordinary waypoint that has the totals before it. Write one, unless this excerpt
        // is such a waypoint, and no hole lies before it.
        if (builder.count == 0 && (!excerpt.isWaypoint() || excerpt.marksHole() || builder.isHolePending)) {
            codec.waypoint(generation, builder.totals);
            builder.add(codec.bytes(), codec.length(), builder.totals.last);
        }
        // Write the marker for a pending hole. Its key is the hole's end, the position just before this excerpt. No
        // marker is needed if this excerpt is a waypoint, because its own key reveals the missing events. Nor is one
        // written if no id lies between the last event and this excerpt.
        if (builder.isHolePending
                && !excerpt.isWaypoint()
                && excerpt.before().isAfter(Position.max(last, builder.totals.last))) {
            codec.hole(generation, builder.totals, excerpt.before());
            builder.add(codec.bytes(), codec.length(), excerpt.before());
            builder.isHolePending = false;
        }
        // An event or a waypoint shows where the hole ends. After any other excerpt, an unmarked hole stays pending.
        builder.isHolePending &= !excerpt.isWaypoint() && !excerpt.hasEvents();
        builder.take(excerpt);
    }

    /** The totals before an address: those of the last waypoint, plus the excerpts after that waypoint. */
    private static ArchiveTotals totalsBefore(ReaderLease lease, ExcerptAddress address) {
        // A file's first excerpt is a waypoint with the totals of all earlier files, so it is always read.
        long end = Math.max(1, address.index());
        // This loop has at most two turns. The first goes back a short way. That is mostly enough in a long file, where
        // each day has a waypoint. The second goes back by Recovery.WINDOW, a distance that always includes a waypoint.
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
        return new Part(builder.excerptsToLastEvent(), builder.countToLastEvent, last, last, 0);
    }

    /**
     * Reads the producers' requests at the end of this copy.
     *
     * <p>The files with those requests may have been pruned meanwhile. A pruning first writes a new checkpoint at the
     * archive's end. So this method then takes the requests at the archive's end, and drops those that begin after the
     * copy's last event.
     */
    private Map<Integer, List<StoredRequest>> requests(ProducerBounds bounds) {
        Map<Integer, List<StoredRequest>> read = archive.producers(bounds);
        if (!isRemoved(bounds.from())) {
            return read;
        }
        Map<Integer, List<StoredRequest>> requests = new TreeMap<>(archive.producers());
        requests.replaceAll((stripe, all) -> all.stream()
                .filter(request -> !request.ids().first().isAfter(last))
                .toList());
        return requests;
    }

    /** The totals at the end of the copy, as one line of JSON ({@link CleanClose#line}). */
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

    /**
     * The number of events that are recorded as lost before the first event above a position. It is computed from a
     * part that has this event; -1 if the part lacks the event, or is damaged.
     */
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

    /**
     * Collects the excerpts of one part. A part must end with an event, but the builder can't know if another event
     * will follow. So it collects all excerpts, and the fields whose names end in {@code ToLastEvent} describe the part
     * up to its last event. Later excerpts are cut off, and are read again for the next part.
     */
    private static final class PartBuilder {
        private final int bytesWanted;
        private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        private int count;
        private int blockBytes;
        /**
         * True while a hole is pending: something was skipped, and the part doesn't show that yet. Reset once a marker,
         * an event or a waypoint has been added.
         */
        private boolean isHolePending;
        /** True if unreadable or missing excerpts lay anywhere in this part. Unlike {@link #isHolePending}, never reset. */
        private boolean containsHole;
        /**
         * The highest end of the recorded losses that were skipped after the last event before this part. If that end
         * lies above the part's start, the part begins with a hole. Used only if there is an earlier copy.
         */
        private Position lostThrough = Position.ZERO;
        /** In the first part of a whole copy, a record of their removal excuses the events up to here. */
        private Position excused = Position.MAX;

        // The key of the part's first excerpt, the id of its last event, and the totals after all excerpts so far.
        private Position first = Position.ZERO;
        private Position last = Position.ZERO;
        private ArchiveTotals totals = new ArchiveTotals();

        // The size of the part up to its last event, in bytes and in excerpts.
        private int bytesToLastEvent;
        private int countToLastEvent;
        /** Totals up to the last event, if more excerpts came since. */
        private @Nullable ArchiveTotals totalsToLastEvent;

        PartBuilder(int bytesWanted) {
            this.bytesWanted = bytesWanted;
        }

        /** Adds encoded bytes without counting them in the totals. */
        void add(byte[] excerpt, int length, Position key) {
            first = count == 0 ? key : first;
            bytes.write(excerpt, 0, length);
            count++;
        }

        /** Adds an excerpt of the archive, and counts it in the totals. */
        void take(Excerpt excerpt) {
            if (!excerpt.hasEvents() && totalsToLastEvent == null) {
                totalsToLastEvent = totals.copy();
            }
            add(excerpt.bytes(), excerpt.length(), excerpt.key());
            totals.read(excerpt, 0);
            blockBytes += excerpt.block() == null ? 0 : excerpt.length();
            if (excerpt.hasEvents()) {
                last = excerpt.key();
                totalsToLastEvent = null;
                endsHere();
            }
        }

        /** True if the part has reached the wanted size. */
        boolean isLarge() {
            return bytesToLastEvent >= bytesWanted;
        }

        /** Makes everything that was added so far belong to the part. */
        void endsHere() {
            bytesToLastEvent = bytes.size();
            countToLastEvent = count;
        }

        /** Resets the totals to the last event, because later excerpts belong to the next part. */
        void dropAfterLastEvent() {
            ArchiveTotals before = totalsToLastEvent;
            totals = before == null ? totals : before;
        }

        byte[] excerptsToLastEvent() {
            return Arrays.copyOf(bytes.toByteArray(), bytesToLastEvent);
        }
    }
}
