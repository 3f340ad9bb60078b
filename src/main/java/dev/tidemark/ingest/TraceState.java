package dev.tidemark.ingest;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Headers;
import dev.tidemark.event.id.Problem;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;

/** Shortens the header {@code tracestate} as W3C Trace Context asks, so that a caller's long list doesn't get an event refused. */
final class TraceState {
    private static final String HEADER = "tracestate";
    /** Longer members are dropped first. */
    private static final int MEMBER_CHARS_MAX = 128;

    /** The length that the standard asks to pass on. */
    private static final int KEPT_CHARS = 512;

    private TraceState() {}

    /** If the headers are too large for an event, drops the long members, and then those at the end. */
    static void shorten(SortedMap<String, String> headers) {
        String whole = headers.get(HEADER);
        if (whole == null || fit(headers)) {
            return;
        }
        List<String> members = new ArrayList<>();
        for (String member : whole.split(",", -1)) {
            String plain = member.strip();
            if (!plain.isEmpty() && plain.length() <= MEMBER_CHARS_MAX) {
                members.add(plain);
            }
        }
        String rest = String.join(",", members);
        headers.put(HEADER, rest.length() <= KEPT_CHARS ? rest : rest.substring(0, rest.lastIndexOf(',', KEPT_CHARS)));
    }

    private static boolean fit(SortedMap<String, String> headers) {
        try {
            var unused = Headers.join(ContentType.JSON, headers);
            return true;
        } catch (Problem tooLarge) {
            return false;
        }
    }
}
