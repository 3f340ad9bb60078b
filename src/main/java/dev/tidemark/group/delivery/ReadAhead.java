package dev.tidemark.group.delivery;

import dev.tidemark.event.Finish;
import dev.tidemark.event.ReservedType;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.filter.Filter;
import dev.tidemark.event.filter.Sieve;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.group.GroupStream;
import dev.tidemark.group.journal.KnownGap;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.Reads;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A group's read-ahead buffer: the events and gaps after the group's position, from which takes get new events. One
 * event loop, and one read at a time. A collection's <i>notice</i> is an event that says that one of the copied streams
 * lacks events.
 *
 * <p>A read turns each page into <i>items</i>, in stream order: a run of events to deliver, a gap, or a run of events
 * that the group skips. A take removes items from the front, and the group's position moves to the end of the last one
 * that was removed. So the buffer always covers the stream from the group's position up to {@link #through}.
 */
final class ReadAhead {

    private static final int PAGE_EVENTS = 1_024;

    /** Size of a page, small enough to be filtered in one task of the event loop. */
    static final long PAGE_BYTES = 256 << 10;

    /**
     * A section of the stream: events to deliver, a gap, or events that don't match the filter.
     *
     * @param count number of events in the gap, or of events that don't match
     * @param through the group's position after this section
     * @param ordinal the ordinal at that position; -1 if it isn't known
     */
    private record Item(@Nullable Slice events, @Nullable Gap gap, long count, Position through, long ordinal) {

        boolean isSkipped() {
            return events == null && gap == null;
        }
    }

    /** The events, gaps and counts that one take has removed from the buffer. */
    static final class Passed {
        final List<Slice> events = new ArrayList<>();
        final List<Gap> gaps = new ArrayList<>();
        long filtered;
        long missed;

        /** The group's new position; null if nothing was passed. */
        @Nullable
        Position position;

        long ordinal;
    }

    private final GroupStream source;
    private final Group group;

    /** Applies the group's filter; null if it has none. */
    private final @Nullable Sieve sieve;

    /** The sections that takes may get, oldest first. */
    private final Deque<Item> items = new ArrayDeque<>();

    /** The sections after {@link #items} that still wait for the group's delay. {@link #admitDue} moves them over. */
    private final Deque<Item> notYetDue = new ArrayDeque<>(1);

    private final long delayMs;

    /** Number of deliverable events in {@link #items}. {@link #bytes} is the size of their JSON. */
    private int events;

    private long bytes;

    /** The end of the last item, where the next scan begins. */
    private Position through;

    /** The ordinal at {@link #through}; -1 if it isn't known, as after a gap. */
    private long ordinal;

    /** Gaps that were read, but aren't among the items yet because no event has followed them. */
    private final Deque<Gap> unplacedGaps = new ArrayDeque<>();

    /** The gaps that reach above {@link #through}, and that are already reported or among the items. */
    private final Set<KnownGap> known;

    /** The scan that the next read continues; null if that read begins a new one. */
    private Reads.@Nullable Scan scan;

    /** The number of the request to check the end with which the current scan began; see {@link #read}. */
    private long scanEndCheck;

    /**
     * The highest such number for which a scan has reached the stream's end. A scan fixes its end when it begins, so it
     * has then seen every event that existed at the time of that request.
     */
    long endCheckDone = -1;

    ReadAhead(GroupStream source, Group group) {
        this.source = source;
        this.group = group;
        delayMs = group.settings.delayMs();
        String filter = group.settings.filter();
        sieve = filter == null ? null : new Sieve(Filter.parse(filter));
        known = new HashSet<>(group.knownGaps);
        through = group.position;
        ordinal = group.ordinal;
        if (group.reset) {
            // The adopted key was recreated. The first take reports that as a gap without events.
            items.add(new Item(null, new Gap(Position.ZERO, Position.ZERO, Gap.Reason.RESET), 0, through, ordinal));
        }
    }

    /** Heap of the pages that the buffer keeps. */
    long keptBytes() {
        return (scan == null ? 0 : scan.keptBytes()) + heapBytes(items) + heapBytes(notYetDue);
    }

