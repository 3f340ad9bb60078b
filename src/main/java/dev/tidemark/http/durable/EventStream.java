package dev.tidemark.http.durable;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.http.exchange.Accept;
import dev.tidemark.http.follow.FollowFigures.Closed;
import dev.tidemark.http.json.JsonOut;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * {@code live=sse}: data events, each followed by a control event with the reader's offset. The head of the response goes out with the first
 * of them, so that a gap or a problem before that gets a status of its own.
 */
final class EventStream extends LiveRead {
    /** Time after which the protocol wants a client to reconnect. */
    private static final long DURATION_MS = 60_000;

    private static final int CONTROL_BYTES = 192;

    private final boolean isText;
    private boolean caughtUp;
    private long lastWriteNs;

    /** The last page of the history. It waits for the subscription's next call, which tells whether the reader is up to date. */
    private @Nullable Data held;

    /** True if events were held back because of the output for other clients. */
    private boolean heldBack;

    EventStream(Asked asked, LiveReads all) {
        super(asked, all);
        isText = reader.type.equals(ContentType.JSON) || ContentType.isText(reader.type);
    }

    void start() {
        exchange.response.drainHandler(v -> drained());
        follow(DURATION_MS);
    }

    @Override
    public void events(List<Slice> events) {
        sendHeld();
        Data data = reader.data();
        reader.take(events, data);
        all.figures.gave(data.events());
        if (data.events() > 0 || reader.isClosed()) {
            held = data;
            exchange.keeps(data.length());
        }
        if (caughtUp) {
            sendHeld();
        }
        endIfOver();
    }

    private void sendHeld() {
        Data data = held;
        if (data != null) {
            send(data, caughtUp && reader.obstacle() == null && !hasNewer());
        }
    }

    /** Newer events come next, with their own control event. */
    private boolean hasNewer() {
        return reader.stream.snapshot().tail().isAfter(reader.offset().position());
    }

    @Override
    public void gap(Gap gap, Position earliest) {
        reader.meet(gap);
        endIfOver();
    }

    @Override
    public void caughtUp(Cursor cursor) {
        caughtUp = true;
        reader.caughtUp();
        send(Objects.requireNonNullElseGet(held, reader::data), true);
        endIfOver();
    }

    @Override
    public void fellBehind(Cursor cursor) {
        caughtUp = false;
    }

    private void endIfOver() {
        if (reader.isClosed() || reader.obstacle() != null) {
            endFor(reader.isClosed() ? Closed.FINISHED : Closed.EXPIRED);
        }
    }

    private void send(Data data, boolean upToDate) {
        held = null;
        exchange.keeps(0);
        JsonOut out = new JsonOut(data.length() * 4 / 3 + CONTROL_BYTES);
        if (data.events() > 0) {
            JsonOut bytes = data.end();
            ServerSent.data(isText, bytes.array(), bytes.length(), out);
        }
        out.ascii("event: control\ndata:{\"streamNextOffset\":\"")
                .ascii(reader.offset().toString());
        if (reader.isClosed()) {
            out.ascii("\",\"upToDate\":true,\"streamClosed\":true}\n\n");
        } else {
            out.ascii("\",\"streamCursor\":\"").ascii(cacheCursor());
            out.ascii(upToDate ? "\",\"upToDate\":true}\n\n" : "\"}\n\n");
        }
        write(out);
    }

    private void write(JsonOut out) {
        if (exchange.answered()) {
            return;
        }
        if (!exchange.isAnswering()) {
            exchange.response.putHeader("x-accel-buffering", "no");
            if (!isText) {
                exchange.response.putHeader("Stream-SSE-Data-Encoding", "base64");
            }
            var unused = exchange.begin(Accept.EVENT_STREAM, -1);
            exchange.response.headers().set("cache-control", "no-cache, no-store");
        }
        lastWriteNs = all.clock.monotonicNs();
        exchange.response.write(out.buffer());
    }

    @Override
    public boolean writable() {
        heldBack |= exchange.outputMemory().isNearlyFull();
        return !heldBack && !exchange.answered() && !exchange.response.writeQueueFull();
    }

    @Override
    void tick(long nowNs) {
        super.tick(nowNs);
        sendHeld();
        if (heldBack && !exchange.outputMemory().isNearlyFull()) {
            heldBack = false;
            drained();
        }
        if (exchange.isAnswering() && nowNs - lastWriteNs >= all.timeouts.heartbeatMs() * 1_000_000 && writable()) {
            write(new JsonOut(16).ascii(": keep-alive\n\n"));
        }
    }

    @Override
    void end() {
        sendHeld();
        Reader.Obstacle obstacle = reader.obstacle();
        if (exchange.isAnswering()) {
            exchange.response.end();
        } else if (obstacle != null) {
            obstacle.refuse(exchange);
        } else {
            exchange.refuse(Tail.unreachable(reader.stream));
        }
    }
}
