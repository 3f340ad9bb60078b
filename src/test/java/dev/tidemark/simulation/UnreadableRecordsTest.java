package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.edge.RefusalCause;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.read.Verification;
import dev.tidemark.support.LogLines;
import dev.tidemark.tier.backup.BackupJob;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A stream without a readable record keeps its name, and takes no other stream's. */
class UnreadableRecordsTest {
    private static final String QUEUE = "archive.young_bytes=2KiB";
    private static final String LONG_NAME = "Ü".repeat(60);

    private static void assertRefused(ShardScene s, String stream) {
        assertTrue(s.has(stream));
        var unused = assertThrows(Throwable.class, () -> s.read(stream));
    }

    /** Kills a shard's owner before the tier knows {@code orders}, and returns that stream's intact description. */
    private static String killBeforeTheUpload(ShardScene s) throws IOException {
        s.archive("other", "a");
        s.world.failingRequestsPercent = 100;
        s.append("orders", "1");
        StreamId id = s.kept("orders").id();
        s.kill();
        s.world.failingRequestsPercent = 0;
        return s.world.redis.registry().get(id.name());
    }

    private static void describe(ShardScene s, StreamId stream, String description) {
        s.world.redis.register(stream, description);
    }

    @ParameterizedTest
    @ValueSource(strings = {FOLDERS, QUEUE})
    void aStreamThatOnlyADamagedDescriptionNamesIsRefusedUntilThatIsRepaired(String settings) throws Exception {
        play(CLUSTER, settings, s -> {
            String intact = killBeforeTheUpload(s);
            StreamId id = RecordText.described("orders", intact).id();
            describe(s, id, intact.replace("stripes", "strides"));

            for (int owner = 0; owner < 2; owner++) {
                s.start();
                s.run(10_000);
                assertRefused(s, "orders");
                s.archive("new" + owner, "n");
                s.assertWhole("other", "a");
                s.kill();
            }

            describe(s, id, intact);
            s.start();
            s.assertWhole("orders", "1");
        });
    }

    @Test
    void aStreamWithADamagedDescriptionCanBeGivenUp() throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            String intact = killBeforeTheUpload(s);
            StreamId id = RecordText.described("orders", intact).id();
            describe(s, id, intact.replace("stripes", "strides"));
            s.start();

            s.delete("orders");
            s.run(10_000);
            s.killAndStart();

