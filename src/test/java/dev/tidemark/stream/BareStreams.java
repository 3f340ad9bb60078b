package dev.tidemark.stream;

import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.Units;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The parts of {@link Streams} that most fakes don't need. */
public interface BareStreams extends Streams {
    @Override
    default long count(List<String> prefixes) {
        return list(prefixes, "", Integer.MAX_VALUE).size();
    }

    @Override
    default List<LiveStream> list(List<String> prefixes, String after, Predicate<String> wanted, int limit) {
        return list(prefixes, after, Integer.MAX_VALUE).stream()
                .filter(stream -> wanted.test(stream.name().value()))
                .limit(limit)
                .toList();
    }

    @Override
    default List<String> names(List<String> prefixes, String after, int limit) {
        return list(prefixes, after, limit).stream()
                .map(stream -> stream.name().value())
                .toList();
    }

    @Override
    default @Nullable Future<Void> prepare(LiveStream stream, List<NewEvent> events) {
        return null;
    }

    @Override
    default Future<Void> release(LiveStream stream, Position entry) {
        return Future.failedFuture(new Problem(Problem.Kind.NOT_IMPLEMENTED, "streams can't be adopted here"));
    }

    @Override
    default Future<Void> renew(LiveStream stream) {
        return Future.succeededFuture();
    }

    @Override
    default Future<Created> adopt(StreamName name, Adoption adoption, Map<Setting, ?> changes) {
        return Future.failedFuture(new Problem(Problem.Kind.NOT_IMPLEMENTED, "streams can't be adopted here"));
    }

    @Override
    default Future<@Nullable LiveStream> use(StreamName name) {
        return lookUp(name);
    }

    @Override
    default Future<Boolean> expire(StreamName name, Expiry expiry) {
        return Future.failedFuture(new Problem(Problem.Kind.NOT_IMPLEMENTED, "streams don't expire here"));
    }

    @Override
    default List<String> collectionsOf(LiveStream source) {
        return List.of();
    }

    @Override
    default Future<@Nullable LiveStream> lookUp(StreamName name) {
        return Future.<@Nullable LiveStream>succeededFuture(find(name));
    }

    @Override
    default Future<LiveStream> findOrCreate(StreamName name, Map<Setting, ?> lifetimes) {
        return findOrCreate(name);
    }

    @Override
    default Future<Created> createIfAbsent(StreamName name, Map<Setting, ?> settings, boolean byManager) {
        return Future.failedFuture(new Problem(Problem.Kind.NOT_IMPLEMENTED, "streams can't be created here"));
    }

    @Override
    default @Nullable Problem ownershipRefusal() {
        return null;
    }

    @Override
    default Future<Void> beginSequence(LiveStream stream) {
        return Future.failedFuture(new Problem(Problem.Kind.NOT_IMPLEMENTED, "streams have no sequence here"));
    }

    @Override
    default Future<Void> listBlanks(LiveStream stream, List<Position> blanks) {
        return Future.succeededFuture();
    }

    @Override
    default Future<Long> expiresInMs(StreamName name) {
        return find(name) == null ? Future.failedFuture(Problem.noStream(name)) : Future.succeededFuture(Units.NONE);
    }

    @Override
    default @Nullable Future<Collected> collected(StreamName name, long waitMs) {
        return null;
    }

    @Override
    default Map<String, Object> adopted(LiveStream stream) {
        return Map.of();
    }

    @Override
    default Position replacedThrough(LiveStream stream) {
        return Position.ZERO;
    }

    @Override
    default Future<Map<String, Object>> queryAdopted(LiveStream stream) {
        return Future.succeededFuture(adopted(stream));
    }

    @Override
    default void keepEndOfDeleted(StreamName name, Cursor end) {}

    @Override
    default @Nullable Cursor endOfDeleted(StreamName name) {
        return null;
    }
}
