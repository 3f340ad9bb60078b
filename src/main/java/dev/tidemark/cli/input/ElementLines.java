package dev.tidemark.cli.input;

import dev.tidemark.event.json.JsonScanner;
import dev.tidemark.event.json.MalformedBody;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;

/**
 * Turns JSON values in any layout into lines: one for each element of an array at the top, and one for each other value. Holds one element at a time, so an
 * array may have any size. JSON that is wrong or cut off ends the stream with an {@link IOException}. Not thread-safe.
 */
final class ElementLines extends BlockInput {
    private static final int END = -1;

    private final int elementBytesMax;
    private final byte[] buffer = new byte[64 << 10];
    private int from;
    private int to;

    private boolean inArray;
    private boolean afterElement;
    private long lineNumber = 1;
    private long elements;
    private byte[] element = new byte[1 << 10];
    private byte[] line = new byte[0];
    private int given;

    ElementLines(InputStream in, int elementBytesMax) {
        super(in);
        this.elementBytesMax = elementBytesMax;
    }

    @Override
    public int read(byte[] into, int at, int length) throws IOException {
        try {
            if (given == line.length && !next()) {
                return -1;
            }
        } catch (OutOfMemoryError e) {
            throw TextInput.exceedsHeap("element " + (elements + 1), e);
        }
        int piece = Math.min(length, line.length - given);
        System.arraycopy(line, given, into, at, piece);
        given += piece;
        return piece;
    }

    /** Makes the next line; false at the end. */
    private boolean next() throws IOException {
        int first = afterSpace();
        while (inArray ? first == ']' : first == '[') {
            pass();
            inArray = !inArray;
            afterElement = false;
            first = afterSpace();
        }
        if (first == END) {
            if (inArray) {
                throw wrong(lineNumber, "the input ends inside an array");
            }
            return false;
        }
        if (inArray && afterElement) {
            if (first != ',') {
                throw wrong(lineNumber, "expected ',' or ']' before it");
            }
            pass();
            var unused = afterSpace();
        }
        readElement();
        return true;
    }

    private void readElement() throws IOException {
        long firstLine = lineNumber;
        int length = collect();
        JsonScanner scanner = new JsonScanner(element);
        try {
            scanner.exactlyOneValue(0, length);
        } catch (MalformedBody e) {
            long below = 0;
            for (int i = 0; i < e.offset(); i++) {
                below += element[i] == '\n' ? 1 : 0;
            }
            throw wrong(firstLine + below, e.reason());
        }
        byte[] value = scanner.onOneLine(0, length);
        line = Arrays.copyOf(value, value.length + 1);
        line[value.length] = '\n';
        given = 0;
        elements++;
        afterElement = true;
    }

    /** Copies the bytes up to where a value would end, and returns their number. The scanner checks them afterwards. */
    private int collect() throws IOException {
        int length = 0;
        int depth = 0;
        boolean quoted = false;
        boolean escaped = false;
        for (int b = peek(); b != END; b = peek()) {
            if (length > 0 && depth == 0 && !quoted && (b == ',' || b == ']' || JsonScanner.isSpace((byte) b))) {
                break;
            }
            length = append(b, length);
            pass();
            if (quoted) {
                quoted = b != '\n' && (escaped || b != '"');
                escaped = !escaped && b == '\\';
            } else {
                quoted = b == '"';
                depth += b == '{' || b == '[' ? 1 : b == '}' || b == ']' ? -1 : 0;
            }
            if (depth <= 0 && !quoted && (b == '"' || b == '}' || b == ']')) {
                break;
            }
        }
        return length;
    }

    private int append(int b, int length) throws IOException {
        if (length == elementBytesMax) {
            throw wrong(lineNumber, "it is longer than " + elementBytesMax + " bytes, or a bracket isn't closed");
        }
        if (length == element.length) {
            element = Arrays.copyOf(element, 2 * length);
        }
        element[length] = (byte) b;
        return length + 1;
    }

    private int afterSpace() throws IOException {
        while (peek() != END && JsonScanner.isSpace(buffer[from])) {
            pass();
        }
        return peek();
    }

    private int peek() throws IOException {
        if (from == to) {
            from = 0;
            to = in.read(buffer);
        }
        return to < 0 ? END : buffer[from] & 0xff;
    }

    private void pass() {
        lineNumber += buffer[from++] == '\n' ? 1 : 0;
    }

    private IOException wrong(long atLine, String reason) {
        return new IOException("element " + (elements + 1) + ", in line " + atLine + ": " + reason);
    }
}
