package dev.tidemark.simulation;

import static dev.tidemark.event.settings.FileBounds.DAY_MS;
import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.support.OlderMarker;
import dev.tidemark.support.client.PastDays;
import dev.tidemark.tier.ContentList;
import dev.tidemark.tier.owner.Tier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Events whose files are pruned may still be in the tier or in a backup. */
class PrunedHistoryTest {
    private static final StreamName NAME = new StreamName("s");
    private static final String QUICK = " fold_max_lag=1s tier.max_lag=1s test.file_bytes=none";

    /** Lets time pass. Later requests go to the stream's owner. */
    private static void run(ShardScene s, long ms) throws IOException {
        s.run(ms);
        s.site.aimAt(s.site.shardOf(NAME, 0));
    }

    private static Position append(ShardScene s, int number) {
        s.connection = "c" + number;
        if (s.kept("s").membership() == null) {
            Position id = s.append("s", "e" + number);
            // Within a millisecond, events of different stripes have no order.
            s.world.time.run(20);
            return id;
        }
        int member = number % 2;
        var request = s.appending("s", "application/json", "\"e" + number + "\"", ProducerHeaders.NONE, member);
        var stored =
                s.site.send(s.site.shardOf(NAME, member), "append", backend -> request.apply(backend.of(NAME, member)));
        s.await(stored);
        s.world.time.run(20);
        return stored.result().ids().get(0).position();
    }

    /** Archives two events on each of some days, and ends on the day after them. */
    private static List<Position> days(ShardScene s, int count) throws IOException {
        List<Position> ids = new ArrayList<>();
        for (int day = 0; day < count; day++) {
            for (int i = 0; i < 2; i++) {
                ids.add(append(s, ids.size()));
            }
            s.fold("s");
            run(s, 4_000);
            s.site.trouble(DAY_MS);
            s.site.processes.forEach(process -> process.machine.pause());
            s.world.time.run(DAY_MS);
            s.site.processes.forEach(process -> process.machine.wake());
            run(s, 15_000);
        }
        return ids;
    }

    static Stream<Arguments> streams() {
        return Stream.of(
                Arguments.of(SERVER, FOLDERS, Map.of()),
                Arguments.of(SERVER, YOUNG, Map.of()),
                Arguments.of(SERVER_WITH_TIER, FOLDERS, Map.of("stripes", 2)),
                Arguments.of(Plan.Kind.CLUSTER, YOUNG, Map.of()),
                Arguments.of(Plan.Kind.CLUSTER, FOLDERS + " cluster.shards=3", Map.of("spread", 2)));
    }

    @ParameterizedTest
    @MethodSource("streams")
    void requestsToEraseThemHoldInARestore(Plan.Kind kind, String settings, Map<String, Object> fixed)
            throws Exception {
        play(kind, settings + QUICK, s -> {
            run(s, 20_000);
            s.create("s", fixed);
            run(s, 5_000);
            s.create("s", Map.of("archive_max_age", "15d"));
            List<Position> ids = days(s, 6);
            Backups backups = new Backups(s.world, s.site, s.model, s.writers);
            assertTrue(backups.runUnchecked());
            s.create("s", Map.of("archive_max_age", "50h", "live_max_age", "1s"));
            run(s, 180_000);
            assertTrue(s.read("s").byId().firstKey().isAfter(ids.get(5)));

            s.call(backend ->
                    backend.erasures().before(NAME, EventId.of(ids.get(3)).toString()));
            Problem gone = assertThrows(
                    Problem.class,
                    () -> s.call(backend -> backend.erasures()
                            .event(NAME, EventId.of(ids.get(4)).toString())));
            assertEquals(Problem.Kind.EXPIRED, gone.kind());
            s.create("s", Map.of("archive_max_age", "none"));
            s.killAndStart();
            run(s, 20_000);
            assertTrue(backups.runUnchecked());
            backups.restore(true);
            s.start();
            run(s, 20_000);
            assertEquals(
                    List.of("e3", ErasingClient.BLANK, "e5", "e6", "e7", "e8", "e9", "e10", "e11"),
                    s.read("s").events());
        });
    }

    private static List<String> segments(ShardScene s) {
        return s.objects("s/s/").keySet().stream()
                .filter(name -> name.endsWith(".seg"))
                .toList();
    }

    private static String health(ShardScene s) {
        return Objects.requireNonNull(s.figures().tier()).metrics().warning();
    }

