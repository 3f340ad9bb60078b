package dev.tidemark.ingest;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.ExpectedEnd;
import dev.tidemark.event.Finish;
import dev.tidemark.event.Headers;
import dev.tidemark.event.Limits;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.Producer;
import dev.tidemark.event.ProducerRequest;
import dev.tidemark.event.ReservedType;
import dev.tidemark.event.WriterOrder;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.Appends;
import dev.tidemark.stream.GapImports;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.StreamSnapshot;
import dev.tidemark.stream.Streams;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Stores the events of valid requests: finds or creates the stream, chooses the stripe, passes the events to its
 * keeper, and builds the result. Any thread.
 */
final class StreamWriter {
    /** Heap that an event under way takes besides its payload. */
    static final int EVENT_OVERHEAD_BYTES = 100;
    /** Longest wait for {@code ack=archived}. */
    static final long ARCHIVED_WAIT_MS = 10_000;

    private static final int DELETIONS_MAX = 10;

    private static final long FNV_BASIS = 0xcbf29ce484222325L;
    private static final long FNV_PRIME = 0x100000001b3L;

    private final Streams streams;
    private final Appends appends;
    private final GapImports gaps;
    private final BiFunction<LiveStream, Position, Future<Void>> archive;
    private final Limits limits;
    private final EventLoop.Current loops;
    private final LargeRequestQueue storing = new LargeRequestQueue();

    /** See {@link StreamIngest#StreamIngest}. */
    StreamWriter(
            Streams streams,
            Appends appends,
            GapImports gaps,
            BiFunction<LiveStream, Position, Future<Void>> archive,
            Limits limits,
            EventLoop.Current loops) {
        this.streams = streams;
        this.appends = appends;
        this.gaps = gaps;
        this.archive = archive;
        this.limits = limits;
        this.loops = loops;
    }

    /**
     * A request that is known to be valid. Its body isn't held any more.
     *
     * @param member see {@link AppendRequest#member}
     * @param once makes the request exactly-once; null if nothing does
     * @param hint for the response; null if the body gives no reason for one
     * @param lifetimes for the stream, if the request creates it
     */
    record Request(
            StreamName stream,
            int member,
            List<NewEvent> events,
            @Nullable ProducerRequest once,
            @Nullable ExpectedEnd expectedEnd,
            String connection,
            boolean archived,
            @Nullable String hint,
            Map<Setting, ?> lifetimes,
            WriterOrder order) {}

    /**
     * Stores the events of a request. The stream is found or created only now, when the whole request is known to be
     * valid.
     *
     * @param onlyAppends see {@link Sender#onlyAppends}
     */
    Future<AppendResult> append(Request request, BodyMemory.@Nullable Share share, boolean onlyAppends) {
        int weight = weight(request.events(), share);
        // Only its head creates a spread stream.
        boolean isWhole = request.member() == AppendRequest.WHOLE;
        if (!onlyAppends || !isWhole) {
            return append(request, weight, isWhole);
        }
        return streams.use(request.stream())
                .compose(known -> known == null
                        ? Future.failedFuture(streams.absent(request.stream()))
                        : store(known, request, weight, 0))
                .recover(failure -> Future.failedFuture(
                        Problem.isNotFound(failure) ? Sender.refusalToCreate(request.stream()) : failure));
    }

    /** Stores the events in this very stream, and in no later one of its name. */
    Future<AppendResult> append(LiveStream stream, Request request, BodyMemory.Share share) {
        return store(stream, request, weight(request.events(), share), 0);
    }

    /** Stores events, and returns their ids. */
    Future<List<Position>> append(ReadyEvents ready) {
        Request request = new Request(
                ready.stream(),
                ready.member(),
                ready.events(),
                ready.once(),
                null,
                ready.connection(),
                /* archived= */ false,
                null,
                Map.of(),
                WriterOrder.ANY);
        return append(request, weight(ready.events(), null), ready.creates())
                .map(result -> result.ids().stream().map(EventId::position).toList());
    }

