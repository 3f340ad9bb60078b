package dev.tidemark.http;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.ingest.AppendRequest;
import dev.tidemark.ingest.AppendResult;
import dev.tidemark.ingest.DurableWrites;
import dev.tidemark.ingest.Ingest;
import dev.tidemark.ingest.Part;
import dev.tidemark.ingest.ReadyEvents;
import dev.tidemark.ingest.StreamInfo;
import dev.tidemark.stream.Expiry;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Keeps what is appended, one event a request, and answers as the test wants. */
final class FakeIngest implements Ingest {
    final List<AppendRequest> requests = new CopyOnWriteArrayList<>();
    final FakeReads reads;
    /** The answer; null for the usual one. */
    volatile @Nullable Function<AppendRequest, Future<AppendResult>> answer;

    /** The failures of the parts of a request for many streams. */
    volatile Map<String, Throwable> failingStreams = Map.of();

    volatile Map<String, @Nullable Object> lastSettings = Map.of();

    /** Serves the Durable Streams protocol; null if that finds no stream. */
    volatile @Nullable DurableWrites durable;

    FakeIngest(FakeReads reads) {
        this.reads = reads;
    }

    @Override
    public Future<AppendResult> append(AppendRequest request) {
        requests.add(request);
        var other = answer;
        if (other != null) {
            return other.apply(request);
        }
        if (request.body().length() == 0) {
            return Future.failedFuture(new Problem(Problem.Kind.BAD_BODY, "the body is empty"));
        }
        FakeStream stream = reads.stream(request.name().value());
        stream.add("application/json", request.body().getBytes());
        return Future.succeededFuture(stored(stream, 1, false, "live", true));
    }

    @Override
    public Future<AppendResult> storePart(Part part) {
        if (failingStreams.containsKey(part.stream().value())) {
            return Future.failedFuture(failingStreams.get(part.stream().value()));
        }
        FakeStream stream = reads.stream(part.stream().value());
        part.events().forEach(event -> stream.add(event.type(), event.payload()));
        return Future.succeededFuture(stored(stream, part.events().size(), false, "live", true));
    }

    /** The result of having stored the last {@code count} events. */
    static AppendResult stored(FakeStream stream, int count, boolean duplicate, String ack, boolean complete) {
        List<EventId> ids = new ArrayList<>();
        for (int i = stream.count() - count; i < stream.count(); i++) {
            ids.add(EventId.of(FakeStream.position(i)));
        }
        return new AppendResult(
                stream.id.name(), ids, ids.size(), stream.end(), duplicate, ack, complete, null, false, null);
    }

    @Override
    public List<StreamInfo> streams(List<String> prefixes, String after, int limit) {
        return new TreeMap<>(reads.streams)
                .values().stream()
                        .filter(s -> s.id.name().value().compareTo(after) > 0)
                        .filter(s -> prefixes.stream().anyMatch(s.id.name().value()::startsWith))
                        .limit(limit)
                        .map(FakeIngest::info)
                        .toList();
    }

    private static StreamInfo info(FakeStream stream) {
        return new StreamInfo(stream.id, StreamSettings.DEFAULT, 1_764_440_000_000L, Map.of());
    }

    @Override
    public StreamInfo stream(StreamName name) {
        FakeStream stream = reads.streams.get(name.value());
        if (stream == null) {
            throw Problem.noStream(name);
        }
        return info(stream);
    }

    @Override
    public Future<Put> put(StreamName name, Map<String, @Nullable Object> settings) {
        lastSettings = settings;
        for (String key : settings.keySet()) {
            if (Setting.byKey(key) == null) {
                return Future.failedFuture(Problem.badRequest("unknown setting '" + key + "'"));
            }
        }
        boolean created = !reads.streams.containsKey(name.value());
        return Future.succeededFuture(new Put(info(reads.stream(name.value())), created));
    }

    @Override
    public Future<String> delete(StreamName name) {
        return reads.streams.remove(name.value()) == null
                ? Future.failedFuture(Problem.noStream(name))
                : Future.succeededFuture("");
    }

    @Override
    public Future<Void> importGap(StreamName name, Position from, Position to) {
        return Future.failedFuture(Problem.noStream(name));
    }

    @Override
    public Future<Void> release(StreamName name, String entry) {
        return Future.failedFuture(Problem.notFound("no entry is held"));
    }

    @Override
    public Future<List<Position>> store(ReadyEvents events) {
        throw new UnsupportedOperationException("no route stores ready events");
    }

    @Override
    public Future<Void> create(StreamName name) {
        throw new UnsupportedOperationException("no route creates a stream without settings");
    }

    @Override
    public Future<Boolean> expire(StreamName name, Expiry expiry) {
        throw new UnsupportedOperationException("routes set lifetimes as settings");
    }

    /** Knows no stream by that protocol, whose routes are tested with a real shard. A damaged request can still reach them. */
    @Override
    public DurableWrites durable(StreamName name) {
        DurableWrites served = durable;
        if (served == null) {
            throw Problem.noStream(name);
        }
        return served;
    }
}
