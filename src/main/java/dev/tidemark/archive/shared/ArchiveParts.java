package dev.tidemark.archive.shared;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.ArchivedOrdinals;
import dev.tidemark.archive.StreamCheck;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.ProducerBounds;
import dev.tidemark.archive.shared.RowState.Mark;
import dev.tidemark.archive.store.ProducerScan;
import dev.tidemark.archive.store.ReaderLease;
import dev.tidemark.archive.store.Splice;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.filter.Sieve;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.runtime.YieldPoints;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads a young stream's folder and its recent part as one archive. If both have an event, the folder's copy is used.
 * If the newest entries turn out to be lost, the stream's {@link Row} is shortened to match. Any thread; blocks.
 *
 * <p>The stream's <i>summary</i>, in its row, has the totals that the whole archive should have. <i>Totals</i> are the
 * counts of all events up to one point.
 */
final class ArchiveParts {
    private final SharedQueue queue;
    private final Row row;
    private final StreamId id;
    private volatile WeakReference<Cached> cached = new WeakReference<>(null);

    /**
     * The recent part as it was last loaded, with the state for which it is valid.
     *
     * @param folderOrdinal the folder's last ordinal at that time
     * @param producersFrom the position in the folder from which producers' requests were known; pruning moves it
     */
    private record Cached(RowState state, long folderOrdinal, Position producersFrom, RecentPart.Loaded loaded) {}

    ArchiveParts(SharedQueue queue, Row row, StreamId id) {
        this.queue = queue;
        this.row = row;
        this.id = id;
    }

    /** The folder, opened; null if the stream has none. */
    @Nullable
    ArchiveAppender folder() {
        if (!row.hasFolder()) {
            return null;
        }
        ArchiveAppender folder = queue.folder(id);
        folder.open();
        return folder;
    }

    private ArchiveTotals folderEnd() {
        ArchiveAppender folder = folder();
        return folder == null ? new ArchiveTotals() : folder.totals();
    }

    // ---- loading

    /** Reads the newest entry with events. If that entry is lost, the row records the loss. */
    void checkEnd() {
        var unused = load(this::folderEnd, before -> true, UnaryOperator.identity());
        queue.rows.mark(row, Mark.CHECKED);
    }

    /** The excerpts that the folder lacks, for a move. */
    RecentPart.Loaded unmoved() {
        return load(this::folderEnd, before -> false, UnaryOperator.identity());
    }

    /** The excerpts after some totals, for a new body. */
    RecentPart.Loaded after(ArchiveTotals start, UnaryOperator<Splice> use) {
        return load(() -> start, before -> false, use);
    }

    private RecentPart.Loaded load(
            Supplier<ArchiveTotals> floor, Predicate<ArchiveTotals> isEnough, UnaryOperator<Splice> use) {
        return load(floor, isEnough, use, queue.log()::excerpts);
    }

    /**
     * Loads the recent part above {@code floor}; see {@link RecentPart#load}. If the newest events are unreadable, and
     * the folder lacks them too, records the loss in the row and loads again.
     */
    private RecentPart.Loaded load(
            Supplier<ArchiveTotals> floor,
            Predicate<ArchiveTotals> isEnough,
            UnaryOperator<Splice> use,
            LongFunction<byte @Nullable []> excerpts) {
        while (true) {
            RowState state = row.state();
            RecentPart recent = state.recent(id.generation());
            if (!state.isAlive()) {
                throw SharedQueue.deleted(id);
            }
            // Read the folder's end after the row's state, because the base rises only to a position that the folder
            // already has.
            RecentPart.Loaded loaded = recent.load(floor.get(), isEnough, excerpts, queue.log().outdated, use);
            boolean isShort = recent.summary().isBeyond(loaded.archive().totals());
            if (loaded.lacksParts() && !row.state().hasPartsOf(state)) {
                // A compaction may have removed the entries.
                continue;
            }
            if (loaded.lacksEvents(recent.summary())) {
                queue.hasLostEvents.set(true);
            }
            ArchiveTotals left = loaded.archive().totals();
            ArchiveTotals inFolder = isShort ? folderEnd() : left;
            left = inFolder.lastOrdinal(0) > left.lastOrdinal(0) ? inFolder : left;
            if (!recent.summary().isBeyond(left)) {
                return loaded;
            }
            queue.rows.lose(row, state, left);
        }
    }

