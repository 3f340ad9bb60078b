package dev.tidemark.resp.protocol;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/**
 * Splits a line into words, as people type them. A word may be in double quotes, with {@code \n \r \t \b \a \xHH}, or in single quotes, where only {@code \'}
 * is an escape.
 */
final class LineWords {
    private static final String ESCAPES = "nrtba";
    private static final String ESCAPED = "\n\r\t\b\u0007";

    private final byte[] line;
    private int at;

    private LineWords(byte[] line) {
        this.line = line;
    }

    /** @throws ErrorReply if a quote has no end, or something follows it at once */
    static List<byte[]> split(byte[] line) {
        LineWords rest = new LineWords(line);
        List<byte[]> words = new ArrayList<>();
        while (rest.skipsToWord()) {
            words.add(rest.word());
        }
        return words;
    }

    private boolean skipsToWord() {
        while (at < line.length && isSpace(line[at])) {
            at++;
        }
        return at < line.length;
    }

    private static boolean isSpace(byte b) {
        return b == ' ' || (b >= '\t' && b <= '\r') || b == 0;
    }

    private byte[] word() {
        ByteArrayOutputStream word = new ByteArrayOutputStream();
        while (at < line.length && !isSpace(line[at])) {
            byte b = line[at++];
            if (b == '"' || b == '\'') {
                quoted(b, word);
            } else {
                word.write(b);
            }
        }
        return word.toByteArray();
    }

    private void quoted(byte quote, ByteArrayOutputStream word) {
        while (at < line.length && line[at] != quote) {
            byte b = line[at++];
            if (b != '\\' || at == line.length) {
                word.write(b);
            } else if (quote == '"') {
                word.write(escaped());
            } else if (line[at] == quote) {
                word.write(line[at++]);
            } else {
                word.write(b);
            }
        }
        at++;
        if (at > line.length || (at < line.length && !isSpace(line[at]))) {
            throw ErrorReply.protocol("unbalanced quotes in request");
        }
    }

    /** Reads the escape after a backslash, and returns its byte. */
    private int escaped() {
        byte b = line[at++];
        if (b == 'x' && at + 1 < line.length && HexFormat.isHexDigit(line[at]) && HexFormat.isHexDigit(line[at + 1])) {
            at += 2;
            return HexFormat.fromHexDigit(line[at - 2]) << 4 | HexFormat.fromHexDigit(line[at - 1]);
        }
        int escape = ESCAPES.indexOf(b);
        return escape < 0 ? b : ESCAPED.charAt(escape);
    }
}
