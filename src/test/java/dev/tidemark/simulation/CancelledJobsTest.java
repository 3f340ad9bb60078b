package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.GroupLimits;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Start;
import dev.tidemark.group.Take;
import dev.tidemark.ingest.ProducerHeaders;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Erased jobs free their places in a group that can't schedule more. */
class CancelledJobsTest {
    private static final StreamName JOBS = new StreamName("jobs");
    private static final GroupId GROUP = new GroupId(JOBS, "g");
    private static final int BATCH = 2_000;

    private long tickets;

    private List<String> take(ShardScene s) {
        Take take = new Take("c", 9, 1 << 20, 0, List.of(), Take.Mode.PLAIN, ++tickets);
        return ScriptedClient.texts(
                s.call(backend -> backend.groups().take(GROUP, take)).events());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aJobThatIsDueGetsThePlaceOfAnErasedOne(boolean erasesAll) throws Exception {
        play(SERVER, FOLDERS, s -> {
            List<Position> ids = new ArrayList<>();
            while (ids.size() < GroupLimits.TRACKED_MAX) {
                ids.addAll(
                        s.appendAll("jobs", Collections.nCopies(BATCH, "{\"at\":3400000000}"), ProducerHeaders.NONE));
            }
            Position due = s.append("jobs", "{\"at\":0}");
            s.call(backend ->
                    backend.groups().put(GROUP, Start.EARLIEST, Map.of("due_at", "@.at"), Groups.Existing.KEEP));
            for (int takes = 0; takes < 20; takes++) {
                assertEquals(List.of(), take(s));
            }
            assertEquals(
                    GroupLimits.TRACKED_MAX,
                    s.call(backend -> backend.groups().show(GROUP)).scheduledCount());

            s.call(backend -> erasesAll
                    ? backend.erasures().before(JOBS, ErasingClient.text(due))
                    : backend.erasures().event(JOBS, ErasingClient.text(ids.get(5_000))));

            // The first take may only report the jobs that are gone.
            List<String> taken = new ArrayList<>(take(s));
            taken.addAll(take(s));
            assertEquals(List.of("{at:0}"), taken);
        });
    }
}
