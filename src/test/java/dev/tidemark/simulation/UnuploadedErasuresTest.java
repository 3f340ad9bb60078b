package dev.tidemark.simulation;

import static dev.tidemark.simulation.ErasingScriptsTest.S;
import static dev.tidemark.simulation.ErasingScriptsTest.append;
import static dev.tidemark.simulation.ErasingScriptsTest.erase;
import static dev.tidemark.simulation.ErasingScriptsTest.marked;
import static dev.tidemark.simulation.ErasingScriptsTest.play;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Start;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.read.View;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A cluster erases events that it can't upload, and confirms that only when the tier is back. */
class UnuploadedErasuresTest {
    private static void assertFails(Problem.Kind kind, Executable request) {
        assertEquals(kind, assertThrows(Problem.class, request).kind());
    }

    @ParameterizedTest
    @CsvSource({"false," + FOLDERS, "true," + FOLDERS, "true," + YOUNG})
    void aClusterHidesEventsThatItCannotUpload(boolean isKilled, String settings) throws Exception {
        play(Plan.Kind.CLUSTER, settings, s -> {
            List<Position> ids = append(s, "a b c");
            s.world.failingRequestsPercent = 100;
            assertFails(Problem.Kind.UNAVAILABLE, () -> ErasingScriptsTest.eraseBefore(s, ids.get(1)));
            assertFails(Problem.Kind.UNAVAILABLE, () -> erase(s, ids.get(2)));
            assertEquals(marked("b _"), s.read("s").events());
            if (isKilled) {
                s.killAndStartInterim();
                assertEquals(marked("b _"), s.read("s").events());
            }
            s.world.failingRequestsPercent = 0;
            s.run(60_000);
            erase(s, ids.get(2));
            ErasingScriptsTest.assertSwept(s, "b _");
        });
    }

    @ParameterizedTest
    @CsvSource({FOLDERS, YOUNG})
    void aGroupThatWaitsForItsUploadLearnsOfTheStreamsDeletion(String settings) throws Exception {
        play(Plan.Kind.CLUSTER, settings, s -> {
            append(s, "a");
            s.world.refusedWrites = "put .*seg";
            Future<?> creation = s.site.owner.send(backend ->
                    backend.groups().put(new GroupId(S, "g"), Start.EARLIEST, Map.of(), Groups.Existing.KEEP));
            s.world.time.run(1_000);
            s.beginToDelete("s");
            s.runUntil("the creation ends", creation::isComplete);
            assertEquals(Problem.Kind.NOT_FOUND, ((Problem) creation.cause()).kind(), creation::toString);
            s.world.refusedWrites = "";
        });
    }

    @Test
    void aSpreadStreamHidesEventsThatItCannotUpload() throws Exception {
        NodeScene.play(scene -> {
            scene.await(scene.site()
                    .send(S, "create", backend -> backend.ingest().put(S, Map.of("spread", 3))));
            var append = scene.shards().appending("s", "application/json", "1", ProducerHeaders.NONE, 1);
            Position id = scene.await(scene.site()
                            .send(scene.site().shardOf(S, 1), "append", backend -> append.apply(backend.of(S, 1))))
                    .ids()
                    .get(0)
                    .position();
            scene.site().run(3_000);
            scene.world().failingRequestsPercent = 100;
            scene.site().trouble(120_000);
            Future<?> erasure =
                    scene.site().send(S, "erase", backend -> backend.erasures().event(S, ErasingClient.text(id)));
            scene.shards().runUntil("the erasure ends", erasure::isComplete);
            assertEquals(Problem.Kind.UNAVAILABLE, ((Problem) erasure.cause()).kind());
            assertEquals(
                    List.of(ErasingClient.BLANK),
                    ScriptedClient.texts(scene.await(scene.site()
                                    .send(S, "tail", backend -> backend.reads().tail(S, 9, View.LIVE, 1 << 20)))
                            .events()));
        });
    }
}
