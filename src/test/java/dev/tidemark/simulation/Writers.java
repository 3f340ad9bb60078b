package dev.tidemark.simulation;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.backend.Backend;
import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.ingest.AppendRequest;
import dev.tidemark.ingest.AppendResult;
import dev.tidemark.ingest.BodyMemory;
import dev.tidemark.ingest.BodyOptions;
import dev.tidemark.ingest.LifeOptions;
import dev.tidemark.ingest.ManyRequest;
import dev.tidemark.ingest.PartOutcome;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.ingest.ReadyEvents;
import dev.tidemark.ingest.Sender;
import dev.tidemark.ingest.body.FramedPart;
import dev.tidemark.runtime.VertxLoops;
import dev.tidemark.simulation.machine.World;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;

/** The clients that create, change, fill and delete streams. */
final class Writers {
    /** A repeated request must come while its key is remembered. */
    private static final long REPEAT_MS_MAX = 600_000;

    private static final int FLOOD_EVENTS = 1_300;
    private static final String ENVELOPES = "application/vnd.tidemark.events+ndjson";

    /** One append, with all its attempts. */
    private static final class Request {
        History stream;
        final List<History.Sent> events = new ArrayList<>();
        ProducerHeaders producer = ProducerHeaders.NONE;
        Sender sender = Sender.UNNAMED;
        String eventTime;
        String finish;
        /** Negative if the producer or the connection chooses. */
        int member = -1;

        long sentMs;
        /** The elapsed time at the last attempt. */
        long attemptMs;

        long losses;
        boolean isAcknowledged;

        /** True if each event has an idempotency key. */
        boolean hasEventKeys;

        boolean isOnce() {
            return hasEventKeys || !producer.equals(ProducerHeaders.NONE);
        }

        boolean inEnvelopes() {
            return hasEventKeys || events.stream().anyMatch(event -> event.headers != null);
        }

        String type() {
            return inEnvelopes() ? ENVELOPES : "application/x-ndjson";
        }
    }

    private final World world;
    private final Site site;
    private final Model model;
    private final BodyMemory bodies;
    /** The last request of each stream that can be repeated. */
    private final Map<StreamKind, Request> repeatable = new TreeMap<>();

    private final List<Request> withKeys = new ArrayList<>();
    /** The parts of the last request for many streams that can be repeated. */
    private List<Request> lastParts = List.of();

    private long numbers;

    /** False if no append asks for {@code ack=archived}. */
    boolean mayAwaitArchive = true;

    /** False if no event has headers. */
    boolean sendsHeaders = true;

    Writers(World world, Site site, Model model) {
        this.world = world;
        this.site = site;
        this.model = model;
        bodies = new BodyMemory(Long.MAX_VALUE / 4, world.time);
    }

    // ---- streams

    Future<?> create(StreamKind kind) {
        Map<String, Object> settings = new TreeMap<>(kind.settings);
        settings.put("live_max_events", 2);
        settings.put("tail_capacity", world.oneOf(List.of(1, 4, 0)));
        settings.remove("tail_capacity", 0);
        long sentMs = site.owner.machine.clock().wallMs();
        model.creating(kind);
        return site.send(
                        kind.stream,
                        "create " + kind,
                        backend -> backend.ingest().put(kind.stream, settings))
                .onSuccess(put -> {
                    world.trace("< created " + put.stream().id());
                    if (put.created() && model.of(put.stream().id().generation()) == null) {
                        model.created(kind, put.stream().id()).activeMs = sentMs;
                    }
                });
    }

