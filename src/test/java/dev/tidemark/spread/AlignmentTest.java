package dev.tidemark.spread;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.keeper.MemberProgress;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Members agree on ids that are ahead of the clock. Member 0 has just been taken over, and must begin three seconds ahead. */
class AlignmentTest {
    private static final long AHEAD_MS = 3_000;

    private final ScriptedMembers world = new ScriptedMembers(false);
    private final Member[] members = new Member[ScriptedMembers.MEMBERS];
    private final long firstMs = world.clock.wallMs() + AHEAD_MS;

    private final class Member {
        final MemberProgress siblings = new MemberProgress();
        final Alignment alignment;
        boolean away;
        boolean current = true;
        boolean stopping;
        /** Tells which of this member's news get lost on their way to another. */
        BiPredicate<Integer, MemberCalls.News> loses = (to, news) -> false;

        Member(int index) {
            SpreadStream all = world.stream((to, call, with) -> {
                MemberCalls.News news = (MemberCalls.News) with[1];
                return away || members[to].away || loses.test(to, news)
                        ? ScriptedMembers.silence()
                        : Future.succeededFuture(members[to].answer(news));
            });
            alignment = new Alignment(index, siblings, all, Future::succeededFuture, () -> stopping);
            members[index] = this;
        }

        MemberCalls.MemberState answer(MemberCalls.News news) {
            alignment.recordLeads(news.caughtUpMs(), news.proposedMs());
            return new MemberCalls.MemberState(
                    world.state(Position.ZERO, current), Position.ZERO, siblings.caughtUpMs(), alignment.proposedMs());
        }

        /** Gives the time of the event's id. */
        Future<Long> append() {
            return alignment.whenAligned(() ->
                    Future.succeededFuture(Math.max(siblings.firstIdMs(), siblings.idTimeMs(world.clock.wallMs()))));
        }
    }

    @BeforeEach
    void takeOverTheFirstMember() {
        IntStream.range(0, members.length).forEach(Member::new);
        assertEquals(world.clock.wallMs(), members[1].append().result());
        assertEquals(world.clock.wallMs(), members[2].append().result());
        members[0].siblings.opened(firstMs);
    }

    private void assertAhead(Future<Long> append) {
        assertTrue(append.succeeded() && append.result() >= firstMs, append::toString);
    }

    /** Member 0 dies when member 2 has its proposal, and member 1 hasn't. */
    private void killTheLeaderWhileItTells() {
        members[0].loses = (to, news) -> to == 1 && news.proposedMs() > 0;
        assertFalse(members[0].append().isComplete());
        members[0].away = true;
    }

    @Test
    void allFollowAtOnceAndNeedNoAnswerAfterwards() {
        assertAhead(members[0].append());
        members[0].away = true;
        assertAhead(members[1].append());
        assertAhead(members[2].append());
    }

    @Test
    void whileAMemberIsAwayOnlyTheOneThatIsAheadWaitsForTheClock() {
        members[1].away = true;
        Future<Long> ahead = members[0].append();
        world.pass(AHEAD_MS - 100);
        assertFalse(ahead.isComplete());
        assertEquals(world.clock.wallMs(), members[2].append().result());
        world.pass(500);
        assertAhead(ahead);
        assertEquals(world.clock.wallMs(), members[2].append().result());
    }

    @Test
    void aLeadThatOnlySomeHaveHeardOfIsUsedOnceAllHave() {
        killTheLeaderWhileItTells();
        Future<Long> told = members[2].append();
        world.pass(1_000);
        assertFalse(told.isComplete());
        assertEquals(world.clock.wallMs(), members[1].append().result());

        Member next = new Member(0);
        world.pass(600);
        assertAhead(told);
        assertAhead(members[1].append());
        assertAhead(next.append());
    }

    @Test
    void aLeadThatIsNeverAgreedEndsWithTheClock() {
        killTheLeaderWhileItTells();
        Future<Long> told = members[2].append();
        world.pass(AHEAD_MS + 300);
        assertTrue(told.succeeded() && told.result() <= world.clock.wallMs(), told::toString);
    }

    @Test
    void aMemberThatMissesTheAgreementFindsItOut() {
        members[0].loses = (to, news) -> news.caughtUpMs() > 0;
        assertAhead(members[0].append());
        assertAhead(members[1].append());
    }

    @Test
    void aNodeThatHasLostItsMemberDoesNotSpeakForIt() {
        members[1].current = false;
        Future<Long> ahead = members[0].append();
        world.pass(1_000);
        assertFalse(ahead.isComplete());
        Member next = new Member(1);
        world.pass(100);
        assertAhead(ahead);
        assertAhead(next.append());
    }

    @Test
    void appendsThatHaveWaitedKeepTheirOrder() {
        killTheLeaderWhileItTells();
        List<Integer> started = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            if (i == 2) {
                members[2].alignment.recordLeads(members[2].alignment.proposedMs(), 0);
            }
            int number = i;
            var unused = members[2].alignment.whenAligned(() -> Future.succeededFuture(started.add(number)));
        }
        world.pass(600);
        assertEquals(List.of(0, 1, 2, 3), started);
    }

    @Test
    void appendsThatWaitAreRefusedWhenTheShardLeaves() {
        killTheLeaderWhileItTells();
        List<Future<Long>> waiting = List.of(members[2].append(), members[2].append());
        members[2].stopping = true;
        world.pass(600);
        waiting.forEach(append -> assertTrue(SpreadPorts.is(Problem.Kind.UNAVAILABLE, append.cause())));
    }
}
