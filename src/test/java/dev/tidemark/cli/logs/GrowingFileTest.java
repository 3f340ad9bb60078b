package dev.tidemark.cli.logs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.text.TextEncoding;
import dev.tidemark.support.build.Slow;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Rotation in all the ways that log files know. Each write is a second after the one before. */
class GrowingFileTest {
    @TempDir
    Path dir;

    private Path log;
    private final List<String> notes = new ArrayList<>();
    private LogFolder folder;
    private GrowingFile file;
    private long nowNs;
    private long changedMs = 1_764_440_000_000L;

    @BeforeEach
    void name() {
        log = dir.resolve("app.log");
    }

    @AfterEach
    void close() throws IOException {
        if (folder != null) {
            folder.close();
        }
    }

    private void open(Progress progress) throws IOException {
        close();
        folder = new LogFolder(log);
        file = new GrowingFile(folder, progress, new FollowNotes(log, note -> notes.add(note.replace(dir + "/", ""))));
    }

    /** Opens the file as the next process does. */
    private void openAgain() throws IOException {
        open(file.progress());
    }

    private void assertSaid(String words) {
        assertTrue(notes.stream().anyMatch(note -> note.contains(words)), notes.toString());
    }

    private void assertNoLoss() {
        assertFalse(notes.toString().contains("are missing"), notes.toString());
    }

    private void write(Path to, String text) throws IOException {
        write(to, text.getBytes(StandardCharsets.UTF_8));
    }

    /** Writes as a program does that keeps its offset. */
    private void writeAt(long offset, String text) throws IOException {
        try (FileChannel channel = FileChannel.open(log, StandardOpenOption.WRITE)) {
            channel.write(StandardCharsets.UTF_8.encode(text), offset);
        }
        write(log, "");
    }

