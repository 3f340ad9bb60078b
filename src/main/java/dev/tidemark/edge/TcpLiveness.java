package dev.tidemark.edge;

import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.epoll.EpollTcpInfo;
import java.util.function.BooleanSupplier;

/**
 * Checks whether the machine at the other end of a connection still responds, as the operating system sees it. A peer
 * that is reachable but reads nothing responds to TCP's probes; a peer that is gone or cut off doesn't. Writes and
 * pings would show that too late: a write only fails after many minutes, and a ping waits for earlier output.
 *
 * <p>Without the native transport nothing is known, and the peer counts as reachable.
 */
public final class TcpLiveness {
    private static final ThreadLocal<EpollTcpInfo> INFO = ThreadLocal.withInitial(EpollTcpInfo::new);

    private final BooleanSupplier unanswered;
    private final long checkIntervalNs;
    private final long lostNs;
    private long checkedNs;
    private boolean silent;
    private long silentSinceNs;

    /**
     * @param unanswered true if something was sent to the peer more than once and has no response yet
     * @param checkMs time between two checks
     * @param lostMs time without any response after which a peer is lost
     */
    TcpLiveness(BooleanSupplier unanswered, long checkMs, long lostMs, long nowNs) {
        this.unanswered = unanswered;
        checkIntervalNs = checkMs * 1_000_000;
        lostNs = lostMs * 1_000_000;
        checkedNs = nowNs;
    }

    /**
     * Watches the peer of a channel.
     *
     * @param pingMs eight times the interval of checks
     * @param lostMs time without any response after which the machine is lost
     */
    public static TcpLiveness of(BackPressure output, long pingMs, long lostMs, long nowNs) {
        return new TcpLiveness(new Probe(output), checkMs(pingMs), lostMs, nowNs);
    }

    /** Time between two checks. */
    public static long checkMs(long pingMs) {
        return Math.max(1, pingMs / 8);
    }

    /** Records a response of the peer, for a caller that pauses its checks. */
    public void responded() {
        silent = false;
    }

    /** Asks the operating system, unless the peer is known to have acknowledged all output. */
    private static final class Probe implements BooleanSupplier {
        private final BackPressure output;
        private int acknowledgedFlushes;

        Probe(BackPressure output) {
            this.output = output;
        }

        @Override
        public boolean getAsBoolean() {
            if (acknowledgedFlushes == output.flushes
                    || !(output.channel instanceof EpollSocketChannel socket)
                    || !socket.isOpen()) {
                return false;
            }
            EpollTcpInfo info = socket.tcpInfo(INFO.get());
            boolean isSilent = info.retransmits() > 0 || info.probes() > 0;
            if (!isSilent && info.unacked() == 0 && info.backoff() == 0 && output.waitingBytes() == 0) {
                acknowledgedFlushes = output.flushes;
            }
            return isSilent;
        }
    }

    /** Time until the next check is due. */
    public long waitNs(long nowNs) {
        return checkedNs + checkIntervalNs - nowNs;
    }

    /** Checks the peer if a check is due. True if the peer hasn't responded for too long. */
    public boolean isLost(long nowNs) {
        if (nowNs - checkedNs < checkIntervalNs) {
            return false;
        }
        checkedNs = nowNs;
        boolean before = silent;
        silent = unanswered.getAsBoolean();
        if (silent && !before) {
            silentSinceNs = nowNs;
        }
        return silent && nowNs - silentSinceNs >= lostNs;
    }
}
