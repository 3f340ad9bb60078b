package dev.tidemark.event.text;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The text of a small file that people edit, such as settings, in any encoding that a byte order mark names.
 *
 * @param text without the mark
 * @param encoding encoding of the file
 * @param hasMark true if the file begins with a byte order mark
 */
public record WholeText(String text, TextEncoding encoding, boolean hasMark) {
    private static final String MARK = "\uFEFF";
    private static final Pattern PASTED = Pattern.compile("(?m)^```|^[^#\r\n]*?[\\p{Zs}\u200B&&[^ ]]");

    /** @throws IllegalArgumentException if the bytes aren't such a text; the message is meant to follow "it" or the file's name */
    public static WholeText of(byte[] file) {
        TextEncoding encoding = TextEncoding.of(file, file.length);
        String other = OtherFormat.binary(file, file.length);
        if (other != null) {
            throw new IllegalArgumentException("isn't valid UTF-8: " + other);
        }
        ByteBuffer bytes = ByteBuffer.wrap(encoding.decode(file, 0, file.length));
        CharBuffer chars = CharBuffer.allocate(bytes.remaining());
        boolean isValid =
                !StandardCharsets.UTF_8.newDecoder().decode(bytes, chars, true).isError();
        String text = chars.flip().toString();
        if (!isValid) {
            throw new IllegalArgumentException("isn't valid " + charset(encoding) + " in line "
                    + (text + ".").lines().count() + "; save it as UTF-8");
        }
        return new WholeText(text.replaceFirst("^" + MARK + "+", ""), encoding, text.startsWith(MARK));
    }

    /** Names a leftover of copying from a web page that parsers reject, as a suffix for their message; empty if there is none. */
    public static String pasted(String text) {
        Matcher found = PASTED.matcher(text);
        if (!found.find()) {
            return "";
        }
        String line = "; line " + text.substring(0, found.end()).lines().count();
        return found.group().equals("```")
                ? line + " is a fence of Markdown, which must go"
                : line
                        + " has the invisible character U+%04X; type a plain space"
                                .formatted((int) text.charAt(found.end() - 1));
    }

    /** Another text, saved as this one was. */
    public byte[] encode(String other) {
        return ((hasMark ? MARK : "") + other).getBytes(charset(encoding));
    }

    private static Charset charset(TextEncoding encoding) {
        return Charset.forName(encoding.name().replace('_', '-'));
    }
}
