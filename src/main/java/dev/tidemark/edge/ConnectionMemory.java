package dev.tidemark.edge;

import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.Lease;
import dev.tidemark.runtime.MemoryUse;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Limits the memory that all connections together use for waiting bytes: responses that clients haven't read, and
 * requests that wait for these. Each connection has a {@link Share}.
 *
 * <p>When half of the memory is used, responses are written in smaller pieces, and less may wait for each client. So
 * many slow clients find room. Bytes above a quarter count in the {@link ClientMemory}, so that reads wait; near the
 * limit, followers wait too.
 *
 * <p>If all memory is used nevertheless, a connection is cut off: the one with the highest product of bytes and time
 * without progress. A follower can resume with its cursor, but gets no close frame, because that frame would have to
 * wait for the bytes that must be freed. The bytes are free once the connection's event loop has closed the connection.
 * New responses that need memory faster than that are cut off at once.
 *
 * <p>Any thread. The lock is taken only for clients with waiting bytes.
 */
public final class ConnectionMemory {
    /** Size of one piece of a large response. */
    private static final int PIECE_BYTES = 256 << 10;
    /** Greatest number of bytes that wait for one client, not counting the piece that went over this limit. */
    private static final int WAITING_BYTES_MAX = 512 << 10;
    /** Size of a piece, and limit for one client, while memory is scarce. */
    private static final int SCARCE_BYTES_MAX = 32 << 10;
    /**
     * Divisor for the memory: if more than this part is still to be released, a connection that asks for more is cut
     * off, too.
     */
    private static final int LEAVING_PART = 4;
    /** Smallest change of a share that is counted. */
    private static final int STEP_BYTES = 16 << 10;

    public final ClientMemory clients;

    private final Lease aboveAllowance;
    private final long bytesMax;
    private final LongSupplier taken;
    final Clock clock;
    private final Set<Share> holders = new HashSet<>();
    private volatile boolean scarce;
    private volatile boolean nearlyFull;
    private long held;
    /** Bytes of connections that were cut off, but not yet closed by their event loops. */
    private long leaving;

    /**
     * @param bytesMax limit for all connections together
     * @param taken bytes that the process has really taken. Followers of a stream share the bytes of its events, but each follower counts
     *     them all. So the memory is scarce or full only if this number says so, too
     */
    public ConnectionMemory(long bytesMax, LongSupplier taken, ClientMemory clients, Clock clock) {
        this.clients = clients;
        aboveAllowance = clients.lease(MemoryUse.OUTPUT);
        this.bytesMax = bytesMax;
        this.taken = taken;
        this.clock = clock;
    }

    /** True if followers must get nothing until others have read their output. */
    public boolean isNearlyFull() {
        return nearlyFull;
    }

    /** Bytes that all connections hold. */
    synchronized long held() {
        return held;
    }

    /** True if half of the memory is taken. */
    boolean isScarce() {
        return scarce;
    }

    /** Size that a piece of a response may have now. */
    public int pieceBytes() {
        return scarce ? SCARCE_BYTES_MAX : PIECE_BYTES;
    }

    /** Bytes that may wait for one client now. Above this, nothing more is written to the client. */
    public int waitingBytesMax() {
        return scarce ? SCARCE_BYTES_MAX : WAITING_BYTES_MAX;
    }

    /**
     * Makes the share of a connection that holds nothing yet.
     *
     * @param cut cuts the connection off; called at most once, on any thread; must not block
     */
    Share share(Runnable cut) {
        return new Share(cut);
    }

    /** The share of one connection, owned by its event loop. */
    final class Share {
        private final Runnable cut;
        /** The size that was counted last; read by the event loop alone. */
        private long counted;

        // Guarded by the memory's lock.
        private long bytes;
        private long progressNs;
        private boolean over;

        private Share(Runnable cut) {
            this.cut = cut;
        }

        /** Sets the number of bytes that wait at this connection now. If that is too much, this connection or others are cut off. */
        void holds(long now) {
            if (now == counted || (now != 0 && Math.abs(now - counted) < STEP_BYTES)) {
                return;
            }
            counted = now;
            List<Share> gone;
            synchronized (ConnectionMemory.this) {
                gone = change(now);
            }
            // Outside the lock, because a connection that closes changes other shares.
            gone.forEach(share -> share.cut.run());
        }

        /** Counts the new size, and returns the shares whose connections must be cut off for that. */
        private List<Share> change(long now) {
            if (over) {
                leaving += now - bytes;
                bytes = now;
                return List.of();
            }
            boolean tooEarly = now > bytes && leaving > bytesMax / LEAVING_PART;
            if (now < bytes || bytes == 0) {
                progressNs = clock.monotonicNs();
            }
            if (now == 0) {
                holders.remove(this);
            } else if (bytes == 0) {
                holders.add(this);
            }
            held += now - bytes;
            bytes = now;
            List<Share> gone = new ArrayList<>();
            if (held + (tooEarly ? leaving : 0) > bytesMax && taken.getAsLong() > bytesMax) {
                if (tooEarly) {
                    cutOff(this, gone);
                }
                cutOff(gone);
            }
            scarce = held > bytesMax / 2 && (scarce || taken.getAsLong() > bytesMax / 2);
            long real = held > bytesMax / 4 ? Math.min(held, taken.getAsLong()) : 0;
            nearlyFull = real > bytesMax / 8 * 7;
            aboveAllowance.hold(Math.max(0, real - bytesMax / 4));
            return gone;
        }

        private double cost(long nowNs) {
            return bytes * (1e6 + Math.max(0, nowNs - progressNs));
        }
    }

    private void cutOff(List<Share> gone) {
        long nowNs = clock.monotonicNs();
        while (held > bytesMax) {
            cutOff(Collections.max(holders, Comparator.comparingDouble(share -> share.cost(nowNs))), gone);
        }
    }

    private void cutOff(Share one, List<Share> gone) {
        one.over = true;
        holders.remove(one);
        held -= one.bytes;
        leaving += one.bytes;
        gone.add(one);
    }
}
