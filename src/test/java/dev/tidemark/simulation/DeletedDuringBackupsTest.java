package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static dev.tidemark.simulation.StreamKind.SPREAD;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Start;
import dev.tidemark.simulation.machine.World;
import dev.tidemark.support.build.Slow;
import dev.tidemark.tier.backup.Backup;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A stream that ends during a run fails no backup, and no restore has it in an earlier state. {@link BackupPromises} checks each run. */
class DeletedDuringBackupsTest {
    private static final StreamName Z = new StreamName("z");
    private static final GroupId GROUP = new GroupId(Z, "workers");

    enum End {
        DELETED,
        /** The deletion overlaps the backup's next requests. */
        BEING_DELETED,
        EXPIRED,
        REPLACED
    }

    /** Acts at one moment of the requests for a stream and its journals. */
    private static final class AtMoment implements BackupRequests.Meanwhile {
        private final StreamName stream;
        private final Backup.Step step;
        private int left;

        AtMoment(StreamName stream, int moment, Backup.Step step) {
            this.stream = stream;
            this.step = step;
            left = moment;
        }

        @Override
        public void beside(StreamName copied) throws IOException {
            if (copied.owner().equals(stream) && left-- == 0) {
                step.run();
            }
        }

        boolean hasActed() {
            return left < 0;
        }

        /** True if the run has begun a request after the moment. */
        boolean wasInTime() {
            return left < -2;
        }
    }

    private static Backups backups(ShardScene s) {
        return new Backups(s.world, s.site, s.model, s.writers);
    }

    private static void putGroup(ShardScene s) {
        s.call(backend -> backend.groups().put(GROUP, Start.EARLIEST, Map.of(), Groups.Existing.KEEP));
    }

    private static void create(ShardScene s, String kind) throws IOException {
        s.create("z", kind.equals("collection") ? Map.of("collect", "source") : Map.of());
        if (kind.equals("groups")) {
            putGroup(s);
        }
        s.append(kind.equals("collection") ? "source" : "z", "<<event>>");
        s.run(2_000);
    }

    private static void end(ShardScene s, String kind, End end) throws IOException {
        switch (end) {
            case BEING_DELETED -> s.beginToDelete("z");
            case EXPIRED -> {
                s.create("z", Map.of("expire_after", "1s"));
                s.runUntil("z expires", () -> !s.has("z"));
            }
            default -> s.delete("z");
        }
        if (end == End.REPLACED) {
            create(s, kind);
        }
    }

    @Test
    void aYoungStreamThatIsBeingDeletedIsLeftOut() throws Exception {
        aStreamThatEndsAtAnyMomentIsLeftOut("young", End.BEING_DELETED);
    }

    @Test
    void aReplacedStreamWithGroupsIsLeftOut() throws Exception {
        aStreamThatEndsAtAnyMomentIsLeftOut("groups", End.REPLACED);
    }

    @Test
    void aDeletedCollectionIsLeftOut() throws Exception {
        aStreamThatEndsAtAnyMomentIsLeftOut("collection", End.DELETED);
    }

