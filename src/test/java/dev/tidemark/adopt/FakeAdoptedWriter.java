package dev.tidemark.adopt;

import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.keeper.FixedStream;
import dev.tidemark.stream.AdoptedKeyState;
import dev.tidemark.stream.AdoptedWriter;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.Loss;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** Takes entries into lists, and checks the order. Any thread. */
final class FakeAdoptedWriter implements AdoptedWriter, History {
    /** The streams in the order in which they were made, past generations included. */
    final List<LiveStream> streams = new CopyOnWriteArrayList<>();

    private final Map<StreamId, List<Entry>> events = new ConcurrentHashMap<>();
    /** What was told of losses: their numbers of entries, or -1. */
    final List<Long> losses = new CopyOnWriteArrayList<>();

    private final Map<StreamId, Position> archived = new ConcurrentHashMap<>();
    int foldsAsked;
    /** Number of the next calls that fail. */
    volatile int failures;

    private Map<Setting, Long> settings = Map.of();

    LiveStream create(String name, Map<Setting, Long> chosen) {
        settings = chosen;
        StreamId id = new StreamId(new StreamName(name), new Generation(Long.MIN_VALUE + streams.size()));
        LiveStream stream = new FixedStream(id, chosen);
        events.put(id, new CopyOnWriteArrayList<>());
        streams.add(stream);
        return stream;
    }

    List<Entry> events(LiveStream stream) {
        return events.get(stream.id());
    }

    /** The payloads in their order. */
    List<String> texts(LiveStream stream) {
        return events(stream).stream()
                .map(event -> new String(event.payload(), StandardCharsets.UTF_8))
                .toList();
    }

    void fold(LiveStream stream, Adopter adopter) {
        List<Entry> all = events(stream);
        if (!all.isEmpty()) {
            Position watermark = all.get(all.size() - 1).id();
            archived.put(stream.id(), watermark);
            adopter.archived(stream, watermark);
        }
    }

    @Override
    public Future<Opened> open(LiveStream stream) {
        List<Entry> all = events(stream);
        Entry newest = all.isEmpty() ? null : all.get(all.size() - 1);
        Position reached = newest == null ? Position.ZERO : newest.id();
        return Future.succeededFuture(new Opened(newest, reached, reached, true, false, false, null));
    }

    @Override
    public Future<Void> foldAll(LiveStream stream) {
        foldSoon(stream);
        return Future.succeededFuture();
    }

    /** No other process follows. */
    @Override
    public Future<Void> storeKeyState(LiveStream stream, AdoptedKeyState note) {
        return Future.succeededFuture();
    }

    @Override
    public Future<Long> write(LiveStream stream, List<Entry> entries, List<Loss> lost) {
        if (failures > 0) {
            failures--;
            return Future.failedFuture("memory is full");
        }
        List<Entry> all = events(stream);
        Entry before = all.isEmpty() ? new Entry(Position.ZERO, 0, new byte[0]) : all.get(all.size() - 1);
        lost.forEach(
                loss -> losses.add(loss.ordinals().isCounted() ? loss.ordinals().count() : -1));
        for (Entry entry : entries) {
            if (!entry.id().isAfter(before.id()) || entry.ordinal() <= before.ordinal()) {
                throw new AssertionError(entry + " comes after " + before);
            }
            before = entry;
        }
        all.addAll(entries);
        Position watermark = archived.getOrDefault(stream.id(), Position.ZERO);
        return Future.succeededFuture(all.stream()
                .filter(entry -> entry.id().isAfter(watermark))
                .mapToLong(entry -> entry.payload().length)
                .sum());
    }

    /** Nothing is copied. */
    @Override
    public Future<Void> recordEnds(LiveStream stream, long began, Position lostThrough) {
        return Future.succeededFuture();
    }

    @Override
    public void foldSoon(LiveStream stream) {
        foldsAsked++;
    }

    @Override
    public Future<LiveStream> startAnew(LiveStream stream) {
        return Future.succeededFuture(create(stream.name().value(), settings));
    }

    @Override
    public Future<Boolean> has(LiveStream stream, Position id, byte[] payload) {
        return Future.succeededFuture(events(stream).stream()
                .anyMatch(entry -> entry.id().equals(id) && Arrays.equals(entry.payload(), payload)));
    }
}
