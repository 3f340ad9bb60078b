package dev.tidemark.ingest.body;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.text.TextEncoding;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The way to read a body, given by its content type.
 *
 * @param form content of the body
 * @param type content type of the events in the body; envelopes may name their own
 * @param charset as the header names it, if that isn't UTF-8; else null
 * @param split true if the body is JSON in any layout, and each element of an array at the top is an event or an envelope
 */
public record BodyFormat(Form form, String type, @Nullable String charset, boolean split) {
    public BodyFormat(Form form, String type) {
        this(form, type, null, false);
    }

    /** Content of a body. */
    public enum Form {
        /** One event: a JSON value, kept as sent. */
        JSON,
        /** One JSON event on each line. */
        LINES,
        /** One envelope on each line. */
        ENVELOPES,
        /** One event of any bytes. */
        RAW
    }

    /** Formats of headers that were read before, because writers send the same few again and again. */
    private static final Map<String, BodyFormat> KNOWN = new ConcurrentHashMap<>();

    private static final int KNOWN_MAX = 64;

    private static final String ENVELOPES_TYPE = "application/vnd.tidemark.events+ndjson";
    private static final String FORM_URLENCODED = "application/x-www-form-urlencoded";

    /**
     * The format for a {@code Content-Type} header. Without a header the body is one event of {@code application/octet-stream}, as RFC 9110
     * (8.3) says.
     *
     * @throws Problem {@link Problem.Kind#UNSUPPORTED_TYPE} for forms, and for text that isn't a media type
     */
    public static BodyFormat of(@Nullable String header) {
        if (header == null) {
            return new BodyFormat(Form.RAW, ContentType.OCTET_STREAM);
        }
        BodyFormat known = KNOWN.get(header);
        if (known != null) {
            return known;
        }
        BodyFormat read = read(header);
        if (KNOWN.size() < KNOWN_MAX) {
            KNOWN.put(header, read);
        }
        return read;
    }

    private static BodyFormat read(String header) {
        String base = ContentType.base(header);
        if (base.equals(FORM_URLENCODED) || base.startsWith("multipart/")) {
            throw new Problem(
                    Problem.Kind.UNSUPPORTED_TYPE,
                    "forms (" + Problem.quote(base) + ") aren't taken; send the event itself with"
                            + " 'Content-Type: application/json' (one event) or 'application/x-ndjson' (one event a line);"
                            + " curl sends a form type unless -H or --json says otherwise");
        }
        String charset = ContentType.otherCharset(header);
        String type = ContentType.normalize(charset == null ? header : ContentType.withoutCharset(header));
        if (ContentType.isJsonLines(base)) {
            return new BodyFormat(Form.LINES, ContentType.JSON, charset, false);
        }
        return base.equals(ENVELOPES_TYPE)
                ? new BodyFormat(Form.ENVELOPES, ContentType.JSON, charset, false)
                : new BodyFormat(ContentType.isJson(type) ? Form.JSON : Form.RAW, type, charset, false);
    }

    /**
     * The format for a {@code Content-Type} header and {@code split=true}. Without a header the body is JSON.
     *
     * @throws Problem {@link Problem.Kind#UNSUPPORTED_TYPE} if the header names no JSON
     */
    public static BodyFormat splitOf(@Nullable String header) {
        BodyFormat whole = of(header == null ? ContentType.JSON : header);
        if (whole.form == Form.RAW) {
            throw new Problem(
                    Problem.Kind.UNSUPPORTED_TYPE,
                    "split=true needs JSON, not " + Problem.quote(whole.type)
                            + "; send 'Content-Type: application/json'");
        }
        boolean cloudEvents = whole.type.equals(CloudEvent.BATCH) || whole.type.equals(CloudEvent.STRUCTURED);
        return new BodyFormat(whole.form, cloudEvents ? CloudEvent.STRUCTURED : ContentType.JSON, whole.charset, true);
    }

    /**
     * The format of a body for many streams.
     *
     * @throws Problem {@link Problem.Kind#UNSUPPORTED_TYPE} unless the header names envelopes
     */
    public static BodyFormat ofMany(@Nullable String header) {
        if (header == null || !ContentType.base(header).equals(ENVELOPES_TYPE)) {
            throw new Problem(
                    Problem.Kind.UNSUPPORTED_TYPE,
                    "this route takes an envelope on each line, such as {\"stream\":\"a\",\"data\":1}; send 'Content-Type: "
                            + ENVELOPES_TYPE + "'");
        }
        return of(header);
    }

    /**
     * The body as it is parsed: JSON and text as UTF-8, without a byte order mark. A mark overrides the charset of the
     * header.
     *
     * @throws Problem {@link Problem.Kind#UNSUPPORTED_TYPE} if the header's charset and UTF-8 read the body differently
     */
    public byte[] decode(byte[] sent) {
        boolean marked = (form != Form.RAW || ContentType.isText(type)) && TextEncoding.isMarked(sent);
        if (charset != null && !marked && !readsAsUtf8(sent, charset)) {
            throw new Problem(
                    Problem.Kind.UNSUPPORTED_TYPE,
                    "charset '" + Problem.quote(charset) + "' isn't supported for this body; send UTF-8. Other charsets"
                            + " are taken for a body that has only ASCII, and UTF-16 with a byte order mark");
        }
        return marked ? TextEncoding.toUtf8(sent) : sent;
    }

    private static boolean readsAsUtf8(byte[] body, String charset) {
        try {
            return Arrays.equals(body, new String(body, Charset.forName(charset)).getBytes(StandardCharsets.UTF_8));
        } catch (IllegalArgumentException unknown) {
            return false;
        }
    }
}
