package dev.tidemark.read.merge;

import dev.tidemark.archive.LossIndex;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.stream.Loss;
import dev.tidemark.stream.StreamSnapshot;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a read, and adds the <i>overhanging</i> losses: those that begin before the end of its range, and end after it.
 *
 * <p>If the exact positions of lost events are unknown, their loss spans surviving events. The archive has a single
 * excerpt for such a loss, at the loss's end. For example, events were lost somewhere between the positions 10 and 90,
 * and the archive records that at 90. A read from 20 to 50 may lack some of these events, but never reaches that
 * excerpt. This class gives that reader the gap from 10 to 50.
 *
 * <p>The losses are looked up once, before the first page. Recent ones are in the snapshot. Older ones must be searched
 * in the archive above the range. A {@link LossIndex} lists the archive's pages that record a loss, and is cached, so
 * that the next read needn't search again.
 */
public final class OverhangingLosses implements PagedRead {
    /** A cache of the loss indexes of the most recently read streams. Any thread. */
    public static final class Indexes {
        static final int STREAMS_MAX = 64;

        /** Maximum number of index pages of all streams together, which keeps a shard's cache below 2 MiB. */
        static final int PAGES_MAX = 10_000;

        /**
         * Identifies a cached index.
         *
         * @param version changes when an index of the stream becomes outdated; see {@link OverhangingLosses#index}
         */
        record Key(StreamId stream, long version) {}

        private final Map<Key, LossIndex> byStream = new LinkedHashMap<>();

        synchronized @Nullable LossIndex get(Key key) {
            return byStream.get(key);
        }

        synchronized void put(Key key, LossIndex index) {
            // Remove the key first, so that the index moves to the end of the map. Eviction begins at the front.
            byStream.remove(key);
            if (index.pages().size() <= PAGES_MAX) {
                byStream.put(key, index);
            }
            while (byStream.size() > STREAMS_MAX
                    || byStream.values().stream()
                                    .mapToInt(kept -> kept.pages().size())
                                    .sum()
                            > PAGES_MAX) {
                byStream.remove(byStream.keySet().iterator().next());
            }
        }
    }

    private final StreamSource source;
    private final PagedRead read;
    /** The end of the range, inclusive. */
    private final Position through;

    private final boolean descending;

    /** True once the losses were added to a page: the first of a falling read, or the last of a rising one. */
    private boolean isReported;

    /** The overhanging losses, cut at the end of the range; null until they are looked up. */
    private @Nullable List<Gap> gaps;

    private OverhangingLosses(StreamSource source, PagedRead read, Position through, boolean descending) {
        this.source = source;
        this.read = read;
        this.through = through;
        this.descending = descending;
    }

    /** Wraps a read that ends at {@code through}. Returns the read itself if the stream has no losses. */
    static PagedRead around(StreamSource source, PagedRead read, Position through, boolean descending) {
        boolean lostAny = source.archive().count().lost() > 0
                || !source.snapshot().losses().all().isEmpty();
        return lostAny ? new OverhangingLosses(source, read, through, descending) : read;
    }

    /** Implements {@link dev.tidemark.read.Reads#losses}, from the same snapshot and index. */
    public static Future<List<Gap>> allBetween(StreamSource source, Position after, Position through) {
        StreamSnapshot memory = source.snapshot();
        Position start = Position.max(after, source.removedThrough());
        Future<List<LossIndex.Page>> pages = source.archive().count().lost() > 0
                ? index(source, memory, start).map(LossIndex::pages)
                : Future.succeededFuture(List.of());
        return pages.map(recorded -> Stream.of(
                        source.removed(after, through).stream().filter(gap -> gap.reason() != Gap.Reason.EXPIRED),
                        source.gaps(start, through).stream(),
                        memory.losses().all().stream().filter(Loss::isUnread).map(Loss::gap),
                        recorded.stream().map(page -> new Gap(page.lowest(), page.highest(), Gap.Reason.LOST)))
                .flatMap(gaps -> gaps)
                .filter(gap -> !gap.to().isBefore(after) && gap.from().isBefore(through))
                .distinct()
                .toList());
    }

    @Override
    public Future<MergePage> next(int eventsMax, long bytesMax) {
        if (isReported) {
            return read.next(eventsMax, bytesMax);
        }
        // Look the losses up before reading the page, because a failed call must not move the cursor.
        Future<List<Gap>> found = gaps == null ? lookUp().onSuccess(seen -> gaps = seen) : Future.succeededFuture(gaps);
        return found.compose(above -> read.next(eventsMax, bytesMax).map(page -> with(above, page)));
    }

