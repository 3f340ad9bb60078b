package dev.tidemark.edge;

import io.netty.channel.Channel;
import org.jspecify.annotations.Nullable;

/** Detects a client that doesn't read its output, or is gone. Owned by the connection's event loop. */
public final class OutputWatch {
    /** Time for which a client may read too little, as a multiple of the time in which it must respond to a ping. */
    private static final int STALL_PONGS = 15;

    private final Channel channel;
    private final BackPressure backPressure;
    private final long pingMs;
    private final long pongMs;
    /** Time since which too much output has waited for the client; otherwise 0. */
    private long fullSinceNs;

    /** The number of changes of writability at {@link #fullSinceNs}. */
    private int writabilityChanges;

    private @Nullable TcpLiveness liveness;

    /**
     * @param pingMs eight times the interval of checks of the client's machine
     * @param pongMs time without any response after which the client's machine is lost
     */
    public OutputWatch(BackPressure backPressure, long pingMs, long pongMs) {
        this.channel = backPressure.channel;
        this.backPressure = backPressure;
        this.pingMs = pingMs;
        this.pongMs = pongMs;
    }

    /**
     * Time for which a client may read too little of its response. After that the client is cut off, even if it is
     * still reachable.
     */
    public static long stallMs(long pongMs) {
        return STALL_PONGS * pongMs;
    }

    /** True if too much waited for the client at the last check. */
    public boolean isFull() {
        return fullSinceNs != 0;
    }

    /**
     * True if the client reads too little of its waiting output, or is gone.
     *
     * @param answering true if a response is in progress
     * @param mustRead false for a client that may read as slowly as it likes
     */
    public boolean isStuck(boolean answering, boolean mustRead, long nowNs) {
        boolean full = !channel.isWritable();
        if (!full) {
            fullSinceNs = 0;
        } else if (fullSinceNs == 0 || writabilityChanges != backPressure.writabilityChanges) {
            writabilityChanges = backPressure.writabilityChanges;
            fullSinceNs = nowNs;
        }
        if (!full && !answering) {
            liveness = null;
            return false;
        }
        TcpLiveness known = liveness;
        if (known == null) {
            known = TcpLiveness.of(backPressure, pingMs, pongMs, nowNs);
            liveness = known;
        }
        return known.isLost(nowNs) || (full && mustRead && nowNs - fullSinceNs >= stallMs(pongMs) * 1_000_000);
    }

    /** Time until the next check of a client for which no output waits. */
    public long waitNs(long nowNs) {
        return liveness == null ? TcpLiveness.checkMs(pingMs) * 1_000_000 : liveness.waitNs(nowNs);
    }
}
