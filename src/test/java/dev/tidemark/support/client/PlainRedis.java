package dev.tidemark.support.client;

import dev.tidemark.support.Waiting;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The simplest Redis client there can be: what Tidemark leaves in Redis must be readable by any. */
public final class PlainRedis implements AutoCloseable {

    private final SocketChannel socket;
    private final InputStream in;
    private final OutputStream out;

    private PlainRedis(SocketChannel socket) {
        this.socket = socket;
        in = new BufferedInputStream(Channels.newInputStream(socket));
        out = new BufferedOutputStream(Channels.newOutputStream(socket));
    }

    /** Connects to the child Redis of a data directory. */
    public static PlainRedis ofChild(Path data) {
        return at(socketOfChild(data));
    }

    /** Connects to a Unix socket. */
    public static PlainRedis at(Path socket) {
        try {
            return new PlainRedis(SocketChannel.open(UnixDomainSocketAddress.of(socket)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Connects to a Redis on a port of this machine. */
    public static PlainRedis at(int port) {
        return at(InetAddress.getLoopbackAddress().getHostAddress(), port);
    }

    public static PlainRedis at(String host, int port) {
        try {
            return new PlainRedis(SocketChannel.open(new InetSocketAddress(host, port)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Socket of the child Redis of a data directory. */
    public static Path socketOfChild(Path data) {
        return data.toAbsolutePath().resolve("redis").resolve("redis.sock");
    }

    /**
     * Sends a command; gives text, number (as text), list of those, or null. An error of Redis throws, except that it is still loading
     * its data: then the command is sent again.
     */
    public @Nullable Object call(String... words) {
        long untilNs = Waiting.deadlineNs();
        while (true) {
            try {
                return once(words);
            } catch (IllegalStateException e) {
                boolean loading = String.valueOf(e.getMessage()).startsWith("LOADING ");
                if (!loading || System.nanoTime() > untilNs) {
                    throw e;
                }
                Waiting.ms(50);
            }
        }
    }

    private @Nullable Object once(String... words) {
        // A channel has no timeout of its own.
        CompletableFuture<Void> replied = new CompletableFuture<>();
        replied.orTimeout(Waiting.DEADLINE_S, TimeUnit.SECONDS).exceptionally(silent -> {
            close();
            return null;
        });
        try {
            StringBuilder command = new StringBuilder("*" + words.length + "\r\n");
            for (String word : words) {
                int length = word.getBytes(StandardCharsets.UTF_8).length;
                command.append('$').append(length).append("\r\n").append(word).append("\r\n");
            }
            out.write(command.toString().getBytes(StandardCharsets.UTF_8));
            out.flush();
            return reply();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            replied.complete(null);
        }
    }

    /** Sends a command once, and gives all parts of the reply as text. An error is one part that begins with a minus. */
    public List<String> ask(String... words) {
        try {
            return parts(once(words)).toList();
        } catch (IllegalStateException error) {
            return List.of("-" + error.getMessage());
        }
    }

    private static Stream<String> parts(@Nullable Object reply) {
        return reply instanceof List<?> list
                ? list.stream().flatMap(PlainRedis::parts)
                : Stream.ofNullable((String) reply);
    }

    /** A call that answers with text. */
    public String text(String... words) {
        return String.valueOf(call(words));
    }

    /** A call that answers with a list of texts. */
    public List<String> texts(String... words) {
        if (call(words) instanceof List<?> list) {
            return list.stream().map(String::valueOf).toList();
        }
        throw new IllegalStateException("not a list: " + List.of(words));
    }

    private @Nullable Object reply() throws IOException {
        String line = line();
        String rest = line.substring(1);
        return switch (line.charAt(0)) {
            case '+', ':' -> rest;
            case '-' -> throw new IllegalStateException(rest);
            case '$' -> bulk(Integer.parseInt(rest));
            default -> list(Integer.parseInt(rest));
        };
    }

    private @Nullable String bulk(int length) throws IOException {
        if (length < 0) {
            return null;
        }
        byte[] bytes = in.readNBytes(length);
        if (bytes.length < length || in.read() != '\r' || in.read() != '\n') {
            throw new EOFException("a cut reply");
        }
        return new String(bytes, StandardCharsets.UTF_8);
    }

    private List<@Nullable Object> list(int length) throws IOException {
        List<@Nullable Object> items = new ArrayList<>();
        for (int i = 0; i < length; i++) {
            items.add(reply());
        }
        return items;
    }

    private String line() throws IOException {
        StringBuilder line = new StringBuilder();
        for (int c = in.read(); c != '\r'; c = in.read()) {
            if (c < 0) {
                throw new EOFException("Redis closed the connection");
            }
            line.append((char) c);
        }
        if (in.read() != '\n') {
            throw new IOException("not a reply: " + line);
        }
        return line.toString();
    }

    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
