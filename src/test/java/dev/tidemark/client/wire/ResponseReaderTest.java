package dev.tidemark.client.wire;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.Seeds;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ResponseReaderTest {
    private record Whole(int status, byte[] body, boolean keepsAlive) {}

    /** Reads in pieces of any size, with time-outs between them. */
    private static Whole read(byte[] wire, Random random) throws IOException {
        InputStream all = new ByteArrayInputStream(wire);
        InputStream pieces = new InputStream() {
            @Override
            public int read() {
                throw new UnsupportedOperationException();
            }

            @Override
            public int read(byte[] to, int from, int length) throws IOException {
                if (random.nextInt(4) == 0) {
                    throw new SocketTimeoutException();
                }
                return all.read(to, from, Math.min(length, 1 + random.nextInt(random.nextBoolean() ? 5 : 9_000)));
            }
        };
        ResponseReader response = new ResponseReader(pieces, true);
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        while (true) {
            try {
                ByteBuffer piece = response.next();
                if (piece == null) {
                    return new Whole(response.status(), body.toByteArray(), response.keepsAlive());
                }
                body.write(piece.array(), piece.position(), piece.remaining());
            } catch (SocketTimeoutException slow) {
                assertFalse(response.keepsAlive());
            }
        }
    }

    private static byte[] chunked(byte[] body, Random random) {
        StringBuilder chunks = new StringBuilder();
        for (int at = 0, size; at < body.length; at += size) {
            size = 1 + random.nextInt(body.length - at);
            chunks.append(Integer.toHexString(size))
                    .append(random.nextBoolean() ? "" : " ;a=b")
                    .append("\r\n");
            chunks.append(new String(body, at, size, ISO_8859_1)).append("\r\n");
        }
        return (chunks + "0\r\n" + (random.nextBoolean() ? "" : "Trailer: 1\r\n") + "\r\n").getBytes(ISO_8859_1);
    }

    private static byte[] wire(String head, byte[] body) {
        return (head + "\r\n\r\n" + new String(body, ISO_8859_1)).getBytes(ISO_8859_1);
    }

    @Test
    void anyBodyComesWholeAndNoShorterOneDoes() throws IOException {
        for (int seed = 0; seed < 300; seed++) {
            Random random = Seeds.random(seed);
            byte[] body = new byte[random.nextInt(random.nextBoolean() ? 3 : 70_000)];
            random.nextBytes(body);
            int status = 400 + random.nextInt(200);
            boolean closes = random.nextBoolean();
            boolean inChunks = random.nextBoolean();
            byte[] wire = wire(
                    "HTTP/1.1 " + status + " Any\r\nx: " + "y".repeat(random.nextInt(6_000))
                            + (inChunks ? "\r\nTransfer-Encoding: Chunked" : "\r\ncontent-LENGTH:  " + body.length)
                            + (closes ? "\r\nConnection: close" : ""),
                    inChunks ? chunked(body, random) : body);

            Whole response = read(wire, random);
            assertArrayEquals(body, response.body(), "seed " + seed);
            assertEquals(status, response.status(), "seed " + seed);
            assertEquals(!closes, response.keepsAlive(), "seed " + seed);
            byte[] cut = Arrays.copyOf(wire, random.nextBoolean() ? wire.length - 1 : random.nextInt(wire.length));
            assertThrows(IOException.class, () -> read(cut, random), "seed " + seed);
        }
    }

    @Test
    void aDamagedHeadFailsAsInputOrLeavesTheBodyAlone() {
        for (int seed = 0; seed < 2_000; seed++) {
            Random random = Seeds.random(seed);
            byte[] wire =
                    wire("HTTP/1.1 200 OK\r\nContent-Length: 3\r\nConnection: keep-alive", "abc".getBytes(ISO_8859_1));
            wire[random.nextInt(wire.length - 3)] = (byte) ":\r\n 9-x".charAt(random.nextInt(7));
            try {
                Whole response = read(wire, random);
                String body = new String(response.body(), ISO_8859_1);
                // A head that ends early has no length, so the rest is the body of a connection that ends.
                assertTrue(
                        response.keepsAlive() ? body.equals("abc") : body.endsWith("abc") || body.length() == 3,
                        "seed " + seed);
            } catch (IOException refused) {
                assertTrue(refused.getMessage().length() > 10, "seed " + seed);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "HTTP/1.1 200 OK||ab, 200, ab, false",
        "HTTP/1.0 200 OK|Content-Length: 2||ab, 200, ab, false",
        "HTTP/1.1 103 Early Hints|Content-Length: 0||HTTP/1.1 201|Content-Length: 2||ab, 201, ab, true",
        "HTTP/1.1 200 OK|Transfer-Encoding: chunked|Content-Length: 0||2|ab|0||, 200, ab, true",
        "HTTP/1.1 200 OK|Content-Length: 2|Content-Length: 2||ab, 200, ab, true",
        "HTTP/1.1 204 No Content||, 204, '', true",
        "HTTP/1.1 304 Not Modified|Content-Length: 2||, 304, '', true"
    })
    void eachFormOfAResponseIsRead(String text, int status, String body, boolean keepsAlive) throws IOException {
        Whole response = read(text.replace("|", "\r\n").getBytes(ISO_8859_1), new Random(1));
        assertEquals(status, response.status());
        assertEquals(body, new String(response.body(), ISO_8859_1));
        assertEquals(keepsAlive, response.keepsAlive());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "-ERR unknown command",
                "HTTP/1.1 200 OK|Content-Length: 0|Content-Length: 1",
                "HTTP/1.1 200 OK|Content-Length: -1",
                "HTTP/1.1 200 OK|Content-Length: 99999999999999999999",
                "HTTP/1.1 200 OK|Transfer-Encoding: chunked||1|ab|0",
                "HTTP/1.1 200 OK|Transfer-Encoding: chunked||x"
            })
    void otherFormsAreRefused(String text) {
        assertThrows(ProtocolException.class, () -> read(wire(text.replace("|", "\r\n"), new byte[0]), new Random(1)));
    }

    @Test
    void aHeadHasALimit() {
        for (String lines : new String[] {"x".repeat(400_000), "x: y\r\n".repeat(70_000)}) {
            assertThrows(
                    ProtocolException.class,
                    () -> read(wire("HTTP/1.1 200 OK\r\n" + lines, new byte[0]), new Random(1)));
        }
    }

    @Test
    void bytesAfterTheBodyEndTheConnection() throws IOException {
        ResponseReader response = new ResponseReader(
                new ByteArrayInputStream(wire("HTTP/1.1 200 OK\r\nContent-Length: 1", new byte[2])), true);
        assertEquals(1, response.next().remaining());
        assertFalse(response.keepsAlive());
    }
}
