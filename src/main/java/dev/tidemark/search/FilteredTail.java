package dev.tidemark.search;

import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.chunk.Pinned;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.filter.Key;
import dev.tidemark.event.filter.KeyPath;
import dev.tidemark.event.filter.Skipped;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.View;
import dev.tidemark.runtime.Lease;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds the newest events that match, in three steps. A tail of no events returns a position up to which order is
 * final. A rising read from there returns the matches above, and the cursor after all events that it has searched. A
 * falling read finds the rest below. So a reader that continues from the cursor neither misses an event nor gets one
 * again, whatever arrives meanwhile.
 */
final class FilteredTail {
    private final Search search;
    private final int n;
    private final View view;
    private final long bytesMax;

    /** The newest matches so far, each in a slice of its own. */
    private final NavigableMap<Position, Slice> found = new TreeMap<>();

    /** With {@code newest_by}, the place of each key in {@link #found}. The two reads may both have a key. */
    private final Map<Key, Position> places = new HashMap<>();

    private final @Nullable KeyPath keys;
    private final List<Gap> gaps = new ArrayList<>();
    private final OlderMatches older = new OlderMatches();
    private final Lease room;
    /** Heap of the pages with matches. */
    private long keptBytes;

    private long foundBytes;
    /** True if fewer than {@code n} matches are kept, because the response would be too large. */
    private boolean full;

    private long searchedEvents;
    private long incomparable;
    private long searchedBytes;
    private boolean complete = true;

    FilteredTail(Search search, int n, View view, long bytesMax, Lease room) {
        this.room = room;
        this.search = search;
        this.n = n;
        this.view = view;
        this.bytesMax = bytesMax;
        keys = search.keys().orElse(null);
    }

    Future<FoundTail> read() {
        return search.reads().tail(search.name(), 0, view, bytesMax).compose(end -> {
            if (n == 0) {
                return Future.succeededFuture(new FoundTail(end, List.of(), null, 0, 0, older, null));
            }
            complete = end.complete();
            Cursor settled = new Cursor(end.cursor().generation(), end.cursor().position());
            ReadRequest above = ReadRequest.all(view).startingAfter(settled.toString());
            return pages(above).compose(top -> below(settled).map(next -> buildResult(end, top.cursor(), next)));
        });
    }

    /**
     * Searches the final events, from newer to older. Returns the cursor at which the search has stopped early; null if
     * it hasn't.
     */
    private Future<@Nullable Cursor> below(Cursor settled) {
        Generation generation = settled.generation();
        if (full) {
            return Future.succeededFuture(new Cursor(generation, found.firstKey()));
        }
        if (found.size() == n || settled.position().equals(Position.ZERO)) {
            return Future.succeededFuture();
        }
        String before = new Cursor(generation, settled.position().next()).toString();
        return pages(ReadRequest.newest(keys == null ? n - found.size() : n, view)
                        .endingBefore(before))
                .map(last -> full
                        ? new Cursor(generation, found.firstKey())
                        : found.size() == n || last.bounded() ? null : last.cursor());
    }

    /** Processes all pages of a read, and returns the last one. */
    private Future<ReadPage> pages(ReadRequest request) {
        Promise<ReadPage> last = Promise.promise();
        search.scan(request)
                .recover(failure -> Future.failedFuture(Search.retryable(search.name(), failure)))
                .onSuccess(scan -> pull(scan, request.descending(), last))
                .onFailure(last::fail);
        return last.future();
    }

    /** @param descending false for the events that aren't final: all must be seen, because they come in any order */
    private void pull(Reads.Scan scan, boolean descending, Promise<ReadPage> last) {
        if (!search.client().isConnected()) {
            last.fail(new Problem(Problem.Kind.UNAVAILABLE, "the client of the search has gone"));
            return;
        }
        Future.succeededFuture()
                .compose(begun -> {
                    room.need(keptBytes + search.memory().pageBytes(Search.SLICE_BYTES, scan.members()));
                    return scan.next(
                            Search.SLICE_EVENTS,
                            descending
                                    ? Math.max(
                                            Math.min(bytesMax - searchedBytes, Search.SLICE_BYTES / 16),
                                            (bytesMax - searchedBytes) / Skipped.DISCOUNT)
                                    : Search.SLICE_BYTES);
                })
                .onFailure(last::fail)
                .onSuccess(page -> search.client().later(() -> {
                    take(page);
                    if (page.end() || (descending && (full || searchedBytes >= bytesMax))) {
                        last.complete(page);
                    } else {
                        pull(scan, descending, last);
                    }
                }));
    }

