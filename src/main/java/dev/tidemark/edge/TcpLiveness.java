package dev.tidemark.edge;

import io.netty.channel.Channel;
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
    public static TcpLiveness of(Channel channel, long pingMs, long lostMs, long nowNs) {
        BooleanSupplier unanswered = () -> channel instanceof EpollSocketChannel socket && isUnanswered(socket);
        return new TcpLiveness(unanswered, Math.max(1, pingMs / 8), lostMs, nowNs);
    }

    private static boolean isUnanswered(EpollSocketChannel socket) {
        EpollTcpInfo info = socket.isOpen() ? socket.tcpInfo() : new EpollTcpInfo();
        return info.retransmits() > 0 || info.probes() > 0;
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
