package dev.tidemark.tier;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.runtime.BlockingCalls;
import dev.tidemark.runtime.YieldPoints;
import dev.tidemark.tier.owner.Tombstones;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * An object store in a directory, for example on another disk. A file gets its final name only after its fsync, so a
 * file that a crash has cut short is never mistaken for an object. One process writes at a time.
 */
public final class DirectoryStore implements ObjectStore {
    static final String UNFINISHED = ".part";
    /**
     * Matches the folder of a day's segments; see {@link StreamObjects}. Such a folder is removed with its last
     * segment, so it may vanish at any moment.
     */
    private static final Pattern DAY = Pattern.compile(".*/log/\\d{4}-\\d\\d-\\d\\d");
    /**
     * Maximum number of attempts to create a file. A few are enough, because each one fails only if another deletion
     * has just emptied the folder.
     */
    private static final int ATTEMPTS = 16;

    private final Path root;

    /**
     * @param root the directory, which is created when the first object is stored
     */
    public DirectoryStore(Path root) {
        this.root = root;
    }

    /**
     * Waits until no other process holds the lock of a file in the directory, and takes it.
     *
     * @param beforeWaiting runs if another process has the lock
     */
    public Closeable lock(String name, Runnable beforeWaiting) throws IOException {
        try {
            Disk.createDirectories(root);
            FileChannel file =
                    FileChannel.open(root.resolve(name), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            try {
                if (file.tryLock() == null) {
                    beforeWaiting.run();
                    var unused = file.lock();
                }
                return file;
            } catch (IOException e) {
                file.close();
                throw e;
            }
        } catch (IOException e) {
            throw unwritable(e);
        }
    }

    @Override
    public void put(String name, Path content) throws IOException {
        BlockingCalls.check();
        try {
            write(name, content);
        } catch (IOException e) {
            throw unwritable(e);
        }
    }

    IOException unwritable(IOException cause) {
        return new IOException(Disk.failed(root + " can't be written", cause).getMessage(), cause);
    }

    private void write(String name, Path content) throws IOException {
        Path file = root.resolve(name);
        // Several nodes may write the same format marker at once, so each needs its own temporary file.
        Path aside = root.resolve(name + (FormatMark.isMark(name) ? "." + UUID.randomUUID() : "") + UNFINISHED);
        try {
            copy(content, aside);
            Disk.REAL.force(aside);
            Files.move(aside, file, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(aside);
        }
        forceEntry(file);
    }

    /**
     * Copies a file, and creates its folder. Retries if a concurrent deletion removes the folder before the file is in
     * it.
     */
    private void copy(Path content, Path to) throws IOException {
        for (int attempt = 1; ; attempt++) {
            // Uploads of different streams share the upper directories.
            synchronized (this) {
                Disk.createDirectories(Disk.directoryOf(to));
            }
            YieldPoints.pass();
            try {
                Files.copy(content, to, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.COPY_ATTRIBUTES);
                return;
            } catch (NoSuchFileException e) {
                // Only a day's folder may vanish by itself. Any other missing file or folder is a real error.
                if (attempt == ATTEMPTS || !isDay(Disk.directoryOf(to)) || !Files.exists(content)) {
                    throw e;
                }
            }
        }
    }

    /** Makes a file's creation or deletion durable, by an fsync of its directory. */
    private void forceEntry(Path file) throws IOException {
        Path directory = Disk.directoryOf(file);
        try {
            Disk.REAL.forceDirectory(directory);
        } catch (NoSuchFileException e) {
            // A day's folder may have been removed with its last segment. Then make that removal durable instead.
            if (!isDay(directory)) {
                throw e;
            }
            Disk.REAL.forceDirectory(Disk.directoryOf(directory));
        }
    }

    private boolean isDay(Path directory) {
        return DAY.matcher(withSlashes(directory)).matches() && !Files.isSymbolicLink(directory);
    }

    @Override
    public byte[] get(String name, long from, int length) throws IOException {
        BlockingCalls.check();
        ByteBuffer bytes = ByteBuffer.allocate(length);
        try (FileChannel file = FileChannel.open(root.resolve(name), StandardOpenOption.READ)) {
            while (bytes.hasRemaining()) {
                if (file.read(bytes, from + bytes.position()) < 0) {
                    throw new EOFException(name + " ends before byte " + (from + length));
                }
            }
        }
        return bytes.array();
    }

    @Override
    public List<Stored> list(String prefix) throws IOException {
        BlockingCalls.check();
        Path top = root.resolve(prefix.substring(0, prefix.lastIndexOf('/') + 1));
        List<Stored> found = new ArrayList<>();
        try {
            collect(top, StreamObjects.folderOf(prefix), prefix, found);
        } catch (NoSuchFileException e) {
            // A missing top folder just means that no object has this prefix.
            if (!top.toString().equals(e.getFile())) {
                throw e;
            }
        } catch (NotDirectoryException e) {
            throw new IOException(e.getFile() + " isn't a directory", e);
        } catch (FileSystemException e) {
            throw new IOException(Disk.failed(root + " can't be read", e).getMessage(), e);
        }
        return found.stream().sorted(Comparator.comparing(Stored::name)).toList();
    }

    /** Adds the objects below a directory. Anything that can't be read is an error, and never looks like a missing or empty object. */
    private void collect(Path directory, String folder, String prefix, List<Stored> found) throws IOException {
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
            for (Path entry : entries) {
                String name = folder + entry.getFileName();
                if (!name.startsWith(prefix)
                        || ObjectStore.isForeign(name)
                        || (name.endsWith(UNFINISHED) && !Files.isDirectory(entry))) {
                    continue;
                }
                if (ReservationCopy.isCopy(name)) {
                    // A reservation's copy has all its content in its name. Its size isn't read, because its owner may
                    // delete it at any moment.
                    found.add(new Stored(name, TierOwner.EMPTY.length()));
                    continue;
                }
                try {
                    BasicFileAttributes file = Files.readAttributes(entry, BasicFileAttributes.class);
                    if (file.isDirectory()) {
                        YieldPoints.pass();
                        collect(entry, name + "/", prefix, found);
                    } else {
                        found.add(new Stored(name, file.size()));
                    }
                } catch (NoSuchFileException e) {
                    // Ignore only a day's folder that was removed during the listing, while its parent is still there.
                    if (!entry.toString().equals(e.getFile()) || !isDay(entry) || !Files.isDirectory(directory)) {
                        throw e;
                    }
                }
            }
        } catch (DirectoryIteratorException e) {
            throw e.getCause();
        }
    }

    @Override
    public void delete(String name) throws IOException {
        BlockingCalls.check();
        Path file = root.resolve(name);
        if (Files.deleteIfExists(file)) {
            forceEntry(file);
        }
        if (isDay(Disk.directoryOf(file))) {
            removeIfEmpty(Disk.directoryOf(file));
        }
        // A bucket has no empty folders, but a directory does. A deleted stream's last record is deleted last, so
        // remove the stream's folder with it. The same goes for the folder of a tombstone.
        StreamObjects stream = StreamObjects.isRecord(name) ? StreamObjects.owning(name) : null;
        if (stream != null && hasNoObject(Disk.directoryOf(file))) {
            removeRest(root.resolve(stream.folder()));
        } else if (name.startsWith(Tombstones.ROOT) && Files.exists(Disk.directoryOf(file))) {
            removeRest(Disk.directoryOf(file));
        }
    }

    private synchronized void removeIfEmpty(Path directory) throws IOException {
        try {
            Files.deleteIfExists(directory);
        } catch (DirectoryNotEmptyException e) {
            // The folder is removed later, with its last object.
        }
    }

    /** Keeps unfinished format markers, because any node may be writing one. They contain no events. */
    @Override
    public void removeUnfinished(String folder) throws IOException {
        BlockingCalls.check();
        removeUnfinished(root.resolve(folder));
    }

    private void removeUnfinished(Path directory) throws IOException {
        for (Path entry : Disk.entries(directory)) {
            if (Files.isDirectory(entry) && !ObjectStore.isForeign(nameOf(entry))) {
                removeUnfinished(entry);
            } else if (entry.toString().endsWith(UNFINISHED) && !FormatMark.isMark(nameOf(entry))) {
                Files.deleteIfExists(entry);
                forceEntry(entry);
            }
        }
    }

    private String nameOf(Path file) {
        return withSlashes(root.relativize(file));
    }

    private String withSlashes(Path path) {
        return path.toString().replace(root.getFileSystem().getSeparator(), "/");
    }

    /**
     * Removes a generation's folder if it has no object left. After the last record is deleted, only empty directories
     * remain, and files that a crash has cut short.
     */
    private synchronized void removeRest(Path generation) throws IOException {
        if (hasNoObject(generation)) {
            Disk.deleteTree(generation);
            if (Disk.entries(Disk.directoryOf(generation)).isEmpty()) {
                Files.deleteIfExists(Disk.directoryOf(generation));
            }
        }
    }

    private static boolean hasNoObject(Path directory) throws IOException {
        for (Path entry : Disk.entries(directory)) {
            if (Files.isDirectory(entry)
                    ? !hasNoObject(entry)
                    : !entry.toString().endsWith(UNFINISHED)) {
                return false;
            }
        }
        return true;
    }
}
