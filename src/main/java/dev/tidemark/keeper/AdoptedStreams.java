package dev.tidemark.keeper;

import dev.tidemark.catalog.Catalog;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.stripe.AdoptedStripe;
import dev.tidemark.stream.AdoptedKeyState;
import dev.tidemark.stream.AdoptedWriter;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.Loss;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Passes the entries that other programs wrote to Redis to the keepers of the adopted streams. It also stores each
 * key's {@link AdoptedKeyState}: what Tidemark must remember about that Redis key to notice, after a restart, that
 * entries were removed or that the key was recreated.
 */
public final class AdoptedStreams implements AdoptedWriter {
    private final KeeperGroup keepers;
    private final StreamDirectory streams;
    private final Catalog catalog;

    /** Stores the state of each adopted key. */
    private final AdoptedKeyState.Store keyStates;

    public AdoptedStreams(
            KeeperGroup keepers, StreamDirectory streams, Catalog catalog, AdoptedKeyState.Store keyStates) {
        this.keepers = keepers;
        this.streams = streams;
        this.catalog = catalog;
        this.keyStates = keyStates;
    }

    @Override
    public Future<Opened> open(LiveStream stream) {
        // Find the stream's end. Unless the stream was just created, add the key's stored state, or else the record's
        // copy.
        return keepers.onAdopted(stream, AdoptedStripe::end)
                .compose(end -> end.isNew()
                        ? Future.succeededFuture(end)
                        : keyStates
                                .keyState(stream)
                                .map(keyState -> end.with(keyState == null ? keyStateFromRecord(stream) : keyState)));
    }

    /**
     * Rebuilds a key's state from the partial copy that {@link #recordEnds} has put into the stream's record; null if
     * there is no copy. It is needed after a restore or a take-over, because only the record is in the tier and in
     * backups.
     */
    private static @Nullable AdoptedKeyState keyStateFromRecord(LiveStream stream) {
        StreamRecord.KeyEnds ends = ((KeeperStream) stream).entry.record().keyEnds();
        return ends == null ? null : new AdoptedKeyState(ends.began(), ends.lostThrough(), null, true, false);
    }

    @Override
    public Future<Long> write(LiveStream stream, List<Entry> entries, List<Loss> losses) {
        return keepers.onAdopted(stream, stripe -> stripe.take(entries, losses));
    }

    @Override
    public Future<Void> foldAll(LiveStream stream) {
        return streams.foldAll(stream);
    }

    @Override
    public Future<Void> storeKeyState(LiveStream stream, AdoptedKeyState keyState) {
        return keyStates.keyState(stream, keyState);
    }

    @Override
    public Future<Void> recordEnds(LiveStream stream, long began, Position lostThrough) {
        return catalog.revise(((KeeperStream) stream).entry, record -> record.withKeyEnds(began, lostThrough));
    }

    @Override
    public void foldSoon(LiveStream stream) {
        keepers.foldSoon(stream);
    }

    @Override
    public Future<LiveStream> startAnew(LiveStream stream) {
        return streams.startAnew(stream);
    }
}
