package dev.tidemark.cli.terminal;

import java.io.FileDescriptor;
import java.lang.reflect.Method;
import org.jspecify.annotations.Nullable;

/**
 * Finds out without a write if the reader of the standard output is gone. Java has no public {@code poll(2)} for a pipe, so this calls the JDK's own, which the jar's
 * manifest opens. Without that access, only a write notices.
 */
final class OutputPipe {
    // The same on Linux, macOS and the BSDs.
    private static final int POLLOUT = 0x4;
    private static final int POLLERR = 0x8;
    private static final int POLLHUP = 0x10;

    private static final @Nullable Method POLL = findPoll();

    private OutputPipe() {}

    private static @Nullable Method findPoll() {
        if (System.getProperty("os.name", "").startsWith("Windows")) {
            return null;
        }
        try {
            Method poll = Class.forName("sun.nio.ch.Net")
                    .getDeclaredMethod("poll", FileDescriptor.class, int.class, long.class);
            return poll.trySetAccessible() ? poll : null;
        } catch (ReflectiveOperationException otherJdk) {
            return null;
        }
    }

    static boolean isClosed() {
        try {
            return POLL != null
                    && POLL.invoke(null, FileDescriptor.out, POLLOUT, 0L) instanceof Integer events
                    && (events & (POLLERR | POLLHUP)) != 0;
        } catch (ReflectiveOperationException notPollable) {
            return false;
        }
    }
}
