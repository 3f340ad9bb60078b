package dev.tidemark.spread.merge;

import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.filter.Skipped;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.View;
import dev.tidemark.remote.ShardReads;
import dev.tidemark.spread.SpreadPorts;
import dev.tidemark.spread.SpreadStream;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads a range of a spread stream from newer to older events: a merge of its members' pages. One event loop. */
final class FallingRange implements Reads.Scan {
    private final SpreadStream stream;
    private final Cursor after;
    private final Position frontier;
    private final View view;
    private final @Nullable String filter;
    private final List<Part> parts;

    /** False if the range has newer events than this read returns. */
    private final boolean whole;

    /** The lowest event returned so far; at first just above the range. */
    private Position before;

    private long limit;
    /** The events that members have left out since the last page. */
    private Skipped skipped = Skipped.NONE;

    /** One member: the rest of its last page, and the end of the next one. */
    private static final class Part {
        EventRun events = EventRun.falling(List.of());
        final Deque<Gap> gaps = new ArrayDeque<>();
        Position through;
        boolean atEnd;
        /**
         * The last gap that was queued. Each later page that begins inside that gap repeats the rest, which is ignored.
         */
        @Nullable
        Gap reported;

        Part(Position after, Position through) {
            this.through = through;
            atEnd = !through.isAfter(after);
        }

        boolean isEmpty() {
            return events.isEmpty() && gaps.isEmpty();
        }

        boolean isWanted() {
            return isEmpty() && !atEnd;
        }

        boolean gapIsNext() {
            return !gaps.isEmpty()
                    && (events.isEmpty() || !events.id().isAfter(gaps.element().to()));
        }

        Position next() {
            return gapIsNext() ? gaps.element().to() : events.id();
        }
    }

    /** @param frontier events above this position are marked as provisional */
    FallingRange(
            SpreadStream stream,
            Position after,
            Position through,
            Position frontier,
            ReadRequest request,
            boolean whole) {
        this.stream = stream;
        this.after = new Cursor(stream.spread.generation(), after);
        this.frontier = frontier;
        this.whole = whole;
        view = request.view();
        filter = request.filter();
        limit = request.limit();
        before = Position.max(after, through).next();
        parts = Stream.generate(() -> new Part(after, through))
                .limit(stream.members())
                .toList();
    }

    @Override
    public Future<ReadPage> next(int eventsMax, long bytesMax) {
        skipped = Skipped.NONE;
        return merged(eventsMax, bytesMax).map(page -> page.skipping(skipped));
    }

    @Override
    public int members() {
        return stream.members();
    }

    @Override
    public long keptBytes() {
        return parts.stream().mapToLong(part -> part.events.keptBytes()).sum();
    }

    private Future<ReadPage> merged(int eventsMax, long bytesMax) {
        PageSize size = new PageSize((int) Math.min(eventsMax, limit), bytesMax);
        if (limit == 0 || parts.stream().noneMatch(Part::isWanted)) {
            return Future.succeededFuture(take(size));
        }
        PageSize part =
                size.among((int) parts.stream().filter(one -> !one.atEnd).count());
        return stream.askAll(
                        SpreadPorts.PAGE_MS,
                        member -> parts.get(member).isWanted()
                                ? stream.page(member, after, parts.get(member).through, part, true, view, filter)
                                : null)
                .compose(pages -> acceptPages(pages)
                        ? merged(eventsMax, bytesMax)
                        : Future.succeededFuture(ReadPage.unreachable(cursor())));
    }

    /** Stores each page in its member's part. False if a member can't return its page now. */
    private boolean acceptPages(List<Optional<ShardReads.Page>> pages) {
        for (int member = 0; member < parts.size(); member++) {
            Part part = parts.get(member);
            ReadPage page = pages.get(member)
                    .map(ShardReads.Page::page)
                    .filter(ReadPage::complete)
                    .orElse(null);
            if (page != null) {
                part.events = EventRun.falling(page.events());
                skipped = skipped.plus(page.skipped());
                for (Gap gap : page.gaps().stream()
                        .sorted(Comparator.comparing(Gap::to).reversed())
                        .toList()) {
                    if (part.reported == null || !part.reported.contains(gap)) {
                        part.gaps.add(gap.of(member));
                        part.reported = gap;
                    }
                }
                part.through = page.cursor().position().previous();
                part.atEnd = page.bounded() || !part.through.isAfter(after.position());
            } else if (part.isWanted()) {
                return false;
            }
        }
        return true;
    }

    /** Takes events or gaps, never both, until a member's page is used up. */
    private ReadPage take(PageSize size) {
        List<Slice> events = new ArrayList<>();
        List<Gap> gaps = new ArrayList<>();
        long room = size.bytes();
        while (events.size() < size.events() && room > 0 && parts.stream().noneMatch(Part::isWanted)) {
            Part part = parts.stream()
                    .filter(one -> !one.isEmpty())
                    .max(Comparator.comparing(Part::next))
                    .orElse(null);
            if (part == null || !(part.gapIsNext() ? events : gaps).isEmpty()) {
                break;
            }
            if (part.gapIsNext()) {
                gaps.add(part.gaps.remove());
            } else {
                Slice event = part.events.alone();
                part.events.advance();
                events.add(event);
                room -= event.jsonBytes();
                before = event.first();
            }
        }
        limit -= events.size();
        boolean reached = parts.stream().allMatch(part -> part.isEmpty() && part.atEnd);
        Collections.reverse(events);
        return new ReadPage(marked(events), gaps, cursor(), reached || limit == 0, reached, whole);
    }

    private List<Slice> marked(List<Slice> events) {
        if (events.isEmpty() || !events.get(events.size() - 1).first().isAfter(frontier)) {
            return events;
        }
        ChunkBuilder marked = ChunkBuilder.inGivenOrder(after.generation(), events.size(), 0);
        for (Slice event : events) {
            byte[] cursor = new Cursor(after.generation(), event.first()).bytes();
            marked.addForReader(
                    event.chunk(), event.from(), cursor, event.first().isAfter(frontier));
        }
        return List.of(marked.view().slice());
    }

    private Cursor cursor() {
        return new Cursor(after.generation(), before);
    }
}
