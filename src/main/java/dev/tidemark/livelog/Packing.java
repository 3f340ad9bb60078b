package dev.tidemark.livelog;

/** The batches that the live log stores as <i>packs</i>: compressed entries, which only Tidemark can read. */
public enum Packing {
    /** Each batch that is large enough. */
    ALWAYS,
    /** Only a batch that is too long for an entry for each event. */
    IF_LONG,
    NEVER;

    /**
     * @param setting {@code redis.pack}: {@code auto}, {@code on} or {@code off}
     * @param isOwnRedis true if the server has started its Redis. Other programs may read an external one
     */
    public static Packing of(String setting, boolean isOwnRedis) {
        return switch (setting) {
            case "on" -> ALWAYS;
            case "off" -> NEVER;
            default -> isOwnRedis ? ALWAYS : IF_LONG;
        };
    }
}
