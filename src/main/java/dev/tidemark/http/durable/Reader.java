package dev.tidemark.http.durable;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Finish;
import dev.tidemark.event.Headers;
import dev.tidemark.event.Limits;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Problem;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.ingest.DurableWrites;
import dev.tidemark.stream.LiveStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One reader's progress through a stream. Turns events into the protocol's data, and stops at anything that the protocol can't express: a gap, or an event that
 * doesn't fit a JSON array. Used on the connection's event loop.
 */
final class Reader {
    final LiveStream stream;
    final String type;

    private final boolean isJson;
    private final boolean passesGaps;

    private final Limits limits;

    private AppendEnds ends;
    private Offset offset;
    private boolean fromEarliest;
    private boolean closed;
    private @Nullable Obstacle obstacle;

    /** The reason why a reader has stopped, and the offset from which it can resume. */
    record Obstacle(Problem problem, Offset resume) {
        void refuse(Exchange exchange) {
            exchange.response.headers().set(DurableHeaders.RESUME_OFFSET, resume.toString());
            exchange.refuse(problem.with("resume_offset", resume.toString()));
        }
    }

    /**
     * Returns the stream, if it has issued the offset.
     *
     * @throws Problem generation changed, if the offset is one of another stream
     */
    static LiveStream ofOffset(LiveStream stream, @Nullable Offset start) {
        if (start != null && !start.cursor().generation().equals(stream.id().generation())) {
            throw new Problem(
                    Problem.Kind.GENERATION_CHANGED,
                    "the offset is one of another stream, or of an earlier stream '" + stream.name()
                            + "'; begin again at -1");
        }
        return stream;
    }

    /** @param start an offset of this stream; null for the earliest event */
    Reader(LiveStream stream, @Nullable Offset start, boolean passesGaps, Limits limits) {
        Generation generation = stream.id().generation();
        this.stream = stream;
        this.passesGaps = passesGaps;
        this.limits = limits;
        ends = new AppendEnds(limits);
        type = DurableWrites.typeOf(stream);
        isJson = type.equals(ContentType.JSON);
        fromEarliest = start == null;
        offset = start == null ? Offset.at(generation, stream.erasure().through()) : start;
    }

    Offset offset() {
        return offset;
    }

    /** The cursor after which a read continues; null for the earliest event. */
    @Nullable
    String after() {
        return fromEarliest ? null : offset.cursor().toString();
    }

    /** True if the reader has all that the stream will ever have. */
    boolean isClosed() {
        return closed;
    }

    /** The reason why the reader has stopped; null while it can continue. */
    @Nullable
    Obstacle obstacle() {
        return obstacle;
    }

    /** Records that the reader has all events so far. That closes a reader that began at or after the finish. */
    void caughtUp() {
        Finish finish = stream.finish();
        closed |= finish != null && finish.isReached(offset.position());
    }

    /** Returns an action that rewinds the reader to its current offset. */
    Runnable mark() {
        Offset marked = offset;
        boolean wasEarliest = fromEarliest;
        return () -> {
            offset = marked;
            fromEarliest = wasEarliest;
            closed = false;
            obstacle = null;
            ends = new AppendEnds(limits);
        };
    }

    /** True if the last event may be a piece of a body whose rest is still to come. */
    boolean mayBeInsideBody() {
        return !isJson && ends.isAfterFullPiece();
    }

    /** As {@link #take(List, Data, long)}, for a page with gaps. */
    boolean take(List<Slice> events, List<Gap> gaps, Payloads data, long enoughBytes) {
        Gap first = gaps.stream().filter(this::stopsAt).findFirst().orElse(null);
        boolean isFull = take(first == null ? events : Slice.through(events, first.from()), data, enoughBytes);
        if (first != null && !isFull) {
            meet(first);
        }
        return isFull;
    }

    /**
     * Adds the data of the events after the offset, up to the first obstacle.
     *
     * @return true if events are left, because the data has enough bytes and an append has ended
     */
    boolean take(List<Slice> events, Payloads data, long enoughBytes) {
        for (Slice slice : events) {
            if (take(slice, data, enoughBytes)) {
                return true;
            }
        }
        return false;
    }

    private boolean take(Slice slice, Payloads data, long enoughBytes) {
        Chunk chunk = slice.chunk();
        int from = Math.max(slice.from(), chunk.firstAfter(offset.position()));
        int i = from;
        boolean isFull = false;
        for (; obstacle == null && i < slice.to() && isData(chunk, i); i++) {
            isFull = data.events() > 0 && data.length() >= enoughBytes && ends.liesBefore(chunk.ms(i), chunk.seq(i));
            if (isFull) {
                break;
            }
            ends.pass(chunk.ms(i), chunk.seq(i), chunk.payloadLength(i));
            data.add(chunk, i);
        }
        if (i > from) {
            offset = offset.movedTo(chunk.position(i - 1));
            fromEarliest = false;
        }
        return isFull;
    }

    private boolean isData(Chunk chunk, int i) {
        String eventType = chunk.type(i);
        if (Finish.is(eventType)) {
            closed = true;
            return false;
        }
        if (isJson && !ContentType.isJson(eventType)) {
            Problem problem = new Problem(
                    Problem.Kind.CONFLICT,
                    "the next event of stream '" + stream.name() + "' is " + Problem.quote(Headers.strip(eventType))
                            + ", and a stream without a content_type is read as JSON; use /v1/streams, or skip it with "
                            + DurableHeaders.RESUME_OFFSET);
            obstacle = new Obstacle(problem, offset.movedTo(chunk.position(i)));
            return false;
        }
        return true;
    }

    boolean stopsAt(Gap gap) {
        return !passesGaps && !offset.passes(gap);
    }

    /** Records that a gap comes next, which stops the reader unless it may pass the gap. */
    void meet(Gap gap) {
        if (obstacle == null && !closed && stopsAt(gap)) {
            Problem problem = new Problem(
                            Problem.Kind.EXPIRED,
                            "events of stream '" + stream.name() + "' are missing after this offset ("
                                    + gap.reason().text() + "); go on at " + DurableHeaders.RESUME_OFFSET
                                    + ", or read with on_gap=continue")
                    .with("reason", gap.reason().text());
            obstacle = new Obstacle(problem, Offset.passing(stream.id().generation(), offset.position(), gap));
        }
    }

    /** Creates empty data of the stream's content type. */
    Payloads data() {
        return new Payloads(isJson);
    }

    /** Translates a failure for the protocol, in which an offset after the stream's end is a bad request. */
    static Throwable inProtocol(Throwable failure) {
        return failure instanceof Problem problem && problem.kind() == Problem.Kind.POSITION_AHEAD
                ? Problem.badParameter("offset", "the offset lies after the end of the stream")
                : failure;
    }
}
