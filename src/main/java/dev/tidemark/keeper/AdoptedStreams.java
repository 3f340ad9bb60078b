package dev.tidemark.keeper;

import dev.tidemark.catalog.Catalog;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.stripe.AdoptedStripe;
import dev.tidemark.stream.KeyNote;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.Loss;
import dev.tidemark.stream.TakeIn;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Passes the entries that other programs wrote to Redis to the keepers of the adopted streams. */
public final class AdoptedStreams implements TakeIn {
    private final KeeperGroup keepers;
    private final StreamDirectory streams;
    private final Catalog catalog;
    private final KeyNote.Store notes;

    public AdoptedStreams(KeeperGroup keepers, StreamDirectory streams, Catalog catalog, KeyNote.Store notes) {
        this.keepers = keepers;
        this.streams = streams;
        this.catalog = catalog;
        this.notes = notes;
    }

    @Override
    public Future<Opened> open(LiveStream stream) {
        return keepers.onAdopted(stream, AdoptedStripe::end)
                .compose(end -> end.isNew()
                        ? Future.succeededFuture(end)
                        : notes.note(stream).map(note -> end.with(note == null ? copiedNote(stream) : note)));
    }

    /**
     * Rebuilds a key's note from the stream's record, which has a part of it. Unlike the note, the record is also in
     * the tier and in backups. Null if the record has none.
     */
    private static @Nullable KeyNote copiedNote(LiveStream stream) {
        StreamRecord.KeyEnds ends = ((KeeperStream) stream).entry.record().keyEnds();
        return ends == null ? null : new KeyNote(ends.began(), ends.lostThrough(), null, true);
    }

    @Override
    public Future<Long> take(LiveStream stream, List<Entry> entries, List<Loss> losses) {
        return keepers.onAdopted(stream, stripe -> stripe.take(entries, losses));
    }

    @Override
    public Future<Void> foldAll(LiveStream stream) {
        return streams.foldAll(stream);
    }

    @Override
    public Future<Void> note(LiveStream stream, KeyNote note) {
        return notes.note(stream, note);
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
