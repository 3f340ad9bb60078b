package dev.tidemark.tier.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveContract;
import dev.tidemark.archive.ArchiveFiles;
import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.Sample;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.archive.store.StreamArchiveIT;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.Event;
import dev.tidemark.event.Limits;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.tier.DirectoryStore;
import dev.tidemark.tier.FaultyStore;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.SegmentPacker;
import dev.tidemark.tier.SentSegments;
import dev.tidemark.tier.StreamObjects;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Archives go into a backup in a directory and come back from it, also damaged ones. */
class RestoreIT {
    private static final int EACH = 500;

    @TempDir
    Path dir;

    private final List<String> holes = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();
    private final ArchiveFiles files = new ArchiveFiles();
    private final List<Restore.Restored> restored = new ArrayList<>();

    @AfterEach
    void close() {
        files.close();
    }

    private DirectoryStore store() {
        return new DirectoryStore(dir.resolve("backup"));
    }

    /** Backs up what is new; returns the number of bytes. */
    private long backUp(StreamArchive archive) throws IOException {
        return backUp(archive, archive.copy(Position.ZERO).record());
    }

    private long backUp(StreamArchive archive, String record) throws IOException {
        Backup backup = Backup.open(store(), hole -> {});
        backup.record(archive.id(), record);
        SegmentPacker packer = new SegmentPacker(archive.copy(backup.through(archive.id())));
        ByteArrayOutputStream segment = new ByteArrayOutputStream();
        for (byte[] piece = packer.next(); piece.length > 0; piece = packer.next()) {
            segment.writeBytes(piece);
        }
        byte[] cut = Arrays.copyOf(segment.toByteArray(), Math.max(0, segment.size() - 1));
        if (cut.length > 0) {
            assertThrows(IOException.class, () -> backup.add(archive.id(), new ByteArrayInputStream(cut), () -> {}));
        }
        long bytes = backup.add(archive.id(), new ByteArrayInputStream(segment.toByteArray()), () -> {});
        holes.addAll(backup.holes());
        warnings.addAll(backup.warnings());
        return bytes;
    }

    private BackupCheck.Checked check() throws IOException {
        List<BackupCheck.Checked> checked = new ArrayList<>();
        assertEquals(1, new BackupCheck(store()).run(null, checked::add));
        return checked.get(0);
    }

    private ArchivePage restore(String name) throws IOException {
        restored.clear();
        new Restore(store(), restored::add).run(dir.resolve(name));
        return ArchiveContract.readAll(files.open(dir.resolve(name)));
    }

    @Test
    void everythingComesBackAndOnlyNewEventsAreStoredAgain() throws IOException {
        StreamArchive archive = files.open(dir.resolve("archive"));
        List<Event> events = new ArrayList<>();
        Random random = new Random(5);
        for (int i = 1; i <= 500; i++) {
            events.add(Sample.random(Sample.at(i, 0), i, random));
        }
        ArchiveContract.fold(archive, events);
        assertTrue(backUp(archive) > 0);
        assertEquals(0, backUp(archive));
        List<ObjectStore.Stored> before = store().list("", "", 100);

        List<Event> later = Sample.run(Sample.DAY_MS, 501, 100);
        ArchiveContract.fold(archive, later);
        assertTrue(backUp(archive) > 0);
        assertEquals(before.size() + 1, store().list("", "", 100).size());
        assertTrue(store().list("", "", 100).containsAll(before));

        events.addAll(later);
        ArchivePage page = restore("new");
        ArchiveContract.assertSame(events, page.events());
        assertEquals(List.of(), page.gaps());
        assertEquals(archive.count(), files.open(dir.resolve("new")).end());
        Map<Integer, List<StoredRequest>> requests = new TreeMap<>(archive.producers());
        requests.replaceAll((stripe, all) -> StoredRequest.withoutOutdated(all));
        assertEquals(requests, files.open(dir.resolve("new")).producers());
        assertEquals(600, restored.get(0).events());
        assertEquals(600, check().events());
        assertEquals(List.of(), check().damage());
    }

