package dev.tidemark.cluster;

import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Decides which node should own which shard. All nodes that see the same table decide alike.
 *
 * @param loads the number of shards of each node that accepts more
 */
record Placement(Map<String, Integer> loads) {
    /** Sorts the least loaded node first, and breaks ties by name. */
    private static final Comparator<Map.Entry<String, Integer>> BY_LOAD =
            Map.Entry.<String, Integer>comparingByValue().thenComparing(Map.Entry.comparingByKey());

    Placement {
        loads = Map.copyOf(loads);
    }

    /** Returns this placement without one node. */
    Placement without(String node) {
        Map<String, Integer> others = new TreeMap<>(loads);
        others.remove(node);
        return new Placement(others);
    }

    /** The node that has the fewest shards; null if no node can get any. */
    @Nullable
    String least() {
        return loads.entrySet().stream().min(BY_LOAD).map(Map.Entry::getKey).orElse(null);
    }

    /**
     * Assigns shards one by one, each to the node that has the fewest at that point. Empty if no node accepts shards.
     */
    Map<Integer, String> deal(Collection<Integer> shards) {
        Map<Integer, String> dealt = new TreeMap<>();
        Map<String, Integer> now = new TreeMap<>(loads);
        for (int shard : shards) {
            now.entrySet().stream().min(BY_LOAD).ifPresent(least -> {
                dealt.put(shard, least.getKey());
                least.setValue(least.getValue() + 1);
            });
        }
        return dealt;
    }

    /**
     * Returns the node that should get a shard from {@code giver} to even out the load; null if there is none. Only the
     * most loaded node hands shards over.
     */
    @Nullable
    String receiver(String giver) {
        var most = loads.entrySet().stream().max(BY_LOAD);
        String least = least();
        return most.isPresent()
                        && least != null
                        && most.get().getKey().equals(giver)
                        && most.get().getValue() - loads.getOrDefault(least, 0) >= 2
                ? least
                : null;
    }
}
