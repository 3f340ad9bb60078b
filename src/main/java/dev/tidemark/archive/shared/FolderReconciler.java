package dev.tidemark.archive.shared;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.shared.RowState.Mark;
import dev.tidemark.archive.store.SmallArchive;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * At a start, reconciles the streams' folders with the rows of the shared queue. A <i>folder</i> is a directory with
 * one stream's record and roll files. A stream may have both a folder and a row, and the two may disagree. A change is
 * written to one after the other, and a kill may have come in between. Or both were restored from the tier, where their
 * copies have different ages.
 *
 * <p>Usually they agree, and the stream stays young. Otherwise these rules apply, in this order:
 *
 * <ol>
 *   <li>If either has a tombstone, the stream is deleted.
 *   <li>If they belong to different generations of a name, the one that was created later is served. An older row
 *       is deleted, and an older folder stays ({@link #staysAside}).
 *   <li>If their records differ, the one with the higher revision replaces the other.
 *   <li>If the row doesn't know of the folder, or the folder may have newer events than the row, the stream becomes
 *       direct ({@link #settle}).
 * </ol>
 *
 * <p>A young stream whose folder has lost its record gets that record back from the row. All calls block, and must
 * precede any use of the streams.
 */
public final class FolderReconciler {
    private static final Logger LOG = LoggerFactory.getLogger(FolderReconciler.class);

    private final SharedQueue queue;

    public FolderReconciler(SharedQueue queue) {
        this.queue = queue;
    }

    /**
     * Reconciles all folders of a listing, and returns a new listing. Its {@code streams} are only the direct streams.
     * Its {@code unfinished} list has the deleted streams whose data must still be removed, now including those of the
     * queue. Its {@code bad} list has the folders whose record is still unreadable.
     */
    public StreamRecords.Listing of(StreamRecords.Listing found) {
        List<StreamRecord> streams = new ArrayList<>();
        List<StreamRecord> unfinished = new ArrayList<>(found.unfinished());
        unfinished.removeIf(this::staysAside);
        Consumer<StreamRecord> take = folder -> {
            // `valid` is the record that counts for this folder; null for the queue's own folders and for young
            // streams.
            StreamRecord valid = folder.id().name().isShared() ? null : reconcile(folder);
            if (valid != null) {
                (valid.deleted() ? unfinished : streams).add(valid);
            }
        };
        found.streams().forEach(take);
        unfinished.forEach(folder -> reconcileDeleted(folder.id()));
        unfinished.addAll(queue.catalog().tombstones());
        List<StreamRecords.BadRecord> bad = new ArrayList<>(found.bad());
        for (StreamRecord completed : addMissingRecords(found)) {
            if (bad.removeIf(one -> isFolderOf(completed.id(), one))) {
                // This folder was listed as bad only because it lacked its record, which is written now. It may have
                // more events than the row, so reconcile it like the others.
                take.accept(completed);
            }
        }
        streams.sort(Comparator.comparing(record -> record.id().name()));
        return new StreamRecords.Listing(streams, unfinished, found.absent(), bad);
    }

    /**
     * Reconciles a folder with the row of the same name.
     *
     * @return the record if the stream is direct; a tombstone if it is deleted; null if it is young, or stays aside
     */
    private @Nullable StreamRecord reconcile(StreamRecord folder) {
        if (queue.catalog().hasTombstone(folder.id())) {
            return folder.tombstone();
        }
        Row row = queue.rows.find(folder.id().name().value());
        if (row == null) {
            return folder;
        }
        EntryHeader header = row.header();
        StreamRecord young = queue.rows.record(header);
        // Folder and row belong to two generations of the same name. The one that was created later is served.
        // amend() changes the row in memory only.
        if (!young.id().equals(folder.id())) {
            if (young.createdMs() > folder.createdMs()) {
                return staysAside(folder) ? null : folder.tombstone();
            }
            queue.rows.amend(row, header.tombstone());
            return folder;
        }
        // The same stream has two records. The higher revision counts, and replaces the other one.
        StreamRecord newer = folder.revision() > young.revision() ? folder : young;
        if (folder.revision() < young.revision()) {
            attempt(young, () -> queue.folders.put(young));
        } else if (folder.revision() > young.revision()) {
            queue.rows.amend(row, header.with(folder));
            queue.upkeep().compactSoon();
        }
        settle(row, newer);
        return row.is(Mark.DIRECT) ? newer : null;
    }

    /**
     * True if a folder whose name a newer stream has is neither served nor deleted. Without a tombstone, the folder may
     * just have been missing when the name was used again, and its deletion would remove the tier's copy too. Adopted
     * streams and the shared queue get new generations without a deletion.
     */
    private boolean staysAside(StreamRecord folder) {
        StreamId id = folder.id();
        boolean stays = !folder.deleted()
                && !queue.catalog().hasTombstone(id)
                && !id.generation().isAdopted()
                && !id.name().isHidden();
        if (stays) {
            LOG.warn("the folder of {} isn't served, because a newer stream has its name", id);
        }
        return stays;
    }

    /**
     * Decides if a stream with both a row and a folder is young or direct. Opens the folder only if it may be ahead of
     * the row. If the folder can't be opened, the start fails, because either may have the newer events.
     */
    private void settle(Row row, StreamRecord record) {
        Summary summary = row.summary();
        Base base = summary.base();
        ArchiveAppender folder = queue.folders.of(record);
        // The usual case: the row has a base, so it knows of the folder. The base isn't flagged as direct, so no fold
        // has bypassed the queue. And the folder's end, as far as it is known without opening the folder, doesn't lie
        // beyond the row's end. The stream stays young.
        if (base != null && !base.isDirect() && !isAhead(folder.knownTotals(), summary)) {
            return;
        }
        folder.open();
        // Repair damaged events in the folder while the queue still has a copy of them.
        attempt(record, () -> new MoveRepair(queue, row, folder).run());
        // In all other cases the stream becomes direct. The three branches differ in what the folder still needs.
        if (!summary.isBeyond(folder.totals())) {
            // The folder has all events. recordDirect() writes an entry that says so. If that write fails, and folder
            // and row have the same end, the stream stays young, because its row is still right. If the folder has more
            // than the row, the stream must become direct even without the entry.
            if (attempt(record, () -> queue.moves.recordDirect(row)) || isAhead(folder.totals(), summary)) {
                queue.moves.becomeDirect(row);
            }
        } else if (base != null) {
            // The folder is the one that the base refers to, but lacks the newest events. Append them.
            attempt(record, () -> queue.moves.leave(row, new byte[0], UnaryOperator.identity()));
        } else {
            // The row has no base. So a kill has interrupted the first copying of events to the folder, and the queue
            // still has them all. Write the folder anew, unless it has everything that is still readable.
            queue.rows.mark(row, Mark.FOLDER_BEGUN);
            SmallArchive all =
                    new ArchiveParts(queue, row, record.id()).unmoved().archive();
            if (all.totals().lastOrdinal(0) <= folder.lastOrdinal(0)
                    || attempt(
                            record,
                            () -> queue.folders.write(record, row.header().keyState(), all.bytes()))) {
                queue.moves.becomeDirect(row);
            }
        }
    }

    /** Runs a write that a full disk may refuse. False if it has failed. */
    @CanIgnoreReturnValue
    private static boolean attempt(StreamRecord stream, Runnable write) {
        try {
            write.run();
            return true;
        } catch (ArchiveException e) {
            LOG.warn("the folder of {} and its row stay as they are: {}", stream.id(), e.getMessage());
            return false;
        }
    }

    /** True if a folder's end lies beyond the end that the row's summary has. */
    private static boolean isAhead(ArchiveTotals folder, Summary summary) {
        // Compare the ids as well as the ordinals. A folder from the tier may have events whose ordinals the row counts
        // as lost.
        return folder.lastOrdinal(0) > summary.count().lastOrdinal() || folder.last.isAfter(summary.last());
    }

    /**
     * Applies a folder's tombstone to the stream's row. A kill may have come before the queue got its own tombstone.
     */
    private void reconcileDeleted(StreamId folder) {
        Row row = queue.row(folder);
        if (row != null) {
            queue.rows.mark(row, Mark.ENDED_IN_FOLDER);
            if (row.kind() == EntryHeader.Kind.STREAM) {
                queue.rows.mark(row, Mark.LACKS_TOMBSTONE);
            }
            queue.rows.amend(row, row.header().tombstone());
        }
    }

    /** Writes the record of each young stream whose folder is gone or has no good record. */
    private List<StreamRecord> addMissingRecords(StreamRecords.Listing found) {
        Set<Long> there = found.streams().stream()
                .map(record -> record.id().generation().number())
                .collect(Collectors.toSet());
        List<StreamRecord> added = new ArrayList<>();
        for (Row row : queue.rows.streams()) {
            if (row.isYoung()
                    && !there.contains(row.generation)
                    && (row.hasFolder() || found.bad().stream().anyMatch(one -> isFolderOf(row.id(), one)))) {
                if (!row.summary().start().last.equals(Position.ZERO)) {
                    LOG.error(
                            "the folder of {} or its record is missing: readers get a gap for what it lacks", row.id());
                }
                try {
                    StreamRecord record = queue.rows.record(row.header());
                    queue.folders.put(record);
                    added.add(record);
                } catch (ArchiveException e) {
                    LOG.error("{} can't be used: {}", row.id(), e.getMessage());
                }
            }
        }
        return added;
    }

    private static boolean isFolderOf(StreamId stream, StreamRecords.BadRecord bad) {
        return bad.folder()
                .endsWith(Path.of(stream.name().diskName(), stream.generation().toString()));
    }
}
