package dev.tidemark.edge;

import dev.tidemark.runtime.Clock;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.epoll.EpollSocketChannel;
import org.jspecify.annotations.Nullable;

/** Distinguishes a client that has stopped reading from one that reads slowly. Owned by the connection's event loop. */
final class StallWatch {
    /** Time without a byte after which a client has stopped. TCP shows a slow reader's progress only in steps. */
    private static final long STALL_MS = 10_000;

    private final Channel channel;
    private final Clock clock;

    /** The oldest unsent message at the last check, and the bytes that were sent of it. */
    private @Nullable Object message;

    private long sentBytes;
    private long sinceNs;

    StallWatch(Channel channel, Clock clock) {
        this.channel = channel;
        this.clock = clock;
    }

    /** True if output waits, and none has left for a long time. Must be called several times within that time. */
    boolean isStalled() {
        ChannelOutboundBuffer output = channel.unsafe().outboundBuffer();
        Object oldest = output == null ? null : output.current();
        if (output == null || oldest == null) {
            message = null;
            return false;
        }
        long nowNs = clock.monotonicNs();
        if (oldest != message || output.currentProgress() != sentBytes) {
            message = oldest;
            sentBytes = output.currentProgress();
            sinceNs = nowNs;
        }
        return nowNs - sinceNs >= STALL_MS * 1_000_000;
    }

    /** True if the operating system still sends from its own buffer, which lasts long for a slow reader. */
    boolean systemSends() {
        return channel instanceof EpollSocketChannel socket
                && socket.isOpen()
                && socket.tcpInfo().lastDataSent() < STALL_MS;
    }
}
