package dev.tidemark.remote;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.PositionRange;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.stream.FollowerClaims;
import io.vertx.core.Future;

/**
 * A scan of which the shard remembers nothing: each page is the first page of the rest of the range. So the scan
 * continues at the next owner.
 */
final class RemoteScan implements Reads.Scan {
    /** Most bytes of JSON that one call asks for. Small responses must wait for a large one on the same link. */
    private static final long PAGE_BYTES_MAX = 4 << 20;

    /** The position at which a rising read ends, however fast the stream grows. */
    private final Position end;

    private Rest rest;

    /** The part of a range that hasn't been read. */
    private interface Rest {
        Future<ReadPage> first(int eventsMax, long bytesMax);

        Rest after(Cursor cursor, int given);
    }

    private RemoteScan(Rest rest, boolean descending, Position end) {
        this.rest = rest;
        this.end = descending ? Position.MAX : end;
    }

    static RemoteScan of(ShardReads shard, ShardReads.Extent extent, ReadRequest request) {
        return new RemoteScan(new OfRequest(shard, extent, request), request.descending(), extent.end());
    }

    static RemoteScan of(ShardReads shard, ShardReads.Extent extent, PositionRange range) {
        return new RemoteScan(new OfPositions(shard, extent, range), range.descending(), extent.end());
    }

    @Override
    public Future<ReadPage> next(int eventsMax, long bytesMax) {
        return rest.first(eventsMax, Math.min(bytesMax, PAGE_BYTES_MAX)).map(page -> {
            rest = rest.after(page.cursor(), Slice.count(page.events()));
            return page.end() || page.cursor().position().isBefore(end)
                    ? page
                    : new ReadPage(
                            page.events(), page.gaps(), page.cursor(), true, true, page.complete(), page.skipped());
        });
    }

    private static long less(long limit, int given) {
        return limit == Long.MAX_VALUE ? limit : limit - given;
    }

    private record OfRequest(ShardReads shard, ShardReads.Extent extent, ReadRequest request) implements Rest {
        @Override
        public Future<ReadPage> first(int eventsMax, long bytesMax) {
            return shard.page(extent.stream(), request, eventsMax, bytesMax, 0, FollowerClaims.NOBODY)
                    .map(ShardReads.Page::page);
        }

        /** The range after a cursor. Events that are removed during the read are a gap, and don't fail the read. */
        @Override
        public Rest after(Cursor cursor, int given) {
            boolean falls = request.descending();
            ReadRequest next = new ReadRequest(
                    falls ? request.after() : cursor.toString(),
                    falls ? cursor.toString() : request.before(),
                    request.fromMs(),
                    request.toMs(),
                    less(request.limit(), given),
                    falls,
                    request.view(),
                    true,
                    request.filter());
            return new OfRequest(shard, extent, next);
        }
    }

    private record OfPositions(ShardReads shard, ShardReads.Extent extent, PositionRange range) implements Rest {
        @Override
        public Future<ReadPage> first(int eventsMax, long bytesMax) {
            return shard.between(extent.stream(), range, eventsMax, bytesMax);
        }

        @Override
        public Rest after(Cursor cursor, int given) {
            long limit = less(range.limit(), given);
            PositionRange next = range.descending()
                    ? new PositionRange(range.after(), cursor.position().previous(), limit, true)
                    : new PositionRange(cursor.position(), range.through(), limit, false);
            return new OfPositions(shard, extent, next);
        }
    }
}