    private MergePage with(List<Gap> above, MergePage page) {
        isReported = descending || page.end() == MergePage.End.REACHED;
        if (!isReported) {
            return page;
        }
        Stream<Gap> all = descending
                ? Stream.concat(above.stream(), page.gaps().stream())
                : Stream.concat(page.gaps().stream(), above.stream());
        return new MergePage(page.events(), all.toList(), page.end(), page.complete());
    }

    /** Finds the losses that reach beyond the range's end, in the snapshot and in the archive, and cuts them there. */
    private Future<List<Gap>> lookUp() {
        StreamSnapshot memory = source.snapshot();
        // UNREAD_AMONG_EVENTS: entries of an adopted stream vanished at unknown positions among its events. The
        // snapshot, too, reports such a loss only to a reader that reaches the loss's end.
        List<Gap> inMemory = memory.losses().all().stream()
                .filter(loss -> loss.kind() == Loss.Kind.UNREAD_AMONG_EVENTS
                        && loss.through().isAfter(through))
                .map(Loss::gap)
                .toList();
        // The snapshot lists each loss that ends above its floor. So the archive matters only if the range ends below
        // that floor. Skip it also if it has nothing after the range, if the whole range is removed anyway, or if it
        // has never recorded a loss.
        boolean needsArchive = !memory.covers(through)
                && through.isBefore(source.watermark())
                && !through.isBefore(source.removedThrough())
                && source.archive().count().lost() > 0;
        Future<List<Gap>> archived = needsArchive
                ? index(source, memory, through).compose(this::gapsAbove)
                : Future.succeededFuture(List.of());
        // source.gaps() with an empty range adds no loss of its own. It only removes from the archive's gaps those that
        // the stream's list has too.
        return archived.map(ahead -> Stream.concat(inMemory.stream(), source.gaps(through, through, ahead).stream())
                // Keep the part before this request's start too, because a paging reader's earlier requests didn't
                // report it.
                .flatMap(gap -> gap.within(Position.ZERO, through).stream())
                .distinct()
                .toList());
    }

    /**
     * Returns an index of the archive from a position up to the watermark. Uses the cached one as far as it goes.
     */
    private static Future<LossIndex> index(StreamSource source, StreamSnapshot memory, Position after) {
        // If archive files are lost, the fold archives their events again, and records those that it can't find as
        // losses. New losses then lie among old events, and a cached index lacks them. So the archive's count of lost
        // events serves as the index's version.
        // In an adopted stream, that count also rises with each entry that vanished unread, which would discard the
        // index needlessly. So count only the other losses there.
        long version = source.generation().isAdopted()
                ? memory.losses().all().stream()
                        .filter(loss -> !loss.isUnread())
                        .count()
                : source.archive().count().lost();
        Indexes.Key key = new Indexes.Key(source.stream().id(), version);
        return grow(source, key, LossIndex.above(after, source.indexes().get(key)), source.watermark());
    }

    /** Extends an index page by page up to the watermark, and caches each step. */
    private static Future<LossIndex> grow(StreamSource source, Indexes.Key key, LossIndex index, Position watermark) {
        source.indexes().put(key, index);
        return index.through().isBefore(watermark)
                ? source.onIndexPage(index.through(), () -> index.grown(source.archive(), watermark))
                        .compose(grown -> grow(source, key, grown, watermark))
                : Future.succeededFuture(index);
    }

    /** Reads the gaps of those archive pages that, according to the index, have a loss across the range's end. */
    private Future<List<Gap>> gapsAbove(LossIndex index) {
        List<Gap> found = new ArrayList<>();
        Future<?> all = Future.succeededFuture();
        for (LossIndex.Page page : index.across(through)) {
            Position after = Position.max(through, page.after());
            all = all.compose(read -> source.onIndexPage(
                            after,
                            () -> source.archive()
                                    .read(after, page.through(), LossIndex.PAGE_EVENTS, LossIndex.PAGE_BYTES)
                                    .gaps())
                    .map(found::addAll));
        }
        return all.map(found);
    }

    @Override
    public Cursor cursor(Position max) {
        return read.cursor(max);
    }
}
