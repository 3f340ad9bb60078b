package dev.tidemark.livelog;

/**
 * The counts in the oldest or the newest entry of a live log, from which the length of the whole log is computed.
 *
 * @param ordinal of its last event; 0 if it is foreign
 * @param count number of its events
 * @param packedBefore see {@link NewEntries#packedBefore}
 */
public record EntryEnd(long ordinal, long count, long packedBefore) {
    /** Stands for a foreign entry, or for none. */
    public static final EntryEnd NONE = new EntryEnd(0, 1, 0);

    /** The count of {@link #packedBefore} for the next entry. */
    public long packedAfter() {
        return packedBefore + count - 1;
    }

    /** Number of events in a live log with so many entries, from this one to {@code last}. A foreign entry counts as one. */
    public long events(long entries, EntryEnd last) {
        return entries + (ordinal == 0 || last.ordinal == 0 ? 0 : Math.max(0, last.packedAfter() - packedBefore));
    }

    /** The census of such a live log. */
    public LiveLogCensus census(long entries, EntryEnd last) {
        return new LiveLogCensus(true, events(entries, last), Math.max(0, ordinal - count + 1), last.ordinal);
    }
}
