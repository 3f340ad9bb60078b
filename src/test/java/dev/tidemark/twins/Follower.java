package dev.tidemark.twins;

import io.vertx.core.json.JsonObject;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** A program that follows a room, or works in one of its groups. This class judges what it got by what the room has acknowledged. */
abstract class Follower {
    static final String FINISHED = "finished";
    /** The last two appends of a script have so many events, with the finish. A follower may be behind for these until its end. */
    private static final int LAST_EVENTS = 4;

    final String caller;
    final Room room;

    private final Build client;
    private final Start start;
    private final int first;
    private final boolean isWorker;
    private boolean isStuck;

    /** @param client null for a plain protocol */
    Follower(String caller, Build client, Room room, Start start, boolean isWorker) {
        this.caller = caller;
        this.client = client;
        this.room = room;
        this.start = start;
        this.isWorker = isWorker;
        first = start.first(room);
    }

    /** All so far but heartbeats, in the form of a WebSocket's messages. */
    abstract List<JsonObject> messages();

    /** True once its first try has had a result, also a refusal. */
    abstract boolean hasTried();

    /** True once it has had its place in the stream, and the history. */
    abstract boolean hasJoined();

    /** {@link #FINISHED}, another cause, or null while it runs. */
    abstract String ending();

    /** Waits until each is in the state, or has ended. A follower that misses the deadline is stuck, and gets no more time. */
    static void await(List<? extends Follower> followers, Predicate<Follower> state) {
        Predicate<Follower> isThere = one -> one.isStuck || one.ending() != null || state.test(one);
        if (!Site.eventually(() -> followers.stream().allMatch(isThere))) {
            for (Follower follower : followers) {
                follower.isStuck |= !isThere.test(follower);
            }
        }
    }

    final boolean hasNewest() {
        List<Integer> owed = owed();
        return owed.isEmpty() || numbers().contains(owed.get(owed.size() - 1));
    }

    final boolean isBehind() {
        List<String> types = types();
        return types.lastIndexOf("fell_behind") > types.lastIndexOf("caught_up");
    }

    private List<String> types() {
        return messages().stream().map(message -> message.getString("type")).toList();
    }

    private List<Integer> owed() {
        return IntStream.range(first, room.size()).filter(start::wants).boxed().toList();
    }

    private List<JsonObject> events() {
        return messages().stream()
                .filter(message -> message.getString("type").equals("event") && !message.containsKey("finish"))
                .toList();
    }

    /** A group may redeliver an event, and then out of order, if it counts the delivery. */
    private List<Integer> numbers() {
        if (!isWorker) {
            return events().stream().map(Follower::number).toList();
        }
        List<List<Integer>> deliveries = events().stream()
                .map(event -> List.of(number(event), event.getInteger("deliveries", 1)))
                .toList();
        List<Integer> all =
                deliveries.stream().map(pair -> pair.get(0)).sorted().toList();
        return Set.copyOf(deliveries).size() < deliveries.size()
                ? all
                : all.stream().distinct().toList();
    }

    private static int number(JsonObject event) {
        return event.getJsonObject("data").getInteger("n");
    }

    /** The events, gaps and end, which no race may change. */
    final Outcome summary() {
        return new Outcome(caller, client, essentials(), harms());
    }

    /** Also each message with all its fields, for a script without races. */
    final Outcome transcript() {
        // A waiting follower may find the new stream before its first event, or after it.
        List<JsonObject> steady = messages().stream()
                .filter(message ->
                        start != Start.WAIT || !message.getString("type").equals("caught_up"))
                .toList();
        return isWorker ? summary() : new Outcome(caller, client, essentials().put("messages", steady), harms());
    }

    private JsonObject essentials() {
        JsonObject seen = JsonObject.of("events", numbers().equals(owed()) ? "all" : numbers() + " for " + owed())
                .put("end", ending())
                .put("gaps", types().stream().filter("gap"::equals).count());
        return harms().isEmpty() ? seen : seen.put("types", String.join(" ", types()));
    }

    private Set<Harm> harms() {
        Set<Harm> harms = harms(owed(), numbers());
        if (events().stream().anyMatch(event -> !event.getValue("data").equals(room.payload(number(event))))) {
            harms.add(Harm.UNEXPECTED);
        }
        if (ending() != null && !ending().equals(FINISHED) && (room.isFinished() || !room.isDeleted())) {
            harms.add(Harm.ENDED);
        }
        if (isStuck) {
            harms.add(Harm.STUCK);
        }
        List<String> types = types();
        if (isBehind()
                && Collections.frequency(types.subList(types.lastIndexOf("fell_behind"), types.size()), "event")
                        > LAST_EVENTS) {
            harms.add(Harm.LEFT_BEHIND);
        }
        return harms;
    }

    /** Compares the numbers of events. */
    static Set<Harm> harms(List<Integer> owed, List<Integer> got) {
        Set<Harm> harms = EnumSet.noneOf(Harm.class);
        List<Integer> once = got.stream().distinct().toList();
        if (!got.containsAll(owed)) {
            harms.add(Harm.LOST);
        }
        if (!owed.containsAll(got)) {
            harms.add(Harm.UNEXPECTED);
        }
        if (once.size() < got.size()) {
            harms.add(Harm.TWICE);
        }
        if (!once.equals(once.stream().sorted().toList())) {
            harms.add(Harm.OUT_OF_ORDER);
        }
        return harms;
    }
}
