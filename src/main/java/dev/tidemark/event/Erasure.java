package dev.tidemark.event;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The events that were erased in a stream. Each erasure has a <b>stamp</b>: its time in Unix milliseconds, made to rise strictly. Immutable.
 *
 * @param singles events above the horizon, with their stamps
 * @param proofs in a collection, the cursors in its sources that these events had. Without them, a restore would copy the events again
 * @param swept no file has the payloads of the erasures up to this stamp
 * @param sinceMs stamp of the oldest erasure that isn't swept, or an earlier one; 0 if there is none
 * @param aged the requests that a restore must honour, beside the events that only limits have removed
 * @param copies in a collection, the erasures in its sources
 */
public record Erasure(
        Horizon horizon,
        NavigableMap<Position, Long> singles,
        NavigableMap<Position, String> proofs,
        long swept,
        long sinceMs,
        Aged aged,
        ErasedCopies copies) {
    public static final Erasure NONE =
            new Erasure(new Horizon(Position.ZERO, 0, Position.ZERO, 0), new TreeMap<>(), new TreeMap<>(), 0, 0);

    private static final byte[] BLANK = "{\"erased\":true}".getBytes(StandardCharsets.US_ASCII);

    /** Erasures that were all requested. */
    public Erasure(
            Horizon horizon,
            NavigableMap<Position, Long> singles,
            NavigableMap<Position, String> proofs,
            long swept,
            long sinceMs) {
        this(horizon, singles, proofs, swept, sinceMs, Aged.noneBelow(horizon.last), ErasedCopies.NONE);
    }

    /**
     * The end of the erased old events.
     *
     * @param last the newest of them; {@link Position#ZERO} if there is none
     * @param events number of events that were ever archived up to there
     * @param next the event after them; {@link Position#ZERO} until that is known
     */
    public record Horizon(Position last, long events, Position next, long stamp) {}

    public Position through() {
        return horizon.last;
    }

    public boolean isEmpty() {
        return horizon.stamp == 0 && singles.isEmpty() && copies.isEmpty();
    }

    /** False if nothing was erased, and nobody has asked to erase pruned events. */
    public boolean needsRecord() {
        return !isEmpty() || !aged.equals(NONE.aged);
    }

    public boolean isSwept() {
        return sinceMs == 0;
    }

    /** The size that limits count: single events, their proofs, and the erasures in sources. */
    public int entries() {
        return singles.size() + proofs.size() + copies.entries();
    }

    /** No later event is erased. */
    public Position highest() {
        return Position.max(singles.isEmpty() ? through() : singles.lastKey(), copies.last());
    }

    /** True if an event is erased by its id. {@link #hides} also knows the erasures in a collection's sources. */
    public boolean covers(Position event) {
        return !event.isAfter(through()) || singles.containsKey(event);
    }

    /** True if an event is erased, by its id or in a collection's source. Its payload is {@code length} bytes of {@code source}. */
    public boolean covers(Position event, String type, byte[] source, int from, int length) {
        return covers(event) || copies.cover(event, type, source, from, length);
    }

    /** True if an event is erased, and isn't a blank yet. */
    public boolean hides(Event event) {
        return !ReservedType.isErased(event.type()) && (covers(event.id()) || isErasedCopy(event));
    }

    private boolean isErasedCopy(Event event) {
        return copies.cover(event.id(), event.type(), event.payload(), 0, event.payload().length);
    }

    /** A number other than 0 that changes whenever an event above the horizon is erased. Takes constant time. */
    public long revision() {
        return singles.isEmpty() && copies.isEmpty()
                ? 1
                : 2 * (horizon.stamp * 1_000_003 + copies.stamp() * 1_009 + singles.size());
    }

    /** The newest stamp of all. */
    public long stamp() {
        return stampIn(Position.ZERO, Position.MAX);
    }

    /** The newest stamp of the events with {@code after < id <= last}; 0 if none of them is erased. */
    public long stampIn(Position after, Position last) {
        return isEmpty() || !last.isAfter(after)
                ? 0
                : singles.subMap(after, false, last, true).values().stream()
                        .reduce(
                                Math.max(
                                        after.isBefore(through()) ? horizon.stamp : 0,
                                        after.isBefore(copies.last()) ? copies.stamp() : 0),
                                Math::max);
    }

    // ---- changes

    /** With a higher horizon, on request; this one if it has that already. */
    public Erasure raised(Position last, long events, Position next, long nowMs) {
        return raised(last, events, next, nowMs, Aged.Cause.REQUEST);
    }

    /** With a higher horizon; this one if it has that already. */
    public Erasure raised(Position last, long events, Position next, long nowMs, Aged.Cause cause) {
        long stamp = Math.max(nowMs, stamp() + 1);
        return last.isAfter(through())
                ? new Erasure(
                        new Horizon(last, events, next, stamp),
                        new TreeMap<>(singles.tailMap(last, false)),
                        new TreeMap<>(proofs.tailMap(last, false)),
                        swept,
                        isSwept() ? stamp : sinceMs,
                        aged.with(singles.headMap(last, true).keySet()).through(last, cause),
                        cause == Aged.Cause.REQUEST ? copies.above(last) : copies)
                : this;
    }

    /**
     * Records a request to erase all events up to a position, as far as they are gone already.
     *
     * @param missingThrough the stream has no event between the horizon and the lower of the two positions, and gets none
     */
    public Erasure requestedThrough(Position bound, Position missingThrough) {
        return with(aged.through(Position.min(bound, Position.max(through(), missingThrough)), Aged.Cause.REQUEST));
    }

    /** Records a request to erase one event that is pruned, or lies below the horizon. */
    public Erasure requested(Position event) {
        return with(aged.with(List.of(event)));
    }

    /** The same erasures, of which a restore may undo those of {@code event_max_age} too. */
    public Erasure withoutEventAge() {
        return with(new Aged(aged.requested(), aged.requested(), aged.singles()));
    }

    private Erasure with(Aged other) {
        return new Erasure(horizon, singles, proofs, swept, sinceMs, other, copies);
    }

    /** With a lower horizon, for a restore that brings aged events back. Requested single erasures stay. */
    public Erasure lowered(Position last, long events, Position next) {
        NavigableMap<Position, Long> all = new TreeMap<>(singles);
        aged.singles().tailSet(last, false).forEach(event -> all.put(event, horizon.stamp));
        Horizon lower = last.equals(Position.ZERO) ? NONE.horizon : new Horizon(last, events, next, horizon.stamp);
        Erasure unswept = new Erasure(lower, all, proofs, 0, stamp(), aged.below(last), copies);
        return unswept.isEmpty() ? NONE : unswept;
    }

    public Erasure with(Position event, long nowMs) {
        return event.isAfter(through()) ? with(List.of(event), nowMs) : requested(event);
    }

    /** With those of some single events that aren't erased yet; this one if there is none. */
    public Erasure with(List<Position> events, long nowMs) {
        long stamp = Math.max(nowMs, stamp() + 1);
        NavigableMap<Position, Long> more = new TreeMap<>(singles);
        events.stream().filter(event -> !covers(event)).forEach(event -> more.put(event, stamp));
        return more.size() == singles.size()
                ? this
                : new Erasure(horizon, more, proofs, swept, isSwept() ? stamp : sinceMs, aged, copies);
    }

    /** With more erasures in a collection's sources; this one if it has them all. */
    public Erasure with(ErasedCopies more, long nowMs) {
        long stamp = Math.max(nowMs, stamp() + 1);
        ErasedCopies all = copies.and(more.above(aged.requested()), stamp);
        return all.equals(copies)
                ? this
                : new Erasure(horizon, singles, proofs, swept, isSwept() ? stamp : sinceMs, aged, all);
    }

    /**
     * Forgets the sources whose erased copies are gone. All events up to there then count as requested, so that no
     * restore brings these copies back.
     */
    public Erasure withoutCopiesThrough(Position pruned) {
        Position gone = Position.max(through(), pruned);
        Position last = copies.sources().values().stream()
                .map(ErasedCopies.Source::lastCopy)
                .filter(copy -> !copy.isAfter(gone))
                .reduce(Position.ZERO, Position::max);
        return new Erasure(
                horizon, singles, proofs, swept, sinceMs, aged.through(last, Aged.Cause.REQUEST), copies.above(last));
    }

    public Erasure withProof(Position copy, String cursor) {
        if (!singles.containsKey(copy)) {
            return this;
        }
        NavigableMap<Position, String> more = new TreeMap<>(proofs);
        more.put(copy, cursor);
        return new Erasure(horizon, singles, more, swept, sinceMs, aged, copies);
    }

    /** Records the event after a horizon, unless the horizon has moved. */
    public Erasure followedBy(Position last, Position next) {
        return last.equals(through())
                ? new Erasure(
                        new Horizon(last, horizon.events, next, horizon.stamp),
                        singles,
                        proofs,
                        swept,
                        sinceMs,
                        aged,
                        copies)
                : this;
    }

    /** True if the horizon may lie in a range whose events were missing when it was set. */
    public boolean mayEndInGap() {
        return horizon.stamp > 0 && horizon.next.equals(EventId.firstAbove(through()));
    }

    /** With a new stamp if the horizon is still there, and has more events below it than it has counted. */
    public Erasure recounted(Position last, long events, long nowMs) {
        long stamp = Math.max(nowMs, stamp() + 1);
        return last.equals(through()) && events > horizon.events
                ? new Erasure(
                        new Horizon(last, events, horizon.next, stamp),
                        singles,
                        proofs,
                        swept,
                        isSwept() ? stamp : sinceMs,
                        aged,
                        copies)
                : this;
    }

    /** The same erasures with a new stamp, so that all are swept again. */
    public Erasure restamped(long nowMs) {
        long stamp = Math.max(nowMs, stamp() + 1);
        NavigableMap<Position, Long> all = new TreeMap<>(singles);
        all.replaceAll((event, old) -> stamp);
        return new Erasure(
                horizon.stamp == 0 ? horizon : new Horizon(horizon.last, horizon.events, horizon.next, stamp),
                all,
                proofs,
                swept,
                isSwept() ? stamp : sinceMs,
                aged,
                ErasedCopies.of(copies.sources(), stamp));
    }

    /** @param beganMs time at which the sweep took the erasures up to that stamp */
    public Erasure sweptThrough(long stamp, long beganMs) {
        return new Erasure(horizon, singles, proofs, stamp, stamp() > stamp ? beganMs : 0, aged, copies);
    }

    /** The erasures of two members of a spread stream, as those of one stream that is still to be swept. */
    public Erasure and(Erasure other) {
        if (isEmpty() && other.isEmpty()) {
            return NONE;
        }
        Position last = Position.max(through(), other.through());
        NavigableMap<Position, Long> both = new TreeMap<>(singles.tailMap(last, false));
        both.putAll(other.singles.tailMap(last, false));
        return new Erasure(
                new Horizon(
                        last,
                        horizon.events + other.horizon.events,
                        Position.ZERO,
                        Math.max(horizon.stamp, other.horizon.stamp)),
                both,
                NONE.proofs,
                0,
                Math.max(stamp(), other.stamp()),
                Aged.noneBelow(last),
                copies.and(other.copies, Math.max(copies.stamp(), other.copies.stamp())));
    }

    /**
     * Repeats the requested erasures of another record of the same stream; equal to this one if it has them all. They get a
     * new stamp, because sweeps since then have left their payloads. A horizon that only limits have raised isn't
     * repeated, because a restore may have lowered it on purpose.
     */
    public Erasure withRequestsOf(Erasure other, long nowMs) {
        long laterMs = Math.max(nowMs, other.stamp() + 1);
        Erasure old = other.aged.requested().isAfter(through())
                ? raised(other.through(), other.horizon.events, other.horizon.next, laterMs, Aged.Cause.ARCHIVE_MAX_AGE)
                : this;
        Aged requests = old.aged.through(other.aged.requested(), Aged.Cause.REQUEST);
        NavigableSet<Position> lacking = new TreeSet<>(other.singles.keySet());
        lacking.addAll(other.aged.singles());
        lacking.removeIf(event -> !event.isAfter(requests.requested())
                || requests.singles().contains(event)
                || old.singles.containsKey(event));

        long stamp = Math.max(laterMs, old.stamp() + 1);
        NavigableMap<Position, Long> blanks = new TreeMap<>(old.singles);
        NavigableMap<Position, String> cursors = new TreeMap<>(old.proofs);
        for (Position event : lacking.tailSet(old.through(), false)) {
            blanks.put(event, stamp);
            cursors.compute(event, (same, none) -> other.proofs.get(event));
        }
        long since = old.isSwept() && blanks.size() > old.singles.size() ? stamp : old.sinceMs;
        return new Erasure(
                        old.horizon,
                        blanks,
                        cursors,
                        swept,
                        since,
                        requests.with(lacking.headSet(old.through(), true)),
                        old.copies)
                .with(other.copies, laterMs);
    }

    /** True if {@link #withRequestsOf} would change anything. */
    public boolean lacksRequestsOf(Erasure other) {
        return !withRequestsOf(other, 0).equals(this);
    }

    // ---- events

    /** The event, or its <b>blank</b>: the same without its payload. */
    public Event apply(Event event) {
        boolean isCovered = covers(event.id());
        return isCovered || isErasedCopy(event)
                ? new Event(
                        event.id(),
                        event.entry(),
                        event.ordinal(),
                        event.time(),
                        event.late(),
                        ReservedType.ERASED,
                        event.extras(),
                        isCovered ? BLANK : CopyHead.blankOf(event.payload()))
                : event;
    }

    /** Events in any order, with blanks for the erased ones. Each keeps its cursor. The same list if none is erased. */
    public List<Slice> forReader(List<Slice> events) {
        if (isEmpty()) {
            return events;
        }
        List<Slice> shown = new ArrayList<>();
        boolean hasBlank = false;
        for (Slice slice : events) {
            Chunk chunk = slice.chunk();
            int from = slice.from();
            for (int i = from; i < slice.to(); i++) {
                if (covers(
                        chunk.position(i),
                        chunk.type(i),
                        chunk.slab(),
                        chunk.payloadStart(i),
                        chunk.payloadLength(i))) {
                    shown.add(new Slice(chunk, from, i));
                    shown.add(blank(chunk, i));
                    from = i + 1;
                    hasBlank = true;
                }
            }
            shown.add(new Slice(chunk, from, slice.to()));
        }
        return hasBlank ? shown.stream().filter(slice -> !slice.isEmpty()).toList() : events;
    }

    private Slice blank(Chunk chunk, int i) {
        ChunkBuilder given = ChunkBuilder.inGivenOrder(chunk.generation(), 1, 512);
        given.addForReader(
                copy(new Slice(chunk, i, i + 1)).chunk(), 0, chunk.cursor(i).bytes(), chunk.provisional(i));
        return given.seal().slice();
    }

    /** Rising events for an archive. If any is erased, all are copies, so that no compressed block comes along. */
    public List<Slice> forArchive(List<Slice> events) {
        return events.isEmpty()
                        || isEmpty()
                        || stampIn(
                                        events.get(0).first().previous(),
                                        events.get(events.size() - 1).last())
                                == 0
                ? events
                : events.stream().map(this::copy).toList();
    }

    private Slice copy(Slice slice) {
        Chunk chunk = slice.chunk();
        ChunkBuilder copy = new ChunkBuilder(chunk.generation(), chunk.stripe(slice.from()), slice.count(), 512);
        for (int i = slice.from(); i < slice.to(); i++) {
            copy.add(chunk.stripe(i), apply(chunk.event(i)));
        }
        return copy.seal().slice();
    }
}
