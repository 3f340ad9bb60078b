package dev.tidemark.event;

import dev.tidemark.event.settings.Setting;
import java.util.Map;

/**
 * The number of the form in which data is stored. A change that older servers would misread takes the next number. Before anything is written in that form,
 * each storage location is marked with the number: the data directory, the tier and a backup. A location without a mark has format 1. Every server refuses a
 * location whose number it doesn't know. An addition that older servers safely ignore needs no number.
 */
public final class StoredFormat {
    /** The settings that came after format 1, each with the format that brought it. Servers refuse a record with an unknown setting. */
    private static final Map<Setting, Integer> NEWER_SETTINGS = Map.of(
            Setting.SPREAD,
            2,
            Setting.FINISH_AFTER_IDLE,
            5,
            Setting.EXPIRE_AFTER,
            5,
            Setting.EXPIRE_FROM,
            9,
            Setting.EXPIRE_AT,
            9,
            Setting.CONTENT_TYPE,
            9,
            Setting.COLLECT,
            10,
            Setting.EVENT_MAX_AGE,
            10);

    /** The format that brought packs in the live log, and blocks in the archive, the tier and backups. */
    public static final int BLOCKS = 3;

    /** The format that brought the journals of consumer groups. */
    public static final int GROUPS = 4;

    /** The format that brought the finish of a stream, and its lifetimes. */
    public static final int LIFETIMES = 5;

    /** The format that brought the queue that young streams share. */
    public static final int SHARED_QUEUE = 6;

    /** The format that brought groups with {@code order_key}, or with {@code has_text} in their filter. */
    public static final int ORDER_KEYS = 7;

    /** The format that brought pieces in the shared queue, and rows for streams with a folder and for journals. */
    public static final int PIECES = 8;

    /** The format that brought a stream's {@code content_type}, {@code expire_at} and {@code expire_from}, and an event's sequence. */
    public static final int DURABLE_STREAMS = 9;

    /** The format that brought collections. */
    public static final int COLLECTIONS = 10;

    /** The format that brought erasures. */
    public static final int ERASURES = 10;

    /** The format that brought groups with {@code due_at}, {@code delay} or {@code max_waiting}. */
    public static final int WAITING_JOBS = 10;

    /** The format that brought the copies of a shard's reservation of ids in the tier. */
    public static final int TERMS = 11;

    /** The format that brought roll files of several days. It concerns only a data directory: copies hold events, not files. */
    public static final int LONG_FILES = 11;

    /** The format that brought groups with {@code paused}. */
    public static final int PAUSED_GROUPS = 11;

    /** The format that brought events with headers, and groups that use them. */
    public static final int HEADERS = 12;

    private StoredFormat() {}

    /** The newest format that the streams of a data directory can need, journals aside. No stream needs {@link #LONG_FILES}. */
    public static int ofStreamsIn(int directoryFormat) {
        return directoryFormat == LONG_FILES ? ERASURES : directoryFormat;
    }

    /** The newest format that this version reads. Raise this with each new format above. */
    public static int newest() {
        return HEADERS;
    }

    /** The oldest format whose servers know a setting. */
    public static int of(Setting setting) {
        return NEWER_SETTINGS.getOrDefault(setting, 1);
    }

    /** The reason why a storage location with a newer format is refused. */
    public static String refusal(String place, int format) {
        return place + " has format " + format + ", and this version of Tidemark reads formats up to " + newest()
                + "; use the version that wrote it, or a newer one";
    }
}