    /**
     * Loads the newest excerpts that the folder lacks, going back until {@code isEnough} accepts the totals before
     * them. The result is cached.
     */
    private RecentPart.Loaded forReaders(Predicate<ArchiveTotals> isEnough) {
        Cached known = cached.get();
        RowState state = row.state();
        ArchiveTotals end = folderEnd();
        if (known != null
                && row.state().isAlive()
                && state.hasPartsOf(known.state)
                && known.folderOrdinal == end.lastOrdinal(0)
                && known.producersFrom.equals(end.producers.from())
                && (known.loaded.isAll() || isEnough.test(known.loaded.start()))) {
            return known.loaded;
        }
        RecentPart.Loaded loaded = load(this::folderEnd, isEnough, Splice::forReaders, queue.log()::excerptsForReaders);
        cached = YieldPoints.weak(
                new WeakReference<>(new Cached(state, end.lastOrdinal(0), end.producers.from(), loaded)));
        return loaded;
    }

    private RecentPart.Loaded above(Position after) {
        return forReaders(before -> !before.last.isAfter(after));
    }

    // ---- pages

    /** See {@link ArchiveReader#read}. */
    ArchivePage forward(Position after, Position through, int eventsMax, int bytesMax, @Nullable Sieve sieve) {
        Position limit = Position.min(through, row.summary().last());
        ArchiveAppender folder = folder();
        Position from = after;
        while (true) {
            Position split = folder == null ? Position.ZERO : folder.readableThrough();
            if (folder != null && from.isBefore(split)) {
                ArchivePage page = folder.read(from, Position.min(limit, split), eventsMax, bytesMax, sieve);
                if (page.more() || !limit.isAfter(split)) {
                    return withLostEnd(page, after, through);
                }
                if (page.events().count() > 0 || !page.gaps().isEmpty()) {
                    return new ArchivePage(page.events(), page.gaps(), true);
                }
                from = split;
            }
            RecentPart.Loaded recent = above(from);
            if (!recent.start().last.isAfter(from)) {
                return withLostEnd(recent.archive().forward(from, limit, eventsMax, bytesMax, sieve), after, through);
            }
            // Events were moved to the folder meanwhile.
            folder = folder();
        }
    }

    /** See {@link ArchiveReader#readReverse}. */
    ArchivePage reverse(Position before, Position from, int eventsMax, int bytesMax, @Nullable Sieve sieve) {
        Summary summary = row.summary();
        Position end = Position.min(before, summary.last().next());
        ArchivePage page = reverse(summary, end, from, eventsMax, bytesMax, sieve);
        List<Gap> gaps = new ArrayList<>(page.gaps());
        gaps.addAll(lostEnd(from.previous(), before.previous()));
        return new ArchivePage(page.events(), gaps, page.more());
    }

    private ArchivePage reverse(
            Summary summary, Position before, Position from, int eventsMax, int bytesMax, @Nullable Sieve sieve) {
        ArchiveAppender folder = folder();
        if (folder != null && !before.isAfter(folder.readableThrough().next())) {
            return folder.readReverse(before, from, eventsMax, bytesMax, sieve);
        }
        // The highest ordinal that the page can have; -1 until a part below `before` shows it. Older parts are loaded
        // until they hold a full page below that ordinal.
        long[] top = {before.isAfter(summary.last()) ? summary.count().lastOrdinal() : -1};
        RecentPart.Loaded recent = forReaders(start -> {
            top[0] = top[0] < 0 && start.last.isBefore(before) ? start.lastOrdinal(0) : top[0];
            return start.last.isBefore(from) || top[0] - start.lastOrdinal(0) >= eventsMax;
        });
        Position start = recent.start().last;
        if (start.equals(Position.ZERO) || start.isBefore(from)) {
            return recent.archive().reverse(before, from, eventsMax, bytesMax, sieve);
        }
        ArchivePage newer = recent.archive().reverse(before, start.next(), eventsMax, bytesMax, sieve);
        if (newer.events().count() > 0) {
            // The next page has the gaps before the first event.
            Position first = newer.events().first();
            List<Gap> covered = newer.more()
                    ? newer.gaps()
                    : newer.gaps().stream()
                            .filter(gap -> !gap.to().isBefore(first))
                            .toList();
            return new ArchivePage(newer.events(), covered, true);
        }
        ArchivePage older = reverse(summary, Position.min(before, start.next()), from, eventsMax, bytesMax, sieve);
        List<Gap> gaps = new ArrayList<>(older.gaps());
        gaps.addAll(newer.gaps());
        return new ArchivePage(older.events(), gaps, older.more());
    }

