package dev.tidemark.client;

import java.net.http.HttpRequest;
import java.util.Map;

/**
 * The condition of an append. If it doesn't hold, the append fails with status 412, and {@link TidemarkException#field field("cursor")} has
 * the stream's end. Streams with stripes, members or an acceptance window refuse conditions. Immutable; any thread.
 */
public final class Expect {
    private static final Expect ANYTHING = new Expect(Map.of());

    private final Map<String, String> headers;

    private Expect(Map<String, String> headers) {
        this.headers = headers;
    }

    /** No condition. */
    public static Expect anything() {
        return ANYTHING;
    }

    /** The stream has no events, or doesn't exist. */
    public static Expect empty() {
        return new Expect(Map.of("If-None-Match", "*"));
    }

    /** The stream ends at this event id or cursor. */
    public static Expect last(String position) {
        if (!position.matches("[\\w-]{1,2000}")) {
            throw new IllegalArgumentException("a position is a cursor or an id");
        }
        return new Expect(Map.of("If-Match", '"' + position + '"'));
    }

    /** The condition that no other writer comes between that append and the next one. {@link #anything} stays as it is. */
    public Expect after(Appended appended) {
        return isAnything() ? this : last(appended.cursor());
    }

    boolean isAnything() {
        return headers.isEmpty();
    }

    /** The request with this condition. The given one isn't changed. */
    HttpRequest.Builder on(HttpRequest.Builder request) {
        HttpRequest.Builder conditional = isAnything() ? request : request.copy();
        headers.forEach(conditional::header);
        return conditional;
    }
}
