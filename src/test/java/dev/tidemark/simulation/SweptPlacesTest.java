package dev.tidemark.simulation;

import static dev.tidemark.simulation.ErasingScriptsTest.S;
import static dev.tidemark.simulation.ErasingScriptsTest.append;
import static dev.tidemark.simulation.ErasingScriptsTest.assertSwept;
import static dev.tidemark.simulation.ErasingScriptsTest.erase;
import static dev.tidemark.simulation.ErasingScriptsTest.eraseBefore;
import static dev.tidemark.simulation.ErasingScriptsTest.marked;
import static dev.tidemark.simulation.ErasingScriptsTest.nextFile;
import static dev.tidemark.simulation.ErasingScriptsTest.play;
import static dev.tidemark.simulation.ErasingScriptsTest.seam;
import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.queue.ArchiveFolder;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.ProducerHeaders;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A place that can't be swept holds up no other, and no place escapes the sweep. */
class SweptPlacesTest {
    /** The kinds of places that have a payload. */
    private static Set<String> placesOf(ShardScene s, String name) throws IOException {
        Set<String> kinds = new TreeSet<>();
        for (String place : Remains.placesOf("<<" + name + ">>", s.world, s.site)) {
            kinds.add(place.equals("Redis") ? place : place.endsWith(".seg") ? "tier" : "disk");
        }
        return kinds;
    }

    private static Path folder(ShardScene s, StreamId stream) {
        return Archive.folderOf(s.directory().resolve("archive"), stream);
    }

    @ParameterizedTest
    @CsvSource({
        "SERVER, 1, 1, off",
        "SERVER_WITH_TIER, 1, 1, off",
        "SERVER_WITH_TIER, 2, 12, on",
        "CLUSTER, 1, 12, on",
        "CLUSTER, 2, 1, off"
    })
    void aQuietStreamWithAWindowIsSweptEverywhere(Plan.Kind kind, int stripes, int batch, String pack)
            throws Exception {
        play(kind, "erase_within=8s redis.pack=" + pack, s -> {
            s.create("s", Map.of("acceptance_window", "3s", "stripes", stripes));
            List<String> names = new ArrayList<>();
            List<Position> ids = new ArrayList<>();
            for (int request = 0; request < 4; request++) {
                s.connection = "c" + request;
                s.eventTimeMs = s.world.time.wallMs() - 1_000;
                List<String> some = IntStream.range(0, batch)
                        .mapToObj(i -> "e" + (names.size() + i))
                        .toList();
                ids.addAll(append(s, String.join(" ", some)));
                names.addAll(some);
                s.run(1_000);
            }
            s.run(5_000);
            for (int erased : List.of(0, ids.size() - 1)) {
                erase(s, ids.get(erased));
                names.set(erased, "_");
            }
            s.run(8_000);
            assertFalse(seam(s).erased().isSweeping(), s.figures().sweeper().warning());
            assertSwept(s, String.join(" ", names));
            s.killAndStart();
            assertSwept(s, String.join(" ", names));

            s.call(backend -> backend.erasures().before(S, s.world.time.wallMs()));
            assertSwept(s, "");
            s.killAndStart();
            s.eventTimeMs = 0;
            append(s, "later");
            s.run(5_000);
            assertSwept(s, "later");
        });
    }

    @ParameterizedTest
    @CsvSource({"SERVER_WITH_TIER, ''", "SERVER_WITH_TIER, tier.required=true", "CLUSTER, ''"})
    void anUnreachableTierHoldsUpNeitherDiskNorRedis(Plan.Kind kind, String settings) throws Exception {
        play(kind, FOLDERS + " erase_within=8s " + settings, s -> {
            s.create("s", Map.of());
            Position id = append(s, "a b c").get(1);
            s.stopAndStart();
            erase(s, id);
            s.world.failingRequestsPercent = 100;
            append(s, "d");
            s.run(kind == SERVER_WITH_TIER ? 8_000 : 20_000);
            assertEquals(Set.of("tier"), placesOf(s, "b"));
            assertTrue(seam(s).erased().isSweeping());
            s.world.failingRequestsPercent = 0;
            assertSwept(s, "a _ c d");
        });
    }

    @Test
    void aQuietStreamWithAWindowIsSweptFromALargeLiveLog() throws Exception {
        play(SERVER, "erase_within=1m", s -> {
            s.create("s", Map.of("acceptance_window", "10s"));
            s.eventTimeMs = s.world.time.wallMs() - 1_000;
            Position id = append(s, "a b").get(0);
            s.flood("s", 10_001);
            s.run(20_000);
            erase(s, id);
            s.run(60_000);
            assertEquals(Set.of(), placesOf(s, "a"));
            assertTrue(placesOf(s, "b").contains("Redis"));
        });
    }

