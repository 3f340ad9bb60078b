package dev.tidemark.server;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.PositionRange;
import dev.tidemark.read.ReadLimits;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.Reads;
import dev.tidemark.stream.Streams;
import dev.tidemark.support.client.PlainRedis;
import io.vertx.core.Future;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Tidemark's reads without the entries that were removed from Redis. Tidemark keeps these on purpose, but Redis's own tests look whether
 * they are gone. Everything else comes from Tidemark: order, ids, fields, ranges.
 */
final class StillInRedis {
    private static final String IDS = "local ids = {} for i, entry in ipairs(redis.call('XRANGE', KEYS[1], '-', '+'))"
            + " do ids[i] = entry[1] end return ids";

    /** Used by the event loops of the port. */
    private final PlainRedis redis;

    private final Reads all;

    StillInRedis(PlainRedis redis, Reads all) {
        this.redis = redis;
        this.all = all;
    }

    private synchronized Set<String> ids(StreamName name) {
        return exists(name) ? Set.copyOf(redis.texts("EVAL", IDS, "1", name.value())) : Set.of();
    }

    private synchronized boolean exists(StreamName name) {
        return redis.text("TYPE", name.value()).equals("stream");
    }

    /** The streams whose keys are there. */
    Streams streams(Streams streams) {
        return replace(
                Streams.class,
                streams,
                (method, arguments) -> Set.of("find", "lookUp").contains(method) && !exists((StreamName) arguments[0])
                        ? Future.succeededFuture()
                        : null);
    }

    /** The reads that the port for Redis clients uses. */
    Reads reads() {
        return replace(Reads.class, all, (method, arguments) -> switch (method) {
            case "length" -> page((StreamName) arguments[0], null).map(page -> (long) Slice.count(page.events()));
            case "scan" -> Future.succeededFuture(scan((StreamName) arguments[0], (PositionRange) arguments[1]));
            default -> null;
        });
    }

    private interface Replacement {
        /** Null for the answer of the original; a future of null for null. */
        @Nullable
        Future<?> answer(String method, Object[] arguments);
    }

    private static <T> T replace(Class<T> type, T original, Replacement replacement) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> {
            Future<?> answer = replacement.answer(method.getName(), args);
            if (answer == null) {
                return call(method, original, args);
            }
            return method.getReturnType() == Future.class ? answer : answer.result();
        }));
    }

    private static @Nullable Object call(Method method, Object target, Object[] arguments) throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException thrown) {
            throw thrown.getCause();
        }
    }

    // ---- reading

    private Reads.Scan scan(StreamName name, PositionRange range) {
        return new Reads.Scan() {

            @Override
            public Future<ReadPage> next(int eventsMax, long bytesMax) {
                return page(name, range);
            }
        };
    }

    /** The whole answer as one page. */
    private Future<ReadPage> page(StreamName name, @Nullable PositionRange range) {
        Set<String> ids = ids(name);
        PositionRange whole = range == null
                ? new PositionRange(Position.ZERO, Position.MAX, Long.MAX_VALUE, false)
                : new PositionRange(range.after(), range.through(), Long.MAX_VALUE, range.descending());
        long limit = range == null ? Long.MAX_VALUE : range.limit();
        return all.scan(name, whole).compose(scan -> next(scan, whole.descending(), limit, ids, new ArrayList<>()));
    }

    private static Future<ReadPage> next(
            Reads.Scan scan, boolean descending, long limit, Set<String> ids, List<Slice> kept) {
        return scan.next(ReadLimits.DEFAULT.pageEvents(), ReadLimits.DEFAULT.pageBytes())
                .compose(page -> {
                    List<Slice> events = page.events().stream()
                            .flatMap(slice -> one(slice).stream())
                            .filter(event -> ids.contains(event.first().entryId()))
                            .collect(Collectors.toList());
                    kept.addAll(descending ? 0 : kept.size(), events);
                    if (!page.end() && kept.size() < limit) {
                        return next(scan, descending, limit, ids, kept);
                    }
                    int count = (int) Math.min(limit, kept.size());
                    List<Slice> wanted =
                            descending ? kept.subList(kept.size() - count, kept.size()) : kept.subList(0, count);
                    List<Gap> none = List.of();
                    Cursor cursor = page.cursor();
                    return Future.succeededFuture(new ReadPage(wanted, none, cursor, true, true, page.complete()));
                });
    }

    private static List<Slice> one(Slice slice) {
        List<Slice> events = new ArrayList<>(slice.count());
        for (int i = slice.from(); i < slice.to(); i++) {
            events.add(new Slice(slice.chunk(), i, i + 1));
        }
        return events;
    }
}
