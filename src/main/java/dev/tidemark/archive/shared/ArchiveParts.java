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
 * Reads a young stream's folder and its recent part as one archive. Any thread; blocks.
 *
 * <pre>
 *   events         1 ......... 40 | 41 ... 70 | 71 ... 75 | 76 ... 80
 *   folder         roll files     |           |           |
 *   shared queue                  |   body    |   piece   |   piece
 *                                base
 * </pre>
 *
 * <p>The <i>folder</i> is the directory with the stream's own roll files. Body and pieces are entries of the shared
 * queue, and are called <i>parts</i> below. A read of events above the folder's end goes like this:
 *
 * <ol>
 *   <li>It takes the current state of the stream's {@link Row}. The <i>summary</i> in that state lists the parts, and
 *       has the totals that the whole archive should have. <i>Totals</i> are the last id, the last ordinal and the
 *       counts of events up to one point.
 *   <li>It loads the parts, newest first, as far back as it needs them.
 *   <li>It joins them into a small archive in memory, and reads that.
 * </ol>
 *
 * <p>There are three special cases. A <i>move</i> copies the recent part to the folder, so both may have an event; the
 * folder's copy is used then. A compaction may remove the parts during a read, which then starts over with the new
 * body. And the newest parts may be unreadable; the summary's end then goes back to the last readable event.
 */
final class ArchiveParts {
    private final SharedQueue queue;
    private final Row row;
    private final StreamId id;

    /** The last result of {@link #forReaders}. The reference is weak, so the cache never holds on to memory. */
    private volatile WeakReference<Cached> cached = new WeakReference<>(null);

    /**
     * The recent part as it was last loaded, with the state for which it is valid.
     *
     * @param folderOrdinal the folder's last ordinal at that time
     * @param producersFrom the position from which the folder had to be read at that time to restore the requests of
     *     producers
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

    /**
     * Reads the stream's newest entry with events. If that entry is unreadable, the row's end goes back to the last
     * readable event.
     */
    void checkEnd() {
        // `before -> true` stops the loading after the newest readable part.
        var unused = load(this::folderEnd, before -> true, UnaryOperator.identity());
        queue.rows.mark(row, Mark.CHECKED);
    }

    /** All excerpts that the folder lacks, which a move copies there. */
    RecentPart.Loaded unmoved() {
        return load(this::folderEnd, before -> false, UnaryOperator.identity());
    }

    /** All excerpts after the totals {@code start}, for a new body. {@code use} configures how they are joined. */
    RecentPart.Loaded after(ArchiveTotals start, UnaryOperator<Splice> use) {
        return load(() -> start, before -> false, use);
    }

    private RecentPart.Loaded load(
            Supplier<ArchiveTotals> floor, Predicate<ArchiveTotals> isEnough, UnaryOperator<Splice> use) {
        return load(floor, isEnough, use, queue.log()::excerpts);
    }

    /**
     * Loads the stream's body and pieces, newest first, and joins them into one archive in memory. If the newest events
     * are unreadable, and the folder lacks them too, records the loss in the row and loads again.
     *
     * @param floor supplies the totals up to which no event is needed; usually the folder's end
     * @param isEnough receives the totals before each part, and returns true if no older part is needed
     * @param use configures the {@link Splice} that joins the parts
     * @param excerpts reads an entry of the shared queue; returns null if the entry is unreadable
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
            // Read the folder's end after the row's state. The base rises only to a position that the folder already
            // has. So in this order, the folder always reaches the point where this state's recent part begins.
            RecentPart.Loaded loaded = recent.load(floor.get(), isEnough, excerpts, queue.log().outdated, use);
            boolean isShort = recent.summary().isBeyond(loaded.archive().totals());
            if (loaded.lacksParts() && !row.state().hasPartsOf(state)) {
                // An entry is unreadable, but the row has changed meanwhile. A compaction may have replaced and removed
                // that entry, which is no loss. Try again with the row's new state.
                continue;
            }
            if (loaded.lacksEvents(recent.summary())) {
                queue.hasLostEvents.set(true);
            }
            // Find the end of everything readable. If the recent part ends before the summary does (isShort), a move
            // may have copied the missing events to the folder. So use the folder's end if that is later.
            ArchiveTotals readable = loaded.archive().totals();
            ArchiveTotals inFolder = isShort ? folderEnd() : readable;
            readable = inFolder.lastOrdinal(0) > readable.lastOrdinal(0) ? inFolder : readable;
            if (!recent.summary().isBeyond(readable)) {
                return loaded;
            }
            // The newest events are in neither place. Move the summary's end back, and load that shorter state.
            queue.rows.cutToReadable(row, state, readable);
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
        // The cached result is valid if the stream still exists, and neither its parts nor its folder have changed. The
        // result must also reach back far enough for this read.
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

    /** Loads at least those events of the recent part that lie above {@code after}. */
    private RecentPart.Loaded above(Position after) {
        return forReaders(before -> !before.last.isAfter(after));
    }

