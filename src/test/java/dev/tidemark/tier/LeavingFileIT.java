package dev.tidemark.tier;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.ArchiveContract;
import dev.tidemark.archive.ArchiveFiles;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.Sample;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.Event;
import dev.tidemark.event.EventExtras;
import dev.tidemark.event.FakeClock;
import dev.tidemark.event.Producer;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.read.StreamCopy;
import dev.tidemark.read.World;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.tier.backup.Backup;
import dev.tidemark.tier.backup.Restore;
import dev.tidemark.tier.owner.BareSources;
import dev.tidemark.tier.owner.Tier;
import dev.tidemark.tier.owner.TierUpload;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The oldest file of an archive leaves the disk at each point of an upload, a backup or a read. The simulation runs those in one step. */
class LeavingFileIT {
    private static final int OLD_EVENTS = 4;
    /** The old file gives two parts of a copy. */
    private static final int OLD_EVENT_BYTES = 100_000;

    @TempDir
    Path dir;

    private interface Trial {
        void run(Scene scene) throws IOException;
    }

    /** An archive with one file, which the tier has. Only that file has a producer. */
    private static final class Scene {
        final List<Position> all = new ArrayList<>();
        final MemoryStore store = new MemoryStore();
        final StreamArchive real;
        final ArchivePoints points;
        final List<TierUpload.Source> sources;
        final Tier tier;
        final ArchiveReader tiered;

        private final ArchiveFiles files;
        private final Path dir;
        private final int point;
        private boolean hasPoint;

        Scene(ArchiveFiles files, Path dir, int point) {
            this.files = files;
            this.dir = dir;
            this.point = point;
            real = files.open(dir.resolve("archive"));
            points = new ArchivePoints(real);
            sources = List.of(new TierUpload.Source(
                    real.id(),
                    StreamSettings.DEFAULT,
                    () -> points.archive,
                    0,
                    Position.ZERO,
                    Position.ZERO,
                    Position.MAX,
                    Position.ZERO,
                    TierUpload.Spare.NONE));
            tier = start();
            tiered = tier.over(points.archive, real.id(), 1, () -> tier.safe(real.id()));
            List<Event> old = new ArrayList<>();
            for (int i = 0; i < OLD_EVENTS; i++) {
                Position id = Sample.at(i, 0);
                EventExtras extras = new EventExtras(new Producer("p", 0, i), List.of());
                byte[] payload = String.valueOf(i).repeat(OLD_EVENT_BYTES).getBytes(StandardCharsets.UTF_8);
                old.add(new Event(id, id, i + 1, Event.NO_TIME, false, "text/plain", extras, payload));
            }
            fold(old);
            tier.upload.finish();
        }

        /** The tier as a new process has it. */
        Tier start() {
            return new Tier(
                    store,
                    new TierOwner(store, "one", 0, dir),
                    dir,
                    1,
                    new Tier.Pace(60_000, 60, true),
                    (BareSources) () -> sources,
                    moved -> {},
                    new FakeClock(Sample.DAY));
        }

        private void fold(List<Event> events) {
            ArchiveContract.fold(real, events);
            all.addAll(ArchiveContract.ids(events));
        }

        void foldOn(int day) {
            fold(Sample.run(day * Sample.DAY_MS + all.size(), all.size() + 1, 1));
        }

        /** Gives the archive a second file, and the tier a segment with the events of both. */
        void roll() {
            foldOn(1);
            tier.upload.finish();
            assertEquals(real.watermark(), tier.readable(real.id()));
        }

        void prune() {
            var unused = real.prune(Sample.at(Sample.DAY_MS, 0), Long.MAX_VALUE, 0, Position.MAX);
            assertFalse(real.removed().isEmpty());
        }

        void leaveDuring(Trial work) throws IOException {
            during(work, this::prune);
        }

        void during(Trial work, Runnable step) throws IOException {
            points.at(point, step);
            work.run(this);
            hasPoint = points.end();
        }

