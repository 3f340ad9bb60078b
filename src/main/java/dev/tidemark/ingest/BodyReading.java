package dev.tidemark.ingest;

import dev.tidemark.event.Event;
import dev.tidemark.event.Limits;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.time.TimeText;
import dev.tidemark.ingest.body.BodyFormat;
import dev.tidemark.ingest.body.Gunzip;
import dev.tidemark.runtime.HeapRoom;
import dev.tidemark.runtime.VertxBuffers;
import dev.tidemark.runtime.Workers;
import io.netty.buffer.ByteBuf;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Unpacks bodies for a parser: small ones on the caller's event loop, and large ones on a worker, through a queue. Any
 * thread.
 */
final class BodyReading {
    /** Greatest body that is parsed on the event loop, which takes about a millisecond at most. */
    static final int INLINE_BYTES_MAX = 256 << 10;
    /**
     * Largest body of envelopes that is parsed on the event loop. Envelopes cost some eight times as much for each
     * byte.
     */
    static final int INLINE_ENVELOPE_BYTES_MAX = INLINE_BYTES_MAX / 8;
    /** Greatest size of a packed body, packed and unpacked, that is handled on the event loop. */
    static final int INLINE_UNPACKED_BYTES_MAX = 64 << 10;

    private final Limits limits;
    private final Workers workers;
    private final LargeRequestQueue parsing = new LargeRequestQueue();

    BodyReading(Limits limits, Workers workers) {
        this.limits = limits;
        this.workers = workers;
    }

    /** The unpacked body if it can be parsed on the event loop, so that large bodies can't keep it waiting; else null. */
    static byte @Nullable [] smallBody(BodyFormat format, boolean packed, Buffer body) {
        int max = format.form() == BodyFormat.Form.ENVELOPES ? INLINE_ENVELOPE_BYTES_MAX : INLINE_BYTES_MAX;
        if (body.length() > (packed ? INLINE_UNPACKED_BYTES_MAX : max)) {
            return null;
        }
        byte[] sent = bytes(body);
        byte[] small = packed ? Gunzip.decodeUpTo(sent, INLINE_UNPACKED_BYTES_MAX) : sent;
        return small == null || small.length > max ? null : small;
    }

    /** Unpacks and parses a body that isn't small. The result may come on another event loop. */
    <T> Future<T> onWorker(Function<byte[], T> parse, boolean packed, Buffer body, BodyMemory.Share share) {
        Future<T> parsed =
                packed ? unpackAndParse(parse, body, share) : runQueued(body.length(), () -> parse.apply(bytes(body)));
        return parsed.recover(e -> Future.failedFuture(e instanceof Problem problem ? storedNothing(problem) : e));
    }

    /**
     * Unpacks and parses a body, up to the size that its gzip trailer states. A body with more is queued again, with
     * the weight of the largest ones. A packed body may hold a thousand times its bytes, so its real size is then
     * measured before memory is reserved.
     */
    private <T> Future<T> unpackAndParse(Function<byte[], T> parse, Buffer body, BodyMemory.Share share) {
        int length = body.length();
        long said = length < Integer.BYTES ? 0 : Integer.toUnsignedLong(body.getIntLE(length - Integer.BYTES));
        Future<Optional<T>> first = said > limits.bodyBytesMax()
                ? Future.succeededFuture(Optional.empty())
                : runQueued(said, () -> unpackAndParse(parse, bytes(body), (int) said, share));
        return first.compose(parsed -> parsed.isPresent()
                ? Future.succeededFuture(parsed.get())
                : runQueued(limits.bodyBytesMax(), () -> {
                    byte[] sent = bytes(body);
                    int whole = Gunzip.decodedLength(sent, limits.bodyBytesMax());
                    return unpackAndParse(parse, sent, whole, share).orElseThrow();
                }));
    }

    /** The events of a packed body; empty if more than {@code bytesMax} bytes are in it. */
    private static <T> Optional<T> unpackAndParse(
            Function<byte[], T> parse, byte[] sent, int bytesMax, BodyMemory.Share share) {
        share.need((long) sent.length + bytesMax);
        return Optional.ofNullable(Gunzip.decodeUpTo(sent, bytesMax)).map(parse);
    }

    /** Runs work on a body of so many bytes, on a worker. */
    <T> Future<T> runQueued(long bytes, Callable<T> work) {
        Callable<T> careful = () -> {
            try {
                return work.call();
            } catch (OutOfMemoryError noRoom) {
                HeapRoom.throwUnlessLarge(noRoom, bytes);
                throw Problem.overloaded("there is no room now for a body of this size; try again");
            }
        };
        return parsing.schedule(
                (int) (LargeRequestQueue.WEIGHT_MAX * bytes / limits.bodyBytesMax()), () -> workers.call(careful));
    }

    /** The bytes of a body, copied only if they don't fill their array. */
    private static byte[] bytes(Buffer body) {
        ByteBuf held = VertxBuffers.view(body);
        boolean fills = held.hasArray() && held.arrayOffset() == 0 && held.array().length == held.readableBytes();
        return fills ? held.array() : body.getBytes();
    }

    /** The claimed time of a request. Envelopes with a time of their own keep that. */
    static long claimedTime(@Nullable String header) {
        if (header == null) {
            return Event.NO_TIME;
        }
        try {
            return TimeText.parseClaimed(header);
        } catch (Problem e) {
            throw e.with("parameter", "Event-Time");
        }
    }

    /** Adds to a problem that nothing was stored, because a response always says what was stored. */
    static Problem storedNothing(Problem problem) {
        return problem.with("stored", Problem.Stored.NO.text());
    }
}
