package dev.tidemark.client;

import java.time.Duration;

/** Formats the reasons of failures, for the server and for messages. */
final class Reasons {
    private static final int BYTES_MAX = 200;

    private Reasons() {}

    /** Returns a failure's message, or else its class name, in the form of {@link #plain}. */
    static String of(Throwable failure) {
        String message = failure.getMessage();
        return plain(message == null || message.isBlank() ? failure.getClass().getName() : message);
    }

    /** Returns a reason in the form that the server accepts: its first 200 bytes, with spaces for control characters. */
    static String plain(String reason) {
        String plain = oneLine(reason);
        int end = 0;
        for (int bytes = 0; end < plain.length(); end = plain.offsetByCodePoints(end, 1)) {
            int c = plain.codePointAt(end);
            bytes += c < 0x80 ? 1 : c < 0x800 ? 2 : c < 0x10000 ? 3 : 4;
            if (bytes > BYTES_MAX) {
                break;
            }
        }
        return plain.substring(0, end);
    }

    /** Replaces control characters with spaces. */
    static String oneLine(String text) {
        return text.replaceAll("[\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}]", " ");
    }

    static String time(Duration time) {
        return time.toMillisPart() == 0 ? time.toSeconds() + "s" : time.toMillis() + "ms";
    }
}
