package dev.tidemark.livelog;

import dev.tidemark.event.Event;
import dev.tidemark.event.id.Position;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;

/**
 * Collects one page of events from the entries of a live log. Redis limits a response only by count, so the page is fetched in parts: first a few entries, then
 * as many as would fit if all were as large as the largest so far. A page that reaches its size limit ends early, and is marked as full.
 *
 * <p>A pack is stored under the id of its last event. So the first entry above a range may have events of the range, and is examined too.
 */
public final class PageCollector {
    public static final int COUNT_MAX = 1_000;
    /** Bytes of payloads and headers after which a page ends. */
    public static final int PAGE_BYTES = 8 << 20;
    /** Factor by which each part is larger than the one before. */
    public static final int GROWTH = 8;

    /** A page of so few events takes two parts at most, unless its entries are large. */
    public static final int SHORT = 16;

    /**
     * An entry of the live log.
     *
     * @param events in rising order; empty if the entry is foreign
     * @param name the id of a foreign entry as Redis writes it, which may be above what a position holds; else empty
     * @param bytes size of the payloads, or of a foreign entry
     */
    public record Entry(Position id, List<Event> events, String name, int bytes) {
        /** The entry id as Redis writes it. */
        public String idText() {
            return name.isEmpty() ? id.entryId() : name;
        }
    }

    /** Fetches the entries of one key. */
    public interface Entries {
        /** At most {@code count} entries from {@code start} to {@code end}, both inclusive. Each is decoded when it is taken. */
        Future<List<Entry>> fetch(Position start, Position end, int count, boolean reverse);
    }

    private final Entries entries;
    private final Position bound;
    private final int count;
    private final boolean reverse;
    private final List<Event> events = new ArrayList<>();
    private final List<Entry> foreign = new ArrayList<>();
    private boolean allForeign;
    private Position last;
    private int seen;
    private long bytes;
    private int largest = 1;
    private int mostEvents = 1;
    private int next;

    /**
     * @param start exclusive
     * @param bound inclusive
     * @param firstPart number of entries that are fetched first
     */
    public PageCollector(Entries entries, Position start, Position bound, int count, boolean reverse, int firstPart) {
        if (count < 1 || count > COUNT_MAX) {
            throw new IllegalArgumentException("count is " + count + "; allowed is 1 to " + COUNT_MAX);
        }
        this.entries = entries;
        this.last = start;
        this.bound = bound;
        this.count = count;
        this.reverse = reverse;
        next = firstPart;
    }

    /** Treats all entries as foreign, whatever their content. */
    public void takeAllAsForeign() {
        allForeign = true;
    }

    /** The foreign entries of the page. */
    public List<Entry> foreign() {
        return foreign;
    }

    public Future<LiveLogPage> run() {
        if (!reverse || last.equals(Position.MAX) || isAtBound()) {
            return part();
        }
        return entries.fetch(last, Position.MAX, 1, false).compose(above -> {
            above.forEach(this::takeEvents);
            return isFull() ? page(true) : part();
        });
    }

    private boolean isAtBound() {
        return reverse ? !last.isAfter(bound) : !last.isBefore(bound);
    }

    private boolean isFull() {
        return seen >= count || bytes >= PAGE_BYTES;
    }

    private Future<LiveLogPage> part() {
        if (isAtBound()) {
            return page(false);
        }
        long fitting = Math.max(1, (PAGE_BYTES - bytes) / largest);
        int asked = (int) Math.min(Math.min(next, fitting), (count - seen - 1) / mostEvents + 1);
        next = count <= SHORT ? count : asked * GROWTH;
        return entries.fetch(reverse ? last.previous() : last.next(), bound, asked, reverse)
                .compose(found -> {
                    for (int i = 0; i < found.size() && seen < count; i++) {
                        take(found.get(i));
                    }
                    if (seen >= count || (found.size() == asked && isFull())) {
                        return page(true);
                    }
                    return found.size() == asked ? part() : beyondBound();
                });
    }

    /** Examines the entry after the last one. That may be a pack that begins within the range, or an entry that has just arrived. */
    private Future<LiveLogPage> beyondBound() {
        if (reverse || bound.equals(Position.MAX) || isAtBound()) {
            return page(false);
        }
        return entries.fetch(last.next(), Position.MAX, 1, false).compose(found -> {
            Entry entry = found.isEmpty() ? null : found.get(0);
            if (entry == null || entry.id.isAfter(bound)) {
                if (entry != null) {
                    takeEvents(entry);
                }
                return page(seen >= count);
            }
            take(entry);
            return isFull() ? page(true) : part();
        });
    }

    private void take(Entry entry) {
        largest = Math.max(largest, entry.bytes);
        if (allForeign || entry.events.isEmpty()) {
            foreign.add(entry);
            last = entry.id;
            bytes += entry.bytes;
            seen++;
        } else {
            mostEvents = Math.max(mostEvents, entry.events.size());
            takeEvents(entry);
        }
    }

    /** Takes the events of an entry that lie in the rest of the range, as far as there is room. */
    private void takeEvents(Entry entry) {
        List<Event> all = entry.events;
        int step = reverse ? -1 : 1;
        int i = reverse ? countThrough(all, last.previous()) - 1 : countThrough(all, last);
        for (; i >= 0 && i < all.size() && seen < count; i += step) {
            Event event = all.get(i);
            if (step * event.entry().compareTo(bound) > 0) {
                return;
            }
            events.add(event);
            last = event.entry();
            bytes += event.bytes();
            seen++;
        }
    }

    /** Number of events with an entry id at or below a position. */
    private static int countThrough(List<Event> rising, Position position) {
        int low = 0;
        int high = rising.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (rising.get(middle).entry().isAfter(position)) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }

    private Future<LiveLogPage> page(boolean full) {
        return Future.succeededFuture(new LiveLogPage(List.copyOf(events), foreign.size(), last, full));
    }
}
