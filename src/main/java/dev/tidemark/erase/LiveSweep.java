package dev.tidemark.erase;

import dev.tidemark.event.Erasure;
import dev.tidemark.event.Event;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.keeper.KeeperStream;
import io.vertx.core.Future;
import io.vertx.core.Promise;

/**
 * Removes erased payloads from Redis. Has each live log trimmed past the erased events, and past the packs that hold
 * them. The fold does the trim, and so never goes above the watermark. Under an acceptance window, the last entries of
 * a quiet stream stay above the watermark for good; these entries are replaced by blanks.
 */
final class LiveSweep implements TargetSweep.Steps {
    private static final int PAGE = 128;
    /** The most events that Redis copies in one step. */
    private static final int BLANKED_AT_ONCE = 1_000;

    private final ErasePorts ports;
    /** The last blanking. One runs at a time, because each doubles a live log in Redis. Guarded by this. */
    private Future<?> blanking = Future.succeededFuture();

    LiveSweep(ErasePorts ports) {
        this.ports = ports;
    }

    /** Sweeps the stripes one after the other. A stripe that fails holds up no other. */
    @Override
    public Future<?> sweep(KeeperStream stream, Erasure erasure) {
        Future<?> all = Future.succeededFuture();
        for (int stripe = 0; stripe < stream.stripes(); stripe++) {
            OfStripe next = new OfStripe(stream, stripe, erasure);
            Future<?> before = all;
            all = before.transform(ended -> Future.join(before, next.run()));
        }
        return all;
    }

    @Override
    public Future<?> sweepShared() {
        return ports.targetsOrRefuse().rewriteRedisFile();
    }

    private synchronized Future<?> blank(StripeId stripe, Erasure erasure) {
        blanking = blanking.transform(ended -> ports.liveLog().blank(stripe, erasure, BLANKED_AT_ONCE));
        return blanking;
    }

    private final class OfStripe {
        private final KeeperStream stream;
        private final StripeId stripe;
        private final Erasure erasure;
        /** No erased event has a later entry. */
        private final long endMs;

        OfStripe(KeeperStream stream, int stripe, Erasure erasure) {
            this.stream = stream;
            this.stripe = stream.stripe(stripe);
            this.erasure = erasure;
            endMs = Math.max(
                    stream.newestKnown().ms(),
                    Math.max(erasure.highest().ms(), ports.clock().wallMs()));
        }

        Future<?> run() {
            // Under an acceptance window, also an earlier one, an entry may lie anywhere above its event's id.
            Promise<Position> found = Promise.promise();
            search(Position.ZERO, Position.ZERO, found);
            // A killed process may have left a copy, with the payloads of events that were erased since.
            return found.future()
                    .compose(entry -> ports.liveLog().dropBlanking(stripe).map(entry))
                    .compose(entry -> entry.equals(Position.ZERO) ? Future.succeededFuture() : trim(entry, entry));
        }

        /** Finds the last entry with an erased payload. */
        private void search(Position after, Position last, Promise<Position> found) {
            ports.liveLog()
                    .range(stripe, after, Position.MAX, PAGE)
                    .onComplete(
                            page -> {
                                Position entry = page.events().stream()
                                        .filter(erasure::hides)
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

        private Future<?> trim(Position entry, Position through) {
            stream.erasing.sweepBelow(Position.max(stream.sweepsBelow(), through.next()));
            return ports.targetsOrRefuse()
                    .trim(stream)
                    .compose(trimmed -> ports.liveLog().range(stripe, Position.ZERO, entry, 1))
                    .compose(left -> left.events().isEmpty()
                            ? Future.succeededFuture()
                            : trimFurther(entry, through).mapEmpty());
        }

        private Future<?> trimFurther(Position entry, Position through) {
            return ports.liveLog()
                    .range(stripe, through, ports.reads().watermark(stream), PAGE)
                    .compose(next -> (next.last().isAfter(through) ? trim(entry, next.last()) : blank(stripe, erasure))
                            .mapEmpty());
        }
    }
}
