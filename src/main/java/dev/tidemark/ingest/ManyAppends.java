package dev.tidemark.ingest;

import dev.tidemark.event.BodyHash;
import dev.tidemark.event.ContentType;
import dev.tidemark.event.EventKey;
import dev.tidemark.event.Limits;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.Producer;
import dev.tidemark.event.ProducerRequest;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.ingest.body.BodyFormat;
import dev.tidemark.ingest.body.BodyParser;
import dev.tidemark.ingest.body.Gunzip;
import dev.tidemark.ingest.body.StreamLines;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.Workers;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Appends to many streams with one request. The lines of one stream are a {@link Part}. The whole request is checked first, and a refusal
 * then stores nothing. After that, the parts are independent. Any event loop.
 */
public final class ManyAppends {
    /** Heap that a part takes besides its events: its way to the keeper, and its share of the response. */
    private static final int PART_OVERHEAD_BYTES = 600;
    /** The format that takes longest to parse. Any shared part may have it. */
    private static final BodyFormat COSTLIEST = new BodyFormat(BodyFormat.Form.ENVELOPES, ContentType.JSON);

    private final Function<Part, Future<AppendResult>> store;
    private final Limits limits;
    private final BodyParser parser;
    private final BodyReading bodies;
    private final CallerContext callers;
    private final Clock clock;
    private final AtomicInteger underWay = new AtomicInteger();

    /** @param store see {@link Writes#storePart} */
    public ManyAppends(
            Function<Part, Future<AppendResult>> store,
            Limits limits,
            Workers workers,
            CallerContext callers,
            Clock clock) {
        this.store = store;
        this.limits = limits;
        this.parser = new BodyParser(limits);
        this.bodies = new BodyReading(limits, workers);
        this.callers = callers;
        this.clock = clock;
    }

    /**
     * Completes on the caller's context when all parts have ended, with their outcomes in the order of their first lines. Fails only if no
     * part was begun.
     */
    public Future<List<PartOutcome>> append(ManyRequest request) {
        try {
            Producer producer = producer(request.producer());
            BodyFormat format = BodyFormat.ofMany(request.contentType());
            boolean packed = Gunzip.isPacked(request.contentEncoding());
            long time = BodyReading.claimedTime(request.eventTime());
            Function<byte[], List<Part>> parse =
                    sent -> parts(parser.parseMany(format, format.decode(sent), time), producer, request);
            // The futures under way must not hold the request, and with it the body.
            Consumer<StreamName> mustWrite = request.mustWrite();
            BooleanSupplier abandoned = request.abandoned();
            Function<Part, Future<AppendResult>> storing = storeFor(request.senders());
            byte[] small = BodyReading.smallBody(format, packed, request.body());
            return small != null
                    ? begin(parse.apply(small), storing, mustWrite, abandoned)
                    : callers.here(bodies.onWorker(parse, packed, request.body(), request.share()))
                            .compose(parts -> begin(parts, storing, mustWrite, abandoned));
        } catch (Problem e) {
            return Future.failedFuture(BodyReading.storedNothing(e));
        } catch (RuntimeException e) {
            return Future.failedFuture(e);
        }
    }

    /**
     * Appends {@link SharedParts}, and completes as {@link #append} does. Stalled parts may outlast the result, so this
     * method releases the request's share of memory itself.
     *
     * @param loop the caller's event loop
     * @param stillMs time without an ended part after which the open parts count as stalled
     */
    public Future<List<PartOutcome>> appendShared(ManyRequest request, EventLoop loop, long stillMs) {
        Consumer<StreamName> mustWrite = request.mustWrite();
        BooleanSupplier abandoned = request.abandoned();
        BodyMemory.Share share = request.share();
        Function<Part, Future<AppendResult>> storing = storeFor(request.senders());
        return readShared(request)
                .compose(shared -> {
                    PartRunner parts =
                            new PartRunner(shared.permitted(mustWrite), storing, abandoned, callers, clock, underWay);
                    parts.run().onComplete(ended -> share.release());
                    return parts.untilStalled(loop, stillMs).map(shared::outcomes);
                })
                .onFailure(refused -> share.release());
    }

    /** Stores one part, and completes on the caller's context. */
    public Future<AppendResult> store(Part part) {
        return callers.here(store.apply(part));
    }

    private Function<Part, Future<AppendResult>> storeFor(Function<StreamName, Sender> senders) {
        return part -> senders.apply(part.stream()).loggingFinish(part.events(), part.connection(), store.apply(part));
    }

    private Future<SharedParts> readShared(ManyRequest request) {
        try {
            if (!request.producer().equals(ProducerHeaders.NONE)) {
                throw Problem.badParameter(
                        request.producer().key() == null ? ProducerHeaders.ID : ProducerHeaders.KEY,
                        "parts take no producer or key from headers; give each head its 'producer', 'epoch' and 'seq'");
            }
            boolean packed = Gunzip.isPacked(request.contentEncoding());
            long time = BodyReading.claimedTime(request.eventTime());
            Function<byte[], SharedParts> parse = body -> new SharedParts(body, time, request, limits);
            byte[] small = BodyReading.smallBody(COSTLIEST, packed, request.body());
            return small != null
                    ? Future.succeededFuture(parse.apply(small))
                    : callers.here(bodies.onWorker(parse, packed, request.body(), request.share()));
        } catch (RuntimeException e) {
            return Future.failedFuture(e instanceof Problem problem ? BodyReading.storedNothing(problem) : e);
        }
    }

