package dev.tidemark.ingest.body;

import dev.tidemark.event.id.Problem;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.Locale;
import org.apache.commons.compress.compressors.gzip.GzipCompressorInputStream;
import org.apache.commons.io.IOUtils;
import org.jspecify.annotations.Nullable;

/**
 * Decodes gzip (RFC 1952) of one or more members, strictly: the checksum and the length of each are checked, and nothing
 * may follow the last member. The size is limited while decoding, so that a small body can't take much memory.
 *
 * <p>{@link java.util.zip.GZIPInputStream} isn't used, because it silently accepts anything after a member.
 */
public final class Gunzip {
    private Gunzip() {}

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
        try (InputStream plain = open(source)) {
            long length = IOUtils.skip(plain, bytesMax + 1L);
            if (length > bytesMax) {
                throw BodyParser.bodyTooLarge(bytesMax, "the decoded body");
            }
            return (int) length;
        } catch (IOException e) {
            throw malformed(e);
        }
    }

    /** The decoded bytes, or null if there are more than {@code bytesMax}. Decoding stops at that size. As slow as {@link #decodedLength}. */
    public static byte @Nullable [] decodeUpTo(byte[] source, int bytesMax) {
        try (InputStream plain = open(source)) {
            byte[] decoded = new byte[bytesMax];
            int length = plain.readNBytes(decoded, 0, bytesMax);
            if (plain.read() >= 0) {
                return null;
            }
            return length == bytesMax ? decoded : Arrays.copyOf(decoded, length);
        } catch (IOException e) {
            throw malformed(e);
        }
    }

    private static InputStream open(byte[] source) throws IOException {
        return GzipCompressorInputStream.builder()
                .setInputStream(new ByteArrayInputStream(source))
                .setDecompressConcatenated(true)
                .get();
    }

    private static Problem malformed(IOException e) {
        String why = e instanceof EOFException ? "it is cut off" : e.getMessage();
        return new Problem(Problem.Kind.BAD_BODY, "the body isn't valid gzip: " + why).causedBy(e);
    }
}
