package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Start;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.View;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A restore brings deleted streams back on request, and leaves out the gap at its end if the operator accepts the loss. */
class RecoveryScriptsTest {
    private static final long HOUR_MS = 3_600_000;
    private static final Map<String, Map<String, Object>> KINDS = Map.of(
            "plain", Map.of(),
            "striped", Map.of("stripes", 2),
            "windowed", Map.of("acceptance_window", "1s"));

    /** A backup refuses a server that has none of its streams, so one always stays. */
    private static Backups backups(ShardScene s) {
        s.append("stays", "here");
        return new Backups(s.world, s.site, s.model, s.writers);
    }

    private static void backUp(ShardScene s, Backups backups) throws IOException {
        s.run(3_000);
        assertTrue(backups.run(true, BackupRequests.NOTHING));
    }

    private static void createGroup(ShardScene s, String stream, String name) {
        GroupId group = new GroupId(new StreamName(stream), name);
        s.call(backend -> backend.groups().put(group, Start.EARLIEST, Map.of(), Groups.Existing.KEEP));
    }

    private static List<String> groups(ShardScene s, String stream) {
        return s.call(backend -> backend.groups().list(new StreamName(stream))).stream()
                .map(group -> group.id().name())
                .toList();
    }

    private static void assertWarned(Backups backups, String end) {
        assertTrue(backups.warnings.stream().anyMatch(line -> line.endsWith(end)), backups.warnings::toString);
        backups.warnings.clear();
    }

    // ---- deleted streams

    @ParameterizedTest
    @CsvSource({"plain,true", "plain,false", "striped,false", "windowed,false"})
    void aDeletedStreamIsNamedAndComesBackWithItsGroups(String kind, boolean isYoung) throws Exception {
        play(SERVER, isYoung ? YOUNG : FOLDERS, s -> {
            Backups backups = backups(s);
            s.create("s", KINDS.get(kind));
            s.append("s", "a");
            s.append("s", "b");
            createGroup(s, "s", "workers");
            backUp(s, backups);
            assertEquals(List.of(), backups.warnings);
            s.delete("s");
            backUp(s, backups);
            assertWarned(backups, "--with-deleted: s");
            backUp(s, backups);
            assertEquals(List.of(), backups.warnings);

            backups.restore(true);
            assertTrue(backups.warnings.get(0).endsWith("--with-deleted NAME: s"));
            s.start();
            assertFalse(s.has("s"));

            backups.restore(true, "s");
            s.start();
            s.assertWhole("s", "a", "b");
            assertEquals(List.of("workers"), groups(s, "s"));
        });
    }

    @Test
    void eachStreamThatHadTheNameCanBeChosenAndGetsOnlyItsOwnGroups() throws Exception {
        play(SERVER, "", s -> {
            Backups backups = backups(s);
            s.append("s@x", "first");
            createGroup(s, "s@x", "of-first");
            String first = "s@x@" + s.kept("s@x").id().generation();
            backUp(s, backups);
            s.delete("s@x");
            s.append("s@x", "second");
            backUp(s, backups);
            s.delete("s@x");
            s.append("s@x", "present");
            createGroup(s, "s@x", "of-present");
            backUp(s, backups);

            backups.restore(true, "s@x");
            assertTrue(backups.warnings.stream().anyMatch(line -> line.contains("had that name: " + first)));
            assertWarned(backups, "because the deleted one takes its name");
            s.start();
            s.assertWhole("s@x", "second");
            assertEquals(List.of(), groups(s, "s@x"));

            backups.restore(true, first);
            s.start();
            s.assertWhole("s@x", "first");
            assertEquals(List.of("of-first"), groups(s, "s@x"));
        });
    }

    @Test
    void erasedEventsOfADeletedStreamStayErased() throws Exception {
        play(SERVER, "", s -> {
            Backups backups = backups(s);
            s.append("s", "<<old>>");
            Position kept = s.append("s", "kept");
            Position single = s.append("s", "<<single>>");
            backUp(s, backups);
            StreamName name = new StreamName("s");
            s.call(backend -> backend.erasures().event(name, ErasingClient.text(single)));
            s.call(backend -> backend.erasures().before(name, ErasingClient.text(kept)));
            backUp(s, backups);
            s.delete("s");
            backUp(s, backups);

            backups.restore(true, "s");
            s.start();
            assertEquals(List.of("kept", "{erased:true}"), s.read("s").events());
        });
    }

    @Test
    void aStreamThatHasExpiredDoesNotExpireAgainAtTheStart() throws Exception {
        play(SERVER, "", s -> {
            Backups backups = backups(s);
            String soon =
                    Instant.ofEpochMilli(s.world.time.latestWallMs() + 30_000).toString();
            s.create("s", Map.of("expire_at", soon));
            s.append("s", "a");
            backUp(s, backups);
            s.runUntil("the expiry", () -> !s.has("s"));
            backUp(s, backups);

            backups.restore(true, "s");
            s.start();
            s.run(30_000);
            s.assertWhole("s", "a");
        });
    }