    @Test
    void aYoungStreamLeavesTheDiskInTimeWhileTheTierIsUnreachable() throws Exception {
        play(SERVER_WITH_TIER, YOUNG + " erase_within=90m", s -> {
            Position id = append(s, "a b c").get(1);
            s.stopAndStart();
            erase(s, id);
            s.world.failingRequestsPercent = 100;
            s.run(90 * 60_000);
            assertEquals(Set.of("tier"), placesOf(s, "b"));
            assertTrue(seam(s).erased().isSweeping());
        });
    }

    @Test
    void aSharedQueueThatWaitsForTheTierHoldsUpNoFolder() throws Exception {
        play(SERVER_WITH_TIER, YOUNG + " erase_within=8s", s -> {
            s.archive("young", "stays");
            s.create("s", Map.of("stripes", 2));
            List<Position> ids = append(s, "a b c");
            s.stopAndStart();
            s.world.refusedWrites = "put s/!1fshared.*";
            erase(s, ids.get(0));
            s.run(8_000);
            erase(s, ids.get(1));
            s.run(8_000);
            assertEquals(Set.of(), placesOf(s, "a"));
            assertEquals(Set.of(), placesOf(s, "b"));
            s.world.refusedWrites = "";
            assertSwept(s, "_ _ c");
        });
    }

    /** An outage during the wait says nothing about the tier's content. */
    @ParameterizedTest
    @CsvSource({
        "SERVER_WITH_TIER, put, 0",
        "SERVER_WITH_TIER, put, 5000",
        "SERVER_WITH_TIER, delete, 0",
        "SERVER_WITH_TIER, delete, 5000",
        "CLUSTER, delete, 5000"
    })
    void aYoungStreamIsNotSweptWhileTheTierKeepsTheOldQueue(Plan.Kind kind, String refused, long outageMs)
            throws Exception {
        play(kind, YOUNG + " erase_within=8s", s -> {
            Position id = append(s, "a b c").get(1);
            s.stopAndStart();
            erase(s, id);
            s.world.refusedWrites = refused + " s/!1fshared.*";
            s.run(20_000);
            s.world.failingRequestsPercent = 100;
            s.run(outageMs);
            s.world.failingRequestsPercent = 0;
            // That is longer than a round waits for the tier.
            s.run(70_000);
            assertTrue(placesOf(s, "b").contains("tier"));
            assertTrue(seam(s).erased().isSweeping());
            s.world.refusedWrites = "";
            assertSwept(s, "a _ c");
        });
    }

    @Test
    void aSegmentThatCannotBeReadHoldsUpNoOther() throws Exception {
        play(SERVER_WITH_TIER, FOLDERS, s -> {
            s.create("s", Map.of("roll", "hourly", "archive_max_age", "30d"));
            Position old = append(s, "a b").get(0);
            nextFile(s);
            s.world.time.stepClock(86_400_000);
            s.run(400_000);
            Position young = append(s, "c d").get(0);
            s.stopAndStart();
            s.world.refusedReads = s.objects("s/s/").keySet().stream()
                    .filter(name -> name.endsWith(".seg"))
                    .findFirst()
                    .orElseThrow();
            erase(s, old);
            erase(s, young);
            s.run(60_000);
            assertEquals(Set.of("tier"), placesOf(s, "a"));
            assertEquals(Set.of(), placesOf(s, "c"));
            assertTrue(seam(s).erased().isSweeping());
            s.world.refusedReads = "";
            assertSwept(s, "_ b _ d");
        });
    }