    private void write(Path to, byte[] bytes) throws IOException {
        Files.write(to, bytes, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        changedMs += 1_000;
        Files.setLastModifiedTime(to, FileTime.fromMillis(changedMs));
    }

    /** Everything that can be read within some seconds, as text. */
    private String rest() throws IOException {
        if (file == null) {
            open(null);
        }
        List<byte[]> lines = new ArrayList<>();
        for (int quiet = 0; quiet < 7; quiet++) {
            nowNs += 1_000_000_000;
            LogLines read = file.next(100, 10, nowNs);
            if (read != null) {
                quiet = 0;
                lines.addAll(read.lines());
            }
        }
        return text(lines);
    }

    private static String text(List<byte[]> lines) {
        return lines.stream()
                .map(line -> new String(line, StandardCharsets.UTF_8))
                .collect(Collectors.joining(" "));
    }

    private void compress(String name) throws IOException {
        Path plain = dir.resolve(name);
        Path packed = Files.write(dir.resolve(name + ".gz"), RotatedLog.gzip(plain));
        Files.setLastModifiedTime(packed, Files.getLastModifiedTime(plain));
        Files.delete(plain);
    }

    /** Opens the file with a place that has no head and no other progress, as release 0.1.0 keeps it. */
    private String resumeBarePlace(LogPosition place, long end) throws IOException {
        LogPosition bare = new LogPosition(
                place.inode(), place.offset(), place.mark(), place.modifiedUs(), 0, "", TextEncoding.UTF_8);
        open(Progress.of(bare));
        return text(file.again(bare, end));
    }

    private void rename(String to) throws IOException {
        Files.move(log, dir.resolve(to));
    }

    private void copyAndTruncate(String to) throws IOException {
        Files.copy(log, dir.resolve(to), StandardCopyOption.REPLACE_EXISTING);
        changedMs += 1_000;
        Files.setLastModifiedTime(dir.resolve(to), FileTime.fromMillis(changedMs));
        Files.write(log, new byte[0]);
        Files.setLastModifiedTime(log, FileTime.fromMillis(changedMs));
    }

    @Test
    void aCopyOfOnlyTheBannerHidesNoLaterFile() throws IOException {
        write(log, "banner-of-the-program\n");
        assertEquals("banner-of-the-program", rest());
        write(dir.resolve("app.log.2"), "banner-of-the-program\n");
        write(log, "old1\nold2\n");
        assertEquals("old1 old2", rest());
        Files.write(log, new byte[0]);
        write(log, "banner-of-the-program\nmid\n");
        copyAndTruncate("app.log.1");
        write(log, "banner-of-the-program\nend\n");
        openAgain();
        assertEquals("banner-of-the-program mid banner-of-the-program end", rest());
    }

    @ParameterizedTest
    @CsvSource({"1, 2", "1, 500", "40, 2", "4000, 2", "4000, 30000"})
    void aLaterFileThatBeginsLikeADeletedOneIsRead(int bannerLines, int oldLines) throws IOException {
        String banner = "banner-of-the-program\n".repeat(bannerLines);
        write(log, banner + "old1\n".repeat(oldLines));
        open(null);
        while (file.next(100_000, 1 << 20, nowNs) != null) {
            // reads on
        }
        Files.delete(log);
        write(dir.resolve("app.log.1"), banner + "mid\n");
        write(log, "end\n");
        openAgain();
        assertEquals(banner.replace('\n', ' ') + "mid end", rest());
    }

    /** The log gets the same lines each day, and is rotated twice while nobody reads. */
    @ParameterizedTest
    @CsvSource({"a b, a b c", "a, a b", "a b, a b", "a b c, a"})
    void aRenamedFileIsNoCopyThoughAnotherBeginsWithItsLines(String second, String third) throws IOException {
        for (List<String> names : List.of(List.of(".2", ".1"), List.of("-20261223", "-20261224"))) {
            log = Files.createDirectory(dir.resolve(names.get(0))).resolve("app.log");
            write(log, "a\nb\n");
            open(null);
            assertEquals("a b", rest());
            Files.move(log, Path.of(log + names.get(0)));
            write(Path.of(log + names.get(1)), second.replace(' ', '\n') + "\n");
            write(log, third.replace(' ', '\n') + "\n");
            openAgain();
            assertEquals(second + " " + third, rest());
            assertEquals("", rest());
        }
    }

    @Test
    void givesWholeLinesAsTheyCome() throws IOException {
        assertEquals("", rest());
        write(log, "1\r\n2\n\na line that is longer than the block\n3");
        assertEquals("1 2  a line that is longer than the block", rest());
        write(log, "3\n");
        assertEquals("33", rest());
    }

    @Test
    void aRenamedFileIsReadToItsEndBeforeTheNextOne() throws IOException {
        write(log, "1\n");
        assertEquals("1", rest());
        write(log, "2\n");
        rename("app.log.1");
        write(log, "");
        write(dir.resolve("app.log.1"), "3\n4"); // the writer hasn't noticed yet
        assertEquals("2 3", rest());
        write(log, "5\n");
        assertEquals("4 5", rest());
        assertNoLoss();
    }

    @Test
    void severalRotationsWhileNobodyReadAreCaughtUp() throws IOException {
        write(dir.resolve("app.log.9"), "old\n");
        write(log, "1\n");
        assertEquals("1", rest());
        write(log, "2\n");
        rename("app.log-20261223");
        write(log, "3\n");
        rename("app.log-20261224");
        write(log, "4\n");
        write(dir.resolve("app.log.tidemark"), "state\n");
        write(dir.resolve("app.log-20261222.gz"), "not gzip\n");
        write(dir.resolve("other.log.1"), "other\n");
        openAgain();
        assertEquals("2 3 4", rest());
    }

    @Test
    void aCopiedAndTruncatedFileIsFoundInItsCopy() throws IOException {
        write(log, "1\n2\n");
        assertEquals("1 2", rest());
        write(log, "3\n");
        copyAndTruncate("app.log.1");
        write(log, "4\n");
        assertEquals("3 4", rest());
        write(log, "5\n");
        copyAndTruncate("app.log.1");
        write(log, "a longer file than the one before\n");
        openAgain();
        assertEquals("5 a longer file than the one before", rest());
        assertNoLoss();
    }

    @Test
    void aFileThatIsGoneIsToldAndTheNextLaterOneComes() throws IOException {
        write(dir.resolve("app.log.2"), "old\n");
        write(log, "1\n");
        assertEquals("1", rest());
        write(log, "2\n");
        LogLines last = file.next(100, 10, nowNs);
        Files.delete(log);
        write(dir.resolve("app.log.1"), "3333\n");
        write(log, "4\n");
        openAgain();
        assertEquals(List.of(), file.again(last.from(), last.to().offset()));
        assertEquals("3333 4", rest());
        assertSaid("the place in app.log is gone");
    }

    @Test
    void aCopyThatEndsBeforeThePlaceIsNotReadAgain() throws IOException {
        write(log, "1\n2\n");
        write(dir.resolve("app.log.1"), "");
        assertEquals("1 2", rest());
        write(dir.resolve("app.log.1"), "1\n2\n");
        write(log, "3\n");
        assertEquals("3", rest());
        Files.write(log, new byte[0]);
        write(log, "4\n");
        assertEquals("4", rest());
        assertSaid("was copied to app.log.1 and truncated");
    }

    @Test
    @Slow
    void gigabytesOfNulsArePassedAndTheLossIsCounted() throws IOException {
        write(log, "1\n");
        assertEquals("1", rest());
        copyAndTruncate("app.log.1");
        writeAt((1L << 31) + 2, "2\n");
        assertEquals("2", rest());
        assertSaid("2147483648 bytes of app.log are missing");
    }

    @Test
    void aLineThatTheCopyCutIsJoinedIfTheOffsetsProveIt() throws IOException {
        write(log, "1\nfirst ");
        assertEquals("1", rest());
        copyAndTruncate("app.log.1");
        writeAt(8, "half\n2\nsecond ");
        assertEquals("first half 2", rest());
        assertFalse(notes.toString().contains("no end"));
        copyAndTruncate("app.log.2");
        write(log, "half\n");
        assertEquals("second  half", rest());
        assertSaid("the last line of app.log.2 has no end");
    }

    @Test
    void aNeighbourIsNoPartOfTheLogThoughItBeginsWhileNobodyReads() throws IOException {
        write(log, "1\n");
        assertEquals("1", rest());
        rename("app.log.1");
        write(dir.resolve("app-2.log"), "other\n");
        write(dir.resolve("app-20261224.log"), "other\n");
        write(log, "2\n");
        openAgain();
        assertEquals("2", rest());
        assertSaid("app-2.log isn't read");
    }

    @Test
    void rotatedFilesAreFoundBesideTheTargetOfALinkAndOrderedByTheirDates() throws IOException {
        Path pod = Files.createDirectory(dir.resolve("pods")).resolve("0.log");
        Files.createSymbolicLink(log, Path.of("pods/0.log"));
        write(pod, "1\n");
        assertEquals("1", rest());
        for (int part = 2; part <= 4; part++) {
            write(pod, part + "\n");
            Files.move(pod, dir.resolve("pods/0.log.20261225-10150" + part));
        }
        for (String name : List.of("pods/0.log.20261225-101503", "pods/0.log.20261225-101502")) {
            compress(name);
            write(dir.resolve(name + ".gz"), ""); // a kubelet doesn't keep the time
        }
        write(pod, "5\n");
        openAgain();
        assertEquals("2 3 4 5", rest());
        assertSaid("reading the rest of pods/0.log.20261225-101502.gz");
        assertSaid("reading pods/0.log.20261225-101504");
    }

    @Test
    void aLinkThatIsMovedToTheNextFileIsFollowed() throws IOException {
        write(dir.resolve("day-20261223.log"), "old\n");
        Files.createSymbolicLink(log, Path.of("day-20261224.log"));
        write(log, "1\n");
        assertEquals("1", rest());
        write(log, "2\n");
        write(dir.resolve("day-20261225.log"), "3\n");
        Files.delete(log);
        Files.createSymbolicLink(log, Path.of("day-20261226.log"));
        write(log, "4\n");
        openAgain();
        assertEquals("2 3 4", rest());
    }

    @Test
    void lateLinesInAFileThatWasLeftAreReadOnce() throws IOException {
        write(log, "1\n");
        assertEquals("1", rest());
        rename("app.log.1");
        write(log, "2\n");
        assertEquals("2", rest());
        write(dir.resolve("app.log.1"), "late\n");
        Files.move(dir.resolve("app.log.1"), dir.resolve("app.log.2"));
        compress("app.log.2");
        rename("app.log.1");
        write(log, "3\n");
        openAgain();
        assertEquals("late 3", rest());
    }

    @Test
    void linesThatGoToAFileAfterItWasCompressedAreReadFromTheOpenFile() throws IOException {
        write(log, "1\n");
        assertEquals("1", rest());
        try (FileChannel writer = FileChannel.open(log, StandardOpenOption.APPEND)) {
            write(log, "2\n");
            rename("app.log.1");
            compress("app.log.1");
            writer.write(StandardCharsets.UTF_8.encode("3\n"));
        }
        write(log, "4\n");
        assertEquals("2 3 4", rest());
        openAgain();
        assertEquals("", rest());
    }

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true", "false, false"})
    void linesThatGoToAFileThatWasLeftAndIsGoneAreReported(boolean isCompressed, boolean isWrittenLate)
            throws IOException {
        write(log, "1\n");
        assertEquals("1", rest());
        try (FileChannel slowWriter = FileChannel.open(log, StandardOpenOption.APPEND)) {
            rename("app.log.1");
            write(log, "2\n");
            assertEquals("2", rest());
            write(dir.resolve("app.log.1"), "3\n");
            if (isCompressed) {
                compress("app.log.1");
                assertEquals("3", rest());
            } else {
                assertEquals("3", rest());
                Files.delete(dir.resolve("app.log.1"));
            }
            assertEquals("", rest());
            assertNoLoss();
            slowWriter.write(StandardCharsets.UTF_8.encode(isWrittenLate ? "late\n" : ""));
        }
        write(log, "4\n");
        assertEquals("4", rest());
        assertEquals(
                isWrittenLate ? 1 : 0,
                notes.stream()
                        .filter(note -> note.contains("5 bytes of app.log are missing"))
                        .count(),
                notes::toString);
    }

    @Test
    void historyStaysUnreadInACrowdAndWhenItIsCompressedAnew() throws IOException {
        write(dir.resolve("app.log.1"), "history\n");
        write(log, "1\n");
        for (int i = 0; i < 40; i++) {
            write(dir.resolve("app.log." + (4_200 + i)), "other " + i + "\n");
        }
        assertEquals("1", rest());
        write(log, "2\n");
        write(dir.resolve("app.log.4200"), "more\n");
        write(dir.resolve("app.log.2.gz"), RotatedLog.gzip(dir.resolve("app.log.1")));
        Files.move(log, dir.resolve("app.log.1"), StandardCopyOption.REPLACE_EXISTING);
        write(log, "3\n");
        openAgain();
        assertEquals("2 3", rest());
    }

    @Test
    void copiesWithoutTruncationAreNotReadAgainAfterARotation() throws IOException {
        write(log, "1\n");
        assertEquals("1", rest());
        for (int line = 2; line <= 3; line++) {
            write(log, line + "\n");
            write(dir.resolve("app.log.2026122" + line), Files.readAllBytes(log));
        }
        rename("app.log.1");
        write(log, "4\n");
        openAgain();
        assertEquals("2 3 4", rest());
        assertSaid("is taken for a copy");
    }

    @Test
    void aHoleInTheNumbersAndAReplacedLogAreNamed() throws IOException {
        write(log, "1\n");
        assertEquals("1", rest());
        rename("app.log.3");
        write(dir.resolve("app.log.1"), "3\n");
        write(log, "4\n5\n");
        openAgain();
        assertEquals("3 4 5", rest());
        assertSaid("there is no app.log.2 between app.log.3 and app.log.1");
        Files.delete(log);
        write(dir.resolve("app-123456.log"), "other\n");
        write(log, "5\n");
        assertEquals("5", rest());
        assertSaid("moved away, deleted or replaced");
    }

    @Test
    void aFileThatIsMovedAwayIsReadToItsEnd() throws IOException {
        write(log, "1\n");
        assertEquals("1", rest());
        rename("elsewhere");
        write(dir.resolve("elsewhere"), "2\n");
        write(log, "3\n");
        assertEquals("2 3", rest());
        assertNoLoss();
    }

    @Test
    void aLargeGzipFileIsReadAsFarAsItGoesAndWhatIsUnreadableIsNamed() throws IOException {
        write(log, "0\n");
        assertEquals("0", rest());
        List<String> lines =
                IntStream.range(0, 300).mapToObj(n -> n + "x".repeat(n * 11)).toList();
        write(log, String.join("\n", lines) + "\n");
        rename("app.log.2");
        compress("app.log.2");
        try (FileChannel packed = FileChannel.open(dir.resolve("app.log.2.gz"), StandardOpenOption.WRITE)) {
            packed.truncate(packed.size() - 4);
        }
        write(dir.resolve("app.log.1.xz"), "packed");
        write(log, "last\n");
        openAgain();
        assertEquals(String.join(" ", lines) + " last", rest());
        assertSaid("app.log.2.gz breaks off");
        assertSaid("app.log.1.xz can't be read");
    }

    @Test
    void marksAreDroppedAndUtf16IsDecodedAlsoAfterATruncation() throws IOException {
        write(log, "\uFEFF1\n");
        assertEquals("1", rest());
        for (Charset charset : List.of(StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE)) {
            rename("app.log.1" + charset.name().replaceAll("\\D", "") + notes.size());
            write(log, "\uFEFF\u010Aé\r\n".getBytes(charset));
            assertEquals("\u010Aé", rest());
            openAgain();
            write(log, "2\n".getBytes(charset));
            copyAndTruncate("app.log.2" + notes.size());
            write(log, "3\n".getBytes(charset));
            assertEquals("2 3", rest());
        }
    }

    @Test
    void aBarePlaceIsResumedWithoutDoubles() throws IOException {
        write(log, "1\n");
        assertEquals("1", rest());
        LogPosition place = file.progress().current();
        write(log, "2\n3\n");
        assertEquals("2", resumeBarePlace(place, 4));
        assertEquals("3", rest());
        copyAndTruncate("app.log.1");
        compress("app.log.1");
        write(log, "4\n");
        assertEquals("2 3", resumeBarePlace(place, 8)); // the copy lacks the request's last line
        assertEquals("4", rest());
    }
}
