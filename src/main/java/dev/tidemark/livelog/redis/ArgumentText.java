package dev.tidemark.livelog.redis;

import java.nio.charset.StandardCharsets;

/** Builds the arguments of frequent commands, and allocates only their bytes. One thread. */
final class ArgumentText {
    private final StringBuilder text = new StringBuilder();

    /** Returns the builder, empty. */
    StringBuilder begin() {
        text.setLength(0);
        return text;
    }

    static byte[] utf8(StringBuilder text) {
        byte[] bytes = new byte[text.length()];
        for (int i = 0; i < bytes.length; i++) {
            char next = text.charAt(i);
            if (next >= 0x80) {
                return text.toString().getBytes(StandardCharsets.UTF_8);
            }
            bytes[i] = (byte) next;
        }
        return bytes;
    }
}
