package dev.tidemark.edge;

import io.netty.channel.Channel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The connections of all edges together. When there are too many, a new one replaces an unused one. The unused one is
 * chosen by unused time, multiplied by the number of connections from the same address. So a client with many
 * connections loses them first, and the others still get in. Any thread.
 */
public final class Connections {
    /** One in so many unused connections is closed at the same time, because choosing means scanning all of them. */
    private static final int UNUSED_PART = 32;

    public final ConnectionMemory memory;
    public final RefusalLog refusals;
    public final FollowerPlaces places;

    private final int max;
    private final AtomicInteger open = new AtomicInteger();

    /** A connection that may have to make room for a new one. Owned by its event loop. */
    public interface Peer {
        Channel channel();

        /** Time for which the connection has waited for its client; 0 if the client waits for the server. */
        long unusedNs(long nowNs);

        /** Ends the connection now, even if written bytes are lost. */
        void abort();
    }

    /**
     * @param max greatest number of connections, all edges together
     * @param memory outside the heap, for bytes that wait at the connections
     * @param refusals one for all ports of the process
     */
    public Connections(int max, ConnectionMemory memory, RefusalLog refusals) {
        this.refusals = refusals;
        this.max = max;
        places = new FollowerPlaces(max, memory.clock);
        this.memory = memory;
    }

    /**
     * Counts a new connection until it is closed.
     *
     * @param peers the other connections of its event loop. They are enough to choose from, because accepted connections are spread evenly
     *     over the loops
     * @return false if there are too many connections and no unused one can be closed
     */
    public boolean admits(Channel channel, Collection<? extends Peer> peers, long nowNs) {
        var unused = channel.closeFuture().addListener(closed -> open.decrementAndGet());
        return open.incrementAndGet() <= max || closesUnused(peers, nowNs);
    }

    private static boolean closesUnused(Collection<? extends Peer> peers, long nowNs) {
        Map<InetAddress, Integer> held = new HashMap<>();
        peers.forEach(peer -> held.merge(address(peer), 1, Integer::sum));
        List<? extends Peer> unused = peers.stream()
                .filter(peer -> peer.unusedNs(nowNs) > 0)
                .sorted(Comparator.comparingDouble(
                        peer -> -1.0 * peer.unusedNs(nowNs) * held.getOrDefault(address(peer), 1)))
                .toList();
        List<? extends Peer> closed = unused.subList(0, Math.min(unused.size(), 1 + unused.size() / UNUSED_PART));
        closed.forEach(Peer::abort);
        return !closed.isEmpty();
    }

    /** Address of the client. All connections without an IP address count as those of one client. */
    private static InetAddress address(Peer peer) {
        InetAddress address =
                peer.channel().remoteAddress() instanceof InetSocketAddress inet ? inet.getAddress() : null;
        return address == null ? InetAddress.getLoopbackAddress() : address;
    }
}
