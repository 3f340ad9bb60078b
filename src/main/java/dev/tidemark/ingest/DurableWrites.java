package dev.tidemark.ingest;

import dev.tidemark.event.BodyHash;
import dev.tidemark.event.ContentType;
import dev.tidemark.event.ExpectedEnd;
import dev.tidemark.event.Finish;
import dev.tidemark.event.Limits;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.Producer;
import dev.tidemark.event.ProducerRequest;
import dev.tidemark.event.WriterOrder;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.event.settings.Units;
import dev.tidemark.ingest.body.BodyParser;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.Streams;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Creations and appends by the rules of the Durable Streams protocol, on the streams of a shard. Called on any Vert.x context; futures
 * complete on that context and fail with a {@link Problem}.
 */
public final class DurableWrites {
    private static final String CLOSED = "done";

    /** Longest wait of a producer's request for its number 0, which a client sends at the same moment. */
    private static final long FIRST_WAIT_MS = 5_000;

    /** Longest wait of a producer's request for room. The official producer repeats no refused batch, and loses all that follow. */
    private static final long ROOM_WAIT_MS = 30_000;

    private static final long ROOM_PAUSE_MS = 1_000;
    private static final long PAUSE_MS_MIN = 5;
    private static final long PAUSE_MS_MAX = 100;

    /** The protocol treats a repeated number as a retry, whatever its body is. */
    private static final BodyHash ANY_BODY = BodyHash.of();

    private static final ExpectedEnd EMPTY = new ExpectedEnd(null, Position.ZERO);

    private final Streams streams;
    private final StreamWriter writer;
    private final DurableBatches batches;
    private final BodyParser parser;
    private final EventLoop.Current loops;

    /** The requests with number 0 that have come, and have no outcome yet. */
    private final Map<Epoch, Future<?>> firsts = new ConcurrentHashMap<>();

    private record Epoch(StreamId stream, String producer, long number) {
        Epoch(LiveStream stream, Producer producer) {
            this(stream.id(), producer.id(), producer.epoch());
        }
    }

    /**
     * The lifetime that a creation asks for. Each part is {@link Units#NONE} if it isn't wanted.
     *
     * @param unusedMs time without reads and appends after which the stream expires
     * @param atMs Unix milliseconds
     */
    public record Lifetime(long unusedMs, long atMs) {
        /**
         * The lifetime of a stream, as the protocol sees it. The protocol can't express a lifetime that only appends
         * renew, such as a rule's.
         */
        public static Lifetime of(StreamSettings settings) {
            return new Lifetime(
                    settings.expiresFromUse() ? settings.expireAfterMs() : Units.NONE, settings.expireAtMs());
        }
    }

    DurableWrites(Streams streams, StreamWriter writer, BodyReading reading, Limits limits, EventLoop.Current loops) {
        this.streams = streams;
        this.writer = writer;
        this.loops = loops;
        batches = new DurableBatches(reading, limits);
        parser = new BodyParser(limits);
    }

    /** The type in which a stream is read and written. */
    public static String typeOf(LiveStream stream) {
        return Objects.requireNonNullElse(stream.settings().contentType(), ContentType.JSON);
    }

    /** The stream of that name. Fails if there is none, or if the protocol can't serve it. */
    public Future<LiveStream> find(StreamName name) {
        return streams.use(name).map(found -> {
            if (found == null) {
                throw streams.absent(name);
            }
            checkOrder(found);
            return found;
        });
    }

    /** Like {@link #find}, for an append. */
    public Future<LiveStream> find(DurableRequest request) {
        return find(request.name())
                .recover(failure -> Future.failedFuture(
                        request.sender().onlyAppends() && Problem.isNotFound(failure)
                                ? Sender.refusalToCreate(request.name())
                                : failure));
    }

    private static void checkOrder(LiveStream stream) {
        if (stream.membership() != null || !stream.settings().arrivesInOrder()) {
            throw conflict(
                    stream,
                    "has several stripes or members, or an acceptance window, and so no last offset; use /v1/streams");
        }
    }

    private static Problem conflict(LiveStream stream, String what) {
        return BodyReading.storedNothing(new Problem(Problem.Kind.CONFLICT, "stream '" + stream.name() + "' " + what));
    }

    /**
     * Renews a stream's lifetime for a read. Fails only if the stream is gone: a full disk mustn't stop reads, and the
     * next read tries again.
     */
    public Future<Void> renew(LiveStream stream) {
        return streams.renew(stream)
                .recover(failure ->
                        Problem.isNotFound(failure) ? Future.failedFuture(failure) : Future.succeededFuture());
    }

    // ---- creation

