package dev.tidemark.http.durable;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.http.exchange.Accept;
import dev.tidemark.http.exchange.EventStreamRetry;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.follow.FollowMetrics.Closed;
import dev.tidemark.http.json.JsonOut;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * {@code live=sse}: data events, each followed by a control event with the reader's offset. The head of the response goes out with the first event, so that a
 * gap or a problem before that gets a status of its own. A data event has whole appends, and a long one goes out page by page.
 */
final class EventStream extends LiveRead {
    /** Time after which the protocol wants a client to reconnect. */
    private static final long DURATION_MS = 60_000;

    private static final int CONTROL_BYTES = 256;

    private final boolean isText;
    private boolean caughtUp;
    private long lastWriteNs;

    /** Data that waits for the subscription's next call. That call shows if an append ends there, and if the reader is up to date. */
    private Payloads held;

    /** The data event of which the client has received a part; null if there is none. */
    private @Nullable DataEventWriter begun;

    /** True from the end of the history until the next control event. */
    private boolean upToDateIsDue;

    /** True if events were held back because the output memory of all connections is nearly full. */
    private boolean heldBack;

    EventStream(Request asked, LiveReads all) {
        super(asked, all);
        held = reader.data();
        isText = reader.type.equals(ContentType.JSON) || ContentType.isText(reader.type);
    }

    void start() {
        exchange.response.drainHandler(v -> drained());
        follow(DURATION_MS);
    }

    @Override
    public void events(List<Slice> events) {
        if (!reader.stream.isOurs()) {
            // Only the new owner knows whether newer events follow.
            endFor(Closed.UNAVAILABLE);
            return;
        }
        boolean goesOn = held.events() > 0;
        if (take(events, goesOn ? 0 : Long.MAX_VALUE)) {
            send(false);
            var unused = take(events, Long.MAX_VALUE);
        } else if (goesOn && !Exchange.isSmall(held.length())) {
            write(encodeHeld());
        }
        exchange.countRetained(held.length());
        if (reader.isClosed() || (caughtUp && held.events() > 0 && !hasNewer())) {
            send(reader.obstacle() == null);
        }
        endIfOver();
    }

    private boolean take(List<Slice> events, long enoughBytes) {
        int before = held.events();
        boolean isFull = reader.take(events, held, enoughBytes);
        all.metrics.countDelivered(held.events() - before);
        return isFull;
    }

    @Override
    boolean isInsideAppend() {
        return begun != null;
    }

    /** True if the stream has newer events, which will come next with their own control event. */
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
        upToDateIsDue = true;
        if (held.events() == 0 || reader.isClosed() || !hasNewer()) {
            send(true);
        }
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

    /** Moves the held bytes into the data event. */
    private JsonOut encodeHeld() {
        JsonOut out = new JsonOut(Math.toIntExact(held.length() * 4 / 3 + CONTROL_BYTES));
        if (held.events() > 0) {
            DataEventWriter event = begun == null ? new DataEventWriter(isText, out) : begun;
            begun = event;
            while (held.length() > 0) {
                JsonOut piece = held.take();
                event.add(piece.array(), piece.length(), out);
            }
        }
        return out;
    }

    /** Ends the data event, if there is data, and sends a control event. Both have an id, because a connection may break between them. */
    private void send(boolean upToDate) {
        String offset = reader.offset().toString();
        held.end();
        JsonOut out = encodeHeld();
        if (begun != null) {
            begun.end(offset, out);
        }
        out.ascii("event: control\ndata:{\"streamNextOffset\":\"").ascii(offset);
        if (reader.isClosed()) {
            out.ascii("\",\"upToDate\":true,\"streamClosed\":true}");
        } else {
            out.ascii("\",\"streamCursor\":\"").ascii(cacheCursor());
            out.ascii(upToDate || upToDateIsDue ? "\",\"upToDate\":true}" : "\"}");
        }
        begun = null;
        held = reader.data();
        upToDateIsDue = false;
        exchange.countRetained(0);
        write(out.ascii("\nid:").ascii(offset).ascii("\n\n"));
    }

    private void write(JsonOut out) {
        if (exchange.hasEnded()) {
            return;
        }
        if (!exchange.isResponding()) {
            exchange.response.putHeader("x-accel-buffering", "no");
            if (!isText) {
                exchange.response.putHeader("Stream-SSE-Data-Encoding", "base64");
            }
            var unused = exchange.begin(Accept.EVENT_STREAM, -1);
            exchange.response.headers().set("cache-control", "no-cache, no-store, no-transform");
            if (EventStreamRetry.isFromEventSource(exchange.request)) {
                exchange.response.write(EventStreamRetry.USUAL);
            }
        }
        lastWriteNs = all.clock.monotonicNs();
        exchange.response.write(out.buffer());
    }

    @Override
    public boolean writable() {
        heldBack |= exchange.outputMemory().isNearlyFull();
        return !heldBack && !exchange.hasEnded() && !exchange.response.writeQueueFull();
    }

    @Override
    void tick(long nowNs) {
        super.tick(nowNs);
        if (held.events() > 0 && !hasNewer()) {
            send(caughtUp);
        }
        if (heldBack && !exchange.outputMemory().isNearlyFull()) {
            heldBack = false;
            drained();
        }
        if (exchange.isResponding()
                && begun == null
                && nowNs - lastWriteNs >= all.timeouts.heartbeatMs() * 1_000_000
                && writable()) {
            write(new JsonOut(16).ascii(": keep-alive\n\n"));
        }
    }

    @Override
    void end() {
        Reader.Obstacle obstacle = reader.obstacle();
        if (held.events() > 0 && obstacle != null) {
            send(false);
        } else if (begun != null) {
            JsonOut out = new JsonOut(32);
            begun.withdraw(out);
            write(out);
        }
        if (exchange.isResponding()) {
            exchange.response.end();
        } else if (obstacle != null) {
            obstacle.refuse(exchange);
        } else {
            exchange.refuse(Tail.unreachable(reader.stream));
        }
    }
}
