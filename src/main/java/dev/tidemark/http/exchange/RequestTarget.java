package dev.tidemark.http.exchange;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.event.chunk.ByteScan;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A request target, split into its raw parts. Nothing is normalized, and percent-encoding is decoded exactly once, after the path was split.
 *
 * @param path the raw path, starting with {@code /}; or {@code *}
 * @param query the raw query after {@code ?}; null if there was none
 * @param authority host and port of a target in absolute form; null otherwise
 */
public record RequestTarget(
        String path, @Nullable String query, @Nullable String authority) {
    static final RequestTarget HOME = new RequestTarget("/", null, null);
    private static final String STREAMS = "/v1/streams/";
    private static final String DURABLE = "/v1/stream/";
    private static final String GROUPS = "/groups";
    private static final Pattern ABSOLUTE = Pattern.compile("(?i)https?://([^/?]*)/?(.*)");
    private static final Pattern NOT_ASCII = Pattern.compile("\\P{ASCII}");

    /** @throws Problem bad request, if {@code uri} can't be the target of a request to a server */
    public static RequestTarget parse(String uri) {
        String rest = uri;
        String authority = null;
        if (!uri.startsWith("/")) {
            Matcher absolute = ABSOLUTE.matcher(uri);
            if (absolute.matches()) {
                authority = absolute.group(1);
                rest = "/" + absolute.group(2);
            }
        }
        if (rest.indexOf('#') >= 0) {
            throw Problem.badRequest("a request target has no fragment; '#' in a name is written %23");
        }
        int question = rest.indexOf('?');
        String path = question < 0 ? rest : rest.substring(0, question);
        if (!path.startsWith("/") && !path.equals("*")) {
            throw Problem.badRequest("the request target must be a path that starts with '/'");
        }
        return new RequestTarget(path, question < 0 ? null : rest.substring(question + 1), authority);
    }

    /**
     * Returns the stream that the path names, also if more follows the name.
     *
     * @throws Problem not found if the path doesn't name a stream; bad request if the name isn't legal
     */
    public StreamName stream() {
        if (isDurable()) {
            return StreamName.ofUser(decode(path.substring(DURABLE.length()), "stream", false));
        }
        if (!path.startsWith(STREAMS)) {
            throw Problem.notFound("there is nothing at " + Problem.quote(path));
        }
        int end = path.indexOf('/', STREAMS.length());
        return StreamName.ofUser(
                decode(path.substring(STREAMS.length(), end < 0 ? path.length() : end), "stream", false));
    }

    /** True for a path of the Durable Streams protocol, whose whole rest is the stream's name. */
    public boolean isDurable() {
        return path.startsWith(DURABLE);
    }

    /** True if the path is that of a stream, followed by {@code below}, which starts with a slash and has no other. */
    public boolean isBelowStream(String below) {
        return path.startsWith(STREAMS)
                && path.endsWith(below)
                && path.indexOf('/', STREAMS.length()) == path.length() - below.length();
    }

    /** True if the path is that of a stream, followed by more. */
    public boolean isBelowStream() {
        return path.startsWith(STREAMS) && path.indexOf('/', STREAMS.length()) >= 0;
    }

    /** True if the path is that of a stream's groups, or lies below it. */
    public boolean isAboutGroups() {
        return path.startsWith(STREAMS) && path.startsWith(GROUPS, path.indexOf('/', STREAMS.length()));
    }

    /** The name of the group in a path that has one, decoded. */
    public String group() {
        int start = path.indexOf('/', STREAMS.length()) + GROUPS.length() + 1;
        int end = path.indexOf('/', start);
        return decode(path.substring(start, end < 0 ? path.length() : end), "group", false);
    }

    /** Path and query for a request to another server. Bytes beyond ASCII are percent-encoded, because Netty would encode them twice. */
    public String inAscii() {
        String raw = query == null ? path : path + "?" + query;
        for (int i = 0; i < raw.length(); i++) {
            if (raw.charAt(i) >= 0x80) {
                return NOT_ASCII.matcher(raw).replaceAll(found -> "%" + Integer.toHexString(raw.charAt(found.start())));
            }
        }
        return raw;
    }

    /** The last part of the path, decoded; {@code what} names it in an error. */
    public String last(String what) {
        return decode(path.substring(path.lastIndexOf('/') + 1), what, false);
    }

    /**
     * Decodes percent-encoded UTF-8, once.
     *
     * @param what name of the text in an error
     * @param form true if {@code +} means a space, as in queries; in paths a plus is a plus
     * @throws Problem bad request, naming {@code what}, for a malformed {@code %} or invalid UTF-8
     */
    public static String decode(String raw, String what, boolean form) {
        if (isPlain(raw, form)) {
            return raw;
        }
        byte[] bytes = new byte[raw.length()];
        int length = unescape(raw, form, bytes);
        if (length >= 0 && ByteScan.isUtf8(bytes, 0, length)) {
            return new String(bytes, 0, length, UTF_8);
        }
        throw Problem.badParameter(
                what, "'" + Problem.quote(raw) + "' isn't percent-encoded UTF-8; a '%' is written %25");
    }

    private static boolean isPlain(String raw, boolean form) {
        for (int i = 0; i < raw.length(); i++) {
            char c = raw.charAt(i);
            if (c == '%' || c >= 0x80 || (form && c == '+')) {
                return false;
            }
        }
        return true;
    }

    /** Returns the number of bytes written; -1 if an escape is broken, or a character is no byte. */
    private static int unescape(String raw, boolean form, byte[] to) {
        int length = 0;
        for (int i = 0; i < raw.length(); i++) {
            char c = raw.charAt(i);
            if (c == '%'
                    && i + 2 < raw.length()
                    && HexFormat.isHexDigit(raw.charAt(i + 1))
                    && HexFormat.isHexDigit(raw.charAt(i + 2))) {
                to[length++] = (byte) HexFormat.fromHexDigits(raw, i + 1, i + 3);
                i += 2;
            } else if (c == '%' || c > 0xff) {
                return -1;
            } else {
                to[length++] = (byte) (form && c == '+' ? ' ' : c);
            }
        }
        return length;
    }
}
