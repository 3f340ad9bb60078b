package dev.tidemark.simulation;

import static dev.tidemark.simulation.ShardScene.YOUNG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.ArchiveFiles;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.server.OfflineVerify;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The check of a stopped server's data reads only those files of the shared queue that its index may lack. */
class OfflineVerifyTest {

    private static final int HOURS = 4;

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void eachYoungStreamIsFoundWhateverTheIndexHas(boolean isIndexDamaged) throws Exception {
        ShardScene.play(Plan.Kind.SERVER, YOUNG, s -> {
            for (int hour = 0; hour < HOURS; hour++) {
                s.archive("of-hour-" + hour, "one");
                s.archive("deleted", "one");
                s.delete("deleted");
                s.stop();
                s.world.time.stepClock(3_600_000);
                s.start();
                s.run(70_000);
            }
            s.stop();
            if (isIndexDamaged) {
                try (Stream<Path> all =
                        Files.walk(s.directory().resolve("archive").resolve(StreamName.SHARED_INDEX.diskName()))) {
                    Path file = all.filter(one -> one.toString().endsWith(RollFiles.SUFFIX))
                            .sorted()
                            .findFirst()
                            .orElseThrow();
                    ArchiveFiles.flip(file, ArchiveFiles.find(file, "of-hour-"));
                }
            }

            try (OfflineVerify verify = OfflineVerify.open(s.directory())) {
                for (int hour = 0; hour < HOURS; hour++) {
                    assertTrue(verify.isInQueue("of-hour-" + hour, false), "hour " + hour);
                }
                assertFalse(verify.isInQueue("deleted", true));
                assertEquals(List.of(), verify.vanishedStreams());
                assertEquals(List.of(), verify.missingFolders(name -> true));
            }
        });
    }
}
