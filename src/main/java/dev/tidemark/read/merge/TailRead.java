package dev.tidemark.read.merge;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Pinned;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.read.ReadMetrics.Origin;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.View;
import dev.tidemark.stream.StreamSnapshot;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/**
 * Reads the newest N events of a stream, as one snapshot shows them. Stateless.
 *
 * <ol>
 *   <li>{@link #inMemory} takes the newest events from the snapshot. Usually these are enough.
 *   <li>Otherwise {@link #below} adds older events from the live log or the archive. Memory has all events above its
 *       <i>floor</i>, so the older ones are read downwards from there.
 *   <li>{@link #toAnswer} hides erased events, and cuts the tail to its limit of bytes.
 * </ol>
 *
 * <p>The tail is <i>incomplete</i> if it may lack one of the N events: a source was unreachable, a loss lies among the
 * events, or the limit of bytes has cut the tail.
 *
 * <p>Events above the frontier are <i>provisional</i>, because a late event may still be sorted before them. A request
 * for the sealed view leaves them out. A cursor after provisional events has an <i>arrival floor</i> for each stripe:
 * the entry id up to which the reader has everything that arrived.
 */
public final class TailRead {
    /** Size of the pages that are read from live log and archive. Memory is reserved for each. */
    public static final int PAGE_BYTES = 1 << 20;

    private TailRead() {}

    /**
     * The part of a tail that memory has at one moment.
     *
     * @param settled the newest final events: as many as are wanted, or all above the floor
     * @param provisional the events above the frontier, each in a slice of its own; empty in the sealed view
     * @param end the position of a reader that has all of them
     * @param floor the position above which memory has all events
     */
    record InMemory(List<Slice> settled, List<Slice> provisional, ReaderPosition end, Position floor) {}

    /** Reads the newest min(n, available) events. If some of them can't be read, the result is incomplete. */
    public static Future<TailAnswer> read(StreamSource source, int n, View view, long bytesMax) {
        if (source.isDeleted()) {
            return Future.failedFuture(source.deleted());
        }
        StreamSnapshot snapshot = source.snapshot();
        if (snapshot.isOpen()) {
            return toTail(source, snapshot, inMemory(source, snapshot, n, view), n, bytesMax, /* complete= */ true);
        }
        return source.open()
                .compose(opened -> opened ? read(source, n, view, bytesMax) : archived(source, n, bytesMax));
    }

    /** Reads the newest events of the archive, as a fallback while the live log is unreachable. */
    private static Future<TailAnswer> archived(StreamSource source, int n, long bytesMax) {
        Cursor cursor = source.cursor(source.watermark());
        return readOlder(
                        source,
                        new ReverseRead(source, Position.MAX, Position.ZERO, true),
                        List.of(),
                        n,
                        bytesMax,
                        false)
                .map(withOlder -> toAnswer(source, withOlder.events(), false, cursor, bytesMax));
    }

    private static InMemory inMemory(StreamSource source, StreamSnapshot snapshot, int n, View view) {
        List<Slice> provisional = view == View.SEALED ? List.of() : snapshot.provisional();
        int taken = Math.min(n, provisional.size());
        return new InMemory(
                // Leave out events that retention has removed from the archive, although memory still has them.
                Slice.after(
                        snapshot.newest(n - taken), source.earliestArchived().previous()),
                provisional.subList(provisional.size() - taken, provisional.size()),
                new ReaderPosition(snapshot.end(), provisional.isEmpty() ? List.of() : snapshot.arrived()),
                snapshot.floor());
    }

