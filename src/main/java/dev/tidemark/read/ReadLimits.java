package dev.tidemark.read;

/**
 * Limits on the work that a reader does at once, so that memory stays bounded and event loops stay responsive.
 *
 * @param pageEvents events of a page, unless the caller sets a number
 * @param pageBytes bytes of JSON of such a page
 * @param batchEvents events that a follower gets at once
 * @param batchBytes bytes of JSON that a follower gets at once
 * @param lagEventsMax the maximum number of events that may wait for a follower whose connection is full; with more,
 *     the follower counts as slow
 * @param fanOutPerTurn followers that are served before the event loop can do other work
 * @param retryMs pause before a subscription retries a read that failed, or whose source was unreachable
 */
public record ReadLimits(
        int pageEvents,
        int pageBytes,
        int batchEvents,
        int batchBytes,
        long lagEventsMax,
        int fanOutPerTurn,
        long retryMs) {
    public static final ReadLimits DEFAULT = new ReadLimits(4_096, 1 << 20, 1_024, 256 << 10, 10_000, 64, 1_000);
}
