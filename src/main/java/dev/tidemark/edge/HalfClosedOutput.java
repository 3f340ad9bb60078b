package dev.tidemark.edge;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.unix.FileDescriptor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.util.concurrent.TimeUnit;

/**
 * Writes responses to a client that has closed its sending side. Netty's epoll transport (4.2.20 to 4.2.22) takes such
 * a socket out of epoll for good, and then fails at the first write that the operating system can't take whole. So this
 * class writes the waiting bytes itself, and tries again by a timer if the client reads them slowly. Owned by the
 * connection's event loop.
 */
final class HalfClosedOutput implements WritableByteChannel {
    private static final long RETRY_MS_MAX = 100;

    private final Channel channel;
    private final FileDescriptor socket;
    private boolean writing;
    private boolean isRetryScheduled;
    /**
     * Pause before the next try. Doubles while the client reads nothing, so that many clients that don't read cost
     * nothing.
     */
    private long retryMs = 1;

    HalfClosedOutput(Channel channel, FileDescriptor socket) {
        this.channel = channel;
        this.socket = socket;
    }

    /** Writes as many waiting bytes as the client takes, and the rest later. */
    void flush() {
        ChannelOutboundBuffer waiting = channel.unsafe().outboundBuffer();
        if (waiting == null) {
            return;
        }
        waiting.addFlush();
        // A listener that is notified of new room may write and flush at once, from within write.
        if (!writing) {
            writing = true;
            try {
                write(waiting);
            } catch (IOException clientIsGone) {
                channel.unsafe().close(channel.voidPromise());
            } finally {
                writing = false;
            }
        }
    }

    private void write(ChannelOutboundBuffer waiting) throws IOException {
        while (!waiting.isEmpty()) {
            Object next = waiting.current();
            if (next instanceof HeapOutput large
                    ? large.transferred() == large.count()
                    : !((ByteBuf) next).isReadable()) {
                waiting.remove();
                continue;
            }
            long written;
            if (next instanceof HeapOutput large) {
                written = large.transferTo(this, large.transferred());
            } else {
                written = write(((ByteBuf) next).nioBuffer());
                waiting.removeBytes(Math.max(0, written));
            }
            if (written <= 0) {
                tryAgain();
                return;
            }
            retryMs = 1;
        }
    }

    @Override
    public int write(ByteBuffer bytes) throws IOException {
        return socket.write(bytes, bytes.position(), bytes.limit());
    }

    @Override
    public boolean isOpen() {
        return channel.isOpen();
    }

    /** Does nothing, because the channel closes the socket. */
    @Override
    public void close() {}

    private void tryAgain() {
        if (!isRetryScheduled) {
            isRetryScheduled = true;
            Runnable again = () -> {
                isRetryScheduled = false;
                flush();
            };
            var unused = channel.eventLoop().schedule(again, retryMs, TimeUnit.MILLISECONDS);
            retryMs = Math.min(2 * retryMs, RETRY_MS_MAX);
        }
    }
}
