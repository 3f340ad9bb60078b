package dev.tidemark.catalog;

import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.zip.CRC32C;

/**
 * The first field of a record's text, {@code "checksum":"crc32c:1a2b3c4d"}. The CRC covers the whole text, without its
 * own digits and the last line break. Releases up to 0.5.0 ignore the field, and drop it when they rewrite a record. So
 * a text without the field is accepted, if its {@link FieldNames} are intact.
 */
final class RecordChecksum {
    private static final String FIELD = "checksum";
    private static final String KIND = "crc32c:";
    private static final int DIGITS = 8;

    private RecordChecksum() {}

    /** An object for a record's fields. Pass its text to {@link #fillIn}. */
    static JsonObject newObject() {
        return new JsonObject().put(FIELD, KIND);
    }

    static String fillIn(String text) {
        CRC32C crc = new CRC32C();
        crc.update(text.stripTrailing().getBytes(StandardCharsets.UTF_8));
        int at = text.indexOf(KIND) + KIND.length();
        return text.substring(0, at) + HexFormat.of().toHexDigits((int) crc.getValue()) + text.substring(at);
    }

    /**
     * Parses a record's text.
     *
     * @throws IllegalArgumentException if it is found damaged
     */
    static JsonObject verified(String text) {
        JsonObject json = new JsonObject(text);
        // The field is recognized by its name or by its value, because either may be damaged.
        boolean hasField = json.containsKey(FIELD)
                || json.stream()
                        .anyMatch(field -> !field.getKey().equals("name")
                                && field.getValue() instanceof String value
                                && value.startsWith(KIND));
        if (!hasField) {
            FieldNames.check(json);
        } else if (!isIntact(text)) {
            throw new IllegalArgumentException(RecordText.WRONG_CHECKSUM);
        }
        return json;
    }

    private static boolean isIntact(String text) {
        int at = text.indexOf(KIND) + KIND.length();
        return text.contains(KIND)
                && at + DIGITS <= text.length()
                && text.equals(fillIn(text.substring(0, at) + text.substring(at + DIGITS)));
    }
}
