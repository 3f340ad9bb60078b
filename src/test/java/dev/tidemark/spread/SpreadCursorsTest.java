package dev.tidemark.spread;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.Seam;
import dev.tidemark.read.StreamState;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.View;
import dev.tidemark.remote.ShardReads;
import dev.tidemark.spread.merge.EventRun;
import dev.tidemark.spread.merge.SpreadFeed;
import dev.tidemark.spread.merge.SpreadPosition;
import dev.tidemark.spread.merge.SpreadRange;
import dev.tidemark.spread.merge.SpreadTail;
import dev.tidemark.stream.FollowerClaims;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Cursors of a spread stream whose members are outdated, away, or lose an event. */
class SpreadCursorsTest {
    private final ScriptedMembers world = new ScriptedMembers(false);
    private final Position[] tails = {world.id(10, 0), world.id(10, 1), world.id(10, 2)};
    /** The newest entries of the live logs. A node that has lost its member doesn't know of later ones than its tail. */
    private final Position[] stored = tails.clone();

    private final SpreadStream stream = world.stream(this::answer);
    private int away = -1;

    private Future<?> answer(int member, String call, Object[] with) {
        Problem unavailable = new Problem(Problem.Kind.UNAVAILABLE, "away");
        if (member == away) {
            return Future.failedFuture(unavailable);
        }
        if (call.equals("reach")) {
            tails[member] = Position.max(tails[member], ((MemberCalls.News) with[1]).newest());
            return Future.succeededFuture(
                    new MemberCalls.MemberState(world.state(tails[member], true), Position.ZERO, 0, 0));
        }
        Cursor after = ((ReadRequest) with[1]).bounds(world.spread.generation()).after();
        if (after.position().isAfter(tails[member])) {
            return Future.failedFuture(
                    after.position().isAfter(stored[member])
                            ? new Problem(Problem.Kind.POSITION_AHEAD, "ahead")
                            : unavailable);
        }
        Future<Void> waited = (Long) with[4] > 0 ? stream.ports.pause((Long) with[4]) : Future.succeededFuture();
        return waited.compose(over -> page(List.of(), after, world.state(tails[member], true)));
    }

    private static Future<?> page(List<Slice> events, Cursor cursor, StreamState state) {
        return Future.succeededFuture(
                new ShardReads.Page(new ReadPage(events, List.of(), cursor, true, true, true), state));
    }

    private Cursor cursor(Position position, Position... floors) {
        return new Cursor(world.spread.generation(), position, List.of(floors));
    }

