package dev.tidemark.shard.interim;

import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.catalog.CatalogEntry;
import dev.tidemark.catalog.RecordStore;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StoredLoss;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.EventExtras;
import dev.tidemark.event.Finish;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.fold.ArchiveStreamStore;
import dev.tidemark.fold.StreamEnd;
import dev.tidemark.keeper.ArchivedState;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.stripe.Mint;
import dev.tidemark.livelog.LiveLogAdmin;
import dev.tidemark.livelog.LiveLogPage;
import dev.tidemark.livelog.LiveLogReader;
import dev.tidemark.livelog.LiveLogState;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the disk for an owner that serves from Redis alone. Such an owner folds, uploads and trims nothing, and
 * stores records only in Redis. So the next owner finds the tier as the previous one has left it, and recovers the rest
 * as after any kill. Any thread.
 *
 * <p>A stream's <i>end</i> is the summary of its archive that the previous owner has stored in Redis. A <i>key</i> is a
 * stripe's Redis key. A <i>fence</i> raises the last id of a stripe's Redis key without adding an entry, so that Redis
 * refuses late appends. An ordinary fence has a reserved form. After a loss, the fence looks like the id of an entry
 * that is gone instead, and so marks the loss.
 */
public final class Interim implements ArchivedState, RecordStore {

    public final EndTable table;
    private final LiveLogReader reader;
    private final LiveLogAdmin admin;

    public Interim(EndTable table, LiveLogReader reader, LiveLogAdmin admin) {
        this.table = table;
        this.reader = reader;
        this.admin = admin;
    }

    /** The archive for readers. */
    public ArchiveReader archive(LiveStream stream) {
        EndText found = table.of(stream.id());
        StreamEnd end = end(stream, found);
        HeldJournal held = stream.name().isOfGroups()
                ? new HeldJournal(reader, stream.stripe(0), end.count().watermark())
                : null;
        return new EndOnlyArchive(stream.id(), found == null ? Position.ZERO : found.copied(), end, held);
    }

    private static StreamEnd end(LiveStream stream, @Nullable EndText found) {
        return found == null ? StreamEnd.empty(stream.stripes()) : found.end();
    }

    // ---- for keepers

    @Override
    public boolean isReadable() {
        return false;
    }

    /**
     * Returns the archived state of a stripe that opens, taken from the stream's end. Refuses a stripe that may lack
     * events, because only the tier can show whether they are lost.
     */
    @Override
    public Future<Archived> recover(LiveStream stream, int stripe) {
        EndText found = table.of(stream.id());
        Optional.ofNullable(found).ifPresent(table::woke);
        Archived archived = end(stream, found).stripes().get(stripe).archived();

        // A key may end with a fence that marks a loss. That is no reason to refuse if the stream's record has that
        // very loss: the owner that stored it had the tier, or knew the loss from one that had. The record is used only
        // if the tier has everything that the end counts as archived.
        boolean isCopied = found == null || !found.copied().isBefore(archived.watermark());
        StoredLoss known =
                isCopied && stream instanceof KeeperStream kept ? kept.record().loss(stripe) : null;
        // Without the key, nothing shows which ordinals the tier has above the end. Only an idle stream, which
        // table.has() reports, may lack its key.
        boolean needsKey = !table.has(stream.id());
        Future<Boolean> hidesLoss = reader.state(stream.stripe(stripe))
                .map(key -> (needsKey && !key.exists())
                        || (hidesLoss(found, key) && (known == null || !Mint.isFenceOf(known, key.lastGenerated()))));
        Future<LiveLogPage> range = reader.range(stream.stripe(stripe), archived.watermark(), Position.MAX, 1);
        // Refuse if Redis hides a loss, if the archive has lost its newest events, or if the live log doesn't continue
        // the archive without a missing ordinal.
        return Future.all(hidesLoss, range)
                .map(both -> range.result())
                .compose(above -> hidesLoss.result()
                                || archived.newestEver().isAfter(archived.watermark())
                                || (!above.events().isEmpty()
                                        && !InterimLimits.follows(
                                                archived.lastOrdinal(),
                                                above.events().get(0)))
                        ? Future.failedFuture(
                                InterimLimits.needsTier(stream.name()).with("stored", Problem.Stored.NO.text()))
                        : Future.succeededFuture(archived));
    }

