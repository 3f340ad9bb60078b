package dev.tidemark.support;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.runtime.JobLock;
import dev.tidemark.runtime.YieldPoints;
import java.lang.ref.Reference;
import java.util.concurrent.FutureTask;

/** A thread on which other work overtakes a job at one of its {@link YieldPoints}. That work runs on the same thread, so the job must have no lock. */
public final class Overtaken extends Thread implements YieldPoints.Observer {
    public interface Attempt {
        /** False if the job has no such point. */
        boolean at(int point) throws Exception;
    }

    private final Runnable other;
    private int pointsLeft;

    private Overtaken(Runnable job, int point, Runnable other) {
        super(job);
        this.other = other;
        pointsLeft = point;
    }

    public static void atEachPoint(Attempt attempt) throws Exception {
        int point = 0;
        while (attempt.at(point)) {
            point++;
        }
        assertTrue(point > 0, "the job has no point");
    }

    /** False if the job has ended before that point. */
    public static boolean run(Runnable job, int point, Runnable other) throws Exception {
        FutureTask<Boolean> result = new FutureTask<>(job, true);
        Overtaken thread = new Overtaken(result, point, other);
        thread.start();
        return result.get() && thread.pointsLeft < 0;
    }

    @Override
    public void atPoint() {
        if (pointsLeft-- == 0) {
            other.run();
        }
    }

    @Override
    public void needs(JobLock lock) {}

    @Override
    public void keep(Reference<?> reference) {}
}
