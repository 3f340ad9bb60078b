package dev.tidemark.remote.link;

import dev.tidemark.remote.LinkFigures;
import dev.tidemark.remote.LinkSocket;
import dev.tidemark.remote.wire.FrameReader;
import dev.tidemark.remote.wire.WireOut;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelOption;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Frames in both directions over one connection. Output waits on the heap until the socket takes it. Owned by the socket's event loop. */
final class FrameSocket {
    private static final Logger LOG = LoggerFactory.getLogger(FrameSocket.class);

    /** Most bytes of one write. Netty copies each write to memory outside the heap, which is scarce. */
    private static final int PIECE_BYTES = 128 << 10;

    private final NetSocket socket;
    private final Channel channel;
    private final LinkFigures figures;
    private final Queue<WireOut> waiting = new ArrayDeque<>();

    /** Bytes of the first waiting frame that are written already. */
    private int written;

    private long waitingBytes;

    FrameSocket(LinkSocket link, LinkFigures figures) {
        socket = link.socket();
        this.figures = figures;
        channel = link.channel();
    }

    /** @param drained called when the socket has taken output that had to wait */
    void start(int frameBytesMax, Consumer<byte[]> frames, Runnable drained, Runnable closed) {
        FrameReader reader = new FrameReader(frameBytesMax, frames);
        socket.exceptionHandler(this::broke);
        socket.drainHandler(room -> {
            flush();
            drained.run();
        });
        socket.handler(piece -> read(reader, piece));
        var unused = channel.closeFuture().addListener(ended -> {
            waiting.clear();
            waitingBytes = 0;
            closed.run();
        });
    }

    private void read(FrameReader reader, Buffer piece) {
        try {
            if (isOpen()) {
                reader.read(piece);
            }
        } catch (IllegalArgumentException | OutOfMemoryError unreadable) {
            LOG.warn("the link with {} is closed: {}", socket.remoteAddress(), unreadable.toString());
            cut();
        }
    }

    private void broke(Throwable failure) {
        LOG.debug("a link broke", failure);
        cut();
    }

    boolean isOpen() {
        return channel.isActive();
    }

    long waitingBytes() {
        return waitingBytes;
    }

    /** Adds a frame for the next {@link #flush}. */
    void add(WireOut frame) {
        if (isOpen()) {
            waiting.add(frame);
            waitingBytes += frame.length();
        }
    }

    /** Writes as much as the socket takes, and many small frames at once. */
    void flush() {
        while (waitingBytes > 0 && !socket.writeQueueFull()) {
            int size = (int) Math.min(PIECE_BYTES, waitingBytes);
            Buffer piece = Buffer.buffer(size);
            while (piece.length() < size) {
                WireOut frame = waiting.element();
                int count = Math.min(size - piece.length(), frame.length() - written);
                piece.appendBytes(frame.array(), written, count);
                written += count;
                if (written == frame.length()) {
                    waiting.remove();
                    written = 0;
                }
            }
            waitingBytes -= size;
            figures.sentBytes.add(size);
            socket.write(piece).onFailure(this::broke);
        }
    }

    void pause() {
        socket.pause();
    }

    void resume() {
        socket.resume();
    }

    /** Ends the connection at once. Vert.x would first wait until the other node has taken everything. */
    void cut() {
        if (!channel.isOpen()) {
            return;
        }
        try {
            // The kernel would go on sending, and a call would arrive long after it was repeated elsewhere.
            channel.config().setOption(ChannelOption.SO_LINGER, 0);
        } catch (ChannelException alreadyClosed) {
            LOG.debug("a link was closed already", alreadyClosed);
        }
        var unused = channel.pipeline().firstContext().close();
    }
}
