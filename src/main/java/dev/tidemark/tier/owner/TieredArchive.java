package dev.tidemark.tier.owner;

import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.Beginning;
import dev.tidemark.archive.CopiedBlocks;
import dev.tidemark.archive.CopiedPages;
import dev.tidemark.archive.StreamCheck;
import dev.tidemark.archive.StripeCount;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.filter.Sieve;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.FileBounds;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.owner.TierIndex.Copied;
import dev.tidemark.tier.segment.ReadableSegment;
import dev.tidemark.tier.segment.SegmentBlocks;
import dev.tidemark.tier.segment.SegmentCache;
import dev.tidemark.tier.segment.SegmentChain;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One stream's archive together with its <i>copy</i>, the chain of its segments in the tier. Events come from the local
 * files, and older ones from the copy. So readers don't notice that a file leaves the disk, even while they read it.
 *
 * <pre>
 *             copy's start       local begin       copy's end      W
 *   expired        |------------ segments --------------|
 *                                     |-------- local files -------|
 *                  | read from tier   | read from disk             |
 * </pre>
 *
 * <p>The <i>local begin</i> ({@code begin} in the code) is the position up to which events are gone from the disk. A
 * page comes from one side of that position, never from both. There are three special cases:
 *
 * <ul>
 *   <li>No file is gone, or the copy has no older events. The local archive then serves everything.
 *   <li>Files are gone, and the uploader hasn't listed the tier yet, or hasn't read the copy's start. Reads of older
 *       events then fail, so that these events aren't wrongly reported as removed.
 *   <li>The copy ends before the local begin, because files were lost before their upload. The range between the two is
 *       a gap.
 * </ul>
 *
 * <p>The <i>index</i> has the copies of all streams in memory. The uploading thread changes it at any time.
 */
final class TieredArchive implements ArchiveReader {
    private final ArchiveReader local;
    private final TierIndex index;
    private final StreamObjects stream;
    private final SegmentCache cache;
    private final Generation generation;
    private final int stripe;
    private final Supplier<Position> shownMax;

    /**
     * @param stripe stripe of all events; -1 if the stream has several
     * @param shownMax returns the highest watermark that clients may see
     */
    TieredArchive(
            ArchiveReader local,
            TierIndex index,
            StreamObjects stream,
            SegmentCache cache,
            Generation generation,
            int stripe,
            Supplier<Position> shownMax) {
        this.local = local;
        this.index = index;
        this.stream = stream;
        this.cache = cache;
        this.generation = generation;
        this.stripe = stripe;
        this.shownMax = shownMax;
    }

    /** Everything up to here is gone from the local disk; {@link Position#ZERO} if nothing is. */
    private Position localBegin() {
        return Beginning.of(local.removed()).missing();
    }

    /**
     * Computes a result for the current {@link #localBegin}, and repeats that if files have left the disk meanwhile.
     */
    private <T> T withBegin(Function<Position, T> find) {
        while (true) {
            Position begin = localBegin();
            T found = find.apply(begin);
            if (begin.equals(localBegin())) {
                return found;
            }
        }
    }

    /**
     * The tier's state for the events before the local begin. Both components come from a single read of the index, so
     * they fit together.
     *
     * @param isUnknown true if events are gone from the local disk, and it isn't known yet whether the tier has them
     * @param copied the copy; null if it doesn't serve any such events
     * @param segments the copy's segments, also if they serve no such events
     */
    private record Older(boolean isUnknown, @Nullable Copied copied, SegmentChain segments) {
        CopiedPages.@Nullable Start start() {
            return copied == null ? null : copied.start();
        }
    }

    private Older older(Position localBegin) {
        boolean isLoaded = index.isLoaded();
        Copied copied = index.of(stream);
        boolean continues = continues(copied, localBegin);
        // Without files gone from the disk, nothing is unknown. Otherwise the tier must have been listed, and the start
        // of a copy that has those events must have been read.
        return new Older(
                !localBegin.equals(Position.ZERO) && (!isLoaded || (continues && copied.start() == null)),
                continues ? copied : null,
                copied.segments());
    }

