package dev.tidemark.runtime;

import io.vertx.core.Context;
import org.slf4j.LoggerFactory;

/** Finds calls that would block an event loop, however fast the disk is, if assertions are on for this class. Each is one of the {@link YieldPoints}. */
public final class BlockingCalls {
    private static final boolean CHECKED = BlockingCalls.class.desiredAssertionStatus();

    private BlockingCalls() {}

    /** Logs an error if the caller is on an event loop. An exception could be taken for a fault of the disk, and be retried. */
    public static void check() {
        if (CHECKED && Context.isOnEventLoopThread()) {
            LoggerFactory.getLogger(BlockingCalls.class)
                    .error("a blocking call on an event loop", new IllegalStateException("called here"));
        }
        YieldPoints.pass();
    }
}
