package dev.tidemark.shard;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.shard.interim.Interim;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;

/** Archives events for those who wait for that. They ask only while the shard runs, when all parts are there. */
record Archiving(Shard shard) {

    /** {@code ack=archived}: asks the fold until the watermark has reached the events. */
    Future<Void> archived(LiveStream stream, Position through) {
        return shard.fold
                .foldAll(stream)
                .compose(watermark -> watermark.isBefore(through) ? archived(stream, through) : keep(stream, through));
    }

    /** Completes when folded events count as archived, and the watermark shows that. */
    Future<Void> keep(LiveStream stream, Position through) {
        return shard.state
                .keep(stream, through, shard.tier)
                .compose(kept -> shard.ends == null
                        ? Future.succeededFuture()
                        : shard.ends.catchUp((KeeperStream) stream).otherwiseEmpty());
    }

    /** The position up to which both archive and tier have a stream. */
    Position kept(LiveStream stream) {
        return Position.min(
                shard.fold.status(stream).watermark(),
                shard.tier == null ? Position.MAX : shard.tier.prunable().of(stream.id()));
    }

    /** Folds a stream for a client; returns a watermark that no later answer falls below. */
    Future<Position> foldNow(StreamName name) {
        LiveStream stream = shard.streams.find(name);
        return stream == null || shard.interim != null
                ? Future.failedFuture(stream == null ? Problem.noStream(name) : Interim.needsTier(name))
                : shard.retention
                        .foldNow(name)
                        .compose(folded -> keep(stream, folded).map(folded));
    }
}
