package dev.tidemark.ingest;

import dev.tidemark.event.EventKey;
import dev.tidemark.event.Finish;
import dev.tidemark.event.Limits;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.Producer;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Stores events with keys in a spread stream. Each key belongs to one member, which alone knows it. So the events are
 * split among the members, and their results are joined. The members store or refuse independently.
 */
public final class KeyedSpreading {
    /** The events for one call, and their indexes in the whole. */
    private static final class Piece {
        final List<NewEvent> events = new ArrayList<>();
        final List<Integer> indexes = new ArrayList<>();
        long bytes;

        @Nullable
        AppendResult result;
    }

    private KeyedSpreading() {}

    /** @param store stores a part in the member that it names */
    public static Future<AppendResult> store(Part whole, int members, Function<Part, Future<AppendResult>> store) {
        if (Finish.ends(whole.events())) {
            // Any member refuses a finish.
            return store.apply(whole.forMember(0, whole.events()));
        }
        List<Piece> pieces = new ArrayList<>();
        List<Future<?>> stored = new ArrayList<>();
        split(whole, members).forEach((member, its) -> {
            Future<?> before = Future.succeededFuture();
            for (Piece piece : its) {
                pieces.add(piece);
                before = before.compose(done -> store.apply(whole.forMember(member, piece.events)))
                        .map(result -> piece.result = result);
            }
            stored.add(before);
        });
        return Future.join(stored).transform(ended -> {
            Throwable failure = ended.cause();
            if (failure == null) {
                return Future.succeededFuture(join(whole, pieces));
            }
            if (pieces.size() == 1 || !(failure instanceof Problem problem)) {
                return Future.failedFuture(failure);
            }
            // "Not found" would tell the caller that nothing is stored.
            return Future.failedFuture(
                    Problem.isNotFound(problem) && pieces.stream().anyMatch(piece -> piece.result != null)
                            ? Problem.unavailable(
                                    Problem.Stored.UNKNOWN,
                                    "a member of stream '" + whole.stream() + "' is just being created or deleted")
                            : problem.with("stored", Problem.Stored.UNKNOWN.text()));
        });
    }

    /** The pieces of each member, in their order. Each fits a call between nodes. */
    private static Map<Integer, List<Piece>> split(Part whole, int members) {
        Map<Integer, List<Piece>> byMember = new TreeMap<>();
        for (int i = 0; i < whole.events().size(); i++) {
            NewEvent event = whole.events().get(i);
            EventKey key = event.key();
            int member = StreamWriter.stripeOf(
                    key == null ? null : Producer.idempotencyKey(key.text()), whole.connection(), members);
            List<Piece> pieces = byMember.computeIfAbsent(member, first -> new ArrayList<>());
            long bytes = ManyAppends.heapBytes(event);
            if (pieces.isEmpty() || pieces.get(pieces.size() - 1).bytes + bytes > Limits.PART_BYTES_MAX) {
                pieces.add(new Piece());
            }
            Piece piece = pieces.get(pieces.size() - 1);
            piece.events.add(event);
            piece.indexes.add(i);
            piece.bytes += bytes;
        }
        return byMember;
    }

    private static AppendResult join(Part whole, List<Piece> pieces) {
        EventId[] ids = new EventId[whole.events().size()];
        List<Integer> skipped = new ArrayList<>();
        List<AppendResult> results = new ArrayList<>();
        for (Piece piece : pieces) {
            AppendResult result = Objects.requireNonNull(piece.result);
            results.add(result);
            for (int i = 0; i < piece.indexes.size(); i++) {
                ids[piece.indexes.get(i)] = result.ids().get(i);
            }
            Objects.requireNonNull(result.skipped()).forEach(index -> skipped.add(piece.indexes.get(index)));
        }
        Collections.sort(skipped);
        boolean complete = results.stream().allMatch(AppendResult::complete);
        return new AppendResult(
                whole.stream(),
                List.of(ids),
                ids.length - skipped.size(),
                results.stream()
                        .map(AppendResult::cursor)
                        .reduce(KeyedSpreading::afterBoth)
                        .orElseThrow(),
                skipped.size() == ids.length,
                complete ? results.get(0).ack() : "live",
                complete,
                results.stream()
                        .map(AppendResult::hint)
                        .filter(Objects::nonNull)
                        .findFirst()
                        .orElse(null),
                /* finished= */ false,
                skipped);
    }

    private static Cursor afterBoth(Cursor one, Cursor other) {
        int members = Math.max(one.floors().size(), other.floors().size());
        return new Cursor(
                one.generation(),
                Position.min(one.position(), other.position()),
                IntStream.range(0, members)
                        .mapToObj(member -> Position.max(floor(one, member), floor(other, member)))
                        .toList());
    }

    private static Position floor(Cursor cursor, int member) {
        return Position.max(
                cursor.position(),
                member < cursor.floors().size() ? cursor.floors().get(member) : Position.ZERO);
    }
}