    private Problem.Kind refusal(Cursor cursor) {
        Future<Void> checked = stream.memberStates(1_000).compose(standing -> stream.checkReached(standing, cursor));
        return ((Problem) checked.cause()).kind();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aCursorIsNotAheadWhileAnyMemberHasStoredAnEventThere(int member) {
        Position event = world.id(50, member);
        List<Cursor> cursors = List.of(cursor(event), cursor(event.previous()), cursor(tails[0], event, event, event));
        cursors.forEach(cursor -> assertEquals(Problem.Kind.POSITION_AHEAD, refusal(cursor)));
        stored[member] = event;
        cursors.forEach(cursor -> assertEquals(Problem.Kind.UNAVAILABLE, refusal(cursor)));
    }

    /** The cursor after the last provisional event of a bounded range lies before these events. */
    @Test
    void aReadRepeatsNoProvisionalEventOfAMemberWhoseOwnerIsInDoubt() {
        ScriptedMembers members = new ScriptedMembers(true);
        Position provisional = members.id(20, 0);
        StreamState state = members.state(members.id(10, 0), true);
        SpreadStream doubted = members.stream((member, call, with) -> {
            if (call.equals("reach")) {
                return Future.succeededFuture(new MemberCalls.MemberState(state, Position.ZERO, 0, 0));
            }
            Cursor after =
                    ((ReadRequest) with[1]).bounds(members.spread.generation()).after();
            ChunkBuilder chunk = ChunkBuilder.inGivenOrder(members.spread.generation(), 1, 64);
            ChunkBuilder stored = new ChunkBuilder(members.spread.generation(), 0);
            stored.add(new Event(provisional, provisional, 1, Event.NO_TIME, false, "text/plain", null, new byte[1]));
            Cursor arrived = new Cursor(after.generation(), after.position(), List.of(provisional));
            chunk.addForReader(stored.view(), 0, arrived.bytes(), true);
            List<Slice> events = member == 0 ? List.of(chunk.view().slice()) : List.of();
            return Future.succeededFuture(
                    new ShardReads.Page(new ReadPage(events, List.of(), after, true, true, member != 0), state));
        });
        ReadRequest request = new ReadRequest(null, null, null, null, 5, false, View.LIVE, false);
        Reads.Scan scan = SpreadRange.start(doubted, request, () -> request.bounds(members.spread.generation()))
                .result();

        List<ReadPage> pages = new ArrayList<>();
        do {
            pages.add(scan.next(10, 1_000).result());
        } while (!pages.get(pages.size() - 1).end());

        assertEquals(
                1, pages.stream().mapToInt(page -> Slice.count(page.events())).sum());
        assertFalse(pages.get(pages.size() - 1).complete());
    }

    /** Follows for ten seconds; gives the last call. */
    private Future<ReadPage> follow(SpreadFeed feed) {
        Future<ReadPage> page = feed.next(10, 1_000, 1_000);
        for (int i = 0; i < 100 && !page.failed(); i++) {
            page = page.succeeded() ? feed.next(10, 1_000, 1_000) : page;
            world.pass(100);
        }
        return page;
    }

    @Test
    void aFeedWaitsForTheMemberThatItsCursorCameFrom() {
        tails[2] = world.id(50, 2);
        away = 2;
        SpreadFeed feed = new SpreadFeed(stream, cursor(tails[2]), View.LIVE, Seam.UNKNOWN, FollowerClaims.NOBODY);
        assertFalse(follow(feed).failed());
        assertFalse(feed.isReachable());
        away = -1;
        assertFalse(follow(feed).failed());
        assertTrue(feed.isReachable());
    }

    @Test
    void aFeedFailsIfAllMembersFindItsCursorAhead() {
        SpreadFeed feed =
                new SpreadFeed(stream, cursor(world.id(50, 2)), View.LIVE, Seam.UNKNOWN, FollowerClaims.NOBODY);
        assertTrue(SpreadPorts.is(Problem.Kind.POSITION_AHEAD, follow(feed).cause()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theCursorOfATailCoversExactlyItsEventsIfOneIsLostBetweenThePhases(boolean windowed) {
        ScriptedMembers members = new ScriptedMembers(windowed);
        Position lost = members.id(10, 1);
        SpreadStream losing = members.stream((member, call, with) -> {
            List<Position> ids = List.of(members.id(10, member), members.id(20, member));
            Cursor end = new Cursor(members.spread.generation(), ids.get(1));
            StreamState state = members.state(ids.get(1), true);
            if (call.equals("keys")) {
                return Future.succeededFuture(new MemberCalls.Keys(
                        ids,
                        Collections.nCopies(2, 100),
                        Position.ZERO,
                        end,
                        new MemberCalls.MemberState(state, Position.ZERO, 0, 0)));
            }
            ChunkBuilder kept = new ChunkBuilder(members.spread.generation(), member);
            ids.stream()
                    .filter(id -> !id.equals(lost))
                    .forEach(id -> kept.add(new Event(
                            id, id, kept.count() + 1, Event.NO_TIME, false, "text/plain", null, new byte[1])));
            return page(List.of(kept.view().slice()), end, state);
        });

        TailAnswer tail =
                new SpreadTail(losing, 6, View.LIVE, 1 << 20, 1_000).read().result();

        List<Position> given = new ArrayList<>();
        for (EventRun run = EventRun.rising(tail.events()); !run.isEmpty(); run.advance()) {
            given.add(run.id());
        }
        assertEquals(List.of(members.id(10, 0), members.id(10, 2), members.id(20, 0), members.id(20, 2)), given);
        assertFalse(tail.complete());
        assertEquals(List.of(1), Objects.requireNonNull(tail.seam()).missingMembers());
        SpreadPosition place = SpreadPosition.at(members.spread, tail.cursor());
        assertEquals(
                List.of(members.id(20, 0), lost.previous(), members.id(20, 2)),
                List.of(
                        place.in(0).position(),
                        place.in(1).position(),
                        place.in(2).position()));
    }
}
