package dev.tidemark.group.delivery;

import dev.tidemark.event.chunk.Pinned;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.group.GroupStream;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.Reads;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.Lease;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Reads events by their ids, and holds the result. One event loop.
 *
 * <p>A stream can only be read in ranges. So a fetch starts a range read, a <i>scan</i>, just before the lowest wanted
 * id, and picks all wanted events from the page. An id that the scan goes past without finding it is <i>gone</i>. The
 * fetch then starts a new scan at the lowest id that remains. So ids that lie close together share a page.
 */
final class Fetch {

    private static final int PAGE_EVENTS_MIN = 32;

    /** The events that were found, each in a slice of its own. */
    final Map<Position, Slice> events = new HashMap<>();

    /** The ids that the stream doesn't have, each with the reason. */
    final NavigableMap<Position, Gap.Reason> gone = new TreeMap<>();

    /** The ids of the blanks that were found. They are collected even if no events are kept. */
    private final Set<Position> blanks = new TreeSet<>();

    private final GroupStream source;
    private final EventLoop loop;

    /** The ids that are neither found nor known to be gone yet. */
    private final NavigableSet<Position> wanted;

    private final Promise<Fetch> done = Promise.promise();
    private final ClientMemory memory;
    /** The memory lease for the next page and the events so far. Null if no events are kept. */
    private final @Nullable Lease room;

    private long bytesLeft;

    /** True if the reads must leave an idle stream idle. */
    private boolean quiet;

    private Fetch(JournaledGroups journaled, Collection<Position> ids, long bytesMax, @Nullable Lease room) {
        source = journaled.source;
        loop = journaled.ports.loop();
        memory = journaled.ports.memory();
        this.room = room;
        wanted = new TreeSet<>(ids);
        bytesLeft = bytesMax;
    }

    /**
     * Reads the events with these ids. Stops after the event that reaches {@code bytesMax}, or sooner if memory is
     * short, so the highest ids may be neither found nor gone. Fails if a part of the stream is unreachable.
     *
     * @param room a lease that has the size of a page, and grows with the events
     */
    static Future<Fetch> of(JournaledGroups journaled, Collection<Position> ids, long bytesMax, Lease room) {
        return new Fetch(journaled, ids, bytesMax, room).run();
    }

    /** Like {@link #of}, but reads at most a page's worth of bytes, and leaves an idle stream idle. */
    static Future<Fetch> quietly(JournaledGroups journaled, Collection<Position> ids, Lease room) {
        Fetch fetch = new Fetch(journaled, ids, ReadAhead.PAGE_BYTES, room);
        fetch.quiet = true;
        return fetch.run();
    }

    /** Finds the ids that the stream doesn't have. */
    static Future<Set<Position>> goneAmong(JournaledGroups journaled, Collection<Position> ids) {
        return new Fetch(journaled, ids, Long.MAX_VALUE, null).run().map(found -> found.gone.keySet());
    }

    /** Finds the ids whose events are erased. */
    static Future<Set<Position>> blanksAmong(JournaledGroups journaled, Collection<Position> ids) {
        return new Fetch(journaled, ids, Long.MAX_VALUE, null).run().map(found -> found.blanks);
    }

    private Future<Fetch> run() {
        seek();
        return done.future();
    }

    /** Keeps the found events, compacted so that they don't hold the rest of their page in memory. */
    private void keep(List<Slice> found) {
        found.stream().filter(event -> ReadAhead.isBlank(event, 0)).forEach(blank -> blanks.add(blank.first()));
        if (room != null) {
            List<Slice> kept = Pinned.compact(found);
            kept.forEach(event -> events.put(event.first(), event));
            room.hold(room.bytes() + Pinned.bytes(kept));
        }
    }

    /** Starts a scan just before the lowest wanted id, or ends the fetch. */
    private void seek() {
        // Stop early only with at least one event, so that the caller always makes progress.
        if (wanted.isEmpty() || (!events.isEmpty() && (bytesLeft <= 0 || !memory.hasSpare()))) {
            done.complete(this);
        } else {
            Position before = source.id().generation().lastBelow(wanted.first());
            (quiet ? source.readWithoutWaking(before).map(Reads.Glance::scan) : source.above(before))
                    .onComplete(this::next, done::fail);
        }
    }

    private void next(Reads.Scan scan) {
        Pages.next(source, scan, Math.max(PAGE_EVENTS_MIN, wanted.size()), ReadAhead.PAGE_BYTES)
                .onComplete(page -> read(scan, page), done::fail);
    }

    /** Takes the wanted events from a page, records the wanted ids that it lacks as gone, and goes on. */
    private void read(Reads.Scan scan, ReadPage page) {
        int before = wanted.size();
        List<Slice> found = new ArrayList<>();
        for (Slice slice : page.events()) {
            for (int i = slice.from();
                    i < slice.to() && (bytesLeft > 0 || (events.isEmpty() && found.isEmpty()));
                    i++) {
                Position id = slice.chunk().position(i);
                if (page.complete()) {
                    markGoneThrough(id.previous(), page);
                }
                // Accept only the lowest wanted id. An incomplete page may lack events that are merely unreachable, so
                // lower ids then stay wanted. Callers rely on the result covering the lowest ids without an omission.
                if (!wanted.isEmpty() && wanted.first().equals(id) && wanted.remove(id)) {
                    found.add(new Slice(slice.chunk(), i, i + 1));
                    bytesLeft -= slice.chunk().jsonLength(i);
                }
            }
        }
        keep(found);
        // Wanted ids after the page's last event are gone too: up to its cursor, or all of them if the page ends the
        // stream. That doesn't hold if the limit of bytes has stopped the loop above.
        if (page.complete() && (bytesLeft > 0 || events.isEmpty())) {
            markGoneThrough(page.bounded() ? Position.MAX : page.cursor().position(), page);
        }
        if (wanted.size() < before) {
            // Start a new scan, because the next wanted event may be far ahead.
            if (wanted.isEmpty()) {
                seek();
            } else {
                loop.postSlice(this::seek);
            }
        } else if (page.end() || !page.complete()) {
            // No id was decided, and nothing more can be read.
            done.fail(Pages.unreachable(source));
        } else {
            loop.postSlice(() -> next(scan));
        }
    }

    /** Records the wanted ids up to a position as gone, because the read has come that far without finding them. */
    private void markGoneThrough(Position through, ReadPage page) {
        while (!wanted.isEmpty() && !wanted.first().isAfter(through)) {
            Position id = Objects.requireNonNull(wanted.pollFirst());
            gone.put(
                    id,
                    page.gaps().stream()
                            .filter(gap -> id.isAfter(gap.from()) && !id.isAfter(gap.to()))
                            .map(Gap::reason)
                            .findFirst()
                            .orElse(Gap.Reason.LOST));
        }
    }
}