    Future<?> change(History stream) {
        long value = Math.max(2, stream.setting) + 1;
        Map<String, Object> settings = new TreeMap<>(stream.kind.settings);
        settings.put("live_max_events", value * stream.kind.members());
        stream.openChanges++;
        if (stream.kind == StreamKind.EXPIRING || stream.mayBeGone) {
            model.creating(stream.kind);
        }
        return site.send(
                        stream.kind.stream,
                        "change " + stream.id,
                        backend -> backend.ingest().put(stream.kind.stream, settings))
                .onSuccess(put -> {
                    world.trace("< changed " + put.stream().id());
                    stream.openChanges--;
                    if (put.stream().id().equals(stream.id)) {
                        stream.setting = value;
                        stream.changedMs = world.time.elapsedMs();
                    }
                });
    }

    Future<?> delete(History stream) {
        if (stream.openChanges > 0) {
            model.creating(stream.kind);
        }
        stream.deletionSentMs = stream.isDeletionSent ? stream.deletionSentMs : world.time.elapsedMs();
        stream.isDeletionSent = true;
        stream.mayBeGone = true;
        return site.send(
                        stream.kind.stream,
                        "delete " + stream.id,
                        backend -> backend.ingest().delete(stream.kind.stream))
                .onSuccess(deleted -> {
                    world.trace("< deleted " + stream.id);
                    model.deleted(stream);
                });
    }

    Future<?> fold(History stream) {
        return site.send(
                        stream.kind.stream,
                        "fold " + stream.id,
                        backend -> backend.folds().foldNow(stream.kind.stream))
                .onSuccess(watermark -> {
                    world.trace("< folded " + stream.id + " to " + watermark);
                    if (!stream.isGone) {
                        model.archived(stream, watermark);
                    }
                });
    }

    // ---- events

    /** Sends a new request, or repeats the last one of a producer. */
    @CanIgnoreReturnValue
    Future<?> append(History stream) {
        return send(next(stream));
    }

    private Request next(History stream) {
        Request last = repeatable.get(stream.kind);
        boolean isRemembered = last != null && isRemembered(last, stream);
        if (isRemembered && (!last.isAcknowledged || world.oneIn(5))) {
            return last.hasEventKeys && last.events.size() < 12 && stream.kind != StreamKind.QUIET ? grown(last) : last;
        }
        Request request = newRequest(stream, stream.kind == StreamKind.QUIET ? 1 : 1 + world.random.nextInt(4));
        if (numbers % 5 == 0) {
            giveKeys(request);
            repeatable.put(stream.kind, request);
            withKeys.add(request);
            return request;
        }
        if (world.oneIn(2)) {
            request.producer = isRemembered && last.producer.id() != null
                    ? new ProducerHeaders(
                            last.producer.id(), "0", Long.toString(Long.parseLong(last.producer.seq()) + 1), null)
                    : world.oneIn(3)
                            ? new ProducerHeaders("p" + numbers, "0", "0", null)
                            : new ProducerHeaders(null, null, null, "k" + numbers);
            repeatable.put(stream.kind, request);
            if (request.producer.key() != null) {
                withKeys.add(request);
            }
        }
        boolean goesOn = isRemembered
                && request.producer.id() != null
                && request.producer.id().equals(last.producer.id());
        if (goesOn ? last.sender.onlyAppends() : sendsHeaders && numbers % 11 == 0) {
            onlyAppend(request);
        }
        return request;
    }

    private void giveKeys(Request request) {
        world.count("events with keys");
        request.hasEventKeys = true;
        request.eventTime = null;
        request.finish = null;
        if (request.stream.kind.members() > 1) {
            // The members store independently.
            request.events.forEach(event -> event.batch = List.of(event));
        }
    }

    /** The batch of a relay that doesn't know whether its last one is stored. */
    private Request grown(Request last) {
        world.count("batches that have grown");
        Request request = newRequest(last.stream, 1 + world.random.nextInt(2));
        giveKeys(request);
        request.events.forEach(event -> event.batch = List.copyOf(event.batch));
        request.events.addAll(0, last.events);
        request.sentMs = last.sentMs;
        repeatable.put(last.stream.kind, request);
        return request;
    }