    private ArchivePage withLostEnd(ArchivePage page, Position after, Position through) {
        List<Gap> lost = page.more() ? List.of() : lostEnd(after, through);
        return lost.isEmpty()
                ? page
                : new ArchivePage(
                        page.events(),
                        Stream.concat(page.gaps().stream(), lost.stream()).toList(),
                        false);
    }

    /**
     * The gap for lost newest entries, within a range. A reader may have seen W before the loss. Without this gap, it
     * would conclude that the range had no events.
     */
    private List<Gap> lostEnd(Position after, Position through) {
        RowState state = row.state();
        Position watermark = state.watermark();
        if (watermark == null || !state.hasLost()) {
            return List.of();
        }
        Position from = Position.max(after, state.summary().last());
        Position to = Position.min(through, watermark);
        return to.isAfter(from) ? List.of(new Gap(from, to, Gap.Reason.DAMAGED)) : List.of();
    }

    // ---- other reads

    /** See {@link ArchiveCopy.Source#readAfter}. */
    <T> T readAfter(Position after, Supplier<T> nothing, Function<ReaderLease, T> read) {
        if (folder() instanceof ArchiveCopy.Source files && after.isBefore(folderEnd().last)) {
            return files.read(nothing, read);
        }
        RecentPart.Loaded recent = forReaders(before -> false);
        return recent.start().last.isAfter(after)
                ? readAfter(after, nothing, read)
                : recent.archive().read(nothing, read);
    }

    /** See {@link ArchiveAppender#producers}. */
    Map<Integer, List<StoredRequest>> producers() {
        Position from = row.summary().end().producersFrom();
        RecentPart.Loaded recent = forReaders(before -> before.last.isBefore(from));
        if (!recent.archive().totals().producers.from().isAfter(recent.start().last)) {
            // The checkpoint is in the folder, or in a part that is lost.
            recent = forReaders(before -> false);
        }
        return producers(recent, recent.archive().totals().producers);
    }

    /** See {@link ArchiveCopy.Source#producers}. */
    Map<Integer, List<StoredRequest>> producers(ProducerBounds bounds) {
        return producers(forReaders(before -> false), bounds);
    }

    private Map<Integer, List<StoredRequest>> producers(RecentPart.Loaded recent, ProducerBounds bounds) {
        ProducerScan scan = producersInFolder(bounds, recent.start().last);
        return recent.archive()
                .read(() -> scan, lease -> scan.read(lease, bounds))
                .found();
    }

    private ProducerScan producersInFolder(ProducerBounds bounds, Position split) {
        if (bounds.from().isAfter(split) || !(folder() instanceof ArchiveCopy.Source files)) {
            return new ProducerScan();
        }
        ProducerBounds older = new ProducerBounds();
        older.set(bounds.from(), Position.min(bounds.through(), split));
        return files.readFew(ProducerScan::new, lease -> new ProducerScan().read(lease, older));
    }

    /** See {@link ArchiveAppender#ordinalsAbove}. */
    Map<Integer, ArchivedOrdinals> ordinalsAbove(Position after) {
        RecentPart.Loaded recent = above(after);
        Map<Integer, ArchivedOrdinals> newer =
                recent.archive().read(Map::of, lease -> ArchivedOrdinals.above(lease, after));
        ArchiveAppender folder = recent.start().last.isAfter(after) ? folder() : null;
        ArchivedOrdinals older =
                folder == null ? null : folder.ordinalsAbove(after).get(0);
        return older == null ? newer : Map.of(0, older.then(newer.getOrDefault(0, ArchivedOrdinals.NONE)));
    }

    /** See {@link ArchiveAppender#entryOf}. */
    Position entryOf(long ordinal, Position after) {
        RecentPart.Loaded recent = above(after);
        Position entry = recent.archive().entryOf(ordinal, after);
        ArchiveAppender folder = entry.equals(Position.ZERO) ? folder() : null;
        return folder == null ? entry : folder.entryOf(0, ordinal, after);
    }

    /** Begins a check of the folder, and then of the recent part. */
    StreamCheck check() {
        ArchiveAppender folder = folder();
        return new YoungCheck(
                id.generation(), folder == null ? null : folder.check(), this::unmoved, () -> row.summary());
    }
}
