package dev.tidemark.remote;

import java.util.concurrent.atomic.LongAdder;

/** Counters of all links of a node. Any thread. */
public final class LinkMetrics {
    /** Calls that were sent to other nodes. */
    public final LongAdder calls = new LongAdder();

    /** Bytes of the calls and responses that were sent. */
    public final LongAdder sentBytes = new LongAdder();

    /** Events that came in responses. */
    public final LongAdder payloads = new LongAdder();
}
