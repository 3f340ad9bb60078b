package dev.tidemark.livelog;

import dev.tidemark.block.Block;
import dev.tidemark.block.BlockWriter;
import dev.tidemark.event.Event;
import java.util.ArrayList;
import java.util.List;

/**
 * The events of one append, in the form in which the live log stores them: an entry for each event, or a few packs. A pack is one entry with a {@link Block},
 * under the entry id of its last event. So a trim never removes an event at or above its bound.
 *
 * @param events in rising order of their entry ids, with ordinals that follow each other
 * @param packs all these events, in the same order; empty for an entry each
 * @param packedBefore number of the stripe's earlier events that share an entry with a later one. Entries carry this count, so the two ends of a live log show
 *     how many events it has
 */
public record NewEntries(List<Event> events, List<Block> packs, long packedBefore) {
    /** Smallest number of events that are packed. With fewer, most of an append's cost is its request. */
    public static final int PACKED_MIN = 10;
    /** Payload bytes at which a pack ends, unless a third of that or less would be left. A reader inflates a whole pack for one event. */
    public static final int PACK_BYTES = 192 << 10;

    /** An entry for each event, in a stripe without packs. */
    public static NewEntries plain(List<Event> events) {
        return new NewEntries(events, List.of(), 0);
    }

    /**
     * Packs the events of a stripe, unless one of them is too large for that. The first pack has at least two events, because Redis uses up
     * the first event's id for a check.
     */
    public static NewEntries packed(int stripe, List<Event> events, long packedBefore, int packBytes) {
        if (events.size() < 2) {
            return new NewEntries(events, List.of(), packedBefore);
        }
        long left = 0;
        for (int i = 0; i < events.size(); i++) {
            Event event = events.get(i);
            if (!BlockWriter.takes(event.payload().length, event.type(), event.extras())) {
                return new NewEntries(events, List.of(), packedBefore);
            }
            left += packedBytes(events, i);
        }
        List<Block> packs = new ArrayList<>(1);
        try (BlockWriter writer = BlockWriter.borrow()) {
            for (int i = 0; i < events.size(); i++) {
                boolean enough = writer.count() > 1 && writer.payloadBytes() >= packBytes && left > packBytes / 3;
                if (enough || !writer.hasRoom()) {
                    packs.add(writer.finishPack());
                }
                writer.add(stripe, events.get(i));
                left -= packedBytes(events, i);
            }
            packs.add(writer.finishPack());
        }
        return new NewEntries(events, packs, packedBefore);
    }

    /** An event's share of {@link BlockWriter#payloadBytes}. */
    private static int packedBytes(List<Event> events, int i) {
        Event event = events.get(i);
        return i > 0 && event.type().equals(events.get(i - 1).type()) ? event.payload().length : event.bytes();
    }

    /** Packs the events that were one pack before some of them became blanks. */
    public static Block onePack(int stripe, List<Event> events) {
        try (BlockWriter writer = BlockWriter.borrow()) {
            events.forEach(event -> writer.add(stripe, event));
            return writer.finishPack();
        }
    }

    /** The count of {@link #packedBefore} for the next append. */
    public long packedAfter() {
        return packs.isEmpty() ? packedBefore : packedBefore + events.size() - packs.size();
    }

    /** The last event of one of the packs. */
    public Event lastOf(Block pack) {
        return events.get((int) (pack.firstOrdinal() - events.get(0).ordinal()) + pack.count() - 1);
    }
}
