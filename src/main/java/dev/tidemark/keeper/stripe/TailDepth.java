package dev.tidemark.keeper.stripe;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.livelog.PageCollector;

/** Decides how many of a stripe's newest events stay in memory once they are folded. On the keeper's event loop. */
final class TailDepth {
    /** Events that stay without any reader. */
    static final int SHORT = PageCollector.SHORT;

    /** Events that stay for followers, so that a fold rarely overtakes one. */
    private static final int FOLLOWED = 1_024;

    /** A chunk with fewer events takes more heap for itself than for them. */
    private static final int CHUNK_EVENTS_MIN = 4;

    private final StripeContext context;

    /** The largest number of events that a read asked for in the previous period. */
    private int earlier;

    private long sinceNs;

    TailDepth(StripeContext context) {
        this.context = context;
        sinceNs = context.clock.monotonicNs();
    }

    /**
     * True if the number of kept events adapts to the reads. False if the user has set a {@code tail_capacity}, or if a
     * read couldn't bring events back to memory.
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
        int capacity = context.stream.settings().tailCapacity();
        int least = Math.max(forTrims(), context.stream.hasFollowers() ? FOLLOWED : SHORT);
        return followsReaders(context) ? Math.min(capacity, Math.max(least, read())) : capacity;
    }

    /**
     * True if a folded chunk may be released although it is among the newest {@link #events}. So a slow stream without
     * readers keeps only its last chunk.
     */
    boolean mayRelease(Chunk chunk) {
        return chunk.count() < CHUNK_EVENTS_MIN && isUnread() && forTrims() == 0;
    }

    /**
     * The events to keep for trims. A short live log is trimmed to an exact count, and having its ids in memory saves
     * each trim a read.
     */
    private int forTrims() {
        long kept = context.stream.settings().liveMaxEvents();
        return kept <= context.stream.settings().tailCapacity() ? (int) kept : 0;
    }

    /** The largest number of events that a read has asked for, in this period or the previous one. */
    private int read() {
        return Math.max(earlier, context.published.readDepth);
    }

    boolean isUnread() {
        return read() == 0 && !context.stream.hasFollowers() && followsReaders(context);
    }

    /** Forgets a read after one to two times {@code memory.idle_after}. */
    void age() {
        if (context.sinceMs(sinceNs) >= context.loop.limits.idleMs()) {
            sinceNs = context.clock.monotonicNs();
            // MAX_VALUE is a request to keep all that tail_capacity allows. It doesn't expire while there are
            // followers.
            boolean isPinned = earlier == Integer.MAX_VALUE && context.stream.hasFollowers();
            int newest = context.published.takeReadDepth();
            earlier = isPinned ? earlier : newest;
        }
    }
}
