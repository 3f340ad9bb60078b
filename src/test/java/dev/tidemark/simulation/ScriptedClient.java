package dev.tidemark.simulation;

import dev.tidemark.archive.Trees;
import dev.tidemark.backend.Backend;
import dev.tidemark.event.Event;
import dev.tidemark.event.ExpectedEnd;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.AppendRequest;
import dev.tidemark.ingest.AppendResult;
import dev.tidemark.ingest.BodyMemory;
import dev.tidemark.ingest.BodyOptions;
import dev.tidemark.ingest.LifeOptions;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.ingest.Sender;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.View;
import dev.tidemark.shard.ShardMetrics;
import dev.tidemark.simulation.machine.World;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A client and operator that names its own streams and events, and waits for each response. */
class ScriptedClient {

    /** A complete read. */
    record Read(NavigableMap<Position, String> byId, List<Gap> gaps) {
        List<String> events() {
            return List.copyOf(byId.values());
        }
    }

    final World world;
    final Site site;
    /** Chooses the stripe of appends. */
    String connection = "script";
    /** The time that appends claim for their events, in Unix milliseconds; 0 for none. */
    long eventTimeMs;

    ScriptedClient(World world, Site site) {
        this.world = world;
        this.site = site;
    }

    void start() throws IOException {
        String refusal = site.tryStart();
        world.check(refusal.isEmpty(), "the start is refused: %s", refusal);
    }

    void stop() throws IOException {
        site.stop(false);
    }

    /** The data directory while no server runs. */
    Path directory() {
        return site.owner.machine.remains();
    }

    /** Starts on an empty directory and an empty Redis. */
    void startFromTier() throws IOException {
        Trees.delete(directory());
        world.redis.restore(new FakeLiveLog().image());
        start();
    }

    ShardMetrics figures() {
        return site.owner.shard().metrics();
    }

    /** @throws Problem if the request is refused */
    <T> T call(Function<Backend, Future<T>> request) {
        Future<T> response = site.owner.send(request);
        if (!site.owner.await("a request", response)) {
            throw response.cause() instanceof Problem problem ? problem : new IllegalStateException(response.cause());
        }
        return response.result();
    }

    void create(String stream, Map<String, Object> with) {
        call(backend -> backend.ingest().put(new StreamName(stream), with));
    }

    void delete(String stream) {
        call(backend -> backend.ingest().delete(new StreamName(stream)));
    }

    /** Appends a JSON object, or else a string. Creates the stream if needed, with a short live log. */
    Position append(String stream, String event) {
        return appendAll(stream, List.of(event), ProducerHeaders.NONE).get(0);
    }

    /** The event is its own idempotency key. */
    Position appendOnce(String stream, String event) {
        return appendAll(stream, List.of(event), new ProducerHeaders(null, null, null, event))
                .get(0);
    }

    /** Appends a string if the stream ends at a position. */
    Position appendAfter(String stream, Position end, String event) {
        ExpectedEnd expected = new ExpectedEnd(null, end);
        return call(appending(
                        stream,
                        "application/json",
                        '"' + event + '"',
                        ProducerHeaders.NONE,
                        AppendRequest.WHOLE,
                        expected))
                .ids()
                .get(0)
                .position();
    }

    List<Position> appendAll(String stream, List<String> events, ProducerHeaders producer) {
        if (!has(stream)) {
            create(stream, Map.of("live_max_age", "1s"));
        }
        String lines = events.stream()
                .map(event -> event.startsWith("{") ? event : '"' + event + '"')
                .collect(Collectors.joining("\n"));
        return call(appending(stream, "application/x-ndjson", lines, producer)).ids().stream()
                .map(EventId::position)
                .toList();
    }

    Function<Backend, Future<AppendResult>> appending(
            String stream, String type, String body, ProducerHeaders producer) {
        return appending(stream, type, body, producer, AppendRequest.WHOLE);
    }

    Function<Backend, Future<AppendResult>> appending(
            String stream, String type, String body, ProducerHeaders producer, int member) {
        return appending(stream, type, body, producer, member, null);
    }