    private static long heapBytes(Deque<Item> stretches) {
        long kept = 0;
        Chunk last = null;
        for (Item item : stretches) {
            // A slice keeps its whole chunk alive. Count each chunk once for all consecutive items in it.
            if (item.events != null && item.events.chunk() != last) {
                last = item.events.chunk();
                kept += last.heapBytes();
            }
        }
        return kept;
    }

    /** True if more reading wouldn't change a take. */
    boolean suffices(int eventsMax, long bytesMax, boolean stopsAtGap) {
        return events >= eventsMax
                || hasNotYetDue()
                || (events > 0 && bytes >= bytesMax)
                || (stopsAtGap && items.stream().anyMatch(item -> item.gap != null));
    }

    /**
     * True if the buffer has events or gaps to deliver. Adjacent filtered sections are joined into one item, so two
     * items can't both be filtered ones.
     */
    boolean hasNews() {
        return items.size() > 1 || (!items.isEmpty() && !items.element().isSkipped());
    }

    /** Returns the gap that comes before all deliverable events; null if there is none. */
    @Nullable
    Gap gapAhead() {
        return items.stream()
                .filter(item -> !item.isSkipped())
                .findFirst()
                .map(Item::gap)
                .orElse(null);
    }

    /**
     * Returns the payload of the collection's notice that {@link #gapAhead} stands for; null if that is a gap of the
     * stream itself.
     */
    @Nullable
    String noticeAhead() {
        return items.stream()
                .filter(item -> item.gap != null)
                .findFirst()
                .map(Item::events)
                .map(notice -> new String(notice.chunk().payload(notice.from()), StandardCharsets.UTF_8))
                .orElse(null);
    }

    /** True if the buffer has surviving events inside the gap from {@link #gapAhead}. */
    boolean hasEventsWithin(Gap gap) {
        return Stream.concat(items.stream(), notYetDue.stream())
                .anyMatch(item -> item.events != null && !item.events.first().isAfter(gap.to()));
    }

    /** Returns the position up to which no event matches the filter; null if there is nothing to skip. */
    @Nullable
    Position skippable() {
        return !items.isEmpty() && items.element().isSkipped() ? items.element().through : null;
    }

    // ---- reading

    /**
     * Reads one more page. Fails if a part of the stream is unreachable.
     *
     * @param ask a counter that the caller raises whenever the stream may have grown, so that its end must be checked
     *     again
     */
    Future<Void> read(long ask) {
        Reads.Scan begun = scan;
        // Clear the scan until this read has succeeded, so that a new one begins after a failure.
        scan = null;
        if (begun == null) {
            scanEndCheck = ask;
            // The new scan starts at "through", and reports these gaps again.
            unplacedGaps.clear();
        }
        return (begun == null ? source.above(through) : Future.succeededFuture(begun))
                .compose(reading -> Pages.next(source, reading, PAGE_EVENTS, PAGE_BYTES)
                        .compose(page -> {
                            // Drop an incomplete page in the middle of a scan. An incomplete last page has valid events
                            // up to the unreachable part, so it is added before the read fails.
                            if (!page.complete() && !page.end()) {
                                return Future.failedFuture(Pages.unreachable(source));
                            }
                            add(page);
                            scan = page.end() ? null : reading;
                            endCheckDone = page.end() && page.complete() ? scanEndCheck : endCheckDone;
                            return page.complete()
                                    ? Future.succeededFuture()
                                    : Future.failedFuture(Pages.unreachable(source));
                        }));
    }

