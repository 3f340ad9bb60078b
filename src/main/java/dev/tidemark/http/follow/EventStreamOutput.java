package dev.tidemark.http.follow;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.http.exchange.Accept;
import dev.tidemark.http.exchange.EventStreamRetry;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.exchange.ProblemJson;
import dev.tidemark.http.json.JsonOut;
import dev.tidemark.runtime.TimingWheel;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A follower's event stream (Server-Sent Events). The response's head goes out with the first message. So a lasting problem before that becomes a response
 * with a status of its own, and a browser doesn't retry for ever.
 */
final class EventStreamOutput implements ConnectionOutput {
    private final Exchange exchange;
    private final EncodingCache encodings;
    private final TimingWheel wheel;
    private TimingWheel.@Nullable Alarm alarm;
    private boolean begun;

    EventStreamOutput(Exchange exchange, EncodingCache encodings, TimingWheel wheel) {
        this.wheel = wheel;
        this.exchange = exchange;
        this.encodings = encodings;
    }

    @Override
    public void events(List<Slice> events, boolean batch) {
        write(allocator -> encodings.serverSentEvents(events, allocator));
    }

    @Override
    public void eventsOf(StreamName stream, List<Slice> events) {
        write(allocator -> encodings.serverSentBatches(stream, events, allocator));
    }

    private void write(Function<ByteBufAllocator, ByteBuf> encode) {
        if (!begin()) {
            return;
        }
        try {
            exchange.write(encode.apply(exchange.peer.channel.alloc()));
        } catch (OutOfMemoryError full) {
            exchange.peer.abort();
        }
    }

    @Override
    public void message(String type, JsonOut message, @Nullable Cursor cursor) {
        block(type, message, cursor, "");
    }

    private void block(String type, JsonOut message, @Nullable Cursor cursor, String lastLine) {
        if (!begin()) {
            return;
        }
        JsonOut out = new JsonOut(message.length() + 128);
        out.ascii(type.equals("heartbeat") ? ": keep-alive\n" : "");
        out.ascii("event: " + type + "\n");
        out.ascii(cursor == null ? "" : "id: " + cursor + "\n");
        out.ascii("data: ").rawOnOneLine(message.array(), 0, message.length());
        exchange.response.write(out.ascii("\n" + lastLine + "\n").buffer());
    }

    /** Begins the response if necessary. Returns false if the response has ended already. */
    boolean begin() {
        if (exchange.hasEnded()) {
            return false;
        }
        if (!begun) {
            begun = true;
            exchange.response.putHeader("x-accel-buffering", "no");
            return exchange.begin(Accept.EVENT_STREAM, -1) && exchange.response.write(EventStreamRetry.USUAL) != null;
        }
        return true;
    }

    @Override
    public boolean writable() {
        return isOpen() && !exchange.response.writeQueueFull();
    }

    @Override
    public boolean isOpen() {
        return !exchange.hasEnded();
    }

    @Override
    public void fail(ProblemJson problem, @Nullable Cursor cursor) {
        if (!begun) {
            exchange.refuse(problem);
            return;
        }
        Object retryMs = problem.fields().get("retry_after_ms");
        block("error", problem.message(cursor), cursor, retryMs == null ? "" : "retry: " + retryMs + "\n");
        end();
    }

    @Override
    public void failForNow(ProblemJson problem) {
        exchange.peer.closeSoon();
        fail(problem, null);
    }

    @Override
    public void finished() {
        end();
    }

    /** Responds with 204 to a client that resumes, because only that status stops an {@code EventSource} without an error. */
    @Override
    public boolean refuseResume() {
        boolean resumes = !begun && exchange.request.getHeader("Last-Event-ID") != null;
        if (resumes) {
            exchange.empty(204);
        }
        return resumes;
    }

    /** Ends the response, because the client has everything that it asked for. */
    void end() {
        if (begin()) {
            exchange.response.end();
        }
    }

    @Override
    public void watch(TimingWheel.Timed session) {
        alarm = wheel.add(session);
    }

    @Override
    public void wake() {
        if (alarm != null) {
            alarm.wake();
        }
    }
}
