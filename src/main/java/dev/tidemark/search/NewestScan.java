package dev.tidemark.search;

import dev.tidemark.event.filter.KeyPath;
import dev.tidemark.event.filter.Sieve;
import dev.tidemark.event.filter.Skipped;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.View;
import io.vertx.core.Future;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A read that leaves out each event for which its range has a later final event with the same key.
 *
 * <p>The range is read in parts, one for each {@link KeyWindow}. Each part is an ordinary read, which reports the gaps.
 * While the index grows, the pages are empty, and only count the events that were searched.
 *
 * <p>The pages of a descending read have less and less of the range, but later events must still replace earlier ones. So
 * its continuation also names the range's end: {@code CURSOR~END}.
 */
final class NewestScan implements Reads.Scan {
    private static final char SEPARATOR = '~';

    private final KeyIndexes indexes;
    private final KeyPath path;
    private final KeyRange range;

    /** The whole read. Its {@code before} excludes the events that are appended meanwhile, if that is possible. */
    private final ReadRequest request;

    /** The position at which the next part begins. */
    private Cursor cursor;

    /** The gaps before the first event, until a page has reported them. */
    private List<Gap> firstGaps = List.of();

    /** True if no event can be left out. */
    private boolean isPlain;

    private boolean isFirstPart = true;
    /** The start of the last page that was read again with a new index. Once is enough, if damage comes and goes. */
    private @Nullable Cursor repeatedAt;

    private int members = 1;
    private @Nullable Part part;

    private record Part(@Nullable KeyIndex index, KeyWindow window, Reads.Scan scan, boolean isLast) {}

    private NewestScan(KeyIndexes indexes, KeyPath path, KeyRange range, ReadRequest request, Cursor cursor) {
        this.indexes = indexes;
        this.path = path;
        this.range = range;
        this.request = request;
        this.cursor = cursor;
    }

    /** Starts the read, which has no limit. Fails as a read without {@code newest_by} does. */
    static Future<Reads.Scan> start(Reads reads, StreamName name, NewestBy by, ReadRequest asked) {
        String before = asked.before();
        int separator = before == null || !asked.descending() ? -1 : before.indexOf(SEPARATOR);
        String end = before == null || separator < 0 ? null : before.substring(separator + 1);
        ReadRequest request = asked.unlimited()
                .endingBefore(before == null || separator < 0 ? before : before.substring(0, separator));
        KeyPath path = KeyPath.parse(by.path());
        return reads.scan(name, request)
                .compose(plain -> plain.next(1, 1)
                        .compose(first -> reads.seam(name)
                                .compose(seam -> reads.tail(name, 0, View.SEALED, 1)
                                        .map(tail -> {
                                            Generation generation =
                                                    first.cursor().generation();
                                            if (!generation.equals(seam.generation())
                                                    || !generation.equals(
                                                            tail.cursor().generation())) {
                                                throw Search.madeAnew(name);
                                            }
                                            ReadRequest.Bounds bounds = request.bounds(generation);
                                            Position through = end == null ? bounds.through() : endOf(end, generation);
                                            KeyRange range = new KeyRange(
                                                    reads,
                                                    name,
                                                    KeyRange.Version.of(name, seam),
                                                    by.path(),
                                                    KeyRange.nameable(
                                                            generation,
                                                            bounds.after().position()),
                                                    KeyRange.nameable(
                                                            generation,
                                                            Position.min(
                                                                    through,
                                                                    tail.cursor()
                                                                            .position())));
                                            by.indexes().dropOutdated(name, range.version());
                                            boolean isAllFinal = tail.complete()
                                                    && (request.view() == View.SEALED
                                                            || !seam.tail()
                                                                    .isAfter(tail.cursor()
                                                                            .position()));
                                            ReadRequest fixed = isAllFinal
                                                            && bounds.through()
                                                                    .isAfter(tail.cursor()
                                                                            .position())
                                                            && range.end().isAfter(range.after())
                                                    ? request.endingBefore(range.above(range.end())
                                                            .toString())
                                                    : request;
                                            NewestScan scan = new NewestScan(
                                                    by.indexes(),
                                                    path,
                                                    range,
                                                    fixed,
                                                    request.descending()
                                                            ? range.above(Position.min(
                                                                    bounds.through(),
                                                                    Position.max(seam.tail(), range.end())))
                                                            : bounds.after());
                                            scan.members = plain.members();
                                            scan.beginAt(first);
                                            return scan;
                                        }))));
    }

    private static Position endOf(String text, Generation generation) {
        Cursor end = Cursor.parseOrNull(text);
        if (end == null || !end.generation().equals(generation)) {
            throw Problem.badParameter(
                    "before", "not a position: 'before' ends with '" + Problem.quote(text) + "'; pass 'next' as it is");
        }
        return end.position();
    }

