package dev.tidemark.group;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.World;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;

/** A group of a simulated stream, for tests of single rules. Events are named by their ordinals. */
abstract class OneGroup {

    final World world = new World().stepped();
    final StoredJournal journal = new StoredJournal();
    final GroupId id = new GroupId(world.name(), "g");
    GroupProcess process = newProcess();
    Groups groups = process.groups;
    long tickets;

    GroupProcess newProcess() {
        return new GroupProcess(world, journal, new Random(1));
    }

    void restart() {
        process.alive = false;
        process = newProcess();
        groups = process.groups;
    }

    <T> T now(Future<T> call) {
        world.drain();
        assertTrue(call.isComplete(), "no answer");
        if (call.failed()) {
            throw (RuntimeException) call.cause();
        }
        return call.result();
    }

    void create(Object... settings) {
        Map<String, Object> written = new HashMap<>();
        for (int i = 0; i < settings.length; i += 2) {
            written.put((String) settings[i], settings[i + 1]);
        }
        now(groups.put(id, Start.EARLIEST, written, Groups.Existing.CHANGE));
    }

    Future<Taken> ask(String consumer, int max, long waitMs, Take.Mode mode) {
        return groups.take(id, new Take(consumer, max, Long.MAX_VALUE, waitMs, List.of(), mode, ++tickets));
    }

    String take(String consumer, int max) {
        return text(now(ask(consumer, max, 0, Take.Mode.PLAIN)));
    }

    /** Ordinals with their deliveries: {@code 1x2 2x1}. */
    static String text(Taken taken) {
        List<String> events = new ArrayList<>();
        for (Slice slice : taken.events()) {
            for (int i = slice.from(); i < slice.to(); i++) {
                events.add(slice.chunk().ordinal(i) + "x" + taken.deliveries().get(events.size()));
            }
        }
        return String.join(" ", events);
    }

    int settle(Settle.Verb verb, String consumer, int... ordinals) {
        return now(groups.settle(id, Settle.of(verb, consumer, ids(ordinals)))).count();
    }

    List<Position> ids(int... ordinals) {
        return IntStream.of(ordinals).mapToObj(world::position).toList();
    }

    List<PendingPage.Event> pending(boolean dead) {
        return now(groups.pending(id, new PendingQuery(dead, Position.ZERO, Position.MAX, null, 0, 100, true)))
                .events();
    }

    /** Appends an event for each letter, which is its {@code @.key}. */
    void append(String keys) {
        keys.chars().forEach(key -> world.append(("{\"key\":\"" + (char) key + "\"}").getBytes(UTF_8), 0));
    }

    GroupInfo show() {
        return now(groups.show(id));
    }

    void assertTrouble(String part) {
        assertTrue(show().trouble().contains(part), show()::trouble);
    }

    void assertWarning(String part) {
        String all = process.groups.warnings().toString();
        assertTrue(all.contains(part), all);
    }

    void elapse(long ms) {
        world.elapse(ms).drain();
    }
}