    /** Stores a part of a request for many streams, whose sender counts the memory. */
    Future<AppendResult> append(Part part) {
        Request request = new Request(
                part.stream(),
                part.member(),
                part.events(),
                part.once(),
                null,
                part.connection(),
                part.archived(),
                null,
                part.lifetimes(),
                WriterOrder.ANY);
        return append(request, null, part.onlyAppends());
    }

    private Future<AppendResult> append(Request request, int weight, boolean creates) {
        Future<@Nullable LiveStream> found = streams.use(request.stream());
        return found.succeeded()
                ? append(found.result(), request, weight, creates)
                : found.compose(known -> append(known, request, weight, creates));
    }

    private Future<AppendResult> append(@Nullable LiveStream known, Request request, int weight, boolean creates) {
        if (!creates) {
            if (known == null) {
                throw Problem.noStream(request.stream());
            }
            return store(known, request, weight, 0);
        }
        return known == null
                ? create(request).compose(made -> store(made, request, weight, DELETIONS_MAX))
                : store(known, request, weight, DELETIONS_MAX);
    }

    /**
     * Stores the events. If the stream is being deleted, waits for the deletion and creates the stream again, at most
     * {@code deletions} times.
     */
    private Future<AppendResult> store(LiveStream stream, Request request, int weight, int deletions) {
        ProducerRequest once = checkAck(stream, request);
        checkWritable(stream);
        checkMember(stream, request);
        List<NewEvent> events = request.events();
        checkTypes(stream, events);
        // One stripe has all keys, so that the events of a batch keep their order.
        int stripe = once != null && once.producer().isIdempotencyKey()
                ? Appends.STRIPE_OF_KEYS
                : stripeOf(once == null ? null : once.producer(), request.connection(), stream.stripes());
        Future<Void> prepared = streams.prepare(stream, events);
        Future<Appends.Appended> stored = prepared == null
                ? sendToKeeper(stream, stripe, request, once, weight)
                : prepared.compose(done -> sendToKeeper(stream, stripe, request, once, weight));
        List<Position> blanks = ReservedType.importedBlanks(events);
        if (!blanks.isEmpty()) {
            stored = stored.compose(
                    appended -> streams.listBlanks(stream, blanks).map(appended));
        }
        return stored.compose(
                appended -> request.archived()
                        ? archived(stream, appended.highest())
                                .map(done -> result(stream, stripe, request, appended, done))
                        : Future.succeededFuture(result(stream, stripe, request, appended, true)),
                failure -> deletions > 0 && Problem.isNotFound(failure)
                        ? create(request).compose(made -> store(made, request, weight, deletions - 1))
                        : Future.failedFuture(failure));
    }

    private static void checkWritable(LiveStream stream) {
        if (stream.id().generation().isAdopted()) {
            throw stream.readOnly();
        }
        if (stream.settings().isCollection()) {
            throw BodyReading.storedNothing(new Problem(
                    Problem.Kind.CONFLICT,
                    "stream '" + stream.name() + "' is a collection; append to a stream whose name begins with '"
                            + stream.settings().collect() + "'"));
        }
    }

    /** See {@link Ingest#importGap}. */
    Future<Void> importGap(StreamName name, @Nullable Position from, @Nullable Position to) {
        return streams.use(name)
                .compose(known -> known == null ? streams.findOrCreate(name) : Future.succeededFuture(known))
                .compose(stream -> {
                    checkWritable(stream);
                    return stream.open()
                            .compose(opened -> archiveGaps(stream))
                            .compose(archived -> gaps.importGap(stream, from, to));
                });
    }

    /** Waits until the archive has the gaps that events follow. */
    private Future<Void> archiveGaps(LiveStream stream) {
        StreamSnapshot now = stream.snapshot();
        if (now.losses().all().isEmpty()
                || now.endsWithLoss()
                || !stream.settings().arrivesInOrder()) {
            return Future.succeededFuture();
        }
        return archived(stream, now.tail())
                .compose(done -> done
                        ? Future.succeededFuture()
                        : Future.failedFuture(
                                Problem.unavailable(Problem.Stored.NO, "the gap before this one isn't archived yet")));
    }

