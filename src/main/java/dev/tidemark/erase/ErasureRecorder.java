package dev.tidemark.erase;

import dev.tidemark.event.Aged;
import dev.tidemark.event.ContentType;
import dev.tidemark.event.ErasedCopies;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.ReservedType;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.read.PositionRange;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Seam;
import dev.tidemark.read.View;
import io.vertx.core.Future;
import java.lang.annotation.Target;
import java.util.List;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes erasures to the records of a shard's streams, where all readers find them. An event is archived before it is
 * erased. Any event loop.
 */
public final class ErasureRecorder implements EraseCalls {
    private static final Logger LOG = LoggerFactory.getLogger(ErasureRecorder.class);

    private static final int SINGLES_MAX = 10_000;
    private static final int SHARD_SINGLES_MAX = 1_000_000;
    private static final int CHECKPOINT_POLLS = 30;
    private static final long POLL_MS = 250;
    private static final byte[] NO_PAYLOAD = {};

    private final ErasePorts ports;
    private final Sweeper sweeper;
    private final SharedWrites writes;
    private final Function<byte[], String> proofOf;

    /** @param proofOf returns the source's cursor in the payload of a collection's copy */
    public ErasureRecorder(ErasePorts ports, Sweeper sweeper, Function<byte[], String> proofOf) {
        this.proofOf = proofOf;
        this.ports = ports;
        this.sweeper = sweeper;
        writes = new SharedWrites(ports.streams());
    }

    private static Problem conflict(String why) {
        return new Problem(Problem.Kind.CONFLICT, why + "; nothing was erased");
    }

    static Problem provisional(Generation generation, Position event) {
        return conflict("event " + generation.idText(event)
                + " is still in the acceptance window, and can be erased after that");
    }

    @Override
    public Future<Target> target(StreamName name) {
        return ports.streams().use(name).map(stream -> {
            if (stream == null) {
                throw ports.streams().absent(name);
            }
            if (stream.id().generation().isAdopted()) {
                throw conflict("stream '" + name + "' is adopted, and can only be deleted as a whole");
            }
            return new Target(
                    stream.id(), stream.settings().spread(), ports.streams().collectionsOf(stream));
        });
    }

    private <T> Future<T> of(StreamId id, Function<KeeperStream, Future<T>> call) {
        return Future.succeededFuture().compose(begun -> {
            KeeperStream stream = ports.streams().find(id);
            if (stream == null) {
                throw ports.streams().absent(id.name());
            }
            var unused = ports.targetsOrRefuse();
            return call.apply(stream);
        });
    }

    @Override
    public Future<Void> erased(StreamId id) {
        return of(id, head -> {
            head.erasing.countOne();
            Problem doubt = ports.streams().ownershipRefusal();
            return doubt == null ? Future.succeededFuture() : Future.failedFuture(doubt);
        });
    }

    @Override
    public Future<Void> eraseThrough(StreamId id, Position bound) {
        return of(
                id,
                stream -> horizonAt(stream, bound, Aged.Cause.REQUEST).compose(raise -> {
                    Position missing = missingThrough(stream, bound);
                    UnaryOperator<Erasure> change =
                            erasure -> raise.apply(erasure).requestedThrough(bound, missing);
                    Position last = Position.min(
                            bound, change.apply(stream.erasure()).aged().requested());
                    return request(stream, ErasedCopies.Source.through(last), change);
                }));
    }

    /** The end of the pruned or lost ranges that begin below a bound. A backup may still have their events. */
    private Position missingThrough(KeeperStream stream, Position bound) {
        Seam seam = ports.reads().knownSeam(stream);
        return seam.losses().stream()
                .filter(loss -> loss.from().isBefore(bound) && !loss.to().isAfter(seam.watermark()))
                .map(Gap::to)
                .reduce(ports.reads().prunedThrough(stream), Position::max);
    }

