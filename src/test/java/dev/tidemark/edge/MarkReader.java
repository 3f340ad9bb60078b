package dev.tidemark.edge;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.resp.RespSocket;
import dev.tidemark.support.Waiting;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;

/** One connection that reads a response of any protocol without keeping it. It notes the marks of the events, and throws if the response is cut off. */
final class MarkReader implements AutoCloseable {
    /** A refusal for lack of memory, before the first byte of a result. */
    static final class Refused extends IOException {
        Refused(String why) {
            super(why);
        }
    }

    final List<Integer> marks = new ArrayList<>();
    /** The response without the letter that pads events. */
    final StringBuilder text = new StringBuilder();
    /** Pause after each 32 KiB, for a slow client. */
    long pauseMs;
    /** Time for which the client reads nothing after a request. It then gives up with a {@link Refused}. */
    long stallMs;

    private final Socket socket;
    private final DataInputStream in;
    private final byte[] piece = new byte[32 << 10];
    private int mark = -1;

    MarkReader(int port) throws IOException {
        socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setSoTimeout(Waiting.DEADLINE_MS);
        in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
    }

    private void send(String request) throws IOException {
        marks.clear();
        text.setLength(0);
        socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
        if (stallMs > 0) {
            LockSupport.parkNanos(stallMs * 1_000_000);
            throw new Refused("not read");
        }
    }

    List<Integer> get(String path, String accept) throws IOException {
        return http("GET " + path, "Accept: " + accept, "", Integer.MAX_VALUE);
    }

    List<Integer> post(String path, String body) throws IOException {
        return http("POST " + path, "Content-Type: application/json", body, Integer.MAX_VALUE);
    }

    List<Integer> eventStream(String path, int events) throws IOException {
        return http("GET " + path, "Accept: text/event-stream", "", events).subList(0, events);
    }

    List<Integer> webSocket(String path, int events) throws IOException {
        return http(
                "GET " + path,
                "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==",
                "",
                events);
    }

    private List<Integer> http(String request, String headers, String body, int events) throws IOException {
        send(request + " HTTP/1.1\r\nHost: localhost\r\n" + headers
                + (body.isEmpty() ? "" : "\r\nContent-Length: " + body.length()) + "\r\n\r\n" + body);
        int status = Integer.parseInt(line().split(" ")[1]);
        Map<String, String> head = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        for (String line = line(); !line.isEmpty(); line = line()) {
            head.put(line.split(": ")[0], line.split(": ")[1]);
        }
        if (status == 101) {
            while (marks.size() < events) {
                frame();
            }
        } else if (head.containsKey("Content-Length")) {
            scan(Long.parseLong(head.get("Content-Length")));
        } else {
            for (int size = 1; size > 0 && marks.size() < events; line()) {
                size = Integer.parseInt(line(), 16);
                scan(size);
            }
        }
        if (status == 503 && head.containsKey("Retry-After")) {
            throw new Refused(text.toString());
        }
        assertTrue(status < 300, text::toString);
        return List.copyOf(marks);
    }

    private void frame() throws IOException {
        int type = in.readUnsignedByte() & 15;
        int size = in.readUnsignedByte();
        scan(size == 126 ? in.readUnsignedShort() : size == 127 ? in.readLong() : size);
        if (type == 9) {
            socket.getOutputStream().write(new byte[] {(byte) 0x8a, (byte) 0x80, 0, 0, 0, 0});
        } else if (type == 8) {
            throw text.indexOf("hello") < 0 && text.indexOf("503") >= 0 ? new Refused(end()) : new EOFException(end());
        }
    }

    /** Sends Redis commands in a pipeline, and reads all replies. */
    List<Integer> redis(String... commands) throws IOException {
        send(String.join(
                "",
                Arrays.stream(commands)
                        .map(command -> RespSocket.request(command.split(" ")))
                        .toList()));
        for (int left = commands.length; left > 0; left--) {
            String line = line();
            if (line.startsWith("-TRYAGAIN")) {
                throw new Refused(line);
            }
            assertFalse(line.startsWith("-"), line);
            if (line.startsWith("*")) {
                left += Math.max(0, Integer.parseInt(line.substring(1)));
            } else if (line.startsWith("$") && !line.equals("$-1")) {
                scan(Long.parseLong(line.substring(1)) + 2);
            }
        }
        return List.copyOf(marks);
    }

    private void scan(long bytes) throws IOException {
        for (long left = bytes; left > 0; left -= piece.length) {
            int count = (int) Math.min(left, piece.length);
            in.readFully(piece, 0, count);
            for (int i = 0; i < count; i++) {
                if (piece[i] != 'x') {
                    note((char) piece[i]);
                }
            }
            LockSupport.parkNanos(pauseMs * 1_000_000 * count / piece.length);
        }
    }

    private void note(char c) {
        text.append(c);
        if (c == ';' && mark >= 0) {
            marks.add(mark);
        }
        mark = c == '#' ? 0 : mark >= 0 && c >= '0' && c <= '9' ? 10 * mark + c - '0' : -1;
    }

    /** The end of the {@link #text}. */
    String end() {
        return text.substring(Math.max(0, text.length() - 900));
    }

    private String line() throws IOException {
        StringBuilder line = new StringBuilder();
        for (int c = in.readUnsignedByte(); c != '\n'; c = in.readUnsignedByte()) {
            line.append((char) c);
        }
        return line.toString().strip();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