    /**
     * Builds the tail from the events in memory, and reads older ones if these aren't enough.
     *
     * @param complete false if {@code inMemory} may already lack events
     */
    static Future<TailAnswer> toTail(
            StreamSource source, StreamSnapshot snapshot, InMemory inMemory, int n, long bytesMax, boolean complete) {
        List<Slice> events = inMemory.settled;
        if (!inMemory.provisional.isEmpty()) {
            long copiedBytes = Slice.jsonBytes(inMemory.provisional);
            source.reserve(copiedBytes > TailAnswer.SMALL_BYTES_MAX ? copiedBytes : 0);
            events = new ArrayList<>(inMemory.settled);
            // marked() copies the provisional events, flags them, and gives each a cursor.
            events.addAll(inMemory.end.marked(source.generation(), inMemory.provisional));
        }
        Cursor cursor = inMemory.end.cursor(source.generation());
        int held = Slice.count(events);
        source.countRead(Origin.MEMORY, held);
        int missing = n - held;
        // "joins" is false if events may be missing between those from memory and the older ones. That can happen with
        // several stripes, where memory's floor may lie above the frontier. For example, take the frontier at 100 and
        // the floor at 120. Older events are read only up to 100, and provisional ones come only from above 120. The
        // tail then lacks the events in between.
        // No such hole matters if memory had enough events, or if the tail has no provisional events, and so no arrival
        // floors.
        boolean joins = missing == 0
                || !inMemory.floor.isAfter(inMemory.end.through())
                || inMemory.end.floors().isEmpty();
        boolean whole = complete && joins;
        if (missing == 0 || holdsAll(source, inMemory)) {
            return Future.succeededFuture(
                    toAnswer(source, events, whole && hasNoGap(source, snapshot, events, n), cursor, bytesMax));
        }
        // The exclusive upper bound of the older events: just above memory's floor, or above the frontier if that is
        // lower.
        Position before = Position.min(inMemory.floor, inMemory.end.through()).next();
        return below(source, before, events, missing, bytesMax - Slice.jsonBytes(events), whole)
                .map(withOlder -> toAnswer(
                        source,
                        withOlder.events,
                        withOlder.complete && hasNoGap(source, snapshot, withOlder.events, n),
                        cursor,
                        bytesMax));
    }

    /**
     * Adds the events below memory. First tries {@link LiveTail}, a shortcut that reads them from the live log alone.
     * If the shortcut returns nothing, a falling read over all sources follows.
     *
     * @param before the exclusive upper bound of the older events
     * @param newer the events from memory
     * @param complete false if the tail is already known to be incomplete
     */
    private static Future<WithOlder> below(
            StreamSource source, Position before, List<Slice> newer, int wanted, long bytesRoom, boolean complete) {
        return source.liveTail(before.previous(), wanted).compose(older -> {
            if (older.isEmpty()) {
                return readOlder(
                        source,
                        new ReverseRead(source, before, Position.ZERO, true),
                        newer,
                        wanted,
                        bytesRoom,
                        complete);
            }
            source.countRead(Origin.LIVE, Slice.count(older));
            return Future.succeededFuture(
                    new WithOlder(Stream.concat(older.stream(), newer.stream()).toList(), complete));
        });
    }

    /** True if the stream has no older events than those in {@code inMemory}. */
    private static boolean holdsAll(StreamSource source, InMemory inMemory) {
        // Either everything below memory is erased or never existed. Or memory begins with the archive's oldest event,
        // and the archive has lost nothing that could be older.
        return !inMemory.floor.isAfter(source.horizon())
                || (!inMemory.settled.isEmpty()
                        && inMemory.settled.get(0).first().equals(source.earliestArchived())
                        && !source.archiveHasLosses());
    }

    /** True if no known loss lies among the newest {@code n} events, or before them if there are fewer. */
    private static boolean hasNoGap(StreamSource source, StreamSnapshot snapshot, List<Slice> events, int n) {
        return n == 0
                || snapshot.gaps(
                                Slice.count(events) < n
                                        ? source.horizon()
                                        : events.get(0).first(),
                                Position.MAX)
                        .isEmpty();
    }

    /** The newest events, including those found below memory. */
    record WithOlder(List<Slice> events, boolean complete) {}

