package dev.tidemark.http.follow;

import io.netty.buffer.ByteBuf;

/** Skips each message of a client whose first frame is too long, because Netty's decoder would give up the connection. See {@link WebSocketFrames}. */
final class LongMessages {
    private static final int CONTINUATION = 0;
    private static final int BINARY = 2;
    private static final int MASK_BYTES = 4;

    private final int bytesMax;
    /** The rest of the frame that is being skipped. */
    private long leftBytes;

    private boolean skipsContinuations;

    LongMessages(int bytesMax) {
        this.bytesMax = bytesMax;
    }

    /**
     * True if a frame to decode begins here. Otherwise bytes were skipped, or more are needed.
     *
     * @param tooLong runs once for each message that is skipped
     */
    boolean passes(ByteBuf in, Runnable tooLong) {
        if (leftBytes > 0) {
            int bytes = (int) Math.min(leftBytes, in.readableBytes());
            in.skipBytes(bytes);
            leftBytes -= bytes;
            return false;
        }
        int at = in.readerIndex();
        int size = in.isReadable(2) ? in.getByte(at + 1) & 0x7f : 0;
        int headBytes = size < 126 ? 2 : size == 126 ? 4 : WebSocketFrames.HEAD_MAX;
        if (!in.isReadable(headBytes)) {
            return false;
        }
        long length = size < 126 ? size : size == 126 ? in.getUnsignedShort(at + 2) : in.getLong(at + 2);
        int opcode = in.getByte(at) & 0xf;
        boolean skips = opcode == CONTINUATION ? skipsContinuations : opcode <= BINARY && length > bytesMax;
        if (!skips || length < 0 || length > Integer.MAX_VALUE) {
            return true;
        }
        skipsContinuations = (in.getByte(at) & 0x80) == 0;
        leftBytes = MASK_BYTES + length;
        in.skipBytes(headBytes);
        if (opcode != CONTINUATION) {
            tooLong.run();
        }
        return false;
    }
}