    /** Turns a page into items, and puts each gap at its position among the events. */
    private void add(ReadPage page) {
        // Pages report a long loss in parts. Extend each part to the loss's end, which identifies the loss, so that the
        // group reports it only once.
        for (Gap part : page.gaps()) {
            Gap gap = source.extendToLoss(part);
            KnownGap same = KnownGap.of(gap);
            if (!known.contains(same) && unplacedGaps.stream().map(KnownGap::of).noneMatch(same::equals)) {
                unplacedGaps.add(gap);
            }
        }
        for (Slice slice : page.events()) {
            Slice rest = slice;
            // Alternate between the gaps that begin before the next event, and the events up to the next gap's start.
            while (!rest.isEmpty()) {
                addGapsBelow(rest);
                Slice run = unplacedGaps.isEmpty()
                        ? rest
                        : rest.through(unplacedGaps.element().from());
                addEvents(run);
                rest = new Slice(rest.chunk(), run.to(), rest.to());
            }
        }
        // These gaps lie after the stream's last event. Add one only if the read has passed its end. Otherwise events
        // may still be added inside it, and the position must not jump over them. The next scan reports such a gap
        // again.
        while (page.end()
                && page.complete()
                && !unplacedGaps.isEmpty()
                && unplacedGaps.element().to().isAfter(through)
                && !unplacedGaps.element().to().isAfter(page.cursor().position())) {
            Gap gap = unplacedGaps.remove();
            addGap(gap, gap.events(), gap.to());
        }
    }

    /**
     * Adds the unplaced gaps that begin before an event. A gap moves the position at most to just before that event,
     * because in a spread stream other members have events inside the gap.
     */
    private void addGapsBelow(Slice next) {
        Position below = source.id().generation().lastBelow(next.first());
        while (!unplacedGaps.isEmpty() && unplacedGaps.element().from().isBefore(next.first())) {
            Gap gap = unplacedGaps.remove();
            // If the gap's size is unknown, the ordinals on both sides show it: between 10 and 14, three events are
            // missing. That holds only if the ordinal before the gap is known, if the stream's ordinals rise with its
            // ids, and if no other gap lies before the same event.
            boolean countable = gap.events() == 0
                    && ordinal >= 0
                    && source.lastOrdinal() >= 0
                    && (unplacedGaps.isEmpty() || !unplacedGaps.element().from().isBefore(next.first()));
            long count = countable ? next.chunk().ordinal(next.from()) - ordinal - 1 : gap.events();
            addGap(gap, count, Position.min(gap.to(), below));
        }
    }

    /**
     * Adds a gap as an item. The position stays below the gaps that are still unplaced, because a later read wouldn't
     * report their passed parts.
     */
    private void addGap(Gap gap, long count, Position end) {
        // The position after this gap: "end", but not above the start of an unplaced gap, and never lower than before.
        Position behind =
                Position.max(through, unplacedGaps.stream().map(Gap::from).reduce(end, Position::min));
        through = behind;
        // Forget the gaps that are passed now. Remember this one if the position stays inside it.
        known.removeIf(passed -> !passed.to().isAfter(behind));
        known.addAll(KnownGap.above(behind, List.of(gap)));
        ordinal = -1;
        // A gap of unknown size counts as one missed event.
        enqueue(new Item(null, gap, Math.max(1, count), through, ordinal));
    }

    /** Adds consecutive events. The stream's finish is passed without being delivered. */
    private void addEvents(Slice run) {
        boolean finishes = Finish.is(run.chunk().type(run.to() - 1));
        addData(new Slice(run.chunk(), run.from(), run.to() - (finishes ? 1 : 0)));
        if (finishes) {
            // The finish doesn't count as filtered either (0).
            skip(new Slice(run.chunk(), run.to() - 1, run.to()), 0);
        }
    }

    /** Adds events, and turns those that the filter rejects, and blanks, into skipped sections. */
    private void addData(Slice all) {
        int from = all.from();
        // Each "kept" is a run of events to deliver. The events between two runs are skipped.
        for (Slice kept :
                all.isEmpty() ? List.<Slice>of() : sieve == null ? withoutBlanks(all) : sieve.keep(List.of(all))) {
            skip(new Slice(all.chunk(), from, kept.from()), kept.from() - from);
            addUnscheduled(kept);
            from = kept.to();
        }
        skip(new Slice(all.chunk(), from, all.to()), all.to() - from);
    }