    private void take(ReadPage page) {
        complete &= page.complete();
        gaps.addAll(page.gaps());
        searchedEvents += Slice.count(page.events()) + page.skipped().events();
        incomparable += page.skipped().incomparable();
        // The result of newest_by mustn't depend on whether its index had to be built.
        searchedBytes += keys == null ? page.searchedBytes() : 0;
        // Events that aren't final come in any order, so each is a slice of its own.
        List<Slice> matches = new ArrayList<>();
        for (Slice slice : page.events()) {
            for (int i = slice.from(); i < slice.to(); i++) {
                matches.add(new Slice(slice.chunk(), i, i + 1));
            }
        }
        matches.sort(Comparator.comparing(Slice::first));
        Pinned.compact(matches).forEach(this::add);
        keptBytes = matches.isEmpty() ? keptBytes : Pinned.bytes(List.copyOf(found.values()));
    }

    private void add(Slice event) {
        if (full && event.first().isBefore(found.firstKey())) {
            older.add(event.chunk(), event.from());
            return;
        }
        if (!takesPlaceOfKey(event)) {
            return;
        }
        found.put(event.first(), event);
        foundBytes += event.jsonBytes();
        while (found.size() > n || (foundBytes > bytesMax && found.size() > 1)) {
            full = true;
            Slice dropped = found.pollFirstEntry().getValue();
            foundBytes -= dropped.jsonBytes();
            older.add(dropped.chunk(), dropped.from());
            places.remove(keyOf(dropped));
        }
        full &= found.size() < n;
    }

    /** Removes an older match with the same key. Returns false if there is a newer one. */
    private boolean takesPlaceOfKey(Slice event) {
        Key key = keyOf(event);
        Position other = key == null ? null : places.get(key);
        if (other != null && other.isAfter(event.first())) {
            return false;
        }
        if (other != null) {
            foundBytes -= Objects.requireNonNull(found.remove(other)).jsonBytes();
        }
        if (key != null) {
            places.put(key, event.first());
        }
        return true;
    }

    private @Nullable Key keyOf(Slice event) {
        return keys == null ? null : keys.exactKey(event.chunk(), event.from());
    }

    private FoundTail buildResult(TailAnswer end, Cursor cursor, @Nullable Cursor next) {
        // Gaps below the oldest match hide none of the newest, once there are enough.
        Position lowest = found.size() == n || full ? found.firstKey().previous() : Position.ZERO;
        List<Gap> met = gaps.stream()
                .filter(gap -> gap.to().isAfter(lowest) || !gap.from().isBefore(lowest))
                .sorted(Comparator.comparing(Gap::from))
                .toList();
        boolean whole = complete && next == null && met.isEmpty();
        return new FoundTail(
                new TailAnswer(
                        end.stream(),
                        withCursors(cursor, end.cursor().position()),
                        whole,
                        end.behind(),
                        cursor,
                        end.seam()),
                met,
                // A client that continued from there would consider the result complete, or get a key again.
                complete && search.newestBy() == null ? next : null,
                searchedEvents,
                incomparable,
                older,
                null);
    }

    /**
     * The matches in the order of their ids. The cursors of the rising read follow the order of arrival, so they are
     * replaced. A cursor that can't name its event's position names a lower one: a reader that continues there gets
     * some events again, and misses none.
     */
    private List<Slice> withCursors(Cursor end, Position settled) {
        List<Slice> events = new ArrayList<>(found.headMap(settled, true).values());
        ChunkBuilder above = ChunkBuilder.inGivenOrder(end.generation(), 0, 0);
        found.tailMap(settled, false).forEach((id, event) -> {
            Cursor cursor = new Cursor(end.generation(), Position.min(id, end.position()));
            above.addForReader(event.chunk(), event.from(), cursor.bytes(), id.isAfter(end.position()));
        });
        if (!above.isEmpty()) {
            events.add(above.view().slice());
        }
        return events;
    }
}
