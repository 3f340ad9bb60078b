package dev.tidemark.group.journal;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.group.GroupLimits;
import dev.tidemark.group.JournalLog;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.Reads;
import dev.tidemark.runtime.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads a journal backwards to its newest complete snapshot. One event loop.
 *
 * <p>A snapshot consists of several records, its <i>parts</i>, and a crash may have cut one short. Reading backwards, a
 * snapshot begins with its last part, and is complete when its first part is reached. The records after that snapshot
 * are the changes to replay.
 */
public final class JournalLoad {

    private static final int PAGE_EVENTS = 256;
    private static final long PAGE_BYTES = 256 << 10;

    /**
     * The result of a load.
     *
     * @param end id of the journal's newest event
     * @param snapshot null if the journal is empty, or has lost its beginning
     * @param records the snapshot's parts and all later changes, oldest first
     * @param bytesSince size of the changes after the snapshot
     * @param lacking true if some records after the snapshot may be lost
     */
    public record Found(
            Position end,
            Journal.@Nullable Snapshot snapshot,
            List<JournalRecord> records,
            long bytesSince,
            boolean lacking) {}

    private final Position end;
    private final EventLoop loop;
    private final Promise<Found> found = Promise.promise();

    /** The records read so far that belong to no snapshot, oldest first. */
    private final Deque<JournalRecord> later = new ArrayDeque<>();

    private long laterBytes;

    /** True if records may be lost. */
    private boolean lacking;

    /** True if a record is unreadable, or is missing for another reason than a loss in Redis. */
    private boolean damaged;

    /** The parts read so far of the current snapshot. The next fields have the id of its last part, and their size. */
    private final Deque<JournalRecord> parts = new ArrayDeque<>();

    private Position partsEnd = Position.ZERO;
    private long partsBytes;

    /** The heap that further consumers may take; see {@link #withFittingConsumers}. */
    private long consumerBytesLeft;

    private JournalLoad(Position end, EventLoop loop, long consumerBytesMax) {
        consumerBytesLeft = consumerBytesMax;
        this.end = end;
        this.loop = loop;
    }

    /**
     * Loads a journal. Fails as damaged if no snapshot can be read.
     *
     * @param consumerBytesMax the heap that the loaded consumers may take; older ones are left out
     */
    public static Future<Found> read(JournalLog log, EventLoop loop, long consumerBytesMax) {
        return log.end()
                .compose(end -> log.newestFirst().compose(scan -> {
                    JournalLoad load = new JournalLoad(end, loop, consumerBytesMax);
                    load.next(scan);
                    return load.found.future();
                }));
    }

    private void next(Reads.Scan scan) {
        scan.next(PAGE_EVENTS, PAGE_BYTES).onComplete(page -> read(scan, page), found::fail);
    }

    private void read(Reads.Scan scan, ReadPage page) {
        if (!page.complete()) {
            found.fail(new Problem(Problem.Kind.UNAVAILABLE, "a part of their journal is away"));
            return;
        }
        for (int s = page.events().size() - 1; s >= 0; s--) {
            Slice slice = page.events().get(s);
            for (int i = slice.to() - 1; i >= slice.from(); i--) {
                Position id = slice.chunk().position(i);
                // Skip records that another writer has added since the end was read. They make this owner's first
                // append fail, and the next load reads them.
                Journal.Snapshot whole =
                        id.isAfter(end) ? null : add(id, slice.chunk().payload(i));
                if (whole != null) {
                    // Only a gap after the snapshot's start matters. Older records aren't needed.
                    lacking |= page.gaps().stream().anyMatch(gap -> gap.to().isAfter(id));
                    List<JournalRecord> records =
                            Stream.concat(parts.stream(), later.stream()).toList();
                    found.complete(new Found(end, whole, records, laterBytes, lacking));
                    return;
                }
            }
        }
        lacking |= !page.gaps().isEmpty();
        damaged |= page.gaps().stream().anyMatch(gap -> gap.reason() != Gap.Reason.LOST);
        if (!page.end()) {
            loop.postSlice(() -> next(scan));
        } else if (damaged || (!later.isEmpty() && !lacking)) {
            // The journal's beginning is reached without a complete snapshot, although every journal begins with one.
            // Only a loss in Redis can explain that, and such a loss shows as a gap. So changes without a gap mean
            // damage.
            found.fail(
                    new Problem(Problem.Kind.DAMAGED, "their journal is damaged, and none of its snapshots is whole"));
        } else {
            // Redis may have lost the first snapshot. Groups that were created since then stay.
            found.complete(new Found(end, null, List.copyOf(later), laterBytes, lacking));
        }
    }

    /** Adds the next older record. Returns the snapshot if this record completes one. */
    private Journal.@Nullable Snapshot add(Position id, byte[] payload) {
        JournalRecord record = JournalCodec.readOrNull(payload);
        if (record == null) {
            lacking = true;
            damaged = true;
            return null;
        }
        record = withFittingConsumers(record);
        JournalRecord.Part part = record.part();
        if (part == null) {
            later.addFirst(record);
            laterBytes += payload.length;
            return null;
        }
        if (part.isLast()) {
            // The last part of a snapshot. Any parts collected so far are of a newer one that lacks its beginning.
            parts.clear();
            partsEnd = id;
            partsBytes = 0;
        } else if (parts.isEmpty()
                || !part.precedes(Objects.requireNonNull(parts.element().part()))) {
            // This part doesn't continue the collected ones: it is of a snapshot that was never finished.
            return null;
        }
        parts.addFirst(record);
        partsBytes += payload.length;
        return part.index() == 0 ? new Journal.Snapshot(id, partsEnd, part, partsBytes) : null;
    }

    /**
     * Leaves out the oldest consumers if the journal has more than this heap can hold. A consumer with pending events
     * is restored with those events.
     */
    private JournalRecord withFittingConsumers(JournalRecord record) {
        List<Change> kept = new ArrayList<>(record.changes().size());
        for (Change change : record.changes()) {
            // Records are read from new to old. A consumer that leaves frees the room that its earlier join will take.
            if (change instanceof Change.Leave leave) {
                consumerBytesLeft += GroupLimits.consumerBytes(leave.consumer());
            } else if (change instanceof Change.Join join) {
                if (consumerBytesLeft <= 0) {
                    continue;
                }
                consumerBytesLeft -= GroupLimits.consumerBytes(join.consumer());
            }
            kept.add(change);
        }
        return new JournalRecord(record.group(), kept, record.part());
    }
}
