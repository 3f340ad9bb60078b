package dev.tidemark.edge;

import io.netty.channel.Channel;
import org.jspecify.annotations.Nullable;

/** Watches whether a client takes what is written to it. Owned by the connection's event loop. */
public final class OutputWatch {
    /** Time for which a client may take too little, as a multiple of the time in which it must answer a ping. */
    private static final int STALL_PONGS = 15;

    private final Channel channel;
    private final Intake intake;
    private final long pingMs;
    private final long pongMs;
    /** Time since when too much has waited for the client; 0 if that isn't so. */
    private long fullSinceNs;

    /** The intake's count at that time. */
    private int writabilityChanges;

    private @Nullable TcpLiveness pulse;

    /**
     * @param pingMs time between two looks at the client's machine, times 8
     * @param pongMs time without any answer after which the client's machine is lost
     */
    public OutputWatch(Intake intake, long pingMs, long pongMs) {
        this.channel = intake.channel;
        this.intake = intake;
        this.pingMs = pingMs;
        this.pongMs = pongMs;
    }

    /** Time for which a client may take too little of its answer. Then the client is cut off, even if it is still there. */
    public static long stallMs(long pongMs) {
        return STALL_PONGS * pongMs;
    }

    /** True if too much waited for the client at the last look. */
    public boolean isFull() {
        return fullSinceNs != 0;
    }

    /**
     * True if the client takes too little of what waits for it, or is gone.
     *
     * @param answering true if an answer is under way
     * @param mustRead false for a client that may read as slowly as it likes
     */
    public boolean isStuck(boolean answering, boolean mustRead, long nowNs) {
        boolean full = !channel.isWritable();
        if (!full) {
            fullSinceNs = 0;
        } else if (fullSinceNs == 0 || writabilityChanges != intake.writabilityChanges) {
            writabilityChanges = intake.writabilityChanges;
            fullSinceNs = nowNs;
        }
        if (!full && !answering) {
            pulse = null;
            return false;
        }
        TcpLiveness known = pulse;
        if (known == null) {
            known = TcpLiveness.of(channel, pingMs, pongMs, nowNs);
            pulse = known;
        }
        return known.isLost(nowNs) || (full && mustRead && nowNs - fullSinceNs >= stallMs(pongMs) * 1_000_000);
    }
}
