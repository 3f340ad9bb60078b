package dev.tidemark.remote.link;

import dev.tidemark.remote.LinkMetrics;
import dev.tidemark.remote.LinkSocket;
import dev.tidemark.remote.wire.FrameReader;
import dev.tidemark.remote.wire.WireOut;
import io.vertx.core.buffer.Buffer;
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

    private final LinkSocket socket;
    private final LinkMetrics metrics;
    private final Queue<WireOut> waiting = new ArrayDeque<>();

    /** Bytes of the first waiting frame that are written already. */
    private int written;

    private long waitingBytes;

    FrameSocket(LinkSocket socket, LinkMetrics metrics) {
        this.socket = socket;
        this.metrics = metrics;
    }

    /** @param drained called when the socket has taken output that had to wait */
    void start(int frameBytesMax, Consumer<byte[]> frames, Runnable drained, Runnable closed) {
        FrameReader reader = new FrameReader(frameBytesMax, frames);
        socket.start(
                piece -> read(reader, piece),
                () -> {
                    flush();
                    drained.run();
                },
                () -> {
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
            LOG.warn("the link with {} is closed: {}", socket, unreadable.toString());
            cut();
        }
    }

    boolean isOpen() {
        return socket.isOpen();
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

    /** Writes as much as the socket accepts. Joins many small frames into one write. */
    void flush() {
        while (waitingBytes > 0 && !socket.isFull()) {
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
            metrics.sentBytes.add(size);
            socket.write(piece);
        }
    }

    void pause() {
        socket.pause();
    }

    void resume() {
        socket.resume();
    }

    void cut() {
        socket.cut();
    }
}
