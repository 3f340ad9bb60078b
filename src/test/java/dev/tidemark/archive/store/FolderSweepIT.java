package dev.tidemark.archive.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.ArchiveContract;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchiveFiles;
import dev.tidemark.archive.Sample;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.store.FolderSweep.Next;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.Event;
import dev.tidemark.event.id.Position;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A sweep that reports no trouble has removed each erased payload, and no sweep loses another event. */
class FolderSweepIT {

    @TempDir
    Path root;

    private final ArchiveFiles files = new ArchiveFiles();
    private final List<Event> events = new ArrayList<>();
    private Erasure erasure = Erasure.NONE;
    private long usableBytes = Long.MAX_VALUE / 2;

    /** The fsyncs since the last change of {@link #failingForce}. */
    private final List<Path> forced = new ArrayList<>();

    private int failingForce = -1;
    private Consumer<Path> beforeForce = path -> {};

    private final Disk disk = new Disk() {
        @Override
        public long usableBytes(Path directory) {
            return usableBytes;
        }

        @Override
        public void force(Path file) throws IOException {
            forceDirectory(file);
        }

        @Override
        public void forceDirectory(Path directory) throws IOException {
            forced.add(directory);
            beforeForce.accept(directory);
            if (forced.size() == failingForce) {
                throw new IOException("Input/output error");
            }
        }
    };

    private StreamArchive archive;

    @AfterEach
    void close() {
        files.close();
    }

    private static String text(int ordinal) {
        return "<secret " + ordinal + ">";
    }

    private void fold(int day, int count, int padding) {
        archive = archive == null ? files.open(root, disk) : archive;
        for (int i = 0; i < count; i++) {
            int ordinal = events.size() + 1;
            byte[] payload = (text(ordinal) + " ".repeat(padding)).getBytes(ISO_8859_1);
            events.add(Sample.event(Sample.at(day * Sample.DAY_MS + ordinal, 0), ordinal, payload));
            ArchiveContract.fold(archive, events.subList(ordinal - 1, ordinal));
        }
    }

    /** Three days with three events each. */
    private void foldDays() {
        Stream.of(0, 1, 2).forEach(day -> fold(day, 3, 0));
    }

    private void erase(int... ordinals) {
        for (int ordinal : ordinals) {
            erasure = erasure.with(events.get(ordinal - 1).id(), Sample.DAY);
        }
    }

    private void reopen() {
        files.close();
        archive = files.open(root, disk);
    }

    private static void runUntil(Next last, FolderSweep sweep, Next first) throws IOException {
        for (Next next = first; next != last; next = next == Next.SWAP ? sweep.swap() : sweep.step()) {
            assertFalse(next == Next.CLOSE, "the sweep has ended early");
        }
    }

    /** Returns the trouble. */
    private String sweep() throws IOException {
        FolderSweep sweep = archive.sweep(erasure);
        try {
            runUntil(Next.CLOSE, sweep, Next.STEP);
        } finally {
            sweep.close();
        }
        return sweep.trouble();
    }

    /** The ordinals of the erased events whose payloads any file has. */
    private List<Integer> remains() throws IOException {
        StringBuilder all = new StringBuilder();
        try (Stream<Path> paths = Files.walk(root)) {
            for (Path file : paths.filter(Files::isRegularFile).toList()) {
                all.append(new String(Files.readAllBytes(file), ISO_8859_1));
            }
        }
        return events.stream()
                .filter(event -> erasure.covers(event.id()))
                .map(event -> (int) event.ordinal())
                .filter(ordinal -> all.indexOf(text(ordinal)) >= 0)
                .toList();
    }

    private void assertSwept() throws IOException {
        assertEquals(List.of(), remains());
        reopen();
        List<Event> read = new ArrayList<>();
        for (Position after = Position.ZERO; after.isBefore(archive.verify()); ) {
            var page = archive.read(after, Position.MAX, 1, 1);
            assertEquals(List.of(), page.gaps());
            read.add(page.events().event(0));
            after = page.events().last();
        }
        assertEquals(texts(events.stream().map(erasure::apply).toList()), texts(read));
    }

    private static List<String> texts(List<Event> all) {
        return all.stream()
                .map(event -> event.id() + new String(event.payload(), ISO_8859_1).strip())
                .toList();
    }

    private Object keyOf(int day) throws IOException {
        return Files.getAttribute(ArchiveFiles.file(root, day), "fileKey");
    }

