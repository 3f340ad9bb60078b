package dev.tidemark.loadtest.driver;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Numbered;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Appends numbered events to the rooms in turn, one a request. One thread at a time. */
public final class RoomAppends {
    private static final int CONNECTIONS = 64;

    /** A request is a room's first line, and then the headers and body of an event. */
    private final byte[][] lines;

    private final List<Body> bodies = new ArrayList<>();
    private final ByteBuffer request = ByteBuffer.allocateDirect(64 << 10);

    /** A room has one append under way at most, so that the order of its events is known. */
    private final boolean[] busy;

    private long sent;

    private record Body(ByteBuffer bytes, int digitsAt) {}

    public RoomAppends(RoomProtocol protocol, int rooms, Events events) {
        busy = new boolean[rooms];
        lines = new byte[rooms][];
        Arrays.setAll(lines, room -> Events.bytes("POST " + protocol.appendPath(room) + " HTTP/1.1\r\n"));
        for (int i = 0; i < events.count(); i++) {
            String event = Numbered.event(events.at(i), 0);
            String head = "Host: localhost\r\nContent-Type: application/json\r\nContent-Length: "
                    + Events.bytes(event).length + "\r\n\r\n";
            bodies.add(new Body(ByteBuffer.wrap(Events.bytes(head + event)), head.length() + Numbered.HEAD.length()));
        }
    }

    /** Also the number of the next event. */
    public long sent() {
        return sent;
    }

    /** Opens connections for {@link #send}. */
    public Pacer connect(int port) throws IOException {
        return new Pacer(port, CONNECTIONS, () -> {
            Writer writer = new Writer();
            return new Pacer.Talk(dueNs -> writer.next(), writer);
        });
    }

    /** Sends events by the clock, and waits for their responses. A refusal is a failure. */
    public void send(Pacer pacer, long count, long firstDueNs, long periodNs) throws IOException {
        pacer.send(count, firstDueNs, periodNs, () -> !busy[(int) (sent % busy.length)]);
    }

    private final class Writer implements Answers {
        private final HttpAnswers answers = HttpAnswers.ofAnyStatus();
        private int room;

        ByteBuffer next() {
            room = (int) (sent % busy.length);
            busy[room] = true;
            Body body = bodies.get((int) (sent % bodies.size()));
            Numbered.putNumber(body.bytes, body.digitsAt, sent++);
            return request.clear().put(lines[room]).put(body.bytes.clear()).flip();
        }

        @Override
        public int completed(ByteBuffer bytes) throws IOException {
            int completed = answers.completed(bytes);
            if (completed > 0) {
                if (answers.lastStatus() / 100 != 2) {
                    throw new IOException(
                            "an append to room " + room + " got " + StandardCharsets.UTF_8.decode(bytes.rewind()));
                }
                busy[room] = false;
            }
            return completed;
        }
    }
}