    /** Makes the request one of a client that has only the right to append. It takes the key of an earlier request, which mustn't make it a retry. */
    private void onlyAppend(Request request) {
        world.count("appends without the right to write");
        request.sender = new Sender(request.producer.key() == null ? "jwt:page" : "jwt:page-" + numbers, true);
        request.finish = null;
        if (request.producer.key() != null) {
            request.producer = withKeys.stream()
                    .filter(other -> other.stream.equals(request.stream) && !other.hasEventKeys)
                    .findFirst()
                    .orElseThrow()
                    .producer;
        }
        for (History.Sent event : request.events) {
            event.sender = request.sender.name();
        }
    }

    /** A new request with an idempotency key. Each call sends it. */
    Supplier<Future<?>> withKey(History stream) {
        Request request = newRequest(stream, 1);
        request.producer = new ProducerHeaders(null, null, null, "k" + numbers);
        request.finish = null;
        return () -> send(request);
    }

    /** Appends events to one member of a spread stream, or to member 0 of another. Gives the id of the last. */
    Future<Position> appendTo(History stream, int member, int events) {
        Request request = newRequest(stream, events);
        request.member = member;
        request.finish = null;
        return send(request).map(stored -> request.events.get(events - 1).id);
    }

    /** Appends an event through any node, as the port for Redis clients does. */
    Future<?> store(History stream, Owner.OfNode via, boolean withKey) {
        Request request = newRequest(stream, 1, false);
        request.producer = withKey ? new ProducerHeaders(null, null, null, "k" + numbers) : ProducerHeaders.NONE;
        attempt(request);
        History.Sent event = request.events.get(0);
        ReadyEvents ready = new ReadyEvents(
                stream.kind.stream,
                AppendRequest.WHOLE,
                List.of(new NewEvent(event.payload, ContentType.JSON, Event.NO_TIME, null)),
                "client#" + numbers,
                false,
                request.producer.key());
        return site.sendVia(
                        via,
                        "store " + event.number + " in " + stream.id,
                        backend -> via.parts.writes().store(ready))
                .onSuccess(ids -> {
                    world.count("stores");
                    event.attemptsUnderWay = 0;
                    stream.hasPassedRefusal |= request.attemptMs <= stream.refusedMs;
                    if (!stream.isGone) {
                        stream.place(event, ids.get(0));
                    }
                })
                .onFailure(failure -> refused(request, (Problem) failure));
    }

    /** Repeats an earlier request with an idempotency key, which may be archived and trimmed by now. */
    void repeat(History stream) {
        withKeys.stream()
                .filter(request -> isRemembered(request, stream))
                .findFirst()
                .ifPresent(this::send);
    }

    private boolean isRemembered(Request request, History stream) {
        return request.stream.equals(stream)
                && request.losses == model.losses()
                && world.time.latestWallMs() < request.sentMs + REPEAT_MS_MAX
                && !stream.mayBeGone
                && stream.kind != StreamKind.EXPIRING;
    }

    /** A new event, for a client that sends it in another way. */
    History.Sent newEvent(History stream) {
        return newRequest(stream, 1, false).events.get(0);
    }

    /** Appends more events than a start loads, so that the next owner must read and fold from Redis. */
    Future<?> flood(History stream) {
        world.count("floods");
        Request flood = newRequest(stream, FLOOD_EVENTS);
        flood.finish = null;
        return send(flood);
    }