            assertFalse(s.has("orders"));
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {FOLDERS, QUEUE})
    void theTiersRecordReplacesADamagedDescription(String settings) throws Exception {
        play(CLUSTER, settings, s -> {
            s.archive("orders", "1");
            s.awaitTrim("orders");
            s.append("orders", "2");
            StreamId id = s.kept("orders").id();
            s.kill();
            describe(s, id, s.world.redis.registry().get(id.name()).replace("stripes", "strides"));
            s.start();
            s.assertWhole("orders", "1", "2");
        });
    }

    /** Stops a server, empties its Redis, and returns the file with the record of a stream that has one event. */
    private static Path stopWith(ShardScene s, String stream) throws IOException {
        s.archive(stream, "1");
        StreamId id = s.kept(stream).id();
        s.stop();
        s.world.redis.restore(new FakeLiveLog().image());
        return Archive.folderOf(Path.of("archive"), id).resolve(StreamRecords.FILE);
    }

    private static String health(ShardScene s) {
        return s.figures().disk().state().detail();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aStreamWithACutFolderNameKeepsItsName(boolean isNameLegible) throws Exception {
        play(SERVER, FOLDERS, s -> {
            s.archive("other", "a");
            Path record = stopWith(s, LONG_NAME);
            String intact = Files.readString(s.directory().resolve(record));
            Files.writeString(s.directory().resolve(record), isNameLegible ? intact.replace("}", "") : "");
            s.start();

            assertEquals(isNameLegible ? 2 : 1, s.site.owner.shard().streams().count(List.of("")));
            assertTrue(
                    health(s)
                            .contains(
                                    isNameLegible
                                            ? LONG_NAME
                                            : record.getParent().toString()),
                    health(s));
            assertRefused(s, LONG_NAME);
            var unused = assertThrows(Throwable.class, () -> s.append(LONG_NAME, "2"));
            assertEquals(2, s.site.owner.shard().streams().count(List.of("")));
            s.archive(LONG_NAME + "2", "b");

            s.stop();
            Files.writeString(s.directory().resolve(record), intact);
            s.start();
            assertEquals(List.of("1"), s.read(LONG_NAME).events());
        });
    }

    @Test
    void aBackupKeepsAStreamThatTheServerCannotName() throws Exception {
        play(SERVER, FOLDERS, s -> {
            BackupStore store = new BackupStore();
            s.archive("other", "a");
            s.archive(LONG_NAME, "0");
            assertEquals(List.of(), backUp(s, store));
            Path record = stopWith(s, LONG_NAME);
            Files.writeString(s.directory().resolve(record), "");
            s.start();

            s.site.trouble(5_000);
            List<String> refused = backUp(s, store);
            assertEquals(1, refused.size(), refused.toString());
            assertTrue(refused.get(0).startsWith(LONG_NAME + " isn't complete"), refused.get(0));

            s.delete(LONG_NAME);
            s.run(5_000);
            assertTrue(backUp(s, store).toString().contains("deleted"));
        });
    }

    /** The notes and warnings of one run. */
    private static List<String> backUp(ShardScene s, BackupStore store) throws IOException {
        List<String> said = new ArrayList<>();
        BackupRequests requests = new BackupRequests(s.world, s.site, s.world.dice("backups"), BackupRequests.NOTHING);
        new BackupJob(requests, store, new Backups.Notes(said, said)).run(requests.streams());
        return said;
    }

    @Test
    void aStreamWithACutFolderNameCanBeGivenUp() throws Exception {
        play(SERVER, FOLDERS, s -> {
            Path record = stopWith(s, LONG_NAME);
            Files.writeString(s.directory().resolve(record), "");
            s.start();

            s.delete(LONG_NAME);
            s.run(5_000);

            assertFalse(s.has(LONG_NAME));
            assertEquals("", health(s));
            s.archive(LONG_NAME, "new");
            s.stopAndStart();
            s.assertWhole(LONG_NAME, "new");
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anEditedRecordIsRefusedWithItsRemedy(boolean isInRedis) throws Exception {
        play(SERVER, FOLDERS, s -> {
            s.archive("orders", "0");
            Runnable refill = s.world.saveRedis();
            Path record = stopWith(s, "orders");
            if (isInRedis) {
                refill.run();
            }
            Path file = s.directory().resolve(record);
            Files.writeString(file, Files.readString(file).replace("\n", "\r\n"));
            s.start();

            String response =
                    assertThrows(Throwable.class, () -> s.append("orders", "2")).getMessage();
            for (String text : List.of(response, health(s))) {
                assertTrue(text.contains("remove the line with the checksum"), text);
                assertFalse(text.contains("partial copy") || text.contains("delete"), text);
            }
            s.archive("other", "a");

            s.stop();
            file = s.directory().resolve(record);
            Files.writeString(file, Files.readString(file).replaceFirst(".*checksum.*\r\n", ""));
            s.start();
            assertEquals(List.of("0", "1"), s.read("orders").events());
        });
    }

    @Test
    void anOlderFolderWithADamagedRecordHidesNoYoungStream() throws Exception {
        play(SERVER_WITH_TIER, ShardScene.YOUNG, s -> {
            s.archive("orders", "1");
            s.awaitIdle("orders");
            s.stop();
            Path older = Files.createDirectories(s.directory().resolve("archive/orders/00000000007"));
            Files.writeString(older.resolve("stream.json"), "");
            s.start();
            s.assertWhole("orders", "1");
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aStreamWithoutItsRecordCanBeDeleted(boolean isInRedis) throws Exception {
        play(SERVER, FOLDERS, s -> {
            s.archive("orders", "0");
            Runnable refill = s.world.saveRedis();
            Path record = stopWith(s, "orders");
            if (isInRedis) {
                refill.run();
            }
            Files.delete(s.directory().resolve(record));
            s.start();
            s.delete("orders");
            s.run(5_000);
            assertEquals("", health(s));
            s.stopAndStart();
            assertFalse(s.has("orders"));
        });
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        "settings" : \\{ | "settings" : {"archive_max_age":"30 days", | archive_max_age: '30 days'
        "settings" : \\{ | "settings" : [{ | isn't valid JSON
        (?s)"deleted".* | '' | isn't valid JSON
        "deleted" : false | "deleted" : "no" | wrong type
        """)
    void eachRefusalNamesTheFileAndItsFault(String intact, String edited, String cause) throws Exception {
        try (LogLines log = new LogLines()) {
            play(SERVER, FOLDERS, s -> {
                Path record = stopWith(s, "orders");
                Path file = s.directory().resolve(record);
                Files.writeString(
                        file,
                        Files.readString(file)
                                .replaceFirst(".*checksum.*\n", "")
                                .replaceFirst(intact, edited));
                s.start();
                StreamName name = new StreamName("orders");
                Problem append = assertThrows(Problem.class, () -> s.append("orders", "2"));
                assertEquals(RefusalCause.DISK, RefusalCause.of(append));
                for (String text : List.of(
                        append.detail(),
                        health(s),
                        assertThrows(Problem.class, () -> s.read("orders")).detail(),
                        assertThrows(
                                        Problem.class,
                                        () -> s.call(backend -> backend.reads().seam(name)))
                                .detail(),
                        assertThrows(
                                        Problem.class,
                                        () -> s.call(backend ->
                                                backend.reads().verify(name).compose(Verification::next)))
                                .detail())) {
                    assertTrue(
                            text.contains(cause)
                                    && text.contains(record.toString())
                                    && text.contains("put its newest copy back"),
                            text);
                    assertFalse(text.contains("partial copy") || text.contains("delete the"), text);
                }
                s.archive("other", "a");
                s.run(2_000);
                for (String wrong : List.of("REDACTED", "told of the gaps", "stream.json the folder")) {
                    assertEquals(List.of(), log.with(wrong));
                }
            });
        }
    }
}