    @Test
    void aCollectionDoesNotCopyARestoredSourceAgain() throws Exception {
        play(SERVER, "", s -> {
            Backups backups = backups(s);
            s.create("all", Map.of("collect", "o/"));
            s.append("o/1", "a");
            backUp(s, backups);
            s.delete("o/1");
            s.append("o/2", "b");
            // The next checkpoint lacks the deleted source.
            s.run(1_000);
            s.stopAndStart();
            backUp(s, backups);

            backups.restore(true, "o/1");
            s.start();
            s.append("o/1", "c");
            assertEquals(List.of("a", "[gone]", "b", "c"), copies(s));
        });
    }

    private static List<String> copies(ShardScene s) {
        return s.call(backend -> CollectionClient.Content.read(backend, new StreamName("all"))).events.stream()
                .map(copy -> copy.containsKey("deleted") ? "[gone]" : String.valueOf(copy.getValue("data")))
                .toList();
    }

    @Test
    void aDeletedCollectionComesBackAndGoesOn() throws Exception {
        play(SERVER, "", s -> {
            Backups backups = backups(s);
            s.create("all", Map.of("collect", "o/"));
            s.append("o/1", "a");
            backUp(s, backups);
            s.delete("all");
            s.append("o/1", "b");
            backUp(s, backups);

            backups.restore(true, "all");
            s.start();
            assertEquals(List.of("a", "b"), copies(s));
        });
    }

    @Test
    void aDeletedSpreadStreamComesBackInACluster() throws Exception {
        NodeScene.play(scene -> {
            Backups backups = scene.backups();
            scene.create(StreamKind.PLAIN);
            History deleted = scene.create(StreamKind.SPREAD);
            scene.appendToEach(deleted, 1);
            backups.complete();
            scene.await(scene.writers().delete(deleted));
            scene.appendToEach(scene.create(StreamKind.SPREAD), 1);
            backups.complete();

            backups.restore(false, "spread");
            scene.site().start();
            scene.settle();
            assertEquals(
                    deleted.events.keySet(),
                    scene.shards().read("spread").byId().keySet());
        });
    }

    @Test
    void anUnknownNameIsRefusedWithThoseOfTheDeletedStreams() throws Exception {
        play(SERVER, "", s -> {
            Backups backups = backups(s);
            s.append("s", "a");
            backUp(s, backups);
            s.delete("s");
            backUp(s, backups);
            for (String wrong : List.of("t", "s@1", "", "\u001fgroups/s")) {
                String why = assertThrows(AssertionError.class, () -> backups.restore(false, wrong))
                        .getMessage();
                assertTrue(why.contains("it has no stream") && why.endsWith("NAME: s"), why);
            }
        });
    }

    // ---- an accepted loss

