package dev.tidemark.client;

import dev.tidemark.client.wire.Ids;
import dev.tidemark.client.wire.JsonFields;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * The newest N events of a spread stream, chosen from the keys of its members. The rules for events, cursors and completeness are those of
 * the server's own merge. Positions are the numbers of {@link Ids}.
 */
final class TailChoice {
    /** Bytes that the server counts for a floor, and for the mark of a provisional event. */
    private static final int FLOOR_BYTES = 11;

    private static final int MARK_BYTES = 20;

    private record Key(int member, long id, int bytes) {}

    /** The chosen events of one member: all from one id to another. */
    record Run(long first, long last, long bytes) {}

    private final String generation;
    private final int members;
    /** Each member's position after its keys. A member that didn't respond has no entry. */
    private final Map<Integer, Long> tails = new TreeMap<>();

    private final List<Key> keys;
    private final long frontier;
    private final boolean complete;

    /**
     * @param responses the first phase's responses, by member
     * @param bytesMax greatest size of the events; older ones are left out
     * @throws JsonFields.Malformed if a response doesn't have the expected form
     */
    TailChoice(String generation, int members, int n, long bytesMax, Map<Integer, JsonFields> responses) {
        this.generation = generation;
        this.members = members;
        boolean all = responses.size() == members;
        long lowest = responses.values().stream()
                .mapToLong(response -> Ids.number(response.text("frontier")))
                .reduce(Long.MAX_VALUE, Math::min);
        // While a member is missing, the frontier stays at the position that all members were last known to have
        // reached.
        frontier = Math.min(lowest, highest(responses, all ? "newest" : "sealed"));
        long expired = highest(responses, "expired");
        List<Key> named = new ArrayList<>();
        responses.forEach((member, response) -> {
            tails.put(member, Ids.number(response.text("tail")));
            addKeys(member, response, expired, named);
        });
        named.sort(Comparator.comparingLong(Key::id));
        List<Key> newest = named.subList(Math.max(0, named.size() - n), named.size());
        keys = fitting(newest, bytesMax);
        long wantedAbove = newest.size() < n ? expired : (n == 0 ? Long.MAX_VALUE : newest.get(0).id) - 1;
        complete = all && keys.size() == newest.size() && highest(responses, "unsure_through") <= wantedAbove;
    }

    private static long highest(Map<Integer, JsonFields> responses, String field) {
        long highest = 0;
        for (JsonFields response : responses.values()) {
            highest = Math.max(highest, Ids.number(response.text(field)));
        }
        return highest;
    }

    private static void addKeys(int member, JsonFields response, long expired, List<Key> to) {
        List<byte[]> ids = response.array("keys");
        List<Integer> sizes = response.integers("bytes");
        if (ids.size() != sizes.size()) {
            throw new JsonFields.Malformed("keys without sizes");
        }
        for (int i = 0; i < ids.size(); i++) {
            byte[] quoted = ids.get(i);
            long id = Ids.number(new String(quoted, 1, Math.max(0, quoted.length - 2), StandardCharsets.US_ASCII));
            if (id > expired) {
                to.add(new Key(member, id, sizes.get(i)));
            }
        }
    }

    private List<Key> fitting(List<Key> newest, long bytesMax) {
        long room = bytesMax;
        for (int i = newest.size() - 1; i >= 0; i--) {
            Key key = newest.get(i);
            room -= key.bytes + (key.id > frontier ? members * FLOOR_BYTES + MARK_BYTES : 0);
            if (room < 0) {
                return newest.subList(i + 1, newest.size());
            }
        }
        return newest;
    }

    /** The events to fetch, by member. */
    Map<Integer, Run> runs() {
        Map<Integer, Run> runs = new TreeMap<>();
        for (Key key : keys) {
            runs.merge(
                    key.member,
                    new Run(key.id, key.id, key.bytes),
                    (older, next) -> new Run(older.first, next.last, older.bytes + next.bytes));
        }
        return runs;
    }

    /**
     * Builds the tail. A reader that continues from its cursor gets the events that are left out.
     *
     * @param payloads the fetched events as JSON, by id
     * @param silent the members that didn't respond in the second phase
     */
    Tail tail(Map<Long, byte[]> payloads, Set<Integer> silent) {
        Set<Integer> failed = new HashSet<>(silent);
        // A cursor can't cover a member's newer events without the older ones.
        keys.stream().filter(key -> !payloads.containsKey(key.id)).forEach(key -> failed.add(key.member));
        List<Integer> missing = IntStream.range(0, members)
                .filter(member -> !tails.containsKey(member) || failed.contains(member))
                .boxed()
                .toList();
        List<Key> found =
                keys.stream().filter(key -> !failed.contains(key.member)).toList();
        boolean hasAll = missing.isEmpty();
        long position = hasAll || keys.isEmpty() ? frontier : Math.min(frontier, keys.get(0).id - 1);
        long[] floors = new long[members];
        Arrays.setAll(floors, member -> tails.getOrDefault(member, position));
        keys.stream().filter(key -> failed.contains(key.member)).forEach(key -> lack(floors, key));
        String end = Ids.cursor(generation, position, floors);

        Event[] events = new Event[found.size()];
        for (int i = events.length - 1; i >= 0; i--) {
            Key key = found.get(i);
            Arrays.setAll(floors, member -> Math.min(floors[member], key.id));
            String cursor =
                    key.id > position ? Ids.cursor(generation, position, floors) : Ids.cursor(generation, key.id);
            events[i] = EventHead.rewritten(payloads.getOrDefault(key.id, new byte[0]), cursor, key.id > frontier);
            lack(floors, key);
        }
        return new Tail(List.of(events), complete && hasAll, end, missing, null, List.of());
    }

    private static void lack(long[] floors, Key key) {
        floors[key.member] = Math.min(floors[key.member], key.id - 1);
    }
}