    /**
     * Moves a rising read to its first event. The pages that come while the index grows need a cursor, and a client can't
     * resume among removed events.
     */
    private void beginAt(ReadPage first) {
        Position event =
                first.events().isEmpty() ? Position.MAX : first.events().get(0).first();
        if (request.descending()) {
            return;
        }
        if (event.isAfter(range.end()) && (first.end() || !first.events().isEmpty())) {
            // No final event can be left out.
            isPlain = true;
            return;
        }
        Position start = first.events().isEmpty()
                ? first.cursor().position()
                : cursor.generation().lastBelow(event);
        firstGaps = first.gaps().stream()
                .flatMap(gap -> gap.to().isAfter(start) ? gap.within(Position.ZERO, start).stream() : Stream.of(gap))
                .filter(gap -> gap.from().isBefore(start))
                .toList();
        moveTo(start);
    }

    private void moveTo(Position position) {
        cursor = new Cursor(cursor.generation(), Position.max(position, cursor.position()), cursor.floors());
    }

    @Override
    public Future<ReadPage> next(int eventsMax, long bytesMax) {
        if (!firstGaps.isEmpty()) {
            ReadPage page = new ReadPage(List.of(), firstGaps, cursor, false, false, true);
            firstGaps = List.of();
            return Future.succeededFuture(page);
        }
        Part current = part;
        Future<ReadPage> page = current != null
                ? current.scan.next(eventsMax, bytesMax).map(read -> thinned(current, read))
                : Future.succeededFuture().compose(v -> nextPart(eventsMax, bytesMax));
        return page.recover(failure -> failure instanceof KeyIndexes.Dropped
                ? Future.succeededFuture(progress(Skipped.NONE))
                : Future.failedFuture(Search.retryable(range.name(), failure)));
    }

    private Future<ReadPage> nextPart(int eventsMax, long bytesMax) {
        Position last = Position.min(
                range.end(),
                KeyRange.nameable(cursor.generation(), cursor.position().previous()));
        if (isPlain || !(request.descending() ? last : range.end()).isAfter(range.after())) {
            KeyWindow all = new KeyWindow(Position.ZERO, Position.ZERO, List.of(), Spans.NONE, List.of(), path);
            return read(null, all, request, true, eventsMax, bytesMax);
        }
        KeyIndexes.Found found = request.descending()
                ? indexes.falling(range, last, path)
                : indexes.rising(isFirstPart ? range : range.startingAfter(cursor.position()), path);
        KeyWindow window = found.window();
        if (window == null) {
            return found.step().map(this::progress);
        }
        boolean isLast =
                request.descending() ? !window.after.isAfter(range.after()) : window.through.equals(range.end());
        ReadRequest rest = request.continuingOnGap();
        if (request.descending()) {
            rest = isFirstPart ? rest : rest.endingBefore(cursor.toString());
            rest = isLast ? rest : rest.startingAfter(range.afterText(window.after));
        } else {
            rest = rest.startingAfter(cursor.toString());
            rest = isLast ? rest : rest.endingBefore(range.above(window.through).toString());
        }
        return read(found.index(), window, rest, isLast, eventsMax, bytesMax);
    }

    private Future<ReadPage> read(
            @Nullable KeyIndex index,
            KeyWindow window,
            ReadRequest rest,
            boolean isLast,
            int eventsMax,
            long bytesMax) {
        return range.reads().scan(range.name(), rest, window).compose(scan -> {
            part = new Part(index, window, scan, isLast);
            return next(eventsMax, bytesMax);
        });
    }

    private ReadPage progress(Skipped searched) {
        return new ReadPage(List.of(), List.of(), cursor, false, false, true, searched);
    }

    private ReadPage thinned(Part of, ReadPage read) {
        if (of.index != null && of.window.isOutdatedBy(read)) {
            indexes.drop(of.index);
            if (!cursor.equals(repeatedAt)) {
                repeatedAt = cursor;
                part = null;
                return progress(read.skipped());
            }
        }
        isFirstPart = false;
        ReadPage page = read.keeping(new Sieve(of.window).keep(read.events()), 0);
        cursor = page.cursor();
        if (of.isLast || !page.bounded() || !page.complete()) {
            return of.isLast || !page.bounded()
                    ? page
                    : new ReadPage(page.events(), page.gaps(), cursor, true, false, false, page.skipped());
        }
        part = null;
        if (request.descending()) {
            cursor = range.above(of.window.after);
        } else {
            moveTo(of.window.through);
        }
        return new ReadPage(page.events(), page.gaps(), cursor, false, false, true, page.skipped());
    }

    @Override
    public String continuation(Cursor at) {
        return request.descending()
                ? at.toString() + SEPARATOR + new Cursor(at.generation(), range.end())
                : at.toString();
    }

    @Override
    public int members() {
        return members;
    }

    @Override
    public long keptBytes() {
        return part == null ? 0 : part.window.heapBytes() + part.scan.keptBytes();
    }
}
