package dev.tidemark.catalog;

import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.StreamSettings;

/** The record of a stream in memory, and the settings that follow from it. The {@link Catalog} changes both; any thread reads. */
public final class CatalogEntry {
    private final StreamId id;
    volatile StreamRecord record;
    volatile StreamSettings settings;

    /** True once the stream is deleted or renamed. No later record may replace a tombstone. */
    volatile boolean hasEnded;

    volatile boolean isEnding;

    public CatalogEntry(StreamRecord record, StreamSettings settings) {
        id = record.id();
        this.record = record;
        this.settings = settings;
    }

    public StreamId id() {
        return id;
    }

    /** The record as it is stored. */
    public StreamRecord record() {
        return record;
    }

    /** The chosen settings, and defaults for the others. */
    public StreamSettings settings() {
        return settings;
    }

    /** True from the start of a deletion on, unless that has failed. */
    public boolean isEnding() {
        return isEnding;
    }

    /** Applies settings that aren't stored yet. */
    public void apply(StreamSettings next) {
        settings = next;
    }
}