    Function<Backend, Future<AppendResult>> appending(
            String stream, String type, String body, ProducerHeaders producer, int member, ExpectedEnd expected) {
        return backend -> backend.ingest()
                .append(new AppendRequest(
                        new StreamName(stream),
                        type,
                        null,
                        eventTimeMs == 0
                                ? null
                                : Instant.ofEpochMilli(eventTimeMs).toString(),
                        Buffer.buffer(body),
                        new BodyMemory(1 << 30, world.time).share(() -> {}),
                        true,
                        producer,
                        expected,
                        connection,
                        false,
                        true,
                        Sender.UNNAMED,
                        BodyOptions.NONE,
                        member,
                        new LifeOptions(null, Map.of()),
                        backend.many()::store));
    }

    /** Null if there is no such stream. Doesn't count as a use. */
    KeeperStream kept(String stream) {
        return (KeeperStream) site.find(new StreamName(stream));
    }

    boolean has(String stream) {
        return kept(stream) != null;
    }

    void fold(String stream) {
        call(backend -> backend.folds().foldNow(new StreamName(stream)));
    }

    /** Appends each event, and folds it. */
    void archive(String stream, String... events) {
        for (String event : events) {
            append(stream, event);
            fold(stream);
        }
    }

    /** @throws Problem if the read is refused, or isn't complete */
    Read read(String stream) {
        return read(stream, false);
    }

    Read read(String stream, boolean descending) {
        return read(stream, new ReadRequest(null, null, null, null, Long.MAX_VALUE, descending, View.LIVE, true));
    }

    Read read(String stream, ReadRequest request) {
        Read read = new Read(new TreeMap<>(), new ArrayList<>());
        return call(backend -> backend.reads()
                .scan(new StreamName(stream), request)
                .compose(scan -> pull(scan, request.descending(), read)));
    }

    private Future<Read> pull(Reads.Scan scan, boolean descending, Read read) {
        return scan.next(1_000, 1 << 16).compose(page -> {
            if (!page.complete()) {
                throw new Problem(Problem.Kind.UNAVAILABLE, "the read isn't complete");
            }
            // A descending page rises too, and ends below the one before.
            Position above = descending ? read.byId.ceilingKey(Position.ZERO) : null;
            for (Slice slice : page.events()) {
                for (int i = slice.from(); i < slice.to(); i++) {
                    Event event = slice.chunk().event(i);
                    world.check(
                            Objects.equals(read.byId.ceilingKey(event.id()), above)
                                    && !event.id().equals(above),
                            "%s is repeated or out of order",
                            event.id());
                    read.byId.put(event.id(), new String(event.payload(), StandardCharsets.UTF_8).replace("\"", ""));
                }
            }
            read.gaps.addAll(page.gaps());
            return page.end() ? Future.succeededFuture(read) : pull(scan, descending, read);
        });
    }

    /** The payloads as {@link #append} takes them. */
    static List<String> texts(List<Slice> events) {
        return events.stream()
                .flatMap(slice -> IntStream.range(slice.from(), slice.to()).mapToObj(slice.chunk()::event))
                .map(event -> new String(event.payload(), StandardCharsets.UTF_8).replace("\"", ""))
                .toList();
    }

    void assertWhole(String stream, String... events) {
        assertWhole(stream, List.of(events));
    }

    void assertWhole(String stream, List<String> events) {
        Read read = read(stream);
        world.check(
                read.events().equals(events) && read.gaps.isEmpty(),
                "%s has the gaps %s and %d of %d events: %.300s",
                stream,
                read.gaps,
                read.byId.size(),
                events.size(),
                read.events());
        assertAuditAddsUp(stream);
    }

    /** Checks that an event lies in a gap, and that the others are there. */
    void assertLacks(String stream, Position lost, String... others) {
        Read read = read(stream);
        world.check(
                History.liesIn(read.gaps, lost) && read.events().equals(List.of(others)),
                "%s has lost %s, and gives %s",
                stream,
                lost,
                read);
    }

    void assertAuditAddsUp(String stream) {
        var audit = call(backend -> backend.reads().audit(new StreamName(stream)));
        world.check(audit.mismatches() == 0, "the audit finds %s", audit);
    }
}
