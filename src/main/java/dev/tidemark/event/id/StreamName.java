package dev.tidemark.event.id;

import dev.tidemark.event.BodyHash;
import dev.tidemark.event.Limits;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.text.Normalizer;
import java.util.Comparator;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * A legal stream name: 1 to 200 bytes of UTF-8 in Unicode NFC, no control characters, not {@code .} or {@code ..};
 * case-sensitive; {@code /} is allowed. Or the name of a stream's {@link #journal}, which no user can give: see {@link #ofUser}.
 *
 * @param value the name as users see it
 */
public record StreamName(String value) implements Comparable<StreamName> {
    /** Begins with a control character. So no other stream has such a name, and journals sort before all others. */
    private static final String JOURNAL = "\u001fgroups/";

    private static final String CHECKPOINTS = "\u001fcollect/";
    private static final String SHARED = "\u001fshared/";
    /** The queue that young streams share, and its index. Each is stored like a stream. */
    public static final StreamName SHARED_QUEUE = new StreamName(SHARED + "queue");

    public static final StreamName SHARED_INDEX = new StreamName(SHARED + "index");

    /** Sorts each journal directly after its stream. */
    public static final Comparator<StreamName> BY_OWNER =
            Comparator.comparing(StreamName::owner).thenComparing(StreamName::isJournal);

    private static final int DISK_NAME_MAX = 200;
    private static final int DISK_NAME_KEPT = 150;
    private static final HexFormat HEX = HexFormat.of();

    /** @throws Problem {@link Problem.Kind#BAD_REQUEST} naming the rule that the name breaks */
    public StreamName {
        if (!value.startsWith(SHARED)) {
            check(isJournal(value) ? ownerOf(value) : value);
        } else if (!value.equals(SHARED + "queue") && !value.equals(SHARED + "index")) {
            check(value);
        }
    }

    /**
     * A name that comes from outside.
     *
     * @throws Problem {@link Problem.Kind#BAD_REQUEST}, also for the name of a journal
     */
    public static StreamName ofUser(String value) {
        if (isJournal(value) || value.startsWith(SHARED)) {
            check(value);
        }
        return new StreamName(value);
    }

    /** The name of the hidden stream that holds the state of this stream's groups. */
    public StreamName journal() {
        return new StreamName(JOURNAL + value);
    }

    /** The beginning of the journals' names for a beginning of streams' names. */
    public static String journalPrefix(String prefix) {
        return JOURNAL + prefix;
    }

    /** The name of the journal that holds this collection's checkpoints. */
    public StreamName checkpoints() {
        return new StreamName(CHECKPOINTS + value);
    }

    /** True for a journal of groups or of checkpoints. */
    public boolean isJournal() {
        return isJournal(value);
    }

    private static boolean isJournal(String value) {
        return value.startsWith(JOURNAL) || value.startsWith(CHECKPOINTS);
    }

    private static String ownerOf(String journal) {
        return journal.substring(journal.indexOf('/') + 1);
    }

    public boolean isOfGroups() {
        return value.startsWith(JOURNAL);
    }

    public boolean isOfCheckpoints() {
        return value.startsWith(CHECKPOINTS);
    }

    /** True for {@link #SHARED_QUEUE} and {@link #SHARED_INDEX}. */
    public boolean isShared() {
        return value.startsWith(SHARED);
    }

    /** True unless this is a stream of users. */
    public boolean isHidden() {
        return isJournal() || isShared();
    }

    /** For a journal, the name of its stream; else this name. */
    public StreamName owner() {
        return isJournal() ? new StreamName(ownerOf(value)) : this;
    }

    private static void check(String value) {
        String wrong = whatIsWrong(value);
        if (wrong != null) {
            throw Problem.badParameter(
                    "stream",
                    "not a stream name: '" + Problem.quote(value) + "' " + wrong + "; allowed are 1 to "
                            + Limits.STREAM_NAME_BYTES_MAX
                            + " bytes of UTF-8 in Unicode NFC without control characters, except '.' and '..'");
        }
    }

    private static @org.jspecify.annotations.Nullable String whatIsWrong(String value) {
        if (value.isEmpty()) {
            return "is empty";
        }
        if (value.equals(".") || value.equals("..")) {
            return "is reserved";
        }
        boolean ascii = true;
        for (int i = 0; i < value.length(); i++) {
            char c = value.charAt(i);
            ascii &= c < 0x80;
            if (Character.isISOControl(c)) {
                return "has a control character";
            }
            if (Character.isSurrogate(c)) {
                if (i + 1 >= value.length() || !Character.isSurrogatePair(c, value.charAt(i + 1))) {
                    return "isn't valid Unicode";
                }
                i++;
            }
        }
        if ((ascii ? value.length() : value.getBytes(StandardCharsets.UTF_8).length) > Limits.STREAM_NAME_BYTES_MAX) {
            return "is too long";
        }
        return ascii || Normalizer.isNormalized(value, Normalizer.Form.NFC) ? null : "isn't in Unicode NFC";
    }

    /**
     * Name of the stream's folder on disk. {@code a-z 0-9 - _} stay, every other byte becomes {@code %xx}. A result of more than 200 characters is cut to its
     * first 150, followed by {@code ~} and the SHA-256 of the name in hex. Different names never collide, also on a file system that folds case.
     */
    public String diskName() {
        byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
        StringBuilder name = new StringBuilder(bytes.length);
        for (byte b : bytes) {
            char c = (char) (b & 0xff);
            if ((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '_') {
                name.append(c);
            } else {
                name.append('%').append(HEX.toHexDigits(b));
            }
        }
        if (name.length() <= DISK_NAME_MAX) {
            return name.toString();
        }
        return name.substring(0, DISK_NAME_KEPT) + "~" + HEX.formatHex(BodyHash.sha256(bytes));
    }

    /** The name with this {@link #diskName}; null if there is none, or if the folder's name was cut. */
    public static @Nullable StreamName ofDiskName(String folder) {
        try {
            StreamName name = new StreamName(URLDecoder.decode(folder, StandardCharsets.UTF_8));
            return name.diskName().equals(folder) ? name : null;
        } catch (IllegalArgumentException | Problem notOurs) {
            return null;
        }
    }

    /**
     * The name inside a Redis key. {@code %}, <code>{</code> and <code>}</code> are percent-encoded, so that the hash tag is never cut
     * short.
     */
    public String redisName() {
        return value.replace("%", "%25").replace("{", "%7B").replace("}", "%7D");
    }

    @Override
    public int compareTo(StreamName other) {
        return value.compareTo(other.value);
    }

    /**
     * Checks that a new stream may have this name. Older servers made streams with characters that turn text around; those stay usable.
     *
     * @throws Problem {@link Problem.Kind#BAD_REQUEST}
     */
    public void checkNew() {
        if (!isJournal() && value.chars().anyMatch(c -> Problem.isHidden((char) c))) {
            throw Problem.badParameter(
                    "stream",
                    "a new stream can't be called '" + this
                            + "': the name has characters that turn text around or break"
                            + " lines (bidirectional controls, U+2028, U+2029)");
        }
    }

    /** The name for messages, with hidden characters made visible. */
    @Override
    public String toString() {
        if (isShared()) {
            return equals(SHARED_QUEUE) ? "(shared queue)" : "(index of the shared queue)";
        }
        return isJournal()
                ? owner() + (isOfGroups() ? " (journal of groups)" : " (checkpoints)")
                : Problem.visible(value);
    }
}