    @ParameterizedTest
    @CsvSource({FOLDERS + ", id", FOLDERS + ", before", YOUNG + ", id", YOUNG + ", before"})
    void theTierHasAnErasureWhenItIsConfirmed(String settings, String way) throws Exception {
        play(SERVER_WITH_TIER, settings, s -> {
            List<Position> ids = append(s, "a b");
            s.stopAndStart();
            if (way.equals("id")) {
                erase(s, ids.get(0));
            } else {
                eraseBefore(s, ids.get(1));
            }
            s.kill();
            assertFalse(s.objects("s/!needs-a-newer-version/format-12/").isEmpty());
            s.startFromTier();
            assertEquals(marked(way.equals("id") ? "_ b" : "b"), s.read("s").events());
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {FOLDERS, YOUNG})
    void theTierHasADeletionWhenItIsConfirmed(String settings) throws Exception {
        play(SERVER_WITH_TIER, settings, s -> {
            append(s, "a");
            s.archive("other", "stays");
            s.stopAndStart();
            s.delete("s");
            s.kill();
            s.startFromTier();
            assertFalse(s.has("s"));
            assertTrue(s.has("other"));
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 100, 1 << 16})
    void aFileThatWasNeverFinishedHoldsUpNothing(int bytes) throws Exception {
        play(SERVER, FOLDERS, s -> {
            Position id = append(s, "a b").get(0);
            s.fold("s");
            StreamId stream = s.kept("s").id();
            s.kill();
            byte[] header = Arrays.copyOf(Files.readAllBytes(SpoiledCopiesTest.oldestFile(s, "s")), 40);
            header[3] |= (byte) 0x80;
            Files.write(folder(s, stream).resolve("20790101.cq4.damaged"), Arrays.copyOf(header, bytes));
            s.start();
            erase(s, id);
            for (int seconds = 0; seam(s).erased().isSweeping(); seconds++) {
                assertTrue(seconds < 120, s.figures().sweeper().warning());
                s.run(1_000);
            }
            assertEquals(Set.of(), placesOf(s, "a"));
        });
    }

    /** A start puts a torn file aside. If nothing of it can be used, a later file gets its name. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aTornFileOfTheSharedQueueIsGoneWhenTheSweepEnds(int filesAhead) throws Exception {
        play(SERVER, YOUNG + " erase_within=1m", s -> {
            Position id = append(s, "a b").get(0);
            s.fold("s");
            s.kill();
            Path file;
            try (Stream<Path> all =
                    Files.walk(s.directory().resolve("archive").resolve(StreamName.SHARED_QUEUE.diskName()))) {
                file = all.filter(one -> one.toString().endsWith(RollFiles.SUFFIX))
                        .findAny()
                        .orElseThrow();
            }
            int cycle = RollFiles.HOURLY.cycleOf(file.getFileName().toString()) + filesAhead;
            Files.copy(file, file.resolveSibling(RollFiles.HOURLY.fileName(cycle) + ArchiveFolder.DAMAGED));
            s.start();
            erase(s, id);
            for (int looks = 0; seam(s).erased().isSweeping(); looks++) {
                assertTrue(looks < 2_000, s.figures().sweeper().warning());
                s.run(100);
            }
            assertEquals(Set.of(), placesOf(s, "a"));
            assertSwept(s, "_ b");
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"trial.tmp", "rewrite.tmp", "sweep.tmp", "upload-7.part"})
    void aCopyThatAKilledProcessHasLeftGoes(String leftover) throws Exception {
        play(SERVER, FOLDERS, s -> {
            Position id = append(s, "a b").get(0);
            s.fold("s");
            StreamId stream = s.kept("s").id();
            s.kill();
            Path file = SpoiledCopiesTest.oldestFile(s, "s");
            Files.copy(
                    file,
                    leftover.endsWith(".tmp")
                            ? Files.createDirectory(folder(s, stream).resolve(leftover))
                                    .resolve(file.getFileName())
                            : s.directory().resolve(leftover));
            s.start();
            erase(s, id);
            assertSwept(s, "_ b");
        });
    }

    @ParameterizedTest
    @CsvSource({YOUNG + ", 1", YOUNG + ", 400", FOLDERS + ", 1"})
    void aTierThatComesBackLosesWhatWasSweptWithoutIt(String settings, int others) throws Exception {
        play(SERVER_WITH_TIER, settings + " erase_within=8s", s -> {
            Position id = append(s, "a b").get(0);
            s.flood("s", others);
            s.run(400_000);
            s.stop();
            s.settings.put("tier.url", "none");
            s.start();
            erase(s, id);
            s.run(60_000);
            assertEquals(Set.of("tier"), placesOf(s, "a"));
            s.stop();
            s.settings.put("tier.url", ShardScene.TIER);
            s.world.failingRequestsPercent = 100;
            s.start();
            s.run(20_000);
            s.world.failingRequestsPercent = 0;
            s.run(60_000);
            assertEquals(Set.of(), placesOf(s, "a"));
        });
    }

    @Test
    void aFirstMoveTakesNoErasedPayloadIntoTheFolder() throws Exception {
        play(SERVER, YOUNG + " erase_within=1d", s -> {
            Position id = append(s, "a b").get(0);
            erase(s, id);
            Path folder =
                    Archive.folderOf(s.site.data.resolve("archive"), s.kept("s").id());
            assertFalse(Files.exists(folder));
            s.flood("s", 2_000);
            s.runUntil("the stream has moved", () -> Files.exists(folder));
            s.run(1_000);
            assertTrue(Remains.placesOf("<<b>>", s.world, s.site).stream()
                    .anyMatch(place -> place.startsWith(folder.toString())));
            assertFalse(Remains.placesOf("<<a>>", s.world, s.site).stream()
                    .anyMatch(place -> place.startsWith(folder.toString())));
        });
    }

    /** Each erasure would write the whole record into the shared queue again. */
    @ParameterizedTest
    @EnumSource(Plan.Kind.class)
    void aQuietStreamWithManyBlanksLeavesTheSharedQueue(Plan.Kind kind) throws Exception {
        play(kind, "archive.young_bytes=64KiB memory.idle_after=1s", s -> {
            List<String> names = new ArrayList<>(
                    IntStream.range(0, 72).mapToObj(i -> "e" + i).toList());
            List<Position> ids = s.appendAll("s", marked(String.join(" ", names)), ProducerHeaders.NONE);
            for (int i = 0; i < 70; i++) {
                assertEquals(i <= 64, s.kept("s").isYoung());
                erase(s, ids.get(i));
                names.set(i, "_");
                s.run(i == 63 ? 20_000 : 0);
            }
            s.killAndStart();
            assertSwept(s, String.join(" ", names));
        });
    }
}