        /** Restores a store, which must have no damage. */
        StreamArchive restored(ObjectStore from) throws IOException {
            new Restore(from, one -> {
                        assertEquals(List.of(), one.damage());
                        assertEquals(0, one.lost());
                    })
                    .run(dir.resolve("restored"));
            return files.open(dir.resolve("restored"));
        }

        /** The requests that an owner remembers who starts from the newest segment. */
        List<StoredRequest> requestsAfterTakeOver() throws IOException {
            new Restore(store, one -> {}).run(dir.resolve("next"), record -> 0);
            return files.open(dir.resolve("next")).producers().getOrDefault(0, List.of());
        }

        /** Backs up as the command does, and returns the holes that this names. */
        List<String> backUp(ObjectStore into, ArchiveReader from) throws IOException {
            Backup backup = Backup.open(into, hole -> {});
            backup.record(real.id(), real.copy(Position.ZERO).record());
            World world = new World();
            while (backup.through(real.id()).isBefore(real.watermark())) {
                StreamCopy copy = world.reads(from)
                        .copy(world.id.name(), backup.through(real.id()))
                        .result();
                byte[] segment = joined(() -> copy.next().result());
                assertTrue(backup.add(real.id(), new ByteArrayInputStream(segment), () -> {}) > 0);
            }
            return backup.holes();
        }
    }