    /**
     * Records a client's request, first in the collections that copy the stream. So no kill leaves the copy of an event
     * that its source hides. Completes when the tier has all these records, because a start from there would otherwise
     * bring the events back.
     *
     * @param erased the events whose copies are erased
     */
    private Future<Void> request(KeeperStream stream, ErasedCopies.Source erased, UnaryOperator<Erasure> change) {
        // Throws a refusal before anything is erased.
        boolean isRepeated = change.apply(stream.erasure()).equals(stream.erasure());
        return ports.reads()
                .followers
                .await(stream)
                .compose(delivered -> stream.erasing.withoutCopying(() -> ports.streams()
                        .awaitCopiesUnderWay(stream)
                        .compose(stored -> eraseInCollections(stream, erased, isRepeated))
                        .compose(collections -> write(stream, change).map(collections))))
                .compose(collections -> Future.join(Stream.concat(collections.stream(), Stream.of(stream))
                        .map(one -> ports.targetsOrRefuse().uploadRecord(one))
                        .toList()))
                .mapEmpty();
    }

    /** Returns the collections, or their members in this shard, which has all copies of its own sources. */
    private Future<List<KeeperStream>> eraseInCollections(
            KeeperStream source, ErasedCopies.Source erased, boolean isRepeated) {
        Generation generation = source.id().generation();
        List<KeeperStream> collections = ports.streams().collectionsOf(source).stream()
                .flatMap(name -> Stream.ofNullable(ports.streams().find(new StreamName(name))))
                .toList();
        return Future.join(collections.stream()
                        .filter(collection -> !erased.equals(ErasedCopies.Source.through(Position.ZERO)))
                        .filter(collection ->
                                !isRepeated || !collection.erasure().copies().name(generation, erased))
                        .map(collection ->
                                addCopies(collection, generation, erased).recover(failure -> asRetry(failure)))
                        .toList())
                .map(collections);
    }

    @Override
    public Future<List<Ended>> endedCollections(int shards) {
        return Future.succeededFuture().map(begun -> {
            var unused = ports.targetsOrRefuse();
            return ports.streams().view().stream()
                    .filter(stream -> !stream.settings().isCollection()
                            || stream.settings().spread() != shards)
                    .flatMap(stream -> Stream.ofNullable(stream.record().sourcePrefix())
                            .map(prefix -> new Ended(stream.id(), prefix)))
                    .toList();
        });
    }

    @Override
    public Future<Void> eraseCopies(StreamId collection, StreamId source, Position last, boolean isSingle) {
        ErasedCopies.Source erased = isSingle ? ErasedCopies.Source.single(last) : ErasedCopies.Source.through(last);
        return of(
                collection,
                stream -> (stream.erasure().copies().name(source.generation(), erased)
                                ? Future.succeededFuture()
                                : addCopies(stream, source.generation(), erased))
                        .compose(recorded -> ports.targetsOrRefuse().uploadRecord(stream))
                        .mapEmpty());
    }

    private Future<Void> addCopies(KeeperStream collection, Generation source, ErasedCopies.Source erased) {
        return collection.open().compose(opened -> {
            ErasedCopies more = ErasedCopies.of(source, erased.withLastCopy(collection.newest()));
            return revise(collection, erasure -> withCopies(collection, erasure, more));
        });
    }

    /** The client must not take a collection's "not found" for that of its own stream. */
    private static Future<Void> asRetry(Throwable failure) {
        return Future.failedFuture(
                Problem.isNotFound(failure)
                        ? Problem.unavailable(
                                Problem.Stored.NO, "a collection of the stream is being deleted; try again")
                        : failure);
    }

    private Erasure withCopies(KeeperStream collection, Erasure erasure, ErasedCopies more) {
        Erasure next = erasure.with(more, ports.clock().wallMs());
        if (isTooLarge(erasure, next)) {
            next = next.withoutCopiesThrough(ports.reads().prunedThrough(collection));
        }
        if (isTooLarge(erasure, next)) {
            throw new Problem(
                    Problem.Kind.CONFLICT,
                    "collection '" + collection.name()
                            + "' keeps its copies, because it has recorded as many erasures as are allowed ("
                            + SINGLES_MAX + "); erase its events before an id to make room, and repeat the request");
        }
        return next;
    }

    private boolean isTooLarge(Erasure before, Erasure next) {
        int more = next.entries() - before.entries();
        return more > 0 && (next.entries() > SINGLES_MAX || sweeper.singles() + more > SHARD_SINGLES_MAX);
    }

    /** Erases the events up to a bound, and doesn't wait for the tier to have the record. */
    Future<Void> raiseHorizon(StreamId id, Position bound, Aged.Cause cause) {
        return of(id, stream -> horizonAt(stream, bound, cause).compose(raise -> revise(stream, raise)));
    }

