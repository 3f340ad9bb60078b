package dev.tidemark.erase;

import dev.tidemark.event.Erasure;
import dev.tidemark.event.Event;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.keeper.KeeperStream;
import io.vertx.core.Future;
import io.vertx.core.Promise;

/** Has one stripe's live log trimmed past the erased events, and past the packs that have them. The fold trims, and so never above W. */
final class LiveSweep {
    private static final int PAGE = 128;
    private static final int WAITS_MAX = 10;
    private static final long WAIT_MS = 500;
    private final ErasePorts ports;
    private final KeeperStream stream;
    private final StripeId stripe;
    private final Erasure erasure;
    /** No erased event has a later entry. */
    private final long endMs;

    private int waits;

    LiveSweep(ErasePorts ports, KeeperStream stream, int stripe, Erasure erasure) {
        this.ports = ports;
        this.stream = stream;
        this.stripe = stream.stripe(stripe);
        this.erasure = erasure;
        endMs = Math.max(
                stream.newestKnown().ms(),
                Math.max(erasure.highest().ms(), ports.clock().wallMs()));
    }

    Future<Void> run() {
        // Under an acceptance window, also an earlier one, an entry may lie anywhere above its event's id.
        Promise<Position> found = Promise.promise();
        search(Position.ZERO, Position.ZERO, found);
        return found.future()
                .compose(entry -> entry.equals(Position.ZERO) ? Future.succeededFuture() : trim(entry, entry));
    }

    private void search(Position after, Position last, Promise<Position> found) {
        ports.liveLog()
                .range(stripe, after, Position.MAX, PAGE)
                .onComplete(
                        page -> {
                            Position entry = page.events().stream()
                                    .filter(event -> erasure.covers(event.id()))
                                    .map(Event::entry)
                                    .reduce(last, Position::max);
                            if (page.full() && page.last().ms() <= endMs) {
                                search(page.last(), entry, found);
                            } else {
                                found.complete(entry);
                            }
                        },
                        found::fail);
    }

    private Future<Void> trim(Position entry, Position through) {
        stream.sweepBelow(Position.max(stream.sweepsBelow(), through.next()));
        return ports.here()
                .store(stream)
                .compose(trimmed -> ports.liveLog().range(stripe, Position.ZERO, entry, 1))
                .compose(left -> left.events().isEmpty()
                        ? Future.succeededFuture()
                        : ports.liveLog()
                                .range(stripe, through, ports.reads().watermark(stream), PAGE)
                                .compose(next -> {
                                    if (next.full()) {
                                        return trim(entry, next.last());
                                    }
                                    return ++waits > WAITS_MAX
                                            ? Future.failedFuture(
                                                    "Redis keeps an erased event until a later one is archived")
                                            : ports.pause(WAIT_MS)
                                                    .compose(passed -> trim(entry, Position.max(through, next.last())));
                                }));
    }
}
