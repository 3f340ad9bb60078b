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
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A group's read-ahead buffer: the events and gaps after the group's position, from which takes get new events. One
 * event loop, and one read at a time.
 *
 * <p>The usual sequence:
 *
 * <ol>
 *   <li>{@link #read} reads a page of the stream, and appends it to the buffer as <i>items</i>, in stream order. An
 *       item is a run of events to deliver, a gap, or a run of events that the group skips.
 *   <li>If the group has the setting {@code delay}, the items first wait in a second queue. {@link #admitDue} moves
 *       them on when the delay is over. An item is then <i>due</i>. That isn't the manual's sense, which is about
 *       pending events: the group hasn't passed these events yet.
 *   <li>{@link #take} removes items from the front. The caller moves the group's position to the end of the last one.
 * </ol>
 *
 * <p>So the buffer always covers the stream from the group's position up to {@link #through}.
 *
 * <p><b>Gaps.</b> A page has two separate lists, its events and its gaps, and this class merges them. A gap is a range
 * of ids, {@code (from, to]}. It goes before the first event above {@code from}. For example, a page with the events 1,
 * 2, 3, 7 and 8 and the gap (3, 6] becomes three items: the events 1 to 3, the gap, and the events 7 and 8.
 *
 * <p>Events may <i>survive</i> inside a gap, for example those of another member of a spread stream. If the event 5 had
 * survived above, the gap's item would move the position only to 4, so that 5 is still delivered. The position then
 * lies inside the gap, and a read from there reports the rest of that gap again. {@link #knownGaps} filters out such
 * repeats.
 *
 * <p><b>The stream's end.</b> A <i>scan</i> is a range read of several pages. It ends where the stream ended when the
 * scan began, so only a new scan finds later events. Whenever the stream may have grown, the caller requests an <i>end
 * check</i>, a new look at the stream's end. The caller numbers these requests, and passes the latest number to
 * {@link #read}. For example, a scan begins under end check 7, and then a take arrives and requests end check 8. When
 * the scan ends, {@link #endCheckDone} is 7. That is below 8, so the caller reads again for that take.
 */
final class ReadAhead {

    private static final int PAGE_EVENTS = 1_024;

    /** Size of a page, small enough to be filtered in one task of the event loop. */
    static final long PAGE_BYTES = 256 << 10;

    /**
     * A section of the stream. It has one of four forms:
     *
     * <ul>
     *   <li>only {@code events}: events to deliver;
     *   <li>only {@code gap}: missing events;
     *   <li>neither: events that the group skips, such as blanks and those that its filter rejects;
     *   <li>both: a collection's notice, an event that says that one of the copied streams lacks events. A group with
     *       {@code on_gap: stop} stops before the notice, as before a gap. Other groups deliver it as an event.
     * </ul>
     *
     * @param count number of events to add to the group's statistics, its <i>tally</i>: as missed for a gap, or as
     *     filtered for skipped events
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

        /** The ordinal at {@link #position}; -1 if it isn't known. */
        long ordinal;
    }

    private final GroupStream source;
    private final Group group;

    /** Applies the group's filter; null if it has none. */
    private final @Nullable Sieve sieve;

    /** The items that takes may get, oldest first. */
    private final Deque<Item> items = new ArrayDeque<>();

    /** The items after {@link #items} that still wait for the group's delay. {@link #admitDue} moves them over. */
    private final Deque<Item> notYetDue = new ArrayDeque<>(1);

    private final long delayMs;

    /** Number of deliverable events in {@link #items}. {@link #bytes} is the size of their JSON. */
    private int events;

    private long bytes;

    /** The end of the last item, where the next scan begins. */
    private Position through;

    /** The ordinal at {@link #through}; -1 if it isn't known, as after a gap. */
    private long ordinal;

    /**
     * The gaps that pages have reported, but that aren't items yet. A gap waits here until the first event above its
     * start is read, because that event shows how far the gap may move the position.
     */
    private final Deque<Gap> unplacedGaps = new ArrayDeque<>();

    /**
     * The gaps that mustn't become an item again: the group has passed them, or they are items already. Only gaps that
     * end above {@link #through} matter, because a read can report only those again.
     */
    private final Set<KnownGap> knownGaps;

    /** The scan that the next read continues; null if that read begins a new one. */
    private Reads.@Nullable Scan scan;

    /** The number of the end check that was the latest when the current scan began. */
    private long endCheckOfScan;

    /**
     * The number of the latest end check that is done; -1 if none is. A scan has then read all events that the stream
     * had when that check was requested.
     */
    long endCheckDone = -1;

    ReadAhead(GroupStream source, Group group) {
        this.source = source;
        this.group = group;
        delayMs = group.settings.delayMs();
        String filter = group.settings.filter();
        sieve = filter == null ? null : new Sieve(Filter.parse(filter));
        knownGaps = new HashSet<>(group.knownGaps);
        through = group.position;
        ordinal = group.ordinal;
        if (group.reset) {
            // The Redis key of this adopted stream was deleted and written again. The first take reports that as a gap
            // with an empty range.
            items.add(new Item(null, new Gap(Position.ZERO, Position.ZERO, Gap.Reason.RESET), 0, through, ordinal));
        }
    }

    /** Heap of the pages that the buffer keeps. */
    long keptBytes() {
        return (scan == null ? 0 : scan.keptBytes()) + heapBytes(items) + heapBytes(notYetDue);
    }

    private static long heapBytes(Deque<Item> queue) {
        long kept = 0;
        Chunk last = null;
        for (Item item : queue) {
            // A slice keeps its whole chunk alive. Count each chunk once for all consecutive items in it.
            if (item.events != null && item.events.chunk() != last) {
                last = item.events.chunk();
                kept += last.heapBytes();
            }
        }
        return kept;
    }

    /**
     * True if another page wouldn't change the response to a take with these limits. Either the buffer fills the take,
     * or later events couldn't be delivered anyway: they would follow an event that still waits for the group's delay,
     * or a gap that stops the group.
     *
     * @param stopsAtGap true if the group has {@code on_gap: stop}
     */
    boolean suffices(int eventsMax, long bytesMax, boolean stopsAtGap) {
        return events >= eventsMax
                || hasNotYetDue()
                || (events > 0 && bytes >= bytesMax)
                || (stopsAtGap && items.stream().anyMatch(item -> item.gap != null));
    }

    /**
     * True if the buffer has events or gaps to deliver. Adjacent skipped items are joined, so of two items at least one
     * has something to deliver.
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

    /**
     * Returns the end of the skipped events at the buffer's front; null if the buffer doesn't begin with such events.
     */
    @Nullable
    Position skippable() {
        return !items.isEmpty() && items.element().isSkipped() ? items.element().through : null;
    }

    // ---- reading

    /**
     * Reads one more page into the buffer. Continues the current scan, or begins a new one. Fails if a part of the
     * stream is unreachable.
     *
     * @param latestEndCheck the number of the caller's latest end check. A scan that begins now will complete that
     *     check
     */
    Future<Void> read(long latestEndCheck) {
        Reads.Scan runningScan = scan;
        // Clear the scan until this read has succeeded, so that a new one begins after a failure.
        scan = null;
        if (runningScan == null) {
            endCheckOfScan = latestEndCheck;
            // The new scan starts at "through", and reports these gaps again.
            unplacedGaps.clear();
        }
        return (runningScan == null ? source.above(through) : Future.succeededFuture(runningScan))
                .compose(reading -> Pages.next(source, reading, PAGE_EVENTS, PAGE_BYTES)
                        .compose(page -> {
                            // A page is incomplete if some events are unreachable, and the read then fails. If the scan
                            // ends with that page, its events lie before the unreachable ones, and are added first.
                            // Otherwise the page is dropped.
                            if (!page.complete() && !page.end()) {
                                return Future.failedFuture(Pages.unreachable(source));
                            }
                            add(page);
                            scan = page.end() ? null : reading;
                            endCheckDone = page.end() && page.complete() ? endCheckOfScan : endCheckDone;
                            return page.complete()
                                    ? Future.succeededFuture()
                                    : Future.failedFuture(Pages.unreachable(source));
                        }));
    }

    /** Turns a page into items, and puts each gap at its position among the events. */
    private void add(ReadPage page) {
        // A page reports only the part of a loss that lies within that page. A gap is recognized by its end, so extend
        // each part to the end of the whole loss. All parts then look the same, and the group reports the loss once.
        for (Gap part : page.gaps()) {
            Gap gap = source.extendToLoss(part);
            KnownGap same = KnownGap.of(gap);
            if (!knownGaps.contains(same)
                    && unplacedGaps.stream().map(KnownGap::of).noneMatch(same::equals)) {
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
        // At the end of a scan, the remaining gaps lie after the stream's last event, so no event will place them. Add
        // such a gap only if the scan has read up to the gap's end. Otherwise new events may still get ids inside the
        // gap, and the position must not jump over them. The next scan then reports the gap again.
        while (page.end()
                && page.complete()
                && !unplacedGaps.isEmpty()
                && unplacedGaps.element().to().isAfter(through)
                && !unplacedGaps.element().to().isAfter(page.cursor().position())) {
            Gap gap = unplacedGaps.remove();
            long last = unplacedGaps.isEmpty() ? MissedEvents.ordinalAtEnd(gap, source) : -1;
            addGap(gap, gap.events() == 0 && ordinal >= 0 && last >= 0 ? last - ordinal : gap.events(), gap.to(), last);
        }
    }

    /**
     * Adds the unplaced gaps that begin before the first event of {@code next}. That event may have survived inside a
     * gap, so a gap moves the position at most to just before the event.
     */
    private void addGapsBelow(Slice next) {
        Position below = source.id().generation().lastBelow(next.first());
        while (!unplacedGaps.isEmpty() && unplacedGaps.element().from().isBefore(next.first())) {
            Gap gap = unplacedGaps.remove();
            // If the gap's size is unknown, the ordinals on both sides show it: between 10 and 14, three events are
            // missing. That needs three things. The ordinal before the gap is known. The stream's ordinals rise with
            // its ids; source.lastOrdinal() is -1 if they don't, or if the stream isn't open. And no other gap lies
            // before the same event.
            boolean countable = gap.events() == 0
                    && ordinal >= 0
                    && source.lastOrdinal() >= 0
                    && (unplacedGaps.isEmpty() || !unplacedGaps.element().from().isBefore(next.first()));
            long count = countable ? next.chunk().ordinal(next.from()) - ordinal - 1 : gap.events();
            addGap(gap, count, Position.min(gap.to(), below), -1);
        }
    }

    /**
     * Adds a gap as an item.
     *
     * @param count number of missing events; 0 if it isn't known
     * @param end the position to which the gap should move the group
     * @param ordinalAtEnd the ordinal at {@code end}; -1 if it isn't known
     */
    private void addGap(Gap gap, long count, Position end, long ordinalAtEnd) {
        // Gaps may overlap. If this one is (3, 9] and an unplaced one is (5, 7], the position moves only to 5. A take
        // may end after this item, and a new scan from 9 would never report the second gap. The position never falls.
        Position newPosition =
                Position.max(through, unplacedGaps.stream().map(Gap::from).reduce(end, Position::min));
        through = newPosition;
        // Forget the gaps that are passed now. Remember this one if the position stays inside it.
        knownGaps.removeIf(passed -> !passed.to().isAfter(newPosition));
        knownGaps.addAll(KnownGap.above(newPosition, List.of(gap)));
        ordinal = ordinalAtEnd;
        // A gap of unknown size counts as one missed event.
        enqueue(new Item(null, gap, Math.max(1, count), through, ordinal));
    }

    /** Adds consecutive events. The stream's finish is passed without being delivered. */
    private void addEvents(Slice run) {
        boolean finishes = Finish.is(run.chunk().type(run.to() - 1));
        addFiltered(new Slice(run.chunk(), run.from(), run.to() - (finishes ? 1 : 0)));
        if (finishes) {
            // The 0 keeps the finish out of the group's count of filtered events.
            skip(new Slice(run.chunk(), run.to() - 1, run.to()), 0);
        }
    }

    /** Adds events, and turns those that the filter rejects, and blanks, into skipped sections. */
    private void addFiltered(Slice all) {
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

    /**
     * Adds events, but skips those that are already scheduled. That happens after a move back, when the group reads
     * pending events again. A scheduled event keeps its own time, from {@code due_at} or a postponement, so it must not
     * be delivered as a new one.
     */
    private void addUnscheduled(Slice all) {
        Chunk chunk = all.chunk();
        int from = all.from();
        // Only events up to the highest pending id can be scheduled already.
        boolean repeats =
                !group.scheduled.isEmpty() && !all.isEmpty() && !all.first().isAfter(group.pending.lastKey());
        for (int i = from; repeats && i < all.to(); i++) {
            TrackedEvent tracked = group.pending.get(chunk.position(i));
            if (tracked != null && tracked.isScheduled()) {
                addDeliverable(new Slice(chunk, from, i));
                skip(new Slice(chunk, i, i + 1), 0);
                from = i + 1;
            }
        }
        addDeliverable(new Slice(chunk, from, all.to()));
    }

    /**
     * Returns the lowest id that is postponed in an ordered group; otherwise {@link Position#MAX}. Later events must
     * wait for that event.
     */
    private Position firstPostponedId() {
        return group.settings.ordered()
                ? group.scheduled.stream().map(tracked -> tracked.id).reduce(Position.MAX, Position::min)
                : Position.MAX;
    }

    /** True if the event at this offset from the slice's start is erased. */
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

    /** Adds events for delivery. A collection's notice becomes an item of its own, which is both event and gap. */
    private void addDeliverable(Slice kept) {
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
            extendThrough(run);
            enqueue(new Item(run, gap, 0, through, ordinal));
        }
    }

    /** Adds events that aren't delivered. {@code filtered} of them count as filtered in the group's tally. */
    private void skip(Slice skipped, int filtered) {
        if (!skipped.isEmpty()) {
            extendThrough(skipped);
            enqueue(new Item(null, null, filtered, through, ordinal));
        }
    }

    /** Moves the buffer's end to the last of these events. */
    private void extendThrough(Slice slice) {
        through = slice.last();
        ordinal = slice.chunk().ordinal(slice.to() - 1);
    }

    /** Appends an item to the buffer. In a group with a delay, the item has to wait for {@link #admitDue}. */
    private void enqueue(Item item) {
        if (delayMs > 0) {
            notYetDue.add(item);
        } else {
            admit(item);
        }
    }

    /** Makes an item available to takes. */
    private void admit(Item item) {
        if (item.events != null) {
            events += item.events.count();
            bytes += item.events.jsonBytes();
        }
        // Join adjacent skipped items, so that the buffer doesn't grow while a filter rejects page after page.
        boolean joins = item.isSkipped() && !items.isEmpty() && items.getLast().isSkipped();
        items.add(
                joins ? new Item(null, null, items.removeLast().count + item.count, item.through, item.ordinal) : item);
    }

    // ---- the group's delay

    /** Makes items available to takes, up to the first event for which the group's delay isn't over. */
    void admitDue(DueClock clock) {
        long wallMs = clock.wallMs();
        if (delayMs > 0) {
            group.firstSeen.recordSeen(group, Position.max(through, source.newest()), wallMs);
        }
        while (dueMs(clock) <= wallMs) {
            Item item = notYetDue.remove();
            Slice run = item.events;
            int to = run == null ? 0 : endOfDue(run, clock);
            if (run == null || to == run.to()) {
                admit(item);
                continue;
            }
            // Only the first events of this run are due. Split it, and put the rest back.
            Chunk chunk = run.chunk();
            admit(new Item(new Slice(chunk, run.from(), to), null, 0, chunk.position(to - 1), chunk.ordinal(to - 1)));
            notYetDue.addFirst(new Item(new Slice(chunk, to, run.to()), null, 0, item.through, item.ordinal));
        }
    }

    /** The index of a run's first event that isn't due, or the run's end. */
    private int endOfDue(Slice run, DueClock clock) {
        if (!clock.isInDoubt() && dueMs(run.last(), clock) <= clock.wallMs()) {
            return run.to();
        }
        int to = run.from();
        while (to < run.to() && dueMs(run.chunk().position(to), clock) <= clock.wallMs()) {
            to++;
        }
        return to;
    }

    boolean hasNotYetDue() {
        return !notYetDue.isEmpty();
    }

    /** The wall time at which {@link #admitDue} can admit the next item; {@link Long#MAX_VALUE} if no item waits. */
    long dueMs(DueClock clock) {
        if (notYetDue.isEmpty()) {
            return Long.MAX_VALUE;
        }
        Slice run = notYetDue.element().events;
        // Gaps and skipped events have no delay of their own.
        return run == null ? 0 : dueMs(run.first(), clock);
    }

    /**
     * The wall time at which an event's delay ends. The delay usually counts from the time in the id. If that time is
     * far ahead of the clock, as after the clock was set back, the delay counts from when the group first saw the event
     * ({@link FirstSeenTimes}). An adopted stream's id may hold no time, and its event is then due at once.
     */
    private long dueMs(Position id, DueClock clock) {
        return id.hasTime() ? group.firstSeen.sinceMs(id) + delayMs + clock.wallMs() - clock.nowMs(id) : 0;
    }

    // ---- taking

    /** Decides for one event after the other if the group passes it. */
    interface Gate {
        boolean admits(Chunk chunk, int index);
    }

    /** Like {@link #take}, but ends before the first event that the gate refuses, and has no other limit. */
    Passed takeWhile(Gate gate, boolean stopsAtGap) {
        // First count the events that the gate admits, and then remove that many.
        int admitted = 0;
        for (Item item : items) {
            if (item.gap != null && stopsAtGap) {
                break;
            }
            Slice run = item.events;
            for (int i = 0; run != null && i < run.count(); i++, admitted++) {
                if (!gate.admits(run.chunk(), run.from() + i)) {
                    return take(admitted, Long.MAX_VALUE, stopsAtGap);
                }
            }
        }
        // The gate refused nothing. Allow one more event than there is, so that gaps after the last one are removed
        // too.
        return take(admitted + 1, Long.MAX_VALUE, stopsAtGap);
    }

    /**
     * Removes up to {@code eventsMax} events from the front, with the gaps and skipped items before and between them.
     * Skipped items directly after the last event are removed too.
     *
     * @param bytesMax the take ends with the event that reaches this many bytes of JSON
     * @param stopsAtGap true to end before the first gap
     */
    Passed take(int eventsMax, long bytesMax, boolean stopsAtGap) {
        return take(eventsMax, bytesMax, stopsAtGap, item -> true);
    }

    /**
     * Like {@link #take(int, long, boolean)}, but removes either events or gaps, whichever come first.
     *
     * @param hasEvents true if the response has events already
     */
    Passed takeOneKind(int eventsMax, long bytesMax, boolean stopsAtGap, boolean hasEvents) {
        boolean takesEvents = hasEvents
                || items.stream().filter(item -> !item.isSkipped()).limit(1).anyMatch(item -> item.events != null);
        return take(eventsMax, bytesMax, stopsAtGap, item -> (item.events != null) == takesEvents);
    }

    private Passed take(int eventsMax, long bytesMax, boolean stopsAtGap, Predicate<Item> fits) {
        Passed passed = new Passed();
        // The fields "events" and "bytes" fall with each removed event. The take is full once one of them has fallen to
        // its value here: with 50 buffered events and an eventsMax of 20, at 30 events.
        int eventsEnd = events - eventsMax;
        long bytesEnd = bytes - bytesMax;
        Position end = firstPostponedId();
        // In an ordered group, stop once the position has reached a postponed event.
        while (!items.isEmpty() && (passed.position == null || passed.position.isBefore(end))) {
            Item item = items.element();
            // The limit of bytes never refuses the first event.
            boolean full = events <= eventsEnd || (bytes <= bytesEnd && !passed.events.isEmpty());
            // Skipped items are removed even if the take is full, so that the position moves past them.
            if (!item.isSkipped() && (full || (item.gap != null && stopsAtGap))) {
                break;
            }
            if (!item.isSkipped() && !fits.test(item)) {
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

    /**
     * Removes the first events of an item, at least one, until a limit is reached. Puts the rest of the item back.
     *
     * @param all the item's events
     * @param bytesEnd the value of {@link #bytes} at which the take is full
     */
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
