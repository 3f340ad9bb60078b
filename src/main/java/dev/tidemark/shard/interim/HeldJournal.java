package dev.tidemark.shard.interim;

import dev.tidemark.archive.ArchivePage;
import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.livelog.LiveLogPage;
import dev.tidemark.livelog.LiveLogReader;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletionException;

/**
 * Lets an interim owner read a journal's archived records, which it needs to load the groups. It has no archive, but
 * the previous owner has kept these records in Redis ({@link JournalHolds}). A read goes from the watermark downwards,
 * and ends at the first missing record, because the tier may have that one.
 */
record HeldJournal(LiveLogReader liveLog, StripeId journal, Position watermark) {
    private static final int PAGE_RECORDS = 64;

    /**
     * The newest records with {@code from <= id < before}. Fails if only the tier has the first of them. Blocking I/O.
     */
    ArchivePage readReverse(Position before, Position from, int eventsMax, int bytesMax) {
        // A record may be returned only if it adjoins the next newer one, so that no record is skipped unnoticed. For a
        // page that begins below the watermark, read that newer record first.
        List<Event> above =
                before.isAfter(watermark) ? List.of() : await(liveLog.range(journal, before.previous(), watermark, 1));
        List<Event> falling = await(liveLog.rangeReverse(
                journal, Position.min(before, watermark.next()), from, Math.min(eventsMax, PAGE_RECORDS)));
        Event later = above.isEmpty() ? null : above.get(0);
        Deque<Event> rising = new ArrayDeque<>();
        long bytes = 0;
        for (Event record : falling) {
            // The first record must be the watermark itself, or lie just before the newer one.
            boolean joins =
                    later == null ? record.id().equals(watermark) : InterimLimits.follows(record.ordinal(), later);
            if (!joins || bytes >= bytesMax) {
                break;
            }
            rising.addFirst(record);
            bytes += record.payload().length;
            later = record;
        }
        if (rising.isEmpty()) {
            throw InterimLimits.needsTier(journal.stream().name().owner());
        }
        ChunkBuilder page = new ChunkBuilder(journal.stream().generation(), 0);
        rising.forEach(page::add);
        // The last argument says that older records exist, unless this page has the journal's first.
        return new ArchivePage(page.view(), List.of(), !InterimLimits.follows(0, rising.getFirst()));
    }

    private static List<Event> await(Future<LiveLogPage> page) {
        try {
            return page.toCompletionStage().toCompletableFuture().join().events();
        } catch (CompletionException e) {
            throw new Problem(Problem.Kind.UNAVAILABLE, "the live log can't be reached").causedBy(e);
        }
    }
}
