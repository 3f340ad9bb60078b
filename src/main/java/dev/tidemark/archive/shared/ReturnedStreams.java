package dev.tidemark.archive.shared;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Generation;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds <i>absent</i> streams, which only Redis knows, in a file of the shared queue that an operator has put back.
 *
 * <p>Suppose that the queue and its index have lost their end, and with it a stream's creation. The server runs on, so
 * the index passes those entries, and a compaction marks their file as removed. An ordinary start would skip that file
 * when it is back, and the next compaction would delete it. So a start with absent streams reads all files.
 *
 * <p>Blocks, and must precede any use of the streams.
 */
public final class ReturnedStreams {
    private static final Logger LOG = LoggerFactory.getLogger(ReturnedStreams.class);

    private final SharedQueue queue;

    public ReturnedStreams(SharedQueue queue) {
        this.queue = queue;
    }

    /** Gives a row to each of these streams that a file has. */
    public void search(Collection<StreamRecord> absent) {
        if (absent.isEmpty() || !queue.exists()) {
            return;
        }
        Map<Long, List<Map.Entry<Long, EntryHeader>>> found = new LinkedHashMap<>();
        absent.forEach(record -> found.put(record.id().generation().number(), new ArrayList<>()));
        queue.log().readFiles((entry, header, excerpts) -> {
            List<Map.Entry<Long, EntryHeader>> headers = found.get(header.generation());
            if (headers != null && !header.name().isEmpty()) {
                headers.add(Map.entry(entry, header));
            }
        });
        // New entries begin a new file, so that a file that is put back later replaces none of them.
        var unused = queue.writer().locked(queue.log()::roll);
        found.values().forEach(this::takeBack);
    }

    private void takeBack(List<Map.Entry<Long, EntryHeader>> headers) {
        EntryHeader newest =
                headers.isEmpty() ? null : headers.get(headers.size() - 1).getValue();
        // A stream that was deleted, or has gone on in its folder, doesn't come back from here.
        if (newest == null || newest.kind() != EntryHeader.Kind.STREAM) {
            return;
        }
        headers.forEach(header -> queue.rows.apply(header.getKey(), header.getValue()));
        LOG.info("{} is back, from a file of the shared queue", newest.id());
        queue.upkeep().compactSoon();
        Row row = queue.row(newest.id());
        if (row != null) {
            rewrite(row);
        }
    }

    /** Writes a stream to the queue's end, because the index and the tier lack its old entries. */
    private void rewrite(Row row) {
        RecentPart recent = row.state().recent(new Generation(row.generation));
        try {
            Map<Long, byte[]> excerpts = queue.log()
                    .excerpts(Arrays.stream(recent.entries()).sorted().toArray());
            queue.writer().writeAhead(List.of(Compaction.rewriteOf(queue, row, recent, excerpts)));
        } catch (ArchiveException e) {
            LOG.warn("the next compaction writes {} anew: {}", row.id(), e.getMessage());
        }
    }
}
