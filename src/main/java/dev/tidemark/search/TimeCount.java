package dev.tidemark.search;

import dev.tidemark.event.ReservedType;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.Backfill;
import dev.tidemark.read.FutureIds;
import dev.tidemark.read.PositionRange;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.Seam;
import dev.tidemark.read.View;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Counts a stream's events by time, at a cost that doesn't grow with the stream. Used once, on the client's event loop.
 *
 * <ol>
 *   <li>Events after the newest final one are read one by one, because provisional events come in no order of time.
 *   <li>Each bucket is read from both ends, with a <em>probe</em> of limited size. The count is exact if the probes meet.
 *   <li>A few more probes halve the parts that are left, to meet the stripes that the ends didn't show.
 *   <li>{@link UnreadParts} estimates the rest, and the stream's list of losses shows where that isn't complete.
 * </ol>
 */
public final class TimeCount {
    public static final int BUCKETS_DEFAULT = 60;
    public static final int BUCKETS_MAX = 200;

    static final int PROBE_EVENTS = 1_000;
    static final int HALVINGS = 32;
    static final int PROVISIONAL_EVENTS_MAX = 100_000;
    private static final long PROVISIONAL_BYTES_MAX = 32 << 20;

    private final Reads reads;
    private final StreamName name;
    private final Search.Client client;
    private final Generation generation;
    private final Buckets buckets;
    private final UnreadParts unread = new UnreadParts();

    private TimeCount(Reads reads, StreamName name, Search.Client client, Generation generation, Buckets buckets) {
        this.reads = reads;
        this.name = name;
        this.client = client;
        this.generation = generation;
        this.buckets = buckets;
    }

    /**
     * Counts. Fails as a read does, and with a bad request if the range is inverted or the stream's ids aren't times.
     *
     * @param fromMs null for the earliest event
     * @param toMs exclusive; null to end with the newest event
     * @param most greatest number of buckets
     */
    public static Future<Buckets> of(
            Reads reads,
            StreamName name,
            Search.Client client,
            @Nullable Long fromMs,
            @Nullable Long toMs,
            int most,
            long nowMs) {
        return reads.seam(name)
                .compose(seam -> emptyBuckets(reads, name, seam, fromMs, toMs, most, nowMs)
                        .compose(buckets -> {
                            if (buckets.count() == 0) {
                                return Future.succeededFuture(buckets);
                            }
                            TimeCount count = new TimeCount(reads, name, client, seam.generation(), buckets);
                            return fromMs == null
                                    ? count.checkLossesBefore().compose(v -> count.count())
                                    : count.count();
                        }));
    }

    /** The buckets of a request. Those whose times can't select the right events are marked as incomplete. */
    static Future<Buckets> emptyBuckets(
            Reads reads, StreamName name, Seam seam, @Nullable Long fromMs, @Nullable Long toMs, int most, long nowMs) {
        Buckets buckets = bucketsFor(name, seam, fromMs, toMs, most);
        if (buckets.count() == 0) {
            return Future.succeededFuture(buckets);
        }
        return FutureIds.hideFromMs(reads, name, seam, Math.min(buckets.toMs(), nowMs), nowMs)
                .compose(hiddenMs -> {
                    if (hiddenMs != Long.MAX_VALUE && buckets.fromMs() <= nowMs) {
                        buckets.markIncomplete(Position.before(hiddenMs), Position.before(nowMs));
                    }
                    return Backfill.spoils(reads, name, seam, fromMs, toMs);
                })
                .map(isSpoiled -> {
                    if (isSpoiled) {
                        buckets.markIncomplete(Position.before(buckets.fromMs()), Position.before(buckets.toMs()));
                    }
                    return buckets;
                });
    }

