package dev.tidemark.resp.command;

import dev.tidemark.event.CopyHead;
import dev.tidemark.event.ReservedType;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.PositionRange;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.Reads;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** A read that leaves out blanks, which don't count for its limit. A page may have no events. Once the limit is reached, the cursor is useless. */
final class ScanWithoutBlanks implements Reads.Scan {
    private final Reads.Scan all;
    private final boolean descending;
    private long wanted;
    private long blanks;

    private ScanWithoutBlanks(Reads.Scan all, PositionRange range) {
        this.all = all;
        descending = range.descending();
        wanted = range.limit();
    }

    static Future<Reads.Scan> of(Reads reads, StreamName name, PositionRange range) {
        return reads.scan(name, new PositionRange(range.after(), range.through(), Long.MAX_VALUE, range.descending()))
                .map(all -> new ScanWithoutBlanks(all, range));
    }

    static boolean isBlank(Slice slice, int index) {
        return ReservedType.isErased(slice.chunk().type(index));
    }

    /**
     * A collection's copy of an erased event stays an entry, like a copy that is made after the erasure. It still names
     * its source, and no record lists it, so {@code XLEN} counts it.
     */
    private static boolean isLeftOut(Slice slice, int index) {
        Chunk chunk = slice.chunk();
        return isBlank(slice, index)
                && CopyHead.cursorOf(chunk.slab(), chunk.payloadStart(index), chunk.payloadLength(index)) == null;
    }

    /** Reads the next page. The page size doubles within a run of blanks, so that a small COUNT doesn't need a read for each blank. */
    @Override
    public Future<ReadPage> next(int eventsMax, long bytesMax) {
        return all.next((int) Math.min(eventsMax, Math.max(wanted, blanks)), bytesMax)
                .map(page -> {
                    List<Slice> events = withoutBlanks(page.events());
                    blanks += Slice.count(page.events()) - Slice.count(events);
                    events = upToLimit(events);
                    return new ReadPage(
                            events,
                            page.gaps(),
                            page.cursor(),
                            page.end() || wanted == 0,
                            page.bounded() && wanted > 0,
                            page.complete());
                });
    }

    private static List<Slice> withoutBlanks(List<Slice> events) {
        List<Slice> runs = new ArrayList<>();
        for (Slice slice : events) {
            int from = slice.from();
            for (int i = from; i <= slice.to(); i++) {
                if (i == slice.to() || isLeftOut(slice, i)) {
                    if (i > from) {
                        runs.add(new Slice(slice.chunk(), from, i));
                    }
                    from = i + 1;
                }
            }
        }
        return runs;
    }

    /** Takes the events that are still wanted, in reading order. */
    private List<Slice> upToLimit(List<Slice> events) {
        List<Slice> taken = new ArrayList<>();
        for (int i = 0; i < events.size() && wanted > 0; i++) {
            Slice slice = events.get(descending ? events.size() - 1 - i : i);
            int count = (int) Math.min(wanted, slice.count());
            int from = descending ? slice.to() - count : slice.from();
            taken.add(new Slice(slice.chunk(), from, from + count));
            wanted -= count;
        }
        if (descending) {
            Collections.reverse(taken);
        }
        return taken;
    }

    @Override
    public int members() {
        return all.members();
    }

    @Override
    public long keptBytes() {
        return all.keptBytes();
    }
}
