package dev.tidemark.spread;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.read.Reads;
import dev.tidemark.read.Seam;
import dev.tidemark.read.View;
import dev.tidemark.spread.merge.EventRun;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;

/** Reads the ids of a member's newest events, on the member's node. See {@link MemberCalls#keys}. */
record MemberKeys(Reads reads, StreamId stream, MemberCalls.MemberState before, int n, Position top, long bytesMax) {
    /** @param asked number of events to read; may exceed {@code n}, because some may lie above the top */
    Future<MemberCalls.Keys> read(int asked) {
        boolean live = top.equals(Position.MAX);
        return reads.tail(stream.name(), asked, live ? View.LIVE : View.SEALED, bytesMax)
                .compose(tail -> {
                    if (!tail.stream().equals(stream)) {
                        return Future.failedFuture(Problem.noStream(stream.name()));
                    }
                    List<Slice> below = Slice.through(tail.events(), top);
                    if (Slice.count(below) < n && Slice.count(tail.events()) == asked) {
                        return read(2 * asked + 16);
                    }
                    List<Position> ids = new ArrayList<>();
                    List<Integer> bytes = new ArrayList<>();
                    for (EventRun run = EventRun.rising(below); !run.isEmpty(); run.advance()) {
                        ids.add(run.id());
                        bytes.add(run.chunk().jsonLength(run.index()));
                    }
                    int first = Math.max(0, ids.size() - n);
                    return Future.succeededFuture(new MemberCalls.Keys(
                            ids.subList(first, ids.size()),
                            bytes.subList(first, ids.size()),
                            tail.complete() ? Position.ZERO : unsureThrough(tail.events(), asked),
                            live ? tail.cursor() : new Cursor(stream.generation(), top),
                            before));
                });
    }

    /**
     * The highest position at which an incomplete tail may lack an event. The other members may have enough events above there, and then the
     * tail of the whole stream is complete.
     */
    private Position unsureThrough(List<Slice> events, int asked) {
        Seam seam = before.own().seam();
        Position oldest = events.isEmpty() ? seam.tail().next() : events.get(0).first();
        Position unsure = Slice.count(events) < asked ? oldest.previous() : Position.ZERO;
        for (Gap loss : seam.losses()) {
            unsure = Position.max(unsure, loss.to());
        }
        long ordinal = -1;
        for (EventRun run = EventRun.rising(events); !run.isEmpty(); run.advance()) {
            long next = run.chunk().ordinal(run.index());
            if (ordinal >= 0 && next != ordinal + 1) {
                unsure = Position.max(unsure, run.id().previous());
            }
            ordinal = next;
        }
        boolean explained =
                before.own().current() && !unsure.isBefore(oldest.previous()) && unsure.isAfter(Position.ZERO);
        return explained ? unsure : Position.MAX;
    }
}
