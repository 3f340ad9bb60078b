package dev.tidemark.crash;

/**
 * A point of an append or of the fold at which a fault is laid: the entry of a method of the server.
 *
 * <p>A method that is renamed is renamed here too: {@link Breakpoints} fails when it doesn't find one.
 */
enum NamedPoint {
    APPEND_TO_SEND("append: before XADD", "livelog.redis.RedisAppender", "append", 40),
    APPEND_STORED("append: stored, not answered", "keeper.stripe.StripeKeeper", "acknowledged", 40),
    SLICE_CHECKED("fold 2: slice checked", "archive.store.StreamArchive", "append", 5),
    SLICE_HALF_WRITTEN("fold 3: within a slice", "archive.format.ArchiveTotals", "event", 400),
    SLICE_WRITTEN("fold 3: slice written", "archive.store.StreamArchive", "force", 5),
    FILES_FORCED("fold 4: files forced", "archive.store.StreamArchive", "publish", 5),
    WATERMARK_PUBLISHED("fold 5: W published", "fold.FoldCycle", "copySeam", 5),
    WATERMARK_COPIED("fold 6: W copied", "fold.StreamFold", "copied", 5),
    BEFORE_TRIM("fold 7: before XTRIM", "livelog.redis.RedisLiveLog", "trim", 5),
    AFTER_TRIM("fold 7: after XTRIM", "fold.TrimIndex", "trimmed", 5);

    private final String title;
    private final String type;
    private final String method;
    private final int passageMax;

    NamedPoint(String title, String type, String method, int passageMax) {
        this.title = title;
        this.type = "dev.tidemark." + type;
        this.method = method;
        this.passageMax = passageMax;
    }

    String title() {
        return title;
    }

    String type() {
        return type;
    }

    String method() {
        return method;
    }

    /** Up to which passage it is drawn. */
    int passageMax() {
        return passageMax;
    }
}