    /** Releases before 0.6.0 didn't list the content of a tier. */
    private static void removeList(ShardScene s) {
        s.world
                .bucket
                .keySet()
                .removeAll(List.copyOf(s.objects(ContentList.ROOT).keySet()));
    }

    /** Lets old files move to the tier, and stops the server. */
    private static List<Position> moveFiles(ShardScene s) throws IOException {
        s.create("s", Map.of("archive_max_age", "15d", "live_max_age", "1s"));
        List<Position> ids = days(s, 8);
        run(s, 660_000);
        s.stop();
        return ids;
    }

    @ParameterizedTest
    @CsvSource({"0, false", "2, false", "0, true", "2, true"})
    void anOlderMarkerExcusesNoLostSegment(int kept, boolean hasList) throws Exception {
        play(SERVER_WITH_TIER, FOLDERS + QUICK + " tier.local_max_age=2d", s -> {
            List<Position> ids = moveFiles(s);
            OlderMarker.writeIn(s.directory(), "s");
            if (!hasList) {
                removeList(s);
            }
            List<String> segments = segments(s);
            s.world.bucket.keySet().removeAll(segments.subList(kept, segments.size()));
            // The first start lists the tier's content as it finds it, and uploads nothing.
            s.settings.put("tier.max_lag", "1h");
            s.start();
            run(s, 20_000);
            s.kill();
            s.settings.put("tier.max_lag", "1s");
            s.start();
            run(s, 660_000);
            ScriptedClient.Read read = s.read("s");
            for (Position id : ids) {
                assertTrue(read.byId().containsKey(id) || History.liesIn(read.gaps(), id), id + " isn't in " + read);
            }
            assertTrue(read.byId().keySet().containsAll(ids.subList(0, 2 * kept)));
            assertTrue(segments(s).containsAll(segments.subList(0, kept)));
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void healthNamesALostEndUntilItsSegmentsAreBack(int kept) throws Exception {
        play(SERVER_WITH_TIER, FOLDERS + QUICK + " tier.local_max_age=2d", s -> {
            List<Position> ids = moveFiles(s);
            List<String> segments = segments(s);
            Map<String, byte[]> lost = new TreeMap<>(s.world.bucket);
            lost.keySet().retainAll(segments.subList(kept, segments.size()));
            s.world.bucket.keySet().removeAll(lost.keySet());
            for (int starts = 0; starts < 2; starts++) {
                s.start();
                run(s, 60_000);
                assertTrue(History.liesIn(s.read("s").gaps(), ids.get(2 * kept)));
                assertTrue(health(s).contains("segments are missing"), health(s));
                s.stop();
            }
            s.world.bucket.putAll(lost);
            s.start();
            run(s, 60_000);
            assertEquals(ids, List.copyOf(s.read("s").byId().keySet()));
            assertFalse(health(s).contains("segments are missing"), health(s));
        });
    }

    /**
     * @param hasList false for 0.5.0
     * @param hasNote true as after a long outage of the tier, which an earlier pruning has made a needed one
     */
    @ParameterizedTest
    @CsvSource({"true, false, none", "true, true, none", "true, true, 30d", "false, false, none"})
    void eventsThatExpiredBeforeTheirUploadAreNoLoss(boolean hasList, boolean hasNote, String localMaxAge)
            throws Exception {
        play(SERVER_WITH_TIER, FOLDERS + QUICK, s -> {
            s.create("s", Map.of("archive_max_age", "50h", "live_max_age", "1s"));
            days(s, 1);
            s.stop();
            s.settings.put("tier.url", "none");
            s.start();
            days(s, 5);
            run(s, 180_000);
            s.create("s", Map.of("archive_max_age", "15d"));
            List<String> left = s.read("s").events();
            s.stop();
            OlderMarker.writeIn(s.directory(), "s");
            if (!hasList) {
                removeList(s);
            }
            if (hasNote) {
                Files.writeString(s.directory().resolve(Tier.NEEDED), "");
            }
            s.settings.put("tier.url", ShardScene.TIER);
            s.settings.put("tier.local_max_age", localMaxAge);
            for (int starts = 0; starts < 2; starts++) {
                s.start();
                run(s, 10_000);
                s.assertWhole("s", left);
                assertFalse(health(s).contains("segments are missing"), health(s));
                s.stop();
            }
            s.startFromTier();
            run(s, 10_000);
            s.assertWhole("s", left);
        });
    }

    /** The file of a day has two events. The bound lies in the missing file, or just after it. */
    @ParameterizedTest
    @CsvSource({"0, 1", "0, 2", "2, 5", "2, 6"})
    void anErasureCoversAMissingFile(int day, int erased) throws Exception {
        play(SERVER, FOLDERS + QUICK + " erase_within=1m", s -> {
            s.create("s", Map.of("archive_max_age", "15d", "live_max_age", "1s"));
            List<Position> ids = days(s, 5);
            List<Position> left = ids.subList(erased, ids.size());
            Backups backups = new Backups(s.world, s.site, s.model, s.writers);
            assertTrue(backups.runUnchecked());
            s.stop();
            Path missing = PastDays.rollFiles(s.directory(), "s").get(day);
            Path name = s.directory().relativize(missing);
            byte[] content = Files.readAllBytes(missing);
            Files.delete(missing);
            s.start();
            run(s, 5_000);
            s.call(backend ->
                    backend.erasures().before(NAME, EventId.of(left.get(0)).toString()));
            run(s, 120_000);
            assertEquals(erased % 2 == 0, s.kept("s").erasure().isSwept());
            assertTrue(backups.runUnchecked());

            s.stop();
            Files.write(s.directory().resolve(name), content);
            s.start();
            assertEquals(left, List.copyOf(s.read("s").byId().keySet()));
            run(s, 120_000);
            assertTrue(s.kept("s").erasure().isSwept());
            Path file = s.directory().resolve(name);
            assertFalse(Files.exists(file) && Arrays.equals(content, Files.readAllBytes(file)));

            backups.restore(true);
            s.start();
            run(s, 20_000);
            assertEquals(left, List.copyOf(s.read("s").byId().keySet()));
        });
    }

    @Test
    void eventsThatExpiredUnderAnOlderReleaseAreNoLossInANewTier() throws Exception {
        play(SERVER, FOLDERS + QUICK, s -> {
            s.create("s", Map.of("archive_max_age", "50h", "live_max_age", "1s"));
            days(s, 5);
            run(s, 180_000);
            List<String> left = s.read("s").events();
            s.stop();
            OlderMarker.writeIn(s.directory(), "s");
            s.settings.put("tier.url", ShardScene.TIER);
            for (int starts = 0; starts < 2; starts++) {
                s.start();
                run(s, 10_000);
                s.assertWhole("s", left);
                s.stop();
            }
            s.startFromTier();
            run(s, 10_000);
            s.assertWhole("s", left);
        });
    }

    /** A file of two events is lost with Redis. The bound lies between the two, or after them. */
    @ParameterizedTest
    @ValueSource(ints = {5, 6})
    void aRequestToEraseLostEventsIsRecorded(int erased) throws Exception {
        play(SERVER, FOLDERS + QUICK, s -> {
            s.create("s", Map.of("archive_max_age", "15d", "live_max_age", "1s"));
            List<Position> ids = days(s, 3);
            s.stop();
            Files.delete(PastDays.rollFiles(s.directory(), "s").get(2));
            s.emptyRedis();
            s.start();
            ids.add(append(s, 6));
            s.fold("s");
            assertTrue(History.liesIn(s.read("s").gaps(), ids.get(4)));

            s.call(backend ->
                    backend.erasures().before(NAME, EventId.of(ids.get(erased)).toString()));

            s.killAndStart();
            Position requested = s.kept("s").erasure().aged().requested();
            assertEquals(
                    ids.subList(erased, ids.size()),
                    ids.stream().filter(requested::isBefore).toList());
        });
    }

    /** All days lie in one long file, which can't be pruned. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLateLimitOfAgeHoldsAlsoIfItsFirstErasureFails(boolean fails) throws Exception {
        play(SERVER, FOLDERS, s -> {
            s.create("s", Map.of());
            List<Position> ids = days(s, 8);

            s.create("s", Map.of("archive_max_age", "4d"));
            // A directory has the name of the record's temporary file.
            Path obstacle = Archive.folderOf(
                            s.site.data.resolve("archive"), s.kept("s").id())
                    .resolve(StreamRecords.FILE + ".tmp");
            if (fails) {
                Files.createDirectories(obstacle.resolve("content"));
            }
            run(s, 20_000);
            assertEquals(fails, s.kept("s").erasure().through().equals(Position.ZERO));
            Files.deleteIfExists(obstacle.resolve("content"));
            Files.deleteIfExists(obstacle);
            run(s, 20_000);

            assertEquals(ids.get(7), s.kept("s").erasure().through());
            assertEquals(
                    ids.subList(8, ids.size()), List.copyOf(s.read("s").byId().keySet()));
        });
    }
}
