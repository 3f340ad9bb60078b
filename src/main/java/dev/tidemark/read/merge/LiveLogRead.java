package dev.tidemark.read.merge;

import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.chunk.Pinned;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.OrdinalSet;
import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.LiveLogPage;
import dev.tidemark.stream.SliceMerge;
import dev.tidemark.stream.StreamSnapshot;
import dev.tidemark.stream.StripeSnapshot;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Reads events above the watermark W that have left memory, from the live logs of all stripes, page by page in id
 * order. Only trims may remove events from a live log, and never above W. So a stripe's ordinals must continue without
 * a hole up to those in memory, and a missing ordinal is a lost event. Each instance serves one reader.
 *
 * <p>Each stripe is read up to the <i>floor</i> of its memory, the position above which memory has all events. For
 * example, if the reader has passed ordinal 10, Redis returns 11 and 14, and the last ordinal at the floor is 15, then
 * 12, 13 and 15 are lost, unless their appends were refused.
 *
 * <p>This read is needed only for events that are neither in memory nor archived. A page takes three steps:
 *
 * <ol>
 *   <li>{@link #lookUp} finds each stripe's last ordinal before the page, unless the previous page has left it.
 *   <li>Each stripe supplies its next events as a {@link Part}, from memory if they are there, and otherwise from
 *       Redis. {@link #gaps} finds the missing ordinals among the events from Redis.
 *   <li>{@link #merge} merges the parts, and cuts them at the lowest of their ends.
 * </ol>
 */
final class LiveLogRead {
    private static final long UNKNOWN = -1;
    /** The first value of {@link #countMax}, which doubles with each call to Redis, up to {@link #PAGE_MAX}. */
    private static final int PAGE_FIRST = 16;

    private static final int PAGE_MAX = 128;

    /** Assumed size of an event, until the first events have been read. */
    static final int EVENT_BYTES_GUESSED = 128 << 10;

    private final StreamSource source;
    /** Ordinal of the newest event at or below {@link #at}, by stripe; {@link #UNKNOWN} until it is looked up. */
    private long[] ordinals = {};
    /**
     * True, by stripe, if {@link #ordinals} is known to be the last ordinal up to {@link #at}: that event lies exactly
     * there, or the archive ends there.
     *
     * <p>Suppose that ordinal 10 is the last one found up to {@code at}, and 14 the first one above. If event 10 lies
     * exactly at {@code at}, the reader lacks the three events 11 to 13. Otherwise some of these may have been below
     * {@code at}, outside the reader's range. The gap is then reported without a count.
     */
    private boolean[] isOrdinalExact = {};

    /** The position at which the last page ended. */
    private Position at = Position.ZERO;

    /**
     * Maximum number of entries of the next call. A call can't be limited by bytes, so its count also depends on the
     * size of the last events.
     */
    private int countMax = PAGE_FIRST;

    /** Average size of the events that Redis returned last. It turns a page's room in bytes into a count. */
    private long eventBytes = EVENT_BYTES_GUESSED;

    LiveLogRead(StreamSource source) {
        this.source = source;
    }

    /**
     * A page of events from all stripes.
     *
     * @param gaps the missing events of this page
     * @param through position up to which everything is returned or reported as a gap
     */
    record Page(List<Slice> events, List<Gap> gaps, Position through) {}

    /**
     * The events of one stripe for a page.
     *
     * @param through the position up to which the part has all of the stripe's events, or gaps for them
     * @param throughOrdinal ordinal of the newest event at or below {@code through}; {@link #UNKNOWN} if the events are
     *     from memory
     */
    private record Part(List<Slice> events, List<Gap> gaps, Position through, long throughOrdinal) {
        /**
         * Returns the ordinal of the newest event at or below a position.
         *
         * @param before the ordinal before this part's events
         */
        long ordinalAt(Position position, long before) {
            if (throughOrdinal == UNKNOWN || !position.isBefore(through)) {
                return throughOrdinal;
            }
            long ordinal = before;
            for (Slice slice : Slice.through(events, position)) {
                ordinal = slice.chunk().ordinal(slice.to() - 1);
            }
            return ordinal;
        }
    }

    /**
     * Reads the next page. Fails with a {@link dev.tidemark.livelog.LiveLogException} if the live log is unreachable.
     *
     * @param after exclusive, not below W; the memory of some stripe begins above this position
     * @param end inclusive
     */
    Future<Page> next(StreamSnapshot snapshot, Position after, Position end, PageBuilder page) {
        // The ordinals are valid only for a page that continues the last one. Forget them if the reader has moved on
        // through another source meanwhile.
        if (ordinals.length == 0 || !at.equals(after)) {
            ordinals = new long[snapshot.stripes().size()];
            Arrays.fill(ordinals, UNKNOWN);
            isOrdinalExact = new boolean[ordinals.length];
            at = after;
        }
        long fitting = Math.max(1, page.bytesRoom() / eventBytes);
        int count = (int) Math.min(Math.min(fitting, page.eventsRoom()), countMax);
        List<Future<Part>> parts = new ArrayList<>();
        for (int i = 0; i < ordinals.length; i++) {
            int stripe = i;
            StripeSnapshot memory = snapshot.stripes().get(i);
            parts.add(
                    memory.covers(after)
                            ? Future.succeededFuture(fromMemory(memory, after, count))
                            : lookUp(stripe, after).compose(known -> fromLiveLog(stripe, memory, after, count)));
        }
        return Future.join(parts)
                .map(all -> merge(parts.stream().map(Future::result).toList(), end, page));
    }

    /**
     * Sets a stripe's value in {@link #ordinals}, unless it is known. The value is the ordinal of the last live entry
     * above W and up to {@code after}. Without such an entry, it is the last archived ordinal.
     */
    private Future<Void> lookUp(int stripe, Position after) {
        Position watermark = source.watermark();
        if (ordinals[stripe] != UNKNOWN) {
            return Future.succeededFuture();
        }
        if (after.equals(watermark)) {
            ordinals[stripe] = source.archive().lastOrdinal(stripe);
            isOrdinalExact[stripe] = true;
            return Future.succeededFuture();
        }
        return source.liveReverse(stripe, after.next(), watermark.next(), 1).map(page -> {
            ordinals[stripe] = page.events().isEmpty()
                    ? source.archive().lastOrdinal(stripe)
                    : page.events().get(0).ordinal();
            isOrdinalExact[stripe] =
                    !page.events().isEmpty() && page.events().get(0).id().equals(after);
            return null;
        });
    }

    /** Merges the stripes' parts into one page, up to the position that all of them have reached. */
    private Page merge(List<Part> parts, Position end, PageBuilder page) {
        // Each part is complete only up to its own end. Above the lowest of these ends, a stripe may have unread
        // events.
        Position through = end;
        for (Part part : parts) {
            through = Position.min(through, part.through);
        }
        List<List<Slice>> sources = new ArrayList<>();
        for (Part part : parts) {
            sources.add(Slice.through(part.events, through));
        }
        List<Slice> events = SliceMerge.first(sources, page.eventsRoom(), page.bytesRoom());
        int count = sources.stream().mapToInt(Slice::count).sum();
        if (Slice.count(events) < count) {
            // The page is full before that position, so it ends at its last event. Copy the events, so that the page
            // doesn't keep the larger buffers of the parts alive.
            through = events.get(events.size() - 1).last();
            events = Pinned.compact(events);
        }
        List<Gap> gaps = new ArrayList<>();
        // Keep the gaps up to the page's end, and record each stripe's ordinal there for the next page.
        for (int i = 0; i < parts.size(); i++) {
            Part part = parts.get(i);
            for (Gap gap : part.gaps) {
                gap.within(Position.ZERO, through).ifPresent(gaps::add);
            }
            ordinals[i] = part.ordinalAt(through, ordinals[i]);
            List<Slice> given = Slice.through(part.events, through);
            isOrdinalExact[i] =
                    !given.isEmpty() && given.get(given.size() - 1).last().equals(through);
        }
        at = through;
        return new Page(events, gaps, through);
    }

    private static Part fromMemory(StripeSnapshot memory, Position after, int count) {
        List<Slice> events = memory.after(after, count, Long.MAX_VALUE);
        // With fewer events than were asked for, the stripe has no more, and doesn't limit the page's end.
        boolean all = Slice.count(events) < count;
        return new Part(
                events,
                List.of(),
                all ? Position.MAX : events.get(events.size() - 1).last(),
                UNKNOWN);
    }

    private Future<Part> fromLiveLog(int stripe, StripeSnapshot memory, Position after, int count) {
        if (memory.hasWindow()) {
            // With a window, Redis has the entries in the order of arrival, so they can't be paged by id. A reader gets
            // here while lost archive files are folded again, and must retry after that.
            return Future.failedFuture(source.refoldProblem());
        }
        return source.live(stripe, after, memory.floor(), count).map(page -> {
            learnSize(page.events());
            List<Slice> events = events(stripe, page);
            List<Gap> gaps = gaps(stripe, memory, after, page);
            if (!page.full()) {
                // Redis has nothing more up to the floor, so this part is complete up to there.
                return new Part(events, gaps, memory.floor(), memory.floorOrdinal());
            }
            long last = ordinals[stripe];
            for (Event event : page.events()) {
                last = event.ordinal();
            }
            return new Part(events, gaps, page.last(), last);
        });
    }

    private void learnSize(List<Event> events) {
        long bytes = 0;
        for (Event event : events) {
            bytes += ChunkBuilder.slabBytesMax(event.type(), event.payload(), 0, event.payload().length);
        }
        if (!events.isEmpty()) {
            eventBytes = Math.max(1, bytes / events.size());
        }
        countMax = Math.min(PAGE_MAX, countMax * 2);
    }

    private List<Slice> events(int stripe, LiveLogPage page) {
        if (page.events().isEmpty()) {
            return List.of();
        }
        ChunkBuilder events =
                new ChunkBuilder(source.generation(), stripe, page.events().size(), 4 << 10);
        page.events().forEach(events::add);
        return List.of(events.view().slice());
    }

    /**
     * Finds the missing ordinals before each event of a page. If this is the stripe's last page below memory, the loop
     * runs once more, for the ordinals between the last event and the floor of memory.
     */
    private List<Gap> gaps(int stripe, StripeSnapshot memory, Position after, LiveLogPage page) {
        List<Gap> gaps = new ArrayList<>();
        OrdinalSet refused = null;
        // Each iteration looks at the space between two neighbours. The lower one has the ordinal "last" and the
        // position "below". The upper one has the ordinal "next" and the position "above".
        long last = ordinals[stripe];
        Position below = after;
        for (int i = 0; i <= page.events().size(); i++) {
            boolean isAfterLast = i == page.events().size();
            if (isAfterLast && page.full()) {
                break;
            }
            // After the last event, the upper neighbour is the first ordinal in memory.
            long next = isAfterLast
                    ? memory.floorOrdinal() + 1
                    : page.events().get(i).ordinal();
            Position above = isAfterLast ? memory.floor() : page.events().get(i).id();
            if (next > last + 1) {
                refused = refused == null ? refused(stripe, memory, page) : refused;
                // A gap includes its end. So it ends just before a surviving event, or exactly at the floor.
                Position to = isAfterLast ? above : EventId.lastBelow(above);
                // refused.missing() returns the runs of this range that weren't refused. Those are lost.
                for (OrdinalRange lost : refused.missing(new OrdinalRange(last + 1, next - 1))) {
                    if (to.isAfter(below)) {
                        // Name the ordinals only if all of them lie in the reader's range. Before the first event of a
                        // page, that is certain only with isOrdinalExact.
                        boolean whole = i > 0 || isOrdinalExact[stripe];
                        gaps.add(whole ? Gap.lost(below, to, lost) : new Gap(below, to, Gap.Reason.LOST));
                    }
                }
            }
            last = Math.max(last, next);
            below = above;
        }
        return gaps;
    }

    /**
     * Collects the ordinals of refused appends, which aren't missing events. The keeper lists those that the archive
     * doesn't account for yet. An event that is stored after a refusal also lists the refused ordinals before it.
     */
    private OrdinalSet refused(int stripe, StripeSnapshot memory, LiveLogPage page) {
        OrdinalSet refused = OrdinalSet.of(source.stream().voided(stripe));
        long free = memory.losses().freeOrdinal();
        if (free > 0) {
            // The keeper skipped this ordinal on purpose, to mark a loss. The snapshot reports that loss, so it must
            // not be reported here again.
            refused.add(free);
        }
        for (Event event : page.events()) {
            refused.addAll(event.voided());
        }
        for (Slice slice : memory.aboveAll(memory.floor())) {
            refused.addAll(slice.chunk().voided(slice.from()));
        }
        return refused;
    }
}
