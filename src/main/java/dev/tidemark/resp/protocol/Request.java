package dev.tidemark.resp.protocol;

import dev.tidemark.event.chunk.ByteScan;
import dev.tidemark.event.id.Problem;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A command and its arguments, as byte strings.
 *
 * @param words the command's name comes first; at least one
 * @param bytes heap that the request takes, approximately
 */
public record Request(List<byte[]> words, int bytes) {
    /** Heap that an argument takes besides its bytes. */
    static final int WORD_BYTES = 32;

    /** Most characters of a number. */
    private static final int NUMBER_LENGTH_MAX = 20;

    public Request(List<byte[]> words) {
        this(words, words.stream().mapToInt(word -> word.length + WORD_BYTES).sum());
    }

    public int count() {
        return words.size();
    }

    public byte[] word(int i) {
        return words.get(i);
    }

    public String text(int i) {
        return new String(words.get(i), StandardCharsets.UTF_8);
    }

    /**
     * The text of a word that names a stream, a group or a consumer. Different words give different texts.
     *
     * @throws Problem bad request, if the word isn't UTF-8
     */
    public static String exactText(byte[] word) {
        String text = new String(word, StandardCharsets.UTF_8);
        if (!ByteScan.isUtf8(word, 0, word.length)) {
            throw Problem.badRequest("the name '" + Problem.quote(text) + "' isn't UTF-8, as all names must be");
        }
        return text;
    }

    /** Returns a word in lower case, to compare it with the names of commands and options. */
    public String name(int i) {
        return text(i).toLowerCase(Locale.ROOT);
    }

    /** True if a word is that name, ignoring case. Faster than {@link #name}. */
    public boolean is(int i, String lowerCase) {
        return is(words.get(i), lowerCase);
    }

    static boolean is(byte[] word, String lowerCase) {
        boolean same = word.length == lowerCase.length();
        for (int at = 0; same && at < word.length; at++) {
            same = (word[at] >= 'A' && word[at] <= 'Z' ? word[at] + 'a' - 'A' : word[at]) == lowerCase.charAt(at);
        }
        return same;
    }

    /**
     * The number in a word, written as Redis wants it: without plus sign, leading zeros and spaces.
     *
     * @throws ErrorReply if the word isn't such a number of 64 bits
     */
    public long number(int i) {
        return number(i, ErrorReply.notAnInteger());
    }

    /** @param otherwise thrown if the word isn't a number */
    public long number(int i, ErrorReply otherwise) {
        Long number = numberOrNull(words.get(i));
        if (number == null) {
            throw otherwise;
        }
        return number;
    }

    static @Nullable Long numberOrNull(byte[] word) {
        int first = word.length > 1 && word[0] == '-' ? 1 : 0;
        if (word.length == 0
                || word.length > NUMBER_LENGTH_MAX
                || word[first] == '+'
                || (word[first] == '0' && word.length > 1)) {
            return null;
        }
        try {
            return Long.parseLong(new String(word, StandardCharsets.US_ASCII));
        } catch (NumberFormatException wrong) {
            return null;
        }
    }
}
