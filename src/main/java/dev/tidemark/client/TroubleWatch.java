package dev.tidemark.client;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Reports the {@code trouble} of a group whose path may be mistyped, each cause once. The loops of a worker share it. */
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
            // The cause stands before the first semicolon, and counts don't change it.
            if (!trouble.isEmpty() && causes.add(trouble.replaceAll(";.*|^the last .*? no ", ""))) {
                handler.onTrouble(group + ": " + trouble);
            }
        }
    }

    /** The first events get a look at once. */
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
