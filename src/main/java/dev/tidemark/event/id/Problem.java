package dev.tidemark.event.id;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A refusal or failure that is reported to a user. A problem has a kind, a sentence that names the fault and what is allowed, and fields that help a program
 * (RFC 9457 extension members). The HTTP status and the WebSocket close code of each kind are decided in one place in {@code http}.
 *
 * <p>No stack trace is recorded, because most problems are the sender's mistakes and happen often. A cause keeps its own.
 */
public final class Problem extends RuntimeException {
    private static final long serialVersionUID = 1L;
    /** Bidirectional controls, line and paragraph separators. */
    private static final String HIDDEN =
            "\u061c\u200e\u200f\u2028\u2029\u202a\u202b\u202c\u202d\u202e\u2066\u2067\u2068\u2069";

    /**
     * Group 1 is harmless: a joiner within an emoji or a word of another script, or a flag with its tags. The rest can't be seen: control and
     * format characters, separators of lines and paragraphs, and fillers. The console's {@code visible.js} has the same rule.
     */
    private static final Pattern INVISIBLE = Pattern.compile(
            "((?<=[^\\p{ASCII}\\p{Cf}])[\\u200c\\u200d](?=[^\\p{ASCII}\\p{Cf}])|\\x{1f3f4}[\\x{e0061}-\\x{e007a}]{4,6}\\x{e007f})"
                    + "|[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}\\u115f\\u1160\\u3164\\uffa0]");

    /** Kinds of problems; {@link #retryable} shows whether the same request can succeed later. */
    public enum Kind {
        BAD_REQUEST("Bad request", false),
        BAD_BODY("Body can't be read", false),
        UNAUTHORIZED("Not authorised", false),
        FORBIDDEN("Forbidden", false),
        NOT_FOUND("Not found", false),
        METHOD_NOT_ALLOWED("Method not allowed", false),
        CONFLICT("Conflict", false),
        FINISHED("The stream is finished", false),
        NONMONOTONIC("Id is not above the stream's last one", false),
        PRODUCER_FENCED("A newer epoch of the producer is known", false),
        SEQ_GAP("Sequence number ahead of the producer's next one", false),
        SEQ_EXPIRED("Sequence number older than remembered", false),
        BODY_CHANGED("Known request with another body", false),
        TOO_MANY_KEYS("Too many idempotency keys", true),
        TOO_MANY_PRODUCERS("Too many producers", true),
        EXPIRED("Position expired", false),
        GENERATION_CHANGED("Cursor of another stream", false),
        PRECONDITION_FAILED("The stream ends elsewhere", false),
        TOO_LARGE("Too large", false),
        UNSUPPORTED_TYPE("Unsupported media type", false),
        POSITION_AHEAD("Position is ahead of the stream", false),
        TIME_REFUSED("Event time refused", false),
        NOT_IMPLEMENTED("Not implemented", false),
        LIMIT_REACHED("Limit reached", true),
        INTERNAL("Internal error", false),
        DAMAGED("Archive damaged", false),
        CLOCK("The server's clock is wrong", true),
        UNAVAILABLE("Unavailable", true),
        OVERLOADED("Too much in flight", true);

        private final String title;
        private final boolean retryable;

        Kind(String title, boolean retryable) {
            this.title = title;
            this.retryable = retryable;
        }

        public String title() {
            return title;
        }

        public boolean retryable() {
            return retryable;
        }
    }

    /** State of the events of a failed append: not stored, or perhaps stored. */
    public enum Stored {
        NO,
        UNKNOWN;

        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private final Kind kind;
    private final transient Map<String, Object> fields;

    public Problem(Kind kind, String detail) {
        this(kind, detail, Map.of(), null);
    }

    private Problem(Kind kind, String detail, Map<String, Object> fields, @Nullable Throwable cause) {
        super(detail, cause, false, false);
        this.kind = kind;
        this.fields = fields;
    }

    public static Problem badRequest(String detail) {
        return new Problem(Kind.BAD_REQUEST, detail);
    }

