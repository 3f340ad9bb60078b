package dev.tidemark.client.wire;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** One HTTP/1.1 response with a {@code Content-Length}, read piece by piece. A read that times out loses nothing. One thread at a time. */
public final class SizedResponse {
    private static final int HEAD_BYTES_MAX = 64 << 10;
    private static final int BODY_BYTES_MAX = 1 << 30;

    /** The response may be valid, but has a form that needs a whole HTTP client. */
    public static final class OtherForm extends IOException {
        private static final long serialVersionUID = 1L;

        OtherForm(String what) {
            super(what);
        }
    }

    private byte[] bytes = new byte[4 << 10];
    private int length;
    private int searched;

    /** Index of the body; 0 until the head is whole. */
    private int bodyStart;

    private int bodyLength = -1;
    private int status;
    private boolean keepsAlive = true;

    /**
     * Reads once, unless the response is whole.
     *
     * @return true if the response is whole
     */
    public boolean read(InputStream in) throws IOException {
        if (isWhole()) {
            return true;
        }
        if (length == bytes.length) {
            long wanted = bodyStart == 0 ? Long.MAX_VALUE : (long) bodyStart + bodyLength;
            bytes = Arrays.copyOf(bytes, (int) Math.min(wanted, 4L * length));
        }
        int count = in.read(bytes, length, bytes.length - length);
        if (count < 0) {
            throw new IOException("the connection ended within a response");
        }
        length += count;
        if (bodyStart == 0) {
            findHead();
        }
        return isWhole();
    }

    private void findHead() throws OtherForm {
        for (; searched + 3 < length; searched++) {
            if (bytes[searched + 3] == '\n'
                    && bytes[searched + 2] == '\r'
                    && bytes[searched + 1] == '\n'
                    && bytes[searched] == '\r') {
                parse(new String(bytes, 0, searched + 2, StandardCharsets.ISO_8859_1));
                bodyStart = searched + 4;
                return;
            }
        }
        if (length > HEAD_BYTES_MAX) {
            throw new OtherForm("the head is too long");
        }
    }

    private void parse(String head) throws OtherForm {
        status = head.startsWith("HTTP/1.1 ") && head.length() > 12 ? number(head.substring(9, 12)) : -1;
        for (int from = head.indexOf("\r\n") + 2; from < head.length(); from = head.indexOf("\r\n", from) + 2) {
            String line = head.substring(from, head.indexOf("\r\n", from));
            int colon = Math.max(0, line.indexOf(':'));
            header(
                    line.substring(0, colon),
                    line.substring(Math.min(line.length(), colon + 1)).strip());
        }
        if (status < 200 || status == 204 || status == 304 || bodyLength < 0) {
            throw new OtherForm("the response has no body of a known length");
        }
    }

    private void header(String name, String value) throws OtherForm {
        if (name.equalsIgnoreCase("Content-Length") && bodyLength < 0 && number(value) >= 0) {
            bodyLength = number(value);
        } else if (name.equalsIgnoreCase("Content-Length") || name.equalsIgnoreCase("Transfer-Encoding")) {
            throw new OtherForm(name + " is '" + value + "'");
        } else if (name.equalsIgnoreCase("Connection")) {
            keepsAlive &= value.equalsIgnoreCase("keep-alive");
        }
    }

    /** -1 unless the text is a number within the limit. */
    private static int number(String text) {
        boolean isNumber =
                !text.isEmpty() && text.length() <= 10 && text.chars().allMatch(c -> c >= '0' && c <= '9');
        return isNumber && Long.parseLong(text) <= BODY_BYTES_MAX ? Integer.parseInt(text) : -1;
    }

    public boolean isWhole() {
        return bodyStart > 0 && length - bodyStart >= bodyLength;
    }

    /** True if the connection can take another request. Of a whole response, like the methods below. */
    public boolean keepsAlive() {
        return keepsAlive && length - bodyStart == bodyLength;
    }

    public int status() {
        return status;
    }

    public byte[] body() {
        return Arrays.copyOfRange(bytes, bodyStart, bodyStart + bodyLength);
    }
}