    @Test
    void eventsThatWentBetweenTwoBackupsAndAMissingRecordAreTold() throws IOException {
        StreamArchive archive = files.open(dir.resolve("archive"));
        for (int day = 0; day < 4; day++) {
            ArchiveContract.fold(archive, Sample.run(day * Sample.DAY_MS, day * 10 + 1, 10));
            var unused = archive.prune(Position.MAX, 0, 0, Position.MAX);
            assertTrue(day == 2 || backUp(archive) > 0);
            assertEquals(day == 3 ? 1 : 0, holes.size());
        }

        assertEquals(List.of(), new BackupCheck(store()).unrecorded());
        store().delete(StreamObjects.of(archive.id()).record(StreamObjects.EPOCH, 0));
        assertEquals(1, new BackupCheck(store()).unrecorded().size());
    }

    /** The server has removed the second and third day between two backups. */
    @ParameterizedTest
    @CsvSource({"1,false", "2,false", "3,true", "4,true"})
    void aHoleBelowTheHorizonIsNoLoss(int erasedDays, boolean isWhole) throws IOException {
        StreamArchive archive = files.open(dir.resolve("archive"));
        List<Event> events = new ArrayList<>();
        for (int day = 0; day < 4; day++) {
            List<Event> more = Sample.run(day * Sample.DAY_MS, day * 10 + 1, 10);
            events.addAll(more);
            ArchiveContract.fold(archive, more);
            assertTrue(day > 0 || backUp(archive) > 0);
        }
        var unused = archive.prune(Position.MAX, 0, 0, Position.MAX);
        Erasure erasure =
                Erasure.NONE.raised(events.get(10 * erasedDays - 1).id(), 10L * erasedDays, Position.ZERO, Sample.DAY);
        assertTrue(backUp(archive, RecordText.file(StreamArchiveIT.RECORD.with(erasure))) > 0);

        ArchivePage page = restore("new");
        assertEquals(isWhole, holes.isEmpty(), holes::toString);
        assertEquals(isWhole, check().damage().isEmpty());
        assertEquals(isWhole, restored.get(0).lost() == 0);
        assertEquals(isWhole, page.gaps().stream().noneMatch(gap -> gap.reason() == Gap.Reason.LOST));
        assertEquals(events.get(39).id(), page.events().last());
    }

    @Test
    void aDamagedSegmentOfErasedEventsIsNoLoss() throws IOException {
        StreamArchive archive = files.open(dir.resolve("archive"));
        ArchiveContract.fold(archive, Sample.run(0, 1, 10));
        assertTrue(backUp(archive) > 0);
        Erasure erasure = Erasure.NONE.raised(archive.watermark(), 10, Position.ZERO, Sample.DAY);
        List<Event> later = Sample.run(Sample.DAY_MS, 11, 10);
        ArchiveContract.fold(archive, later);
        assertTrue(backUp(archive, RecordText.file(StreamArchiveIT.RECORD.with(erasure))) > 0);
        store().delete(store().list("s/").stream()
                .map(ObjectStore.Stored::name)
                .filter(name -> name.endsWith(".seg"))
                .findFirst()
                .orElseThrow());

        ArchiveContract.assertSame(later, restore("new").events());
        assertEquals(List.of(), restored.get(0).damage());
        assertEquals(List.of(), check().damage());
    }

