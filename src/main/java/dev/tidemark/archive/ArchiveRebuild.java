package dev.tidemark.archive;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.archive.format.ExcerptCodec;
import dev.tidemark.archive.format.ProducerCheckpoint;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.store.CleanClose;
import dev.tidemark.archive.store.Pruning;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Limits;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.OrdinalSet;
import dev.tidemark.event.id.Position;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongConsumer;

/**
 * Writes a stream's archive from the excerpts of an {@link ArchiveCopy}. The first waypoint has the totals of the
 * pruned events. Every later waypoint, and the end of each copy, says how many events there should be by then. If there
 * are fewer, because a part was damaged or missing, the difference is archived as lost, so that readers get a gap.
 * Blocks; one thread.
 *
 * <p>A <i>hole</i> is a run of excerpts that the copy lacks, because they couldn't be read.
 */
public final class ArchiveRebuild implements AutoCloseable {
    private final Archive archives;
    private final StreamArchive archive;
    private final StreamRecord record;
    private final RollFiles rollFiles;
    private final Excerpt loaded = new Excerpt();
    private final LongConsumer foldMs;
    private final ProducerCheckpoint.Join checkpoint = new ProducerCheckpoint.Join();
    private final Map<Integer, Accounted> stripes = new HashMap<>();

    /** Events that aren't appended yet; they go into one roll file. */
    private ChunkBuilder events;

    private Position sliceEnd = Position.ZERO;
    /** The last event. */
    private Position last = Position.ZERO;
    /** The counts up to this position were compared with a waypoint's totals. */
    private Position compared = Position.ZERO;

    /** Totals of what is left out at the beginning. */
    private ArchiveTotals before = new ArchiveTotals();

    /**
     * Records of missing ordinals after the last omitted event. Readers of the next event need them, so they are
     * written if that event is kept.
     */
    private final List<Runnable> missingSince = new ArrayList<>();

    /** The totals before the records in {@link #missingSince}. */
    private ArchiveTotals beforeMissing = before;

    /** End of a hole that the copy has marked, until the next event has come; otherwise {@link Position#ZERO}. */
    private Position holeThrough = Position.ZERO;

    /** End of the last loss that was archived. */
    private Position lostThrough = Position.ZERO;

    /** Events below this position are left out. */
    private final Position needed;

    /** True once the excerpts that are left out at the beginning have ended. */
    private boolean begun;

    private boolean written;
    private long eventCount;
    private long lostCount;

    /** The ordinals of a stripe that the new archive accounts for. */
    private static final class Accounted {
        private OrdinalSet ordinals = new OrdinalSet();
        private long total;

        void add(OrdinalRange range) {
            ordinals.add(range);
            total += range.count();
        }
    }

    /**
     * @param archives holds the new archive
     * @param record the stream's record, which must be on disk there
     * @param needed events below this position are left out, as if they had been pruned
     * @param foldMs sets the time of that archive, so that its files are those of the old one
     */
    public ArchiveRebuild(Archive archives, StreamRecord record, Position needed, LongConsumer foldMs) {
        this.archives = archives;
        this.record = record;
        rollFiles = RollFiles.of(record.fixed().roll());
        this.needed = needed;
        this.foldMs = foldMs;
        foldMs.accept(record.createdMs());
        archive = archives.stream(record);
        events = builder();
    }

    /**
     * Returns a rebuild that appends to an existing archive. That archive must have one stripe, and no holes in its
     * ordinals.
     */
    public static ArchiveRebuild continuing(Archive archives, StreamRecord record) {
        ArchiveRebuild rest = new ArchiveRebuild(archives, record, Position.ZERO, foldMs -> {});
        ArchiveCount end = rest.archive.end();
        rest.begun = true;
        rest.last = end.watermark();
        rest.compared = end.watermark();
        rest.of(0).total = end.of(0).total();
        rest.of(0).ordinals = OrdinalSet.through(end.lastOrdinal(0));
        return rest;
    }

    /** True if an archive may begin with a part of a copy, because that has the totals before it. */
    public static boolean mayBeginWith(byte[] excerpts) {
        return CopiedPages.start(excerpts) != null;
    }

    private ChunkBuilder builder() {
        return new ChunkBuilder(record.id().generation(), 0);
    }

