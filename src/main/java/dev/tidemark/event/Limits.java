package dev.tidemark.event;

/**
 * Greatest sizes, all in one place. The constants are fixed. The components can be configured; their relations are checked here.
 *
 * @param eventBytesMax greatest payload of one event, with its headers
 * @param bodyBytesMax greatest decoded body of one request
 * @param batchEventsMax most events in one request
 * @param pageBytesMax greatest response that isn't streamed; a longer one ends early and says so
 * @param arrayValuesMax most values in one array of the Durable Streams protocol, whose clients count only bytes
 */
public record Limits(int eventBytesMax, int bodyBytesMax, int batchEventsMax, int pageBytesMax, int arrayValuesMax) {
    public static final int STREAM_NAME_BYTES_MAX = 200;
    public static final int CONTENT_TYPE_BYTES_MAX = 200;
    public static final int JSON_DEPTH_MAX = 500;

    /** Most {@link Headers} of one event. */
    public static final int HEADERS_MAX = 32;

    /** Most bytes of one event's headers, in their stored form. */
    public static final int HEADERS_BYTES_MAX = 4_096;
    /** Greatest slice of the fold. */
    public static final int SLICE_EVENTS_MAX = 10_000;

    public static final int SLICE_BYTES_MAX = 8 << 20;

    /** Most streams in one request for many. */
    public static final int PARTS_MAX = 1_000;
    /** Most bytes of one stream's lines in such a request. With {@link #PART_EVENTS_MAX}, a part fits a call between nodes. */
    public static final int PART_BYTES_MAX = 2 << 20;

    public static final int PART_EVENTS_MAX = 10_000;

    /** Maximum time by which ids and their reservation are ahead of a correct clock, except after a large burst of events. */
    public static final long IDS_AHEAD_MS_MAX = 15_000;

    public static final int TAIL_DEFAULT = 10;
    public static final int TAIL_MAX = 10_000;
    public static final int READ_DEFAULT = 1_000;
    public static final int READ_JSON_MAX = 10_000;
    public static final int FILTER_BYTES_MAX = 1_024;
    public static final int FILTER_CONDITIONS_MAX = 32;
    /** Most levels of a filter's brackets, and of each of its paths. */
    public static final int FILTER_DEPTH_MAX = 8;
    /** Greatest event that the archive can hold: an excerpt takes at most a quarter of a block, header included. */
    public static final int EVENT_BYTES_CEILING = (16 << 20) - (64 << 10);

    /** Most values that the protocol's producer puts into a batch: 1 MiB of single digits. */
    public static final int ARRAY_VALUES_CEILING = 1 << 20;

    public static final Limits DEFAULT = new Limits(1 << 20, 16 << 20, 10_000, 16 << 20);

    public Limits {
        check("limits.event_bytes", eventBytesMax, 1, EVENT_BYTES_CEILING);
        check("limits.body_bytes", bodyBytesMax, eventBytesMax, 256 << 20);
        check("limits.batch_events", batchEventsMax, 1, 100_000);
        check("page_max_bytes", pageBytesMax, 4L * eventBytesMax / 3 + 4096, 1 << 30);
    }

    /** Limits with the same number of events for all routes. */
    public Limits(int eventBytesMax, int bodyBytesMax, int batchEventsMax, int pageBytesMax) {
        this(eventBytesMax, bodyBytesMax, batchEventsMax, pageBytesMax, batchEventsMax);
    }

    private static void check(String key, long value, long min, long max) {
        if (value < min || value > max) {
            throw new IllegalArgumentException(key + " is " + value + "; allowed is " + min + " to " + max);
        }
    }
}
