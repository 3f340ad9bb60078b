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
 * Writes a stream's archive from the excerpts of an {@link ArchiveCopy}, for example in a restore. The calls block; one
 * thread.
 *
 * <p>The caller passes the copy's parts in order to {@link #take}, and finally calls {@link #publish}. Each part begins
 * with a waypoint. That has the <i>totals</i>, the counts of everything that was archived before it. An excerpt's
 * <i>key</i> is the id of its last event, or, if it has no event, the id of the event before it. A rebuild has two
 * phases:
 *
 * <ol>
 *   <li>The first waypoint and the excerpts below {@link #needed} are only counted ({@link #leaveOut}). The new archive
 *       records them as pruned.
 *   <li>From {@link #begin} on, events are collected and appended in slices. Records of missing ordinals and
 *       checkpoints of producers are appended too. Waypoints aren't copied, because the new archive writes its own.
 * </ol>
 *
 * <p>The copy may lack events. Readers of the new archive must then get a gap. There are three ways to notice that:
 *
 * <ul>
 *   <li>A part was missing or damaged, so the next totals count more ordinals than have come ({@link #compare}).
 *   <li>The old archive had a <i>hole</i>, a run of unreadable excerpts, and the copy has a marker for it
 *       ({@link #hole}).
 *   <li>The counts agree, but a waypoint's key names an event that hasn't come ({@link #uncountedHole}).
 * </ul>
 */
public final class ArchiveRebuild implements AutoCloseable {
    private final StreamArchive archive;
    private final StreamRecord record;
    private final RollFiles rollFiles;
    /** The excerpt that {@link #take} has just read. The object is reused. */
    private final Excerpt loaded = new Excerpt();
    /** Sets the clock of the new archive, in Unix milliseconds; see the constructor. */
    private final LongConsumer foldMs;
    /** Collects a checkpoint of producers, which may consist of several excerpts. */
    private final ProducerCheckpoint.Join checkpoint = new ProducerCheckpoint.Join();

    private final Map<Integer, Accounted> stripes = new HashMap<>();

    /** Events that aren't appended yet; they go into one roll file. */
    private ChunkBuilder events;

    /** The last position that the roll file of {@link #events} can hold. A later event begins a new slice. */
    private Position sliceEnd = Position.ZERO;

    // The old archive's roll files that had the collected events, and the last appended ones.
    private int oldFile = RollFiles.NONE;
    private int appendedOldFile = RollFiles.NONE;

    /** The last event. */
    private Position last = Position.ZERO;
    /**
     * The position of the last totals that were compared with the new archive, from a waypoint or a copy's end. A loss
     * that is found later lies above this position.
     */
    private Position compared = Position.ZERO;

    /** The totals of the excerpts that the first phase has left out. */
    private ArchiveTotals before = new ArchiveTotals();

    /**
     * Tasks that write the records of missing ordinals after the last event that was left out. A reader gets such a gap
     * together with the next event, so the record must stay if that event stays. For example, event 70 is left out, and
     * 71 to 75 are recorded as lost. If event 76 is kept, {@link #begin} runs the task. If it is left out too, the task
     * is dropped.
     */
    private final List<Runnable> missingSince = new ArrayList<>();

    /**
     * The totals before the records in {@link #missingSince}. If those records are written, these totals replace
     * {@link #before}, so that nothing is counted twice.
     */
    private ArchiveTotals beforeMissing = before;

    /**
     * The end of the last hole that the copy has marked; {@link Position#ZERO} before the first. The hole is pending
     * while this lies after {@link #last}. It is archived with the next event, whose ordinal shows how much is missing.
     */
    private Position holeThrough = Position.ZERO;

    /** End of the last loss that was archived. */
    private Position lostThrough = Position.ZERO;

    /** Events below this position are left out. */
    private final Position needed;

    /** True in the second phase. */
    private boolean begun;

    /** True once something was appended, so that {@link #publish} has something to fsync. */
    private boolean written;

    private long eventCount;
    private long lostCount;

    /**
     * The ordinals of a stripe that the new archive accounts for: as events, as lost or as void. {@code total} counts
     * them as they are added, for the comparison with a waypoint's total.
     */
    private static final class Accounted {
        private OrdinalSet ordinals = new OrdinalSet();
        private long total;

        void add(OrdinalRange range) {
            ordinals.add(range);
            total += range.count();
        }
    }

    /**
     * Begins a new archive.
     *
     * @param archives holds the new archive
     * @param record the stream's record, which must be on disk there
     * @param needed events below this position are left out, as if their files had moved to the tier
     * @param foldMs sets the clock of {@code archives}. The time of a fold chooses the roll file of an adopted
     *     stream, so the rebuild replays that time to get the same files as the old archive
     */
    public ArchiveRebuild(Archive archives, StreamRecord record, Position needed, LongConsumer foldMs) {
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

    /** True if a part of a copy begins with an intact waypoint, so that a rebuild can start with this part. */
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
            loaded.eachPart(part -> {
                // An excerpt without events has the key of the event before it. So it is new even if its key equals
                // `last`.
                int order = part.compareKey(last);
                if (order > 0 || (order == 0 && !part.hasEvents())) {
                    takeNew(part);
                }
            });
        }
    }

    private void takeNew(Excerpt excerpt) {
        if (!begun) {
            // Still in the first phase. Only the first waypoint records a removal. A later one with a higher key
            // reveals a loss, unless it lies below `needed`.
            boolean isStart = excerpt.isWaypoint()
                    && !excerpt.marksHole()
                    && (before.count == 0 || excerpt.compareKey(last) == 0);
            if (isStart || excerpt.compareKey(needed) < 0) {
                leaveOut(excerpt);
                return;
            }
            begin();
        }
        if (excerpt.marksHole()) {
            holeThrough = excerpt.key();
        } else if (excerpt.isWaypoint()) {
            compare(excerpt.key(), excerpt.stripesBefore());
            // In the old archive, the following events lay in the waypoint's roll file. For an adopted stream, the
            // clock chooses the file. So append the events so far, and then set the clock to that file's time.
            if (excerpt.cycle() != RollFiles.NONE) {
                flush();
                oldFile = excerpt.cycle();
                foldMs.accept(rollFiles.startMs(oldFile));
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

    /** Counts an excerpt of the first phase as pruned, without writing it. */
    private void leaveOut(Excerpt excerpt) {
        // A later event is left out too, so no reader needs the records before it.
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
            oldFile = excerpt.cycle();
        }
        last = before.last;
    }

    /** Ends the first phase, unless that is done. */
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
        // Nothing was omitted, so the archive needs no marker of a pruning.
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
        before.removal = Removal.of(needed.isAfter(Position.ZERO));
        try {
            Pruning.writeMarker(archive.path(), before);
        } catch (IOException e) {
            throw Disk.failed("the archive of " + record.id() + " can't be written", e);
        }
    }

    /**
     * Declares that a part of the copy is missing here. This ends the first phase, so that the next waypoint is
     * compared with the new archive, and the difference is archived as lost. If the very first part is missing, it is
     * unknown which of the earlier events had been pruned, so all count as lost.
     */
    public void skip() {
        begin();
    }

    /**
     * Compares the new archive with the totals at the end of a copy. Events that these totals count, but that haven't
     * come, are archived as lost.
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

    /**
     * Compares the new archive with the counts that the old one had at a position, and archives the difference as lost.
     * For example, a waypoint counts 100 ordinals, and only 1 to 60 and 71 to 100 have come. Then 61 to 70 are lost.
     */
    private void compare(Position through, Map<Integer, StripeCount> counts) {
        counts.forEach((stripe, count) -> {
            Accounted accounted = of(stripe);
            long missing = count.total() - accounted.total;
            // Not every absent ordinal is lost. With an acceptance window, an event with a lower ordinal may be sorted
            // after the waypoint. So take only as many as the totals lack, beginning with the lowest.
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

    /**
     * Archives some ordinals as lost. The gap is made as narrow as possible: it lies between the events with the
     * neighbouring ordinals, if the archive has them. Otherwise it reaches from {@link #compared} to {@code through}.
     */
    private void lost(int stripe, OrdinalRange ordinals, Position through) {
        // entryOf() reads the archive, and sees only published events.
        publish();
        // The lost events arrived after the event with the preceding ordinal, so the gap begins at that event's entry
        // id. With an acceptance window, an entry id can lie above the ids of later events. So the gap begins no later
        // than at the last event.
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
     * Archives the pending hole, before the event {@code next}.
     *
     * <p>Usually that event's id equals its entry id, which means that no acceptance window has sorted it earlier. All
     * lower ordinals must then lie before it. For example, the archive has the ordinals up to 60, and {@code next} has
     * 71. Then 61 to 70 were in the hole, and are archived as lost.
     *
     * <p>If the event was sorted earlier, or if no ordinal is absent, the hole's ordinals are unknown. The new archive
     * then gets a hole marker, which names only a range of ids.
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
     * Archives a hole that the counts don't reveal. For example, the copy has the ordinals up to 80. The server then
     * lost 76 to 80, and assigned these ordinals again to new events. The part of the copy with the new events is
     * missing. The next waypoint counts 80 ordinals, as the new archive does. But its key names an event that hasn't
     * come. The hole's size is unknown, so it counts as one lost event.
     *
     * @param next id of the event that is about to be added
     */
    private void uncountedHole(Position next) {
        // `compared` is the event that the last totals name. It is missing if it lies between our last event and the
        // next one. Write a hole marker for it, unless an archived loss or hole covers it already.
        if (compared.isAfter(last)
                && compared.isAfter(Position.max(lostThrough, holeThrough))
                && compared.isBefore(next)) {
            flush();
            archive.appendHole(compared);
            lostCount++;
        }
    }

    /**
     * Adds an event to the current slice, after any hole that precedes it. Appends the slice first if the event doesn't
     * fit.
     */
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
        eventCount += id.isAfter(record.erasure().through()) ? 1 : 0;
    }

    /** Appends the collected events as one slice, with blanks for those that the record lists as erased. */
    private void flush() {
        if (!events.isEmpty()) {
            archive.append(record.erasure().forArchive(List.of(events.seal().slice())));
            events = builder();
            appendedOldFile = oldFile;
            written = true;
        }
    }

    /** True if the old archive had the next events in the same roll file as the last ones. */
    public boolean continuesOldFile() {
        return oldFile != RollFiles.NONE && oldFile == appendedOldFile;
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

    /** Number of events in the new archive that readers get: those above the erasure horizon. */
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