    /**
     * True if Redis shows that it has lost events, and only the tier can say whether it has them. There are two signs.
     * The stream's finish lies beyond everything that Redis and the tier are known to hold. Or the key's last id lies
     * beyond that, and is no ordinary fence, so it stands for an entry that is gone.
     *
     * <p>An opening without the tier could go wrong in two ways. If the end counts those events, it would treat them as
     * archived, and its fence would remove the marker of the loss. If not, it would assign their ordinals again, while
     * an upload with them may still arrive.
     */
    static boolean hidesLoss(@Nullable EndText end, LiveLogState key) {
        Finish finish = end == null ? null : end.end().finish();
        Position held = Position.max(end == null ? Position.ZERO : end.copied(), key.last());
        return (finish != null && finish.id().isAfter(held))
                || (!Mint.isFence(key.lastGenerated()) && key.lastGenerated().isAfter(held));
    }

    @Override
    public Future<List<StoredRequest>> requests(LiveStream stream, int stripe) {
        List<StoredRequest> requests =
                end(stream, table.of(stream.id())).stripes().get(stripe).requests();
        return requests == null
                ? Future.failedFuture(InterimLimits.needsTier(stream.name()))
                : Future.succeededFuture(requests);
    }

    @Override
    public Future<List<StoredRequest>> requestsWithKeys(LiveStream stream, int stripe) {
        return end(stream, table.of(stream.id())).stripes().get(stripe).lacksKeys()
                ? Future.failedFuture(InterimLimits.needsTier(stream.name()))
                : requests(stream, stripe);
    }

    private static Event withSequence(StreamEnd end) {
        Position id = end.count().watermark();
        EventExtras extras = new EventExtras(null, null, List.of(), end.sequence());
        return new Event(id, id, 0, Event.NO_TIME, false, ContentType.OCTET_STREAM, extras, new byte[0]);
    }

    /**
     * Builds a substitute for the newest event. Only its finish or sequence is known, and keepers need nothing else.
     */
    @Override
    public Future<@Nullable Event> newest(LiveStream stream) {
        StreamEnd end = end(stream, table.of(stream.id()));
        Finish finish = end.finish();
        if (finish == null) {
            return Future.<@Nullable Event>succeededFuture(end.sequence() == null ? null : withSequence(end));
        }
        byte[] payload = Finish.payload(finish.reason());
        ChunkBuilder one = new ChunkBuilder(stream.id().generation(), 0);
        one.add(
                0,
                finish.id(),
                finish.id(),
                end.count().lastOrdinal(0),
                Event.NO_TIME,
                false,
                Finish.STORED_TYPE,
                null,
                payload,
                0,
                payload.length);
        return Future.<@Nullable Event>succeededFuture(one.seal().event(0));
    }

    // ---- records; Redis has each change and each tombstone already

    @Override
    public Future<Void> create(CatalogEntry stream) {
        StreamRecord record = stream.record();
        return admin.create(record.id(), record.stripes(), RecordText.description(record))
                .recover(failure ->
                        undo(record).compose(undone -> Future.failedFuture(ArchiveStreamStore.asProblem(failure))));
    }

    /**
     * Undoes a failed creation, except that of a member: the deletion could arrive late, and the member's next attempt
     * has the same keys.
     */
    private Future<Void> undo(StreamRecord record) {
        return record.followsAHead() ? Future.succeededFuture() : remove(record);
    }

    @Override
    public Future<Void> replace(StreamRecord record) {
        return Future.succeededFuture();
    }

    @Override
    public Future<Void> rename(StreamRecord from, CatalogEntry history, CatalogEntry next) {
        return Future.failedFuture("a shard has no adopted streams");
    }

    @Override
    public Future<Void> markDeleted(StreamRecord record) {
        table.remove(record.id());
        return Future.succeededFuture();
    }

    /** Deletes the stream's keys. After a failure, the next owner removes the rest. */
    @Override
    public Future<Void> remove(StreamRecord record) {
        return admin.delete(record.id(), record.stripes()).otherwiseEmpty();
    }
}
