package dev.tidemark.client.wire;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The {@code user:password@} of a URL. Works on text, because a URL that can't be parsed may have a password too. */
public final class UserInfo {
    private static final Pattern IN_URL = Pattern.compile("^(\\w+://)[^/?#:]*(?::([^/?#]*))?@");

    private UserInfo() {}

    /** The URL without user and password. */
    public static String removed(String url) {
        return IN_URL.matcher(url).replaceFirst("$1");
    }

    /** A malformed URL for a message: without anything that may be a password. */
    public static String hidden(String url) {
        return url.replaceFirst("(?s)^(\\w+://)?.*@", "$1***@");
    }

    /** The decoded password; empty if there is none. */
    public static String password(String url) {
        Matcher found = IN_URL.matcher(url);
        String written = found.find() ? found.group(2) : null;
        return written == null
                ? ""
                : URLDecoder.decode(
                        written.replaceAll("%(?!\\p{XDigit}{2})", "%25").replace("+", "%2B"), StandardCharsets.UTF_8);
    }
}
