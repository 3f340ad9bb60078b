package dev.tidemark.shard;

import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.runtime.StartSteps;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.util.concurrent.Executors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Locks the data directory, as the first step of a start. A standby retries until it gets the lock, which may take
 * months.
 */
public final class DataLock {
    private static final Logger LOG = LoggerFactory.getLogger(DataLock.class);
    private static final long RETRY_MS = 500;

    private final Vertx vertx;
    private final Path directory;
    private final boolean standby;
    private final StartSteps steps;
    /** One promise for all attempts, because a chain of futures would grow with each. */
    private final Promise<DataDirectory> taken = Promise.promise();

    private DataLock(Vertx vertx, Path directory, boolean standby, StartSteps steps) {
        this.vertx = vertx;
        this.directory = directory;
        this.standby = standby;
        this.steps = steps;
    }

    /** Locks the directory, and registers its release in {@code steps}. */
    public static Future<DataDirectory> take(Vertx vertx, Path directory, boolean standby, StartSteps steps) {
        DataLock lock = new DataLock(vertx, directory, standby, steps);
        lock.attempt("");
        return lock.taken.future();
    }

    /**
     * @param logged the last refusal that was logged, which isn't logged again
     */
    private void attempt(String logged) {
        vertx.executeBlocking(() -> DataDirectory.open(directory)).onComplete((data, refusal) -> {
            if (refusal == null) {
                steps.undoBy(() -> vertx.executeBlocking(Executors.callable(data::close)));
                taken.complete(data);
            } else if (standsBy(refusal)) {
                String why = String.valueOf(refusal.getMessage());
                if (!why.equals(logged)) {
                    LOG.info("standing by: {}", why);
                }
                vertx.setTimer(RETRY_MS, later -> attempt(why));
            } else {
                taken.fail(refusal);
            }
        });
    }

    private boolean standsBy(Throwable refusal) {
        return standby && !steps.areStopping() && refusal instanceof DataDirectory.Refused refused && refused.locked();
    }
}
