package dev.tidemark.support;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Arrays;

/** Sends signals that Java can't send. */
public final class Signals {
    private Signals() {}

    /** @param name such as {@code CONT}, or {@code STOP}, which returns when the process stands still */
    public static void send(String name, long pid) throws IOException, InterruptedException {
        int exit = new ProcessBuilder("sh", "-c", "kill -" + name + " " + pid)
                .start()
                .waitFor();
        if (exit != 0) {
            throw new IllegalStateException("kill -" + name + " " + pid + ": exit " + exit);
        }
        if (name.equals("STOP")) {
            // All threads go on until one of them has had its turn to take the signal.
            Waiting.await().pollInterval(Duration.ofMillis(2)).until(() -> standsStill(pid));
        }
    }

    /** Also true on a system without {@code /proc}. */
    private static boolean standsStill(long pid) {
        File[] threads = new File("/proc/" + pid + "/task").listFiles();
        return threads == null || Arrays.stream(threads).allMatch(Signals::isStoppedOrGone);
    }

    private static boolean isStoppedOrGone(File thread) {
        try {
            String stat = Files.readString(thread.toPath().resolve("stat"), StandardCharsets.ISO_8859_1);
            return "TtZX".indexOf(stat.charAt(stat.lastIndexOf(')') + 2)) >= 0;
        } catch (IOException gone) {
            return true;
        }
    }
}
