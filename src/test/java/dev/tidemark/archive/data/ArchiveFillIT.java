package dev.tidemark.archive.data;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A new data directory gets all its archives or none, on whichever volume they lie. */
class ArchiveFillIT {

    @TempDir
    Path root;

    private static void writeStreams(Path directory) throws IOException {
        for (String name : List.of("a", "b")) {
            Files.writeString(Files.createDirectory(directory.resolve(name)).resolve("events"), name);
        }
    }

    private static List<String> names(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.map(entry -> String.valueOf(entry.getFileName()))
                    .sorted()
                    .toList();
        }
    }

    /** Copies a directory as a kill would leave it. */
    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> all = Files.walk(from)) {
            for (Path path : all.toList()) {
                Files.copy(path, to.resolve(from.relativize(path)));
            }
        }
    }

    @Test
    void aLinkedVolumeIsFilledInPlace() throws IOException {
        Path volume = root.resolve("volume");
        Files.createDirectories(volume.resolve("lost+found"));
        Path path = Files.createDirectory(root.resolve("data"));
        Files.createSymbolicLink(path.resolve("archive"), volume);
        Object inode = Files.readAttributes(volume, BasicFileAttributes.class).fileKey();
        try (DataDirectory data = DataDirectory.open(path)) {
            data.fillArchive(directory -> {
                assertTrue(directory.toRealPath().startsWith(volume.toRealPath()));
                writeStreams(directory);
            });
            assertEquals(
                    inode,
                    Files.readAttributes(data.archive(), BasicFileAttributes.class)
                            .fileKey());
        }
        assertEquals(List.of("a", "b", "lost+found"), names(volume));
    }

    @Test
    void aFailedFillLeavesNothing() throws IOException {
        try (DataDirectory data = DataDirectory.open(root)) {
            assertThrows(
                    IOException.class,
                    () -> data.fillArchive(directory -> {
                        writeStreams(directory);
                        throw new IOException("the backup is unreachable");
                    }));
            assertEquals(List.of(), names(data.archive()));
        }
    }

    private Path killedWhileWriting() throws IOException {
        Path killed = root.resolve("killed");
        try (DataDirectory data = DataDirectory.open(root.resolve("data"))) {
            data.fillArchive(directory -> {
                writeStreams(directory);
                copy(data.path(), killed);
            });
        }
        assertThrows(DataDirectory.Refused.class, () -> DataDirectory.openToRead(killed));
        return killed;
    }

    @Test
    void aKillDuringTheWritesLeavesNoStream() throws IOException {
        Path killed = killedWhileWriting();
        // Release 0.7.0 leaves this line.
        Path id = killed.resolve("id");
        String text = Files.readString(id);
        Files.writeString(id, "unfinished restore\n" + text);
        assertEquals(List.of(), DataDirectory.usedEntries(killed));
        try (DataDirectory data = DataDirectory.open(killed)) {
            assertEquals(List.of(), names(data.archive()));
            assertTrue(text.startsWith(data.id()));
        }
    }

    @Test
    void aKillDuringTheMovesLeavesAllStreams() throws IOException {
        Path killed = killedWhileWriting();
        Path archive = killed.resolve("archive");
        Files.move(archive.resolve(".unfinished"), archive.resolve(".finished"));
        Files.move(archive.resolve(".finished/a"), archive.resolve("a"));
        assertEquals(List.of(archive), DataDirectory.usedEntries(killed));
        try (DataDirectory data = DataDirectory.open(killed)) {
            assertEquals(List.of("a", "b"), names(data.archive()));
        }
    }

    @Test
    void aFreshVolumeCountsAsEmpty() throws IOException {
        Files.createDirectories(root.resolve("lost+found"));
        Files.createDirectories(root.resolve("archive/lost+found"));
        assertEquals(List.of(), DataDirectory.usedEntries(root));
    }
}
