package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.tidemark.archive.StreamRecords;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.support.LogLines;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** An operator puts an older {@code stream.json} back, and the tier has the newer record. */
class OlderRecordsTest {
    private static final StreamName NAME = new StreamName("s");
    private static final String BLANK = "{erased:true}";
    private static final String SETTINGS = FOLDERS + " tier.max_lag=1s erase_within=10m";

    /** Archives a to d, erases a as history and c alone, stops, and puts back the record from before. */
    private static List<Position> eraseAndPutBack(ShardScene s) throws IOException {
        List<Position> ids = s.appendAll("s", List.of("a", "b", "c", "d"), ProducerHeaders.NONE);
        s.fold("s");
        s.stop();
        Path file;
        try (Stream<Path> all = Files.walk(s.directory().resolve("archive/s"))) {
            file = s.directory()
                    .relativize(all.filter(one -> one.endsWith(StreamRecords.FILE))
                            .findAny()
                            .orElseThrow());
        }
        String older = Files.readString(s.directory().resolve(file));
        s.start();
        s.call(backend -> backend.erasures().before(NAME, ErasingClient.text(ids.get(1))));
        erase(s, ids.get(2));
        s.stop();
        Files.writeString(s.directory().resolve(file), older);
        return ids;
    }

    private static void erase(ShardScene s, Position event) {
        s.call(backend -> backend.erasures().event(NAME, ErasingClient.text(event)));
    }

    @Test
    void theErasuresOfTheTiersRecordHoldFromTheStart() throws Exception {
        try (LogLines log = new LogLines()) {
            play(SERVER_WITH_TIER, SETTINGS, s -> {
                eraseAndPutBack(s);
                s.start();
                assertEquals(List.of("b", BLANK, "d"), s.read("s").events());
                log.assertHas("is older than the tier's record");
                s.archive("s", "e");
                assertFalse(s.kept("s").erasure().isSwept());
                s.runUntil("the sweep ends", () -> s.kept("s").erasure().isSwept());
                s.stop();
                s.startFromTier();
                assertEquals(List.of("b", BLANK, "d", "e"), s.read("s").events());
            });
        }
    }

    @Test
    void theErasuresOfBothRecordsHoldAfterAnOutageOfTheTier() throws Exception {
        play(SERVER_WITH_TIER, SETTINGS, s -> {
            List<Position> ids = eraseAndPutBack(s);
            s.world.failingRequestsPercent = 100;
            s.start();
            erase(s, ids.get(3));
            for (int days = 100; days < 105; days++) {
                s.create("s", Map.of("archive_max_age", days + "d"));
            }
            s.archive("s", "e");
            s.world.failingRequestsPercent = 0;
            s.run(120_000);
            assertEquals(List.of("b", BLANK, BLANK, "e"), s.read("s").events());
            s.stop();
            s.startFromTier();
            assertEquals(List.of("b", BLANK, BLANK, "e"), s.read("s").events());
        });
    }
}