    private static Buckets bucketsFor(
            StreamName name, Seam seam, @Nullable Long fromMs, @Nullable Long toMs, int most) {
        if (fromMs != null && toMs != null && fromMs > toMs) {
            throw Problem.badParameter("to", "the range is inverted: 'to' is " + toMs + ", before 'from', " + fromMs);
        }
        if ((fromMs == null || toMs == null) && !seam.missingMembers().isEmpty()) {
            throw Problem.unavailable(
                    Problem.Stored.NO,
                    "the ends of stream '" + name + "' aren't known now: no answer from members "
                            + seam.missingMembers());
        }
        boolean empty = seam.tail().equals(Position.ZERO);
        if (!empty && !seam.tail().hasTime()) {
            throw Problem.badRequest("the ids of stream '" + name + "' aren't times (the last one is "
                    + seam.generation().idText(seam.tail()) + "), so its events can't be counted by time");
        }
        // Without a final event, all events lie above the frontier.
        Position first =
                seam.earliest().equals(Position.ZERO) ? Position.min(seam.frontier(), seam.tail()) : seam.earliest();
        long to = toMs != null ? toMs : Math.max(empty ? 0 : seam.tail().ms() + 1, fromMs == null ? 0 : fromMs);
        return new Buckets(fromMs != null ? fromMs : empty ? to : Math.min(first.ms(), to), to, most);
    }

    /**
     * Marks the first bucket as incomplete if events were lost before the earliest one, because these belong to the
     * whole stream too.
     */
    private Future<Void> checkLossesBefore() {
        Position start = Position.before(buckets.fromMs());
        return reads.scan(name, new PositionRange(Position.ZERO, start, Long.MAX_VALUE, false))
                .compose(scan -> new Reading(1, 1).read(scan))
                .map(before -> {
                    if (!before.events.isEmpty()
                            || before.gaps.stream().anyMatch(gap -> gap.reason() != Gap.Reason.EXPIRED)) {
                        buckets.markIncomplete(start, start.next());
                    }
                    return before;
                })
                .mapEmpty();
    }

    private Future<Buckets> count() {
        Position start = Position.before(buckets.fromMs());
        PositionRange all = new PositionRange(start, Position.before(buckets.toMs()), Long.MAX_VALUE, true);
        return reads.scan(name, all)
                .compose(scan -> new Reading(1, 1).read(scan))
                .compose(newest -> {
                    Position end = newest.events.isEmpty() ? start : newest.highest;
                    return countAfter(end, newest.events.isEmpty()).compose(v -> walk(start, end));
                })
                .compose(v -> halve(HALVINGS))
                .compose(v -> checkUnreadParts())
                .map(v -> {
                    unread.estimate(buckets);
                    return buckets;
                });
    }

    /** The probes meet only the losses that they pass, so this asks for the others. */
    private Future<Void> checkUnreadParts() {
        UnreadParts.Part span = unread.span();
        if (span == null) {
            return Future.succeededFuture();
        }
        // Without the list, any unread part may lack events.
        return reads.losses(name, span.after(), span.through())
                .otherwise(List.of(new Gap(span.after(), span.through(), Gap.Reason.LOST)))
                .map(losses -> {
                    losses.forEach(loss -> unread.markIncomplete(buckets, loss.from(), loss.to()));
                    return losses;
                })
                .mapEmpty();
    }

    /** @param isStart true if {@code after} is the start of the range, and no event */
    private Future<Void> countAfter(Position after, boolean isStart) {
        ReadRequest request = ReadRequest.all(View.LIVE)
                .startingAfter(isStart ? null : generation.idText(after))
                .between(buckets.fromMs(), buckets.toMs());
        return reads.scan(name, request)
                .compose(scan -> new Reading(PROVISIONAL_EVENTS_MAX, PROVISIONAL_BYTES_MAX).read(scan))
                .map(rest -> {
                    tally(rest);
                    if (!rest.covered || rest.unreachable) {
                        buckets.markIncomplete(after, Position.MAX);
                    }
                    return rest;
                })
                .mapEmpty();
    }

    /** Reads on from the start of a bucket. One probe passes any number of buckets that have few events. */
    private Future<Void> walk(Position after, Position through) {
        if (!through.isAfter(after)) {
            return Future.succeededFuture();
        }
        return probe(after, through, false).compose(head -> {
            if (head.leavesNothing()) {
                return Future.succeededFuture();
            }
            Position end = Position.min(through, buckets.endAt(head.highest.ms()));
            return probe(head.highest, end, true).compose(tail -> {
                if (!tail.leavesNothing()) {
                    unread.add(head.highest, tail.lowest.previous());
                }
                return walk(end, through);
            });
        });
    }