    /**
     * Creates a stream with its first events, or makes sure that the one of that name is as wanted. The creation and the append are two
     * steps, so a repeated request completes an empty stream.
     *
     * @param byManager see {@link Streams#createIfAbsent}
     */
    public Future<Streams.Created> create(DurableRequest request, Lifetime lifetime, boolean byManager) {
        String sent = request.contentType();
        String type = sent == null || sent.isBlank() ? ContentType.OCTET_STREAM : ContentType.normalize(sent);
        return batches.of(request, type)
                .compose(batch ->
                        batch.lend(data -> streams.createIfAbsent(request.name(), settings(type, lifetime), byManager)
                                .compose(there -> {
                                    checkSame(there.stream(), type, lifetime);
                                    return begin(there, request, data).map(there);
                                })));
    }

    private static Map<Setting, Object> settings(String type, Lifetime lifetime) {
        Map<Setting, Object> settings = new EnumMap<>(Setting.class);
        settings.put(Setting.CONTENT_TYPE, type);
        settings.put(Setting.STRIPES, 1L);
        settings.put(Setting.ACCEPTANCE_WINDOW, 0L);
        if (lifetime.unusedMs != Units.NONE || lifetime.atMs != Units.NONE) {
            settings.put(Setting.EXPIRE_AFTER, lifetime.unusedMs);
            settings.put(Setting.EXPIRE_AT, lifetime.atMs);
            settings.put(Setting.EXPIRE_FROM, lifetime.unusedMs == Units.NONE ? "append" : "use");
        }
        return settings;
    }

    private static void checkSame(LiveStream stream, String type, Lifetime lifetime) {
        checkOrder(stream);
        checkWritable(stream);
        if (!hasType(stream, type)) {
            throw otherType(stream, type);
        }
        if (!Lifetime.of(stream.settings()).equals(lifetime)) {
            throw conflict(stream, "exists with another Stream-TTL or Stream-Expires-At; HEAD shows them");
        }
    }

    /**
     * Stores the request's events and its closure if the stream is empty. For any other stream, only the closure is
     * compared.
     */
    private Future<Void> begin(Streams.Created there, DurableRequest request, List<NewEvent> data) {
        LiveStream stream = there.stream();
        if (data.isEmpty() && !there.created()) {
            return checkClosure(stream, request.closes());
        }
        if (data.isEmpty() && !request.closes()) {
            return Future.succeededFuture();
        }
        return store(stream, request, data, null, EMPTY, WriterOrder.ANY)
                .<Void>mapEmpty()
                .recover(failure -> is(Problem.Kind.PRECONDITION_FAILED, failure) || is(Problem.Kind.FINISHED, failure)
                        ? checkClosure(stream, request.closes())
                        : Future.failedFuture(failure));
    }

    private static Future<Void> checkClosure(LiveStream stream, boolean closed) {
        return stream.open()
                .compose(opened -> (stream.finish() != null) == closed
                        ? Future.succeededFuture()
                        : Future.failedFuture(conflict(
                                stream,
                                closed ? "exists, and isn't closed; close it with POST" : "exists, and is closed")));
    }

    // ---- appends

    /**
     * Appends a body, all or nothing. A producer's repeat fails with {@link Problem.Kind#SEQ_EXPIRED}, and is stored for certain.
     *
     * @param sequence see {@link WriterOrder#sequence}
     */
    public Future<AppendResult> append(
            LiveStream stream, DurableRequest request, ProducerHeaders headers, @Nullable String sequence) {
        Sender sender = request.sender();
        sender.forbid(request.closes(), "closing a stream");
        sender.forbid(sequence != null, "Stream-Seq, which refuses the appends of others,");
        checkWritable(stream);
        Producer sent = headers.producer();
        ProducerRequest once = sent == null ? null : sender.request(sent, ANY_BODY, request.connection());
        Producer producer = once == null ? null : once.producer();
        String type = request.contentType();
        boolean hasBody = request.body().length() > 0;
        if (hasBody && (type == null || type.isBlank())) {
            throw Problem.badParameter(
                    "Content-Type", "header Content-Type is missing; the stream has " + typeOf(stream));
        }
        if (hasBody && type != null && !hasType(stream, type)) {
            return stream.open().compose(opened -> Future.failedFuture(unlessClosed(stream, otherType(stream, type))));
        }
        Future<AppendResult> result = batches.of(request, typeOf(stream)).compose(data -> {
            if (data.isEmpty() && (hasBody || !request.closes())) {
                throw BodyReading.storedNothing(new Problem(
                        Problem.Kind.BAD_BODY,
                        "the body has no data; only a close (Stream-Closed: true) may come without a body"));
            }
            Append append = new Append(stream, request, data, once, new WriterOrder(producer != null, sequence));
            return sequence == null
                    ? append.send(0)
                    : streams.beginSequence(stream).compose(begun -> append.send(0));
        });
        if (producer != null && producer.seq() == 0) {
            Epoch epoch = new Epoch(stream, producer);
            firsts.put(epoch, result);
            result.onComplete(done -> firsts.remove(epoch, result));
        }
        return result;
    }