    /** The change that erases the events up to a bound, once they are archived. */
    private Future<UnaryOperator<Erasure>> horizonAt(KeeperStream stream, Position bound, Aged.Cause cause) {
        return newestThrough(stream, bound).compose(found -> {
            // A request covers missing events too, because their file may be put back, and a backup may have them.
            Position last = cause == Aged.Cause.REQUEST ? Position.min(found.newest(), bound) : found.event();
            if (!last.isAfter(stream.erasure().through())) {
                return Future.succeededFuture(UnaryOperator.identity());
            }
            throwIfProvisional(stream, last);
            return (found.event().equals(Position.ZERO)
                            ? Future.succeededFuture()
                            : awaitDurable(stream, found.event(), cause))
                    .compose(kept ->
                            last.equals(found.event()) ? atEvent(stream, last) : inGap(stream, last, found.event()))
                    .map(cut -> erasure -> erasure.raised(
                            last, cut.events(), cut.next(), ports.clock().wallMs(), cause));
        });
    }

    /** The number of events up to a new horizon, and the event after it. */
    private record Cut(long events, Position next) {}

    private Future<Cut> atEvent(KeeperStream stream, Position last) {
        return ports.reads()
                .eventsThrough(stream, last)
                .compose(events -> after(stream, last).map(next -> new Cut(events, next.event())));
    }

    /**
     * The cut at an unreadable position. Inside a missing range, both of its values are lower bounds.
     *
     * @param readable the newest event before that position; {@link Position#ZERO} if there is none
     */
    private Future<Cut> inGap(KeeperStream stream, Position last, Position readable) {
        return after(stream, last).compose(next -> {
            if (next.missingThrough().equals(Position.ZERO) && next.event().isAfter(last)) {
                return ports.reads()
                        .eventsThrough(stream, next.event())
                        .map(events -> new Cut(events - 1, next.event()));
            }
            Future<Long> counted = readable.equals(Position.ZERO)
                    ? Future.succeededFuture(stream.erasure().horizon().events())
                    : ports.reads().eventsThrough(stream, readable);
            return counted.map(events -> new Cut(events, EventId.firstAbove(last)));
        });
    }

    private Future<FirstEvent.Found> newestThrough(KeeperStream stream, Position bound) {
        if (!bound.isAfter(stream.erasure().through()) || bound.ms() < EventId.EPOCH_MS) {
            return Future.succeededFuture(FirstEvent.Found.NOTHING);
        }
        String before = bound.ms() >= EventId.LAST_MS
                ? null
                : new Cursor(stream.id().generation(), EventId.firstAbove(bound)).toString();
        return ports.reads()
                .scan(stream.name(), ReadRequest.newest(2, View.LIVE).endingBefore(before))
                .compose(scan -> FirstEvent.find(scan, true));
    }

    private Future<FirstEvent.Found> after(KeeperStream stream, Position event) {
        return ports.reads()
                .scan(
                        stream.name(),
                        new PositionRange(
                                event, Position.max(event, ports.reads().watermark(stream)), 1, false))
                .compose(scan -> FirstEvent.find(scan, false));
    }

    /**
     * Schedules another sweep for each stream that has got events back below its horizon, as by a file that was put back.
     * Call this after a start.
     */
    Future<?> sweepReturnedEvents() {
        List<KeeperStream> cutInGaps = ports.streams().view().stream()
                .filter(stream -> stream.erasure().mayEndInGap())
                .toList();
        return BoundedParallel.run(
                ports,
                cutInGaps,
                this::recount,
                (stream, failure) ->
                        LOG.warn("the erased events of {} can't be counted: {}", stream.id(), failure.getMessage()));
    }

    private Future<?> recount(KeeperStream stream) {
        Position last = stream.erasure().through();
        return stream.open().compose(opened -> after(stream, last)).compose(next -> {
            Position watermark = ports.reads().watermark(stream);
            boolean isFollowed =
                    next.event().isAfter(last) && next.missingThrough().equals(Position.ZERO);
            if (!isFollowed && (watermark.isAfter(last) || watermark.equals(Position.ZERO))) {
                return Future.succeededFuture();
            }
            return ports.reads()
                    .eventsThrough(stream, isFollowed ? next.event() : watermark)
                    .map(events -> isFollowed ? events - 1 : events)
                    .compose(events -> revise(
                            stream,
                            erasure -> erasure.recounted(
                                    last, events, ports.clock().wallMs())));
        });
    }

