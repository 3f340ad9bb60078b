package dev.tidemark.fold;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.Event;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.keeper.KeeperWorld;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sets the machine's clock far ahead or back, and right again before a minute is over, whatever else goes on meanwhile.
 *
 * <p>Fault model: jumps of minutes to decades, also to times that no id can have; a process killed after another stream stored something
 * at such a time. Checked: none of them leaves ids ahead of the clock, unless the process was started meanwhile or the machine stopped.
 */
final class ClockJumps {
    private static final long HOUR_MS = 3_600_000;
    private static final long YEAR_MS = 8_766 * HOUR_MS;
    private static final List<Long> JUMPS_MS =
            List.of(60_000L, 2 * HOUR_MS, 50 * HOUR_MS, 3 * YEAR_MS, 70 * YEAR_MS, -HOUR_MS, -YEAR_MS, -50 * YEAR_MS);
    /** What a burst, or a start after a kill, puts ids ahead rightly. */
    private static final long AHEAD_MS = 15_000;

    private final Random random;
    private final KeeperWorld world;
    private final Ledger ledger;
    private final Consumer<String> trace;
    /** A process that started while the clock was wrong: it can't know which of the two times is the right one. */
    private @Nullable Object startedWrong;

    /** The sum of the jumps under way. Ids that keep up with the right time are never ahead. */
    private long wrongByMs;

    /** The latest time from which the clock was set back. A server lets it return there at once. */
    private long setBackFromMs;

    ClockJumps(Random random, KeeperWorld world, Ledger ledger, Consumer<String> trace) {
        this.random = random;
        this.world = world;
        this.ledger = ledger;
        this.trace = trace;
    }

    /** Sets the clock for good. */
    void step(long ms) {
        trace.accept("the clock is set by " + ms + " ms");
        if (ms < -AHEAD_MS) {
            setBackFromMs = Math.max(setBackFromMs, world.clock.wallMs());
        }
        world.clock.stepMs(ms);
    }

    /**
     * Another stream stores something while the clock is ahead, and the process is killed.
     *
     * @param kill kills and starts
     * @param after does something that takes at most some seconds
     */
    void killAhead(Runnable kill, Runnable after) {
        long jumpMs = JUMPS_MS.get(random.nextInt(4));
        trace.accept("another stream stores something " + jumpMs / 1_000 + " s ahead");
        Object process = world.stream();
        long newestMs = Math.max(newestMs(), world.idsFromMs());
        long startNs = world.clock.monotonicNs();
        world.othersAppend(jumpMs);
        world.endConnections(true);
        kill.run();
        world.endConnections(false);
        after.run();
        if (world.machineRanOn() && process != startedWrong) {
            isNotAhead(newestMs, startNs);
        }
    }

    /** Of what is stored, acknowledged or not, and of what was lost. */
    private long newestMs() {
        long newestMs = ledger.newest().ms();
        for (int i = 0; i < world.liveStream().stripes(); i++) {
            for (Event event : world.liveLog.events(new StripeId(KeeperWorld.STREAM, i))) {
                newestMs = Math.max(newestMs, event.entry().ms());
            }
        }
        return newestMs;
    }

    private void isNotAhead(long beforeMs, long sinceNs) {
        long newestMs = world.liveStream().snapshot().tail().ms();
        long passedMs = (world.clock.monotonicNs() - sinceNs) / 1_000_000;
        assertTrue(
                newestMs <= Math.max(beforeMs + passedMs, world.clock.wallMs() - Math.min(0, wrongByMs)) + AHEAD_MS,
                () -> "ids are ahead since the clock was: " + newestMs + ", now it is " + world.clock.wallMs());
    }

    /** @param meanwhile does something that takes at most some seconds */
    void jump(Runnable meanwhile) {
        long jumpMs = JUMPS_MS.get(random.nextInt(JUMPS_MS.size()));
        Object process = world.stream();
        long returnsToMs = Math.min(setBackFromMs, world.clock.wallMs() + jumpMs);
        long beforeMs = Math.max(Math.max(newestMs(), world.idsFromMs()), returnsToMs);
        long startNs = world.clock.monotonicNs();
        trace.accept("the clock jumps by " + jumpMs / 1_000 + " s");
        world.clock.stepMs(jumpMs);
        wrongByMs += jumpMs;
        for (int i = random.nextInt(8); i >= 0; i--) {
            meanwhile.run();
        }
        trace.accept("the clock is right again");
        world.clock.stepMs(-jumpMs);
        wrongByMs -= jumpMs;
        world.pass(20); // A server looks at its clock all the time.
        if (world.stream() != process) {
            startedWrong = world.stream();
        }
        meanwhile.run();
        if (world.stream() == process && process != startedWrong) {
            isNotAhead(beforeMs, startNs);
        }
    }
}
