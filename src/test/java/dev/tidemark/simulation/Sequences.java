package dev.tidemark.simulation;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.AppendResult;
import dev.tidemark.ingest.BodyMemory;
import dev.tidemark.ingest.DurableRequest;
import dev.tidemark.ingest.DurableWrites;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.ingest.Sender;
import dev.tidemark.simulation.machine.World;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.util.HashMap;
import java.util.Map;

/** The clients of the Durable Streams protocol: writers with a {@code Stream-Seq}, and readers that renew a lifetime. */
final class Sequences {
    private final World world;
    private final Site site;
    private final Model model;
    private final BodyMemory bodies;

    /** The acknowledged event with the highest sequence of each stream. An event's number is its sequence. */
    private final Map<History, History.Sent> highest = new HashMap<>();

    private final Map<History, Long> highestSent = new HashMap<>();

    Sequences(World world, Site site, Model model) {
        this.world = world;
        this.site = site;
        this.model = model;
        bodies = new BodyMemory(Long.MAX_VALUE / 4, world.time);
    }

    /** Appends an event with a sequence above all others. */
    void append(History stream, History.Sent event) {
        highestSent.put(stream, event.number);
        send(stream, event, event.number)
                .onSuccess(
                        stored -> highest.merge(stream, event, (one, other) -> one.number > other.number ? one : other))
                .onFailure(failure -> world.check(
                        !isConflict(failure) || highestSent.get(stream) > event.number,
                        "%s refuses the highest sequence: %s",
                        stream.id,
                        failure.getMessage()));
    }

    boolean has(History stream) {
        return highest.containsKey(stream);
    }

    /** Sends an event with the sequence of an acknowledged one. */
    void appendStale(History stream, History.Sent event) {
        History.Sent before = highest.get(stream);
        send(stream, event, before.number)
                .onSuccess(stored ->
                        world.check(before.mayBeLost, "%s has forgotten the sequence %d", stream.id, before.number))
                .onFailure(failure -> {
                    if (isConflict(failure)) {
                        world.count("stale sequences");
                        event.isRefused = true;
                    }
                });
    }

    private static boolean isConflict(Throwable failure) {
        return failure instanceof Problem problem && problem.detail().startsWith("Stream-Seq");
    }

    private Future<AppendResult> send(History stream, History.Sent event, long sequence) {
        StreamName name = stream.kind.stream;
        DurableRequest request = new DurableRequest(
                name,
                ContentType.JSON,
                null,
                Buffer.buffer(event.payload),
                bodies.share(() -> {}),
                false,
                Sender.UNNAMED,
                "client#0");
        long sentMs = site.owner.machine.clock().wallMs();
        return site.send(name, "append " + event.number + " to " + stream.id + " in sequence " + sequence, backend -> {
                    DurableWrites writes = backend.ingest().durable(name);
                    return find(writes, stream)
                            .compose(found ->
                                    writes.append(found, request, ProducerHeaders.NONE, "%012d".formatted(sequence)));
                })
                .onSuccess(stored -> {
                    Position id = stored.ids().get(0).position();
                    stream.place(event, id);
                    stream.activeMs = Math.max(stream.activeMs, Math.min(sentMs, id.ms()));
                });
    }

    private static Future<LiveStream> find(DurableWrites writes, History stream) {
        return writes.find(stream.kind.stream)
                .compose(found -> found.id().equals(stream.id)
                        ? Future.succeededFuture(found)
                        : Future.failedFuture(Problem.noStream(stream.kind.stream)));
    }

    /** A read's renewal. The stream must then last for a whole lifetime. */
    void renew(History stream) {
        long sentMs = site.owner.machine.clock().wallMs();
        long losses = model.losses();
        site.send(
                        stream.kind.stream,
                        "renew " + stream.id,
                        backend -> find(backend.ingest().durable(stream.kind.stream), stream)
                                .compose(site.shard(site.shardOf(stream.kind.stream, 0))
                                        .streams()::renew))
                .onSuccess(renewed -> {
                    world.count("renewals");
                    if (losses == model.losses()) {
                        stream.activeMs = Math.max(stream.activeMs, sentMs);
                    }
                });
    }
}