    /** A wrong query parameter; the field {@code parameter} names it. */
    public static Problem badParameter(String parameter, String detail) {
        return new Problem(Kind.BAD_REQUEST, detail).with("parameter", parameter);
    }

    public static Problem notFound(String detail) {
        return new Problem(Kind.NOT_FOUND, detail);
    }

    /** A stream that doesn't exist, or no longer does. */
    public static Problem noStream(StreamName name) {
        String shown = "stream '" + quote(name.owner().value()) + "'";
        return notFound(name.isJournal() ? "there is no journal of groups for " + shown : "there is no " + shown);
    }

    public static boolean isNotFound(Throwable failure) {
        return failure instanceof Problem problem && problem.kind() == Kind.NOT_FOUND;
    }

    /** A size above a limit; the field {@code limit} is the name of the setting and {@code max} its value. */
    public static Problem tooLarge(String limit, long max, String detail) {
        return new Problem(Kind.TOO_LARGE, detail).with("limit", limit).with("max", max);
    }

    /** An append that can't be accepted now. */
    public static Problem unavailable(Stored stored, String detail) {
        return new Problem(Kind.UNAVAILABLE, detail).with("stored", stored.text());
    }

    /**
     * An append that can't be stored because the server's clock is wrong.
     *
     * @param trouble text of {@code Clock.trouble}
     */
    public static Problem clock(Stored stored, String trouble) {
        return new Problem(Kind.CLOCK, trouble).with("stored", stored.text());
    }

    /** An append that wasn't stored because too much is in flight. */
    public static Problem overloaded(String detail) {
        return new Problem(Kind.OVERLOADED, detail).with("stored", Stored.NO.text());
    }

    /** The same problem with one more field. Values: String, Number, Boolean, or a List of these. */
    public Problem with(String field, Object value) {
        Map<String, Object> more = new LinkedHashMap<>(fields);
        more.put(field, value);
        return new Problem(kind, detail(), more, getCause());
    }

    /** The same problem in other words. */
    public Problem saying(String detail) {
        return new Problem(kind, detail, fields, getCause());
    }

    /** The same problem with a cause, for the log. */
    public Problem causedBy(Throwable cause) {
        return new Problem(kind, detail(), fields, cause);
    }

    public Kind kind() {
        return kind;
    }

    public String detail() {
        String message = getMessage();
        return message == null ? kind.title() : message;
    }

    public Map<String, Object> fields() {
        return Collections.unmodifiableMap(fields);
    }

    /** Makes user input fit for an error text: cuts it to 60 characters, and shows control and hidden characters as {@code ?}. */
    public static String quote(CharSequence input) {
        StringBuilder cut = new StringBuilder();
        for (int i = 0; i < Math.min(input.length(), 60); i++) {
            cut.append(Character.isSurrogate(input.charAt(i)) ? '?' : input.charAt(i));
        }
        String shown = replaceInvisible(cut.toString(), unseen -> "?");
        return input.length() > 60 ? shown + "…" : shown;
    }

    /**
     * True if a character reverses the direction of the text after it, or breaks lines invisibly. With such characters, a name could make an error, a log line
     * or a table say something else.
     */
    public static boolean isHidden(char c) {
        return HIDDEN.indexOf(c) >= 0;
    }

    /** The text for one line or cell, with control and hidden characters written as in JSON: <code>&#92;u202e</code>. */
    public static String visible(String text) {
        return replaceInvisible(
                text,
                unseen -> unseen.chars()
                        .mapToObj(c -> String.format("\\u%04x", c))
                        .collect(Collectors.joining()));
    }

    private static String replaceInvisible(String text, UnaryOperator<String> by) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) < ' ' || text.charAt(i) > '~') {
                return INVISIBLE
                        .matcher(text)
                        .replaceAll(found -> Matcher.quoteReplacement(
                                found.group(1) == null ? by.apply(found.group()) : found.group()));
            }
        }
        return text;
    }
}
