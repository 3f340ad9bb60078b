package dev.tidemark.ingest.body;

import dev.tidemark.event.id.Problem;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Locale;
import java.util.zip.CRC32;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;
import org.jspecify.annotations.Nullable;

/**
 * Decodes gzip (RFC 1952) of one or more members, strictly: every header, checksum and length is checked, and nothing
 * may follow the last member. The size is limited while decoding, so that a small body can't take much memory.
 *
 * <p>{@link java.util.zip.GZIPInputStream} isn't used, because it silently accepts anything after a member.
 */
public final class Gunzip {
    private static final int MAGIC = 0x8b1f;
    private static final int HEADER_BYTES = 10;
    private static final int TRAILER_BYTES = 8;
    private static final int HEADER_CRC = 2;
    private static final int EXTRA = 4;
    private static final int NAME = 8;
    private static final int COMMENT = 16;
    private static final int RESERVED = 0xe0;
    private static final int SCRATCH_BYTES = 16 << 10;

    private final byte[] source;
    private final ByteBuffer numbers;
    private final int bytesMax;
    private final Inflater inflater = new Inflater(true);
    private final CRC32 crc = new CRC32();
    private final byte[] scratch = new byte[SCRATCH_BYTES];
    private int length;

    private Gunzip(byte[] source, int bytesMax) {
        this.source = source;
        this.numbers = ByteBuffer.wrap(source).order(ByteOrder.LITTLE_ENDIAN);
        this.bytesMax = bytesMax;
    }

    /** @throws Problem {@link Problem.Kind#UNSUPPORTED_TYPE} for anything but one of {@code gzip}, {@code x-gzip}, {@code identity} */
    public static boolean isPacked(@Nullable String contentEncoding) {
        String coding = contentEncoding == null ? "" : contentEncoding.trim().toLowerCase(Locale.ROOT);
        return switch (coding) {
            case "", "identity" -> false;
            case "gzip", "x-gzip" -> true;
            default ->
                throw new Problem(
                        Problem.Kind.UNSUPPORTED_TYPE,
                        "content encoding '" + Problem.quote(coding) + "' isn't supported; allowed is gzip, once");
        };
    }

    /**
     * Length of the decoded bytes, at most {@code bytesMax}. Checks everything, but keeps none of the decoded bytes. Takes up to some ten
     * milliseconds for large bodies, so it isn't for event loops.
     *
     * @throws Problem {@link Problem.Kind#TOO_LARGE} naming {@code limits.body_bytes}, or {@link Problem.Kind#BAD_BODY} if the body isn't
     *     gzip
     */
    public static int decodedLength(byte[] source, int bytesMax) {
        Gunzip gunzip = new Gunzip(source, bytesMax);
        gunzip.members(null);
        return gunzip.length;
    }

    /** The decoded bytes, or null if there are more than {@code bytesMax}. Decoding stops at that size. As slow as {@link #decodedLength}. */
    public static byte @Nullable [] decodeUpTo(byte[] source, int bytesMax) {
        Gunzip gunzip = new Gunzip(source, bytesMax);
        byte[] decoded = new byte[bytesMax];
        try {
            gunzip.members(decoded);
            return gunzip.length == bytesMax ? decoded : Arrays.copyOf(decoded, gunzip.length);
        } catch (Problem e) {
            if (e.kind() == Problem.Kind.TOO_LARGE) {
                return null;
            }
            throw e;
        }
    }

    /** @param target gets the decoded bytes; null to keep none */
    private void members(byte @Nullable [] target) {
        try {
            int at = 0;
            do {
                at = member(at, target);
            } while (at < source.length);
        } finally {
            inflater.end();
        }
    }

    /** Decodes the member that starts at {@code start}, and returns the index after it. */
    private int member(int start, byte @Nullable [] target) {
        int deflated = header(start);
        int from = length;
        inflater.reset();
        inflater.setInput(source, deflated, source.length - deflated);
        crc.reset();
        while (!inflater.finished()) {
            inflate(target);
        }
        int trailer = source.length - inflater.getRemaining();
        need(trailer, TRAILER_BYTES);
        if (numbers.getInt(trailer) != (int) crc.getValue() || numbers.getInt(trailer + 4) != length - from) {
            throw malformed("its checksum or length is wrong");
        }
        return trailer + TRAILER_BYTES;
    }

    private void inflate(byte @Nullable [] target) {
        try {
            int count = inflater.inflate(scratch, 0, scratch.length);
            if (count > bytesMax - length) {
                throw BodyParser.bodyTooLarge(bytesMax, "the decoded body");
            }
            crc.update(scratch, 0, count);
            if (target != null) {
                System.arraycopy(scratch, 0, target, length, count);
            }
            length += count;
            if (count == 0 && inflater.needsInput() && !inflater.finished()) {
                throw cutOff();
            }
            if (inflater.needsDictionary()) {
                throw malformed("it needs a dictionary");
            }
        } catch (DataFormatException e) {
            throw malformed("its data is damaged").causedBy(e);
        }
    }

    private int header(int start) {
        need(start, HEADER_BYTES);
        if (unsigned16(start) != MAGIC) {
            throw malformed(start == 0 ? "it doesn't start as gzip does" : "something follows its last member");
        }
        int flags = source[start + 3];
        if (source[start + 2] != 8 || (flags & RESERVED) != 0) {
            throw malformed("its header is unknown");
        }
        int at = start + HEADER_BYTES;
        if ((flags & EXTRA) != 0) {
            need(at, 2);
            int extra = unsigned16(at);
            need(at + 2, extra);
            at += 2 + extra;
        }
        at = (flags & NAME) != 0 ? afterZero(at) : at;
        at = (flags & COMMENT) != 0 ? afterZero(at) : at;
        if ((flags & HEADER_CRC) != 0) {
            need(at, 2);
            crc.reset();
            crc.update(source, start, at - start);
            if (unsigned16(at) != (crc.getValue() & 0xffff)) {
                throw malformed("the checksum of its header is wrong");
            }
            at += 2;
        }
        return at;
    }

    private int afterZero(int start) {
        int at = start;
        while (at < source.length && source[at] != 0) {
            at++;
        }
        need(at, 1);
        return at + 1;
    }

    private void need(int at, int count) {
        if (at + count > source.length) {
            throw cutOff();
        }
    }

    private int unsigned16(int at) {
        return Short.toUnsignedInt(numbers.getShort(at));
    }

    private static Problem cutOff() {
        return malformed("it is cut off");
    }

    private static Problem malformed(String why) {
        return new Problem(Problem.Kind.BAD_BODY, "the body isn't valid gzip: " + why);
    }
}
