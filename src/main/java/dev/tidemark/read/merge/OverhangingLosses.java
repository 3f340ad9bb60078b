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
 * Adds the losses to a read that begin in its range and end above it. If nobody knows between which events the lost ones lay, the loss is
 * reported at its end, which such a read never passes. A {@link LossIndex} finds these ends in the archive.
 */
public final class OverhangingLosses implements PagedRead {
    /** The indexes of the streams that were read last. Any thread. */
    public static final class Indexes {
        static final int STREAMS_MAX = 64;

        /** For all streams together, which keeps the indexes of a shard below 2 MiB. */
        static final int PAGES_MAX = 10_000;

        /** @param version changes when lost files are folded again, which may put new records among old events */
        record Key(StreamId stream, long version) {}

        private final Map<Key, LossIndex> byStream = new LinkedHashMap<>();

        synchronized @Nullable LossIndex get(Key key) {
            return byStream.get(key);
        }

        synchronized void put(Key key, LossIndex index) {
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
    private final Position through;
    private final boolean descending;
    private boolean isReported;

    /** These losses, up to the end of the range; null before the look. */
    private @Nullable List<Gap> gaps;

    private OverhangingLosses(StreamSource source, PagedRead read, Position through, boolean descending) {
        this.source = source;
        this.read = read;
        this.through = through;
        this.descending = descending;
    }

    /** The read up to {@code through} with these losses; the same read if the stream can't have any. */
    static PagedRead around(StreamSource source, PagedRead read, Position through, boolean descending) {
        boolean lostAny = source.archive().count().lost() > 0
                || !source.snapshot().losses().all().isEmpty();
        return lostAny ? new OverhangingLosses(source, read, through, descending) : read;
    }

    @Override
    public Future<MergePage> next(int eventsMax, long bytesMax) {
        if (isReported) {
            return read.next(eventsMax, bytesMax);
        }
        // The look comes first, because a failed call must not have moved the cursor.
        Future<List<Gap>> found = gaps == null ? look().onSuccess(seen -> gaps = seen) : Future.succeededFuture(gaps);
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

    private Future<List<Gap>> look() {
        StreamSnapshot memory = source.snapshot();
        List<Gap> inMemory = memory.losses().all().stream()
                .filter(loss -> loss.kind() == Loss.Kind.UNREAD_AMONG_EVENTS
                        && loss.through().isAfter(through))
                .map(Loss::gap)
                .toList();
        // The snapshot lists each loss that ends above its floor.
        boolean needsArchive = !memory.covers(through)
                && through.isBefore(source.watermark())
                && !through.isBefore(source.removedThrough())
                && source.archive().count().lost() > 0;
        Future<List<Gap>> archived =
                needsArchive ? index(memory).compose(this::gapsAbove) : Future.succeededFuture(List.of());
        return archived.map(ahead -> Stream.concat(inMemory.stream(), source.gaps(through, through, ahead).stream())
                // The part below this request belongs to it too: earlier requests of a paging reader didn't get it.
                .flatMap(gap -> gap.within(Position.ZERO, through).stream())
                .distinct()
                .toList());
    }

    private Future<LossIndex> index(StreamSnapshot memory) {
        // Each unread entry raises the archive's count too, but an adopted stream's list keeps the losses of files.
        long version = source.generation().isAdopted()
                ? memory.losses().all().stream()
                        .filter(loss -> !loss.isUnread())
                        .count()
                : source.archive().count().lost();
        Indexes.Key key = new Indexes.Key(source.stream().id(), version);
        return grow(key, LossIndex.above(through, source.indexes().get(key)), source.watermark());
    }

    private Future<LossIndex> grow(Indexes.Key key, LossIndex index, Position watermark) {
        source.indexes().put(key, index);
        return index.through().isBefore(watermark)
                ? source.onIndexPage(index.through(), () -> index.grown(source.archive(), watermark))
                        .compose(grown -> grow(key, grown, watermark))
                : Future.succeededFuture(index);
    }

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
