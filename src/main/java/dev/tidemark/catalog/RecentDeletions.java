package dev.tidemark.catalog;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.StreamName;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The streams that a shard has deleted last. A new stream learns here that it replaces one, and a reader that returns
 * learns where its stream has ended. A name is known only by its <i>key</i>, a hash. Any thread.
 */
public final class RecentDeletions {
    public static final int NAMES_MAX = 20_000;

    /** The cursor at each stream's end, or null if that isn't known. By key, oldest first. Guarded by this object. */
    private final Map<Long, @Nullable Cursor> ends = new LinkedHashMap<>();

    /** The key of a {@link StreamName#diskName}, by FNV-1a. Keys are stored, so this must not change. */
    public static long keyOf(String diskName) {
        return diskName.chars().asLongStream().reduce(0xcbf29ce484222325L, (sum, c) -> (sum ^ c) * 0x100000001b3L);
    }

    /** @param end the cursor of a reader that has all events; null if it isn't known */
    public synchronized void add(StreamName name, @Nullable Cursor end) {
        if (name.isHidden()) {
            return;
        }
        long key = keyOf(name.diskName());
        ends.remove(key);
        ends.put(key, end);
        if (ends.size() > NAMES_MAX) {
            ends.remove(ends.keySet().iterator().next());
        }
    }

    /** Adds the deletions of earlier owners, as far as there is room. Their keys come oldest first. */
    public synchronized void addEarlier(List<Long> keys) {
        Map<Long, @Nullable Cursor> own = new LinkedHashMap<>(ends);
        ends.clear();
        keys.stream()
                .skip(Math.max(0, keys.size() + own.size() - NAMES_MAX))
                .filter(key -> !own.containsKey(key))
                .forEach(key -> ends.put(key, null));
        ends.putAll(own);
    }

    synchronized boolean has(StreamName name) {
        return ends.containsKey(keyOf(name.diskName()));
    }

    /** The end of the last deleted stream of a name; null if it isn't known. */
    public synchronized @Nullable Cursor endOf(StreamName name) {
        return ends.get(keyOf(name.diskName()));
    }
}