    // ---- pages

    /**
     * Reads the oldest events with {@code after < id <= through}, as {@link ArchiveReader#read} does. A page comes
     * either from the folder or from the recent part, never from both.
     */
    ArchivePage forward(Position after, Position through, int eventsMax, int bytesMax, @Nullable Sieve sieve) {
        Position limit = Position.min(through, row.summary().last());
        ArchiveAppender folder = folder();
        Position from = after;
        while (true) {
            // The folder has the events up to `split`, and the recent part has the later ones.
            Position split = folder == null ? Position.ZERO : folder.readableThrough();
            if (folder != null && from.isBefore(split)) {
                ArchivePage page = folder.read(from, Position.min(limit, split), eventsMax, bytesMax, sieve);
                // The page is full, or the range ends within the folder.
                if (page.more() || !limit.isAfter(split)) {
                    return withLostEnd(page, after, through);
                }
                // The range goes on in the recent part. Return the folder's share, and report that more follows. If
                // that share is empty, continue with the recent part at once.
                if (page.events().count() > 0 || !page.gaps().isEmpty()) {
                    return new ArchivePage(page.events(), page.gaps(), true);
                }
                from = split;
            }
            RecentPart.Loaded recent = above(from);
            if (!recent.start().last.isAfter(from)) {
                return withLostEnd(recent.archive().forward(from, limit, eventsMax, bytesMax, sieve), after, through);
            }
            // The recent part begins after `from`: a move has extended the folder since `split` was read. The events in
            // between are in the folder now, so repeat.
            folder = folder();
        }
    }