    private Path putAside(int day) throws IOException {
        Path aside = Path.of(ArchiveFiles.file(root, day) + ".damaged");
        return Files.copy(ArchiveFiles.file(root, day), aside);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 6, 7, 9})
    void onlyTheFileOfTheErasedEventIsReplaced(int ordinal) throws IOException {
        foldDays();
        erase(ordinal);
        List<Object> before = List.of(keyOf(0), keyOf(1), keyOf(2));

        assertEquals("", sweep());

        for (int day = 0; day < 3; day++) {
            assertEquals(day != (ordinal - 1) / 3, before.get(day).equals(keyOf(day)));
        }
        assertSwept();
    }

    @Test
    void eachFsyncThatFailsFailsTheSweep() throws IOException {
        foldDays();
        for (int failing = 1; failing <= 6; failing++) {
            erase(failing);
            forced.clear();
            failingForce = failing;

            try {
                assertEquals("", sweep());
                assertTrue(forced.size() < failing, "a failed fsync went unnoticed");
                assertEquals(4, forced.size(), forced::toString);
            } catch (IOException | ArchiveException expected) {
                assertEquals(failing, forced.size());
            }

            failingForce = -1;
            reopen();
            assertEquals("", sweep());
            assertSwept();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aDamagedFileIsNamedAndHoldsUpNoOther(int day) throws IOException {
        foldDays();
        erase(1, 4, 7);
        archive.close();
        Path file = ArchiveFiles.file(root, day);
        ArchiveFiles.flip(file, ArchiveFiles.find(file, text(3 * day + 2)));
        reopen();

        assertEquals("damaged files aren't rewritten: " + file.getFileName(), sweep());

        assertEquals(List.of(3 * day + 1), remains());
    }

    @ParameterizedTest
    @CsvSource({"false, 0", "false, 1", "false, 2", "true, 0", "true, 1"})
    void aFullDiskIsReportedAtAnyStep(boolean isAside, int stepsWithRoom) throws IOException {
        foldDays();
        erase(2);
        if (isAside) {
            Path aside = Files.move(putAside(0), root.resolve("elsewhere"));
            assertEquals("", sweep());
            Files.move(aside, Path.of(ArchiveFiles.file(root, 0) + ".damaged"));
        }
        FolderSweep sweep = archive.sweep(erasure);
        Next next = Next.STEP;
        // The roll files take a step each if they need no copy.
        for (int step = 0; step < stepsWithRoom + (isAside ? 3 : 0); step++) {
            next = sweep.step();
        }
        usableBytes = 0;

        if (next == Next.SWAP) {
            assertThrows(ArchiveException.class, sweep::swap);
        } else {
            runUntil(Next.CLOSE, sweep, next);
            assertTrue(sweep.trouble().startsWith("the disk has no room"), sweep.trouble());
        }
        sweep.close();

        assertEquals(List.of(2), remains());
        usableBytes = Long.MAX_VALUE / 2;
        assertEquals("", sweep());
        assertSwept();
    }

    @ParameterizedTest
    @CsvSource({"0, false", "1, false", "2, false", "0, true", "2, true"})
    void aFileWithoutRoomForItsCopyIsNamedAlthoughTheOthersAreReplaced(int day, boolean hasAside) throws IOException {
        foldDays();
        if (hasAside) {
            var unused = putAside(1);
        }
        erase(1, 4, 7);
        FolderSweep sweep = archive.sweep(erasure);
        for (int file = 0; file < day; file++) {
            runUntil(Next.SWAP, sweep, Next.STEP);
            assertEquals(Next.STEP, sweep.swap());
        }

        usableBytes = 0;
        Next next = sweep.step();
        usableBytes = Long.MAX_VALUE / 2;
        runUntil(Next.CLOSE, sweep, next);
        sweep.close();

        assertEquals(
                "the disk has no room for a copy of "
                        + ArchiveFiles.file(root, day).getFileName(),
                sweep.trouble());
        assertEquals(List.of(3 * day + 1), remains());
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void eventsThatAreFoldedDuringTheCopyStay(int day) throws IOException {
        foldDays();
        erase(8);
        FolderSweep sweep = archive.sweep(erasure);
        runUntil(Next.SWAP, sweep, Next.STEP);

        fold(2, 2, 0);
        fold(day, 2, 0);
        runUntil(Next.CLOSE, sweep, Next.SWAP);
        sweep.close();
        fold(day, 1, 0);

        assertSwept();
    }

    @Test
    void aCopyIsDroppedIfTheArchiveLosesAFileMeanwhile() throws IOException {
        foldDays();
        erase(2);
        FolderSweep sweep = archive.sweep(erasure);
        runUntil(Next.SWAP, sweep, Next.STEP);

        Files.delete(ArchiveFiles.file(root, 2));

        assertThrows(IOException.class, sweep::swap);
        sweep.close();
        assertEquals(List.of(2), remains());
    }

    /** A step reads 8 MiB. */
    @Test
    void aLargeFileTakesSeveralStepsAlsoIfItWasPutAside() throws IOException {
        fold(0, 12, 1_000_000);
        fold(1, 1, 0);
        Path aside = putAside(0);
        erase(12);
        FolderSweep sweep = archive.sweep(erasure);
        // The search takes two steps, and so does the copy.
        List<Next> steps = List.of(sweep.step(), sweep.step(), sweep.step(), sweep.step());
        sweep.close();
        assertEquals(List.of(Next.STEP, Next.STEP, Next.STEP, Next.SWAP), steps);

        assertEquals("", sweep());

        assertTrue(ArchiveFiles.find(aside, text(11)) > 0);
        assertSwept();
    }

    @ParameterizedTest
    @CsvSource({"5, true", "2, false"})
    void aFileThatWasPutAsideIsRewrittenOnlyForItsOwnErasures(int erased, boolean isRewritten) throws IOException {
        foldDays();
        Path aside = putAside(1);
        forced.clear();
        Object before = Files.getAttribute(aside, "fileKey");
        erase(erased);

        assertEquals("", sweep());

        assertEquals(isRewritten, !before.equals(Files.getAttribute(aside, "fileKey")));
        assertEquals(isRewritten ? 6 : 4, forced.size(), forced::toString);
        assertSwept();
    }

    @ParameterizedTest
    @CsvSource({"2, true", "3, false"})
    void aHorizonInsideAMissingFileIsReported(int horizon, boolean isReported) throws IOException {
        foldDays();
        erasure = erasure.raised(events.get(horizon - 1).id(), horizon, Position.ZERO, Sample.DAY);
        archive.close();
        Files.delete(ArchiveFiles.file(root, 0));
        reopen();

        assertEquals(isReported, sweep().startsWith("a missing file can't be rewritten"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aSecondSweepReplacesNothing(boolean isRecorded) throws IOException {
        foldDays();
        erase(2);
        assertEquals("", sweep());
        forced.clear();
        if (isRecorded) {
            erasure = erasure.sweptThrough(erasure.stamp(), 0);
            // The file isn't even read then.
            Path file = ArchiveFiles.file(root, 0);
            ArchiveFiles.flip(file, ArchiveFiles.find(file, text(3)));
        }

        assertEquals("", sweep());

        assertEquals(List.of(), forced);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aCopyThatDiffersFromItsOriginalReplacesNothing(int spoiled) throws IOException {
        foldDays();
        erase(2);
        Object before = keyOf(0);
        beforeForce = copy -> ArchiveFiles.flip(copy, ArchiveFiles.find(copy, text(spoiled)));

        assertFalse(sweep().isEmpty());

        assertEquals(before, keyOf(0));
        beforeForce = path -> {};
        assertEquals("", sweep());
        assertSwept();
    }

    @Test
    void aFileThatIsPutAsideAfterTheLastStepIsNamed() throws IOException {
        foldDays();
        erase(2);
        byte[] original = Files.readAllBytes(ArchiveFiles.file(root, 0));
        FolderSweep sweep = archive.sweep(erasure);
        runUntil(Next.CLOSE, sweep, Next.STEP);
        sweep.close();

        Path aside = Files.write(putAside(0), original);

        assertEquals("damaged files aren't rewritten: " + aside.getFileName(), sweep.trouble());
    }

    @Test
    void aFileWhoseIndexHidesItsLastEventsIsNotCopied() throws IOException {
        foldDays();
        erase(1);
        archive.close();
        Path file = ArchiveFiles.file(root, 0);
        int last = ArchiveFiles.find(file, text(2)) + text(2).length();
        ArchiveFiles.zero(file, (last + 3) & ~3, ArchiveFiles.PAGE);
        reopen();

        assertEquals("damaged files aren't rewritten: " + file.getFileName(), sweep());
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 5, 6})
    void aDamagedEventLeavesAFileThatWasPutAside(int ordinal) throws IOException {
        Stream.of(0, 1, 2).forEach(day -> fold(day, 3, 8));
        Path aside = putAside(1);
        ArchiveFiles.flip(
                aside, ArchiveFiles.find(aside, text(ordinal)) + text(ordinal).length() + 1);
        erase(ordinal);

        assertEquals("", sweep());

        assertSwept();
        String left = Files.readString(aside, ISO_8859_1);
        Stream.of(4, 5, 6).forEach(one -> assertEquals(one != ordinal, left.contains(text(one))));
    }
}
