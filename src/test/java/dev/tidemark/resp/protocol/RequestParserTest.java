package dev.tidemark.resp.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.support.Seed;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class RequestParserTest {
    /** Requests as their words, each byte a character. */
    private static List<List<String>> parse(RequestParser parser, ByteBuf in) {
        List<List<String>> requests = new ArrayList<>();
        for (Request next = parser.parse(in, true); next != null; next = parser.parse(in, true)) {
            requests.add(next.words().stream()
                    .map(word -> new String(word, StandardCharsets.ISO_8859_1))
                    .toList());
        }
        return requests;
    }

    private static ByteBuf bytes(String text) {
        return Unpooled.copiedBuffer(text, StandardCharsets.ISO_8859_1);
    }

    private static List<List<String>> parse(String text) {
        return parse(new RequestParser(), bytes(text));
    }

    private static String wrong(String text) {
        return assertThrows(ErrorReply.class, () -> parse(text), text).text();
    }

    @Test
    void arraysAndLinesAreRequests() {
        assertEquals(
                List.of(List.of("PING"), List.of("XLEN", "a\r\nb"), List.of("PING", ""), List.of("ECHO", "x")),
                parse(
                        "*1\r\n$4\r\nPING\r\n*0\r\n*2\r\n$4\r\nXLEN\r\n$4\r\na\r\nb\r\n\r\n\n*2\r\n$4\r\nPING\r\n$0\r\n\r\n"
                                + "ECHO x\n"));
    }

    @Test
    void wordsOfALineMayBeQuoted() {
        assertEquals(
                List.of(List.of("a b", "c\n\u00ffd\"", "it's", "\\n", "e")),
                parse("\"a b\" \"c\\n\\xffd\\\"\"\t'it\\'s'  '\\n' e\r\n"));
        assertEquals("ERR Protocol error: unbalanced quotes in request", wrong("a \"b\n"));
        assertEquals("ERR Protocol error: unbalanced quotes in request", wrong("'a'b\n"));
    }

    @Test
    void howTheBytesAreCutMakesNoDifference() {
        long seed = Seed.value();
        Random random = new Random(seed);
        for (int round = 0; round < 2_000; round++) {
            StringBuilder text = new StringBuilder();
            List<List<String>> sent = new ArrayList<>();
            for (int i = random.nextInt(5); i >= 0; i--) {
                sent.add(request(random, text));
            }
            RequestParser parser = new RequestParser();
            ByteBuf in = Unpooled.buffer();
            List<List<String>> got = new ArrayList<>();
            for (int at = 0; at < text.length(); ) {
                int end = Math.min(text.length(), at + 1 + random.nextInt(12));
                in.writeBytes(bytes(text.substring(at, end)));
                got.addAll(parse(parser, in));
                in.discardReadBytes();
                at = end;
            }
            assertEquals(sent, got, "seed " + seed + ": " + text);
            assertEquals(0, parser.bytes());
        }
    }

    private static List<String> request(Random random, StringBuilder text) {
        List<String> words = new ArrayList<>();
        for (int i = random.nextInt(4); i >= 0; i--) {
            StringBuilder word = new StringBuilder("w");
            random.ints(random.nextInt(9), 0, 256).forEach(b -> word.append((char) b));
            words.add(word.toString());
        }
        text.append('*').append(words.size()).append("\r\n");
        words.forEach(word -> text.append('$')
                .append(word.length())
                .append("\r\n")
                .append(word)
                .append("\r\n"));
        return words;
    }

    @Test
    void rubbishAndHugeLengthsAreRefusedInRedissWords() {
        assertEquals("ERR Protocol error: invalid multibulk length", wrong("*x\r\n"));
        assertEquals("ERR Protocol error: invalid multibulk length" + allowed(1 << 20), wrong("*1000000\r\n"));
        assertEquals("ERR Protocol error: invalid multibulk length", wrong("*99999999999999999999\r\n"));
        assertEquals("ERR Protocol error: expected '$', got 'P'", wrong("*1\r\nPING\r\n"));
        assertEquals("ERR Protocol error: invalid bulk length", wrong("*1\r\n$-1\r\n"));
        assertEquals("ERR Protocol error: invalid bulk length" + allowed(1 << 20), wrong("*1\r\n$536870912\r\n"));
        assertEquals(
                "ERR Protocol error: too big inline request; a line may have 65536 bytes", wrong("x".repeat(65_537)));
        assertEquals(
                "ERR Protocol error: too big mbulk count string; a line may have 65536 bytes",
                wrong("*" + "1".repeat(65_537)));
    }

    @Test
    void clientsWithoutATokenSendOnlySmallRequests() {
        ByteBuf many = bytes("*1000\r\n");
        assertEquals(
                "ERR Protocol error: unauthenticated multibulk length" + allowed(16 << 10),
                assertThrows(ErrorReply.class, () -> new RequestParser().parse(many, false))
                        .text());
        ByteBuf large = bytes("*2\r\n$4\r\nAUTH\r\n$20000\r\n");
        assertEquals(
                "ERR Protocol error: unauthenticated bulk length" + allowed(16 << 10),
                assertThrows(ErrorReply.class, () -> new RequestParser().parse(large, false))
                        .text());
        assertNull(new RequestParser().parse(bytes("*2\r\n$4\r\nAUTH\r\n$2000\r\n"), false));
    }

    private static String allowed(int bytes) {
        return "; a request may have " + bytes + " bytes, with 32 more counted for each argument";
    }
}
