package dev.tidemark.http.durable;

import java.time.Instant;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The protocol's {@code Stream-Cursor}: a number that makes the URL of a client's next live read differ, so that no cache serves that read. */
final class CacheCursor {
    private static final long EPOCH_MS = Instant.parse("2024-10-09T00:00:00Z").toEpochMilli();
    private static final long INTERVAL_MS = 20_000;
    private static final long JITTER_MAX = 3_600_000 / INTERVAL_MS;
    private static final Pattern NUMBER = Pattern.compile("\\d{1,18}");

    private CacheCursor() {}

    /** Returns the number of the current interval, or a higher number than the client has sent. */
    static String after(@Nullable String sent, long nowMs) {
        long interval = Math.max(0, nowMs - EPOCH_MS) / INTERVAL_MS;
        long last = sent != null && NUMBER.matcher(sent).matches() ? Long.parseLong(sent) : -1;
        return Long.toString(last < interval ? interval : last + 1 + nowMs % JITTER_MAX);
    }
}
