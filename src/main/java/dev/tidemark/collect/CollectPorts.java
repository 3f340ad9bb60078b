package dev.tidemark.collect;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.read.PositionRange;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.StreamReads;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.MemoryUse;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The parts of a shard that its collections use.
 *
 * @param awaitAllDurable folds a stream, and returns the position up to which its events would outlive a loss of Redis
 * @param durableThrough the position up to which both archive and tier have a stream
 * @param diskTrouble empty unless the disk is short of room
 * @param hasUnreadable true if the start has left out streams whose records can't be read
 * @param namesMax most sources that wait by name
 */
public record CollectPorts(
        StreamDirectory streams,
        StreamReads reads,
        Function<LiveStream, Future<Position>> awaitAllDurable,
        Function<LiveStream, Position> durableThrough,
        Supplier<String> diskTrouble,
        boolean hasUnreadable,
        int eventBytesMax,
        int namesMax,
        ClientMemory memory,
        EventLoop loop,
        Clock clock) {
    private static final int PAGE_EVENTS = 4_096;
    private static final int PAGE_BYTES = 512 << 10;

    /**
     * Reads a page once memory has room, and fails unless the page is complete. The caller must account for the memory
     * of the events that it keeps.
     */
    Future<ReadPage> page(KeeperStream stream, PositionRange range, long bytesMax) {
        long room = stream.snapshot().covers(range.after()) ? 0 : memory.pageBytes(bytesMax);
        return memory.with(
                        new ClientMemory.Demand(MemoryUse.READS, room, 0, true),
                        granted -> reads.pageOf(stream, range, bytesMax))
                .compose(page -> page.complete()
                        ? Future.succeededFuture(page)
                        : Future.failedFuture(new Problem(
                                Problem.Kind.UNAVAILABLE, "a part of stream '" + stream.name() + "' is unreachable")));
    }

    /** Reads all events above a position, page by page, while {@code goesOn} returns true. */
    Future<Void> read(KeeperStream stream, Position after, boolean descending, Predicate<ReadPage> goesOn) {
        Promise<Void> done = Promise.promise();
        read(stream, new PositionRange(after, Position.MAX, PAGE_EVENTS, descending), goesOn, done);
        return done.future();
    }

    private void read(KeeperStream stream, PositionRange range, Predicate<ReadPage> goesOn, Promise<Void> done) {
        page(stream, range, PAGE_BYTES)
                .map(page -> {
                    Position at = page.cursor().position();
                    PositionRange rest = range.descending()
                            ? new PositionRange(range.after(), at.previous(), PAGE_EVENTS, true)
                            : new PositionRange(at, Position.MAX, PAGE_EVENTS, false);
                    if (goesOn.test(page) && !page.bounded()) {
                        loop.postSlice(() -> read(stream, rest, goesOn, done));
                    } else {
                        done.complete();
                    }
                    return page;
                })
                .onFailure(done::tryFail);
    }
}