    @Slow
    @ParameterizedTest
    @CsvSource({
        "plain,DELETED",
        "plain,BEING_DELETED",
        "plain,EXPIRED",
        "plain,REPLACED",
        "young,BEING_DELETED",
        "young,REPLACED",
        "groups,DELETED",
        "groups,BEING_DELETED",
        "groups,REPLACED",
        "collection,DELETED",
        "collection,REPLACED"
    })
    void aStreamThatEndsAtAnyMomentIsLeftOut(String kind, End end) throws Exception {
        play(SERVER, kind.equals("young") ? YOUNG : FOLDERS, s -> {
            s.append("a", "stays");
            AtMoment meanwhile;
            int moment = 0;
            do {
                Backups backups = backups(s);
                create(s, kind);
                assertTrue(backups.run(true, BackupRequests.NOTHING));
                Position old = backups.restored(Z).last();
                s.append(kind.equals("collection") ? "source" : "z", "<<new>>");
                s.call(backend -> backend.erasures().event(Z, ErasingClient.text(old)));
                meanwhile = new AtMoment(Z, moment++, () -> end(s, kind, end));
                backups.mayBeDeleted = "z";

                assertTrue(backups.run(true, meanwhile), "at moment " + moment);

                RestoredStream restored = backups.restored(Z);
                if (meanwhile.wasInTime() && end != End.BEING_DELETED) {
                    assertNull(restored, "at moment " + moment);
                } else if (restored != null) {
                    assertTrue(restored.record().erasure().covers(old));
                    assertEquals(kind.equals("groups"), backups.restored(Z.journal()) != null);
                }
                s.run(2_000);
                for (String name : List.of("z", "source")) {
                    if (s.has(name)) {
                        s.delete(name);
                    }
                }
            } while (meanwhile.hasActed());
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"BEING_DELETED", "REPLACED"})
    void aSpreadStreamThatEndsAtAnyMomentIsLeftOut(End end) throws Exception {
        NodeScene.play(scene -> {
            scene.create(StreamKind.PLAIN);
            AtMoment meanwhile;
            int moment = 0;
            do {
                History stream = scene.create(SPREAD);
                Backups backups = scene.backups();
                assertTrue(backups.run(false, BackupRequests.NOTHING));
                scene.appendToEach(stream, 1);
                meanwhile = new AtMoment(SPREAD.stream, moment, () -> {
                    Future<?> deletion = scene.writers().delete(stream);
                    if (end == End.REPLACED) {
                        scene.await(deletion);
                        scene.create(SPREAD);
                    }
                });
                moment += 3;

                assertTrue(backups.run(true, meanwhile), "at moment " + moment);

                if (meanwhile.wasInTime() && end == End.REPLACED) {
                    assertNull(backups.restored(SPREAD.stream), "at moment " + moment);
                }
                scene.site().run(2_000);
                History left = scene.shards().model.look(SPREAD);
                if (left != null) {
                    scene.await(scene.writers().delete(left));
                }
            } while (meanwhile.hasActed());
        });
    }

    /** The deletion of all groups deletes their journal. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aStreamStaysIfItsGroupsAreDeletedAtAnyMoment(boolean getsNewGroup) throws Exception {
        play(SERVER, FOLDERS, s -> {
            create(s, "groups");
            Backups backups = backups(s);
            AtMoment meanwhile;
            int moment = 0;
            do {
                putGroup(s);
                meanwhile = new AtMoment(Z, moment++, () -> {
                    s.call(backend -> backend.groups().deleteAll(Z));
                    s.runUntil("the journal is gone", () -> !s.has(Z.journal().value()));
                    if (getsNewGroup) {
                        putGroup(s);
                    }
                });
                assertTrue(backups.run(true, meanwhile), "at moment " + moment);
                assertNotNull(backups.restored(Z));
            } while (meanwhile.hasActed());
        });
    }

    /** The collection lags, and gets its last copies before the source's deletion. */
    @Test
    void aCollectionHasTheEventsOfASourceThatIsLeftOut() throws Exception {
        play(SERVER, FOLDERS, s -> {
            s.create("all", Map.of("collect", "z"));
            s.append("z", "first");
            s.run(5_000);
            s.world.freeBytes = 70 << 20;
            s.run(3_000);
            s.append("z", "second");
            Backups backups = backups(s);
            backups.mayBeDeleted = "z";
            assertTrue(backups.run(true, new AtMoment(Z, 0, () -> {
                s.world.freeBytes = World.ROOMY_BYTES;
                s.run(3_000);
                s.delete("z");
            })));
            assertNull(backups.restored(Z));
            // Two copies, and the report of the deletion.
            assertEquals(3, backups.restored(new StreamName("all")).events().size());
        });
    }

    /** A checkpoint from after the deletion lacks the source. A restore with both would copy its events again. */
    @ParameterizedTest
    @ValueSource(strings = {"all", "later"})
    void aSourceThatIsDeletedAfterItsTurnIsLeftOutAndEachCollectionHasItsLastEvent(String turn) throws Exception {
        play(SERVER, FOLDERS, s -> {
            List<StreamName> collections = List.of(new StreamName("all"), new StreamName("later"));
            collections.forEach(name -> s.create(name.value(), Map.of("collect", "z")));
            s.append("z", "first");
            s.append("other", "no source");
            s.run(5_000);
            Backups backups = backups(s);
            backups.mayBeDeleted = "z";
            assertTrue(backups.run(true, new AtMoment(new StreamName(turn), 0, () -> {
                s.append("z", "second");
                s.delete("z");
            })));
            assertNull(backups.restored(Z));
            assertNotNull(backups.restored(new StreamName("other")));
            for (StreamName name : collections) {
                // Two copies, and the report of the deletion.
                assertEquals(3, backups.restored(name).events().size(), name::value);
            }
        });
    }

    @Test
    void aStreamThatWasMarkedAsDeletedLongAgoDoesNotMakeTheBackupAnotherServers() throws Exception {
        play(SERVER, FOLDERS, s -> {
            Backups backups = backups(s);
            s.append("by-hand", "event");
            s.create("old", Map.of("expire_after", "20s"));
            assertTrue(backups.runUnchecked());
            s.delete("by-hand");
            assertTrue(backups.runUnchecked());
            s.runUntil("old expires", () -> !s.has("old"));
            s.append("new", "event");
            assertTrue(backups.run(true, BackupRequests.NOTHING));

            s.delete("new");
            s.append("of-another-server", "event");
            assertFalse(backups.run(true, BackupRequests.NOTHING));
        });
    }
}
