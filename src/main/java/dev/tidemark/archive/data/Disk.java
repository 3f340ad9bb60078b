package dev.tidemark.archive.data;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.runtime.BlockingCalls;
import dev.tidemark.runtime.OperatingSystem;
import dev.tidemark.runtime.SystemErrors;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;

/**
 * The archive's file operations, except those of the queue library. Tests override methods to make a disk fail. All
 * calls block.
 */
public class Disk {
    public static final Disk REAL = new Disk();

    /** Number of bytes that can still be written there. */
    public long usableBytes(Path directory) {
        BlockingCalls.check();
        return directory.toFile().getUsableSpace();
    }

    /** Time of the last change of a directory's entries, Unix milliseconds; 0 if it is missing. */
    public long changedMs(Path directory) {
        BlockingCalls.check();
        return directory.toFile().lastModified();
    }

    /** Waits until everything written to the file, also through mappings, is on disk. */
    public void force(Path file) throws IOException {
        BlockingCalls.check();
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            channel.force(true);
        }
    }

    /** Waits until the directory's entries are on disk. Windows, where only commands run, can't open a directory for that. */
    public void forceDirectory(Path directory) throws IOException {
        BlockingCalls.check();
        if (OperatingSystem.current() == OperatingSystem.WINDOWS) {
            return;
        }
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    /** Creates a directory and its missing parents, and fsyncs the entry of each new one. */
    public static void createDirectories(Path directory) throws IOException {
        BlockingCalls.check();
        Path absolute = directory.toAbsolutePath();
        if (Files.isDirectory(absolute)) {
            return;
        }
        Path parent = absolute.getParent();
        if (parent != null) {
            createDirectories(parent);
        }
        try {
            Files.createDirectory(absolute);
        } catch (FileAlreadyExistsException e) {
            // Nodes that share a tier may make the same directory at once.
            if (!Files.isDirectory(absolute)) {
                throw e;
            }
        }
        if (parent != null) {
            REAL.forceDirectory(parent);
        }
    }

    /**
     * Replaces a file's content atomically.
     *
     * @param forced true to fsync; otherwise the file may be the old one, torn or gone after a power loss
     */
    public static void replace(Path file, String content, boolean forced) throws IOException {
        BlockingCalls.check();
        Path aside = file.resolveSibling(file.getFileName() + ".tmp");
        Files.writeString(aside, content);
        if (forced) {
            REAL.force(aside);
        }
        Files.move(aside, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        if (forced) {
            REAL.forceDirectory(directoryOf(file));
        }
    }

    public static Path directoryOf(Path file) {
        Path parent = file.toAbsolutePath().getParent();
        if (parent == null) {
            throw new IllegalArgumentException("no directory holds " + file);
        }
        return parent;
    }

    /**
     * The entries of a directory; none if it is missing, or isn't a directory. Leaves out {@code lost+found}, which
     * belongs to the file system of a volume.
     */
    public static List<Path> entries(Path directory) throws IOException {
        return allEntries(directory).stream()
                .filter(entry -> !entry.endsWith("lost+found"))
                .toList();
    }

    private static List<Path> allEntries(Path directory) throws IOException {
        BlockingCalls.check();
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.toList();
        } catch (NoSuchFileException | NotDirectoryException e) {
            return List.of();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /** Deletes a file, if it exists. */
    public static void delete(Path file) {
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            throw failed(file + " can't be removed", e);
        }
    }

    /** Removes a file, or a directory with everything in it. No error if it is gone already. */
    public static void deleteTree(Path root) throws IOException {
        BlockingCalls.check();
        if (Files.isDirectory(root, LinkOption.NOFOLLOW_LINKS)) {
            for (Path entry : allEntries(root)) {
                deleteTree(entry);
            }
        }
        Files.deleteIfExists(root);
    }

    /** Wraps a failure in an {@link ArchiveException} with the given message. A full disk gets its own kind. */
    public static ArchiveException failed(String what, Throwable cause) {
        if (cause instanceof ArchiveException reported) {
            return reported;
        }
        ArchiveException.Kind kind = isFull(cause) ? ArchiveException.Kind.DISK_FULL : ArchiveException.Kind.IO;
        String reason = cause.getMessage();
        return new ArchiveException(
                kind,
                what + ": " + (reason == null ? cause.getClass().getSimpleName() : describe(cause, reason)),
                cause);
    }

    private static String describe(Throwable cause, String reason) {
        return cause instanceof FileSystemException
                ? cause.getClass().getSimpleName().replace("Exception", "") + " " + reason
                : reason;
    }

    private static boolean isFull(Throwable cause) {
        for (Throwable t = cause; t != null; t = t.getCause()) {
            if ((t instanceof IOException || t instanceof UncheckedIOException) && SystemErrors.isFullDisk(t)) {
                return true;
            }
        }
        return false;
    }
}
