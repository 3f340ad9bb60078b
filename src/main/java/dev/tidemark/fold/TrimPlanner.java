package dev.tidemark.fold;

import dev.tidemark.event.Event;
import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.LiveLogPage;
import dev.tidemark.livelog.LiveLogReader;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.StreamSnapshot;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Translates the bounds of retention, such as "keep 1,000 events" or "keep 1 MB", into the position below which a
 * stream's live log is trimmed. Runs on the stream's lane.
 *
 * <p>Usually that needs no request to Redis. {@link #retentionBound} finds the position in memory, or in the stream's
 * {@link TrimIndex}. That index divides the folded events into <i>spans</i>, runs of consecutive events, and knows the
 * last id, the last ordinal and the bytes of each span.
 *
 * <p>The index gets the events that were folded since <i>the start</i>, which is here the stream's first fold in this
 * process. The live log may also have older events. {@link #learn} reads those from Redis and indexes them, as far as a
 * trim needs them: the oldest ones for a limit in events, and the newest ones for a limit in bytes.
 *
 * <p>Ordinals are summed over the stripes here, so they count the stream's events.
 */
final class TrimPlanner {
    /** Number of entries that one request reads from a stripe. */
    private static final int PAGE = 500;

    private final LiveLogReader reader;

    TrimPlanner(LiveLogReader reader) {
        this.reader = reader;
    }

    /** The position below which retention wants entries removed, before W caps it. */
    Position retentionBound(StreamFold fold, TrimBounds.Bounds wanted) {
        StreamSnapshot memory = fold.stream.snapshot();
        Position below = wanted.keepFrom();
        if (wanted.keepEvents() < memory.lastOrdinal()) {
            // The last ordinal that must go: with 1,000 events and 300 to keep, it is 700. If memory has event 701,
            // trim exactly there. Otherwise trim after the last span that ends up to 700, which may keep a few more.
            long gone = memory.lastOrdinal() - wanted.keepEvents();
            Position firstKept = memory.positionOf(gone + 1);
            below = Position.max(
                    below,
                    firstKept != null ? firstKept : positionAfter(fold.spans().endingAtOrBelow(gone)));
        }
        if (wanted.keepBytes() < Long.MAX_VALUE) {
            // Unfolded events can't be trimmed, but count towards the limit. The folded ones get the rest.
            long unfolded = memory.payloadBytesAfter(fold.archive.readableThrough());
            below = Position.max(
                    below, positionAfter(fold.spans().beyondBytes(Math.max(0, wanted.keepBytes() - unfolded))));
        }
        return below;
    }

    private static Position positionAfter(TrimIndex.@Nullable Span span) {
        return span == null ? Position.ZERO : span.last().next();
    }

    /**
     * Takes the start and size of the live log from memory, at the first fold of a new young stream. Nothing was trimmed yet, and most such
     * streams have only this fold, so Redis is spared three commands for each. Does nothing for any other fold.
     */
    static void learnFromMemory(StreamFold fold) {
        if (!fold.stream.isNewAndYoung() || !fold.archive.verifiedThrough().equals(Position.ZERO)) {
            return;
        }
        StreamSnapshot memory = fold.stream.snapshot();
        Position first = memory.floor().equals(Position.ZERO) ? memory.positionOf(1) : null;
        if (first != null) {
            long last = memory.lastOrdinal();
            fold.liveLogIs(
                    first, 0, new FoldStatus.LiveLog(first, last, memory.payloadBytesAfter(Position.ZERO), last));
        }
    }

    // ---- queries to Redis ----

    /**
     * Asks Redis where the live log begins and how large it is, and stores the result in {@code fold}.
     *
     * @param after position up to which no entry is left
     */
    Future<Void> inspectLiveLog(StreamFold fold, Position after) {
        return pages(fold, stripe -> reader.range(fold.stream.stripe(stripe), after, Position.MAX, 1))
                .compose(firsts -> reader.state(fold.stream.id(), fold.stream.stripes())
                        .map(state -> {
                            // `first` will be the lowest entry id of the stripes' first entries, and `oldest` the
                            // lowest event id. The two differ only with an acceptance window.
                            long floor = 0;
                            Position first = Position.MAX;
                            Position oldest = Position.MAX;
                            for (int s = 0; s < firsts.size(); s++) {
                                List<Event> events = firsts.get(s).events();
                                boolean none = events.isEmpty();
                                // `floor` is the number of ordinals before the live log. A stripe without entries has
                                // trimmed all that is archived. Count by ordinals, because Redis's own count includes
                                // entries that aren't acknowledged yet.
                                floor += none
                                        ? fold.accounted().get(s).count()
                                        : events.get(0).ordinal() - 1;
                                first = none
                                        ? first
                                        : Position.min(first, events.get(0).entry());
                                oldest = none
                                        ? oldest
                                        : Position.min(oldest, events.get(0).id());
                            }
                            long lastOrdinal = fold.stream.snapshot().lastOrdinal();
                            fold.liveLogIs(
                                    first.equals(Position.MAX) ? Position.ZERO : first,
                                    floor,
                                    new FoldStatus.LiveLog(
                                            oldest.equals(Position.MAX) ? Position.ZERO : oldest,
                                            Math.max(0, lastOrdinal - floor),
                                            state.bytes(),
                                            lastOrdinal));
                            return null;
                        }));
    }

    /** Reads one page from each stripe. {@code ask} gets the stripe's index. */
    private static Future<List<LiveLogPage>> pages(StreamFold fold, IntFunction<Future<LiveLogPage>> ask) {
        List<Future<LiveLogPage>> pages = new ArrayList<>();
        for (int s = 0; s < fold.stream.stripes(); s++) {
            pages.add(ask.apply(s));
        }
        return Future.join(pages).map(all -> pages.stream().map(Future::result).toList());
    }

    // ---- events from before the start ----

    /**
     * Adds events to the trim index that were folded before the start and are still in the live log. Returns true if
     * there may be more to add after a trim.
     */
    Future<Boolean> learn(StreamFold fold, TrimBounds.Bounds wanted) {
        if (wanted.keepBytes() == Long.MAX_VALUE || fold.knowsBytes()) {
            return learnOldest(fold, wanted);
        }
        // A limit in bytes needs the sizes of the newest events from before the start. Drop the spans that
        // learnOldest() has added for those events, or their bytes would count twice.
        fold.spans().forgetThrough(fold.startOrdinal());
        return learnBytes(fold, fold.startWatermark().next(), fold.startOrdinal(), wanted.keepBytes())
                .compose(learnt -> learnOldest(fold, wanted));
    }

    /**
     * Indexes the live log backwards from the W of the start, until the events exceed the limit in bytes. Each call
     * reads one page of each stripe, and adds one span.
     *
     * @param before the position below which this call reads
     * @param lastOrdinal the ordinal of the newest event below {@code before}
     * @param left the part of the limit that the events read so far haven't used
     */
    private Future<Void> learnBytes(StreamFold fold, Position before, long lastOrdinal, long left) {
        return pages(fold, stripe -> reader.rangeReverse(fold.stream.stripe(stripe), before, Position.ZERO, PAGE))
                .compose(pages -> {
                    // The stripes' pages reach back to different positions. If stripe 0's full page ends at 10 s and
                    // stripe 1's at 14 s, all entries are known only down to 14 s, which becomes `lowest`. It stays
                    // ZERO if no page is full, which means that the live log's start is reached.
                    Position lowest = Position.ZERO;
                    for (LiveLogPage page : pages) {
                        lowest = page.full() ? Position.max(lowest, page.last()) : lowest;
                    }
                    Span seen = Span.of(pages, lowest, before);
                    if (seen.count > 0) {
                        fold.spans().addOldest(before.previous(), lastOrdinal, seen.bytes);
                    }
                    long below = lastOrdinal - seen.count;
                    if (!lowest.equals(Position.ZERO) && seen.bytes <= left) {
                        return learnBytes(fold, lowest, below, left - seen.bytes);
                    }
                    if (!lowest.equals(Position.ZERO)) {
                        // The limit is exceeded, so all older entries must go. One span without a size covers them.
                        fold.spans().addOldest(lowest.previous(), below, 0);
                    }
                    fold.learnedBytes();
                    return Future.succeededFuture();
                });
    }

    /**
     * Indexes the oldest page of folded events in the live log, as one span, so that a trim can remove them. Returns
     * true if events were added.
     *
     * <p>The read is skipped if the oldest span already ends near the live log's start: within a page, or within
     * {@link TrimBounds.Bounds#slackEvents}. The slack is for long live logs, whose spans are wider than a page.
     * Without it, every event would be read again before its trim.
     */
    private Future<Boolean> learnOldest(StreamFold fold, TrimBounds.Bounds wanted) {
        // `gone` is the last ordinal that must be trimmed, and `oldest` the one at which the oldest span ends.
        long gone = fold.stream.snapshot().lastOrdinal() - wanted.keepEvents();
        long oldest = fold.spans().oldestOrdinal();
        // A live log that keeps at most tail_capacity events is trimmed to the exact count. Memory usually has the
        // first event to keep. If it doesn't, the index needs a span that ends exactly at `gone`.
        boolean wantsExactTrim = fold.stream.stripes() == 1
                && wanted.keepEvents() <= fold.stream.settings().tailCapacity()
                && gone > 0
                && fold.stream.snapshot().positionOf(gone + 1) == null;
        // Redis must be read if the index has no span, or if its oldest span ends too far above the trim's position or
        // the live log's start.
        boolean unknown = oldest == 0
                || (wantsExactTrim && oldest > gone)
                || oldest > fold.liveFloorOrdinal() + Math.max(PAGE, wanted.slackEvents());
        // Also nothing to do if no event exceeds the limit in events, or if the live log has no folded event.
        if (!unknown || gone <= fold.liveFloorOrdinal() || fold.liveFloorOrdinal() >= fold.archivedOrdinal()) {
            return Future.succeededFuture(false);
        }
        Position watermark = fold.archive.readableThrough();
        // The last trim may have left a pack that begins with older events. Those count as trimmed.
        Position after = fold.firstLive().previous();
        return pages(fold, stripe -> reader.range(fold.stream.stripe(stripe), after, watermark, PAGE))
                .map(pages -> {
                    // All stripes' entries are known only up to the lowest end of a full page. The new span ends there,
                    // or for an exact trim at the last event that must go.
                    Position highest = watermark;
                    for (LiveLogPage page : pages) {
                        highest = page.full() ? Position.min(highest, page.last()) : highest;
                    }
                    for (Event event : pages.get(0).events()) {
                        if (wantsExactTrim && event.ordinal() == gone) {
                            highest = event.entry();
                        }
                    }
                    Span seen = Span.of(pages, Position.ZERO, highest.next());
                    if (seen.count > 0) {
                        fold.spans().addOldest(highest, fold.liveFloorOrdinal() + seen.count, seen.bytes);
                    }
                    return seen.count > 0;
                });
    }

    /** Number and payload bytes of the entries of all stripes in a range. */
    private record Span(long count, long bytes) {
        /**
         * @param from inclusive
         * @param before exclusive
         */
        static Span of(List<LiveLogPage> pages, Position from, Position before) {
            long count = 0;
            long bytes = 0;
            for (LiveLogPage page : pages) {
                for (Event event : page.events()) {
                    if (event.entry().compareTo(from) >= 0 && event.entry().isBefore(before)) {
                        count++;
                        bytes += event.bytes();
                    }
                }
            }
            return new Span(count, bytes);
        }
    }
}
