package dev.tidemark.collect;

import dev.tidemark.event.Erasure;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.read.PositionRange;
import dev.tidemark.runtime.Lease;
import dev.tidemark.runtime.MemoryUse;
import dev.tidemark.stream.StreamSnapshot;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Reads the sources of a backlog, one page of each at a time, and keeps the copies until they are appended. On the collector's loop. */
final class SourcePages {
    private static final int READS_MAX = 64;
    /** Number of sources that are checked before the event loop can do other work. */
    private static final int SOURCES_PER_SLICE = 256;

    private static final int BATCH_EVENTS = 4_096;
    private static final int BATCH_BYTES = 1 << 20;
    private static final long RETRY_MS = 1_000;
    private static final long ERASING_RETRY_MS = 10;

    /**
     * @param after the source's position before the page
     * @param erasure the source's erasures before the read
     */
    record Page(
            Backlog.Work work,
            KeeperStream source,
            Position after,
            Position through,
            List<NewEvent> events,
            long bytes,
            boolean isLast,
            Erasure erasure) {}

    private final CollectPorts ports;
    private final Backlog backlog;
    private final Predicate<KeeperStream> isSource;
    private final Runnable wake;
    private final Lease held;
    private final Deque<Page> ready = new ArrayDeque<>();
    /** The reason for each source whose last read has failed. */
    private final Map<StreamName, String> unreadable = new LinkedHashMap<>();

    private int reading;
    private long readyBytes;
    private boolean isClosed;

    SourcePages(CollectPorts ports, Backlog backlog, Predicate<KeeperStream> isSource, Runnable wake) {
        this.ports = ports;
        this.backlog = backlog;
        this.isSource = isSource;
        this.wake = wake;
        held = ports.memory().lease(MemoryUse.READS);
    }

    /** Begins reads while there is room. */
    void fill(Copies copies) {
        for (int left = SOURCES_PER_SLICE; reading < READS_MAX && !isFull(); left--) {
            if (left == 0) {
                wake.run();
                return;
            }
            Backlog.Work work = backlog.take();
            if (work == null) {
                return;
            }
            read(work, copies);
        }
    }

    boolean isFull() {
        return readyBytes >= BATCH_BYTES;
    }

    void read(Backlog.Work work, Copies copies) {
        KeeperStream source = ports.streams().find(work.name);
        if (source == null || !isSource.test(source)) {
            unreadable.remove(work.name);
            backlog.finishOrRequeue(work, true);
            return;
        }
        reading++;
        Future.succeededFuture(source)
                .compose(this::endOf)
                .compose(end -> read(work, source, copies.of(source), end))
                .onComplete(read -> {
                    reading--;
                    if (read.succeeded()) {
                        unreadable.remove(work.name);
                        keep(read.result(), copies);
                    } else if (source.isDeleted()) {
                        ports.loop().post(() -> requeue(work));
                    } else {
                        unreadable.put(work.name, String.valueOf(read.cause().getMessage()));
                        ports.loop().schedule(RETRY_MS, () -> requeue(work));
                    }
                    wake.run();
                });
    }

    private void requeue(Backlog.Work work) {
        backlog.finishOrRequeue(work, false);
        wake.run();
    }

    /**
     * The end of a source's events. Opens a closed stream unless its archive is known to have the end, because Redis
     * may have more events.
     */
    private Future<Position> endOf(KeeperStream source) {
        StreamSnapshot snapshot = source.snapshot();
        if (snapshot.isOpen()) {
            return Future.succeededFuture(snapshot.end());
        }
        return ports.reads().endsInArchive(source)
                ? Future.succeededFuture(source.newestKnown())
                : source.open().compose(opened -> endOf(source));
    }

