package dev.tidemark.resp.connection;

import dev.tidemark.ingest.BodyMemory;
import dev.tidemark.resp.protocol.ErrorReply;
import dev.tidemark.runtime.Clock;
import org.jspecify.annotations.Nullable;

/**
 * Counts a writer's request in the memory for bodies, from the moment that it becomes large until its reply. So readers can't use up its room. Owned by the
 * connection's event loop.
 */
final class LargeRequest {
    /** Bytes of requests that every connection may hold. The limit on connections allows for them. */
    static final int SMALL_BYTES_MAX = 16 << 10;

    private final BodyMemory bodies;
    private final Clock clock;
    private final Runnable lost;

    private BodyMemory.@Nullable Share share;
    private long counted;

    /** @param lost called on any thread if another request needs the memory */
    LargeRequest(BodyMemory bodies, Clock clock, Runnable lost) {
        this.bodies = bodies;
        this.clock = clock;
        this.lost = lost;
    }

    static ErrorReply noRoom() {
        return new ErrorReply("TRYAGAIN large requests take all the memory that there is for them; nothing was stored");
    }

    /**
     * Records the request's current size.
     *
     * @throws ErrorReply if there is no room
     */
    void grows(long bytes) {
        if (bytes <= Math.max(counted, SMALL_BYTES_MAX)) {
            return;
        }
        if (share == null) {
            share = bodies.share(lost);
        }
        if (!share.arrived(bytes - counted, clock.monotonicNs())) {
            throw noRoom();
        }
        counted = bytes;
    }

    /** Records that the request is complete, so that it keeps its memory. False if there is no room. */
    boolean tryComplete(long bytes) {
        try {
            grows(bytes);
        } catch (ErrorReply noRoom) {
            return false;
        }
        return share == null || share.complete();
    }

    /** Bytes that are counted here. */
    long bytes() {
        return counted;
    }

    void release() {
        if (share != null) {
            share.release();
            share = null;
            counted = 0;
        }
    }
}