    /** Has all erasures of a stream swept again. */
    Future<Void> sweepAgain(StreamId id) {
        LOG.warn("a file of {} has erased events again, and will be swept", id);
        return of(
                id,
                stream ->
                        write(stream, erasure -> erasure.restamped(ports.clock().wallMs())));
    }

    /** Records the first event after the horizon, once that is archived. */
    Future<Void> recordNextEvent(KeeperStream stream) {
        Position last = stream.erasure().through();
        return after(stream, last)
                .compose(next -> ports.streams()
                        .revise(
                                stream,
                                erasure -> erasure.followedBy(
                                        last, Position.max(next.event(), EventId.firstAbove(last)))));
    }

    @Override
    public Future<Void> eraseEvent(StreamId id, Position event) {
        return of(id, stream -> {
            if (stream.settings().value(Setting.CONTENT_TYPE) instanceof String type
                    && !ContentType.base(type).equals(ContentType.JSON)) {
                throw conflict("a stream of " + type
                        + " can't show that one event is erased; allowed is to erase all events up to it");
            }
            return stream.erasure().covers(event)
                    ? addSingle(stream, event, NO_PAYLOAD)
                    : ports.reads()
                            .event(id.name(), id.generation().idText(event))
                            .compose(
                                    found -> {
                                        if (ReservedType.is(found.type())) {
                                            throw conflict("a finish or a notice can't be erased");
                                        }
                                        return awaitDurable(stream, event, Aged.Cause.REQUEST)
                                                .compose(kept -> addSingle(stream, event, found.payload()));
                                    },
                                    failure -> eraseUnreadable(stream, event, failure));
        });
    }

    /** Erases an event that is pruned, missing or a blank. A backup or a collection may have its payload. */
    private Future<Void> eraseUnreadable(KeeperStream stream, Position event, Throwable failure) {
        if (!(failure instanceof Problem gone) || gone.kind().retryable()) {
            return Future.failedFuture(failure);
        }
        ErasedCopies.Source copies = ErasedCopies.Source.single(event);
        if (gone.kind() == Problem.Kind.EXPIRED && !event.isAfter(ports.reads().prunedThrough(stream))) {
            return request(stream, copies, erasure -> erasure.requested(event))
                    .compose(marked -> Future.failedFuture(gone.saying(gone.detail() + "; " + Erasures.RECORDED)));
        }
        return ports.reads()
                .scan(stream.name(), new PositionRange(event.previous(), event, 1, false))
                .compose(scan -> scan.next(1, 1))
                .compose(page -> {
                    if (page.events().isEmpty()) {
                        return page.gaps().isEmpty() ? Future.failedFuture(gone) : addSingle(stream, event, NO_PAYLOAD);
                    }
                    // The record doesn't list every blank, but erasing one succeeds, as a repeated erasure does.
                    Slice found = page.events().get(0);
                    return ReservedType.isErased(found.chunk().type(found.from()))
                            ? request(stream, copies, UnaryOperator.identity())
                            : Future.failedFuture(gone);
                });
    }

    /**
     * Lists the blanks that an import has appended, so that counts of entries leave them out. Never fails, because the
     * append is stored.
     *
     * @param blanks in rising order
     */
    public Future<Void> listImported(StreamId id, List<Position> blanks) {
        UnaryOperator<Erasure> change = erasure ->
                withinLimits(erasure, erasure.with(blanks, ports.clock().wallMs()));
        return of(
                        id,
                        stream -> awaitDurable(stream, blanks.get(blanks.size() - 1), Aged.Cause.REQUEST)
                                .compose(kept -> write(stream, change)))
                .otherwise(failure -> {
                    LOG.warn("XLEN of {} counts {} imported blanks: {}", id, blanks.size(), failure.getMessage());
                    return null;
                });
    }

    private Future<Void> addSingle(KeeperStream stream, Position event, byte[] payload) {
        return request(
                stream, ErasedCopies.Source.single(event), erasure -> withSingle(stream, erasure, event, payload));
    }

