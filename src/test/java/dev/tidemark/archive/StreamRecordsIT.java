package dev.tidemark.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Limits;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.Units;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StreamRecordsIT {
    @TempDir
    Path data;

    private Path root = Path.of("");
    private StreamRecords records = new StreamRecords(root);

    @BeforeEach
    void open() {
        root = data.resolve("archive");
        records = new StreamRecords(root);
    }

    private static StreamRecord record(String name, long generation, long createdMs) {
        return new StreamRecord(
                new StreamId(new StreamName(name), new Generation(generation)),
                Map.of(
                        Setting.STRIPES,
                        1L,
                        Setting.ROLL,
                        "hourly",
                        Setting.LIVE_MAX_AGE,
                        90_000L,
                        Setting.LIVE_MAX_BYTES,
                        Units.NONE,
                        Setting.CHUNK_MAX_BYTES,
                        65_536L,
                        Setting.LATE,
                        "refuse"),
                createdMs,
                false);
    }

    private Path file(StreamRecord record) {
        return Archive.folderOf(root, record.id()).resolve("stream.json");
    }

    @Test
    void everyNameAndSettingComesBack() throws IOException {
        List<String> names =
                List.of("quakes", "a/b", "%2e", "Ä日本", "x".repeat(200), "é".repeat(100), "A", "a", ".x", "a b");
        long generation = 1;
        for (String name : names) {
            records.create(record(name, generation, generation));
            generation++;
        }
        StreamRecords.Listing listing = new StreamRecords(root).list();
        assertEquals(
                names.stream().sorted().toList(),
                listing.streams().stream().map(r -> r.id().name().value()).toList());
        for (StreamRecord read : listing.streams()) {
            assertEquals(record(read.id().name().value(), read.id().generation().number(), read.createdMs()), read);
        }
        assertEquals(List.of(), listing.bad());
        assertEquals(List.of(), listing.unfinished());
        try (Stream<Path> all = Files.walk(data)) {
            assertTrue(all.allMatch(path -> path.startsWith(data)));
        }
    }

    @Test
    void settingsAreWrittenAsUsersWriteThem() throws IOException {
        StreamRecord record = record("quakes", 1, 5);
        records.create(record);
        String text = Files.readString(file(record));
        assertTrue(text.contains("\"live_max_age\" : \"90s\""), text);
        assertTrue(text.contains("\"live_max_bytes\" : \"none\""), text);
        assertTrue(text.contains("\"chunk_max_bytes\" : \"64KiB\""), text);
        assertTrue(text.contains("\"roll\" : \"hourly\""), text);
        assertTrue(text.contains("\"stripes\" : 1"), text);
    }

    @Test
    void anUpdateReplacesAndATombstoneIsListedUntilItIsRemoved() {
        StreamRecord record = record("quakes", 1, 5);
        records.create(record);
        StreamRecord changed = new StreamRecord(
                record.id(),
                Map.of(Setting.STRIPES, 1L, Setting.ROLL, "hourly", Setting.LIVE_MAX_EVENTS, 7L),
                5,
                false);
        records.update(changed);
        assertEquals(List.of(changed), records.list().streams());
        StreamRecord tombstone = records.bury(changed);
        assertEquals(List.of(), records.list().streams());
        assertEquals(List.of(tombstone), records.list().unfinished());
        records.remove(record.id());
        records.remove(record.id());
        assertEquals(new StreamRecords.Listing(List.of(), List.of(), List.of(), List.of()), records.list());
        assertFalse(Files.exists(root.resolve("quakes")));
    }

    @Test
    void aStreamThatOnlyTheLiveLogKnowsIsAbsentAndKeepsItsName() {
        StreamRecord here = record("here", 1, 5);
        StreamRecord older = record("again", 2, 5);
        StreamRecord newer = record("again", 3, 6);
        StreamRecord gone = record("gone", 4, 5);
        StreamRecord deleted = record("deleted", 5, 5);
        for (StreamRecord record : List.of(here, older, deleted)) {
            records.create(record);
        }
        records.bury(deleted);
        Map<String, String> registry = new TreeMap<>(Map.of("foreign", "{}", "other", "not ours"));
        for (StreamRecord record : List.of(here, newer, gone, deleted)) {
            registry.put(record.id().name().value(), RecordText.description(record));
        }
        StreamRecords.Listing listing = records.list().comparedWith(registry);
        assertEquals(List.of(here), listing.streams());
        assertEquals(
                List.of(newer.id(), gone.id()),
                listing.absent().stream().map(StreamRecord::id).toList());
        assertEquals(1, listing.unfinished().size());
    }

    @Test
    void aRenamingThatIsCutShortAnywhereIsFinishedOrNeverBegan() throws IOException {
        StreamRecord before = AdoptedArchiveIT.RECORD;
        Adoption adoption = new Adoption("shop", "orders", false, true, List.of(), 0);
        StreamRecord now = new StreamRecord(before.id(), before.settings(), before.createdMs(), false, adoption);
        StreamId past = new StreamId(
                new StreamName("orders@20261217T060211.123Z"), before.id().generation());
        StreamRecord history = new StreamRecord(past, now.settings(), now.createdMs(), false);
        StreamId fresh = new StreamId(now.id().name(), new Generation(Long.MIN_VALUE + 5));
        StreamRecord next = new StreamRecord(fresh, now.settings(), now.createdMs() + 1, false, adoption);
        for (int steps = 0; steps <= 5; steps++) {
            Path each = data.resolve("after-" + steps);
            StreamRecords there = new StreamRecords(each);
            there.create(now);
            try (Archive archive = new Archive(each, Limits.DEFAULT)) {
                ArchiveContract.fold(archive.stream(now), Sample.run(0, 1, 10));
                archive.release(now.id());
                for (Renaming.Step step :
                        new Renaming(each, history, next).steps().subList(0, steps)) {
                    step.run();
                }
            }
            StreamRecords.Listing listing = there.list();
            assertEquals(steps == 0 ? List.of(now) : List.of(next, history), listing.streams(), "after step " + steps);
            assertEquals(List.of(), listing.bad());
            assertEquals(List.of(), listing.unfinished());
            assertEquals(listing, there.list());
            try (Archive archive = new Archive(each, Limits.DEFAULT)) {
                StreamArchive whole = archive.stream(steps == 0 ? now : history);
                assertEquals(10, ArchiveContract.readAll(whole).events().count());
                assertEquals(List.of(), PruningIT.damage(whole.check()));
            }
        }
    }

    @Test
    void nothingIsWrittenIntoAFolderThatWasAbsentOrIsACopy() throws IOException {
        StreamRecord record = record("quakes", 1, 5);
        records.create(record);
        Path folder = file(record).getParent();
        try (Archive archive = new Archive(root, Limits.DEFAULT)) {
            archive.verify(record);
            Path aside = Files.move(folder, root.resolve("aside"));
            Trees.copy(aside, folder);
            assertThrows(ArchiveException.class, () -> archive.verify(record));
            assertThrows(ArchiveException.class, () -> archive.verifyUnlessGone(record));
            Files.delete(file(record));
            Files.delete(folder);
            archive.verifyUnlessGone(record);
            Files.move(aside, folder);
            archive.verify(record);
        }
        try (Archive archive = new Archive(root, Limits.DEFAULT)) {
            archive.markAbsent(record);
            ArchiveException refused = assertThrows(
                    ArchiveException.class, () -> archive.stream(record).open());
            assertTrue(refused.getMessage().contains("restart the server"), refused.getMessage());
            assertFalse(archive.faults().isEmpty());
            assertTrue(archive.faults().all().toString().contains("an older or partial copy"));
        }
    }

    @Test
    void aDeleteThatWasCutShortIsFinishedFromWhatIsListed() {
        StreamRecord record = record("quakes", 1, 5);
        records.create(record);
        try (Archive archive = new Archive(root, Limits.DEFAULT)) {
            StreamArchive stream = archive.stream(record);
            ArchiveContract.fold(stream, Sample.run(0, 1, 10));
            stream.close();
        }
        records.bury(record);
        try (Archive archive = new Archive(root, Limits.DEFAULT)) {
            StreamRecords.Listing listing = new StreamRecords(root).list();
            assertEquals(1, listing.unfinished().size());
            archive.delete(record.id());
            assertEquals(1, new StreamRecords(root).list().unfinished().size());
            records.remove(record.id());
        }
        assertFalse(Files.exists(root.resolve("quakes")));
    }

    @Test
    void theFolderOfANameThatIsEmptyIsRemovedAndWhatIsSomeoneElsesStays() throws IOException {
        Path empty = Files.createDirectories(root.resolve("quakes"));
        Path others = Files.createDirectories(root.resolve("notes"));
        Files.writeString(others.resolve("todo.txt"), "mine");
        Files.writeString(root.resolve("file"), "mine");
        StreamRecords.Listing nothing = new StreamRecords.Listing(List.of(), List.of(), List.of(), List.of());
        assertEquals(nothing, records.listReadOnly());
        assertTrue(Files.isDirectory(empty), "a look removes nothing");
        assertEquals(nothing, records.list());
        assertFalse(Files.exists(empty));
        assertTrue(Files.exists(others.resolve("todo.txt")));
        assertTrue(Files.exists(root.resolve("file")));
    }

    @Test
    void theNewestGenerationOfANameWins() {
        StreamRecord old = record("quakes", 9, 5);
        StreamRecord now = record("quakes", 3, 6);
        records.create(old);
        records.create(now);
        StreamRecords.Listing listing = records.list();
        assertEquals(List.of(now), listing.streams());
        assertEquals(List.of(old), listing.unfinished());
    }

    @Test
    void whatCannotBeUnderstoodIsReportedAndTheRestListed() throws IOException {
        StreamRecord good = record("good", 1, 5);
        records.create(good);
        for (int i = 0; i < 6; i++) {
            records.create(record("bad" + i, 10 + i, 5));
        }
        Files.writeString(file(record("bad0", 10, 5)), "{\"format\":1,");
        Files.write(file(record("bad1", 11, 5)), new byte[0]);
        Files.writeString(file(record("bad2", 12, 5)), Files.readString(file(good)));
        Files.writeString(file(record("bad3", 13, 5)), "{\"format\":99}");
        Files.writeString(
                file(record("bad4", 14, 5)),
                Files.readString(file(record("bad4", 14, 5))).replace("90s", "soon"));
        Files.writeString(
                file(record("bad5", 15, 5)),
                Files.readString(file(record("bad5", 15, 5))).replace("\"late\"", "\"later\""));
        Files.createDirectories(root.resolve("orphan/00000000001"));
        Files.writeString(root.resolve("orphan/00000000001/20251129F.cq4"), "x");
        Files.createDirectories(root.resolve("half/00000000001"));
        Files.writeString(root.resolve("half/00000000001/stream.json.tmp"), "{");
        StreamRecords.Listing listing = records.list();
        assertEquals(List.of(good), listing.streams());
        assertEquals(7, listing.bad().size(), listing.bad().toString());
        assertFalse(Files.exists(root.resolve("half")));
        assertTrue(Files.exists(root.resolve("orphan")));
    }

    @Test
    void aRecordThatCannotBeWrittenIsAnError() throws IOException {
        Files.createDirectories(root);
        Files.writeString(root.resolve("quakes"), "in the way");
        ArchiveException e = assertThrows(ArchiveException.class, () -> records.create(record("quakes", 1, 5)));
        assertEquals(ArchiveException.Kind.IO, e.kind());
    }

    @Test
    void anEmptyDirectoryHasNoStreams() {
        assertEquals(new StreamRecords.Listing(List.of(), List.of(), List.of(), List.of()), records.list());
    }
}