    /**
     * Refuses {@code ack=archived} in a stream with a window. An exactly-once request may have been stored before the
     * window was set, so its refusal goes along to the keeper, which recognizes a retry.
     */
    private static @Nullable ProducerRequest checkAck(LiveStream stream, Request request) {
        ProducerRequest once = request.once();
        if (!request.archived() || stream.settings().acceptanceWindowMs() == 0) {
            return once;
        }
        Problem refusal = Problem.badRequest(
                        "ack=archived isn't possible in a stream with an acceptance_window: the frontier"
                                + " passes an event, and it can be folded, only when the window has; use ack=live")
                .with("parameter", "ack")
                .with("stored", Problem.Stored.NO.text());
        if (once == null) {
            throw refusal;
        }
        return once.onlyAsRepeat(refusal);
    }

    /** Creates the stream, unless the request is only meant for one that has events. */
    private Future<LiveStream> create(Request request) {
        ExpectedEnd end = request.expectedEnd();
        // A cursor names a generation, which no new stream has.
        return end == null || (end.isStart() && end.generation() == null)
                ? streams.findOrCreate(request.stream(), request.lifetimes())
                : Future.failedFuture(Objects.requireNonNullElseGet(
                        streams.ownershipRefusal(),
                        () -> new Problem(
                                Problem.Kind.PRECONDITION_FAILED,
                                "there is no stream '" + request.stream().value() + "'; nothing was stored")));
    }

    private Future<Appends.Appended> sendToKeeper(
            LiveStream stream, int stripe, Request request, @Nullable ProducerRequest once, int weight) {
        List<NewEvent> events = request.events();
        Future<Appends.Appended> stored = weight <= LargeRequestQueue.SMALL_WEIGHT_MAX
                ? appends.append(stream, stripe, events, once, request.expectedEnd(), request.order())
                : storing.schedule(
                        weight,
                        () -> appends.append(stream, stripe, events, once, request.expectedEnd(), request.order()));
        boolean onlyFinishes = Finish.is(events.get(0).type()) && events.get(0).importId() == null;
        return onlyFinishes ? stored.recover(failure -> finishedBefore(stream, failure)) : stored;
    }

    /** Makes a repeated finish succeed: a finish without events gets the result of the finish that the stream has. */
    private static Future<Appends.Appended> finishedBefore(LiveStream stream, Throwable failure) {
        Finish finish = stream.finish();
        return finish != null && failure instanceof Problem problem && problem.kind() == Problem.Kind.FINISHED
                ? Future.succeededFuture(new Appends.Appended(List.of(finish.id()), 1, finish.id(), finish.id(), true))
                : Future.failedFuture(failure);
    }

    /** Refuses other types in a stream of JSON, because such a stream is read as one array. */
    private static void checkTypes(LiveStream stream, List<NewEvent> events) {
        if (!ContentType.JSON.equals(stream.settings().contentType())) {
            return;
        }
        for (NewEvent event : events) {
            if (!ContentType.isJson(event.type())) {
                throw BodyReading.storedNothing(new Problem(
                        Problem.Kind.UNSUPPORTED_TYPE,
                        "stream '" + stream.name() + "' has the content_type " + ContentType.JSON
                                + ", and takes no event of " + Problem.quote(Headers.strip(event.type()))));
            }
        }
    }

    /** Makes sure that the events are meant for this member, or for a whole stream. Only one member remembers a producer. */
    private static void checkMember(LiveStream stream, Request request) {
        Membership member = stream.membership();
        if (member == null
                ? request.member() != AppendRequest.WHOLE
                : member.index() != request.member() || !member.isLive()) {
            throw Problem.unavailable(
                    Problem.Stored.NO,
                    "stream '" + stream.name() + "' is just being created or deleted; nothing was stored");
        }
        ProducerRequest once = request.once();
        int own = member == null || once == null || once.producer().isEventKeys()
                ? request.member()
                : stripeOf(once.producer(), "", stream.settings().spread());
        if (own != request.member()) {
            throw Problem.badParameter(
                            "member",
                            "this producer or idempotency key belongs to member " + own + "; leave out 'member'")
                    .with("stored", Problem.Stored.NO.text());
        }
    }