    /**
     * Adds concatenated excerpts. Excerpts that were added before are skipped, so parts may overlap.
     *
     * @throws ArchiveException if an excerpt is damaged, or if a write fails
     */
    public void take(byte[] excerpts) {
        int at = 0;
        while (at < excerpts.length) {
            int left = excerpts.length - at;
            int claimed =
                    left < ExcerptCodec.HEAD_BYTES ? left : ExcerptCodec.intAt(excerpts, at + ExcerptCodec.LENGTH_AT);
            int length = Math.max(0, Math.min(left, claimed));
            System.arraycopy(excerpts, at, loaded.room(length), 0, length);
            if (!loaded.check(length)) {
                throw new ArchiveException(
                        ArchiveException.Kind.DAMAGED, "behind event " + last + " stands something that is no excerpt");
            }
            at += length;
            if (loaded.block() != null) {
                useBlocks();
            }
            loaded.eachPart(part -> {
                int order = part.compareKey(last);
                if (order > 0 || (order == 0 && !part.hasEvents())) {
                    takeNew(part);
                }
            });
        }
    }

    /**
     * Lets the new archive have blocks, because the copy has some. Any release that can read the copy can then read the
     * archive.
     */
    void useBlocks() {
        archives.writeBlocksWhen(() -> true);
    }

    private void takeNew(Excerpt excerpt) {
        if (!begun) {
            if ((excerpt.isWaypoint() && !excerpt.marksHole()) || excerpt.compareKey(needed) < 0) {
                leaveOut(excerpt);
                return;
            }
            begin();
        }
        if (excerpt.marksHole()) {
            holeThrough = excerpt.key();
        } else if (excerpt.isWaypoint()) {
            compare(excerpt.key(), excerpt.stripesBefore());
            if (excerpt.cycle() != RollFiles.NONE) {
                flush();
                foldMs.accept(rollFiles.startMs(excerpt.cycle()));
            }
        } else if (excerpt.hasEvents()) {
            event(excerpt);
        } else if (excerpt.isMissing()) {
            copyOfMissing(excerpt).run();
        } else if (excerpt.isProducers()) {
            List<ProducerCheckpoint.Part> parts = checkpoint.add(excerpt.producersPart());
            if (parts != null) {
                producers(parts);
            }
        }
    }

    /** Returns a task that appends this record of missing ordinals to the new archive. */
    private Runnable copyOfMissing(Excerpt excerpt) {
        int stripe = excerpt.stripe();
        OrdinalRange ordinals = excerpt.ordinals();
        boolean lost = excerpt.isLost();
        Position after = excerpt.missingAfter();
        Position through = excerpt.missingThrough();
        return () -> missing(stripe, ordinals, lost, after, through);
    }

    // ---- totals

    private void leaveOut(Excerpt excerpt) {
        if (excerpt.compareKey(last) > 0) {
            missingSince.clear();
        }
        if (excerpt.isMissing()) {
            beforeMissing = missingSince.isEmpty() ? before.copy() : beforeMissing;
            missingSince.add(copyOfMissing(excerpt));
        }
        before.read(excerpt, 0);
        if (excerpt.isWaypoint()) {
            before.cycle = excerpt.cycle();
        }
        last = before.last;
    }

    private void begin() {
        if (begun) {
            return;
        }
        begun = true;
        before = missingSince.isEmpty() ? before : beforeMissing;
        recordLeftOut();
        missingSince.forEach(Runnable::run);
    }

    /** Records the omitted events as pruned. */
    private void recordLeftOut() {
        if (before.cycle != RollFiles.NONE) {
            foldMs.accept(rollFiles.startMs(before.cycle));
        }
        if (before.stripes().isEmpty() && before.last.equals(Position.ZERO)) {
            return;
        }
        if (before.cycle == RollFiles.NONE) {
            before.cycle = rollFiles.cycleOf(before.last);
        }
        before.stripes().forEach((stripe, count) -> {
            Accounted accounted = of(stripe);
            accounted.total = count.total();
            accounted.ordinals = OrdinalSet.through(count.total());
        });
        last = before.last;
        compared = before.last;
        try {
            Pruning.writeMarker(archive.path(), before);
        } catch (IOException e) {
            throw Disk.failed("the archive of " + record.id() + " can't be written", e);
        }
    }

    /**
     * Declares that excerpts are missing here. The next totals show how many events they had. If nothing came before,
     * it is unknown which of those events had been pruned, so all count as lost.
     */
    public void skip() {
        begin();
    }

    /**
     * Compares the archive with the totals at the end of a copy, and archives any events that they count but that
     * haven't come as lost.
     *
     * @param end from {@link ArchiveCopy#end}
     */
    public void compareWith(String end) {
        begin();
        ArchiveTotals totals = CleanClose.parse(end);
        if (totals != null) {
            compare(totals.last, totals.stripes());
        }
    }

