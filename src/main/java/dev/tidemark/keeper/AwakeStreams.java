package dev.tidemark.keeper;

import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * The streams of a shard that aren't idle, by name. A hash map serves the look-up of each request, and a sorted map
 * serves lists. Any thread.
 */
final class AwakeStreams {
    private final Map<String, KeeperStream> byName = new ConcurrentHashMap<>();
    private final ConcurrentSkipListMap<String, KeeperStream> inOrder = new ConcurrentSkipListMap<>();

    synchronized void put(String name, KeeperStream stream) {
        inOrder.put(name, stream);
        byName.put(name, stream);
    }

    synchronized void remove(String name) {
        byName.remove(name);
        inOrder.remove(name);
    }

    @Nullable
    KeeperStream get(String name) {
        return byName.get(name);
    }

    @Nullable
    String ceilingKey(String name) {
        return inOrder.ceilingKey(name);
    }

    @Nullable
    String higherKey(String name) {
        return inOrder.higherKey(name);
    }

    /** A live view in the order of names. */
    Collection<KeeperStream> values() {
        return inOrder.values();
    }
}
