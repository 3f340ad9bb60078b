package dev.tidemark.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.client.wire.SizedResponse;
import dev.tidemark.event.Seeds;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.SocketTimeoutException;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SizedResponseTest {
    /** Reads in pieces of any size, with time-outs between them. */
    private static SizedResponse read(byte[] wire, Random random) throws IOException {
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
        SizedResponse response = new SizedResponse();
        while (true) {
            try {
                if (response.read(pieces)) {
                    return response;
                }
            } catch (SocketTimeoutException slow) {
                assertFalse(response.isWhole());
            }
        }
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
            byte[] wire = wire(
                    "HTTP/1.1 " + status + " Any\r\nx: " + "y".repeat(random.nextInt(6_000)) + "\r\ncontent-LENGTH:  "
                            + body.length + (closes ? "\r\nConnection: close" : ""),
                    body);

            SizedResponse response = read(wire, random);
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
                assertEquals("abc", new String(read(wire, random).body(), ISO_8859_1), "seed " + seed);
            } catch (IOException refused) {
                assertTrue(refused.getMessage().length() > 10, "seed " + seed);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "HTTP/1.1 200 OK",
                "HTTP/1.0 200 OK\r\nContent-Length: 0",
                "HTTP/1.1 103 Early Hints\r\nContent-Length: 0",
                "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\nContent-Length: 0",
                "HTTP/1.1 200 OK\r\nContent-Length: 0\r\nContent-Length: 1",
                "HTTP/1.1 200 OK\r\nContent-Length: 9999999999"
            })
    void otherFormsAreLeftToTheJdk(String head) {
        assertThrows(SizedResponse.OtherForm.class, () -> read(wire(head, new byte[0]), new Random(1)));
    }

    @Test
    void bytesAfterTheBodyEndTheConnection() throws IOException {
        SizedResponse response = new SizedResponse();
        assertTrue(response.read(new ByteArrayInputStream(wire("HTTP/1.1 200 OK\r\nContent-Length: 1", new byte[2]))));
        assertFalse(response.keepsAlive());
    }
}