    /** A checked append. It is sent again while its producer's number 0 may still come, or room for a producer. */
    private final class Append {
        private final LiveStream stream;
        private final DurableRequest request;
        private final DurableBatches.Batch data;
        private final @Nullable ProducerRequest once;
        private final WriterOrder order;
        private final BooleanSupplier metLongArray = batches.watchLongArrays();
        private long waitedForRoomMs;

        Append(
                LiveStream stream,
                DurableRequest request,
                DurableBatches.Batch data,
                @Nullable ProducerRequest once,
                WriterOrder order) {
            this.stream = stream;
            this.request = request;
            this.data = data;
            this.order = order;
            this.once = once;
        }

        Future<AppendResult> send(long waitedMs) {
            return data.lend(events -> store(stream, request, events, once, null, order))
                    .compose(this::stored, failure -> failed(failure, waitedMs));
        }

        /**
         * Refuses a producer's close of a stream that is closed already, because its number would then count as stored.
         * Other clients may repeat a close.
         */
        private Future<AppendResult> stored(AppendResult result) {
            return once != null && result.duplicate()
                    ? Future.failedFuture(
                            Objects.requireNonNull(stream.finish()).refusal(stream.id()))
                    : Future.succeededFuture(result);
        }

        private Future<AppendResult> failed(Throwable failure, long waitedMs) {
            boolean isBusy = is(Problem.Kind.OVERLOADED, failure)
                    || (is(Problem.Kind.UNAVAILABLE, failure) && metLongArray.getAsBoolean() && stream.isOurs());
            if (once != null && isBusy && waitedForRoomMs < ROOM_WAIT_MS) {
                waitedForRoomMs += ROOM_PAUSE_MS;
                return pause(ROOM_PAUSE_MS).compose(over -> send(waitedMs));
            }
            if (once == null || !(failure instanceof Problem gap) || gap.kind() != Problem.Kind.SEQ_GAP) {
                return Future.failedFuture(failure);
            }
            if (stream.finish() != null || !Long.valueOf(0).equals(gap.fields().get("expected_seq"))) {
                return Future.failedFuture(unlessClosed(stream, gap));
            }
            Future<?> first = firsts.get(new Epoch(stream, once.producer()));
            if (first != null && !first.isComplete()) {
                return first.transform(done -> send(waitedMs));
            }
            if (waitedMs >= FIRST_WAIT_MS) {
                // A client would retry a 409 for ever, and send all its requests as number 0 after a 403.
                return Future.failedFuture(BodyReading.storedNothing(Problem.badParameter(
                        ProducerHeaders.SEQ,
                        gap.detail()
                                + ". A producer is forgotten after a day without appends; begin a new epoch with 0")));
            }
            long pauseMs = Math.min(PAUSE_MS_MAX, Math.max(PAUSE_MS_MIN, waitedMs));
            return pause(pauseMs).compose(over -> send(waitedMs + pauseMs));
        }
    }

    private Future<Void> pause(long ms) {
        Promise<Void> paused = Promise.promise();
        var unused = loops.loop().schedule(ms, paused::complete);
        return paused.future();
    }

    private Future<AppendResult> store(
            LiveStream stream,
            DurableRequest request,
            List<NewEvent> data,
            @Nullable ProducerRequest once,
            @Nullable ExpectedEnd end,
            WriterOrder order) {
        Sender sender = request.sender();
        List<NewEvent> events = request.closes()
                ? new LifeOptions(CLOSED, Map.of()).around(data)
                : sender.onlyAppends() ? AddedHeaders.to(data, null, sender, parser) : data;
        Future<AppendResult> stored = writer.append(
                stream,
                new StreamWriter.Request(
                        stream.name(),
                        AppendRequest.WHOLE,
                        events,
                        once,
                        end,
                        request.connection(),
                        false,
                        null,
                        Map.of(),
                        order),
                request.share());
        return sender.loggingFinish(events, request.connection(), stored);
    }

    private static boolean hasType(LiveStream stream, String type) {
        String own = typeOf(stream);
        return own.equals(type) || ContentType.base(own).equals(ContentType.base(type));
    }

    private static Problem otherType(LiveStream stream, String type) {
        return conflict(stream, "has the content type " + typeOf(stream) + ", not " + Problem.quote(type));
    }

    private static void checkWritable(LiveStream stream) {
        if (stream.id().generation().isAdopted()) {
            throw BodyReading.storedNothing(new Problem(
                    Problem.Kind.METHOD_NOT_ALLOWED, stream.readOnly().detail()));
        }
    }

    /** The protocol reports a closure before any other conflict. */
    private static Problem unlessClosed(LiveStream stream, Problem conflict) {
        Finish finish = stream.finish();
        return finish == null ? conflict : BodyReading.storedNothing(finish.refusal(stream.id()));
    }

    private static boolean is(Problem.Kind kind, Throwable failure) {
        return failure instanceof Problem problem && problem.kind() == kind;
    }
}
