package dev.tidemark.erase;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.Seam;
import dev.tidemark.read.View;
import dev.tidemark.retention.FoldRequests;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToIntBiFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Erases events of any stream for a client, and returns the stream's state afterwards. Each member of a spread stream
 * erases its own. Any event loop.
 */
public final class Erasures {
    /** The end of the problem's text for a pruned event. Only the text shows that, because it may come from another node. */
    static final String RECORDED = "the request is recorded: after the next backup, no restore brings the event back";

    private final BiFunction<StreamName, Integer, EraseCalls> members;
    private final EndedCollections endedCollections;
    private final Reads reads;
    private final FoldRequests folds;

    /** @param shardOf returns the number of a member's shard; a stream that isn't spread counts as member 0 */
    public Erasures(
            List<EraseCalls> shards, ToIntBiFunction<StreamName, Integer> shardOf, Reads reads, FoldRequests folds) {
        members = (name, member) -> shards.get(shardOf.applyAsInt(name, member));
        endedCollections = new EndedCollections(shards, id -> members.apply(id.name(), 0));
        this.reads = reads;
        this.folds = folds;
    }

    /** True if an erasure has failed only because the event is pruned, and holds in later restores. */
    public static boolean isRecorded(Throwable failure) {
        return failure instanceof Problem gone && gone.detail().endsWith(RECORDED);
    }

    /** Erases the events before an id or a cursor, and none that a read after that cursor returns. */
    public Future<Seam> before(StreamName name, String id) {
        return old(name, ReadRequest.newest(1, View.LIVE).endingBefore(Cursor.withoutFloors(id)));
    }

    public Future<Seam> before(StreamName name, long timeMs) {
        return old(name, ReadRequest.newest(1, View.LIVE).between(null, timeMs));
    }

    private Future<Seam> old(StreamName name, ReadRequest newest) {
        return run(name, target -> {
            Position bound = newest.bounds(target.id().generation()).through();
            return withEndedCollections(eraseThrough(target, newest, bound), target.id(), bound, false);
        });
    }

    /** Erases the copies in ended collections too, unless the request was refused. One that the tier lacks is in effect. */
    private Future<?> withEndedCollections(Future<?> erasing, StreamId source, Position last, boolean isSingle) {
        return erasing.transform(ended -> ended.succeeded()
                        || isRecorded(ended.cause())
                        || (ended.cause() instanceof Problem problem && problem.kind() == Problem.Kind.UNAVAILABLE)
                ? endedCollections.erase(source, last, isSingle).compose(copies -> erasing.mapEmpty())
                : erasing.mapEmpty());
    }

    private Future<?> eraseThrough(EraseCalls.Target target, ReadRequest newest, Position bound) {
        StreamId id = target.id();
        StreamName name = id.name();
        if (target.members() == 1) {
            return members.apply(name, 0).eraseThrough(id, bound);
        }
        // A call that failed halfway has hidden the events of all members, and only some have erased them.
        return reads.scan(name, newest)
                .compose(scan -> FirstEvent.find(scan, true))
                .compose(found -> makeFinal(name, found.event())
                        .map(seam -> boundOfMembers(Position.min(found.newest(), bound), bound, seam)))
                .compose(last -> Future.join(IntStream.range(0, target.members())
                        .mapToObj(member -> members.apply(name, member).eraseThrough(id, last))
                        .toList()));
    }

    /** @param last the newest event up to the bound, readable or not. Without one, the request may still concern pruned events */
    private static Position boundOfMembers(Position last, Position bound, Seam seam) {
        Position found =
                last.equals(Position.ZERO) || !seam.losses().isEmpty() ? Position.min(bound, seam.frontier()) : last;
        // The age limit may have erased beyond the bound. Collections keep the copies of those events.
        return Position.max(
                found,
                seam.erased() == null ? last : Position.min(bound, seam.erased().through()));
    }

    public Future<Seam> event(StreamName name, String id) {
        return run(name, target -> {
            Generation generation = target.id().generation();
            Position event = generation.idOrNull(id);
            if (event == null) {
                throw Problem.badParameter(
                        "id", "not an event id: '" + Problem.quote(id) + "'; allowed is " + generation.idForm());
            }
            Future<?> isFinal = target.members() == 1
                    ? Future.succeededFuture()
                    : reads.event(name, id)
                            .transform(found -> makeFinal(name, found.succeeded() ? event : Position.ZERO));
            Future<Void> erased = isFinal.compose(
                    ready -> members.apply(name, EventId.of(event).node() % target.members())
                            .eraseEvent(target.id(), event));
            return withEndedCollections(erased, target.id(), event, true);
        });
    }

    private Future<Seam> makeFinal(StreamName name, Position event) {
        // The fold fails while the tier is unreachable, which doesn't keep a final event from being erased.
        Future<?> folded = folds.foldNow(name);
        return folded.transform(ended -> reads.seam(name)).compose(seam -> {
            if (!seam.missingMembers().isEmpty()) {
                throw Problem.unavailable(Problem.Stored.NO, "members " + seam.missingMembers() + " don't respond");
            }
            if (event.isAfter(seam.frontier())) {
                return Future.failedFuture(
                        folded.failed() ? folded.cause() : ErasureRecorder.provisional(seam.generation(), event));
            }
            return Future.succeededFuture(seam);
        });
    }

    /** Reports a failed erasure too, because one that the tier lacks is in effect all the same. */
    static Future<?> reportAfter(Future<?> erasing, Supplier<Future<?>> report) {
        return erasing.transform(ended -> Future.join(erasing, report.get()));
    }

    /** Lets the groups of the stream and of its collections drop what they have read ahead. */
    private Future<?> report(EraseCalls.Target target) {
        Stream<Future<Void>> ofCollections = target.collections().stream()
                .map(StreamName::new)
                .map(name -> {
                    EraseCalls home = members.apply(name, 0);
                    return home.target(name)
                            .compose(collection -> home.erased(collection.id()))
                            .recover(failure -> Problem.isNotFound(failure)
                                    ? Future.succeededFuture()
                                    : Future.failedFuture(failure));
                });
        return Future.join(Stream.concat(
                        Stream.of(members.apply(target.id().name(), 0).erased(target.id())), ofCollections)
                .toList());
    }

    private Future<Seam> run(StreamName name, Function<EraseCalls.Target, Future<?>> erase) {
        EraseCalls home = members.apply(name, 0);
        return home.target(name)
                .compose(target ->
                        reportAfter(erase.apply(target), () -> report(target)).compose(reported -> reads.seam(name)));
    }
}
