package dev.tidemark.tier.sync;

import dev.tidemark.archive.Archive;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.runtime.Clock;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Warns of streams that a single server's tier has, and its data directory hasn't. Their folders may just be missing,
 * so only an operator removes the copies. Runs
 * on the worker for uploads; any thread may read the warning.
 */
final class StrayCopies {
    private static final long CHECK_EVERY_NS = 60_000_000_000L;

    private final ObjectStore store;
    private final Path archive;
    private final Clock clock;
    private final Deque<StreamObjects> suspects;
    private long checkAtNs;
    private volatile String warning = "";

    StrayCopies(ObjectStore store, Path archive, Collection<StreamObjects> suspects, Clock clock) {
        this.store = store;
        this.archive = archive;
        this.clock = clock;
        this.suspects = suspects.stream()
                .sorted(Comparator.comparing(StreamObjects::folder))
                .collect(Collectors.toCollection(ArrayDeque::new));
        checkAtNs = clock.monotonicNs();
    }

    /** The warning for health; empty if no such stream is known. */
    String warning() {
        return warning;
    }

    /** Checks one suspect. Only one, so that uploads don't wait. Blocking I/O. */
    void check() throws IOException {
        StreamObjects first = suspects.peek();
        if (first == null || clock.monotonicNs() - checkAtNs < 0) {
            return;
        }
        checkAtNs = clock.monotonicNs() + CHECK_EVERY_NS;
        StreamRecord record = recordIn(store, first);
        if (record == null || record.deleted() || Files.exists(Archive.folderOf(archive, record.id()))) {
            suspects.remove();
            checkAtNs = clock.monotonicNs();
            warning = "";
        } else {
            warning = "the tier has " + (record.id().name().isHidden() ? "" : "the stream ")
                    + record.id().name()
                    + (suspects.size() > 1 ? " and up to " + (suspects.size() - 1) + " more" : "")
                    + ", which this server hasn't got, and which a start from the tier may bring back. The tier may have"
                    + " the only copy, in " + first.folder()
                    + ": leave that alone, unless the stream was deleted on purpose";
        }
    }

    static @Nullable StreamRecord recordIn(ObjectStore store, StreamObjects stream) throws IOException {
        List<ObjectStore.Stored> records = store.list(StreamObjects.folderOf(stream.record(0, 0)));
        return records.isEmpty() ? null : RecordText.parse(StreamObjects.text(store, records.get(records.size() - 1)));
    }
}
