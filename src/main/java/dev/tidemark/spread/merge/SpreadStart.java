package dev.tidemark.spread.merge;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Seam;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.View;
import dev.tidemark.remote.ShardReads;
import dev.tidemark.spread.MemberStates;
import dev.tidemark.spread.SpreadStream;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Finds where a subscription to a spread stream begins. See {@link ShardReads#start}. */
public record SpreadStart(SpreadStream stream, SubscribeRequest request) {
    /**
     * Longest wait for the members if the subscriber names its position. Such a start doesn't need a response from all
     * of them.
     */
    private static final long ASK_MS = 1_000;

    /** Most bytes of JSON of the provisional events with which a subscription begins. */
    private static final long FIRST_BYTES_MAX = 16 << 20;

    public Future<ShardReads.Start> find() {
        String after = request.after();
        if (request.tail() >= 0 || after == null || after.equals("latest")) {
            return newest(Math.max(0, request.tail()));
        }
        return stream.memberStates(ASK_MS).compose(states -> {
            if (states.unsure().size() == stream.members()) {
                // The stream may have been deleted long ago.
                return Future.failedFuture(stream.unreachableProblem(states.unsure()));
            }
            return after.equals("earliest") ? Future.succeededFuture(earliest(states, null)) : atCursor(states, after);
        });
    }

    private ShardReads.Start at(Cursor cursor, List<Slice> first, Seam seam) {
        return new ShardReads.Start(
                stream.spread.id(), cursor, false, null, first, seam, stream.members(), stream.spread.text());
    }

    private ShardReads.Start earliest(MemberStates states, @Nullable Gap gap) {
        Cursor cursor = new Cursor(stream.spread.generation(), states.expired());
        return new ShardReads.Start(
                stream.spread.id(),
                cursor,
                true,
                gap,
                List.of(),
                states.seam(),
                stream.members(),
                stream.spread.text());
    }

    private Future<ShardReads.Start> atCursor(MemberStates states, String after) {
        Cursor cursor;
        try {
            ReadRequest from = ReadRequest.oldest(0, request.view()).startingAfter(after);
            cursor = stream.parsed(states, () -> from.bounds(stream.spread.generation()))
                    .after();
        } catch (Problem wrong) {
            return wrong.kind() == Problem.Kind.GENERATION_CHANGED && !request.closeOnGap()
                    ? Future.succeededFuture(
                            earliest(states, reset(states.seam().earliest())))
                    : Future.failedFuture(wrong);
        }
        return stream.checkReached(states, cursor)
                .compose(valid -> stream.reach(states, cursor.position(), ASK_MS))
                .map(reached -> at(cursor, List.of(), reached.seam()));
    }

    private static Gap reset(Position earliest) {
        return new Gap(
                Position.ZERO,
                earliest.equals(Position.ZERO) ? earliest : EventId.lastBelow(earliest),
                Gap.Reason.RESET);
    }

    /**
     * Begins with the newest N events. Without a window these events are made final first, so that one position names
     * their start.
     */
    private Future<ShardReads.Start> newest(int n) {
        View view = stream.spread.windowed() ? request.view() : View.SEALED;
        SpreadTail tail = new SpreadTail(stream, n, view, Long.MAX_VALUE / 2, stream.ports.holdMs());
        return tail.choose().compose(choice -> {
            MemberStates states = choice.states();
            if (!states.unsure().isEmpty()) {
                return Future.failedFuture(stream.unreachableProblem(states.unsure()));
            }
            if (choice.keys().size() < n) {
                return Future.succeededFuture(earliest(states, null));
            }
            Position below = n == 0
                    ? Position.MAX
                    : EventId.lastBelow(choice.keys().get(0).id());
            if (below.isBefore(choice.frontier())) {
                return Future.succeededFuture(
                        at(new Cursor(stream.spread.generation(), below), List.of(), states.seam()));
            }
            if (choice.keys().stream().mapToLong(SpreadTail.Key::bytes).sum() > FIRST_BYTES_MAX) {
                // The subscriber gets more events than it asked for, but misses none.
                return Future.succeededFuture(
                        at(new Cursor(stream.spread.generation(), choice.frontier()), List.of(), states.seam()));
            }
            return tail.fetch(choice).map(response -> at(response.cursor(), response.events(), states.seam()));
        });
    }
}
