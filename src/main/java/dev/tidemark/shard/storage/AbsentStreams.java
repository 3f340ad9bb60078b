package dev.tidemark.shard.storage;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.StreamRecords.BadRecord;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.keeper.StreamDirectory;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Adds the streams whose folders or records a start couldn't read, so that their names stay taken and their requests are
 * refused. Any thread.
 *
 * <p>A long name is cut on disk. If the record doesn't show the name either, the stream is added at the first look-up of
 * a name that has this folder.
 */
final class AbsentStreams implements StreamDirectory.Unnamed {
    private final StreamRecords.Listing listing;
    private final Archive archive;
    private final Consumer<StreamRecord> found;

    /** The folders without a known name, by their disk names. */
    private final Map<String, BadRecord> unnamed = new ConcurrentHashMap<>();

    /** @param found adds a stream to the shard */
    AbsentStreams(StreamRecords.Listing listing, Archive archive, Consumer<StreamRecord> found) {
        this.listing = listing;
        this.archive = archive;
        this.found = found;
    }

    /** Adds the streams with known names. True if others are left. */
    boolean addNamed() {
        listing.absent().forEach(this::add);
        listing.unnamed().forEach(bad -> unnamed.putIfAbsent(bad.diskName(), bad));
        unnamed.values().forEach(archive.faults()::addUnnamed);
        return !unnamed.isEmpty();
    }

    @Override
    public boolean has(StreamName name) {
        return !unnamed.isEmpty() && unnamed.containsKey(name.diskName());
    }

    @Override
    public void add(StreamName name) {
        BadRecord bad = unnamed.get(name.diskName());
        if (bad != null) {
            add(new StreamRecord(Objects.requireNonNull(bad.idAs(name)), Map.of(), 0, false));
            archive.faults().named(bad);
            // Only now, so that a concurrent look-up finds either the folder or the stream.
            unnamed.remove(name.diskName());
        }
    }

    private void add(StreamRecord record) {
        BadRecord bad = listing.badRecordOf(record.id());
        if (bad != null) {
            archive.markUnreadable(record, bad);
        } else {
            archive.markAbsent(record);
        }
        found.accept(record);
    }
}
