package dev.tidemark.cli.append;

import dev.tidemark.event.chunk.ByteScan;
import dev.tidemark.event.json.JsonScanner;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/**
 * Lines that go in one request. Blank lines are left out.
 *
 * @param lines at least one
 * @param type content type of the lines that aren't text
 */
record Batch(List<Line> lines, String type) {
    static final String JSON_LINES = "application/x-ndjson";
    static final String ENVELOPES = "application/vnd.tidemark.events+ndjson";

    /**
     * One line of the input.
     *
     * @param number from 1
     * @param bytes without the line's end; not copied
     * @param isText true if the line is stored as text, whatever it holds
     * @param members those that its envelope gets: {@link LineRules#headers} in UTF-8, and its key
     * @param hasKey true if the line has an idempotency key
     */
    @SuppressWarnings("ArrayRecordComponent") // nobody compares lines
    record Line(long number, byte[] bytes, boolean isText, byte[] members, boolean hasKey) {
        private static final int TEXT_ENVELOPE_BYTES = 47;

        Line(long number, byte[] bytes, boolean isText, byte[] members) {
            this(number, bytes, isText, members, false);
        }

        Line asText() {
            return new Line(number, bytes, true, members, hasKey);
        }

        /** @param member empty if the line is an envelope that has the key */
        Line withKey(byte[] member) {
            return new Line(
                    number,
                    bytes,
                    isText,
                    ByteBuffer.allocate(member.length + members.length)
                            .put(member)
                            .put(members)
                            .array(),
                    true);
        }

        /** Length in a request, roughly. */
        long size() {
            return members.length + (isText ? TEXT_ENVELOPE_BYTES + bytes.length * 4L / 3 : bytes.length + 10L);
        }

        private void writeEnvelope(ByteArrayOutputStream out) {
            if (isText) {
                writeExactly(out, "\"text/plain\"");
            } else if (members.length > 0 && !new JsonScanner(bytes).isOneValue(0, bytes.length)) {
                // The server refuses this. As "data", a line such as 1,"time":5 would become members of the envelope.
                writeExactly(out, "\"application/json\"");
            } else {
                begin(out, "\"data\":");
                out.writeBytes(bytes);
                out.write('}');
            }
        }

        /** Writes an envelope with Base64, which holds all bytes as they are, also those that aren't UTF-8. */
        void writeExactly(ByteArrayOutputStream out, String quotedType) {
            begin(out, "\"content_type\":" + quotedType + ",\"base64\":\"");
            out.writeBytes(Base64.getEncoder().encode(bytes));
            out.writeBytes(ascii("\"}"));
        }

        private void begin(ByteArrayOutputStream out, String rest) {
            out.write('{');
            out.writeBytes(members);
            out.writeBytes(ascii(rest));
        }

        private static byte[] ascii(String text) {
            return text.getBytes(StandardCharsets.US_ASCII);
        }
    }

    Batch {
        lines = List.copyOf(lines);
    }

    /** Number in the input of the n-th line of this batch, both from 1. */
    long numberOf(long n) {
        return lines.get((int) Math.max(1, Math.min(n, lines.size())) - 1).number();
    }

    long first() {
        return numberOf(1);
    }

    long last() {
        return numberOf(lines.size());
    }

    /** True if the lines have idempotency keys. Either all of a batch have one, or none. */
    boolean hasKeys() {
        return lines.get(0).hasKey();
    }

    /** Number of lines that are stored as text. */
    long texts() {
        return lines.stream().filter(Line::isText).count();
    }

    /** Number of lines that are stored as text although they are JSON. */
    long jsonAsText() {
        return lines.stream()
                .filter(line -> line.isText() && new JsonScanner(line.bytes()).isOneValue(0, line.bytes().length))
                .count();
    }

    /** Number of lines of text that aren't UTF-8. */
    long notUtf8() {
        return lines.stream()
                .filter(line -> line.isText() && !ByteScan.isUtf8(line.bytes(), 0, line.bytes().length))
                .count();
    }

    /** Content type of the request: envelopes if JSON and text go together, or with headers. */
    String contentType() {
        return isPlain() ? type : ENVELOPES;
    }

    private boolean isPlain() {
        return lines.get(0).members().length == 0 && texts() == 0;
    }

    byte[] body() {
        if (isPlain()) {
            // The exact size spares a very long line two copies.
            ByteBuffer plain = ByteBuffer.allocate(
                    lines.stream().mapToInt(line -> line.bytes().length + 1).sum());
            lines.forEach(line -> plain.put(line.bytes()).put((byte) '\n'));
            return plain.array();
        }
        boolean wrapped = !type.equals(ENVELOPES);
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        for (Line line : lines) {
            if (wrapped || line.isText()) {
                line.writeEnvelope(body);
            } else {
                body.writeBytes(line.bytes());
            }
            body.write('\n');
        }
        return body.toByteArray();
    }

    /** Length of the request, roughly. */
    long size() {
        return lines.stream().mapToLong(Line::size).sum();
    }

    /** The first lines that fit a limit, and at least one. */
    Batch beginning(long bytesMax) {
        int count = 1;
        long bytes = lines.get(0).size();
        while (count < lines.size() && bytes + lines.get(count).size() <= bytesMax) {
            bytes += lines.get(count++).size();
        }
        return count == lines.size() ? this : new Batch(lines.subList(0, count), type);
    }

    /** Needs two lines or more. */
    List<Batch> halves() {
        int half = lines.size() / 2;
        return List.of(new Batch(lines.subList(0, half), type), new Batch(lines.subList(half, lines.size()), type));
    }

    /** Splits the lines into smaller batches. A line that is larger than the limit goes alone. */
    List<Batch> split(int linesMax, long bytesMax) {
        List<Batch> parts = new ArrayList<>();
        List<Line> part = new ArrayList<>();
        long bytes = 0;
        for (Line line : lines) {
            if (!part.isEmpty() && (part.size() >= linesMax || bytes + line.size() > bytesMax)) {
                parts.add(new Batch(part, type));
                part = new ArrayList<>();
                bytes = 0;
            }
            part.add(line);
            bytes += line.size();
        }
        parts.add(new Batch(part, type));
        return parts;
    }
}