    /** @param next the way in which the restored server's first run ends, before any stream is used */
    @ParameterizedTest
    @CsvSource({"plain,goes on", "plain,stop", "plain,kill", "striped,stop", "striped,kill", "windowed,stop"})
    void aCursorOfTheOldServerGetsEachNewEventAndNoGap(String kind, String next) throws Exception {
        play(SERVER, FOLDERS, s -> {
            Backups backups = backups(s);
            s.create("s", KINDS.get(kind));
            s.create("empty", KINDS.get(kind));
            s.append("s", "saved");
            backUp(s, backups);
            // After a kill, ids are seconds ahead of the clock.
            s.append("s", "lost");
            s.killAndStart();
            Cursor old = new Cursor(s.kept("s").id().generation(), s.append("s", "lost too"));

            backups.restore(true);
            assertWarned(backups, "before you start the new one");
            s.start();
            if (next.equals("stop")) {
                s.stopAndStart();
            } else if (next.equals("kill")) {
                s.killAndStart();
            }

            ReadRequest resumed = new ReadRequest(old.toString(), null, null, null, 9, false, View.LIVE, false);
            assertEquals(List.of(), s.read("s", resumed).events());
            s.append("s", "new");
            assertEquals(List.of("new"), s.read("s", resumed).events());
            s.assertWhole("s", "saved", "new");
            s.assertWhole("empty");
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {YOUNG, FOLDERS})
    void earlierAndLaterGapsStay(String settings) throws Exception {
        play(SERVER, settings, s -> {
            Backups backups = backups(s);
            s.archive("inside", "a");
            s.archive("at-end", "a");
            Position inside = s.append("inside", "lost");
            Position atEnd = s.append("at-end", "lost");
            s.loseRedisWithTheOwner();
            s.append("inside", "b");
            s.append("later", "a");
            List<Gap> before = s.read("at-end").gaps();
            backUp(s, backups);
            assertTrue(backups.warnings.get(0).contains("has a gap: at-end, inside"), backups.warnings::toString);

            backups.restore(true);
            s.start();
            s.assertLacks("inside", inside, "a", "b");
            assertEquals(1, s.read("inside").gaps().size());
            s.assertLacks("at-end", atEnd, "a");
            assertEquals(before, s.read("at-end").gaps());
            s.assertWhole("later", "a");

            Position later = s.append("later", "lost");
            s.kill();
            Files.delete(s.directory().resolve("reservation"));
            s.emptyRedis();
            s.start();
            s.assertLacks("later", later, "a");
        });
    }

    @Test
    void aStreamWhoseEndIsDamagedInTheBackupKeepsItsGap() throws Exception {
        play(SERVER, FOLDERS, s -> {
            Backups backups = backups(s);
            s.append("s", "a");
            backUp(s, backups);
            Position damaged = s.append("s", "b");
            backUp(s, backups);
            backups.objects()
                    .put(backups.objects().lowerKey("s/s/" + s.kept("s").id().generation() + "/m"), new byte[99]);

            backups.restore(true);
            assertTrue(backups.warnings.get(0).contains("except in these damaged or incomplete streams: s."));
            s.start();
            s.assertLacks("s", damaged, "a");
            s.assertWhole("stays", "here");
        });
    }

    @Test
    void youngStreamsOfATierGetNoGapEither() throws Exception {
        play(Plan.Kind.SERVER_WITH_TIER, YOUNG + " tier.max_lag=1s", s -> {
            Backups backups = backups(s);
            s.archive("s", "a");
            s.run(20_000);
            s.kill();
            backups.objects().putAll(s.world.bucket);
            s.start();
            assertTrue(assertThrows(AssertionError.class, () -> backups.restore(true, "s"))
                    .getMessage()
                    .contains("keeps no deleted streams"));

            backups.restore(true);
            s.start();
            s.assertWhole("s", "a");
            s.killAndStart();
            s.assertWhole("stays", "here");
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDeletedSpreadStreamComesBackOnOneServerWithOnlyItsEarlierGap(boolean hasGap) throws Exception {
        Map<String, byte[]> backup = new TreeMap<>();
        List<Position> events = new ArrayList<>();
        NodeScene.play(scene -> {
            History stream = scene.create(StreamKind.SPREAD);
            scene.site().run(20_000);
            events.add(scene.append(stream, 2));
            if (hasGap) {
                scene.site().killAll();
                scene.shards().emptyRedis();
                scene.site().start();
                scene.settle();
            }
            scene.create(StreamKind.PLAIN);
            Backups backups = scene.backups();
            backups.complete();
            scene.await(scene.writers().delete(stream));
            backups.complete();
            backup.putAll(backups.objects());
        });
        play(SERVER, "", s -> {
            Backups backups = backups(s);
            backups.objects().putAll(backup);
            s.run(120_000);
            backups.restore(true, "spread");
            s.start();
            ScriptedClient.Read read = s.read("spread");
            Position last = events.get(0);
            assertEquals(!hasGap, read.byId().containsKey(last));
            assertEquals(!hasGap, read.gaps().isEmpty());
            assertEquals(
                    hasGap,
                    read.gaps().stream()
                            .anyMatch(gap ->
                                    gap.from().isBefore(last) && !gap.to().isBefore(last)));
        });
    }

    @Test
    void withoutTheOptionAllGapsEndAtOneId() throws Exception {
        play(SERVER, FOLDERS, s -> {
            Backups backups = backups(s);
            for (String kind : List.of("plain", "striped", "windowed")) {
                s.create(kind, KINDS.get(kind));
                s.append(kind, "a");
            }
            backUp(s, backups);
            backups.restore(false);
            s.start();
            EventId end = EventId.of(s.read("stays").gaps().get(0).to());
            s.append("plain", "b");
            s.stopAndStart();
            for (String kind : List.of("plain", "striped", "windowed")) {
                assertEquals(
                        List.of(end),
                        s.read(kind).gaps().stream()
                                .map(gap -> EventId.of(gap.to()))
                                .toList());
            }
        });
    }

    // ---- damage on the server

    @ParameterizedTest
    @CsvSource({"0,true", "1,true", "2,true", "1,false"})
    void aBackupNamesAStreamWithAMissingOrDamagedFile(int number, boolean isMissing) throws Exception {
        play(SERVER, FOLDERS + " test.file_bytes=none", s -> {
            Backups backups = backups(s);
            s.create("s", Map.of("roll", "hourly", "live_max_age", "1s"));
            for (int file = 0; file < 3; file++) {
                s.archive("s", "payload");
                s.awaitTrim("s");
                s.stop();
                s.world.time.run(2 * HOUR_MS);
                s.start();
            }
            s.stop();
            Path file;
            try (Stream<Path> files = Files.walk(s.directory().resolve("archive/s"))) {
                file = files.filter(path -> path.toString().endsWith(".cq4"))
                        .sorted()
                        .toList()
                        .get(number);
            }
            if (isMissing) {
                Files.delete(file);
            } else {
                Files.write(file, new byte[4_096]);
            }
            s.start();
            s.run(3_000);
            // Damage fails the run that first meets it. A missing last file is a loss that the server has recorded.
            assertEquals(number == 2, backups.runUnchecked());
            assertWarned(backups, "the backup has a gap: s");
        });
    }
}
