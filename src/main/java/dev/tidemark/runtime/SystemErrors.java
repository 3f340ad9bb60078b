package dev.tidemark.runtime;

import io.netty.channel.ConnectTimeoutException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Locale;

/**
 * Recognizes errors of the operating system. Java reports only their texts, which the C library translates into the
 * user's language. So this class provokes each error once, and remembers its text. Any thread.
 */
public final class SystemErrors {
    private static final String REFUSED = "connection refused";
    private static final String FULL = "no space left";

    /** Netty's native transport names the number of the error, which is ECONNREFUSED. */
    private static final String EPOLL_REFUSED = "error(-111)";

    private static final int CONNECT_MS = 200;

    private static final String LOCAL_REFUSED = provokeRefusal();
    private static final String LOCAL_FULL = provokeFullDisk();

    private SystemErrors() {}

    /** Learns the texts now, so that no event loop does. Blocking I/O. */
    public static void prepare() {}

    /** True if a connection was refused, because no process listens. A timeout or an unreachable host doesn't count. */
    public static boolean isRefusedConnection(Throwable failure) {
        if (!(failure instanceof ConnectException) || failure instanceof ConnectTimeoutException) {
            return false;
        }
        String text = textOf(failure);
        return text.contains(EPOLL_REFUSED) || text.contains(REFUSED) || text.contains(LOCAL_REFUSED);
    }

    /** True if the exception's own text says that a disk or a quota is full. */
    public static boolean isFullDisk(Throwable failure) {
        String text = textOf(failure);
        return text.contains(FULL) || text.contains(LOCAL_FULL) || text.contains("quota exceeded");
    }

    private static String textOf(Throwable failure) {
        return String.valueOf(failure.getMessage()).toLowerCase(Locale.ROOT).strip();
    }

    /** Connects to a port of this process that is bound, but doesn't listen. */
    private static String provokeRefusal() {
        try (Socket closed = new Socket();
                Socket client = new Socket()) {
            closed.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            client.connect(closed.getLocalSocketAddress(), CONNECT_MS);
            return REFUSED;
        } catch (ConnectException refused) {
            return textOr(refused, REFUSED);
        } catch (IOException other) {
            return REFUSED;
        }
    }

    private static String provokeFullDisk() {
        Path full = Path.of("/dev/full");
        try (OutputStream device = Files.newOutputStream(full, StandardOpenOption.WRITE)) {
            try {
                device.write(0);
                return FULL;
            } catch (IOException noSpace) {
                return textOr(noSpace, FULL);
            }
        } catch (IOException noDevice) {
            return FULL;
        }
    }

    /** An empty text would match each error. */
    private static String textOr(IOException provoked, String usual) {
        return provoked.getMessage() == null || provoked.getMessage().isBlank() ? usual : textOf(provoked);
    }
}
