package dev.tidemark.archive.store;

import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.archive.format.ProducerBounds;
import dev.tidemark.archive.format.ProducerCheckpoint;
import dev.tidemark.archive.queue.ExcerptAddress;
import dev.tidemark.block.Block;
import dev.tidemark.block.BlockRows;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Reads the stored requests of producers from an archive: those of the last checkpoint, and those of the events after
 * it. Unreadable parts are skipped, so their requests are forgotten. Readers get a gap for those events. One thread.
 */
public final class ProducerScan {
    private final ProducerCheckpoint.Join join = new ProducerCheckpoint.Join();
    private final Map<Integer, List<StoredRequest>> found = new TreeMap<>();

    /** The requests by stripe, oldest first. */
    static Map<Integer, List<StoredRequest>> run(ReaderLease lease) {
        return between(lease, lease.view().end().producers);
    }

    /**
     * The requests that are remembered at some point of the archive. The bounds come from the totals at that point, and
     * name the range that must be read.
     */
    public static Map<Integer, List<StoredRequest>> between(ReaderLease lease, ProducerBounds bounds) {
        return new ProducerScan().read(lease, bounds).found();
    }

    /** Continues the scan in an archive that follows the one read before. */
    public ProducerScan read(ReaderLease lease, ProducerBounds bounds) {
        ExcerptAddress start = new ArchiveSearch(lease).firstAbove(bounds.from().previous());
        lease.find(start, excerpt -> {
            Block block = excerpt.block();
            boolean isBeyond = excerpt.compareKey(bounds.through()) > 0;
            if (block != null) {
                take(Excerpt.inflate(block), bounds.through());
            } else if (!isBeyond) {
                take(excerpt);
            }
            return isBeyond;
        });
        return this;
    }

    private void take(BlockRows rows, Position through) {
        for (int i = 0; i < rows.count(); i++) {
            StoredRequest request = rows.extras(i) == null || rows.id(i).isAfter(through)
                    ? null
                    : StoredRequest.of(rows.id(i), rows.entry(i), rows.extras(i));
            if (request != null) {
                ofStripe(rows.stripe(i)).add(request);
            }
        }
    }

    /** The requests so far by stripe, oldest first. */
    public Map<Integer, List<StoredRequest>> found() {
        return found;
    }

    private void take(Excerpt excerpt) {
        if (excerpt.isProducers()) {
            List<ProducerCheckpoint.Part> parts = join.add(excerpt.producersPart());
            if (parts != null) {
                found.clear();
                for (ProducerCheckpoint.Part part : parts) {
                    if (!part.requests().isEmpty()) {
                        ofStripe(part.stripe()).addAll(part.requests());
                    }
                }
            }
        } else if (excerpt.hasEvents() && excerpt.hasProducer()) {
            StoredRequest request = excerpt.storedRequest();
            if (request != null) {
                ofStripe(excerpt.stripe()).add(request);
            }
        }
    }

    private List<StoredRequest> ofStripe(int stripe) {
        return found.computeIfAbsent(stripe, s -> new ArrayList<>());
    }
}
