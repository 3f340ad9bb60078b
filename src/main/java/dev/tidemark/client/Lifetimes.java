package dev.tidemark.client;

import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;

/** The lifetimes of the streams that {@link TidemarkClient#appendMany(Map, Lifetimes)} creates. Immutable and thread-safe. */
public final class Lifetimes {
    private static final Lifetimes DEFAULTS = new Lifetimes(Map.of());

    /** The parameters of the request. */
    final Map<String, String> query;

    private Lifetimes(Map<String, String> query) {
        this.query = query;
    }

    /** Returns the default: the lifetimes that the server's configuration sets for a stream's name, usually none. */
    public static Lifetimes defaults() {
        return DEFAULTS;
    }

    /** Lets the server finish a stream after this long without an append. The time is at least a second. */
    public Lifetimes finishAfterIdle(Duration idle) {
        return with("finish_after_idle", idle);
    }

    /** Lets the server delete a stream after this long without an append. The time is at least a second. */
    public Lifetimes expireAfter(Duration idle) {
        return with("expire_after", idle);
    }

    private Lifetimes with(String setting, Duration idle) {
        Map<String, String> more = new TreeMap<>(query);
        more.put(setting, written(setting, idle));
        return new Lifetimes(more);
    }

    static String written(String setting, Duration idle) {
        if (idle.toMillis() < 1_000) {
            throw new IllegalArgumentException(setting + " is " + idle.toMillis() + " ms; allowed is a second or more");
        }
        return idle.toMillis() + "ms";
    }
}
