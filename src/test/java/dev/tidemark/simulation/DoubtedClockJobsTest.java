package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Settle;
import dev.tidemark.group.Start;
import dev.tidemark.group.Take;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** While a long pause is in doubt, the jobs from before it don't become due by the new time. */
class DoubtedClockJobsTest {
    private static final long DAY_MS = 86_400_000;
    private static final GroupId GROUP = new GroupId(new StreamName("jobs"), "g");

    private long tickets;

    private List<String> take(ShardScene s, long waitMs) {
        Take take = new Take("c", 9, 1 << 20, waitMs, List.of(), Take.Mode.PLAIN, ++tickets);
        return ScriptedClient.texts(
                s.call(backend -> backend.groups().take(GROUP, take)).events());
    }

    private static void group(ShardScene s, Map<String, Object> settings) {
        s.call(backend -> backend.groups().put(GROUP, Start.EARLIEST, settings, Groups.Existing.KEEP));
    }

    private static void restartAfter40Days(ShardScene s) throws IOException {
        s.run(3_000);
        s.kill();
        s.world.time.stepClock(40 * DAY_MS);
        s.start();
    }

    private static String dueIn(ShardScene s, long ms) {
        return "{\"at\":" + (s.world.time.wallMs() + ms) + "}";
    }

    @ParameterizedTest
    @ValueSource(strings = {"delay", "due_at", "unseen due_at", "postponed"})
    void aJobWaitsUntilThePauseIsBelieved(String kind) throws Exception {
        play(SERVER, FOLDERS + " retention_max_pause=none", s -> {
            Position job = s.append("jobs", dueIn(s, 30 * DAY_MS));
            if (kind.equals("postponed")) {
                group(s, Map.of());
                assertEquals(1, take(s, 0).size());
                Settle later = new Settle(Settle.Verb.POSTPONE, "c", List.of(job), 30 * DAY_MS, "");
                s.call(backend -> backend.groups().settle(GROUP, later));
            } else {
                group(s, kind.equals("delay") ? Map.of("delay", "30d") : Map.of("due_at", "@.at"));
            }
            if (!kind.startsWith("unseen")) {
                assertEquals(List.of(), take(s, 0));
            }
            restartAfter40Days(s);
            assertEquals(List.of(), take(s, 20_000));
            s.run(30_000);
            assertEquals(1, take(s, 20_000).size());
        });
    }

    @Test
    void newJobsRunOnTime() throws Exception {
        play(SERVER, FOLDERS + " retention_max_pause=7d", s -> {
            s.append("jobs", dueIn(s, 30 * DAY_MS));
            group(s, Map.of("due_at", "@.at"));
            restartAfter40Days(s);
            String soon = dueIn(s, 5_000);
            s.append("jobs", soon);
            assertEquals(List.of(), take(s, 0));
            assertEquals(List.of(soon.replace("\"", "")), take(s, 10_000));
        });
    }

    @Test
    void aNewJobKeepsItsDelayWhenThePauseIsBelieved() throws Exception {
        play(SERVER, FOLDERS + " retention_max_pause=none", s -> {
            s.append("jobs", "old");
            group(s, Map.of("delay", "5m"));
            restartAfter40Days(s);
            s.append("jobs", "new");
            assertEquals(List.of(), take(s, 0));
            s.run(70_000);
            assertEquals(List.of("old"), take(s, 0));
        });
    }
}
