package dev.tidemark.search;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.filter.Measure;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.View;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.Lease;
import dev.tidemark.runtime.MemoryUse;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Counts by time with a {@link Measure}, by reading every event of the range. A count stops after a few seconds, and
 * another request continues it. Used once, on the client's event loop.
 */
public final class ScanCount {
    /** Below the 5 s after which the console calls a response late. */
    private static final long SCAN_NS_MAX = TimeUnit.MILLISECONDS.toNanos(4_500);

    /** The text of {@link Counted#next}: a cursor, and the two times of the range, which must stay the same. */
    private static final Pattern NEXT = Pattern.compile("(\\w+)~(\\d{1,18})~(\\d{1,18})");

    /**
     * The parameters of a count.
     *
     * @param fromMs null for the earliest event
     * @param toMs exclusive; null to end with the newest event
     * @param most greatest number of buckets
     * @param after the {@link Counted#next} of the response before, which replaces the two times; null at first
     */
    public record Request(
            Measure measure,
            @Nullable Long fromMs,
            @Nullable Long toMs,
            int most,
            @Nullable String after) {}

    /**
     * The statistics of the events that one request has read.
     *
     * @param buckets has the times, and shows where events are missing
     * @param reached how far the scan has come; null if there was nothing to scan
     * @param next null unless the range has more events
     */
    public record Counted(
            Buckets buckets,
            Tally tally,
            long searchedEvents,
            @Nullable Cursor reached,
            @Nullable String next) {
        /** True if no event of the bucket that begins at a time is left for another request. */
        public boolean isFinished(long bucketMs) {
            return next == null || (reached != null && reached.position().ms() >= bucketMs + buckets.stepMs());
        }
    }

    private final Search.Client client;
    private final ClientMemory memory;
    private final Clock clock;
    private final Buckets buckets;
    private final Tally tally;
    private final Harvest<Tally.Row> harvest;
    private final Lease room;
    private final long beganNs;
    private final Promise<Counted> result = Promise.promise();

    /** True if the range is the whole stream, so that losses before its first event count. */
    private final boolean isFromEarliest;

    private long searchedEvents;

    private ScanCount(
            Search.Client client, ClientMemory memory, Clock clock, Request request, Buckets buckets, Lease room) {
        this.client = client;
        this.memory = memory;
        this.clock = clock;
        this.buckets = buckets;
        this.room = room;
        tally = new Tally(request.measure, buckets);
        harvest = new Harvest<>(tally::read);
        beganNs = clock.monotonicNs();
        isFromEarliest = request.fromMs == null && request.after == null;
    }

    /** Counts. Fails as {@link TimeCount#of} does, and with a bad request if there are too many keys. */
    public static Future<Counted> of(
            Reads reads, StreamName name, Request request, Search.Client client, ClientMemory memory, Clock clock) {
        Matcher next = request.after == null ? null : NEXT.matcher(request.after);
        if (next != null && (!next.matches() || Long.parseLong(next.group(2)) > Long.parseLong(next.group(3)))) {
            throw Problem.badParameter("after", "'after' must be the 'next' of the response before, as it is");
        }
        Future<Buckets> empty = next == null
                ? reads.seam(name)
                        .compose(seam -> TimeCount.emptyBuckets(
                                reads, name, seam, request.fromMs, request.toMs, request.most, clock.wallMs()))
                : Future.succeededFuture(
                        new Buckets(Long.parseLong(next.group(2)), Long.parseLong(next.group(3)), request.most));
        long mostBytes = Tally.HEAP_BYTES_MAX + memory.pageBytes(Search.SLICE_BYTES);
        return empty.compose(buckets -> CopyPaths.refuseHeader(reads, name, request.measure.parameterWithHeader())
                .compose(v -> memory.collect(
                        MemoryUse.READS,
                        mostBytes,
                        room -> new ScanCount(client, memory, clock, request, buckets, room)
                                .run(reads, name, next == null ? null : next.group(1)))));
    }

    private Future<Counted> run(Reads reads, StreamName name, @Nullable String after) {
        if (buckets.count() == 0) {
            return Future.succeededFuture(new Counted(buckets, tally, 0, null, null));
        }
        ReadRequest range = ReadRequest.all(View.LIVE)
                .startingAfter(after)
                .between(isFromEarliest ? null : buckets.fromMs(), buckets.toMs());
        reads.scan(name, range, harvest).onComplete(this::pull, result::fail);
        return result.future();
    }

    private void pull(Reads.Scan scan) {
        Future.succeededFuture()
                .compose(v -> {
                    if (!client.isConnected()) {
                        return Future.failedFuture(Problem.unavailable(Problem.Stored.NO, "the client has left"));
                    }
                    room.need(tally.heapBytes() + memory.pageBytes(Search.SLICE_BYTES, scan.members()));
                    return scan.next(Search.SLICE_EVENTS, Search.SLICE_BYTES);
                })
                .map(this::take)
                .onFailure(result::fail)
                .onSuccess(page -> {
                    if (page.end() || clock.monotonicNs() - beganNs >= SCAN_NS_MAX) {
                        String next = page.cursor() + "~" + buckets.fromMs() + "~" + buckets.toMs();
                        result.complete(
                                new Counted(buckets, tally, searchedEvents, page.cursor(), page.end() ? null : next));
                    } else {
                        client.later(() -> pull(scan));
                    }
                });
    }

    private ReadPage take(ReadPage page) {
        tally.add(harvest.of(page));
        searchedEvents += Slice.count(page.events()) + page.skipped().events();
        client.skipped(page.searchedBytes());
        Position start = Position.before(buckets.fromMs());
        for (Gap gap : page.gaps()) {
            buckets.markIncomplete(gap.from(), isFromEarliest ? Position.max(gap.to(), start.next()) : gap.to());
        }
        if (!page.complete() || (page.end() && !page.bounded())) {
            buckets.markIncomplete(
                    Position.min(page.cursor().position(), Position.before(buckets.toMs() - 1)), Position.MAX);
        }
        return page;
    }
}