    /**
     * The request's producer; refuses keys, and sequence numbers other than 0. A stream doesn't see every request of a
     * writer, so sequence numbers would have gaps, whereas epochs may jump.
     */
    private static @Nullable Producer producer(ProducerHeaders headers) {
        Producer producer = headers.producer();
        if (producer == null || (!producer.isIdempotencyKey() && producer.seq() == 0)) {
            return producer;
        }
        String advice = "; send a " + ProducerHeaders.ID + ", raise " + ProducerHeaders.EPOCH
                + " with each request, and leave " + ProducerHeaders.SEQ + " at 0";
        throw producer.isIdempotencyKey()
                ? Problem.badParameter(
                        ProducerHeaders.KEY,
                        "header " + ProducerHeaders.KEY + " isn't allowed here; give each envelope its " + EventKey.NAME
                                + ", or" + advice.substring(1))
                : Problem.badParameter(
                        ProducerHeaders.SEQ,
                        "header " + ProducerHeaders.SEQ + " is " + producer.seq()
                                + ", but a stream doesn't see every request" + advice);
    }

    /** Builds the parts, which replace the body in the request's share of memory. */
    private List<Part> parts(List<StreamLines> streams, @Nullable Producer producer, ManyRequest request) {
        Map<Setting, Object> lifetimes = Map.copyOf(request.lifetimes());
        Hashes hashes = producer == null ? null : new Hashes();
        List<Part> parts = new ArrayList<>(streams.size());
        long bytes = 0;
        long eventBytes = 0;
        for (StreamLines lines : streams) {
            List<NewEvent> events = request.rescueLate()
                    ? lines.events().stream().map(NewEvent::rescuedIfLate).toList()
                    : lines.events();
            Sender sender = request.senders().apply(lines.stream());
            try {
                sender.check(events, lifetimes);
            } catch (Problem refusal) {
                throw BodyParser.onLine(refusal, events.get(events.size() - 1).line());
            }
            ProducerRequest ofKeys = sender.requestOfKeys(events, producer, request.connection());
            ProducerRequest once = producer == null || hashes == null
                    ? ofKeys
                    : sender.request(producer, hashes.of(events), request.connection());
            events = AddedHeaders.toPart(events, sender, parser);
            eventBytes += NewEvent.bytes(events);
            parser.checkTotal(eventBytes);
            parts.add(new Part(
                    lines.stream(),
                    AppendRequest.WHOLE,
                    events,
                    once,
                    request.connection(),
                    lifetimes,
                    sender.onlyAppends(),
                    /* archived= */ false));
            bytes += heapBytes(events);
        }
        request.share().need(bytes);
        return parts;
    }

    /** The heap that a part with these events takes. */
    static long heapBytes(List<NewEvent> events) {
        long bytes = PART_OVERHEAD_BYTES;
        for (NewEvent event : events) {
            bytes += heapBytes(event);
        }
        return bytes;
    }

    static long heapBytes(NewEvent event) {
        EventKey key = event.key();
        return (long) event.bytes()
                + StreamWriter.EVENT_OVERHEAD_BYTES
                + (key == null
                        ? 0
                        : StreamWriter.EVENT_OVERHEAD_BYTES + key.text().length());
    }

    private Future<List<PartOutcome>> begin(
            List<Part> parts,
            Function<Part, Future<AppendResult>> storing,
            Consumer<StreamName> mustWrite,
            BooleanSupplier abandoned) {
        for (Part part : parts) {
            try {
                mustWrite.accept(part.stream());
            } catch (Problem refusal) {
                int line = part.events().get(0).line();
                return Future.failedFuture(BodyReading.storedNothing(BodyParser.onLine(refusal, line)));
            }
        }
        return new PartRunner(parts, storing, abandoned, callers, clock, underWay).run();
    }

    /**
     * Hashes the events of a part and nothing else, so that a retry may leave out other parts. Streams store the hash, so all versions must
     * agree on it. One thread.
     */
    private static final class Hashes {
        private final MessageDigest digest = BodyHash.digest();
        private final ByteBuffer head = ByteBuffer.allocate(Long.BYTES + 2 * Integer.BYTES);

        BodyHash of(List<NewEvent> events) {
            for (NewEvent event : events) {
                byte[] type = event.type().getBytes(StandardCharsets.UTF_8);
                digest.update(head.clear()
                        .putLong(event.time())
                        .putInt(type.length)
                        .putInt(event.payload().length)
                        .array());
                digest.update(type);
                digest.update(event.payload());
            }
            ByteBuffer hash = ByteBuffer.wrap(digest.digest());
            return new BodyHash(hash.getLong(), hash.getLong());
        }
    }
}
