package dev.tidemark.cli.terminal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.id.Problem;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import org.junit.jupiter.api.Test;

class TerminalTest {
    private static final String HOSTILE = "{\"a\":\"\u009b2J\u001b[31m\r\u00e4\"}\n";

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    private String printed(boolean isTerminal) {
        Terminal terminal = new Terminal(InputStream.nullInputStream(), out, err, false, isTerminal, false);
        terminal.print(HOSTILE.getBytes(UTF_8));
        terminal.note(HOSTILE);
        terminal.flush();
        return out.toString(UTF_8);
    }

    @Test
    void aTerminalGetsNoControlCharacters() {
        assertEquals("{\"a\":\"\\u009b2J\\u001b[31m\\u000d\u00e4\"}\n", printed(true));
        assertEquals("tidemark: {\"a\":\"?2J [31m \u00e4\"} \n", err.toString(UTF_8));
    }

    @Test
    void aPipeGetsTheExactBytes() {
        assertEquals(HOSTILE, printed(false));
    }

    @Test
    void textForPeopleIsEscapedInAPipeToo() {
        Terminal terminal = new Terminal(InputStream.nullInputStream(), out, err, false, false, false);
        terminal.print("{\"reason\":\"\u009b\u202e\"}\n");
        terminal.flush();
        assertEquals("{\"reason\":\"\\u009b\\u202e\"}\n", out.toString(UTF_8));
    }

    @Test
    void invisibleCharactersAreEscapedExceptInsideEmojiAndWords() {
        Terminal terminal = new Terminal(InputStream.nullInputStream(), out, err, false, false, false);
        String harmless = " \ud83d\udc69\u200d\ud83d\udcbb \u0645\u06cc\u200c\u0631\u0648\u0645";
        terminal.print("a\u200bb\u200dc\ufeff\u3164\udb40\udc41" + harmless);
        terminal.flush();
        assertEquals("a\\u200bb\\u200dc\\ufeff\\u3164\\udb40\\udc41" + harmless, out.toString(UTF_8));
        assertEquals("a?b", Problem.quote("a\u200bb"));
    }
}
