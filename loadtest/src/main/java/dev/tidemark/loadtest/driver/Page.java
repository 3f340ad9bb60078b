package dev.tidemark.loadtest.driver;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Numbered;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * One page of a room: reads its WebSocket's bytes, and checks that it gets exactly the room's events, in order and once. Event
 * {@code n} belongs to room {@code n % rooms}. A page outlives its connections, and a whole event allocates nothing. One thread.
 */
final class Page {
    private static final int TEXT = 0x81;
    private static final int CLOSE = 0x88;
    private static final int PING = 0x89;
    private static final int PONG = 0x8a;
    private static final int MASKED = 0x80;
    private static final int TWO_BYTES = 126;
    private static final byte[] NOTHING = {};
    private static final byte[] HEAD_END = Events.bytes("\r\n\r\n");
    private static final byte[] NUMBER = Events.bytes(Numbered.HEAD);
    private static final byte[] CAUGHT_UP = Events.bytes("\"type\":\"caught_up\"");
    private static final byte[] GAP = Events.bytes("\"type\":\"gap\"");

    interface Listener {
        void arrived(long number);

        /** The subscription is there. Called once for each connection. */
        void subscribed();

        void send(byte[] frame) throws IOException;
    }

    private final RoomProtocol protocol;
    private final byte[] beforeCursor;
    private final int room;
    private final int rooms;
    private long next;
    private final byte[] cursor = new byte[128];
    private int cursorLength;
    private boolean upgraded;
    private boolean subscribed;
    private String closeReason = "";

    /** The start of a frame that the last read has cut. */
    private byte[] rest = NOTHING;

    Page(RoomProtocol protocol, int room, int rooms) {
        this.protocol = protocol;
        this.room = room;
        this.rooms = rooms;
        beforeCursor = Events.bytes(protocol.beforeCursor());
        next = room;
    }

    /** Begins a new connection, and gives its request, which resumes after the last event. */
    byte[] upgrade(int port) {
        upgraded = false;
        subscribed = false;
        closeReason = "";
        rest = NOTHING;
        return protocol.upgrade(port, room, text(cursor, 0, cursorLength));
    }

    /** @throws IOException for a refusal, a gap, or any event but the room's next */
    void read(byte[] fresh, int length, Listener listener) throws IOException {
        byte[] bytes = fresh;
        int end = rest.length + length;
        if (rest.length > 0) {
            bytes = Arrays.copyOf(rest, end);
            System.arraycopy(fresh, 0, bytes, rest.length, length);
        }
        int at = 0;
        while (at < end) {
            int after = upgraded ? frame(bytes, at, end, listener) : head(bytes, end, listener);
            if (after < 0) {
                break;
            }
            at = after;
        }
        rest = at == end ? NOTHING : Arrays.copyOfRange(bytes, at, end);
    }

    /** Gives the position after the response's head, or -1 if that is incomplete. */
    private int head(byte[] bytes, int end, Listener listener) throws IOException {
        int after = after(HEAD_END, bytes, 0, end);
        if (after >= 0) {
            if (!text(bytes, 0, after).startsWith("HTTP/1.1 101")) {
                throw failure("was refused: " + text(bytes, 0, end));
            }
            upgraded = true;
            if (!protocol.reportsCaughtUp()) {
                subscribed(listener);
            }
        }
        return after;
    }

    /** Gives the position after a frame, or -1 if that is incomplete. */
    private int frame(byte[] bytes, int at, int end, Listener listener) throws IOException {
        int length = end - at < 2 ? 0 : bytes[at + 1] & 0xff;
        if (length > TWO_BYTES) {
            throw failure("got a frame that is masked, or longer than 65,535 bytes");
        }
        int from = at + (length == TWO_BYTES ? 4 : 2);
        if (from > end) {
            return -1;
        }
        int to = from + (length == TWO_BYTES ? ((bytes[at + 2] & 0xff) << 8) | (bytes[at + 3] & 0xff) : length);
        if (to > end) {
            return -1;
        }
        switch (bytes[at] & 0xff) {
            case TEXT -> message(bytes, from, to, listener);
            case PING -> listener.send(echo(PONG, bytes, from, to));
            case CLOSE -> {
                int afterCode = Math.min(from + 2, to);
                closeReason = "; closed with '" + text(bytes, afterCode, to) + "'";
                listener.send(echo(CLOSE, bytes, from, afterCode));
            }
            default -> throw failure("got a frame that begins with the byte " + (bytes[at] & 0xff));
        }
        return to;
    }

    /** A control frame with a mask of zeros. */
    private static byte[] echo(int type, byte[] bytes, int from, int to) {
        byte[] frame = new byte[6 + to - from];
        frame[0] = (byte) type;
        frame[1] = (byte) (MASKED | (to - from));
        System.arraycopy(bytes, from, frame, 6, to - from);
        return frame;
    }

    private void message(byte[] bytes, int from, int to, Listener listener) throws IOException {
        int digits = after(NUMBER, bytes, from, to - Numbered.DIGITS);
        if (digits >= 0) {
            long number = 0;
            for (int i = digits; i < digits + Numbered.DIGITS; i++) {
                number = number * 10 + bytes[i] - '0';
            }
            if (number != next) {
                throw failure("got event " + number + " instead of " + next);
            }
            next += rooms;
            keepCursor(bytes, from, digits);
            listener.arrived(number);
        } else if (after(GAP, bytes, from, to) >= 0) {
            throw failure("got " + text(bytes, from, to));
        } else if (!subscribed && after(CAUGHT_UP, bytes, from, to) >= 0) {
            subscribed(listener);
        }
    }

    private void subscribed(Listener listener) {
        subscribed = true;
        listener.subscribed();
    }

    private void keepCursor(byte[] bytes, int from, int to) throws IOException {
        int at = after(beforeCursor, bytes, from, to);
        if (at < 0) {
            throw failure("got an event without a cursor: " + text(bytes, from, to));
        }
        for (cursorLength = 0; bytes[at] != '"' && bytes[at] != '\n'; at++) {
            cursor[cursorLength++] = bytes[at];
        }
    }

    /** @throws IOException unless the page has exactly its part of so many events */
    void check(long appended) throws IOException {
        if (next < appended) {
            throw failure("lacks event " + next);
        }
        if (next - rooms >= appended) {
            throw failure("got event " + (next - rooms) + ", which wasn't appended");
        }
    }

    IOException failure(String what) {
        return new IOException("a page of room " + room + " " + what + closeReason);
    }

    /** The position after the first occurrence, or -1. */
    private static int after(byte[] wanted, byte[] bytes, int from, int to) {
        for (int at = from; at + wanted.length <= to; at++) {
            if (bytes[at] == wanted[0] && Arrays.equals(bytes, at, at + wanted.length, wanted, 0, wanted.length)) {
                return at + wanted.length;
            }
        }
        return -1;
    }

    private static String text(byte[] bytes, int from, int to) {
        return new String(bytes, from, to - from, StandardCharsets.UTF_8);
    }
}
