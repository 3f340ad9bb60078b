package dev.tidemark.read;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The members that a round serves, and the pause between two rounds. */
class FanOutTest {
    @Test
    void aShortRoundIsFollowedAtOnce() {
        assertEquals(List.of(), timersAfterARoundOf(30_000));
        assertEquals(List.of(), timersAfterARoundOf(124_000));
    }

    @Test
    void aLongRoundIsFollowedByAPauseOfAtMostTwoMilliseconds() {
        assertEquals(List.of(1L), timersAfterARoundOf(125_000));
        assertEquals(List.of(2L), timersAfterARoundOf(500_000));
        assertEquals(List.of(2L), timersAfterARoundOf(50_000_000));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4})
    void anEventThatComesDuringARoundReachesEveryMemberInOneMoreRound(int whileServing) {
        Followed stream = new Followed(5);
        stream.members.get(whileServing).onFirstEvent = stream::append;

        stream.append();
        stream.loop.drain();

        assertEquals(List.of(2, 2, 2, 2, 2), stream.received());
        assertEquals(2, stream.roundsBegun);
    }

    @Test
    void eventsThatComeBeforeARoundShareIt() {
        Followed stream = new Followed(3);
        for (int round = 1; round <= 2; round++) {
            stream.append();
            stream.append();
            stream.loop.drain();
            assertEquals(Collections.nCopies(3, 2 * round), stream.received());
            assertEquals(round, stream.roundsBegun);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4})
    void aMemberThatJoinsDuringARoundIsServedInThatRound(int whileServing) {
        Followed stream = new Followed(5);
        stream.members.get(whileServing).onFirstEvent = stream::join;

        stream.append();
        stream.loop.drain();

        assertEquals(Collections.nCopies(6, 1), stream.received());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 20, 39})
    void aCrowdThatLeavesDuringARoundTakesNoEventFromTheOthers(int firstStaying) {
        Followed stream = new Followed(42);
        List<Member> staying = List.copyOf(stream.members.subList(firstStaying, firstStaying + 3));
        staying.get(0).onFirstEvent = () -> stream.leaveAllBut(staying);

        stream.append();
        stream.loop.drain();

        assertEquals(List.of(1, 1, 1), stream.received().subList(firstStaying, firstStaying + 3));
        assertEquals(staying, stream.rounds.members());
    }

    @Test
    void aStreamWithoutEventsForgetsMostMembersThatHaveLeft() {
        Followed stream = new Followed(1_000);
        Member staying = stream.members.get(500);

        stream.leaveAllBut(List.of(staying));

        assertTrue(stream.rounds.members().size() < 50);
        assertTrue(stream.rounds.members().contains(staying));
        assertTrue(stream.rounds.leave(), "the last one has left");
    }

    private static final class Member {
        int received;
        boolean hasLeft;
        Runnable onFirstEvent = () -> {};
    }

    /** A stream whose rounds serve two members in each task, with the events that it had when the round began. */
    private static final class Followed implements FanOut.Work<Member> {
        final World loop = new World().stepped();
        final FanOut<Member> rounds = new FanOut<>(this, loop, loop, 2);
        final List<Member> members = new ArrayList<>();
        int roundsBegun;
        private int appended;
        private int ofRound;

        Followed(int count) {
            for (int i = 0; i < count; i++) {
                join();
            }
        }

        void join() {
            Member member = new Member();
            members.add(member);
            rounds.join(member);
        }

        void leaveAllBut(List<Member> staying) {
            for (Member member : members) {
                if (!staying.contains(member)) {
                    member.hasLeft = true;
                    assertFalse(rounds.leave());
                }
            }
        }

        void append() {
            appended++;
            rounds.request();
        }

        List<Integer> received() {
            return members.stream().map(member -> member.received).toList();
        }

        @Override
        public void begin() {
            roundsBegun++;
            ofRound = appended;
        }

        @Override
        public void serve(Member member) {
            boolean isFirst = member.received == 0;
            member.received = ofRound;
            if (isFirst) {
                member.onFirstEvent.run();
            }
        }

        @Override
        public void end() {}

        @Override
        public boolean hasLeft(Member member) {
            return member.hasLeft;
        }
    }

    /** The delays of the timers that two rounds in a row need. */
    private static List<Long> timersAfterARoundOf(long roundNs) {
        Surroundings around = new Surroundings();
        FanOut<Long> rounds = new FanOut<>(around, around, around, 10);
        rounds.join(roundNs);
        rounds.request();
        rounds.request();
        assertEquals(2 * roundNs, around.nowNs, "both rounds were served");
        return around.timersMs;
    }

    /** A loop that runs everything at once. A member is the time that it takes to serve. */
    private static final class Surroundings implements FanOut.Work<Long>, EventLoop, Clock {
        final List<Long> timersMs = new ArrayList<>();
        long nowNs;

        @Override
        public void begin() {}

        @Override
        public void serve(Long takesNs) {
            nowNs += takesNs;
        }

        @Override
        public void end() {}

        @Override
        public boolean hasLeft(Long member) {
            return false;
        }

        @Override
        public void post(Runnable task) {
            task.run();
        }

        @Override
        public Runnable schedule(long delayMs, Runnable task) {
            timersMs.add(delayMs);
            task.run();
            return () -> {};
        }

        @Override
        public long wallMs() {
            return 0;
        }

        @Override
        public long monotonicNs() {
            return nowNs;
        }
    }
}
