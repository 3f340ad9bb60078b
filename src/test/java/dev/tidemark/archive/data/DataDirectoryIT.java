package dev.tidemark.archive.data;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.id.StripeId;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DataDirectoryIT {
    @TempDir
    Path root;

    /** Holds a data directory until its input ends. */
    static final class Holder {
        private Holder() {}

        public static void main(String[] arguments) throws IOException {
            try (DataDirectory data = DataDirectory.open(Path.of(arguments[0]))) {
                System.out.println(data.id());
                while (System.in.read() >= 0) {
                    System.out.println("held");
                }
            }
        }
    }

    @Test
    void aNewDirectoryIsMadeWithAnIdThatStays() {
        Path path = root.resolve("a/b/data");
        String id;
        try (DataDirectory data = DataDirectory.open(path)) {
            id = data.id();
            assertTrue(id.matches("[0-9a-f]{32}"));
            assertTrue(Files.isDirectory(data.path()));
        }
        try (DataDirectory data = DataDirectory.open(path)) {
            assertEquals(id, data.id());
        }
    }

    @Test
    void othersCanNeitherReadWhatAnEarlierVersionLeftOpenNorWhatIsMadeFromNowOn() throws IOException {
        Path file = Files.createDirectories(root.resolve("archive/stream")).resolve("20261217F.cq4");
        Path program = Files.createDirectories(root.resolve("redis/bin")).resolve("redis-server");
        Path notOurs = root.resolve("notes.txt");
        for (Path each : List.of(file, program, notOurs)) {
            Files.writeString(each, "secret");
        }
        for (Path each :
                List.of(root, root.resolve("archive"), file.getParent(), root.resolve("redis"), program, notOurs)) {
            Files.setPosixFilePermissions(each, PosixFilePermissions.fromString("rwxr-xr-x"));
        }
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-rw-r--"));
        try (DataDirectory data = DataDirectory.open(root)) {
            try (RandomAccessFile mapped =
                    new RandomAccessFile(data.archive().resolve("new").toFile(), "rw")) {
                mapped.setLength(1);
            }
            Path made = Files.createDirectory(data.archive().resolve("directory"));
            assertEquals("rwx------", permissions(root));
            assertEquals("rwx------", permissions(file.getParent()));
            assertEquals("rw-------", permissions(file));
            assertEquals("rwx------", permissions(program));
            assertEquals("rwxr-xr-x", permissions(notOurs));
            assertEquals("rw-------", permissions(data.archive().resolve("new")));
            assertEquals("rwx------", permissions(made));
            assertEquals("rw-------", permissions(root.resolve("lock")));
            assertEquals("rw-------", permissions(root.resolve("id")));
        }
    }

    private static String permissions(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }

    @Test
    void aSecondHolderInTheSameProcessIsRefusedAndTheFirstKeepsTheLock() throws IOException, InterruptedException {
        try (DataDirectory data = DataDirectory.open(root)) {
            DataDirectory.Refused refused =
                    assertThrows(DataDirectory.Refused.class, () -> DataDirectory.open(data.path()));
            assertTrue(refused.locked());
            assertTrue(String.valueOf(refused.getMessage()).contains(data.path().toString()));
            Process other = hold(data.path());
            try (BufferedReader lines = lines(other)) {
                assertNull(lines.readLine());
            }
            assertFalse(other.waitFor() == 0);
        }
        DataDirectory.open(root).close();
    }

    @Test
    void anotherProcessIsNamedAndItsLockGoesWithIt() throws IOException, InterruptedException {
        Process other = hold(root);
        try (BufferedReader lines = lines(other)) {
            String id = lines.readLine();
            DataDirectory.Refused refused = assertThrows(DataDirectory.Refused.class, () -> DataDirectory.open(root));
            assertTrue(refused.locked());
            String message = String.valueOf(refused.getMessage());
            assertTrue(message.contains(root.toRealPath().toString()), message);
            assertTrue(message.contains("pid " + other.pid()), message);
            assertTrue(other.toHandle().destroyForcibly());
            assertTrue(other.waitFor() != 0);
            try (DataDirectory data = DataDirectory.open(root)) {
                assertEquals(id, data.id());
            }
        } finally {
            other.destroyForcibly();
        }
    }

    private static Process hold(Path path) throws IOException {
        return new ProcessBuilder(List.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Holder.class.getName(),
                        path.toString()))
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
    }

    private static BufferedReader lines(Process process) {
        return new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8));
    }

    @Test
    void aDirectoryThatCannotBeWrittenIsRefusedWithTheReason() throws IOException {
        Path file = root.resolve("file");
        Files.writeString(file, "x");
        for (Path path : List.of(file, file.resolve("below"), Path.of("/proc/tidemark-data"))) {
            DataDirectory.Refused refused = assertThrows(DataDirectory.Refused.class, () -> DataDirectory.open(path));
            assertFalse(refused.locked());
            assertTrue(String.valueOf(refused.getMessage()).contains(path.toString()), refused.getMessage());
        }
    }

    @Test
    void anIdThatWasChangedIsRefused() throws IOException {
        DataDirectory.open(root).close();
        Files.writeString(root.resolve("id"), "");
        assertFalse(assertThrows(DataDirectory.Refused.class, () -> DataDirectory.open(root))
                .locked());
    }

    @Test
    void theReservationIsAbsentThenWhatWasWrittenLast() throws IOException {
        try (DataDirectory data = DataDirectory.open(root)) {
            ReservationFile file = data.reservation();
            assertNull(file.read());
            ReservationFile.Reservation first = ReservationFile.Reservation.running(123, null);
            file.write(first, before -> ReservationFile.Progress.NONE);
            assertEquals(first, file.read());
            StreamId stream = new StreamId(new StreamName("a/ü \"b"), new Generation(77));
            ReservationFile.Reservation second =
                    new ReservationFile.Reservation(456, true, "abc", 455, 0, 0, Map.of(stream, new Position(455, 7)));
            file.write(second, before -> ReservationFile.Progress.NONE);
            assertEquals(second, data.reservation().read());
            for (String text :
                    List.of("", "{}", "[1]", "{\"format\":2,\"high_ms\":1}", "{\"format\":1,\"high_ms\":\"x\"}")) {
                Files.writeString(root.resolve("reservation"), text);
                assertThrows(ArchiveException.class, file::read, text);
            }
        }
    }

    // ---- what was acknowledged last

    private static StripeId stripe(int stream, int index) {
        return new StripeId(new StreamId(new StreamName("s" + stream), new Generation(1_000L * stream)), index);
    }

    @Test
    void whatWasAcknowledgedLastIsKnownAfterAKillAndDoubtedAfterAStopOfTheMachine() {
        Path file = root.resolve("acknowledged");
        Position entry = new Position(EventId.EPOCH_MS + 5, 7);
        try (AcknowledgedFile first = AcknowledgedFile.open(file, 1)) {
            assertFalse(first.isExact(), "a new file says nothing of what was before");
            assertTrue(first.slot(stripe(1, 0)).ordinal() < 0);
            for (int stream = 1; stream <= 10_000; stream++) {
                first.slot(stripe(stream, 0)).acknowledged(entry, stream);
            }
            first.slot(stripe(3, 0)).free();
            first.slot(stripe(3, 1)).acknowledged(entry, 31);
            // Neither forced nor closed, as by a kill.
            try (AcknowledgedFile second = AcknowledgedFile.open(file, 1)) {
                assertTrue(second.isExact());
                assertEquals(entry, second.slot(stripe(10_000, 0)).entry());
                assertEquals(10_000, second.slot(stripe(10_000, 0)).ordinal());
                assertEquals(31, second.slot(stripe(3, 1)).ordinal());
                assertTrue(second.slot(stripe(3, 0)).ordinal() < 0, "a deleted stream is forgotten");
            }
        }
        try (AcknowledgedFile later = AcknowledgedFile.open(file, 2)) {
            assertFalse(later.isExact(), "another boot of the machine");
            assertEquals(5, later.slot(stripe(5, 0)).ordinal());
        }
    }

    @Test
    void noPidIsLeftInTheLockFile() throws IOException {
        DataDirectory.open(root).close();
        assertEquals("", Files.readString(root.resolve("lock")));
    }
}
