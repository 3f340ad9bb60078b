package dev.tidemark.archive.shared;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.archive.format.ProducerBounds;
import dev.tidemark.archive.store.ReaderLease;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The events that the shared queue has moved to a folder and still holds, as the source of an upload. The queue drops
 * them once the tier has the folder. So if the folder has lost some before their upload, the tier must get them from
 * here, and not a gap. Blocks; any thread.
 */
record MovedEvents(SharedQueue queue, Row row, RecentPart.Loaded recent) implements ArchiveCopy.Source {

    /** A copy of the moved events above a position; null if the folder has them all, or the queue doesn't. */
    static @Nullable ArchiveCopy lostByFolder(SharedQueue queue, StreamId stream, Position after) {
        Row row = queue.row(stream);
        if (row == null || !row.hasFolder()) {
            return null;
        }
        Summary summary = row.summary();
        if (after.isBefore(summary.start().last) || !after.isBefore(summary.last())) {
            return null;
        }
        ArchiveAppender folder = queue.folder(stream);
        Position through = Position.min(folder.readableThrough(), summary.last());
        boolean isPruned = folder.removed().stream()
                .anyMatch(gap -> gap.reason() == Gap.Reason.EXPIRED && gap.to().isAfter(after));
        if (isPruned || new MoveRepair(queue, row, folder).firstDamage(after, through) == null) {
            return null;
        }
        RecentPart.Loaded recent =
                new ArchiveParts(queue, row, stream).after(summary.start(), UnaryOperator.identity());
        // The base rises without an upload if the server has given up waiting for the tier.
        boolean isWhole = !recent.lacksParts() && row.summary().start().last.equals(summary.start().last);
        return isWhole ? new ArchiveCopy(new MovedEvents(queue, row, recent), after) : null;
    }

    @Override
    public StreamId id() {
        return row.id();
    }

    @Override
    public StreamRecord record() {
        return queue.folders.record(id());
    }

    @Override
    public <T> T read(Supplier<T> nothing, Function<ReaderLease, T> read) {
        return recent.archive().read(nothing, read);
    }

    @Override
    public List<Gap> removed() {
        return List.of();
    }

    @Override
    public Map<Integer, List<StoredRequest>> producers() {
        return producers(recent.archive().totals().producers);
    }

    @Override
    public Map<Integer, List<StoredRequest>> producers(ProducerBounds bounds) {
        return new ArchiveParts(queue, row, id()).producers(recent, bounds);
    }
}
