package dev.tidemark.support;

import java.io.IOException;

/** Sends signals that Java can't send. */
public final class Signals {
    private Signals() {}

    /** @param name such as {@code STOP} or {@code CONT} */
    public static void send(String name, long pid) throws IOException, InterruptedException {
        int exit = new ProcessBuilder("sh", "-c", "kill -" + name + " " + pid)
                .start()
                .waitFor();
        if (exit != 0) {
            throw new IllegalStateException("kill -" + name + " " + pid + ": exit " + exit);
        }
    }
}
