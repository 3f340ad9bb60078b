package dev.tidemark.client;

/** A shutdown hook that runs if the program exits before {@link #remove} is called. Thread-safe. */
final class ExitHook {
    private final Thread thread;

    ExitHook(Runnable step) {
        Thread hook = new Thread(step, "tidemark-exit");
        thread = hook;
        unlessExiting(() -> Runtime.getRuntime().addShutdownHook(hook));
    }

    void remove() {
        unlessExiting(() -> Runtime.getRuntime().removeShutdownHook(thread));
    }

    private static void unlessExiting(Runnable change) {
        try {
            change.run();
        } catch (IllegalStateException exiting) {
            // The JVM is shutting down already.
        }
    }
}
