package dev.tidemark.ingest;

import dev.tidemark.event.ExpectedEnd;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.ProducerRequest;
import dev.tidemark.event.WriterOrder;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.stream.Appends;
import dev.tidemark.stream.BareStream;
import dev.tidemark.stream.BareStreams;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.StripeSnapshot;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Streams in a map and appends in lists; one thread. */
final class FakeKeeper implements BareStreams, Appends {
    private final Map<StreamName, Stream> streams = new TreeMap<>();
    private long generations;
    private long minted;
    boolean autoCreate = true;

    @Nullable
    Problem failure;

    /** Whether the stream is being deleted when the next append gets to it. */
    boolean deletedMeanwhile;

    /** What made the last append exactly-once. */
    @Nullable
    ProducerRequest lastRequest;

    /** What was appended to a stream, in order. */
    List<NewEvent> stored(String name) {
        Stream stream = streams.get(new StreamName(name));
        return stream == null ? List.of() : stream.events;
    }

    @Override
    public Future<Appended> append(
            LiveStream stream,
            int stripe,
            List<NewEvent> events,
            @Nullable ProducerRequest request,
            @Nullable ExpectedEnd expectedEnd,
            WriterOrder order) {
        lastRequest = request;
        if (failure != null) {
            return Future.failedFuture(failure);
        }
        if (deletedMeanwhile) {
            deletedMeanwhile = false;
            streams.remove(stream.name());
            return Future.failedFuture(Problem.noStream(stream.name()));
        }
        if (stripe != 0) {
            throw new IllegalArgumentException("stripe " + stripe);
        }
        List<Position> ids = new ArrayList<>();
        for (NewEvent event : events) {
            EventId own = event.importId();
            ids.add(own == null ? new Position(EventId.EPOCH_MS + ++minted, 0) : own.position());
        }
        ((Stream) stream).events.addAll(events);
        return Future.succeededFuture(new Appended(ids, ids.get(ids.size() - 1)));
    }

    @Override
    public @Nullable LiveStream find(StreamName name) {
        return streams.get(name);
    }

    List<LiveStream> all() {
        return List.copyOf(streams.values());
    }

    @Override
    public List<LiveStream> list(List<String> prefixes, String after, int limit) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Future<LiveStream> findOrCreate(StreamName name) {
        if (!autoCreate && !streams.containsKey(name)) {
            return Future.failedFuture(Problem.notFound("streams.auto_create is off"));
        }
        return put(name, new EnumMap<>(Setting.class)).map(Created::stream);
    }

    @Override
    public Future<Created> put(StreamName name, Map<Setting, ?> changes) {
        Stream present = streams.get(name);
        Stream stream = present == null ? new Stream(new StreamId(name, new Generation(++generations))) : present;
        Map<Setting, Object> values = new EnumMap<>(Setting.class);
        changes.forEach((setting, value) -> values.put(setting, value == null ? setting.defaultValue() : value));
        try {
            StreamSettings next = stream.settings.with(values);
            if (present != null) {
                present.settings.checkChange(next);
            }
            stream.settings = next;
        } catch (Problem e) {
            return Future.failedFuture(e);
        } catch (IllegalArgumentException e) {
            return Future.failedFuture(Problem.badRequest(String.valueOf(e.getMessage())));
        }
        streams.put(name, stream);
        return Future.succeededFuture(new Created(stream, present == null));
    }

    @Override
    public Future<String> delete(StreamName name) {
        return streams.remove(name) == null ? Future.failedFuture(Problem.noStream(name)) : Future.succeededFuture("");
    }

    private static final class Stream implements BareStream {
        private final StreamId id;
        private final List<NewEvent> events = new ArrayList<>();
        private StreamSettings settings = StreamSettings.DEFAULT;

        Stream(StreamId id) {
            this.id = id;
        }

        @Override
        public StreamId id() {
            return id;
        }

        @Override
        public StreamSettings settings() {
            return settings;
        }

        @Override
        public long createdMs() {
            return EventId.EPOCH_MS;
        }

        @Override
        public int stripes() {
            return 1;
        }

        @Override
        public StripeSnapshot snapshot(int stripe) {
            throw new AssertionError("writing needs nothing of the read side");
        }

        @Override
        public Future<Void> open() {
            throw new AssertionError("the keeper opens a stream when it is appended to");
        }

        @Override
        public boolean liveLogReachable() {
            return true;
        }

        @Override
        public boolean isDeleted() {
            return false;
        }

        @Override
        public Runnable follow(Runnable onAdvance) {
            throw new AssertionError("writing needs nothing of the read side");
        }
    }
}
