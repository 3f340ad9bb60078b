package dev.tidemark.livelog;

/**
 * The length of a stripe's live log, and the ordinals at its ends.
 *
 * @param exists true if the key is there and belongs to this stripe
 * @param length number of events, and of foreign entries
 * @param firstOrdinal ordinal of the oldest event; 0 if there is none, or the entry has none
 * @param lastOrdinal ordinal of the newest event; 0 if there is none, or the entry has none
 */
public record LiveLogCensus(boolean exists, long length, long firstOrdinal, long lastOrdinal) {
    /** True if the oldest or the newest entry isn't the keeper's. */
    public boolean hasForeignEnd() {
        return length > 0 && (firstOrdinal == 0 || lastOrdinal == 0);
    }

    /**
     * Number of entries beyond one for each ordinal; negative if there are ordinals without an entry. Means nothing if an end is foreign.
     */
    public long surplus() {
        return length == 0 ? 0 : length - (lastOrdinal - firstOrdinal + 1);
    }
}
