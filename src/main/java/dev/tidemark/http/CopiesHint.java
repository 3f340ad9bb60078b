package dev.tidemark.http;

import dev.tidemark.access.Caller;
import dev.tidemark.event.id.StreamName;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Collectors;

/** Builds the hint that names the collections which keep copies of a stream's events after its deletion. */
final class CopiesHint {
    static final String HEADER = "Tidemark-Hint";

    private CopiesHint() {}

    static String text(List<String> collections, Caller caller) {
        return "collections keep their copies, under other ids; erase them too in: "
                + collections.stream()
                        .map(one -> caller.mayRead(StreamName.ofUser(one)) ? one : "one that this token may not read")
                        .distinct()
                        .collect(Collectors.joining(", "));
    }

    static String encoded(List<String> collections, Caller caller) {
        return encoded(text(collections, caller));
    }

    /** A text for {@link #HEADER}: {@code %} and all bytes beyond ASCII are percent-encoded. */
    static String encoded(String hint) {
        StringBuilder value = new StringBuilder();
        for (byte b : hint.getBytes(StandardCharsets.UTF_8)) {
            value.append(b < 0 || b == '%' ? String.format("%%%02X", b) : (char) b);
        }
        return value.toString();
    }
}
