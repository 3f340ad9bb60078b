package dev.tidemark.keeper.append;

import dev.tidemark.event.Producer;
import java.util.HashMap;
import java.util.Map;

/**
 * Shares the slots of a bounded table among clients, so that one client can't keep others out. The table's nominal
 * slots go to the first who ask. An eighth more is a reserve. There, a connection gets a slot only while it holds fewer
 * slots than are left, and in the last quarter of the reserve the same applies to an address. So clients that hold many
 * slots are refused first, and clients that hold few still find one. One thread.
 *
 * <p>Clients are named {@code address#connection}. The empty name stands for all clients from before this process.
 *
 * <p>A sender with only the right to append is one client on all its connections. It always needs to hold fewer slots than are left, so it can take only
 * half of the free ones.
 */
final class ClientSlots {
    static final String UNKNOWN = "";
    private static final int RESERVE_PART = 8;
    private static final int FOR_OTHER_ADDRESSES_PART = 4;

    private static final String OWNER = "\t";

    private final int max;
    private final int reserve;
    /** Number of slots by connection, and by address. */
    private final Map<String, Integer> held = new HashMap<>();

    ClientSlots(int max) {
        this.max = max;
        this.reserve = max / RESERVE_PART;
    }

    /** The client whose slot a producer takes: its {@link Producer#owner}, or else the connection. */
    static String clientOf(Producer producer, String connection) {
        String owner = producer.owner();
        return owner == null ? connection : OWNER + owner + "#";
    }

    static boolean isOwner(String client) {
        return client.startsWith(OWNER);
    }

    /** Number of slots including the reserve. */
    int maxInAll() {
        return max + reserve;
    }

    void take(String client) {
        if (!client.isEmpty()) {
            held.merge(client, 1, Integer::sum);
            held.merge(address(client), 1, Integer::sum);
        }
    }

    void free(String client) {
        if (!client.isEmpty()) {
            held.computeIfPresent(client, (same, places) -> places == 1 ? null : places - 1);
            held.computeIfPresent(address(client), (same, places) -> places == 1 ? null : places - 1);
        }
    }

    private static String address(String client) {
        return client.substring(0, Math.max(0, client.indexOf('#')));
    }

    private int held(String name) {
        return held.getOrDefault(name, 0);
    }

    /**
     * True if a client may have one of the free slots.
     *
     * @param taken number of slots in use
     */
    boolean hasOneFor(String client, int taken) {
        int left = maxInAll() - taken;
        // Example with max 800: the reserve is 100. With 860 slots taken, 40 are left, and a connection that holds
        // fewer than 40 gets one. Once 25 or fewer are left, its address too must hold fewer than are left.
        return (taken < max && !isOwner(client))
                || (held(client) < left && (left > reserve / FOR_OTHER_ADDRESSES_PART || held(address(client)) < left));
    }

    /**
     * True if {@code client} should make room before {@code other}, because its address holds more slots, or as many
     * and its connection holds more.
     */
    boolean holdsMore(String client, String other) {
        int byAddress = Integer.compare(held(address(client)), held(address(other)));
        return byAddress > 0 || (byAddress == 0 && held(client) > held(other));
    }
}