    /**
     * Chooses the stripe or member for a writer's events: by producer id, else idempotency key, else connection. A writer always
     * gets the same one, in every process, because only that stripe remembers the producer.
     *
     * @param connection any text that distinguishes connections
     */
    static int stripeOf(@Nullable Producer producer, String connection, int stripes) {
        if (stripes == 1) {
            return 0;
        }
        long hash = FNV_BASIS;
        for (byte b : (producer == null ? connection : producer.sentId()).getBytes(StandardCharsets.UTF_8)) {
            hash = (hash ^ (b & 0xff)) * FNV_PRIME;
        }
        hash ^= hash >>> 32;
        return (int) Math.floorMod((hash * FNV_PRIME) >>> 16, (long) stripes);
    }

    /**
     * The request's share of the largest allowed one, in thousandths. Also counts the parsed events of a large request
     * in its sender's share of memory.
     */
    private int weight(List<NewEvent> events, BodyMemory.@Nullable Share share) {
        long bytes = NewEvent.bytes(events);
        int weight =
                (int) Math.max(1_000L * events.size() / limits.batchEventsMax(), 1_000 * bytes / limits.bodyBytesMax());
        if (weight > LargeRequestQueue.SMALL_WEIGHT_MAX && share != null) {
            share.need(events.stream().mapToLong(ManyAppends::heapBytes).sum());
        }
        return Math.min(weight, LargeRequestQueue.WEIGHT_MAX);
    }

    /**
     * The cursor after the events of a request, which must not hide the events of other writers. If the order isn't
     * final on arrival, the cursor's position is one that the frontier had certainly passed when the last event
     * arrived: the end of the millisecond before, less the acceptance window. In the request's own stripe or member,
     * the cursor covers everything up to the last event; in the others, nothing beyond its position.
     */
    private static Cursor cursorAfter(LiveStream stream, int stripe, Appends.Appended appended) {
        Generation generation = stream.id().generation();
        Membership member = stream.membership();
        if (member == null && stream.settings().arrivesInOrder()) {
            return new Cursor(generation, appended.highest());
        }
        Position entry = appended.lastEntry();
        long finalMs = entry.ms() - stream.settings().acceptanceWindowMs() - 1;
        Position through = new Position(Math.max(0, finalMs), EventId.LOW_MASK);
        int parts = member == null ? stream.stripes() : stream.settings().spread();
        List<Position> floors = new ArrayList<>(Collections.nCopies(parts, Position.ZERO));
        floors.set(member == null ? stripe : member.index(), entry);
        return new Cursor(generation, Position.min(through, stream.finalThrough()), floors);
    }

    private static List<EventId> idsOf(List<Position> positions) {
        if (positions.size() == 1) {
            return List.of(EventId.of(positions.get(0)));
        }
        EventId[] ids = new EventId[positions.size()];
        Arrays.setAll(ids, i -> EventId.of(positions.get(i)));
        return List.of(ids);
    }

    private static AppendResult result(
            LiveStream stream, int stripe, Request request, Appends.Appended appended, boolean complete) {
        List<EventId> ids = idsOf(appended.ids());
        Cursor cursor = cursorAfter(stream, stripe, appended);
        String ack = request.archived() && complete ? "archived" : "live";
        String hint = request.hint() == null ? TimeHint.of(request.events(), ids) : request.hint();
        return new AppendResult(
                stream.name(),
                ids,
                appended.count(),
                cursor,
                appended.duplicate(),
                ack,
                complete,
                LifetimeHint.after(hint, request.lifetimes(), stream.settings()),
                Finish.ends(request.events()),
                appended.skipped());
    }

    /**
     * True if the events are archived in time. They are in the live log in any case. So neither a timeout nor a failed fold may look like a
     * failed append, or the writer would send the events again.
     */
    private Future<Boolean> archived(LiveStream stream, Position through) {
        Promise<Boolean> outcome = Promise.promise();
        Runnable cancel = loops.loop().schedule(ARCHIVED_WAIT_MS, () -> outcome.tryComplete(false));
        archive.apply(stream, through).onComplete(archived -> {
            cancel.run();
            outcome.tryComplete(archived.succeeded());
        });
        return outcome.future();
    }
}
