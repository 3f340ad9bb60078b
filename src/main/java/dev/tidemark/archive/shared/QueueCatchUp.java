package dev.tidemark.archive.shared;

import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.StreamSettings;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Brings a shard's shared queue up to date after a take-over. The new owner has restored the queue from the tier, whose
 * copy may lack the old owner's last entries. So streams may have been created, changed or deleted without the queue
 * showing it. Redis has the records of all such streams, because a stream's data leaves Redis only when the tier has
 * its newest entry. {@link #catchUp} compares these records with the queue's rows, and writes the differences.
 *
 * <p>To <i>bury</i> a stream is to write its tombstone. All calls block, and must precede any use of the streams.
 */
public final class QueueCatchUp {
    private final SharedQueue queue;

    /**
     * Writes an empty entry after the restored ones, which the new owner uploads before it serves. An upload of the old
     * owner may still arrive later, with other entries under the same numbers. Readers of the tier ignore that upload,
     * because they follow the segments from which the newest owner has continued.
     */
    public QueueCatchUp(SharedQueue queue) {
        this.queue = queue;
        if (queue.inTier().entries() != null && queue.log().end() > 0) {
            queue.rows.copiedThrough = queue.log().end();
            queue.writer().writeNow(Change.of(EntryHeader.of(EntryHeader.Kind.MARK)));
        }
    }

    /** True if the queue has a stream, or its tombstone. */
    public boolean knows(StreamId stream) {
        return queue.row(stream) != null;
    }

    /** The newest event of all streams; {@link Position#ZERO} if there is none. */
    public Position newest() {
        return queue.rows.streams().stream().map(row -> row.summary().last()).reduce(Position.ZERO, Position::max);
    }

    /**
     * Writes the creations, changes and deletions that the queue lacks.
     *
     * @param inRedis records and tombstones
     * @param defaults settings of streams that don't set their own
     * @return the records that don't belong into the queue, which the caller must store in folders: those of direct
     *     streams, and the tombstones of streams that the queue doesn't know
     */
    public List<StreamRecord> catchUp(Collection<StreamRecord> inRedis, StreamSettings defaults) {
        List<StreamRecord> folders = new ArrayList<>();
        // The tombstones come first, because new streams may have their names.
        for (boolean deleted : List.of(true, false)) {
            List<CompletableFuture<Void>> writes = new ArrayList<>();
            for (StreamRecord record : inRedis) {
                if (record.deleted() != deleted) {
                    continue;
                }
                Row row = queue.row(record.id());
                // Three cases need a write: the queue lacks the stream, lacks its deletion, or has an older record.
                if (row == null) {
                    add(record, defaults, writes, folders);
                } else if (row.kind() == EntryHeader.Kind.STREAM && deleted) {
                    writes.add(queue.changes().bury(record.id()));
                } else if (row.kind() == EntryHeader.Kind.STREAM
                        && record.revision() > queue.rows.record(row.header()).revision()) {
                    writes.add(queue.changes().replace(record));
                }
            }
            if (!writes.isEmpty()) {
                queue.writer().flush();
                writes.forEach(SharedWriter::await);
            }
        }
        return folders;
    }

    /** Adds a stream that the queue lacks. If another stream has the same name, the newer one stays. */
    private void add(
            StreamRecord record,
            StreamSettings defaults,
            List<CompletableFuture<Void>> writes,
            List<StreamRecord> folders) {
        Row other = queue.rows.find(record.id().name().value());
        // `other` is another generation with the same name. If our stream is deleted, or `other` is newer, hand our
        // stream to the caller as a tombstone, so that its remains are removed.
        if (record.deleted() || (other != null && other.header().timeMs() > record.createdMs())) {
            folders.add(record.deleted() ? record : record.tombstone());
        } else if (queue.takes(record, defaults.givingWayTo(record.settings()))) {
            // The stream belongs into the queue. An older generation with its name is deleted first.
            if (other != null) {
                writes.add(queue.changes().bury(other.header().id()));
            }
            writes.add(queue.changes().create(record));
        } else {
            folders.add(record);
        }
    }
}
