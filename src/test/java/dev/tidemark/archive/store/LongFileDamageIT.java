package dev.tidemark.archive.store;

import static dev.tidemark.archive.ArchiveContract.fold;
import static dev.tidemark.archive.ArchiveContract.ids;
import static dev.tidemark.archive.ArchiveContract.readAll;
import static dev.tidemark.archive.Sample.DAY_MS;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchiveFiles;
import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.Sample;
import dev.tidemark.archive.check.ArchiveCheck;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.format.RollFileHeader;
import dev.tidemark.archive.queue.ExcerptReader;
import dev.tidemark.event.CheckProgress;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.Event;
import dev.tidemark.event.Finding;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.FileBounds;
import dev.tidemark.support.Seed;
import dev.tidemark.support.build.Nightly;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** One flipped bit or one zeroed page in a long file costs only the events that it touches. */
class LongFileDamageIT {
    private static final int DAYS = 40;

    private final ArchiveFiles files = new ArchiveFiles();
    private final List<Event> events = new ArrayList<>();
    private FileBounds bounds = new FileBounds(4 << 20, 1_000_000);
    private Path directory;
    private DataDirectory data;

    /** An excerpt of the long file, with its frame. */
    private record Place(long start, long end, List<Position> events) {}

    private enum Moment {
        AFTER_A_STOP,
        AFTER_A_KILL,
        WHILE_CLOSED,
        WHILE_OPEN
    }

    @BeforeEach
    void open(@TempDir Path empty) {
        directory = empty;
        data = DataDirectory.open(empty.resolve("data"));
        files.blocks = true;
        files.fileBounds = stream -> bounds;
    }

    @AfterEach
    void close() throws IOException {
        files.close();
        data.close();
    }

    static LongStream seeds() {
        return Seed.range(Seed.count(2));
    }

