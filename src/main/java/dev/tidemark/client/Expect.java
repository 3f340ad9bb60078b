package dev.tidemark.client;

import java.net.http.HttpRequest;
import java.util.Map;

/**
 * The condition of an append. If the condition doesn't hold, the append fails with status 412, and {@link TidemarkException#field field("cursor")} returns the
 * stream's end. Streams with stripes, members or an acceptance window refuse conditions. Immutable and thread-safe.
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

    /** Requires that the stream has no events, or doesn't exist. */
    public static Expect empty() {
        return new Expect(Map.of("If-None-Match", "*"));
    }

    /** Requires that the stream ends at this event id or cursor. */
    public static Expect last(String position) {
        if (!position.matches("[\\w-]{1,2000}")) {
            throw new IllegalArgumentException("a position is a cursor or an id");
        }
        return new Expect(Map.of("If-Match", '"' + position + '"'));
    }

    /**
     * Returns the condition for the next append: no other writer has appended since {@code appended}. Called on {@link #anything}, this returns {@link
     * #anything}.
     */
    public Expect after(Appended appended) {
        return isAnything() ? this : last(appended.cursor());
    }

    boolean isAnything() {
        return headers.isEmpty();
    }

    /** Returns the request with this condition's headers. The argument isn't changed. */
    HttpRequest.Builder on(HttpRequest.Builder request) {
        HttpRequest.Builder conditional = isAnything() ? request : request.copy();
        headers.forEach(conditional::header);
        return conditional;
    }
}
