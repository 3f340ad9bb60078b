package dev.tidemark.event.json;

import dev.tidemark.event.ReservedType;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/** Recognizes blanks and notices in an export, which has their types as users see them. Other payloads with these types are plain data. */
public final class ImportedType {
    private static final String ERASED = ReservedType.shown(ReservedType.ERASED);
    private static final String NOTICE = ReservedType.shown(ReservedType.NOTICE);

    /** The blank of a collection's copy begins with a {@link dev.tidemark.event.CopyHead}. */
    private static final String HEAD =
            "(?:\"stream\":\"(?:[^\"\\\\]|\\\\.){1,512}+\"(?:,\"(?:generation|id|cursor)\":\"[\\w.-]{1,64}\"){3},)?";

    private static final Pattern BLANK = Pattern.compile("\\{" + HEAD + "\\s*\"erased\"\\s*:\\s*true\\s*}");

    private ImportedType() {}

    /**
     * The type to store.
     *
     * @param json a valid JSON value
     */
    public static String of(String type, byte[] json) {
        if (type.equals(ERASED)) {
            return BLANK.matcher(new String(json, StandardCharsets.UTF_8)).matches() ? ReservedType.ERASED : type;
        }
        return type.equals(NOTICE) && hasReason(json) ? ReservedType.NOTICE : type;
    }

    /** Readers of a notice count on the text {@code gap.reason}. */
    private static boolean hasReason(byte[] json) {
        int reason = member(json, member(json, 0, "gap"), "reason");
        return reason >= 0 && json[reason] == '"';
    }

    /** The start of a member's value, in the object at an index; -1 if there is no such object or member. */
    private static int member(byte[] json, int object, String name) {
        if (object < 0 || json[object] != '{') {
            return -1;
        }
        JsonScanner scanner = new JsonScanner(json);
        int found = -1;
        for (int at = scanner.space(object + 1, json.length); json[at] != '}'; ) {
            int value = scanner.name(at, json.length);
            byte[] key = scanner.text(at, scanner.string(at, json.length));
            found = name.equals(new String(key, StandardCharsets.UTF_8)) ? value : found;
            at = scanner.space(scanner.value(value, json.length), json.length);
            at = json[at] == ',' ? scanner.space(at + 1, json.length) : at;
        }
        return found;
    }
}
