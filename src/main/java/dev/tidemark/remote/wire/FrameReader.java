package dev.tidemark.remote.wire;

import io.vertx.core.buffer.Buffer;
import java.util.function.Consumer;

/** Cuts the bytes of a connection into {@link Frames}. One thread. */
public final class FrameReader {
    private final int bytesMax;
    private final Consumer<byte[]> frames;
    private final byte[] length = new byte[Integer.BYTES];

    /** The length or the frame that is being filled. */
    private byte[] part = length;

    private boolean inFrame;
    private int filled;

    /** @param frames gets each frame without its length */
    public FrameReader(int bytesMax, Consumer<byte[]> frames) {
        this.bytesMax = bytesMax;
        this.frames = frames;
    }

    /** @throws IllegalArgumentException at a length that no frame has; nothing after that can be read */
    public void read(Buffer piece) {
        int at = 0;
        while (at < piece.length()) {
            int count = Math.min(part.length - filled, piece.length() - at);
            piece.getBytes(at, at + count, part, filled);
            at += count;
            filled += count;
            if (filled == part.length) {
                next();
            }
        }
    }

    private void next() {
        byte[] whole = part;
        part = inFrame ? length : new byte[announced()];
        filled = 0;
        inFrame = !inFrame;
        if (!inFrame) {
            frames.accept(whole);
        }
    }

    private int announced() {
        int bytes = WireIn.fixed(length, 0);
        if (bytes < Frames.HEAD_BYTES || bytes > bytesMax) {
            throw new IllegalArgumentException(
                    "a frame of " + bytes + " bytes; allowed are " + Frames.HEAD_BYTES + " to " + bytesMax);
        }
        return bytes;
    }
}