    private Erasure withSingle(KeeperStream stream, Erasure erasure, Position event, byte[] payload) {
        Erasure blanked = erasure.with(event, ports.clock().wallMs());
        if (erasure.covers(event)) {
            return blanked;
        }
        return withinLimits(
                erasure, stream.settings().isCollection() ? blanked.withProof(event, proofOf.apply(payload)) : blanked);
    }

    private Erasure withinLimits(Erasure before, Erasure next) {
        if (isTooLarge(before, next)) {
            throw conflict("allowed are " + SINGLES_MAX + " single erased events in a stream, and " + SHARD_SINGLES_MAX
                    + " in a shard, and those of a collection count twice; erasing all events before an id makes room");
        }
        return next;
    }

    private static void throwIfProvisional(KeeperStream stream, Position event) {
        if (event.isAfter(stream.frontier()) && (stream.snapshot(0).hasWindow() || stream.membership() != null)) {
            throw provisional(stream.id().generation(), event);
        }
    }

    private Future<Void> awaitDurable(KeeperStream stream, Position event, Aged.Cause cause) {
        throwIfProvisional(stream, event);
        return ports.awaitDurable()
                .apply(stream, event)
                .recover(failure -> cause == Aged.Cause.REQUEST
                        ? unlessFolded(stream, event, failure)
                        : Future.failedFuture(failure))
                .compose(kept -> awaitCheckpoint(stream, event, CHECKPOINT_POLLS));
    }

    /**
     * Lets a request take effect in a cluster whose tier is unreachable. Redis keeps the event until its upload, and the
     * confirmation waits for the tier.
     */
    private Future<Void> unlessFolded(KeeperStream stream, Position event, Throwable failure) {
        return ports.targetsOrRefuse()
                .fold(stream)
                .transform(folded -> folded.succeeded() && !folded.result().isBefore(event)
                        ? Future.succeededFuture()
                        : Future.failedFuture(failure));
    }

    /**
     * Waits until a checkpoint covers a collection's copy. Until then, only the copy's payload shows its source's
     * position.
     */
    private Future<Void> awaitCheckpoint(KeeperStream stream, Position copy, int checks) {
        if (!copy.isAfter(stream.prunableThrough())) {
            return Future.succeededFuture();
        }
        if (checks == 0) {
            throw Problem.unavailable(Problem.Stored.NO, "the collection hasn't stored its progress yet; try again");
        }
        stream.pruning.checkpointWanted = copy;
        KeeperStream checkpoints = ports.streams().find(stream.name().checkpoints());
        return Future.all(
                        ports.targetsOrRefuse().store(stream),
                        checkpoints == null
                                ? Future.succeededFuture()
                                : ports.targetsOrRefuse().store(checkpoints),
                        ports.pause(POLL_MS))
                .compose(passed -> awaitCheckpoint(stream, copy, checks - 1));
    }

    /** Adds the requested erasures of another record of a stream, which its own record lacks. */
    public Future<Void> repeat(StreamId id, Erasure other) {
        return of(
                id,
                stream -> writes.revise(
                                stream,
                                own -> own.withRequestsOf(other, ports.clock().wallMs()))
                        .andThen(ended -> announce(stream)));
    }

    private void announce(KeeperStream stream) {
        stream.erasing.countOne();
        stream.wakeFollowers();
        sweeper.track(stream.record());
    }

    /** Records an erasure, once the live followers have the events that it hides. */
    private Future<Void> revise(KeeperStream stream, UnaryOperator<Erasure> change) {
        return change.apply(stream.erasure()).equals(stream.erasure())
                ? Future.succeededFuture()
                : ports.reads().followers.await(stream).compose(delivered -> write(stream, change));
    }

    private Future<Void> write(KeeperStream stream, UnaryOperator<Erasure> change) {
        Erasure next = change.apply(stream.erasure());
        if (next.equals(stream.erasure())) {
            return Future.succeededFuture();
        }
        String trouble = ports.clock().trouble();
        if (!trouble.isEmpty() && next.stamp() != stream.erasure().stamp()) {
            throw Problem.clock(Problem.Stored.NO, trouble);
        }
        return writes.revise(stream, change).andThen(ended -> announce(stream));
    }
}
