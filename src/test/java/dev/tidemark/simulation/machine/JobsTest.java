package dev.tidemark.simulation.machine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.runtime.JobLock;
import dev.tidemark.runtime.YieldPoints;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;

class JobsTest {
    private final World world = new World(1, line -> {});
    private final Scheduler.Process process = new Scheduler.Process();
    private final Scheduler.Lane pool = new Scheduler.Lane(2, process);
    private final JobLock lock = new JobLock();
    private final List<String> steps = new ArrayList<>();

    private void simulate(Runnable script) throws Exception {
        var unused = world.time.host(Executors.callable(script));
    }

    /** Starts a job that is caught after so many points. */
    private Holds.Trap hold(Scheduler.Lane lane, int points, Runnable job) {
        Holds.Trap trap = world.holds.trap(JobKind.OTHER_JOB, points);
        start(lane, job);
        return trap;
    }

    private void start(Scheduler.Lane lane, Runnable job) {
        world.time.soon(lane, job);
        world.time.run(200);
    }

    private void twoSteps() {
        steps.add("first");
        YieldPoints.pass();
        steps.add("second");
    }

    private void locked(Runnable work) {
        lock.lock();
        try {
            work.run();
        } finally {
            lock.unlock();
        }
    }

    @Test
    void aHeldJobIsOvertaken() throws Exception {
        simulate(() -> {
            Holds.Trap trap = hold(pool, 0, this::twoSteps);
            start(pool, () -> steps.add("other"));
            trap.open();
            world.time.run(5_000);
        });
        assertEquals(List.of("first", "other", "second"), steps);
        assertEquals(1, world.counts.get("holds in other jobs"));
    }

    @Test
    void aHeldJobOccupiesItsThread() throws Exception {
        Scheduler.Lane single = new Scheduler.Lane(1, process);
        simulate(() -> {
            var unused = hold(single, 0, this::twoSteps);
            start(single, () -> steps.add("next"));
            start(single, () -> steps.add("last"));
            assertEquals(List.of("first"), steps);
            world.time.run(3_000);
        });
        assertEquals(List.of("first", "second", "next", "last"), steps);
    }

    @Test
    void aPauseProlongsAHold() throws Exception {
        simulate(() -> {
            Holds.Trap trap = hold(pool, 0, this::twoSteps);
            world.time.pause(process);
            trap.open();
            world.time.run(10_000);
            steps.add("woken");
            world.time.wake(process);
            world.time.run(1);
        });
        assertEquals(List.of("first", "woken", "second"), steps);
    }

    @Test
    void aHeldJobGoesOnOnlyUntilItHasFreedAWantedLock() throws Exception {
        simulate(() -> {
            Holds.Trap trap = hold(pool, 1, () -> {
                locked(this::twoSteps);
                steps.add("third");
            });
            assertEquals(List.of("first"), steps);
            start(pool, () -> locked(() -> steps.add("other")));
            trap.open();
            world.time.run(1);
        });
        assertEquals(List.of("first", "second", "other", "third"), steps);
    }

    @Test
    void anEventLoopMustNotWaitForALock() {
        ExecutionException failed = assertThrows(
                ExecutionException.class,
                () -> simulate(() -> {
                    var unused = hold(pool, 1, () -> locked(this::twoSteps));
                    try {
                        start(new Scheduler.Lane(0, process), lock::lock);
                    } finally {
                        process.isAlive = false;
                        world.time.jobs.end(process);
                    }
                }));
        assertEquals(
                "an event loop waits for the lock of a job", failed.getCause().getMessage());
    }

    @Test
    void noJobIsHeldInsideAMonitor() throws Exception {
        simulate(() -> {
            Holds.Trap trap = hold(pool, 0, () -> {
                synchronized (steps) {
                    twoSteps();
                }
            });
            assertFalse(trap.hasCaught());
        });
        assertEquals(List.of("first", "second"), steps);
    }

    @Test
    void aKillEndsAHeldJobAndFreesItsLock() throws Exception {
        simulate(() -> {
            assertTrue(hold(pool, 1, () -> locked(this::twoSteps)).hasCaught());
            process.isAlive = false;
            world.time.jobs.end(process);
            world.time.run(5_000);
        });
        assertEquals(List.of("first"), steps);
        assertNull(lock.owner());
    }

    @Test
    void onlyTheSimulationClearsAWeakReference() throws Exception {
        simulate(() -> {
            WeakReference<Object> weak = YieldPoints.weak(new WeakReference<>(new Object()));
            System.gc();
            assertFalse(weak.refersTo(null));
            world.collectGarbage();
            assertTrue(weak.refersTo(null));
        });
    }
}