    /**
     * True if the copy can serve the events before the local files. It must begin before them. And retention must not
     * have pruned events beyond the copy's end, because all the copy's events have then expired too.
     */
    private boolean continues(Copied copied, Position localBegin) {
        return !copied.segments().isEmpty()
                && copied.segments().first().range().after().isBefore(localBegin)
                && !index.hasExpiredBeyond(stream, local, copied.segments());
    }

    /**
     * Adds a gap to a page of the copy for files that were lost before their upload, as far as they lie in {@code
     * (after, through]}.
     */
    private static ArchivePage withLostFiles(ArchivePage page, CopiedPages copied, Position after, Position through) {
        Position from = Position.max(after, copied.end());
        if (!through.isAfter(from)) {
            return page;
        }
        List<Gap> gaps = new ArrayList<>(page.gaps());
        gaps.add(new Gap(from, through, Gap.Reason.DAMAGED));
        return new ArchivePage(page.events(), gaps, page.more());
    }

    // ---- counts and bounds

    @Override
    public Position watermark() {
        return local.watermark();
    }

    @Override
    public Position shownWatermark() {
        return Position.min(watermark(), shownMax.get());
    }

    @Override
    public Position readableThrough() {
        return local.readableThrough();
    }

    @Override
    public long lastOrdinal(int ofStripe) {
        return local.lastOrdinal(ofStripe);
    }

    @Override
    public Position earliest() {
        return withBegin(this::earliest);
    }

    private Position earliest(Position begin) {
        Older older = older(begin);
        CopiedPages.Start start = older.start();
        return older.isUnknown() ? Position.ZERO : start == null ? local.earliest() : start.earliest();
    }

    @Override
    public long events() {
        return withBegin(this::events);
    }

    private long events(Position begin) {
        Older older = older(begin);
        CopiedPages.Start start = older.start();
        // The tier adds nothing, so the local count is right.
        if (start == null && !older.isUnknown()) {
            return local.events();
        }
        // The local totals count every event ever archived. Subtract those before the copy's start, and those whose
        // files were lost.
        long before = start == null ? 0 : start.eventsBefore();
        ArchiveCount count = local.count();
        long all = count.stripes().values().stream()
                .mapToLong(TieredArchive::archived)
                .sum();
        return Math.max(0, all - before - count.missing());
    }

    /** Number of a stripe's events that were ever archived, including those whose files are gone. */
    private static long archived(StripeCount count) {
        return count.uncounted() + count.events();
    }

    @Override
    public List<Gap> removed() {
        return withBegin(this::removed);
    }

    private List<Gap> removed(Position begin) {
        Older older = older(begin);
        CopiedPages.Start start = older.start();
        if (older.isUnknown()) {
            // Claim no removal, or a reader would get a gap. Its read then goes on to the tier, and fails there for
            // now.
            return List.of();
        }
        if (start == null) {
            return index.goneFrom(stream, local, older.segments()).gaps();
        }
        // With the tier, only the events before the copy's start are gone. The first waypoint records their removal,
        // unless segments are missing before it.
        SegmentChain segments = older.segments();
        boolean adjoins = !segments.first().range().after().isAfter(segments.skipped());
        return new Beginning(adjoins ? start.after() : segments.skipped(), start.after()).gaps();
    }

    @Override
    public long newestFileBytes() {
        return local.newestFileBytes();
    }

    @Override
    public FileBounds fileBounds() {
        return local.fileBounds();
    }

    @Override
    public long bytes() {
        return local.bytes();
    }

    @Override
    public ArchiveCount count() {
        return local.count();
    }

    @Override
    public boolean isLoaded() {
        return local.isLoaded();
    }

    @Override
    public void open() {
        local.open();
    }

    // ---- reads