    private Future<Page> read(Backlog.Work work, KeeperStream source, Position after, Position end) {
        Erasure erasure = source.erasure();
        Generation generation = source.id().generation();
        if (work.goal == null || !work.goal.generation().equals(generation)) {
            work.goal = new Cursor(generation, CopyFormat.asInCursor(generation, end));
        }
        Position goal = work.goal.position();
        if (!goal.isAfter(after)) {
            return Future.succeededFuture(new Page(work, source, after, after, List.of(), 0, true, erasure));
        }
        int sharers = Math.min(READS_MAX, backlog.size());
        return ports.page(
                        source,
                        new PositionRange(after, Position.MAX, BATCH_EVENTS / sharers, false),
                        BATCH_BYTES / sharers)
                .map(page -> {
                    List<NewEvent> events = new CopyFormat(source.id()).of(page, after, ports.eventBytesMax());
                    Position through = page.cursor().position();
                    long bytes = events.stream()
                            .mapToLong(event -> event.payload().length)
                            .sum();
                    return new Page(
                            work,
                            source,
                            after,
                            through,
                            events,
                            bytes,
                            page.bounded() || !through.isBefore(goal),
                            erasure);
                });
    }

    private void keep(Page page, Copies copies) {
        if (page.events.isEmpty() || isClosed) {
            ended(page, isClosed ? null : copies);
        } else {
            ready.add(page);
            count(page.bytes);
        }
    }

    private void count(long bytes) {
        readyBytes += bytes;
        held.hold(readyBytes);
    }

    /** The pages of the next append. The caller must call {@link #ended} for each. */
    List<Page> takeBatch(Copies copies) {
        List<Page> batch = new ArrayList<>();
        long bytes = 0;
        for (int events = 0; events < BATCH_EVENTS && bytes < BATCH_BYTES && !ready.isEmpty(); ) {
            Page page = ready.remove();
            count(-page.bytes);
            // The position has changed if an append was stored that had seemed to fail, or if copies were lost.
            if (page.source.isDeleted() || !copies.of(page.source).equals(page.after)) {
                requeue(page.work);
            } else if (page.source.erasing.isUnderWay() || !page.erasure.equals(page.source.erasure())) {
                // The page may have payloads that are erased by now.
                ports.loop().schedule(ERASING_RETRY_MS, () -> requeue(page.work));
            } else {
                batch.add(page);
                events += page.events.size();
                bytes += page.bytes;
            }
        }
        return batch;
    }

    /** Takes one event of each page in rotation, so that the workers of a group get many different keys. */
    static List<NewEvent> interleaved(List<Page> batch) {
        List<NewEvent> events = new ArrayList<>();
        Deque<Iterator<NewEvent>> turns = new ArrayDeque<>();
        batch.forEach(page -> turns.add(page.events.iterator()));
        for (Iterator<NewEvent> next = turns.poll(); next != null; next = turns.poll()) {
            events.add(next.next());
            if (next.hasNext()) {
                turns.add(next);
            }
        }
        return events;
    }

    /**
     * Finishes a page.
     *
     * @param stored the copies, if the page is known to be appended; otherwise null
     */
    void ended(Page page, @Nullable Copies stored) {
        if (stored != null && (!page.source.isDeleted() || page.source.isRenewed())) {
            stored.positions.raise(page.source.id().generation(), page.through);
        }
        backlog.finishOrRequeue(page.work, stored != null && page.isLast);
    }

    /** Frees the pages, so that no reader waits for them while nothing can be appended. */
    void drop() {
        ready.forEach(page -> ended(page, null));
        ready.clear();
        count(-readyBytes);
    }

    void close() {
        isClosed = true;
        drop();
    }

    /** A view of the sources whose last read has failed. */
    Set<StreamName> unreadable() {
        return unreadable.keySet();
    }

    /** Empty unless a source can't be read. */
    String trouble() {
        return unreadable.entrySet().stream()
                .findFirst()
                .map(first -> "source '" + first.getKey() + "' can't be read: " + first.getValue())
                .orElse("");
    }
}
