package dev.tidemark.fold;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.livelog.LiveLogException;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Logs the failed folds of a shard. One fault, such as a full disk, fails the folds of all streams again and again. So only the first failure
 * of each kind gets a line of its own, and later ones are summed up. Any thread.
 */
final class FoldFailureLog {
    private static final Logger LOG = LoggerFactory.getLogger(FoldFailureLog.class);
    private static final long SUMMARY_NS = 10_000_000_000L;
    /** After this time without a failure, the next one counts as a first again. */
    private static final long QUIET_NS = 60_000_000_000L;

    /** The failures of one kind. */
    private static final class Episode {
        long loggedNs;
        long lastNs;
        int unlogged;
    }

    /** By the kind of failure. Guarded by this object. */
    private final Map<Object, Episode> episodes = new HashMap<>();

    synchronized void failed(StreamId stream, Throwable cause, long nowNs) {
        boolean isRedisUnreachable =
                cause instanceof LiveLogException known && known.kind().retryable();
        Object kind = cause instanceof ArchiveException known
                ? known.kind()
                : isRedisUnreachable ? "Redis" : cause.getClass();
        Episode episode = episodes.get(kind);
        if (episode == null || nowNs - episode.lastNs > QUIET_NS) {
            episode = new Episode();
            episode.loggedNs = nowNs;
            episodes.put(kind, episode);
            LOG.atLevel(isRedisUnreachable ? Level.WARN : Level.ERROR)
                    .setCause(isRedisUnreachable ? null : cause)
                    .log("stream {} can't be folded; nothing is trimmed: {}", stream, cause.getMessage());
        } else if (nowNs - episode.loggedNs >= SUMMARY_NS) {
            LOG.warn(
                    "{} further folds have failed, the last of stream {}: {}",
                    episode.unlogged + 1,
                    stream,
                    cause.getMessage());
            episode.loggedNs = nowNs;
            episode.unlogged = 0;
        } else {
            episode.unlogged++;
        }
        episode.lastNs = nowNs;
    }
}