    private static byte[] joined(Supplier<byte[]> pieces) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (byte[] piece = pieces.get(); piece.length > 0; piece = pieces.get()) {
            all.writeBytes(piece);
        }
        return all.toByteArray();
    }

    /** Repeats a trial until its work has no further point. */
    private void atEachPoint(Trial trial) throws IOException {
        boolean hasPoint = true;
        for (int point = 0; hasPoint; point++) {
            try (ArchiveFiles files = new ArchiveFiles()) {
                Scene scene = new Scene(files, Files.createTempDirectory(dir, "point"), point);
                trial.run(scene);
                hasPoint = scene.hasPoint;
                assertTrue(hasPoint || point > 0, "the work doesn't use the archive");
            } catch (AssertionError e) {
                throw new AssertionError("at point " + point + ": " + e.getMessage(), e);
            }
        }
    }

    @Test
    void aSegmentThatIsWrittenAgainKeepsItsOldEvents() throws IOException {
        atEachPoint(scene -> {
            scene.roll();
            scene.foldOn(1);
            scene.leaveDuring(same -> same.tier.upload.finish());
            assertEquals(scene.real.watermark(), scene.tier.safe(scene.real.id()));
            assertEquals(scene.all, ArchiveContract.forwards(scene.tiered, 100));
            assertEquals(scene.all, ArchiveContract.forwards(scene.restored(scene.store), 100));
        });
    }

    @Test
    void theNextOwnerKnowsTheProducersOfTheFile() throws IOException {
        atEachPoint(scene -> {
            List<StoredRequest> requests = scene.real.producers().get(0);
            assertEquals(OLD_EVENTS, requests.size());
            scene.foldOn(1);
            scene.leaveDuring(same -> same.tier.upload.finish());
            assertEquals(requests, scene.requestsAfterTakeOver());
        });
    }

    @Test
    void eventsThatExpireBeforeTheirUploadAreNoDamage() throws IOException {
        atEachPoint(scene -> {
            scene.foldOn(0);
            scene.foldOn(1);
            scene.leaveDuring(same -> same.tier.upload.finish());
            assertEquals(scene.real.watermark(), scene.tier.safe(scene.real.id()));
            List<Position> read = ArchiveContract.forwards(scene.restored(scene.store), 100);
            assertEquals(read.size() == 1 ? List.of(scene.real.watermark()) : scene.all, read);
        });
    }

    @Test
    @Nightly
    void aBackupGetsTheRestFromTheTier() throws IOException {
        atEachPoint(scene -> {
            scene.roll();
            MemoryStore backup = new MemoryStore();
            scene.leaveDuring(same -> assertEquals(List.of(), same.backUp(backup, same.tiered)));
            assertEquals(scene.all, ArchiveContract.forwards(scene.restored(backup), 100));
        });
    }

    @Test
    void aBackupNamesEventsThatExpireAfterItHasBegun() throws IOException {
        atEachPoint(scene -> {
            scene.foldOn(1);
            MemoryStore backup = new MemoryStore();
            List<String> holes = new ArrayList<>();
            scene.leaveDuring(same -> holes.addAll(same.backUp(backup, same.points.archive)));
            List<Long> lost = new ArrayList<>();
            new Restore(backup, one -> lost.add(one.lost())).run(scene.dir.resolve("restored"));
            assertEquals(lost.get(0) > 0 ? 1 : 0, holes.size());
        });
    }

    @Test
    void aBackupGetsNoErasedPayloadFromTheTier() throws IOException {
        atEachPoint(scene -> {
            scene.roll();
            Erasure erasure = Erasure.NONE.with(scene.all.get(0), Sample.DAY);
            List<Supplier<byte[]>> given = new ArrayList<>();
            scene.leaveDuring(same -> given.add(same.tiered.copiedBlankedSegment(Position.ZERO, erasure)));
            byte[] blanked = joined(scene.tiered.copiedBlankedSegment(Position.ZERO, erasure));
            assertNotEquals(
                    blanked.length, joined(scene.tiered.copiedBlankedSegment(Position.ZERO, Erasure.NONE)).length);
            if (given.get(0) != null) {
                assertArrayEquals(blanked, joined(given.get(0)));
            }
        });
    }

    @Test
    void anExpiredFileThatCannotBeDeletedHoldsUpNoUpload() throws IOException {
        try (ArchiveFiles files = new ArchiveFiles()) {
            Scene scene = new Scene(files, dir, 0);
            scene.foldOn(0);
            scene.points.undeleted = new Gap(Position.ZERO, scene.real.watermark(), Gap.Reason.EXPIRED);
            scene.foldOn(1);
            scene.tier.upload.uploadNow(scene.sources);
            assertEquals(scene.real.watermark(), scene.tier.safe(scene.real.id()));
        }
    }

    @Test
    void nothingSeemsGoneWhileAStartReadsWhereTheCopyBegins() throws IOException {
        List<Consumer<ArchiveReader>> reads = List.of(
                archive -> assertEquals(List.of(), archive.removed()),
                archive -> assertFalse(archive.earliest().isAfter(Sample.at(0, 0))),
                archive -> assertEquals(OLD_EVENTS + 1, archive.events()),
                archive -> assertTrue(archive.readReverse(Position.MAX, Position.ZERO, 100, 1 << 20)
                        .more()));
        for (Consumer<ArchiveReader> read : reads) {
            atEachPoint(scene -> {
                scene.roll();
                scene.prune();
                Tier later = scene.start();
                // This lists the tier, and looks at no stream.
                later.upload.uploadNow(List.of());
                ArchiveReader archive =
                        later.over(scene.points.archive, scene.real.id(), 1, () -> later.safe(scene.real.id()));
                scene.during(same -> read.accept(archive), later.upload::finish);
            });
        }
    }

    @Test
    void readersGetTheSameResults() throws IOException {
        List<Function<ArchiveReader, Object>> reads = List.of(
                ArchiveReader::removed,
                ArchiveReader::earliest,
                ArchiveReader::events,
                archive -> archive.eventsThrough(Sample.at(1, 0)),
                archive -> ArchiveContract.forwards(archive, 100),
                archive -> ArchiveContract.backwards(archive, 100));
        for (Function<ArchiveReader, Object> read : reads) {
            atEachPoint(scene -> {
                scene.roll();
                Object expected = read.apply(scene.real);
                scene.leaveDuring(same -> assertEquals(expected, read.apply(same.tiered)));
            });
        }
    }
}