    /** Reads the newest events with {@code from <= id < before}, as {@link ArchiveReader#readReverse} does. */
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
        // The whole range lies in the folder.
        if (folder != null && !before.isAfter(folder.readableThrough().next())) {
            return folder.readReverse(before, from, eventsMax, bytesMax, sieve);
        }
        // Load parts, newest first, until they reach below `from` or hold a full page. The predicate is called for each
        // part, with the totals at the part's start.
        //
        // The page's events are counted by ordinals, downwards from top[0]. That is an array only so that the lambda
        // can assign it. Suppose that the parts have events 41-70, 71-75 and 76-80, and that a page has 8 events.
        // - A read from the stream's end has top[0] = 80. It stops at the part 71-75, because 80 - 70 >= 8.
        // - A read before event 79 knows that event's id, but not its ordinal. So top[0] is -1 until the part with that
        //   event is found, and then 75, the ordinal before that part. This may load more than needed: 75 - 70 < 8, so
        //   the part 41-70 is loaded too.
        long[] top = {before.isAfter(summary.last()) ? summary.count().lastOrdinal() : -1};
        RecentPart.Loaded recent = forReaders(start -> {
            top[0] = top[0] < 0 && start.last.isBefore(before) ? start.lastOrdinal(0) : top[0];
            return start.last.isBefore(from) || top[0] - start.lastOrdinal(0) >= eventsMax;
        });
        Position start = recent.start().last;
        // The loaded parts reach back to the start of the stream or of the range, so they can supply the whole page.
        if (start.equals(Position.ZERO) || start.isBefore(from)) {
            return recent.archive().reverse(before, from, eventsMax, bytesMax, sieve);
        }
        ArchivePage newer = recent.archive().reverse(before, start.next(), eventsMax, bytesMax, sieve);
        if (newer.events().count() > 0) {
            // Older events may exist, so the page reports that more follows. If the page has used up the loaded parts,
            // drop the gaps before its first event. The next page covers that range, and would repeat them.
            Position first = newer.events().first();
            List<Gap> covered = newer.more()
                    ? newer.gaps()
                    : newer.gaps().stream()
                            .filter(gap -> !gap.to().isBefore(first))
                            .toList();
            return new ArchivePage(newer.events(), covered, true);
        }
        // The loaded parts have no event in the range. Continue below them, and keep the gaps that they had.
        ArchivePage older = reverse(summary, Position.min(before, start.next()), from, eventsMax, bytesMax, sieve);
        List<Gap> gaps = new ArrayList<>(older.gaps());
        gaps.addAll(newer.gaps());
        return new ArchivePage(older.events(), gaps, older.more());
    }

    /** Adds the gap of {@link #lostEnd} to the last page of a forward read. */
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
     * The gap for the stream's newest entries if they were just found unreadable, limited to a range; otherwise empty.
     * Such a loss moves the summary's end back, but a reader may have fixed its range by the earlier W. Without this
     * gap, that reader would conclude that the rest of its range had no events.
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

    /**
     * Serves an {@link ArchiveCopy}, which reads raw excerpts, for example for an upload. Runs {@code read} on the
     * folder if that has events above {@code after}, and otherwise on the recent part. Returns the value of
     * {@code nothing} if there are no excerpts.
     */
    <T> T readAfter(Position after, Supplier<T> nothing, Function<ReaderLease, T> read) {
        if (folder() instanceof ArchiveCopy.Source files && after.isBefore(folderEnd().last)) {
            return files.read(nothing, read);
        }
        RecentPart.Loaded recent = forReaders(before -> false);
        // If the recent part begins after `after`, a move has just extended the folder. Start over.
        return recent.start().last.isAfter(after)
                ? readAfter(after, nothing, read)
                : recent.archive().read(nothing, read);
    }

    /**
     * Restores the requests of producers up to W, by stripe. A checkpoint in the archive has the requests up to its
     * position. Later requests are stored with their events.
     */
    Map<Integer, List<StoredRequest>> producers() {
        // The needed range begins at the last checkpoint, so load the parts back to there.
        Position from = row.summary().end().producersFrom();
        RecentPart.Loaded recent = forReaders(before -> before.last.isBefore(from));
        if (!recent.archive().totals().producers.from().isAfter(recent.start().last)) {
            // The loaded parts don't contain the start of that range. The checkpoint is in the folder, or in a part
            // that is lost. Load all parts, so that the scan can begin in the folder and continue through them.
            recent = forReaders(before -> false);
        }
        return producers(recent, recent.archive().totals().producers);
    }

    /** The requests of producers that the excerpts within {@code bounds} hold, by stripe. */
    Map<Integer, List<StoredRequest>> producers(ProducerBounds bounds) {
        return producers(forReaders(before -> false), bounds);
    }

    /** The same for a recent part that is loaded. */
    Map<Integer, List<StoredRequest>> producers(RecentPart.Loaded recent, ProducerBounds bounds) {
        ProducerScan scan = producersInFolder(bounds, recent.start().last);
        return recent.archive()
                .read(() -> scan, lease -> scan.read(lease, bounds))
                .found();
    }

    /**
     * Scans the share of {@code bounds} that lies in the folder, up to {@code split}. The caller continues the returned
     * scan in the recent part.
     */
    private ProducerScan producersInFolder(ProducerBounds bounds, Position split) {
        if (bounds.from().isAfter(split) || !(folder() instanceof ArchiveCopy.Source files)) {
            return new ProducerScan();
        }
        ProducerBounds older = new ProducerBounds();
        older.set(bounds.from(), Position.min(bounds.through(), split));
        return files.readFew(ProducerScan::new, lease -> new ProducerScan().read(lease, older));
    }

    /** The ordinals that folder and recent part account for above a position. The map's only key is stripe 0. */
    Map<Integer, ArchivedOrdinals> ordinalsAbove(Position after) {
        RecentPart.Loaded recent = above(after);
        Map<Integer, ArchivedOrdinals> newer =
                recent.archive().read(Map::of, lease -> ArchivedOrdinals.above(lease, after));
        ArchiveAppender folder = recent.start().last.isAfter(after) ? folder() : null;
        ArchivedOrdinals older =
                folder == null ? null : folder.ordinalsAbove(after).get(0);
        return older == null ? newer : Map.of(0, older.then(newer.getOrDefault(0, ArchivedOrdinals.NONE)));
    }

    /**
     * The entry id of the event with this ordinal above {@code after}; {@link Position#ZERO} if neither the recent part
     * nor the folder has that event.
     */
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