    /** The segments for a read of events up to {@code localBegin}; null if the local archive must serve the read. */
    private @Nullable SegmentChain segments(Position localBegin) {
        Older older = older(localBegin);
        if (older.isUnknown()) {
            throw new ArchiveException(
                    ArchiveException.Kind.IO, "older events may be in the tier, which wasn't reached yet");
        }
        return older.copied() == null ? null : older.copied().segments();
    }

    /** A reader of the {@link #segments}; null if the local archive must serve the read. */
    private @Nullable CopiedPages copied(Position localBegin) {
        SegmentChain segments = segments(localBegin);
        return segments == null
                ? null
                : new CopiedPages(new SegmentBlocks(segments, cache), generation, stripe, segments.through());
    }

    @Override
    public boolean isRemote(Position after) {
        return after.isBefore(localBegin());
    }

    @Override
    public boolean isRemote(Position before, Position from) {
        Position begin = localBegin();
        // A falling read goes to the tier only if its range reaches below the local files, and has no local event. A
        // page that finds a local event ends with the local files.
        return !begin.equals(Position.ZERO)
                && !from.isAfter(begin)
                && (local.events() == 0 || !before.isAfter(local.earliest()));
    }

    /**
     * Runs a read, and repeats it if its source has changed meanwhile. That happens in two cases. Local files have
     * left, so that the page may lack their events. Or the read has failed, because retention or a sweep has removed a
     * segment.
     *
     * @param from the read, which gets the local begin
     */
    private <T> T read(Function<Position, T> from) {
        local.open();
        while (true) {
            SegmentChain before = index.of(stream).segments();
            try {
                return withBegin(from);
            } catch (ArchiveException e) {
                // Retry only if the index shows a cause: pruning moves skipped(), and a sweep changes the stamps.
                SegmentChain now = index.of(stream).segments();
                // Retry only if the index shows a cause. Pruning raises skipped(), the position up to which segments
                // were removed. A sweep changes the stamps.
                if (before.skipped().equals(now.skipped()) && stamps(before) == stamps(now)) {
                    throw e;
                }
            }
        }
    }

    @Override
    public ArchivePage read(Position after, Position through, int eventsMax, int bytesMax, @Nullable Sieve sieve) {
        return read(begin -> forward(begin, after, through, eventsMax, bytesMax, sieve));
    }

    /** Reads a rising page from one source: from the tier up to {@code begin}, and from the local files after it. */
    private ArchivePage forward(
            Position begin, Position after, Position through, int eventsMax, int bytesMax, @Nullable Sieve sieve) {
        CopiedPages copied = after.isBefore(begin) ? copied(begin) : null;
        if (copied == null) {
            return local.read(after, through, eventsMax, bytesMax, sieve);
        }
        Position limit = Position.min(through, begin);
        ArchivePage older = copied.read(after, limit, eventsMax, bytesMax, sieve);
        // The copy may end before the local files begin, if files were lost before their upload.
        ArchivePage page = older.more() ? older : withLostFiles(older, copied, after, limit);
        boolean goesOn = Position.min(through, readableThrough()).isAfter(begin);
        if (page.more() || !goesOn) {
            return page;
        }
        // The tier's part of the range is done, and the local files have more. Return the tier's page and say that more
        // follows. If that page is empty, read the local files at once.
        return page.events().count() == 0 && page.gaps().isEmpty()
                ? local.read(begin, through, eventsMax, bytesMax, sieve)
                : new ArchivePage(page.events(), page.gaps(), true);
    }

    @Override
    public ArchivePage readReverse(Position before, Position from, int eventsMax, int bytesMax, @Nullable Sieve sieve) {
        return read(begin -> reverse(begin, before, from, eventsMax, bytesMax, sieve));
    }