    /** Sends a new request for some of the streams, or repeats some parts of the last one. */
    void appendMany(List<History> streams) {
        if (world.oneIn(2)) {
            share(streams);
            return;
        }
        List<Request> again = lastParts.stream()
                .filter(part -> streams.contains(part.stream) && isRemembered(part, part.stream))
                .filter(part -> !part.isAcknowledged || world.oneIn(5))
                .toList();
        if (!again.isEmpty()) {
            sendMany(again, false);
            return;
        }
        ProducerHeaders producer =
                world.oneIn(3) ? ProducerHeaders.NONE : new ProducerHeaders("many", Long.toString(numbers), "0", null);
        List<Request> parts = streams.stream()
                .filter(stream -> !world.oneIn(stream.kind == StreamKind.QUIET ? 2 : 4))
                .map(stream -> newRequest(stream, stream.kind == StreamKind.QUIET ? 1 : 1 + world.random.nextInt(3)))
                .toList();
        parts.forEach(part -> part.producer = producer);
        if (producer.equals(ProducerHeaders.NONE) && numbers % 2 == 0) {
            parts.forEach(this::giveKeys);
        }
        lastParts = parts.stream().filter(Request::isOnce).toList();
        if (!parts.isEmpty()) {
            sendMany(parts, false);
        }
    }

    /** Lets the next requests of some streams share one, so that producers and their retries change between the routes. */
    private void share(List<History> streams) {
        List<Request> parts = new ArrayList<>();
        for (History stream : streams) {
            if (world.oneIn(2)) {
                Request request = next(stream);
                if (request.producer.key() == null && request.eventTime == null && request.finish == null) {
                    parts.add(request);
                } else {
                    var unused = send(request);
                }
            }
        }
        if (!parts.isEmpty()) {
            world.count("shared requests");
            sendMany(parts, true);
        }
    }

    private static Buffer framed(List<Request> parts) {
        Buffer body = Buffer.buffer();
        for (Request part : parts) {
            Buffer lines = lines(part);
            JsonObject head = JsonObject.of(
                    "stream", part.stream.kind.stream.value(), "content_type", part.type(), "bytes", lines.length());
            if (part.producer.id() != null) {
                head.put("producer", part.producer.id()).put("epoch", 0).put("seq", Long.valueOf(part.producer.seq()));
            }
            body.appendString(head + "\n").appendBuffer(lines).appendString("\n");
        }
        return body;
    }

    private static Buffer lines(Request request) {
        Buffer lines = Buffer.buffer();
        String head = request.eventTime == null ? "{" : "{\"time\":\"" + request.eventTime + "\",";
        boolean inEnvelopes = request.inEnvelopes();
        request.events.forEach(
                event -> lines.appendBuffer(inEnvelopes ? envelope(head, request, event) : Buffer.buffer(event.payload))
                        .appendString("\n"));
        return lines;
    }

    private static Buffer envelope(String head, Request request, History.Sent event) {
        String key = request.hasEventKeys ? "\"idempotency_key\":\"e" + event.number + "\"," : "";
        String headers = event.headers == null ? "" : "\"headers\":" + event.headers + ",";
        return Buffer.buffer(head + key + headers + "\"data\":")
                .appendBytes(event.payload)
                .appendString("}");
    }

    private void sendMany(List<Request> parts, boolean shared) {
        ProducerHeaders producer = shared ? ProducerHeaders.NONE : parts.get(0).producer;
        parts.forEach(this::attempt);
        ManyRequest request = new ManyRequest(
                shared ? FramedPart.TYPE : ENVELOPES,
                null,
                null,
                shared ? framed(parts) : envelopes(parts),
                bodies.share(() -> {}),
                true,
                producer,
                "client#" + world.random.nextInt(9),
                Map.of(),
                name -> {},
                () -> false,
                name -> parts.stream()
                        .filter(part -> part.stream.kind.stream.equals(name))
                        .findFirst()
                        .orElseThrow()
                        .sender);
        String what = "append "
                + parts.stream()
                        .map(part -> part.events.get(0).number + " to " + part.stream.id)
                        .toList() + (producer.equals(ProducerHeaders.NONE) ? "" : ", once");
        long sentMs = world.time.elapsedMs();
        site.send(
                        what,
                        backend -> shared
                                ? backend.many().appendShared(request, VertxLoops.of(Vertx.currentContext()), 500)
                                : backend.many().append(request))
                .onComplete(done -> parts.forEach(part -> part.events.forEach(event -> event.attemptsUnderWay--)))
                .onSuccess(outcomes -> {
                    for (int i = 0; i < parts.size(); i++) {
                        if (outcomes.get(i) instanceof PartOutcome.Stored stored) {
                            world.count(stored.result().duplicate() ? "duplicate parts" : "parts");
                            acknowledged(parts.get(i), stored.result());
                        } else if (outcomes.get(i) instanceof PartOutcome.Failed failed) {
                            site.refused("the part for " + failed.stream(), failed.problem(), sentMs);
                            refused(parts.get(i), failed.problem());
                        }
                    }
                });
    }

