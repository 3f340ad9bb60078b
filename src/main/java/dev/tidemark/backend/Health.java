package dev.tidemark.backend;

import java.util.List;
import java.util.Locale;

/** The checks and metrics for health responses. Checks are called on event loops, so they never wait. */
public interface Health {
    /** Adds all metrics. Walks over all streams, so this is for workers. */
    default void measure(Scrape scrape) {}

    /**
     * The checks ({@code redis}, {@code fold}, {@code disk}, {@code keepers}, and {@code adopted} if there are adopted streams), always in
     * the same order.
     */
    List<Check> checks();

    /** The reason why a new node isn't settled yet; empty if it is, and for a single server. */
    default String unsettled() {
        return "";
    }

    /** The folders of a single server's streams that no list has, because their names can't be read. */
    default List<String> unnamedFolders() {
        return List.of();
    }

    /** The lags of a shard. Walks over all streams, so this is for workers. */
    default Lags lags() {
        return new Lags(false, 0, 0, "");
    }

    /** True for a shard that is served from Redis alone. */
    default boolean isInterim() {
        return false;
    }

    /**
     * The distance of a shard's archives and its tier from its newest events.
     *
     * @param tierTrouble empty unless the tier is unreachable
     */
    record Lags(boolean isInterim, long foldMs, long tierMs, String tierTrouble) {}

    /** State of a check. */
    enum Status {
        OK,
        /** The check passes, but people should read its detail. The server is ready. */
        WARNING,
        /** The server isn't ready. */
        FAILING;

        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * One named check.
     *
     * @param name lower case
     * @param status the state now
     * @param detail a sentence; empty if there is nothing to say
     * @param sinceMs start of this state, Unix milliseconds
     * @param runbook the section of the manual with the remedy
     */
    record Check(String name, Status status, String detail, long sinceMs, String runbook) {
        /** A check with its usual section. */
        public Check(String name, Status status, String detail, long sinceMs) {
            this(name, status, detail, sinceMs, Runbook.of(name));
        }

        /** The same check with another section. */
        public Check explainedIn(String section) {
            return new Check(name, status, detail, sinceMs, section);
        }
    }
}
