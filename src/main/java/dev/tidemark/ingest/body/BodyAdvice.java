package dev.tidemark.ingest.body;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.json.JsonScanner;
import dev.tidemark.event.text.OtherFormat;
import org.jspecify.annotations.Nullable;

/** Advice for a sender whose body doesn't match its headers. Checks only the start of a body. Any thread. */
public final class BodyAdvice {
    private static final String SPLIT =
            "To store each element as an event of its own, add ?split=true, or send one element a line as application/x-ndjson.";

    private static final String LAYOUTS =
            "one JSON value a line is needed. ?split=true takes any other layout of JSON, and opens"
                    + " arrays. If curl -d has removed the line ends, use --data-binary. CSV must be converted first";

    private BodyAdvice() {}

    /** The hint for a body that was stored as one event, although the sender probably meant something else; else null. */
    public static @Nullable String ofOneEvent(BodyFormat format, boolean typed, byte[] body) {
        if (format.form() != BodyFormat.Form.RAW) {
            return isArray(format, body) ? "The array was stored as one event. " + SPLIT : null;
        }
        if (format.type().startsWith("text/csv")) {
            return "CSV isn't parsed: the body was stored as one event. Send one JSON object a row as application/x-ndjson.";
        }
        // Browsers call every string text/plain.
        boolean mayBeJson =
                !typed || (ContentType.base(format.type()).equals("text/plain") && JsonScanner.first(body) == '{');
        return mayBeJson && (OtherFormat.isJsonLine(body, body.length) || JsonScanner.first(body) == '{')
                ? "The body looks like JSON, but was stored as one event of " + format.type()
                        + ". Send 'Content-Type: application/json', or 'application/x-ndjson' for one event a line."
                : null;
    }

    /** The advice for an event that is too large; null if there is none. */
    static @Nullable String ofTooLarge(BodyFormat format, byte[] body) {
        return isArray(format, body) ? "it is an array, and ?split=true makes an event of each element" : null;
    }

    /** The advice for a body that isn't JSON as its format asks; null if there is none. */
    static @Nullable String ofMalformed(BodyFormat format, byte[] body) {
        String binary = OtherFormat.binary(body, body.length);
        if (binary != null) {
            return binary + (body[0] == 0x1f ? ", or send 'Content-Encoding: gzip'" : "");
        }
        if (!format.split() && format.form() == BodyFormat.Form.JSON && OtherFormat.isJsonLine(body, body.length)) {
            return "for one event a line, send 'Content-Type: application/x-ndjson'";
        }
        return format.form() == BodyFormat.Form.JSON || format.split() ? null : LAYOUTS;
    }

    /** Like {@link #ofMalformed}, for a body for many streams, which can't be split. */
    static @Nullable String ofMalformedMany(BodyFormat format, byte[] body) {
        if (OtherFormat.binary(body, body.length) != null) {
            return ofMalformed(format, body);
        }
        return "send one envelope a line, without an array. If curl -d has removed the line ends, use --data-binary";
    }

    private static boolean isArray(BodyFormat format, byte[] body) {
        return format.form() != BodyFormat.Form.RAW && !format.split() && JsonScanner.first(body) == '[';
    }
}
