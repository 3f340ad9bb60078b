package dev.tidemark.edge;

import dev.tidemark.event.id.Problem;
import dev.tidemark.runtime.Clock;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the start and the end of each episode in which a process refuses appends or connections, by {@link RefusalCause}. An episode ends
 * after a quiet time, but only if an append has succeeded, because writers may just have given up. The quiet time doubles for a cause
 * that returns soon, so a state that flaps becomes one long episode. Any thread.
 */
public final class RefusalLog {
    private static final Logger LOG = LoggerFactory.getLogger(RefusalLog.class);
    private static final long SECOND_NS = 1_000_000_000L;
    private static final long QUIET_NS_MIN = 5 * SECOND_NS;
    /** Longest quiet time. A cause that returns after this long begins again with the shortest quiet time. */
    private static final long QUIET_NS_MAX = 600 * SECOND_NS;

    private static final long CHECK_MS = 1_000;

    /** The last episode of a cause. */
    private static final class Episode {
        long beganNs;
        long lastNs;
        long endedNs;
        long quietNs;
        /** Number of refusals; 0 once the episode has ended. */
        long count;

        boolean awaitsSuccess;
    }

    private final Clock clock;
    private final BiConsumer<Long, Runnable> timer;

    // Guarded by this object. The flag may be read without that.
    private final Map<RefusalCause, Episode> episodes = new EnumMap<>(RefusalCause.class);
    private volatile boolean awaitsSuccess;
    private boolean isCheckScheduled;

    /** @param timer runs a task after so many milliseconds */
    public RefusalLog(Clock clock, BiConsumer<Long, Runnable> timer) {
        this.clock = clock;
        this.timer = timer;
    }

    /** Records the failure of an append. The sender's own mistakes don't count. */
    public void appendFailed(Throwable failure) {
        if (failure instanceof Problem problem && problem.kind().retryable()) {
            refused(RefusalCause.of(problem), "appends", problem.detail());
        }
    }

    public void followerRefused(String why) {
        refused(RefusalCause.CONNECTIONS, "followers", why);
    }

    public void connectionRefused() {
        refused(
                RefusalCause.CONNECTIONS,
                "connections",
                "a port has as many connections as are allowed (limits.connections), and none of them is unused");
    }

    /** True while {@link #appendSucceeded} matters. Takes no lock. */
    public boolean awaitsSuccess() {
        return awaitsSuccess;
    }

    public void appendSucceeded() {
        if (awaitsSuccess) {
            synchronized (this) {
                awaitsSuccess = false;
                episodes.values().forEach(episode -> episode.awaitsSuccess = false);
                scheduleCheck();
            }
        }
    }

    private synchronized void refused(RefusalCause cause, String what, String detail) {
        long nowNs = clock.monotonicNs();
        Episode episode = episodes.computeIfAbsent(cause, first -> new Episode());
        if (episode.count++ == 0) {
            boolean flaps = episode.quietNs > 0 && nowNs - episode.endedNs < QUIET_NS_MAX;
            episode.quietNs = flaps ? Math.min(QUIET_NS_MAX, 2 * episode.quietNs) : QUIET_NS_MIN;
            episode.beganNs = nowNs;
            LOG.warn("{} are refused ({}): {}", what, cause.label, Problem.visible(detail));
        }
        episode.lastNs = nowNs;
        if (cause == RefusalCause.CONNECTIONS) {
            scheduleCheck();
        } else {
            episode.awaitsSuccess = true;
            awaitsSuccess = true;
        }
    }

    private void scheduleCheck() {
        if (!isCheckScheduled) {
            isCheckScheduled = true;
            timer.accept(CHECK_MS, this::endQuietEpisodes);
        }
    }

    private synchronized void endQuietEpisodes() {
        isCheckScheduled = false;
        long nowNs = clock.monotonicNs();
        episodes.forEach((cause, episode) -> {
            if (episode.count == 0 || episode.awaitsSuccess) {
                return;
            }
            if (nowNs - episode.lastNs < episode.quietNs) {
                scheduleCheck();
                return;
            }
            LOG.info(
                    "refusals have ended ({}): {} in {} s, the last one {} s ago",
                    cause.label,
                    episode.count,
                    (episode.lastNs - episode.beganNs) / SECOND_NS + 1,
                    (nowNs - episode.lastNs) / SECOND_NS);
            episode.count = 0;
            episode.endedNs = nowNs;
        });
    }
}
