package dev.tidemark.keeper.stripe;

import dev.tidemark.event.Event;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.keeper.KeeperLoop;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.LastAcknowledged;
import dev.tidemark.keeper.MemberProgress;
import dev.tidemark.livelog.StripeAppender;
import dev.tidemark.runtime.Clock;
import dev.tidemark.stream.SealClock;
import dev.tidemark.stream.StripeSnapshot;
import io.vertx.core.Future;
import java.util.function.Consumer;

/** Everything that the parts of one stripe's keeper share. On the keeper's event loop, except as a {@link SealClock}. */
public final class StripeContext implements SealClock {
    /** The time for which events gather even if their ids are old, as after an acceptance window. */
    private static final long UNSEALED_MS_MIN = 20;

    /** Number of entries that are read or moved at once. */
    static final int PAGE = 250;

    public final StripeId stripe;
    public final KeeperStream stream;
    /** The part of the state that other threads read. */
    public final KeeperStream.Stripe published;

    public final KeeperLoop loop;
    public final Clock clock;
    public final Mint mint;
    /** The last acknowledged entry, for the next start. */
    final LastAcknowledged.Stripe acknowledged;
    /** Heap bytes of the stripe's acknowledged events. */
    public long heldBytes;

    /** The earliest time for new ids; see {@link #raiseIdTime}. */
    private long reachedMs;

    StripeContext(KeeperStream stream, int index, KeeperLoop loop) {
        this.stripe = stream.stripe(index);
        this.stream = stream;
        this.published = stream.published(index);
        this.loop = loop;
        this.clock = loop.clock;
        this.mint = new Mint(stream.node(index));
        this.acknowledged = loop.reservation.acknowledged().of(stripe);
    }

    /**
     * The time for new ids: the wall clock, but never below the time of the last id. Only assigned ids raise this
     * bound, so a clock that was wrong while nothing was stored changes nothing.
     */
    public long nowMs() {
        MemberProgress memberProgress = stream.memberProgress;
        long timeMs = memberProgress == null ? clock.wallMs() : memberProgress.idTimeMs(clock.wallMs());
        return Math.max(Math.max(reachedMs, mint.last().ms()), timeMs);
    }

    /** Records that new ids must have at least this time. */
    public void raiseIdTime(long ms) {
        reachedMs = Math.max(reachedMs, ms);
    }

    /** Milliseconds since a monotonic time. */
    public long sinceMs(long ns) {
        return (clock.monotonicNs() - ns) / 1_000_000;
    }

    @Override
    public long monotonicNs() {
        return clock.monotonicNs();
    }

    /** Events are sealed when the oldest has the age of {@code chunk_duration}, by its id or by monotonic time. */
    @Override
    public long sealsInMs(long firstMs, long sinceNs, long durationMsMax) {
        long heldMs = sinceMs(sinceNs);
        long durationMs = Math.min(durationMsMax, stream.settings().chunkDurationMs());
        if (heldMs >= durationMs) {
            return 0;
        }
        long byIdMs = Math.max(durationMs - Math.max(0, clock.wallMs() - firstMs), UNSEALED_MS_MIN - heldMs);
        return Math.max(0, Math.min(durationMs - heldMs, byIdMs));
    }

    /** Forgets the last acknowledged entry of a deleted stream. */
    public void forgetAcknowledged() {
        acknowledged.forget();
    }

    /** Counts acknowledged events. */
    void appended(int events, long bytes) {
        loop.counters.appendedEvents.add(events);
        loop.counters.appendedBytes.add(bytes);
        stream.appendedEvents.add(events);
        stream.appendedBytes.add(bytes);
    }

    /** Reads all entries of the live log between two positions, some at a time. */
    Future<Void> read(StripeAppender appender, Position after, Position through, Consumer<Event> to) {
        return read(appender, stripe, after, through, to);
    }

    private static Future<Void> read(
            StripeAppender appender, StripeId stripe, Position after, Position through, Consumer<Event> to) {
        return appender.range(stripe, after, through, PAGE).compose(page -> {
            page.events().forEach(to);
            return page.full() ? read(appender, stripe, page.last(), through, to) : Future.succeededFuture();
        });
    }

    /** Reads the requests of producers and keys that the live log of any stripe of this stream has above the watermark. */
    public Future<Void> readRequests(
            StripeAppender appender, int index, Position watermark, Consumer<StoredRequest> to) {
        // If all events are folded, the range is empty, and no command is sent. With an acceptance window, entry ids
        // may lie above the events' ids, so the live log is always read. Another stripe may not be open yet.
        StripeSnapshot memory = stream.snapshot(index);
        boolean mayHaveMore =
                index != stripe.index() || memory.hasWindow() || memory.tail().isAfter(watermark);
        return read(appender, stream.stripe(index), watermark, mayHaveMore ? Position.MAX : watermark, event -> {
            StoredRequest request = StoredRequest.of(event);
            if (request != null) {
                to.accept(request);
            }
        });
    }

    /**
     * Moves foreign entries to quarantine; returns the highest of them, or {@link Position#ZERO} if there were none.
     *
     * @param everything true if all entries above {@code after} are foreign, whatever they look like
     */
    Future<Position> quarantine(StripeAppender appender, Position after, boolean everything) {
        return appender.quarantine(stripe, after, everything, PAGE).compose(page -> {
            loop.counters.quarantined.add(page.moved());
            return page.full()
                    ? quarantine(appender, page.last(), everything).map(last -> Position.max(last, page.highest()))
                    : Future.succeededFuture(page.highest());
        });
    }
}
