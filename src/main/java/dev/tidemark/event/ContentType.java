package dev.tidemark.event;

import dev.tidemark.event.id.Problem;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Content types of events, as far as Tidemark treats them differently. A type is kept as text, with type and subtype in lower case. */
public final class ContentType {
    public static final String JSON = "application/json";
    /** The type of events whose payload is in the form of {@link Fields}. */
    public static final String FIELDS = "application/fields+json";

    public static final String OCTET_STREAM = "application/octet-stream";

    private static final Pattern TYPE =
            Pattern.compile("([a-z0-9!#$&^_.+-]+/[a-z0-9!#$&^_.+-]+) *(;[ -~]*)?", Pattern.CASE_INSENSITIVE);
    private static final Pattern CHARSET = Pattern.compile("; *charset *= *\"?([^;\"]*)\"?", Pattern.CASE_INSENSITIVE);
    private static final Pattern UTF_8 = Pattern.compile("(utf-?8|us-ascii)? *", Pattern.CASE_INSENSITIVE);
    private static final Pattern LINES =
            Pattern.compile("(application|text)/(x-)?([nl]d-?json|jsonl|json-?lines|json-?nd)");

    private ContentType() {}

    /**
     * The stored form of a type: trimmed, type and subtype in lower case, parameters as sent. JSON types are stored without parameters.
     *
     * @throws Problem {@link Problem.Kind#UNSUPPORTED_TYPE} if {@code written} isn't a media type, is too long, or asks for a charset other
     *     than UTF-8
     */
    public static String normalize(String written) {
        Matcher type = TYPE.matcher(written.trim());
        if (!type.matches() || written.trim().length() > Limits.CONTENT_TYPE_BYTES_MAX) {
            throw new Problem(
                    Problem.Kind.UNSUPPORTED_TYPE,
                    "'" + Problem.quote(written) + "' isn't a media type of at most " + Limits.CONTENT_TYPE_BYTES_MAX
                            + " characters");
        }
        String base = type.group(1).toLowerCase(Locale.ROOT);
        String parameters = type.group(2) == null ? "" : type.group(2);
        String charset = otherCharset(parameters);
        if (charset != null) {
            throw new Problem(
                    Problem.Kind.UNSUPPORTED_TYPE,
                    "charset '" + Problem.quote(charset) + "' isn't supported; send UTF-8");
        }
        return isJson(base) ? base : base + parameters;
    }

    /** The charset that a type names, if that isn't UTF-8; else null. */
    public static @Nullable String otherCharset(String type) {
        Matcher charset = CHARSET.matcher(type);
        return charset.find() && !UTF_8.matcher(charset.group(1)).matches()
                ? charset.group(1).strip()
                : null;
    }

    public static String withoutCharset(String type) {
        return CHARSET.matcher(type).replaceFirst("");
    }

    /** True for the names of JSON lines, of which none is registered and many are in use. */
    public static boolean isJsonLines(String type) {
        return LINES.matcher(base(type)).matches();
    }

    /** Type and subtype without parameters, in lower case. */
    public static String base(String type) {
        int semicolon = type.indexOf(';');
        return (semicolon < 0 ? type : type.substring(0, semicolon)).trim().toLowerCase(Locale.ROOT);
    }

    /** True for {@code application/json} and {@code *}{@code /*+json}: responses have the payload under {@code data}. */
    public static boolean isJson(String type) {
        String base = type.equals(JSON) ? type : base(type);
        return base.equals(JSON) || base.endsWith("+json");
    }

    /** True for {@code text/*}: responses have the payload under {@code text} if it is valid UTF-8. */
    public static boolean isText(String type) {
        return type.startsWith("text/");
    }
}