    /** Adds events, but skips those that are already scheduled. After a move back, these keep their due time. */
    private void addUnscheduled(Slice all) {
        Chunk chunk = all.chunk();
        int from = all.from();
        // Only events up to the highest pending id can be scheduled already.
        boolean repeats =
                !group.scheduled.isEmpty() && !all.isEmpty() && !all.first().isAfter(group.pending.lastKey());
        for (int i = from; repeats && i < all.to(); i++) {
            TrackedEvent tracked = group.pending.get(chunk.position(i));
            if (tracked != null && tracked.isScheduled()) {
                addKept(new Slice(chunk, from, i));
                skip(new Slice(chunk, i, i + 1), 0);
                from = i + 1;
            }
        }
        addKept(new Slice(chunk, from, all.to()));
    }

    /**
     * Returns the id after which no event may be taken: the first postponed event of an ordered group, or else no
     * limit.
     */
    private Position endOfTurn() {
        return group.settings.ordered()
                ? group.scheduled.stream().map(tracked -> tracked.id).reduce(Position.MAX, Position::min)
                : Position.MAX;
    }

    static boolean isBlank(Slice events, int number) {
        return ReservedType.isErased(events.chunk().type(events.from() + number));
    }

    private static List<Slice> withoutBlanks(Slice all) {
        List<Slice> runs = new ArrayList<>(1);
        int from = 0;
        for (int i = 0; i <= all.count(); i++) {
            if (i == all.count() || isBlank(all, i)) {
                if (i > from) {
                    runs.add(new Slice(all.chunk(), all.from() + from, all.from() + i));
                }
                from = i + 1;
            }
        }
        return runs;
    }

    /**
     * Adds events for delivery. A collection's notice becomes an item that is both event and gap, so a group either
     * delivers it or stops before it.
     */
    private void addKept(Slice kept) {
        Chunk chunk = kept.chunk();
        // Cut the events into runs: each notice alone, and the ordinary events between notices together.
        for (int from = kept.from(), to; from < kept.to(); from = to) {
            boolean isNotice = ReservedType.isNotice(chunk.type(from));
            to = from + 1;
            while (!isNotice && to < kept.to() && !ReservedType.isNotice(chunk.type(to))) {
                to++;
            }
            Slice run = new Slice(chunk, from, to);
            Gap gap = isNotice ? new Gap(through, run.first(), Gap.Reason.LOST) : null;
            reach(run);
            enqueue(new Item(run, gap, 0, through, ordinal));
        }
    }

    /** Adds events that aren't delivered. {@code filtered} of them count as filtered in the group's tally. */
    private void skip(Slice skipped, int filtered) {
        if (!skipped.isEmpty()) {
            reach(skipped);
            enqueue(new Item(null, null, filtered, through, ordinal));
        }
    }

    private void reach(Slice slice) {
        through = slice.last();
        ordinal = slice.chunk().ordinal(slice.to() - 1);
    }

    private void enqueue(Item item) {
        if (delayMs > 0) {
            notYetDue.add(item);
        } else {
            admit(item);
        }
    }

    private void admit(Item item) {
        if (item.events != null) {
            events += item.events.count();
            bytes += item.events.jsonBytes();
        }
        // Join adjacent skipped items, so that a long search without matches needs no memory.
        boolean joins = item.isSkipped() && !items.isEmpty() && items.getLast().isSkipped();
        items.add(
                joins ? new Item(null, null, items.removeLast().count + item.count, item.through, item.ordinal) : item);
    }

    // ---- the group's delay

    /** Releases to takes all items before the first event whose delay isn't over. */
    void admitDue(long wallMs) {
        if (delayMs > 0) {
            group.firstSeen.recordSeen(group, Position.max(through, source.newest()), wallMs);
        }
        while (dueMs() <= wallMs) {
            Item item = notYetDue.remove();
            Slice run = item.events;
            if (run == null || dueMs(run.last()) <= wallMs) {
                admit(item);
                continue;
            }
            // Only the first events of this run are due. Split it, and put the rest back.
            Chunk chunk = run.chunk();
            int to = run.from();
            while (dueMs(chunk.position(to)) <= wallMs) {
                to++;
            }
            admit(new Item(new Slice(chunk, run.from(), to), null, 0, chunk.position(to - 1), chunk.ordinal(to - 1)));
            notYetDue.addFirst(new Item(new Slice(chunk, to, run.to()), null, 0, item.through, item.ordinal));
        }
    }

