package dev.tidemark.cli.events;

import dev.tidemark.client.Group;
import dev.tidemark.client.GroupInfo;
import dev.tidemark.client.TidemarkException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Reports once that a group is paused, because {@code consume --until-done} would wait for it without a word. */
final class PauseNote {
    private static final long FIRST_CHECK_S = 1;
    private static final long CHECK_EVERY_S = 10;

    private PauseNote() {}

    /** Checks the group on other threads, until the worker is done or the note is given. */
    static void watch(Group group, CompletableFuture<?> done, Consumer<String> note) {
        checkAfter(FIRST_CHECK_S, group, done, note);
    }

    private static void checkAfter(long seconds, Group group, CompletableFuture<?> done, Consumer<String> note) {
        CompletableFuture.delayedExecutor(seconds, TimeUnit.SECONDS).execute(() -> {
            if (!done.isDone() && !notesPause(group, note)) {
                checkAfter(CHECK_EVERY_S, group, done, note);
            }
        });
    }

    private static boolean notesPause(Group group, Consumer<String> note) {
        try {
            GroupInfo info = group.show();
            boolean isPaused = "true".equals(info.settings().get("paused"));
            if (isPaused) {
                note.accept(group + ": " + info.trouble());
            }
            return isPaused;
        } catch (TidemarkException reportedByTheWorker) {
            return false;
        }
    }
}
