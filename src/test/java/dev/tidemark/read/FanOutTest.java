package dev.tidemark.read;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The pause between two rounds. */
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