    /**
     * Puts up to {@code wanted} older events from a falling read before the {@code newer} ones. If storage fails after
     * some events were found, returns those as an incomplete tail.
     *
     * @param bytesRoom the bytes of JSON that the older events may take
     * @param complete false if the tail is already known to be incomplete
     */
    static Future<WithOlder> readOlder(
            StreamSource source, ReverseRead read, List<Slice> newer, int wanted, long bytesRoom, boolean complete) {
        if (bytesRoom <= 0) {
            return Future.succeededFuture(new WithOlder(newer, false));
        }
        // Reserve memory for the buffers that the events so far keep alive, and for one more page.
        source.reserve(Pinned.bytes(newer) + source.memory().pageBytes(PAGE_BYTES));
        return read.next(wanted, Math.min(bytesRoom, PAGE_BYTES))
                .compose(page -> {
                    // Retention may remove older events while they are read. The tail then begins after the expired
                    // events, so that it has no hole, and the read stops. Such a shorter tail is still complete.
                    Position expired = page.gaps().stream()
                            .filter(gap -> gap.reason() == Gap.Reason.EXPIRED)
                            .map(Gap::to)
                            .reduce(Position.ZERO, Position::max);
                    List<Slice> kept = Slice.after(page.events(), expired);
                    // If more pages may follow, copy the events, so that they don't keep the page's larger buffer
                    // alive.
                    List<Slice> events = new ArrayList<>(page.count() < wanted ? Pinned.compact(kept) : kept);
                    events.addAll(newer);
                    boolean whole = complete && page.complete() && isWhole(page.gaps());
                    int missing = wanted - page.count();
                    if (missing == 0 || page.end() != MergePage.End.MORE || expired.isAfter(Position.ZERO)) {
                        return Future.succeededFuture(new WithOlder(events, whole));
                    }
                    return readOlder(source, read, events, missing, bytesRoom - Slice.jsonBytes(page.events()), whole);
                })
                .recover(failure -> newer.isEmpty() || !isOfStorage(failure)
                        ? Future.failedFuture(failure)
                        : Future.succeededFuture(new WithOlder(newer, false)));
    }

    /** True if the gaps are only expired events, which a tail isn't expected to have. */
    private static boolean isWhole(List<Gap> gaps) {
        return gaps.stream().allMatch(gap -> gap.reason() == Gap.Reason.EXPIRED);
    }

    private static boolean isOfStorage(Throwable failure) {
        return failure instanceof Problem problem
                && (problem.kind() == Problem.Kind.UNAVAILABLE || problem.kind() == Problem.Kind.DAMAGED);
    }

    /** Builds the result: applies erasures, and drops the oldest events if they exceed {@code bytesMax}. */
    static TailAnswer toAnswer(StreamSource source, List<Slice> found, boolean complete, Cursor cursor, long bytesMax) {
        // A tail begins after the events that have expired, and so needs no gap for them.
        List<Slice> events = VisibleEvents.of(source, found, List.of(), false).events();
        List<Slice> fitting = fitting(events, bytesMax);
        if (spannedBytes(fitting) > TailAnswer.SMALL_BYTES_MAX) {
            source.reserve(Pinned.bytes(fitting));
        }
        if (!fitting.isEmpty()) {
            source.requireLease();
        }
        return new TailAnswer(source.stream().id(), fitting, complete && fitting == events, 0, cursor);
    }

    /** Returns the newest events that fit into {@code bytesMax}; the same list if all do. */
    private static List<Slice> fitting(List<Slice> events, long bytesMax) {
        if (spannedBytes(events) <= bytesMax || Slice.jsonBytes(events) <= bytesMax) {
            return events;
        }
        List<Slice> fitting = new ArrayList<>();
        long room = bytesMax;
        for (int s = events.size() - 1; s >= 0 && room > 0; s--) {
            Slice slice = events.get(s);
            int from = slice.to();
            while (from > slice.from() && slice.chunk().jsonLength(from - 1) <= room) {
                from--;
                room -= slice.chunk().jsonLength(from);
            }
            if (from < slice.to()) {
                fitting.add(new Slice(slice.chunk(), from, slice.to()));
            }
            // Stop at the first event that doesn't fit. A smaller, older one would leave a hole in the tail.
            room = from > slice.from() ? 0 : room;
        }
        Collections.reverse(fitting);
        return fitting;
    }

    /** An upper bound of {@link Slice#jsonBytes(List)}, without looking at every event. */
    private static long spannedBytes(List<Slice> slices) {
        long bytes = 0;
        for (Slice slice : slices) {
            Chunk chunk = slice.chunk();
            int last = slice.to() - 1;
            bytes += chunk.jsonStart(last) + chunk.jsonLength(last) - chunk.jsonStart(slice.from());
        }
        return bytes;
    }
}
