package dev.tidemark.backend;

/** The sections of the manual that say how to repair a failing health check. Paths begin at the folder of the README. */
public final class Runbook {
    public static final String REFUSED = "docs/on-call.md#appends-are-refused";
    public static final String GAP = "docs/on-call.md#a-reader-reports-a-gap";
    public static final String CLOCK = "docs/on-call.md#the-clock-was-wrong";

    /** For a server on a loopback address. The console shows a check with this section as a note. */
    public static final String BUNDLED_REDIS = "docs/install.md#the-bundled-redis";

    public static final String BUNDLED_REDIS_IN_PRODUCTION = "docs/install.md#the-bundled-redis-in-production";

    private Runbook() {}

    /** The section for the usual fault of a check. */
    public static String of(String check) {
        return switch (check) {
            case "redis", "keepers" -> REFUSED;
            case "disk", "fold" -> "docs/on-call.md#the-disk-fills";
            case "groups" -> "docs/on-call.md#a-group-is-behind";
            case "adopted", "resp" -> GAP;
            case "cluster" -> "docs/on-call.md#a-shard-has-no-owner";
            case "tier" -> "docs/alerts.md#tidemarktierdown";
            case "collections" -> "docs/alerts.md#tidemarkcollectionlags";
            default -> "docs/monitoring.md#health";
        };
    }
}
