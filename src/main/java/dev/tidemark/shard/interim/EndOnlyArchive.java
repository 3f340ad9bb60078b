package dev.tidemark.shard.interim;

import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.StreamCheck;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.filter.Sieve;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.fold.StreamEnd;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An archive of which an interim owner has only a summary, the {@link StreamEnd}. A read that may need any of its
 * events fails, because an empty page would hide them.
 *
 * @param copied the position up to which the tier has the stream
 * @param held serves a journal's falling reads from the records that Redis still has; null for other streams
 */
record EndOnlyArchive(
        StreamId stream,
        Position copied,
        StreamEnd end,
        @Nullable HeldJournal held) implements ArchiveReader {

    @Override
    public Position watermark() {
        return end.count().watermark();
    }

    @Override
    public Position shownWatermark() {
        return Position.min(copied, watermark());
    }

    @Override
    public Position readableThrough() {
        return watermark();
    }

    @Override
    public Position earliest() {
        return end.metrics().earliest();
    }

    @Override
    public long events() {
        return end.metrics().events();
    }

    @Override
    public List<Gap> removed() {
        return end.metrics().removed();
    }

    @Override
    public long newestFileBytes() {
        return bytes();
    }

    @Override
    public long bytes() {
        return end.metrics().bytes();
    }

    @Override
    public ArchiveCount count() {
        return end.count();
    }

    @Override
    public void open() {}

    @Override
    public boolean isHere() {
        return false;
    }

    @Override
    public boolean isRemote(Position after) {
        return after.isBefore(watermark());
    }

    @Override
    public boolean isRemote(Position before, Position from) {
        return held == null && mayHaveAny(before, from);
    }

    /** True if the archive may have an event or a gap in the range from {@code from} to before {@code before}. */
    private boolean mayHaveAny(Position before, Position from) {
        return !watermark().equals(Position.ZERO)
                && !from.isAfter(watermark())
                && (before.isAfter(earliest()) || !removed().isEmpty() || count().lost() > 0);
    }

    @Override
    public ArchivePage read(Position after, Position through, int eventsMax, int bytesMax, @Nullable Sieve sieve) {
        return page(isRemote(after));
    }

    @Override
    public ArchivePage readReverse(Position before, Position from, int eventsMax, int bytesMax, @Nullable Sieve sieve) {
        return held != null && mayHaveAny(before, from)
                ? held.readReverse(before, from, eventsMax, bytesMax)
                : page(isRemote(before, from));
    }

    private ArchivePage page(boolean needsTier) {
        if (needsTier) {
            throw InterimLimits.needsTier(stream.name());
        }
        // The page is empty. Its stripe is 0, or -1 for events of several stripes.
        return new ArchivePage(
                new ChunkBuilder(stream.generation(), end.stripes().size() == 1 ? 0 : -1).view(), List.of(), false);
    }

    @Override
    public StreamCheck check() {
        throw InterimLimits.needsTier(stream.name());
    }

    @Override
    public ArchiveCopy copy(Position after) {
        throw InterimLimits.needsTier(stream.name());
    }
}
