package dev.tidemark.http.exchange;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpVersion;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * The body of one response in gzip (RFC 1952). The client can decode each piece as it arrives. A response that is broken off lacks both its last chunk and
 * gzip's trailer. Used on the connection's event loop.
 */
final class GzipResponse {
    private static final byte[] HEADER = {0x1f, (byte) 0x8b, 8, 0, 0, 0, 0, 0, 0, (byte) 0xff};
    private static final byte[] EMPTY_LAST_BLOCK = {3, 0};
    private static final CharSequence ACCEPT_ENCODING = HttpHeaders.createOptimized("Accept-Encoding");

    private final Exchange exchange;
    private final Compressor compressor;
    private final CRC32 checksum = new CRC32();
    /** Number of bytes before compression, modulo 2^32 as in gzip's trailer. */
    private int plainBytes;

    private GzipResponse(Exchange exchange, Compressor compressor) {
        this.exchange = exchange;
        this.compressor = compressor;
    }

    /** True for JSON and text. Most other payloads, such as images, are compressed already. */
    static boolean suits(CharSequence contentType) {
        String type = contentType.toString();
        return type.startsWith("text/") || type.contains("json");
    }

    /**
     * Begins a compressed response, whose status and other headers are set. HTTP/1.0 gets no compression: without a length and without chunks, a response that
     * was broken off would look complete.
     *
     * @param length bytes before compression; negative if that isn't known
     * @return null if the response stays uncompressed
     */
    static @Nullable GzipResponse begin(Exchange exchange, Compressor compressor, long length) {
        var headers = exchange.response.headers();
        String vary = headers.get(HttpHeaders.VARY);
        headers.set(HttpHeaders.VARY, vary == null ? ACCEPT_ENCODING : vary + ", " + ACCEPT_ENCODING);
        if ((length >= 0 && length <= Compressor.PLAIN_BYTES_MAX)
                || exchange.isHead()
                || exchange.request.version() == HttpVersion.HTTP_1_0
                || !Compressor.isWanted(exchange.request.getHeader(ACCEPT_ENCODING))
                || !compressor.hasRoom()) {
            return null;
        }
        headers.set(HttpHeaders.CONTENT_ENCODING, "gzip");
        exchange.frame(true);
        exchange.response.write(Buffer.buffer(HEADER));
        return new GzipResponse(exchange, compressor);
    }

    /** Writes a piece, one slice in each task of the event loop, and then runs {@code then}. The bytes must not change until then. */
    void write(byte[] bytes, int length, Runnable then) {
        write(bytes, 0, length, then);
    }

    private void write(byte[] bytes, int from, int to, Runnable then) {
        if (exchange.hasEnded()) {
            return;
        }
        int length = Math.min(to - from, Compressor.SLICE_BYTES);
        if (length > 0) {
            checksum.update(bytes, from, length);
            plainBytes += length;
            exchange.response.write(compressor.deflate(bytes, from, length));
        }
        if (from + length == to) {
            then.run();
            return;
        }
        compressor.waitingBytes += to;
        exchange.later(() -> {
            compressor.waitingBytes -= to;
            write(bytes, from + length, to, then);
        });
    }

    /** Writes the last piece as {@link #write} does, and ends the response. */
    void end(byte[] bytes, int length) {
        write(
                bytes,
                length,
                () -> exchange.response.end(Buffer.buffer(EMPTY_LAST_BLOCK)
                        .appendIntLE((int) checksum.getValue())
                        .appendIntLE(plainBytes)));
    }
}