    /** The lines of the parts in turn, so that those of one stream lie apart. */
    private static Buffer envelopes(List<Request> parts) {
        Buffer body = Buffer.buffer();
        int longest = parts.stream().mapToInt(part -> part.events.size()).max().orElseThrow();
        for (int i = 0; i <= longest; i++) {
            for (Request part : parts) {
                String head = "{\"stream\":\"" + part.stream.kind.stream + "\","
                        + (part.eventTime == null ? "" : "\"time\":\"" + part.eventTime + "\",");
                if (i < part.events.size()) {
                    body.appendBuffer(envelope(head, part, part.events.get(i))).appendString("\n");
                } else if (i == longest && part.finish != null) {
                    body.appendString(head + "\"finish\":\"" + part.finish + "\"}\n");
                }
            }
        }
        return body;
    }

    private void attempt(Request request) {
        request.attemptMs = world.time.elapsedMs();
        request.events.forEach(event -> event.attemptsUnderWay += request.isOnce() ? 1 : 0);
    }

    private Request newRequest(History stream, int events) {
        return newRequest(stream, events, sendsHeaders);
    }

    private Request newRequest(History stream, int events, boolean mayHaveHeaders) {
        Request request = new Request();
        request.stream = stream;
        request.sentMs = site.owner.machine.clock().wallMs();
        request.losses = model.losses();
        for (int i = 0; i < events; i++) {
            long number = ++numbers;
            String padding = stream.kind != StreamKind.LARGE
                    ? ""
                    : world.random.longs(15).boxed().toList().toString().repeat(world.oneIn(3) ? 90 : 1);
            long dueMs = world.time.wallMs() + number % 2 * Consumers.WAIT_MS;
            // Only the header lets such an event match the filter.
            boolean hasHeaders = mayHaveHeaders && number % 7 == 0;
            String payload = "{\"n\":" + number + ",\"third\":" + (number % 3 == 0 && !hasHeaders) + ",\"key\":"
                    + History.keyOf(number) + ",\"at\":" + dueMs + ",\"é\":\"" + padding + "\"}";
            History.Sent event = new History.Sent(number, payload.getBytes(StandardCharsets.UTF_8), request.events);
            event.above = stream.sealed;
            event.dueMs = dueMs;
            event.sentAtMs = world.time.elapsedMs();
            event.headers =
                    hasHeaders ? JsonObject.of("third", event.matches() ? "yes" : "no", "n", "\"é" + number) : null;
            request.events.add(event);
            model.sent(stream.kind).put(number, event);
        }
        if (stream.kind.hasWindow() && world.oneIn(2)) {
            request.eventTime = java.time.Instant.ofEpochMilli(request.sentMs - world.random.nextInt(1_500))
                    .toString();
        }
        request.finish = stream.kind.arrivesInOrder() && world.oneIn(60) ? "done" : null;
        return request;
    }