    boolean hasNotYetDue() {
        return !notYetDue.isEmpty();
    }

    /** The wall time at which {@link #admitDue} can release more; {@link Long#MAX_VALUE} for never. */
    long dueMs() {
        if (notYetDue.isEmpty()) {
            return Long.MAX_VALUE;
        }
        Slice run = notYetDue.element().events;
        // Gaps and skipped events have no delay of their own.
        return run == null ? 0 : dueMs(run.first());
    }

    private long dueMs(Position id) {
        return id.hasTime() ? group.firstSeen.sinceMs(id) + delayMs : 0;
    }

    // ---- taking

    /** Decides for one event after the other if the group passes it. */
    interface Gate {
        boolean admits(Chunk chunk, int index);
    }

    /** Removes the events up to the first one that the gate refuses, and all else as {@link #take} does. */
    Passed takeWhile(Gate gate, boolean stopsAtGap) {
        int admitted = 0;
        for (Item item : items) {
            if (item.gap != null && stopsAtGap) {
                break;
            }
            Slice run = item.events;
            for (int i = 0; run != null && i < run.count(); i++, admitted++) {
                // First count the events that the gate admits, and then remove that many.
                if (!gate.admits(run.chunk(), run.from() + i)) {
                    return take(admitted, Long.MAX_VALUE, stopsAtGap);
                }
            }
        }
        // The gate refused nothing. Allow one more event than there is, so that gaps after the last one are removed
        // too.
        return take(admitted + 1, Long.MAX_VALUE, stopsAtGap);
    }

    /** Removes up to {@code eventsMax} events, the gaps before them, and all that doesn't match around them. */
    Passed take(int eventsMax, long bytesMax, boolean stopsAtGap) {
        Passed passed = new Passed();
        // The take is full once the buffer's counts have fallen to these values.
        int eventsEnd = events - eventsMax;
        long bytesEnd = bytes - bytesMax;
        Position end = endOfTurn();
        // In an ordered group, stop once the position has reached a postponed event.
        while (!items.isEmpty() && (passed.position == null || passed.position.isBefore(end))) {
            Item item = items.element();
            // The limit of bytes never refuses the first event.
            boolean full = events <= eventsEnd || (bytes <= bytesEnd && !passed.events.isEmpty());
            // Skipped items are removed even if the take is full, so that the position moves past them.
            if (!item.isSkipped() && (full || (item.gap != null && stopsAtGap))) {
                break;
            }
            items.remove();
            if (item.events != null) {
                takeEvents(item, item.events, events - eventsEnd, bytesEnd, passed);
                continue;
            }
            if (item.gap == null) {
                passed.filtered += item.count;
            } else {
                passed.gaps.add(item.gap);
                passed.missed += item.count;
            }
            passed.position = item.through;
            passed.ordinal = item.ordinal;
        }
        return passed;
    }

    /** Removes the first events of an item, at least one, until a limit is reached. Puts the rest of the item back. */
    private void takeEvents(Item item, Slice all, int eventsMax, long bytesEnd, Passed passed) {
        Chunk chunk = all.chunk();
        int to = all.from();
        do {
            bytes -= chunk.jsonLength(to++);
        } while (to < all.to() && to - all.from() < eventsMax && bytes > bytesEnd);
        events -= to - all.from();
        passed.events.add(new Slice(chunk, all.from(), to));
        passed.position = chunk.position(to - 1);
        passed.ordinal = chunk.ordinal(to - 1);
        if (to < all.to()) {
            items.addFirst(new Item(new Slice(chunk, to, all.to()), null, 0, item.through, item.ordinal));
        }
    }
}