    private Future<Void> halve(int times) {
        UnreadParts.Part part = times == 0 ? null : unread.takeNext();
        if (part == null) {
            return Future.succeededFuture();
        }
        Position middle = Position.before(part.after().ms() + part.lengthMs() / 2);
        unread.add(part.after(), middle);
        return probe(middle, part.through(), false).compose(probe -> {
            if (!probe.leavesNothing()) {
                unread.add(probe.highest, part.through());
            }
            return halve(times - 1);
        });
    }

    /** Counts the first or the last events of a range. */
    private Future<Reading> probe(Position after, Position through, boolean descending) {
        return reads.scan(name, new PositionRange(after, through, Long.MAX_VALUE, descending))
                .compose(scan -> new Reading(PROBE_EVENTS, Search.SLICE_BYTES).read(scan))
                .map(probe -> {
                    unread.sample(probe.events);
                    tally(probe);
                    if (probe.unreachable) {
                        buckets.markIncomplete(after, through);
                    }
                    return probe;
                });
    }

    /**
     * Counts a reading's events and releases them, because the steps of a count keep their readings until the count
     * ends.
     */
    private void tally(Reading reading) {
        for (Slice slice : reading.events) {
            for (int i = slice.from(); i < slice.to(); i++) {
                buckets.count(slice.chunk().ms(i));
                if (ReservedType.isNotice(slice.chunk().type(i))) {
                    Position notice = slice.chunk().position(i);
                    buckets.markIncomplete(notice.previous(), notice);
                }
            }
        }
        reading.events.clear();
        reading.gaps.stream()
                .filter(gap -> gap.reason() != Gap.Reason.EXPIRED)
                .forEach(gap -> buckets.markIncomplete(gap.from(), gap.to()));
    }

    /** The beginning of a scan, up to a number of events or bytes. Other work can run after each page. */
    private final class Reading {
        final List<Slice> events = new ArrayList<>();
        final List<Gap> gaps = new ArrayList<>();
        Position lowest = Position.MAX;
        Position highest = Position.ZERO;
        /** True if the scan has reached the end of its range. */
        boolean covered;
        /** True if a part of the range couldn't be read. */
        boolean unreachable;

        private int eventsLeft;
        private long bytesLeft;

        Reading(int eventsMax, long bytesMax) {

            eventsLeft = eventsMax;
            bytesLeft = bytesMax;
        }

        /** True if another read of the range would add nothing. */
        boolean leavesNothing() {
            return covered || unreachable;
        }

        Future<Reading> read(Reads.Scan scan) {
            Promise<Void> turn = Promise.promise();
            client.later(turn::complete);
            return turn.future()
                    .compose(v -> client.isConnected()
                            ? scan.next(
                                    Math.min(eventsLeft, Search.SLICE_EVENTS), Math.min(bytesLeft, Search.SLICE_BYTES))
                            : Future.failedFuture(Problem.unavailable(Problem.Stored.NO, "the client has left")))
                    .compose(page -> {
                        take(page);
                        return page.end() || eventsLeft <= 0 || bytesLeft <= 0
                                ? Future.succeededFuture(this)
                                : read(scan);
                    });
        }

        private void take(ReadPage page) {
            if (!page.cursor().generation().equals(generation)) {
                throw Problem.unavailable(
                        Problem.Stored.NO, "stream '" + name + "' was deleted and created again meanwhile");
            }
            for (Slice slice : page.events()) {
                events.add(slice);
                lowest = Position.min(lowest, slice.first());
                highest = Position.max(highest, slice.last());
            }
            gaps.addAll(page.gaps());
            covered = page.bounded();
            unreachable |= !page.complete() || (page.end() && !page.bounded());
            eventsLeft -= Slice.count(page.events());
            bytesLeft -= page.searchedBytes();
            client.skipped(page.searchedBytes());
        }
    }
}
