package dev.tidemark.relay;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Seam;
import dev.tidemark.read.View;
import dev.tidemark.remote.ShardReads;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.FollowerClaims;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads a stream by long polls at its shard. The cursor is all that a call needs, so any owner of the shard can serve
 * the next one.
 */
final class ShardFeed implements Feed {
    /**
     * Longest wait while something is unreachable. Nothing notifies a waiting call when an archive or the right owner
     * is back.
     */
    private static final long UNREACHABLE_WAIT_MS = 500;
    /** Pause after a response that came at once, but had nothing new. */
    private static final long PAUSE_MS = 20;

    private final ShardReads shard;
    private final StreamId stream;
    private final View view;
    private final long follower;
    private final EventLoop loop;
    private @Nullable Cursor after;
    private Seam seam;
    private boolean reachable = true;
    private boolean complete = true;

    ShardFeed(
            ShardReads shard,
            ShardReads.Start start,
            @Nullable Cursor after,
            View view,
            long follower,
            EventLoop loop) {
        this.shard = shard;
        this.after = after;
        this.view = view;
        this.follower = follower;
        this.loop = loop;
        stream = start.stream();
        seam = start.seam();
    }

    @Override
    public Future<ReadPage> next(int eventsMax, long bytesMax, long waitMs) {
        Cursor from = after;
        ReadRequest request = ReadRequest.all(view).startingAfter(from == null ? null : from.toString());
        long waitNowMs = reachable && complete ? waitMs : Math.min(waitMs, UNREACHABLE_WAIT_MS);
        return shard.page(stream, request, eventsMax, bytesMax, waitNowMs, follower)
                .onFailure(failure -> reachable = false)
                .compose(found -> {
                    ReadPage page = take(found, from);
                    boolean onlyOldGaps = page.cursor().equals(from)
                            && page.gaps().isEmpty()
                            && !found.page().gaps().isEmpty();
                    return onlyOldGaps && waitMs > 0 ? later(page) : Future.succeededFuture(page);
                });
    }

    private Future<ReadPage> later(ReadPage page) {
        Promise<ReadPage> later = Promise.promise();
        loop.schedule(PAUSE_MS, () -> later.complete(page));
        return later.future();
    }

    private ReadPage take(ShardReads.Page found, @Nullable Cursor from) {
        ReadPage page = found.page();
        Cursor cursor = page.cursor();
        seam = found.before().seam();
        reachable = found.before().reachable();
        complete = page.complete();
        if (from != null
                && found.before().current()
                && cursor.floors().equals(from.floors())
                && !seam.tail().isAfter(cursor.position())) {
            // All events below the floors are final. Without floors, the cursor is that of a reader who begins now.
            cursor = new Cursor(cursor.generation(), cursor.position());
        }
        after = cursor;
        List<Gap> gaps = passed(page.gaps(), from == null ? Position.ZERO : from.position(), cursor.position());
        return new ReadPage(page.events(), gaps, cursor, false, page.bounded() && complete, complete);
    }

    /** The gaps that a page has passed. A read also names a loss above the frontier, which the page that passes it names again. */
    private static List<Gap> passed(List<Gap> gaps, Position from, Position through) {
        List<Gap> passed = new ArrayList<>();
        for (Gap gap : gaps) {
            Gap part = gap.to().isAfter(through)
                    ? gap.within(Position.ZERO, through).orElse(null)
                    : gap;
            if (part != null && !CursorRules.hasPassed(part, from)) {
                passed.add(part);
            }
        }
        return passed;
    }

    @Override
    public Seam seam() {
        return seam;
    }

    @Override
    public boolean isReachable() {
        return reachable;
    }

    /** Gives up the claim. A waiting call ends by itself. */
    @Override
    public void close() {
        if (follower != FollowerClaims.NOBODY) {
            var unused = shard.release(stream.name(), follower);
        }
    }
}