    @Test
    void anAdoptedStreamComesBackWithItsFiles() throws IOException {
        StreamRecord record = new StreamRecord(
                new StreamId(new StreamName("orders"), new Generation(Long.MIN_VALUE + 4_711)),
                StreamArchiveIT.RECORD.settings(),
                Sample.DAY,
                false,
                new Adoption("shop", "orders"));
        StreamArchive archive = files.open(dir.resolve("archive"), Disk.REAL, record);
        long ordinal = 0;
        for (long first : new long[] {1, 2_000, 1L << 50, Long.MAX_VALUE - 1_000}) {
            if (first > 1) {
                // Nobody knows how many entries were missed.
                OrdinalRange missed = new OrdinalRange(ordinal + 1, ordinal + (1L << 32));
                archive.appendMissing(0, missed, true, archive.watermark(), new Position(first, 0));
                ordinal = missed.last();
            }
            List<Event> events = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                events.add(Sample.event(new Position(first + i, 1), ++ordinal));
            }
            ArchiveContract.fold(archive, record.id().generation(), events);
            files.wallMs.addAndGet(Sample.DAY_MS);
            if (first != 2_000) {
                assertTrue(backUp(archive) > 0);
            }
        }
        restored.clear();
        new Restore(store(), restored::add).run(dir.resolve("new"));
        StreamArchive copy = files.open(dir.resolve("new"), Disk.REAL, record);
        assertEquals(archive.count(), copy.end());
        assertEquals(3, copy.count().of(0).lost());
        ArchivePage page = ArchiveContract.readAll(copy);
        assertEquals(ArchiveContract.ids(ArchiveContract.readAll(archive)), ArchiveContract.ids(page));
        assertEquals(ArchiveContract.readAll(archive).gaps(), page.gaps());
        assertEquals(
                ArchiveFiles.rollFiles(dir.resolve("archive"), record),
                ArchiveFiles.rollFiles(dir.resolve("new"), record));
        assertEquals(0, restored.get(0).lost());
        assertEquals(List.of(), check().damage());
        assertEquals(record.adoption(), StreamRecords.read(copy.path()).adoption());
    }

    @Test
    void whatIsDamagedOrMissingIsToldToReaders() throws IOException {
        Path root = dir.resolve("archive");
        List<Event> events = files.days(root, 2, EACH);
        ArchiveFiles.flip(ArchiveFiles.file(root, 0), ArchiveFiles.find(ArchiveFiles.file(root, 0), "{\"n\":77}"));
        StreamArchive archive = files.open(root);
        assertTrue(backUp(archive) > 0);
        ArchivePage page = restore("one");
        assertEquals(events.size() - 1, page.events().count());
        assertEquals(
                List.of(Gap.Reason.LOST), page.gaps().stream().map(Gap::reason).toList());
        assertEquals(1, restored.get(0).lost());

        for (int day = 2; day < 4; day++) {
            ArchiveContract.fold(archive, Sample.run(day * Sample.DAY_MS, day * EACH + 1, 100));
            assertTrue(backUp(archive) > 0);
        }
        List<ObjectStore.Stored> segments = store().list("s/", "", 100).stream()
                .filter(object -> object.name().endsWith(".seg"))
                .toList();
        Path second = dir.resolve("backup").resolve(segments.get(1).name());
        ArchiveFiles.flip(second, Files.size(second) / 2);
        assertEquals(events.size() - 1 + 100, restore("two").events().count());
        assertEquals(101, restored.get(0).lost());
        BackupCheck.Checked checked = check();
        assertEquals(events.size() - 1 + 100, checked.events());
        // The two places, and the number of events.
        assertEquals(3, checked.damage().size(), checked::toString);
        assertEquals(1, restored.get(0).damage().size());

        Files.delete(dir.resolve("backup").resolve(segments.get(0).name()));
        ArchivePage rest = restore("three");
        assertEquals(100, rest.events().count());
        assertEquals(2 * EACH + 100, restored.get(0).lost());
        assertEquals(Position.ZERO, rest.gaps().get(0).from());
    }

    @Test
    void aPrunedArchiveStaysPrunedAndADeletedStreamStaysAway() throws IOException {
        Path root = dir.resolve("archive");
        List<Event> events = files.days(root, 3, 100);
        StreamArchive archive = files.open(root);
        var unused = archive.prune(Sample.at(Sample.DAY_MS, 0), Long.MAX_VALUE, 0, Position.MAX);
        assertTrue(backUp(archive) > 0);
        assertEquals(List.of(), check().damage());
        ArchivePage page = restore("new");
        ArchiveContract.assertSame(events.subList(100, 300), page.events());
        try (Archive copy = new Archive(dir.resolve("new"), Limits.DEFAULT)) {
            StreamArchive opened = copy.stream(StreamArchiveIT.RECORD);
            opened.open();
            assertEquals(archive.removed(), opened.removed());
        }

        Backup backup = Backup.open(store(), hole -> {});
        assertThrows(IOException.class, () -> backup.markMissingAsDeleted(Set.of()));
        backup.markMissingAsDeleted(Set.of(archive.id()));
    }

    @ParameterizedTest
    @CsvSource({"1", "10000", "10001", "20001"})
    void aCheckReadsEveryPage(int count) throws IOException {
        StreamArchive archive = files.open(dir.resolve("archive"));
        List<Event> events = Sample.run(0, 1, count);
        for (int from = 0; from < count; from += 5_000) {
            ArchiveContract.fold(archive, events.subList(from, Math.min(count, from + 5_000)));
        }
        long bytes = backUp(archive);

        assertEquals(
                new BackupCheck.Checked(
                        archive.id(),
                        -1,
                        1,
                        bytes,
                        count,
                        events.get(0).id(),
                        events.get(count - 1).id(),
                        List.of()),
                check());
    }

    @ParameterizedTest
    @CsvSource({"1,true", "2,true", "1,false"})
    void aCheckNamesTheSegmentAndCountsItsEvents(int day, boolean isDamaged) throws IOException {
        StreamArchive archive = files.open(dir.resolve("archive"));
        for (int i = 0; i < 4; i++) {
            ArchiveContract.fold(archive, Sample.run(i * Sample.DAY_MS, i * 100 + 1, 100));
            assertTrue(backUp(archive) > 0);
        }
        String name = store().list("s/").stream()
                .map(ObjectStore.Stored::name)
                .filter(object -> object.endsWith(".seg"))
                .toList()
                .get(day);
        Path file = dir.resolve("backup").resolve(name);
        if (isDamaged) {
            ArchiveFiles.flip(file, Files.size(file) / 2);
        } else {
            Files.delete(file);
        }

        List<String> damage = check().damage();
        assertEquals(1, damage.stream().filter(what -> what.contains(name)).count(), damage::toString);
        assertEquals(
                isDamaged,
                damage.stream().anyMatch(what -> what.contains("can't be read: " + name + " is damaged")),
                damage::toString);
        assertTrue(damage.stream().noneMatch(what -> what.contains("was copied")), damage::toString);
        assertEquals("100 events are missing", damage.get(damage.size() - 1));
    }

    @Test
    void damageOnTheServerIsReportedByTheRunAndByTheCheck() throws IOException {
        Path root = dir.resolve("archive");
        List<Event> events = files.days(root, 2, EACH);
        ArchiveFiles.flip(ArchiveFiles.file(root, 0), ArchiveFiles.find(ArchiveFiles.file(root, 0), "{\"n\":77}"));
        StreamArchive archive = files.open(root);
        assertTrue(backUp(archive) > 0);

        assertEquals(1, warnings.size());
        assertTrue(warnings.get(0).contains("has a gap"), warnings::toString);
        assertEquals(events.size() - 1, check().events());
        assertTrue(check().damage().get(0).endsWith(".seg was copied"), check()::toString);
    }

    @Test
    void theTierOfAClusterGetsAHint() throws IOException {
        assertEquals("", new BackupCheck(store()).hintAtShards());
        store().putText("shard-0/any", "", dir.resolve("scratch"));
        assertTrue(new BackupCheck(store()).hintAtShards().contains("/shard-0"));
    }

    @Test
    void aStoreThatFailsOnceIsNotTakenForDamage() throws IOException {
        StreamArchive archive = files.open(dir.resolve("archive"));
        ArchiveContract.fold(archive, Sample.run(0, 1, 100));
        assertTrue(backUp(archive) > 0);
        FaultyStore good = new FaultyStore(store(), new Random(1));
        new Restore(good, restored::add).run(dir.resolve("good"));
        for (int call = 1; call <= good.calls; call++) {
            FaultyStore store = new FaultyStore(store(), new Random(1));
            store.failingCall = call;
            Path root = dir.resolve("failed-" + call);
            assertThrows(IOException.class, () -> new Restore(store, restored::add).run(root), "call " + call);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void newDamageCountsAlsoInAMember(boolean isMember) throws IOException {
        Path root = dir.resolve("archive");
        var unused = files.days(root, 2, EACH);
        ArchiveFiles.flip(ArchiveFiles.file(root, 0), ArchiveFiles.find(ArchiveFiles.file(root, 0), "{\"n\":77}"));
        StreamArchive archive = files.open(root);
        Backup whole = Backup.open(store(), hole -> {});
        Backup part = isMember ? whole.member(1) : whole;
        part.record(archive.id(), archive.copy(Position.ZERO).record());

        assertTrue(part.add(archive.id(), SentSegments.sent(archive, Position.ZERO), () -> {}) > 0);

        assertEquals(1, whole.damaged());
        assertEquals(1, whole.warnings().size());
    }
}