    private Future<?> send(Request request) {
        attempt(request);
        Buffer body = lines(request);
        StreamKind kind = request.stream.kind;
        String connection = "client#" + world.random.nextInt(9);
        int member = request.member >= 0 ? request.member : request.producer.memberAmong(kind.members(), connection);
        boolean archived = mayAwaitArchive && !request.stream.kind.hasWindow() && world.oneIn(8);
        Function<Backend, AppendRequest> append = backend -> new AppendRequest(
                request.stream.kind.stream,
                request.type(),
                null,
                request.inEnvelopes() ? null : request.eventTime,
                body,
                bodies.share(() -> {}),
                true,
                request.producer,
                null,
                connection,
                archived,
                false,
                request.sender,
                BodyOptions.NONE,
                kind.members() > 1 ? member : AppendRequest.WHOLE,
                new LifeOptions(request.finish, Map.of()),
                backend.many()::store);
        String what = "append " + request.events.get(0).number + " to " + request.stream.id
                + (archived ? ", archived" : "")
                + (request.isOnce() ? ", once" : "");
        return site.send(
                        site.shardOf(kind.stream, member),
                        what,
                        backend -> (kind.members() > 1 ? backend.of(kind.stream, member) : backend)
                                .ingest()
                                .append(append.apply(backend)))
                .onComplete(done -> request.events.forEach(event -> event.attemptsUnderWay--))
                .onSuccess(result -> acknowledged(request, result))
                .onFailure(failure -> {
                    if (failure instanceof Problem problem) {
                        refused(request, problem);
                    }
                });
    }

    private void acknowledged(Request request, AppendResult result) {
        List<Position> ids = result.ids().stream().map(EventId::position).toList();
        world.trace("< append " + request.events.get(0).number + ": " + ids + " " + result.ack());
        world.count(result.duplicate() ? "duplicates" : "appends");
        request.isAcknowledged = true;
        if (result.skipped() != null && !result.skipped().isEmpty() && !result.duplicate()) {
            world.count("batches with known and new keys");
        }
        request.stream.hasPassedRefusal |= request.attemptMs <= request.stream.refusedMs;
        History stream = Objects.requireNonNullElseGet(
                model.of(result.cursor().generation()),
                () -> model.created(
                        request.stream.kind,
                        new StreamId(result.stream(), result.cursor().generation())));
        for (int i = 0; i < request.events.size(); i++) {
            stream.place(request.events.get(i), ids.get(i));
        }
        stream.activeMs =
                Math.max(stream.activeMs, Math.min(request.sentMs, ids.get(0).ms()));
        if (result.finished()) {
            stream.finish = ids.get(ids.size() - 1);
        }
        if (result.ack().equals("archived") && stream.kind.members() > 1) {
            request.events.forEach(event -> event.isCopied = true);
        } else if (result.ack().equals("archived")) {
            model.archived(stream, Collections.max(ids));
        }
    }

    private void refused(Request request, Problem problem) {
        History stream = request.stream;
        stream.hadRefusal |= problem.kind() == Problem.Kind.UNAVAILABLE;
        if (problem.detail().startsWith("the live log refused")
                && Problem.Stored.NO.text().equals(problem.fields().get("stored"))) {
            stream.refusedMs = world.time.elapsedMs();
        }
        // A first append needs the tier if appends don't wait for Redis's replica.
        boolean isFirstAtRisk = stream.events.isEmpty() && !site.plan.hasReplica();
        world.check(
                model.hasLostData() || isFirstAtRisk || !problem.detail().contains("hasn't got the archive"),
                "an append to %s needs the tier",
                stream.id);
        world.check(
                !Set.of(Problem.Kind.SEQ_GAP, Problem.Kind.BODY_CHANGED).contains(problem.kind())
                        || stream.mayHaveGap
                        || stream.mayBeGone,
                "%s has forgotten a producer: %s",
                stream.id,
                problem.detail());
        if (!request.isOnce()
                && Problem.Stored.NO.text().equals(problem.fields().get("stored"))) {
            for (History.Sent event : request.events) {
                world.check(event.id == null, "%s has the refused event %d", stream.id, event.number);
                event.isRefused = true;
            }
        }
    }
}
