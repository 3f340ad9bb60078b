package dev.tidemark.spread.merge;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.filter.Skipped;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadProblems;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.View;
import dev.tidemark.remote.ShardReads;
import dev.tidemark.runtime.MemoryUse;
import dev.tidemark.spread.MemberStates;
import dev.tidemark.spread.Spread;
import dev.tidemark.spread.SpreadPorts;
import dev.tidemark.spread.SpreadStream;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads a range of a spread stream. The read first asks all members for their newest events, and has all frontiers
 * reach the highest of these. The read is complete only if it has covered its range up to there. An unreachable member
 * is never skipped, because it may have acknowledged events.
 */
public final class SpreadRange implements Reads.Scan {
    private final SpreadStream stream;
    private final View view;
    private final @Nullable String filter;
    private final Position through;
    private final RisingMerge merge;

    /** False if there are events in the range that this read can't return. */
    private final boolean whole;

    private long limit;
    /** The events that members have left out since the last page. */
    private Skipped skipped = Skipped.NONE;

    private SpreadRange(SpreadStream stream, Cursor after, Position through, ReadRequest request, boolean whole) {
        this.stream = stream;
        view = request.view();
        filter = request.filter();
        this.through = through;
        this.whole = whole;
        limit = request.limit();
        merge = new RisingMerge(stream.spread, SpreadPosition.at(stream.spread, after));
        merge.buffers.forEach(this::endIfThrough);
    }

    /**
     * Starts a read. Fails if a member is unreachable, if the start is ahead of the stream, or if events after a cursor
     * have expired.
     */
    public static Future<Reads.Scan> start(
            SpreadStream stream, ReadRequest request, Supplier<ReadRequest.Bounds> range) {
        long holdMs = stream.ports.holdMs();
        return stream.memberStates(holdMs).compose(states -> {
            if (!states.missing().isEmpty()) {
                return Future.failedFuture(stream.unreachableProblem(states.missing()));
            }
            ReadRequest.Bounds bounds = stream.parsed(states, range);
            Future<Void> valid =
                    bounds.fromCursor() ? stream.checkReached(states, bounds.after()) : Future.succeededFuture();
            Position newest = Position.max(
                    states.newest(), bounds.fromCursor() ? bounds.after().position() : Position.ZERO);
            return valid.compose(reached -> stream.reach(states, Position.min(newest, bounds.through()), holdMs))
                    .map(reached -> scan(
                            stream,
                            request,
                            bounds,
                            reached,
                            newest,
                            states.unsure().isEmpty()))
                    .recover(failure -> SpreadPorts.is(Problem.Kind.EXPIRED, failure)
                            ? stream.earliest(states, holdMs)
                                    .compose(earliest -> Future.failedFuture(ReadProblems.gone(
                                            stream.spread.generation(), Gap.Reason.EXPIRED, earliest)))
                            : Future.failedFuture(failure));
        });
    }

    /** @param isNewest false if a member may have had a newer event than {@code newest} */
    private static Reads.Scan scan(
            SpreadStream stream,
            ReadRequest request,
            ReadRequest.Bounds bounds,
            MemberStates states,
            Position newest,
            boolean isNewest) {
        Spread spread = stream.spread;
        Position frontier = Position.min(newest, states.lowestFrontier());
        Position wanted =
                Position.min(bounds.through(), spread.windowed() && request.view() == View.SEALED ? frontier : newest);
        Position through = spread.windowed() ? wanted : Position.min(wanted, frontier);
        boolean whole = through.equals(wanted) && (isNewest || !bounds.through().isAfter(frontier));
        if (!whole && stream.ports.memory().waiting() > 0) {
            // The members are probably only busy, so a later read will be whole.
            throw stream.ports.memory().refusal(MemoryUse.READS);
        }
        Cursor after = bounds.fromEarliest() ? new Cursor(spread.generation(), states.expired()) : bounds.after();
        if (request.descending()) {
            return new FallingRange(stream, after.position(), through, frontier, request, whole);
        }
        if (bounds.fromCursor() && !request.continueOnGap()) {
            checkNotExpired(states, after, through);
        }
        if (!bounds.fromCursor() && !bounds.fromEarliest() && !after.position().isBefore(through)) {
            // No reader can have reached that time yet.
            after = new Cursor(spread.generation(), Position.min(after.position(), frontier));
            return new SpreadRange(stream, after, after.position(), request, whole);
        }
        // Provisional events come in the order of their arrival. Floors would hide those that an end by id leaves out.
        Position end = spread.windowed() && request.view() == View.LIVE ? bounds.through() : through;
        return new SpreadRange(stream, after, end, request, whole);
    }

    private static void checkNotExpired(MemberStates states, Cursor after, Position through) {
        SpreadPosition readerPosition = SpreadPosition.at(states.spread(), after);
        for (int member = 0; member < states.spread().members(); member++) {
            if (Position.min(through, states.expired(member))
                    .isAfter(readerPosition.in(member).position())) {
                throw ReadProblems.gone(states.spread().generation(), Gap.Reason.EXPIRED, states.earliest());
            }
        }
    }

    private void endIfThrough(MemberBuffer buffer) {
        buffer.atEnd |= !buffer.fetched.position().isBefore(through);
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
        return merge.keptBytes();
    }

    private Future<ReadPage> merged(int eventsMax, long bytesMax) {
        PageSize size = new PageSize((int) Math.min(eventsMax, limit), bytesMax);
        RisingMerge.Taken taken = merge.take(size, buffer -> buffer.atEnd);
        limit -= Slice.count(taken.events());
        List<MemberBuffer> wanted = merge.buffers.stream()
                .filter(buffer -> buffer.isEmpty() && !buffer.atEnd)
                .toList();
        boolean reached = wanted.isEmpty() && merge.buffers.stream().allMatch(MemberBuffer::isEmpty);
        if (reached || limit == 0 || !taken.isEmpty()) {
            return Future.succeededFuture(new ReadPage(
                    taken.events(),
                    taken.gaps(),
                    merge.cursor(),
                    reached || limit == 0,
                    reached && whole,
                    whole || !reached));
        }
        if (stream.spread.windowed() && view == View.LIVE && wanted.stream().anyMatch(buffer -> buffer.endIsUnsure)) {
            // The cursor of a member's last page may lie before its provisional events, so another page would repeat
            // them.
            return Future.succeededFuture(incompleteEnd());
        }
        PageSize part = size.among(
                (int) merge.buffers.stream().filter(buffer -> !buffer.atEnd).count());
        return stream.askAll(
                        SpreadPorts.PAGE_MS,
                        member -> wanted.contains(merge.buffers.get(member))
                                ? stream.page(
                                        member, merge.buffers.get(member).fetched, through, part, false, view, filter)
                                : null)
                .compose(pages -> acceptPages(wanted, pages)
                        ? merged(eventsMax, bytesMax)
                        : Future.succeededFuture(incompleteEnd()));
    }

    private ReadPage incompleteEnd() {
        return ReadPage.unreachable(merge.cursor());
    }

    /** Stores each page in its member's buffer. False if a member can't return anything now. */
    private boolean acceptPages(List<MemberBuffer> wanted, List<Optional<ShardReads.Page>> pages) {
        for (MemberBuffer buffer : wanted) {
            ShardReads.Page found = pages.get(buffer.member).orElse(null);
            if (found == null) {
                return false;
            }
            buffer.accept(found);
            skipped = skipped.plus(found.page().skipped());
            buffer.through = Position.min(buffer.through, through);
            endIfThrough(buffer);
            if (buffer.isEmpty() && !found.page().complete()) {
                return false;
            }
        }
        return true;
    }
}
