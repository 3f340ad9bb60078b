package dev.tidemark.archive.shared;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * The rows of existing streams, by name. Look-ups use a hash map. Only listings need the names in order, which costs
 * several times as much, so a start loads the queue unsorted. One thread at a time changes the rows, and another may
 * sort them meanwhile. Any thread reads.
 */
final class RowsByName {
    /** Journals are always kept in order, because groups need them right after a start. */
    private static final String JOURNALS = StreamName.journalPrefix("");

    private final Map<String, Row> byHash = new ConcurrentHashMap<>();
    private final ConcurrentSkipListMap<String, Row> inOrder = new ConcurrentSkipListMap<>();

    /** True once sorting has begun. Changes must then go into the sorted map too. */
    private volatile boolean keepsOrder;

    private volatile boolean isSorted;

    @Nullable
    Row find(String name) {
        return byHash.get(name);
    }

    /** All rows, in no particular order. */
    Collection<Row> all() {
        return byHash.values();
    }

    /** Adds a row, and returns the row that had its name before. */
    @Nullable
    Row put(Row row) {
        Row before = byHash.put(row.name, row);
        if (keepsOrder || isJournal(row.name)) {
            inOrder.put(row.name, row);
        }
        return before;
    }

    private static boolean isJournal(String name) {
        return name.startsWith(JOURNALS);
    }

    /** Does nothing if another row has the name by now. */
    void remove(Row row) {
        byHash.remove(row.name, row);
        inOrder.remove(row.name, row);
    }

    /** Fills the sorted map, unless that is done. Takes a few microseconds for each row. */
    synchronized void sort() {
        if (isSorted) {
            return;
        }
        keepsOrder = true;
        Row[] rows = byHash.values().toArray(Row[]::new);
        // Insertions in order pass the same few nodes, which stay in the processor's cache.
        Arrays.sort(rows, Comparator.comparing(row -> row.name));
        for (Row row : rows) {
            inOrder.putIfAbsent(row.name, row);
            // The other thread may have removed or replaced this row since the array was filled.
            if (!row.equals(byHash.get(row.name))) {
                inOrder.remove(row.name, row);
            }
        }
        isSorted = true;
    }

    /**
     * The names from {@code first} on, in order. Journals can be listed before the rows are sorted, but the names after
     * them may then be missing.
     *
     * @throws Problem if the rows aren't sorted yet, and {@code first} isn't the name of a journal
     */
    Iterator<String> namesFrom(String first) {
        if (!isSorted && !isJournal(first)) {
            throw Problem.unavailable(
                    Problem.Stored.NO,
                    "the " + byHash.size()
                            + " young streams are still being sorted after a start; list them again soon");
        }
        return inOrder.tailMap(first).keySet().iterator();
    }
}
