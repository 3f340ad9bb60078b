package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.support.LogLines;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An operator puts an older {@code stream.json} back, and the data directory or the tier has the newer record. */
class OlderRecordsTest {
    private static final StreamName NAME = new StreamName("s");
    private static final String BLANK = "{erased:true}";
    private static final String SETTINGS = FOLDERS + " tier.max_lag=1s erase_within=10m";

    /** Archives a to d, erases a as history and c alone, stops, and puts back the record from before. */
    private static List<Position> eraseAndPutBack(ShardScene s) throws IOException {
        return eraseAndPutBack(s, false);
    }

    /** @param losesTier true if the tier is unreachable from the last stop on */
    private static List<Position> eraseAndPutBack(ShardScene s, boolean losesTier) throws IOException {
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
        s.world.failingRequestsPercent = losesTier ? 100 : 0;
        s.stop();
        Files.writeString(s.directory().resolve(file), older);
        return ids;
    }

    private static void erase(ShardScene s, Position event) {
        s.call(backend -> backend.erasures().event(NAME, ErasingClient.text(event)));
    }

    /** Leaves the tier as the only witness, as an older copy of the whole data directory does. */
    private static void removeCopies(ShardScene s) throws IOException {
        Disk.deleteTree(s.directory().resolve("records"));
    }

    private static Path folder(ShardScene s) throws IOException {
        return SpoiledCopiesTest.oldestFile(s, "s").getParent();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anOlderRecordIsNoticedWithoutATier(boolean losesRedis) throws Exception {
        try (LogLines log = new LogLines()) {
            play(SERVER, SETTINGS, s -> {
                eraseAndPutBack(s);
                if (losesRedis) {
                    s.emptyRedis();
                }
                s.start();
                assertEquals(List.of("b", BLANK, "d"), s.read("s").events());
                log.assertHas("is an older copy");
            });
        }
    }

    @Test
    void anOlderFolderIsSweptAgainAndKeepsTheNewerLimits() throws Exception {
        play(SERVER, SETTINGS, s -> {
            s.create("s", Map.of("event_max_age", "1d"));
            List<Position> ids = s.appendAll("s", List.of("<<a>>", "<<b>>"), ProducerHeaders.NONE);
            s.fold("s");
            s.stop();
            Map<String, byte[]> older = new HashMap<>();
            for (Path file : Disk.entries(folder(s))) {
                older.put(file.getFileName().toString(), Files.readAllBytes(file));
            }
            s.start();
            erase(s, ids.get(0));
            s.runUntil("the sweep ends", () -> s.kept("s").erasure().isSwept());
            s.create("s", Map.of("event_max_age", "30d"));
            s.stop();
            for (var file : older.entrySet()) {
                Files.write(folder(s).resolve(file.getKey()), file.getValue());
            }
            s.start();
            assertEquals(List.of(BLANK, "<<b>>"), s.read("s").events());
            assertEquals(30 * 86_400_000L, s.kept("s").settings().value(Setting.EVENT_MAX_AGE));
            s.runUntil("the sweep ends", () -> s.kept("s").erasure().isSwept());
            assertEquals(Set.of("<<b>>"), Remains.in(s.world, s.site).keySet());
            s.delete("s");
            assertEquals(List.of(), Disk.entries(s.directory().resolve("records")));
        });
    }

    @Test
    void aStartCopiesTheErasuresOfAnEarlierRelease() throws Exception {
        play(SERVER, SETTINGS, s -> {
            List<Position> ids = s.appendAll("s", List.of("a", "b"), ProducerHeaders.NONE);
            s.fold("s");
            s.stop();
            String older = Files.readString(folder(s).resolve(StreamRecords.FILE));
            s.start();
            erase(s, ids.get(0));
            s.stop();
            removeCopies(s);
            s.start();
            s.stop();
            Files.writeString(folder(s).resolve(StreamRecords.FILE), older);
            s.start();
            assertEquals(List.of(BLANK, "b"), s.read("s").events());
        });
    }

    @Test
    void theErasuresOfTheTiersRecordHoldFromTheStart() throws Exception {
        try (LogLines log = new LogLines()) {
            play(SERVER_WITH_TIER, SETTINGS, s -> {
                eraseAndPutBack(s);
                removeCopies(s);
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
            List<Position> ids = eraseAndPutBack(s, true);
            removeCopies(s);
            s.world.failingRequestsPercent = 100;
            s.start();
            assertThrows(Problem.class, () -> erase(s, ids.get(3)));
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
