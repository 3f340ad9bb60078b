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
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DeadLetterScriptsTest {
    private static final GroupId GROUP = new GroupId(new StreamName("jobs"), "g");

    private static List<String> take(ShardScene s, String consumer) {
        Take take = new Take(consumer, 9, 1 << 20, 0, List.of(), Take.Mode.PLAIN, 0);
        return ScriptedClient.texts(
                s.call(backend -> backend.groups().take(GROUP, take)).events());
    }

    @Test
    void aRetriedDeadLetterBelongsToNoConsumer() throws Exception {
        play(SERVER, FOLDERS, s -> {
            List<Position> job = List.of(s.append("jobs", "job"));
            s.call(backend -> backend.groups().put(GROUP, Start.EARLIEST, Map.of(), Groups.Existing.KEEP));
            assertEquals(List.of("job"), take(s, "gone"));
            s.call(backend -> backend.groups().settle(GROUP, Settle.of(Settle.Verb.REJECT, "gone", job)));
            s.call(backend -> backend.groups().removeConsumer(GROUP, "gone"));

            s.call(backend -> backend.groups().settle(GROUP, Settle.of(Settle.Verb.RETRY, "", job)));
            s.killAndStart();

            assertEquals(
                    List.of(), s.call(backend -> backend.groups().show(GROUP)).consumers());
            // Removing a consumer would drop its pending jobs.
            s.call(backend -> backend.groups().removeConsumer(GROUP, "gone"));
            assertEquals(List.of("job"), take(s, "next"));
        });
    }
}
