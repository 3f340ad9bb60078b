package dev.tidemark.keeper.stripe;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.livelog.PageCollector;
import dev.tidemark.stream.ChunkLog;
import dev.tidemark.stream.LiveStream;

/**
 * Decides how many of a stripe's newest events stay in memory once they are folded. On the keeper's event loop.
 *
 * <p>The upper limit is the setting {@code tail_capacity}. Usually fewer stay: as many as the largest recent read has
 * asked for. After a read of the newest 500 events, for example, 500 stay. Reads are counted in <i>periods</i> of
 * {@code memory.idle_after}, and a read is recent during its own period and the next one.
 */
final class TailDepth {
    /** Events that stay without any reader. */
    static final int SHORT = PageCollector.SHORT;

    /**
     * Age up to which folded events stay for followers, so that a fold rarely overtakes one. A follower that lags asks
     * for its events like a read.
     */
    private static final long FOLLOWED_MS = 3_000;

    private final StripeContext context;

    /** The largest number of events that a read asked for in the previous period. */
    private int earlier;

    /** Monotonic time at which the present period began. */
    private long sinceNs;

    TailDepth(StripeContext context) {
        this.context = context;
        sinceNs = context.clock.monotonicNs();
    }

    /**
     * True if the number of kept events adapts to the reads. False if the user has set a {@code tail_capacity}. Also
     * false if a read couldn't cache older events in memory again: with several stripes or members, with an acceptance
     * window, or under an interim owner, which has no archive.
     */
    static boolean followsReaders(StripeContext context) {
        KeeperStream stream = context.stream;
        return context.loop.limits.followsReaders()
                && context.loop.archive.isReadable()
                && !stream.isMerged()
                && stream.settings().arrivesInOrder()
                && !stream.record().settings().containsKey(Setting.TAIL_CAPACITY);
    }

    /** The number of newest events to keep now. */
    int events() {
        return events(context.stream.hasFollowers());
    }

    private int events(boolean isFollowed) {
        int capacity = context.stream.settings().tailCapacity();
        int least = Math.max(forTrims(), isFollowed ? LiveStream.FOLLOWED_EVENTS : SHORT);
        return followsReaders(context) ? Math.min(capacity, Math.max(least, read())) : capacity;
    }

    /**
     * True if a folded chunk may be released although it is among the newest {@link #events}. So a slow stream keeps only
     * its last chunk and the events that reads have asked for, also if it has followers.
     *
     * @param newer number of events after the chunk
     */
    boolean mayRelease(Chunk chunk, long newer) {
        if (context.stream.hasFollowers() && context.nowMs() - chunk.ms(chunk.count() - 1) < FOLLOWED_MS) {
            return false;
        }
        return newer >= events(/* isFollowed= */ false)
                || (chunk.count() <= ChunkLog.SLOW_EVENTS
                        && newer >= Math.max(read(), forTrims())
                        && followsReaders(context));
    }

    /**
     * The number of events to keep for the sake of trims. If the live log may have at most 100 events, a trim needs the
     * id of the 100th newest one. Having that event in memory saves each trim a read from Redis. 0 if the live log's
     * limit is above {@code tail_capacity}.
     */
    private int forTrims() {
        long kept = context.stream.settings().liveMaxEvents();
        return kept <= context.stream.settings().tailCapacity() ? (int) kept : 0;
    }

    /** The largest number of events that a read has asked for, in this period or the previous one. */
    private int read() {
        return Math.max(earlier, context.published.readDepth);
    }

    /**
     * True if the number of kept events adapts to the reads, and the stream has neither a recent read nor a follower.
     */
    boolean isUnread() {
        return read() == 0 && !context.stream.hasFollowers() && followsReaders(context);
    }

    /** Begins the next period, if the present one is over. */
    void age() {
        if (context.sinceMs(sinceNs) >= context.loop.limits.idleMs()) {
            sinceNs = context.clock.monotonicNs();
            // A subscriber that doesn't fall back to the archive asks for MAX_VALUE events, which means all that
            // tail_capacity allows. That request doesn't expire while the stream has followers.
            boolean isPinned = earlier == Integer.MAX_VALUE && context.stream.hasFollowers();
            int newest = context.published.takeReadDepth();
            earlier = isPinned ? earlier : newest;
        }
    }
}
