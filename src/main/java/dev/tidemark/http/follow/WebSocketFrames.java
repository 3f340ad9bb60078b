package dev.tidemark.http.follow;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.charset.StandardCharsets;
import java.util.zip.Deflater;

/**
 * Frames from server to client (RFC 6455, section 5.2): final, not masked.
 *
 * <pre>
 *  0x81 | length below 126
 *  0x81 | 126 | length, 2 bytes
 *  0x81 | 127 | length, 8 bytes
 * </pre>
 *
 * An object of this class compresses them. Owned by one event loop.
 */
public final class WebSocketFrames {
    public static final int HEAD_MAX = 10;

    private static final int FINAL_TEXT = 0x81;
    private static final int FINAL_CLOSE = 0x88;
    private static final int FINAL_PING = 0x89;
    private static final int FINAL_PONG = 0x8a;
    private static final byte[] PING_PAYLOAD = "tidemark".getBytes(StandardCharsets.US_ASCII);
    static final int PING_BYTES = 2 + PING_PAYLOAD.length;
    private static final int MASKED = 0x80;
    private static final int COMPRESSED = 0x40;
    private static final int SHORT_MAX = 125;
    private static final int TWO_BYTES = 126;
    private static final int EIGHT_BYTES = 127;
    private static final int TWO_BYTES_MAX = 0xffff;
    /** Smallest payload that is compressed. Smaller ones hardly shrink. */
    private static final int DEFLATED_BYTES_MIN = 64;
    /** Length of the empty block at the end of a flush, which a compressed message leaves out. */
    private static final int TAIL_BYTES = 4;

    private final Deflater deflater = new Deflater(Deflater.BEST_SPEED, true);
    private byte[] in = new byte[4 << 10];
    private byte[] out = new byte[in.length + TAIL_BYTES];

    /** Size of a frame with that many bytes of payload. */
    public static long bytes(int payloadLength) {
        return (payloadLength <= SHORT_MAX ? 2L : payloadLength <= TWO_BYTES_MAX ? 4L : HEAD_MAX) + payloadLength;
    }

    /** Writes the head of a text frame. */
    public static void writeTextHead(ByteBuf out, int payloadLength) {
        writeHead(out, FINAL_TEXT, payloadLength);
    }

    /** Writes a ping of {@link #PING_BYTES}. */
    static ByteBuf writePing(ByteBuf out) {
        return out.writeByte(FINAL_PING).writeByte(PING_PAYLOAD.length).writeBytes(PING_PAYLOAD);
    }

    /** Skips the next frame if it is a whole pong with the length of our ping. */
    static boolean skipPong(ByteBuf in) {
        int bytes = PING_BYTES + Integer.BYTES;
        boolean isPong = in.readableBytes() >= bytes
                && in.getUnsignedShort(in.readerIndex()) == (FINAL_PONG << 8 | MASKED | PING_PAYLOAD.length);
        if (isPong) {
            in.skipBytes(bytes);
        }
        return isPong;
    }

    /** A close frame as a client sends it. Its mask is 0, which leaves the code as it is. */
    public static byte[] closeOfClient(short code) {
        return new byte[] {
            (byte) FINAL_CLOSE, (byte) (MASKED | Short.BYTES), 0, 0, 0, 0, (byte) (code >> 8), (byte) code
        };
    }

    /** Skips a head that {@link #writeTextHead} wrote, and returns the length of the payload after it. */
    static int readTextHead(ByteBuf in) {
        in.skipBytes(1);
        int length = in.readUnsignedByte();
        return length <= SHORT_MAX
                ? length
                : length == TWO_BYTES ? in.readUnsignedShort() : Math.toIntExact(in.readLong());
    }

    private static void writeHead(ByteBuf out, int first, int payloadLength) {
        out.writeByte(first);
        if (payloadLength <= SHORT_MAX) {
            out.writeByte(payloadLength);
        } else if (payloadLength <= TWO_BYTES_MAX) {
            out.writeByte(TWO_BYTES).writeShort(payloadLength);
        } else {
            out.writeByte(EIGHT_BYTES).writeLong(payloadLength);
        }
    }

    /**
     * Turns text frames into messages of permessage-deflate (RFC 7692). Each message is compressed by itself and doesn't refer to earlier ones. So all clients
     * can get the same bytes, whatever they got before.
     *
     * @param frames final text frames; released here
     */
    ByteBuf deflated(ByteBuf frames, ByteBufAllocator allocator) {
        ByteBuf deflated = allocator.directBuffer(frames.readableBytes() / 2 + 64);
        while (frames.isReadable()) {
            int start = frames.readerIndex();
            int length = readTextHead(frames);
            int from = frames.readerIndex();
            frames.readerIndex(from + length);
            int compressed = length < DEFLATED_BYTES_MIN ? length : deflate(frames, from, length);
            if (compressed < length) {
                writeHead(deflated, FINAL_TEXT | COMPRESSED, compressed);
                deflated.writeBytes(out, 0, compressed);
            } else {
                deflated.writeBytes(frames, start, from + length - start);
            }
        }
        frames.release();
        return deflated;
    }

    /** @return number of bytes in {@link #out}; {@code length} or more if compression gains nothing */
    private int deflate(ByteBuf frames, int from, int length) {
        if (in.length < length) {
            in = new byte[length];
            out = new byte[length + TAIL_BYTES];
        }
        frames.getBytes(from, in, 0, length);
        deflater.reset();
        deflater.setInput(in, 0, length);
        int compressed = deflater.deflate(out, 0, length + TAIL_BYTES, Deflater.SYNC_FLUSH);
        return compressed == length + TAIL_BYTES ? length : compressed - TAIL_BYTES;
    }

    void close() {
        deflater.end();
    }
}
