package dev.tidemark.simulation;

import static dev.tidemark.simulation.StreamKind.SPREAD;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Start;
import dev.tidemark.group.Take;
import dev.tidemark.server.OfflineRestore;
import dev.tidemark.tier.StreamObjects;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Backups beside other clients. {@link BackupPromises} checks each run. */
class BackupScriptsTest {
    /** The lifetime needs a mark of the format, which is written before the record. */
    @Test
    void aFailedWriteIsNotReportedAsAMissingTemporaryFile() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, "", scene -> {
            scene.create("timed", Map.of("expire_after", "1h"));
            scene.run(20_000);
            for (int writes = 0; writes < 3; writes++) {
                Backups backups = new Backups(scene.world, scene.site, scene.model, scene.writers);
                backups.killAfterWrites(writes);
                assertFalse(backups.run(true, BackupRequests.NOTHING));
            }
        });
    }

    @Test
    void aBackupGetsBlanksForErasedEventsThatNoSweepHasReached() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, "", scene -> {
            scene.create("secrets", Map.of());
            Position first = scene.append("secrets", "<<first>>");
            scene.archive("secrets", "<<second>>");
            scene.await(scene.site.call(
                    "erase",
                    backend -> backend.erasures().event(new StreamName("secrets"), ErasingClient.text(first))));
            new Backups(scene.world, scene.site, scene.model, scene.writers).complete();
            assertEquals(1, scene.world.counts.get("erased events in backups"));
        });
    }

    @Test
    void aBackupGetsTheEventsThatAGroupTakesBeforeItsJournalIsCopied() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, "", scene -> {
            History stream = scene.create(StreamKind.PLAIN);
            GroupId group = new GroupId(stream.kind.stream, "workers");
            scene.await(scene.site.call(
                    "create", backend -> backend.groups().put(group, Start.EARLIEST, Map.of(), Groups.Existing.KEEP)));
            Backups backups = new Backups(scene.world, scene.site, scene.model, scene.writers);
            List<Position> taken = new ArrayList<>();
            assertTrue(backups.run(true, new BackupRequests.Meanwhile() {
                @Override
                public void beforeFold(StreamName copied) {
                    if (copied.isJournal()) {
                        scene.append(stream);
                        Take all = new Take("worker", 100, 1 << 20, 0, List.of(), Take.Mode.PLAIN, 1);
                        var take = scene.site.call(
                                "take", backend -> backend.groups().take(group, all));
                        taken.addAll(stream.see(take.result().events()));
                        backups.passed(stream, taken);
                    }
                }
            }));
            assertEquals(3, taken.size());
        });
    }

    @Test
    void aSpreadStreamThatIsDeletedDuringItsFirstBackupLeavesNoDamage() throws Exception {
        NodeScene.play(scene -> {
            for (int moment = 0; moment < 36; moment += 3) {
                History stream = scene.create(SPREAD);
                AtomicInteger left = new AtomicInteger(moment);
                assertTrue(scene.backups().run(true, new BackupRequests.Meanwhile() {
                    @Override
                    public void beside(StreamName copied) {
                        if (left.getAndDecrement() == 0) {
                            scene.await(scene.writers().delete(stream));
                        }
                    }
                }));
                assertTrue(stream.isGone);
            }
        });
    }

    /** One member loses an event that is final but not archived, and another has archived a later one. */
    @Test
    void aBackupHasALossThatAMemberFindsWhileItIsCopied() throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(SPREAD);
            AtomicInteger folds = new AtomicInteger();
            List<Position> lost = new ArrayList<>();
            assertTrue(scene.backups().run(true, new BackupRequests.Meanwhile() {
                /** The calls after the first fold begins. The third comes before the request for the frontier. */
                private int calls;

                @Override
                public void beside(StreamName copied) throws IOException {
                    if (folds.get() == 1 && ++calls == 3) {
                        lost.add(scene.append(stream, 2));
                        scene.site().run(10);
                        scene.append(stream, 0);
                        scene.checkWhole(stream);
                    }
                }

                @Override
                public void beforeFold(StreamName copied) throws IOException {
                    // The whole stream is folded first, and then each member.
                    if (folds.incrementAndGet() == 4) {
                        scene.site().killAll();
                        scene.shards().emptyRedis();
                        scene.site().start();
                        scene.settle();
                    }
                }
            }));
            assertTrue(stream.mayLack(lost.get(0)));
        });
    }

    /** The next run continues after the hole, and so can't find it. */
    @Test
    void aRunThatIsKilledHasReportedItsHole() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, ShardScene.FOLDERS, scene -> {
            History stream = scene.create(StreamKind.AGING);
            Backups backups = new Backups(scene.world, scene.site, scene.model, scene.writers);
            backups.complete();
            for (int files = 0; files < 2; files++) {
                scene.append(stream);
                scene.await(scene.writers.fold(stream));
                scene.stop();
                scene.world.time.run(3 * StreamKind.PRUNED_MS);
                scene.start();
            }
            scene.append(stream);
            scene.run(60_000);
            // The note of the run and the segment.
            backups.killAfterWrites(2);
            assertFalse(backups.run(true, BackupRequests.NOTHING));
            assertEquals(1, scene.world.counts.get("holes in backups"));
        });
    }

    /** The server has given the ordinals of the backup's last events again, so the hole leaves none missing. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 6})
    void aRestoreHasAGapForAHoleAfterEventsThatTheServerHasLost(int lost) throws Exception {
        ShardScene.play(Plan.Kind.SERVER_WITH_TIER, ShardScene.FOLDERS, scene -> {
            History stream = scene.create(StreamKind.AGING);
            scene.stopAndStart();
            for (int i = 0; i < lost; i++) {
                scene.append(stream);
            }
            Backups backups = new Backups(scene.world, scene.site, scene.model, scene.writers);
            backups.complete();
            scene.kill();
            Disk.deleteTree(scene.site.owner.machine.remains());
            scene.world.emptyRedis();
            scene.model.lose(true);
            scene.start();
            for (int files = 0; files < 2; files++) {
                scene.append(stream);
                scene.await(scene.writers.fold(stream));
                scene.stop();
                scene.world.time.run(26 * StreamKind.PRUNED_MS);
                scene.start();
            }
            scene.append(stream);
            scene.run(120_000);
            assertFalse(backups.run(true, BackupRequests.NOTHING));
            assertEquals(1, scene.world.counts.get("holes in backups"));
        });
    }

    @Test
    void aClusterGetsTheMembersOfAStreamThatWasCreatedAgainAfterTheClockWentBack() throws Exception {
        NodeScene.play(scene -> {
            Backups backups = scene.backups();
            scene.appendToEach(scene.create(StreamKind.PLAIN), 1);
            long beganMs = scene.world().time.wallMs();
            History deleted = scene.create(SPREAD);
            long firstMs = scene.shards().kept(deleted).record().createdMs();
            scene.appendToEach(deleted, 1);
            backups.complete();
            scene.await(scene.writers().delete(deleted));
            long backMs = scene.world().time.wallMs() - beganMs + 1_000;
            scene.shards().model.setClockBack(backMs);
            scene.world().time.stepClock(-backMs);
            History stream = scene.create(SPREAD);
            assertTrue(scene.shards().kept(stream).record().createdMs() < firstMs);
            scene.appendToEach(stream, 2);
            // This also checks the tier that a cluster's restore makes.
            backups.complete();
            String oldMember = "member-0/" + StreamObjects.of(deleted.id).folder();
            assertTrue(backups.objects().keySet().stream().anyMatch(name -> name.startsWith(oldMember)));
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aClusterGetsAllMembersOfStreamsOfDifferentWidths(boolean isWideFirst) throws Exception {
        NodeScene.play(scene -> {
            List<StreamKind> kinds = List.of(SPREAD, StreamKind.SPREAD_WINDOWED);
            for (int i = 0; i < 2; i++) {
                scene.appendToEach(scene.create(kinds.get(isWideFirst ? i : 1 - i)), 2);
            }
            scene.site().run(5_000);
            Backups backups = scene.backups();
            // This also checks the tier that a cluster's restore makes.
            backups.complete();
            assertTrue(backups.objects().keySet().stream().anyMatch(name -> name.startsWith("member-2/")));
        });
    }

    @Test
    void aBackupAsksOnlyAboutTheStreamsThatHaveChanged() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, ShardScene.YOUNG, scene -> {
            List<String> names = List.of("a", "b", "c", "d", "e");
            names.forEach(name -> scene.archive(name, "first"));
            scene.call(backend -> backend.groups()
                    .put(new GroupId(new StreamName("c"), "workers"), Start.EARLIEST, Map.of(), Groups.Existing.KEEP));
            Backups backups = new Backups(scene.world, scene.site, scene.model, scene.writers);
            Set<String> asked = new TreeSet<>();
            BackupRequests.Meanwhile counting = new BackupRequests.Meanwhile() {
                @Override
                public void beside(StreamName copied) {
                    asked.add(copied.owner().value());
                }
            };
            assertTrue(backups.run(true, counting));
            assertEquals(Set.copyOf(names), asked);

            scene.awaitIdle("b");
            asked.clear();
            scene.append("d", "second");
            scene.create("e", Map.of("live_max_events", 7));
            assertTrue(backups.run(true, counting));
            assertEquals(Set.of("a", "d"), asked, "the first stream is always asked");
            assertTrue(scene.kept("b").isIdle());
            assertEquals(2, backups.restored(new StreamName("d")).events().size());
            assertEquals(
                    7L,
                    backups.restored(new StreamName("e")).record().settings().get(Setting.LIVE_MAX_EVENTS));
        });
    }

    @Test
    void anErasureBetweenASmallSegmentAndItsRecordIsInTheBackup() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, "", scene -> {
            scene.archive("a", "first");
            Position secret = scene.append("b", "secret");
            scene.archive("b", "second");
            scene.archive("c", "first");
            Backups backups = new Backups(scene.world, scene.site, scene.model, scene.writers);
            assertTrue(backups.run(true, new BackupRequests.Meanwhile() {
                @Override
                public void aroundPiece(StreamName copied, int number, Supplier<Future<?>> read) {
                    var unused = read.get();
                    if (copied.value().equals("c") && number == 0) {
                        scene.call(
                                backend -> backend.erasures().event(new StreamName("b"), ErasingClient.text(secret)));
                    }
                }
            }));
            assertFalse(backups.restored(new StreamName("b")).record().erasure().isEmpty());
        });
    }

    @Test
    void aFleetThatIsRestoredIntoTheSharedQueueAloneHasItsGap() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, "", scene -> {
            scene.archive("a", "first", "second");
            Position once = scene.appendOnce("a", "third");
            Backups backups = new Backups(scene.world, scene.site, scene.model, scene.writers);
            backups.complete();
            scene.append("a", "lost");
            backups.restore(new OfflineRestore.Options(
                    false, false, false, new OfflineRestore.Fleet(1, new Generation(7), StreamSettings.DEFAULT)));
            scene.start();
            assertTrue(scene.kept("a").isYoung());
            assertEquals(once, scene.appendOnce("a", "third"));
            scene.append("a", "fourth");
            ScriptedClient.Read read = scene.read("a");
            assertEquals(List.of("first", "second", "third", "fourth"), read.events());
            assertEquals(List.of(once), read.gaps().stream().map(Gap::from).toList());
        });
    }
}
