package dev.tidemark.client;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Reports the {@code trouble} of a group with {@code due_at} or {@code order_key}, whose path may be mistyped. Each cause is reported once. The loops of a
 * worker share this object.
 */
final class TroubleWatch {
    private static final long PAUSE_NS = 10_000_000_000L;
    private static final Duration WITHIN = Duration.ofSeconds(5);

    private final Group group;
    private final Handler handler;
    private final Set<String> causes = ConcurrentHashMap.newKeySet();
    private long nextNs = System.nanoTime();
    private boolean hadEvents;

    TroubleWatch(Group group, Handler handler) {
        this.group = group.tryingOnce(WITHIN);
        this.handler = handler;
    }

    void afterTake(Map<String, String> settings, boolean hasEvents) throws Exception {
        if ((settings.containsKey("due_at") || settings.containsKey("order_key")) && isDue(hasEvents)) {
            String trouble = trouble();
            // The text before the first semicolon identifies the cause, without its counts.
            if (!trouble.isEmpty() && causes.add(trouble.replaceAll(";.*|^the last .*? no ", ""))) {
                handler.onTrouble(group + ": " + trouble);
            }
        }
    }

    /** True if the group should be checked now: at the first events, and otherwise once in {@link #PAUSE_NS}. */
    private synchronized boolean isDue(boolean hasEvents) {
        boolean isDue = (hasEvents && !hadEvents) || System.nanoTime() - nextNs >= 0;
        hadEvents |= hasEvents;
        nextNs = isDue ? System.nanoTime() + PAUSE_NS : nextNs;
        return isDue;
    }

    private String trouble() {
        try {
            return group.show().trouble();
        } catch (TidemarkException reportedByTheNextTake) {
            return "";
        }
    }
}