    /** Reads a falling page from one source: from the local files down to {@code begin}, and then from the tier. */
    private ArchivePage reverse(
            Position begin, Position before, Position from, int eventsMax, int bytesMax, @Nullable Sieve sieve) {
        if (begin.equals(Position.ZERO) || from.isAfter(begin)) {
            return local.readReverse(before, from, eventsMax, bytesMax, sieve);
        }
        ArchivePage newer = before.isAfter(begin.next())
                ? local.readReverse(before, begin.next(), eventsMax, bytesMax, sieve)
                : new ArchivePage(noEvents(), List.of(), false);
        if (newer.more()) {
            return newer;
        }
        if (newer.events().count() > 0) {
            // The local part is done. The tier's events come on the next page, so that a page never mixes the two.
            return new ArchivePage(newer.events(), newer.gaps(), hasOlder(begin, from));
        }
        // The local files have no event in the range, at most gaps. Read the tier, and keep those gaps.
        CopiedPages copied = copied(begin);
        if (copied == null) {
            return local.readReverse(before, from, eventsMax, bytesMax, sieve);
        }
        Position top = Position.min(before, begin.next());
        ArchivePage older = withLostFiles(
                copied.readReverse(top, from, eventsMax, bytesMax, sieve), copied, from.previous(), top.previous());
        List<Gap> gaps = new ArrayList<>(older.gaps());
        gaps.addAll(newer.gaps());
        return new ArchivePage(older.events(), gaps, older.more());
    }

    /** True if a falling read down to {@code from} must continue below the local files, or might have to. */
    private boolean hasOlder(Position localBegin, Position from) {
        Older older = older(localBegin);
        return older.isUnknown() || (older.start() != null && !from.isAfter(localBegin));
    }

    /**
     * A number that changes when a sweep replaces a segment. A segment's name has the stamp of the newest erasure for
     * which it has blanks, so the replacement has a higher stamp.
     */
    private static long stamps(SegmentChain segments) {
        return segments.parts().stream().mapToLong(part -> part.range().stamp()).sum();
    }

    @Override
    public long eventsThrough(Position event) {
        return read(begin -> countThrough(event));
    }

    private long countThrough(Position event) {
        if (segmentAfter(event.previous()) == null) {
            return local.eventsThrough(event);
        }
        byte[] part = blockAfter(event.previous());
        if (part == null) {
            throw new ArchiveException(ArchiveException.Kind.DAMAGED, "the tier's copy of " + event + " is damaged");
        }
        return ArchiveCopy.eventsThrough(event, part);
    }

    @Override
    public long lostBefore(Position after) {
        return read(begin -> {
            if (segmentAfter(after) == null) {
                return local.lostBefore(after);
            }
            byte[] part = blockAfter(after);
            return part == null ? -1 : ArchiveCopy.lostBefore(after, part);
        });
    }

    /**
     * The excerpts around the first event above a position: one of the runs in which a segment stores them. Null if
     * that run is damaged.
     */
    private byte @Nullable [] blockAfter(Position after) {
        SegmentBlocks blocks = new SegmentBlocks(index.of(stream).segments(), cache);
        CopiedBlocks.Address address = blocks.addressAfter(after);
        return address == null ? null : blocks.read(address);
    }

    @Override
    public @Nullable Supplier<byte[]> copiedBlankedSegment(Position after, Erasure erasure) {
        if (segmentAfter(after) == null) {
            return null;
        }
        SegmentBlocks blocks = new SegmentBlocks(index.of(stream).segments(), cache);
        return ReadableSegment.after(after, blocks, Beginning.of(removed()), generation, erasure);
    }

    private Chunk noEvents() {
        return new ChunkBuilder(generation, stripe).view();
    }

    @Override
    public StreamCheck check() {
        return local.check();
    }

    @Override
    public ArchiveCopy copy(Position after) {
        ArchiveCopy copy = local.copy(after);
        copy.judgeBeginningBy(this::removed);
        return copy;
    }

    /** The segment with the first event above a position; null if that event must come from the local files. */
    private SegmentChain.@Nullable Part segmentAfter(Position after) {
        Position begin = localBegin();
        SegmentChain segments = after.isBefore(begin) ? segments(begin) : null;
        return segments == null || !after.isBefore(segments.through()) ? null : segments.after(after);
    }
}