    private void compare(Position through, Map<Integer, StripeCount> counts) {
        counts.forEach((stripe, count) -> {
            Accounted accounted = of(stripe);
            long missing = count.total() - accounted.total;
            for (OrdinalRange range : accounted.ordinals.missingThrough(count.lastOrdinal())) {
                if (missing > 0) {
                    long end = Math.min(range.last(), range.first() + missing - 1);
                    OrdinalRange lost = new OrdinalRange(range.first(), end);
                    lost(stripe, lost, through);
                    missing -= lost.count();
                }
            }
        });
        compared = through;
    }

    /** Archives a loss that lies between the events with the ordinals next to it, as far as these are there. */
    private void lost(int stripe, OrdinalRange ordinals, Position through) {
        publish();
        // With an acceptance window, an entry id can lie above the ids of later events.
        Position entry = archive.entryOf(stripe, ordinals.first() - 1, compared);
        Position before = Position.max(compared, Position.min(entry, last));
        Position nextEntry = archive.entryOf(stripe, ordinals.last() + 1, compared);
        Position end = nextEntry.equals(Position.ZERO) ? through : Position.min(through, nextEntry.previous());
        missing(stripe, ordinals, true, Position.min(before, end.previous()), end);
        lostCount += ordinals.lostEvents();
    }

    private Accounted of(int stripe) {
        return stripes.computeIfAbsent(stripe, s -> new Accounted());
    }

    // ---- writing

    /**
     * Records a hole before an event. If the event is sorted at its time of arrival, all missing lower ordinals were in
     * the hole, and are archived as lost.
     */
    private void hole(Excerpt next) {
        List<OrdinalRange> gone = next.entry().equals(next.key())
                ? of(next.stripe()).ordinals.missingThrough(next.ordinal() - 1)
                : List.of();
        for (OrdinalRange range : gone) {
            missing(next.stripe(), range, true, last, holeThrough);
            lostCount += range.lostEvents();
        }
        if (gone.isEmpty()) {
            flush();
            archive.appendHole(holeThrough);
        }
    }

    /**
     * Records a hole if the totals name an event that hasn't come, and no loss covers it. The counts don't show such a
     * hole if the server lost events of the copy and assigned their ordinals again. The hole's size is unknown, so it
     * counts as one event.
     */
    private void uncountedHole(Position next) {
        if (compared.isAfter(last)
                && compared.isAfter(Position.max(lostThrough, holeThrough))
                && compared.isBefore(next)) {
            flush();
            archive.appendHole(compared);
            lostCount++;
        }
    }

    private void event(Excerpt excerpt) {
        if (holeThrough.isAfter(last)) {
            hole(excerpt);
        }
        Position id = excerpt.key();
        uncountedHole(id);
        boolean full = events.count() >= Limits.SLICE_EVENTS_MAX || events.slabLength() >= Limits.SLICE_BYTES_MAX;
        if (full || id.isAfter(sliceEnd)) {
            flush();
        }
        if (events.isEmpty()) {
            sliceEnd = archive.sliceEnd(id);
        }
        excerpt.addTo(events);
        of(excerpt.stripe()).add(new OrdinalRange(excerpt.ordinal(), excerpt.ordinal()));
        last = id;
        eventCount++;
    }

    private void flush() {
        if (!events.isEmpty()) {
            archive.append(record.erasure().forArchive(List.of(events.seal().slice())));
            events = builder();
            written = true;
        }
    }

    private void missing(int stripe, OrdinalRange ordinals, boolean lost, Position after, Position through) {
        flush();
        archive.appendMissing(stripe, ordinals, lost, after, through);
        written = true;
        of(stripe).add(ordinals);
        lostThrough = lost ? Position.max(lostThrough, through) : lostThrough;
    }

    private void producers(List<ProducerCheckpoint.Part> parts) {
        Map<Integer, List<StoredRequest>> requests = new TreeMap<>();
        for (ProducerCheckpoint.Part part : parts) {
            requests.computeIfAbsent(part.stripe(), s -> new ArrayList<>()).addAll(part.requests());
        }
        flush();
        archive.appendProducers(requests);
        written = true;
    }

    /** Number of events in the new archive. */
    public long events() {
        return eventCount;
    }

    /** Number of events that were archived as lost, because no excerpt had them. */
    public long lost() {
        return lostCount;
    }

    /** The last event. */
    public Position last() {
        return last;
    }

    /** Appends the remaining events, fsyncs, and publishes W. */
    public void publish() {
        flush();
        if (written) {
            archive.force();
            archive.publish(last);
        }
    }

    /** Closes the files. */
    @Override
    public void close() {
        archive.close();
    }
}