    /** Writes blocks, single events, or single events whose frames are 256 bytes apart, so that a wrong length leads to another one. */
    private List<Place> write(Path root, Random random, boolean isNewest) {
        StreamArchive archive = files.open(root);
        int shape = random.nextInt(3);
        for (int day = 0; day < DAYS; day++) {
            for (int folds = 1 + random.nextInt(3), ms = 0; folds > 0; folds--) {
                List<Event> some = new ArrayList<>();
                for (int i = shape == 0 ? 3 + random.nextInt(6) : 1; i > 0; i--) {
                    byte[] payload = new byte[shape == 2 ? 186 : random.nextInt(600)];
                    random.nextBytes(payload);
                    some.add(Sample.event(Sample.at(day * DAY_MS + ms++, 0), events.size() + some.size() + 1, payload));
                }
                fold(archive, some);
                events.addAll(some);
            }
        }
        List<Place> places = archive.read(List::of, lease -> {
            List<Place> all = new ArrayList<>();
            ExcerptReader reader = lease.reader();
            var unused = reader.find(lease.cycle(0), 0, lease.count(0), excerpt -> {
                List<Position> ids = new ArrayList<>();
                excerpt.eachPart(part -> ids.addAll(part.hasEvents() ? List.of(part.key()) : List.of()));
                return !all.add(new Place(reader.start() - Integer.BYTES, reader.end(), ids));
            });
            return all;
        });
        bounds = isNewest ? bounds : FileBounds.DAILY;
        if (!isNewest) {
            events.addAll(Sample.run(DAYS * DAY_MS, events.size() + 1, 5));
            fold(archive, events.subList(events.size() - 5, events.size()));
        }
        archive.close();
        return places;
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Nightly
    void damageCostsOnlyWhatItTouches(long seed) throws IOException {
        Random random = new Random(seed * 7_919);
        boolean isNewest = seed % 2 == 0;
        Path sound = directory.resolve("sound");
        List<Place> places = write(sound, random, isNewest);
        long end = places.get(places.size() - 1).end;
        for (int round = 0; round < 30; round++) {
            Path root = directory.resolve("round-" + round);
            copy(sound, root, end);
            Moment moment = Moment.values()[random.nextInt(Moment.values().length)];
            long at = switch (random.nextInt(7)) {
                case 0 -> random.nextInt(0x100);
                case 1 -> 0x80f0 + random.nextInt(0x20 + places.size() / 2);
                case 2 -> places.get(random.nextInt(places.size())).start + random.nextInt(Integer.BYTES);
                case 3 -> end - 600 + random.nextInt(620);
                case 4 -> RollFileHeader.FIRST_EXCERPT_AT + random.nextInt(600);
                default -> random.nextLong(RollFileHeader.FIRST_EXCERPT_AT, end);
            };
            int bit = random.nextInt(3) == 0 ? -1 : random.nextInt(8);
            String damage = "seed %d, round %d: bit %d at 0x%x of 0x%x %s".formatted(seed, round, bit, at, end, moment);
            try {
                tryDamage(root, places, isNewest, moment, at, bit);
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError(damage + ": " + e, e);
            }
            Disk.deleteTree(root);
        }
    }

    /** The offsets of the last excerpt, of the index, of its first page, and in the first, third and an unused slot. */
    static Stream<Arguments> offsets() {
        return LongStream.of(0x40, 0x98, 0xf0, 0x8110, 0x8120, 0x8910)
                .boxed()
                .flatMap(at -> Stream.of(Arguments.of(at, true), Arguments.of(at, false)));
    }

    @ParameterizedTest
    @MethodSource("offsets")
    void anOffsetThatLeavesAnOpenFileCostsNothing(long at, boolean isNewest) throws IOException {
        Path root = directory.resolve("open");
        List<Place> places = write(root, new Random(at), isNewest);

        tryDamage(root, places, isNewest, Moment.WHILE_OPEN, at + 6, 5);
    }

    @ParameterizedTest
    @MethodSource("offsets")
    void anOffsetThatLeavesAnOpenDailyFileCostsOnlyThatFile(long at, boolean isNewest) {
        bounds = FileBounds.DAILY;
        Path root = directory.resolve("daily");
        StreamArchive archive = files.open(root);
        for (int i = 0; i < 120; i++) {
            events.addAll(Sample.run(i / 40 * DAY_MS + i, i + 1, 1));
            fold(archive, events.subList(i, i + 1));
        }
        assertEquals(events.size(), readAll(archive).events().count());
        Position end = archive.verify();
        int day = isNewest ? 2 : 1;
        Set<Position> mayLose = new HashSet<>();
        events.subList(day * 40, day * 40 + 40).forEach(event -> mayLose.add(event.id()));

        ArchiveFiles.write(ArchiveFiles.file(root, day), at + 6, new byte[] {0x20});

        assertCostsOnly(mayLose, archive, end);
        // The fold appends again what the archive has lost, as far as the live log has it.
        events.addAll(Sample.run(2 * DAY_MS + 500, events.size() + 1, 1));
        if (isNewest) {
            assertThrows(ArchiveException.class, () -> fold(archive, events.subList(120, 121)));
            assertEquals(events.get(79).id(), archive.verify());
        }
        fold(archive, events.subList(isNewest ? 80 : 120, 121));
        assertCostsOnly(isNewest ? Set.of() : mayLose, archive, archive.verify());
    }

    /** Leaves out the holes at the ends of the roll files, which take most of the time. */
    private static void copy(Path from, Path to, long bytes) throws IOException {
        try (Stream<Path> all = Files.walk(from)) {
            for (Path path : all.toList()) {
                Path copy = to.resolve(from.relativize(path));
                if (path.toString().endsWith(".cq4")) {
                    Files.write(copy, ArchiveFiles.read(path, 0, (int) bytes + ArchiveFiles.PAGE));
                    ArchiveFiles.zero(copy, Files.size(path) - 1, 1);
                } else {
                    Files.copy(path, copy);
                }
            }
        }
    }

    /** @param bit negative for a zeroed page */
    private void tryDamage(Path root, List<Place> places, boolean isNewest, Moment moment, long at, int bit)
            throws IOException {
        Path file = ArchiveFiles.file(root, 0);
        StreamArchive archive = files.open(root);
        if (moment == Moment.AFTER_A_KILL) {
            Files.delete(archive.path().resolve(CleanClose.FILE));
        } else if (moment != Moment.AFTER_A_STOP) {
            assertEquals(events.size(), readAll(archive).events().count());
        }
        if (moment == Moment.WHILE_CLOSED) {
            archive.close();
        }
        long from = bit < 0 ? at / ArchiveFiles.PAGE * ArchiveFiles.PAGE : at;
        long to = bit < 0 ? from + ArchiveFiles.PAGE : at + 1;
        ArchiveFiles.write(
                file,
                from,
                bit < 0
                        ? new byte[ArchiveFiles.PAGE]
                        : new byte[] {(byte) (ArchiveFiles.read(file, at, 1)[0] ^ 1 << bit)});

        Set<Position> mayLose = new HashSet<>();
        places.stream()
                .filter(place -> place.start < to && place.end > from)
                .forEach(place -> mayLose.addAll(place.events));
        // The newest day may be torn, as in a file of its own. The live log has what a crash tears.
        Position lastDay = Sample.at((DAYS - 1) * DAY_MS, 0);
        long lastDayAt = places.stream()
                .filter(place -> place.events.stream().anyMatch(id -> id.isBefore(lastDay)))
                .mapToLong(Place::end)
                .max()
                .orElseThrow();
        if (isNewest && to > lastDayAt && from < places.get(places.size() - 1).end) {
            events.stream().map(Event::id).filter(id -> !id.isBefore(lastDay)).forEach(mayLose::add);
        }

        Position end = archive.verify();
        assertCostsOnly(mayLose, archive, end);
        List<Event> next = Sample.run((DAYS + 1) * DAY_MS, events.size() + 1, 4);
        try {
            fold(archive, next);
        } catch (ArchiveException firstTry) {
            assertEquals(Moment.WHILE_OPEN, moment, firstTry.toString());
            fold(archive, next);
        }
        archive.close();
        archive = files.open(root);
        assertCostsOnly(mayLose, archive, end);
        assertEquals(
                next.stream().map(Event::id).toList(),
                ids(archive.read(Sample.at((DAYS + 1) * DAY_MS - 1, 0), Position.MAX, 9, 9_999)));
        archive.close();
    }

    /** Reads in small pages, backwards and forwards. */
    private void assertCostsOnly(Set<Position> mayLose, StreamArchive archive, Position end) {
        Set<Position> backwards = new HashSet<>();
        for (Position before = end.next(); before != null; ) {
            ArchivePage page = archive.readReverse(before, Position.ZERO, 11, 1 << 20);
            backwards.addAll(ids(page));
            before = page.more() && page.events().count() > 0 ? page.events().first() : null;
        }
        Set<Position> forwards = new HashSet<>();
        List<Gap> gaps = new ArrayList<>(archive.removed());
        for (Position after = Position.ZERO; after != null; ) {
            ArchivePage page = archive.read(after, end, 7, 1 << 20);
            forwards.addAll(ids(page));
            gaps.addAll(page.gaps());
            after = page.more() ? page.events().last() : null;
        }
        for (Event event : events) {
            Position id = event.id();
            assertTrue(
                    mayLose.contains(id) || forwards.contains(id),
                    () -> "a read lacks event " + event.ordinal() + " of " + events.size());
            assertTrue(
                    mayLose.contains(id) || backwards.contains(id),
                    () -> "a tail lacks event " + event.ordinal() + " of " + events.size());
            assertTrue(
                    forwards.contains(id)
                            || id.isAfter(end)
                            || gaps.stream().anyMatch(gap -> id.isAfter(gap.from()) && !id.isAfter(gap.to())),
                    () -> "no gap has event " + event.ordinal() + ": " + gaps);
        }
    }

    @Test
    void aDamagedBlockDoesNotKeepErasedBytesInItsFile() throws IOException {
        Path root = directory.resolve("swept");
        StreamArchive archive = files.open(root);
        for (int day = 0; day < 5; day++) {
            byte[] payload = ("secret of day " + day).getBytes(StandardCharsets.UTF_8);
            fold(archive, List.of(Sample.event(Sample.at(day * DAY_MS, 0), day + 1, payload)));
        }
        archive.close();
        Path file = ArchiveFiles.file(root, 0);
        ArchiveFiles.flip(file, ArchiveFiles.find(file, "day 1") + 4);

        sweep(archive, Erasure.NONE.raised(Sample.at(2 * DAY_MS, 0), 3, Sample.at(3 * DAY_MS, 0), Sample.DAY));

        String bytes = new String(ArchiveFiles.read(file, 0, 1 << 20), StandardCharsets.ISO_8859_1);
        assertEquals(3, bytes.split("secret of day", -1).length);
        ArchivePage rest = archive.read(Sample.at(2 * DAY_MS, 0), Position.MAX, 9, 9_999);
        assertEquals(List.of(Sample.at(3 * DAY_MS, 0), Sample.at(4 * DAY_MS, 0)), ids(rest));
        assertEquals(List.of(), rest.gaps());
    }

    @Test
    void aPayloadThatLooksLikeAnExcerptIsNoEvent() {
        StreamArchive other = files.open(directory.resolve("other"));
        fold(other, List.of(Sample.event(Sample.at(DAY_MS + 5, 0), 2)));
        other.close();
        byte[] inner = ArchiveFiles.read(
                ArchiveFiles.file(directory.resolve("other"), 1), RollFileHeader.FIRST_EXCERPT_AT - 2, 400);
        Path root = directory.resolve("outer");
        StreamArchive archive = files.open(root);
        fold(archive, Sample.run(0, 1, 1));
        fold(archive, List.of(Sample.event(Sample.at(DAY_MS + 9, 0), 2, inner)));
        fold(archive, Sample.run(2 * DAY_MS, 3, 1));
        archive.close();
        Path file = ArchiveFiles.file(root, 0);
        ArchiveFiles.flip(file, ArchiveFiles.find(file, "octet-stream"));

        assertEquals(List.of(Sample.at(0, 0), Sample.at(2 * DAY_MS, 0)), ids(readAll(files.open(root))));
    }

    /** Folds one event a day, which names its day, and closes the archive. */
    private void days(StreamArchive archive, int from, int to) {
        for (int day = from; day < to; day++) {
            byte[] payload = ("secret of day " + day + ".").getBytes(StandardCharsets.UTF_8);
            events.add(Sample.event(Sample.at(day * DAY_MS, 0), events.size() + 1, payload));
            fold(archive, events.subList(events.size() - 1, events.size()));
        }
        archive.close();
    }

    private static void spoil(Path file, String text) {
        ArchiveFiles.flip(file, ArchiveFiles.find(file, text));
    }

    private static List<Finding> damage(ArchiveCheck check) {
        List<Finding> all = new ArrayList<>();
        try (check) {
            CheckProgress progress;
            do {
                progress = check.next();
                progress.findings().stream().filter(Finding::isDamage).forEach(all::add);
            } while (!progress.end());
        }
        return all;
    }

    @Test
    void aZeroedHeaderCostsNothing() {
        Path root = data.archive();
        days(files.open(root), 0, 5);
        ArchiveFiles.zero(ArchiveFiles.file(root, 0), 0, ArchiveFiles.PAGE);

        ArchivePage all = readAll(files.open(root));
        assertEquals(events.stream().map(Event::id).toList(), ids(all));
        assertEquals(List.of(), all.gaps());
    }

    @Test
    void afterAKillAnEarlierDayIsNoTornEnd() throws IOException {
        Path root = data.archive();
        days(files.open(root), 0, 5);
        Files.delete(ArchiveFiles.file(root, 0).resolveSibling(CleanClose.FILE));
        spoil(ArchiveFiles.file(root, 0), "day 1.");

        events.remove(1);
        ArchivePage all = readAll(files.open(root));
        assertEquals(events.stream().map(Event::id).toList(), ids(all));
        assertEquals(1, all.gaps().size());
    }

    @ParameterizedTest
    @CsvSource({"day 3., false, true", "day 3., true, true", "day 5., false, false", "day 5., true, false"})
    void aCheckAfterAKillDoubtsOnlyTheNewestDay(String spoiled, boolean hasOlderMarker, boolean isDamage)
            throws IOException {
        Path root = data.archive();
        Path marker = ArchiveFiles.file(root, 0).resolveSibling(CleanClose.FILE);
        days(files.open(root), 0, 2);
        byte[] older = Files.readAllBytes(marker);
        days(files.open(root), 2, 6);
        Files.delete(marker);
        if (hasOlderMarker) {
            Files.write(marker, older);
        }
        spoil(ArchiveFiles.file(root, 0), spoiled);

        List<Finding> found = damage(ArchiveCheck.of(root, StreamArchiveIT.RECORD));
        assertEquals(isDamage, !found.isEmpty(), found::toString);
    }

    @Test
    void aFileWithoutItsFirstDayIsNotCalledRenamed() {
        Path root = data.archive();
        days(files.open(root), 0, 5);
        Path file = ArchiveFiles.file(root, 0);
        ArchiveFiles.flip(file, RollFileHeader.FIRST_EXCERPT_AT + 40);
        spoil(file, "day 0.");

        List<Finding> found = damage(files.open(root).check());
        assertFalse(found.isEmpty());
        assertTrue(found.stream().noneMatch(one -> one.kind() == Finding.Kind.SWAPPED), found::toString);
    }

    /** Readers hold numbers, so a repair that changed them would let a reader pass an event. */
    @Test
    void holesNearEachOtherLeaveAllNumbersAsTheyAre() throws IOException {
        Path root = data.archive();
        days(files.open(root), 0, 30);
        Path file = ArchiveFiles.file(root, 0);
        ArchiveFiles.flip(file, ArchiveFiles.find(file, "day 1.") + 60);
        spoil(file, "day 1.");
        spoil(file, "day 4.");
        StreamArchive archive = files.open(root);
        for (int erased : new int[] {20, 21}) {
            byte[] before = ArchiveFiles.read(file, 0, 1 << 20);
            assertEquals(2, readAll(archive).gaps().size());
            assertArrayEquals(before, ArchiveFiles.read(file, 0, 1 << 20));
            sweep(archive, Erasure.NONE.with(events.get(erased).id(), Sample.DAY));
            archive.close();
            archive = files.open(root);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFaultOfTheNextFileDoesNotKeepErasedBytes(boolean isMissing) throws IOException {
        Path root = data.archive();
        days(files.open(root), 0, 5);
        bounds = FileBounds.DAILY;
        days(files.open(root), 5, 7);
        if (isMissing) {
            Files.delete(ArchiveFiles.file(root, 5));
        } else {
            ArchiveFiles.flip(ArchiveFiles.file(root, 5), RollFileHeader.FIRST_EXCERPT_AT + 40);
        }
        StreamArchive archive = files.open(root);
        List<Gap> gaps = readAll(archive).gaps();

        FolderSweep sweep = archive.sweep(Erasure.NONE.with(events.get(2).id(), Sample.DAY));
        finish(sweep);

        String bytes =
                new String(ArchiveFiles.read(ArchiveFiles.file(root, 0), 0, 1 << 20), StandardCharsets.ISO_8859_1);
        assertFalse(bytes.contains("day 2."));
        assertTrue(bytes.contains("day 4."));
        assertEquals(gaps, readAll(archive).gaps());
    }

    @ParameterizedTest
    @CsvSource({"true, 5, true", "true, 3, false", "false, 5, false"})
    void aHorizonInsideAMissingFileAfterALongOneIsReported(boolean isMissing, int day, boolean isReported)
            throws IOException {
        Path root = data.archive();
        days(files.open(root), 0, 5);
        bounds = FileBounds.DAILY;
        StreamArchive archive = files.open(root);
        List<Event> two = Sample.run(5 * DAY_MS, events.size() + 1, 2);
        events.addAll(two);
        fold(archive, two);
        days(archive, 6, 7);
        if (isMissing) {
            Files.delete(ArchiveFiles.file(root, 5));
        }
        archive = files.open(root);
        assertEquals(isMissing, !readAll(archive).gaps().isEmpty());

        FolderSweep sweep =
                archive.sweep(Erasure.NONE.raised(events.get(day).id(), day + 1, Position.ZERO, Sample.DAY));
        finish(sweep);

        assertEquals(isReported, sweep.trouble().startsWith("a missing file can't be rewritten"), sweep.trouble());
        sweep.close();
    }

    static void sweep(StreamArchive archive, Erasure erasure) throws IOException {
        FolderSweep sweep = archive.sweep(erasure);
        finish(sweep);
        assertEquals("", sweep.trouble());
        sweep.close();
    }

    private static void finish(FolderSweep sweep) throws IOException {
        for (FolderSweep.Next next = sweep.step(); next != FolderSweep.Next.CLOSE; ) {
            next = next == FolderSweep.Next.SWAP ? sweep.swap() : sweep.step();
        }
    }
}
