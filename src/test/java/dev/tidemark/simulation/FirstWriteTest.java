package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The queue library takes milliseconds for each stream. A fleet's first writes do without it. */
class FirstWriteTest {
    /** The library writes this file whenever it opens a folder. */
    private static final String TABLE = ".cq4t";

    private static List<Path> files(ShardScene s, String stream, String suffix) throws IOException {
        try (Stream<Path> all = Files.walk(s.directory().resolve("archive").resolve(stream))) {
            return all.filter(file -> file.toString().endsWith(suffix)).toList();
        }
    }

    private static void createFleet(ShardScene s) {
        for (int i = 0; i < s.site.owner.machine.fleetStreams(); i++) {
            s.create("other" + i, Map.of());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSmallFolderAndItsProducersAreReadPlainlyAfterAKill(boolean entersTheQueue) throws Exception {
        play(SERVER, entersTheQueue ? "archive.young_bytes=auto" : FOLDERS, s -> {
            Position first = s.appendOnce("s", "a");
            s.fold("s");
            createFleet(s);
            s.run(3_000);
            s.archive("s", "b");
            s.archive("s", "c");
            assertEquals(entersTheQueue, s.kept("s").isYoung());
            s.kill();
            assertEquals(1, files(s, "s", TABLE).size());
            Files.delete(files(s, "s", TABLE).get(0));

            s.start();
            assertEquals(first, s.appendOnce("s", "a"));
            s.append("s", "d");
            s.kill();
            assertEquals(List.of(), files(s, "s", TABLE));
            s.start();
            s.assertWhole("s", "a", "b", "c", "d");
        });
    }

    @Test
    void streamsThatAreCreatedJustBeforeTheQueueGetNoFiles() throws Exception {
        play(SERVER, "archive.young_bytes=auto", s -> {
            s.create("s", Map.of());
            createFleet(s);
            s.run(3_000);
            s.archive("s", "a");
            assertTrue(s.kept("s").isYoung());
            s.kill();
            assertEquals(List.of(), files(s, "s", ".cq4"));
            s.start();
            s.assertWhole("s", "a");
        });
    }
}
